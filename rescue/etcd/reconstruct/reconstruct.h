// Builds the newest state of a corrupt database that the evidence supports. README.md has the
// stages.
#pragma once

#include "rescue/common/edit/edit.h"
#include "rescue/etcd/reconstruct/affected_keys.h"
#include "rescue/etcd/reconstruct/damaged_member.h"

namespace rescue::etcd {

struct Reconstruction {
  edit::EditList edits;
  DatabaseLoss loss;
  std::optional<SupplementUse> supplement;
  bool uses_wal = false;  // False: there is no WAL, or it has another history.
  // The pages have writes where the WAL has different ones, or have none of the WAL's writes.
  bool may_have_diverged = false;
  bool changes_keys = false;  // It restores, corrects or removes records that etcd would serve.
  bool changes_end = false;   // It has another consistent index or last revision.
};

// Returns nullopt if the files hold nothing to work with.
Result<std::optional<Reconstruction>> Reconstruct(
    const DamagedMember& member, std::unique_ptr<ReadableFile> supplement = nullptr);

}  // namespace rescue::etcd
