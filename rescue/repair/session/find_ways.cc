#include "rescue/repair/session/find_ways.h"

#include "rescue/etcd/backup/restore_loss.h"
#include "rescue/repair/observe/repair.h"
#include "rescue/repair/session/backup_source.h"

namespace rescue::session {
namespace {

// Each one takes a pass over the backup, and over the member.
constexpr std::size_t kMaxComparedBackups = 3;

Result<std::optional<etcd::OwnRepair>> FindOwnRepair(const datadir::Target& target,
                                                     const etcd::Findings* old) {
  if (old == nullptr) return std::nullopt;
  // This needs no plan, which could fail beside a running etcd.
  if (const etcd::Copy member = etcd::Summarize(*old, "");
      member.damage.empty() && !member.removed && member.is_log_intact && member.revision > 1) {
    return etcd::OwnRepair();
  }
  ASSIGN_OR_RETURN(const etcd::Advice advice,
                   observe::PlanEveryStrategy(target, *target.data, *old));
  if (!advice.recommended) return std::nullopt;
  const etcd::Alternative& way = advice.alternatives[*advice.recommended];
  const bool has_gaps = way.facts->loss.has_gaps() || !way.options.accepted.empty();
  if (!way.facts->loss.none()) return etcd::OwnRepair{etcd::Describe(way.facts->loss), has_gaps};
  return etcd::OwnRepair{has_gaps ? "an unknown number of writes" : "", has_gaps};
}

// Returns nullopt unless the backup's records reduce the loss of the repair.
Result<std::optional<etcd::OwnRepair>> TryMerge(const datadir::Target& target,
                                                const etcd::Findings& old,
                                                const backup::Source& source) {
  const etcd::DatabaseLoss& alone = old.recovery.loss;
  if (alone.none() || source.options.to_revision) return std::nullopt;
  ASSIGN_OR_RETURN(
      const etcd::Findings merged,
      InspectWithBackup(*target.data, {.progress = {}, .node = old.node, .earlier = &old}, source));
  const auto& use = merged.recovery.supplement;
  const etcd::DatabaseLoss& rest = merged.recovery.loss;
  if (!use || (use->taken.empty() && rest.has_gaps == alone.has_gaps && !rest.none()))
    return std::nullopt;
  ASSIGN_OR_RETURN(const etcd::Advice advice,
                   observe::PlanEveryStrategy(target, *target.data, merged));
  if (!advice.recommended) return std::nullopt;
  const etcd::PlanOptions& options = advice.alternatives[*advice.recommended].options;
  if (options.strategy == etcd::Strategy::kRebuild) return std::nullopt;
  ASSIGN_OR_RETURN(const etcd::Plan plan, etcd::MakePlan(*target.data, merged, options));
  return etcd::OwnRepair{
      plan.facts.loss.none() ? "" : etcd::ListLost(plan.facts).front().WithoutOptions(),
      plan.facts.loss.has_gaps(),
      plan.facts.has_supplied() ? etcd::DescribeFacts(plan.facts).kept.front().text() : ""};
}

Result<etcd::OtherSource> DescribeRestore(const datadir::Target& target, const etcd::Findings& old,
                                          const backup::Source& source,
                                          const backup::RestorePlan& restore) {
  const etcd::Plan& plan = restore.plan;
  etcd::OtherSource other{
      .label = source.label,
      .replays_wal = restore.carries_log,
      .parting = restore.parting,
      .later_requests = etcd::Excess(plan.state.highest_revision, plan.state.revision)};
  if (!plan.facts.loss.none()) {
    other.loss = etcd::ListLost(plan.facts).front().WithoutOptions();
    // A restore reports a backup that cannot be read, and does not depend on the merge.
    other.merge = TryMerge(target, old, source).value_or(std::nullopt);
  }
  if (other.parting) return other;
  ASSIGN_OR_RETURN(other.parting, backup::CompareWithBackup(*target.data, old, source));
  return other;
}

// The member's name changes nothing about the loss, and the operator is asked for consent later.
Result<etcd::OtherSource> TryRestore(const datadir::Target& target, const etcd::Findings& old,
                                     const backup::Source& source) {
  etcd::PlanOptions options;
  options.token = "etcd-rescue";
  options.accept_loss = options.accept_cut_tail = true;
  etcd::NodeEtcd node = old.node;
  node.name = "default";
  node.peer_urls = {"http://localhost:2380"};
  ASSIGN_OR_RETURN(const auto restore, backup::PlanRestoreFrom(*target.data, &old, source, options,
                                                               /*recommend=*/false, node));
  return DescribeRestore(target, old, source, restore);
}

}  // namespace

Result<std::vector<etcd::WayOut>> FindWaysOut(const datadir::Target& target,
                                              const etcd::Findings* old,
                                              std::vector<backup::Source> backups) {
  ASSIGN_OR_RETURN(const auto repair, FindOwnRepair(target, old));
  const bool has_latest = backup::PutLatestFirst(backups);
  std::vector<etcd::OtherSource> sources;
  bool is_settled = old == nullptr;
  for (const backup::Source& source : backups) {
    etcd::OtherSource other{.label = source.label, .loss = "all writes after the backup"};
    if (!is_settled && sources.size() < kMaxComparedBackups) {
      auto tried = TryRestore(target, *old, source);
      if (!tried && IsReadError(tried.error())) return Fail(std::move(tried).error());
      if (tried) other = *std::move(tried);
      is_settled = other.loss.empty() || (repair && repair->loss.empty());
    }
    other.is_superseded = has_latest && !sources.empty() && !other.replays_wal;
    sources.push_back(std::move(other));
  }
  return etcd::ListWaysOut(repair, sources);
}

Result<std::vector<etcd::WayOut>> FindWaysOut(const datadir::Target& target,
                                              const etcd::Findings* old, const OpenBackups& backups,
                                              const BackupListing& listing) {
  if (listing.newest.revision == 0) return FindWaysOut(target, old, {});
  backup::SourceOptions content;
  if (listing.obstacle) content.to_revision = listing.newest.revision;
  ASSIGN_OR_RETURN(auto source,
                   backup::OpenSource(backups.files(), backups.path(), backups.label(), content));
  return FindWaysOut(target, old, {std::move(source)});
}

Result<std::vector<etcd::WayOut>> FindWaysBeside(const datadir::Target& target,
                                                 const etcd::Findings& old,
                                                 const backup::Source& source,
                                                 const backup::RestorePlan& restore) {
  ASSIGN_OR_RETURN(const auto repair, FindOwnRepair(target, &old));
  ASSIGN_OR_RETURN(const etcd::OtherSource other, DescribeRestore(target, old, source, restore));
  return etcd::ListWaysOut(repair, {&other, 1});
}

}  // namespace rescue::session
