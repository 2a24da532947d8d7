// What a corrupt or incomplete WAL means for the database (findings.h).
#include "rescue/etcd/inspect/findings.h"

namespace rescue::etcd {

bool WalHasLostWrites(const Findings& findings) {
  if (findings.lacks_only_applied_entries) return false;
  return findings.log && (findings.log->end.kind == raftlog::LogEndKind::kDamaged ||
                          findings.ConsistentIndex() > findings.LastIndex());
}

bool IsWalOlder(const Findings& findings) {
  // What the corrupt part of a WAL has held is not known.
  return findings.log && findings.log->end.kind != raftlog::LogEndKind::kDamaged &&
         findings.ConsistentIndex() > findings.LastIndex();
}

std::string DescribeOlderWal(const Findings& findings) {
  return fmt::format("the WAL is {} entry {}, but the database has applied entry {})",
                     IsWalOlder(findings) ? "older than the database (it ends at"
                                          : "corrupt (etcd can read it only up to",
                     findings.LastIndex(), findings.ConsistentIndex());
}

}  // namespace rescue::etcd
