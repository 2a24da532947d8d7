#include "rescue/observe/commands.h"

#include "rescue/causes/cures.h"
#include "rescue/datadir/full_disk.h"
#include "rescue/live/peer_probe.h"
#include "rescue/node/etcdctl.h"
#include "rescue/node/machine.h"
#include "rescue/report/etcdctl_steps.h"
#include "rescue/report/replace_member.h"
#include "rescue/report/steps.h"

namespace rescue::observe {
namespace {

std::string EtcdctlAt(const node::NodeKind& kind, const raftlog::Member& member) {
  // Talos has its own client, with other verbs.
  if (!kind.compacts) return "etcdctl";
  return node::EtcdctlFor(kind, member.client_urls.empty() ? "" : member.client_urls.front());
}

void AddStartAndStop(const datadir::Target& target, const node::NodeKind& kind,
                     const causes::Observations& observed, causes::Commands& commands) {
  const std::string& name = observed.self.member.name;
  commands.start = live::IsCopy(target) ? report::StartNodeStep(kind, name)
                                        : report::StartStep(kind, datadir::StartsPod(target), name);
  const bool is_stopped_for_good =
      target.node && target.node->layout.stays_stopped && !observed.process.is_running;
  if (!is_stopped_for_good && !live::IsCopy(target)) commands.stop = report::StopStep(kind);
  // The commands for a StatefulSet scale all of it, which would stop the other members.
  const bool may_have_running_members =
      std::ranges::any_of(observed.others, [](const causes::MemberState& other) {
        return other.reach != causes::Reach::kDown && other.reach != causes::Reach::kUnreachable;
      });
  if (kind.supervisor == node::Supervisor::kStatefulSet && may_have_running_members &&
      !live::IsCopy(target)) {
    commands.start = {{.sentence = "wait for kubelet to restart this member's pod, or delete the "
                                   "pod to skip the back-off",
                       .action = Action::kWait}};
    if (std::ranges::contains(observed.others, causes::Reach::kHasLeader,
                              &causes::MemberState::reach)) {
      commands.stop = causes::Say("keep etcd from running in this member's pod", Action::kStop);
    }
  }
}

}  // namespace

causes::Commands MakeCommands(const datadir::Target& target, const causes::Observations& observed,
                              const etcd::Findings* findings,
                              const node::CertificateFaults& faults) {
  const etcd::Backend backend =
      findings != nullptr ? findings->backend.value_or(etcd::Backend()) : etcd::Backend();
  const node::NodeKind& kind = report::WithUser(*target.places.kind, backend.users);
  const raftlog::Member self = report::AsItListens(observed.self.member, target.manifest());
  causes::Commands commands;
  commands.target = target.words;
  commands.directory = ShellWord(target.name);
  std::vector<raftlog::Member> serving;
  commands.etcdctl = commands.etcdctl_of_others = EtcdctlAt(kind, self);
  for (const causes::MemberState& other : observed.others) {
    if (other.reach != causes::Reach::kHasLeader) continue;
    if (other.member.id != 0) serving.push_back(other.member);
    const auto own_entry =
        std::ranges::find(other.members, other.member.peer_urls, &raftlog::Member::peer_urls);
    commands.etcdctl_of_others =
        EtcdctlAt(kind, own_entry != other.members.end() ? *own_entry : other.member);
  }
  AddStartAndStop(target, kind, observed, commands);
  commands.restart = report::RestartStep(kind);
  commands.renew = node::RenewStep(kind, faults);
  commands.rejoin = report::ReplaceMemberStep(kind, self.name, target.words_without_journal);
  if (observed.access.free_bytes) {
    commands.free_disk = datadir::FreeDiskStep(target, *node::MachineFiles());
  }
  commands.free_quota = report::CompactionStep(
      kind, self, serving, backend.compacted < backend.latest.main ? backend.latest.main : 0);
  return commands;
}

}  // namespace rescue::observe
