#include "rescue/live/cluster/member_client.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/live/network/tls_testing.h"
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

}  // namespace
}  // namespace rescue::live
