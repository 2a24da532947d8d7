// The command `check`: the diagnosis of a member, and what would hinder its rescue later.
#pragma once

#include "rescue/live/check/readiness_report.h"
#include "rescue/repair/session/run.h"

namespace rescue::check {

struct CheckOptions {
  session::BackupOptions backup = {};  // not checked if it names no backup
  // The disk's secret must open it, or the TPM must have its key. The disk stays closed.
  std::optional<session::DiskRequest> disk = {};
  bool probe = true;
  // Lowers the priority of the calling thread. It is called before the long reads, but not for the
  // probe, which would then time out on a busy node.
  std::function<void()> step_back = {};
};

// Checks the data directory of `request`, read-only. It fails only if that directory cannot be
// opened and is not one that the node's etcd needs. Every other problem is a concern.
Result<Readiness> CheckReadiness(const session::Request& request, const CheckOptions& options);

// Checks only that the secret unlocks the disk, for a machine that has no etcd.
Readiness CheckSecretOnly(const session::DiskRequest& disk);

}  // namespace rescue::check
