// Another member's data directory as the source of a restore. Its database is the base on which the
// WAL of a newer member is replayed, if that member's own database is corrupt or lost.
#pragma once

#include "rescue/etcd/backup/restore_builder.h"

namespace rescue::backup {

struct MemberBase {
  std::string label;     // as the operator named it
  std::string database;  // the path of the file that its etcd would open
  etcd::Findings findings;
};

// Returns true if the member has a WAL, but no intact database. `old` may be null.
bool NeedsBase(const etcd::Findings* old);

// `path` in `files` is a data directory or its member/. `old` is the member that is to be restored.
// Error: kUsage "data-directory" if the directory should be recovered itself, because `old` needs no
// base or has the shorter WAL; kDataDamaged if it has no readable database.
Result<MemberBase> OpenMemberBase(const FileView& files, const std::string& path, std::string label,
                                  const etcd::Findings* old);

// States the writes in the base's own WAL, unless the restore has them from the newer WAL.
void ExplainMemberBase(const MemberBase& base, RestorePlan& restore);

}  // namespace rescue::backup
