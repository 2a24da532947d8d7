// Opens the places of one task with one secret, for the wizard and for JSON-RPC.
#pragma once

#include "rescue/repair/disks/secret_source.h"
#include "rescue/repair/guide/examine.h"

namespace rescue::guide {

// Makes candidates of the disks whose etcd data is gone, if no disk has any.
void AdmitEmptiedDisks(std::vector<disk::FoundDisk>& disks);

class DiskAccess {
 public:
  // `common` has what every run shares, including the secret and the cache of keys in its `disk`.
  // `disks` is as in SharedSecret.
  explicit DiskAccess(session::Request common, std::vector<std::string> disks = {})
      : common_(std::move(common)),
        secret_(std::exchange(common_.disk->secret, nullptr), std::move(disks)) {}
  DiskAccess(const DiskAccess&) = delete;
  DiskAccess& operator=(const DiskAccess&) = delete;

  Result<secret::Secret> ReadSecret();
  // The request is valid as long as this object.
  session::Request MakeRequest(const Place& place);
  std::vector<Examined> Examine(const std::vector<Place>& places,
                                const std::vector<FoundBackup>& backups,
                                session::Observer& observer);
  // Runs a request of MakeRequest with this change. `base` is as in Proposal.
  Status Run(session::Request request, const session::ChangeRequest& change,
             const std::optional<Place>& base, session::Observer& observer,
             session::Outcome& outcome);

 private:
  session::Request common_;
  session::SharedSecret secret_;
  std::set<std::string> tried_;  // the disks that needed the secret, because no key was cached
};

}  // namespace rescue::guide
