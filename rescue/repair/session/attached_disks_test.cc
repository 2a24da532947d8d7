// The decisions about other attached disks. tests/suites/disk opens real ones.
#include "rescue/repair/disks/attached_disks.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/etcd/plan/plan_testing.h"
#include "rescue/live/local/this_node.h"
#include "rescue/repair/session/run.h"
#include "tests/support/fixtures.h"

namespace rescue::session::attached_disks_test {
namespace {

// Inspects a member that real etcd has written: "older" has 250 writes, "newer" 330, and "full" is
// of another cluster.
MemberCopy Member(const std::string& name) {
  static const rescue::testing::UnpackedFixture members("wizard/members.tar.xz");
  Request request;
  request.live = live::ThisNode();
  request.data_directory = members.path() / name;
  request.reads_keys = true;
  Observer silent;
  Outcome outcome;
  REQUIRE(Run(request, silent, outcome));
  return MemberCopyOf(outcome, name);
}

MemberCopy Locked() {
  MemberCopy copy;
  copy.data = UnreadablePlace("/dev/vdd", {ErrorKind::kCannotUnlock, "wrong-secret", ""});
  return copy;
}

TEST_CASE("TheOlderDiskIsRefusedWithBothNumbers") {
  const auto losses = FindLosses({{Member("older")}, {Member("newer"), Member("full")}});
  const Status refused = RefuseLosses(losses);
  REQUIRE_FALSE(refused);
  const Error& error = refused.error();
  INFO(error.message);
  CHECK(error.kind == ErrorKind::kRefused);
  CHECK(error.code == "better-copy");
  CHECK(error.retry == std::vector<CommandOption>{{"--accept-loss"}});
  CHECK(error.message.contains("80 objects that only"));
  CHECK(error.message.contains("on older has 250 writes"));
  CHECK(error.message.contains("on newer has 330 writes"));
  CHECK_FALSE(error.message.contains("full"));

  etcd::Plan plan = etcd::LosslessPlan();
  StateLosses(losses, plan);
  StateLosses(losses, plan);
  CHECK(std::ranges::equal(etcd::DescribeFacts(plan.facts).lost, losses.front().cost.lost, {},
                           &Prose::text));
  CHECK(plan.facts.loss.has_upper_bound());
  CHECK(plan.facts.loss.writes == 80);
}

TEST_CASE("NeitherAnOlderDiskNorAnotherClusterDisturbsAJob") {
  CHECK(
      FindLosses({{Member("newer")}, {Member("older"), Member("newer"), Member("full")}}).empty());
}

TEST_CASE("ALockedDiskMayHaveAnyNumberOfWrites") {
  const auto losses = FindLosses({{Member("newer")}, {Locked()}});
  const Status refused = RefuseLosses(losses);
  REQUIRE_FALSE(refused);
  CHECK(refused.error().message.contains("/dev/vdd was not compared (it is locked)"));
  etcd::Plan plan = etcd::LosslessPlan();
  StateLosses(losses, plan);
  CHECK_FALSE(plan.facts.loss.has_upper_bound());
}

TEST_CASE("ABackupIsRefusedOnlyBesideADiskThatMayHaveOtherWrites") {
  const AttachedCopies emptied = {{MemberCopy()}, {Member("older")}};
  CHECK(FindLosses(emptied).empty());
  CHECK(FindLosses(emptied, backup::Moment{.keys = Member("newer").data.keys}).empty());
  // A higher revision alone proves nothing.
  CHECK_FALSE(FindLosses(emptied, backup::Moment{.revision = 331}).empty());
  CHECK(RefuseLosses(FindLosses(emptied, backup::Moment{.revision = 201}))
            .error()
            .message.contains("backup has 200 writes"));
  CHECK(RefuseLosses(FindLosses(emptied, backup::Moment{.revision = 0}))
            .error()
            .message.contains("an unknown number"));
}

TEST_CASE("OnlyProofLetsALockedDiskBeIgnored") {
  const auto state_disk = [](const std::string& name) {
    disk::FoundDisk disk;
    disk.path = "/absent/" + name;
    disk.luks_uuid = name;
    disk.has_state_token = true;
    return disk;
  };
  const disk::FoundDisk own = state_disk("own");
  disk::FoundDisk other = state_disk("other");
  const Error locked(ErrorKind::kCannotUnlock, "wrong-secret", "");
  const secret::Secret passphrase = secret::Passphrase{};
  const secret::Secret master = secret::DerivedKeys{};
  disk::UnlockCache cache;
  CHECK_FALSE(JudgeUnreadDisk(own, other, locked, &passphrase, cache));
  CHECK(JudgeUnreadDisk(own, other, locked, &master, cache) == Ignored::kOtherCluster);
  CHECK(JudgeUnreadDisk(own, other, locked, nullptr, cache) == Ignored::kOtherCluster);

  cache.Clear();
  other.has_never_joined = true;
  CHECK(JudgeUnreadDisk(own, other, locked, &passphrase, cache) == Ignored::kNeverJoined);
  // The secret has unlocked this one, so its token is wrong.
  CHECK_FALSE(JudgeUnreadDisk(own, other, {ErrorKind::kDataDamaged, "io", ""}, &master, cache));
}

}  // namespace
}  // namespace rescue::session::attached_disks_test
