#include "rescue/repair/observe/commands.h"

#include "rescue/advice/causes/cures.h"
#include "rescue/advice/node/etcdctl.h"
#include "rescue/advice/procedures/container_layer.h"
#include "rescue/advice/procedures/etcdctl_steps.h"
#include "rescue/advice/procedures/replace_member.h"
#include "rescue/advice/procedures/steps.h"
#include "rescue/common/base/linked_files.h"
#include "rescue/common/base/step_list.h"
#include "rescue/repair/datadir/ephemeral_data.h"
#include "rescue/repair/datadir/full_disk.h"
#include "rescue/repair/datadir/set_aside.h"

namespace rescue::observe {
namespace {

// The cluster's answer counts first: it may accept this node's certificate in place of a login, or
// have other users than this data.
bool NeedsLogin(const causes::Observations& observed, const etcd::Users& users) {
  bool needs_login = users.are_in_force;
  for (const causes::MemberState& other : observed.others) {
    if (other.cluster.needs_login.is_yes()) return true;
    if (other.cluster.needs_login.is_no()) needs_login = false;
  }
  return needs_login;
}

// Returns a rejoin that finds what this run has found.
StepCommand RejoinCommand(const datadir::Target& target, const raftlog::Member& self,
                          bool needs_login) {
  std::vector<CommandOption> options = target.options;
  // rejoin keeps no journal.
  std::erase_if(options, [](const CommandOption& option) { return option.name == "--journal"; });
  const bool is_name_known =
      self.id != 0 || (target.manifest() != nullptr && !target.manifest()->name.empty());
  if (!is_name_known && !self.name.empty()) {
    options.push_back({"--name=", self.name});
  }
  std::ranges::copy(datadir::OptionsOf(target.access), std::back_inserter(options));
  if (needs_login) options.push_back({"--user", std::string(datadir::kRootUser)});
  return RescueCommand("rejoin", target.argument, std::move(options));
}

Steps ShutDownSteps(const node::Node& host, const raftlog::Member& self) {
  node::NodeCommand command =
      node::CommandFor(host, host.kind->procedures.shut_down, procedures::WordsFor(self));
  if (command.empty()) return {};
  Steps steps = procedures::WithCommand({.action = Action::kStop}, std::move(command));
  steps.push_back({.sentence = "leave it switched off until it is to be replaced"});
  return steps;
}

void AddStartAndStop(const datadir::Target& target, const node::Node& host,
                     const causes::Observations& observed, causes::Commands& commands) {
  const std::string& name = observed.self.member.name;
  const node::Supervision supervision = target.supervision();
  commands.start = target.is_copy()
                       ? procedures::StartNodeStep(host, supervision.starts_at_boot, name)
                       : procedures::StartStep(host, datadir::StartsPod(target), name);
  if (target.data && !target.is_copy()) {
    if (Steps use = datadir::UseOnThisNodeStep(target, observed.self.member); !use.empty())
      commands.start = std::move(use);
  }
  const bool is_stopped_for_good = supervision.restarts.is_no() && !observed.process.is_running;
  // Stopping kubelet affects every pod of the node, and repairs work beside a crashing pod.
  const bool is_left_crashing =
      host.supervisor() == node::Supervisor::kWorker && !observed.process.is_running;
  if (!is_stopped_for_good && !is_left_crashing && !target.is_copy())
    commands.stop = procedures::StopStep(host);
  // The commands for a StatefulSet scale all of it, which would stop the other members.
  const bool may_have_running_members =
      std::ranges::any_of(observed.others, [](const causes::MemberState& other) {
        return other.reach != causes::Reach::kDown && other.reach != causes::Reach::kUnreachable;
      });
  if (host.supervisor() == node::Supervisor::kStatefulSet && may_have_running_members &&
      !target.is_copy()) {
    commands.start = {
        {.sentence = fmt::format(
             "wait for kubelet to restart this member's pod{}",
             host.ephemeral_storage.empty() ? ", or delete the pod to skip the back-off" : ""),
         .action = Action::kWait}};
    if (compat::Contains(observed.others, causes::Reach::kHasLeader, &causes::MemberState::reach)) {
      commands.stop = causes::Say("keep etcd from running in this member's pod", Action::kStop);
    }
  }
  if (observed.process.overdue) {
    const std::string restart(host.supervisor() == node::Supervisor::kWorker
                                  ? node::HowToStart(host).command.shell
                                  : "systemctl restart kubelet");
    commands.start = {{.sentence = "start etcd by restarting kubelet",
                       .command = restart,
                       .action = Action::kStart,
                       .is_one_line = !restart.empty()}};
  }
  // A node without a shell is switched off instead, and a StatefulSet's pod is gone once it is stopped.
  const bool can_confirm =
      host.kind->procedures.launcher.empty() && host.supervisor() != node::Supervisor::kStatefulSet;
  if (!commands.stop.empty() && can_confirm) {
    commands.confirm_stop = {ConfirmStep(Expectation::kStopped, target.argument, target.options)};
  }
}

}  // namespace

causes::Commands MakeCommands(const datadir::Target& target, const causes::Observations& observed,
                              const etcd::Findings* findings,
                              const node::CertificateFaults& faults) {
  const etcd::Backend backend =
      findings != nullptr ? findings->backend.value_or(etcd::Backend()) : etcd::Backend();
  node::Node host = procedures::WithUser(target.places.host, backend.users);
  const raftlog::Member self = procedures::AsItListens(observed.self.member, target.manifest());
  causes::Commands commands;
  // The diagnosis puts this step before all others.
  commands.save_first = datadir::SaveFirstStep(host);
  host.save_first.clear();
  commands.target = target.argument;
  commands.target_options = target.options;
  commands.directory = ShellWord(target.name);
  commands.access = datadir::OptionsOf(target.access);
  if (!target.is_copy()) {
    commands.launcher =
        node::CommandFor(host, host.kind->procedures.launcher, procedures::WordsFor(self)).shell;
  }
  commands.shut_down = ShutDownSteps(host, self);
  commands.has_etcdctl = host.kind->procedures.compacts;
  commands.is_etcdctl_portable = node::IsEtcdctlPortable(host);
  commands.get_etcdctl = procedures::GetEtcdctlStep(host, self);
  std::vector<raftlog::Member> serving;
  raftlog::Member healthy;
  commands.etcdctl = commands.etcdctl_of_others = procedures::EtcdctlOn(host, self);
  for (const causes::MemberState& other : observed.others) {
    if (other.reach != causes::Reach::kHasLeader) continue;
    healthy = other.member;
    // A diverged member is stopped before the others free space.
    if (other.member.id != 0 && !causes::HaveSameData(observed.self, other).is_no()) {
      serving.push_back(other.member);
    }
    const auto own_entry =
        std::ranges::find(other.members, other.member.peer_urls, &raftlog::Member::peer_urls);
    commands.etcdctl_of_others =
        procedures::EtcdctlOn(host, own_entry != other.members.end() ? *own_entry : other.member);
    if (other.is_leader) commands.etcdctl_of_leader = commands.etcdctl_of_others;
  }
  AddStartAndStop(target, host, observed, commands);
  commands.restart = procedures::RestartStep(host);
  commands.renew = node::RenewStep(host, faults);
  procedures::Replacement replacement = procedures::PlanReplacement(
      host, self, RejoinCommand(target, self, NeedsLogin(observed, backend.users)), healthy);
  commands.rejoin = std::move(replacement.unguarded);
  commands.set_aside = std::move(replacement.set_aside);
  if (!procedures::Rejoins(host)) commands.untried = procedures::UntriedNote(host);
  commands.leave_layer = procedures::LeaveLayerSteps(host);
  if (target.name.empty()) {
    // Nothing on this machine starts etcd.
    commands.start = commands.stop = commands.confirm_stop = {};
    commands.rejoin = causes::Say(
        "set this machine up as a new member; `etcd-rescue next` on a running member prints how");
  }
  if (observed.access.free_bytes) {
    commands.free_disk = datadir::FreeDiskStep(target, *MachineFiles());
  }
  commands.free_quota = procedures::CompactionStep(
      host, self, serving, backend.compacted < backend.latest.main ? backend.latest.main : 0);
  return commands;
}

}  // namespace rescue::observe
