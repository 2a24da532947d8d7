// What people are told to type next, for survivors with something special about them.
#include "rescue/repair/report/answer.h"

#include <catch2/catch_test_macros.hpp>
#include <catch2/matchers/catch_matchers_string.hpp>

#include "rescue/advice/node/node_testing.h"
#include "rescue/etcd/plan/plan_testing.h"
#include "rescue/repair/report/next_steps.h"
#include "rescue/repair/report/outcome_testing.h"

namespace rescue::report {
namespace {

using Catch::Matchers::ContainsSubstring;

raftlog::Member MemberAt(std::uint64_t id, std::string name, std::string url) {
  raftlog::Member member;
  member.id = id;
  member.name = std::move(name);
  member.peer_urls = {std::move(url)};
  return member;
}

// An apply that has removed two others.
Outcome Applied() {
  Outcome outcome;
  outcome.plan.emplace(etcd::LosslessPlan());
  outcome.plan->cluster.survivor = MemberAt(1, "m1", "http://10.0.0.1:2380");
  outcome.plan->cluster.removed = {MemberAt(2, "m2", "http://10.0.0.2:2380"),
                                   MemberAt(3, "m3", "http://10.0.0.3:2380")};
  outcome.plan->database.revision_before = outcome.plan->database.revision_after = 81;
  outcome.applied.emplace();
  testing::EditFindings(outcome).backend.emplace().cluster_version = "3.6.0";
  return outcome;
}

std::string StepsText(const Outcome& outcome) {
  return fmt::format("{}", fmt::join(NextSteps(outcome) | std::views::transform(TextOf), "\n"));
}

std::string Said(const Outcome& outcome) {
  return fmt::format("{}", fmt::join(ToText(Answer(Command::kApply, outcome)), "\n"));
}

TEST_CASE("ADatabaseAtItsQuotaNeedsSpaceBeforeAMemberRejoinsEvenWithoutAnAlarm") {
  Outcome outcome = Applied();
  outcome.node.emplace().layout.etcd.emplace().quota_backend_bytes = "1048576";
  auto& meta = testing::EditFindings(outcome).backend->meta;
  meta.page_size = 4096;
  meta.high_water_mark = 255;
  CHECK_THAT(StepsText(outcome), !ContainsSubstring("defrag"));
  meta.high_water_mark = 256;
  const std::string steps = StepsText(outcome);
  CHECK(steps.find("etcdctl defrag") < steps.find("etcd-rescue rejoin"));
}

TEST_CASE("ADatabaseThatWasFullNeedsSpaceWhetherItsAlarmIsClearedOrNot") {
  Outcome outcome = Applied();
  CHECK(StepsText(outcome).find("defrag") == std::string::npos);
  testing::EditFindings(outcome).backend->alarms = {{1, etcd::AlarmType::kNoSpace}};
  const std::string steps = StepsText(outcome);
  const std::size_t compact = steps.find("here:  etcdctl compact --physical 81 ");
  const std::size_t defrag = steps.find("here:  etcdctl defrag ");
  const std::size_t disarm = steps.find("here:  etcdctl alarm disarm\n");
  CHECK(compact < defrag);
  CHECK(defrag < disarm);
  CHECK(disarm < steps.find("--quota-backend-bytes="));
  CHECK_THAT(Said(outcome), ContainsSubstring("WARNING   the database is full"));
  // On a node whose etcdctl is in the pod, each command is whole.
  outcome.host = node::testing::UsualNode("kubeadm");
  CHECK_THAT(StepsText(outcome), ContainsSubstring("here:  crictl exec ") &&
                                     ContainsSubstring("server.key compact --physical 81 ") &&
                                     !ContainsSubstring("etcdctl()"));
}

TEST_CASE("WhatNobodyStartsAgainIsStartedWithItsCommand") {
  Outcome outcome = Applied();
  outcome.disk.emplace();
  outcome.supervision.starts_at_boot = Fact::Yes();
  CHECK(StepsText(outcome).starts_with(
      "start the node with the rescued disk or copy: etcd starts automatically"));
  outcome.host = node::testing::UsualNode("container");
  outcome.supervision.starts_at_boot = Fact::Unknown();
  CHECK(
      StepsText(outcome).starts_with("start the node with the rescued disk, then start etcd on it "
                                     "if it is not running: docker start "));
  outcome.supervision.starts_at_boot = Fact::No();

  CHECK(StepsText(outcome).starts_with(
      "start the node with the rescued disk, then start etcd on it: docker start "));
}

TEST_CASE("AMemberThatWasNeverStartedIsNamedByItsUrl") {
  Outcome outcome = Applied();
  outcome.plan->cluster.removed.back().name.clear();
  const std::string steps = StepsText(outcome);
  CHECK_THAT(steps, ContainsSubstring("never start m2 again with the old data\n"));
  CHECK_THAT(steps, ContainsSubstring("bring m2 and http://10.0.0.3:2380 back"));
  CHECK_THAT(steps, ContainsSubstring("rejoin DIR --peer-url=http://10.0.0.3:2380"));
}

TEST_CASE("ASecondRescueBringsBackWhomTheFirstOneRemoved") {
  Outcome outcome = Applied();
  outcome.missing_before =
      std::exchange(outcome.plan->cluster.removed, {MemberAt(9, "", "http://10.0.0.22:2380")});
  const std::string steps = StepsText(outcome);
  CHECK_THAT(steps, ContainsSubstring("bring m2 and m3 back"));
  CHECK(!steps.contains("10.0.0.22"));
}

TEST_CASE("OnlyWhoseBackupItIsNobodyMayKnow") {
  Outcome outcome = Applied();
  outcome.plan->cluster.removed.clear();
  outcome.plan->strategy = etcd::Strategy::kRestore;
  CHECK(StepsText(outcome).find("rejoin") == std::string::npos);
  outcome.backup.emplace();
  CHECK_THAT(StepsText(outcome), ContainsSubstring("bring the other members back"));
}

TEST_CASE("AnEtcdThatWouldRefuseTheDataIsNotStartedNext") {
  Outcome outcome = Applied();
  outcome.server_version = "3.6.4";
  CHECK(StepsText(outcome).starts_with("start etcd"));
  outcome.server_version = "3.5.16";
  CHECK(StepsText(outcome).starts_with(
      "configure the node to run etcd 3.6: the node is set to run 3.5.16"));
  testing::EditFindings(outcome).backend->downgrade = "3.5.0";
  CHECK(StepsText(outcome).starts_with("start etcd"));
  CHECK_THAT(StepsText(outcome),
             ContainsSubstring("\nwait 10 seconds for etcd to finish the downgrade"));
}

// A restored backup has no version where 3.5 looks for it; 3.6 looks into the backend.
TEST_CASE("OfABackupTheSameIsSaidAsOfASurvivor") {
  Outcome outcome = Applied();
  outcome.backup.emplace();
  outcome.restored.emplace().backend.emplace().cluster_version = "3.7.0";
  outcome.server_version = "3.5.16";
  CHECK(StepsText(outcome).starts_with("start etcd"));
  outcome.server_version = "3.6.4";
  CHECK(StepsText(outcome).starts_with(
      "configure the node to run etcd 3.7: the node is set to run 3.6.4"));
  CHECK(StepsText(outcome).find("free space") == std::string::npos);
  outcome.restored->backend->alarms.push_back({1, etcd::AlarmType::kNoSpace});
  CHECK_THAT(StepsText(outcome),
             ContainsSubstring("free space in the database, so that etcd accepts writes"));
}

TEST_CASE("ANewMachineGetsTheStepsOfTheNodeThatTheBackupComesFrom") {
  const auto first_step = [](std::string_view kind, const char* origin) {
    Outcome outcome = Applied();
    outcome.plan->cluster.removed.clear();
    outcome.plan->cluster.former_id = 0;
    outcome.backup.emplace();
    outcome.new_machine = true;
    outcome.host = node::testing::UsualNode(kind);
    outcome.may_lack_certificates = node::BootstrapsFromData(*outcome.host.kind);
    if (origin != nullptr) outcome.origin = &node::KindOf(origin);
    return TextOf(NextSteps(outcome).front());
  };
  CHECK(first_step("kubeadm", "kubeadm").starts_with("make this machine a node"));
  CHECK(first_step("k3s", "k3s")
            .contains("k3s server --cluster-reset --cluster-reset-restore-path=/"));
  CHECK(first_step("rke2", nullptr)
            .contains("rke2 server --cluster-reset --cluster-reset-restore-path=/"));
  CHECK(first_step("kubeadm", "rke2") ==
        "the backup comes from rke2, which keeps its data in /var/lib/rancher/rke2/server/db/etcd: "
        "install that distribution, and restore to that directory");
  CHECK(first_step("kubeadm", nullptr)
            .starts_with("the distribution that created the backup is unknown; for kubeadm: "));
}

TEST_CASE("K0sGetsTheArchivesCertificatesBeforeItsFirstStart") {
  Outcome outcome = Applied();
  outcome.plan->cluster.former_id = 0;
  outcome.backup.emplace();
  outcome.host = node::NodeOfKind(node::KindOf("k0s"));
  outcome.may_lack_certificates = true;
  outcome.archive = "/old backups/k0s.tar.gz";
  const std::string steps = TextOf(NextSteps(outcome).front());
  CHECK_THAT(steps, ContainsSubstring("tar -xzf '/old backups/k0s.tar.gz' -C /var/lib/k0s pki\n"));
  CHECK(steps.ends_with("\nhere:  systemctl start k0scontroller"));
}

TEST_CASE("TheStepsAfterARescueSayOnceIfTheyWereNeverRun") {
  for (const node::NodeKind& kind : node::NodeKinds()) {
    Outcome outcome = Applied();
    outcome.host = node::testing::UsualNode(kind.name);
    const std::string steps = StepsText(outcome);
    INFO(kind.name << ":\n" << steps);
    CHECK(steps.contains("have not been run") != node::WasRunWithRealProgram(kind));
    CHECK(steps.find("have not been run") == steps.rfind("have not been run"));
  }
}

TEST_CASE("ANewContainerAfterARescueGetsTheDataFirst") {
  Outcome outcome = Applied();
  outcome.host = node::testing::UsualNode("container");
  outcome.host.in_layer = {{"/data", "/layer/data", "/volume"}};
  etcd::CompactionSummary& compaction = outcome.plan->database.compaction.emplace();
  compaction.size_after = compaction.quota = kGiB;
  const std::string steps = StepsText(outcome);
  CHECK(steps.find("cp -aT /layer/data /volume") < steps.find("--quota-backend-bytes"));
}

TEST_CASE("WhatFormerMembersMayHaveAcknowledgedIsSaid") {
  Outcome outcome = Applied();
  CHECK(Said(outcome).find("acknowledged") == std::string::npos);
  outcome.running = "process 812 (etcd)";
  outcome.ended_at = 1'766'000'000;
  outcome.started_at = outcome.ended_at + 4;
  outcome.leads = true;
  CHECK_THAT(Said(outcome),
             ContainsSubstring("note      etcd was down on this node between 19:33:20 and "));
  outcome.plan->cluster.removed.pop_back();  // one of two is no majority
  CHECK(Said(outcome).find("acknowledged") == std::string::npos);
}

TEST_CASE("WhoWantsToUndoLaterIsToldHowEtcdIsStopped") {
  Outcome outcome = Applied();
  outcome.applied.reset();
  outcome.plan->edits.emplace_back();
  outcome.running = "process 812 (etcd)";
  const auto said = [&] {
    return fmt::format("{}", fmt::join(ToText(Answer(Command::kPlan, outcome)), "\n"));
  };
  CHECK_THAT(said(), ContainsSubstring("apply kills it with SIGKILL"));
  CHECK_THAT(said(), ContainsSubstring("to keep undo possible, stop it first"));
  outcome.host = node::testing::UsualNode("kubeadm");
  CHECK_THAT(
      said(),
      ContainsSubstring(
          "to keep undo possible, stop it first: mv /etc/kubernetes/manifests/etcd.yaml /root/"));
  outcome.plan->strategy = etcd::Strategy::kRestore;
  CHECK_THAT(said(), ContainsSubstring("stop it first, because it would not notice the new"));
}

TEST_CASE("WhoSitsAtAnotherMachineIsToldTheNodesNames") {
  Outcome outcome = Applied();
  outcome.disk.emplace();
  CHECK_THAT(StepsText(outcome), ContainsSubstring("\non m2: etcd-rescue rejoin "));
  outcome.host = node::testing::UsualNode("k0s");
  CHECK_THAT(StepsText(outcome), ContainsSubstring("\non m1: k0s token create ") &&
                                     ContainsSubstring("\non m2: k0s stop"));
  CHECK(!StepsText(outcome).contains("here"));
}

TEST_CASE("WhatADiskNeedsNextIsOnTheDiskToo") {
  Outcome outcome = Applied();
  outcome.disk.emplace();
  outcome.closed.emplace();
  outcome.applied->journal_name = "0001.journal";
  outcome.journal_path = "var/lib/etcd.etcd-rescue on the volume";
  CHECK_THAT(
      Said(outcome),
      ContainsSubstring("report    0001.report.txt in var/lib/etcd.etcd-rescue on the volume"));
}

TEST_CASE("WhatABackupNeedsIsSaidBeforeTheNextSteps") {
  Outcome outcome = Applied();
  outcome.built.emplace().notes = {"Secrets in it are encrypted at rest"};
  CHECK_THAT(Said(outcome), ContainsSubstring("warning   Secrets in it are encrypted at rest"));
}

TEST_CASE("MembersThatWereNotCheckedComeFirstInAPlan") {
  Outcome outcome = Applied();
  outcome.applied.reset();
  outcome.plan->edits.emplace_back(edit::Remove{"file"});
  outcome.members = {
      .warning = "m2 was not checked", .were_all_asked = false, .question = "is m2 switched off?"};
  outcome.plan->warnings = {"another warning",
                            {outcome.members.warning, etcd::Warning::Subject::kOtherMembers}};
  const auto lines = Answer(Command::kPlan, outcome);
  CHECK(lines.at(1).text == outcome.members.warning);
  CHECK(std::ranges::count(lines, "warning", &AnswerLine::label) == 2);
  CHECK(lines.back().label == "question");
}

TEST_CASE("TheNextLineIsTheFirstWayOfTheRanking") {
  using enum etcd::WayOut::Kind;
  Outcome outcome = Applied();
  outcome.applied.reset();
  outcome.plan->edits.emplace_back(edit::Remove{"file"});
  outcome.plan->facts.loss.writes = 40;
  NextCommands next;
  next.apply = "apply --from";
  next.repair = "plan";
  const auto next_line = [&](etcd::WayOut::Kind first, bool is_best) -> std::string {
    outcome.ways_out = {{first, "", outcome.plan->facts},
                        {first == kRestore ? kRepair : kRestore, "", outcome.plan->facts}};
    outcome.ways_out.front().is_best = is_best;
    const auto lines = Answer(Command::kPlan, outcome, next);
    CHECK(compat::Contains(lines, Prose(next.apply), &AnswerLine::text));
    const auto line = std::ranges::find(lines, "next", &AnswerLine::label);
    return line == lines.end() ? "" : line->text.text();
  };
  for (const bool is_best : {true, false}) {
    CHECK(next_line(kRestore, is_best) == "apply --from");
    CHECK(next_line(kMerge, is_best) == "apply --from --merge");
    CHECK(next_line(kRepair, is_best) == "plan");
  }
}

TEST_CASE("ACommandThatAcceptsALossIsNeverNext") {
  Outcome outcome = Applied();
  outcome.applied.reset();
  outcome.plan->edits.emplace_back(edit::Remove{"file"});
  NextCommands next;
  next.apply = "etcd-rescue apply /data";
  CHECK(Answer(Command::kPlan, outcome, next).back().label == "next");
  outcome.options.accept_loss = true;
  CHECK(Answer(Command::kPlan, outcome, next).back().label == "override");
}

}  // namespace
}  // namespace rescue::report
