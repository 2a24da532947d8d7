#include "rescue/advice/procedures/etcdctl_steps.h"

#include "rescue/advice/node/etcdctl.h"
#include "rescue/advice/procedures/steps.h"
#include "rescue/common/base/step_list.h"

namespace rescue::procedures {
namespace {

// etcdctl's default of 5 seconds is too short for a full database.
constexpr std::string_view kLongTimeout = " --command-timeout=10m";

constexpr std::string_view kDefaultEndpoint = "127.0.0.1:2379";

Step TypedHere(std::string command) {
  return {.command = std::move(command), .place = StepPlace::Here()};
}

// Returns etcdctl's call in a form that bypasses the shell function of the same name.
std::string WithoutFunction(const node::Node& host, const std::string& call) {
  const std::string program = node::EtcdctlOf(host).program;
  const bool is_shadowed = program.empty() || program == "etcdctl";
  return is_shadowed ? "command " + call : call;
}

// A member rejects a token that another member has issued until it has applied that login itself
// (etcd issue 18437). With a user, each member is therefore the only endpoint of its command.
Steps DefragOneByOne(const node::Node& host, node::Etcdctl etcdctl,
                     const std::vector<std::string>& other_urls) {
  Steps steps = {TypedHere(fmt::format("etcdctl defrag{}", kLongTimeout))};
  for (const std::string& url : other_urls) {
    etcdctl.endpoint = url;
    const std::string call = node::Format(etcdctl);
    steps.push_back(
        TypedHere(fmt::format("{} defrag{}", WithoutFunction(host, call), kLongTimeout)));
  }
  return steps;
}

// `defrag --cluster` would fail on a member that is down, so this names the endpoints. A member that
// cannot be named is defragmented on its own node.
Steps DefragSteps(const node::Node& host, const raftlog::Member& self,
                  const std::vector<raftlog::Member>& others) {
  const std::string own_url = self.client_urls.empty() ? "" : self.client_urls.front();
  const node::Etcdctl etcdctl = node::ResolveEtcdctl(host, own_url);
  // A wrapper or a container that sets the variable itself accepts no other endpoint.
  const bool accepts_endpoints = !node::EtcdctlOf(host).has_endpoint_variable;
  std::set<std::string> seen(self.client_urls.begin(), self.client_urls.end());
  std::vector<std::string> urls;
  Steps elsewhere;
  for (const raftlog::Member& other : others) {
    const std::string url = causes::ClientUrlOf(other);
    if (accepts_endpoints && !url.empty() && seen.insert(url).second) {
      urls.push_back(url);
    } else {
      elsewhere.push_back(
          {.sentence = "run the same defrag", .place = StepPlace::On(NameOf(other))});
    }
  }
  if (!etcdctl.user.empty()) {
    Steps steps = DefragOneByOne(host, etcdctl, urls);
    Append(steps, std::move(elsewhere));
    return steps;
  }
  std::string command = "etcdctl defrag";
  if (!urls.empty()) {
    // A second --endpoints adds to the first one, but a single one replaces the default.
    if (etcdctl.endpoint.empty()) {
      urls.insert(urls.begin(),
                  etcdctl.has_endpoint_variable ? own_url : std::string(kDefaultEndpoint));
    }
    const std::string list = ShellWord(fmt::format("{}", fmt::join(urls, ",")));
    command = etcdctl.has_endpoint_variable ? fmt::format("ETCDCTL_ENDPOINTS={} {}", list, command)
                                            : fmt::format("{} --endpoints={}", command, list);
  }
  command += kLongTimeout;
  Steps steps = {TypedHere(std::move(command))};
  Append(steps, std::move(elsewhere));
  return steps;
}

}  // namespace

node::Node WithUser(node::Node host, const etcd::Users& users) {
  if (!users.are_in_force || !host.kind->procedures.compacts || !host.login.empty()) return host;
  const bool is_root = users.administrators.empty() || users.administrators.contains("root");
  host.login = is_root ? "root" : *users.administrators.begin();
  return host;
}

Steps GetEtcdctlStep(const node::Node& host, const raftlog::Member& self) {
  if (const std::string_view install = node::EtcdctlOf(host).install; !install.empty()) {
    return {{.sentence = install, .place = StepPlace::Here()}};
  }
  const std::string how =
      node::SentenceFor(host, host.kind->procedures.no_etcdctl, {{"survivor", {PodOf(self)}}});
  if (how.empty()) return {};
  return {{.sentence = "if etcdctl is missing: " + how, .place = StepPlace::Here()}};
}

Steps CompactionStep(const node::Node& host, const raftlog::Member& self,
                     const std::vector<raftlog::Member>& others, std::uint64_t revision) {
  Steps steps = {Heading("free space in the database, so that etcd accepts writes again")};
  if (!host.kind->procedures.shell.empty())
    steps.push_back(Heading(std::string(host.kind->procedures.shell)));
  if (!host.kind->procedures.compacts) {
    for (const raftlog::Member& member : others)
      steps.push_back({.command = EtcdctlOn(host, member) + " defrag"});
    steps.push_back({.command = EtcdctlOn(host, self) + " defrag"});
    steps.push_back({.command = EtcdctlOn(host, self) + " alarm disarm"});
    steps.push_back(
        {.sentence = fmt::format("this does not compact, so if the alarm returns, raise "
                                 "quota-backend-bytes in {}",
                                 node::SentenceFor(host, host.kind->procedures.edited_in))});
    return steps;
  }
  Append(steps, GetEtcdctlStep(host, self));
  // A shell function keeps the following commands short.
  if (const std::string call = EtcdctlOn(host, self); call != "etcdctl") {
    steps.push_back(
        TypedHere(fmt::format("etcdctl() {{ {} \"$@\"; }}", WithoutFunction(host, call))));
  }
  if (revision != 0) {
    steps.push_back(
        TypedHere(fmt::format("etcdctl compact --physical {}{}", revision, kLongTimeout)));
  }
  Append(steps, DefragSteps(host, self, others));
  steps.push_back(TypedHere("etcdctl alarm disarm"));
  return steps;
}

}  // namespace rescue::procedures
