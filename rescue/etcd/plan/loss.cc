#include "rescue/etcd/plan/loss.h"

#include <unordered_set>

#include "rescue/etcd/inspect/identity.h"
#include "rescue/etcd/plan/plan_steps.h"

namespace rescue::etcd {
namespace {

std::string Counted(std::uint64_t count, std::string_view noun) {
  return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

// Each unreadable entry, and each record of the database, counts as one write to one key.
Status CountWritesAndKeys(const FileView& data, const Findings& findings, Plan& plan) {
  Loss& loss = plan.loss;
  std::uint64_t readable = 0;
  std::unordered_set<std::size_t> keys;
  if (findings.log && plan.drops_entries_after) {
    raftlog::EntryReader reader(data, *findings.log);
    for (const raftlog::EntryRef& entry : findings.log->entries) {
      if (entry.index <= *plan.drops_entries_after) continue;
      ++readable;
      ASSIGN_OR_RETURN(const auto request, ReadKeyRequest(reader, entry));
      if (!request || !request->MayWrite()) continue;
      ++loss.writes;
      ForEachWrite(*request, [&](const Operation& write) {
        keys.insert(std::hash<std::string_view>()(write.key));
      });
      if (LogIsForeign(findings) && entry.index <= findings.CommitIndex()) loss.diverged = true;
    }
  }
  const std::uint64_t unreadable = loss.entries - std::min(loss.entries, readable);
  loss.writes += unreadable + loss.records;
  loss.keys = keys.size() + unreadable + loss.records;
  return {};
}

bool IsAcknowledged(const Loss& loss) {
  return loss.entries > loss.chosen || loss.pages > 0 || loss.records > 0 || loss.v2_keys ||
         loss.skipped || loss.diverged || loss.newer_data || loss.unproven;
}

std::string MainCause(const Findings& findings, const Loss& loss) {
  if (loss.diverged) return "the WAL and the database have diverged";
  if (loss.newer_data) return "the data directory has files that are newer than the member's data";
  if (loss.skipped)
    return "the database is missing some writes, possibly because etcd skipped them";
  if (loss.pages > 0 || loss.records > 0 || loss.unproven) {
    return "the database is corrupt, so keys may be missing or outdated, and deleted keys may "
           "reappear";
  }
  if (loss.entries > loss.chosen) return "the WAL is corrupt or incomplete";
  if (loss.chosen > 0) return "--commit known drops them";
  if (FindRejectedV2Data(findings, StartingRule(findings)).empty()) {
    return "this strategy keeps v3 data only";
  }
  return fmt::format("this node is configured to run {}, which exits if it finds v2 data",
                     findings.StartingRelease());
}

std::string ErrorCodeOf(const Findings& findings, const Loss& loss) {
  const bool is_scanned = findings.recovery.method == Recovery::Method::kPageScan;
  if (loss.pages == 0 && !is_scanned) return "loss-not-accepted";
  return findings.missing_bytes > 0 ? "bolt-truncated" : "backend-damaged";
}

}  // namespace

void AddDatabaseLoss(const Findings& findings, Plan& plan) {
  const Recovery& recovery = findings.recovery;
  Loss& loss = plan.loss;
  loss.unproven = !recovery.doubts.empty() || findings.mended.unproven > 0;
  std::ranges::copy(recovery.doubts, std::back_inserter(plan.warnings));
  if (!recovery.gaps.empty() && !findings.mended.is_whole() && recovery.original_check) {
    loss.pages += recovery.original_check->problem_count;
  }
  // The same write may have been missed by several checks.
  std::uint64_t missing = recovery.missing_writes;
  if (missing > 0) plan.lost.push_back(recovery.cause);
  if (!findings.newer_past.empty()) {
    (findings.has_skipped ? loss.skipped : loss.newer_data) = true;
    plan.warnings.push_back(findings.newer_past);
    missing = std::max(missing, findings.newer_writes);
  }
  loss.records = std::max(loss.records, missing);
}

Status SummarizeLoss(const FileView& data, const Findings& findings, Plan& plan) {
  if (plan.loss.none()) return {};
  RETURN_IF_ERROR(CountWritesAndKeys(data, findings, plan));
  // A missing WAL leaves nothing to count, and its one line says so.
  if (!IsAcknowledged(plan.loss) && plan.loss.writes == 0) return {};
  plan.lost_details = std::exchange(plan.lost, {});
  plan.lost.push_back(fmt::format("{}: {}{}", Describe(plan.loss), MainCause(findings, plan.loss),
                                  plan.lost_details.empty() ? "" : " (details: -v)"));
  return {};
}

Status NeedAcceptedLoss(const Findings& findings, const PlanOptions& options, const Plan& plan) {
  if (options.accept_loss || !IsAcknowledged(plan.loss)) return {};
  const bool has_unreadable =
      findings.check && findings.check->unreadable_count > 0 && plan.loss.records > 0;
  const std::string example =
      has_unreadable ? "; etcd cannot read " + findings.check->unreadable.front().reason : "";
  return Unsuitable(plan.strategy,
                    has_unreadable ? "record-unreadable" : ErrorCodeOf(findings, plan.loss),
                    fmt::format("it would lose {}{}", plan.lost.front(), example),
                    "first check for a better survivor (`etcd-rescue compare`) or a backup; to "
                    "proceed anyway, add --accept-loss");
}

std::string Describe(const Loss& loss) {
  std::vector<std::string> parts;
  const std::uint64_t writes = std::max(loss.writes, loss.revisions);
  if (writes > 0) {
    parts.push_back("up to " + Counted(writes, "write"));
    if (loss.keys > 0) parts.back() += " to " + Counted(loss.keys, "key");
  } else if (loss.entries > 0) {
    parts.push_back(fmt::format("{} WAL entries", loss.entries));
  }
  if (loss.v2_keys) parts.emplace_back("all keys of the v2 API");
  if (loss.unknown || loss.unproven || (parts.empty() && !loss.none())) {
    parts.emplace_back(parts.empty() ? "an unknown number of writes and keys" : "possibly more");
  }
  return parts.empty() ? "nothing that reached this disk"
                       : fmt::format("{}", fmt::join(parts, ", and "));
}

}  // namespace rescue::etcd
