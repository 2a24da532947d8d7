#include "rescue/advice/node/local_members.h"

#include <nlohmann/json.hpp>

#include "rescue/advice/node/volume_testing.h"

namespace rescue::node {
namespace {

constexpr const char* kThreeServices =
    "--initial-cluster=etcd1=http://etcd1:2380,etcd2=http://etcd2:2380,etcd3=http://etcd3:2380";

struct ComposeHost : testing::Volume {
  ComposeHost() { Add("etc/hostname"); }

  static std::string VolumeOf(const std::string& project, const std::string& service) {
    return fmt::format("/var/lib/docker/volumes/{}_{}/_data", project, service);
  }
  static nlohmann::json ArgumentsOfService(const std::string& service) {
    return {"--name=" + service, "--data-dir=/data", kThreeServices,
            fmt::format("--initial-advertise-peer-urls=http://{}:2380", service)};
  }

  void AddContainer(const std::string& project, const std::string& service) const {
    nlohmann::json config = {{"Name", fmt::format("/{}-{}-1", project, service)},
                             {"Path", "etcd"},
                             {"Args", ArgumentsOfService(service)}};
    config["MountPoints"]["/data"] = {{"Destination", "/data"}, {"Name", project + "_" + service}};
    config["NetworkSettings"]["Networks"][project + "_default"] = nlohmann::json::object();
    config["Config"]["Env"] = nullptr;
    config["Config"]["Labels"] = {
        {"com.docker.compose.project", project},
        {"com.docker.compose.service", service},
        {"com.docker.compose.project.config_files", "/my app/compose.yaml"}};
    Add(fmt::format("var/lib/docker/containers/{}{}/config.v2.json", service, project),
        config.dump());
  }
  void AddData(const std::string& project, const std::string& service) const {
    AddMember(VolumeOf(project, service).substr(1));
  }
  void AddService(const std::string& project, const std::string& service) const {
    AddContainer(project, service);
    AddData(project, service);
  }
  std::vector<LocalCluster> Clusters() const {
    const auto view = View();
    return FindLocalClusters(*view, TakeInventory(*view).in_use());
  }
};

std::string NamesInClusters(const std::vector<LocalCluster>& clusters) {
  std::string names;
  for (const LocalCluster& cluster : clusters) {
    for (const LocalMember& member : cluster) {
      names += member.name + (member.lacks_container() ? "(gone) " : " ");
    }
    names += "| ";
  }
  return names;
}

TEST_CASE("TheServicesOfAComposeFileAreOneClusterAlsoWithoutData") {
  const ComposeHost host;
  host.AddService("app", "etcd1");
  host.AddService("app", "etcd2");
  host.AddContainer("app", "etcd3");
  host.AddContainer("unused", "etcd1");
  const auto clusters = host.Clusters();
  REQUIRE(NamesInClusters(clusters) == "etcd1 etcd2 etcd3 | ");
  CHECK(clusters[0][2].directory == ComposeHost::VolumeOf("app", "etcd3"));
  CHECK((clusters[0][1].has_data && !clusters[0][2].has_data && clusters[0][2].is_configured));
}

TEST_CASE("ARunningContainerDoesNotRunInPlaceOfAnEmptyOne") {
  const ComposeHost host;
  host.AddService("app", "etcd1");
  host.AddContainer("app", "etcd2");
  std::vector<Running> running(1);
  running[0].data_directory = ComposeHost::VolumeOf("app", "etcd1").substr(1);
  const Layout empty =
      LayoutOnMachine(*host.View(), ComposeHost::VolumeOf("app", "etcd2"), running);
  REQUIRE(empty.etcd);
  CHECK(empty.instead.empty());
}

TEST_CASE("AMemberOfAnotherProjectDoesNotTakeThePlaceOfAMissingOne") {
  const ComposeHost host;
  host.AddService("app", "etcd1");
  host.AddService("shop", "etcd2");
  host.AddService("app", "etcd3");
  CHECK(NamesInClusters(host.Clusters()) ==
        "etcd1 etcd3 etcd2(gone) | etcd2 etcd1(gone) etcd3(gone) | ");
}

TEST_CASE("TheVolumeOfARemovedContainerIsFound") {
  const ComposeHost host;
  host.AddService("app", "etcd1");
  host.AddData("app", "etcd2");
  const auto clusters = host.Clusters();
  REQUIRE(NamesInClusters(clusters) == "etcd1 etcd2(gone) etcd3(gone) | ");
  const LocalMember& second = clusters[0][1];
  CHECK(second.directory == ComposeHost::VolumeOf("app", "etcd2"));
  CHECK((second.has_data && !clusters[0][2].has_data));
  CHECK(second.compose_up == "docker compose -p app -f '/my app/compose.yaml' up --no-deps");
}

TEST_CASE("OnlyTheVolumesOfTheSameProjectAreNeighbors") {
  const ComposeHost host;
  host.AddService("app", "etcd1");
  host.AddData("app", "etcd2");
  host.AddService("app", "etcd3");
  host.AddService("shop", "etcd1");
  host.AddService("shop", "etcd2");
  const auto volume = ComposeHost::VolumeOf;
  CHECK(FindNeighborVolumes(
            *host.View(), volume("app", "etcd1"),
            {volume("shop", "etcd1"), volume("shop", "etcd2"), volume("app", "etcd3")}) ==
        std::vector{volume("app", "etcd3"), volume("app", "etcd2")});
}

TEST_CASE("PodmanProjectsAreToldApartByTheNamesOfTheirContainers") {
  const ComposeHost host;
  const std::string folder = "var/lib/containers/storage/overlay-containers";
  nlohmann::json containers = nlohmann::json::array();
  for (const auto& [project, service] :
       {std::pair("app", "etcd1"), std::pair("shop", "etcd2"), std::pair("app", "etcd3")}) {
    const std::string name = fmt::format("{}_{}_1", project, service);
    containers.push_back({{"id", name}, {"names", nlohmann::json::array({name})}});
    nlohmann::json arguments = ComposeHost::ArgumentsOfService(service);
    arguments.insert(arguments.begin(), "etcd");
    nlohmann::json config;
    config["process"] = {{"args", arguments}, {"env", nullptr}};
    config["root"]["path"] = "/merged";
    config["mounts"].push_back({{"destination", "/data"}, {"source", "/srv/" + name}});
    host.Add(fmt::format("{}/{}/userdata/config.json", folder, name), config.dump());
    host.AddMember("srv/" + name);
  }
  host.Add(folder + "/containers.json", containers.dump());
  CHECK(NamesInClusters(host.Clusters()) == "etcd1 etcd3 | etcd2 | ");
}

TEST_CASE("TheClusterOnADiskHasOnlyItsOwnProject") {
  const ComposeHost host;
  host.AddService("app", "etcd1");
  host.AddService("shop", "etcd2");
  host.AddService("app", "etcd3");
  CHECK(NamesInClusters({FindClusterOnVolume(*host.View(), host.Find())}) == "etcd1 etcd3 | ");
}

TEST_CASE("MembersAreGroupedByWhatTheyList") {
  const auto at = [](std::string name, std::string url, std::vector<std::string> listed) {
    return LocalMember{.directory = "/" + name,
                       .name = name,
                       .peer_urls = {std::move(url)},
                       .listed_urls = std::move(listed),
                       .networks = {name}};
  };
  // A cluster with published ports that has grown, whose first member lists only itself.
  CHECK(NamesInClusters(GroupByCluster({at("a", "http://host:1", {"http://host:1"}),
                                        at("events", "http://host:9", {"http://host:9"}),
                                        at("c", "http://host:3", {"http://host:2"}),
                                        at("b", "http://host:2", {"http://host:1"})})) ==
        "a b c | events | ");
  const std::string usual = "http://localhost:2380";
  CHECK(NamesInClusters(GroupByCluster({at("a", usual, {usual}), at("b", usual, {usual})})) ==
        "a | b | ");
  CHECK(GroupByCluster({{.directory = "/0", .stateful_set = "shop/etcd"},
                        {.directory = "/1", .stateful_set = "app/etcd"},
                        {.directory = "/2", .stateful_set = "shop/etcd"}})
            .size() == 2);
}

}  // namespace
}  // namespace rescue::node
