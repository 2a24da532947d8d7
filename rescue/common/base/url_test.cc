#include "rescue/common/base/url.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue {
namespace {

TEST_CASE("AUrlIsSplitIntoSchemeHostAndPort") {
  const auto parts = [](std::string_view text) {
    const Url url = Url::Of(text);
    return fmt::format("{}|{}|{}", url.scheme, url.host, url.port);
  };
  CHECK(parts("https://Etcd-0.example:2380/members") == "https|Etcd-0.example|2380");
  CHECK(parts("https://[fd00::1]:2380") == "https|fd00::1|2380");
  CHECK(parts("https://[fd00::1]") == "https|fd00::1|");
  CHECK(parts("10.0.0.5:2379") == "|10.0.0.5|2379");
  CHECK(parts("fd00::1") == "|fd00::1|");
  CHECK(parts("http://:2380") == "http||2380");
  CHECK(parts("http://[") == "http||");
  CHECK(parts("") == "||");
  CHECK(Url::Of("https://[fd00::1]:2380/").Text() == "https://[fd00::1]:2380");
}

TEST_CASE("LoopbackDependsOnTheWholeHostAndNotOnItsSpelling") {
  for (const char* url :
       {"http://localhost:2380", "http://LocalHost.:2380", "http://127.0.1.1:2380",
        "https://[::1]:2380", "https://[0:0:0:0:0:0:0:1]:2380", "localhost"}) {
    CHECK(IsLoopback(url));
    CHECK_FALSE(ListensEverywhere(url));
  }
  for (const char* url : {"http://localhost-gw.example.com:2380", "http://127.example.com:2380",
                          "http://10.0.0.127:2380", "http://[::11]:2380", "http://a/localhost"}) {
    CHECK_FALSE(IsLoopback(url));
    CHECK_FALSE(ListensEverywhere(url));
  }
  CHECK_FALSE(AreAllLoopback({}));
  CHECK_FALSE(AreAllLoopback({"http://localhost:2380", "http://10.0.0.5:2380"}));
}

TEST_CASE("EverySpellingOfTheWildcardListensEverywhere") {
  for (const char* url :
       {"http://0.0.0.0:2380", "http://[::]:2380", "http://[::0]:2380", "http://:2380"}) {
    CHECK(ListensEverywhere(url));
    CHECK_FALSE(IsLoopback(url));
  }
}

}  // namespace
}  // namespace rescue
