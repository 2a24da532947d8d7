// Nobody is lost where certificates have ended: then that is what has to be said.
#include "rescue/advice/node/certificates.h"

#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <catch2/catch_test_macros.hpp>

#include "rescue/advice/node/node_testing.h"
#include "rescue/advice/node/volume_testing.h"

namespace rescue::node {
namespace {

using testing::Volume;

constexpr std::int64_t kYear = std::int64_t{365} * 24 * 3600;
constexpr std::int64_t kMade = 1'748'736'000;  // 2025-06-01

std::string MakeCertificate(std::int64_t from, std::int64_t until, const char* names = nullptr) {
  const std::unique_ptr<EVP_PKEY, decltype(&::EVP_PKEY_free)> key(::EVP_EC_gen("P-256"),
                                                                  &::EVP_PKEY_free);
  const std::unique_ptr<X509, decltype(&::X509_free)> one(::X509_new(), &::X509_free);
  ::ASN1_TIME_set(::X509_getm_notBefore(one.get()), from);
  ::ASN1_TIME_set(::X509_getm_notAfter(one.get()), until);
  REQUIRE(::X509_set_pubkey(one.get(), key.get()) == 1);
  if (names != nullptr) {
    X509_EXTENSION* const extension =
        ::X509V3_EXT_conf_nid(nullptr, nullptr, NID_subject_alt_name, names);
    REQUIRE(::X509_add_ext(one.get(), extension, -1) == 1);
    ::X509_EXTENSION_free(extension);
  }
  REQUIRE(::X509_sign(one.get(), key.get(), ::EVP_sha256()) > 0);
  const std::unique_ptr<BIO, decltype(&::BIO_free)> text(::BIO_new(::BIO_s_mem()), &::BIO_free);
  REQUIRE(::PEM_write_bio_X509(text.get(), one.get()) == 1);
  char* begin = nullptr;
  const long size = ::BIO_get_mem_data(text.get(), &begin);
  return {begin, static_cast<std::size_t>(size)};
}

// A kubeadm node whose certificates count for a year, and its CA for ten.
struct TestedNode : Volume {
  TestedNode() {
    AddMember("var/lib/etcd");
    Add("etc/kubernetes/manifests/etcd.yaml", rescue::testing::kConstellationManifest);
    Add("etc/kubernetes/pki/etcd/peer.crt", MakeCertificate(kMade, kMade + kYear));
    Add("etc/kubernetes/pki/etcd/server.crt", MakeCertificate(kMade, kMade + kYear));
    Add("etc/kubernetes/pki/etcd/ca.crt", MakeCertificate(kMade, kMade + 10 * kYear));
  }
  CertificateFaults At(std::int64_t now) const { return CheckCertificates(*View(), Find(), now); }
};

TEST_CASE("CertificatesThatCountAreNoWorthAWord") {
  CertificateFaults none;
  none.until = kMade + kYear;
  CHECK(TestedNode().At(kMade + kYear - 1) == none);
}

TEST_CASE("ACertificateThatHasEndedIsNamedWithItsDay") {
  const TestedNode node;
  const auto faults = node.At(kMade + kYear);
  REQUIRE(faults.refused.size() == 1);
  CHECK(faults.refused[0] ==
        "the peer certificate /etc/kubernetes/pki/etcd/peer.crt expired on 2026-06-01");
  REQUIRE(faults.client_faults.size() == 1);
  CHECK(faults.client_faults[0] ==
        "the server certificate /etc/kubernetes/pki/etcd/server.crt expired on 2026-06-01");
  CHECK(TextOf(RenewStep(testing::UsualNode("kubeadm"), faults)) ==
        "on each control plane node: kubeadm certs renew all");
  CHECK(TextOf(RenewStep(testing::UsualNode("k3s"), faults)) ==
        "on each server: systemctl restart k3s");
}

TEST_CASE("ACertificateMustBeValidForTheAddressThatEtcdWillUse") {
  const TestedNode node;
  const auto issue = [&](const std::string& name, const char* names) {
    node.Add("etc/kubernetes/pki/etcd/" + name, MakeCertificate(kMade, kMade + kYear, names));
  };
  const auto warnings = [&](const std::string& url) {
    std::string text;
    for (const AddressFault& fault : CheckCertificateAddresses(*node.View(), node.Find(), {url})) {
      CHECK(fault.is_for_peers == fault.problem.contains("peer.crt"));
      text += Describe(fault);
    }
    return text;
  };
  issue("peer.crt", "IP:10.9.0.4,IP:fd00::4,DNS:*.etcd.example");
  issue("server.crt", "IP:10.9.0.4");
  for (const char* url : {"https://10.9.0.4:2380", "https://[fd00:0::4]:2380",
                          "https://cp-0.etcd.example:2380", "http://10.9.0.9:2380"}) {
    CHECK(warnings(url).empty());
  }
  CHECK(warnings("https://10.9.0.9:2380").contains("peer.crt is not valid for 10.9.0.9"));
  CHECK(warnings("https://cp-0:2380").contains("kubeadm init phase certs etcd-peer"));
  issue("server.crt", "IP:10.9.0.1");
  CHECK(warnings("https://10.9.0.4:2380").contains("server.crt is not valid for 10.9.0.4"));
}

TEST_CASE("ACaEndsForAllThatItHasSigned") {
  const TestedNode node;
  node.Add("etc/kubernetes/pki/etcd/peer.crt", MakeCertificate(kMade, kMade + 20 * kYear));
  node.Add("etc/kubernetes/pki/etcd/server.crt", MakeCertificate(kMade, kMade + 20 * kYear));
  const auto faults = node.At(kMade + 10 * kYear);
  REQUIRE(faults.refused.size() == 1);
  CHECK(faults.refused[0].starts_with("the peer CA certificate /etc/"));
  // `kubeadm certs renew all` leaves it as it is.
  CHECK(TextOf(RenewStep(testing::UsualNode("kubeadm"), faults)) ==
        "openssl x509 -in /etc/kubernetes/pki/etcd/ca.crt -signkey /etc/kubernetes/pki/etcd/ca.key "
        "-days 3650 -out /etc/kubernetes/pki/etcd/ca.crt.new && mv "
        "/etc/kubernetes/pki/etcd/ca.crt.new /etc/kubernetes/pki/etcd/ca.crt\n"
        "copy /etc/kubernetes/pki/etcd/ca.crt to every member, then:\n"
        "on each control plane node: kubeadm certs renew all\n"
        "then restart etcd on every member, because it reads its CA only at startup: "
        "crictl stop $(crictl ps -q --name '^etcd$')");
  CHECK(TextOf(RenewStep(testing::UsualNode("k3s"), faults)).starts_with("renew the CA first"));
  // One that was replaced may stay beside its successor.
  node.Add("etc/kubernetes/pki/etcd/ca.crt",
           MakeCertificate(kMade, kMade + 10 * kYear) + MakeCertificate(kMade, kMade + 20 * kYear));
  CHECK(node.At(kMade + 10 * kYear).refused.empty());
}

TEST_CASE("ACertificateThatIsNotValidYetMayHaveARightClock") {
  const auto faults = TestedNode().At(5);
  REQUIRE(faults.refused.size() == 2);
  CHECK(faults.early.contains(faults.refused[0]));
  CHECK(faults.refused[0].starts_with(
      "the peer certificate /etc/kubernetes/pki/etcd/peer.crt is not valid until 2025-06-01 "));
  CHECK(faults.refused[0].ends_with(" UTC, and this machine's clock shows 1970-01-01 00:00 UTC"));
  CHECK(TextOf(RenewStep(testing::UsualNode("kubeadm"), faults)) ==
        "if this machine's clock is wrong, set it: date -u -s 'YYYY-MM-DD HH:MM'\n"
        "if the clock is right, wait until that time, or issue them again:\n"
        "on each control plane node: kubeadm certs renew all");
}

TEST_CASE("ACertificateThatCannotBeReadIsNoReasonToRefuse") {
  const TestedNode node;
  node.Add("etc/kubernetes/pki/etcd/peer.crt", "-----BEGIN CERTIFICATE-----\n");
  const auto faults = node.At(kMade);
  CHECK(faults.refused.empty());
  REQUIRE(faults.warnings.size() == 1);
  CHECK(faults.warnings[0] ==
        "the peer certificate /etc/kubernetes/pki/etcd/peer.crt contains no certificate");
}

TEST_CASE("AKeyAboveTheSizeLimitIsReportedAsUnchecked") {
  const TestedNode node;
  node.Add("etc/kubernetes/pki/etcd/peer.key", std::string(kMiB, '#'));
  CHECK(node.Find().unread.empty());
  node.Add("etc/kubernetes/pki/etcd/peer.key", std::string(kMiB + 1, '#'));
  CHECK(node.Find().unread ==
        std::vector<std::string>{"/etc/kubernetes/pki/etcd/peer.key (--peer-key-file) was not "
                                 "checked: it is larger than the limit of 1 MiB"});
}

// etcd's own configuration file has them in sections.
TEST_CASE("CertificatesOfAConfigurationFileAreFound") {
  const auto etcd = ParseManifest(
      "data-dir: /d\nclient-transport-security:\n  cert-file: /s.crt\n  key-file: /s.key\n  "
      "trusted-ca-file: /c.crt\n"
      "peer-transport-security:\n  cert-file: /p.crt\n  key-file: /p.key\n  trusted-ca-file: "
      "/pc.crt\n",
      "config", ManifestForm::kYaml);
  REQUIRE(etcd);
  CHECK(etcd->tls == Variables{{"cert-file", "/s.crt"},
                               {"key-file", "/s.key"},
                               {"trusted-ca-file", "/c.crt"},
                               {"peer-cert-file", "/p.crt"},
                               {"peer-key-file", "/p.key"},
                               {"peer-trusted-ca-file", "/pc.crt"}});
}

}  // namespace
}  // namespace rescue::node
