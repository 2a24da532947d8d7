#include "rescue/etcd/inspect/tail_revisions.h"

#include "rescue/etcd/mvcc/bump.h"
#include "rescue/etcd/mvcc/wal_window.h"

namespace rescue::etcd {

Result<bool> WasRaisedSince(const FileView& data, const Findings& findings) {
  const std::uint64_t reachable =
      std::max<std::uint64_t>(findings.backend->latest.main, 1) + findings.tail.may_write;
  return NeedsRenumbering(data, findings, {reachable, 1});
}

std::uint64_t FindUnappliedRescue(const Findings& findings) {
  if (!findings.log) return 0;
  const std::uint64_t entry =
      std::max(findings.LedAloneFrom(), LastEntryBeforeRescue(*findings.log));
  return entry >= findings.ConsistentIndex() ? entry : 0;
}

Result<UnreachedGuards> FindUnreachedGuards(const FileView& data, const Findings& findings) {
  UnreachedGuards guards;
  const std::uint64_t base = findings.backend->revision();
  std::uint64_t writes = 0;
  std::uint64_t writes_before_unexplained = 0;
  std::unordered_set<std::size_t>
      written;  // Only these keys can have a revision from after a bump.
  const std::hash<std::string_view> hash;
  raftlog::EntryReader reader(data, *findings.log);
  for (const raftlog::EntryRef& entry : findings.log->entries) {
    if (entry.index <= findings.ConsistentIndex()) continue;
    ASSIGN_OR_RETURN(const auto request, ReadKeyRequest(reader, entry));
    if (!request || !request->MayWrite()) continue;
    for (const SeenRevision& seen : SeenBy(*request)) {
      if (seen.revision <= base + writes || seen.revision >= kRevisionLimit ||
          !written.contains(hash(seen.key)))
        continue;
      const std::uint64_t number = (seen.revision - base) % kRevisionUnit;
      guards.last_entry = entry.index;
      if (number <= writes || seen.revision - base < kRevisionUnit)
        guards.bump = std::max(guards.bump, seen.revision - base - writes);
      if (number > writes && guards.unexplained_entry == 0) {
        guards.unexplained_entry = entry.index;
        writes_before_unexplained = writes;
      }
      // Later writes fit again, so that client only remembered a revision that the rescue had lost.
      if (number <= writes && number > writes_before_unexplained) guards.unexplained_entry = 0;
    }
    ForEachWrite(*request, [&](const Operation& write) { written.insert(hash(write.key)); });
    ++writes;
  }
  return guards;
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
