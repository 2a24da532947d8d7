// etcd's rules for configuration changes, one at a time.
#include "rescue/etcd/inspect/conf_change.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/etcd/inspect/findings.h"

namespace rescue::etcd {
namespace {

using raftlog::ConfChangeType;

MemberChange Change(ConfChangeType type, std::uint64_t id, std::uint64_t address,
                    bool learner = false) {
  raftlog::Member member;
  member.id = id;
  member.peer_urls = {fmt::format("http://10.0.0.{}:2380", address)};
  member.is_learner = learner;
  return {type, id, member, false};
}
MemberChange Add(std::uint64_t id) { return Change(ConfChangeType::kAddNode, id, id); }
MemberChange AddLearner(std::uint64_t id) {
  return Change(ConfChangeType::kAddLearnerNode, id, id, true);
}
MemberChange Remove(std::uint64_t id) { return {ConfChangeType::kRemoveNode, id, {}, false}; }
MemberChange Promote(std::uint64_t id) { return {ConfChangeType::kAddNode, id, {}, true}; }

// What membership/cluster_test.go, TestClusterValidateConfigurationChange, holds of the same list:
// voters 1 to 4, one of them removed, and a learner.
TEST_CASE("EveryChangeThatEtcdRefusesIsRefused") {
  MemberList list;
  for (const MemberChange& change : {Add(1), Add(2), Add(3), Add(4), Remove(4), AddLearner(5)}) {
    REQUIRE(list.WhyRefused(change, {}).empty());
    list.Apply(change);
  }
  const auto why = [&](const MemberChange& change) { return list.WhyRefused(change, {}); };
  CHECK(why(Add(4)) == "the member was removed");
  CHECK(why(Remove(4)) == "the member was removed");
  CHECK(why(Add(1)) == "the member already exists");
  CHECK(why(Change(ConfChangeType::kAddNode, 6, 1)) == "the peer URL is in use");
  CHECK(why(Remove(6)) == "the member was not found");
  CHECK(why(Change(ConfChangeType::kUpdateNode, 6, 6)) == "the member was not found");
  CHECK(why(Change(ConfChangeType::kUpdateNode, 2, 3)) == "the peer URL is in use");
  CHECK(why(Change(ConfChangeType::kUpdateNode, 2, 2)).empty());
  CHECK(why(Promote(3)) == "the member is not a learner");
  CHECK(why(Promote(6)) == "the member to promote was not found");
  CHECK(why(AddLearner(7)) == "the cluster already had a learner");
  CHECK(why(Promote(5)).empty());
  list.Apply(Promote(5));
  CHECK(why(AddLearner(7)).empty());
  CHECK_FALSE(list.store().members.at(5).is_learner);
}

TEST_CASE("AnAddressThatWasGivenUpIsFree") {
  MemberList list;
  list.Apply(Add(1));
  list.Apply(Add(2));
  list.Apply(Change(ConfChangeType::kUpdateNode, 2, 9));
  CHECK(list.WhyRefused(Change(ConfChangeType::kAddNode, 3, 2), {}).empty());
  CHECK_FALSE(list.WhyRefused(Change(ConfChangeType::kAddNode, 3, 9), {}).empty());
  list.Apply(Remove(2));
  CHECK(list.WhyRefused(Change(ConfChangeType::kAddNode, 3, 9), {}).empty());
}

Findings WithChanges(std::uint64_t first_entry, std::initializer_list<MemberChange> changes) {
  Findings findings;
  findings.log.emplace();
  findings.backend.emplace();
  for (const MemberChange& change : changes) {
    raftlog::EntryRef entry;
    entry.index = first_entry + findings.log->entries.size();
    findings.log->entries.push_back(entry);
    findings.conf_changes.push_back({entry.index, 1, change, {}});
  }
  findings.backend->consistent_index = findings.log->last_index();
  return findings;
}

std::vector<std::string> Refused(Findings findings) {
  MarkRefusedChanges(findings);
  std::vector<std::string> refused;
  refused.reserve(findings.conf_changes.size());
  for (const ConfChangeAt& at : findings.conf_changes) refused.push_back(at.refused);
  return refused;
}

// etcd 3.6 with --max-learners=2.
TEST_CASE("ASecondLearnerThatIsAMemberWasNotRefused") {
  Findings findings = WithChanges(1, {Add(1), AddLearner(2), AddLearner(3), AddLearner(4)});
  findings.backend->members = {Add(1).member, AddLearner(2).member, AddLearner(3).member};
  CHECK(Refused(findings) ==
        std::vector<std::string>{"", "", "", "the cluster already had a learner"});
}

TEST_CASE("WhatALogWithoutItsBeginningRefusedIsSeenByWhoIsThere") {
  Findings findings = WithChanges(50, {AddLearner(2), AddLearner(3), Promote(2), AddLearner(4)});
  findings.backend->members = {Add(1).member, Add(2).member, AddLearner(4).member};
  CHECK(Refused(findings) == std::vector<std::string>{"", "the member never joined", "", ""});
  // A .snap between them: what comes after it is replayed.
  raftlog::SnapFile snap;
  snap.metadata.index = 51;
  snap.store.members = {{1, Add(1).member}, {2, AddLearner(2).member}};
  findings.snaps = {snap};
  CHECK(Refused(findings) == std::vector<std::string>{"", "the member never joined", "", ""});
}

}  // namespace
}  // namespace rescue::etcd
