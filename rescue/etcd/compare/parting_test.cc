// The writes that two copies have since they parted, where their keys are unknown.
#include "rescue/etcd/compare/parting.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/etcd/compare/compare_members.h"
#include "rescue/etcd/compare/key_index_builder.h"
#include "rescue/etcd/mvcc/bump.h"

namespace rescue::etcd {
namespace {

constexpr std::uint64_t kUsualBump = 8'700 * kRevisionUnit;

// A member whose entry N + 4 is its write N. Every eighth write is sampled.
Copy MemberAfter(std::string label, std::uint64_t writes) {
  Copy copy;
  copy.member_id = static_cast<unsigned char>(label.front());
  copy.label = std::move(label);
  copy.cluster_id = 7;
  copy.has_log = copy.has_backend = copy.is_log_intact = true;
  copy.last_term = 2;
  copy.last_index = copy.commit = copy.consistent_index = writes + 4;
  copy.terms = {{2, 1, copy.last_index}};
  copy.revision = writes + 1;
  for (std::uint64_t revision = 8; revision <= copy.revision; revision += 8) {
    copy.samples[revision] = 1;
  }
  return copy;
}

Copy RescuedCopy(Copy copy, std::uint64_t bump, std::uint64_t writes_since) {
  const std::uint64_t fork = copy.last_index + 1;
  copy.last_term += kTermUnit;
  copy.last_index = copy.commit = copy.consistent_index = fork + 2 + writes_since;
  copy.terms.push_back({2, fork, fork + 1, true, writes_since});
  copy.terms.push_back({copy.last_term, fork + 2, copy.last_index});
  if (bump != 0) copy.bumps = {{copy.revision, copy.revision + bump}};
  for (std::uint64_t number = copy.revision + 1; number <= copy.revision + writes_since; ++number) {
    if (number % 8 == 0) copy.samples[number + bump] = 2;
  }
  copy.revision += bump + writes_since;
  copy.alone = true;
  return copy;
}

// "A: 3 writes; B: no writes", and the best one first.
std::string OwnWrites(const Copy& a, const Copy& b) {
  const Comparison pair = Compare({a, b});
  const std::size_t best = pair.ranking[0];
  const std::size_t other = pair.ranking[1];
  CHECK(Compare({b, a}).Lost(1 - other, 1 - best).writes == pair.Lost(other, best).writes);
  return fmt::format("{}: {}; {}: {}", pair.survivors[best].label,
                     Describe(pair.Lost(other, best).writes), pair.survivors[other].label,
                     Describe(pair.Lost(best, other).writes));
}

TEST_CASE("AMemberThatIsBehindHasNoWritesOfItsOwn") {
  CHECK(OwnWrites(MemberAfter("A", 250), MemberAfter("B", 330)) == "B: 80 writes; A: no writes");
}

TEST_CASE("ABumpIsNoWriteWhateverItsSize") {
  for (const std::uint64_t bump :
       {kUsualBump, kRevisionUnit, std::uint64_t{5000}, std::uint64_t{0}}) {
    const Copy rescued = RescuedCopy(MemberAfter("A", 20), bump, 0);
    CHECK(OwnWrites(rescued, MemberAfter("B", 320)) == "B: 300 writes; A: no writes");
    CHECK(Compare({rescued, MemberAfter("B", 20)}).History(0).size() == 1);
  }
}

TEST_CASE("BothSidesAreCountedFromTheFork") {
  const Copy rescued = RescuedCopy(MemberAfter("A", 20), kUsualBump, 200);
  CHECK(OwnWrites(rescued, MemberAfter("B", 30)) == "A: 198 to 200 writes; B: 8 to 10 writes");
}

TEST_CASE("ABumpDoesNotProveThatTheForkWasNoEarlier") {
  Copy rescued = RescuedCopy(MemberAfter("A", 20), kUsualBump, 200);
  rescued.terms = {{rescued.last_term, 100, rescued.last_index}};
  CHECK(OwnWrites(rescued, MemberAfter("B", 18)) == "A: 202 to 205 writes; B: up to 3 writes");
}

TEST_CASE("AReportOfAnEarlierReleaseHasNoBumpsAndIsCountedAlike") {
  Copy rescued = RescuedCopy(MemberAfter("A", 20), kRevisionUnit, 0);
  rescued.bumps.clear();
  rescued.terms[1].writes_since.reset();
  CHECK(OwnWrites(rescued, MemberAfter("B", 320)) == "B: 300 writes; A: no writes");
}

TEST_CASE("AnEmptyClusterNeverWins") {
  Copy empty = MemberAfter("A", 0);
  empty.last_term = 9;
  empty.last_index = empty.commit = empty.consistent_index = 900;
  empty.terms = {{9, 800, 900}};
  Copy removed = MemberAfter("B", 20);
  removed.removed = true;
  removed.damage = {"page 4"};
  CHECK(OwnWrites(empty, removed) == "B: 20 writes; A: no writes");
  CHECK(Compare({empty, removed}).History(0).size() == 1);
}

TEST_CASE("ARunningMemberTellsOnlyWhichSideHasMore") {
  const Comparison pair = Compare({MemberAfter("A", 330), CopyAtRevision("B", kUsualBump + 41, 7)});
  CHECK((IsListedFirst(pair.Between(0, 1)) && !IsListedFirst(pair.Between(1, 0))));
  CHECK(Describe(pair.Lost(1, 0).writes) == "290 to 330 writes");
  CHECK(Describe(pair.Lost(0, 1).writes) == "up to 40 writes");
}

TEST_CASE("ASmallBumpOfARunningMemberIsNoRestore") {
  const Copy former = MemberAfter("B", 150);
  Copy running = RescuedCopy(MemberAfter("A", 150), 100'000'000, 3);
  running.is_running = true;
  running.has_log = false;
  running.bumps.clear();
  running.terms.clear();
  CHECK_FALSE(FindParting(running, former).first.may_be_restore);

  SECTION("a restore starts the terms again") { running.last_term = 2; }
  SECTION("a restore starts the indexes again") {
    running.last_index = running.commit = running.consistent_index = 7;
  }
  CHECK(FindParting(running, former).first.may_be_restore);
}

// Writes 50 keys three times. The last five writes come after the bump.
std::shared_ptr<const KeyIndex> KeysAroundBump(std::uint64_t bump, std::uint64_t writes) {
  KeyIndexBuilder builder;
  KeyState state;
  for (std::uint64_t write = writes - 50; write < writes; ++write) {
    state.created = write % 50 + 2;
    state.modified = write + 2 + (write < 145 ? 0 : bump);
    state.version = write / 50 + 1;
    builder.Add(fmt::format("/app/{}", write % 50), state.modified, state);
  }
  return std::make_shared<const KeyIndex>(
      std::move(builder).Finish(state.modified, state.modified));
}

TEST_CASE("WritesThatWereAppliedAfterASmallBumpAreNoFork") {
  constexpr std::uint64_t kBump = 100'000'000;
  Copy former = MemberAfter("B", 150);
  former.keys = KeysAroundBump(0, 150);
  for (const std::uint64_t writes : {150U, 148U}) {
    Copy running = CopyAtRevision("A", kBump + writes + 1, 7);
    running.is_running = running.alone = true;
    running.last_term = 3;
    running.last_index = 160;
    running.keys = KeysAroundBump(kBump, writes);
    const Parting parting = FindParting(former, running);
    CHECK_FALSE(parting.differs);
    CHECK(parting.first.writes.at_least == 150 - writes);
  }
}

TEST_CASE("AClusterMayReachTheNextUnitByWriting") {
  const Comparison pair =
      Compare({CopyAtRevision("A", kRevisionUnit - 10), CopyAtRevision("B", kRevisionUnit + 20)});
  CHECK(IsListedFirst(pair.Between(1, 0)));
}

TEST_CASE("ACopyThatCannotBeReadIsUnknownAndNotAbsent") {
  const Comparison pair = Compare({UnreadableCopy("A", "it is locked"), MemberAfter("B", 20)});
  CHECK(pair.recommended == 1U);
  CHECK(JudgeLoss(pair.Between(0, 1)).certainty == Certainty::kUnknown);
  CHECK(CostOfKeeping(pair, 1).lost ==
        std::vector<std::string>{"any newer writes of A (it is locked)"});
}

TEST_CASE("EntriesThatALaterLeaderReplacedAreNoLoss") {
  Copy old_leader = MemberAfter("A", 20);
  old_leader.last_index = old_leader.terms.back().last = 29;
  old_leader.unapplied_writes = 5;
  Copy follower = MemberAfter("B", 20);
  follower.last_term = 3;
  follower.last_index = 25;
  follower.terms.push_back({3, 25, 25});
  CHECK(OwnWrites(old_leader, follower) == "B: no writes; A: no writes");
}

TEST_CASE("TheLastTermDecidesBetweenConflictingLogs") {
  Copy reelected = MemberAfter("A", 120);
  reelected.last_term = 4;
  reelected.terms = {{2, 1, 25}, {4, 26, 124}};
  Copy briefly_elected = MemberAfter("B", 20);
  briefly_elected.last_term = 3;
  briefly_elected.last_index = 25;
  briefly_elected.terms.push_back({3, 25, 25});
  CHECK(OwnWrites(reelected, briefly_elected) == "A: 100 writes; B: no writes");
}

TEST_CASE("WithoutACommonSampleTheRelationIsUnknown") {
  Copy compacted = MemberAfter("B", 330);
  compacted.compact_revision = 200;
  std::erase_if(compacted.samples, [](const auto& it) { return it.first > 8 && it.first < 200; });
  CHECK(FindParting(MemberAfter("A", 25), compacted).relation == Relation::kUnknown);
  CHECK(OwnWrites(MemberAfter("A", 25), compacted) == "B: 305 to 323 writes; A: up to 18 writes");
}

TEST_CASE("AnIntactDatabaseIsABaseOnlyIfTheWalReachesBackToIt") {
  Copy corrupt = MemberAfter("A", 330);
  corrupt.damage = {"page 4"};
  corrupt.is_beyond_repair = true;
  corrupt.terms = {{2, 255, 334}};
  const Comparison connects = Compare({corrupt, MemberAfter("B", 250)});
  CHECK((connects.recommended == 0U && connects.standings[0].base == 1U));
  // What can be salvaged of the corrupt database has another hash, but no other history.
  Copy intact = MemberAfter("B", 250);
  corrupt.hash = KeySpaceHash{.hash = 1};
  intact.hash = KeySpaceHash{.hash = 2};
  CHECK(Compare({corrupt, intact}).standings[0].base == 1U);
  const Comparison has_gap = Compare({corrupt, MemberAfter("B", 249)});
  CHECK((has_gap.recommended == 1U && !has_gap.standings[0].base));
  CHECK(CostOfKeeping(has_gap, 1).lost == std::vector<std::string>{"81 writes that only A has"});
}

}  // namespace
}  // namespace rescue::etcd
