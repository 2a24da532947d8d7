// What an inspection found out about one data directory: plain values, nothing of it is a decision.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/edit/edit.h"
#include "rescue/etcd/bolt/check.h"
#include "rescue/etcd/inspect/conf_change.h"
#include "rescue/etcd/inspect/data_version.h"
#include "rescue/etcd/inspect/full_replay.h"
#include "rescue/etcd/inspect/wal_check.h"
#include "rescue/etcd/inspect/wal_continuity.h"
#include "rescue/etcd/mvcc/backend.h"
#include "rescue/etcd/mvcc/version_gaps.h"
#include "rescue/etcd/raftlog/log.h"
#include "rescue/etcd/raftlog/snap.h"
#include "rescue/etcd/reconstruct/affected_keys.h"

namespace rescue::etcd {

struct PublishedAt {
  std::uint64_t index = 0;
  PublishedAttributes attributes;
};

struct AlarmAt {
  std::uint64_t index = 0;
  AlarmRequest request;
};

// Entries after the backend's consistent index: what would be lost with the log.
struct LogTail {
  std::uint64_t entries = 0;
  std::uint64_t above_commit = 0;  // of these, above the last known commit index
  std::uint64_t may_write = 0;     // requests that may have taken a revision
  std::map<RequestKind, std::uint64_t> requests;
  std::uint64_t undecodable = 0;
  std::vector<std::uint64_t> write_indexes;  // of the entries that may write or are undecodable

  // Returns an upper bound for the writes in the entries above `index`.
  std::uint64_t WritesAfter(std::uint64_t index) const {
    return static_cast<std::uint64_t>(write_indexes.end() -
                                      std::ranges::upper_bound(write_indexes, index));
  }
};

// How a usable state of the database was found, if its newest commit is corrupt (recovery.h).
struct Recovery {
  enum class Method { kNone, kPreviousCommit, kPageScan };
  Method method = Method::kNone;
  std::string cause;      // what is wrong with the newest commit; empty if nothing is
  bool is_fatal = false;  // etcd exits on that
  std::optional<bolt::CheckReport> original_check;
  std::uint64_t applied_index = 0;  // the consistent index of the newest commit, if it is readable
  // The database is not corrupt, and only lacks the writes that follow a corrupt part of the WAL.
  bool is_only_behind = false;
  // The database is sound, so the WAL is read from the end of a hole in its applied entries.
  bool resumes_wal = false;
  DatabaseLoss loss;
  std::optional<SupplementUse> supplement;
  GapRemoval gaps;  // Its edits follow Findings::amends, and the findings do not reflect them.
  std::string zeroed_key;  // An earlier rescue has overwritten a sector of its value with zeros.

  bool is_corrupt() const { return !cause.empty() && !is_only_behind; }
  bool is_lossless() const { return loss.none(); }
};

// The etcd that the node will start, as far as its configuration shows.
struct NodeEtcd {
  unsigned minor = 0;           // as MinorOf returns it; 0: unknown
  bool skips_v2_check = false;  // --v2-deprecation=write-only-skip-check

  // These are set only for a restore from a backup.
  struct Owner {
    std::uint32_t uid = 0;
    std::uint32_t gid = 0;

    bool operator==(const Owner&) const = default;
  };
  std::optional<Owner> owner = {};  // gets the files that would otherwise be root's
  // What etcd calls itself if no option and no old data say so.
  std::string name = {};
  std::vector<std::string> peer_urls = {};

  bool operator==(const NodeEtcd&) const = default;
};

struct KeptPages;

struct Findings {
  NodeEtcd node;
  // Of the files, if these findings may be used again as long as that stays the same.
  std::optional<DataVersion> version;
  std::shared_ptr<const KeptPages> kept_pages;
  std::string supplement_label;  // of InspectOptions::supplement

  // What could not be read: everything below may be wrong. Only where that was asked for
  // (InspectOptions::partial).
  std::optional<Error> read_error;

