#include "rescue/live/rejoin/plan.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue::rejoin {
namespace {

constexpr std::uint64_t kClusterId = 0xc1;

raftlog::Member MemberNumber(std::uint64_t number) {
  return {number, fmt::format("m{}", number), {fmt::format("http://10.0.0.{}:2380", number)}, {}};
}

// Member 2 leads. `down` do not respond.
Cluster ClusterOf(const std::vector<std::uint64_t>& ids, const std::set<std::uint64_t>& down) {
  Cluster cluster = {kClusterId, 2, {}, {}};
  for (const std::uint64_t id : ids) {
    cluster.members.push_back({MemberNumber(id)});
    if (down.contains(id)) continue;
    cluster.members.back().status = {kClusterId, id, 100, "3.6.4", 4096, 2, 200, 3, 200};
  }
  return cluster;
}

// Member 1 of three, with its own data.
LocalMember FirstMember() {
  LocalMember local;
  local.name = "m1";
  local.peer_urls = MemberNumber(1).peer_urls;
  local.is_configured = local.has_data = true;
  local.id = 1;
  local.cluster_id = kClusterId;
  local.others = {MemberNumber(2), MemberNumber(3)};
  return local;
}

std::string RefusalOf(const Cluster& cluster, Health health = Health::kDown,
                      const LocalMember& local = FirstMember()) {
  const auto plan = MakePlan(local, cluster, health);
  return plan ? "" : plan.error().code;
}

TEST_CASE("TheOthersMustBeAMajorityOfAllVoters") {
  CHECK(RefusalOf(ClusterOf({1, 2, 3}, {1})).empty());
  CHECK(RefusalOf(ClusterOf({2}, {})).empty());
  CHECK(RefusalOf(ClusterOf({1, 2, 3, 4, 5}, {1, 5})).empty());
  CHECK(RefusalOf(ClusterOf({1, 2, 3}, {3}), Health::kCorrupt) == "no-quorum");
  CHECK(RefusalOf(ClusterOf({1, 2}, {}), Health::kCorrupt) == "no-quorum");
  CHECK(RefusalOf(ClusterOf({1, 2, 3, 4, 5}, {4, 5}), Health::kCorrupt) == "no-quorum");
  Cluster with_learner = ClusterOf({1, 2, 3}, {});
  with_learner.members[2].member.is_learner = true;
  CHECK(RefusalOf(with_learner, Health::kCorrupt) == "no-quorum");
}

TEST_CASE("AHealthyMemberAndABadSourceAreRefused") {
  CHECK(RefusalOf(ClusterOf({1, 2, 3}, {}), Health::kHealthy) == "member-healthy");
  Cluster cluster = ClusterOf({1, 2, 3}, {1});
  LocalMember old = FirstMember();
  old.version = "3.5.16";
  CHECK(MakePlan(old, cluster, Health::kDown).value().warnings.size() == 1);
  cluster.alarms = {{2, etcd::AlarmType::kCorrupt}};
  CHECK(RefusalOf(cluster) == "cluster-alarm");
  cluster.alarms = {{1, etcd::AlarmType::kCorrupt}};
  CHECK(RefusalOf(cluster).empty());
}

TEST_CASE("DataThatWasCopiedFromAnotherMemberDoesNotRemoveThatMember") {
  LocalMember clone = FirstMember();
  clone.id = 3;
  CHECK(FindOwnMember(clone, ClusterOf({1, 2, 3}, {1, 3}))->member.id == 1);
  CHECK(FindOwnMember(clone, ClusterOf({2, 3, 4}, {3})) == nullptr);
}

TEST_CASE("ANameFindsTheMemberUnlessThatOneRespondsElsewhere") {
  LocalMember moved = FirstMember();
  moved.id = 0;
  moved.peer_urls = {"http://10.9.9.9:2380"};
  const auto plan = MakePlan(moved, ClusterOf({1, 2, 3}, {1}), Health::kDown);
  CHECK(plan.value().listed == MemberNumber(1));
  CHECK(plan.value().peer_urls == moved.peer_urls);
  CHECK(FindOwnMember(moved, ClusterOf({1, 2, 3}, {})) == nullptr);
  CHECK(RefusalOf(ClusterOf({2, 3}, {}), Health::kDown, {}) == "no-peer-url");
}

TEST_CASE("ARunContinuesOnlyWithIntactDataOfTheListedLearner") {
  Cluster cluster = ClusterOf({1, 2, 3}, {1});
  cluster.members[0].member.is_learner = true;
  LocalMember local = FirstMember();
  CHECK(MakePlan(local, cluster, Health::kDown).value().phase == causes::RejoinPhase::kPromote);
  local.has_marker = true;
  SECTION("it is damaged") { local.is_damaged = true; }
  SECTION("another member") { local.id = 7; }
  SECTION("another cluster") { local.cluster_id = 7; }
  SECTION("it was rescued since") { local.is_alone = true; }
  SECTION("a restore has listed it again, and it has served before that") {
    cluster.members[0].member = {1, "", local.peer_urls, {}};
    local.in_data = {1, "m1", local.peer_urls, {"http://10.0.0.1:2379"}};
  }
  CHECK(!MakePlan(local, cluster, Health::kDown).value().continues());
}

TEST_CASE("AMarkerNeitherKeepsABrokenVoterNorReplacesAHealthyOne") {
  LocalMember local = FirstMember();
  local.has_marker = true;
  for (const Health health : {Health::kDown, Health::kLagging, Health::kCorrupt}) {
    CHECK(!MakePlan(local, ClusterOf({1, 2, 3}, {}), health).value().continues());
  }
  CHECK(MakePlan(local, ClusterOf({1, 2}, {}), Health::kHealthy).value().phase ==
        causes::RejoinPhase::kCleanUp);
}

TEST_CASE("AFalseVoterIsReplacedByAVoterOnlyWhereThatKeepsTheQuorum") {
  LocalMember local = FirstMember();
  local.false_voters = {1};
  const Plan of_three = MakePlan(local, ClusterOf({1, 2, 3}, {}), Health::kHealthy).value();
  CHECK(!of_three.continues());
  CHECK(of_three.adds_voter);
  CHECK(!MakePlan(local, ClusterOf({1, 2}, {}), Health::kHealthy).value().adds_voter);
  CHECK(!MakePlan(local, ClusterOf({1, 2, 3, 4}, {4}), Health::kHealthy).value().adds_voter);
  local.false_voters = {3};
  CHECK(RefusalOf(ClusterOf({1, 2, 3}, {}), Health::kCorrupt, local) == "no-quorum");
}

TEST_CASE("ARescueOrARestoreOnEitherSideChangesTheIds") {
  LocalMember local = FirstMember();
  CHECK(HasSameIds(local, ClusterOf({1, 2, 3}, {1})));
  CHECK(HasSameIds(local, ClusterOf({2, 3}, {})));
  CHECK(!HasSameIds(local, ClusterOf({2, 8}, {})));
  local.commit_index = 201;
  CHECK(!HasSameIds(local, ClusterOf({1, 2, 3}, {1})));
  local = FirstMember();
  local.others.clear();
  CHECK(!HasSameIds(local, ClusterOf({1, 2, 3}, {1})));
}

}  // namespace
}  // namespace rescue::rejoin
