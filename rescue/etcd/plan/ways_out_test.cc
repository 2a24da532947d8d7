#include "rescue/etcd/plan/ways_out.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/etcd/compare/key_index_builder.h"
#include "rescue/etcd/plan/plan_testing.h"

namespace rescue::etcd {
namespace {

using RevisionRanges = std::vector<std::pair<std::uint64_t, std::uint64_t>>;

// Each revision has created one Secret. The result is compacted at `end`, and lacks those of
// `absent`.
WayOut WayWithSecrets(WayOut::Kind kind, std::uint64_t end, const RevisionRanges& absent) {
  KeyIndexBuilder builder;
  for (std::uint64_t revision = 2; revision <= end; ++revision) {
    const auto covers = [&](const auto& it) {
      return it.first <= revision && revision <= it.second;
    };
    if (std::ranges::any_of(absent, covers)) continue;
    builder.Add(fmt::format("/registry/secrets/shop/s{}", revision), revision,
                {revision, revision, 1, 0, revision});
  }
  return {kind, "backup", LosslessPlan().facts,
          std::make_shared<const KeyIndex>(std::move(builder).Finish(end, end))};
}

// The member is at revision 100.
WayOut RepairWithGaps(const RevisionRanges& gaps, RevisionRanges deleted = {}) {
  std::ranges::copy(gaps, std::back_inserter(deleted));
  WayOut way = WayWithSecrets(WayOut::Kind::kRepair, 100, deleted);
  way.facts.gaps = gaps;
  way.facts.loss.unproven = way.facts.loss.is_unbounded = true;
  return way;
}

WayOut RestoreOfRevision(std::uint64_t end) {
  WayOut way = WayWithSecrets(WayOut::Kind::kRestore, end, {});
  way.facts.kept.source = Kept::Source::kBackup;
  way.facts.loss.writes = 100 - end;
  way.parting.emplace().first.writes = {100 - end, 100 - end};
  return way;
}

std::string Ranking(std::vector<WayOut> ways) {
  std::string text;
  for (const WayOut& way : RankWays(std::move(ways))) {
    text += fmt::format("{}{} {}{}; ", way.is_best ? "best " : "", Name(way.kind),
                        way.wrong ? std::to_string(way.wrong->count) : "?",
                        way.is_unbounded ? "+" : "");
  }
  return text;
}

TEST_CASE("TheWayWithTheFewestWrongObjectsIsBest") {
  WayOut merge = RepairWithGaps({{20, 79}});
  merge.kind = WayOut::Kind::kMerge;
  CHECK(Ranking({RepairWithGaps({{10, 79}}), merge, RestoreOfRevision(99)}) ==
        "best restore 1; merge 60; repair 70; ");
  CHECK(Ranking({RepairWithGaps({{10, 12}}), RestoreOfRevision(50)}) ==
        "best repair 3; restore 50; ");
}

TEST_CASE("AnObjectThatTheMemberHasDeletedCountsAgainstTheRestore") {
  CHECK(Ranking({RepairWithGaps({{10, 12}}, {{30, 39}}), RestoreOfRevision(99)}) ==
        "best repair 3; restore 11; ");
}

// The backup has 80 writes that the member lacks. Without a common past, the member has 3 of its own.
WayOut RestoreOfMore(std::string source, bool is_related) {
  WayOut way{WayOut::Kind::kRestore, std::move(source), LosslessPlan().facts};
  way.facts.kept.source = Kept::Source::kBackup;
  Parting& parting = way.parting.emplace();
  parting.has_common_past = is_related;
  parting.second.writes = {80, 80};
  way.is_other_history = way.outweighs_member = !is_related;
  way.lineage = {is_related ? Lineage::kWentBack : Lineage::kStartedOver,
                 /*has_witness_more=*/true};
  if (!is_related) parting.first.writes = {3, 3};
  way.facts.loss.writes = parting.first.writes.at_least;
  return way;
}

TEST_CASE("ABackupFromBeforeAWipeComesFirstUnlessAnotherContinuesTheMember") {
  const WayOut repair{WayOut::Kind::kRepair, "", LosslessPlan().facts};
  CHECK(Ranking({repair, RestoreOfMore("earlier", false)}) == "restore ?; repair ?; ");
  const auto ways = RankWays({repair, RestoreOfMore("staging", false), RestoreOfMore("own", true)});
  CHECK((ways[0].source == "own" && ways[0].is_best && ways[2].is_foreign));
  CHECK(SummarizeLoss(ways[1]) == "80 writes that only own has");
}

TEST_CASE("ASmallerBackupFromBeforeAWipeIsStillALoss") {
  WayOut earlier = RestoreOfMore("earlier", false);
  earlier.outweighs_member = false;
  WayOut later = RestoreOfMore("later", true);
  later.parting->second.writes = {};
  later.lineage = {Lineage::kContinues};
  const auto ways = RankWays({{WayOut::Kind::kRepair, "", LosslessPlan().facts}, later, earlier});
  CHECK((ways[0].kind == WayOut::Kind::kRepair && !ways[0].is_best));
  CHECK(SummarizeLoss(ways[0]) == "80 writes that only earlier has");
}

TEST_CASE("TheHistoryThatARestoreHasAbandonedIsNoLoss") {
  WayOut abandoned = RestoreOfMore("tuesday", true);
  abandoned.lineage.lineage = Lineage::kRestored;
  const auto ways = RankWays({{WayOut::Kind::kRepair, "", LosslessPlan().facts}, abandoned});
  CHECK((ways[0].kind == WayOut::Kind::kRepair && ways[0].is_best));
}

TEST_CASE("TheKeysOfAnotherClustersBackupAreNoLoss") {
  WayOut foreign = RestoreOfMore("staging", false);
  foreign.outweighs_member = false;
  foreign.is_foreign = true;
  const auto ways = RankWays({{WayOut::Kind::kRepair, "", LosslessPlan().facts}, foreign});
  CHECK((ways[0].kind == WayOut::Kind::kRepair && ways[0].is_best));
  CHECK(SummarizeLoss(ways[0]) == "nothing");
}

TEST_CASE("WhatNoCopyHasLeavesEveryWayWithoutABound") {
  const std::vector ways = {RepairWithGaps({{60, 69}}), RestoreOfRevision(50)};
  CHECK(Ranking(ways) == "best repair 0+; restore 40+; ");
  for (const WayOut& way : RankWays(ways))
    CHECK(SummarizeLoss(way).contains("whatever neither copy has"));
}

TEST_CASE("AReplayedWalSuppliesTheWritesAfterTheBackup") {
  WayOut restore = RestoreOfRevision(50);
  restore.facts.kept.source = Kept::Source::kBackupAndWal;
  restore.has_later_writes = true;
  CHECK(Ranking({RepairWithGaps({{10, 12}}, {{30, 39}}), restore}) == "best restore 0; repair 3; ");
}

TEST_CASE("AnUnboundedLossIsNeverBestBesideABoundedOne") {
  std::vector ways = {RepairWithGaps({{10, 12}}), RestoreOfRevision(99)};
  for (WayOut& way : ways) way.keys.reset();
  CHECK(Ranking(ways) == "repair ?+; restore ?; ");
}

TEST_CASE("TheOperatorChoosesBetweenTwoHistories") {
  WayOut restore = RestoreOfRevision(99);
  restore.keys.reset();
  restore.is_other_history = true;
  restore.parting->second.writes = {5, 5};
  CHECK(Ranking({{WayOut::Kind::kRepair, "", LosslessPlan().facts}, restore}) ==
        "repair ?; restore ?; ");
}

}  // namespace
}  // namespace rescue::etcd
