#include "rescue/advice/node/data_search.h"

#include "rescue/advice/node/volume_testing.h"

namespace rescue::node {
namespace {

using Paths = std::vector<std::string>;

struct SearchedMachine : testing::Volume {
  SearchedMachine() { Add("etc/hostname"); }

  void EnableEtcd(const std::string& flags) const {
    Add("etc/systemd/system/etcd.service", "[Service]\nExecStart=/usr/bin/etcd " + flags + "\n");
    Add("etc/systemd/system/multi-user.target.wants/etcd.service");
  }
  // `scanned` are the data directories that only a scan of the disk finds.
  DataSearch Search(const Paths& scanned = {}) const {
    for (const std::string& path : scanned) AddMember(path.substr(1));
    return SearchForData(*View(), {.scan = [&] { return DiskScan{scanned, {}, {}}; }});
  }
  std::string MeantInsteadOf(const std::string& path) const {
    return FindMeantDirectory(Search(), LayoutOnMachine(*View(), path));
  }
};

TEST_CASE("AMachineWithoutEvidenceGetsNoPath") {
  const DataSearch search = SearchedMachine().Search();
  CHECK(search.All().empty());
  CHECK(search.MissingDirectory().empty());
}

TEST_CASE("TheDiskIsNotScannedIfTheConfigurationLeadsToData") {
  const SearchedMachine machine;
  machine.EnableEtcd("--data-dir=/srv/kv");
  machine.AddMember("srv/kv");
  const DataSearch search = machine.Search({"/var/lib/other"});
  CHECK(search.All() == Paths{"/srv/kv"});
  CHECK(search.scan.found.empty());
}

TEST_CASE("DataInTheStateDirectoryOfAUnitBelongsToThatUnit") {
  const SearchedMachine machine;
  machine.Add("usr/lib/systemd/system/edge.service",
              "[Service]\nExecStart=/usr/bin/edge run\nRestart=always\n");
  const DataSearch search =
      machine.Search({"/var/lib/edge-backups/etcd", "/var/lib/edge/etcd", "/opt/kv"});
  CHECK(search.All() == Paths{"/var/lib/edge/etcd"});
  CHECK(search.copies == Paths{"/var/lib/edge-backups/etcd"});
  const Layout layout = LayoutOnMachine(*machine.View(), "/var/lib/edge/etcd");
  CHECK(layout.kind->procedures.stop == "systemctl stop edge");
  CHECK(layout.supervision.restarts.is_yes());
}

TEST_CASE("AVolumeWithoutAContainerIsFoundAndHasNoStartCommand") {
  const SearchedMachine machine;
  const std::string volume = "/var/lib/docker/volumes/app_etcd1/_data";
  CHECK(machine.Search({volume}).All() == Paths{volume});
  const KindProcedures& procedures = LayoutOnMachine(*machine.View(), volume).kind->procedures;
  CHECK(procedures.start.empty());
  CHECK(procedures.start_note.contains("no container has the volume app_etcd1"));
}

TEST_CASE("OtherDataIsOnlyACopyIfEtcdReadsAnEmptyDirectory") {
  const SearchedMachine machine;
  machine.EnableEtcd("--data-dir=/srv/kv");
  const DataSearch search = machine.Search({"/opt/kv"});
  CHECK(search.MissingDirectory() == "/srv/kv");
  CHECK(search.All() == Paths{"/srv/kv"});
  CHECK(search.copies == Paths{"/opt/kv"});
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

}  // namespace
}  // namespace rescue::node
