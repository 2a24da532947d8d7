// Makes a data directory fit for etcd to start on. The verdict is that of `diagnose`, under the names
// of etcdbrctl's `initialize`, and every change is a run of `apply`.
//
// Source of the names: etcd-backup-restore v0.44, pkg/initializer/validator/types.go.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/repair/backups/open_backups.h"
#include "rescue/repair/report/initialized.h"
#include "rescue/repair/session/run.h"

namespace rescue::unattended {

using report::DirectoryState;
using report::DirectoryVerdict;
using report::Initialized;
using session::Observer;
using session::Outcome;
using session::Request;

enum class Validation {
  kSanity,  // as `diagnose --quick`
  kFull,    // as `diagnose`, which also checks every page of the database
};

struct InitializeRequest {
  Validation validation = Validation::kSanity;
  std::string owner;       // what safe_guard must contain; empty: it is not checked
  bool may_write = false;  // otherwise the change is only planned
  // The other members in --initial-cluster, if that was given.
  std::optional<std::vector<raftlog::Member>> configured_others;
  // The store is a directory that etcdbrctl has not created yet, so it counts as empty.
  bool lacks_local_store = false;
};

// `request` names the data directory or disk, and the backups, if there are any.
//
// `done` has what was found, also after an error. Errors: kDataDamaged "initialize-restore" (a change
// is needed, but there is no backup or no consent); kRefused "wrong-volume", "in-use",
// "initialize-unknown", "initialize-not-alone"; kUsage "backup-on-volume"; and those of session::Run.
Status Initialize(const Request& request, const InitializeRequest& wanted, Observer& observer,
                  Initialized& done);

}  // namespace rescue::unattended
