// A plan neither overstates a risk nor guesses that there is none.
#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>

#include "rescue/common/base/proto.h"
#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/plan/plan.h"
#include "rescue/etcd/raftlog/continuation.h"
#include "tests/support/fixtures.h"

namespace rescue::etcd {
namespace {

// A real survivor of three voters, with all of its entries committed, whose WAL can be continued.
class ContinuedSurvivor {
 public:
  explicit ContinuedSurvivor(const std::string& name) : unpacked_(name) {
    views_.push_back(unpacked_.Files());
    findings = Inspect(*views_.back()).value();
    Append({}, /*is_committed=*/true);
  }

  // An election follows each entry that is not committed.
  void Append(Bytes data, bool is_committed,
              raftlog::EntryType type = raftlog::EntryType::kNormal) {
    const raftlog::Log& log = *findings.log;
    const raftlog::Entry entry{log.hard_state->term, log.last_index() + 1, type, std::move(data)};
    const auto state = is_committed ? raftlog::HardState{entry.term, 0, entry.index}
                                    : raftlog::HardState{entry.term + 1, 0, findings.CommitIndex()};
    const auto append = raftlog::PlanAppend(log, {&entry, 1}, state).value();
    views_.push_back(edit::MakeOverlay(*views_.back(), append.edits).value());
    findings = Inspect(*views_.back()).value();
  }
  void AppendUncommittedPut() { Append(ToBytes(AsBytes("\x22\x03\x0a\x01k")), false); }
  // A rescue removes members without a request ID.
  void RemoveOthers(int committed, std::uint64_t request_id = 1) {
    for (const auto& member : std::vector(findings.backend->members)) {
      if (member.id == findings.log->metadata.node_id) continue;
      Append(raftlog::EncodeConfChange(
                 {request_id, raftlog::ConfChangeType::kRemoveNode, member.id, {}},
                 findings.log->wire_form),
             committed-- > 0, raftlog::EntryType::kConfChange);
    }
  }
  // Puts the key "k" if it was last written at this revision.
  void AppendUpdate(std::uint64_t guard) {
    const auto field = [](std::uint32_t number, const std::string& value) {
      std::string encoded;
      ProtoWriter(encoded).add_bytes(number, value);
      return encoded;
    };
    std::string comparison = "\x10\x02" + field(3, "k");  // target = MOD
    ProtoWriter(comparison).add_uint64(6, guard);
    const std::string request = field(6, field(1, comparison) + field(2, field(2, field(1, "k"))));
    Append(ToBytes(AsBytes(request)), /*is_committed=*/true);
  }
  void MoveSnapshotAheadOfDatabase() {
    auto& mark = findings.log->marks.back();
    mark.index = findings.snaps.at(0).metadata.index = findings.ConsistentIndex() + 1;
    REQUIRE(SimulateNextStart(findings).code == "snapshot-ahead-of-backend");
  }

  Plan PlanWith(Strategy strategy, CommitLimit commit = CommitLimit::kLogEnd) const {
    PlanOptions options;
    options.strategy = strategy;
    options.commit = commit;
    options.accept_loss = accepts_loss;
    if (strategy == Strategy::kRestore) options.token = "t";
    return MakePlan(*views_.back(), findings, options).value();
  }
  std::string WarningOfElection() const {
    for (const Prose& warning : PlanWith(Strategy::kForceNewCluster).warnings) {
      if (warning.text().contains("in flight")) return warning.text();
    }
    return "";
  }

  Findings findings;
  bool accepts_loss = false;

