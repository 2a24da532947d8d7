// The decisions that tests/symptoms cannot set up cheaply: combinations of causes and of members.
#include "rescue/causes/diagnosis.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/causes/table.h"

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
  seen.commands.target = "/data";
  seen.commands.start = "start etcd";
  seen.commands.rejoin = "etcd-rescue rejoin /data";
  for (const Reach reach : others) {
    seen.others.push_back({Numbered(seen.others.size() + 2), reach});
    if (reach >= Reach::kNoLeader) seen.others.back().cluster_id = kCluster;
  }
  return seen;
}

Observations Running(Reach own, std::initializer_list<Reach> others) {
  Observations seen = Stopped(others);
  seen.process.is_running = true;
  seen.self.reach = own;
  return seen;
}

constexpr Reach kAllReaches[] = {Reach::kNotProbed, Reach::kUnreachable, Reach::kDown,
                                 Reach::kNoAnswer,  Reach::kAlive,       Reach::kNoLeader,
                                 Reach::kHasLeader};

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
          seen.commands.free_quota = "free space";
          add_trouble(seen);
          check(seen);
        }
      }
    }
  }
}

TEST_CASE("NoCauseAdvisesApplyWhileAnotherMemberHasALeader") {
  ForEveryState([](const Observations& seen) {
    if (!std::ranges::contains(seen.others, Reach::kHasLeader, &MemberState::reach)) return;
    const Cause cause = Diagnose(seen).first();
    if (cause.cure == Cure::kApply || cause.next.contains("etcd-rescue apply"))
      FAIL(cause.code << ": " << cause.summary);
  });
}

TEST_CASE("EveryStateHasAnAnswerAndOnlyAProvenLeaderIsHealthy") {
  ForEveryState([](const Observations& seen) {
    const Diagnosis diagnosis = Diagnose(seen);
    const Cause& cause = diagnosis.first();
    if (cause.summary.empty() || cause.next.empty()) FAIL(cause.code << " is incomplete");
    if (diagnosis.is_healthy() && seen.self.reach != Reach::kHasLeader) FAIL("it has no leader");
  });
}

TEST_CASE("TheCureForCorruptionDependsOnTheOtherMembers") {
  const auto next = [](std::initializer_list<Reach> others) {
    Observations seen = Stopped(others);
    seen.data.corruption.database = "page 4";
    seen.commands.apply_options = "--strategy rebuild";
    return Diagnose(seen).first().next;
  };
  CHECK(next({}) == "etcd-rescue apply /data --strategy rebuild");
  CHECK(next({Reach::kHasLeader, Reach::kHasLeader}) == "etcd-rescue rejoin /data");
  CHECK(next({Reach::kNoLeader, Reach::kDown}) == "on m2: etcd-rescue diagnose");
  CHECK(next({Reach::kNoAnswer, Reach::kDown}).starts_with("restart etcd on m2"));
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
}

TEST_CASE("MembersThatWereNotProbedDoNotCountAsLost") {
  CHECK(Diagnose(Stopped({Reach::kNotProbed, Reach::kNotProbed})).first().code == "stopped");
  CHECK(Diagnose(Stopped({Reach::kNoLeader, Reach::kDown})).first().code == "stopped");
  CHECK(Diagnose(Stopped({Reach::kDown, Reach::kUnreachable})).first().code == "quorum-lost");
}

TEST_CASE("TwoSurvivorsOfFiveAreComparedBeforeOneIsRescued") {
  const Cause cause = Diagnose(Running(Reach::kNoLeader, {Reach::kNoLeader, Reach::kDown,
                                                          Reach::kDown, Reach::kDown}))
                          .first();
  CHECK(cause.code == "quorum-lost");
  CHECK(cause.cure == Cure::kManual);
  CHECK(cause.note.contains("etcd-rescue compare"));
}

TEST_CASE("ASlowMemberThatCommitsIsHealthy") {
  Observations seen = Running(Reach::kNoAnswer, {Reach::kHasLeader, Reach::kAlive});
  CHECK(Diagnose(seen).first().code == "no-answer");
  seen.process.commits = true;
  CHECK(Diagnose(seen).is_healthy());
}

TEST_CASE("MembersThatOnlyTheConfigurationStillListsAreIgnored") {
  Observations seen = Running(Reach::kHasLeader, {Reach::kDown, Reach::kHasLeader});
  for (MemberState& other : seen.others) other.member.id = 0;
  seen.others.back().cluster_id = kCluster + 1;
  CHECK(Diagnose(seen).is_healthy());
  seen.others.back().members = {Numbered(1), Numbered(3)};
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

TEST_CASE("AMessageIsACauseOnlyIfEtcdExitedOverIt") {
  Observations seen = Stopped({});
  seen.log.lines = {"open /data/member/x: read-only file system"};
  CHECK(Diagnose(seen).first().code == "stopped");
  seen.log.last_fatal = seen.log.lines.back();
  CHECK(Diagnose(seen).first().code == "data-unreadable");
  seen.log.lines.resize(1000, "a later line");
  CHECK(Diagnose(seen).first().code == "unknown");
}

TEST_CASE("CodesAndMessagesAreUnique") {
  std::set<std::string_view> seen;
  for (const Row& row : AllRows()) {
    CHECK(seen.insert(row.code).second);
    for (const Message& message : row.messages) CHECK(seen.insert(message.text).second);
  }
}

}  // namespace
}  // namespace rescue::causes
