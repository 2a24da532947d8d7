// Everything that a diagnosis is made from, as plain values. rescue/repair/observe collects them.
//
// What could not be observed is unknown (a Fact, an empty optional, or one of the first three values
// of Reach) and is listed in Observations::unchecked. It never counts as healthy, or as absent.
#pragma once

#include "rescue/advice/causes/rejoin_observations.h"
#include "rescue/common/base/base.h"
#include "rescue/etcd/compare/compare_members.h"
#include "rescue/etcd/raftlog/member.h"

namespace rescue::causes {

// What the probe of a member showed, from least to most.
enum class Reach {
  kNotProbed,
  kUnresolved,   // its host name does not resolve
  kUnreachable,  // no connection: a timeout, or no route
  kDown,         // the connection was refused: the machine is up, but no etcd responds there
  kNoAnswer,     // the connection was accepted, but no answer came in time
  kAlive,        // an etcd responded, but whether it has a leader is unknown
  kNoLeader,
  kHasLeader,
};

// The result of etcd's HashKV. Two hashes can be compared if both revisions are equal.
struct KeyHash {
  std::uint64_t revision = 0;
  std::uint64_t compact_revision = 0;
  std::uint32_t hash = 0;
};

struct MemberState {
  raftlog::Member member;  // with ID 0 if this member's data does not list it
  Reach reach = Reach::kNotProbed;
  std::string reason = {};                    // for the reach: "no answer within 2 s"
  std::uint64_t cluster_id = 0;               // in its answer; 0 without one
  std::vector<raftlog::Member> members = {};  // its own member list
  bool is_leader = false;
  bool is_on_this_machine = false;    // with kDown: it has one of this machine's addresses
  bool is_peer_port_blocked = false;  // it responded on its client port only
  Fact reads = {};                    // a linearizable read succeeded in time
  ClusterState cluster = {};          // asked only if this member is not healthy
  std::optional<std::uint64_t> revision = {};
  std::optional<KeyHash> hash = {};
  // Its Raft position and perhaps its keys; asked for only if a copy here may have another history.
  std::optional<etcd::Copy> data = {};
  // It runs on another machine, but its member list has it only at a loopback URL. `member` and
  // `members` have the URL at which it was reached instead.
  bool is_listed_at_loopback = false;
  bool are_keys_hidden = false;  // it did not show them, for lack of a login or a certificate
  // It has confirmed a read, and still lacks this revision, which another member had before.
  std::optional<std::uint64_t> lacked_revision = {};
  std::string fault = {};  // seen when it was asked to read its data: "has a corrupt database"
  bool is_named = false;   // Its cluster responds at --endpoints.
};

inline bool LacksRevisionOf(const MemberState& member, const MemberState& other) {
  return member.lacked_revision && !other.lacked_revision &&
         other.revision >= member.lacked_revision;
}

// Whether two members have the same keys. Unknown unless their revisions or hashes show it.
inline Fact HaveSameData(const MemberState& a, const MemberState& b) {
  if (LacksRevisionOf(a, b) || LacksRevisionOf(b, a)) return Fact::No();
  if (!a.hash || !b.hash || a.hash->revision != b.hash->revision ||
      a.hash->compact_revision != b.hash->compact_revision) {
    return Fact::Unknown();
  }
  return Fact::Observed(a.hash->hash == b.hash->hash);
}

enum class DataState {
  kUnknown,  // it could not be read
  kEmpty,    // there is neither a WAL nor a database with keys
  kPresent,
};

// A corruption that is proven. Each text is one line for the operator.
struct Corruption {
  std::string database;
  std::string wal;
  std::string behind_snapshot;
  bool is_database_missing = false;
  bool is_wal_missing = false;
  bool is_wal_older = false;    // than the database, and otherwise intact
  bool skips_writes = false;    // the WAL ends below the database's consistent index
  bool is_served = false;       // etcd does not notice what is corrupt in the database
  std::string zeroed_key = {};  // as in etcd::Recovery

