#include "rescue/repair/session/compaction_checks.h"

#include "rescue/advice/node/quota.h"
#include "rescue/etcd/plan/compaction.h"

namespace rescue::session {
namespace {

std::string HowToMakeRoom(const datadir::Target& target) {
  const std::string earlier = JoinPath("member", etcd::kBeforeCompaction);
  return fmt::format(
      "free up enough space on this disk{}, or copy the data directory to a larger disk and "
      "compact the copy",
      Exists(*target.data, earlier).value_or(false)
          ? fmt::format(" ({} is left over from an earlier compaction)", earlier)
          : "");
}

}  // namespace

void NoteQuota(const datadir::Target& target, etcd::Plan& plan) {
  if (!plan.database.compaction) return;
  const auto quota = node::QuotaOf(target.node ? &target.node->layout : nullptr);
  plan.database.compaction->quota = quota.value_or(node::kDefaultQuota);
  plan.database.compaction->is_quota_known = quota.has_value();
}

Status CheckRoomForCompaction(const datadir::Target& target, const etcd::Plan& plan) {
  if (!plan.compacts_database()) return {};
  ASSIGN_OR_RETURN(const auto need, edit::ComputeSpaceNeed(*target.data, plan.edits));
  const std::uint64_t journal_storage = target.journal.files->StorageOf(target.journal.directory);
  for (const edit::Growth& growth : need.growth) {
    const std::uint64_t needed =
        growth.bytes + (growth.storage == journal_storage ? need.journal_storage() : 0);
    ASSIGN_OR_RETURN(const std::uint64_t free, target.data->FreeSpaceAt(growth.path));
    if (needed <= free) continue;
    return Fail(ErrorKind::kRefused, "no-space",
                fmt::format("not enough free space to compact the database from {} to {}: {} "
                            "needed, {} free, {} missing; nothing was changed",
                            FormatSize(plan.database.compaction->size_before),
                            FormatSize(plan.database.compaction->size_after), FormatSize(needed),
                            FormatSize(free), FormatSize(needed - free)),
                HowToMakeRoom(target));
  }
  return {};
}

}  // namespace rescue::session
