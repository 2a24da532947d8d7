// Where a rescue happens: on a disk (disks/disk_place.cc), or in a data directory of a running node
// (live/local/directory_place.cc). A place handles the layers below the files, and whoever else uses
// them. The stages see only an open data directory.
#pragma once

#include "rescue/repair/datadir/full_disk.h"
#include "rescue/repair/pipeline/context.h"

namespace rescue::session {

struct RoomWanted {
  std::uint64_t for_plan = 0;  // bytes for its new files and its undo journal
  datadir::KeptFiles kept;
};

class Place {
 public:
  explicit Place(const Context& context) : context_(context) {}
  virtual ~Place() = default;
  Place(const Place&) = delete;
  Place& operator=(const Place&) = delete;

  // ---- in the order of a run ----

  virtual Status Find() { return {}; }
  // Opens the data so that nothing can change it.
  virtual Status OpenToRead() = 0;
  // Calls `read`. Beside a running etcd, that is repeated until it has seen consistent data.
  virtual Status Read(const std::function<Status(const Context& context)>& read) {
    return read(context_);
  }
  // Beside a running etcd, makes target() show the data as of one moment (datadir::PinData).
  Status PinRunningData();
  // Frees the space that a plan and etcd's start need, if the place can and may. Returns true if it
  // has deleted files, so that the plan has to be made again.
  virtual Result<bool> MakeRoom(const RoomWanted& /*wanted*/) { return false; }
  // Refuses a plan that the place cannot take, and gets ready for its rehearsal.
  virtual Status Review(Rehearsed& /*rehearsed*/) { return {}; }
  // Adds the writes that only other attached disks have to the plan's loss. Error: kRefused
  // "better-copy" unless that loss is accepted.
  virtual Status WeighOtherDisks(Planned& /*planned*/) { return {}; }
  // Adds the same loss to a plan that was made again.
  virtual void RestateLosses(etcd::Plan& /*plan*/) const {}
  // Called before a prompt, which may take any time: no etcd must have to wait for it.
  virtual void ReleaseLocks() {}
  // Takes the locks for a write. `plan` is null for an undo. Returns true if the data was reopened,
  // so that the plan has to be made again.
  virtual Result<bool> OpenToWrite(const etcd::Plan* plan) = 0;
  // Opens another data directory of the same disk instead of the one that is open.
  virtual Status SwitchTo(const Request& /*request*/) { return {}; }
  // Returns the check that edit::Apply runs after its last edit.
  virtual std::function<Status()> CheckAfterLastEdit() const;
  // Returns `done`, or the error of closing. No file of the place may be open any more.
  virtual Status Close(Status done, const etcd::Plan* plan, report::Closed& result) = 0;

  // ---- its state ----

  const datadir::Target& target() const { return target_; }
  virtual report::Opened facts() const = 0;
  // `plan` is null before there is one.
  virtual report::Site Describe(const etcd::Plan* plan) const;
  // Whether OpenToWrite changes something that is worth an apply, even without a plan's edits.
  virtual bool needs_preparation() const { return false; }
  // Whether writes go to an overlay in memory, so that a plan can be tried out.
  virtual bool is_scratch() const { return false; }
  virtual bool is_etcd_running() const { return false; }
  // Whether an etcd was started on the data since it was locked.
  virtual bool HasEtcdStarted() const { return false; }

 protected:
  virtual node::LocalCluster FindLocalCluster() const = 0;

  const Context context_;
  datadir::Target target_;
};

using PlaceMaker = Result<std::unique_ptr<Place>> (*)(const Context& context);

}  // namespace rescue::session
