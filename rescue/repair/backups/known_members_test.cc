#include "rescue/repair/backups/known_members.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue::session::known_members_test {
namespace {

raftlog::Member Named(std::string name, std::string url) {
  raftlog::Member member;
  member.name = std::move(name);
  member.peer_urls = {std::move(url)};
  return member;
}

TEST_CASE("NamesDecideWhoIsAStrangerAndAddressesOnlyWithoutThem") {
  const MemberList node = {Named("prod-0", "https://10.0.0.1:2380")};
  CHECK(AreStrangers(node, {Named("staging-0", "https://10.0.0.1:2380")}));
  CHECK_FALSE(AreStrangers(node, {Named("prod-0", "https://10.0.0.9:2380")}));
  CHECK(AreStrangers(node, {Named("", "https://10.0.0.9:2380")}));
  CHECK_FALSE(AreStrangers(node, {Named("", "https://10.0.0.1:2380")}));
  CHECK_FALSE(AreStrangers(node, {}));
  CHECK_FALSE(AreStrangers({}, node));
}

TEST_CASE("AnEmptiedNodeKnowsTheMembersOfItsConfiguration") {
  report::Outcome outcome;
  outcome.restored.emplace().backend.emplace().members = {Named("prod-0", "https://a:2380")};
  CHECK(StrangersWarning(outcome).empty());
  node::Manifest& manifest = outcome.node.emplace().layout.etcd.emplace();
  manifest.name = "prod-3";
  CHECK(StrangersWarning(outcome).ends_with("none of its members (prod-0)"));
  manifest.initial_cluster =
      node::ParseInitialCluster({"prod-3=https://d:2380", "prod-0=https://a:2380"});
  CHECK(StrangersWarning(outcome).empty());
}

}  // namespace
}  // namespace rescue::session::known_members_test
