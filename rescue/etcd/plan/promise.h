// What a plan promises, and the one check of its result.
//
// The check reads the result like any other member, and knows nothing of the strategy. It catches
// faults in copying and compacting, but not a wrong judgement. It does not cover:
//
//  - The choice of records in a repair or a merge, whose promise is read through its own edits.
//  - The reading of a backup: the builder of a restore completes the promise with what it has read.
//  - The keys, if a plan only appends to an intact database, even if a bump rewrites WAL entries.
//  - The values of writes in the WAL that follow an alarm or an earlier bump. They are only
//    counted.
//  - Leases, create revisions, and whether the stated loss (facts.h) is true.
//  - A rehearsal, and a plan that only finishes an interrupted change.
#pragma once

#include "rescue/etcd/compare/key_index.h"
#include "rescue/etcd/inspect/findings.h"

namespace rescue::etcd {

struct Plan;

// What etcd has once it has applied the result's WAL. The revisions are those before the bump.
struct PromisedState {
  std::uint64_t revision = 0;  // at least; 0 if the plan only finishes an interrupted change
  std::uint64_t highest_revision = 0;  // if every request that is kept in the WAL succeeds
  std::uint64_t applied_index = 0;     // after which those requests begin
  RevisionBump bump;
  std::optional<Users> users;  // of the database
  // The keys of each source. They are read only for an apply, and only as far as it rewrites them:
  // an index leaves out the records up to its `objects_after`.
  std::vector<std::shared_ptr<const KeyIndex>> keys;
  // Later writes come from delta snapshots, and lose a lease that the full snapshot lacks.
  std::uint64_t may_detach_after = kMaxIndexedRevision;
};

// Promises the database that `source` describes, and the entries of its WAL that the plan keeps.
void PromiseState(const Findings& source, Plan& plan);

// The keys of a source that was read before, with its WAL up to the entry `through`.
struct KnownKeys {
  std::shared_ptr<const KeyIndex> index;
  std::uint64_t through = 0;
};

// Adds the keys of that source to `state`, unless the plan only appends to an intact database.
Status PromiseKeys(const FileView& data, const Findings& source, const Plan& plan,
                   PromisedState& state, const KnownKeys& known = {});

// `result` describes `data`. What depends on a request with an unknown outcome is not judged.
// Error: kVerificationFailed "promise-broken".
Status CheckPromise(const FileView& data, const Findings& result, const PromisedState& promised);

}  // namespace rescue::etcd
