// The advice on the members that still have the data from before a deliberate restore.
#include <catch2/catch_test_macros.hpp>

#include "rescue/advice/causes/may_apply.h"
#include "rescue/advice/causes/world_testing.h"

namespace rescue::causes::model {
namespace {

// m0 and m2 are stopped, with 12 writes. m1 serves `disk` by itself.
Observations SeenBesideOtherCluster(const Disk& disk) {
  const Machine old = {.disk = {1, {12}, 0b111}};
  return World{.size = 3, .machines = {{old, {.runs = true, .disk = disk}, old}}}.SeenFrom(0);
}

Disk RolledBackDisk() {
  return {.cluster_id = 2, .history = {6}, .members = 0b010, .is_restore = true};
}

TEST_CASE("AnOldMemberIsOfferedTheRestoredClusterAndDoesNotStopIt") {
  const Cause cause = Diagnose(SeenBesideOtherCluster(RolledBackDisk())).first();
  CHECK(cause.note.back().command == "etcd-rescue rejoin /data --endpoints=http://10.0.0.2:2379");
  CHECK(!TextOf(cause.note).contains("stop"));
  CHECK(cause.steps.back().action == Action::kCompare);
}

TEST_CASE("AnOldMemberIsNotOfferedAClusterThatWasBootstrappedAgain") {
  const Disk bootstrapped = {.cluster_id = 2, .history = {0, 1, 2}, .members = 0b010};
  const Cause cause = Diagnose(SeenBesideOtherCluster(bootstrapped)).first();
  CHECK(!compat::Contains(cause.note, Action::kRejoin, &Step::action));
}

TEST_CASE("ApplyOnAnOldMemberNamesTheClusterThatServes") {
  const auto permit = MayApply(SeenBesideOtherCluster(RolledBackDisk()), {});
  CHECK(permit.value().caution.starts_with("m1 serves another cluster"));
}

}  // namespace
}  // namespace rescue::causes::model
