// A copy of etcd's data, as a value: whatever holds the data, it is described in the same way.
// compare_members.h says what is lost by keeping one copy and giving up the others.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/etcd/compare/history_samples.h"
#include "rescue/etcd/compare/key_index.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/mvcc/keyspace.h"

namespace rescue::etcd {

// Consecutive WAL entries of one term.
struct TermRun {
  std::uint64_t term = 0;
  std::uint64_t first = 0;  // indexes
  std::uint64_t last = 0;
  // It begins with the forced removal of the others: by etcd --force-new-cluster, or by a rescue.
  bool leads_alone = false;
  // With `leads_alone`: how many entries from `first` to the end of the WAL may have written keys.
  std::optional<std::uint64_t> writes_since = {};
  bool operator==(const TermRun&) const = default;
};

// How a Raft log has begun.
enum class LogOrigin {
  kUnknown,    // Its first entries are gone.
  kBootstrap,  // with an empty database
  kRestore,    // with a backup
  kRepair,     // with the member's own data, by the restore strategy
};
std::string_view Name(LogOrigin origin);

// What a leader knows about the log of another member, in Raft's terms.
struct FollowerProgress {
  std::uint64_t id = 0;
  std::uint64_t match = 0;
  std::uint64_t next = 0;
};

// A member's directory, one that was set aside, a volume, a disk, a backup, a running member, or
// another node's report. What a kind of copy cannot tell is left at its default.
struct Copy {
  std::string label;  // how the operator knows it: a member's name, a directory or a disk
  // Why it could not be read, such as "it is locked". It may then have any number of writes.
  std::string unreadable;

  std::uint64_t cluster_id = 0;  // 0: unknown
  std::uint64_t member_id = 0;
  std::string member_name;
  std::string cluster_version;  // "3.5.0"
  std::string server_version;   // "3.5.16", from the node's manifest; empty if it is unknown

  bool has_log = false;
  bool is_log_intact = false;
  std::uint64_t term = 0;        // of the last hard state
  std::uint64_t last_term = 0;   // of the last entry; without a WAL, of the last applied one
  std::uint64_t last_index = 0;  // the same; 0 if the Raft position is unknown
  std::uint64_t commit = 0;      // as far as the disk knows
  std::vector<TermRun> terms;    // of the WAL's entries, ascending
  HistorySamples entry_samples;
  LogOrigin origin = LogOrigin::kUnknown;
  // Our own record that it was restored from a backup: the ID of the cluster whose data that has
  // replaced, or 0 if the directory was empty.
  std::optional<std::uint64_t> replaced_cluster;
  bool has_logged_writes = false;  // The newest writes of its database are in its WAL.
  bool has_failed_guards = false;  // as in HistoryVerdict
  std::string last_change;         // for people; empty if it is unknown

  bool serves = false;  // Its etcd has a leader.
  // It was asked through etcd's API, after the other copies had been read. Its `last_term` is then
  // its current term, and its `last_index` its commit index.
  bool is_running = false;
  std::vector<FollowerProgress> followers;  // of a running leader

  bool has_backend = false;
  std::uint64_t consistent_index = 0;
  std::uint64_t revision = 0;
  std::uint64_t compact_revision = 0;
  std::optional<KeySpaceHash> hash;      // at a revision that the other copies have, too
  std::shared_ptr<const KeyIndex> keys;  // null if they were not read (read_keys.h)
  HistorySamples samples;
  std::vector<RevisionBump> bumps;     // ascending
  std::uint64_t unapplied_writes = 0;  // in the WAL, at most
  // The names of running members whose data was seen to differ from this copy's.
  std::vector<std::string> differs_from;
  bool is_outvoted = false;  // as in causes::MemberReport

  // How many writes before its position a repair loses. Absent if that was not worked out, or if
  // no strategy can repair this data.
  std::optional<std::uint64_t> repair_loss;
  bool is_beyond_repair = false;  // by itself

  bool learner = false;
  bool removed = false;             // from the cluster, before it broke down
  bool alone = false;               // it is the only member
  bool was_rescued = false;         // A verified rescue has made it that.
  std::vector<std::string> damage;  // one line each; empty if it is intact
  // The IDs of all members with an active CORRUPT alarm, as recorded in this copy. ID 0 means that
  // etcd found a difference and could not determine which member is wrong.
  std::vector<std::uint64_t> corrupt_members;

  std::vector<std::string> peer_urls;  // of its own member
  // The peer URLs of the other members that have run in its cluster (SetMembers).
  std::vector<std::string> partner_urls;

  bool usable() const { return has_log || has_backend; }
  // In the report of an earlier release, only the keys may show the damage.
  bool is_damaged() const { return !damage.empty() || (keys && keys->is_corrupt); }
  // Its database then has another hash, whatever its history.
  bool lacks_records() const { return repair_loss.value_or(0) > 0 || is_beyond_repair; }
  // Whether it has every write that its cluster has committed.
  bool is_current() const { return is_running && serves; }
};

// Describes an inspected directory without reading it again, and so without samples and bumps.
Copy Summarize(const Findings& findings, std::string label);
// The file in member/ in which `apply --from` names the backup.
inline constexpr std::string_view kRestoreMarker = "restored";

// What the reports of earlier rescues say about a directory.
struct RescueTraces {
  std::vector<RevisionBump> bumps = {};
  std::map<std::uint64_t, LogOrigin> origins = {};  // by the cluster ID that a restore has given
  std::map<std::uint64_t, std::uint64_t> replaced_clusters = {};  // the same
};
// The description without the keys, which take a pass over the whole database.
Copy DescribeCopy(const FileView& data, const Findings& findings, std::string label,
                  const RescueTraces& traces = {});

// Records which member holds the copy, and with which others it has run. `members` is that member's
// list, with or without itself.
void SetMembers(Copy& copy, const raftlog::Member& holder,
                std::span<const raftlog::Member> members);

// A running member or a backup, of which little more than the revision is known.
Copy CopyAtRevision(std::string label, std::uint64_t revision, std::uint64_t cluster_id = 0);
// A locked disk, or a directory that cannot be read.
Copy UnreadableCopy(std::string label, std::string reason);

// "last change 2026-11-21 08:55 UTC (a Kubernetes lease renewal)"
std::string DescribeLastChange(const Findings& findings);

// Returns the alarms that are set once etcd has applied all of the WAL.
std::vector<Alarm> ActiveAlarms(const Findings& findings);

// Returns an item of Copy::damage for people. Reports store most of them as "error-code: text".
std::string WithoutCode(const std::string& damage);

}  // namespace rescue::etcd
