// The plan: what a strategy would change, what it keeps and what is lost, computed without writing.
//
//   Findings --MakePlan--> Plan --Rehearse--> RehearsedPlan --(session: apply)
//
// A RehearsedPlan cannot be made in any other way, and only it can be applied.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/edit/edit.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/inspect/startup_simulator.h"
#include "rescue/etcd/mvcc/bump.h"
#include "rescue/etcd/mvcc/key_prefix.h"
#include "rescue/etcd/plan/facts.h"
#include "rescue/etcd/plan/promise.h"
#include "rescue/etcd/plan/warning.h"

namespace rescue::edit {
class Builder;
}

namespace rescue::etcd {

struct LiveRecords;

enum class Strategy {
  kForceNewCluster,  // the same cluster and member, the log continued
  kRestore,  // a new logical cluster from the survivor's own backend, the log's tail carried
  kRebuild,  // the same cluster and member, the backend made anew from the log
};
std::string_view Name(Strategy strategy);

// Which log entries count as committed.
enum class CommitLimit {
  kLogEnd,  // all: an acknowledged write may lie anywhere up to there
  kKnown,   // only what the survivor knew to be committed; what follows is dropped
};
std::string_view Name(CommitLimit limit);

// Refusals that the operator can accept by name, each with what may follow at worst.
struct Acceptable {
  std::string_view code;  // of the error
  std::string_view worst_case;
};
inline constexpr Acceptable kAcceptable[] = {
    {"log-foreign",
     "writes that exist only in the WAL are lost if they conflict with the database"},
    {"survivor-removed", "all writes made after this member was removed from its cluster are lost"},
    {"unknown-version", "etcd does not start from the recovered data, or starts with older data"},
    {"other-directory", "etcd keeps using another data directory and ignores the recovered one"},
    {"managed-etcd", "the recovered data is changed or replaced by the system that manages etcd"},
    {"members-answer",
     "members that are still running shut down, and writes that only they acknowledged are lost"},
    {"certificates-ended",
     "members that are running but cannot connect to this member are removed"},
    {"dns-failure", "members that are still running shut down, or go on as a second cluster"},
    {"ephemeral-data",
     "the data is deleted with its pod or container, and only your own copy remains"},
    {"corrupt-sector",
     "sectors that fail their integrity check are overwritten, and undo does not restore them"},
};
// Error: kUsage "unknown-accept", which names all of them.
Status CheckAcceptable(std::string_view code);

// What the operator asked for.
struct PlanOptions {
  Strategy strategy = Strategy::kForceNewCluster;
  CommitLimit commit = CommitLimit::kLogEnd;
  // Continue a log whose last record is damaged in a way that etcd would refuse; what is cut goes
  // to the journal.
  bool accept_cut_tail = false;
  // Go on where the plan has to name a loss: damaged pages, entries that were committed but cannot
  // be read, keys of the v2 API.
  bool accept_loss = false;
  std::set<std::string> accepted;  // codes of kAcceptable

  // The survivor's peer URLs from now on; empty: as they are.
  std::vector<std::string> peer_urls;
  // Added to the newest revision, which is marked compacted when asked for, so that watchers list
  // again (etcdutl snapshot restore --bump-revision --mark-compacted). Nothing: nobody has said it.
  // Then bump.h chooses it, and it is marked, unless no other member can have acknowledged more than this
  // disk has. API servers that were not restarted would wait for revisions that come later, and go
  // on with objects that do not exist.
  std::optional<std::uint64_t> bump_revision;
  std::uint64_t bump() const { return bump_revision.value_or(0); }
  bool mark_compacted = false;
  bool clear_alarms = false;
  // Replace the database by one without history, and clear NOSPACE (compaction.h).
  bool compact = false;
  // Delete logs and caches on a full disk before the plan is carried out. The caller does that.
  bool remove_disposable = false;

  // Not options of the operator: the caller and the strategies fill these in.
  BumpBasis bump_basis;
  // The prefix of the keys that the node reads from the database file before it starts etcd.
  std::string keys_read_first;
  bool wal_spans_bumps = false;  // The WAL was written across bumps that the database lacks.
  // From an earlier plan that differs only in the amount of the bump. Saves reading the database.
  std::shared_ptr<const LiveRecords> live_records;