  // The backend that etcd would use at its next start: member/snap/db, or one that was received
  // from a leader and not taken over yet (member/snap/<index>.snap.db).
  std::string backend_path;
  std::optional<std::uint64_t> received_index;  // snapshot index of a received one
  std::optional<Backend> backend;
  std::optional<Error> backend_error;
  // What makes a damaged backend readable, and comes before any other edit: all else was found as it
  // is after that.
  edit::EditList amends;
  std::uint64_t missing_bytes = 0;         // at its end, as in a copy that was cut off
  std::optional<bolt::CheckReport> check;  // absent when a quick inspection was asked for
  Recovery recovery;
  // Other files with pages of the database: snapshots from the leader, and the leftovers of a
  // defragmentation.
  std::vector<std::string> other_databases;

  std::optional<raftlog::Log> log;
  std::optional<Error> log_error;
  std::vector<raftlog::EntryRef> entries_after_end;  // of a corrupt WAL; read only for a recovery
  // The WAL is corrupt, but only in entries that the database has applied. `log` has all later ones.
  bool lacks_only_applied_entries = false;
  LogTail tail;
  // Entries with a request at or below the consistent index: what a joining member would replay.
  std::uint64_t applied_requests = 0;
  // Whether the log continues the backend; absent when either cannot be read.
  std::optional<HistoryVerdict> history;
  std::vector<Mismatch> mismatches;           // between the two; not in a quick inspection
  std::optional<FullReplay> full_replay;      // of a short WAL, if all pages were checked
  std::set<std::string> torn_values;          // their keys (overflow_check.h)
  std::uint64_t confirmed_revisions = 0;      // whose values are the same in the WAL
  std::vector<ConfChangeAt> conf_changes;     // the whole log's, ascending index
  std::vector<PublishedAt> published;         // the whole log's, ascending index
  std::vector<Alarm> applied_alarms;          // that were set at the consistent index
  std::vector<AlarmAt> alarm_requests;        // after the consistent index
  std::string log_cluster_version;            // the last one that the log sets
  std::optional<std::string> tail_downgrade;  // what entries after the consistent index say of one
  bool log_was_downgraded = false;            // before that it sets a newer one
  // The first series of etcd that writes what this log holds, as in MinorVersion(); 0: any may.
  unsigned oldest_writer = 0;

  // Signs that more was here than there is now: somebody began anew, or put an older state in place.
  std::string newer_past;
  bool has_skipped = false;  // of these, writes that the log has and the backend lacks

  bool v2_keys_in_log = false;                      // requests of the v2 API were seen
  std::uint64_t last_v2_request = 0;                // its entry, also if it wrote no key
  std::vector<raftlog::SnapFile> snaps;             // readable ones, newest first
  std::vector<raftlog::SnapName> unreadable_snaps;  // newest first
  std::vector<std::string> notes;  // files that were passed over and why, odd records
  // The last change of backend and log, by their files' times; seconds since 1970. Copying a file
  // without its times makes it younger.
  std::int64_t last_written = 0;
  std::int64_t last_renewed = 0;  // what LastRenewal says (lease_renewal.h)

