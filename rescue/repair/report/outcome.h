// The results of the pipeline's stages, as values: every interface shows the same.
#pragma once

#include "rescue/advice/causes/diagnosis.h"
#include "rescue/advice/causes/may_apply.h"
#include "rescue/advice/node/facts.h"
#include "rescue/advice/node/local_members.h"
#include "rescue/common/base/base.h"
#include "rescue/common/edit/edited_view.h"
#include "rescue/common/edit/executor.h"
#include "rescue/etcd/backup/restore_builder.h"
#include "rescue/etcd/compare/compare_members.h"
#include "rescue/etcd/plan/plan_text.h"
#include "rescue/repair/report/boot_safety.h"
#include "rescue/repair/report/disk_preparation.h"
#include "rescue/repair/report/markdown.h"
#include "rescue/unlock/disk/volume.h"

namespace rescue::report {

// kReadOnlyTask opens the data directory, calls Request::look and closes it again: for everything
// that only reads (session/survivors.h).
enum class Command { kInspect, kPlan, kApply, kVerify, kUndo, kReadOnlyTask, kDiagnose };
inline std::string_view Name(Command command) {
  return WordFor(command, {"inspect", "plan", "apply", "verify", "undo", "look", "diagnose"});
}
// It needs a plan, whether it carries it out or not.
inline bool NeedsPlan(Command command) {
  return command == Command::kPlan || command == Command::kApply;
}
inline bool WritesData(Command command) {
  return command == Command::kApply || command == Command::kUndo;
}

enum class Stage {
  kFind,
  kUnlock,
  kInspect,
  kPlan,
  kRehearse,
  kApply,
  kVerify,
  kUndo,
  kClose,
  kLook,
  kStart  // of the etcd that was ended
};
inline std::string_view Name(Stage stage) {
  return WordFor(stage, {"find", "unlock", "inspect", "plan", "rehearse", "apply", "verify", "undo",
                         "seal", "look", "start"});
}

struct StageTime {
  Stage stage = Stage::kFind;
  bool ok = false;
  std::chrono::milliseconds took{0};
  std::string text;  // one line: what came of it
};

struct DiskFacts {
  disk::FoundDisk found;
  disk::Profile profile = disk::Profile::kConstellation;
  // About the header: its two copies, and what was accepted by name.
  std::vector<disk::HeaderFinding> findings;
  std::optional<disk::UnlockCost> cost;
  int key_slot = -1;        // -1: not unlocked, or not encrypted
  int token = -1;           // that opened it
  std::string file_system;  // "": not opened
  BootSafety boot;
  DiskPreparation preparation;
  std::vector<std::string> warnings;
};

// ---- the result of each stage ----
//
// A stage that fails leaves what it has found out until then, so most values are optional.

// Of find and unlock.
struct Opened {
  std::optional<DiskFacts> disk;
  std::string running;        // the etcd that runs on the data, or was killed for the apply; or ""
  std::int64_t ended_at = 0;  // when it was killed, in seconds since 1970; 0 if it was not
};

// The node around the open data directory.
struct Site {
  std::optional<node::NodeFacts> node;
  node::Node host;
  std::string server_version;  // of the etcd that the node starts; "" if it is unknown
  node::Supervision supervision;
  bool starts_itself = false;  // kubelet keeps trying to start etcd
  bool new_machine = false;    // nothing that would start etcd is installed yet
  Fact has_kubernetes_keys;
  Steps full_disk;        // free space for etcd; empty if there is enough
  Steps api_server;       // end kube-apiserver's back-off; empty without one
  std::string data_path;  // as its node sees it
  std::string journal_path;
  std::string log_path;                        // empty if the WAL is in the data directory
  std::vector<std::string> other_directories;  // beside this one, of other clusters
  // This member and the others of its cluster on the same node. It may be empty if there are none.
  node::LocalCluster local_cluster;

  // Each is null if it is unknown.
  const node::Layout* layout() const { return node ? &node->layout : nullptr; }
  const node::Manifest* manifest() const {
    return node && node->layout.etcd ? &*node->layout.etcd : nullptr;
  }
};

struct Inspected {
  std::vector<edit::JournalInfo> journals;
  std::shared_ptr<const etcd::Findings> findings;  // null if a backup replaces unreadable data
  std::optional<etcd::Copy> summary;               // of kInspect, and with a diagnosis
};

struct Planned : Inspected {
  std::optional<etcd::Advice> advice;  // if it was asked for, or if the plan could not be made
  std::optional<etcd::Plan> plan;
  std::vector<etcd::WayOut> ways_out;           // beside a restore, best first; may be empty
  etcd::PlanOptions options;                    // with these, the same plan is made again
  std::vector<etcd::Warning> lasting_warnings;  // those that still need attention after an apply
  Steps into_place;  // takes the place of starting etcd, if the node's etcd reads another directory
  // The members that earlier rescues have removed, and that have not come back yet.
  std::vector<raftlog::Member> missing_before;
  // Of a restore: the time and revision of the backup.
  std::optional<backup::Moment> backup;
  std::string chosen_snapshot;  // of several in a directory: "etcd-2.db (newest of 2)"
  std::string added;            // the options for a name and a peer URL that are this machine's
  bool may_lack_certificates = false;  // of the backup's K3s, RKE2 or k0s cluster
  std::string archive;                 // the backup's path, if it is a gzip file on the node
};

struct Rehearsed : Planned {
  std::optional<etcd::BootVerdict> verdict;
  causes::ApplyPermit members;  // what is unknown about the other members
  // Of a plan that examines a backup: why apply would refuse to restore it now.
  std::optional<Error> apply_refusal;
  std::optional<KeptReport> former;        // of the last rescue, if there is nothing to do any more
  std::optional<etcd::Findings> restored;  // the content of a backup, as far as it was read
  const node::NodeKind* origin = nullptr;  // the kind of node that made the backup; null if unknown

  // The data that etcd starts on after the plan, with its alarms and its version; null if unknown.
  const etcd::Findings* result() const {
    return restored ? &*restored : backup ? nullptr : findings.get();
  }
};

struct Applied : Rehearsed {
  std::optional<edit::ApplyOutcome> applied;
  std::optional<backup::Built> built;
  bool was_shown = false;      // The plan was printed in this run, before a prompt.
  edit::FileVersions written;  // for the verification
};

// `verdict` and `journals` now describe the data as it was written.
struct Verified : Applied {};

struct Undone {
  std::optional<edit::UndoOutcome> undone;
  bool keeps_zeros = false;       // in place of sectors that had failed their integrity check
  std::size_t deleted_files = 0;  // that the rescue deleted to make room, according to its report
};

struct Diagnosed {
  std::optional<causes::Diagnosis> diagnosis;  // of kDiagnose, and if it was asked for
};

struct Closed {
  std::optional<disk::CloseReport> closed;
  std::optional<bool> leads;    // whether the etcd that was killed has restarted and is the leader
  std::int64_t started_at = 0;  // when it was seen to, in seconds since 1970
};

// ---- all of them ----

// The results of the stages that have run, which is what every interface shows.
struct Outcome : Opened, Site, Verified, Undone, Diagnosed, Closed {
  std::vector<StageTime> stages;
  std::vector<Outcome> others;  // of the disk's other etcd instances, such as the one for events

  bool prepares_disk() const { return disk && disk->preparation.changes_disk(); }
  // There is a plan, and it writes nothing.
  bool nothing_to_do() const {
    return plan && plan->nothing_to_do() && !prepares_disk() &&
           std::ranges::all_of(others, &Outcome::nothing_to_do);
  }
};

}  // namespace rescue::report
