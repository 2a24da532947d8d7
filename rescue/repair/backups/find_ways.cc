#include "rescue/repair/backups/find_ways.h"

#include "rescue/etcd/backup/backup_keys.h"
#include "rescue/etcd/backup/restore_loss.h"
#include "rescue/etcd/backup/sound_source.h"
#include "rescue/etcd/compare/preference.h"
#include "rescue/etcd/compare/read_keys.h"
#include "rescue/repair/backups/backup_witnesses.h"
#include "rescue/repair/backups/merge.h"
#include "rescue/repair/observe/repair.h"

namespace rescue::session {
namespace {

// Each one takes a pass over the backup, and over the member.
constexpr std::size_t kMaxComparedBackups = 3;

etcd::WayOut UncomparedRestore(const backup::Source& source) {
  etcd::WayOut way{etcd::WayOut::Kind::kRestore, source.label, backup::RestorePlan().plan.facts};
  way.facts.causes.push_back({etcd::LossCause::Kind::kUncompared});
  return way;
}

Error DamageOf(const backup::Source& source) {
  return {ErrorKind::kDataDamaged, "snapshot-damaged",
          fmt::format("{} was made from a corrupt database: {}", source.base_path,
                      source.damage.evidence),
          "use an older backup"};
}

class WayFinder {
 public:
  WayFinder(const datadir::Target& target, const etcd::Findings& old)
      : target_(target), old_(old), member_(observe::SummarizeData(target, old)) {}

  Status AddRepair() {
    // This needs no plan, which could fail beside a running etcd.
    if (is_intact() && member_.revision > 1) {
      repair_ = {kRepair,
                 "",
                 {{etcd::Kept::Source::kDatabase},
                  etcd::Loss::Nothing(),
                  etcd::Risk(etcd::Risk::Others::kNoneKnown)}};
      return {};
    }
    ASSIGN_OR_RETURN(repair_, PlanRepair(old_));
    return {};
  }

  // The member's name changes nothing about the loss, and the operator is asked for consent later.
  Status AddBackup(const backup::Source& source, bool is_older) {
    if (source.damage.is_fatal) {
      (void)AddMerge(source, /*differs=*/false);
      return Fail(DamageOf(source));
    }
    etcd::PlanOptions options;
    options.token = "etcd-rescue";
    options.accept_loss = options.accept_cut_tail = true;
    etcd::NodeEtcd node = old_.node;
    node.name = "default";
    node.peer_urls = {"http://localhost:2380"};
    const auto restore = backup::PlanRestoreFrom(*target_.data, &old_, source, options, node);
    if (restore) return AddRestore(source, *restore, is_older);
    ways_.emplace_back(UncomparedRestore(source)).is_superseded = is_older;
    return Fail(restore.error());
  }

  Status AddMember(const std::string& name, const FileView& member) {
    etcd::InspectOptions options{.progress = {}, .node = old_.node, .earlier = &old_};
    options.supplement = {name, Printable(name, 200),
                          [&] { return member.Open(etcd::kBackendPath); }};
    ASSIGN_OR_RETURN(const etcd::Findings merged, etcd::Inspect(*target_.data, options));
    RETURN_IF_ERROR(AddMerged(name, merged));
    return {};
  }