  // Of kRestore only.
  bool keep_ids = false;         // cluster and member ID stay
  std::string token;             // --initial-cluster-token, part of what the new IDs derive from
  bool token_is_random = false;  // nobody chose it: a survivor that leads alone stays as it is
  std::string name;              // the survivor's name from now on; empty: as it is
  // No room for new files beside the old ones: the old log goes to the journal first.
  bool tight_space = false;

  bool operator==(const PlanOptions&) const = default;
};

// What PlanOptions::compact achieves. Sizes are those that etcd compares with its quota.
struct CompactionSummary {
  std::uint64_t revision = 0;  // that is marked as compacted
  std::uint64_t size_before = 0;
  std::uint64_t size_after = 0;       // 0: not known before the backup is unpacked
  std::uint64_t wal_bytes = 0;        // that etcd adds when it applies the rest of the WAL, at most
  std::uint64_t quota = 0;            // filled in by the caller, who knows the node
  bool is_quota_known = false;        // otherwise `quota` is etcd's default
  std::uint64_t rejected_writes = 0;  // that are only in the WAL
  std::optional<PrefixUsage> largest;  // by live data
  std::string old_files;  // the directory that keeps the old database; empty if none is replaced
  std::shared_ptr<const LiveRecords> live;

  bool exceeds_quota() const { return quota != 0 && size_after + wal_bytes >= quota; }
};

// The member and its cluster after the plan, and how they differ from before.
struct ClusterChange {
  std::uint64_t id = 0;
  raftlog::Member survivor;
  std::uint64_t former_id = 0;
  std::uint64_t former_member_id = 0;    // 0 if the WAL is missing
  std::string token;                     // of kRestore with new IDs
  bool promotes_survivor = false;        // It was a learner.
  bool ends_downgrade = false;           // which only the leader had yet to declare finished
  std::vector<raftlog::Member> removed;  // by ascending ID
  // Also removed: members that are listed but are in no Raft configuration, as after a bare
  // restore.
  std::vector<raftlog::Member> strays;
};

struct WalChange {
  std::uint64_t commit_before = 0;  // the commit index on disk
  std::uint64_t commit_after = 0;
  std::uint64_t tail_entries = 0;     // that are kept, and that the database has not applied
  std::uint64_t carried_entries = 0;  // of kRestore: old entries in the new WAL
  std::uint64_t appended_entries = 0;
  std::uint64_t cut_bytes = 0;                       // of a torn last record
  std::optional<std::uint64_t> drops_entries_after;  // Entries above this index are not kept.
  // New data for entries that the database has not applied, by index. Renumbering comes after this.
  std::map<std::uint64_t, Bytes> replaced_entries;
  std::uint64_t rejected_requests = 0;  // of these, the ones that an alarm had blocked
  Renumbering renumbering;
  std::uint64_t rewritten_from = 0;  // the first entry that kForceNewCluster renumbers, or 0
  bool bumps_term = false;
};

struct DatabaseChange {
  std::uint64_t revision_before = 0;
  std::uint64_t revision_after = 0;  // with the bump
  bool lists_again = false;          // Every client relists, because its revision is compacted.
  // Clients may remember what the survivor does not have, and nothing will tell them.
  bool misleads_clients = false;
  std::uint64_t backend_pages = 0;  // the number of writes to the file, with its meta page
  bool refuses_writes = false;      // The NOSPACE alarm is or was set, and no space is freed.
  std::vector<Alarm> cleared_alarms;
  std::optional<CompactionSummary> compaction;
};

struct Plan {
  Plan(Strategy chosen, PlanFacts stated) : strategy(chosen), facts(std::move(stated)) {}

  Strategy strategy;
  edit::EditList edits;     // empty: nothing to do
  std::string fingerprint;  // of the edits
  // Makes what is too long for a plan (edit::BuildDirectory); null when nothing is. In the
  // rehearsal, stand-ins are in its place.
  std::shared_ptr<edit::Builder> builder;
  edit::EditList stand_ins;

  ClusterChange cluster;
  WalChange wal;
  DatabaseChange database;

  PlanFacts facts;
  PromisedState state;

  // One line each, for people.
  std::vector<Warning> warnings;
  std::vector<Warning> lasting_warnings;  // those of them that still apply after the change

