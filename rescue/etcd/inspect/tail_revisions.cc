#include "rescue/etcd/inspect/tail_revisions.h"

namespace rescue::etcd {

Result<bool> WasRaisedSince(const FileView& data, const Findings& findings) {
  const std::uint64_t reachable =
      std::max<std::uint64_t>(findings.backend->latest.main, 1) + findings.tail.may_write;
  return NeedsRenumbering(data, findings, {reachable, 1});
}

Result<bool> NeedsRenumbering(const FileView& data, const Findings& findings,
                              const Renumbering& renumbering) {
  if (!findings.log || renumbering.by == 0) return false;
  raftlog::EntryReader reader(data, *findings.log);
  for (const auto& ref : findings.log->entries) {
    if (ref.index <= findings.ConsistentIndex() || ref.type != raftlog::EntryType::kNormal)
      continue;
    ASSIGN_OR_RETURN(const raftlog::Entry entry, reader.Read(ref));
    const auto newer = ShiftRevisions(entry.data, renumbering);
    if (newer && *newer) return true;
  }
  return false;
}

}  // namespace rescue::etcd
