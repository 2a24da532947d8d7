#include "rescue/report/steps.h"

#include <cctype>
#include <ranges>

#include "rescue/base/command.h"
#include "rescue/node/etcdctl.h"

namespace rescue::report {
namespace {

using raftlog::Member;

// Where others reach the survivor.
std::string HostOf(const Member& survivor) {
  if (survivor.peer_urls.empty()) return {};
  std::string host = survivor.peer_urls.front();
  if (const std::size_t scheme = host.find("://"); scheme != std::string::npos) {
    host.erase(0, scheme + 3);
  }
  return Printable(host.substr(0, host.rfind(':')), 100);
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
  std::string name = member.name.empty() ? NameOf(member) : Printable(member.name, 100);
  if (member.name.empty()) {
    if (const std::size_t scheme = name.find("//"); scheme != std::string::npos) {
      name.erase(0, scheme + 2);
    }
    std::ranges::replace_if(
        name, [](unsigned char c) { return std::isalnum(c) == 0 && c != '.'; }, '-');
  }
  name.erase(0, name.find_first_not_of('-'));
  return name.empty() ? Hex16(member.id) : name;
}

std::string UrlsOf(const Member& member) {
  return Printable(fmt::format("{}", fmt::join(member.peer_urls, ",")), 400);
}

std::string WithPlaces(std::string_view lines, std::string_view here, std::string_view there) {
  std::string turned;
  for (const auto part : std::views::split(lines, '\n')) {
    std::string_view line(part);
    if (!turned.empty()) turned += '\n';
    for (const auto& [place, by] : {std::pair(kHere, here), {kThere, there}}) {
      if (!line.starts_with(place)) continue;
      turned += by;
      line.remove_prefix(place.size());
      break;
    }
    turned += line;
  }
  return turned;
}

std::string On(const Member& member) { return fmt::format("on {}: ", ShellWord(NameOf(member))); }

std::string WithEtcdctl(std::string_view lines, const node::NodeKind& kind,
                        const Member& survivor) {
  const std::string plain = fmt::format("{}etcdctl ", kHere);
  const std::string url = survivor.client_urls.empty() ? "" : survivor.client_urls.front();
  const std::string full = fmt::format("{}{} ", kHere, node::EtcdctlFor(kind, url));
  std::string whole = fmt::format("\n{}", lines);
  for (std::size_t at = 0; (at = whole.find("\n" + plain, at)) != std::string::npos;) {
    whole.replace(at + 1, plain.size(), full);
    at += full.size();
  }
  return whole.substr(1);
}

std::string BringBack(const Member& survivor, const std::vector<Member>& others,
                      const node::NodeKind& kind) {
  const StandIn one[] = {{"NAME", "-"}, {"NODE", "-"}};
  const bool names_one = FillIn(kind.others, one) != kind.others;
  const std::string host = HostOf(survivor);
  const std::string own_name = Printable(survivor.name, 100);
  std::vector<StandIn> words = {{"HERE", host}, {"SURVIVOR", own_name}};
  std::string name;
  std::string node_name;
  std::string urls;
  std::string rest;
  for (const auto& member : others) {
    if (member.peer_urls.empty() || !names_one) continue;
    if (name.empty()) {
      name = NewNameOf(member);
      node_name = NodeOf(name);
      urls = UrlsOf(member);
      words.insert(words.end(), {{"NAME", name}, {"NODE", node_name}, {"URL", urls}});
    } else {
      rest += fmt::format(
          "\n"
          "then do the same with {}",
          ShellWord(NewNameOf(member)));
      if (kind.others.contains("URL")) rest += " and " + ShellWord(UrlsOf(member));
    }
  }
  return WithEtcdctl(FillIn(kind.others, words), kind, survivor) + rest;
}

std::string HoldBack(const node::NodeKind& kind, const std::vector<Member>& removed) {
  const std::string name = removed.empty() ? "" : NewNameOf(removed.front());
  const StandIn word[] = {{"NAME", name}};
  return FillIn(kind.hold_back, word);
}

std::string StartStep(const node::NodeKind& kind, bool starts_itself) {
  if (starts_itself) {
    return "wait for etcd to be restarted automatically (kubelet takes up to 5 minutes)";
  }
  return kind.start.empty() ? "start etcd with its usual flags; do not use --force-new-cluster"
                            : "start etcd: " + std::string(kind.start);
}

std::string WithNumber(std::string step, std::string_view member) {
  const std::string_view number = member.substr(member.rfind('-') + 1);
  if (number.empty() || number.find_first_not_of("0123456789") != std::string_view::npos) {
    return step;
  }
  const auto is_letter = [&](std::size_t at) {
    return at < step.size() && std::isalnum(static_cast<unsigned char>(step[at])) != 0;
  };
  for (std::size_t at = 0; (at = step.find('N', at)) != std::string::npos; ++at) {
    if (!is_letter(at - 1) && !is_letter(at + 1)) step.replace(at, 1, number);
  }
  return step;
}

std::string StartNodeStep(const node::NodeKind& kind) {
  if (!kind.unlock.empty()) return fmt::format("start the node with this disk: {}", kind.unlock);
  return kind.is_restarted
             ? "start the node with this disk or copy: etcd starts automatically"
             : fmt::format("start the node with this disk, then start etcd on it: {}", kind.start);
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
           return std::ranges::contains(now.peer_urls, url);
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

}  // namespace rescue::report
