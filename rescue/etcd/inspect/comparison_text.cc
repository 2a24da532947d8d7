#include "rescue/etcd/inspect/comparison_text.h"

#include <ranges>
#include <tuple>

namespace rescue::etcd {
namespace {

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
  if (!worse.damage.empty() && best.damage.empty()) return "it is corrupt: " + worse.damage.front();
  if (worse.repair_loss.value_or(0) > best.repair_loss.value_or(0)) {
    return "its repair would lose more writes";
  }
  if (worse.last_term < best.last_term) {
    return fmt::format("its Raft log ends in an older term ({})", LogEnd(worse));
  }
  if (worse.last_index < best.last_index) {
    return fmt::format("its Raft log ends {} entries earlier ({})",
                       best.last_index - worse.last_index, LogEnd(worse));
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
  return "it is equally good";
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
  if (notes.suspicions[after] == Suspicion::kOutvoted) {
    return fmt::format(
        "its data differs from that of the majority{}",
        HasCorruptAlarm(worse, comparison.survivors) ? ", and the member has a CORRUPT alarm" : "");
  }
  if (worse.is_beyond_repair) return "its data cannot be repaired";
  if (comparison.standings[after].writes == 0) return "it is empty";
  return fmt::format("since they parted, it has {}, and {} has {}",
                     Describe(comparison.Lost(first, after)), comparison.survivors[first].label,
                     Describe(comparison.Lost(after, first)));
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
  if (clusters.size() > 1) {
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
    if (!is_ahead) continue;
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
    comparison.warnings.push_back(fmt::format("{} is corrupt, but no other survivor is better: {}",
                                              best.label, best.damage.front()));
  }
  if (HasCorruptAlarm(best, comparison.survivors)) {
    comparison.warnings.push_back(fmt::format(
        "etcd has raised a CORRUPT alarm for {}, and no other survivor is better", best.label));
  } else if (std::ranges::contains(best.corrupt_members, std::uint64_t{0})) {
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
        comparison.warnings.push_back(fmt::format(
            "{} and {} are the same member: one is a copy of the other", a.label, b.label));
      } else if (a.alone && b.alone) {
        comparison.warnings.push_back(
            fmt::format("{} and {} were recovered separately and are now two clusters with the "
                        "same cluster ID: never start both",
                        a.label, b.label));
      }
    }
  }
}

void CompareLogs(const RankingNotes& notes, Comparison& comparison) {
  const auto& survivors = comparison.survivors;
  for (std::size_t i = 0; i < survivors.size(); ++i) {
    for (std::size_t j = i + 1; j < survivors.size(); ++j) {
      const auto& a = survivors[i];
      const auto& b = survivors[j];
      if (a.cluster_id != b.cluster_id) continue;
      const Parting& parting = notes.partings[i][j];
      const auto conflict = FirstConflict(a, b);
      if (conflict && *conflict <= std::min(a.commit, b.commit)) {
        comparison.divergence.push_back(
            fmt::format("{} and {} have committed different entries from index {} on", a.label,
                        b.label, *conflict));
        continue;
      }
      // Hashes cover all records up to their revision, so they need no help from the samples.
      if (parting.different_revision && !HaveSameHash(a, b).is_no()) {
        comparison.divergence.push_back(fmt::format("{} and {} have different data at revision {}",
                                                    a.label, b.label, *parting.different_revision));
      }
      if (!conflict || !parting.is_one_history) continue;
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
    if (!survivor.hash) continue;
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

// "m0", "m0 and m1" or "m0, m1 and m2".
std::string LabelsOf(const Comparison& comparison, const std::vector<std::size_t>& copies) {
  std::string text;
  for (std::size_t i = 0; i < copies.size(); ++i) {
    if (i > 0) text += i + 1 == copies.size() ? " and " : ", ";
    text += comparison.survivors[copies[i]].label;
  }
  return text;
}

// With what its own repair loses.
std::vector<std::string> DescribeAllLosses(const Comparison& comparison, std::size_t kept) {
  std::vector<std::string> losses = DescribeLosses(comparison, kept);
  const std::uint64_t by_repair = comparison.survivors[kept].repair_loss.value_or(0);
  if (by_repair > 0 && !comparison.standings[kept].base) {
    losses.push_back(Describe(WriteCount{by_repair, std::nullopt}) + " by its repair");
  }
  return losses;
}

}  // namespace

bool HasCorruptAlarm(const Copy& copy, const std::vector<Copy>& all) {
  return copy.member_id != 0 && std::ranges::any_of(all, [&](const Copy& other) {
           return other.cluster_id == copy.cluster_id &&
                  std::ranges::contains(other.corrupt_members, copy.member_id);
         });
}

void ExplainRanking(const RankingNotes& notes, Comparison& comparison) {
  Recommend(notes, comparison);
  WarnAboutRecommended(comparison);
  WarnAboutPairs(comparison);
  CompareLogs(notes, comparison);
  if (comparison.common) {
    // Different clusters differ anyway.
    if (ClusterIds(comparison.survivors).size() <= 1) CompareHashes(comparison);
  } else if (comparison.survivors.size() > 1 && comparison.History(1).empty()) {
    comparison.warnings.emplace_back(
        "the data cannot be compared, because the survivors have no revision in common");
  }
}

std::vector<std::string> DescribeLosses(const Comparison& comparison, std::size_t kept) {
  std::vector<std::string> losses;
  for (std::size_t number = 0; number < comparison.survivors.size(); ++number) {
    std::vector<std::size_t> holders = comparison.History(number);
    std::erase_if(holders, [&](std::size_t copy) { return comparison.Lost(kept, copy).none(); });
    if (holders.empty()) continue;
    // Within one history, the copy with the most has those of the others, too.
    WriteCount most;
    for (const std::size_t copy : holders) {
      const WriteCount& lost = comparison.Lost(kept, copy);
      most.at_least = std::max(most.at_least, lost.at_least);
      most.at_most =
          most.at_most && lost.at_most ? std::max(most.at_most, lost.at_most) : std::nullopt;
    }
    std::ranges::sort(holders, {}, [&](std::size_t copy) -> const std::string& {
      return comparison.survivors[copy].label;
    });
    const Copy& first = comparison.survivors[holders.front()];
    losses.push_back(
        first.unreadable.empty()
            ? fmt::format("{} that only {} {}", Describe(most), LabelsOf(comparison, holders),
                          holders.size() == 1 ? "has" : "have")
            : fmt::format("any newer writes of {} ({})", first.label, first.unreadable));
  }
  return losses;
}

std::vector<Choice> ListChoices(const Comparison& comparison) {
  std::vector<Choice> choices;
  for (const std::size_t copy : comparison.ranking) {
    const Copy& data = comparison.survivors[copy];
    if (!data.usable() || (data.is_beyond_repair && !comparison.standings[copy].base)) continue;
    // A copy is no choice of its own if a better one has all of its writes.
    const bool is_contained = std::ranges::any_of(choices, [&](const Choice& better) {
      const bool is_whole = comparison.survivors[better.kept].repair_loss.value_or(0) == 0 ||
                            comparison.standings[better.kept].base;
      return comparison.standings[copy].writes == 0 ||
             (is_whole && comparison.Lost(better.kept, copy).none());
    });
    if (is_contained) continue;
    const std::vector<std::string> losses = DescribeAllLosses(comparison, copy);
    if (losses.empty()) return {};
    choices.push_back(
        {copy, fmt::format("keeping {} loses {}", data.label, fmt::join(losses, ", and "))});
  }
  return choices.size() > 1 ? choices : std::vector<Choice>();
}

}  // namespace rescue::etcd
