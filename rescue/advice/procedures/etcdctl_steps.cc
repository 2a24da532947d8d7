#include "rescue/advice/procedures/etcdctl_steps.h"

#include "rescue/advice/node/etcdctl.h"
#include "rescue/advice/procedures/steps.h"
#include "rescue/common/base/step_list.h"

namespace rescue::procedures {
namespace {

constexpr std::string_view kDefaultEndpoint = "127.0.0.1:2379";

Step TypedHere(std::string command) {
  return {.command = std::move(command), .place = StepPlace::Here()};
}

// etcdctl's default of 5 seconds is too short for a full database.
Step WithLongTimeout(node::Etcdctl etcdctl, std::string_view verb) {
  if (!etcdctl.environment.empty()) etcdctl.environment.insert(0, "-u ETCDCTL_COMMAND_TIMEOUT ");
  return TypedHere(fmt::format("{} {} --command-timeout=10m", node::Format(etcdctl), verb));
}

// `defrag --cluster` would fail on a member that is down, so this names the endpoints. A member that
// cannot be named is defragmented on its own node.
Steps DefragSteps(node::Etcdctl etcdctl, const raftlog::Member& self,
                  const std::vector<raftlog::Member>& others) {
  std::set<std::string> seen(self.client_urls.begin(), self.client_urls.end());
  std::vector<std::string> urls;
  Steps elsewhere;
  for (const raftlog::Member& other : others) {
    const std::string url = causes::ClientUrlOf(other);
    // A wrapper or a container that sets the variable itself accepts no other endpoint.
    if (!etcdctl.has_endpoint_variable && !url.empty() && seen.insert(url).second) {
      urls.push_back(url);
    } else {
      elsewhere.push_back(
          {.sentence = "run the same defrag", .place = StepPlace::On(NameOf(other))});
    }
  }
  // A member rejects a token that another member has issued until it has applied that login itself
  // (etcd issue 18437). With a user, each member is therefore the only endpoint of its command.
  if (etcdctl.user.empty() && !urls.empty()) {
    etcdctl.endpoint =
        fmt::format("{},{}", etcdctl.endpoint.empty() ? kDefaultEndpoint : etcdctl.endpoint,
                    fmt::join(urls, ","));
    urls.clear();
  }
  Steps steps = {WithLongTimeout(etcdctl, "defrag")};
  for (const std::string& url : urls) {
    etcdctl.endpoint = url;
    steps.push_back(WithLongTimeout(etcdctl, "defrag"));
  }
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
  const node::Etcdctl etcdctl =
      node::ResolveEtcdctl(host, self.client_urls.empty() ? "" : self.client_urls.front());
  if (revision != 0) {
    steps.push_back(WithLongTimeout(etcdctl, fmt::format("compact --physical {}", revision)));
  }
  Append(steps, DefragSteps(etcdctl, self, others));
  steps.push_back(TypedHere(node::Format(etcdctl) + " alarm disarm"));
  return steps;
}

}  // namespace rescue::procedures
