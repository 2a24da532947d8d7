// Finds the backups that may show that a member has lost data, and asks etcd::JudgeLineage about
// them. Nothing is written.
#pragma once

#include "rescue/etcd/backup/restore_source.h"
#include "rescue/etcd/compare/lineage.h"

namespace rescue::session {

// What is known about a backup without opening it, which may unpack it.
struct ListedBackup {
  std::string label = {};
  std::int64_t made = 0;
  std::uint64_t revision = 0;     // 0 if it is not known yet
  std::uint64_t packed_size = 0;  // 0 if it can be read in place
  std::function<Result<backup::Source>()> open = {};
};
ListedBackup ListSource(const backup::Source& source);

// Whether a few records show that the member has had the backup's writes.
bool IsContinued(const FileView& data, const etcd::Findings& member, const ListedBackup& listed);

// A full comparison takes a pass over both databases, so this looks at a few records of each backup
// first. Returns the labels of those that the member is not seen to continue, and of each history
// only the one that reaches furthest. Leftovers (etcd::kLeftoverAge) count only beside an empty member.
std::vector<std::string> FindDoubtfulBackups(const FileView& data, const etcd::Findings& member,
                                             std::vector<ListedBackup> backups);

// `member` describes `findings`, with the records of earlier rescues. `parting` is the result of
// backup::CompareWithBackup.
etcd::LineageVerdict JudgeBackup(const etcd::Copy& member, const etcd::Findings& findings,
                                 const backup::Source& source, const etcd::Parting& parting);

}  // namespace rescue::session