  Status AddRestore(const backup::Source& source, const backup::RestorePlan& restore,
                    bool is_older) {
    const etcd::Plan& plan = restore.plan;
    etcd::WayOut way{kRestore, source.label, plan.facts};
    way.parting = restore.parting;
    if (!way.parting) {
      ASSIGN_OR_RETURN(way.parting, backup::CompareWithBackup(*target_.data, old_, source));
    }
    if (way.parting) Relate(source, way);
    // The backups that were made after an accident do not replace the one from before it.
    const bool is_witness =
        (way.lineage.has_lost_data() || (is_intact() && way.lineage.is_in_doubt())) &&
        !has_found_more();
    way.is_superseded = is_older && !restore.carries_log && !is_witness;
    way.later_requests = etcd::Excess(plan.state.highest_revision, plan.state.revision);
    const bool differs = way.parting && way.parting->has_only_wrong_values;
    // A fork can hide that. For a whole store, the search would take too long on that suspicion.
    const bool may_differ =
        differs || (!source.store && way.is_related() && way.parting && way.parting->differs);
    // A restore reports a backup that cannot be read, and does not depend on the merge.
    const bool cures_all = !way.loses_own_writes() && !old_.recovery.cause.empty();
    const std::uint64_t conflicts = cures_all ? 0 : AddMerge(source, may_differ).value_or(0);
    way.is_other_history =
        !restore.carries_log && (restore.is_other_past || !way.is_related() ||
                                 way.lineage.is_abandoned() || (conflicts > 1 && !differs));
    if (repair_ && !cures_all && !way.is_other_history &&
        (repair_->loses_own_writes() || repair_->keys || differs) && WeighRepair()) {
      RETURN_IF_ERROR(ReadRestoredKeys(source, restore, way));
    }
    if (!source.damage.is_fatal) ways_.push_back(std::move(way));
    return {};
  }

  // Whether the last backup is known to belong to another history, and so supersedes none.
  bool was_unrelated(const backup::Source& source) const {
    return !ways_.empty() && ways_.back().source == source.label && ways_.back().parting &&
           (!ways_.back().is_related() || ways_.back().lineage.is_abandoned());
  }

  bool has_found_more() const {
    return std::ranges::any_of(ways_, [](const etcd::WayOut& way) {
      return way.parting && way.is_related() && !way.lineage.is_abandoned() &&
             etcd::NeedsConsent(etcd::JudgeLoss(way.parting->Reversed()));
    });
  }

  bool is_lossy() const {
    return (!repair_ || repair_->loses_own_writes()) &&
           std::ranges::all_of(ways_, &etcd::WayOut::loses_own_writes);
  }

  std::vector<etcd::WayOut> Finish() && {
    if (repair_) ways_.push_back(*std::move(repair_));
    return std::move(ways_);
  }

 private:
  using enum etcd::WayOut::Kind;

  bool is_intact() const {
    return member_.damage.empty() && !member_.removed && member_.is_log_intact;
  }

  void Relate(const backup::Source& source, etcd::WayOut& way) const {
    const etcd::Parting& parting = *way.parting;
    const etcd::LineageVerdict verdict = JudgeBackup(member_, old_, source, parting);
    way.is_foreign = verdict.is_stranger && !way.is_related();
    // A member that has to be repaired is weighed by the results of the ways instead.
    if (!is_intact() || way.replays_wal()) return;
    way.lineage = verdict;
    way.outweighs_member = verdict.has_lost_data() &&
                           !(way.is_related() && parting.is_one_history()) &&
                           etcd::IsListedFirst(parting.Reversed());
  }

  Result<std::optional<etcd::WayOut>> PlanRepair(const etcd::Findings& findings) const {
    ASSIGN_OR_RETURN(etcd::Advice advice,
                     observe::PlanEveryStrategy(target_, *target_.data, findings));
    if (!advice.recommended) return std::nullopt;
    etcd::Alternative& best = advice.alternatives[*advice.recommended];
    // An overridden refusal may cost any write.
    if (!best.options.accepted.empty()) {
      best.facts->loss.GiveUpBound();
      best.facts->loss.unproven = true;
    }
    return etcd::WayOut{kRepair, "", *std::move(best.facts)};
  }

  // Returns false if its result is unknown, as that of a rebuild is until etcd has run.
  bool WeighRepair() {
    if (!repair_ || repair_->facts.kept.source == etcd::Kept::Source::kWal) return false;
    if (!repair_->keys) repair_->keys = etcd::ReadKeys(*target_.data, old_);
    return repair_->keys != nullptr;
  }

