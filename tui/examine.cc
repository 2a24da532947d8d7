#include "tui/examine.h"

#include "rescue/repair/datadir/data_dir.h"
#include "rescue/repair/report/answer.h"
#include "rescue/repair/report/next_steps.h"
#include "rescue/repair/session/find_ways.h"
#include "rescue/repair/session/survivors.h"

namespace rescue::tui {
namespace {

// The first plan accepts no loss and cures no alarm. If either is needed, it is planned again.
void Propose(Examined& examined, session::Request request, session::Observer& observer) {
  if (examined.status) examined.proposal = MakeProposal({}, examined.look);
  const auto& advice = examined.look.advice;
  if (!advice || !advice->recommended) return;
  const etcd::Alternative& way = advice->alternatives[*advice->recommended];
  const auto plan_with = [&](const etcd::PlanOptions& options) {
    request.command = session::Command::kPlan;
    request.change.options = options;
    session::Outcome outcome;
    if (!session::Run(request, observer, outcome)) return false;
    examined.proposal = MakeProposal(request.change, std::move(outcome));
    examined.status = {};
    return true;
  };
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
    // A database that lacks records has another hash, although it has no other history.
    if (survivor->repair_loss.value_or(0) > 0) survivor->hash.reset();
    survivor->label = examined.data.label;
    examined.data = std::move(*survivor++);
  }
}

// A refusal that the operator can lift, such as an interrupted rescue, does not devalue the data.
bool IsBeyondRepair(const Examined& examined) {
  if (examined.proposal || examined.status) return false;
  const ErrorKind kind = examined.status.error().kind;
  return kind == ErrorKind::kDataDamaged || kind == ErrorKind::kUsage;
}

session::Request RequestToRestore(const Examined& examined, session::Source source,
                                  const RequestFor& request_for) {
  session::Request request = request_for(examined.place);
  request.command = session::Command::kPlan;
  session::ChangeRequest& change = request.change;
  change.source = std::move(source);
  change.recommend = true;
  change.options.strategy = etcd::Strategy::kRestore;
  change.options.accept_loss = true;  // The Confirm screen states it, and asks for its acceptance.
  change.options = session::WithAlarmsCured(change.options, examined.look);
  return request;
}

// Returns nothing if the WAL of `newer` turns out not to continue the database of `base`.
std::optional<Proposal> PlanOnBase(const Examined& newer, const Examined& base,
                                   const RequestFor& request_for, session::Observer& observer) {
  const session::Request request =
      RequestToRestore(newer, session::Source::Base(base.place.Name()), request_for);
  session::Outcome outcome;
  if (!RunOnBase(request, request_for(base.place), observer, outcome) || outcome.apply_refusal) {
    return std::nullopt;
  }
  if (outcome.plan->wal.carried_entries == 0 && !outcome.plan->facts.loss.none())
    return std::nullopt;
  Proposal proposal = MakeProposal(request.change, std::move(outcome));
  proposal.base = base.place;
  return proposal;
}

// Adds the records of a backup, or of the disk `other`, to the member's own repair. Returns false
// if that does not reduce its loss.
bool ProposeMerge(Examined& examined, const std::string& from, const std::optional<Place>& other,
                  const RequestFor& request_for, session::Observer& observer) {
  if (!examined.proposal || examined.proposal->outcome.backup) return false;
  const etcd::PlanFacts& before = examined.proposal->outcome.plan->facts;
  if ((other && !before.loss.unproven) || (before.has_supplied() && before.loss.has_upper_bound()))
    return false;
  session::Request request = request_for(examined.place);
  request.command = session::Command::kPlan;
  request.change.options = examined.proposal->change.options;
  request.change.source = session::Source::Merge(from);
  request.diagnose = request.reads_keys = true;
  session::Outcome outcome;
  if (!(other ? RunOnBase(request, request_for(*other), observer, outcome)
              : session::Run(request, observer, outcome)))
    return false;
  const etcd::PlanFacts& after = outcome.plan->facts;
  const bool is_better = after.loss.none() ||
                         (after.loss.has_upper_bound() && !before.loss.has_upper_bound()) ||
                         (!before.has_supplied() && after.has_supplied());
  if (!is_better) return false;
  if (outcome.summary) {
    examined.data.keys = outcome.summary->keys;
    examined.data.repair_loss = outcome.summary->repair_loss;
  }
  examined.proposal = MakeProposal(request.change, std::move(outcome));
  examined.proposal->base = other;
  return true;
}

// Where the comparison finds an intact database for a corrupt member's WAL, that is the repair.
void ProposeBases(std::vector<Examined>& all, const RequestFor& request_for,
                  session::Observer& observer) {
  std::vector<etcd::Copy> copies;
  copies.reserve(all.size());
  for (const Examined& examined : all) copies.push_back(examined.data);
  const etcd::Comparison comparison = etcd::Compare(std::move(copies));
  for (std::size_t i = 0; i < all.size(); ++i) {
    const auto base = comparison.standings[i].base;
    if (!base || all[i].is_interrupted()) continue;
    if (auto proposal = PlanOnBase(all[i], all[*base], request_for, observer)) {
      all[i].proposal = std::move(proposal);
      all[i].status = {};
    } else {
      // Later comparisons must not count on a replay that has failed.
      all[i].data.is_log_intact = false;
    }
  }
}

// A backup that cannot be opened, or is another cluster's, is no way out by itself.
std::vector<etcd::WayOut> FindWaysOnDisk(const Examined& examined, const datadir::Target& target) {
  std::map<std::string, Result<session::OpenBackups>> disks;
  std::vector<backup::Source> sources;
  for (const FoundBackup& found : examined.backups) {
    if (session::AreStrangers(examined.known_to_node, found.members)) continue;
    const FileView* files = target.volume;
    if (found.disk != examined.place.disk) {
      session::BackupOptions options;
      options.from = found.disk;
      if (!disks.contains(found.disk))
        disks.emplace(found.disk, session::OpenBackups::Open(options, /*live=*/nullptr));
      if (!disks.at(found.disk)) continue;
      files = &disks.at(found.disk)->files();
    }
    auto source =
        backup::OpenSource(*files, found.path.substr(1), found.From(examined.place.disk), {});
    if (source) sources.push_back(*std::move(source));
  }
  return session::FindWaysOut(target, examined.look.findings.get(), std::move(sources))
      .value_or(std::vector<etcd::WayOut>());
}

// Orders the backups, and proposes one if it loses less than the member's own repair.
void WeighBackups(Examined& examined, const RequestFor& request_for, session::Observer& observer) {
  std::vector<etcd::WayOut> ways;
  session::Request look = request_for(examined.place);
  look.command = session::Command::kReadOnlyTask;
  if (look.disk) look.disk->may_be_emptied = look.disk->reads_corrupt_sectors = true;
  look.look = [&](const datadir::Target& target) {
    ways = FindWaysOnDisk(examined, target);
    return std::string("the backups were compared");
  };
  session::Outcome looked;
  (void)session::Run(look, observer, looked);
  std::ranges::stable_sort(examined.backups, {}, [&](const FoundBackup& found) {
    return std::ranges::find(ways, found.From(examined.place.disk), &etcd::WayOut::source);
  });
  const auto may_be_latest = [](const etcd::WayOut& way) {
    return way.kind == etcd::WayOut::Kind::kRestore && !way.lacks_saved_writes();
  };
  examined.has_latest_backup =
      examined.backups.size() == 1 || std::ranges::count_if(ways, may_be_latest) == 1;

  const auto& own = examined.proposal;
  if (own ? own->outcome.backup || own->outcome.nothing_to_do() : !IsBeyondRepair(examined)) return;
  for (const etcd::WayOut& way : ways) {
    if (way.kind == etcd::WayOut::Kind::kRepair || way.gives_up_objects()) return;
    if (!way.is_related()) continue;
    if (way.kind == etcd::WayOut::Kind::kMerge) {
      if (ProposeMerge(examined, way.source, std::nullopt, request_for, observer)) return;
      continue;
    }
    const session::Request request =
        RequestToRestore(examined, session::Source::Restore(way.source), request_for);
    session::Outcome outcome;
    if (!session::Run(request, observer, outcome) || outcome.apply_refusal) continue;
    if (outcome.plan->facts.loss.none()) {
      examined.data.repair_loss = 0;
      examined.data.is_beyond_repair = false;
    }
    examined.proposal = MakeProposal(request.change, std::move(outcome));
    examined.status = {};
    return;
  }
}

}  // namespace

