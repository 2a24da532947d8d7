#include "rescue/live/network/proxy.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue::http {
namespace {

TEST_CASE("AServerIsWhatItsUrlSays") {
  CHECK(Server::Of("https://Store.Example").Authority() == "store.example:443");
  CHECK(Server::Of("http://[fd00::1]:9000/path:1").Authority() == "[fd00::1]:9000");
  CHECK(Server::Of("http://[::1]").Authority() == "[::1]:80");
  CHECK(Server::Of("[").host.empty());
  CHECK(Server::Of("").host.empty());
}

TEST_CASE("NoProxyNamesHostsDomainsAndRanges") {
  const Server name = Server::Of("https://store.example.org:9000");
  for (const char* const list : {"*", "store.example.org", ".example.org", "*.example.org",
                                 "a, example.org", "Example.org", "store.example.org:9000"}) {
    INFO(list);
    CHECK(IsNamed(list, name));
  }
  for (const char* const list :
       {"", "ample.org", "store.example.org:443", "10.0.0.0/8", "a.store.example.org", ",", "."}) {
    INFO(list);
    CHECK_FALSE(IsNamed(list, name));
  }
  CHECK(IsNamed("10.0.0.0/8", Server::Of("http://10.1.2.3")));
  CHECK(IsNamed("10.1.2.0/23", Server::Of("http://10.1.3.3")));
  CHECK_FALSE(IsNamed("10.1.2.0/23", Server::Of("http://10.1.4.3")));
  CHECK_FALSE(IsNamed("10.1.2.0/99", Server::Of("http://10.1.2.3")));
  CHECK(IsNamed("10.1.2.3", Server::Of("http://10.1.2.3")));
  CHECK(IsNamed("fd00::/8", Server::Of("http://[fd12::1]")));
  CHECK_FALSE(IsNamed("fd00::/8", Server::Of("http://10.1.2.3")));
}

}  // namespace
}  // namespace rescue::http
