#include "rescue/etcd/plan/ways_out.h"

namespace rescue::etcd {
namespace {

// The criteria, from the most important one. Less is better.
struct WayRank {
  bool gives_up_objects;
  std::uint64_t wrong_objects;
  bool states_no_bound;
  std::uint64_t wrong_heartbeats;
  bool lacks_saved_writes;
  bool loses_own_writes;

  // NOLINTNEXTLINE(modernize-use-nullptr): there is no pointer here
  auto operator<=>(const WayRank&) const = default;
};

WayRank RankOfWay(const WayOut& way) {
  return {.gives_up_objects = way.gives_up_objects(),
          .wrong_objects = way.wrong ? way.wrong->count : 0,
          .states_no_bound = way.wrong && !way.is_unbounded && !way.facts.loss.has_upper_bound(),
          .wrong_heartbeats = way.wrong_heartbeats,
          .lacks_saved_writes = way.lacks_saved_writes(),
          .loses_own_writes = way.loses_own_writes()};
}

// Whether the first copy is proven to have writes that the second lacks.
bool IsProvenAhead(const Parting& parting) {
  const OwnPart& own = parting.first;
  if (own.writes.none() || own.only_lags) return false;
  return own.writes.at_least > 0 || (own.keys && own.keys->certain() > 0);
}

struct WeighedResult {
  explicit WeighedResult(WayOut& weighed)
      : way(weighed), scale{way.keys->gaps}, end(scale.NumberOf(way.keys->revision)) {
    way.wrong.emplace();
    for (const auto& [key, harm] : way.facts.affected_keys.names) in_doubt.insert(HashOfKey(key));
  }

  // For a result without the key: whether a compaction has removed this write, and not the damage.
  bool HasDeleted(const KeyVersion& write) const {
    const PlanFacts& facts = way.facts;
    if (write.modified > way.keys->compacted) return false;
    if (way.kind == WayOut::Kind::kRestore)
      return !facts.HasCause(LossCause::Kind::kCorruptBackup) &&
             (!facts.HasCause(LossCause::Kind::kDamagedCopy) || !facts.loss.unproven);
    if (in_doubt.contains(write.key)) return false;
    return std::ranges::none_of(facts.gaps, [&](const auto& gap) {
      return gap.first <= write.modified && write.modified <= gap.second;
    });
  }
  std::uint64_t modified() const { return state == nullptr ? 0 : scale.NumberOf(state->modified); }