  void AddNote(const Prose& text) { warnings.emplace_back(text, Warning::Subject::kNote); }
  void AddLastingWarning(const Warning& text) {
    warnings.push_back(text);
    lasting_warnings.push_back(text);
  }
  bool nothing_to_do() const { return edits.empty(); }
  // The member's own database is replaced by a compacted one.
  bool compacts_database() const {
    return database.compaction && !database.compaction->old_files.empty();
  }
};

// `data` is what the findings were made from. Errors (kDataDamaged, hint with what would work) name
// why the strategy cannot work on this data directory: the codes of Replay (startup_simulator.h),
// "backend-missing", "backend-damaged", "survivor-removed", "survivor-unknown",
// "loss-not-accepted"; kUsage: "bad-peer-url", "no-peer-url", "no-name", "no-token",
// "not-for-strategy", "bad-bump".
Result<Plan> MakePlan(const FileView& data, const Findings& findings, const PlanOptions& options);

// The outcome of a rehearsal: the plan, what the inspection would find afterwards, and what etcd
// would make of it.
class RehearsedPlan {
 public:
  const Plan& plan() const { return plan_; }
  const Findings& after() const { return after_; }
  const BootVerdict& verdict() const { return verdict_; }

 private:
  friend Result<RehearsedPlan> Rehearse(const FileView& data, const Findings& before, Plan plan);
  RehearsedPlan(Plan plan, Findings after, BootVerdict verdict)
      : plan_(std::move(plan)), after_(std::move(after)), verdict_(std::move(verdict)) {}

  Plan plan_;
  Findings after_;
  BootVerdict verdict_;
};

inline constexpr std::string_view kRehearsalFailed = "rehearsal-failed";

// Inspects `data` as it would be after the plan's edits and boots it in the simulator, by the rule
// of every etcd version that may start it. Fails (kRehearsalFailed, kDataDamaged) when the
// survivor would not lead alone.
Result<RehearsedPlan> Rehearse(const FileView& data, const Findings& before, Plan plan);

// Every page and every record of the backend was read before and is sound: of its next state only
// what the plan writes has to be looked at.
bool OnlyCommitIsNew(const Findings& before, const Plan& plan);

// The same judgement on a data directory as it is now: the survivor leads alone, nothing is
// damaged. For verify. Errors: kVerificationFailed with the reason's code.
Result<BootVerdict> Verify(const Findings& findings);

// The part of Verify that concerns the database alone.
Status VerifyBackend(const Findings& findings);

// Which strategy to use: every one is planned, and what each would lose is laid side by side.

struct Alternative {
  PlanOptions options;
  Prose flags;                     // of the command line: "--strategy restore --keep-ids"
  std::optional<Error> error;      // why it cannot be done at all
  std::optional<PlanFacts> facts;  // of its plan, if there is one
  bool needs_acceptance = false;   // the flags hold an --accept-... that the operator did not give
  std::vector<CommandOption> retry = {};  // `flags` as values

  bool possible() const { return !error; }
  // Whether apply takes this way without any further option.
  bool is_default() const {
    return options.strategy == Strategy::kForceNewCluster && !needs_acceptance;
  }
};

struct Advice {
  // force-new-cluster, restore --keep-ids, restore; rebuild only where it is possible.
  std::vector<Alternative> alternatives;
  std::optional<std::size_t> recommended;  // nothing when none is possible
  std::vector<Prose> reasons;              // one line each
};

// Whether a copy can be repaired by itself, and how. Every interface takes that from here.
struct RepairVerdict {
  Fact is_possible;  // unknown if only an option is missing, such as the member's name
  const Alternative* way = nullptr;  // in the advice, with its options and its loss
};
RepairVerdict JudgeRepair(const Advice& advice);

// `base` holds the options that hold for every strategy (and a token); its strategy and keep_ids do
// not matter. Whether a way really works shows when its result is looked at. That costs as much as
// the plan itself, so the usual way is only tried when `all` is asked for: its plan is rehearsed next.
// An error only when the data cannot be read.
Result<Advice> Advise(const FileView& data, const Findings& findings, const PlanOptions& base,
                      bool all = false);

}  // namespace rescue::etcd
