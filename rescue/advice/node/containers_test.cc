// Where Docker and Podman have a container's files.
#include <catch2/catch_test_macros.hpp>

#include "rescue/advice/node/etcd_start.h"
#include "rescue/advice/node/node_commands.h"
#include "rescue/advice/node/volume_testing.h"

namespace rescue::node {
namespace {

// Adds a container below `root` that has its data in the volume v.
void AddDockerEtcd(const testing::Volume& volume, const std::string& root,
                   std::string_view more_of_mount = "", std::string_view user = "") {
  volume.Add(root + "/containers/0a/config.v2.json",
             fmt::format(R"({{"Name":"/store","Path":"etcd","Args":["--data-dir=/data"],
                 "Config":{{"Env":[],"User":"{}"}},
                 "MountPoints":{{"/data":{{"Destination":"/data","Name":"v"{}}}}}}})",
                         user, more_of_mount));
}

Said ReadOnlyContainer(const testing::Volume& volume) {
  const auto view = volume.View();
  const std::vector<Said> found =
      ReadContainers(NodeFiles(*view, KindOf("container"), ""), /*all=*/true);
  REQUIRE(found.size() == 1);
  return found.front();
}

// Adds a container that mounts the volume v on its working directory.
void AddScriptedEtcd(const testing::Volume& volume, std::string_view arguments) {
  volume.Add("var/lib/docker/containers/0a/config.v2.json",
             fmt::format(R"({{"Name":"/store","Path":"/bin/sh","Args":[{}],
                 "Config":{{"Env":[],"WorkingDir":"/home"}},
                 "MountPoints":{{"/home":{{"Destination":"/home","Name":"v"}}}}}})",
                         arguments));
}

TEST_CASE("AShellsArgumentIsAScriptsTextOnlyAfterDashC") {
  const std::vector<std::string> commands[] = {
      {"/bin/sh", "/entrypoint.sh", "etcd", "--name", "m1"},
      {"bash", "-eu", "-o", "pipefail", "/entrypoint.sh", "etcd", "--name", "m1"},
      {"bash", "-euo", "pipefail", "-c", "exec etcd --name m1"},
      {"sh", "-ec", R"(exec "$@")", "sh", "etcd", "--name", "m1"},
      {"sh", "-c", R"(exec "$0" "$@")", "etcd", "--name", "m1"}};
  for (const std::vector<std::string>& command : commands) {
    INFO(fmt::format("{}", fmt::join(command, " ")));
    const Manifest etcd = ManifestOf(command, {});
    CHECK((etcd.name == "m1" && etcd.is_behind_script));
  }
  CHECK(ManifestOf({"sh", "/entrypoint.sh", "etcd --name m1"}, {}).name.empty());
  CHECK_FALSE(ManifestOf({"env", "A=b", "etcd", "--name", "m1"}, {}).is_behind_script);
}

TEST_CASE("BehindAScriptIntactDataCountsMoreThanTheDefault") {
  const std::string volume_path = "var/lib/docker/volumes/v/_data/";
  const auto read_with = [&](std::initializer_list<const char*> directories) {
    const testing::Volume volume;
    AddScriptedEtcd(volume, R"("/entrypoint.sh","etcd","--name","m1")");
    for (const char* const directory : directories) volume.AddMember(volume_path + directory);
    const Said said = ReadOnlyContainer(volume);
    return LastName(said.data_directory) + (said.is_guessed ? "?" : "");
  };
  CHECK(read_with({}) == "m1.etcd?");
  CHECK(read_with({"m1.etcd"}) == "m1.etcd");
  CHECK(read_with({"pg/store", "store.bak"}) == "store");
  CHECK(read_with({"data/m1", "data/m2"}) == "m1");
  CHECK(read_with({"m2.etcd"}) == "m1.etcd?");
  CHECK(read_with({"one", "two"}) == "m1.etcd?");
  CHECK(read_with({"m1.etcd", "store"}) == "m1.etcd?");
}

