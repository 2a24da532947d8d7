// The decisions that tests/suites/symptoms cannot set up cheaply: combinations of causes and of members.
#include "rescue/advice/causes/diagnosis.h"

#include <unistd.h>

#include <catch2/catch_test_macros.hpp>

#include "rescue/advice/causes/may_apply.h"
#include "rescue/advice/causes/table.h"

namespace rescue::causes {
namespace {

constexpr std::uint64_t kCluster = 0xc1;

raftlog::Member Numbered(std::size_t number) {
  return {0xa0 + number,
          fmt::format("m{}", number),
          {fmt::format("http://10.0.0.{}:2380", number)},
          {},
          false};
}

// m1 is stopped, with intact data; the others are as given.
Observations Stopped(std::initializer_list<Reach> others) {
  Observations seen;
  seen.self.member = Numbered(1);
  seen.data.state = DataState::kPresent;
  seen.data.cluster_id = kCluster;
  seen.data.has_current_members = true;
  seen.commands.target = "/data";
  seen.commands.start = {{"start etcd"}};
  seen.commands.stop = {{.command = "stop", .action = Action::kStop}};
  seen.commands.renew = {{.command = "renew"}};
  seen.commands.rejoin = {{.command = "etcd-rescue rejoin /data", .action = Action::kRejoin}};
  for (const Reach reach : others) {
    seen.others.push_back({Numbered(seen.others.size() + 2), reach});
    if (reach >= Reach::kNoLeader) seen.others.back().cluster_id = kCluster;
  }
  std::vector<raftlog::Member> list = {seen.self.member};
  for (const MemberState& other : seen.others) list.push_back(other.member);
  for (MemberState& other : seen.others) {
    if (other.reach >= Reach::kNoLeader) other.members = list;
  }
  return seen;
}

Observations Running(Reach own, std::initializer_list<Reach> others) {
  Observations seen = Stopped(others);
  seen.process.is_running = true;
  seen.self.reach = own;
  if (own == Reach::kHasLeader) seen.self.reads = Fact::Yes();
  return seen;
}

constexpr Reach kAllReaches[] = {Reach::kNotProbed, Reach::kUnresolved, Reach::kUnreachable,
                                 Reach::kDown,      Reach::kNoAnswer,   Reach::kAlive,
                                 Reach::kNoLeader,  Reach::kHasLeader};

// Calls `check` for a cluster of three in every state of its members, with each kind of trouble.
void ForEveryState(const std::function<void(const Observations&)>& check) {
  const std::function<void(Observations&)> troubles[] = {
      [](Observations&) {},
      [](Observations& seen) { seen.data.corruption.database = "page 4"; },
      [](Observations& seen) { seen.data.corruption.wal = "record 4"; },
      [](Observations& seen) { seen.data.state = DataState::kEmpty; },
      [](Observations& seen) { seen.data.is_removed = true; },
      [](Observations& seen) { seen.data.alarms.no_space = true; },
      [](Observations& seen) { seen.data.alarms.corrupt = {Numbered(1).id}; },
      [](Observations& seen) { seen.data.cluster_id = kCluster + 1; },
      [](Observations& seen) { seen.configuration.new_peer_urls = {"http://10.0.0.9:2380"}; },
      [](Observations& seen) { seen.others.back().member.name.clear(); }};
  for (const auto& add_trouble : troubles) {
    for (const Reach second : kAllReaches) {
      for (const Reach third : kAllReaches) {
        std::vector<Observations> states = {Stopped({second, third})};
        for (const Reach own : kAllReaches) states.push_back(Running(own, {second, third}));
        for (Observations& seen : states) {
          seen.commands.free_quota = {{"free space"}};
          add_trouble(seen);
          check(seen);
        }
      }
    }
  }
}

TEST_CASE("NoCauseAdvisesApplyWhileAnotherMemberHasALeader") {
  ForEveryState([](const Observations& seen) {
    if (!compat::Contains(seen.others, Reach::kHasLeader, &MemberState::reach)) return;
    const Cause cause = Diagnose(seen).first();
    if (cause.cure == Cure::kApply || cause.Does(Action::kApply))
      FAIL(cause.code << ": " << cause.summary);
  });
}

TEST_CASE("EveryStateHasAnAnswerAndOnlyAProvenLeaderIsHealthy") {
  ForEveryState([](const Observations& seen) {
    const Diagnosis diagnosis = Diagnose(seen);
    const Cause& cause = diagnosis.first();
    if (cause.summary.empty() || cause.steps.empty()) FAIL(cause.code << " is incomplete");
    if (diagnosis.is_healthy() && seen.self.reach != Reach::kHasLeader) FAIL("it has no leader");
  });
}

TEST_CASE("ApplyIsNamedOnlyIfItsPreconditionsAllowIt") {
  ForEveryState([](const Observations& seen) {
    const Cause cause = Diagnose(seen).first();
    if (!cause.Does(Action::kApply) && !cause.Does(Action::kRestore)) return;
    const auto permit = MayApply(seen, {.restores_backup = cause.Does(Action::kRestore),
                                        .compacts = seen.data.alarms.no_space});
    if (!permit) FAIL(cause.code << ": " << permit.error().message);
  });
}

TEST_CASE("WhileDnsIsDownApplyIsNotNamedEvenAsAnAlternative") {
  ForEveryState([](Observations seen) {
    if (!compat::Contains(seen.others, Reach::kUnresolved, &MemberState::reach)) return;
    // A member that has never started has no data to protect.
    if (seen.others.back().member.name.empty()) return;
    seen.is_dns_down = true;
    const Cause cause = Diagnose(seen).first();
    for (const Steps& steps : {cause.steps, cause.if_yes, cause.note}) {
      if (TextOf(steps).contains("etcd-rescue apply")) FAIL(cause.code << ": " << TextOf(steps));
    }
  });
  Observations seen = Running(Reach::kNoLeader, {Reach::kUnresolved, Reach::kUnresolved});
  CHECK(Diagnose(seen).first().if_yes.back().action == Action::kApply);
  seen.is_dns_down = true;
  CHECK(TextOf(Diagnose(seen).first().steps).starts_with("repair DNS"));
  CHECK(MayApply(seen, {}).value().warning.starts_with("m2 and m3 were not checked"));
}

TEST_CASE("AScriptIsRefusedWhileTheDnsServerFails") {
  Observations seen = Running(Reach::kNoLeader, {Reach::kUnresolved, Reach::kUnresolved});
  ApplyIntent intent;
  intent.writes = intent.is_unattended = true;
  CHECK(MayApply(seen, intent));  // The names do not exist.
  seen.is_dns_down = true;
  CHECK(MayApply(seen, intent).error().code == "dns-failure");
  intent.accepted = {"dns-failure"};
  CHECK(MayApply(seen, intent));
}

TEST_CASE("AMemberThatCouldNotHashItsDatabaseIsNamed") {
  Observations seen = Running(Reach::kHasLeader, {Reach::kHasLeader, Reach::kHasLeader});
  seen.others.back().fault = "has a corrupt database";
  const Diagnosis diagnosis = Diagnose(seen);
  CHECK(!diagnosis.is_healthy());
  CHECK(diagnosis.first().summary == "etcd on m3 has a corrupt database.");
}

TEST_CASE("ADistributionReplacesNoMemberWhileTheLeadersDataIsDisputed") {
  const auto next = [](std::initializer_list<std::uint32_t> hashes) {
    constexpr Reach kServes = Reach::kHasLeader;
    Observations seen = hashes.size() == 2 ? Stopped({kServes, kServes})
                                           : Stopped({kServes, kServes, kServes, kServes});
    seen.data.corruption.database = "page 4";
    seen.commands.rejoin = {{.sentence = "reset this node", .action = Action::kReplaceMember}};
    seen.others.front().is_leader = true;
    auto other = seen.others.begin();
    for (const std::uint32_t hash : hashes) (other++)->hash = {.revision = 9, .hash = hash};
    return Diagnose(seen).first().steps.back().action;
  };
  CHECK(next({1, 1}) == Action::kReplaceMember);
  CHECK(next({1, 2}) == Action::kCompare);
  CHECK(next({1, 1, 1, 2}) == Action::kReplaceMember);
  CHECK(next({2, 1, 1, 1}) == Action::kCompare);
}

TEST_CASE("TheCureForCorruptionDependsOnTheOtherMembers") {
  const auto cure = [](std::initializer_list<Reach> others) {
    Observations seen = Stopped(others);
    seen.data.corruption.database = "page 4";
    seen.data.repair = {.is_possible = Fact::Yes(),
                        .options = {{"--strategy", "rebuild"}},
                        .consents = {{"--accept-loss"}},
                        .loss = "up to 3 writes"};
    return Diagnose(seen);
  };
  const auto next = [&](std::initializer_list<Reach> others) {
    return TextOf(cure(others).first().steps);
  };
  CHECK(next({}) == "etcd-rescue apply /data --strategy rebuild");
  CHECK(cure({}).data.ends_with("a repair would lose up to 3 writes"));
  CHECK(next({Reach::kHasLeader, Reach::kHasLeader}) == "etcd-rescue rejoin /data");
  CHECK(next({Reach::kDown, Reach::kUnreachable}) ==
        "on m2: etcd-rescue diagnose --json > m2.json\n"
        "here:  etcd-rescue diagnose /data --json > m1.json\n"
        "copy the files to this machine, then compare them:\n"
        "here:  etcd-rescue compare m2.json m1.json");
  CHECK(next({Reach::kNoAnswer, Reach::kDown}) == "on m2: etcd-rescue diagnose");
  CHECK(next({Reach::kUnresolved, Reach::kUnreachable}) == "on m2: etcd-rescue diagnose");
  CHECK(cure({Reach::kUnreachable, Reach::kUnreachable}).first().question ==
        "are m2 and m3 switched off, or lost for good?");
}

TEST_CASE("AQuotedLogMessageEndsWithTheWholeAddress") {
  CHECK(Match("valid for ..., not ...", "x509: valid for a, not 10.0.0.2. Retrying") ==
        "valid for a, not 10.0.0.2");
}

TEST_CASE("AnUpgradeRiskLeavesAWorkingClusterHealthy") {
  Observations seen = Running(Reach::kHasLeader, {Reach::kHasLeader, Reach::kHasLeader});
  seen.data.version = seen.configuration.version = 3005;
  seen.data.upgrade.revived = {Numbered(7)};
  const Diagnosis diagnosis = Diagnose(seen);
  CHECK(diagnosis.is_healthy());
  CHECK(diagnosis.causes.back().is_upgrade_risk());
  seen.configuration.version = 3006;
  CHECK_FALSE(Diagnose(seen).is_healthy());
}

TEST_CASE("AHealthyMemberHasWorkLeftUntilTheRemovedMembersAreBack") {
  Observations seen = Running(Reach::kHasLeader, {Reach::kHasLeader, Reach::kHasLeader});
  seen.data.peers_before_rescue = 4;
  const Diagnosis diagnosis = Diagnose(seen);
  CHECK(diagnosis.is_healthy());
  CHECK(diagnosis.causes.front().steps.at(0).sentence ==
        "since the rescue, the cluster has only 3 of 5 members; add the rest");
  seen.data.peers_before_rescue = 2;
  CHECK(Diagnose(seen).causes.front().steps.at(0).action == Action::kNothing);
}

TEST_CASE("ARestartLoopAndAnAlarmAreBothNamed") {
  Observations seen = Stopped({});
  seen.data.alarms.no_space = true;
  seen.log.keeps_restarting = seen.log.was_signalled = true;
  seen.log.supervisor_command = "journalctl -u kubelet";
  const std::vector<Cause> causes = Diagnose(seen).causes;
  CHECK(compat::Contains(causes, "quota-exceeded", &Cause::code));
  const auto loop = std::ranges::find(causes, "crash-loop", &Cause::code);
  REQUIRE(loop != causes.end());
  CHECK(loop->evidence.contains("SIGTERM"));
  CHECK(TextOf(loop->steps).contains("journalctl -u kubelet"));
}

TEST_CASE("ASearchThatHasStoppedDoesNotProveThatAMachineIsEmpty") {
  Observations seen;
  seen.data.state = DataState::kEmpty;
  seen.search = {.has_found_nothing = true, .addresses = {"10.0.0.3"}};
  CHECK(Diagnose(seen).first().code == "no-data");
  CHECK(Diagnose(seen).report.value().addresses == seen.search.addresses);
  CHECK_FALSE(Diagnose(seen).report.value().is_unreadable);
  seen.search.stopped_at = {"/var/lib/mail"};
  CHECK(Diagnose(seen).report.value().is_unreadable);
  CHECK(Diagnose(seen).first().details.at(0).ends_with("stopped in /var/lib/mail"));
}

TEST_CASE("AMemberWithANewAddressIsNotStartedToRestoreQuorum") {
  Observations seen = Stopped({Reach::kUnreachable, Reach::kUnreachable});
  CHECK(Diagnose(seen).report.value().is_intact);
  seen.configuration.new_peer_urls = {"http://10.9.0.1:2380"};
  const MemberReport report = Diagnose(seen).report.value();
  CHECK_FALSE(report.is_intact);
  CHECK(report.member.peer_urls.front() == "http://10.9.0.1:2380");
}

TEST_CASE("ARefusalIsCuredBeforeApplyIsNamed") {
  Observations seen = Stopped({});
  seen.data.corruption.database = "page 4";
  seen.certificates = {{CertificateProblem::Kind::kExpired, true, "peer.crt has expired"}};
  CHECK(TextOf(Diagnose(seen).first().steps) == "renew the certificates:\nrenew");
  seen = Running(Reach::kHasLeader, {});
  seen.data.corruption.database = "page 4";
  CHECK(TextOf(Diagnose(seen).first().steps) == "stop\netcd-rescue apply /data");
}

TEST_CASE("ApplyRefusesBesideAClusterThatExpectsThisMember") {
  Observations seen = Stopped({Reach::kHasLeader, Reach::kHasLeader});
  for (MemberState& other : seen.others) other.cluster_id = kCluster + 1;
  CHECK(MayApply(seen, {}).error().code == "members-answer");
  CHECK(MayApply(seen, {.restores_backup = true}).error().code == "members-answer");
  CHECK(MayApply(seen, {.accepted = {"members-answer"}}));
  CHECK(!MayApply(seen, {.compacts = true, .accepted = {"members-answer"}}));
  for (MemberState& other : seen.others) other.members.erase(other.members.begin());
  CHECK(MayApply(seen, {}));
}

TEST_CASE("NoDataIsAtRiskOnlyIfTheClusterHasAllOfIt") {
  Observations seen = Stopped({Reach::kHasLeader, Reach::kHasLeader});
  seen.data.is_removed = true;
  seen.data.summary.revision = 50;
  const auto is_safe = [&] { return Diagnose(seen).cluster.contains("no data is at risk"); };
  CHECK(!is_safe());
  seen.self.hash = KeyHash{50, 0, 7};
  for (MemberState& other : seen.others) other.hash = seen.self.hash;
  CHECK(is_safe());
  seen.data.summary.unapplied_writes = 1;
  CHECK(!is_safe());
}

TEST_CASE("TheMemberThatIsOutvotedIsReplaced") {
  Observations seen = Running(Reach::kHasLeader, {Reach::kHasLeader, Reach::kHasLeader});
  const auto first = [&](std::uint32_t own, std::uint32_t second, std::uint32_t third) {
    seen.self.hash = KeyHash{50, 0, own};
    seen.others[0].hash = KeyHash{50, 0, second};
    seen.others[1].hash = KeyHash{50, 0, third};
    return Diagnose(seen).first();
  };
  CHECK(first(1, 1, 1).code == "healthy");
  CHECK(first(2, 1, 1).cure == Cure::kRejoin);
  CHECK(TextOf(first(1, 1, 2).steps) == "on m3: etcd-rescue diagnose");
  CHECK(first(1, 2, 3).Does(Action::kCompare));
  // A majority that serves older data than this disk has does not outvote it.
  seen.data.summary = etcd::CopyAtRevision("m1", 50, kCluster);
  for (MemberState& other : seen.others) other.revision = 10;
  CHECK(first(2, 1, 1).Does(Action::kCompare));
}

TEST_CASE("AMemberThatWasBootstrappedAgainIsRecognizedFromBothSides") {
  Observations old = Running(Reach::kHasLeader, {Reach::kHasLeader, Reach::kHasLeader});
  old.others[0].members = {Numbered(2)};
  CHECK(Diagnose(old).first().code == "cluster-split");
  CHECK(TextOf(Diagnose(old).first().steps) == "on m2: etcd-rescue diagnose");

  Observations emptied = Running(Reach::kHasLeader, {Reach::kHasLeader, Reach::kHasLeader});
  for (MemberState& other : emptied.others) other.member.id = 0;
  CHECK(Diagnose(emptied).first().code == "cluster-split");
  CHECK(Diagnose(emptied).first().cure == Cure::kRejoin);
}

TEST_CASE("ACloneIsNeverToldToStart") {
  Observations seen = Stopped({Reach::kHasLeader, Reach::kHasLeader});
  seen.configuration.name = "m1";
  seen.site.advertised_peer_urls = Numbered(1).peer_urls;
  seen.self.member = Numbered(3);
  CHECK(Diagnose(seen).first().code == "cloned-member");
  CHECK(Diagnose(seen).first().cure == Cure::kRejoin);
}

TEST_CASE("AMissingFileIsNotCalledCorrupt") {
  const auto summary = [](Corruption corruption) {
    Observations seen = Stopped({});
    seen.data.corruption = std::move(corruption);
    return Diagnose(seen).first().summary;
  };
  CHECK(summary({"page 4", "", "", false, false}).ends_with("its database is corrupt."));
  CHECK(summary({"no file", "", "", true, false}).ends_with("its database is missing."));
  CHECK(summary({"", "", "no file", true, false}).ends_with("its database is missing."));
  CHECK(summary({"", "no file", "", false, true}).ends_with("its WAL is missing."));
  CHECK(summary({.database = "", .wal = "entry 9", .behind_snapshot = "", .is_wal_older = true})
            .ends_with("cannot start safely: its WAL is older than its database."));
}

TEST_CASE("MembersThatWereNotProbedDoNotCountAsLost") {
  CHECK(Diagnose(Stopped({Reach::kNotProbed, Reach::kNotProbed})).first().code == "stopped");
  CHECK(Diagnose(Stopped({Reach::kNoLeader, Reach::kDown})).first().code == "stopped");
  CHECK(Diagnose(Stopped({Reach::kDown, Reach::kUnreachable})).first().code == "quorum-lost");
}

TEST_CASE("TwoSurvivorsOfFiveAreComparedBeforeOneIsRescued") {
  const Cause cause =
      Diagnose(Running(Reach::kNoLeader, {Reach::kNoLeader, Reach::kUnreachable,
                                          Reach::kUnreachable, Reach::kUnreachable}))
          .first();
  CHECK(cause.code == "quorum-lost");
  CHECK(cause.cure == Cure::kManual);
  CHECK(cause.Does(Action::kCompare));
}

TEST_CASE("HealthyNeedsAReadAndTheOtherMembersLists") {
  Observations seen = Running(Reach::kNoAnswer, {Reach::kHasLeader, Reach::kHasLeader});
  CHECK(Diagnose(seen).first().code == "no-answer");
  seen.process.commits = true;
  CHECK(Diagnose(seen).first().code == "undetermined");
  seen.self.reads = Fact::No();
  CHECK(Diagnose(seen).first().code == "no-answer");
  seen.self.reads = Fact::Yes();
  CHECK(Diagnose(seen).is_healthy());
  seen.self.members = seen.others[0].members;
  seen.others[0].members.push_back(Numbered(4));
  CHECK(Diagnose(seen).first().summary == "m1 and m2 have different member lists.");
  seen.others[0].members.clear();
  CHECK(Diagnose(seen).first().code == "undetermined");
}

TEST_CASE("AQuotaThatWasNotFoundIsNotStated") {
  Observations seen = Running(Reach::kHasLeader, {});
  seen.data.alarms.no_space = true;
  CHECK(Diagnose(seen).first().evidence.ends_with("the quota is unknown"));
}

TEST_CASE("AFullDatabaseIsNotHealthyBecauseItsAlarmWasDisarmed") {
  Observations seen = Running(Reach::kHasLeader, {});
  seen.data.size = 3 * kMiB;
  CHECK(Diagnose(seen).is_healthy());
  seen.configuration.quota = 2 * kMiB;
  CHECK(Diagnose(seen).first().code == "quota-exceeded");
}

TEST_CASE("MembersOfAnotherClusterStopApplyOnlyIfTheyCanElectALeader") {
  Observations seen = Stopped({Reach::kNoLeader, Reach::kNoLeader});
  for (MemberState& other : seen.others) other.cluster_id = kCluster + 1;
  CHECK(!MayApply(seen, {}));
  seen.others.back().cluster_id = kCluster + 2;
  CHECK(MayApply(seen, {}));
}

TEST_CASE("MembersThatOnlyTheConfigurationStillListsAreIgnored") {
  Observations seen = Running(Reach::kHasLeader, {Reach::kDown, Reach::kHasLeader});
  for (MemberState& other : seen.others) other.member.id = 0;
  seen.others.back().cluster_id = kCluster + 1;
  seen.others.back().members = {Numbered(3)};
  seen.others.back().members.front().name = "of-another-team";
  CHECK(Diagnose(seen).is_healthy());
  seen.others = {seen.others.back(), seen.others.back()};
  seen.others.front().member.peer_urls = Numbered(2).peer_urls;
  for (MemberState& other : seen.others) other.members = {Numbered(1), Numbered(2), Numbered(3)};
  CHECK(Diagnose(seen).first().code == "cluster-id-mismatch");
  CHECK(Diagnose(seen).first().cure == Cure::kRejoin);
}

TEST_CASE("AnExpiredServerCertificateDoesNotHideLostQuorum") {
  Observations seen = Stopped({Reach::kDown, Reach::kDown});
  seen.certificates = {{CertificateProblem::Kind::kExpired, false, "server.crt"}};
  CHECK(Diagnose(seen).first().code == "quorum-lost");
  seen.certificates.front().is_for_peers = true;
  CHECK(Diagnose(seen).first().code == "certificate-expired");
}

TEST_CASE("ExpiredCertificatesHaveNoOverrideWhileOtherMembersRun") {
  const auto refusal = [](Reach others) {
    Observations seen = Stopped({others, others});
    seen.certificates = {{CertificateProblem::Kind::kExpired, true, "peer.crt has expired"}};
    return MayApply(seen, {}).error();
  };
  CHECK(refusal(Reach::kAlive).message == "etcd is running on m2 and m3, but peer.crt has expired");
  CHECK(refusal(Reach::kAlive).retry.empty());
  CHECK(refusal(Reach::kUnreachable).message.starts_with("peer.crt has expired, so "));
  CHECK_FALSE(refusal(Reach::kUnreachable).retry.empty());
}

TEST_CASE("ARefusalDoesNotNameTheStage") {
  CHECK(MayApply(Stopped({Reach::kNoLeader, Reach::kDown}), {}).error().message ==
        "m2 is running and may have newer data");
}

TEST_CASE("RemovalIsOfferedOnlyForAMemberWhoseMachineDoesNotRespond") {
  const auto cause = [](Reach third) {
    return Diagnose(Running(Reach::kHasLeader, {Reach::kHasLeader, third})).first();
  };
  CHECK(cause(Reach::kDown).Does(Action::kDiagnose));
  CHECK(cause(Reach::kDown).note.empty());
  CHECK(TextOf(cause(Reach::kUnreachable).note).ends_with("member remove a3"));
}

TEST_CASE("AMessageIsACauseOnlyIfEtcdExitedOverIt") {
  Observations seen = Stopped({});
  seen.log.lines = {"open /data/member/x: read-only file system"};
  CHECK(Diagnose(seen).first().code == "stopped");
  seen.log.last_fatal = seen.log.lines.back();
  CHECK(Diagnose(seen).first().code == "data-unreadable");
  seen.log.lines.resize(1000, "a later line");
  CHECK(Diagnose(seen).first().code == "unknown");
}

TEST_CASE("AnInvalidConfigurationNeverLeadsToARestore") {
  Observations from_file = Stopped({});
  from_file.data = {};
  from_file.data.state = DataState::kEmpty;
  Observations from_log = from_file;
  REQUIRE(Diagnose(from_file).first().code == "no-data");
  from_file.configuration.faults = {{"/etc/etcd.yml", 4, "a closing quote is missing"}};
  from_log.configuration.settings_file = "/etc/etcd.yml";
  from_log.log.last_fatal = "failed to verify flags: --election-timeout is too long";
  for (const Observations& seen : {from_file, from_log}) {
    const Diagnosis diagnosis = Diagnose(seen);
    REQUIRE(diagnosis.causes.size() == 1);
    CHECK(diagnosis.first().code == "configuration-invalid");
    CHECK(TextOf(diagnosis.first().steps).contains("/etc/etcd.yml"));
    CHECK(diagnosis.report.value().apply.empty());
    CHECK(diagnosis.report.value().is_unreadable);
  }
  CHECK(Diagnose(from_file).first().evidence ==
        "line 4 of /etc/etcd.yml: a closing quote is missing");

  Observations running = Running(Reach::kHasLeader, {});
  running.configuration.faults = from_file.configuration.faults;
  CHECK(Diagnose(running).first().code == "configuration-invalid");
  CHECK(Diagnose(running).first().severity == Severity::kDegraded);
}

TEST_CASE("AnUnknownFlagMayHaveNamedTheDataDirectory") {
  Observations seen = Stopped({});
  seen.data = {};
  seen.data.state = DataState::kEmpty;
  seen.log.last_fatal = "flag provided but not defined: -datadir";
  seen.log.lines = {seen.log.last_fatal};
  CHECK(Diagnose(seen).first().code == "no-data");

  seen.configuration.has_default_directory = true;
  const Diagnosis diagnosis = Diagnose(seen);
  REQUIRE(diagnosis.causes.size() == 1);
  CHECK(diagnosis.first().code == "unknown-flag");
  CHECK(diagnosis.report.value().apply.empty());
}

TEST_CASE("AVariableThatConflictsWithAFlagIsNamed") {
  for (
      const char* const line :
      {R"({"msg":"conflicting environment variable is shadowed","environment-variable":"ETCD_DATA_DIR"})",
       R"(C | pkg/flags: conflicting environment variable "ETCD_DATA_DIR" is shadowed)"}) {
    Observations seen = Stopped({});
    seen.log.lines = {line};
    seen.log.last_fatal = "conflicting environment variable is shadowed";
    seen.configuration.file = "/etc/etcd.service";
    seen.configuration.places = {{"ETCD_DATA_DIR", "/etc/etcd.env"}};
    CHECK(TextOf(Diagnose(seen).first().steps)
              .contains("ETCD_DATA_DIR in /etc/etcd.env: remove --data-dir in /etc/etcd.service"));
  }
}

TEST_CASE("ARejectedSettingIsCorrectedInTheFileThatItComesFrom") {
  const auto next = [](const char* line, const char* settings_file = "") {
    Observations seen = Stopped({});
    seen.log.lines = {seen.log.last_fatal = line};
    seen.configuration.file = "/etc/other";
    seen.configuration.settings_file = settings_file;
    seen.configuration.places = {{"--quota-backend-bytes", "/etc/etcd.env"},
                                 {"--enable-v2", "/etc/systemd/system/etcd.service.d/v2.conf"},
                                 {"ExecStart", "/etc/start"}};
    return TextOf(Diagnose(seen).first().steps);
  };
  constexpr const char* kValue =
      R"(invalid value "8GB" for flag -quota-backend-bytes: parse error)";
  CHECK(next(kValue).contains("in /etc/etcd.env;"));
  CHECK(next(kValue, "/etc/etcd.yml").contains("in /etc/start;"));
  CHECK(next(R"(invalid value "8GB" for ETCD_QUOTA_BACKEND_BYTES: no)")
            .contains("in /etc/etcd.env;"));
  CHECK(next("flag provided but not defined: -enable-v2")
            .contains("etcd.service.d/v2.conf, and run `systemctl daemon-reload`"));
  CHECK(next("flag provided but not defined: -v2").contains("in /etc/other;"));
}

TEST_CASE("ALearnerIsNeverHealthyAndItsVotersNameIt") {
  Observations seen = Running(Reach::kHasLeader, {Reach::kHasLeader, Reach::kHasLeader});
  seen.commands.etcdctl = "etcdctl";
  seen.commands.etcdctl_of_others = "etcdctl --endpoints=other";
  SECTION("on a voter") {
    seen.others.back().member.is_learner = true;
    const Diagnosis diagnosis = Diagnose(seen);
    CHECK(diagnosis.is_healthy());
    CHECK(TextOf(diagnosis.first().steps).starts_with("the cluster has 2 voters"));
    CHECK(diagnosis.first().steps.back().command.text() == "etcdctl member promote a3");
    CHECK(diagnosis.cluster.ends_with("m3 is a learner"));
    seen.others.back().reach = Reach::kDown;
    CHECK(Diagnose(seen).first().summary == "etcd on m1 works, but the learner m3 is down.");
  }
  SECTION("on its own node") {
    seen.self.member.is_learner = true;
    for (MemberState& other : seen.others) other.members.front().is_learner = true;
    CHECK(Diagnose(seen).first().code == "learner");
    CHECK(Diagnose(seen).first().cure == Cure::kRejoin);
    seen.commands.rejoin = {{.sentence = "reset this node", .action = Action::kReplaceMember}};
    CHECK(TextOf(Diagnose(seen).first().steps).ends_with("--endpoints=other member promote a1"));
    seen.commands.has_etcdctl = false;
    CHECK(Diagnose(seen).first().Does(Action::kWait));
    CHECK_FALSE(Diagnose(seen).first().Does(Action::kReplaceMember));
  }
  SECTION("if it was promoted after its data had been read") {
    seen.self.members = seen.others.front().members;
    seen.self.member.is_learner = true;
    CHECK(Diagnose(seen).is_healthy());
  }
}

TEST_CASE("WhatKeepsEtcdFromStartingComesBeforeAnyReplacement") {
  using Change = std::function<void(Observations&)>;
  using Kind = CertificateProblem::Kind;
  const auto dies_of = [](const char* line) -> Change {
    return [line](Observations& seen) { seen.log.lines = {seen.log.last_fatal = line}; };
  };
  const auto has_certificate = [](Kind kind) -> Change {
    return [kind](Observations& seen) { seen.certificates = {{kind, true, "peer.crt"}}; };
  };
  const std::pair<std::string_view, Change> obstacles[] = {
      {"unknown-flag", dies_of("flag provided but not defined: -x")},
      {"configuration-invalid", dies_of("failed to verify flags")},
      {"address-in-use",
       [&](Observations& seen) {
         dies_of("bind: address already in use")(seen);
         seen.configuration.is_port_taken = true;
       }},
      {"wrong-version",
       [&](Observations& seen) {
         dies_of("incompatible with current running cluster")(seen);
         seen.data.version = 0;
         seen.configuration.version = 3004;
         for (MemberState& other : seen.others) other.cluster.version = 3005;
       }},
      {"certificate-missing", has_certificate(Kind::kMissing)},
      {"certificate-expired", has_certificate(Kind::kExpired)},
      {"certificate-mismatch", has_certificate(Kind::kWrongKey)},
      {"data-unreadable", [](Observations& seen) { seen.access.unusable = "owner 0"; }},
      {"no-volume", [](Observations& seen) { seen.access.no_volume = "/data"; }},
      {"disk-full", [](Observations& seen) { seen.access.free_bytes = 0; }}};
  const Change reasons_to_replace[] = {
      [](Observations& seen) { seen.data.state = DataState::kEmpty; },
      [](Observations& seen) { seen.data.corruption.database = "page 4"; },
      [](Observations& seen) { seen.data.is_removed = true; },
      [](Observations& seen) { seen.access.has_rejoin_guard = true; }};
  for (const Change& add_reason : reasons_to_replace) {
    Observations broken = Stopped({Reach::kHasLeader, Reach::kHasLeader});
    add_reason(broken);
    CHECK(Diagnose(broken).first().cure == Cure::kRejoin);
    CHECK(CheckNewMemberCanStart(broken));
    for (const auto& [code, add_obstacle] : obstacles) {
      Observations seen = broken;
      add_obstacle(seen);
      CHECK(Diagnose(seen).first().code == code);
      const Status can_start = CheckNewMemberCanStart(seen);
      REQUIRE_FALSE(can_start);
      CHECK(can_start.error().code == "etcd-cannot-start");
    }
  }

  // A replacement cures these, does not depend on them, or has to prevent a start.
  const Change others[] = {
      dies_of("something new"),
      dies_of("bind: address already in use"),
      dies_of("incompatible with current running cluster"),
      dies_of("open member/snap/db: read-only file system"),
      [&](Observations& seen) {
        seen.data.state = DataState::kEmpty;
        seen.configuration.lists_only_itself = true;
        dies_of("flag provided but not defined: -x")(seen);
        CHECK(Diagnose(seen).first().code == "member-emptied");
      },
      [&](Observations& seen) {
        ++seen.data.cluster_id;
        dies_of("flag provided but not defined: -x")(seen);
        CHECK(Diagnose(seen).first().code == "cluster-id-mismatch");
      },
      [](Observations& seen) { seen.access.unreadable = "input/output error"; },
      [](Observations& seen) { seen.certificates = {{Kind::kUntrusted, true, "", {}, "m3"}}; },
      [](Observations& seen) {
        seen.data.version = seen.data.oldest_version = 3006;
        seen.configuration.version = 3005;
        for (MemberState& other : seen.others) other.cluster.version = 3005;
      }};
  for (const Change& change : others) {
    Observations seen = Stopped({Reach::kHasLeader, Reach::kHasLeader});
    change(seen);
    CHECK(CheckNewMemberCanStart(seen));
  }
}

TEST_CASE("TheLastLineOfAStartScriptIsQuotedWhateverTheCauseIs") {
  ForEveryState([](Observations seen) {
    if (seen.process.is_running) return;
    seen.log.has_script_failed = true;
    seen.log.lines = {seen.log.last_before_exit = "==> Cluster not responding! Giving up"};
    const Diagnosis diagnosis = Diagnose(seen);
    const std::string& evidence = diagnosis.first().evidence;
    const std::size_t at = evidence.find(seen.log.last_before_exit);
    if (at == std::string::npos || at != evidence.rfind(seen.log.last_before_exit))
      FAIL(diagnosis.first().code << ": " << evidence);
  });
}

TEST_CASE("ANewMemberRejoinsWithItsPeerUrlOnceTheClusterCanBeReached") {
  Observations seen = Stopped({Reach::kHasLeader});
  seen.data = {};
  seen.data.state = DataState::kEmpty;
  seen.self.member.id = 0;
  seen.others.front().members = {Numbered(2)};
  seen.commands.rejoin = {{.command = RescueCommand("rejoin", "/data"), .action = Action::kRejoin}};
  CHECK(TextOf(Diagnose(seen).first().steps).contains("--peer-url=http://10.0.0.1:2380"));

  Observations unnamed = seen;
  unnamed.self.member = {};
  CHECK(TextOf(Diagnose(unnamed).first().steps).contains("--name=NAME --peer-url=URL"));

  seen.others.front().is_listed_at_loopback = true;
  CHECK_FALSE(Diagnose(seen).first().Does(Action::kRejoin));
  CHECK(TextOf(Diagnose(seen).first().steps).contains("correct the peer URL of m2"));
}

TEST_CASE("CodesAndMessagesAreUnique") {
  std::set<std::string_view> seen;
  for (const Row& row : AllRows()) {
    CHECK(seen.insert(row.code).second);
    for (const std::string_view message : row.messages) CHECK(seen.insert(message).second);
  }
}

TEST_CASE("AMemberThatKeepsFailingIsNotSimplyStarted") {
  Observations seen = Stopped({Reach::kNoLeader, Reach::kDown});
  CHECK(Diagnose(seen).report.value().obstacle.empty());
  for (const char* const line : {"listen tcp :2380: bind: address already in use", "odd"}) {
    seen.log.last_fatal = line;
    CHECK(Diagnose(seen).report.value().obstacle == Diagnose(seen).first().summary);
  }
  // Without quorum, the exit may be only a consequence.
  seen.others.front().reach = Reach::kDown;
  CHECK(Diagnose(seen).first().evidence.ends_with("the last fatal log line: odd"));
  CHECK(TextOf(Diagnose(seen).report.value().start)
            .contains("cause of the last fatal log line: odd"));
}

TEST_CASE("AFailingScriptIsOfferedRejoinUnlessTheOthersAreKnownNotToServe") {
  for (const Reach reach : {Reach::kHasLeader, Reach::kUnresolved, Reach::kNoLeader}) {
    Observations seen = Stopped({reach, reach});
    seen.log.has_script_failed = seen.log.keeps_restarting = true;
    CHECK(TextOf(Diagnose(seen).first().note).contains("rejoin") == (reach != Reach::kNoLeader));
  }
}

TEST_CASE("ALineThatSystemdIgnoresHidesNoCause") {
  Observations seen = Stopped({Reach::kUnreachable, Reach::kUnreachable});
  seen.configuration.ignored_lines = {{"etcd.service", 3, "no backslash"}};
  const Diagnosis diagnosis = Diagnose(seen);
  CHECK(diagnosis.first().Does(Action::kApply));
  CHECK(diagnosis.causes.back().summary == "systemd ignores line 3 of etcd.service.");
}

TEST_CASE("RootIsSentToTheOwnerOfTheDataAndNotToSudo") {
  Observations seen;
  seen.access.unreadable = "permission denied";
  seen.access.as_owner = "as-owner";
  CHECK(Diagnose(seen).first().steps.front().command.text().starts_with("as-owner etcd-rescue"));
  CHECK(HintForDeniedAccess().contains("sudo") == (::geteuid() != 0));
}

}  // namespace
}  // namespace rescue::causes
