// What is asked of the pipeline, the same value for every interface. What people and programs can
// say of it is a row each in options.cc; the rest is what an interface adds.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/etcd/backup/unpacked_files.h"
#include "rescue/etcd/compare/compare_members.h"
#include "rescue/etcd/plan/plan.h"
#include "rescue/repair/datadir/data_dir.h"
#include "rescue/repair/pipeline/source.h"
#include "rescue/repair/report/outcome.h"
#include "rescue/unlock/disk/header.h"
#include "rescue/unlock/disk/unlock_cache.h"
#include "rescue/unlock/secret/supply.h"

namespace rescue::session {

class LiveNode;

using report::Command;

// What a plan is to lead to, and how far it is carried out.
struct ChangeRequest {
  etcd::PlanOptions options = {};
  Source source = {};
  // Compare all strategies; and plan the recommended one instead of options.strategy.
  bool advise = false;
  bool recommend = false;
  // Refuse a backup of another past than the member's.
  bool same_past = false;
  // The plan that the operator confirmed; kApply refuses ("plan-stale") to do any other. Empty:
  // whatever the options lead to. Of several etcds on a disk: "PLAN+PLAN".
  std::string confirmed_plan = {};
  // When an etcd without a leader runs on the data directory: refuse, instead of planning beside it
  // and ending it for an apply (live/local/local_etcd.h), which only strategy force-new-cluster does.
  bool leave_running = false;
  // The interface shows the plan's DiskPreparation and asks for consent itself, so no option has to
  // give it. kApply then needs the preparation's fingerprint.
  bool shows_preparation = false;
  std::string confirmed_preparation = {};
  bool keep_report = true;  // beside the journal, after an apply

  bool operator==(const ChangeRequest&) const = default;
};

// How a state disk is found and opened.
struct DiskRequest {
  std::string name;               // as disk::ExamineDisk takes it; "" finds the only one
  std::vector<std::string> more;  // on which it may lie, too: the others of its group
  std::chrono::seconds wait{0};   // for one that is not there yet
  // The one that may be changed, by the UUID of its LUKS header or (unencrypted) file system; any
  // other is refused. Empty: whatever was found.
  std::string consent_uuid;
  // Of further etcds in its volume, which are worked on in the same run.
  std::vector<std::string> other_directories;
  // Open a data directory without member/, as a restore from a backup always does. If the directory
  // itself is gone, it is created on the copy-on-write overlay.
  bool may_be_emptied = false;
  // Of kReadOnlyTask: sectors that fail their integrity check read as zeros (corrupt_sectors.h).
  bool reads_corrupt_sectors = false;
  // Of kReadOnlyTask: the disk is opened as the source of Request::change, which writes elsewhere.
  bool is_source = false;
  disk::HeaderPolicy policy;
  // Where its secret comes from, of which an interface makes `secret`: that is asked only when the
  // disk is to be unlocked.
  std::string secret_from;      // as --secret takes it; empty: nobody has said it
  std::string key_file;         // instead: its whole content, as cryptsetup takes it
  std::string passphrase_file;  // instead: its first line
  secret::SecretSources sources;
  std::function<Result<secret::Secret>()> secret;
  // False: a person would be asked for it, which is no use when a TPM has the key.
  bool secret_was_named = true;
  // Open it with its own tokens (systemd-tpm2) and this machine's TPM; a passphrase from `secret`,
  // when there is one, is the PIN.
  bool use_token = false;
  // Where volume keys are kept between runs of one interface; not used when null. A disk whose key
  // is in it is opened without asking for the secret.
  disk::UnlockCache* unlocked = nullptr;
  // Also read the other attached disks, and refuse a plan that gives up their writes unless the loss
  // is accepted (attached_disks.h). If it is not set, that is done only in the rescue image, because
  // elsewhere a disk that was not named may belong to the machine itself.
  std::optional<bool> compares_attached;

  std::vector<std::string> selectors() const {
    std::vector<std::string> all = more;
    all.insert(all.begin(), name);
    return all;
  }
};

// The newest findings for each data directory. Runs that share this read the data only once, as long
// as it does not change. They must not overlap in time.
using KeptFindings = std::map<std::string, std::shared_ptr<const etcd::Findings>>;

struct Request {
  Command command = Command::kInspect;
  const LiveNode* live = nullptr;  // needed for a data directory of this machine (live_node.h)
  // On this machine, or with a disk a path in its volume; empty: the one that its node uses.
  std::string data_directory;
  // etcd's --wal-dir, a path as above; empty: where member/wal or the node's manifest says.
  std::string log_directory;
  std::string journal_directory;  // on this machine; empty: beside the data directory
  std::optional<DiskRequest> disk;
  std::string disk_words;  // the arguments that name the disk, for printed commands; may be empty
  bool quick = false;      // do not look at every page of the backend
  // The result will be compared with other copies, so read the keys of the member or the backup.
  bool reads_keys = false;
  std::shared_ptr<KeptFindings> kept_findings;    // may be null
  std::shared_ptr<backup::UnpackCache> unpacked;  // shared by the runs of one command; may be null

  bool is_unattended = false;  // No operator answers the plan's question, as with --yes.
  bool before_undo = false;    // of kInspect: somebody wants to know what kUndo would take back
  // Of kInspect, kPlan and a refused kApply: fill in Outcome::diagnosis.
  bool diagnose = false;
  datadir::ClusterAccess access;  // of kDiagnose
  // Of kInspect: hash the key space there, to compare it with that of other machines.
  std::optional<etcd::CommonRevision> hash_at;
  // Of kPlan and kApply.
  ChangeRequest change;
  // Of kReadOnlyTask: what is to be done while the data directory is open, on the view of a disk;
  // it must not write. Gives one line for the stage.
  std::function<Result<std::string>(const datadir::Target&)> look;
  // Of kPlan: also reads from the data directory or its volume, which saves opening it again.
  std::function<void(const datadir::Target&)> when_open;

  // Of kApply and kUndo: shows somebody what would be done, and waits for their word; an error ends
  // the run. Meanwhile a disk stays open on its view, and a data directory is left to its etcd. Not
  // asked when empty.
  std::function<Status()> confirm;
  // Asked between stages, as long as nothing is written; true ends the run with kRefused
  // "cancelled". Called by the thread that runs the pipeline. Not asked when empty.
  std::function<bool()> cancelled;
  // Asked once, right before something is opened or changed that cannot be left half-way; false: it
  // was cancelled. After true no cancel may be accepted. Not asked when empty.
  std::function<bool()> begin_writing;
};

}  // namespace rescue::session
