// Whether something restarts etcd, and as which user, by the node's own files.
#include <nlohmann/json.hpp>

#include "rescue/advice/node/volume_testing.h"

namespace rescue::node {
namespace {

Layout LayoutOfContainer(const std::string& host_config) {
  const testing::Volume host;
  nlohmann::json config = {{"Name", "/kv"}, {"Path", "etcd"}, {"Args", {"--data-dir=/data"}}};
  config["MountPoints"]["/data"] = {{"Destination", "/data"}, {"Source", "/srv/kv"}};
  config["Config"] = {{"Env", nullptr}, {"User", "1001:7"}};
  host.Add("var/lib/docker/containers/c1/config.v2.json", config.dump());
  host.Add("var/lib/docker/containers/c1/hostconfig.json", host_config);
  host.AddMember("srv/kv");
  return LayoutOnMachine(*host.View(), "/srv/kv");
}

Layout LayoutOfUnit(const std::string& settings) {
  const testing::Volume node;
  node.Add("etc/passwd", "root:x:0:0::/root:/bin/sh\netcd:x:104:107::/var/lib/etcd:/bin/false\n");
  node.Add("etc/systemd/system/etcd.service",
           "[Service]\nExecStart=/usr/bin/etcd --data-dir=/srv/kv\n" + settings);
  node.AddMember("srv/kv");
  return LayoutOnMachine(*node.View(), "/srv/kv");
}

TEST_CASE("DockersRestartPolicySaysWhetherEtcdIsRestarted") {
  const auto restarts = [](std::string_view name, int retries = 0) {
    const nlohmann::json policy = {{"Name", name}, {"MaximumRetryCount", retries}};
    return LayoutOfContainer(nlohmann::json{{"RestartPolicy", policy}}.dump()).supervision.restarts;
  };
  CHECK(restarts("always").is_yes());
  CHECK(restarts("unless-stopped").is_yes());
  CHECK(restarts("on-failure").is_yes());
  CHECK(restarts("on-failure", 3) == Fact::Unknown());
  CHECK(restarts("no") == Fact::No());
  CHECK(restarts("") == Fact::No());
  CHECK(LayoutOfContainer("{ cut off").supervision == Supervision());
}

TEST_CASE("AUnitSaysWhetherEtcdIsRestarted") {
  CHECK(LayoutOfUnit("Restart=on-abnormal\n").supervision.restarts.is_yes());
  CHECK(LayoutOfUnit("Restart=on-success\n").supervision.restarts == Fact::No());
  CHECK(LayoutOfUnit("").supervision == Supervision{.restarts = Fact::No()});
}

TEST_CASE("NothingIsClaimedAboutADirectoryThatNoFileNames") {
  const testing::Volume node;
  node.AddMember("srv/kv");
  const Layout layout = LayoutOnMachine(*node.View(), "/srv/kv");
  CHECK(SupervisionOf(*layout.host.kind, &layout) == Supervision());
  CHECK_FALSE(layout.user);
}

TEST_CASE("EtcdsUserComesFromItsUnitOrItsContainer") {
  CHECK(LayoutOfUnit("User=etcd\n").user == EtcdUser{"etcd", 104, 107});
  CHECK_FALSE(LayoutOfUnit("User=nobody-here\n").user);
  CHECK(LayoutOfContainer("{}").user == EtcdUser{"1001", 1001, 7});
}

TEST_CASE("TheOperatorIsNotSentToDockersOwnRecord") {
  CHECK(PlaceOfFlags(LayoutOfContainer("{}")).contains("creates container kv"));
  CHECK(PlaceOfFlags(LayoutOfUnit("")) == "/etc/systemd/system/etcd.service");
}

}  // namespace
}  // namespace rescue::node