  WayOut& way;
  RevisionScale scale;
  std::uint64_t end;
  std::set<std::uint64_t> in_doubt;
  const KeyVersion* state = nullptr;  // of the key that is being weighed
};

// Of two values at one revision, the first counts. That is the merge's, which has examined both.
void WeighKey(std::span<WeighedResult> results) {
  const WeighedResult& holder = *std::ranges::max_element(results, {}, &WeighedResult::modified);
  const KeyVersion& newest = *holder.state;
  const bool was_deleted = std::ranges::any_of(results, [&](const WeighedResult& it) {
    // A backup may have a deletion that was in the member's corrupt pages.
    const bool knows_more = it.end > holder.end || (it.way.kind == WayOut::Kind::kRestore &&
                                                    !holder.way.facts.gaps.empty());
    return it.state == nullptr && knows_more && it.HasDeleted(newest);
  });
  const bool exists = newest.is_live() && !was_deleted;
  for (const WeighedResult& it : results) {
    const bool is_live = it.state != nullptr && it.state->is_live();
    if (is_live == exists && (!exists || it.state->value == newest.value)) continue;
    if (it.way.has_later_writes && (was_deleted || holder.modified() > it.end)) continue;
    const WeighedResult& named = is_live ? it : holder;
    if (named.state->is_heartbeat) {
      ++it.way.wrong_heartbeats;
    } else {
      ++it.way.wrong->count;
      ++it.way.wrong->groups[named.way.keys->groups[named.state->group]];
    }
  }
}

// Returns true if the results together account for every write that the member has had.
bool AreComplete(std::span<const WeighedResult> results) {
  std::uint64_t saved = 0;
  for (const WeighedResult& it : results) {
    if (it.way.kind == WayOut::Kind::kRestore && !it.way.facts.loss.unproven)
      saved = std::max(saved, it.way.keys->revision);
  }
  return std::ranges::any_of(results, [&](const WeighedResult& it) {
    const PlanFacts& facts = it.way.facts;
    // A restore counts the writes that it drops, but cannot name those in the corrupt pages.
    if (facts.kept.source == Kept::Source::kBackup) return facts.loss.none();
    return facts.loss.has_upper_bound() ||
           (!facts.loss.unknown && facts.loss.entries == 0 && !facts.gaps.empty() &&
            facts.gaps.back().second <= saved);
  });
}

void WeighResults(std::span<WayOut> ways) {
  if (std::ranges::count_if(ways, [](const WayOut& it) { return it.keys != nullptr; }) < 2) return;
  std::vector<WeighedResult> results;
  for (WayOut& way : ways) {
    if (way.keys) results.emplace_back(way);
  }
  const bool are_complete = AreComplete(results);
  for (const WeighedResult& result : results) {
    result.way.is_unbounded = !are_complete;
    for (const KeyVersion& write : result.way.keys->shards | std::views::join) {
      for (WeighedResult& it : results) it.state = it.way.keys->Find(write.key);
      // Each key is weighed once: at its newest write in the first result that has it.
      const auto first = std::ranges::find_if(results, &WeighedResult::state);
      if (&*first == &result && first->state == &write) WeighKey(results);
    }
  }
}

// A backup without a common past may be from before the member's data was wiped. If others are known
// to be this cluster's, it counts only as long as they show no better explanation.
void SettleUnrelatedBackups(std::span<WayOut> ways) {
  const auto is_own = [](const WayOut& way) { return way.parting && way.is_related(); };
  const bool has_own = std::ranges::any_of(ways, is_own);
  const bool is_explained = std::ranges::any_of(ways, [&](const WayOut& way) {
    return is_own(way) && IsProvenAhead(way.parting->Reversed());
  });
  // Of several histories that were lost, the longest is proposed.
  const WayOut* witness = nullptr;
  for (const WayOut& way : ways) {
    if (is_explained || !way.parting || way.is_related() || !way.lineage.has_lost_data()) continue;
    if (witness == nullptr ||
        way.parting->second.total_writes > witness->parting->second.total_writes)
      witness = &way;
  }
  const bool is_taken = is_explained || witness != nullptr;
  for (WayOut& way : ways) {
    if (!way.parting || way.is_related() || &way == witness) continue;
    way.outweighs_member = false;
    if (is_taken || (has_own && !way.lineage.is_in_doubt())) way.is_foreign = true;
  }
  const bool is_outweighed = std::ranges::any_of(ways, &WayOut::outweighs_member);
  const bool has_lost_data = std::ranges::any_of(
      ways, [](const WayOut& way) { return way.lineage.has_lost_data() && !way.is_foreign; });
  for (WayOut& way : ways) {
    if (way.kind != WayOut::Kind::kRestore) continue;
    if (is_outweighed) {
      way.is_superseded = !way.outweighs_member;
    } else if (has_lost_data && !way.lineage.has_witness_more) {
      way.is_superseded = true;
    }
  }
}

}  // namespace

bool WayOut::lacks_saved_writes() const {
  if (kind == Kind::kRestore) return is_superseded;
  return facts.loss.has_gaps() || !only_in_backups.empty() || (wrong && wrong->count > 0);
}

bool WayOut::gives_up_objects() const {
  if (kind != Kind::kRestore || replays_wal() || outweighs_member) return false;
  return is_superseded || is_ruled_out() || facts.HasCause(LossCause::Kind::kUncompared) ||
         (!wrong && parting && IsProvenAhead(*parting) &&
          JudgeLoss(*parting).certainty != Certainty::kNone);
}

Fact WayOut::is_member_ahead() const {
  if (parting ? IsProvenAhead(*parting) : later_requests > 0) return Fact::Yes();
  return !loses_own_writes() && later_requests == 0 ? Fact::No() : Fact::Unknown();
}

std::string_view Name(WayOut::Kind kind) { return WordFor(kind, {"merge", "repair", "restore"}); }

std::vector<WayOut> RankWays(std::vector<WayOut> ways) {
  std::ranges::stable_sort(ways, {}, &WayOut::kind);
  SettleUnrelatedBackups(ways);
  std::map<std::string, OwnPart> only_in_backups;
  for (const WayOut& way : ways) {
    const std::optional<Parting>& parting = way.parting;
    if (!parting || way.is_ruled_out() || !IsProvenAhead(parting->Reversed())) continue;
    if (!parting->has_only_wrong_values || parting->second.writes.at_least > 0)
      only_in_backups[way.source] = parting->second;
  }
  for (WayOut& way : ways) {
    way.is_best = false;
    way.is_unbounded = !way.facts.loss.has_upper_bound();
    if (way.kind != WayOut::Kind::kRestore) way.only_in_backups = only_in_backups;
  }
  WeighResults(ways);
  for (WayOut& way : ways) {
    way.keys.reset();
    // The backups were compared with the repair alone. A merge may have what that lacks.
    if (way.kind != WayOut::Kind::kMerge || !way.wrong || way.wrong->count > 0) continue;
    for (const WayOut& other : ways) {
      if (other.kind == WayOut::Kind::kRestore && other.wrong)
        way.only_in_backups.erase(other.source);
    }
  }
  std::ranges::stable_sort(ways, {}, RankOfWay);

  const auto is_rival = [&](const WayOut& way) {
    if (way.is_superseded || way.is_ruled_out()) return false;
    if (ways.front().outweighs_member && ways.front().loses_own_writes()) return true;
    if (way.is_other_history && only_in_backups.contains(way.source)) return true;
    return ways.front().is_unbounded && !way.is_unbounded;
  };
  if (!ways.empty()) ways.front().is_best = std::none_of(ways.begin() + 1, ways.end(), is_rival);
  return ways;
}

}  // namespace rescue::etcd
