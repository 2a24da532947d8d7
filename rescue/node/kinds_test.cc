#include "rescue/node/kinds.h"

#include <catch2/catch_test_macros.hpp>
#include <ranges>

#include "tests/support/fixtures.h"

namespace rescue::node {
namespace {

// A command that nobody has read or run anywhere is a guess.
TEST_CASE("EveryKindOfNodeNamesWhereItsStepsComeFrom") {
  const Bytes page = rescue::testing::ReadFileBytes(rescue::testing::FixturePath("../README.md"));
  for (const NodeKind& kind : NodeKinds()) {
    INFO(kind.name);
    bool named = false;
    for (const auto part : std::views::split(AsText(page), '\n')) {
      const std::string_view line(part);
      if (!line.starts_with("| ") || !line.contains(fmt::format("`{}`", kind.name))) continue;
      const std::size_t last = line.rfind(" | ", line.size() - 3);
      named = named || line.size() - last > 10;
    }
    CHECK(named);
  }
}

// What differed once, and fails or destroys something when it is left out.
TEST_CASE("StepsAreThoseOfTheDistributionsSources") {
  struct Step {
    std::string_view kind;
    std::string_view NodeKind::* where;
    std::string_view says;
  };
  constexpr Step kSteps[] = {
      {"kubeadm", &NodeKind::first_start, "kubeadm init --config FILE "},
      // Nothing is deleted while the Cluster is paused.
      {"cluster-api", &NodeKind::others, "delete machine --wait=false"},
      {"minikube", &NodeKind::others, "minikube node add --control-plane"},
      {"kops", &NodeKind::no_etcdctl, "bring it"},
      {"canonical-kubernetes", &NodeKind::no_etcdctl, "bring it"},
      {"gardener", &NodeKind::no_etcdctl, "kubectl debug -it SURVIVOR"},
      {"eks-anywhere", &NodeKind::etcdctl, "ctr -n k8s.io t exec"},
      {"canonical-kubernetes", &NodeKind::others, "--classic --channel=TRACKING"},
      {"statefulset", &NodeKind::others, "HyperShift: steps 2 to 9"},
      // etcd's container outlives the service.
      {"rke2", &NodeKind::others, "there: systemctl stop rke2-server; rke2-killall.sh; mv "},
      {"talos", &NodeKind::others, "the same with ETCD instead of EPHEMERAL"},
      {"k0s", &NodeKind::others, "before 1.35.5 it votes at once"}};
  for (const Step& step : kSteps) {
    INFO(step.kind << ": " << step.says);
    CHECK((KindOf(step.kind).*step.where).contains(step.says));
  }
}

// Somebody will type it on the wrong machine: what happens then has been thought of.
TEST_CASE("EveryCommandThatStopsOrDeletesSomethingIsListed") {
  const Bytes page = rescue::testing::ReadFileBytes(rescue::testing::FixturePath("../README.md"));
  std::string_view table = AsText(page);
  table.remove_prefix(table.find("## Advice that stops"));
  std::vector<std::string_view> listed;
  for (const auto part : std::views::split(table, '\n')) {
    const std::string_view line(part);
    if (!line.starts_with("| `")) continue;
    std::size_t number = 0;  // what stands between two backquotes has an odd one
    for (const auto piece : std::views::split(line.substr(0, line.find(" | ")), '`')) {
      if (++number % 2 == 0) listed.emplace_back(piece);
    }
  }
  REQUIRE(listed.size() > 20);
  constexpr std::string_view kWords[] = {"stop ",  "rm -", "mv ",     "delete ",    "remove",
                                         "reset ", "wipe", "restart", "--replicas", "purge"};
  for (const NodeKind& kind : NodeKinds()) {
    for (const std::string_view steps : {kind.stop, kind.start, kind.first_start, kind.restart,
                                         kind.renew, kind.others, kind.hold_back}) {
      for (const auto part : std::views::split(steps, '\n')) {
        const std::string_view line(part);
        const auto is_in = [&](std::string_view word) { return line.contains(word); };
        INFO(kind.name << ": " << line);
        CHECK((std::ranges::none_of(kWords, is_in) || std::ranges::any_of(listed, is_in)));
      }
    }
  }
}

}  // namespace
}  // namespace rescue::node
