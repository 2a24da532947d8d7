// Whose data a journal is about, and whether somebody has used it since: known for an interrupted
// change, too.
#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>

#include "rescue/common/edit/executor.h"
#include "rescue/common/edit/scenarios_testing.h"
#include "tests/support/fault_file_system.h"
#include "tests/support/memory_file_system.h"
#include "tests/support/tree_snapshot.h"

namespace rescue::edit {
namespace {

using rescue::testing::FaultFileSystem;
using rescue::testing::FaultScript;
using rescue::testing::MemoryFileSystem;
using rescue::testing::TreeOf;
using testing::kJournals;

// Another member's files have the same names and sizes.
MemoryFileSystem Member(unsigned seed) {
  MemoryFileSystem files;
  REQUIRE(testing::FillDataDirectory(files, {}));
  REQUIRE(files.WriteAt("member/snap/db", 0, testing::Pattern(16, seed)));
  files.SyncAll();
  return files;
}

// Dies before its last operation, the journal's last word.
void Interrupt(MemoryFileSystem& data, MemoryFileSystem& journals) {
  FaultScript counted;
  {
    MemoryFileSystem copy(data);
    MemoryFileSystem copied_journals(journals);
    FaultFileSystem data_view(copy, counted);
    FaultFileSystem journals_view(copied_journals, counted);
    REQUIRE(Apply(data_view, journals_view, kJournals, testing::AppendPlan(), ""));
  }
  FaultScript script{.fail_at = counted.operations - 2, .after = FaultScript::After::kDead};
  FaultFileSystem dying_data(data, script);
  FaultFileSystem dying_journals(journals, script);
  REQUIRE_FALSE(Apply(dying_data, dying_journals, kJournals, testing::AppendPlan(), ""));
}

// Calls `check` with the files as they are after a kill at each operation of `run`.
void KillEverywhere(const MemoryFileSystem& data, const MemoryFileSystem& journals,
                    const std::function<void(FileSystem&, FileSystem&)>& run,
                    const std::function<void(MemoryFileSystem&, MemoryFileSystem&)>& check) {
  for (std::uint64_t at = 0;; ++at) {
    MemoryFileSystem left(data);
    MemoryFileSystem left_journals(journals);
    FaultScript script{.fail_at = at, .after = FaultScript::After::kDead};
    FaultFileSystem dying_data(left, script);
    FaultFileSystem dying_journals(left_journals, script);
    run(dying_data, dying_journals);
    if (!script.fired) return;
    CAPTURE(at);
    check(left, left_journals);
  }
}

constexpr std::string_view kGuardedSegment = "member/wal/guard";

// Each way of changing a member, reduced to the order of its edits.
EditList PlanOfKind(std::string_view kind) {
  const WriteRange wal_end{"member/wal/0.wal", 135'000, testing::Pattern(100, 2)};
  const WriteRange meta{"member/snap/db", 0, testing::Pattern(80, 3)};
  const Rename guard{"member/wal/1.wal", std::string(kGuardedSegment)};
  const Rename unguard{guard.to, guard.from};
  if (kind == "from") return testing::RestorePlan({});
  if (kind == "both meta pages") {
    return {meta, WriteRange{meta.path, 4096, testing::Pattern(80, 4)}, wal_end};
  }
  if (kind == "long WAL") {
    return {BuildDirectory{"member/wal.new", "pattern", 40'000, {}},
            MakeDirectory{"member/snap/aside", {}}, guard, meta, unguard};
  }
  return {guard,
          Rename{"member/snap", "member/snap.old"},
          MakeDirectory{"member/snap", {}},
          CreateFile{meta.path, Bytes(8192), {}},
          meta,
          wal_end,
          unguard};
}

JournalState Newest(const FileView& data, const FileView& journals) {
  return ListJournals(data, journals, kJournals).value().back().state;
}

}  // namespace

TEST_CASE("AnInterruptedChangeIsNotTakenBackOnceTheDataWasUsed") {
  MemoryFileSystem data = Member(1);
  MemoryFileSystem journals;
  Interrupt(data, journals);
  CHECK(Newest(data, journals) == JournalState::kUnfinished);
  // As etcd does at each start: a transaction in the backend.
  REQUIRE(data.WriteAt("member/snap/db", 64, testing::Pattern(8, 9)));
  const auto used = TreeOf(data);
  CHECK(Newest(data, journals) == JournalState::kPassed);
  const auto undone = Undo(data, journals, kJournals);
  REQUIRE_FALSE(undone);
  CHECK(undone.error().code == "changed-since");
  CHECK(TreeOf(data) == used);
  // And nothing is at a dead end.
  CHECK(Apply(data, journals, kJournals, testing::AppendPlan(), ""));
  CHECK(Undo(data, journals, kJournals));
  CHECK(TreeOf(data) == used);
}

// `tar` keeps whole seconds, `cp -r` no times at all.
TEST_CASE("ACopyThatLostItsTimesCanBeUndone") {
  const auto time_of_copy = GENERATE(std::optional<TimeNs>(), 1'800'000'000 * kNsPerSecond);
  const EditList edits =
      GENERATE(testing::AppendPlan(), testing::RebuildPlan({}), testing::RestorePlan({}));
  MemoryFileSystem data = Member(1);
  MemoryFileSystem journals;
  const auto before = TreeOf(data);
  testing::PatternBuilder builder;
  REQUIRE(Apply(data, journals, kJournals, edits, "", &builder));
  for (const auto& [path, entry] : TreeOf(data)) {
    const TimeNs seconds = SecondsOf(entry.status.modified) * kNsPerSecond;
    REQUIRE(data.SetModified(path, time_of_copy.value_or(seconds)));
  }
  REQUIRE(Undo(data, journals, kJournals));
  for (const auto& [path, entry] : TreeOf(data)) CHECK(entry.content == before.at(path).content);
}

// The old member is where it was, and etcd may go on with it: what was built beside it is in the
// way of the next restore, and nobody needs it.
TEST_CASE("WhatWasBuiltBesideAUsedMemberIsTakenAway") {
  const EditList edits = testing::RestorePlan({});
  int undone = 0;
  int finished = 0;
  for (std::uint64_t at = 0;; ++at) {
    MemoryFileSystem data = Member(1);
    MemoryFileSystem journals;
    FaultScript script{.fail_at = at, .after = FaultScript::After::kDead};
    FaultFileSystem dying_data(data, script);
    FaultFileSystem dying_journals(journals, script);
    testing::PatternBuilder builder;
    const auto applied = Apply(dying_data, dying_journals, kJournals, edits, "", &builder);
    if (applied) break;
    CAPTURE(at);
    const bool exchanged = data.Stat("member/restored").has_value();
    const bool beside = data.Stat("member.new").has_value();
    REQUIRE(data.WriteAt("member/snap/db", 64, testing::Pattern(8, 9)));
    const auto used = data.Stat("member/snap/db").value();
    const auto done = Undo(data, journals, kJournals);
    if (exchanged) {
      CHECK_FALSE(done);
      // Forward, then: the old member gets its last name.
      const auto left = ListJournals(data, journals, kJournals).value().back().names_left;
      if (beside) CHECK(left == EditList{edits.back()});
      finished += beside ? 1 : 0;
    } else if (beside) {
      REQUIRE(done);
      CHECK_FALSE(data.Stat("member.new"));
      CHECK(data.Stat("member/snap/db").value() == used);
      ++undone;
    }
  }
  CHECK(undone > 5);
  CHECK(finished > 0);
}

TEST_CASE("UndoNeverChangesWhatEtcdWroteAfterAKill") {
  const std::string kind =
      GENERATE("from", "both meta pages", "long WAL", "rebuild", "empty database");
  const bool kills_undo = GENERATE(false, true);
  CAPTURE(kind, kills_undo);
  MemoryFileSystem member = Member(1);
  if (kind == "empty database") REQUIRE(member.Truncate("member/snap/db", 0));
  MemoryFileSystem first_journals;
  const auto apply = [&](FileSystem& data, FileSystem& journals) {
    testing::PatternBuilder builder;
    return Apply(data, journals, kJournals, PlanOfKind(kind), "", &builder);
  };
  if (kills_undo) REQUIRE(apply(member, first_journals));
  const auto run = [&](FileSystem& data, FileSystem& journals) {
    kills_undo ? (void)Undo(data, journals, kJournals) : (void)apply(data, journals);
  };
  int starts = 0;
  KillEverywhere(member, first_journals, run, [&](auto& data, auto& journals) {
    if (data.Stat(kGuardedSegment)) return;  // etcd cannot start
    ++starts;
    REQUIRE(data.WriteAt("member/snap/db", 0, testing::Pattern(80, 8)));
    REQUIRE(data.WriteAt("member/snap/db", 4096, testing::Pattern(80, 9)));
    REQUIRE(data.WriteAt("member/wal/0.wal", 135'050, testing::Pattern(200, 10)));
    const auto used = TreeOf(data);
    (void)Undo(data, journals, kJournals);
    const auto now = TreeOf(data);
    for (const char* path : {"member/snap/db", "member/wal/0.wal"}) {
      CHECK((now.at(path).content == used.at(path).content));
    }
  });
  CHECK(starts > 5);
}

TEST_CASE("UndoRestoresAMetaPageBeforeItLiftsTheGuard") {
  MemoryFileSystem member = Member(1);
  MemoryFileSystem first_journals;
  const auto original = TreeOf(member).at("member/snap/db").content;
  testing::PatternBuilder builder;
  REQUIRE(Apply(member, first_journals, kJournals, PlanOfKind("long WAL"), "", &builder));
  const auto undo = [](FileSystem& data, FileSystem& journals) {
    (void)Undo(data, journals, kJournals);
  };
  bool was_guarded = false;
  KillEverywhere(member, first_journals, undo, [&](auto& data, auto& /*journals*/) {
    const bool is_guarded = data.Stat(kGuardedSegment).has_value();
    if (was_guarded && !is_guarded) CHECK((TreeOf(data).at("member/snap/db").content == original));
    was_guarded = was_guarded || is_guarded;
  });
  CHECK(was_guarded);
}

TEST_CASE("AnUnfinishedSecondBuildIsTakenAway") {
  const EditList edits = {BuildDirectory{"first", "pattern", 40'000, {}},
                          BuildDirectory{"second", "pattern", 40'000, {}}};
  const auto apply = [&](FileSystem& data, FileSystem& journals) {
    testing::PatternBuilder builder;
    (void)Apply(data, journals, kJournals, edits, "", &builder);
  };
  KillEverywhere(Member(1), {}, apply, [](auto& data, auto& journals) {
    (void)Undo(data, journals, kJournals);
    CHECK_FALSE(data.Stat("first"));
  });
}

TEST_CASE("EachMemberFindsItsOwnJournalInACommonDirectory") {
  MemoryFileSystem first = Member(1);
  MemoryFileSystem second = Member(2);
  MemoryFileSystem journals;
  const auto first_before = TreeOf(first);
  const auto second_before = TreeOf(second);
  REQUIRE(Apply(first, journals, kJournals, testing::AppendPlan(), ""));
  const auto first_after = TreeOf(first);
  Interrupt(second, journals);
  // The newest journal is the other member's, and does not stop this one.
  CHECK(Newest(first, journals) == JournalState::kPassed);
  REQUIRE(Undo(first, journals, kJournals));
  CHECK(TreeOf(first) == first_before);
  REQUIRE(Undo(second, journals, kJournals));
  CHECK(TreeOf(second) == second_before);
  CHECK(first_after != first_before);
}

TEST_CASE("APlanWithMoreContentThanAJournalTakesIsRefusedBeforeAnythingIsCopied") {
  const MemoryFileSystem data = Member(1);
  const EditList edits = {WriteRange{"member/wal/1.wal", 0, Bytes(std::size_t{190 << 20} + 1)}};
  const auto need = ComputeSpaceNeed(data, edits);
  REQUIRE_FALSE(need);
  CHECK(need.error().code == "plan-too-large");
  CHECK(need.error().message.find("190 MiB") != std::string::npos);
}

}  // namespace rescue::edit
