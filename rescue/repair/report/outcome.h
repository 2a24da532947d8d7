// What came of a command, as values: every interface shows the same.
#pragma once

#include "rescue/advice/causes/diagnosis.h"
#include "rescue/advice/causes/may_apply.h"
#include "rescue/advice/node/facts.h"
#include "rescue/advice/node/local_members.h"
#include "rescue/common/base/base.h"
#include "rescue/common/edit/executor.h"
#include "rescue/etcd/backup/restore_builder.h"
#include "rescue/etcd/inspect/compare_members.h"
#include "rescue/etcd/plan/plan.h"
#include "rescue/repair/report/boot_safety.h"
#include "rescue/repair/report/markdown.h"
#include "rescue/unlock/disk/volume.h"

namespace rescue::report {

// kReadOnlyTask opens the data directory, calls Request::look and closes it again: for everything
// that only reads (session/survivors.h). kRehearse is kApply up to the first byte that it would write:
// on a disk the plan is carried out, verified and taken back on a view.
enum class Command { kInspect, kPlan, kRehearse, kApply, kVerify, kUndo, kReadOnlyTask, kDiagnose };
inline std::string_view Name(Command command) {
  return WordFor(command,
                 {"inspect", "plan", "rehearse", "apply", "verify", "undo", "look", "diagnose"});
}
// It needs a plan, whether it carries it out or not.
inline bool NeedsPlan(Command command) {
  return command == Command::kPlan || command == Command::kRehearse || command == Command::kApply;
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
  std::vector<std::string> warnings;
};

// Filled as far as the pipeline came, also when it ended with an error.
struct Outcome {
  std::vector<StageTime> stages;
  std::optional<DiskFacts> disk;
  std::optional<node::NodeFacts> node;
  const node::NodeKind* kind = &node::NodeKinds().back();
  std::string server_version;  // of the etcd that the node starts; "" when that is not known
  std::string running;         // the etcd that runs on the data, or was ended for the apply; or ""
  bool starts_itself = false;  // what starts it here tries again and again, as kubelet does
  bool new_machine = false;    // nothing that would start etcd is there yet
  Steps full_disk;             // free space for etcd; empty if there is enough
  Steps api_server;            // end kube-apiserver's back-off; empty without one
  std::optional<bool> leads;   // whether an etcd was started again since, and leads
  // Between the two no etcd ran here; seconds since 1970, 0: not known.
  std::int64_t ended_at = 0;
  std::int64_t started_at = 0;
  std::string journal_path;
  std::string log_path;                        // empty: in the data directory
  std::vector<std::string> other_directories;  // beside this one, of other clusters
  std::vector<edit::JournalInfo> journals;     // that are there at the end
  std::optional<etcd::Findings> findings;      // as found
  std::optional<causes::Diagnosis> diagnosis;  // of kDiagnose, and where it was asked for
  std::optional<etcd::Findings> restored;      // what comes from a backup, as far as it was read
  std::optional<etcd::Copy> summary;           // of kInspect, and with a diagnosis
  std::optional<etcd::Advice> advice;  // when it was asked for, or the plan could not be made
  std::optional<etcd::Plan> plan;
  causes::ApplyPermit members;                // what is unknown about the other members
  std::vector<std::string> lasting_warnings;  // those that still need attention after an apply
  // Of a plan that examines a backup: why apply would refuse to restore it now.
  std::optional<Error> apply_refusal;
  etcd::PlanOptions options;         // those of the plan: said again, they lead to it
  std::optional<KeptReport> former;  // of the rescue before, when there is nothing to do any more
  // Whom rescues before this one have removed, and who were to come back.
  std::vector<raftlog::Member> missing_before;
  std::optional<etcd::BootVerdict> verdict;  // of the rehearsal, then of the verification
  std::optional<edit::ApplyOutcome> applied;
  std::optional<edit::UndoOutcome> undone;
  // Of a restore from a backup: what it goes back to, and which options the plan has beside those
  // that were given, because they are recommended.
  std::optional<backup::Moment> backup;
  std::string added;
  const node::NodeKind* origin = nullptr;  // the kind of node that it comes from; null: not known
  std::optional<backup::Built> built;
  std::optional<disk::CloseReport> closed;  // the disk
  // This member and the others of its cluster on the same node. It may be empty if there are none.
  node::LocalCluster local_cluster;
  // Of the disk's other etcds that were worked on in the same run; `disk` and `closed` are the
  // same.
  std::vector<Outcome> others;

  // There is a plan, and nobody would write anything for it.
  bool nothing_to_do() const {
    return plan && plan->nothing_to_do() && std::ranges::all_of(others, &Outcome::nothing_to_do);
  }
  // What etcd starts on after the plan, with its alarms and its version; null: not known.
  const etcd::Findings* result() const {
    return restored ? &*restored : findings && !backup ? &*findings : nullptr;
  }
};

}  // namespace rescue::report
