// The boot simulator on findings made by hand: one rule of etcd a test.
#include "rescue/etcd/inspect/startup_simulator.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/etcd/inspect/identity.h"
#include "rescue/etcd/plan/plan.h"
#include "tests/support/memory_file_system.h"

namespace rescue::etcd {
namespace {

using raftlog::ConfChangeType;

constexpr std::uint64_t kSelf = 1;

raftlog::Member MakeMember(std::uint64_t id, bool learner = false) {
  raftlog::Member member;
  member.id = id;
  member.name = "cp-" + std::to_string(id);
  member.peer_urls = {"http://10.0.0." + std::to_string(id) + ":2380"};
  member.is_learner = learner;
  return member;
}

// A log with entries 1 to `last`, and what etcd would have in memory besides.
class BootSample {
 public:
  explicit BootSample(std::uint64_t last) {
    findings.log.emplace();
    findings.log->metadata = {kSelf, 77};
    findings.log->segments.emplace_back();
    for (std::uint64_t index = 1; index <= last; ++index) {
      raftlog::EntryRef entry;
      entry.term = 2;
      entry.index = index;
      findings.log->entries.push_back(entry);
    }
    findings.log->hard_state = raftlog::HardState{2, kSelf, last};
    findings.log->marks.push_back({0, 0, {}, 0, 0});
    findings.backend.emplace();
    findings.backend->cluster_version = "3.5.0";
    findings.backend->consistent_index = last;
  }

  void Change(std::uint64_t index, ConfChangeType type, const raftlog::Member& member,
              bool promote = false) {
    findings.conf_changes.push_back({index, 2, MemberChange{type, member.id, member, promote}, {}});
  }

  void AddThree() {
    for (std::uint64_t id = 1; id <= 3; ++id) Change(id, ConfChangeType::kAddNode, MakeMember(id));
  }

  void Version(const std::string& version) { findings.backend->cluster_version = version; }
  void BackendMembers(std::initializer_list<raftlog::Member> members) {
    findings.backend->members = members;
  }
  void Snap(std::uint64_t index, std::initializer_list<raftlog::Member> members) {
    raftlog::SnapFile snap;
    snap.name = {2, index};
    snap.metadata.index = index;
    snap.metadata.term = 2;
    for (const auto& member : members) {
      snap.store.members[member.id] = member;
      auto& list =
          member.is_learner ? snap.metadata.conf_state.learners : snap.metadata.conf_state.voters;
      list.push_back(member.id);
    }
    findings.snaps.insert(findings.snaps.begin(), snap);
    findings.log->marks.push_back({index, 2, {}, 0, 0});
  }
  void Commit(std::uint64_t commit) { findings.log->hard_state->commit = commit; }