  // Adds the merge if it loses less than the repair. Returns how many records of the backup
  // contradict the member's.
  Result<std::uint64_t> AddMerge(const backup::Source& source, bool differs) {
    const etcd::DatabaseLoss& alone = old_.recovery.loss;
    // A value may be corrupt in a member that seems intact, and in its newest snapshot too.
    const bool is_suspect = old_.check && (differs || !source.damage.keys.empty() ||
                                           !old_.check->odd_overflows.empty());
    if ((alone.none() && !is_suspect) || source.options.to_revision) return 0;
    ASSIGN_OR_RETURN(
        const etcd::Findings merged,
        InspectWithBackup(*target_.data, {.progress = {}, .node = old_.node, .earlier = &old_},
                          source));
    return AddMerged(source.label, merged);
  }

  Result<std::uint64_t> AddMerged(const std::string& label, const etcd::Findings& merged) {
    const etcd::DatabaseLoss& alone = old_.recovery.loss;
    const auto& use = merged.recovery.supplement;
    const etcd::DatabaseLoss& rest = merged.recovery.loss;
    if (!use) return 0;
    const auto keys =
        use->proven_until > 0 && (!merged.amends.empty() || !alone.none()) && WeighRepair()
            ? etcd::ReadKeys(*target_.data, merged)
            : nullptr;
    // The backup can also help by placing the WAL's writes, without supplying a record.
    const bool helps = !use->taken.empty() || (alone.has_gaps && !rest.has_gaps) ||
                       (!alone.none() && rest.none()) ||
                       (keys && keys->CountLiveKeys() != repair_->keys->CountLiveKeys());
    if (!helps) return use->conflicts;
    ASSIGN_OR_RETURN(auto way, PlanRepair(merged));
    if (way && way->facts.supplied) {
      ways_.push_back({kMerge, label, std::move(way->facts), keys});
    }
    return use->conflicts;
  }

  Status ReadRestoredKeys(const backup::Source& source, const backup::RestorePlan& restore,
                          etcd::WayOut& way) const {
    way.has_later_writes =
        restore.carries_log && way.facts.loss.entries == 0 && !way.facts.loss.unknown;
    if (!restore.carries_log || way.has_later_writes) {
      way.keys = source.moment.keys;
      return {};
    }
    const backup::BackendWithLog both(target_.data.get(),
                                      [&] { return backup::OpenPlainBase(source); });
    ASSIGN_OR_RETURN(const auto joined, etcd::Inspect(both, backup::QuickInspection(restore)));
    way.keys = etcd::ReadKeys(both, joined);
    return {};
  }

