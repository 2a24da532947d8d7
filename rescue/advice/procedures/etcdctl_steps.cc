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
std::string WithoutFunction(const node::NodeKind& kind, const std::string& call) {
  const bool is_shadowed =
      kind.procedures.etcdctl.program.empty() || kind.procedures.etcdctl.program == "etcdctl";
  return is_shadowed ? "command " + call : call;
}

// A member rejects a token that another member has issued until it has applied that login itself
// (etcd issue 18437). With a user, each member is therefore the only endpoint of its command.
Steps DefragOneByOne(const node::NodeKind& kind, node::Etcdctl etcdctl,
                     const std::vector<std::string>& other_urls) {
  Steps steps = {TypedHere(fmt::format("etcdctl defrag{}", kLongTimeout))};
  for (const std::string& url : other_urls) {
    etcdctl.endpoint = url;
    const std::string call = node::EtcdctlFor(node::WithEtcdctl(kind, etcdctl), url);
    steps.push_back(
        TypedHere(fmt::format("{} defrag{}", WithoutFunction(kind, call), kLongTimeout)));
  }
  return steps;
}

// `defrag --cluster` would fail on a member that is down, so this names the endpoints. A member that
// cannot be named is defragmented on its own node.
Steps DefragSteps(const node::NodeKind& kind, const raftlog::Member& self,
                  const std::vector<raftlog::Member>& others) {
  const std::string own_url = self.client_urls.empty() ? "" : self.client_urls.front();
  const node::Etcdctl etcdctl = node::ResolveEtcdctl(kind, own_url);
  // A wrapper or a container that sets the variable itself accepts no other endpoint.
  const bool accepts_endpoints = !kind.procedures.etcdctl.has_endpoint_variable;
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
    Steps steps = DefragOneByOne(kind, etcdctl, urls);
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

const node::NodeKind& WithUser(const node::NodeKind& kind, const etcd::Users& users) {
  if (!users.are_in_force || !kind.procedures.compacts || !kind.procedures.etcdctl.user.empty()) {
    // A row, which stays. NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter)
    return kind;
  }
  const bool is_root = users.administrators.empty() || users.administrators.contains("root");
  node::Etcdctl etcdctl = kind.procedures.etcdctl;
  etcdctl.user = is_root ? "root" : Printable(*users.administrators.begin());
  return node::WithEtcdctl(kind, etcdctl);
}

Steps GetEtcdctlStep(const node::NodeKind& kind, const raftlog::Member& self) {
  // A node without crictl may have an etcdctl of its own.
  const bool has_other_way = node::IsStaticPod(kind) && kind.procedures.etcdctl.exec.empty();
  if (!kind.procedures.install.empty() && !has_other_way) {
    return {{.sentence = kind.procedures.install, .place = StepPlace::Here()}};
  }
  if (kind.procedures.no_etcdctl.empty()) return {};
  const std::string name = Printable(self.name, 100);
  const StandIn word[] = {{"SURVIVOR", name}};
  return {{.sentence = "if etcdctl is missing: " + FillIn(kind.procedures.no_etcdctl, word),
           .place = StepPlace::Here()}};
}

Steps CompactionStep(const node::NodeKind& kind, const raftlog::Member& self,
                     const std::vector<raftlog::Member>& others, std::uint64_t revision) {
  Steps steps = {Heading("free space in the database, so that etcd accepts writes again")};
  if (!kind.procedures.shell.empty()) steps.push_back(Heading(std::string(kind.procedures.shell)));
  if (!kind.procedures.compacts) {
    for (const raftlog::Member& member : others)
      steps.push_back({.command = EtcdctlOn(kind, member) + " defrag"});
    steps.push_back({.command = EtcdctlOn(kind, self) + " defrag"});
    steps.push_back({.command = EtcdctlOn(kind, self) + " alarm disarm"});
    steps.push_back(
        {.sentence = fmt::format("this does not compact, so if the alarm returns, raise "
                                 "quota-backend-bytes in {}",
                                 kind.procedures.edited_in)});
    return steps;
  }
  Append(steps, GetEtcdctlStep(kind, self));
  // A shell function keeps the following commands short.
  if (const std::string call = EtcdctlOn(kind, self); call != "etcdctl") {
    steps.push_back(
        TypedHere(fmt::format("etcdctl() {{ {} \"$@\"; }}", WithoutFunction(kind, call))));
  }
  if (revision != 0) {
    steps.push_back(
        TypedHere(fmt::format("etcdctl compact --physical {}{}", revision, kLongTimeout)));
  }
  Append(steps, DefragSteps(kind, self, others));
  steps.push_back(TypedHere("etcdctl alarm disarm"));
  return steps;
}

}  // namespace rescue::procedures
