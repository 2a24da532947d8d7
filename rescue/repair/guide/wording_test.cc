#include "rescue/repair/guide/wording.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/advice/node/node_testing.h"
#include "rescue/etcd/plan/plan_testing.h"
#include "rescue/repair/report/next_steps.h"
#include "rescue/repair/report/report.h"
#include "rescue/repair/report/stored_steps.h"

namespace rescue::guide {
namespace {

TEST_CASE("ShortNamesStayDistinct") {
  const std::vector<std::set<std::string>> clusters = {
      {"constell-f2332c74-control-plane000001", "constell-f2332c74-control-plane000002"},
      {"constell-f2332c74-control-plane000001", "constell-9a01be55-control-plane000001"},
      {"ip-10-0-1-23.eu-central-1.compute.internal", "ip-10-0-2-23.eu-central-1.compute.internal"},
      {"etcd.zone-a.cluster.example.com", "etcd.zone-b.cluster.example.com"},
      {"aproductionclusterinfrankfurt1", "aproductionclusterinfrankfurt12", "cp-1"},
      {"a-very-long-prefix-of-node-1", "long-prefix-of-node-1", "prefix-of-node-1"}};
  for (const auto& names : clusters) {
    const ShortNames short_names(std::vector{names});
    std::set<std::string> forms;
    for (const std::string& name : names) {
      INFO(name << " is " << short_names.In(name));
      CHECK(short_names.In(name).size() <= ShortNames::kLongest);
      CHECK(forms.insert(short_names.In(name)).second);
    }
  }
  CHECK(ShortNames(std::vector{clusters[0]}).In("stop constell-f2332c74-control-plane000002 now") ==
        "stop control-plane000002 now");
}

TEST_CASE("AnotherClusterDoesNotChangeTheNamesOfTheFirst") {
  const std::string own = "constell-f2332c74-control-plane000001";
  const std::string stranger = "constell-9a01be55-control-plane000001";
  const std::string joined = "constell-f2332c74-control-plane000002";
  const ShortNames names(std::vector<std::set<std::string>>{{own}, {stranger}, {own, joined}});
  CHECK(names.In(own) == "control-plane000001");
  CHECK(names.In(joined) == "control-plane000002");
  CHECK(names.In(stranger) == "9a01be...plane000001");
}

TEST_CASE("OurOptionsAreLeftOutAndEtcdsStay") {
  const Error error(ErrorKind::kUsage, "no-name", "etcd's --wal-dir is not on this disk",
                    Offer("[pass <--wal-dir>]; or remove etcd's --wal-dir"));
  const std::vector<Line> lines = ErrorLines(error);
  CHECK(lines.front().text == "Error: etcd's --wal-dir is not on this disk");
  CHECK(lines.back().text == "Or remove etcd's --wal-dir.");
}

TEST_CASE("TheStepsOfAKeptReportLookAsTheyDidAfterTheRescue") {
  report::Outcome outcome;
  outcome.plan.emplace(etcd::LosslessPlan()).cluster.survivor = {
      1, "cp-0", {"https://10.0.0.1:2380"}, {}};
  outcome.plan->cluster.removed = {{2, "cp-1", {"https://10.0.0.2:2380"}, {}}};
  outcome.applied.emplace();
  const auto shown = [](const std::vector<Steps>& items) {
    std::vector<std::pair<std::string, bool>> texts;
    for (const Line& line : StepLines(items)) {
      texts.emplace_back(line.text, line.style == Style::kCommand);
    }
    return texts;
  };
  for (const node::NodeKind& kind : node::NodeKinds()) {
    CAPTURE(kind.name);
    outcome.host = node::testing::UsualNode(kind.name);
    report::KeptReport kept{report::ToJson(report::Command::kApply, outcome, {})};
    CHECK(shown(report::StepsOf(kept, /*runs=*/false)) == shown(report::NextSteps(outcome)));

    // An earlier release has stored only the text, in which a command must stay as it is.
    kept.document.erase("steps");
    kept.document["next_steps"] = {"kubectl delete node cp-1"};
    CHECK(shown(report::StepsOf(kept, /*runs=*/false)).at(0).first == "kubectl delete node cp-1");
  }
}

}  // namespace
}  // namespace rescue::guide
