#include "tui/wording.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue::tui {
namespace {

TEST_CASE("ShortNamesStayDistinct") {
  const std::vector<std::set<std::string>> clusters = {
      {"constell-f2332c74-control-plane000001", "constell-f2332c74-control-plane000002"},
      {"constell-f2332c74-control-plane000001", "constell-9a01be55-control-plane000001"},
      {"ip-10-0-1-23.eu-central-1.compute.internal", "ip-10-0-2-23.eu-central-1.compute.internal"},
      {"etcd.zone-a.cluster.example.com", "etcd.zone-b.cluster.example.com"},
      {"aproductionclusterinfrankfurt1", "aproductionclusterinfrankfurt12", "cp-1"},
      {"a-very-long-prefix-of-node-1", "long-prefix-of-node-1", "prefix-of-node-1"}};
  for (const auto& names : clusters) {
    const ShortNames short_names(names);
    std::set<std::string> forms;
    for (const std::string& name : names) {
      INFO(name << " is " << short_names.In(name));
      CHECK(short_names.In(name).size() <= ShortNames::kLongest);
      CHECK(forms.insert(short_names.In(name)).second);
    }
  }
  CHECK(ShortNames(clusters[0]).In("stop constell-f2332c74-control-plane000002 now") ==
        "stop control-plane000002 now");
}

TEST_CASE("OurOptionsAreLeftOutAndEtcdsStay") {
  CHECK(WithoutOptions("watchers relist; to avoid that, add --bump-revision 0. Then wait") ==
        "watchers relist. Then wait");
  CHECK(WithoutOptions("it needs a PIN (--with-pin) here") == "it needs a PIN here");
  CHECK(WithoutOptions("--compact needs free space") == "compact needs free space");
  CHECK(WithoutOptions("start etcd; do not use --force-new-cluster").ends_with("new-cluster"));
  const Error error(ErrorKind::kUsage, "no-name", "no name",
                    "pass --name; or attach the root disk");
  CHECK(ErrorLines(error).back().text == "Or attach the root disk.");
}

}  // namespace
}  // namespace rescue::tui