  Findings findings;
};

TEST_CASE("ThreeMembersWaitForEachOther") {
  BootSample sample(10);
  sample.AddThree();
  const auto verdict = SimulateBoot(sample.findings, BootRule::kStoreV2);
  CHECK_FALSE(verdict.leads_alone);
  CHECK(verdict.code == "other-voters");
  CHECK(verdict.state.voters == std::set<std::uint64_t>{1, 2, 3});
}

TEST_CASE("CommittedRemovalsLeaveTheSurvivorAlone") {
  BootSample sample(12);
  sample.AddThree();
  sample.Change(11, ConfChangeType::kRemoveNode, MakeMember(2));
  sample.Change(12, ConfChangeType::kRemoveNode, MakeMember(3));
  CHECK(SimulateBoot(sample.findings, BootRule::kStoreV2).leads_alone);
  // Not committed on disk, they are not applied at boot, and nobody is there to commit them.
  sample.Commit(11);
  const auto verdict = SimulateBoot(sample.findings, BootRule::kStoreV2);
  CHECK_FALSE(verdict.leads_alone);
  CHECK(verdict.code == "other-voters");
}

// Two nodes that join at the same moment: the second one is refused, and tries again.
TEST_CASE("ALearnerThatEtcdRefusedIsNobodyToRemove") {
  for (const std::string version : {"3.4.0", "3.5.0", "3.6.0", "3.7.0"}) {
    INFO(version);
    BootSample sample(14);
    sample.Version(version);
    sample.Change(1, ConfChangeType::kAddNode, MakeMember(1));
    sample.Change(5, ConfChangeType::kAddLearnerNode, MakeMember(2, /*learner=*/true));
    sample.Change(6, ConfChangeType::kAddLearnerNode, MakeMember(3, /*learner=*/true));
    sample.Change(11, ConfChangeType::kRemoveNode, MakeMember(2));
    sample.BackendMembers({MakeMember(1), MakeMember(2, true)});
    sample.findings.backend->consistent_index = 10;
    const auto verdict = SimulateBoot(sample.findings, RuleFor(sample.findings));
    CHECK(verdict.reason.empty());
    CHECK(verdict.leads_alone);
  }
}

TEST_CASE("ALearnerIsPromotedOnlyByAPromotion") {
  BootSample sample(12);
  sample.AddThree();
  sample.Change(4, ConfChangeType::kAddLearnerNode, MakeMember(4, /*learner=*/true));
  auto state = Replay(sample.findings, BootRule::kStoreV2, 12).value();
  CHECK(state.learners == std::set<std::uint64_t>{4});
  sample.Change(5, ConfChangeType::kAddNode, MakeMember(4), /*promote=*/true);
  state = Replay(sample.findings, BootRule::kStoreV2, 12).value();
  CHECK(state.learners.empty());
  CHECK(state.voters.contains(4));
  CHECK_FALSE(state.store.members.at(4).is_learner);
}

TEST_CASE("ASnapshotIsUsedOnlyWithItsRecordAtOrBelowTheCommitIndex") {
  BootSample sample(20);
  sample.AddThree();
  sample.Snap(10, {MakeMember(1), MakeMember(2)});
  CHECK(Replay(sample.findings, BootRule::kStoreV2, 20)->snapshot_index == 10);
  sample.Commit(9);
  CHECK(Replay(sample.findings, BootRule::kStoreV2, 20)->snapshot_index == 0);
  sample.Commit(20);
  sample.findings.log->marks.pop_back();
  CHECK(Replay(sample.findings, BootRule::kStoreV2, 20)->snapshot_index == 0);
}

TEST_CASE("EntriesMissingBehindTheSnapshotAreAHole") {
  BootSample sample(20);
  sample.Snap(5, {MakeMember(1)});
  auto& entries = sample.findings.log->entries;
  entries.erase(entries.begin(), entries.begin() + 8);  // the log starts at 9
  const auto state = Replay(sample.findings, BootRule::kStoreV2, 20);
  REQUIRE_FALSE(state);
  CHECK(state.error().code == "log-hole");
}

TEST_CASE("APurgedLogWithoutItsSnapshotIsNamed") {
  BootSample sample(20);
  auto& entries = sample.findings.log->entries;
  entries.erase(entries.begin(), entries.begin() + 8);
  const auto state = Replay(sample.findings, BootRule::kStoreV2, 20);
  REQUIRE_FALSE(state);
  CHECK(state.error().code == "snapshot-missing");
}

TEST_CASE("ASnapshotAheadOfTheBackendIsRefused") {
  BootSample sample(20);
  sample.Snap(15, {MakeMember(1)});
  sample.findings.backend->consistent_index = 12;
  const auto state = Replay(sample.findings, BootRule::kStoreV2, 20);
  REQUIRE_FALSE(state);
  CHECK(state.error().code == "snapshot-ahead-of-backend");
}

TEST_CASE("ALogShorterThanItsCommitIndexIsRefused") {
  BootSample sample(20);
  sample.AddThree();
  sample.Commit(25);
  const auto plan = MakePlan(rescue::testing::MemoryFileSystem(), sample.findings, PlanOptions{});
  REQUIRE_FALSE(plan);
  CHECK(plan.error().code == "log-ends-before-commit");
}

TEST_CASE("ARemovedSurvivorIsRefusedByName") {
  BootSample sample(20);
  sample.AddThree();
  sample.Change(15, ConfChangeType::kRemoveNode, MakeMember(1));
  const auto plan = MakePlan(rescue::testing::MemoryFileSystem(), sample.findings, PlanOptions{});
  REQUIRE_FALSE(plan);
  CHECK(plan.error().code == "survivor-removed");
  CHECK(plan.error().kind == ErrorKind::kDataDamaged);
  CHECK(plan.error().hint.text().find("restore") != std::string::npos);
}

TEST_CASE("NoReplayRemovesTheLastVoter") {
  BootSample sample(20);
  sample.Change(1, ConfChangeType::kAddNode, MakeMember(1));
  sample.Change(2, ConfChangeType::kRemoveNode, MakeMember(1));
  const auto state = Replay(sample.findings, BootRule::kStoreV2, 20);
  REQUIRE_FALSE(state);
  CHECK(state.error().code == "removed-all-voters");
}

TEST_CASE("Etcd37TakesItsVotersFromTheBackend") {
  BootSample sample(20);
  sample.Version("3.7.0");
  sample.BackendMembers({MakeMember(1), MakeMember(2), MakeMember(3, true)});
  // At or below the consistent index: skipped, not even looked at.
  sample.findings.conf_changes.push_back({4, 2, {}, {}});
  const auto state = Replay(sample.findings, BootRule::kBackend37, 20);
  REQUIRE(state);
  CHECK(state->voters == std::set<std::uint64_t>{1, 2});
  CHECK(state->learners == std::set<std::uint64_t>{3});
}

TEST_CASE("Etcd36JudgesNewChangesByTheBackend") {
  BootSample sample(20);
  sample.Version("3.6.0");
  sample.AddThree();
  sample.BackendMembers({MakeMember(1), MakeMember(2), MakeMember(3)});
  sample.findings.backend->consistent_index = 10;
  sample.Change(15, ConfChangeType::kRemoveNode, MakeMember(2));
  sample.Change(16, ConfChangeType::kRemoveNode, MakeMember(3));
  const auto verdict = SimulateBoot(sample.findings, BootRule::kBackend36);
  CHECK(verdict.leads_alone);
  CHECK(verdict.state.backend_store.removed == std::set<std::uint64_t>{2, 3});
}

TEST_CASE("AZombieInTheBackendIsNotMistakenForAMember") {
  // 3.5's servers keep members in the v2 store; the backend may still list one that was removed.
  BootSample sample(20);
  sample.AddThree();
  sample.Change(10, ConfChangeType::kRemoveNode, MakeMember(3));
  sample.BackendMembers({MakeMember(1), MakeMember(2), MakeMember(3)});
  const auto state = Replay(sample.findings, BootRule::kStoreV2, 20).value();
  CHECK(state.store.members.size() == 2);
  CHECK(state.backend_store.members.size() == 3);
}

TEST_CASE("Etcd36RefusesV2DataThatEtcd35Accepts") {
  BootSample sample(10);
  sample.BackendMembers({MakeMember(kSelf)});
  sample.Snap(5, {MakeMember(kSelf)});
  sample.findings.node.minor = 3006;
  sample.findings.last_v2_request = 5;
  CHECK(SimulateNextStart(sample.findings).leads_alone);

  SECTION("a request after the snapshot") { sample.findings.last_v2_request = 6; }
  SECTION("keys in the snapshot") { sample.findings.snaps.front().store.has_user_keys = true; }
  CHECK_FALSE(SimulateNextStart(sample.findings).leads_alone);
  sample.findings.node.minor = 3005;
  CHECK(SimulateNextStart(sample.findings).leads_alone);
}

TEST_CASE("ADamagedLogIsNotReplayed") {
  BootSample sample(20);
  sample.AddThree();
  sample.findings.log->end.kind = raftlog::LogEndKind::kDamaged;
  sample.findings.log->end.reason = "crc mismatch, records follow";
  const auto plan = MakePlan(rescue::testing::MemoryFileSystem(), sample.findings, PlanOptions{});
  REQUIRE_FALSE(plan);
  CHECK(plan.error().code == "log-damaged");
}

TEST_CASE("AConfigurationChangeThatEtcdCannotApplyIsNamed") {
  BootSample sample(20);
  sample.AddThree();
  sample.findings.conf_changes.push_back({8, 2, {}, {}});
  const auto state = Replay(sample.findings, BootRule::kStoreV2, 20);
  REQUIRE_FALSE(state);
  CHECK(state.error().code == "bad-configuration-change");
}

TEST_CASE("AnUnstartedMemberIsRemovedLikeTheOthers") {
  BootSample sample(20);
  sample.AddThree();
  auto unstarted = MakeMember(9);
  unstarted.name.clear();
  sample.Change(10, ConfChangeType::kAddNode, unstarted);
  sample.BackendMembers({MakeMember(1), MakeMember(2), MakeMember(3), unstarted});
  // Its backend is not looked at when it has applied nothing.
  sample.findings.backend->consistent_index = 0;
  sample.findings.applied_requests = 1;
  const auto plan = MakePlan(rescue::testing::MemoryFileSystem(), sample.findings, PlanOptions{});
  REQUIRE(plan);
  REQUIRE(plan->cluster.removed.size() == 3);
  // Nobody could add it again without its address.
  CHECK(plan->cluster.removed.back().peer_urls == unstarted.peer_urls);
  CHECK(plan->wal.appended_entries == 3);
}

// Until all its members have answered once, which one that was never started does not.
TEST_CASE("AYoungClusterIsOfTheVersionThatItsDataLooksLike") {
  BootSample sample(20);
  sample.Version("3.0.0");
  const auto has = [&](unsigned minor, BootRule rule) {
    CHECK(sample.findings.MinorVersion() == minor);
    CHECK(RuleFor(sample.findings) == rule);
  };
  has(3004, BootRule::kStoreV2);
  sample.findings.backend->term = 2;
  has(3005, BootRule::kStoreV2);
  sample.findings.oldest_writer = 3006;
  has(3006, BootRule::kBackend36);
  sample.findings.log->wire_form = raftlog::WireForm::kEtcd37;
  has(3007, BootRule::kBackend37);
  sample.Version("3.5.0");
  has(3005, BootRule::kStoreV2);
}

TEST_CASE("AMemberThatHasReceivedNothingHasNothingToRescue") {
  const BootSample sample(0);
  const auto plan = MakePlan(rescue::testing::MemoryFileSystem(), sample.findings, PlanOptions{});
  REQUIRE_FALSE(plan);
  CHECK(plan.error().code == "no-data");
}

// Somebody removed it, and started etcd: a restore of it would lead, with nothing.
TEST_CASE("AnEmptyDatabaseBesideAPurgedLogIsNotWhatLeads") {
  BootSample sample(20);
  sample.findings.log->entries.erase(sample.findings.log->entries.begin());
  sample.findings.backend->consistent_index = 0;
  PlanOptions options;
  options.strategy = Strategy::kRestore;
  const auto plan = MakePlan(rescue::testing::MemoryFileSystem(), sample.findings, options);
  REQUIRE_FALSE(plan);
  CHECK(plan.error().code == "no-data");
}

// A full cluster sets the same one with every write that it refuses.
TEST_CASE("OnlyAnAlarmThatIsNotSetYetIsAnnounced") {
  BootSample sample(20);
  const Alarm full{2, AlarmType::kNoSpace};
  sample.findings.alarm_requests = {{18, {true, false, full}}, {19, {true, false, full}}};
  REQUIRE(sample.findings.NextAlarm() != nullptr);
  CHECK(sample.findings.NextAlarm()->index == 18);
  sample.findings.backend->alarms = {full};
  CHECK(sample.findings.NextAlarm() == nullptr);
}

TEST_CASE("PublishedNamesReachTheMemberList") {
  BootSample sample(20);
  sample.AddThree();
  sample.findings.published.push_back({6, {2, "renamed", {"http://10.0.0.2:2379"}}});
  const auto state = Replay(sample.findings, BootRule::kStoreV2, 20).value();
  CHECK(state.store.members.at(2).name == "renamed");
}

// The database of a bare restore counts on from the old log: etcd then stores none of the first
// entries of its new one.
TEST_CASE("AMemberIsCalledWhatItCalledItself") {
  BootSample sample(20);
  sample.AddThree();
  sample.findings.published.push_back({6, {2, "renamed", {}}});
  auto state = Replay(sample.findings, BootRule::kStoreV2, 20).value();
  state.store.members.at(2).name = "default";
  CHECK(MembersAfter(sample.findings, state).at(2).name == "renamed");
}

}  // namespace
}  // namespace rescue::etcd
