// The work behind the screens, one task at a time: each is one run of session's pipeline, on a
// thread of its own. Between two tasks nothing is open.
//
//   wizard ── Start(task) ──> worker thread ── session::Run ──┐
//          <── Take(): progress, stages, what came of it ─────┘   fd() says when
#pragma once

#include <stop_token>

#include "rescue/common/base/base.h"
#include "rescue/repair/backups/open_file.h"
#include "rescue/repair/disks/auxiliary_disk.h"
#include "rescue/repair/disks/secret_source.h"
#include "rescue/repair/guide/disk_access.h"
#include "rescue/repair/session/run.h"
#include "rescue/repair/session/worker.h"

namespace rescue::tui {

using guide::Examined;
using guide::FoundBackup;
using guide::Place;
using session::SecretFrom;

// Returns the names of the kernel's disks and partitions, without those that we set up ourselves.
std::set<std::string> ListBlockDevices();

// Which disks and backups are there, and is a secret sealed to the TPM?
struct FindTask {
  std::vector<std::string> disks;  // these only, when there are any
  bool tpm = false;                // the machine has one
  std::string after;               // a file that is to be there first; none when empty
};
// Without a secret, these two use the keys that have unlocked the disks before.
struct ExamineTask {
  std::vector<Place> places;
  std::optional<SecretFrom> secret;
  bool replaces_keys = false;  // the earlier keys are forgotten first
  std::vector<FoundBackup> backups = {};
};
// One run of the pipeline.
struct RunTask {
  session::Command command = session::Command::kPlan;
  Place place;
  session::ChangeRequest change;
  std::optional<SecretFrom> secret;
  std::optional<Place> base = {};  // as in Proposal
};
// Stores the secret in the TPM, in place of the one that is there.
struct SealTask {
  SecretFrom secret;
  SecretBytes pin;           // may be empty with Secure Boot
  std::vector<Place> disks;  // if there are any, the secret must unlock one of them
};
// The report as PATH.txt and PATH.json, on this machine or on another disk.
struct SaveTask {
  std::string path;
  std::optional<disk::FoundDisk> disk;
  std::string text;
  std::string json;
};
using Task = std::variant<FindTask, ExamineTask, RunTask, SealTask, SaveTask>;

// ---- what comes back ----

using session::Progressed;
using session::StageBegan;
using session::StageEnded;
// The task is over. Which fields are filled depends on it.
struct Finished {
  Status status;
  std::optional<session::PinTries> pin_tries;  // a PIN is wanted
  std::vector<disk::FoundDisk> disks;
  std::set<std::string> devices;  // when the scan began
  std::vector<FoundBackup> backups;
  std::optional<Result<std::string>> sealed;  // where, when the TPM was looked at
  session::Outcome outcome;
  std::vector<Examined> examined;
  bool has_unsealed = false;  // the TPM has released its secret, which it does once per boot
};
using Report = std::variant<StageBegan, StageEnded, Progressed, Finished>;

class Engine {
 public:
  // Both are as in session::Request.
  explicit Engine(const session::LiveNode* live, std::string journal_directory = {})
      : live_(live), journal_directory_(std::move(journal_directory)) {}

  // Only when the last task has finished.
  void Start(Task task);
  // Readable when Take() has something.
  int fd() const { return worker_.fd(); }
  // In the order in which it happened; of several Progressed in a row only the last.
  std::vector<Report> Take();
  // Wipes what opened the disks.
  void Forget();
  // The same, when the wizard exits. A scan that waits for the end of the boot gives up: a machine
  // that is powering off never finishes booting.
  void Shutdown();

 private:
  Status Do(const FindTask& task, session::Observer& observer);
  Status Do(ExamineTask& task, session::Observer& observer);
  Status Do(RunTask& task, session::Observer& observer);
  Status Do(const SealTask& task, session::Observer& observer);
  Status Do(const SaveTask& task, session::Observer& observer);
  guide::DiskAccess AccessWith(std::optional<SecretFrom> secret, const std::vector<Place>& places);
  Result<secret::Secret> Read(const SecretFrom& from);

  const session::LiveNode* live_;
  std::string journal_directory_;
  std::stop_source shutdown_;
  // These are the worker's while its task runs.
  disk::UnlockCache unlocked_;
  std::shared_ptr<session::KeptFindings> findings_ = std::make_shared<session::KeptFindings>();
  std::optional<secret::Secret> unsealed_;
  Finished finished_;
  bool has_several_places_ = false;  // A backup is then compared with all of them.
  session::Worker worker_;           // last: it ends first
};

}  // namespace rescue::tui
