#include "rescue/live/local/tls_files.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

#include "rescue/advice/causes/names.h"
#include "rescue/advice/node/certificates.h"
#include "rescue/common/base/linked_files.h"
#include "rescue/common/base/secret_bytes.h"
#include "rescue/live/local/local_etcd.h"

namespace rescue::live {
namespace {

using causes::CertificateProblem;
using Kind = CertificateProblem::Kind;
using Problems = std::vector<CertificateProblem>;

// The flags of one of etcd's two TLS configurations.
struct TlsFlags {
  bool is_for_peers;
  const char* certificate;
  const char* key;
  const char* ca;  // empty if an earlier row has it
};
constexpr TlsFlags kTlsFlags[] = {{true, "peer-cert-file", "peer-key-file", "peer-trusted-ca-file"},
                                  {true, "peer-client-cert-file", "peer-client-key-file", ""},
                                  {false, "cert-file", "key-file", "trusted-ca-file"},
                                  {false, "client-cert-file", "client-key-file", ""}};

std::string ShownPath(const node::Layout& layout, const char* flag) {
  return layout.etcd->tls.at(flag);
}

// Returns the file's path in the view, or an empty string if it is not set or is inside an image.
std::string PathOf(const node::Layout& layout, const char* flag) {
  const auto path = layout.tls.find(flag);
  if (path == layout.tls.end()) return {};
  const node::Manifest& etcd = *layout.etcd;
  const bool is_in_container = !etcd.image.empty() || !etcd.mounts.empty();
  return is_in_container && !node::HostPath(etcd, etcd.tls.at(flag)) ? "" : path->second;
}

// The file may hold a private key, so it is read into secret memory.
Result<SecretBytes> ReadPem(const FileView& view, const std::string& path) {
  ASSIGN_OR_RETURN(const auto file, view.Open(path));
  if (file->size() > node::kMaxPemSize) {
    return Fail(
        ErrorKind::kDataDamaged, "too-large",
        fmt::format("{} is larger than the limit of {}", path, FormatSize(node::kMaxPemSize)));
  }
  SecretBytes pem(file->size());
  RETURN_IF_ERROR(file->ReadAt(0, pem.Reveal()));
  return pem;
}

// Returns what is wrong with a certificate and its key, or an empty string.
std::string CompareWithKey(const SecretBytes& certificate_pem, const SecretBytes& key_pem) {
  const auto open = [](const SecretBytes& pem) {
    return std::unique_ptr<BIO, decltype(&::BIO_free)>(
        ::BIO_new_mem_buf(pem.Reveal().data(), static_cast<int>(pem.Reveal().size())), &::BIO_free);
  };
  // The static binary must not load the modules that this machine's settings may name.
  (void)::OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, nullptr);
  const auto no_passphrase = [](char*, int, int, void*) { return 0; };
  const std::unique_ptr<X509, decltype(&::X509_free)> certificate(
      ::PEM_read_bio_X509(open(certificate_pem).get(), nullptr, no_passphrase, nullptr),
      &::X509_free);
  const std::unique_ptr<EVP_PKEY, decltype(&::EVP_PKEY_free)> key(
      ::PEM_read_bio_PrivateKey(open(key_pem).get(), nullptr, no_passphrase, nullptr),
      &::EVP_PKEY_free);
  const bool matches =
      certificate && key && ::X509_check_private_key(certificate.get(), key.get()) == 1;
  ::ERR_clear_error();
  return matches        ? ""
         : !certificate ? "contains no certificate for"
         : !key         ? "has no valid key in"
                        : "does not match the key";
}

void CheckFiles(const FileView& view, const node::Layout& layout, const TlsFlags& flags,
                Problems& problems) {
  const auto& urls =
      flags.is_for_peers ? layout.etcd->listen_peer_urls : layout.etcd->listen_client_urls;
  if (std::ranges::none_of(urls, [](const std::string& url) { return url.starts_with("https"); }))
    return;
  std::map<std::string_view, SecretBytes> contents;
  for (const char* const flag : {flags.certificate, flags.key, flags.ca}) {
    const std::string path = PathOf(layout, flag);
    if (path.empty()) continue;
    auto pem = ReadPem(view, path);
    if (pem && !pem->empty()) {
      contents.emplace(flag, *std::move(pem));
    } else if (pem || IsNotFound(pem.error())) {
      problems.push_back({Kind::kMissing, flags.is_for_peers,
                          fmt::format("{} (--{}) {}", ShownPath(layout, flag), flag,
                                      pem ? "is empty" : "does not exist")});
    }
  }
  if (!contents.contains(flags.certificate) || !contents.contains(flags.key)) return;
  const std::string wrong = CompareWithKey(contents.at(flags.certificate), contents.at(flags.key));
  if (wrong.empty()) return;
  problems.push_back({Kind::kWrongKey, flags.is_for_peers,
                      fmt::format("{} {} {}", ShownPath(layout, flags.certificate), wrong,
                                  ShownPath(layout, flags.key))});
}

// What the TLS handshakes with the members have shown, the local one first.
void CheckHandshakes(const node::Layout& layout, const MemberSurvey& survey, Problems& problems) {
  const auto& named = layout.etcd->tls;
  if (!layout.tls.contains("peer-cert-file") || !layout.tls.contains("peer-trusted-ca-file"))
    return;
  const char* const own =
      named.contains("peer-client-cert-file") ? "peer-client-cert-file" : "peer-cert-file";
  const std::string ca = ShownPath(layout, "peer-trusted-ca-file");
  if (survey.local && !survey.local->certificate_problem.empty()) {
    problems.push_back(
        {Kind::kUntrusted, true,
         fmt::format("{} is not valid for the CA {}: {}", ShownPath(layout, "peer-cert-file"), ca,
                     survey.local->certificate_problem)});
  }
  for (const Peer& peer : survey.others) {
    const std::string name = causes::NameOf(peer.member);
    if (peer.contact == Contact::kRejected) {
      problems.push_back(
          {Kind::kUntrusted, true,
           fmt::format("{} rejects the certificate {}", name, ShownPath(layout, own))});
    } else if (!peer.certificate_problem.empty()) {
      problems.push_back(
          {.kind = Kind::kUntrusted,
           .is_for_peers = true,
           .text = fmt::format(
               "the certificate of {} is not valid for its address or for the CA {}: {}", name, ca,
               peer.certificate_problem),
           .member = name});
    }
  }
}

// Returns the path of the peer CA file if it was replaced after the running etcd started, or an
// empty string. etcd reads its CA only at startup.
std::string CaChangedSinceStart(const datadir::Target& target) {
  if (!target.node || target.is_copy()) return {};
  const auto ca = target.node->layout.tls.find("peer-trusted-ca-file");
  LocalEtcd local(target);
  if (local.Look() != LocalEtcd::State::kRunning) return {};
  const auto age = host::AgeOf(local.process().id());
  if (ca == target.node->layout.tls.end() || ca->second.empty() || !age) return {};
  const auto status = MachineFiles()->Stat(ca->second);
  const auto started = std::chrono::system_clock::now().time_since_epoch() - *age;
  const bool is_newer = status && std::chrono::nanoseconds(status->modified) > started;
  return is_newer ? "/" + ca->second : "";
}

}  // namespace

observe::LiveCertificateProblems CheckTlsFiles(const datadir::Target& target, const FileView& view,
                                               const MemberSurvey& survey) {
  observe::LiveCertificateProblems problems;
  if (target.manifest() == nullptr) return problems;
  const node::Layout& layout = target.node->layout;
  // What a disk lacks may be on another one, and K3s, RKE2 and k0s issue what is missing.
  if (!target.is_copy() && layout.host.kind->home.usual.empty()) {
    for (const TlsFlags& flags : kTlsFlags) CheckFiles(view, layout, flags, problems.in_files);
  }
  // The probe may be rejected where etcd is not, for instance because of its source address.
  if (survey.local && survey.local->has_leader.is_yes()) return problems;
  if (const std::string ca = survey.local ? CaChangedSinceStart(target) : ""; !ca.empty()) {
    problems.not_reloaded = {{Kind::kNotReloaded, true, ca + " was replaced after etcd started"}};
  }
  CheckHandshakes(layout, survey, problems.in_handshakes);
  return problems;
}

}  // namespace rescue::live
