// What a plan means for the data: what is kept, supplied, lost, in doubt, and at risk elsewhere.
// Strategies state these facts, and plan_text.h puts them into words. A loss and a risk have no
// default, so a strategy that forgets one does not compile.
#pragma once

#include "rescue/etcd/compare/parting.h"
#include "rescue/etcd/reconstruct/affected_keys.h"

namespace rescue::etcd {

// What a plan gives up, in numbers.
struct Loss {
  static Loss Nothing() { return {}; }
  static Loss Unknown() {
    Loss loss;
    loss.unknown = true;
    return loss;
  }

  std::uint64_t entries = 0;    // committed or possibly committed log entries that are not kept
  std::uint64_t chosen = 0;     // of these, dropped because CommitLimit::kKnown was asked for
  std::uint64_t revisions = 0;  // that these may have made, at most
  std::uint64_t pages = 0;      // corrupt pages of the database, if it loses anything
  std::uint64_t records = 0;    // that are missing from the database, or corrupt
  bool unknown = false;         // more may be gone, which cannot be counted from here
  bool v2_keys = false;         // keys of the v2 API
  bool users = false;           // changes to users, roles or authentication
  // etcd has skipped writes of the WAL, or will when it replays them.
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
  // For a further loss of unknown size. The counts so far are no lower bounds.
  void GiveUpBound() {
    if (has_upper_bound()) writes = keys = 0;
    is_unbounded = true;
  }
  bool none() const { return *this == Nothing(); }
  bool operator==(const Loss&) const = default;

 private:
  Loss() = default;
};

// One reason for a loss.
struct LossCause {
  enum class Kind {
    // In the member's own files:
    kAboveCommit,       // `count` entries after `entry`, which the operator chose to drop
    kUnusableEntries,   // `count` entries after `entry`
    kUncountedEntries,  // any number of entries after `entry`
    kOlderWal,          // The database has applied `entry`, and the WAL ends earlier.
    kMissingWal,
    kForeignWal,      // Its `count` entries are dropped.
    kConflictingWal,  // It is kept, but its writes may fail on this database.
    kCorruptWal,      // The writes after its corrupt part were added to the database.
    kCorruptDatabase,
    kChangedRecords,     // `count` records differ from the WAL.
    kUnloggedRevisions,  // `count` revisions of the database, which a rebuild drops
    kV2Data,             // `evidence` is the release that rejects it, if there is one.
    kUnknownBump,        // The WAL cannot be renumbered, as `entry` shows.
    // Between the member and a backup:
    kCorruptBackup,
    kDamagedCopy,  // `evidence` is what the repair of a copied data directory loses.
    kBeyondWal,    // `count` entries after `entry` are only in the corrupt database.
    kLaterWrites,  // `count` writes at most
    kNoLaterWrites,
    kNoLaterKeys,
    kUncompared,
    kNoReadableDatabase,
    kUnmatchedWal,
    kMemberIsNewer,
    kUnknownHistory,
    kDivergedHistory,
    kOtherCluster,
    kForeignBackup,   // All data up to `entry` is replaced.
    kUnlistedMember,  // The same, by a backup that does not list this member.
  };

  Kind kind;
  std::uint64_t count = 0;
  std::uint64_t entry = 0;
  std::string evidence = {};    // what the inspection has found
  bool is_wal_corrupt = false;  // so that it may hide further writes

  bool is_about_backup() const { return kind >= Kind::kCorruptBackup; }
};

// Acknowledged writes that may exist although this disk does not show them.
struct Risk {
  enum class Others {
    kHaveNoMore,    // Every quorum has included this member.
    kWereCompared,  // Those whose disks were not compared are too few for a quorum.
    kMayHaveMore,
    kNoneKnown,  // The data names no other voter, but may lack a change of the membership.
  };
  explicit Risk(Others stated) : others(stated) {}

  Others others;
  std::vector<raftlog::Member> voters;  // of kMayHaveMore
  std::uint64_t alone_since = 0;        // the WAL entry of an earlier rescue, or 0
  bool has_torn_end = false;            // The WAL ends with an incomplete record.
  std::uint64_t unverified_writes = 0;  // in a WAL that may not belong to the database
  bool has_failed_guards = false;       // Clients name revisions that their keys never had here.
  std::string last_sign;                // Findings::LastSign

  // Where the WAL does not prove who could vote, every listed member counts.
  void AddListedMembers(const std::vector<raftlog::Member>& listed) {
    if (others != Others::kNoneKnown || listed.empty()) return;
    others = Others::kMayHaveMore;
    voters = listed;
  }
};

// What the result is made from.
struct Kept {
  enum class Source { kUnchanged, kInterruptedRestore, kDatabase, kWal, kBackup, kBackupAndWal };

  Source source;
  std::string backup = {};  // the path of its snapshot
  std::uint64_t deltas = 0;
  std::uint64_t uncommitted_entries = 0;  // above the commit index on disk
  std::string old_files = {};             // the directory that keeps what is replaced
};

struct PlanFacts {
  Kept kept;
  Loss loss;  // of the member's data, and of the other attached disks
  Risk risk;

  std::vector<LossCause> causes = {};
  std::optional<Loss> counted = {};  // the member's part of `loss`, if there was anything to count
  AffectedKeys affected_keys = {};   // which are lost, may be lost, or may return
  std::vector<std::pair<std::uint64_t, std::uint64_t>> gaps = {};  // DatabaseLoss::gaps
  std::optional<OwnPart> replaced = {};        // what a restore lacks of the member
  std::optional<SupplementUse> supplied = {};  // what a merge takes from the other source
  std::uint64_t store_end = 0;  // the last revision of the store, if a restore stops before it
  // The session adds these from its comparisons with other copies (compare/loss_text.h).
  std::vector<std::string> on_other_disks = {};
  std::vector<std::string> left_behind = {};  // in other directories

  bool HasCause(LossCause::Kind kind) const {
    return compat::Contains(causes, kind, &LossCause::kind);
  }
  bool has_supplied() const { return supplied && !supplied->taken.empty(); }
  bool may_return_keys() const { return supplied && !affected_keys.may_be_deleted.empty(); }
  // A merge has every key, and all that is in doubt are deletions and unconfirmed values.
  bool only_returns_keys() const {
    return may_return_keys() && counted && counted->has_upper_bound() && counted->entries == 0 &&
           counted->records == 0 && !counted->v2_keys &&
           affected_keys.names.size() ==
               affected_keys.may_be_deleted.size() + affected_keys.Count(Harm::kUnverified);
  }
  bool leaves_other_data() const {
    return !on_other_disks.empty() || !left_behind.empty() || store_end != 0;
  }
  bool loses_data() const { return (!loss.none() && !only_returns_keys()) || leaves_other_data(); }
};

}  // namespace rescue::etcd