TEST_CASE("DockersRootMayBeMoved") {
  const auto unit = [](std::string_view flags) {
    return std::pair("etc/systemd/system/docker.service",
                     fmt::format("[Service]\nExecStart=/usr/bin/dockerd {}\n", flags));
  };
  for (const auto& [path, text] : {unit("--data-root=/big"),
                                   unit("-g /big"),
                                   unit("--config-file /etc/other.json"),
                                   {"etc/docker/daemon.json", R"({"graph":"/big"})"},
                                   {"etc/conf.d/docker", "DOCKER_OPTS=\"--data-root /big\"\n"}}) {
    INFO(text);
    const testing::Volume volume;
    volume.Add(path, text);
    volume.Add("etc/other.json", R"({"data-root":"/big"})");
    AddDockerEtcd(volume, "big");
    CHECK(ReadOnlyContainer(volume).data_directory == "/big/volumes/v/_data");
  }
}

TEST_CASE("AUserNamespaceMovesDockersRootAndChangesTheOwner") {
  const testing::Volume remapped;
  AddDockerEtcd(remapped, "var/lib/docker/100000.200000", "", "1001");
  const Said said = ReadOnlyContainer(remapped);
  CHECK(said.data_directory == "/var/lib/docker/100000.200000/volumes/v/_data");
  CHECK(said.user == EtcdUser{"101001", 101001, 200000});

  const testing::Volume rootless;
  rootless.Add("etc/passwd", "ann:x:1000:1000::/home/ann:/bin/sh\n");
  rootless.Add("etc/subuid", "ann:100000:65536\n");
  AddDockerEtcd(rootless, "home/ann/.local/share/docker", "", "1001");
  const Said own = ReadOnlyContainer(rootless);
  CHECK(own.data_directory == "/home/ann/.local/share/docker/volumes/v/_data");
  CHECK(own.user == EtcdUser{"101000", 101000, 1000});
  CHECK(own.host.runtime.value == "docker --host unix:///run/user/1000/docker.sock");
}

TEST_CASE("AContainerMayHaveOnlyAPartOfAVolume") {
  const testing::Volume volume;
  AddDockerEtcd(volume, "var/lib/docker", R"(,"Spec":{"VolumeOptions":{"Subpath":"m1"}})");
  CHECK(ReadOnlyContainer(volume).data_directory == "/var/lib/docker/volumes/v/_data/m1");
}

TEST_CASE("TheDeviceOfAVolumeIsNotMountedWhileItsContainerIsStopped") {
  const std::pair<std::string_view, std::string_view> cases[] = {
      {R"({"MountType":"nfs","MountOpts":"addr=10.0.0.3,rw","MountDevice":":/e"})", "10.0.0.3:/e"},
      {R"({"MountType":"cifs","MountOpts":"password=x","MountDevice":"//nas/e"})", "//nas/e"},
      {R"({"MountType":"ext4","MountDevice":"/dev/sdz1"})", "/dev/sdz1"},
      {R"({"MountDevice":"","Quota":{"Size":5}})", ""}};
  for (const auto& [options, device] : cases) {
    const testing::Volume volume;
    AddDockerEtcd(volume, "var/lib/docker");
    volume.Add("var/lib/docker/volumes/v/opts.json", options);
    const Said said = ReadOnlyContainer(volume);
    CHECK(said.data_directory == "/var/lib/docker/volumes/v/_data");
    CHECK(said.covered_by == device);
  }
}

TEST_CASE("TheVolumeInAUnitsCommandIsWhereDockerHasIt") {
  const testing::Volume volume;
  volume.Add("etc/docker/daemon.json", R"({"data-root":"/big"})");
  volume.Add("big/volumes/v/opts.json", R"({"MountType":"xfs","MountDevice":"/dev/sdz1"})");
  volume.Add("etc/systemd/system/etcd.service",
             "[Service]\nExecStart=/bin/docker run --mount src=v,dst=/d,volume-subpath=m1 "
             "etcd:v3.5.9 --data-dir=/d\n");
  const auto view = volume.View();
  const Said said =
      ReadEtcd(NodeFiles(*view, KindOf("service"), ""), NodeOfKind(KindOf("service")));
  CHECK(said.data_directory == "/big/volumes/v/_data/m1");
  CHECK(said.covered_by == "/dev/sdz1");
}

TEST_CASE("PodmansRootMayBeMovedByADropIn") {
  const testing::Volume volume;
  volume.Add("etc/containers/storage.conf.d/10.conf", "[storage]\ngraphroot = \"/big\"\n");
  volume.Add("big/overlay-containers/volatile-containers.json", R"([{"id":"1b","names":["e"]}])");
  volume.Add("big/overlay-containers/1b/userdata/config.json",
             R"({"process":{"args":["etcd","--data-dir=/d"],"env":[]},"root":{"path":"/r"},
                 "mounts":[{"destination":"/d","source":"/srv/etcd"}]})");
  CHECK(ReadOnlyContainer(volume).data_directory == "/srv/etcd");
}