  bool any() const { return !database.empty() || !wal.empty() || !behind_snapshot.empty(); }
};

struct Alarms {
  bool no_space = false;
  std::vector<std::uint64_t> corrupt;  // the members that it names; 0 if etcd could not tell
};

// What etcd 3.6 would reject or misread in data of etcd 3.5.
struct UpgradeObstacles {
  std::string v2_data;                    // where it is
  std::vector<raftlog::Member> revived;   // in the database, but not in the Raft configuration
  std::vector<raftlog::Member> learners;  // voters that the database records as learners
};

// What `apply` would do with this data, by the strategy that loses least.
struct Repair {
  Fact is_possible = {};                     // unknown if it was not planned
  std::vector<CommandOption> options = {};   // of apply
  std::vector<CommandOption> consents = {};  // the --accept options that it needs besides
  std::string loss = {};                     // "up to 12 writes to 7 keys"; empty if there is none
  bool needs_stopped_etcd = false;           // the strategy cannot take over from a running etcd
};

struct Data {
  DataState state = DataState::kUnknown;
  std::uint64_t cluster_id = 0;
  unsigned version = 0;         // of the cluster: 3005 for etcd 3.5; 0 if unknown
  unsigned oldest_version = 0;  // the oldest etcd that starts on it
  std::uint64_t size = 0;       // of the database, as etcd compares it with the quota
  bool is_removed = false;      // the data records the removal of this member
  // The member list results from a replay of the WAL. Otherwise it may be outdated.
  bool has_current_members = false;
  // Learners in the Raft configuration that the member list shows as voters.
  std::vector<std::uint64_t> hidden_learners;
  std::string newer_history;  // a sign that newer data was here before
  bool is_database_checked = false;
  std::string confirmed_values;  // by that check, for people
  Corruption corruption;
  Alarms alarms;
  UpgradeObstacles upgrade;
  std::vector<std::string> usage;  // what fills the database, at most two lines
  std::string beyond_compaction;   // what else it takes, if the live data nearly fill the quota
  etcd::Copy summary;              // its position, as `compare` needs it
  Repair repair;
  bool can_undo = false;  // a rescue has written this data, and etcd has not started on it since
  std::vector<raftlog::Member> removed_by_rescue;  // set only with `can_undo`
  std::size_t peers_before_rescue = 0;             // from its report; set only while etcd runs
  std::optional<std::uint64_t> keys;               // that it serves
};

// Another copy of this cluster's data on the same machine or disk.
struct OtherCopy {
  etcd::Copy data = {};
  std::string path = {};         // of its member directory
  bool is_other_member = false;  // another container's volume; otherwise it was set aside
  bool is_from_rejoin = false;   // that still has its marker
  bool is_partial = false;       // a sidecar has not finished restoring it, so it is never put back
  // It was replaced on purpose, so it is put back only to take back an unfinished rejoin.
  bool is_given_up = false;
  Steps put_back = {};        // make it this member's data; empty on a disk
  bool is_outside = false;    // of the data directory
  bool is_untrusted = false;  // A user other than root and etcd's could have written it.
  std::optional<std::chrono::seconds> age = {};  // since it was last written
};

// A problem with the path of one of etcd's directories. There is none if `text` is empty.
struct PathProblem {
  std::string text = {};
  Steps cure = {};
  bool is_proven = false;  // otherwise it counts only if etcd logs that it has no access
};

// Obstacles between etcd and its files. Each text is one line, and empty if there is none.
struct Access {
  std::string unreadable;   // by this program
  bool needs_root = false;  // and the reason is a missing permission
  std::string as_owner;     // if root lacks the permission: what runs a command as the owner
  std::string unusable;     // by the user that etcd runs as
  std::string etcd_user;
  PathProblem closed_parent;              // of the data directory, for that user
  PathProblem missing_wal;                // the directory that --wal-dir names
  std::optional<Error> deleted_files;     // under a running etcd; its steps are the cure
  std::optional<Error> unfinished_apply;  // the same for an interrupted apply
  // The marker files of rejoins. They do not tell how far a rejoin has come; the data does.
  std::vector<std::string> rejoin_markers;
  bool has_rejoin_guard = false;
  Steps remove_guard;  // takes back a rejoin that has placed its guard, but not moved the database
  // The refusals of apply that the node's configuration leads to. `--accept CODE` overrides each.
  std::vector<Error> refusals;
  std::string no_volume;          // the path in the container
  std::string unmounted;          // the device that the node should have mounted over the directory
  std::string other_directory;    // the data directory that the node's etcd uses instead
  std::string without_etcd;       // why this node is not meant to run etcd
  std::string sqlite;             // the file in which the distribution keeps its data instead
  bool is_sqlite_recent = false;  // it was written about as recently as etcd's data, or later
  bool lacks_inodes = false;
  std::optional<std::uint64_t> free_bytes;  // only if they are too few for a new WAL segment
};

// What the inventory of the machine or disk has shown. It is filled in only for an empty member.
struct MachineSearch {
  bool has_found_nothing = false;        // not even the place of a data directory is known
  std::string missing = {};              // why a directory that the node names cannot be seen
  std::vector<std::string> copies = {};  // data that was set aside, or whose owner is unknown
  std::vector<std::string> other_clusters = {};
  std::vector<std::string> network_mounts = {};  // these were not searched
  std::vector<std::string> stopped_at = {};      // nor all of these directories
  std::vector<std::string> addresses = {};       // of the machine, which tell its member

