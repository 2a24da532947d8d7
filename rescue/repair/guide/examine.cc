#include "rescue/repair/guide/examine.h"

#include "rescue/etcd/compare/loss_text.h"
#include "rescue/repair/datadir/data_dir.h"
#include "rescue/repair/guide/other_sources.h"
#include "rescue/repair/report/answer.h"
#include "rescue/repair/report/image_hints.h"
#include "rescue/repair/report/next_steps.h"
#include "rescue/repair/session/survivors.h"

namespace rescue::guide {
namespace {

// The first plan accepts no loss and cures no alarm. If either is needed, it is planned again.
void Propose(Examined& examined, session::Request request, session::Observer& observer) {
  const auto& advice = examined.look.advice;
  const etcd::RepairVerdict repair =
      advice ? etcd::JudgeRepair(*advice) : etcd::RepairVerdict{Fact::No()};
  if (examined.status) {
    examined.proposal = MakeProposal(
        {.options = repair.way ? repair.way->options : etcd::PlanOptions()}, examined.look);
  }
  const auto plan_with = [&](const etcd::PlanOptions& options) {
    request.command = session::Command::kPlan;
    request.change.options = options;
    session::Outcome outcome;
    if (const Status planned = session::Run(request, observer, outcome); !planned) {
      const bool is_known =
          !examined.status && examined.status.error().code == planned.error().code;
      if (!is_known) examined.refused = {{{}, planned.error()}};
      return false;
    }
    examined.proposal = MakeProposal(request.change, std::move(outcome));
    examined.status = {};
    return true;
  };
  // The restore strategy takes the missing name from the node's configuration, if there is one.
  if (!examined.status && repair.is_possible.is_unknown())
    (void)plan_with(ChangeToRestore(examined, {}).options);
  if (repair.way == nullptr) return;
  const etcd::Alternative& way = *repair.way;
  const etcd::PlanOptions cured = session::WithAlarmsCured(way.options, examined.look);
  if (cured != way.options && plan_with(cured)) return;
  if (!examined.proposal && way.needs_acceptance) (void)plan_with(way.options);
}

void FindOwnBackups(Examined& examined, const datadir::Target& target) {
  if (target.volume == nullptr) return;
  examined.backups = FindBackupsOnNode(*target.volume, examined.place.disk);
}

// A plan does not open a disk whose data is gone.
void ExamineEmptiedDisk(Examined& examined, session::Request request) {
  session::Observer silent;
  session::Outcome outcome;
  request.command = session::Command::kReadOnlyTask;
  if (request.disk) request.disk->may_be_emptied = true;
  request.look = [&](const datadir::Target& target) -> Result<std::string> {
    FindOwnBackups(examined, target);
    // An interrupted restore may have left no member/.
    ASSIGN_OR_RETURN(examined.look.journals, edit::ListJournals(*target.data, *target.journal.files,
                                                                target.journal.directory));
    return std::string();
  };
  (void)session::Run(request, silent, outcome);
  examined.known_to_node = session::MembersKnownToNode(outcome, outcome.node);
  if (outcome.node && outcome.node->layout.etcd)
    examined.configured_name = outcome.node->layout.etcd->name;
}

Examined ExamineOne(const Place& place, const RequestFor& request_for,
                    session::Observer& observer) {
  Examined examined;
  examined.place = place;
  session::Request request = request_for(place);
  request.command = session::Command::kPlan;
  request.change.recommend = true;
  request.diagnose = true;
  request.when_open = [&](const datadir::Target& target) { FindOwnBackups(examined, target); };
  examined.status = session::Run(request, observer, examined.look);
  static_cast<session::MemberCopy&>(examined) = session::MemberCopyOf(examined.look, place.Name());
  examined.known_to_node = session::MembersKnownToNode(examined.look, examined.look.node);
  Propose(examined, request_for(place), observer);
  if (place.is_disk() && examined.is_empty()) ExamineEmptiedDisk(examined, request_for(place));
  return examined;
}

bool IsSameVolume(const Examined& a, const Examined& b) {
  return a.look.findings && b.look.findings && a.look.disk && b.look.disk &&
         a.look.disk->found.path == b.look.disk->found.path;
}

// Hashes need all members open at once. That run also reads the keys, which one disk does not need.
void AddHashes(std::vector<Examined>& all, const RequestFor& request_for,
               session::Observer& observer) {
  std::vector<session::Request> requests;
  for (const Examined& examined : all) {
    if (examined.has_data()) requests.push_back(request_for(examined.place));
  }
  if (requests.size() < 2) return;
  std::vector<session::Outcome> outcomes;
  auto comparison = session::CompareSurvivors(requests, observer, outcomes);
  if (!comparison) return;
  auto survivor = comparison->survivors.begin();
  for (Examined& examined : all) {
    if (!examined.has_data()) continue;
    // The comparison does not plan a repair for a member without a database, but the diagnosis has.
    if (!survivor->repair_loss) survivor->repair_loss = examined.data.repair_loss;
    // A merge may bring the repair's loss to zero, but the hash stays that of the corrupt database.
    if (survivor->lacks_records()) survivor->hash.reset();
    survivor->label = examined.data.label;
    examined.data = std::move(*survivor++);
  }
}

// A refusal that the operator can lift, such as an interrupted rescue, does not devalue the data.
bool IsBeyondRepair(const Examined& examined) {
  const auto& advice = examined.look.advice;
  return !examined.proposal && !examined.status &&
         examined.status.error().kind == ErrorKind::kDataDamaged &&
         !(advice && etcd::JudgeRepair(*advice).is_possible.is_unknown());
}

}  // namespace

const edit::JournalInfo* Examined::last_rescue() const {
  return look.running.empty() ? report::NewestToUndo(look.journals) : nullptr;
}

bool Examined::is_interrupted() const {
  const edit::JournalInfo* const journal = last_rescue();
  return !proposal && journal != nullptr && journal->state != edit::JournalState::kApplied;
}

const etcd::WayOut* Examined::FindWay(const session::Source& source) const {
  const auto found = std::ranges::find(ways, source, SourceOf);
  return found == ways.end() ? nullptr : &*found;
}

bool Examined::needs_name() const {
  const auto has_name = [](const raftlog::Member& other) { return !other.name.empty(); };
  return !proposal && look.advice && etcd::JudgeRepair(*look.advice).is_possible.is_unknown() &&
         std::ranges::any_of(others, has_name);
}

bool Examined::has_better_backup() const {
  const etcd::WayOut* const own = FindWay({});
  return own != nullptr && !own->is_best && !own->only_in_backups.empty();
}

BackupList ListBackups(const Examined& examined, const std::vector<FoundBackup>& attached) {
  BackupList list{examined.backups, ""};
  for (const FoundBackup& other : attached) {
    if (!compat::Contains(list.backups, other)) list.backups.push_back(other);
  }
  const auto strangers = std::ranges::stable_partition(
      list.backups, [&](const FoundBackup& backup) { return !examined.IsStranger(backup); });
  if (!strangers.empty()) {
    list.doubt = "A backup lists only members that are unknown to this node.";
  } else if (AreOfSeveralClusters(list.backups)) {
    list.doubt = "The backups may belong to different clusters.";
  } else if (!examined.has_latest_backup) {
    list.doubt = "It is unknown which of the backups is the latest.";
  }
  return list;
}

std::vector<std::string> LossesInBackups(const Examined& examined, const session::Source& source,
                                         const std::vector<etcd::Copy>& other_disks) {
  const etcd::WayOut* const way = examined.FindWay(source);
  std::vector<std::string> lines;
  if (way == nullptr || way->is_best) return lines;
  const auto describe = [](const etcd::OwnPart& part, const std::vector<std::string>& holders) {
    return etcd::DescribeLoss(part, "this member", holders);
  };
  std::map<std::string, std::vector<std::string>> holders;  // of each loss
  for (const auto& [backup, part] : way->only_in_backups) {
    holders[describe(part, {})].push_back(backup);
  }
  for (const etcd::Copy& other : other_disks) {
    const etcd::Parting parting = etcd::FindParting(examined.data, other);
    if (other.usable() && etcd::NeedsConsent(etcd::JudgeLoss(parting.Reversed()))) {
      holders.erase(describe(parting.second, {}));
    }
  }
  for (const auto& [loss, backups] : holders) {
    lines.push_back(describe(way->only_in_backups.at(backups.front()), backups));
  }
  return lines;
}

session::ChangeRequest ChangeToRestore(const Examined& examined, session::Source source) {
  session::ChangeRequest change{.source = std::move(source)};
  change.options.strategy = etcd::Strategy::kRestore;
  change.options.accept_loss = true;  // The confirmation states it, and asks for its acceptance.
  change.options = session::WithAlarmsCured(change.options, examined.look);
  return change;
}

Proposal MakeProposal(const session::ChangeRequest& asked, session::Outcome outcome,
                      std::optional<Place> base) {
  session::ChangeRequest change{.options = outcome.options,
                                .source = asked.source,
                                .confirmed_plan = outcome.plan->fingerprint};
  if (outcome.disk) change.confirmed_preparation = report::Fingerprint(outcome.disk->preparation);
  return {std::move(outcome), std::move(change), std::move(base), asked};
}

Status RunOnBase(session::Request request, session::Request base, session::Observer& observer,
                 session::Outcome& outcome) {
  std::optional<Status> done;
  base.command = session::Command::kReadOnlyTask;
  base.change.source = request.change.source;
  if (base.disk) base.disk->is_source = true;
  base.look = [&](const datadir::Target& target) -> Result<std::string> {
    request.change.source = request.change.source.ReadFrom(target);
    done = session::Run(request, observer, outcome);
    return std::string();
  };
  session::Observer silent;
  session::Outcome of_base;
  Status opened = session::Run(base, silent, of_base);
  // The base was only read, so a failure to close it does not change the result.
  return done ? *std::move(done) : std::move(opened);
}

std::vector<Examined> Examine(const std::vector<Place>& places, const RequestFor& request_for,
                              session::Observer& observer,
                              const std::vector<FoundBackup>& backups) {
  std::vector<Examined> all;
  for (const Place& place : places) {
    Examined examined = ExamineOne(place, request_for, observer);
    const auto is_same = [&](const Examined& other) { return IsSameVolume(examined, other); };
    if (std::ranges::none_of(all, is_same)) all.push_back(std::move(examined));
  }
  AddHashes(all, request_for, observer);
  for (Examined& examined : all) {
    examined.data.is_beyond_repair = IsBeyondRepair(examined);
    examined.backups = ListBackups(examined, backups).backups;
  }
  ProposeOtherSources(all, request_for, observer);
  return all;
}

const Error* WhyAllAreLocked(const std::vector<Examined>& all) {
  if (all.empty() || !std::ranges::all_of(all, &Examined::is_locked)) return nullptr;
  return &std::ranges::min_element(all, {}, &Examined::has_never_joined)->status.error();
}

void UseImageHints(Status& status, session::Outcome* outcome) {
  const auto replace = [](Error& error) { error = report::ForRescueImage(std::move(error)); };
  if (!status) replace(status.error());
  if (outcome != nullptr && outcome->disk && outcome->disk->found.unwritable)
    replace(*outcome->disk->found.unwritable);
}

void UseImageHints(std::vector<Examined>& all) {
  for (Examined& one : all)
    UseImageHints(one.status, one.proposal ? &one.proposal->outcome : nullptr);
}

}  // namespace rescue::guide