const edit::JournalInfo* Examined::last_rescue() const {
  return look.running.empty() ? report::NewestToUndo(look.journals) : nullptr;
}

bool Examined::is_interrupted() const {
  const edit::JournalInfo* const journal = last_rescue();
  return !proposal && journal != nullptr && journal->state != edit::JournalState::kApplied;
}

Proposal MakeProposal(const session::ChangeRequest& asked, session::Outcome outcome) {
  session::ChangeRequest change{.options = outcome.options,
                                .source = asked.source,
                                .confirmed_plan = outcome.plan->fingerprint};
  if (outcome.disk) change.confirmed_preparation = report::Fingerprint(outcome.disk->preparation);
  return {std::move(outcome), std::move(change)};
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
  for (Examined& examined : all) examined.data.is_beyond_repair = IsBeyondRepair(examined);
  ProposeBases(all, request_for, observer);
  for (Examined& examined : all) {
    for (const Examined& other : all) {
      if (&other == &examined || !other.has_data() || !session::MayBeOneCluster(examined, other))
        continue;
      (void)ProposeMerge(examined, other.place.Name(), other.place, request_for, observer);
    }
    for (const FoundBackup& found : backups) {
      if (!compat::Contains(examined.backups, found)) examined.backups.push_back(found);
    }
    if (!examined.backups.empty() && !examined.is_locked())
      WeighBackups(examined, request_for, observer);
  }
  return all;
}

}  // namespace rescue::tui
