// Compares the disk of a job or a JSON-RPC call with the other attached disks, which are only read.
// No operator sees a comparison there, so giving up another disk's writes needs consent.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/repair/disks/member_copy.h"
#include "rescue/repair/disks/secret_source.h"
#include "rescue/repair/pipeline/context.h"

namespace rescue::session {

// The copies on the attached disks. A disk has one for each of its etcd instances.
struct AttachedCopies {
  std::vector<MemberCopy> own;
  std::vector<MemberCopy> others;  // with those that could not be read
};

// Returns what is given up for each of the disk's own copies, if that is anything. With
// `backup`, a backup replaces them. Pure.
std::vector<GivenUp> FindLosses(const AttachedCopies& copies,
                                const std::optional<backup::Moment>& backup = {});

// Error: kRefused "better-copy", if one of them needs consent. Pure.
Status RefuseLosses(const std::vector<GivenUp>& losses);

// Adds the losses to the plan, unless it already states them. Pure.
void StateLosses(const std::vector<GivenUp>& losses, etcd::Plan& plan);

// Why a disk that could not be read has no writes of the cluster.
enum class Ignored { kNeverJoined, kOtherCluster, kNoMember };
// "/dev/sdc is ignored: its node never joined the cluster"
std::string Describe(Ignored reason, std::string_view path);

// Decides, for jobs and for the wizard, about the disk `other`, which failed to open with `error`.
// Returns nothing if it may have writes that `own` lacks. `secret` has just unlocked `own`, and was
// tried on `other`. If it is null, `cache` knows what earlier secrets have shown.
std::optional<Ignored> JudgeUnreadDisk(const disk::FoundDisk& own, const disk::FoundDisk& other,
                                       const Error& error, const secret::Secret* secret,
                                       disk::UnlockCache& cache);

// The comparison during one run. It does nothing without DiskRequest::compares_attached.
class AttachedDisks {
 public:
  explicit AttachedDisks(const Context& context);
  AttachedDisks(const AttachedDisks&) = delete;
  AttachedDisks& operator=(const AttachedDisks&) = delete;

  // How to unlock the run's own disk. The secret is read once for all disks.
  const DiskRequest& unlocking() const { return *request_.disk; }
  // Reads the disks one after the other, and then wipes their keys. `own` is unlocked, but not open.
  // Errors: those of RefuseLosses, unless a backup is restored.
  Status Compare(const disk::FoundDisk& own, std::vector<std::string>& warnings);
  // States the losses in the finished plan. A backup is judged only here, once its revision is known.
  Status Weigh(Planned& planned);
  void AddLossesTo(etcd::Plan& plan) const { StateLosses(losses_, plan); }

 private:
  void ReadOtherDisk(const disk::FoundDisk& own, const disk::FoundDisk& other,
                     const secret::Secret* own_secret, std::vector<std::string>& warnings);
  Status Judge(const std::optional<backup::Moment>& backup);

  const Context context_;
  Request request_;
  disk::UnlockCache keys_;  // if the interface keeps none
  SharedSecret secret_;
  AttachedCopies copies_;
  std::vector<GivenUp> losses_;
};

}  // namespace rescue::session
