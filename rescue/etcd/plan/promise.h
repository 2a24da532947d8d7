// What a plan promises, and the one check of its result.
//
// A promise is taken from the sources of a plan, and never from what a builder has made of them. The
// check reads the result like any other member, and knows nothing of the strategy.
#pragma once

#include "rescue/etcd/compare/key_index.h"
#include "rescue/etcd/inspect/findings.h"

namespace rescue::etcd {

struct Plan;

// What a plan gives up, in numbers.
struct Loss {
  std::uint64_t entries = 0;    // committed or possibly committed log entries that are not kept
  std::uint64_t chosen = 0;     // of these, dropped because CommitLimit::kKnown was asked for
  std::uint64_t revisions = 0;  // that these may have made, at most
  std::uint64_t pages = 0;      // corrupt pages of the database, if it loses anything
  std::uint64_t records = 0;    // that are missing from the database, or corrupt
  bool unknown = false;         // more may be gone, which cannot be counted from here
  bool v2_keys = false;         // keys of the v2 API
  bool users = false;           // changes to users, roles or authentication
  // Etcd itself has skipped writes: they are not there, whatever is done but for a rebuild.
  bool skipped = false;
  bool diverged = false;    // The WAL and the database each hold writes, and one side is dropped.
  bool newer_data = false;  // Other files in the directory show a newer state.
  bool unproven = false;    // Some of what is kept may be outdated or corrupt.
  // All of the above, as upper bounds. If there is none, they count only what is certain.
  std::uint64_t writes = 0;
  std::uint64_t keys = 0;
  bool is_unbounded = false;
  // Whether older writes may be missing, and not only the end of the WAL.
  bool has_gaps() const { return pages > 0 || records > 0 || diverged || skipped || unproven; }
  bool has_upper_bound() const { return !is_unbounded && !unknown; }
  bool none() const { return *this == Loss(); }
  bool operator==(const Loss&) const = default;
};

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
};

struct Promise {
  PromisedState state;

  // What the result lacks of the member's data, and of the other attached disks.
  Loss loss;
  AffectedKeys affected_keys;

  // One line each, for people.
  std::vector<std::string> kept;
  std::string supplied;  // the line of `kept` on what a backup or another member has supplied
  std::vector<Prose> lost;
  std::vector<Prose> lost_details;       // if `lost` is a summary
  std::vector<std::string> left_behind;  // what it lacks of other directories, and of the store
  std::string at_risk;             // What may be lost although `loss` is none, for the main screen.
  bool is_risk_on_others = false;  // `at_risk` is only about writes that other members may have
};

// Promises the database that `source` describes, and the entries of its WAL that the plan keeps.
void PromiseState(const Findings& source, Plan& plan);

// Adds the keys of that source to `state`, unless the plan only appends to an intact database.
Status PromiseKeys(const FileView& data, const Findings& source, const Plan& plan,
                   PromisedState& state);

// `result` describes `data`. What depends on a request with an unknown outcome is not judged.
// Error: kVerificationFailed "promise-broken".
Status CheckPromise(const FileView& data, const Findings& result, const PromisedState& promised);

}  // namespace rescue::etcd
