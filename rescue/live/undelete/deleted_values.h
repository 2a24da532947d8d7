// The values of deleted and overwritten keys, from wherever they still are: the WAL, the pages of the
// database, or backups. It locks and writes nothing, so etcd may be running.
#pragma once

#include "rescue/live/undelete/diverged_copy.h"
#include "rescue/live/undelete/old_values.h"
#include "rescue/live/undelete/wal_deletions.h"

namespace rescue::undelete {

// Visits backups, newest first, until `is_done` returns true.
struct BackupVisitor {
  std::function<Status(const ReadableFile& database)> snapshot;
  // Receives the puts of a delta.
  std::function<void(std::string_view key, std::uint64_t revision, ByteView value)> put;
  std::function<bool()> is_done;
};

struct DataSource {
  const FileView& data;  // a data directory
  bool has_wal = true;   // false for a snapshot file
  // Errors: those of reading; kUsage "other-past" for a store with a diverged history.
  std::function<Status(const BackupVisitor&)> visit_backups = [](const BackupVisitor&) {
    return Status();
  };
  // If this is set, the copy's differences are listed instead of the deletions.
  const DivergedCopy* diverged = nullptr;
};

// Presents a snapshot file as a data directory without a WAL. The file must outlive the view.
std::unique_ptr<FileView> ViewOfSnapshot(const ReadableFile& snapshot);

// How far back deletions are known completely.
struct Coverage {
  std::int64_t since = 0;         // the WAL's first entry, in seconds since 1970; 0 if unknown
  std::uint64_t first_index = 0;  // the Raft index of that entry; 0 for a snapshot file
  std::uint64_t compacted = 0;    // the revision of the last compaction
  bool is_wal_corrupt = false;    // entries after the corruption were not read
};

class LostValues {
 public:
  // Reads the WAL. The source must outlive the result.
  static Result<std::unique_ptr<LostValues>> Find(const DataSource& source,
                                                  const WalFilter& filter);

  const DataSource& source() const { return source_; }
  const Deletions& wal() const { return wal_; }
  // Returns null for a key that the WAL neither deletes nor has a watched write of.
  const DeletedKey* HistoryOf(std::string_view key) const;
  std::uint64_t IndexOf(std::uint32_t entry) const { return log_.entries[entry].index; }
  Coverage coverage() const;

  // Reads a value from the WAL.
  Result<Bytes> Read(const PastValue& value) const { return reader_.Read(value); }
  // Looks for `copies` everywhere else, and adds the deleted keys that the WAL does not name.
  Status Search(KeyCopies& copies) const;
  // Returns the range deletion that removed a key which Search added, or null.
  const RangeDeletion* RangeThatDeleted(std::string_view key, const KeyCopy& copy) const;
  // Returns whether a range deletion may have removed keys that neither the WAL nor Search knows.
  bool MayHideKeys(const RangeDeletion& range) const;

 private:
  LostValues(const DataSource& source, WalFilter filter)
      : source_(source), filter_(std::move(filter)) {}

  Status ReadWal();
  std::uint64_t LowestRevisionOf(const RangeDeletion& range) const;
  bool HasWholeHistory() const;

  const DataSource& source_;
  WalFilter filter_;
  raftlog::Log log_;
  PastValueReader reader_;
  etcd::RevisionBounds bounds_;
  bool is_wal_corrupt_ = false;
  Deletions wal_;
  std::map<std::string_view, const DeletedKey*> by_name_;
};

}  // namespace rescue::undelete
