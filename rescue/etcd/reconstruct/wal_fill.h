// Completes the records on the pages from the WAL, and decides at which entry the result ends.
//
// The anchors (alignment.h) divide the WAL into segments. A segment is explained if its replay
// takes exactly the revisions between its two anchors. Only then does it supply or correct records.
//
// The WAL after the database's last commit is left to etcd, which replays it when it starts. If
// keys are lost, etcd's replay would fail on them, so the result then includes these entries, too.
#pragma once

#include "rescue/etcd/mvcc/admission.h"
#include "rescue/etcd/mvcc/wal_window.h"
#include "rescue/etcd/reconstruct/affected_keys.h"
#include "rescue/etcd/reconstruct/key_merge.h"

namespace rescue::etcd {

// The most recent root page.
struct LastCommit {
  StoredRules rules;                              // with its consistent index, or 0 without one
  std::optional<std::uint64_t> last_revision;     // if its tree shows that
  std::optional<std::set<std::uint64_t>> leases;  // if their bucket is intact
};

struct FillSources {
  const FileView& data;
  const raftlog::Log& log;
  std::span<const raftlog::EntryRef> entries_after_end;
  const KeyMerge& pages;
  const Coverage& coverage;
  const LastCommit& commit;
};

// Takes the place of whatever the pages have at its revision. Without a key, it only removes that.
struct SuppliedRecord {
  Bytes key;
  Bytes value;
  bool is_exact = true;
};

// A key is harmed unless the result has a record of it at `revision` or later.
struct KeyDoubt {
  std::string key;
  std::uint64_t revision = 0;
  Harm harm = Harm::kUncertain;
};

struct WalCompaction {
  std::uint64_t index = 0;
  std::uint64_t revision = 0;
  Fact is_accepted;
};

struct WalFill {
  std::map<Revision, SuppliedRecord> records;
  RevisionSet explained;  // All writes of these revisions are known.
  RevisionSet verified;   // The WAL confirms the values that the pages have of these.
  RevisionSet holes;      // that remain
  std::vector<KeyDoubt> doubts;
  // Revisions that the WAL confirms, and revisions of the pages that no request has written.
  std::uint64_t agreements = 0;
  std::uint64_t conflicts = 0;
  // etcd has run without some writes, and has given their revisions to later ones.
  bool has_reused_revisions = false;

  std::uint64_t consistent_index = 0;
  std::uint64_t last_revision = 0;
  bool has_unknown_end = false;  // The last writes up to the consistent index may be missing.
  std::vector<WalRequest> other_requests;  // that do not name keys, newest first
  std::uint64_t first_entry_read = 0;      // for `other_requests`
  std::vector<WalCompaction> compactions;  // among `other_requests`, oldest first
  // If the WAL is older than the pages: the last revision that it explains. Otherwise 0.
  std::uint64_t end_of_older_wal = 0;
};

Result<WalFill> FillFromWal(const FillSources& sources);

// Returns the result for a WAL that is missing, or has another history.
WalFill FillWithoutWal(const Coverage& coverage, const LastCommit& commit);

}  // namespace rescue::etcd
