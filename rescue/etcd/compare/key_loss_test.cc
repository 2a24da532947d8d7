// What is stated and preferred for each kind of pair. forks_test.cc checks that it is always true.
#include <catch2/catch_test_macros.hpp>

#include "rescue/etcd/compare/branch_testing.h"
#include "rescue/etcd/compare/compare_members.h"
#include "rescue/etcd/mvcc/bump.h"
#include "rescue/etcd/plan/comparison_json.h"
#include "rescue/etcd/plan/keys_json.h"
#include "tests/support/fixtures.h"

namespace rescue::etcd {
namespace {

using testing::Branch;
using Texts = std::vector<std::string>;

const Branch& Shop() {
  static const Branch kShop =
      Branch().Beat(300).PutMany("/registry/configmaps/shop/old-", 5).Beat(9);
  return kShop;
}

Texts ChoicesOf(const Comparison& comparison) {
  Texts texts;
  for (const Choice& choice : ListChoices(comparison)) texts.push_back(choice.text);
  return texts;
}

// Gives the copy a purged WAL that ends at this entry.
Copy AtEntry(Copy copy, std::uint64_t index, std::uint64_t cluster_id = 7) {
  copy.cluster_id = cluster_id;
  copy.last_term = 2;
  copy.last_index = index;
  if (copy.is_running) return copy;
  copy.member_id = 1;
  copy.has_log = copy.is_log_intact = true;
  copy.commit = copy.consistent_index = index;
  copy.terms = {{2, index - 2, index}};
  return copy;
}

TEST_CASE("HeartbeatsNeverOutweighObjects") {
  const Branch idle = Branch(Shop())
                          .Beat(900)
                          .Put("/registry/events/shop/e")
                          .Put("compact_rev_key")
                          .Put("/lock", {}, 7);
  const Branch used = Branch(Shop())
                          .PutMany("/registry/secrets/shop/s", 4)
                          .PutMany("/registry/deployments/shop/d", 2);
  const Comparison pair = Compare({idle.OnDisk("cp-0"), used.OnDisk("cp-1")});
  CHECK(pair.recommended == 1U);
  CHECK(ChoicesOf(pair).empty());
  CHECK(CostOfKeeping(pair, 1).lost.empty());
  CHECK(CostOfKeeping(pair, 1).notes ==
        std::vector<Prose>{"keeping cp-1 loses no object, only heartbeats and events on cp-0"});
  CHECK(CostOfKeeping(pair, 0).lost ==
        Texts{"6 objects that only cp-1 has: 4 Secrets and 2 Deployments in shop"});
  CHECK(ListLostKeys(pair, 0).at(0) == "lost: /registry/deployments/shop/d1");
  CHECK(pair.Lost(1, 0).writes == WriteCount{903, 903});
}

TEST_CASE("AMemberThatFollowsAgainStillHasWhatItWroteAlone") {
  const Branch member = Branch().Put("/only-here").PutMany("/later/", 9, "same");
  const Branch quiet = Branch().Put("/before").PutMany("/later/", 9, "same");
  CHECK(ListLostKeys(FindParting(member.OnDisk("m0"), quiet.Serving("m1")).first) ==
        Texts{"lost: /only-here"});
  CHECK(ListLostKeys(FindParting(member.OnDisk("m0"), Branch(quiet).Beat(5).Serving("m1")).first) ==
        Texts{"lost: /only-here (may have been deleted)"});
}

TEST_CASE("WhereBothHaveObjectsNoneIsRecommended") {
  const Branch one = Branch(Shop())
                         .Put("/registry/networkpolicies/a/x")
                         .Put("/registry/networkpolicies/b/x")
                         .Put("/registry/minions/n");
  const Branch other = Branch(Shop())
                           .Put("/registry/configmaps/shop/old-0")
                           .Delete("/registry/configmaps/shop/old-1");
  const Comparison pair = Compare({one.OnDisk("A"), other.OnDisk("B")});
  CHECK((pair.needs_choice && !pair.recommended));
  CHECK(Judge(pair).error().code == "survivors-diverge");
  CHECK(ChoicesOf(pair) ==
        Texts{"keeping A loses changes to 1 object: 1 ConfigMap in shop; and the deletion of 1 "
              "object: 1 ConfigMap in shop",
              "keeping B loses 3 objects: 2 NetworkPolicies and 1 Node (2 of the 3 in a and b); "
              "and 1 object that B has deleted: 1 ConfigMap in shop"});
}

TEST_CASE("KeysAreGroupedByPrefixAndAnApiServerMayHaveAnyPrefix") {
  const auto loss_of = [](const Branch& branch) {
    return DescribeLoss(FindParting(branch.OnDisk("A"), Copy()).first, "B");
  };
  CHECK(loss_of(Branch().PutMany("/orders/", 3).PutMany("user:", 2)) ==
        "5 keys: 3 under /orders/ and 2 under user");
  CHECK(loss_of(Branch().Put("/a\x1b/b")) == "1 key under /a\\x1b/");
  CHECK(loss_of(Branch().Put("/service/leader", {}, 7)) == "only keys with a short lease");
  CHECK(loss_of(Branch().Put("/t/secrets/shop/s").Put("/t/leases/kube-system/l")) ==
        "1 object: 1 Secret in shop");
}

TEST_CASE("AKeyThatTheLaterCopyLacksMayHaveBeenDeleted") {
  const Branch behind = Branch(Shop()).Put("/registry/pods/shop/p");
  const Branch ahead = Branch(behind).Delete("/registry/pods/shop/p").Beat(90).Compact();
  Copy member = AtEntry(behind.OnDisk("A"), 400);
  Copy cluster = AtEntry(ahead.Serving("B"), 500);
  const Parting unknown = FindParting(member, cluster);
  CHECK((unknown.is_one_history() && JudgeLoss(unknown).maybe_deleted == 1));
  // A backup is no member whose leader has decided about this one's writes.
  CHECK(FindParting(member, ahead.OnDisk("B")).relation == Relation::kUnknown);
  CHECK(DescribeLoss(unknown.first, "B") == "1 object: 1 Pod in shop, which B may have deleted");

  SECTION("which counts for a member that serves by itself, unless that skips all writes") {
    member.serves = true;
    ++member.cluster_id;
    CHECK(JudgeLoss(FindParting(member, cluster)).certainty == Certainty::kProven);
    member.damage = {"its WAL was deleted, and etcd has created a new one"};
    member.origin = LogOrigin::kBootstrap;
    member.last_index = member.commit = 6;
    CHECK(JudgeLoss(FindParting(member, cluster)).maybe_deleted == 1);
  }
  SECTION("unless the leader remembers where that log has ended") {
    cluster.followers = {{1, 0, 390}};
    CHECK(JudgeLoss(FindParting(member, cluster)).maybe_deleted == 1);
    cluster.followers = {{1, 400, 401}};
    CHECK(FindParting(member, cluster).first.writes.none());
  }
  SECTION("unless the WALs have an entry of the same index") {
    cluster = AtEntry(ahead.OnDisk("B"), 500);
    cluster.terms = member.terms = {{2, 300, 400}};
    cluster.terms[0].last = 500;
    cluster.entry_samples = member.entry_samples = {{384, 1}};
    CHECK(FindParting(member, cluster).first.writes.none());
    cluster.entry_samples = {{384, 2}};
    CHECK(FindParting(member, cluster).relation == Relation::kForked);
  }
}

TEST_CASE("ACopyThatIsFarBehindOnlyLags") {
  const Branch ahead = Branch(Shop()).Delete("/registry/configmaps/shop/old-1").Beat(900).Compact();
  const Comparison pair =
      Compare({AtEntry(Shop().OnDisk("A"), 400), AtEntry(ahead.OnDisk("B"), 1400)});
  CHECK(pair.History(0).size() == 2);
  CHECK(CostOfKeeping(pair, 1).lost.empty());
}

TEST_CASE("OnlyARecordedRestoreStandsAndOnlyWhileTheOldClusterIsDown") {
  Copy old = AtEntry(Branch(Shop())
                         .Put("/registry/secrets/shop/bad")
                         .Delete("/registry/configmaps/shop/old-1")
                         .Beat(90)
                         .Compact()
                         .OnDisk("old"),
                     500);
  const Copy by_etcdutl = AtEntry(Branch(Shop()).Beat(900).Compact().Serving("new"), 910);
  const Copy by_apply =
      AtEntry(Branch(Shop()).Bump(kRevisionUnit).Serving("new"), 400, /*cluster_id=*/8);
  Copy not_started = AtEntry(Shop().OnDisk("new"), 400, /*cluster_id=*/8);
  not_started.origin = LogOrigin::kRestore;
  for (const Copy& restored : {by_etcdutl, by_apply, not_started}) {
    for (const bool serves : {false, true}) {
      old.serves = serves;
      const Comparison pair = Compare({old, restored});
      CHECK((pair.needs_choice && !pair.recommended));
      CHECK(CostOfKeeping(pair, 0).lost ==
            Texts{"1 object that old has deleted: 1 ConfigMap in shop",
                  "what may be a restore of new"});
    }
  }
  not_started.replaced_cluster = old.cluster_id;
  CHECK(ReadSummary(ToJson(not_started))->replaced_cluster == old.cluster_id);
  CHECK(Compare({old, not_started}).needs_choice);
  old.serves = false;
  CHECK(Compare({old, not_started}).recommended == 1U);
  // etcdutl gives a later restore the ID of the old cluster again.
  old.origin = LogOrigin::kRestore;
  CHECK(Compare({old, not_started}).needs_choice);
}

TEST_CASE("AMemberOfARestoredClusterLagsIfTheOthersHaveItsLastWrite") {
  Copy behind = AtEntry(Branch(Shop()).Put("/common", "same").OnDisk("behind"), 10);
  behind.origin = LogOrigin::kRestore;
  const Copy ahead =
      AtEntry(Branch(Shop()).Put("/common", "same").PutMany("/new/", 9).OnDisk("ahead"), 330);
  CHECK(Compare({behind, ahead}).needs_choice);
  behind.has_logged_writes = true;
  CHECK(Compare({behind, ahead}).History(0) == std::vector<std::size_t>{1, 0});
}

TEST_CASE("ASummaryDoesNotClaimToKnowEveryDeletion") {
  const Branch common = Branch().PutMany("/revoked/", 50).PutMany("/objects/", 500);
  Branch deleting = common;
  for (int i = 0; i < 50; ++i) deleting.Delete(fmt::format("/revoked/{}", i));
  if (GENERATE(false, true)) deleting.Compact();
  std::vector<Copy> copies = {deleting.OnDisk("A"), Branch(common).Put("/own").OnDisk("B")};
  for (Copy& copy : copies) copy.keys = std::make_shared<KeyIndex>(SummarizeKeys(*copy.keys, 500));
  const Parting parting = FindParting(copies[0], copies[1]);
  CHECK(parting.first.keys->revived.count < 50);
  CHECK(DescribeLoss(parting.first, "B").starts_with("at least the deletion of"));
  CHECK(DescribeLoss(parting.second, "A").starts_with("at least 1 key"));
}

// Puts the copy on member `holder` of a cluster in which the members in `started` have run.
Copy OnMember(Copy copy, int holder, std::initializer_list<int> started) {
  std::vector<raftlog::Member> members;
  for (const int number : {0, 1, 2}) {
    members.emplace_back().peer_urls = {fmt::format("http://m{}:2380", number)};
    if (compat::Contains(started, number)) members.back().client_urls = {"http://client"};
  }
  SetMembers(copy, members[static_cast<std::size_t>(holder)], members);
  return copy;
}

TEST_CASE("ARollbackStandsInAClusterThatWasRestoredBefore") {
  const Branch later = Branch(Shop()).Put("/registry/secrets/shop/bad");
  Copy old = OnMember(AtEntry(later.OnDisk("old"), 12), 1, {0, 1, 2});
  old.origin = LogOrigin::kRestore;
  Copy not_started = AtEntry(Shop().OnDisk("new"), 3, /*cluster_id=*/8);
  not_started.origin = LogOrigin::kRestore;
  const Copy serving = AtEntry(Shop().Serving("new"), 6, /*cluster_id=*/8);
  for (const Copy& restored : {not_started, serving}) {
    Copy rolled_back = OnMember(restored, 0, {0});
    CHECK(Compare({old, rolled_back}).needs_choice);
    rolled_back.replaced_cluster = 0;
    CHECK(Compare({old, rolled_back}).recommended == 1U);
    const Parting parting = FindParting(rolled_back, old);
    CHECK((DoesRestoreStand(parting) && !parting.second.is_restore));
    CHECK(DescribeLoss(parting.second, "new") == "1 object: 1 Secret in shop");
    // Once each member has run in the other's cluster, the members show no order.
    CHECK(!FindParting(OnMember(rolled_back, 0, {0, 1}), old).first.is_restore);
  }
  const Copy reported = ReadSummary(ToJson(old)).value();
  CHECK(reported.peer_urls == Texts{"http://m1:2380"});
  CHECK(reported.partner_urls == Texts{"http://m0:2380", "http://m2:2380"});
  not_started.origin = LogOrigin::kRepair;
  const Parting repaired = FindParting(OnMember(not_started, 0, {0}), old);
  CHECK((!repaired.first.is_restore && !repaired.second.is_restore));
}

TEST_CASE("MembersThatWereRestoredTogetherHaveOneHistory") {
  std::vector<Copy> copies = {
      OnMember(AtEntry(Shop().OnDisk("m0"), 3), 0, {}),
      OnMember(AtEntry(Branch(Shop()).Put("/new").OnDisk("m1"), 9), 1, {1, 2})};
  copies[0].origin = copies[1].origin = LogOrigin::kRestore;
  copies[1].member_id = copies[0].member_id + 1;
  CHECK(Compare(copies).History(0).size() == 2);
}

TEST_CASE("DataFromBeforeARestoreThatReappearsIsNoRollback") {
  const Copy original = OnMember(AtEntry(Shop().OnDisk("old"), 400, /*cluster_id=*/8), 0, {0});
  const Copy grown = OnMember(AtEntry(Branch(Shop()).Beat(9).OnDisk("new"), 20), 1, {0, 1, 2});
  CHECK(!DoesRestoreStand(FindParting(original, grown)));
  CHECK(Compare({original, grown}).ranking.front() == 1);
}

TEST_CASE("ANewBootstrapHasNoCommonPastEvenWithTheSameKeys") {
  const Branch fresh =
      Branch().Beat(300).PutMany("/registry/configmaps/shop/old-", 2).Beat(900).Compact();
  const Parting parting =
      FindParting(AtEntry(fresh.OnDisk("new"), 1300), AtEntry(Shop().OnDisk("old"), 400));
  CHECK((parting.relation == Relation::kForked && !parting.has_common_past &&
         !parting.first.is_restore));
  CHECK(IsListedFirst(parting.Reversed()));
}

TEST_CASE("AnEqualFirstRecordDoesNotHideTheRestOfItsTransaction") {
  Branch one = Shop();
  Branch other = Shop();
  for (int i = 0; i < 10; ++i) {
    one.Put("/counter", std::to_string(i)).AndPut(fmt::format("/orders/a{}", i));
    other.Put("/counter", std::to_string(i)).AndPut(fmt::format("/orders/b{}", i));
  }
  const OwnPart lost = FindParting(one.OnDisk("A"), other.OnDisk("B")).first;
  CHECK(lost.writes == WriteCount{10, 10});
  CHECK(DescribeLoss(lost, "B") == "10 keys under /orders/");
}

TEST_CASE("TheWritesThatAreOnlyInTheWalAreCompared") {
  const rescue::testing::Unpacked survivor("3516-leader");
  const auto data = survivor.Files();
  Findings findings = Inspect(*data).value();
  REQUIRE(findings.tail.may_write > 0);
  Copy whole = DescribeCopy(*data, findings, "whole");
  whole.keys = ReadKeys(*data, findings);
  findings.log.reset();
  Copy database = CopyAtRevision("database", whole.revision);
  database.keys = ReadKeys(*data, findings);
  const Parting parting = FindParting(whole, database);
  CHECK((parting.is_one_history() && parting.second.is_contained()));
  CHECK(parting.first.keys->any());
}

// Its updates would count as creations at wrong revisions, and seem to prove a fork.
TEST_CASE("TheWalOfARestoredClusterIsNotReplayedOnAnEmptyDatabase") {
  const rescue::testing::Unpacked survivor("3516-leader");
  const auto data = survivor.Files();
  Findings findings = Inspect(*data).value();
  findings.backend.emplace();
  findings.backend_path.clear();
  CHECK(ReadKeys(*data, findings)->revision > 1);
  findings.log->marks.emplace_back().index = 1;
  const auto keys = ReadKeys(*data, findings);
  CHECK(keys->revision <= 1);
  CHECK_FALSE(keys->gap.empty());
}

TEST_CASE("AReportKeepsItsLimitAndIsUntrusted") {
  constexpr std::size_t kLimit = 40'000;
  const Branch large = Branch().PutMany("/registry/secrets/shop/s", 3000);
  Copy newer = Branch(large).Put("/registry/secrets/shop/last").OnDisk("A");
  const nlohmann::json document = KeysToJson(*newer.keys, kLimit);
  CHECK(JsonText(document).size() < kLimit);
  newer.keys = KeysFromJson(document);
  CHECK(ListLostKeys(FindParting(newer, Branch(large).Beat(5).OnDisk("B")).first) ==
        Texts{"lost: /registry/secrets/shop/last"});
  CHECK(DescribeLoss(FindParting(newer, Shop().OnDisk("B")).first, "B").starts_with("at least "));
  for (const auto& [field, value] :
       nlohmann::json({{"groups", {"/"}}, {"writes", "AAAA"}, {"names", "//8="}, {"revision", "x"}})
           .get<std::map<std::string, nlohmann::json>>()) {
    nlohmann::json changed = document;
    changed[field] = value;
    CHECK(KeysFromJson(changed) == nullptr);
  }
}

TEST_CASE("TheHashesInReportsNeverChange") {
  CHECK(HashOfKey("/registry/secrets/shop/db") == 0x4dc795152203675aU);
  CHECK(ChecksumOfValue(0x500000001) == 0xef45ee1fU);
}

}  // namespace
}  // namespace rescue::etcd
