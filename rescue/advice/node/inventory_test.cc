#include "rescue/advice/node/inventory.h"

#include <unistd.h>

#include "rescue/advice/node/node_commands.h"
#include "rescue/advice/node/volume_testing.h"
#include "tests/support/skip.h"

namespace rescue::node {
namespace {

using Paths = std::vector<std::string>;

struct SearchedMachine : testing::Volume {
  SearchedMachine() { Add("etc/hostname"); }

  void EnableEtcd(const std::string& flags) const {
    Add("etc/systemd/system/etcd.service", "[Service]\nExecStart=/usr/bin/etcd " + flags + "\n");
    Add("etc/systemd/system/multi-user.target.wants/etcd.service");
  }
  // Adds these data directories first.
  Inventory Search(const Paths& added = {}, bool always_scans = false) const {
    for (const std::string& path : added) AddMember(path.substr(1));
    const auto view = View();
    const auto scan = [&] { return ScanForData(NodeFiles(*view, KindOf("kubeadm"), ""), "", {}); };
    return TakeInventory(*view, {.scan = scan, .always_scans = always_scans});
  }
  std::string MeantInsteadOf(const std::string& path) const {
    return FindMeantDirectory(Search(), LayoutOnMachine(*View(), path));
  }
};

TEST_CASE("AMachineWithoutEvidenceGetsNoPath") {
  const Inventory search = SearchedMachine().Search();
  CHECK(search.All().empty());
  CHECK(search.MissingDirectory().empty());
}

TEST_CASE("NoPackageDefaultStandsInForAConfigFile") {
  for (const char* const settings : {"etc/default/etcd", "etc/etcd/etcd.conf", "etc/neither"}) {
    INFO(settings);
    const SearchedMachine machine;
    machine.Add(settings, "# nothing\n");
    machine.EnableEtcd("--config-file /etc/e.yml\nWorkingDirectory=/srv");
    machine.Add("etc/e.yml", "name: a\ndata-dir /srv/kv\n");
    CHECK(machine.Search().faults.size() == 1);
    CHECK(machine.Search().All().empty());

    machine.Add("etc/e.yml", "name: a\n");
    CHECK(machine.Search().PathsWith(Role::kAwaited) == Paths{"/srv/a.etcd"});
    machine.EnableEtcd("--config-file /etc/e.yml");
    CHECK(machine.Search().PathsWith(Role::kAwaited) == Paths{"/a.etcd"});

    machine.Add("etc/e.yml", "data-dir: /srv/kv\n");
    CHECK(LayoutOnMachine(*machine.View(), "/srv/kv").host.data_directory.source ==
          "data-dir in /etc/e.yml");
  }
}

TEST_CASE("AManifestWithHiddenFlagsStartsOnlyOneEtcd") {
  const SearchedMachine machine;
  machine.Add("etc/kubernetes/manifests/etcd.yaml",
              "kind: Pod\nspec:\n containers:\n - {name: etcd, command: [/start.sh]}\n");
  CHECK(machine.Search().All() == Paths{"/var/lib/etcd"});
  CHECK(machine.Search({"/var/lib/etcd"}).All() == Paths{"/var/lib/etcd"});
}

TEST_CASE("APodThatOnlyManagesEtcdHasNoDataDirectory") {
  for (const char* const command :
       {"/bin/sh, -c, exec /etcd-manager", "/go-runner, --log-file=l"}) {
    const SearchedMachine machine;
    machine.Add("etc/kubernetes/manifests/etcd-main.manifest",
                fmt::format("kind: Pod\nmetadata: {{name: etcd-manager-main}}\nspec:\n"
                            "  containers:\n  - name: etcd-manager\n    command: [{}]\n"
                            "    volumeMounts: [{{name: r, mountPath: /rootfs}}]\n"
                            "  volumes: [{{name: r, hostPath: {{path: /}}}}]\n",
                            command));
    CHECK(machine.Search().All().empty());
    machine.Add("mnt/master-vol-1/state", "Token1");
    CHECK(machine.Search({"/mnt/master-vol-1/data/Token1"}).All() ==
          Paths{"/mnt/master-vol-1/data/Token1"});
  }
}

TEST_CASE("AUnitThatRunsAContainerWithoutAVolumeIsNoSecondEtcd") {
  const SearchedMachine machine;
  machine.Add("etc/systemd/system/etcd.service",
              "[Service]\nExecStart=/usr/bin/docker run --name kv image etcd --data-dir=/data\n");
  machine.Add("etc/systemd/system/multi-user.target.wants/etcd.service");
  const std::vector<Running> running = {{{}, "var/lib/docker/overlay2/1/merged/data", "", {}, 9}};
  CHECK(TakeInventory(*machine.View(), {.running = running}).All() ==
        Paths{"/" + running.front().data_directory});
}

TEST_CASE("TheDiskIsNotScannedIfTheConfigurationLeadsToData") {
  const SearchedMachine machine;
  machine.EnableEtcd("--data-dir=/srv/kv");
  machine.AddMember("srv/kv");
  const Inventory search = machine.Search({"/var/lib/other"});
  CHECK(search.All() == Paths{"/srv/kv"});
  CHECK(search.scan.found.empty());
  CHECK(machine.Search({}, /*always_scans=*/true).UnusedData() == Paths{"/var/lib/other"});
}

TEST_CASE("DataInTheStateDirectoryOfAUnitBelongsToThatUnit") {
  const SearchedMachine machine;
  machine.Add("usr/lib/systemd/system/edge.service",
              "[Service]\nExecStart=/usr/bin/edge run\nRestart=always\n");
  const Inventory search =
      machine.Search({"/var/lib/edge-backups/etcd", "/var/lib/edge/etcd", "/opt/kv"});
  CHECK(search.All() == Paths{"/var/lib/edge/etcd"});
  CHECK(search.PathsWith(Role::kSetAside) == Paths{"/var/lib/edge-backups/etcd"});
  const Layout layout = LayoutOnMachine(*machine.View(), "/var/lib/edge/etcd");
  CHECK(StopCommand(layout.host).InProse() == "systemctl stop edge");
  CHECK(layout.supervision.restarts.is_yes());
}

TEST_CASE("AVolumeWithoutAContainerIsFoundAndHasNoStartCommand") {
  const SearchedMachine machine;
  const std::string volume = "/var/lib/docker/volumes/app_etcd1/_data";
  CHECK(machine.Search({volume}).All() == Paths{volume});
  const StartAdvice start = HowToStart(LayoutOnMachine(*machine.View(), volume).host);
  CHECK(start.command.empty());
  CHECK(start.note.contains("no container has the volume app_etcd1"));
}

TEST_CASE("OtherDataIsOnlyACopyIfEtcdReadsAnEmptyDirectory") {
  const SearchedMachine machine;
  machine.EnableEtcd("--data-dir=/srv/kv");
  const Inventory search = machine.Search({"/opt/kv"});
  CHECK(search.MissingDirectory() == "/srv/kv");
  CHECK(search.All() == Paths{"/srv/kv"});
  CHECK(search.UnusedData() == Paths{"/opt/kv"});
}

TEST_CASE("AFlagThatEtcdDoesNotKnowHidesNoOtherFlag") {
  const SearchedMachine machine;
  machine.EnableEtcd("--removed-flag --data-dir /srv/kv");
  CHECK(machine.Search().MissingDirectory() == "/srv/kv");
}

TEST_CASE("ADirectoryNextToTheOneThatEtcdReadsIsAMistake") {
  const SearchedMachine machine;
  machine.EnableEtcd("--data-dir=/srv/kv/data");
  CHECK(machine.MeantInsteadOf("/srv/kv") == "/srv/kv/data");
  CHECK(machine.MeantInsteadOf("/srv/kv/restored") == "/srv/kv/data");
  CHECK(machine.MeantInsteadOf("/srv/kv/data").empty());
  CHECK(machine.MeantInsteadOf("/root/trial").empty());
}

TEST_CASE("ACopyBesideTheUsualPlaceIsNotASecondEtcd") {
  const SearchedMachine machine;
  const Inventory inventory = machine.Search({"/var/lib/etcd", "/var/lib/etcd.old"}, true);
  CHECK(inventory.All() == Paths{"/var/lib/etcd"});
  CHECK(inventory.PathsWith(Role::kSetAside) == Paths{"/var/lib/etcd.old"});
  CHECK(inventory.FindGap().empty());
}

TEST_CASE("DataAroundADirectoryIsFoundUnderAnyName") {
  const SearchedMachine machine;
  for (const char* path : {"big/app", "big/kv.old", "big/kv/default"}) machine.AddMember(path);
  machine.Add("big/kv/member.bak/snap/db");
  machine.Add("big/user/snap/firefox");
  using Found = std::tuple<std::string, Role, Evidence>;
  std::vector<Found> found;
  for (const DataDirectory& entry : FindDataAround(*machine.View(), "big/kv")) {
    found.emplace_back(entry.path(), entry.role, entry.evidence);
  }
  const std::vector<Found> expected = {{"/big/kv/default", Role::kUnknown, Evidence::kInside},
                                       {"/big/kv/member.bak", Role::kSetAside, Evidence::kInside},
                                       {"/big/kv.old", Role::kSetAside, Evidence::kNamedAfter},
                                       {"/big/app", Role::kUnknown, Evidence::kNone}};
  CHECK((found == expected));
}

TEST_CASE("ADirectoryThatIsNotMountedIsNeitherEmptyNorAPlaceToRestoreInto") {
  const SearchedMachine machine;
  machine.EnableEtcd("--data-dir=/srv/kv");
  machine.Add("etc/fstab", "LABEL=kv /srv/kv xfs nofail 0 2\n");
  std::filesystem::create_directories(machine.directory.path() / "srv/kv");
  const Inventory inventory = machine.Search({"/opt/other"});
  CHECK(inventory.PathsWith(Role::kNotMounted) == Paths{"/srv/kv"});
  CHECK(inventory.All() == Paths{"/srv/kv"});
  CHECK(inventory.MissingDirectory().empty());
  CHECK(inventory.FindGap().contains("/srv/kv"));
  CHECK_FALSE(FindEmptiedLayout(*machine.View()).value());
}

TEST_CASE("TheDefaultIsNotAwaitedIfTheConfigurationCannotBeParsed") {
  const SearchedMachine machine;
  machine.Add("etc/kubernetes/manifests/etcd.yaml", "kind: Pod\nspec: [unclosed\n");
  std::filesystem::create_directories(machine.directory.path() / "var/lib/etcd");
  const Inventory inventory = machine.Search();
  CHECK(inventory.MissingDirectory().empty());
  CHECK(inventory.usual_place.empty());
  CHECK(inventory.FindGap().contains("etcd.yaml"));
  CHECK_FALSE(FindEmptiedLayout(*machine.View()).value());
  CHECK(machine.Search({"/srv/kv"}).All() == Paths{"/srv/kv"});
  CHECK(LayoutOnMachine(*machine.View(), "/srv/kv").faults.size() == 1);
}

TEST_CASE("AfterARestoreAGardenerVolumeBelongsToTheUserOfItsPod") {
  if (::geteuid() != 0) rescue::testing::SkipForLackOfPrivileges("changing an owner needs root");
  const testing::Volume volume;
  const auto give = [&](const char* path, uid_t uid, gid_t gid) {
    REQUIRE(::chown((volume.directory.path() / path).c_str(), uid, gid) == 0);
  };
  const auto uid = [&](const char* name) {
    return FindEmptiedLayout(*volume.View(), name).value()->user.value_or(EtcdUser()).uid;
  };
  give(".", 0, 65532);
  CHECK(uid("new.etcd") == 65532);
  CHECK(uid("other") == 0);
  volume.Add("safe_guard");
  CHECK(uid("new.etcd") == 0);
  give("safe_guard", 1234, 65532);
  CHECK(uid("new.etcd") == 1234);
}

}  // namespace
}  // namespace rescue::node
