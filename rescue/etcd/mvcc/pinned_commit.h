// Shows one commit of a database while etcd goes on writing to it.
//
// Between two compactions, etcd only appends to the bucket `key`. A commit then replaces only the
// last page of each level of that bucket, and pages of the small buckets. These pages are kept in
// memory, and all others are read in place.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"

namespace rescue::etcd {

// A database of up to this size is copied whole, so that it also outlasts a compaction. The copy has
// to fit into the 100 ms between two commits of a busy etcd.
inline constexpr std::uint64_t kMaxCopiedDatabase = 32 * kMiB;

struct PinnedCommit {
  // Null if etcd has committed during the attempt. Its free pages may change. A read fails with a
  // read error as soon as etcd may have overwritten a page of the commit.
  std::shared_ptr<const ReadableFile> file;
  // A compaction is in progress, so `file` can be read only until the next commit.
  bool is_compacting = false;
};

// `data` must outlive the result.
Result<PinnedCommit> TryToPinCommit(const FileView& data, std::string_view path,
                                    std::uint64_t copy_limit = kMaxCopiedDatabase);

}  // namespace rescue::etcd
