// Is a data directory fit to start etcd on? If not, it is restored from a backup, when that was
// agreed to. The verdicts are those of etcdbrctl's `initialize`, one to one, so that scripts around
// it can take ours.
//
// Source: etcd-backup-restore v0.44, pkg/initializer/validator (types.go, datavalidator.go). Where
// etcdbrctl starts an embedded etcd to find out what the log adds to the revision, the log is read.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/repair/report/initialized.h"
#include "rescue/repair/session/open_backups.h"
#include "rescue/repair/session/pipeline.h"

namespace rescue::unattended {

using report::DirectoryState;
using report::DirectoryVerdict;
using report::Initialized;
using session::Observer;
using session::Outcome;
using session::Request;

enum class Validation {
  kSanity,  // structure, the backend's newest revision, revision against the backup
  kFull,    // and log, .snap files and every page of the backend
};

struct InitializeRequest {
  Validation validation = Validation::kSanity;
  std::string owner;         // what safe_guard must say; empty: not asked
  bool may_restore = false;  // otherwise it is only said what would be done
};

// The first of etcdbrctl's questions that is answered with no, in its order. `backup_revision` is
// the last one that the backups reach. What cannot be read is an error, never an answer.
Result<DirectoryVerdict> JudgeDirectory(const FileView& files, Validation validation,
                                        std::uint64_t backup_revision, Observer& observer);

// `request` names the place (data directory or disk, secret) and the backups
// (Request::change.backup.from; empty: none, and no comparison; with a limit, no further than that).
//
// Validates, and then does what the verdict asks for: nothing; a refusal; or the restore that
// kApply does for `request` (options, backup, journal), with its plan, journal, verification and
// undo. What was found is in `done` also when it ends with an error: kDataDamaged
// "initialize-restore" (it has to be restored, but there is no backup or it was not agreed to),
// kRefused "wrong-volume", "in-use", "initialize-unknown"; kUsage "backup-on-volume"; those of
// Run.
Status Initialize(const Request& request, const InitializeRequest& wanted, Observer& observer,
                  Initialized& done);

}  // namespace rescue::unattended
