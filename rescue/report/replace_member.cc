#include "rescue/report/replace_member.h"

#include "rescue/base/command.h"
#include "rescue/etcd/inspect/identity.h"
#include "rescue/report/steps.h"

namespace rescue::report {
namespace {

// Something on these kinds of nodes adds and removes members itself, and would work against
// `rejoin`. In the commands, "here" is a healthy member and "there" is the broken one.
struct ManagedKind {
  std::array<std::string_view, 4> kinds;
  std::string_view manager;
  std::string_view commands;
  bool then_others = false;  // the kind's steps after a rescue follow
};

constexpr ManagedKind kManagedKinds[] = {
    {{"talos"},
     "Talos",
     "talosctl -n HEALTHY etcd members\n"
     "talosctl -n HEALTHY etcd remove-member ID, with this member's ID",
     true},
    {{"openshift"},
     "OpenShift's etcd operator",
     "oc delete machine -n openshift-machine-api MACHINE\n"
     "without the Machine API: follow \"Replacing an unhealthy etcd member\" in OpenShift's "
     "documentation"},
    {{"openshift-two-nodes"}, "Pacemaker", "there: pcs resource cleanup etcd"},
    {{"kops"},
     "the etcd-manager of kOps",
     "in the cloud: replace this machine and its etcd volumes with empty ones; the new machine "
     "joins automatically"},
    {{"cluster-api", "cluster-api-azure", "eks-anywhere", "eks-anywhere-etcdadm"},
     "Cluster API",
     "in the management cluster: kubectl -n NAMESPACE delete machine MACHINE"},
    {{"rancher-k3s", "rancher-rke2"},
     "Rancher",
     "in Rancher: delete the machine of NODE; Rancher creates a new one"},
    {{"gardener"},
     "Gardener's etcd-druid",
     "kubectl delete pvc main-etcd-NAME --wait=false\n"
     "kubectl delete pod NAME"},
    {{"kubermatic"},
     "Kubermatic's etcd-launcher",
     "kubectl delete pvc data-NAME --wait=false\n"
     "kubectl delete pod NAME"},
    {{"k3k"},
     "K3s",
     "in the virtual cluster: kubectl delete node NODE\n"
     "then: delete this pod and its volume; the new pod joins automatically"},
    // They promote and evict learners, and check the member's name at each start (pkg/etcd/etcd.go).
    {{"k3s", "k3s-openrc"}, "K3s", "", true},
    {{"rke2"}, "RKE2", "", true},
    {{"rke"}, "RKE", "", true},
    {{"k0s"},
     "k0s",
     "here:  k0s etcd leave --peer-address ADDRESS, with this node's address",
     true},
    {{"constellation"},
     "Constellation",
     "in the cloud: delete both the VM and the state disk of NAME\n"
     "kubectl delete node NAME\n"
     "in the cloud: add one control-plane VM; it joins automatically"},
    {{"canonical-kubernetes"},
     "k8sd",
     "here:  k8s remove-node --force NAME\n"
     "there: snap remove --purge k8s, then install it again from the same channel\n"
     "here:  k8s get-join-token NAME\n"
     "there: k8s join-cluster with the token that the previous step prints"},
    {{"charmed-kubernetes"},
     "Juju",
     "on the Juju client: juju remove-unit --force etcd/N, with this unit's number\n"
     "then: juju add-unit etcd"},
};

const ManagedKind* FindManager(const node::NodeKind& kind) {
  const auto* const found = std::ranges::find_if(kManagedKinds, [&](const ManagedKind& row) {
    return std::ranges::contains(row.kinds, kind.name);
  });
  return found == std::end(kManagedKinds) ? nullptr : found;
}

// Returns an empty string if the survivor has no client URL that other machines can use.
std::string EndpointOption(const raftlog::Member& survivor) {
  const bool is_one_machine = std::ranges::all_of(survivor.peer_urls, etcd::IsLoopback);
  for (const std::string& url : survivor.client_urls) {
    const bool is_unspecified = url.contains("//0.0.0.0:") || url.contains("//[::]:");
    if (url.starts_with("http") && !is_unspecified && (is_one_machine || !etcd::IsLoopback(url))) {
      return " --endpoints=" + ShellWord(Printable(url, 200));
    }
  }
  return {};
}

}  // namespace

bool Rejoins(const node::NodeKind& kind) { return FindManager(kind) == nullptr; }

std::string ReplaceMemberStep(const node::NodeKind& kind, std::string_view member_name,
                              std::string_view words) {
  const ManagedKind* const managed = FindManager(kind);
  if (managed == nullptr) {
    return fmt::format("etcd-rescue rejoin{}{}", words.empty() ? "" : " ", words);
  }
  std::string commands(managed->commands);
  if (managed->then_others) {
    commands += fmt::format("{}{}", commands.empty() ? "" : "\n", kind.others);
  }
  raftlog::Member member;
  member.name = member_name;
  const std::string name = member_name.empty() ? "" : NewNameOf(member);
  const std::string node = NodeOf(name);
  const StandIn names[] = {{"NAME", name}, {"NODE", node}, {"HERE", "HEALTHY-MEMBER"}};
  return fmt::format("replace this member through {}, which manages etcd's membership:\n{}",
                     managed->manager,
                     WithPlaces(FillIn(commands, names), "on a healthy member: ", kHere));
}

std::string RejoinCommands(const node::NodeKind& kind, const raftlog::Member& survivor,
                           const std::vector<raftlog::Member>& others) {
  // After a rescue, the other pods of a StatefulSet do not exist until it is scaled up.
  if (!Rejoins(kind) || kind.stop.starts_with("kubectl scale")) return {};
  const bool has_configuration = !kind.manifest.empty() || !kind.unit.empty();
  const std::string endpoint = EndpointOption(survivor);
  std::vector<std::string> lines;
  for (const raftlog::Member& member :
       others.empty() ? std::vector(1, raftlog::Member()) : others) {
    const bool is_known = !member.peer_urls.empty();
    std::string& line = lines.emplace_back(is_known ? On(member) : "on each of them: ");
    line += "etcd-rescue rejoin";
    if (!has_configuration) {
      line += " " + (kind.data_directory.empty() ? "DIR" : ShellWord(kind.data_directory));
      line += " --peer-url=" + (is_known ? ShellWord(UrlsOf(member)) : "URL");
    }
    line += endpoint.empty() && !has_configuration ? " --endpoints=URL" : endpoint;
  }
  return fmt::format("{}", fmt::join(lines, "\n"));
}

}  // namespace rescue::report
