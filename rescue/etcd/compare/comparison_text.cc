#include "rescue/etcd/compare/comparison_text.h"

#include <ranges>
#include <tuple>

#include "rescue/etcd/compare/log_match.h"

namespace rescue::etcd {
namespace {

std::string BothLabels(const Copy& a, const Copy& b) {
  return JoinWithAnd(raftlog::SortedByName(std::vector{a.label, b.label}, std::identity()));
}

using Survivors = std::vector<Copy>;

bool LogAhead(const Copy& a, const Copy& b) {
  return std::tie(a.last_term, a.last_index) > std::tie(b.last_term, b.last_index);
}

std::string LogEnd(const Copy& survivor) {
  return fmt::format("term {}, index {}", survivor.last_term, survivor.last_index);
}

// Why a copy comes after the best one of its own history.
std::string WhyBehind(const Comparison& comparison, std::size_t after, std::size_t first) {
  const Copy& worse = comparison.survivors[after];
  const Copy& best = comparison.survivors[first];
  if (worse.removed && !best.removed) {
    return "it was removed from the cluster; only a restore with a new member ID could use it";
  }
  if (HasCorruptAlarm(worse, comparison.survivors) &&
      !HasCorruptAlarm(best, comparison.survivors)) {
    return "etcd has raised a CORRUPT alarm for this member";
  }
  if (!worse.damage.empty() && best.damage.empty())
    return "it needs a repair: " + WithoutCode(worse.damage.front());
  if (worse.is_damaged() && !best.is_damaged()) return "its database is corrupt";
  if (comparison.Lost(first, after).has_same_leader) return "it serves in the same cluster";
  if (worse.repair_loss.value_or(0) > best.repair_loss.value_or(0)) {
    return "its repair would lose more writes";
  }
  if (worse.last_term < best.last_term) {
    return fmt::format("its Raft log ends in an older term ({})", LogEnd(worse));
  }
  if (worse.last_index < best.last_index) {
    return fmt::format("its Raft log ends {} earlier ({})",
                       Plural(best.last_index - worse.last_index, "# entry", "# entries"),
                       LogEnd(worse));
  }
  if (worse.learner && !best.learner) return "it has the same Raft log, but is a learner";
  if (worse.commit < best.commit) {
    return fmt::format(
        "this member has the same Raft log as the best survivor, but a lower commit index ({})",
        worse.commit);
  }
  if (worse.consistent_index < best.consistent_index) {
    return fmt::format(
        "this member has the same Raft log as the best survivor, but has applied fewer entries (up "
        "to {})",
        worse.consistent_index);
  }
  return "it has the same data as " + best.label;
}

std::string WhyAfter(const Comparison& comparison, const RankingNotes& notes, std::size_t after,
                     std::size_t first) {
  const Copy& worse = comparison.survivors[after];
  if (!worse.unreadable.empty()) return "it was not compared: " + worse.unreadable;
  if (!worse.usable()) return "it has neither a readable WAL nor a readable database";
  if (comparison.standings[after].history == 0) return WhyBehind(comparison, after, first);
  if (notes.suspicions[after] == Suspicion::kCorruptAlarm) {
    return "etcd has raised a CORRUPT alarm for this member";
  }
  if (comparison.standings[after].is_outvoted && !worse.damage.empty())
    return "it is corrupt: " + WithoutCode(worse.damage.front());
  if (notes.suspicions[after] == Suspicion::kOutvoted) {
    return fmt::format(
        "its data differs from that of the majority{}",
        HasCorruptAlarm(worse, comparison.survivors) ? ", and the member has a CORRUPT alarm" : "");
  }
  if (worse.is_beyond_repair) return "its data cannot be repaired";
  if (comparison.standings[after].writes == 0) return "it is empty";
  const Parting& parting = comparison.Between(first, after);
  const std::string& best = comparison.survivors[first].label;
  if (parting.first.is_restore && parting.has_common_past) {
    return parting.second.serves
               ? fmt::format("it has gone on with a quorum, although {} was restored", best)
               : fmt::format("it has the data from before the restore of {}", best);
  }
  if (parting.relation == Relation::kUnknown) {
    return fmt::format(
        "it is unknown whether it has the history of {}, so they must not be started together",
        best);
  }
  if (parting.second.is_contained())
    return fmt::format("{} has all its writes, but they are no longer one cluster", best);
  return parting.has_common_past || !parting.first.keys
             ? fmt::format("its history has forked from that of {}", best)
             : fmt::format("it shows no common past with {}", best);
}

std::set<std::uint64_t> ClusterIds(const Survivors& survivors) {
  std::set<std::uint64_t> clusters;
  for (const auto& survivor : survivors) {
    if (survivor.cluster_id != 0) clusters.insert(survivor.cluster_id);
  }
  return clusters;
}

void Recommend(const RankingNotes& notes, Comparison& comparison) {
  const auto& survivors = comparison.survivors;
  const std::size_t first = comparison.ranking.front();
  const Copy& best = survivors[first];
  const auto clusters = ClusterIds(survivors);
  const bool is_restore =
      !comparison.needs_choice &&
      std::ranges::any_of(comparison.standings[first].partings, [&](const Parting& parting) {
        return parting.has_same_backup ||
               (parting.first.may_be_restore && (parting.has_common_past || clusters.size() <= 1));
      });
  if (is_restore) {
    comparison.recommended = first;
    comparison.reasons.push_back(
        fmt::format("{}: {}", best.label,
                    std::ranges::any_of(comparison.standings[first].partings, DoesRestoreStand)
                        ? "it was restored from a backup, which has replaced the other data"
                        : "it seems to be a restore, and the others have no objects to lose"));
  } else if (clusters.size() > 1) {
    comparison.reasons.push_back(
        fmt::format("the survivors belong to different clusters ({}), so you must choose the "
                    "cluster to recover",
                    fmt::join(std::views::transform(clusters, Hex16), ", ")));
  } else if (!best.usable()) {
    comparison.reasons.emplace_back("no survivor has a readable WAL or database");
    return;
  } else if (const Copy& rival = survivors[comparison.History(notes.is_tie ? 1 : 0).front()];
             notes.is_tie && HaveSameHash(best, rival).is_no()) {
    comparison.reasons.push_back(fmt::format(
        "{} and {} hold different data, and no alarm or third member shows which is right",
        best.label, rival.label));
    return;
  } else if (comparison.needs_choice) {
    comparison.reasons.emplace_back("each history may have data that you want");
  } else {
    comparison.recommended = first;
    comparison.reasons.push_back(
        best.has_log ? fmt::format("{}: its Raft log ends at {}", best.label, LogEnd(best))
                     : fmt::format("{}: it has no WAL, and its database ends at index {}",
                                   best.label, best.consistent_index));
  }
  for (const std::size_t other : comparison.ranking | std::views::drop(1)) {
    comparison.reasons.push_back(
        fmt::format("{}: {}", survivors[other].label, WhyAfter(comparison, notes, other, first)));
  }
}

void WarnAboutRecommended(Comparison& comparison) {
  if (!comparison.recommended) return;
  const Copy& best = comparison.survivors[*comparison.recommended];
  for (const std::size_t number : comparison.History(0)) {
    const Copy& other = comparison.survivors[number];
    // The database of etcd 3.4 records no term, but all entries that it has applied were committed.
    const bool is_ahead =
        other.has_log && best.has_log ? LogAhead(other, best) : other.last_index > best.last_index;
    if (!is_ahead ||
        (best.serves && comparison.Lost(*comparison.recommended, number).is_contained()))
      continue;
    comparison.warnings.push_back(
        fmt::format("{} is not recommended, but its Raft log ends later ({}): entries that exist "
                    "only in that log would be lost",
                    other.label, LogEnd(other)));
  }
  if (best.removed) {
    comparison.warnings.push_back(fmt::format(
        "{} was removed from the cluster, so only the restore strategy can use it", best.label));
  } else if (const auto base = comparison.standings[*comparison.recommended].base) {
    comparison.warnings.push_back(
        fmt::format("the database of {} is corrupt, but its WAL continues the intact one of {}",
                    best.label, comparison.survivors[*base].label));
  } else if (!best.damage.empty()) {
    comparison.warnings.push_back(
        fmt::format("{} needs a repair, but no other survivor is better: {}", best.label,
                    WithoutCode(best.damage.front())));
  }
  if (HasCorruptAlarm(best, comparison.survivors)) {
    comparison.warnings.push_back(fmt::format(
        "etcd has raised a CORRUPT alarm for {}, and no other survivor is better", best.label));
  } else if (compat::Contains(best.corrupt_members, std::uint64_t{0})) {
    comparison.warnings.emplace_back(
        "etcd has raised a CORRUPT alarm without a member ID: compare the hashes of all members to "
        "find the corrupt one");
  }
  if (best.learner) {
    comparison.warnings.push_back(
        fmt::format("{} is a learner: a rescue promotes it, but it may be missing writes that the "
                    "voting members acknowledged",
                    best.label));
  }
}

// 3.5.0 to 3.5.2 may lose the place up to which a backend was applied (etcd issue 13766).
bool MayHaveDiverged(std::string_view version) {
  return version == "3.5.0" || version == "3.5.1" || version == "3.5.2";
}

void WarnAboutPairs(Comparison& comparison) {
  const auto& survivors = comparison.survivors;
  for (std::size_t i = 0; i < survivors.size(); ++i) {
    const auto& a = survivors[i];
    if (a.has_failed_guards)
      comparison.warnings.push_back(fmt::format("{}: {}", a.label, kFailedGuards));
    // A choice is offered without the reasons of the ranking.
    if (comparison.needs_choice && !a.damage.empty()) {
      comparison.warnings.push_back(
          fmt::format("{} needs a repair: {}", a.label, WithoutCode(a.damage.front())));
    }
    if (MayHaveDiverged(a.server_version)) {
      comparison.warnings.push_back(
          fmt::format("{} was written by etcd {}, in which a crash can make members inconsistent: "
                      "compare the members' hashes",
                      a.label, a.server_version));
    }
    for (std::size_t j = i + 1; j < survivors.size(); ++j) {
      const auto& b = survivors[j];
      if (a.cluster_id == 0 || a.cluster_id != b.cluster_id) continue;
      if (a.member_id == b.member_id) {
        comparison.warnings.push_back(
            fmt::format("{} are the same member: one is a copy of the other", BothLabels(a, b)));
      } else if (a.alone && b.alone) {
        comparison.warnings.push_back(
            fmt::format("{} were recovered separately and are now two clusters with the "
                        "same cluster ID: never start both",
                        BothLabels(a, b)));
      }
    }
  }
}

void CompareLogs(Comparison& comparison) {
  const auto& survivors = comparison.survivors;
  for (std::size_t i = 0; i < survivors.size(); ++i) {
    for (std::size_t j = i + 1; j < survivors.size(); ++j) {
      const auto& a = survivors[i];
      const auto& b = survivors[j];
      if (a.cluster_id != b.cluster_id) continue;
      const Parting& parting = comparison.Between(i, j);
      const auto conflict = FirstConflict(a, b);
      if (conflict && *conflict <= std::min(a.commit, b.commit)) {
        comparison.divergence.push_back(fmt::format(
            "{} have committed different entries from index {} on", BothLabels(a, b), *conflict));
        continue;
      }
      // Hashes cover all records up to their revision, so they need no help from the keys.
      if (parting.different_number && !HaveSameHash(a, b).is_no()) {
        comparison.divergence.push_back(fmt::format("{} have different data at revision {}",
                                                    BothLabels(a, b), *parting.different_number));
      }
      if (!conflict || !parting.is_one_history()) continue;
      comparison.warnings.push_back(fmt::format(
          "from index {} on, {} holds entries of an older term that a later leader replaced",
          *conflict, (LogAhead(a, b) ? b : a).label));
    }
  }
}

void CompareHashes(Comparison& comparison) {
  std::map<std::uint32_t, std::vector<std::string>> groups;
  const KeySpaceHash* first = nullptr;
  for (const auto& survivor : comparison.survivors) {
    if (!survivor.hash || survivor.lacks_records()) continue;
    if (first == nullptr) first = &*survivor.hash;
    const bool alike = survivor.hash->revision == first->revision &&
                       survivor.hash->compact_revision == first->compact_revision;
    if (alike) groups[survivor.hash->hash].push_back(survivor.label);
  }
  if (groups.size() < 2) return;
  const auto held = [](const auto& group) {
    return fmt::format("hash {} in {}", group.first, fmt::join(group.second, ", "));
  };
  comparison.divergence.push_back(
      fmt::format("at revision {} the data differs: {}", first->revision,
                  fmt::join(std::views::transform(groups, held), "; ")));
}

// The copies of one history that have something which the kept copy lacks.
struct Holders {
  std::size_t fullest = 0;  // It has what the others have, too.
  std::vector<std::string> labels = {};
  bool needs_consent = false;
};

std::vector<Holders> FindHolders(const Comparison& comparison, std::size_t kept,
                                 const std::vector<std::size_t>& except = {}) {
  std::vector<Holders> all;
  for (std::size_t number = 0; number < comparison.survivors.size(); ++number) {
    std::vector<std::size_t> copies = comparison.History(number);
    std::erase_if(copies, [&](std::size_t copy) {
      const LossVerdict verdict = comparison.Verdict(kept, copy);
      return compat::Contains(except, copy) ||
             (comparison.Lost(kept, copy).is_contained() && !NeedsConsent(verdict) &&
              verdict.maybe_deleted == 0);
    });
    if (copies.empty()) continue;
    Holders& holders = all.emplace_back();
    const auto needs_consent = [&](std::size_t copy) {
      return NeedsConsent(comparison.Verdict(kept, copy));
    };
    holders.needs_consent = std::ranges::any_of(copies, needs_consent);
    if (holders.needs_consent) std::erase_if(copies, std::not_fn(needs_consent));
    holders.fullest = std::ranges::max(copies, {}, [&](std::size_t copy) {
      const OwnPart& lost = comparison.Lost(kept, copy);
      return std::tuple(!lost.writes.at_most, comparison.standings[copy].position,
                        lost.total_writes, lost.keys && lost.keys->is_complete);
    });
    for (const std::size_t copy : copies)
      holders.labels.push_back(comparison.survivors[copy].label);
    std::ranges::sort(holders.labels);
  }
  return all;
}

// Returns an empty string if keeping this copy loses nothing, not even by its own repair.
std::string DescribeKeeping(const Comparison& comparison, std::size_t kept) {
  const Copy& copy = comparison.survivors[kept];
  const std::uint64_t by_repair = comparison.RepairLoss(kept);
  const std::vector<Holders> holders = FindHolders(comparison, kept);
  if (holders.size() == 1 && by_repair == 0 &&
      (holders[0].needs_consent || comparison.needs_choice)) {
    const OwnPart& lost = comparison.Lost(kept, holders[0].fullest);
    if (lost.keys || lost.may_be_restore) return DescribeChoice(copy.label, lost);
  }
  std::vector<std::string> losses = CostOfKeeping(comparison, kept).lost;
  if (by_repair > 0)
    losses.push_back(Describe(WriteCount{by_repair, std::nullopt}) + " by its repair");
  return losses.empty()
             ? ""
             : fmt::format("keeping {} loses {}", copy.label, fmt::join(losses, ", and "));
}

// A choice is never made silently, so a script has to see one that nothing else has shown.
void NoteOpenChoice(Comparison& comparison) {
  if (!comparison.needs_choice || !comparison.divergence.empty() ||
      ClusterIds(comparison.survivors).size() > 1)
    return;
  comparison.divergence.push_back(
      fmt::format("{} may each have data that the other lacks",
                  BothLabels(comparison.survivors[comparison.ranking.front()],
                             comparison.survivors[comparison.History(1).front()])));
}

}  // namespace

bool HasCorruptAlarm(const Copy& copy, const std::vector<Copy>& all) {
  return copy.member_id != 0 && std::ranges::any_of(all, [&](const Copy& other) {
           return other.cluster_id == copy.cluster_id &&
                  compat::Contains(other.corrupt_members, copy.member_id);
         });
}

void ExplainRanking(const RankingNotes& notes, Comparison& comparison) {
  Recommend(notes, comparison);
  WarnAboutRecommended(comparison);
  WarnAboutPairs(comparison);
  CompareLogs(comparison);
  // Different clusters differ anyway.
  if (comparison.common && ClusterIds(comparison.survivors).size() <= 1) CompareHashes(comparison);
  NoteOpenChoice(comparison);
  const auto lacks_keys = [](const Copy& copy) { return copy.has_backend && !copy.keys; };
  if (!comparison.common && comparison.survivors.size() > 1 && comparison.History(1).empty() &&
      std::ranges::any_of(comparison.survivors, lacks_keys)) {
    comparison.warnings.emplace_back(
        "the data cannot be compared, because the survivors have no revision in common");
  }
}

Cost CostOfKeeping(const Comparison& comparison, std::size_t kept,
                   const std::vector<std::size_t>& except) {
  Cost cost;
  const std::string& name = comparison.survivors[kept].label;
  for (const Holders& holders : FindHolders(comparison, kept, except)) {
    const Copy& copy = comparison.survivors[holders.fullest];
    const OwnPart& lost = comparison.Lost(kept, holders.fullest);
    if (!holders.needs_consent) {
      cost.notes.push_back(
          comparison.Verdict(kept, holders.fullest).maybe_deleted > 0
              ? Offer("{}[. `etcd-rescue deleted <--from>` can fetch them]",
                      DescribeMaybeDeleted(lost, copy.label, name))
              : Offer("keeping {} loses {}", name, DescribeLoss(lost, name, holders.labels)));
    } else if (!copy.unreadable.empty()) {
      cost.lost.push_back(fmt::format("any newer writes of {} ({})", copy.label, copy.unreadable));
    } else if (!lost.is_contained() || lost.counts_deleted() || !lost.may_be_restore) {
      cost.lost.push_back(DescribeLoss(lost, name, holders.labels));
    }
    if (lost.may_be_restore) {
      cost.lost.push_back((lost.is_restore ? "the restore of " : "what may be a restore of ") +
                          JoinWithAnd(holders.labels));
    }
  }
  return cost;
}

std::vector<std::string> ListLostKeys(const Comparison& comparison, std::size_t kept) {
  std::vector<std::string> lines;
  for (const Holders& holders : FindHolders(comparison, kept)) {
    std::ranges::move(ListLostKeys(comparison.Lost(kept, holders.fullest)),
                      std::back_inserter(lines));
  }
  return lines;
}

std::vector<Choice> ListChoices(const Comparison& comparison) {
  std::vector<Choice> choices;
  for (const std::size_t copy : comparison.ranking) {
    const Copy& data = comparison.survivors[copy];
    if (!comparison.CanBeKept(copy)) continue;
    // A copy is no choice of its own if a better one has all of its writes.
    const bool is_contained = std::ranges::any_of(choices, [&](const Choice& better) {
      const bool is_whole = comparison.RepairLoss(better.kept) == 0;
      const bool is_open =
          comparison.needs_choice && NeedsChoice(comparison.Between(better.kept, copy));
      return comparison.standings[copy].writes == 0 || comparison.standings[copy].is_outvoted ||
             (is_whole && !is_open &&
              (comparison.Lost(better.kept, copy).is_contained() ||
               !NeedsConsent(comparison.Verdict(better.kept, copy))));
    });
    if (is_contained) continue;
    std::string text = DescribeKeeping(comparison, copy);
    if (text.empty() && !comparison.needs_choice) return {};
    choices.push_back({copy, text.empty() ? DescribeChoice(data.label, {}) : std::move(text)});
  }
  return choices.size() > 1 ? choices : std::vector<Choice>();
}

}  // namespace rescue::etcd
