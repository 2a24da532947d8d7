// The work behind the screens, one task at a time: each is one run of session's pipeline, on a
// thread of its own. Between two tasks nothing is open.
//
//   wizard ── Start(task) ──> worker thread ── session::Run ──┐
//          <── Take(): progress, stages, what came of it ─────┘   fd() says when
#pragma once

#include <stop_token>

#include "rescue/base/base.h"
#include "rescue/session/disk/auxiliary_disk.h"
#include "rescue/session/disk/secret_source.h"
#include "rescue/session/open_file.h"
#include "rescue/session/pipeline.h"
#include "rescue/session/survivors.h"
#include "rescue/session/worker.h"

namespace rescue::tui {

using session::SecretFrom;

// One data directory, or one disk.
struct Place {
  std::string data_directory;  // empty for a disk
  std::string disk;            // path
  std::string luks_uuid;
  std::string Name() const { return data_directory.empty() ? disk : data_directory; }
  bool is_disk() const { return data_directory.empty(); }
  // To be typed when the wizard has ended.
  std::string CommandFor(std::string_view verb) const {
    return fmt::format("etcd-rescue {} {}{}", verb, is_disk() ? "--disk " : "", ShellWord(Name()));
  }
};

// Which disks are there, and is a secret sealed to the TPM?
struct FindTask {
  std::vector<std::string> disks;  // these only, when there are any
  bool tpm = false;                // the machine has one
  std::string after;               // a file that is to be there first; none when empty
};
// One run of the pipeline; a comparison where there are several places.
struct RunTask {
  session::Command command = session::Command::kPlan;
  std::vector<Place> places;
  session::ChangeRequest change;
  std::optional<SecretFrom> secret;  // nothing: what opened the disks before opens them again
  bool diagnose = false;
};
// The report as PATH.txt and PATH.json, on this machine or on another disk.
struct SaveTask {
  std::string path;
  std::optional<disk::FoundDisk> disk;
  std::string text;
  std::string json;
};
using Task = std::variant<FindTask, RunTask, SaveTask>;

// ---- what comes back ----

using session::Progressed;
using session::StageBegan;
using session::StageEnded;
// The task is over. Which fields are filled depends on it.
struct Finished {
  Status status;
  std::optional<session::PinTries> pin_tries;  // a PIN is wanted
  std::vector<disk::FoundDisk> disks;
  std::optional<Result<std::string>> sealed;  // where, when the TPM was looked at
  session::Outcome outcome;
  std::optional<etcd::Comparison> comparison;
};
using Report = std::variant<StageBegan, StageEnded, Progressed, Finished>;

class Engine {
 public:
  // An empty journal directory: beside the data directory.
  explicit Engine(std::string journal_directory = {})
      : journal_directory_(std::move(journal_directory)) {}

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
  Status Do(const RunTask& task, session::Observer& observer);
  Status Do(const SaveTask& task, session::Observer& observer);

  std::string journal_directory_;
  std::stop_source shutdown_;
  // These two are the worker's while its task runs.
  disk::UnlockCache unlocked_;
  Finished finished_;
  session::Worker worker_;  // last: it ends first
};

}  // namespace rescue::tui
