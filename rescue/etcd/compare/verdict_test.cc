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
