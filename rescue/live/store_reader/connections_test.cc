#include "rescue/live/store_reader/connections.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/live/network/tls_testing.h"

namespace rescue::store {
namespace {

TEST_CASE("A store's certificate is verified with the system's CAs") {
  http::testing::CheckVerifiesServers([](const std::string& ca) {
    return StoreTls({}, {SplitCertificates(ca), {}}).Context().value();
  });
}

TEST_CASE("A store's own CA replaces those of the system") {
  const http::testing::TlsServer public_server("DNS:s3.test");
  http::testing::CheckVerifiesServers([&](const std::string& ca) {
    Access access;
    access.ca = ca;
    auto context = StoreTls(access, {SplitCertificates(public_server.Ca()), {}}).Context().value();
    CHECK(public_server.Handshake(context, "s3.test") == http::failure::kUntrusted);
    return context;
  });
}

}  // namespace
}  // namespace rescue::store
