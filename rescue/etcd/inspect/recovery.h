// Chooses the state of a database that a rescue starts from. In this order:
//
//   1. the newest commit, if it is intact and matches the WAL
//   2. the previous commit, if it is intact and the WAL continues it
//   3. the reconstruction from all pages and the WAL (reconstruct.h)
#pragma once

#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/reconstruct/damaged_member.h"

namespace rescue::etcd {

struct PreviousCommit {
  edit::WriteRange edit;  // makes it the current one
  std::unique_ptr<FileView> view;
  Backend backend;
};
// `file` is `path` in `data`. Returns nullopt unless the small buckets of that commit can be read.
std::optional<PreviousCommit> ReadPreviousCommit(const FileView& data, const ReadableFile& file,
                                                 const std::string& path);

// `findings` describe `data` as it is. Both must outlive the result.
DamagedMember AsDamagedMember(const FileView& data, const Findings& findings);

// Inspects the data directory as it is after `edits`, with all pages checked. `recovery` becomes part
// of the findings.
using InspectEdited = std::function<Result<Findings>(const Findings& earlier, edit::EditList edits,
                                                     Recovery recovery)>;

// `found` describes `data` as it is. `unwatched` is the same view, for reads that may fail without
// consequence. Returns `found` or the findings of a better state.
Result<Findings> RecoverDatabase(const FileView& data, const FileView& unwatched, Findings found,
                                 const Supplement& supplement, const InspectEdited& inspect);

}  // namespace rescue::etcd
