#include "rescue/advice/procedures/replace_member.h"

#include "rescue/advice/procedures/steps.h"
#include "rescue/common/base/step_guard.h"
#include "rescue/common/base/step_list.h"

namespace rescue::procedures {

bool Rejoins(const node::Node& host) { return host.kind->procedures.manager.name.empty(); }

Replacement PlanReplacement(const node::Node& host, const raftlog::Member& member,
                            StepCommand rejoin, const raftlog::Member& healthy) {
  if (Rejoins(host)) return {{{.command = std::move(rejoin), .action = Action::kRejoin}}, {}};
  Steps procedure = host.kind->procedures.manager.replace;
  if (host.kind->procedures.manager.continues_with_others)
    Append(procedure, host.kind->procedures.others);
  node::Words words = WordsFor(member);
  words["here"] = {healthy.peer_urls.empty() ? "HEALTHY-MEMBER" : HostOf(healthy)};
  words["lost_pods"] = words["pod"];
  const auto render = [&](const Steps& templates) {
    return WithAction(Action::kReplaceMember,
                      WithPlaces(node::StepsFor(host, templates, words),
                                 StepPlace::Other("on a healthy member"), StepPlace::Here()));
  };
  Steps steps = {
      Heading(fmt::format("replace this member through {}, which manages etcd's membership",
                          host.kind->procedures.manager.name))};
  Append(steps, render(procedure));
  return {WithAction(Action::kReplaceMember, std::move(steps)),
          render(host.kind->procedures.set_aside)};
}

Steps ReplaceMemberStep(const node::Node& host, const raftlog::Member& member, StepCommand rejoin,
                        const raftlog::Member& healthy) {
  Replacement plan = PlanReplacement(host, member, std::move(rejoin), healthy);
  const Step diagnose = {.sentence = "first compare this member's data with the cluster's",
                         .command = RescueCommand("diagnose"),
                         .place = StepPlace::Here(),
                         .action = Action::kDiagnose};
  Steps steps = GuardData(std::move(plan.unguarded),
                          {.set_aside = std::move(plan.set_aside), .comparison = {diagnose}});
  if (!Rejoins(host)) Append(steps, UntriedNote(host));
  return steps;
}

Steps RejoinCommands(const node::Node& host, const raftlog::Member& survivor,
                     const std::vector<raftlog::Member>& others) {
  // After a rescue, the other pods of a StatefulSet do not exist until it is scaled up.
  if (!Rejoins(host) || host.supervisor() == node::Supervisor::kStatefulSet) return {};
  const bool has_configuration = !host.kind->manifest.empty() || !host.kind->unit.empty() ||
                                 host.supervisor() == node::Supervisor::kWorker ||
                                 host.supervisor() == node::Supervisor::kContainer;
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
      const node::NodeField& directory = host.data_directory;
      step.command.target = directory.is_known() ? ShellWord(directory.value) : "DIR";
      options.push_back({"--peer-url=", is_known ? UrlsOf(member) : "URL"});
    }
    if (!endpoint.empty() || !has_configuration) {
      options.push_back({"--endpoints=", endpoint.empty() ? "URL" : endpoint});
    }
    if (!host.login.empty()) options.push_back({"--user", host.login});
    steps.push_back(std::move(step));
  }
  return steps;
}

Steps JoinSteps(const node::Node& host, const raftlog::Member& survivor,
                const std::vector<raftlog::Member>& others, bool is_detailed) {
  Steps steps = RejoinCommands(host, survivor, others);
  if (steps.empty()) return BringBack(survivor, others, host);
  if (host.kind->procedures.others.empty()) return steps;
  if (is_detailed) {
    steps.push_back(Heading("for a new or reinstalled machine"));
    Append(steps, BringBack(survivor, others, host));
  } else {
    steps.push_back(
        {.sentence = fmt::format("for a new machine, `etcd-rescue next` shows the commands for {}",
                                 host.kind->name),
         .action = Action::kNext});
  }
  return steps;
}

}  // namespace rescue::procedures
