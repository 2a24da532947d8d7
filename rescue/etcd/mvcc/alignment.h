// Determines which request of the WAL wrote which revision. Each revision takes one request, but
// not every request takes a revision, and either side may have gaps.
//
// An anchor is a request whose revision is certain. There are two kinds of evidence for one:
//
//  - It puts a value that no other request puts, and that only one revision has.
//  - The next request for its key names the revision, as every update by Kubernetes does.
//
// A false anchor does not fit the order of the others, and is dropped. Between two anchors, each
// revision is matched to the newest request that can have written it.
#pragma once

#include "rescue/etcd/mvcc/wal_window.h"

namespace rescue::etcd {

// The records that a database holds of one revision.
struct RevisionRecords {
  std::uint64_t main = 0;
  std::vector<HeldRecord> records;
  std::optional<std::size_t> writer;  // the position in the window of the request that wrote it
  bool is_anchor = false;

  // A revision bump leaves one record without a key.
  bool is_bump() const { return records.front().key.empty(); }
};

struct Anchor {
  std::size_t position = 0;  // in the window
  std::uint64_t revision = 0;
  bool operator==(const Anchor&) const = default;
};

// Both `window` and `revisions` are ordered newest first. Sets `writer` and `is_anchor`.
void MatchRevisions(std::span<const WalRequest> window, std::span<RevisionRecords> revisions);

// Returns the anchors of both kinds, oldest first.
std::vector<Anchor> FindAnchors(std::span<const WalRequest> window,
                                std::span<const RevisionRecords> revisions);

// The newest requests that a database has applied, matched with its newest revisions.
struct Alignment {
  std::vector<WalRequest> window;          // newest first
  std::vector<RevisionRecords> revisions;  // newest first; corrupt pages are skipped
  bool has_all_revisions = false;
  std::vector<WalRequest> unapplied;  // some of the requests after the window, newest first

  // Returns the entry among `unapplied` that wrote one of the newest revisions, or 0.
  std::uint64_t FindWriteAhead() const;
};

// `applied` is the database's consistent index.
Result<Alignment> Align(const FileView& data, const raftlog::Log& log,
                        const bolt::Database& database, std::uint64_t applied,
                        const WindowLimits& limits);

// Returns whether the database has that record, or nullopt if its page is corrupt.
Result<std::optional<bool>> HoldsRecord(const bolt::Database& database, const SeenRevision& seen);

}  // namespace rescue::etcd
