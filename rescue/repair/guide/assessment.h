// What the examined disks mean together: which one to repair, whether a repair is needed at all,
// and which writes on the other disks it would give up. The ranking and all numbers come from
// etcd::Compare and causes::PlanCluster. Pure.
#pragma once

#include "rescue/repair/guide/examine.h"

namespace rescue::guide {

enum class Verdict {
  kRepair,           // the proposal of the chosen disk is the cure
  kStartMajority,    // the intact disks are a quorum, and only have to be started
  kNothingToDo,      // the chosen disk is a single-member cluster already
  kOtherCure,        // a repair is possible, but the diagnosis names another cure
  kNoRepair,         // the status of the chosen disk says why
  kNoData,           // the chosen disk has no etcd data
  kSeveralClusters,  // the operator has to say which one is meant
  kEachLoses,        // every choice loses writes, so the operator has to make it
  kInterrupted,      // the chosen disk is half written, and cannot be compared before an undo
};

// What the operator has decided, as positions in the list of examined disks.
struct Preference {
  std::optional<std::size_t> cluster;  // the cluster of this disk
  std::optional<std::size_t> kept;     // the writes of this disk, where each choice loses some
  std::optional<std::size_t> disk;     // this disk, even if another one is better
};

struct Assessment {
  Verdict verdict = Verdict::kNoRepair;
  std::size_t chosen = 0;
  std::vector<std::size_t> cluster;     // the disks that have data of the chosen disk's cluster
  std::vector<std::size_t> majority;    // the disks that are a quorum, if any
  etcd::Cost cost;                      // of starting them
  std::vector<std::string> diverged;    // the labels of the disks that cannot follow them
  std::vector<etcd::Choice> choices;    // with kEachLoses; `kept` is the position of a disk
  std::vector<raftlog::Member> unseen;  // the members that are on none of the disks
  std::size_t voters = 0;               // 0 if unknown
  etcd::Comparison comparison;          // of the disks in `cluster`, in that order
};

// `all` must not be empty.
Assessment Assess(const std::vector<Examined>& all, const Preference& preference);

// The other voters whose writes are not all known, because no disk with an intact WAL is theirs.
std::vector<raftlog::Member> UncomparedVoters(const std::vector<Examined>& all,
                                              const Assessment& assessment);

// Returns the writes that only the disk `other` has, if the disk `kept` is kept. Both are in
// Assessment::cluster.
const etcd::OwnPart& WritesOnlyOn(const Assessment& assessment, std::size_t other,
                                  std::size_t kept);

// Returns what the other disks have, and the chosen disk will not have afterwards.
// `unread` are the disks that could not be compared, and `restored` is a backup that replaces the
// data of the chosen disk.
etcd::Cost CostOnOtherDisks(const std::vector<Examined>& all, const Assessment& assessment,
                            std::vector<etcd::Copy> unread,
                            const std::optional<backup::Moment>& restored);
// Returns the data of the cluster's members, except for the chosen one.
std::vector<etcd::Copy> OtherCopies(const std::vector<Examined>& all, const Assessment& assessment);

}  // namespace rescue::guide
