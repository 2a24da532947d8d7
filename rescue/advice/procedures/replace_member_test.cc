#include "rescue/advice/procedures/replace_member.h"

#include <catch2/catch_test_macros.hpp>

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
    const std::string step =
        TextOf(ReplaceMemberStep(kind, {0, "m1", {}, {}}, RescueCommand("rejoin", "/data")));
    INFO(step);
    CHECK(Rejoins(kind) == (step == "etcd-rescue rejoin /data"));
    CHECK(ReplaceMemberStep(kind, {0, "m1", {}, {}}, RescueCommand("rejoin")).front().action ==
          (Rejoins(kind) ? Action::kRejoin : Action::kReplaceMember));
    if (Rejoins(kind)) {
      rejoining.insert(kind.name);
      continue;
    }
    CHECK(step.find(":\n") + 2 < step.size());
    CHECK(!step.contains("there:"));
    CHECK(TextOf(RejoinCommands(kind, MemberOnHost(1), {MemberOnHost(2)})).empty());
  }
  CHECK(rejoining == std::set<std::string_view>{
                         "bare", "bitnami", "container", "debian", "etcd-member", "etcdadm",
                         "kubeadm", "kubespray", "kubespray-events", "microk8s", "minikube",
                         "openrc", "plain", "rpm", "service", "statefulset", "statefulset-volume"});
}

TEST_CASE("TheDistributionsWayNamesTheMemberAndTheMachine") {
  const std::string step = TextOf(ReplaceMemberStep(
      node::KindOf("k3s"), {0, "node-2-0a1b2c3d", {}, {}}, RescueCommand("rejoin")));
  CHECK(
      step.contains("\non a healthy member: k3s kubectl delete node node-2 --ignore-not-found\n"));
  CHECK(step.contains("\nhere:  systemctl stop k3s;"));
  CHECK(TextOf(ReplaceMemberStep(node::KindOf("gardener"), {0, "$(x)", {}, {}},
                                 RescueCommand("rejoin")))
            .ends_with("delete pod '$(x)'"));
}

TEST_CASE("AMemberThatNeverStartedGetsNoInventedName") {
  const raftlog::Member unnamed = {9, "", {"https://10.0.0.9:2380"}, {}};
  for (const node::NodeKind& kind : node::NodeKinds()) {
    const std::string alone = TextOf(BringBack(MemberOnHost(1), {unnamed}, kind));
    const std::string second = TextOf(BringBack(MemberOnHost(1), {MemberOnHost(2), unnamed}, kind));
    INFO(kind.name << ":\n" << alone << "\n" << second);
    CHECK_FALSE((alone + second + HoldBack(kind, {unnamed})).contains("10.0.0.9-2380"));
    for (const char* words : {"delete node", "node delete", "remove-node", "NODE"}) {
      CHECK_FALSE(alone.contains(words));
    }
    const bool has_placeholder = alone.contains("NAME") && !alone.contains("NAMESPACE");
    CHECK(has_placeholder == alone.contains("replace NAME with"));
  }
  CHECK(TextOf(BringBack(MemberOnHost(1), {unnamed}, node::KindOf("constellation")))
            .contains("delete the VM and the state disk of 10.0.0.9\n"));
}

TEST_CASE("ARejoinCommandHasWhatTheOtherMachineMayNotKnow") {
  const std::vector others = {MemberOnHost(2), MemberOnHost(3)};
  CHECK(TextOf(RejoinCommands(node::KindOf("kubeadm"), MemberOnHost(1), others)) ==
        "on m2: etcd-rescue rejoin --endpoints=https://10.0.0.1:2379\n"
        "on m3: etcd-rescue rejoin --endpoints=https://10.0.0.1:2379");
  CHECK(TextOf(RejoinCommands(node::KindOf("bare"), MemberOnHost(1), {others[0]})) ==
        "on m2: etcd-rescue rejoin DIR --peer-url=https://10.0.0.2:2380 "
        "--endpoints=https://10.0.0.1:2379");
  CHECK(TextOf(RejoinCommands(node::KindOf("debian"), {}, {})) ==
        "on each of them: etcd-rescue rejoin");
}

}  // namespace
}  // namespace rescue::procedures
