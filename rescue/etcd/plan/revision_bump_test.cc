// Raised revisions on real survivors, under both strategies: what clients and the log see of them.
#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators_range.hpp>

#include "rescue/common/base/real_file_system.h"
#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/plan/plan.h"
#include "rescue/etcd/plan/plan_text.h"
#include "rescue/etcd/plan/wal_tail.h"
#include "rescue/etcd/raftlog/continuation.h"
#include "tests/support/fixtures.h"
#include "tests/support/sample.h"

namespace rescue::etcd {
namespace {

using rescue::testing::Unpacked;

struct Unraised : Unpacked {
  explicit Unraised(const std::string& name) : Unpacked(name) {}

  std::unique_ptr<RealFileSystem> files = Files();
  Findings findings = Inspect(*files).value();
};

PlanOptions OptionsOf(Strategy strategy) {
  PlanOptions options;
  options.strategy = strategy;
  if (strategy == Strategy::kRestore) options.token = "t";
  return options;
}

struct Raised {
  Plan plan;
  std::unique_ptr<FileView> overlay;
  Findings findings;
};

Raised Rehearsed(const FileView& files, const Findings& findings, const PlanOptions& options) {
  const auto plan = MakePlan(files, findings, options);
  if (!plan) FAIL(plan.error().message << " / " << plan.error().hint);
  const auto rehearsed = Rehearse(files, findings, *plan);
  if (!rehearsed) FAIL(rehearsed.error().message);
  auto overlay = edit::MakeOverlay(files, plan->edits).value();
  return {rehearsed->plan(), std::move(overlay), rehearsed->after()};
}

TEST_CASE("WhereOthersMayHaveAcknowledgedMoreEveryClientListsAgain", "[exhaustive]") {
  const std::string name = GENERATE_SAMPLE("3423-leader-snap", "3423-learner", "3516-leader",
                                           "3614-leader", "371-leader-snap");
  const Strategy strategy = GENERATE_SAMPLE(Strategy::kForceNewCluster, Strategy::kRestore);
  INFO(name << " " << Name(strategy));
  const Unraised survivor(name);
  const std::uint64_t latest = survivor.findings.backend->latest.main;
  PlanOptions options = OptionsOf(strategy);
  const auto raised = Rehearsed(*survivor.files, survivor.findings, options);
  CHECK(raised.plan.database.lists_again);
  CHECK_FALSE(raised.plan.database.misleads_clients);
  CHECK(ListKept(raised.plan).back().text().contains("can no longer be read"));
  CHECK(raised.findings.backend->latest == Revision{latest + kRevisionUnit, 0});
  CHECK(raised.findings.backend->compacted == latest + kRevisionUnit);
  CHECK(raised.findings.backend->raised_from == latest);
  // Not once more.
  options.token_is_random = true;
  CHECK(MakePlan(*raised.overlay, raised.findings, options).value().nothing_to_do());

  options = OptionsOf(strategy);
  options.bump_revision = 0;
  const auto plain = Rehearsed(*survivor.files, survivor.findings, options);
  CHECK(plain.findings.backend->latest.main == latest);
  CHECK_FALSE(plain.plan.database.lists_again);
  CHECK(plain.plan.database.misleads_clients);
}

TEST_CASE("OfTwoMembersNoneCanHaveAcknowledgedMoreThanTheOther") {
  const Unraised survivor("3614-leader");
  const raftlog::Log& log = *survivor.findings.log;
  raftlog::Entry removal;
  removal.term = log.hard_state->term;
  removal.index = log.last_index() + 1;
  removal.type = raftlog::EntryType::kConfChange;
  const auto& members = survivor.findings.backend->members;
  const auto other = std::ranges::find_if(
      members, [&](const auto& member) { return member.id != log.metadata.node_id; });
  removal.data = raftlog::EncodeConfChange({1, raftlog::ConfChangeType::kRemoveNode, other->id, {}},
                                           log.wire_form);
  const auto removed =
      raftlog::PlanAppend(log, {&removal, 1}, {removal.term, 0, removal.index}).value();
  const auto two = edit::MakeOverlay(*survivor.files, removed.edits).value();
  const auto raised = Rehearsed(*two, Inspect(*two).value(), {});
  CHECK(raised.plan.cluster.removed.size() == 1);
  CHECK(raised.plan.database.revision_after == raised.plan.database.revision_before);
  CHECK_FALSE(raised.plan.database.lists_again);
  CHECK_FALSE(raised.plan.database.misleads_clients);
  CHECK(ListLost(raised.plan.facts) ==
        std::vector<Prose>{"nothing: as far back as the WAL goes, no write was acknowledged "
                           "without this member"});
}

// A backup of before the rescue leads on with this log only when it is raised, too.
TEST_CASE("ALogSaysWhetherItsRevisionsWereRaisedSinceTheBackend") {
  const Unraised survivor("3516-leader");
  CHECK_FALSE(WasRaisedSince(*survivor.files, survivor.findings).value());
  edit::EditList log = Rehearsed(*survivor.files, survivor.findings, {}).plan.edits;
  std::erase_if(log, [](const edit::Edit& edit) {
    const auto* write = std::get_if<edit::WriteRange>(&edit);
    return write == nullptr || write->path == kBackendPath;
  });
  const auto view = edit::MakeOverlay(*survivor.files, log).value();
  CHECK(WasRaisedSince(*view, Inspect(*view).value()).value());
}

// An apply was killed, and something starts etcd again before anybody looks.
TEST_CASE("EveryStepOfARaiseIsOneThatAnEtcdCanStartFromAndAnApplyGoesOnFrom", "[exhaustive]") {
  const std::string name =
      GENERATE_SAMPLE("3423-leader-snap", "3516-leader", "3614-leader", "371-learner");
  INFO(name);
  const Unraised survivor(name);
  const std::uint64_t latest = survivor.findings.backend->latest.main;
  const auto whole = Rehearsed(*survivor.files, survivor.findings, {});
  const auto entries_of = [](const FileView& files, const Findings& findings, std::uint64_t last) {
    std::vector<Bytes> data;
    raftlog::EntryReader reader(files, *findings.log);
    for (const auto& entry : findings.log->entries) {
      const bool is_new = entry.index > findings.ConsistentIndex() && entry.index <= last;
      if (is_new) data.push_back(reader.Read(entry).value().data);
    }
    return data;
  };
  const std::uint64_t last = survivor.findings.LastIndex();
  const auto wanted = entries_of(*whole.overlay, whole.findings, last);
  edit::EditList done;
  for (const edit::Edit& edit : whole.plan.edits) {
    CAPTURE(edit::Describe(edit));
    done.push_back(edit);
    const auto view = edit::MakeOverlay(*survivor.files, done).value();
    const Findings findings = Inspect(*view).value();
    const bool alone = SimulateBoot(findings, RuleFor(findings)).leads_alone;
    CHECK(alone == (done.size() == whole.plan.edits.size()));
    // What etcd would carry out now, it would compare with revisions that are raised already.
    const bool is_raised = findings.backend->latest.main > latest;
    if (is_raised && !alone && findings.tail.may_write > 0) {
      CHECK(findings.CommitIndex() <= findings.ConsistentIndex());
    }
    const auto again = Rehearsed(*view, findings, {});
    // A bump that is already there may be that of an earlier rescue, so there can be a second one.
    const std::uint64_t bump = again.findings.backend->latest.main - latest;
    CHECK((bump == kRevisionUnit || (is_raised && bump == 2 * kRevisionUnit)));
    CHECK(entries_of(*again.overlay, again.findings, last) == wanted);
    CHECK(again.plan.database.lists_again != alone);
  }
}

TEST_CASE("ABumpRaisesTheRevisionUnderBothStrategies", "[exhaustive]") {
  const std::string name = GENERATE_SAMPLE("3423-leader-snap", "3423-learner", "3516-leader",
                                           "3614-leader", "371-leader-snap");
  const Strategy strategy = GENERATE_SAMPLE(Strategy::kForceNewCluster, Strategy::kRestore);
  INFO(name << " " << Name(strategy));
  const Unraised survivor(name);
  PlanOptions options;
  options.strategy = strategy;
  if (strategy == Strategy::kRestore) options.token = "t";
  options.bump_revision = 1000000000;
  options.mark_compacted = true;
  const auto restored = Rehearsed(*survivor.files, survivor.findings, options);
  const std::uint64_t expected = survivor.findings.backend->latest.main + 1000000000;
  CHECK(restored.plan.database.revision_after == expected);
  CHECK(restored.findings.backend->latest == Revision{expected, 0});
  CHECK(restored.findings.backend->latest_is_marker);
  CHECK(restored.findings.backend->compacted == expected);
  // A member that joins must get this backend, not the log from its first entry.
  const auto verdict = SimulateBoot(restored.findings, RuleFor(restored.findings));
  CHECK(verdict.state.snapshot_index > 0);
  // Bumping what was bumped before and not written since changes nothing.
  const auto again = MakePlan(*restored.overlay, restored.findings, options);
  REQUIRE(again);
  CHECK(again->database.revision_after == expected);
}

TEST_CASE("ABumpRenumbersWhatTheLogComparesSoThatNoAcknowledgedWriteFails") {
  // In this survivor, entry 2281 compares the revision that entry 2278 gives, and neither is in the
  // backend yet.
  const Unraised survivor("3516-leader");
  constexpr std::uint64_t kBump = 1000;
  const std::uint64_t latest = survivor.findings.backend->latest.main;
  const auto& old_log = *survivor.findings.log;
  for (const Strategy strategy : {Strategy::kForceNewCluster, Strategy::kRestore}) {
    INFO(Name(strategy));
    PlanOptions options;
    options.strategy = strategy;
    if (strategy == Strategy::kRestore) options.token = "t";
    options.bump_revision = kBump;
    const auto restored = Rehearsed(*survivor.files, survivor.findings, options);
    const auto& log = *restored.findings.log;
    const auto before =
        raftlog::EntryReader(*survivor.files, old_log).Read(*old_log.Find(2281)).value();
    const auto after = raftlog::EntryReader(*restored.overlay, log).Read(*log.Find(2281)).value();
    CHECK(before.data != after.data);
    CHECK(ShiftRevisions(before.data, {latest, kBump}).value() == after.data);
    // Entries before it are as they were, up to their place.
    const auto unchanged =
        raftlog::EntryReader(*restored.overlay, log).Read(*log.Find(2278)).value();
    CHECK(unchanged.data ==
          raftlog::EntryReader(*survivor.files, old_log).Read(*old_log.Find(2278)).value().data);
    CHECK(log.last_index() >= old_log.last_index());
  }
}

}  // namespace
}  // namespace rescue::etcd