TEST_CASE("AScriptWithEtcdsVariablesAndVolumeStartsEtcd") {
  const testing::Volume volume;
  const auto add_script = [&](std::string_view name, std::string_view mounted_at) {
    volume.Add(fmt::format("var/lib/docker/containers/00{}/config.v2.json", name),
               fmt::format(R"({{"Name":"/{}","Path":"start.sh","Args":[],
        "Config":{{"Env":["ETCD_DATA_DIR=/data"]}},
        "MountPoints":{{"m":{{"Destination":"{}","Name":"v"}}}}}})",
                           name, mounted_at));
  };
  add_script("kolla", "/data");
  add_script("client", "/other");
  CHECK(ReadOnlyContainer(volume).data_directory == "/var/lib/docker/volumes/v/_data");
  AddDockerEtcd(volume, "var/lib/docker");
  CHECK(ReadOnlyContainer(volume).host.container.value == "store");
}

TEST_CASE("WithAutoRemoveOnlyANamedVolumeOutlivesTheContainer") {
  const testing::Volume volume;
  volume.Add("var/lib/docker/containers/0a/hostconfig.json", R"({"AutoRemove":true})");
  const auto is_ephemeral = [&](std::string_view name, std::string_view mounted_at) {
    volume.Add("var/lib/docker/containers/0a/config.v2.json",
               fmt::format(R"({{"Name":"/store","Path":"etcd","Args":["--data-dir=/data"],
        "Config":{{"Env":[]}},"MountPoints":{{"m":{{"Name":"{}","Destination":"{}"}}}}}})",
                           name, mounted_at));
    return !ReadOnlyContainer(volume).host.ephemeral_storage.empty();
  };
  CHECK_FALSE(is_ephemeral("v", "/data"));
  CHECK(is_ephemeral("v", "/other"));
  CHECK(is_ephemeral(std::string(64, 'a'), "/data"));
  Node host = ReadOnlyContainer(volume).host;
  host.save_first = "copy";
  CHECK(StopCommand(host).shell == "copy && (docker stop store)");
}

TEST_CASE("DirectoriesOutsideOfVolumesAreInTheContainersLayer") {
  const testing::Volume volume;
  const auto in_layer = [&](std::string_view flags) {
    volume.Add("var/lib/docker/containers/0a/config.v2.json",
               fmt::format(R"({{"Name":"/store","Path":"etcd","Args":[{}],"Config":{{"Env":[]}},
                   "MountPoints":{{"m":{{"Name":"v","Destination":"/volume"}}}}}})",
                           flags));
    return ReadOnlyContainer(volume).host.in_layer;
  };
  using Directories = std::vector<LayerDirectory>;
  CHECK(in_layer(R"("--data-dir=/volume/data")").empty());
  // With containerd's store, the files of a stopped container cannot be seen.
  CHECK(in_layer(R"("--data-dir=/data")") ==
        Directories{{"/data", "", "/var/lib/etcd-volumes/store"}});
  CHECK(in_layer(R"("--data-dir=/volume","--wal-dir=/wal")") ==
        Directories{{"/wal", "", "/var/lib/etcd-volumes/store-wal"}});
  CHECK(in_layer(R"("--data-dir=/data","--wal-dir=/data/wal")").size() == 1);

  volume.Add("var/lib/docker/image/overlay2/layerdb/mounts/0a/mount-id", "1b");
  volume.Add("var/lib/docker/overlay2/1b/diff/data/member/snap/db", "");
  volume.Add("var/lib/etcd-volumes/store/member/snap/db", "");
  CHECK(in_layer(R"("--data-dir=/data")") ==
        Directories{
            {"/data", "/var/lib/docker/overlay2/1b/diff/data", "/var/lib/etcd-volumes/store-2"}});
  CHECK(in_layer(R"("--data-dir=/never-created")").empty());
  // A restart keeps the layer, so apply needs no copy.
  CHECK(ReadOnlyContainer(volume).host.ephemeral_storage.empty());
}

}  // namespace
}  // namespace rescue::node
