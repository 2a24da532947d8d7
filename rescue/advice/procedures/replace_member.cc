#include "rescue/advice/procedures/replace_member.h"

#include "rescue/advice/procedures/steps.h"
#include "rescue/common/base/step_list.h"

namespace rescue::procedures {

bool Rejoins(const node::NodeKind& kind) { return kind.procedures.manager.name.empty(); }

Steps ReplaceMemberStep(const node::NodeKind& kind, const raftlog::Member& member,
                        StepCommand rejoin, const raftlog::Member& healthy) {
  if (Rejoins(kind)) return {{.command = std::move(rejoin), .action = Action::kRejoin}};
  Steps procedure = kind.procedures.manager.replace;
  if (kind.procedures.manager.continues_with_others) Append(procedure, kind.procedures.others);
  const std::string name = NewNameOf(member);
  const std::string node = NodeOf(name);
  const std::string address = HostOf(member);
  const std::string id = member.id == 0 ? "MEMBER-ID" : raftlog::FormatMemberId(member.id);
  const std::string other = healthy.peer_urls.empty() ? "HEALTHY-MEMBER" : HostOf(healthy);
  const StandIn names[] = {
      {"NAME", name}, {"NODE", node}, {"ADDRESS", address}, {"MEMBER-ID", id}, {"HERE", other}};
  Steps steps = {
      Heading(fmt::format("replace this member through {}, which manages etcd's membership",
                          kind.procedures.manager.name))};
  Append(steps, WithPlaces(FillIn(std::move(procedure), names),
                           StepPlace::Other("on a healthy member"), StepPlace::Here()));
  return WithAction(Action::kReplaceMember, std::move(steps));
}

Steps RejoinCommands(const node::NodeKind& kind, const raftlog::Member& survivor,
                     const std::vector<raftlog::Member>& others) {
  // After a rescue, the other pods of a StatefulSet do not exist until it is scaled up.
  if (!Rejoins(kind) || kind.supervisor == node::Supervisor::kStatefulSet) return {};
  const bool has_configuration = !kind.manifest.empty() || !kind.unit.empty() ||
                                 kind.supervisor == node::Supervisor::kWorker ||
                                 kind.supervisor == node::Supervisor::kContainer;
  const std::string endpoint = causes::ClientUrlOf(survivor);
  Steps steps;
  for (const raftlog::Member& member :
       others.empty() ? std::vector(1, raftlog::Member()) : others) {
    const bool is_known = !member.peer_urls.empty();
    Step step = {
        .command = RescueCommand("rejoin"),
        .place = is_known ? StepPlace::On(NameOf(member)) : StepPlace::Other("on each of them"),
        .action = Action::kRejoin};
    if (is_known) step.members = {NameOf(member)};
    std::vector<CommandOption>& options = step.command.options;
    if (!has_configuration) {
      step.command.target = kind.data_directory.empty() ? "DIR" : ShellWord(kind.data_directory);
      options.push_back({"--peer-url=", is_known ? UrlsOf(member) : "URL"});
    }
    if (!endpoint.empty() || !has_configuration) {
      options.push_back({"--endpoints=", endpoint.empty() ? "URL" : endpoint});
    }
    if (!kind.procedures.etcdctl.user.empty()) {
      options.push_back({"--user", std::string(kind.procedures.etcdctl.user)});
    }
    steps.push_back(std::move(step));
  }
  return steps;
}

Steps JoinSteps(const node::NodeKind& kind, const raftlog::Member& survivor,
                const std::vector<raftlog::Member>& others, bool is_detailed) {
  Steps steps = RejoinCommands(kind, survivor, others);
  if (steps.empty()) return BringBack(survivor, others, kind);
  if (kind.procedures.others.empty()) return steps;
  if (is_detailed) {
    steps.push_back(Heading("for a new or reinstalled machine"));
    Append(steps, BringBack(survivor, others, kind));
  } else {
    steps.push_back(
        {.sentence = fmt::format("for a new machine, etcd-rescue next shows the commands for {}",
                                 kind.name)});
  }
  return steps;
}

}  // namespace rescue::procedures