 private:
  rescue::testing::Unpacked unpacked_;
  std::vector<std::unique_ptr<FileView>> views_;
};

TEST_CASE("AnOutdatedDatabaseIsBumpedOnlyIfClientsMayKnowMore") {
  ContinuedSurvivor survivor(GENERATE("3423-leader-snap", "371-leader-snap"));
  bool needs_bump = true;
  SECTION("one of three voters") {}
  SECTION("a database from before a rescue") { survivor.RemoveOthers(2, /*request_id=*/0); }
  SECTION("the only member") {
    survivor.RemoveOthers(2);
    needs_bump = false;
  }
  survivor.MoveSnapshotAheadOfDatabase();
  const Plan plan = survivor.PlanWith(Strategy::kRestore);
  CHECK(plan.facts.loss.none());
  CHECK(plan.database.lists_again == needs_bump);
  CHECK((plan.database.revision_after > plan.database.revision_before) == needs_bump);
}

TEST_CASE("ADatabaseFromBeforeABumpFollowsItOrStatesAnUnknownLoss") {
  ContinuedSurvivor survivor("3614-leader");
  survivor.RemoveOthers(2, /*request_id=*/0);
  const std::uint64_t bump = GENERATE(kRevisionUnit / 10, 3 * kRevisionUnit);
  const auto newest = [&] {
    return survivor.findings.backend->revision() + survivor.findings.tail.may_write;
  };
  survivor.AppendUpdate(0);
  survivor.AppendUpdate(newest() + 50);  // A client remembers a write that the rescue has lost.
  survivor.AppendUpdate(newest() + bump);
  survivor.accepts_loss = bump < kRevisionUnit;
  const Plan plan = survivor.PlanWith(Strategy::kForceNewCluster);
  CHECK(plan.facts.HasCause(LossCause::Kind::kUnknownBump) == (bump < kRevisionUnit));
  CHECK(plan.wal.renumbering.earlier_bump_unit == kRevisionUnit);
  CHECK(plan.database.revision_after > bump);
}

TEST_CASE("FailedGuardsAreARiskAndNoLoss") {
  ContinuedSurvivor survivor("3614-leader");
  survivor.findings.history->unseen = 2;
  const Plan plan = survivor.PlanWith(Strategy::kForceNewCluster);
  CHECK(plan.facts.risk.has_failed_guards);
  CHECK(plan.facts.loss.none());
}

TEST_CASE("ARebuildCuresReusedRevisionsOnlyIfOtherVotersHadTheRightOnes") {
  ContinuedSurvivor survivor("3614-leader");
  const bool is_alone = survivor.accepts_loss = GENERATE(false, true);
  if (is_alone) survivor.RemoveOthers(2);
  survivor.findings.recovery.cause = "a stale page";
  survivor.findings.recovery.loss.has_reused_revisions = true;
  CHECK(survivor.PlanWith(Strategy::kRebuild).facts.loss.has_upper_bound() == !is_alone);
}

TEST_CASE("AnUncommittedRemovalIsARiskOnlyIfTheOthersHadAQuorum") {
  ContinuedSurvivor survivor("3614-leader");
  const int committed = GENERATE(0, 1);
  survivor.RemoveOthers(committed);
  survivor.AppendUncommittedPut();
  CHECK(survivor.PlanWith(Strategy::kForceNewCluster).database.lists_again == (committed == 0));
  CHECK(survivor.WarningOfElection().empty() == (committed == 1));
}

TEST_CASE("AnEntryThatWritesNothingIsNotCountedAsAWrite") {
  ContinuedSurvivor survivor("3614-leader");
  survivor.Append({}, /*is_committed=*/false);
  survivor.Append(EncodeNoOperation(32).value(), /*is_committed=*/false);
  CHECK(survivor.WarningOfElection().empty());
  survivor.AppendUncommittedPut();
  CHECK(survivor.WarningOfElection().starts_with("1 write was"));
  for (const Strategy strategy : {Strategy::kForceNewCluster, Strategy::kRestore}) {
    const Loss loss = survivor.PlanWith(strategy, CommitLimit::kKnown).facts.loss;
    CHECK(loss.entries == 3);
    CHECK(loss.revisions == 1);
  }
}

TEST_CASE("DroppingAForeignWalNeedsConsentWhateverTheDirectorysMode") {
  namespace fs = std::filesystem;
  const rescue::testing::Unpacked member("3614-leader");
  const rescue::testing::Unpacked other("3516-leader");
  fs::copy_file(other.backend(), member.backend(), fs::copy_options::overwrite_existing);
  fs::permissions(member.data() + "/member/wal", fs::perms::owner_all);
  fs::permissions(member.data() + "/member/snap", fs::perms::all);
  const auto files = member.Files();
  const auto log = raftlog::ReadLog(*files, kLogDirectory).value();
  fs::resize_file(member.data() + "/" + log.segments[0].path, log.Find(200)->record_offset);
  const Findings findings = Inspect(*files).value();
  REQUIRE(findings.ConsistentIndex() > findings.LastIndex());
  REQUIRE(findings.log->end.kind == raftlog::LogEndKind::kClean);
  PlanOptions options;
  options.strategy = Strategy::kRestore;
  options.token = "t";
  options.name = findings.backend->members.front().name;
  const auto plan = MakePlan(*files, findings, options);
  REQUIRE_FALSE(plan);
  CHECK(plan.error().code == "loss-not-accepted");
}

}  // namespace
}  // namespace rescue::etcd
