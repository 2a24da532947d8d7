#include "rescue/etcd/plan/loss.h"

#include "rescue/etcd/inspect/identity.h"
#include "rescue/etcd/mvcc/alignment.h"
#include "rescue/etcd/plan/plan_steps.h"
#include "rescue/etcd/plan/plan_text.h"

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
    AddDroppedWindow(window, may_reject, dropped, plan.facts.affected_keys);
    if (LogIsForeign(findings) && std::ranges::any_of(window, [&](const WalRequest& it) {
          return it.request.MayWrite() && it.entry.index <= findings.CommitIndex();
        })) {
      plan.facts.loss.diverged = true;
    }
    through = window.back().entry.index - 1;
  }
  return dropped;
}

// There is an upper bound only if every write that may be lost is known, with its keys.
Status CountWritesAndKeys(const FileView& data, const Findings& findings, Plan& plan) {
  ASSIGN_OR_RETURN(const DroppedWrites dropped, ReadDroppedWrites(data, findings, plan));
  Loss& loss = plan.facts.loss;
  const AffectedKeys& keys = plan.facts.affected_keys;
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

std::string ErrorCodeOf(const Findings& findings, const Loss& loss) {
  const bool is_scanned = findings.recovery.method == Recovery::Method::kPageScan;
  if (!loss.unproven || !is_scanned) return "loss-not-accepted";
  return findings.missing_bytes > 0 ? "bolt-truncated" : "backend-damaged";
}

}  // namespace

void AddDatabaseLoss(const Findings& findings, Plan& plan) {
  using enum LossCause::Kind;
  const Recovery& recovery = findings.recovery;
  const DatabaseLoss& lacking = recovery.loss;
  Loss& loss = plan.facts.loss;
  plan.facts.affected_keys = lacking.keys;
  plan.facts.supplied = recovery.supplement;
  if (recovery.method == Recovery::Method::kPreviousCommit && !findings.full_replay) {
    plan.warnings.emplace_back(
        "large values that are older than the WAL cannot be verified. They may be corrupt if the "
        "disk has lost more than the last commit");
  }
  if (!lacking.none()) {
    loss.unproven = true;
    loss.records = lacking.writes;
    loss.pages = recovery.original_check ? recovery.original_check->problem_count : 0;
    loss.is_unbounded = lacking.has_gaps || !lacking.doubts.empty();
    plan.facts.causes.push_back({.kind = recovery.is_only_behind ? kCorruptWal : kCorruptDatabase,
                                 .evidence = recovery.cause});
    plan.facts.gaps = lacking.gaps;
    for (const std::string& doubt : lacking.doubts) plan.AddLastingWarning(doubt);
  }
  if (const std::uint64_t changed = findings.ChangedRevisions(); changed > 0) {
    // The same write may have been found by several checks.
    loss.records = std::max(loss.records, changed);
    loss.unproven = loss.is_unbounded = true;
    plan.facts.causes.push_back({kChangedRecords, changed});
  }
  if (!findings.newer_past.empty()) {
    (findings.has_skipped ? loss.skipped : loss.newer_data) = true;
    loss.is_unbounded = true;
    plan.warnings.push_back(findings.newer_past);
    if (findings.has_skipped) loss.records = std::max(loss.records, findings.history->missing);
  }
}

void AddV2Loss(const Findings& findings, PlanFacts& facts) {
  if (!findings.HasV2Keys()) return;
  const bool is_rejected = !FindRejectedV2Data(findings, StartingRule(findings)).empty();
  facts.loss.v2_keys = true;
  facts.causes.push_back({.kind = LossCause::Kind::kV2Data,
                          .evidence = is_rejected ? findings.StartingRelease() : ""});
}

Status CountLoss(const FileView& data, const Findings& findings, Plan& plan) {
  PlanFacts& facts = plan.facts;
  if (!facts.loss.none()) RETURN_IF_ERROR(CountWritesAndKeys(data, findings, plan));
  // A missing WAL leaves nothing to count.
  if (IsAcknowledged(facts.loss) || facts.loss.writes > 0) facts.counted = facts.loss;
  WarnOfDoubts(plan);
  if (facts.HasCause(LossCause::Kind::kCorruptDatabase) && !facts.supplied) {
    plan.AddLastingWarning({BackupMayHelp(), Warning::Subject::kBackupMayHelp});
  }
  return {};
}

Status NeedAcceptedLoss(const Findings& findings, const PlanOptions& options, const Plan& plan) {
  if (options.accept_loss || !IsAcknowledged(plan.facts.loss)) return {};
  const auto& check = findings.CheckAsFound();
  const bool has_unreadable = check && check->unreadable_count > 0 && plan.facts.loss.unproven;
  const std::string example =
      has_unreadable ? "; etcd cannot read " + check->unreadable.front().reason : "";
  return Unsuitable(plan.strategy,
                    has_unreadable ? "record-unreadable" : ErrorCodeOf(findings, plan.facts.loss),
                    fmt::format("it would lose {}{}", ListLost(plan.facts).front(), example),
                    Offer("first check for a better survivor (`etcd-rescue compare`) or a backup[; "
                          "to proceed anyway, add <--accept-loss>]"));
}

}  // namespace rescue::etcd
