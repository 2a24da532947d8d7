// Continuing a log: the records that etcd itself would have written next, as edits.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/edit/edit.h"
#include "rescue/etcd/raftlog/log.h"
#include "rescue/etcd/raftlog/raft.h"

namespace rescue::raftlog {

struct AppendOptions {
  // Entries after this index are replaced: the new ones follow it. They stay in the file; later
  // entries with the same index override them (wal/wal.go, ReadAll). Needs at least one new entry.
  std::optional<std::uint64_t> keep_through{};
  // Snapshot record behind everything else, for a .snap that is made in the same plan; segment and
  // offset are ignored.
  std::optional<SnapshotMark> mark{};
};

struct AppendPlan {
  edit::EditList edits;              // one WriteRange in the last segment; it may grow the file
  std::uint64_t offset = 0;          // where the new records start
  std::uint64_t appended_bytes = 0;  // frames
  std::uint64_t cut_bytes = 0;       // old bytes after the end that become new records or zeros
  std::uint32_t crc = 0;             // running checksum after the last new record
};

// Entries (in log.wire_form) first, then the hard state, as etcd's WAL.Save does; everything that
// was not zero after them becomes zero, as when etcd opens the log. Fails with kRefused:
// "append-not-consecutive": an entry's index is not one more than the one before it (the first:
// than
//   log.last_index()), or its term is smaller;
// "append-commit-beyond-log": the commit index is higher than the last entry's;
// "append-damaged-log": LogEndKind::kDamaged;
// "append-replaces-nothing": keep_through without an entry, or beyond the log.
Result<AppendPlan> PlanAppend(const Log& log, std::span<const Entry> entries,
                              const HardState& hard_state, const AppendOptions& options = {});

// Other data for an entry, as long as what is there and with the same effect on the running checksum:
// for that its last four bytes are overwritten.
inline constexpr std::size_t kFreeBytes = 4;
Result<edit::Edit> PlanOtherData(const FileView& view, const Log& log, const EntryRef& entry,
                                 Bytes data);

// Edits after which the log has no snapshot record but {0, 0}: etcd 3.7 starts from the last one,
// and this one then starts with its first entry. Each is overwritten by one of the same length and
// with the same effect on the running checksum, so nothing else in the log changes. Records without
// a configuration may be too short for that (etcd 3.4 in a cluster's first moments): they stay, and
// do not matter to 3.4 to 3.6, which look for the .snap file that belongs to a record.
Result<edit::EditList> PlanVoidMarks(const FileView& view, const Log& log);

// A new log for `metadata` and its first records, as the content of one segment file named
// FormatSegmentName({0, 0}), without the preallocated zeros after it: checksum 0, metadata,
// snapshot mark {0, 0}, `first_state`, `mark` (with ConfState), `entries`, `last_state`. Only what
// is given is written. Fails like PlanAppend for entries that do not follow the mark.
struct FreshLog {
  Metadata metadata;
  std::optional<HardState> first_state;
  std::optional<SnapshotMark> mark{};  // segment and offset are ignored
  std::vector<Entry> entries;
  std::optional<HardState> last_state;
  WireForm wire_form = WireForm::kEtcd34;
};
Result<Bytes> EncodeFreshLog(const FreshLog& log);

// The same for more entries than memory should hold: `next` (when there is one) gives those after
// log.entries, in the end nothing; `take` gets the log's bytes in order, about a MiB at a time.
using NextEntry = std::function<Result<std::optional<Entry>>()>;
using TakeBytes = std::function<Status(ByteView)>;
Status StreamFreshLog(const FreshLog& log, const NextEntry& next, const TakeBytes& take);

}  // namespace rescue::raftlog
