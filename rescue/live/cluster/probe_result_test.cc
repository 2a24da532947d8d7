#include "rescue/live/cluster/probe_result.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue::live {
namespace {

// Three members. The probe runs on the first one.
class ThreeMembers {
 public:
  ThreeMembers() {
    for (const std::uint64_t id : {1U, 2U, 3U}) {
      raftlog::Member& member = list_.emplace_back();
      member.id = id;
      member.peer_urls = {fmt::format("http://10.0.0.{}:2380", id)};
      answers.push_back({member, {Peer()}});
    }
  }

  void Answers(std::size_t index, bool is_leader, ReadCheck read = ReadCheck::kUnanswered) {
    Peer& attempt = answers[index].attempts.back();
    attempt.contact = Contact::kAnswered;
    attempt.cluster_id = 0xc1;
    attempt.members = list_;
    attempt.is_leader = Fact::Observed(is_leader);
    attempt.read = read;
  }
  void Fails(std::size_t index, Contact contact) {
    Peer& attempt = answers[index].attempts.back();
    attempt.contact = contact;
    attempt.timed_out = contact == Contact::kNoAnswer || contact == Contact::kUnknown;
    attempt.is_unreachable = contact == Contact::kUnknown;
  }
  Peer Of(std::size_t index) const {
    return ConcludeProbe(answers,
                         {.self_id = 1, .elapsed = std::chrono::milliseconds(2400)})[index];
  }

  std::vector<MemberAnswers> answers;

 private:
  std::vector<raftlog::Member> list_;
};

TEST_CASE("TimeoutsAloneDoNotProveThatThereIsNoLeader") {
  ThreeMembers cluster;
  cluster.Answers(0, /*is_leader=*/false);
  cluster.Fails(1, Contact::kNoAnswer);
  cluster.Fails(2, Contact::kNoAnswer);
  CHECK(cluster.Of(0).has_leader.is_unknown());
  CHECK(cluster.Of(1).problem == "no response within 2 s");
  cluster.answers[0].reports_leader = false;
  CHECK(cluster.Of(0).has_leader.is_no());
}

TEST_CASE("ABusyLeaderThatMissesTheReadIsStillALeader") {
  ThreeMembers cluster;
  cluster.Answers(0, /*is_leader=*/true);
  cluster.Answers(1, /*is_leader=*/false);
  cluster.Fails(2, Contact::kNoAnswer);
  CHECK(cluster.Of(0).has_leader.is_yes());
  CHECK(cluster.Of(1).has_leader.is_unknown());
}

TEST_CASE("ALeaderWhoseFollowersAreGoneIsNotBelieved") {
  ThreeMembers cluster;
  cluster.Answers(0, /*is_leader=*/true);
  cluster.Fails(1, Contact::kRefused);
  cluster.Fails(2, Contact::kUnknown);
  CHECK(cluster.Of(0).has_leader.is_no());
}

TEST_CASE("ARemoteMemberMayReachHostsThatThisMachineDoesNot") {
  ThreeMembers cluster;
  cluster.Fails(0, Contact::kRefused);
  cluster.Answers(1, /*is_leader=*/false);
  cluster.Fails(2, Contact::kUnknown);
  CHECK(cluster.Of(1).has_leader.is_unknown());
  CHECK(cluster.Of(2).problem == "no response within 2 s");
  cluster.Answers(1, /*is_leader=*/false, ReadCheck::kConfirmed);
  CHECK(cluster.Of(1).has_leader.is_yes());
}

TEST_CASE("MembersThatAllDenyLeadingHaveNoLeader") {
  for (const ReadCheck read : {ReadCheck::kUnanswered, ReadCheck::kUnsupported}) {
    ThreeMembers cluster;
    for (const std::size_t index : {0U, 1U, 2U}) cluster.Answers(index, /*is_leader=*/false, read);
    CHECK(cluster.Of(0).has_leader.is_no());
  }
}

TEST_CASE("AnAnswerToTheRetryCounts") {
  ThreeMembers cluster;
  cluster.Fails(1, Contact::kNoAnswer);
  cluster.answers[1].attempts.emplace_back();
  cluster.Answers(1, /*is_leader=*/false, ReadCheck::kConfirmed);
  CHECK(cluster.Of(1).has_leader.is_yes());
  CHECK(cluster.Of(1).problem.empty());
}

}  // namespace
}  // namespace rescue::live
