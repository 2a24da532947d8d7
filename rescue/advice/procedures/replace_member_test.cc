#include "rescue/advice/procedures/replace_member.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/advice/node/node_testing.h"
#include "rescue/advice/procedures/steps.h"

namespace rescue::procedures {
namespace {

raftlog::Member MemberOnHost(unsigned host) {
  return {host,
          fmt::format("m{}", host),
          {fmt::format("https://10.0.0.{}:2380", host)},
          {"https://127.0.0.1:2379", fmt::format("https://10.0.0.{}:2379", host)}};
}

// A new kind of node fails this test until it has been decided whether `rejoin` is safe there.
TEST_CASE("RejoinWorksOnlyWhereNothingElseManagesTheMembership") {
  std::set<std::string_view> rejoining;
  for (const node::NodeKind& kind : node::NodeKinds()) {
    const node::Node host = node::testing::UsualNode(kind.name);
    const std::string step =
        TextOf(ReplaceMemberStep(host, {0, "m1", {}, {}}, RescueCommand("rejoin", "/data")));
    INFO(step);
    CHECK(Rejoins(host) == (step == "etcd-rescue rejoin /data"));
    CHECK(ReplaceMemberStep(host, {0, "m1", {}, {}}, RescueCommand("rejoin")).front().action ==
          (Rejoins(host) ? Action::kRejoin : Action::kReplaceMember));
    if (Rejoins(host)) {
      rejoining.insert(kind.name);
      continue;
    }
    CHECK(step.find(":\n") + 2 < step.size());
    CHECK(!step.contains("there:"));
    CHECK(TextOf(RejoinCommands(host, MemberOnHost(1), {MemberOnHost(2)})).empty());
  }
  CHECK(rejoining == std::set<std::string_view>{
                         "bare", "bitnami", "container", "debian", "etcd-member", "etcdadm",
                         "kubeadm", "kubespray", "kubespray-events", "microk8s", "minikube",
                         "openrc", "plain", "rpm", "service", "statefulset", "statefulset-volume"});
}

TEST_CASE("TheDistributionsWayNamesTheMemberAndTheMachine") {
  const std::string step = TextOf(ReplaceMemberStep(
      node::testing::UsualNode("k3s"), {0, "node-2-0a1b2c3d", {}, {}}, RescueCommand("rejoin")));
  CHECK(
      step.contains("\non a healthy member: k3s kubectl delete node node-2 --ignore-not-found\n"));
  CHECK(step.contains("\nhere:  systemctl stop k3s;"));
  CHECK(TextOf(ReplaceMemberStep(node::testing::UsualNode("gardener"), {0, "$(x)", {}, {}},
                                 RescueCommand("rejoin")))
            .ends_with("delete pod '$(x)'"));
}

TEST_CASE("AMemberThatNeverStartedGetsNoInventedName") {
  const raftlog::Member unnamed = {9, "", {"https://10.0.0.9:2380"}, {}};
  for (const node::NodeKind& kind : node::NodeKinds()) {
    const node::Node host = node::testing::UsualNode(kind.name);
    const std::string alone = TextOf(BringBack(MemberOnHost(1), {unnamed}, host));
    const std::string second = TextOf(BringBack(MemberOnHost(1), {MemberOnHost(2), unnamed}, host));
    INFO(kind.name << ":\n" << alone << "\n" << second);
    CHECK_FALSE((alone + second + HoldBack(host, {unnamed}).shell).contains("10.0.0.9-2380"));
    for (const char* words : {"delete node", "node delete", "remove-node", "NODE"}) {
      CHECK_FALSE(alone.contains(words));
    }
    const bool has_placeholder = alone.contains("NAME") && !alone.contains("NAMESPACE");
    CHECK(has_placeholder == alone.contains("replace NAME with"));
  }
  CHECK(TextOf(BringBack(MemberOnHost(1), {unnamed}, node::testing::UsualNode("constellation")))
            .contains("take a snapshot of the state disk of 10.0.0.9, then "));
}

TEST_CASE("ARejoinCommandHasWhatTheOtherMachineMayNotKnow") {
  const std::vector others = {MemberOnHost(2), MemberOnHost(3)};
  CHECK(TextOf(RejoinCommands(node::testing::UsualNode("kubeadm"), MemberOnHost(1), others)) ==
        "on m2: etcd-rescue rejoin --endpoints=https://10.0.0.1:2379\n"
        "on m3: etcd-rescue rejoin --endpoints=https://10.0.0.1:2379");
  CHECK(TextOf(RejoinCommands(node::testing::UsualNode("bare"), MemberOnHost(1), {others[0]})) ==
        "on m2: etcd-rescue rejoin DIR --peer-url=https://10.0.0.2:2380 "
        "--endpoints=https://10.0.0.1:2379");
  CHECK(TextOf(RejoinCommands(node::testing::UsualNode("debian"), {}, {})) ==
        "on each of them: etcd-rescue rejoin");
}

}  // namespace
}  // namespace rescue::procedures
