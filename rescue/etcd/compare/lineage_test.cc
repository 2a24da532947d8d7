#include "rescue/etcd/compare/lineage.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/etcd/compare/branch_testing.h"

namespace rescue::etcd {
namespace {

using testing::Branch;

Branch Cluster(std::string_view prefix, int objects) {
  Branch branch;
  return branch.PutMany(fmt::format("/registry/secrets/{}/", prefix), objects).Beat(9).Compact();
}

Branch WithMore(Branch branch, std::string_view prefix, int objects) {
  return branch.PutMany(fmt::format("/registry/secrets/{}/", prefix), objects).Beat(9).Compact();
}

// The only member of a cluster whose Raft log has an entry for each write.
Copy Member(const Branch& branch, LogOrigin origin) {
  Copy copy = branch.OnDisk("member");
  copy.origin = origin;
  copy.alone = true;
  return copy;
}

LineageVerdict Judge(const Copy& member, const Branch& backup, Tie tie = Tie::kMember) {
  const Copy witness = backup.OnDisk("backup");
  return JudgeLineage(member, witness, FindParting(member, witness), tie);
}

TEST_CASE("AMemberContinuesItsEarlierBackups") {
  const Branch backup = Cluster("old", 20);
  Branch later = WithMore(backup, "new", 5);
  later.Delete("/registry/secrets/old/3").Beat(3).Compact();
  for (const LogOrigin origin : {LogOrigin::kBootstrap, LogOrigin::kRestore, LogOrigin::kUnknown}) {
    const LineageVerdict verdict = Judge(Member(later, origin), backup);
    CHECK((verdict.lineage == Lineage::kContinues && !verdict.has_witness_more));
  }
}

TEST_CASE("ANewBeginningIsSeenWhicheverSideHasMore") {
  const Branch backup = Cluster("old", 20);
  for (const int objects : {0, 2, 200}) {
    const Branch wiped = objects == 0 ? Branch() : Cluster("new", objects);
    const LineageVerdict verdict = Judge(Member(wiped, LogOrigin::kBootstrap), backup);
    CHECK((verdict.lineage == Lineage::kStartedOver && verdict.has_lost_data()));
  }
}

TEST_CASE("OnlyTheBeginningOfTheWalTellsARollbackFromARestore") {
  const Branch monday = Cluster("old", 20);
  const Branch tuesday = WithMore(monday, "bad", 30);
  for (const int objects : {0, 2, 200}) {
    const Branch since = objects == 0 ? monday : WithMore(monday, "new", objects);
    const LineageVerdict rolled_back = Judge(Member(since, LogOrigin::kBootstrap), tuesday);
    CHECK((rolled_back.lineage == Lineage::kWentBack && rolled_back.has_lost_data()));
    const LineageVerdict restored = Judge(Member(since, LogOrigin::kRestore), tuesday);
    CHECK((restored.is_abandoned() && !restored.has_lost_data()));
  }
}

TEST_CASE("ABackupFromAfterOurRestoreShowsALaterRollback") {
  const Branch restored = Cluster("old", 20);
  Copy member = Member(restored, LogOrigin::kRestore);
  member.replaced_cluster = 7;
  CHECK(Judge(member, WithMore(restored, "new", 3), Tie::kMember).has_lost_data());
  CHECK(Judge(member, WithMore(restored, "new", 3), Tie::kAddress).is_abandoned());
}

TEST_CASE("AMemberThatHasJoinedARestoredClusterHasLostNothing") {
  const Branch monday = Cluster("old", 20);
  Branch restored = monday;
  restored.Bump(1'000'000'000).Compact().Put("/registry/secrets/new/0");
  const Copy member = Member(restored, LogOrigin::kUnknown);
  CHECK(Judge(member, WithMore(monday, "bad", 30), Tie::kAddress).is_abandoned());
  // A repair keeps the survivor's ID.
  CHECK(Judge(member, WithMore(monday, "lost", 30), Tie::kMember).has_lost_data());
}

TEST_CASE("WithoutTheBeginningOfTheWalAnotherHistoryIsUnknown") {
  const LineageVerdict verdict =
      Judge(Member(Cluster("new", 5), LogOrigin::kUnknown), Cluster("old", 20));
  CHECK((verdict.is_in_doubt() && !verdict.has_lost_data()));
  CHECK(Describe(verdict, "m1").starts_with("it is unknown whether m1"));
}

TEST_CASE("ACorruptValueIsNoRollback") {
  Branch backup;
  backup.PutMany("/config/", 20);
  for (const char* const key : {"/config/7", "/config/19"}) {
    Branch later = backup;
    later.PutMany("/new/", 3).Corrupt(key);
    CHECK(Judge(Member(later, LogOrigin::kBootstrap), backup).lineage == Lineage::kContinues);
  }
}

TEST_CASE("AnotherClustersBackupIsNoWitness") {
  const LineageVerdict verdict =
      Judge(Member(Cluster("new", 5), LogOrigin::kBootstrap), Cluster("old", 20), Tie::kNone);
  CHECK((verdict.is_stranger && !verdict.has_lost_data() && !verdict.is_in_doubt()));
}

TEST_CASE("AFollowerThatIsDownOnlyLagsBehindABackup") {
  const Branch follower = Cluster("old", 20);
  Copy member = Member(follower, LogOrigin::kBootstrap);
  member.alone = false;
  Branch backup = follower;
  backup.PutMany("/registry/secrets/new/", 3);
  CHECK(Judge(member, backup).lineage == Lineage::kContinues);
  member.serves = true;
  CHECK(Judge(member, backup).has_lost_data());
}

TEST_CASE("AHistoryThatHasReplacedEveryKeyIsNoNewBeginning") {
  Branch backup;
  backup.PutMany("/jobs/old-", 5);
  Branch later = backup;
  later.PutMany("/jobs/new-", 5);
  for (int i = 0; i < 5; ++i) later.Delete(fmt::format("/jobs/old-{}", i));
  const LineageVerdict verdict = Judge(Member(later.Compact(), LogOrigin::kBootstrap), backup);
  CHECK((verdict.lineage == Lineage::kUnknown && !verdict.has_witness_more));
}

}  // namespace
}  // namespace rescue::etcd
