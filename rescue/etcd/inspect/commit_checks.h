// Judges one commit of a database: it has passed, it has failed by itself, or only a scan of all
// pages can tell.
#pragma once

#include "rescue/etcd/inspect/findings.h"

namespace rescue::etcd {

struct PreviousCommit {
  edit::WriteRange edit;  // makes it the current one
  Backend backend;
};
// `file` is `path` in `data`. Returns nullopt unless the small buckets of that commit can be read.
std::optional<PreviousCommit> ReadPreviousCommit(const FileView& data, const ReadableFile& file,
                                                 const std::string& path);

// Judges the commit that `findings` describe by its own pages and the WAL, and sets
// `findings.torn_values`. `data` is the directory before their amends.
Result<CheckResult> CheckCommit(const FileView& data, Findings& findings);

// Compares the newest commit, which is well-formed, with the previous one. The pages of that one
// are free, so a difference or a read error is only inconclusive.
CheckResult CheckAgainstPrevious(const FileView& data, const Findings& findings);

// Returns true if the pages may be all that is left of later writes, because the WAL lacks them.
bool MayHaveNewerPages(const Findings& findings);

}  // namespace rescue::etcd
