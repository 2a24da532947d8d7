#include "rescue/etcd/inspect/compare_members.h"

#include <numeric>
#include <ranges>
#include <tuple>

#include "rescue/etcd/inspect/diagnosis.h"
#include "rescue/etcd/inspect/membership.h"
#include "rescue/etcd/inspect/startup_simulator.h"

namespace rescue::etcd {
namespace {

using Survivors = std::vector<SurvivorSummary>;

// Returns whether both hold the same data, or nullopt if their hashes cannot be compared.
std::optional<bool> HasSameData(const SurvivorSummary& a, const SurvivorSummary& b) {
  if (!a.hash || !b.hash || a.hash->revision != b.hash->revision ||
      a.hash->compact_revision != b.hash->compact_revision) {
    return std::nullopt;
  }
  return a.hash->hash == b.hash->hash;
}

// Returns whether at least two members, and more than half of those with a comparable hash, hold
// this survivor's data. Copies of one member count once.
bool HasMajorityHash(const SurvivorSummary& survivor, const Survivors& all) {
  std::set<std::uint64_t> same;
  std::set<std::uint64_t> different;
  for (const auto& other : all) {
    if (const auto agrees = HasSameData(survivor, other)) {
      (*agrees ? same : different).insert(other.member_id);
    }
  }
  return same.size() >= 2 && same.size() > different.size();
}

bool IsOutvoted(const SurvivorSummary& survivor, const Survivors& all) {
  return std::ranges::any_of(all, [&](const auto& other) {
    return HasSameData(survivor, other) == false && HasMajorityHash(other, all);
  });
}

// The alarm may not have reached the marked member's own disk.
bool HasCorruptAlarm(const SurvivorSummary& survivor, const Survivors& all) {
  return survivor.member_id != 0 && std::ranges::any_of(all, [&](const auto& other) {
           return other.cluster_id == survivor.cluster_id &&
                  std::ranges::contains(other.corrupt_members, survivor.member_id);
         });
}

// Best first. Damage is reported by the plan, while wrong values go unnoticed. Hashes outrank
// alarms, because in etcd's periodic check a corrupt leader marks the intact followers.
enum class Health { kHealthy, kDamaged, kCorruptAlarm, kOutvoted, kRemoved, kUnusable };

Health HealthOf(const SurvivorSummary& survivor, const Survivors& all) {
  if (!survivor.usable()) return Health::kUnusable;
  if (survivor.removed) return Health::kRemoved;
  if (IsOutvoted(survivor, all)) return Health::kOutvoted;
  if (HasCorruptAlarm(survivor, all)) return Health::kCorruptAlarm;
  return survivor.damage.empty() || survivor.repair_loss ? Health::kHealthy : Health::kDamaged;
}

bool LogAhead(const SurvivorSummary& a, const SurvivorSummary& b) {
  return std::tie(a.last_term, a.last_index) > std::tie(b.last_term, b.last_index);
}

bool HoldsRun(const SurvivorSummary& survivor, const TermRun& run) {
  return std::ranges::any_of(survivor.terms, [&](const TermRun& it) {
    return it.leads_alone == run.leads_alone && it.term == run.term && it.first == run.first;
  });
}

std::uint64_t TermAt(const SurvivorSummary& survivor, std::uint64_t index) {
  const auto run = std::ranges::find_if(
      survivor.terms, [&](const TermRun& it) { return it.first <= index && index <= it.last; });
  return run == survivor.terms.end() ? 0 : run->term;
}

// Up to where its log counts beside all others.
TermRun EndOf(const SurvivorSummary& survivor, const std::vector<SurvivorSummary>& all) {
  const auto has = [&](const SurvivorSummary& other, const TermRun& run) {
    if (other.terms.empty()) return true;
    const TermRun& first = other.terms.front();
    return first.first > run.first ? TermAt(survivor, first.first) == first.term
                                   : HoldsRun(other, run);
  };
  TermRun end{survivor.last_term, 0, survivor.last_index};
  for (const TermRun& run : survivor.terms | std::views::reverse) {
    const bool is_own = run.leads_alone && !std::ranges::all_of(all, [&](const auto& other) {
                          return has(other, run);
                        });
    if (is_own) end = {TermAt(survivor, run.first - 1), 0, run.first - 1};
  }
  return end;
}

// The first index at which both logs hold an entry, of different terms.
std::optional<std::uint64_t> FirstConflict(const SurvivorSummary& a, const SurvivorSummary& b) {
  auto left = a.terms.begin();
  auto right = b.terms.begin();
  while (left != a.terms.end() && right != b.terms.end()) {
    const std::uint64_t from = std::max(left->first, right->first);
    const std::uint64_t to = std::min(left->last, right->last);
    if (from <= to && left->term != right->term) return from;
    (left->last < right->last ? left : right)++;
  }
  return std::nullopt;
}

std::uint64_t PositionOf(const Comparison& comparison, std::size_t number) {
  const auto reached = [&](std::size_t i) {
    const SurvivorSummary& survivor = comparison.survivors[i];
    const std::uint64_t end = comparison.ends[i].last;
    return end < survivor.last_index ? end : std::max(end, survivor.consistent_index);
  };
  const SurvivorSummary& survivor = comparison.survivors[number];
  // The term is unknown for a database that is ahead of its WAL, and for one of etcd 3.4.
  const std::uint64_t term = comparison.ends[number].term;
  std::uint64_t position = reached(number);
  if (term == 0 || position > survivor.last_index) return position;
  for (std::size_t i = 0; i < comparison.survivors.size(); ++i) {
    if (comparison.ends[i].term <= term || reached(i) == 0) continue;
    const auto conflict = FirstConflict(survivor, comparison.survivors[i]);
    position = std::min(position, std::min(conflict.value_or(reached(i)), reached(i)) - 1);
  }
  return position;
}

// The number of entries that a rescue of this survivor keeps.
std::uint64_t KeptBy(const Comparison& comparison, std::size_t number) {
  const std::uint64_t position = comparison.positions[number];
  return position - std::min(position, comparison.survivors[number].repair_loss.value_or(0));
}

bool Better(const Comparison& comparison, std::size_t left, std::size_t right) {
  const SurvivorSummary& a = comparison.survivors[left];
  const SurvivorSummary& b = comparison.survivors[right];
  const auto health = [&](const SurvivorSummary& survivor) {
    return std::pair(HealthOf(survivor, comparison.survivors),
                     !survivor.damage.empty() && !survivor.repair_loss);
  };
  if (health(a) != health(b)) return health(a) < health(b);
  if (KeptBy(comparison, left) != KeptBy(comparison, right)) {
    return KeptBy(comparison, left) > KeptBy(comparison, right);
  }
  if (a.damage.empty() != b.damage.empty()) return a.damage.empty();
  const TermRun& a_end = comparison.ends[left];
  const TermRun& b_end = comparison.ends[right];
  if (a_end != b_end) return std::tie(a_end.term, a_end.last) > std::tie(b_end.term, b_end.last);
  if (LogAhead(a, b) || LogAhead(b, a)) return LogAhead(a, b);
  if (a.learner != b.learner) return b.learner;
  return std::tie(a.commit, a.consistent_index, a.revision) >
         std::tie(b.commit, b.consistent_index, b.revision);
}

std::string LogEnd(const SurvivorSummary& survivor) {
  return fmt::format("term {}, index {}", survivor.last_term, survivor.last_index);
}

// Why one comes after the best.
std::string WhyAfter(const Comparison& comparison, std::size_t after, std::size_t first) {
  const SurvivorSummary& worse = comparison.survivors[after];
  const SurvivorSummary& best = comparison.survivors[first];
  const TermRun& end = comparison.ends[after];
  if (!worse.usable()) return "it has neither a readable WAL nor a readable database";
  if (worse.removed && !best.removed) {
    return "it was removed from the cluster; only a restore with a new member ID could use it";
  }
  const Survivors& all = comparison.survivors;
  const Health health = HealthOf(worse, all);
  if (health > HealthOf(best, all) && health != Health::kDamaged) {
    if (health == Health::kCorruptAlarm) return "etcd has raised a CORRUPT alarm for this member";
    return fmt::format("its data differs from that of the majority{}",
                       HasCorruptAlarm(worse, all) ? ", and the member has a CORRUPT alarm" : "");
  }
  if (!worse.damage.empty() && best.damage.empty()) return "it is corrupt: " + worse.damage.front();
  if (worse.repair_loss.value_or(0) > best.repair_loss.value_or(0)) {
    return "its repair would lose more writes";
  }
  if (end.last < worse.last_index && end != comparison.ends[first]) {
    return fmt::format(
        "it was forced to become a single-member cluster at entry {}, and is missing writes that "
        "the "
        "other members had by then",
        end.last + 1);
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
  return HasSameData(worse, best) == false ? "it has different data" : "it is equally good";
}

std::set<std::uint64_t> ClusterIds(const Survivors& survivors) {
  std::set<std::uint64_t> clusters;
  for (const auto& survivor : survivors) {
    if (survivor.cluster_id != 0) clusters.insert(survivor.cluster_id);
  }
  return clusters;
}

void Recommend(Comparison& comparison) {
  const auto& survivors = comparison.survivors;
  const auto clusters = ClusterIds(survivors);
  if (clusters.size() > 1) {
    comparison.reasons.push_back(
        fmt::format("the survivors belong to different clusters ({}), so you must choose the "
                    "cluster to recover",
                    fmt::join(std::views::transform(clusters, Hex16), ", ")));
    return;
  }
  const std::size_t first = comparison.ranking.front();
  const SurvivorSummary& best = survivors[first];
  if (!best.usable()) {
    comparison.reasons.emplace_back("no survivor has a readable WAL or database");
    return;
  }
  // The order of the arguments must not decide between different data.
  for (const std::size_t other : comparison.ranking) {
    if (Better(comparison, first, other) || HasSameData(best, survivors[other]) != false) continue;
    comparison.reasons.push_back(fmt::format(
        "{} and {} hold different data, and no alarm or third member shows which is right",
        best.label, survivors[other].label));
    return;
  }
  comparison.recommended = first;
  comparison.reasons.push_back(
      best.has_log ? fmt::format("{}: its Raft log ends at {}", best.label, LogEnd(best))
                   : fmt::format("{}: it has no WAL, and its database ends at index {}", best.label,
                                 best.consistent_index));
  for (const std::size_t other : comparison.ranking) {
    if (other == first) continue;
    comparison.reasons.push_back(
        fmt::format("{}: {}", survivors[other].label, WhyAfter(comparison, other, first)));
  }
}

void WarnAboutRecommended(Comparison& comparison) {
  if (!comparison.recommended) return;
  const SurvivorSummary& best = comparison.survivors[*comparison.recommended];
  for (const auto& other : comparison.survivors) {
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

void CompareLogs(Comparison& comparison) {
  const auto& survivors = comparison.survivors;
  for (std::size_t i = 0; i < survivors.size(); ++i) {
    for (std::size_t j = i + 1; j < survivors.size(); ++j) {
      const auto& a = survivors[i];
      const auto& b = survivors[j];
      if (a.cluster_id != b.cluster_id) continue;
      const auto conflict = FirstConflict(a, b);
      const bool is_committed = conflict && *conflict <= std::min(a.commit, b.commit);
      // Hashes cover all records, so they need no help from the samples.
      const auto differs =
          HasSameData(a, b).has_value() ? std::nullopt : FirstDifference(a.samples, b.samples);
      if (differs && !is_committed) {
        comparison.divergence.push_back(fmt::format("{} and {} have different data at revision {}",
                                                    a.label, b.label, *differs));
      }
      if (!conflict) continue;
      if (is_committed) {
        comparison.divergence.push_back(
            fmt::format("{} and {} have committed different entries from index {} on", a.label,
                        b.label, *conflict));
        continue;
      }
      const auto& older = LogAhead(a, b) ? b : a;
      comparison.warnings.push_back(fmt::format(
          "from index {} on, {} holds entries of an older term that a later leader replaced",
          *conflict, older.label));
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

std::vector<TermRun> TermRuns(const Findings& findings) {
  std::set<std::uint64_t> forced;
  for (const ConfChangeAt& at : findings.conf_changes) {
    if (at.done() != nullptr && at.done()->is_forced) forced.insert(at.index);
  }
  std::vector<TermRun> runs;
  for (const auto& entry : findings.log->entries) {
    const bool leads_alone = forced.contains(entry.index) && !forced.contains(entry.index - 1);
    if (!runs.empty() && !leads_alone && runs.back().term == entry.term &&
        runs.back().last + 1 == entry.index) {
      runs.back().last = entry.index;
    } else {
      runs.push_back({entry.term, entry.index, entry.index, leads_alone});
    }
  }
  return runs;
}

void TakeLog(const Findings& findings, SurvivorSummary& summary) {
  if (!findings.log) return;
  const raftlog::Log& log = *findings.log;
  summary.has_log = true;
  summary.cluster_id = log.metadata.cluster_id;
  summary.member_id = log.metadata.node_id;
  if (log.hard_state) summary.term = log.hard_state->term;
  summary.commit = findings.CommitIndex();
  summary.last_index = log.last_index();
  summary.last_term = log.last_term();
  summary.terms = TermRuns(findings);
}

void TakeBackend(const Findings& findings, SurvivorSummary& summary) {
  if (!findings.backend) return;
  const Backend& backend = *findings.backend;
  summary.has_backend = true;
  summary.consistent_index = backend.consistent_index;
  summary.compact_revision = backend.compacted;
  summary.revision = std::max({backend.latest.main, backend.compacted, std::uint64_t{1}});
  if (!findings.log) {
    summary.last_index = backend.consistent_index;
    summary.last_term = backend.term;
  }
}

// The newest alarm changes may exist only in the WAL.
void TakeCorruptAlarms(const Findings& findings, SurvivorSummary& summary) {
  auto alarms = findings.backend ? findings.backend->alarms : std::vector<Alarm>();
  for (const AlarmAt& at : findings.alarm_requests) {
    if (at.request.activate || at.request.deactivate) std::erase(alarms, at.request.alarm);
    if (at.request.activate) alarms.push_back(at.request.alarm);
  }
  for (const Alarm& alarm : alarms) {
    if (alarm.type == AlarmType::kCorrupt) summary.corrupt_members.push_back(alarm.member_id);
  }
}

void TakeMembership(const Findings& findings, SurvivorSummary& summary) {
  const MembershipAudit audit = AuditMembership(findings);
  for (const auto& row : audit.rows) {
    if (!row.survivor) continue;
    summary.member_name = row.name;
    for (std::size_t i = 0; i < audit.places.size(); ++i) {
      if (row.roles[i] == MemberRole::kRemoved) summary.removed = true;
      if (audit.places[i].place == MembershipPlace::kLog) {
        summary.learner = row.roles[i] == MemberRole::kLearner;
      }
    }
  }
  summary.alone = SimulateBoot(findings, RuleFor(findings)).leads_alone;
}

// Damage means here what it means everywhere; a removal is no damage, and counts by itself.
void TakeDamage(const Findings& findings, SurvivorSummary& summary) {
  for (const auto& diagnosis : Diagnose(findings)) {
    if (diagnosis.severity != Severity::kDamage) continue;
    if (diagnosis.code == "survivor-removed") {
      summary.removed = true;
    } else {
      summary.damage.push_back(fmt::format("{}: {}", diagnosis.code, diagnosis.text));
    }
  }
  if (!findings.backend) return;
  for (const auto& problem : findings.backend->problems) summary.damage.push_back(problem);
}

}  // namespace

std::optional<CommonRevision> FindCommonRevision(const std::vector<SurvivorSummary>& survivors) {
  std::optional<CommonRevision> common;
  std::size_t backends = 0;
  for (const auto& survivor : survivors) {
    if (!survivor.has_backend) continue;
    ++backends;
    if (!common) common = CommonRevision{survivor.revision, survivor.compact_revision};
    common->revision = std::min(common->revision, survivor.revision);
    common->compact_revision = std::max(common->compact_revision, survivor.compact_revision);
  }
  if (backends < 2 || common->compact_revision > common->revision) return std::nullopt;
  return common;
}

bool HaveDiverged(const SurvivorSummary& a, const SurvivorSummary& b) {
  const auto conflict = a.cluster_id == b.cluster_id ? FirstConflict(a, b) : std::nullopt;
  return (conflict && *conflict <= std::min(a.commit, b.commit)) ||
         FirstDifference(a.samples, b.samples).has_value();
}

Comparison Compare(std::vector<SurvivorSummary> survivors) {
  Comparison comparison;
  comparison.survivors = std::move(survivors);
  const auto& all = comparison.survivors;
  if (all.empty()) return comparison;
  comparison.common = FindCommonRevision(all);
  for (const auto& survivor : all) comparison.ends.push_back(EndOf(survivor, all));
  for (std::size_t i = 0; i < all.size(); ++i) {
    comparison.positions.push_back(PositionOf(comparison, i));
  }
  comparison.ranking.resize(all.size());
  std::iota(comparison.ranking.begin(), comparison.ranking.end(), std::size_t{0});
  std::stable_sort(comparison.ranking.begin(), comparison.ranking.end(),
                   [&](std::size_t a, std::size_t b) { return Better(comparison, a, b); });
  Recommend(comparison);
  WarnAboutRecommended(comparison);
  WarnAboutPairs(comparison);
  CompareLogs(comparison);
  if (comparison.common) {
    // Different clusters differ anyway.
    if (ClusterIds(all).size() <= 1) CompareHashes(comparison);
  } else if (all.size() > 1) {
    comparison.warnings.emplace_back(
        "the data cannot be compared, because the survivors have no revision in common");
  }
  return comparison;
}

Status Judge(const Comparison& comparison) {
  if (!comparison.divergence.empty()) {
    return Fail(ErrorKind::kDataDamaged, "survivors-diverge",
                "the survivors have diverged: " + comparison.divergence.front(),
                "compare their contents with `etcd-rescue keys`, and keep the disks of the members "
                "that you do not recover");
  }
  if (comparison.recommended) return {};
  const std::string reason =
      comparison.reasons.empty() ? std::string("nothing to compare") : comparison.reasons.front();
  const bool damaged = std::none_of(comparison.survivors.begin(), comparison.survivors.end(),
                                    [](const auto& survivor) { return survivor.usable(); });
  return damaged ? Fail(ErrorKind::kDataDamaged, "no-survivor",
                        "cannot recommend a survivor: " + reason, "restore from a backup")
                 : Fail(ErrorKind::kRefused, "different-clusters",
                        "cannot recommend a survivor: " + reason,
                        "compare the survivors of one cluster at a time");
}

SurvivorSummary Summarize(const Findings& findings, std::string label) {
  SurvivorSummary summary;
  summary.label = std::move(label);
  summary.cluster_version = findings.ClusterVersion();
  summary.unapplied_writes = findings.tail.may_write;
  TakeLog(findings, summary);
  TakeBackend(findings, summary);
  TakeCorruptAlarms(findings, summary);
  TakeMembership(findings, summary);
  TakeDamage(findings, summary);
  return summary;
}

}  // namespace rescue::etcd
