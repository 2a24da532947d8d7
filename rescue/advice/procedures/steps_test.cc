#include "rescue/advice/procedures/steps.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/advice/node/node_testing.h"
#include "rescue/advice/procedures/steps_testing.h"
#include "tests/support/fixtures.h"

namespace rescue::procedures {
namespace {

using testing::AllSteps;
using testing::NamedSteps;

std::string TextOfAll(const NamedSteps& parts) {
  std::string text;
  for (const auto& [name, steps] : parts) {
    for (const StepLine& line : Render(steps)) text += fmt::format("{:16}{}\n", name, line.text);
  }
  return text;
}

// Returns the defaults of a kind, each as a command would have it.
std::vector<std::string> DefaultsOf(const node::NodeKind& kind) {
  std::vector<std::string> defaults = {"statefulset etcd", "statefulset/etcd", "etcd-main",
                                       "main-etcd",        "fleet-default",    "k3k-system",
                                       "replicas=3",       "/etcd-*.manifest"};
  if (kind.claim_template.empty()) defaults.emplace_back("pvc data-");
  if (kind.container.empty()) defaults.emplace_back("docker stop etcd");
  if (!kind.data_directory.empty()) defaults.push_back(fmt::format("mv {} ", kind.data_directory));
  if (!kind.home.usual.empty()) defaults.push_back(fmt::format("mv {}/", kind.home.usual));
  if (kind.has_fixed_names) return defaults;
  if (node::IsStaticPod(kind)) {
    defaults.insert(defaults.end(),
                    {LastName(kind.manifest), "stop $(crictl ps -q --name '^etcd$')"});
  }
  if (kind.unit.empty()) return defaults;
  const std::string unit = LastName(kind.unit);
  defaults.insert(defaults.end(), {"systemctl stop " + unit, "systemctl restart " + unit,
                                   fmt::format("rc-service {} stop", unit)});
  return defaults;
}

node::Node UnusualNode(const node::NodeKind& kind) {
  node::Node host = node::NodeOfKind(kind);
  const auto read = [](const char* value) { return node::NodeField{value, "the test"}; };
  if (!kind.home.usual.empty()) node::TakeHome(host, read("/odd/home"));
  if (!kind.unit.empty()) host.unit = read("odd-unit");
  host.settings = read("/odd/settings.yaml");
  host.manifest = read("/odd/pods/store.json");
  host.manifest_directory = read("/odd/pods");
  host.pod_container = read("odd-container");
  host.data_directory = read("/odd/data");
  host.runtime = read("podman");
  host.container = read("odd-container");
  host.name_space = read("odd-space");
  host.stateful_set = read("odd-set");
  host.claim_template = read("odd-claim");
  host.cluster = read("odd-cluster");
  host.replicas = read("5");
  return host;
}

// Returns the words in capitals. A variable's name has an underscore, or is assigned to.
std::set<std::string> PlaceholdersIn(std::string_view command) {
  std::set<std::string> found;
  constexpr std::string_view kCapitals = "ABCDEFGHIJKLMNOPQRSTUVWXYZ_";
  for (std::size_t at = 0; (at = command.find_first_of(kCapitals, at)) != std::string_view::npos;) {
    const std::size_t end = std::min(command.find_first_not_of(kCapitals, at), command.size());
    const std::string_view word = command.substr(at, end - at);
    if (word.size() > 1 && !word.contains('_')) found.emplace(word);
    at = end;
  }
  // These are meant literally, or are explained by their step.
  for (const char* const word : {"EPHEMERAL", "FILE", "DIR"}) found.erase(word);
  return found;
}

TEST_CASE("NoStepOfANodeWithUnusualNamesHasADefault") {
  for (const node::NodeKind& kind : node::NodeKinds()) {
    const std::string text = TextOfAll(AllSteps(UnusualNode(kind), "odd-set"));
    INFO(kind.name << ":\n" << text);
    std::vector<std::string> defaults = DefaultsOf(kind);
    for (const std::string_view path : {kind.home.usual, kind.home.settings}) {
      if (!path.empty()) defaults.emplace_back(path);
    }
    if (node::IsStaticPod(kind)) defaults.push_back(ParentPath(kind.manifest));
    if (!kind.unit.empty()) defaults.push_back(fmt::format("systemctl start {}\n", kind.unit));
    defaults.insert(defaults.end(), {"pvc data-", "-n NAMESPACE scale", "UNIT", "MANIFEST"});
    // No word of a template is left.
    CHECK(node::RenderSentence(node::Template(text), {}).unknown.empty());
    for (const std::string& usual : defaults) {
      INFO(usual);
      CHECK_FALSE(text.contains(usual));
    }
  }
}

TEST_CASE("AnUnknownFieldIsAPlaceholderThatAnEarlierStepShows") {
  for (const node::NodeKind& kind : node::NodeKinds()) {
    const std::vector<std::string> defaults = DefaultsOf(kind);
    const NamedSteps parts = AllSteps(node::NodeOfKind(kind), "odd-set");
    for (const auto& [name, steps] : parts) {
      INFO(kind.name << ", " << name << ":\n" << TextOf(steps));
      std::string shown;
      for (const Step& step : steps) {
        if (step.sentence.text().starts_with("find ")) shown += step.sentence.text();
        for (const std::string& word : PlaceholdersIn(step.command.shell)) {
          INFO(word);
          CHECK(shown.contains(word));
        }
        for (const std::string& usual : defaults) {
          INFO(usual);
          CHECK_FALSE(step.command.shell.contains(usual));
        }
      }
    }
  }
}

// ETCD_RESCUE_UPDATE_GOLDEN=1 rewrites the file. Read the difference before you commit it.
TEST_CASE("TheStepsOfEveryKindOfNodeAreTheRecordedOnes") {
  std::string text;
  for (const node::NodeKind& kind : node::NodeKinds()) {
    text += fmt::format("== {}\n{}", kind.name,
                        TextOfAll(AllSteps(node::testing::UsualNode(kind.name), "etcd")));
  }
  const std::string path = rescue::testing::FixturePath("node-steps.txt");
  // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing changes the environment
  if (std::getenv("ETCD_RESCUE_UPDATE_GOLDEN") != nullptr) {
    rescue::testing::WriteFileBytes(path, AsBytes(text));
  }
  CHECK(AsText(rescue::testing::ReadFileBytes(path)) == text);
}

}  // namespace
}  // namespace rescue::procedures
