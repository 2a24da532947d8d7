#include "rescue/advice/node/kinds.h"

#include <catch2/catch_test_macros.hpp>
#include <ranges>

#include "rescue/advice/node/node_commands.h"
#include "rescue/advice/node/node_testing.h"
#include "tests/support/fixtures.h"

namespace rescue::node {
namespace {

// Returns the list items that start with a backquote in one section of tests/NODES.md, each joined
// into a single line.
std::vector<std::string> ItemsUnder(std::string_view heading) {
  const Bytes page = rescue::testing::ReadFileBytes(rescue::testing::FixturePath("../NODES.md"));
  std::string_view section = AsText(page);
  REQUIRE(section.contains(heading));
  section.remove_prefix(section.find(heading));
  section = section.substr(0, section.find("\n## "));
  std::vector<std::string> items;
  bool is_in_item = false;
  for (const auto part : std::views::split(section, '\n')) {
    const std::string_view line(part);
    if (is_in_item && line.starts_with("  ")) {
      items.back() += line.substr(1);
      continue;
    }
    is_in_item = line.starts_with("- `");
    if (is_in_item) items.emplace_back(line);
  }
  return items;
}

// A command that nobody has read or run anywhere is a guess.
TEST_CASE("EveryKindOfNodeNamesWhereItsStepsComeFrom") {
  const std::vector<std::string> items = ItemsUnder("## Nodes");
  for (const NodeKind& kind : NodeKinds()) {
    INFO(kind.name);
    CHECK(std::ranges::any_of(items, [&](const std::string& item) {
      const std::size_t colon = std::min(item.find(": "), item.size());
      return item.find(fmt::format("`{}`", kind.name)) < colon && item.size() - colon > 10;
    }));
  }
}

TEST_CASE("AKindCountsAsTriedOnlyIfItsRunIsRecorded") {
  for (const std::string& item : ItemsUnder("## Nodes")) {
    for (const NodeKind& kind : NodeKinds()) {
      if (item.find(fmt::format("`{}`", kind.name)) > item.find(": ")) continue;
      INFO(kind.name << ": " << item);
      CHECK(WasRunWithRealProgram(kind) == item.contains(" Run "));
    }
  }
}

// What differed once, and fails or destroys something when it is left out.
TEST_CASE("StepsAreThoseOfTheDistributionsSources") {
  struct Expected {
    std::string_view kind;
    Steps KindProcedures::* where;
    std::string_view says;
  };
  constexpr Expected kSteps[] = {
      {"kubeadm", &KindProcedures::first_start, "kubeadm init --config FILE "},
      // Nothing is deleted while the Cluster is paused.
      {"cluster-api", &KindProcedures::others, "delete machine --wait=false"},
      {"minikube", &KindProcedures::others, "minikube node add --control-plane"},
      {"canonical-kubernetes", &KindProcedures::others, "--classic --channel=TRACKING"},
      {"statefulset", &KindProcedures::others, "HyperShift: steps 2 to 9"},
      // etcd's container outlives the service.
      {"rke2", &KindProcedures::others, "there: systemctl stop rke2-server; rke2-killall.sh; d="},
      // etcd's directory may be a mount point.
      {"k3s", &KindProcedures::others, "for f in /var/lib/rancher/k3s/server/db/etcd/*; do"},
      {"talos", &KindProcedures::others, "deletes all of /var"},
      {"talos", &KindProcedures::others, "use ETCD instead of EPHEMERAL"},
      // `k0s start` refuses a failed unit, and the reset deletes the unit with its flags.
      {"k0s", &KindProcedures::others, "--enable-worker)\nthere: systemctl start k0scontroller"},
      {"k0s", &KindProcedures::others,
       "there: systemctl cat k0scontroller\nthere: k0s stop; rm -rf /var/lib/k0s/etcd/member; k0s "
       "reset"},
      {"k0s-openrc", &KindProcedures::others, "there: cat /etc/init.d/k0scontroller\n"},
      {"k0s", &KindProcedures::first_start, "tar -xzf ARCHIVE -C /var/lib/k0s pki"},
      // After a wrong token, only the reset is repeated.
      {"k3s", &KindProcedures::first_start, "--out /var/lib/rancher/k3s/server/db/restored.db\n"},
      {"k0s", &KindProcedures::others, "before k0s 1.35.5 a new member votes at once"}};
  for (const Expected& step : kSteps) {
    INFO(step.kind << ": " << step.says);
    CHECK(TextOf(StepsFor(testing::UsualNode(step.kind), KindOf(step.kind).procedures.*step.where))
              .contains(step.says));
  }
  CHECK(KindOf("k0s-openrc").log.file == "/var/log/k0s.log");
  CHECK(KindOf("kops").procedures.no_etcdctl.source().contains("install it"));
  CHECK(KindOf("canonical-kubernetes").procedures.no_etcdctl.source().contains("install it"));
  CHECK(KindOf("gardener").procedures.no_etcdctl.source().contains("debug -it {survivor}"));
  CHECK(
      KindOf("eks-anywhere").procedures.etcdctl.program.source().contains("ctr -n k8s.io t exec"));
}

}  // namespace
}  // namespace rescue::node
