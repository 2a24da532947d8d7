#include "rescue/observe/commands.h"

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
  commands.start =
      TextOf(live::IsCopy(target) ? report::StartNodeStep(kind, self.name)
                                  : report::StartStep(kind, datadir::StartsPod(target), self.name));
  commands.stop = kind.stop;
  commands.restart = node::RestartCommand(kind);
  commands.etcdctl = commands.etcdctl_of_others = EtcdctlAt(kind, self);
  std::vector<raftlog::Member> others;
  for (const causes::MemberState& other : observed.others) {
    if (other.member.id != 0) others.push_back(other.member);
    if (other.reach == causes::Reach::kHasLeader)
      commands.etcdctl_of_others = EtcdctlAt(kind, other.member);
  }
  commands.renew = TextOf(node::RenewStep(kind, faults));
  // rejoin keeps no journal, and so does not take --journal.
  commands.rejoin = TextOf(report::ReplaceMemberStep(
      kind, self.name, target.words.substr(0, target.words.rfind(" --journal "))));
  if (observed.access.free_bytes)
    commands.free_disk = TextOf(datadir::FreeDiskStep(target, *node::MachineFiles()));
  commands.free_quota = TextOf(report::CompactionStep(
      kind, self, others, backend.compacted < backend.latest.main ? backend.latest.main : 0));
  return commands;
}

std::optional<std::string> FindApplyOptions(const datadir::Target& target,
                                            const etcd::Findings& findings,
                                            const etcd::Advice* advice,
                                            const causes::Alarms& alarms) {
  Result<etcd::Advice> made;
  if (advice == nullptr) {
    etcd::PlanOptions base;
    base.token = "etcd-rescue";  // only to see whether a restore with new IDs works
    if (const node::Manifest* const etcd = target.manifest(); etcd != nullptr && !findings.log) {
      base.name = etcd->name;
      base.peer_urls = etcd->initial_advertise_peer_urls;
    }
    made = etcd::Advise(*target.data, findings, base);
    if (!made) return "";
    advice = &*made;
  }
  if (!advice->recommended) {
    // apply itself asks for what it lacks, such as the member's name.
    const bool lacks_input =
        std::ranges::any_of(advice->alternatives, [](const etcd::Alternative& way) {
          return way.error && way.error->kind == ErrorKind::kUsage;
        });
    return lacks_input ? std::optional<std::string>("") : std::nullopt;
  }
  const etcd::Alternative& way = advice->alternatives[*advice->recommended];
  if (way.options.strategy == etcd::Strategy::kRebuild) return way.flags;
  std::vector<std::string> options;
  if (!way.is_default()) options.push_back(way.flags);
  if (!alarms.corrupt.empty()) options.emplace_back("--clear-alarms");
  if (alarms.no_space) options.emplace_back("--compact");
  return fmt::format("{}", fmt::join(options, " "));
}

}  // namespace rescue::observe
