// Works out what consecutive requests wrote, from the rules of etcd (replay.h) and from the records
// that the pages have. It changes nothing, so a caller can try several presumptions.
//
// The rules need the state of the keys. Where revisions are missing, that state may be outdated,
// and the outcome of a request is only presumed.
#pragma once

#include "rescue/common/base/fact.h"
#include "rescue/etcd/mvcc/alignment.h"
#include "rescue/etcd/mvcc/revision_set.h"
#include "rescue/etcd/reconstruct/key_history.h"

namespace rescue::etcd {

// A request that may write, and what is known about it without looking at keys.
struct PendingWrite {
  const WalRequest* logged = nullptr;
  std::uint64_t run_end = 0;  // the last entry before the next gap in the WAL
  Fact is_admitted;           // by alarms, users and permissions
  std::vector<std::uint64_t> expired_leases;
  bool has_unknown_lease = false;
  std::uint64_t anchor = 0;  // its revision, if that is certain
  bool is_matched = false;   // The pages have a revision that it can have written.

  std::uint64_t index() const { return logged->entry.index; }
  const KeyRequest& request() const { return logged->request; }
};

struct ReplayedWrite {
  const PendingWrite* write = nullptr;
  std::uint64_t revision = 0;
  std::vector<WrittenRecord> records;  // by sub revision
  bool is_presumed = false;
  bool is_open = false;  // Only the pages show what it wrote, and `records` is empty.
};

// What to do with a request whose outcome neither the rules nor the pages decide.
enum class Presume {
  kNothing,    // stop there
  kGuardHeld,  // go on only if it is a guarded write that nothing contradicts
  kWritten,    // it wrote if it can have
  kNotWritten,
};

struct ReplayedSegment {
  std::vector<ReplayedWrite> writes;
  std::size_t count = 0;       // of the requests that were replayed, whether they wrote or not
  std::uint64_t revision = 0;  // after these
  // Outcomes were presumed in both directions, so the right number of revisions proves nothing.
  bool is_ambiguous = false;
  // The first revision that a request had to write, but of which the pages have other records.
  const RevisionRecords* taken = nullptr;
};

struct ReplayEvidence {
  const KeyHistory& history;
  std::span<const RevisionRecords> revisions;  // newest first
  const RevisionSet& holes;
  const RevisionSet& explained;  // revisions whose writes the history has in full
  std::uint64_t compacted = 0;

  // Returns nullptr if the pages have nothing of this revision.
  const RevisionRecords* Find(std::uint64_t revision) const;
};

// Replays `writes`, starting after `revision`, until they end or one cannot be decided. With
// kNothing and kGuardHeld, it also stops where the pages contradict the WAL.
ReplayedSegment ReplaySegment(const ReplayEvidence& evidence, std::span<const PendingWrite> writes,
                              std::uint64_t revision, Presume presume);

// Returns true if the request writes a key of the revision, with whatever value.
bool NamesKeyOf(const KeyRequest& request, const RevisionRecords& revision);

}  // namespace rescue::etcd
