// Reads deltas one after the other, as a restore applies them, and proves that each goes on from
// what was there before: `plan` and `apply` ask the same, so the one promises what the other does.
//
//   new        a revision that was not reached yet
//   repeated   the base, or another delta, has it already: the same write, or it is refused. Two
//              snapshotters in one store overlap all the time
//   its key    has the create revision and the version that follow from the writes before. Names
//              can fit where pasts do not: after etcd was restored to an older state,
//              etcd-backup-restore waits until it is back at the last revision of the store, and
//              goes on from there (pkg/snapshot/snapshotter, CollectEventsSincePrevSnapshot)
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"
#include "rescue/etcd/backup/events.h"

namespace rescue::backup {

struct Followed {
  std::uint64_t base_revision = 0;
  std::uint64_t revision = 0;  // that was reached
  std::uint64_t events = 0;    // all of them
  std::uint64_t repeated = 0;  // those that were there already
  // Deltas have no leases. These are the ones that the base lacks, and the keys that end with one.
  std::set<std::uint64_t> unknown_leases;
  std::set<std::string, std::less<>> detached_keys;
};

// For a result that has detached keys.
std::string DescribeDetachedKeys(const Followed& followed);

struct FollowOptions {
  std::optional<std::uint64_t> last = {};  // what comes later is read, and not applied
  // etcd panics if a put keeps a lease that does not exist, so a key is normally detached from it.
  bool keeps_unknown_leases = false;
  // New changes, in the order of revisions.
  std::function<Status(const Event&)> apply = {};
  // How many stored bytes of this delta were read.
  std::function<void(const StoreObject& delta, std::uint64_t read)> progress = {};
};

// `base` is a plain backend; what is appended to it meanwhile is not looked at. Errors
// (kDataDamaged): those of ForEachEvent; "backup-gap" a hole between two deltas; "delta-disagrees" a
// revision that was there otherwise; "delta-other-past" a change of something that was not there.
// kUsage "revision-in-full" when the base holds more than the wanted revision. `reading` is the
// object that an error is about.
Result<Followed> FollowDeltas(const FileView& files, const ReadableFile& base,
                              const std::vector<StoreObject>& deltas, const FollowOptions& options,
                              StoreObject& reading);

}  // namespace rescue::backup
