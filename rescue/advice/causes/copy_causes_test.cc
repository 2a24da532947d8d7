// The advice where another copy than this member's data is at hand. worlds_test.cc follows it to the
// end; these cases pin down what it says.
#include <catch2/catch_test_macros.hpp>

#include "rescue/advice/causes/may_apply.h"
#include "rescue/advice/causes/world_testing.h"

namespace rescue::causes::model {
namespace {

Disk MemberWith(std::uint64_t writes) { return {1, {writes}, 0b111}; }

World WorldWith(Machine local, Machine second = {.is_up = false},
                Machine third = {.is_up = false}) {
  return {.size = 3, .machines = {local, second, third}};
}

Cause AnswerIn(const World& world) { return Diagnose(world.SeenFrom(0)).first(); }

// Rescued after 6 writes, and not started since.
Machine JustRescued() {
  return {.disk = {.cluster_id = 1, .history = {6}, .members = 1, .rescue = Rescue{6}},
          .before_rescue = MemberWith(6)};
}

TEST_CASE("TheOldDataOfARejoinIsOfferedIfTheOthersAreLost") {
  const Cause cause = AnswerIn(WorldWith({.aside = MemberWith(6), .has_marker = true}));
  CHECK(cause.code == "unfinished-repair");
  CHECK(cause.details.front() ==
        "keeping aside loses nothing. Keeping the current data loses 6 keys");
  CHECK(TextOf(cause.if_yes) == "stop\nmv\netcd-rescue diagnose /data");
}

TEST_CASE("AMemberThatBecameAVoterIsRecoveredFromItsCurrentData") {
  const Machine voter = {.disk = MemberWith(12), .aside = MemberWith(6), .has_marker = true};
  CHECK(AnswerIn(WorldWith(voter)).code == "quorum-lost");
  CHECK(TextOf(AnswerIn(WorldWith(voter)).steps) == "etcd-rescue apply /data");
}

TEST_CASE("ALeftoverMarkerOnlyNeedsCleaningUp") {
  const Machine serving = {.runs = true, .disk = MemberWith(12)};
  Machine marked = serving;
  marked.has_marker = true;
  const Cause cause = AnswerIn(WorldWith(marked, serving, serving));
  CHECK(cause.code == "healthy");
  CHECK(cause.note.back().command == "rm marker");
}

TEST_CASE("DataThatWasMovedAsideComesBeforeABackup") {
  const Cause cause = AnswerIn(WorldWith({.aside = MemberWith(12)}));
  CHECK(cause.code == "better-copy");
  CHECK(TextOf(cause.steps) == "stop\nmv\netcd-rescue diagnose /data");
}

TEST_CASE("DataThatWasGivenUpIsOnlyNamedWithItsAge") {
  const Machine stopped = {.disk = MemberWith(12)};
  for (const auto& [other, action] :
       {std::pair(Machine{.is_up = false}, Action::kRestore), {stopped, Action::kCompare}}) {
    Observations seen = WorldWith({.aside = MemberWith(6)}, other).SeenFrom(0);
    seen.copies.front().is_given_up = true;
    seen.copies.front().age = std::chrono::days(90);
    const Diagnosis diagnosis = Diagnose(seen);
    CHECK((diagnosis.first().Does(action) && diagnosis.report->set_aside_writes == 0));
    CHECK(diagnosis.first().note.back().sentence.text().starts_with(
        "aside was given up earlier, and was last written 90 days ago"));
    // The marker is that of a later rejoin.
    seen.access.rejoin_markers = {"marker"};
    CHECK(Diagnose(seen).first().Does(action));
  }
}

TEST_CASE("AnOldCopyOfUnknownOriginIsPutBackOnlyAfterAQuestion") {
  Observations seen = WorldWith({.aside = MemberWith(12)}).SeenFrom(0);
  seen.copies.front().age = std::chrono::days(90);
  const Cause cause = Diagnose(seen).first();
  CHECK(cause.details.at(0).contains("90 days ago"));
  CHECK((TextOf(cause.if_yes).contains("mv") && !TextOf(cause.steps).contains("mv")));
}

TEST_CASE("PuttingDataBackOverOtherKeysIsTheOperatorsChoice") {
  const Disk bootstrapped = {1, {0, 1, 2}, 0b111};
  const Cause cause = AnswerIn(WorldWith({.disk = bootstrapped, .aside = MemberWith(12)}));
  CHECK(TextOf(cause.if_yes).starts_with("put it back, which loses 2 keys"));
  CHECK(TextOf(cause.steps).starts_with("to keep the current data"));
}

TEST_CASE("AnEmptyMemberWhoseClusterIsGoneIsNotJoining") {
  Observations seen = WorldWith({}).SeenFrom(0);
  seen.process.is_running = true;
  seen.self.reach = Reach::kAlive;
  const Cause cause = Diagnose(seen).first();
  CHECK((cause.code == "no-data" && cause.Does(Action::kStop)));
}

TEST_CASE("AnEmptiedFirstMemberIsToldWhereItsClusterIs") {
  const Machine serving = {.runs = true, .disk = MemberWith(12)};
  Observations seen = WorldWith({}, serving, serving).SeenFrom(0);
  seen.configuration.name = "m0";
  CHECK(TextOf(Diagnose(seen).first().steps) == "etcd-rescue rejoin /data");
  seen.configuration.lists_only_itself = true;
  CHECK(TextOf(Diagnose(seen).first().steps).contains(" --endpoints=http://10.0.0.2:2379"));
}

TEST_CASE("ASidecarsPartialRestoreIsNamedAndNotPutBack") {
  Observations seen = WorldWith({.aside = MemberWith(12)}).SeenFrom(0);
  seen.copies.front().is_partial = true;
  const Cause cause = Diagnose(seen).first();
  CHECK(cause.Does(Action::kRestore));
  CHECK(cause.details.at(0) == "aside is only an unfinished restore");
}

TEST_CASE("AnEmptyClusterThatServesIsNotHealthyBesideItsOldData") {
  const Disk alone = {1, {}, 1};
  World world = {.size = 1, .machines = {{{.runs = true, .disk = alone, .aside = MemberWith(12)}}}};
  CHECK(AnswerIn(world).code == "better-copy");
  world.machines[0].disk.history = {6};
  CHECK(AnswerIn(world).summary == "etcd on m0 has lost data: it went back to an earlier state.");
  CHECK((!AnswerIn(world).question.empty() && TextOf(AnswerIn(world).if_yes).contains("mv")));
  Observations restored = world.SeenFrom(0);
  restored.data.summary.origin = etcd::LogOrigin::kRestore;
  restored.data.summary.entry_samples.clear();
  const Cause cause = Diagnose(restored).first();
  CHECK(cause.code == "healthy");
  CHECK(TextOf(cause.note).starts_with("aside is not in use. It holds 6 keys"));
}

TEST_CASE("NoCureOfAnObstacleLetsEtcdStartOnNothing") {
  const std::function<void(Observations&)> obstacles[] = {
      [](Observations& seen) { seen.access.closed_parent = {"closed", {{.command = "x"}}, true}; },
      [](Observations& seen) { seen.access.missing_wal = {"missing", {{.command = "x"}}, true}; },
      [](Observations& seen) { seen.access.unusable = "wrong owner"; },
      [](Observations& seen) { seen.access.free_bytes = 0; },
      [](Observations& seen) { seen.configuration.faults = {{"/etc/etcd.yaml", 3, "bad"}}; },
      [](Observations& seen) { seen.process.lock_holder = "process 7"; }};
  for (const auto& add_obstacle : obstacles) {
    Observations seen = World{.size = 1, .machines = {}}.SeenFrom(0);
    add_obstacle(seen);
    const Cause cause = Diagnose(seen).first();
    INFO(cause.summary);
    CHECK_FALSE(cause.Does(Action::kStart));
    CHECK((cause.code == "no-data" || cause.steps.front().action == Action::kStop));
  }
}

TEST_CASE("ApplyDoesNotPassOverABetterOrUnreadableCopy") {
  Observations seen = WorldWith({.disk = MemberWith(6), .aside = MemberWith(12)}).SeenFrom(0);
  seen.copies.front().is_other_member = true;
  CHECK(MayApply(seen, {}).error().code == "better-copy");
  CHECK(MayApply(seen, {.accepts_loss = true})->left_behind.at(0) ==
        "keeping the current data loses 6 keys. Keeping aside loses nothing");
  CHECK(MayApply(seen, {.restores_backup = true, .backup_revision = 3})->left_behind.size() == 1);
  seen.copies.front().data = etcd::UnreadableCopy("aside", "input/output error");
  CHECK(MayApply(seen, {}).error().code == "better-copy");
  seen.copies.front().data = CopyOfDisk(MemberWith(5), 1);
  CHECK(MayApply(seen, {})->left_behind.empty());
}

TEST_CASE("ACopyThatWasSetAsideNeedsConsentIfItsLossIsUnknown") {
  Observations seen = WorldWith({.disk = MemberWith(12), .aside = MemberWith(6)}).SeenFrom(0);
  CHECK(MayApply(seen, {}));
  // It has fewer writes, and nothing shows whether they are of the same history.
  etcd::Copy& aside = seen.copies.front().data;
  aside.keys = nullptr;
  aside.samples.clear();
  aside.terms.clear();
  aside.cluster_id = 2;
  const etcd::Parting parting = etcd::FindParting(aside, seen.data.summary);
  REQUIRE(etcd::JudgeLoss(parting).certainty == etcd::Certainty::kUnknown);
  const auto permit = MayApply(seen, {});
  CHECK((!permit && permit.error().code == "better-copy"));
  CHECK(MayApply(seen, {.accepts_loss = true}).value().left_behind.size() == 1);
}

TEST_CASE("AnIntactCopyOnThisMachineIsTheBaseForACorruptDatabase") {
  Disk corrupt = MemberWith(12);
  corrupt.is_corrupt = true;
  Observations seen = WorldWith({.disk = corrupt, .aside = MemberWith(6)}).SeenFrom(0);
  seen.data.summary.repair_loss = 2;
  seen.data.repair.loss = "up to 2 writes";
  seen.copies.front().path = "/old";
  CHECK(TextOf(Diagnose(seen).first().steps) == "etcd-rescue apply /data --from /old/snap/db");
}

TEST_CASE("UndoComesBeforeTheStartIfARemovedMemberHasNewerWrites") {
  const Machine newer = {.runs = true, .disk = MemberWith(12)};
  for (const World& world :
       {WorldWith(JustRescued(), newer), WorldWith(JustRescued(), newer, newer)}) {
    const Cause cause = AnswerIn(world);
    CHECK(cause.code == "removed-member-returned");
    CHECK(cause.Does(Action::kUndo));
  }
  CHECK(AnswerIn(WorldWith(JustRescued(), newer, newer)).evidence ==
        "keeping this disk loses 6 keys. Keeping m1 loses nothing");
  // A member without a leader does not show its keys.
  CHECK(AnswerIn(WorldWith(JustRescued(), newer)).evidence ==
        "this disk has 6 writes, and m1 has 12 writes");
  CHECK(AnswerIn(WorldWith(JustRescued(), {.disk = MemberWith(12)})).Does(Action::kCompare));
  CHECK(AnswerIn(WorldWith(JustRescued(), {.runs = true, .disk = MemberWith(3)}))
            .Does(Action::kStart));
  CHECK(AnswerIn(WorldWith(JustRescued())).Does(Action::kStart));
}

TEST_CASE("ARestoreIsStartedUnlessTheOldClusterHasALeader") {
  Machine restored = JustRescued();
  restored.disk.cluster_id = 3;
  restored.disk.is_restore = true;
  restored.aside = MemberWith(12);
  const Machine stopped = {.disk = MemberWith(12)};
  const Machine running = {.runs = true, .disk = MemberWith(12)};
  const Cause cause = AnswerIn(WorldWith(restored, stopped, stopped));
  CHECK(TextOf(cause.steps) == "start");
  CHECK(TextOf(cause.note).starts_with("aside is not in use"));
  CHECK(AnswerIn(WorldWith(restored, running, running)).Does(Action::kCompare));
}

TEST_CASE("AMemberIsStartedOnlyIfItIsKnownToLag") {
  const Machine running = {.runs = true, .disk = MemberWith(12)};
  for (World world : {WorldWith({.disk = MemberWith(6)}, running, running),
                      WorldWith({.disk = MemberWith(6)}, running)}) {
    CHECK((TextOf(AnswerIn(world).steps) == "start" && AnswerIn(world).question.empty()));
    world.has_hashes = false;
    CHECK((AnswerIn(world).Does(Action::kCompare) && !AnswerIn(world).Does(Action::kStart)));
  }
}

TEST_CASE("ARestoredMemberIsNotSentToAnEmptyCluster") {
  const Disk restored = {.cluster_id = 3, .history = {6}, .members = 1, .rescue = Rescue{6}};
  const Machine empty = {.runs = true, .disk = MemberWith(0)};
  const Cause cause = AnswerIn(WorldWith({.runs = true, .disk = restored}, empty, empty));
  CHECK((cause.Does(Action::kCompare) && !cause.Does(Action::kRejoin)));
  CHECK(cause.details.at(0) == "keeping this disk loses nothing. Keeping m1 loses 6 keys");
}

TEST_CASE("ABackupDoesNotGiveWayToAnEmptyClusterWithoutBothNumbers") {
  const auto refusal = [](std::uint64_t writes, std::uint64_t backup_revision) {
    const Machine serving = {.runs = true, .disk = MemberWith(writes)};
    return MayApply(WorldWith({}, serving, serving).SeenFrom(0),
                    {.restores_backup = true, .backup_revision = backup_revision})
        .error();
  };
  CHECK(refusal(2, 11).message.ends_with("that cluster has 2 writes, and the backup has 10"));
  CHECK(TextOf(refusal(2, 11).steps)
            .starts_with("do you want the backup instead, which loses up to 2 writes"));
  CHECK(TextOf(refusal(0, 0).steps).starts_with("stop etcd on m1 and m2"));
  CHECK(refusal(12, 11).steps.empty());

  const Machine empty = {.runs = true, .disk = MemberWith(0)};
  CHECK(TextOf(AnswerIn(WorldWith({}, empty, empty)).note).contains("empty too"));
}

TEST_CASE("AMemberWhoseNextStartForcesANewClusterIsNotHealthy") {
  const Machine serving = {.runs = true, .disk = MemberWith(12)};
  Observations seen = WorldWith(serving, serving, serving).SeenFrom(0);
  seen.configuration.remove_force_flag = {{"remove the flag"}};
  CHECK(Diagnose(seen).first().code == "force-flag-left");
  seen = WorldWith({.disk = MemberWith(12)}, serving, serving).SeenFrom(0);
  seen.configuration.remove_force_flag = {{"remove the flag"}};
  CHECK(TextOf(Diagnose(seen).first().steps) == "remove the flag");
}

}  // namespace
}  // namespace rescue::causes::model