  // The first error that is no damage (a read error, a limit), nullptr when there is none: it is
  // not known what is there, so nothing may be decided from these findings.
  const Error* Unknown() const;
  // The check of the database as it is on disk, where `check` is that of a recovered state.
  const std::optional<bolt::CheckReport>& CheckAsFound() const {
    return recovery.original_check ? recovery.original_check : check;
  }
  // Whether records were recovered or lost, so that the history of a key may have a gap.
  bool MayHaveGaps() const {
    return recovery.method == Recovery::Method::kPageScan || !recovery.is_lossless() ||
           !mismatches.empty();
  }
  // Revisions that a replay of the whole WAL finds changed.
  std::uint64_t ChangedRevisions() const { return full_replay ? full_replay->changed : 0; }
  // Cluster version, from the backend, else the newest .snap, else the log; "" when unknown.
  std::string ClusterVersion() const;
  // Of the downgrade that is on when all of the log is applied; "" without one.
  std::string DowngradeTarget() const;
  // For people: "etcd 3.5". Which patch release runs is not in the data.
  std::string Release() const;
  // The same for the etcd that starts next: the node's, if that is newer than the data.
  std::string StartingRelease() const;
  // Of its first two numbers: 3005 for "3.5.0"; 0 when unknown. A new cluster says 3.0 until all its
  // members have answered once: then what its data looks like counts.
  unsigned MinorVersion() const;
  std::uint64_t ConsistentIndex() const { return backend ? backend->consistent_index : 0; }
  // Index of the last usable log entry, 0 without any.
  std::uint64_t LastIndex() const;
  std::uint64_t CommitIndex() const;
  // The first request that sets an alarm which is not set yet; nullptr: none does.
  const AlarmAt* NextAlarm() const;
  // The newest log entry from which on this member, or one before it, led alone because the others were
  // removed by force; 0: none. Revisions may have been raised there.
  std::uint64_t LedAloneFrom() const;
  // Until when its cluster lived, for people: a sentence, which says by what.
  std::string LastSign() const;
  // Keys or users of the v2 API exist, in the newest .snap or in the log.
  bool HasV2Keys() const;
};

// Returns true if the WAL lacks entries that were on the disk: it is corrupt, or ends too early.
bool WalHasLostWrites(const Findings& findings);

// Returns true if the database has applied entries after all that the WAL files hold.
bool IsWalOlder(const Findings& findings);

// For a database that has applied entries after the last one that etcd can read.
std::string DescribeOlderWal(const Findings& findings);

// The symptoms of a corrupt database, of a running or a stopped member (symptoms.cc). Each returns
// the first one, or an empty string.
std::string FindCorruptStructure(const Findings& findings);
std::string FindWrongContent(const Findings& findings);

// Returns true if the database has damage on which etcd exits.
bool HasFatalDamage(const Findings& findings);

// Sets the findings that come from the entries of `findings.log` (inspect_entries.cc).
Status InspectEntries(const FileView& data, Findings& findings);
// Sets all findings that compare the database, which is `file`, with the WAL. Without `is_thorough`
// that is only `history`, and `replays_wal` adds `full_replay`. Corrupt pages are no error.
Status CompareWithWal(const FileView& data, const ReadableFile& file, bool is_thorough,
                      bool replays_wal, Findings& findings);

// Says which values the WAL has confirmed, for people.
std::string DescribeConfirmedValues(const Findings& findings);

// 3005 of "3.5.0"; 0 of what is no version.
unsigned MinorOf(const std::string& version);

// "etcd 3.5" of 3005.
std::string ReleaseOf(unsigned minor);

// Paths inside a data directory.
inline constexpr std::string_view kBackendPath = "member/snap/db";
inline constexpr std::string_view kSnapDirectory = "member/snap";
inline constexpr std::string_view kLogDirectory = "member/wal";
// The last old segment while a restore is under way: a number that no log gets to, so that no etcd
// starts (replace_wal.cc). Left behind by an interruption.
inline constexpr std::string_view kGuardPath = "member/wal/ffffffffffffffff-ffffffffffffffff.wal";

// A backup or another member's database, which may have records that a corrupt database lacks.
struct Supplement {
  std::string label;  // identifies it; empty if there is none
  std::string name;   // "the backup of 24 December"
  std::function<Result<std::unique_ptr<ReadableFile>>()> open;
};

struct InspectOptions {
  // Check every page of the backend; without it only the pages are looked at that are needed.
  bool check_backend = true;
  // Bytes of the WAL and the database done and in all; called from time to time.
  std::function<void(std::uint64_t, std::uint64_t)> progress;
  // Give what could be read, when something could not, and say so in Findings::read_error: to be
  // shown, not to decide by.
  bool partial = false;

  // Whether to compare the database with the WAL, and to look for a usable state if it is corrupt
  // (recovery.h). The default is `check_backend`.
  std::optional<bool> recover = {};
  NodeEtcd node = {};
  // Findings of the same directory on the same disk, with or without edits. Whatever has not changed
  // since then is not read again.
  const Findings* earlier = nullptr;
  bool keeps_pages = false;  // see kept_pages.h
  Supplement supplement = {};
};

// `data` is rooted at the data directory. Missing or damaged parts are findings, not errors; fails
// when there is no member/ at all ("no-data-directory", kDataDamaged), or when anything could not
// be read.
Result<Findings> Inspect(const FileView& data, const InspectOptions& options = {});

}  // namespace rescue::etcd
