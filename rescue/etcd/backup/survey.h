// Looks at backups before anything is decided: what each object holds, whether it is whole, and how
// far a restore would come. Reads; decides nothing.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/etcd/backup/chain.h"
#include "rescue/etcd/backup/full.h"

namespace rescue::backup {

struct SurveyedObject {
  StoreObject object;
  bool read = false;             // whole; false: only name and size are known
  std::optional<Error> problem;  // why it cannot be restored
  // Of a full that was read:
  std::optional<SnapshotFile> snapshot;
  std::int64_t made = 0;  // as in Full::moment
  // Of a delta that was read:
  std::uint64_t events = 0;
  std::uint64_t deletions = 0;
};

struct StoreSurvey {
  Store store;
  std::vector<SurveyedObject> objects;  // as in the store
  // What a restore would take, of the objects that are whole; absent without any full.
  std::optional<Chain> chain;
  // The last revision that it reaches: before the first hole or damaged object. 0 without a chain.
  std::uint64_t reachable = 0;
  // What ends it there, when later revisions exist; the hint says what can be done.
  std::optional<Error> obstacle;
};

// Fails only when the store cannot be read at all; damage is in the survey. Memory: one event, 64
// MiB of a compressed full, and up to 64 bytes for each of its pages when its tree is walked.
// `contents` answers what names leave open. Progress is in bytes of stored objects.
Result<StoreSurvey> SurveyStore(const FileView& view, const Store& store, const Contents& contents,
                                const JudgeOptions& options = {});

// Reads one snapshot or copy. `found` is set unless it cannot be opened. Errors: those of Accept,
// for which a copy is damaged if its repair loses writes.
Status SurveyFull(const FileView& files, const Full& full, const std::string& shown,
                  const JudgeOptions& options, bool in_store, std::optional<SnapshotFile>& found);

}  // namespace rescue::backup