  bool is_complete() const { return missing.empty() && stopped_at.empty(); }
};

struct Process {
  bool is_running = false;
  std::optional<std::chrono::seconds> age = {};
  // Another program that has locked the database: "process 812 (restic)", and its ID.
  std::string lock_holder = {};
  int lock_holder_id = 0;
  bool is_holder_hidden = false;  // the lock is held from another container or machine
  Fact is_connected = {};         // to another member
  bool commits = false;  // its commit index advanced during the observation, which takes a quorum
  // Set if kubelet should have started etcd by now: for how long nothing has happened.
  std::optional<std::chrono::minutes> overdue = {};
};

// An error in a file from which etcd takes its settings.
struct FileFault {
  std::string file;
  std::uint64_t line = 0;  // 0 if it concerns the whole file
  std::string reason;
};

struct Configuration {
  std::string name;           // etcd's --name; empty if unknown
  std::string file;           // in which the operator sets etcd's flags; empty if unknown
  bool is_pod = false;        // kubelet starts and stops etcd
  bool is_generated = false;  // the distribution makes etcd's flags at each start
  // As NodeKind::checks_own_address, and whether a setting fixes that address.
  bool checks_own_address = false;
  bool is_address_set = false;
  unsigned version = 0;  // of the etcd that the node starts; 0 if unknown
  std::optional<std::uint64_t> quota;
  std::vector<std::string> new_peer_urls;    // if etcd no longer listens where the data says
  std::vector<std::string> new_client_urls;  // that it advertises then
  bool lists_only_itself = false;  // in --initial-cluster, as the first member of kubeadm does
  Steps remove_force_flag;         // set if etcd's next start has --force-new-cluster
  std::string foreign_address;     // one to listen on that this machine does not have
  std::vector<FileFault> faults;
  std::vector<FileFault> ignored_lines;  // systemd starts etcd despite these
  std::string settings_file;             // etcd's --config-file, if it has one
  // Like `file`, for each flag that is set, each variable of etcd's unit, and its "ExecStart".
  std::map<std::string, std::string> places;
  bool is_on_docker_volume = false;    // Access::unmounted is such a volume's device
  bool has_default_directory = false;  // no setting was seen to name another data directory
  bool is_directory_guessed = false;   // as in node::Layout
  bool is_port_taken = false;          // etcd does not respond, but a process listens there
};

struct CertificateProblem {
  enum class Kind { kExpired, kMissing, kWrongKey, kUntrusted, kNotReloaded };
  Kind kind = Kind::kExpired;
  bool is_for_peers = false;  // members use the file with each other
  std::string text;           // names the file
  Steps cure = {};            // if there is a more specific one than to reissue it
  std::string member = {};    // the name of the other member, if it is that one's certificate
  bool is_early = false;      // with kExpired: its period of validity has not begun
};

// etcd's warnings of the last minute about slow requests and syncs.
struct Slowness {
  std::size_t warnings = 0;
  // How many of them are about a sync of the WAL, the apply phase of a write, and a large read.
  std::size_t syncs = 0;
  std::size_t writes = 0;
  std::size_t large_reads = 0;
  std::chrono::milliseconds longest{0};
  bool is_lasting = false;  // unlike a short burst, as after a start or a compaction
};

// The recent lines of the kernel's log and the audit log about this etcd, each with its age. They
// are untrusted, but free of control characters.
struct KernelLog {
  bool is_unreadable = false;
  std::string oom_kill;      // with the memory limit, if the kernel has named one
  std::string denial;        // by SELinux or AppArmor
  std::string device_error;  // on a device that holds the data
};

// The lines of etcd's newest start. They are untrusted, but free of control characters.
struct Log {
  std::string command;  // that shows the log; empty if no log was found
  std::vector<std::string> lines;
  std::string last_fatal;
  std::string foreign_fatal;      // of another component in the same process, such as K3s' kubelet
  std::string last_before_exit;   // the last line, if etcd has failed without a fatal one
  bool keeps_restarting = false;  // and ends soon after each start
  bool was_signalled = false;     // the last run that is over has ended on SIGTERM or SIGINT
  bool is_signalled_repeatedly = false;  // and so have several short runs in a row
  bool has_script_failed = false;        // before it has started etcd
  std::string supervisor_report;   // how the last run has ended, according to systemd or Docker
  std::string supervisor_command;  // that shows the supervisor's log; may be empty
  std::chrono::seconds longest_sync{0};  // of the last minute
  Slowness slowness;
};

// Commands as they are typed on this node. Every value in them is quoted for a shell.
struct Commands {
  // What names this data for etcd-rescue, as in StepCommand.
  std::string target;
  std::vector<CommandOption> target_options;
  std::string directory;  // the data directory
  Steps start;
  Steps stop;          // empty if nothing would start etcd again
  Steps confirm_stop;  // follows `stop` unless the next command checks that itself
  Steps shut_down;     // the machine, where etcd cannot be stopped alone
  Steps restart;
  std::vector<CommandOption> access;  // with which this run has reached the cluster
  std::string launcher;     // as KindProcedures::launcher, if this program was started that way
  bool has_etcdctl = true;  // otherwise the next two are talosctl, which has other verbs
  std::string etcdctl;      // up to the verb
  std::string etcdctl_of_others;    // the same for a member that has a leader
  std::string etcdctl_of_leader;    // the same for another member that is a leader; may be empty
  bool is_etcdctl_portable = true;  // that command works on the other member's node
  Steps get_etcdctl;                // if the node has none installed
  Steps renew;                      // the certificates
  // Replaces this member in a cluster that has a leader. A Situation has these steps with the guard
  // that its data needs, for which it may use `set_aside`.
  Steps rejoin;
  Steps set_aside;
  Steps untried;      // says so if the distribution's steps were never run
  Steps leave_layer;  // moves etcd's data from its container's own layer to a volume
  Steps save_first;   // copies data that would be deleted with its pod or container
  Steps free_disk;
  Steps free_quota;  // for a cluster that has a leader
};

struct Observations {
  bool is_copy = false;  // another node's disk, where nothing runs and nothing is probed
  MemberState self;
  std::vector<MemberState> others;
  // Members were not asked because the DNS server fails, and their names would resolve without this
  // etcd. That does not hold for the names of pods and containers.
  bool is_dns_down = false;
  std::string endpoint_problem;  // why --endpoints did not help, if members are known without it
  Data data;
  std::vector<OtherCopy> copies;
  Access access;
  MachineSearch search;
  Process process;
  Configuration configuration;
  std::vector<CertificateProblem> certificates;
  RejoinSite site;
  Log log;
  KernelLog kernel;
  Commands commands;
  std::vector<std::string> checked;    // "database", "WAL", "certificates"
  std::vector<std::string> unchecked;  // the same, each with the reason

  // This member has no data, or no key was ever written to it.
  bool is_empty() const {
    return data.state == DataState::kEmpty ||
           (data.state == DataState::kPresent && !data.corruption.any() &&
            data.summary.revision <= 1 && data.summary.unapplied_writes == 0);
  }
};

}  // namespace rescue::causes
