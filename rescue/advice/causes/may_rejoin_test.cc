#include "rescue/advice/causes/may_rejoin.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue::causes {
namespace {

raftlog::Member ListedAs(std::uint64_t number) {
  return {number, fmt::format("m{}", number), {fmt::format("http://10.0.0.{}:2380", number)}, {}};
}

// m1 is broken, and m2 and m3 are serving. Nothing else has been observed.
RejoinFacts BrokenFirstOfThree() {
  RejoinFacts facts = {.name = "m1", .peer_urls = ListedAs(1).peer_urls, .listed = ListedAs(1)};
  facts.others = {{ListedAs(2), Fact::Yes(), true}, {ListedAs(3), Fact::Yes()}};
  facts.data_id = 1;
  facts.rejoin = "etcd-rescue rejoin";
  return facts;
}

std::string RejoinRefusal(const RejoinFacts& facts) {
  const Status allowed = MayRejoin(facts);
  return allowed ? "" : allowed.error().code;
}

TEST_CASE("OnlyTheQuorumNeedsProofBeforeARejoin") {
  RejoinFacts facts = BrokenFirstOfThree();
  CHECK(RejoinRefusal(facts).empty());
  facts.others[1].follows_leader = Fact::Unknown();
  CHECK(RejoinRefusal(facts) == "no-quorum");
  CHECK(MayRejoin(facts).error().steps.at(0).place == StepPlace::On("m3"));
  facts.others.clear();
  CHECK(RejoinRefusal(facts) == "only-member");
}

TEST_CASE("TheDataOfAnotherMemberIsOnlyMovedIfItIsAProvenCopy") {
  RejoinFacts facts = BrokenFirstOfThree();
  facts.data_id = 3;
  CHECK(RejoinRefusal(facts) == "live-member");
  facts.site.advertised_peer_urls = facts.peer_urls;
  CHECK(RejoinRefusal(facts).empty());
  SECTION("the options name the member") {
    facts.is_named_by_options = true;
    CHECK(RejoinRefusal(facts) == "live-member");
  }
  SECTION("the original runs here") {
    facts.site.listens_on[ListedAs(3).peer_urls[0]] = Fact::Yes();
    CHECK(RejoinRefusal(facts) == "live-member");
  }
  SECTION("the original is down") {
    facts.others[1].follows_leader = Fact::No();
    CHECK(RejoinRefusal(facts) == "wrong-member");
  }
  SECTION("it serves another cluster") {
    facts.serves_other_cluster = Fact::Yes();
    CHECK(RejoinRefusal(facts) == "live-member");
  }
}

TEST_CASE("OptionsThatNameAnotherMemberAreRefused") {
  RejoinFacts facts = BrokenFirstOfThree();
  facts.is_named_by_options = true;
  CHECK(RejoinRefusal(facts).empty());
  SECTION("name") { facts.name = "m3"; }
  SECTION("peer URL") { facts.peer_urls.push_back(ListedAs(3).peer_urls[0]); }
  SECTION("machine") { facts.site.advertised_peer_urls = ListedAs(3).peer_urls; }
  SECTION("volume of a removed member") {
    facts.data_id = 4;
    facts.data_member = ListedAs(4);
  }
  CHECK(RejoinRefusal(facts) == "wrong-member");
}

TEST_CASE("WhatWouldFailOnThisMachineIsRefusedWithItsCure") {
  RejoinFacts facts = BrokenFirstOfThree();
  facts.leader_db_size = 5 * kMiB;
  facts.site.quota = facts.site.free_bytes = 5 * kMiB + 1;
  CHECK(RejoinRefusal(facts).empty());
  const RejoinObstacle obstacle = {"reason", {{.command = "cure"}}};
  const std::pair<std::string, std::function<void(RejoinFacts&)>> cases[] = {
      {"quota-too-small", [](auto& each) { each.site.quota = 5 * kMiB; }},
      {"no-space", [](auto& each) { each.site.free_bytes = 4 * kMiB; }},
      {"cannot-move-data", [&](auto& each) { each.site.immovable = obstacle; }},
      {"etcd-cannot-write", [&](auto& each) { each.site.unwritable = obstacle; }},
      {"etcd-cannot-start", [&](auto& each) { each.site.cannot_start = obstacle; }},
      {"force-new-cluster", [&](auto& each) { each.site.forces_new_cluster = obstacle; }},
      {"peer-url-unused", [](auto& each) { each.site.listens_on[each.peer_urls[0]] = Fact::No(); }},
      {"peer-port-blocked", [](auto& each) {
         for (ClusterPeer& other : each.others) other.peer_port_responds = Fact::No();
       }}};
  for (const auto& [code, change] : cases) {
    RejoinFacts changed = facts;
    change(changed);
    REQUIRE(RejoinRefusal(changed) == code);
    const Error refusal = MayRejoin(changed).error();
    CHECK(refusal.steps.size() == 2);
    CHECK(refusal.steps.back().action == Action::kRejoin);
    CHECK(!refusal.hint.empty());
  }
}

TEST_CASE("ALeaderWithACorruptAlarmHandsOverToAnIntactVoter") {
  RejoinFacts facts = BrokenFirstOfThree();
  facts.etcdctl = "etcdctl --endpoints=m2";
  facts.etcdctl_on = "m2";
  facts.others[0].has_corrupt_alarm = true;
  REQUIRE(RejoinRefusal(facts) == "cluster-alarm");
  CHECK(MayRejoin(facts).error().steps.at(0).command == "etcdctl --endpoints=m2 move-leader 3");
  facts.others[1].has_corrupt_alarm = true;
  CHECK(MayRejoin(facts).error().steps.at(0).action == Action::kDiagnose);
}

TEST_CASE("AnOutdatedAdvertisedPeerUrlGivesWayToTheListedOne") {
  RejoinFacts facts = BrokenFirstOfThree();
  facts.listed->peer_urls = {"http://10.0.0.1:2390"};
  CHECK(PeerUrlsToRejoinWith(facts) == facts.peer_urls);
  facts.site.listens_on = {{facts.peer_urls[0], Fact::No()}, {"http://10.0.0.1:2390", Fact::Yes()}};
  CHECK(PeerUrlsToRejoinWith(facts) == facts.listed->peer_urls);
  CHECK(RejoinRefusal(facts).empty());
  facts.is_named_by_options = true;
  CHECK(RejoinRefusal(facts) == "peer-url-unused");
}

TEST_CASE("ALearnerThatIsListedAsAVoterMayRejoinAndIsNoPartOfTheQuorum") {
  RejoinFacts facts = BrokenFirstOfThree();
  facts.is_healthy = Fact::Yes();
  CHECK(RejoinRefusal(facts) == "member-healthy");
  facts.is_raft_learner = Fact::Yes();
  CHECK(RejoinRefusal(facts).empty());
  facts = BrokenFirstOfThree();
  facts.others[1].is_raft_learner = Fact::Yes();
  CHECK(RejoinRefusal(facts) == "no-quorum");
}

TEST_CASE("ALearnerIsOnlyInTheWayWhereEtcdAllowsNoFurtherOne") {
  RejoinFacts facts = BrokenFirstOfThree();
  facts.others.push_back({ListedAs(4), Fact::Yes()});
  facts.others.back().member.is_learner = true;
  CHECK(RejoinRefusal(facts).empty());
  facts.site.max_learners = 1;
  CHECK(RejoinRefusal(facts) == kMemberInTheWay);

  facts.others.back().member.name.clear();
  facts.site.max_learners = 2;
  CHECK(RejoinRefusal(facts).empty());
  facts.site.max_learners.reset();
  facts.etcdctl = "etcdctl --endpoints=m2";
  facts.etcdctl_on = "m2";
  REQUIRE(RejoinRefusal(facts) == kMemberInTheWay);
  const Step removal = MayRejoin(facts).error().steps.at(0);
  CHECK(removal.command == "etcdctl --endpoints=m2 member remove 4");
  CHECK(removal.place == StepPlace::On("m2"));
}

}  // namespace
}  // namespace rescue::causes
