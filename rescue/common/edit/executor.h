// Carries out a repair's list of edits behind an undo journal, and undoes it.
//
// A journal is a file NNNN.journal in its own directory (FORMAT.md). It holds the edits, what they
// overwrite, and how every touched file looked before; it is complete and durable before the first
// edit starts, and says so once the last edit is durable. From the journals alone follows what an
// interrupted run has left (State).
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"
#include "rescue/common/edit/edit.h"

namespace rescue::edit {

enum class JournalState {
  kIncomplete,  // never became complete: no edit was started, it may be thrown away
  kUnfinished,  // complete, but its edits may be done in part: must be rolled back first
  kApplied,     // all its edits are durable
  kPassed,      // was interrupted, but the data is another member's or was used since
};

struct JournalInfo {
  std::string name;  // in the journal directory
  std::uint32_t number = 0;
  JournalState state = JournalState::kIncomplete;
  bool can_undo = false;         // the data is still as this change has left it
  std::string plan_fingerprint;  // edit::Fingerprint of its edits
  std::string note;              // what the caller wanted to be remembered
  std::uint64_t size = 0;        // bytes of the journal file
  EditList edits;
  // Of an interrupted change of which only renames and removals are missing, by the names that are
  // there: these, and whether the writes right before them are done for sure.
  EditList names_left;
  bool writes_done = false;
};

// All journals in the directory, oldest first; none when the directory does not exist.
// `directory` is a path in `files` ("" = its root), `data` the data directory that is asked about.
Result<std::vector<JournalInfo>> ListJournals(const FileView& data, const FileView& files,
                                              std::string_view directory);

// By how much the files of one storage grow at most while the edits are done, in order: what a cut
// gave back is there for what follows.
struct Growth {
  std::uint64_t storage = 0;  // FileView::StorageOf
  std::string path;           // one that lies there
  std::uint64_t bytes = 0;    // whole blocks
};

// What has to fit before the first write.
struct SpaceNeed {
  std::uint64_t journal_bytes = 0;
  std::vector<Growth> growth;  // of the data directory, one for each storage

  // The journal in whole blocks, with those of its directory.
  std::uint64_t journal_storage() const;
};
Result<SpaceNeed> ComputeSpaceNeed(const FileView& data, const EditList& edits);
// Whether the growth fits; the journal is not looked at.
Result<bool> HasRoomFor(const FileSystem& data, const SpaceNeed& need);

// The check with which Apply begins. Error: kRefused "no-space".
Status CheckSpace(const FileSystem& data, const FileSystem& journals, std::string_view directory,
                  const SpaceNeed& need);

// Fills the directories of BuildDirectory edits.
class Builder {
 public:
  virtual ~Builder() = default;
  // The directory is there and empty. What is written has to lie below it; the executor makes all
  // of it durable at once afterwards. An error takes the whole change back, so what was built can
  // be judged here before anything else is touched.
  virtual Status Build(FileSystem& data, const BuildDirectory& edit) = 0;
  // How many of the directory's bytes are on its file system already, and need no free space.
  virtual std::uint64_t bytes_in_place() const { return 0; }
};

// One edit without journal and syncs: for files that nobody uses yet.
Status Perform(FileSystem& files, const Edit& edit, Builder* builder = nullptr);

struct ApplyOutcome {
  std::string journal_name;
  std::uint64_t journal_bytes = 0;
  std::uint64_t data_bytes = 0;  // bytes written into the data directory
};

// Applies the edits to `data`, journal in `journal_directory` of `journals` (made 0700 when absent;
// the journal is 0600; both belong to whoever the data belongs to). Errors: "unfinished-journal"
// (kUnfinishedJournal) when one is there; "no-space" (kRefused) before anything is written;
// "apply-rolled-back" (kRolledBack) when an edit failed and all was taken back; "rollback-failed"
// (kUnfinishedJournal) when that failed, too. Edits that build need a builder. `confirm` is asked
// when all edits are done and can still be taken back; its error does that.
Result<ApplyOutcome> Apply(FileSystem& data, FileSystem& journals,
                           std::string_view journal_directory, const EditList& edits,
                           std::string_view note, Builder* builder = nullptr,
                           const std::function<Status()>& confirm = {});

struct UndoOutcome {
  std::string journal_name;
  std::size_t edits_undone = 0;
  bool made_directory = false;  // the journal's, which goes when nothing else is in it
};

// Takes back the newest journal that is about this data (rolls back an unfinished one), proves that
// every touched file has its former content, size, attributes and modification time, and removes
// the journal. Refuses ("changed-since", kRefused) when the files are not as any of the journals
// left them; nothing is written then. "nothing-to-undo" (kRefused) when there is no journal.
Result<UndoOutcome> Undo(FileSystem& data, FileSystem& journals,
                         std::string_view journal_directory);

// Performs edits that lead back to the state before an interrupted change, and makes them durable
// in order. They get no journal: that of the change is still there, and after a crash the caller
// plans the remaining edits from it again.
Status Revert(FileSystem& data, const EditList& edits);

}  // namespace rescue::edit
