#include "rescue/live/cluster/member_client.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/advice/node/etcdctl.h"
#include "rescue/live/network/tls_testing.h"
#include "rescue/repair/datadir/node_for_data.h"
#include "tests/support/fixtures.h"

namespace rescue::live {
namespace {

TEST_CASE("A member's certificate must be valid, from the CA, and for the host") {
  const rescue::testing::TemporaryDirectory directory;
  const std::string path = (directory.path() / "ca.crt").string();
  http::testing::CheckVerifiesServers([&](const std::string& ca) {
    rescue::testing::WriteFileBytes(path, AsBytes(ca));
    return LoadTls({.cacert = path}).value();
  });
}

TEST_CASE("Only a probe or the operator's option accepts an unknown member certificate") {
  const http::testing::TlsServer server("DNS:etcd.test");
  CHECK(server.Handshake(LoadTls({}).value(), "etcd.test") == http::failure::kUntrusted);
  CHECK(server.Handshake(LoadTlsForProbe({}), "etcd.test") == "accepted");
  const TlsFiles insecure{.insecure_skip_tls_verify = true};
  CHECK(server.Handshake(LoadTls(insecure).value(), "etcd.test") == "accepted");
}

using http::testing::TlsServer;

TlsServer MakeAuthority(const char* constraints = "CA:TRUE", long lifetime = 600) {
  TlsServer ca("DNS:ca.test", lifetime);
  ca.Reissue(ca, NID_basic_constraints, constraints);
  return ca;
}

TlsServer IssuedBy(const TlsServer& ca, const char* usage = "serverAuth", long lifetime = 600) {
  TlsServer server("DNS:etcd.test", lifetime);
  server.Reissue(ca, NID_ext_key_usage, usage);
  return server;
}

TEST_CASE("A certificate may have the subject of its CA, and all other checks remain") {
  const rescue::testing::TemporaryDirectory directory;
  const auto accepts = [&](const TlsServer& ca, const TlsServer& server,
                           const char* host = "etcd.test") {
    const std::string path = (directory.path() / "ca.crt").string();
    rescue::testing::WriteFileBytes(path, AsBytes(ca.Ca()));
    return server.Handshake(LoadTls({.cacert = path}).value(), host) == "accepted";
  };
  const TlsServer ca = MakeAuthority();
  CHECK(accepts(ca, IssuedBy(ca)));
  CHECK_FALSE(accepts(ca, IssuedBy(ca), "other.test"));
  CHECK_FALSE(accepts(ca, IssuedBy(ca, "clientAuth")));
  CHECK_FALSE(accepts(ca, IssuedBy(ca, "serverAuth", -60)));
  CHECK_FALSE(accepts(ca, IssuedBy(MakeAuthority())));
  for (const TlsServer& unfit : {MakeAuthority("CA:FALSE"), MakeAuthority("CA:TRUE", -60)}) {
    CHECK_FALSE(accepts(unfit, IssuedBy(unfit)));
  }
}

TEST_CASE("Our requests and the printed etcdctl use the same certificate and CA") {
  const rescue::testing::TemporaryDirectory directory;
  const std::string prefix = directory.path().string() + "/";
  datadir::Target target;
  node::Layout& layout = target.node.emplace().layout;
  layout.host = node::NodeOfKind(node::KindOf("service"));
  layout.host.clients = {{"https://127.0.0.1:2379"}, {}, {}};
  const auto set = [&](const char* flag, const TlsServer& certificate) {
    rescue::testing::WriteFileBytes(prefix + flag, AsBytes(certificate.Ca()));
    layout.tls[flag] = prefix.substr(1) + flag;
    layout.host.clients->files_on_host[flag] = prefix + flag;
  };
  const auto printed = [&] {
    return node::ResolveEtcdctl(datadir::NodeOnMachine(layout, layout.host), "").tls;
  };
  const TlsServer ca = MakeAuthority();
  set("trusted-ca-file", ca);
  set("peer-trusted-ca-file", ca);
  set("cert-file", IssuedBy(ca));
  set("peer-cert-file", IssuedBy(ca, "serverAuth,clientAuth"));
  CHECK(ClientTlsFiles(target).cert == prefix + "peer-cert-file");
  CHECK(printed() == fmt::format("--cacert={0}trusted-ca-file --cert={0}peer-cert-file", prefix));

  set("trusted-ca-file", MakeAuthority());
  CHECK(ClientTlsFiles(target).cacert == prefix + "peer-trusted-ca-file");
  CHECK(ClientTlsFiles(target).cert.empty());
  CHECK(printed() == "--cacert=" + prefix + "peer-trusted-ca-file --cert=CERT_FILE --key=KEY_FILE");
}

}  // namespace
}  // namespace rescue::live
