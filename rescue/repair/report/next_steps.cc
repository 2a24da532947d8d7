#include "rescue/repair/report/next_steps.h"

#include "rescue/advice/node/quota.h"
#include "rescue/advice/procedures/container_layer.h"
#include "rescue/advice/procedures/etcdctl_steps.h"
#include "rescue/advice/procedures/local_steps.h"
#include "rescue/advice/procedures/replace_member.h"
#include "rescue/advice/procedures/steps.h"
#include "rescue/common/base/step_list.h"
#include "rescue/repair/report/compaction_text.h"

namespace rescue::report {
namespace {

using raftlog::Member;

// `rejoin` needs learners, which etcd has had since 3.4.
Steps JoinWithoutLearners(const node::Node& host, const Member& survivor,
                          const std::vector<Member>& lost) {
  if (!host.kind->procedures.others.empty()) return procedures::BringBack(survivor, lost, host);
  const Steps templates = {
      {.command = "{etcdctl} member add {name} --peer-urls={url}", .place = StepPlace::Here()},
      {.sentence = "start etcd (same version) with an empty data directory and the settings that "
                   "member add prints",
       .place = StepPlace::There()}};
  return procedures::BringBack(survivor, lost, host, templates);
}

Steps BringBackLost(const Outcome& outcome, const Member& survivor,
                    const std::vector<Member>& lost) {
  std::vector<Member> all = lost;
  all.push_back(outcome.plan->cluster.survivor);
  node::Node host = outcome.host;
  host.replicas = procedures::CountReplicas(all);
  const unsigned version = outcome.result() != nullptr ? outcome.result()->MinorVersion() : 0;
  const bool has_learners = version == 0 || version >= 3004;
  Member advertised = outcome.plan->cluster.survivor;
  // The data has the client URLs of the machine that the member ran on before.
  if (!outcome.options.peer_urls.empty()) advertised.client_urls.clear();
  const node::Manifest* const manifest = outcome.manifest();
  if (manifest != nullptr && !manifest->advertise_client_urls.empty())
    advertised.client_urls = manifest->advertise_client_urls;
  // An emptied node joins as soon as etcd serves. Resetting it then would lose quorum again.
  const bool may_join_itself = !procedures::Rejoins(host) && host.kind->procedures.unlock.empty();
  // The wizard's screen has no room to repeat a long list, and the steps name each member.
  const bool are_named = lost.size() > 2 && !host.kind->procedures.unlock.empty();
  Steps steps = {Heading(fmt::format(
      "bring {} back{}{}", are_named ? "the other members" : causes::NamesOf(lost, " and "),
      Plural(lost.size(), "", ", one at a time"),
      may_join_itself ? ", but skip a node that has joined by itself" : ""))};
  Append(steps, has_learners ? procedures::JoinSteps(host, advertised, lost, /*is_detailed=*/false)
                             : JoinWithoutLearners(host, survivor, lost));
  return steps;
}

// A new member copies the whole database, so this step comes before any joins. `revision` is the
// highest one that may be compacted.
Steps FreeSpaceStep(const node::Node& host, const Member& survivor, const etcd::Backend& backend,
                    std::uint64_t revision) {
  constexpr std::uint64_t kLargestAdvised = 8 * kGiB;  // by etcd's documentation
  Steps steps =
      procedures::CompactionStep(host, survivor, {}, backend.compacted < revision ? revision : 0);
  const std::uint64_t quota = std::max(kLargestAdvised, 2 * backend.file_size);
  if (!host.in_layer.empty()) steps.push_back(Heading("only if the database is still full"));
  Append(
      steps,
      procedures::ReconfigureStep(
          host, fmt::format(
                    "then, if the database is still full, start etcd with --quota-backend-bytes={}",
                    quota)));
  return steps;
}

// etcd refuses the data of a newer version, unless a downgrade to its own was begun.
std::string ChangeVersion(const Outcome& outcome) {
  if (outcome.result() == nullptr) return {};
  const etcd::Findings& findings = *outcome.result();
  const unsigned starts = etcd::MinorOf(outcome.server_version);
  // Before 3.6 it looks for the version where a restored backup has none.
  if (outcome.restored && starts < 3006) return {};
  const bool downgrade =
      findings.backend && starts == etcd::MinorOf(findings.backend->downgrade) && starts != 0;
  if (starts == 0 || starts >= findings.MinorVersion() || downgrade) return {};
  return fmt::format(
      "configure the node to run {}: the node is set to run {}, which rejects this data",
      findings.Release(), outcome.server_version);
}

// On a machine where nothing starts etcd yet. Kinds with a place of their own for it are known by that.
Steps FirstStart(const Outcome& outcome) {
  node::Node host = outcome.host;
  host.home.source = "the restored directory";
  if (const std::string other = OtherOrigin(outcome.origin, *host.kind); !other.empty())
    return {{.sentence = other}};
  Steps steps = WithAction(Action::kStart, node::StepsFor(host, host.kind->procedures.first_start,
                                                          {{"archive", {outcome.archive}}}));
  if (!host.kind->home.usual.empty()) {
    steps.push_back({.command = node::HowToStart(host).command.shell,
                     .place = StepPlace::Here(),
                     .action = Action::kStart});
  }
  if (outcome.origin != nullptr || !host.kind->home.usual.empty()) return steps;
  return Prefixed(
      fmt::format("the distribution that created the backup is unknown; for {}: ", host.kind->name),
      std::move(steps));
}

bool IsOfKubernetes(const Outcome& outcome) {
  const node::Node& host = outcome.host;
  return outcome.origin != nullptr || !host.kind->procedures.restart.empty() ||
         !host.kind->procedures.manager.name.empty();
}

// Kubernetes lists again by itself when its revision is compacted.
bool HasKubernetesData(const Outcome& outcome) {
  const Fact seen = outcome.has_kubernetes_keys;
  return seen.is_unknown() ? IsOfKubernetes(outcome) : seen.is_yes();
}

// Several directories may be the members of one cluster, of which only one must be recovered.
Steps RescueOtherEtcd(const Outcome& outcome) {
  const std::vector<std::string>& others = outcome.other_directories;
  if (others.empty() || !outcome.others.empty()) return {};
  const bool is_configured =
      outcome.node && (outcome.node->layout.etcd || outcome.node->layout.pod);
  if (outcome.backup && outcome.plan->cluster.former_id == 0 && !outcome.disk && !is_configured) {
    return {{.sentence = fmt::format("set etcd's --data-dir to the restored directory: no etcd of "
                                     "this node reads it yet, but {}",
                                     fmt::join(others, ", "))}};
  }
  if (others.size() == 1) {
    return {
        {.sentence = "if the other etcd on this node has also lost quorum, rescue it in the same "
                     "way: " +
                     others.front()}};
  }
  if (outcome.disk) {
    return {{.sentence = fmt::format("if another cluster on this disk has also lost quorum, rescue "
                                     "one of its members in the same way: {}",
                                     fmt::join(others, ", "))}};
  }
  return {{.sentence = "this node also has etcds of other clusters; check them",
           .command = RescueCommand("diagnose"),
           .action = Action::kDiagnose,
           .is_one_line = true}};
}

// The note follows the last item that has commands of this kind of node.
void NoteUntriedSteps(const node::Node& host, std::vector<Steps>& items) {
  const auto last = std::find_if(items.rbegin(), items.rend(), [](const Steps& item) {
    return compat::Contains(item, Action::kStart, &Step::action) ||
           compat::Contains(item, Action::kReplaceMember, &Step::action);
  });
  if (last != items.rend()) Append(*last, procedures::UntriedNote(host));
}

}  // namespace

std::string SnapshotAdvice(const node::Node& host) {
  return fmt::format(
      "take a new full snapshot{} as the base for later backups",
      host.kind->name == "gardener" ? " (request /snapshot/full from the sidecar)" : "");
}

bool IsFull(const Outcome& outcome) {
  if (outcome.plan->database.compaction)
    return false;  // QuotaStep covers a compaction that is not enough.
  if (outcome.plan->database.refuses_writes) return true;
  const etcd::Findings* const found = outcome.result();
  if (found == nullptr || !found->backend) return false;
  const etcd::Backend& backend = *found->backend;
  if (compat::Contains(backend.alarms, etcd::AlarmType::kNoSpace, &etcd::Alarm::type)) return true;
  // Without an alarm, the first write raises one.
  const auto quota = node::QuotaOf(outcome.layout());
  return quota && backend.meta.high_water_mark * backend.meta.page_size >= *quota;
}

bool HadOnlyOneMember(const Outcome& outcome) {
  const etcd::Findings* const found = outcome.result();
  if (found == nullptr || !found->backend) return false;
  const node::Manifest* const manifest = outcome.manifest();
  const bool expects_others = manifest != nullptr && manifest->initial_cluster.size() > 1;
  return found->backend->members.size() == 1 && !expects_others;
}

std::string OtherOrigin(const node::NodeKind* origin, const node::NodeKind& here) {
  if (origin == nullptr || origin->annotation == here.annotation || here.data_directory.empty() ||
      (here.annotation.empty() && here.data_directory == origin->data_directory)) {
    return {};
  }
  return fmt::format(
      "the backup comes from {}, which keeps its data in {}: install that distribution, and "
      "restore to that directory",
      origin->name, origin->data_directory);
}

std::vector<Steps> UpToUnsafeBoot(const Outcome& outcome, std::vector<Steps> items) {
  if (!outcome.disk || outcome.disk->boot.answer != BootSafety::Answer::kNo) return items;
  auto start = std::ranges::find_if(items, [](const Steps& item) {
    return compat::Contains(item, Action::kStart, &Step::action);
  });
  // The step before that of a node that is unlocked from outside refers to it.
  if (start == items.end() || !outcome.host.kind->procedures.unlock.empty()) start = items.begin();
  items.erase(start, items.end());
  items.push_back({{.sentence = "do not boot from this disk, and delete no other disk"}});
  items.push_back({{.sentence = "fix the cause that the warning names, then open the disk again "
                                "to see the remaining steps"}});
  return items;
}

std::string FetchCommand(const Outcome& outcome) {
  const etcd::Plan& plan = *outcome.plan;
  const auto is_exchange = [](const edit::Edit& edit) {
    return std::holds_alternative<edit::Exchange>(edit);
  };
  const auto exchange = std::ranges::find_if(plan.edits, is_exchange);
  if (!outcome.backup || plan.facts.loss.none() || plan.edits.end() - exchange < 2) return {};
  const auto* const aside = std::get_if<edit::Rename>(&*std::next(exchange));
  if (aside == nullptr) return {};
  return causes::FetchCommand(ShellWord(outcome.data_path), JoinPath(outcome.data_path, aside->to))
      .text();
}

std::vector<Steps> NextSteps(const Outcome& outcome) {
  const etcd::Plan& plan = *outcome.plan;
  std::vector<Member> before = outcome.missing_before;
  std::erase_if(before, [&](const Member& member) {
    return member.peer_urls.empty() || procedures::IsSame(member, plan.cluster.survivor);
  });
  const std::vector<Member> lost =
      raftlog::SortedByName(procedures::ToBringBack(plan.cluster.removed, before));
  const node::Node& host = outcome.host;
  std::vector<Steps> steps;
  const auto add = [&](Steps item) {
    if (!item.empty()) steps.push_back(std::move(item));
  };
  const auto say = [&](std::string sentence) {
    if (!sentence.empty()) add({{.sentence = std::move(sentence)}});
  };
  const auto reconfigure = [&](std::string sentence) {
    if (!sentence.empty()) add(procedures::ReconfigureStep(host, std::move(sentence)));
  };
  if (outcome.into_place.empty()) add(RescueOtherEtcd(outcome));
  const node::Manifest* const manifest = outcome.manifest();
  const Member survivor = procedures::AsItListens(plan.cluster.survivor, manifest);
  if (manifest != nullptr && manifest->force_new_cluster) {
    const auto where = manifest->where.find("force-new-cluster");
    reconfigure(
        fmt::format("remove {}: otherwise etcd removes all other members each time it starts",
                    where == manifest->where.end() ? "--force-new-cluster"
                                                   : Printable(where->second.Text(), 200)));
  }
  reconfigure(ChangeVersion(outcome));
  add(outcome.full_disk);
  add(QuotaStep(outcome));
  const bool is_elsewhere = outcome.disk || (outcome.node && outcome.node->layout.is_mounted);
  std::vector<Member> started = lost;  // the others have no data
  std::erase_if(started, [](const auto& member) { return member.name.empty(); });
  const bool was_alone = lost.empty() && HadOnlyOneMember(outcome);
  const bool has_old_data =
      !started.empty() || (plan.cluster.former_id != plan.cluster.id && !was_alone);
  const std::string keep_off =
      fmt::format("never start {} again with the old data", causes::NamesOf(started, " or "));
  // Removed members that wait for their keys would get them too, and could form a second cluster.
  const bool unlocks_all = is_elsewhere && !host.kind->procedures.unlock.empty();
  if (has_old_data && unlocks_all) {
    say(keep_off + ": stop those VMs now, or the next step will unlock them too");
  }
  const std::size_t start_step = steps.size();
  if (!outcome.into_place.empty()) {
    add(outcome.into_place);
  } else if (outcome.may_lack_certificates) {
    if (is_elsewhere) say("start the node with the rescued disk, and install etcd-rescue on it");
    if (is_elsewhere || plan.cluster.former_id != 0) add(procedures::StopStep(host));
    add(FirstStart(outcome));
  } else if (outcome.leads != true) {
    const bool is_first_start =
        outcome.new_machine && plan.cluster.former_id == 0 && host.kind->home.usual.empty();
    add(is_elsewhere ? procedures::StartNodeStep(host, outcome.supervision.starts_at_boot,
                                                 plan.cluster.survivor.name, "the rescued disk")
        : is_first_start
            ? FirstStart(outcome)
            : procedures::StartStep(host, outcome.starts_itself, plan.cluster.survivor.name));
  }
  if (!outcome.api_server.empty()) {
    // Restarting kubelet ends the back-off of etcd too, so that comes before waiting for etcd.
    const std::size_t at = outcome.starts_itself ? start_step : steps.size();
    steps.insert(steps.begin() + static_cast<std::ptrdiff_t>(at), outcome.api_server);
  }
  // Tried with 3.5.30: it looks every 5 s whether all members have its version, and one that was
  // added and cannot join has none.
  const etcd::Findings* const found = outcome.result();
  const bool is_known = found != nullptr && found->backend.has_value();
  if (is_known && !found->DowngradeTarget().empty() && !plan.cluster.ends_downgrade) {
    const bool runs_target =
        etcd::MinorOf(outcome.server_version) == etcd::MinorOf(found->DowngradeTarget());
    say(fmt::format(
        "{}wait 10 seconds for etcd to finish the downgrade to {}: a member that is added during "
        "the downgrade cannot join",
        runs_target ? "" : "once this member runs the older etcd version, ",
        found->DowngradeTarget()));
  }
  if (IsFull(outcome)) {
    // A raised revision is compacted by etcd itself when it starts.
    add(FreeSpaceStep(host, survivor, is_known ? *found->backend : etcd::Backend(),
                      plan.database.lists_again ? 0 : plan.database.revision_after));
  }
  if (has_old_data && !unlocks_all) say(keep_off);
  // A cluster of one has nobody to wait for. Whose a backup was, nobody may know.
  const bool has_others = !lost.empty() || (outcome.backup && !was_alone);
  add(has_others ? BringBackLost(outcome, survivor, lost) : procedures::ResumeStep(host));
  if (plan.database.misleads_clients) {
    say(fmt::format("restart {}, because their caches may be out of date",
                    IsOfKubernetes(outcome) ? "the API servers, controllers and kubelets"
                                            : "all programs that watch etcd"));
    Append(steps.back(), node::StepsFor(host, host.kind->procedures.restart));
  } else if (plan.database.lists_again && !HasKubernetesData(outcome)) {
    say("restart the clients that watch etcd or hold locks: the revision bump ends their watches");
  }
  add(RemoveOldDatabaseStep(outcome));
  if (outcome.backup) say(SnapshotAdvice(host));
  NoteUntriedSteps(host, steps);
  // With a disk or a copy, the operator is on neither of these nodes.
  if (is_elsewhere) {
    const StepPlace there =
        lost.empty() ? StepPlace::There() : StepPlace::On(causes::NameOf(lost.front()));
    for (Steps& item : steps)
      item = WithPlaces(item, StepPlace::On(causes::NameOf(survivor)), there);
  } else {
    for (Steps& item : steps) item = procedures::ForThisMachine(item, outcome.local_cluster);
  }
  return steps;
}

}  // namespace rescue::report
