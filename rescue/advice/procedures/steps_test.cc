#include "rescue/advice/procedures/steps.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/advice/node/certificates.h"
#include "rescue/advice/procedures/etcdctl_steps.h"
#include "rescue/advice/procedures/replace_member.h"
#include "tests/support/fixtures.h"

namespace rescue::procedures {
namespace {

raftlog::Member NumberedMember(unsigned number) {
  return {number + 1,
          fmt::format("etcd-{}", number),
          {fmt::format("https://10.0.0.{}:2380", number + 1)},
          {fmt::format("https://10.0.0.{}:2379", number + 1)}};
}

// Returns all that an operator may be told to type on this node.
std::string AllSteps(const node::NodeKind& kind) {
  const raftlog::Member self = NumberedMember(1);
  const std::vector others = {NumberedMember(0), NumberedMember(2)};
  const auto say = [](std::string_view text) {
    return text.empty() ? Steps() : Steps{{.sentence = std::string(text)}};
  };
  const std::pair<std::string_view, Steps> parts[] = {
      {"hold back", say(HoldBack(kind, others))},
      {"stop", StopStep(kind)},
      {"is stopped", say(kind.procedures.is_stopped)},
      {"start", StartStep(kind, /*starts_itself=*/false, self.name)},
      {"first start", kind.procedures.first_start},
      {"restart", RestartStep(kind)},
      {"restart clients", kind.procedures.restart},
      {"renew", node::RenewStep(kind, {})},
      {"get etcdctl", GetEtcdctlStep(kind, self)},
      {"etcdctl", say(EtcdctlOn(kind, self))},
      {"join", JoinSteps(kind, self, others, /*is_detailed=*/true)},
      {"replace", ReplaceMemberStep(kind, self, RescueCommand("rejoin"), others.front())}};
  std::string text;
  for (const auto& [name, steps] : parts) {
    for (const StepLine& line : Render(steps)) text += fmt::format("{:16}{}\n", name, line.text);
  }
  return text;
}

// ETCD_RESCUE_UPDATE_GOLDEN=1 rewrites the file. Read the difference before you commit it.
TEST_CASE("TheStepsOfEveryKindOfNodeAreTheRecordedOnes") {
  std::string text;
  for (const node::NodeKind& kind : node::NodeKinds()) {
    text += fmt::format("== {}\n{}", kind.name, AllSteps(kind));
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
