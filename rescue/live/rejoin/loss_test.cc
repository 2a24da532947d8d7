#include "rescue/live/rejoin/loss.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/etcd/compare/branch_testing.h"
#include "rescue/etcd/mvcc/bump.h"

namespace rescue::rejoin {
namespace {

using etcd::testing::Branch;
using Keys = std::vector<std::string>;

Branch CommonPast() { return Branch().PutMany("old", 20, "same"); }

Loss LossOf(const Branch& member, const Branch& cluster) {
  return WeighLoss(member.OnDisk("member"), cluster.Serving("cluster"), /*has_same_ids=*/true);
}

// Each side has written so many keys since the common past.
Loss LossAt(int on_member, int in_cluster) {
  return LossOf(CommonPast().PutMany("own", on_member), CommonPast().PutMany("other", in_cluster));
}

TEST_CASE("AStaleMemberLosesNothing") {
  const Branch member = CommonPast().Put("beat").Put("leased", {}, 7);
  CHECK(LossOf(member, Branch(member).Put("new")).is_redundant());
  const Loss compacted = LossOf(member, Branch(member).Put("beat").Delete("leased").Delete("old3"));
  CHECK((!compacted.needs_consent() && !compacted.is_redundant()));
}

TEST_CASE("AnObjectThatTheClusterMayHaveDeletedIsNamedAndNeedsNoConsent") {
  const Branch member = CommonPast().Put("job").Beat(6);
  const Branch went_on = Branch(member).Delete("job").Put("next-job").Beat(6);
  const Branch rescued = Branch(member).Bump(etcd::kRevisionUnit).Delete("job").Beat(6);
  // This survivor has never had the object, but nothing shows that any more.
  const Branch was_behind =
      CommonPast().Bump(etcd::kRevisionUnit).Put("old0").Beat(60).Delete("old0");
  for (const Branch& cluster : {went_on, rescued, was_behind}) {
    const Loss loss = LossOf(member, cluster);
    CHECK((!loss.needs_consent() && !loss.is_better_copy() && !loss.is_redundant()));
    REQUIRE(loss.verdict().maybe_deleted == 1);
    CHECK(loss.keys().missing.names.at(0).name == "job");
  }
}

TEST_CASE("TheRecordsOfOneTransactionAreEnoughOfACommonPastForThat") {
  const Branch member = Branch().Put("a").AndPut("b").AndPut("c").Put("job");
  CHECK(LossOf(member, Branch(member).Delete("job")).verdict().maybe_deleted == 1);
}

TEST_CASE("SuchAnObjectNeedsConsentIfTheCopiesAreKnownToDiffer") {
  const Loss loss =
      LossOf(CommonPast().Put("job").Beat(6), CommonPast().Beat(3).Put("other").Beat(9));
  CHECK(loss.lost_keys() == Keys{"job"});
}

TEST_CASE("SuchAnObjectNeedsConsentIfTheMemberHasRunAlone") {
  etcd::Copy member = CommonPast().Put("job").OnDisk("member");
  etcd::Copy cluster = CommonPast().Put("gone").Delete("gone").Beat(9).Serving("cluster");
  member.member_id = 1;
  cluster.member_id = 2;
  CHECK(!WeighLoss(member, cluster, true).needs_consent());
  member.alone = true;
  CHECK(WeighLoss(member, cluster, true).lost_keys() == Keys{"job"});
}

TEST_CASE("AWrongValueDoesNotTurnADeletedObjectIntoALoss") {
  const Branch past = CommonPast().Put("job");
  etcd::Copy member = Branch(past).Corrupt("old3").OnDisk("member");
  const etcd::Copy cluster = Branch(past).Delete("job").Put("next-job").Serving("cluster");
  CHECK(!WeighLoss(member, cluster, true).is_better_copy());
  const auto marked = std::make_shared<etcd::KeyIndex>(*member.keys);
  marked->Find(etcd::HashOfKey("old3"))->is_unlogged = true;
  member.keys = marked;
  CHECK(WeighLoss(member, cluster, true).verdict().maybe_deleted == 1);
}

TEST_CASE("TheLossNamesTheKeysOfBothSides") {
  const Loss behind = LossAt(3, 30);
  CHECK(DescribeLoss(behind) == "3 keys under own");
  CHECK(DescribeOtherChoice(behind) == "keeping this member loses 30 keys under other");
  CHECK(RefuseLoss(behind, {{.action = Action::kDiagnose}}).steps.size() == 1);
  CHECK(RefuseLoss(LossAt(30, 3), {{.action = Action::kDiagnose}}).steps.at(0).action ==
        Action::kDiagnose);
  CHECK(LossOf(CommonPast().Delete("old0").Put("new"), CommonPast()).lost_keys() ==
        Keys{"new", "old0"});
  CHECK(!LossOf(CommonPast().Beat(90), CommonPast().Put("other")).needs_consent());
}

TEST_CASE("NeitherEqualIdsNorSomeEqualKeysProveASharedHistory") {
  Branch without_trace;
  for (int i = 0; i < 30; ++i) without_trace.Put("churn").Delete("churn");
  CHECK(LossOf(CommonPast(), without_trace).verdict().lost_objects == 20);
  const Branch member = CommonPast().Put("last", "same");
  CHECK(LossOf(member, Branch().PutMany("other", 20).Put("last", "same")).verdict().lost_objects ==
        20);
  CHECK(LossOf(member, Branch().PutMany("old", 20).Put("last", "same")).verdict().lost_objects ==
        20);
}

TEST_CASE("ARevisionBumpIsNotCountedAsWritesOfEitherSide") {
  const Branch rescued = CommonPast().Bump(etcd::kRevisionUnit);
  const Loss loss = LossOf(CommonPast().PutMany("own", 30), Branch(rescued).PutMany("other", 3));
  CHECK(loss.is_better_copy());
  CHECK(loss.parting.second.writes == etcd::WriteCount{3, 3});
  CHECK(!LossOf(rescued, CommonPast().PutMany("other", 300)).needs_consent());
}

TEST_CASE("AnEmptyClusterNeedsConsentEvenIfEveryKeyHasALease") {
  CHECK(LossOf(Branch().Put("leased", {}, 7), Branch()).needs_consent());
}

TEST_CASE("ARecordThatIsNotInTheWalIsCorruptAndNotLost") {
  const etcd::Copy cluster = CommonPast().Delete("old9").Serving("cluster");
  for (const std::string key : {"old3", "old19"}) {
    etcd::Copy member = CommonPast().Corrupt(key).OnDisk("member");
    CHECK(WeighLoss(member, cluster, true).lost_keys() == Keys{key});
    const auto marked = std::make_shared<etcd::KeyIndex>(*member.keys);
    marked->Find(etcd::HashOfKey(key))->is_unlogged = true;
    member.keys = marked;
    const Loss loss = WeighLoss(member, cluster, true);
    CHECK((!loss.needs_consent() && loss.unproven() == 1));
  }
}

TEST_CASE("WhatCannotBeReadIsNeverProven") {
  etcd::Copy member;
  member.has_log = true;
  // These requests may all have failed.
  member.unapplied_writes = 40;
  const Loss same_ids = WeighLoss(member, CommonPast().Serving("cluster"), true);
  CHECK((!same_ids.needs_consent() && !same_ids.is_redundant()));
  CHECK(WeighLoss(member, CommonPast().Serving("cluster"), false).needs_consent());
}

TEST_CASE("AnUnreadableRestoreNeedsConsentButDoesNotOutrankTheCluster") {
  Loss loss;
  loss.parting.first = {.writes = etcd::WriteCount::Unknown(), .may_be_restore = true};
  loss.parting.second.writes = {10, 10};
  loss.parting.second.total_writes = 6000;
  CHECK((loss.needs_consent() && !loss.is_better_copy()));
  loss.parting.first.keys.emplace();
  CHECK(loss.is_better_copy());
}

TEST_CASE("AConsentCoversOnlyTheStatedLoss") {
  const Loss stated = LossAt(3, 30);
  const Branch cluster = CommonPast().PutMany("other", 30);
  CHECK(!ExceedsConsent(LossAt(3, 70), stated, false));
  CHECK(!ExceedsConsent(LossAt(0, 30), stated, false));
  CHECK(!ExceedsConsent(LossOf(CommonPast().PutMany("own", 3).Beat(5), cluster), stated, false));
  CHECK(ExceedsConsent(stated, LossAt(0, 30), false));
  CHECK(ExceedsConsent(LossAt(4, 30), stated, false));
  CHECK(ExceedsConsent(LossOf(CommonPast().PutMany("third", 3), cluster), stated, false));
  CHECK(ExceedsConsent(LossOf(CommonPast().PutMany("own", 3).Put("own0"), cluster), stated, false));

  CHECK(!ExceedsConsent(LossAt(4, 30), stated, true));
  CHECK(!ExceedsConsent(LossAt(31, 30), LossAt(0, 30), true));
  CHECK(ExceedsConsent(LossAt(3, 0), LossAt(0, 0), true));
}

}  // namespace
}  // namespace rescue::rejoin
