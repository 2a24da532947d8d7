#include "rescue/advice/procedures/steps.h"

#include "rescue/advice/causes/diagnosis.h"
#include "rescue/advice/node/etcdctl.h"
#include "rescue/common/base/step_guard.h"
#include "rescue/common/base/step_list.h"

namespace rescue::procedures {
namespace {

using raftlog::Member;

// Returns what a member may be called when it is added again: nothing that a program takes for an
// option. It is empty for a member that has never started.
std::string NewNameOf(const Member& member) {
  if (member.name.empty()) return {};
  std::string name = member.name;
  name.erase(0, name.find_first_not_of('-'));
  return name.empty() ? Hex16(member.id) : name;
}

// Returns `sentence`, followed by this node's way to start etcd.
Steps StartCommand(std::string sentence, const node::Node& host, std::string_view member_name) {
  auto [note, command] = node::HowToStart(host, member_name);
  if (!note.empty()) sentence += ": " + note;
  const bool is_one_line = note.empty() && !command.empty();
  const node::KindProcedures& row = host.kind->procedures;
  Steps steps = node::StepsFor(host, GuardData(row.before_start, {.set_aside = row.set_aside}));
  Append(steps,
         WithCommand({.sentence = std::move(sentence),
                      .action = host.supervisor() == node::Supervisor::kTalos ? Action::kWait
                                                                              : Action::kStart,
                      .is_one_line = is_one_line},
                     std::move(command)));
  return steps;
}

// Nothing is known about the data of members that a rescue has removed, or whether they are lost.
DataAtRisk DataOfRemovedMembers(const Member& survivor, std::vector<Member> others,
                                const node::Node& host, const node::Words& words) {
  std::erase_if(others, [](const Member& member) { return member.name.empty(); });
  Steps comparison = {Heading("first compare the data of each machine that is not lost")};
  Append(comparison, causes::ComparisonSteps(others, NameOf(survivor), RescueCommand("diagnose")));
  return {.set_aside = node::StepsFor(host, host.kind->procedures.set_aside, words),
          .comparison = std::move(comparison)};
}

// A member that was added and never started has no name, so these steps use its address instead.
// Where a command needs the name, the placeholder stays.
Steps ForUnnamedMember(Steps templates, node::Words& words) {
  for (Step& step : templates) {
    if (step.action != Action::kRemoveMember) continue;
    step = {.sentence = "delete the Node with the address {address}, if there is one",
            .place = StepPlace::Other("in Kubernetes")};
  }
  const auto needs_name = [](const Step& step) {
    return node::UsesWord(node::Template(step.command.shell), "name");
  };
  if (const auto first = std::ranges::find_if(templates, needs_name); first != templates.end()) {
    templates.insert(first, {.sentence = "replace NAME with the name of the member at {address}"});
    words["name"] = {"NAME"};
  } else {
    words["name"] = words["node"] = words["address"];
  }
  return templates;
}

// Returns what a member is called in these steps, or an empty string if they name none.
std::string CalledIn(const Steps& templates, const Member& member) {
  const auto uses = [&](std::string_view word) { return node::UsesWord(templates, word); };
  if (!uses("name") && !uses("node") && !uses("pod")) {
    return uses("address") ? ShellWord(HostOf(member)) : "";
  }
  if (uses("pod") && !PodOf(member).empty()) return ShellWord(PodOf(member));
  if (member.name.empty()) return "the node at " + ShellWord(HostOf(member));
  return ShellWord(uses("name") ? NewNameOf(member) : NodeOf(NewNameOf(member)));
}

// The list is unknown unless every pod is known.
node::Word LostPods(const std::vector<Member>& others) {
  std::vector<std::string> pods;
  std::ranges::transform(others, std::back_inserter(pods), PodOf);
  if (pods.empty() || compat::Contains(pods, "")) return {};
  return {.text = pods.front(), .more = {pods.begin() + 1, pods.end()}};
}

std::string_view UnlessStarted(Fact starts_at_boot) {
  return starts_at_boot.is_no() ? "" : " if it is not running";
}

}  // namespace

// k3s calls a member like its node, with eight random digits behind it.
std::string NodeOf(const std::string& member) {
  const std::size_t dash = member.rfind('-');
  const bool is_random =
      dash != std::string::npos && member.size() - dash == 9 &&
      member.find_first_not_of("0123456789abcdef", dash + 1) == std::string::npos;
  return is_random ? member.substr(0, dash) : member;
}

std::string HostOf(const Member& member) {
  return member.peer_urls.empty() ? "" : Url::Of(member.peer_urls.front()).HostInBrackets();
}

std::string UrlsOf(const Member& member) {
  return fmt::format("{}", fmt::join(member.peer_urls, ","));
}

std::string PodOf(const Member& member) {
  const std::string host = HostOf(member);
  return node::ParseSetAddress(host) ? host.substr(0, host.find('.')) : NewNameOf(member);
}

node::NodeField CountReplicas(const std::vector<Member>& members) {
  // A single member may be what a rescue has left of more.
  if (members.size() < 2) return {};
  std::set<std::string> ordinals;
  for (const Member& member : members) {
    const std::string pod = PodOf(member);
    ordinals.insert(pod.substr(pod.rfind('-') + 1));
  }
  for (std::size_t ordinal = 0; ordinal < members.size(); ++ordinal) {
    if (!ordinals.contains(std::to_string(ordinal))) return {};
  }
  return {std::to_string(members.size()), "the member list"};
}

node::Words WordsFor(const Member& member) {
  return {{"name", {NewNameOf(member)}},
          {"node", {NodeOf(NewNameOf(member))}},
          {"pod", {PodOf(member)}},
          {"url", {UrlsOf(member)}},
          {"address", {HostOf(member)}},
          {"member_id", {member.id == 0 ? "" : raftlog::FormatMemberId(member.id)}}};
}

std::string EtcdctlOn(const node::Node& host, const Member& member) {
  // talosctl names the node, and not an address that etcd listens on.
  const std::vector<std::string>& urls =
      host.kind->procedures.compacts ? member.client_urls : member.peer_urls;
  return node::Format(node::ResolveEtcdctl(host, urls.empty() ? "" : urls.front()));
}

Steps BringBack(const Member& survivor, std::vector<Member> others, const node::Node& host) {
  return BringBack(survivor, std::move(others), host, host.kind->procedures.others);
}

Steps BringBack(const Member& survivor, std::vector<Member> others, const node::Node& host,
                const Steps& templates) {
  std::erase_if(others, [](const Member& member) { return member.peer_urls.empty(); });
  // A StatefulSet starts its pods in the order of their ordinals.
  if (host.supervisor() == node::Supervisor::kStatefulSet) {
    std::ranges::sort(others, {}, [](const Member& member) {
      return std::tuple(member.name.empty(), member.name.size(), member.name);
    });
  }
  node::Words words = WordsFor(others.empty() ? Member() : others.front());
  words["here"] = {HostOf(survivor)};
  words["survivor"] = {PodOf(survivor)};
  words["lost_pods"] = LostPods(others);
  words["etcdctl"] = {EtcdctlOn(host, survivor), /*is_shell=*/true};
  const bool is_unnamed = !others.empty() && others.front().name.empty();
  Steps steps =
      node::StepsFor(host, is_unnamed ? ForUnnamedMember(templates, words) : templates, words);
  steps = GuardData(std::move(steps), DataOfRemovedMembers(survivor, others, host, words));

  if (!host.ephemeral_storage.empty() && !steps.empty()) {
    steps.insert(steps.begin(), {.sentence = "first save a snapshot: a change that replaces the "
                                             "survivor's pod or container deletes its data"});
  }
  std::vector<std::string> members;
  std::vector<std::string> further;
  for (const Member& member : others) {
    members.push_back(NameOf(member));
    const std::string called = CalledIn(templates, member);
    if (members.size() == 1 || called.empty()) continue;
    further.push_back(node::UsesWord(templates, "url")
                          ? fmt::format("{} and {}", called, ShellWord(UrlsOf(member)))
                          : called);
  }
  if (!further.empty()) {
    steps.push_back(
        {.sentence = fmt::format("then do the same with {}", fmt::join(further, ", then with "))});
  }
  return WithAction(Action::kReplaceMember, std::move(steps), members);
}

Steps UntriedNote(const node::Node& host) {
  if (node::WasRunWithRealProgram(*host.kind)) return {};
  return {{.sentence =
               fmt::format("these steps have not been run on a real {} node", host.kind->name)}};
}

node::NodeCommand HoldBack(const node::Node& host, const std::vector<Member>& removed) {
  std::string name;
  if (!removed.empty()) {
    name = removed.front().name.empty() ? HostOf(removed.front()) : NewNameOf(removed.front());
  }
  return node::CommandFor(host, host.kind->procedures.hold_back, {{"name", {name}}});
}

Steps ResumeStep(const node::Node& host) {
  node::NodeCommand resume = node::CommandFor(host, host.kind->procedures.resume);
  if (resume.empty()) return {};
  return WithCommand({.sentence = "when etcd serves again, revert the command that you ran first"},
                     std::move(resume));
}

Steps StartStep(const node::Node& host, bool starts_itself, std::string_view member_name) {
  if (starts_itself) {
    return {
        {.sentence = "wait for etcd to be restarted automatically (kubelet takes up to 5 minutes)",
         .action = Action::kWait}};
  }
  if (const auto [note, command] = node::HowToStart(host); note.empty() && command.empty()) {
    return {{.sentence = "start etcd with its usual flags; do not use --force-new-cluster",
             .action = Action::kStart}};
  }
  return StartCommand("start etcd", host, member_name);
}

Steps StartNodeStep(const node::Node& host, Fact starts_at_boot, std::string_view member_name,
                    std::string_view disk) {
  const std::string start = fmt::format("start the node with {}", disk);
  if (const Steps& unlock = host.kind->procedures.unlock; !unlock.empty()) {
    return WithAction(Action::kStart, Prefixed(start + ": ", unlock));
  }
  if (starts_at_boot.is_yes()) {
    return {{.sentence = start + " or copy: etcd starts automatically", .action = Action::kStart}};
  }
  return StartCommand(
      fmt::format("{}, then start etcd on it{}", start, UnlessStarted(starts_at_boot)), host,
      member_name);
}

Steps AfterNodesStart(const node::Node& host, Fact starts_at_boot, std::string_view member_name) {
  const Steps& unlock = host.kind->procedures.unlock;
  if (unlock.empty() && !starts_at_boot.is_yes()) {
    return StartCommand(fmt::format("start etcd on each node{}", UnlessStarted(starts_at_boot)),
                        host, member_name);
  }
  Steps steps = WithAction(Action::kStart, unlock);
  std::erase_if(steps, [](const Step& step) { return step.command.empty(); });
  return steps;
}

Steps StopStep(const node::Node& host) {
  Step step = {.sentence = "stop etcd", .action = Action::kStop};
  node::NodeCommand stop = node::StopCommand(host);
  if (host.supervisor() == node::Supervisor::kTalos) {
    step.sentence += ": " + stop.shell;
    return {std::move(step)};
  }
  if (host.supervisor() == node::Supervisor::kStatefulSet) step.sentence += " on every member";
  if (host.supervisor() == node::Supervisor::kWorker && stop.empty()) {
    step.sentence += ": stop the service that runs kubelet, then the containers of etcd's pod";
  }
  step.is_one_line = !stop.empty();
  return WithCommand(std::move(step), std::move(stop));
}

Steps RestartStep(const node::Node& host) {
  return WithCommand({.sentence = "restart etcd on this node", .action = Action::kRestart},
                     node::RestartCommand(host));
}

Steps WithCommand(Step step, node::NodeCommand command) {
  Steps steps = std::move(command.lookups);
  for (Step& lookup : steps) lookup.place = step.place;
  step.command = std::move(command.shell);
  steps.push_back(std::move(step));
  return steps;
}

Member AsItListens(Member member, const node::Manifest* etcd) {
  if (etcd != nullptr && !etcd->listen_client_urls.empty()) {
    member.client_urls = etcd->listen_client_urls;
  }
  return member;
}

bool IsSame(const Member& former, const Member& now) {
  return (!former.name.empty() && former.name == now.name) ||
         HaveCommonUrl(former.peer_urls, now.peer_urls);
}

std::vector<Member> ToBringBack(std::vector<Member> removed, const std::vector<Member>& before) {
  if (before.empty()) return removed;
  std::erase_if(removed, [](const Member& member) { return member.name.empty(); });
  for (const Member& former : raftlog::SortedByName(before)) {
    const auto is_it = [&](const Member& member) { return IsSame(former, member); };
    if (removed.size() < before.size() && std::ranges::none_of(removed, is_it))
      removed.push_back(former);
  }
  return removed;
}

}  // namespace rescue::procedures
