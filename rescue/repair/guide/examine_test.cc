#include "rescue/repair/guide/examine.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/live/local/this_node.h"
#include "rescue/repair/guide/member_variants_testing.h"
#include "tests/support/fixtures.h"

namespace rescue::guide {
namespace {

TEST_CASE("TheWizardOrdersBackupsByContentAndProposesOneThatLosesLess") {
  namespace fs = std::filesystem;
  const rescue::testing::TemporaryDirectory temporary;
  const fs::path& root = temporary.path();
  // A directory stands in for the disk, and the link resolves "DISK:/PATH".
  const std::string disk = root / "disk";
  fs::create_directory(disk);
  fs::create_directory_symlink(disk, disk + ":");
  for (const std::string name : {"newer", "older"}) {
    testing::MakeVariant(name, root / name);
    fs::copy_file(root / name / etcd::kBackendPath, fs::path(disk) / (name + ".db"));
  }
  fs::last_write_time(disk + "/newer.db",
                      fs::last_write_time(disk + "/older.db") - std::chrono::hours(1));
  const std::vector<FoundBackup> backups = {{disk, "/older.db"}, {disk, "/newer.db"}};

  const auto request_for = [](const Place& place) {
    session::Request request;
    request.live = live::ThisNode();
    request.data_directory = place.data_directory;
    return request;
  };
  const auto examine = [&](const std::string& variant) {
    if (!fs::exists(root / variant)) testing::MakeVariant(variant, root / variant);
    fs::create_directory(root / "nodes" / variant);
    fs::rename(root / variant, root / "nodes" / variant / "etcd");
    session::Observer silent;
    const Examined examined =
        Examine({{root / "nodes" / variant / "etcd", "", ""}}, request_for, silent, backups).at(0);
    CHECK(examined.backups.at(0).path == "/newer.db");
    CHECK(examined.has_latest_backup);
    REQUIRE(examined.proposal);
    CHECK(examined.proposal->outcome.plan->facts.loss.none());
    if (variant == "older") {
      CHECK(LossesInBackups(examined, {}).at(0).contains("76 ConfigMaps"));
      // A loss is listed once, however many backups or disks have those objects.
      Examined twice = examined;
      for (etcd::WayOut& way : twice.ways) {
        if (way.only_in_backups.empty()) continue;
        way.only_in_backups["copy.db"] = way.only_in_backups.begin()->second;
      }
      CHECK(LossesInBackups(twice, {}).size() == 1);
      CHECK(LossesInBackups(twice, {}).at(0).contains("copy.db"));
      const Examined newer =
          Examine({{root / "nodes/newer/etcd", "", ""}, {root / "nodes/older/etcd", "", ""}},
                  request_for, silent)
              .at(0);
      // That disk has four objects more than the backup, which is another loss.
      CHECK(LossesInBackups(examined, {}, {newer.data}).size() == 1);
      for (etcd::WayOut& way : twice.ways) {
        for (auto& [backup, part] : way.only_in_backups) {
          part = etcd::FindParting(examined.data, newer.data).second;
        }
      }
      CHECK(LossesInBackups(twice, {}, {newer.data}).empty());
    }
    CHECK(LossesInBackups(examined, examined.proposal->change.source).empty());
    return examined.proposal->change.source.name();
  };
  fs::create_directory(root / "nodes");
  CHECK(examine("newer").empty());
  CHECK(examine("older") == disk + ":/newer.db");
  CHECK(examine("newer-corrupt") == disk + ":/newer.db");

  // The WAL does not reach back to this backup, and a restore would lose the newer keys.
  testing::MakeVariant("newer-corrupt-gap", root / "gap");
  session::Observer silent;
  const Examined merged =
      Examine({{root / "gap", "", ""}}, request_for, silent, {backups.front()}).at(0);
  REQUIRE(merged.proposal);
  CHECK(merged.proposal->change.source.merges());
  CHECK(etcd::DescribeFacts(merged.proposal->outcome.plan->facts)
            .kept.at(0)
            .text()
            .starts_with("every object on this disk: "));
  CHECK(merged.proposal->outcome.plan->facts.loss.none());
}

}  // namespace
}  // namespace rescue::guide