  const datadir::Target& target_;
  const etcd::Findings& old_;
  const etcd::Copy member_;
  std::optional<etcd::WayOut> repair_;
  std::vector<etcd::WayOut> ways_;
};

Result<std::vector<etcd::WayOut>> FindWays(const datadir::Target& target, const etcd::Findings* old,
                                           OtherSources& sources) {
  std::vector<backup::Source>& backups = sources.backups;
  const bool has_latest = backup::PutLatestFirst(backups);
  std::vector<etcd::WayOut> ways;
  auto next = backups.begin();
  const auto add_uncompared = [&](auto source) {
    ways.emplace_back(UncomparedRestore(*source)).is_superseded =
        has_latest && source != backups.begin();
  };
  if (old != nullptr) {
    WayFinder finder(target, *old);
    RETURN_IF_ERROR(finder.AddRepair());
    for (const auto& [name, member] : sources.members) {
      const Status added = finder.AddMember(name, *member);
      if (!added && sources.refuse) sources.refuse(Source::Merge(name), added.error());
    }
    std::vector<ListedBackup> listed;
    if (backups.size() > 1) std::ranges::transform(backups, std::back_inserter(listed), ListSource);
    const auto doubtful = FindDoubtfulBackups(*target.data, *old, std::move(listed));
    for (std::size_t usable = 0; next != backups.end(); ++next) {
      const bool is_needed = usable < kMaxComparedBackups && (usable == 0 || finder.is_lossy()) &&
                             next - backups.begin() < std::ptrdiff_t{backup::kMaxSnapshotsTried};
      if (!is_needed && !compat::Contains(doubtful, next->label)) {
        add_uncompared(next);
        continue;
      }
      auto sound = backup::FindSoundSource(*target.data, *old, *next);
      if (sound) *next = *sound;
      if (sound && old->backend) next->moment.keys = backup::ReadKeys(*next);
      const Status added =
          sound ? finder.AddBackup(*next, (has_latest || finder.has_found_more()) && usable > 0)
                : Fail(sound.error());
      if (!added && sources.refuse) {
        sources.refuse(Source::Restore(next->label), added.error());
      } else if (!added && (!sound || IsReadError(added.error()))) {
        return Fail(added.error());
      }
      if (!next->damage.is_fatal && !finder.was_unrelated(*next)) ++usable;
    }
    const std::vector<etcd::WayOut> compared = std::move(finder).Finish();
    ways.insert(ways.begin(), compared.begin(), compared.end());
  }
  for (; next != backups.end(); ++next) add_uncompared(next);
  return etcd::RankWays(std::move(ways));
}

// The listing has verified only the checksums.
void CorrectListing(const backup::Source& sound, BackupListing& listing) {
  const Error damage = DamageOf(sound);
  std::ranges::copy(sound.avoided, std::back_inserter(listing.notes));
  if (!sound.damage.evidence.empty()) listing.notes.push_back(damage.message);
  if (sound.damage.is_fatal && !listing.obstacle) listing.obstacle = damage;
  if (!listing.survey || !sound.store) return;
  for (backup::SurveyedObject& it : listing.survey->objects) {
    const bool is_used = it.object.path == sound.base_path;
    const bool is_damaged = is_used ? !sound.damage.evidence.empty()
                                    : !compat::Contains(sound.store->objects, it.object.path,
                                                        &backup::StoreObject::path);
    if (is_damaged && !it.problem)
      it.problem = Error(damage.kind, damage.code, "it has corrupt data");
    if (!is_used || sound.avoided.empty()) continue;
    listing.survey->chain->full = it.object;
    listing.survey->chain->deltas = sound.deltas;
    listing.newest = sound.moment;
  }
}

}  // namespace

Result<std::vector<etcd::WayOut>> FindWaysOut(const datadir::Target& target,
                                              const etcd::Findings* old, OtherSources sources) {
  return FindWays(target, old, sources);
}

Result<std::vector<etcd::WayOut>> FindWaysOut(const datadir::Target& target,
                                              const etcd::Findings* old, const OpenBackups& backups,
                                              BackupListing& listing) {
  if (listing.newest.revision == 0) return FindWaysOut(target, old, {});
  backup::SourceOptions content;
  if (listing.obstacle) content.to_revision = listing.newest.revision;
  OtherSources sources;
  backup::Source& source = sources.backups.emplace_back();
  ASSIGN_OR_RETURN(source,
                   backup::OpenSource(backups.files(), backups.path(), backups.label(), content));
  auto ways = FindWays(target, old, sources);
  CorrectListing(source, listing);
  return ways;
}

Result<std::vector<etcd::WayOut>> FindWaysBeside(const datadir::Target& target,
                                                 const etcd::Findings& old,
                                                 const backup::Source& source,
                                                 const backup::RestorePlan& restore) {
  WayFinder finder(target, old);
  RETURN_IF_ERROR(finder.AddRepair());
  RETURN_IF_ERROR(finder.AddRestore(source, restore, /*is_older=*/false));
  return etcd::RankWays(std::move(finder).Finish());
}

}  // namespace rescue::session
