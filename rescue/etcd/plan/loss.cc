#include "rescue/etcd/plan/loss.h"

#include "rescue/etcd/compare/loss_text.h"
#include "rescue/etcd/inspect/identity.h"
#include "rescue/etcd/kubernetes/key.h"
#include "rescue/etcd/mvcc/alignment.h"
#include "rescue/etcd/plan/plan_steps.h"

namespace rescue::etcd {
namespace {

// The WAL entries that a plan drops.
struct DroppedWrites {
  std::uint64_t entries = 0;
  std::uint64_t possible = 0;  // requests that may have written
  std::uint64_t certain = 0;
  bool has_unnamed_keys = false;
};

// A write is certain if a later request names its revision, or if nothing can have rejected it.
void AddDroppedWindow(std::span<const WalRequest> window, bool may_reject, DroppedWrites& dropped,
                      AffectedKeys& keys) {
  std::vector<bool> is_anchor(window.size());
  for (const Anchor& anchor : FindAnchors(window, {})) is_anchor[anchor.position] = true;
  may_reject = may_reject || std::ranges::any_of(window, ChangesRules);
  for (std::size_t position = 0; position < window.size(); ++position) {
    const KeyRequest& request = window[position].request;
    if (!request.MayWrite() || !CanSucceed(request)) continue;
    const bool is_certain = is_anchor[position] || (!may_reject && IsUnconditionalPut(request));
    ++dropped.possible;
    if (is_certain) ++dropped.certain;
    if (request.kind == RequestKind::kLeaseRevoke) dropped.has_unnamed_keys = true;
    ForEachWrite(request, [&](const Operation& write) {
      if (write.range_end.empty()) keys.Add(write.key, is_certain ? Harm::kLost : Harm::kUncertain);
      dropped.has_unnamed_keys = dropped.has_unnamed_keys || !write.range_end.empty();
    });
  }
}

Result<DroppedWrites> ReadDroppedWrites(const FileView& data, const Findings& findings,
                                        Plan& plan) {
  constexpr WindowLimits kWindow{20'000, 16 * kMiB};
  DroppedWrites dropped;
  if (!findings.log) return dropped;
  raftlog::Log log = *findings.log;
  std::ranges::copy(findings.entries_after_end, std::back_inserter(log.entries));
  const std::uint64_t after = plan.wal.drops_entries_after.value_or(
      std::max(findings.LastIndex(), findings.ConsistentIndex()));
  dropped.entries = static_cast<std::uint64_t>(std::ranges::count_if(
      log.entries, [&](const raftlog::EntryRef& entry) { return entry.index > after; }));
  const auto& backend = findings.backend;
  const bool may_reject = !backend || !backend->alarms.empty() || backend->users.are_in_force;
  for (std::uint64_t through = kLargestRevision; dropped.entries > 0;) {
    ASSIGN_OR_RETURN(const auto window, ReadWalWindow(data, log, through, kWindow, after));
    if (window.empty()) break;
    AddDroppedWindow(window, may_reject, dropped, plan.affected_keys);
    if (LogIsForeign(findings) && std::ranges::any_of(window, [&](const WalRequest& it) {
          return it.request.MayWrite() && it.entry.index <= findings.CommitIndex();
        })) {
      plan.loss.diverged = true;
    }
    through = window.back().entry.index - 1;
  }
  return dropped;
}

// There is an upper bound only if every write that may be lost is known, with its keys.
Status CountWritesAndKeys(const FileView& data, const Findings& findings, Plan& plan) {
  ASSIGN_OR_RETURN(const DroppedWrites dropped, ReadDroppedWrites(data, findings, plan));
  Loss& loss = plan.loss;
  const AffectedKeys& keys = plan.affected_keys;
  const bool has_lost_entries =
      loss.entries > dropped.entries ||
      (findings.log && findings.log->end.kind != raftlog::LogEndKind::kClean && loss.chosen == 0);
  loss.is_unbounded =
      loss.is_unbounded || has_lost_entries || dropped.has_unnamed_keys || !keys.is_complete;
  if (loss.has_upper_bound()) {
    const std::uint64_t in_database = findings.recovery.loss.keys.names.size();
    loss.keys = keys.names.size();
    loss.writes = dropped.possible + std::max(loss.records, std::min(in_database, loss.keys));
  } else {
    loss.keys = keys.CountCertain();
    loss.writes = dropped.certain + loss.records;
  }
  return {};
}

bool IsAcknowledged(const Loss& loss) {
  return loss.entries > loss.chosen || loss.pages > 0 || loss.records > 0 || loss.v2_keys ||
         loss.skipped || loss.diverged || loss.newer_data || loss.unproven;
}

Prose MainCause(const Findings& findings, const Plan& plan) {
  const Loss& loss = plan.loss;
  const bool has_unverified = plan.affected_keys.Count(Harm::kUnverified) > 0;
  if (loss.diverged) return "the WAL and the database have diverged";
  if (findings.recovery.is_only_behind) return "the WAL is corrupt or incomplete";
  if (loss.pages > 0 || loss.unproven) {
    return fmt::format(
        "the database is corrupt{}, so keys may be missing or outdated, corrupt, or back after "
        "their deletion",
        IsWalOlder(findings) ? " and the WAL is older than the database" : "");
  }
  if (loss.newer_data) return "the data directory has files that are newer than the member's data";
  if (loss.skipped || loss.records > 0) return "the database is missing some writes";
  if (loss.entries > loss.chosen && has_unverified) {
    return "the WAL is corrupt, so keys may be missing or outdated, and large values may be "
           "corrupt";
  }
  if (loss.entries > loss.chosen) return "the WAL is corrupt or incomplete";
  if (loss.chosen > 0) return Offer("<--commit> known drops them");
  if (FindRejectedV2Data(findings, StartingRule(findings)).empty()) {
    return "this strategy keeps v3 data only";
  }
  return fmt::format("this node is configured to run {}, which exits if it finds v2 data",
                     findings.StartingRelease());
}

std::string ErrorCodeOf(const Findings& findings, const Loss& loss) {
  const bool is_scanned = findings.recovery.method == Recovery::Method::kPageScan;
  if (!loss.unproven || !is_scanned) return "loss-not-accepted";
  return findings.missing_bytes > 0 ? "bolt-truncated" : "backend-damaged";
}

std::string DescribeGaps(std::span<const std::pair<std::uint64_t, std::uint64_t>> gaps) {
  constexpr std::size_t kMaxNamed = 20;
  std::vector<std::string> ranges;
  for (const auto& [first, last] : gaps | std::views::take(kMaxNamed)) {
    ranges.push_back(first == last ? std::to_string(first) : fmt::format("{} to {}", first, last));
  }
  if (gaps.size() > kMaxNamed) ranges.emplace_back("and others");
  return fmt::format("neither the pages nor the WAL account for revisions {}",
                     fmt::join(ranges, ", "));
}

void WarnOfValues(const Findings& findings, Plan& plan) {
  constexpr std::size_t kMaxNamed = 3;
  std::vector<std::string> corrupt;
  for (const auto& [key, harm] : plan.affected_keys.names) {
    if (harm == Harm::kCorrupt && corrupt.size() < kMaxNamed)
      corrupt.push_back(Printable(key, 200));
  }
  if (const std::uint64_t count = plan.affected_keys.Count(Harm::kCorrupt); count > 0) {
    plan.AddLastingWarning(Offer(
        "restore or delete the corrupt {} of {}{}. An API server cannot list a resource that has a "
        "corrupt object",
        Plural(count, "value", "values"), fmt::format("{}", fmt::join(corrupt, ", ")),
        count > kMaxNamed ? Offer(" and {} more[ (-v lists them)]", count - kMaxNamed) : Prose()));
  }
  if (const std::uint64_t count = plan.affected_keys.Count(Harm::kUnverified); count > 0) {
    plan.warnings.push_back(
        Offer("{} cannot be verified and may be corrupt, because neither the WAL nor another "
              "page has a copy[ (-v lists the keys)]",
              Plural(count, "# large value", "# large values")));
  } else if (findings.recovery.method == Recovery::Method::kPreviousCommit &&
             !findings.full_replay) {
    plan.warnings.emplace_back(
        "large values that are older than the WAL cannot be verified. They may be corrupt if the "
        "disk has lost more than the last commit");
  }
}

// Whether all that is in doubt are deletions, and large values that nothing confirms.
bool KeepsEveryKey(const Plan& plan) {
  const Loss& loss = plan.loss;
  const AffectedKeys& keys = plan.affected_keys;
  return loss.has_upper_bound() && loss.entries == 0 && loss.records == 0 && !loss.v2_keys &&
         keys.names.size() == keys.may_be_deleted.size() + keys.Count(Harm::kUnverified);
}

std::string DescribeSupplied(const SupplementUse& use, const Plan& plan) {
  KeySet keys{.count = use.taken.size()};
  for (const std::string& key : use.taken) {
    const auto object = kubernetes::ParseKey(key);
    ++keys.groups[object ? KeyGroup{Printable(object->resource), Printable(object->space)}
                         : KeyGroup()];
  }
  const bool are_objects = !keys.groups.contains({});
  const std::string taken =
      fmt::format("{} from corrupt pages {} taken from {}",
                  are_objects ? DescribeKinds(keys) : Plural(keys.count, "# key", "# keys"),
                  Plural(keys.count, "is", "are"), use.name);
  return KeepsEveryKey(plan) ? fmt::format("every {}: {}", are_objects ? "object" : "key", taken)
                             : taken;
}

void StateSupplement(const SupplementUse& use, Plan& plan) {
  constexpr std::size_t kMaxNamed = 20;
  if (!use.taken.empty()) plan.supplied = plan.kept.emplace_back(DescribeSupplied(use, plan));
  if (use.conflicts > 0) {
    plan.warnings.emplace_back(fmt::format(
        "{} contradicts {} of this member, first that of {}, and is used only up to revision {}",
        use.name, Plural(use.conflicts, "# record", "# records"),
        Printable(use.first_conflict, 200), use.proven_until));
  } else if (!plan.loss.has_upper_bound()) {
    plan.warnings.emplace_back(
        fmt::format("{} is proven to have this member's history only up to revision {}", use.name,
                    use.proven_until));
  }
  const std::set<std::string>& keys = plan.affected_keys.may_be_deleted;
  if (keys.empty()) return;
  std::vector<std::string> names;
  for (const std::string& key : keys | std::views::take(kMaxNamed)) {
    const auto object = kubernetes::ParseKey(key);
    names.push_back(Printable(object ? object->kind + " " + object->Place() : key, 200));
  }
  if (keys.size() > kMaxNamed) names.push_back(fmt::format("{} more", keys.size() - kMaxNamed));
  if (KeepsEveryKey(plan)) plan.lost.clear();
  plan.lost.push_back(
      Offer("possibly the deletion of {}, which {} even if {} deleted since: {}[ (details: -v)]",
            Plural(keys.size(), "# key", "# keys"), Plural(keys.size(), "comes back", "come back"),
            Plural(keys.size(), "it was", "they were"), JoinWithAnd(names)));
}

Status SummarizeLostLines(const FileView& data, const Findings& findings, Plan& plan) {
  if (plan.loss.none()) return {};
  RETURN_IF_ERROR(CountWritesAndKeys(data, findings, plan));
  // A missing WAL leaves nothing to count, and its one line says so.
  if (!IsAcknowledged(plan.loss) && plan.loss.writes == 0) return {};
  plan.lost_details = std::exchange(plan.lost, {});
  const bool has_details = !plan.lost_details.empty() || !plan.affected_keys.names.empty();
  plan.lost.push_back(Offer("{}: {}[{}]", Describe(plan.loss), MainCause(findings, plan),
                            has_details ? " (details: -v)" : ""));
  return {};
}

}  // namespace

void AddDatabaseLoss(const Findings& findings, Plan& plan) {
  const Recovery& recovery = findings.recovery;
  const DatabaseLoss& lacking = recovery.loss;
  Loss& loss = plan.loss;
  plan.affected_keys = lacking.keys;
  WarnOfValues(findings, plan);
  if (!lacking.none()) {
    loss.unproven = true;
    loss.records = lacking.writes;
    loss.pages = recovery.original_check ? recovery.original_check->problem_count : 0;
    loss.is_unbounded = lacking.has_gaps || !lacking.doubts.empty();
    plan.lost.push_back(recovery.cause.empty() ? "some keys are in doubt" : recovery.cause);
    if (!lacking.gaps.empty()) plan.lost.push_back(DescribeGaps(lacking.gaps));
    std::ranges::copy(lacking.doubts, std::back_inserter(plan.warnings));
  }
  if (const std::uint64_t changed = findings.ChangedRevisions(); changed > 0) {
    // The same write may have been found by several checks.
    loss.records = std::max(loss.records, changed);
    loss.unproven = loss.is_unbounded = true;
    plan.lost.push_back(
        fmt::format("{} from the writes in the WAL",
                    Plural(changed, "# database record differs", "# database records differ")));
  }
  if (!findings.newer_past.empty()) {
    (findings.has_skipped ? loss.skipped : loss.newer_data) = true;
    loss.is_unbounded = true;
    plan.warnings.push_back(findings.newer_past);
    if (findings.has_skipped) loss.records = std::max(loss.records, findings.history->missing);
  }
}

Status SummarizeLoss(const FileView& data, const Findings& findings, Plan& plan) {
  RETURN_IF_ERROR(SummarizeLostLines(data, findings, plan));
  if (plan.strategy == Strategy::kRebuild) return {};
  if (findings.recovery.supplement) {
    StateSupplement(*findings.recovery.supplement, plan);
  } else if (!findings.recovery.is_lossless() && !findings.recovery.is_only_behind) {
    plan.AddLastingWarning(
        Offer("even an old backup may reduce this loss[: repair with <--from> BACKUP <--merge> "
              "instead]"));
  }
  return {};
}

Status NeedAcceptedLoss(const Findings& findings, const PlanOptions& options, const Plan& plan) {
  if (options.accept_loss || !IsAcknowledged(plan.loss)) return {};
  const auto& check = findings.CheckAsFound();
  const bool has_unreadable = check && check->unreadable_count > 0 && plan.loss.unproven;
  const std::string example =
      has_unreadable ? "; etcd cannot read " + check->unreadable.front().reason : "";
  return Unsuitable(plan.strategy,
                    has_unreadable ? "record-unreadable" : ErrorCodeOf(findings, plan.loss),
                    fmt::format("it would lose {}{}", plan.lost.front(), example),
                    Offer("first check for a better survivor (`etcd-rescue compare`) or a backup[; "
                          "to proceed anyway, add <--accept-loss>]"));
}

std::string Describe(const Loss& loss) {
  std::vector<std::string> parts;
  if (!loss.has_upper_bound()) {
    const std::string keys =
        loss.keys > 0 ? fmt::format("{} or more keys", loss.keys) : "an unknown number of keys";
    parts.push_back(
        loss.writes == 0
            ? "an unknown number of writes and keys"
            : fmt::format("at least {} to {}", Plural(loss.writes, "# write", "# writes"), keys));
  } else if (loss.writes > 0) {
    parts.push_back("up to " + Plural(loss.writes, "# write", "# writes") +
                    (loss.keys > 0 ? " to " + Plural(loss.keys, "# key", "# keys") : ""));
  } else if (loss.entries > 0) {
    parts.push_back(Plural(loss.entries, "# WAL entry", "# WAL entries"));
  }
  if (loss.users) parts.emplace_back("changes to users, roles or authentication");
  if (loss.v2_keys) parts.emplace_back("all keys of the v2 API");
  return parts.empty() ? "nothing that reached this disk"
                       : fmt::format("{}", fmt::join(parts, ", and "));
}

}  // namespace rescue::etcd
