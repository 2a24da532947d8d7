// What the examined disks mean together: which one to repair, whether a repair is needed at all,
// and which writes on the other disks it would give up. Pure.
#pragma once

#include "tui/examine.h"

namespace rescue::tui {

enum class Verdict {
  kRepair,           // the proposal of the chosen disk is the cure
  kStartMajority,    // the intact disks are a quorum, and only have to be started
  kNothingToDo,      // the chosen disk is a single-member cluster already
  kOtherCure,        // a repair is possible, but the diagnosis names another cure
  kNoRepair,         // the status of the chosen disk says why
  kNoData,           // the chosen disk has no etcd data
  kSeveralClusters,  // the operator has to say which one is meant
};

// What the operator has decided, as positions in the list of examined disks.
struct Preference {
  std::optional<std::size_t> cluster;  // the cluster of this disk
  std::optional<std::size_t> disk;     // this disk, even if another one is better
};

struct Assessment {
  Verdict verdict = Verdict::kNoRepair;
  std::size_t chosen = 0;
  std::vector<std::size_t> cluster;     // the disks that have data of the chosen disk's cluster
  std::vector<std::size_t> majority;    // with kStartMajority, the disks to start
  std::vector<std::string> lost;        // by starting them
  std::vector<raftlog::Member> unseen;  // the members that are on none of the disks
  std::size_t voters = 0;               // 0 if unknown
};

// `all` must not be empty.
Assessment Assess(const std::vector<Examined>& all, const Preference& preference);

// Returns by how many WAL entries `other` is ahead of `chosen`; negative if it is behind.
std::int64_t LeadOf(const Examined& other, const Examined& chosen);

// Returns one line for each other disk with writes that the chosen disk may not have afterwards.
std::vector<std::string> LossesOnOtherDisks(const std::vector<Examined>& all,
                                            const Assessment& assessment, bool restores_backup);

}  // namespace rescue::tui
