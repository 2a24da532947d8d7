#include "rescue/advice/procedures/local_steps.h"

#include "rescue/advice/causes/names.h"
#include "rescue/common/base/step_list.h"

namespace rescue::procedures {
namespace {

using node::LocalMember;

Step CreateContainer(const LocalMember& member, bool starts) {
  return {.command = fmt::format("{} {} {}", member.compose_up, starts ? "-d" : "--no-start",
                                 member.service),
          .action = starts ? Action::kStart : Action::kOther};
}

// Returns what takes the place of a step for this member.
Steps ForLocalMember(Step step, const LocalMember& member) {
  if (step.action == Action::kConfirm && member.lacks_container()) return {};
  if (step.action == Action::kStart || step.action == Action::kStop) {
    if (member.lacks_container()) {
      return step.action == Action::kStop ? Steps()
                                          : Steps{CreateContainer(member, /*starts=*/true)};
    }
    if (!step.command.empty()) step.place = {};
    return {std::move(step)};
  }
  // Only a command of this program can be pointed at the member, unless it names other data.
  const std::string directory = ShellWord(member.directory);
  StepCommand& command = step.command;
  if (command.verb.empty() || (!command.target.empty() && command.target != directory)) {
    return {std::move(step)};
  }
  step.place = {};
  command.target = directory;
  // Only rejoin needs the container of a volume that has data.
  const bool rejoins = step.action == Action::kRejoin;
  if (!member.lacks_container() || (member.has_data && !rejoins)) return {std::move(step)};
  if (member.directory.empty()) {
    step = {.command = RescueCommand("next"), .action = Action::kLook};
  }
  // etcd must not start on old data, nor on an empty volume while its cluster may have no leader.
  Steps steps = {CreateContainer(member, rejoins && !member.has_data && !member.directory.empty()),
                 std::move(step)};
  // A new container's own layer cannot be prepared for a member.
  if (member.is_in_layer) {
    steps.front().sentence = fmt::format(
        "give {} a volume for its data directory in the Compose file; then", member.service);
  }
  return steps;
}

// A member's name does not resolve because its container is gone. With its data it can be started.
Steps RecreateListedMembers(const causes::MemberReport& report, const node::LocalCluster& cluster) {
  Steps steps;
  for (const raftlog::Member& other : report.others) {
    const std::string name = causes::NameOf(other);
    const LocalMember* const member = FindLocalMember(cluster, name);
    if (other.id == 0 || member == nullptr || !member->lacks_container()) continue;
    steps.push_back(Heading(fmt::format("create the container of {} again", name)));
    const Step diagnose = {.command = RescueCommand("diagnose"), .action = Action::kDiagnose};
    Append(steps, member->has_data ? Steps{CreateContainer(*member, /*starts=*/true)}
                                   : ForLocalMember(diagnose, *member));
  }
  return steps;
}

}  // namespace

const LocalMember* FindLocalMember(const node::LocalCluster& cluster, std::string_view name) {
  const auto found = std::ranges::find_if(cluster, [&](const LocalMember& member) {
    return member.is_configured && causes::NameOf({0, member.name, member.peer_urls, {}}) == name;
  });
  return found == cluster.end() ? nullptr : &*found;
}

Steps ForThisMachine(Steps steps, const node::LocalCluster& cluster) {
  if (cluster.size() < 2) return steps;
  Steps local;
  for (Step& step : steps) {
    const LocalMember* const member = step.place.kind == StepPlace::Kind::kMember
                                          ? FindLocalMember(cluster, step.place.name)
                                          : nullptr;
    Append(local, member != nullptr ? ForLocalMember(step, *member) : Steps{step});
  }
  return local;
}

void RewriteForThisMachine(causes::Diagnosis& diagnosis, const node::LocalCluster& cluster) {
  for (causes::Cause& cause : diagnosis.causes) {
    if (cause.code == "peers-unresolved" && diagnosis.serves && diagnosis.report) {
      Steps recreate = RecreateListedMembers(*diagnosis.report, cluster);
      if (!recreate.empty()) cause.steps = std::move(recreate);
    }
    for (Steps* const steps : {&cause.note, &cause.if_yes, &cause.steps}) {
      *steps = ForThisMachine(std::move(*steps), cluster);
    }
  }
}

}  // namespace rescue::procedures
