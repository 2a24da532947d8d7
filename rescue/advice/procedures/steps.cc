#include "rescue/advice/procedures/steps.h"

#include <cctype>

#include "rescue/advice/node/certificates.h"
#include "rescue/advice/node/etcdctl.h"
#include "rescue/common/base/step_list.h"
#include "rescue/etcd/inspect/identity.h"

namespace rescue::procedures {
namespace {

using raftlog::Member;

bool HasPlaceholder(const Steps& steps, std::string_view word) {
  const StandIn any[] = {{word, "-"}};
  return FillIn(steps, any) != steps;
}

// Replaces the word N with the ordinal of the member's pod: that of etcd-1 is 1.
std::string WithOrdinal(std::string text, std::string_view member) {
  const std::string_view number = member.substr(member.rfind('-') + 1);
  if (number.empty() || number.find_first_not_of("0123456789") != std::string_view::npos) {
    return text;
  }
  const auto is_letter = [&](std::size_t at) {
    return at < text.size() && std::isalnum(static_cast<unsigned char>(text[at])) != 0;
  };
  for (std::size_t at = 0; (at = text.find('N', at)) != std::string::npos; ++at) {
    if (!is_letter(at - 1) && !is_letter(at + 1)) text.replace(at, 1, number);
  }
  return text;
}

// Returns `sentence`, followed by this kind's way to start etcd.
Step StartCommand(std::string sentence, const node::NodeKind& kind, std::string_view member_name) {
  if (!kind.procedures.start_note.empty()) {
    sentence += fmt::format(": {}", kind.procedures.start_note);
  }
  Step step = {
      .sentence = std::move(sentence),
      .command = std::string(kind.procedures.start),
      .action = kind.supervisor == node::Supervisor::kTalos ? Action::kWait : Action::kStart,
      .is_one_line = kind.procedures.start_note.empty() && !kind.procedures.start.empty()};
  if (kind.supervisor == node::Supervisor::kStatefulSet) {
    step.sentence = WithOrdinal(step.sentence, member_name);
    step.command.shell = WithOrdinal(step.command.shell, member_name);
  }
  return step;
}

// A member that was added and never started has no name, so these steps use its address instead.
// Where a command needs the name, the placeholder stays, and is explained.
Steps ForUnnamedMember(Steps steps) {
  for (Step& step : steps) {
    if (step.action != Action::kRemoveMember) continue;
    step = {.sentence = "delete the Node with the address ADDRESS, if there is one",
            .place = StepPlace::Other("in Kubernetes")};
  }
  const auto needs_name = [](const Step& step) {
    return HasPlaceholder({{.command = step.command}}, "NAME");
  };
  if (const auto first = std::ranges::find_if(steps, needs_name); first != steps.end()) {
    steps.insert(first, {.sentence = "replace NAME with the name of the member at ADDRESS"});
    return steps;
  }
  const StandIn by_address[] = {{"NAME", "ADDRESS"}, {"NODE", "ADDRESS"}};
  for (Step& step : steps) step.sentence = FillIn(step.sentence.text(), by_address);
  return steps;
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

std::string NewNameOf(const Member& member) {
  if (member.name.empty()) return {};
  std::string name = Printable(member.name, 100);
  name.erase(0, name.find_first_not_of('-'));
  return name.empty() ? Hex16(member.id) : name;
}

std::string HostOf(const Member& member) {
  if (member.peer_urls.empty()) return {};
  std::string host = member.peer_urls.front();
  if (const std::size_t scheme = host.find("://"); scheme != std::string::npos) {
    host.erase(0, scheme + 3);
  }
  return Printable(host.substr(0, host.rfind(':')), 100);
}

std::string UrlsOf(const Member& member) {
  return Printable(fmt::format("{}", fmt::join(member.peer_urls, ",")), 400);
}

std::string EtcdctlOn(const node::NodeKind& kind, const Member& member) {
  // talosctl names the node, and not an address that etcd listens on.
  const std::vector<std::string>& urls =
      kind.procedures.compacts ? member.client_urls : member.peer_urls;
  return node::EtcdctlFor(kind, urls.empty() ? "" : urls.front());
}

Steps BringBack(const Member& survivor, std::vector<Member> others, const node::NodeKind& kind) {
  // Returns what a member is called in these steps.
  const auto called = [&](const Member& member) -> std::string {
    const bool takes_name = HasPlaceholder(kind.procedures.others, "NAME");
    if (!takes_name && !HasPlaceholder(kind.procedures.others, "NODE")) {
      return HasPlaceholder(kind.procedures.others, "ADDRESS") ? ShellWord(HostOf(member)) : "";
    }
    if (member.name.empty()) return "the node at " + ShellWord(HostOf(member));
    return ShellWord(takes_name ? NewNameOf(member) : NodeOf(NewNameOf(member)));
  };
  // A StatefulSet starts its pods in the order of their ordinals.
  if (kind.supervisor == node::Supervisor::kStatefulSet) {
    std::ranges::sort(others, {}, [](const Member& member) {
      return std::tuple(member.name.empty(), member.name.size(), member.name);
    });
  }
  const std::string host = HostOf(survivor);
  const std::string own_name = Printable(survivor.name, 100);
  std::vector<StandIn> words = {{"HERE", host}, {"SURVIVOR", own_name}};
  std::string name;
  std::string node_name;
  std::string urls;
  std::string address;
  Steps rest;
  std::vector<std::string> members;
  for (const auto& member : others) {
    if (member.peer_urls.empty()) continue;
    members.push_back(NameOf(member));
    if (called(member).empty()) continue;
    if (urls.empty()) {
      name = NewNameOf(member);
      node_name = NodeOf(name);
      urls = UrlsOf(member);
      address = HostOf(member);
      words.insert(words.end(),
                   {{"NAME", name}, {"NODE", node_name}, {"URL", urls}, {"ADDRESS", address}});
    } else {
      std::string same = "then do the same with " + called(member);
      if (HasPlaceholder(kind.procedures.others, "URL")) {
        same += " and " + ShellWord(UrlsOf(member));
      }
      rest.push_back({.sentence = std::move(same)});
    }
  }
  const bool is_unnamed = !urls.empty() && name.empty();
  Steps steps =
      FillIn(is_unnamed ? ForUnnamedMember(kind.procedures.others) : kind.procedures.others, words);
  Append(steps, std::move(rest));
  return WithAction(Action::kReplaceMember, std::move(steps), members);
}

std::string HoldBack(const node::NodeKind& kind, const std::vector<Member>& removed) {
  std::string name;
  if (!removed.empty()) {
    name = removed.front().name.empty() ? HostOf(removed.front()) : NewNameOf(removed.front());
  }
  const StandIn word[] = {{"NAME", name}};
  return FillIn(kind.procedures.hold_back, word);
}

Steps StartStep(const node::NodeKind& kind, bool starts_itself, std::string_view member_name) {
  if (starts_itself) {
    return {
        {.sentence = "wait for etcd to be restarted automatically (kubelet takes up to 5 minutes)",
         .action = Action::kWait}};
  }
  if (kind.procedures.start.empty() && kind.procedures.start_note.empty()) {
    return {{.sentence = "start etcd with its usual flags; do not use --force-new-cluster",
             .action = Action::kStart}};
  }
  return {StartCommand("start etcd", kind, member_name)};
}

Steps StartNodeStep(const node::NodeKind& kind, Fact starts_at_boot, std::string_view member_name,
                    std::string_view disk) {
  const std::string start = fmt::format("start the node with {}", disk);
  if (!kind.procedures.unlock.empty()) {
    return WithAction(Action::kStart, Prefixed(start + ": ", kind.procedures.unlock));
  }
  if (starts_at_boot.is_yes()) {
    return {{.sentence = start + " or copy: etcd starts automatically", .action = Action::kStart}};
  }
  return {
      StartCommand(fmt::format("{}, then start etcd on it{}", start, UnlessStarted(starts_at_boot)),
                   kind, member_name)};
}

Steps AfterNodesStart(const node::NodeKind& kind, Fact starts_at_boot,
                      std::string_view member_name) {
  if (kind.procedures.unlock.empty() && !starts_at_boot.is_yes()) {
    return {StartCommand(fmt::format("start etcd on each node{}", UnlessStarted(starts_at_boot)),
                         kind, member_name)};
  }
  Steps steps = WithAction(Action::kStart, kind.procedures.unlock);
  std::erase_if(steps, [](const Step& step) { return step.command.empty(); });
  return steps;
}

Steps StopStep(const node::NodeKind& kind) {
  Step step = {.sentence = "stop etcd", .action = Action::kStop};
  if (kind.supervisor == node::Supervisor::kTalos) {
    step.sentence += fmt::format(": {}", kind.procedures.stop);
  } else if (!kind.procedures.stop.empty()) {
    if (kind.supervisor == node::Supervisor::kStatefulSet) step.sentence += " on every member";
    step.command.shell = kind.procedures.stop;
    step.is_one_line = true;
  } else if (kind.supervisor == node::Supervisor::kWorker) {
    step.sentence += ": stop the service that runs kubelet, then the containers of etcd's pod";
  }
  return {std::move(step)};
}

Steps RestartStep(const node::NodeKind& kind) {
  if (node::IsStaticPod(kind) && !kind.procedures.install.empty()) {
    // Without crictl, kubelet has to be shown that the pod is gone.
    return {
        {.sentence = "restart etcd on this node",
         .command = fmt::format("{}; sleep 30; {}", kind.procedures.stop, kind.procedures.start),
         .action = Action::kRestart}};
  }
  return {{.sentence = "restart etcd on this node",
           .command = node::RestartCommand(kind),
           .action = Action::kRestart}};
}

Member AsItListens(Member member, const node::Manifest* etcd) {
  if (etcd != nullptr && !etcd->listen_client_urls.empty()) {
    member.client_urls = etcd->listen_client_urls;
  }
  return member;
}

bool IsSame(const Member& former, const Member& now) {
  return (!former.name.empty() && former.name == now.name) ||
         std::ranges::any_of(former.peer_urls, [&](const std::string& url) {
           return compat::Contains(now.peer_urls, url);
         });
}

std::vector<Member> ToBringBack(std::vector<Member> removed, const std::vector<Member>& before) {
  const auto never_started = [](const Member& member) { return member.name.empty(); };
  if (before.empty() || std::ranges::none_of(removed, never_started)) return removed;
  std::erase_if(removed, never_started);
  for (const Member& former : before) {
    const auto is_it = [&](const Member& member) { return IsSame(former, member); };
    if (std::ranges::none_of(removed, is_it)) removed.push_back(former);
  }
  return removed;
}

}  // namespace rescue::procedures
