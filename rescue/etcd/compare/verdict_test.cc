#include "rescue/etcd/compare/verdict.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/etcd/compare/branch_testing.h"
#include "rescue/etcd/compare/compare_members.h"

namespace rescue::etcd::verdict_test {
namespace {

using testing::Branch;
using enum Certainty;

const Branch& Past() {
  static const Branch past = Branch().PutMany("old", 20);
  return past;
}

LossVerdict Of(const Copy& given_up, const Copy& kept) {
  return JudgeLoss(FindParting(given_up, kept));
}
LossVerdict Of(const Branch& given_up, const Branch& kept) {
  return Of(given_up.OnDisk("given up"), kept.OnDisk("kept"));
}

TEST_CASE("NoLossNeedsProof") {
  const Branch with_job = Branch(Past()).Put("job");
  CHECK(Of(Past(), with_job).certainty == kNone);
  CHECK(Of(Branch(Past()).Beat(5), with_job).certainty == kNone);

  const LossVerdict compacted =
      Of(with_job.OnDisk("member"), Branch(with_job).Delete("job").Beat(9).Serving("cluster"));
  CHECK((compacted.certainty == kPossible && compacted.maybe_deleted == 1));
  CHECK_FALSE(NeedsConsent(compacted));

  const LossVerdict forked = Of(with_job, Branch(Past()).Put("other"));
  CHECK((forked.certainty == kProven && forked.lost_objects == 1 && NeedsConsent(forked)));

  const LossVerdict locked = Of(UnreadableCopy("disk", "it is locked"), Past().OnDisk("kept"));
  CHECK((locked.certainty == kUnknown && NeedsConsent(locked)));
}

TEST_CASE("ALaterStateOfTheKeptCopyNeedsConsentEvenWithoutObjects") {
  const LossVerdict verdict = Of(Branch(Past()).Beat(5), Past());
  CHECK((verdict.certainty == kNone && verdict.is_ahead && NeedsConsent(verdict)));
}

TEST_CASE("WhatAServingClusterHasDeletedIsLostOnlyByAMemberThatServesToo") {
  Copy member = Branch(Past()).Beat(5).OnDisk("member");
  Copy cluster = Branch(Past()).Delete("old3").Beat(9).OnDisk("cluster");
  CHECK(Of(member, cluster).certainty == kProven);
  cluster.serves = true;
  CHECK(Of(member, cluster).certainty == kNone);
  member.serves = true;
  CHECK(Of(member, cluster).certainty == kProven);
}

// A member that was restored as a cluster of its own, and has had `entries` since.
Copy Restored(const Branch& data, std::uint64_t number, std::uint64_t entries) {
  Copy copy = data.OnDisk(fmt::format("m{}", number));
  copy.cluster_id = copy.member_id = number;
  copy.origin = LogOrigin::kRestore;
  copy.peer_urls = {"http://" + copy.label};
  copy.last_index = copy.consistent_index = entries;
  copy.alone = copy.serves = true;
  return copy;
}

TEST_CASE("OneSnapshotOnEveryNodeIsNoRestoreToUndo") {
  const Copy idle = Restored(Past(), 2, 4);
  Copy used = Restored(Branch(Past()).Put("new").Delete("old3"), 1, 6);
  CHECK_FALSE(NeedsConsent(Of(idle, used)));
  CHECK(Compare({idle, used}).recommended == 1U);
  CHECK(NeedsConsent(Of(Restored(Branch(Past()).Put("own"), 2, 5), used)));
  // The other member has a later snapshot, or has had this member in its cluster.
  CHECK(Of(idle, Restored(Branch(Past()).PutMany("new", 30), 1, 4)).undoes_restore);
  used.partner_urls = idle.peer_urls;
  CHECK(Of(idle, used).undoes_restore);
}

TEST_CASE("ARestoreThatWasSetAsideIsNotUndoneAgain") {
  Parting parting;
  parting.first.may_be_restore = true;
  CHECK(NeedsConsent(JudgeLoss(parting)));
  CHECK_FALSE(NeedsConsent(JudgeLoss(parting, {.was_set_aside = true})));

  const Parting with_object =
      FindParting(Branch(Past()).Put("job").OnDisk("set aside"), Past().OnDisk("kept"));
  CHECK(JudgeLoss(with_object, {.was_set_aside = true}).certainty == kProven);
}

// A member whose keys cannot be read, beside a cluster that has gone on.
Parting WithoutKeys() {
  Parting parting;
  parting.first = {.writes = WriteCount::Unknown()};
  parting.second = {.writes = {10, 10}, .total_writes = 100};
  return parting;
}

TEST_CASE("AMissingDatabaseNeedsConsentUnlessOtherEvidenceCoversIt") {
  CHECK(JudgeLoss(WithoutKeys()).certainty == kUnknown);
  LossEvidence evidence = {.was_examined = true, .lacks_database = true};
  const LossVerdict uncovered = JudgeLoss(WithoutKeys(), evidence);
  CHECK((uncovered.certainty == kUnknown && uncovered.may_hide_loss));
  CHECK_FALSE(CanConsentInAdvance(uncovered));

  SECTION("the IDs fit") { evidence.has_same_ids = true; }
  SECTION("its own writes were read") { evidence.has_read_own_writes = true; }
  SECTION("its WAL was compared") { evidence.lost_in_wal.emplace(); }
  const LossVerdict covered = JudgeLoss(WithoutKeys(), evidence);
  CHECK((covered.certainty == kPossible && !covered.may_hide_loss && !covered.is_only_in_wal));
}

TEST_CASE("EqualIdsDoNotCoverAMemberThatIsAhead") {
  const LossEvidence evidence = {
      .was_examined = true, .lacks_database = true, .has_same_ids = true};
  Parting parting = WithoutKeys();
  parting.first.writes.at_least = 1;
  CHECK(JudgeLoss(parting, evidence).certainty == kProven);

  SECTION("it follows the same leader") { parting.first.has_same_leader = true; }
  SECTION("nothing else shows a fork") { parting.only_differs = true; }
  CHECK(JudgeLoss(parting, evidence).certainty == kPossible);
}

TEST_CASE("AKeyThatIsOnlyInTheWalIsLostIfTheMemberWasAhead") {
  LossEvidence evidence = {.was_examined = true, .lacks_database = true};
  evidence.lost_in_wal.emplace().missing = {.count = 2, .uncertain = 2};
  const LossVerdict named = JudgeLoss(WithoutKeys(), evidence);
  CHECK((named.certainty == kPossible && named.maybe_deleted == 2 && named.is_only_in_wal));
  CHECK_FALSE(MayBeBetterThanCluster(WithoutKeys(), evidence));

  Parting parting = WithoutKeys();
  SECTION("it was ahead") { evidence.is_wal_ahead = true; }
  SECTION("the two differ") { parting.differs = true; }
  const LossVerdict lost = JudgeLoss(parting, evidence);
  CHECK((lost.certainty == kProven && lost.lost_objects == 2 && CanConsentInAdvance(lost)));
  CHECK(MayBeBetterThanCluster(parting, evidence));
}

TEST_CASE("TheWalReplacesTheKeysOnlyIfItShowsMore") {
  Parting parting = WithoutKeys();
  parting.first.may_be_earlier = true;
  parting.first.keys.emplace().missing = {.count = 3, .uncertain = 3};
  LossEvidence evidence = {.was_examined = true, .lacks_database = true};
  evidence.lost_in_wal.emplace().missing = {.count = 2, .uncertain = 2};
  const LossVerdict verdict = JudgeLoss(parting, evidence);
  CHECK((verdict.maybe_deleted == 3 && !verdict.is_only_in_wal));
  CHECK(WithLossInWal(parting, evidence).has_common_past);

  evidence.is_wal_ahead = true;
  CHECK(WithLossInWal(parting, evidence).first.keys->certain() == 2);
}

TEST_CASE("ARecommendationThatLosesObjectsIsAnError") {
  Copy newer = Branch(Past()).Put("new").OnDisk("newer");
  CHECK(Judge(Compare({Past().OnDisk("older"), newer})));
  newer.is_beyond_repair = true;
  const Status judged = Judge(Compare({Past().OnDisk("older"), newer}));
  REQUIRE_FALSE(judged);
  CHECK(judged.error().code == "would-lose-writes");
  CHECK(judged.error().message == "keeping older loses 1 key under new that only newer has");
}

}  // namespace
}  // namespace rescue::etcd::verdict_test
