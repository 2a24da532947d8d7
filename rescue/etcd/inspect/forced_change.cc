#include "rescue/etcd/inspect/forced_change.h"

namespace rescue::etcd {

std::uint64_t FindForcedChange(const raftlog::Log& log, std::uint64_t older, std::uint64_t newer) {
  for (std::uint64_t index = newer; index > older + 1; --index) {
    const raftlog::EntryRef* const entry = log.Find(index - 1);
    const raftlog::EntryRef* const next = log.Find(index);
    if (entry == nullptr || next == nullptr) break;
    if (entry->type == raftlog::EntryType::kConfChange && next->term > entry->term) {
      return entry->index;
    }
  }
  return 0;
}

std::uint64_t FindCompactedForcedChange(const raftlog::Log& log, std::span<const WalRequest> window,
                                        std::span<const RevisionRecords> revisions,
                                        std::uint64_t compacted) {
  if (window.empty()) return 0;
  std::uint64_t newer = log.last_index();
  for (const RevisionRecords& revision : revisions) {
    if (revision.main < compacted) break;
    if (revision.writer) newer = window[*revision.writer].entry.index;
  }
  return FindForcedChange(log, window.back().entry.index, newer);
}

}  // namespace rescue::etcd
