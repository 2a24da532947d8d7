// Prepares a disk for a plan and for the node's boot (report/disk_preparation.h): it makes room,
// overwrites corrupt sectors, and accounts for the end of a larger copy, which opening the volume
// initializes. All of that is tried on the copy-on-write overlay, shown with the plan, and repeated
// on the disk before the plan is carried out. Private to this library.
#pragma once

#include "rescue/repair/disks/corrupt_sectors.h"
#include "rescue/repair/disks/free_space.h"
#include "rescue/repair/pipeline/request.h"

namespace rescue::session {

class DiskPreparer {
 public:
  // The request must outlive this object.
  explicit DiskPreparer(const Request& request);

  // ---- in the order of a run ----

  // Each time that a data directory of the volume was opened. On the disk itself, this writes.
  Status Attach(disk::Volume& volume, datadir::Target& target, disk::Access access);
  // As Place::MakeRoom.
  Result<bool> MakeRoom(disk::Volume& volume, const datadir::Target& target,
                        const RoomWanted& wanted);
  // Checks that the plan fits, and readies a scratch view for its rehearsal.
  Status Review(const datadir::Target& target, report::Rehearsed& rehearsed);
  // Error: kRefused "plan-stale" if the operator has confirmed another preparation.
  Status CheckConfirmed() const;

  // ---- its state ----

  report::DiskPreparation facts() const;
  // Why etcd would not start on this volume, and what to do; "" if there is enough space.
  std::string DescribeShortage(const datadir::Target& target) const;
  // Gives an error that a full disk or a corrupt sector has caused the way past it.
  Error Explain(const datadir::Target& target, Error error) const;

 private:
  bool ReadsZeros() const;
  bool OverwritesSectors() const;

  const Request& request_;
  disk::Access access_ = disk::Access::kView;
  CorruptSectors sectors_;
  FreeSpace space_;
  std::uint64_t initialized_bytes_ = 0;
  std::set<std::string> prepared_;  // the data directories that were prepared on the disk itself
};

}  // namespace rescue::session
