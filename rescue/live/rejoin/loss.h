// What is lost by replacing this member's data with the cluster's. Everything here is pure.
#pragma once

#include "rescue/etcd/inspect/compare_members.h"
#include "rescue/live/rejoin/lost_writes.h"

namespace rescue::rejoin {

struct Loss {
  LostWrites keys = {};
  // The writes that each side has since they parted.
  etcd::WriteCount only_member = {};
  etcd::WriteCount only_cluster = {};
  // The member has more writes than the cluster.
  bool is_ahead = false;
  bool is_beyond_repair = false;  // worked out only if the member is ahead

  bool is_better_copy() const { return is_ahead && !is_beyond_repair; }
  bool needs_consent() const { return keys.any() || is_ahead; }
  // Returns whether the member's data is of no further use.
  bool is_proven_none() const { return keys.cluster_has_everything() && !is_ahead; }
};

// Places both copies with etcd::Compare. A running cluster cannot be sampled, so the comparison of
// the keys is the evidence for where they parted.
Loss WeighLoss(etcd::Copy member, etcd::Copy cluster, LostWrites keys);

// Returns whether a consent to `stated` does not cover `found`. With `accepts_further_writes`, only
// a member that has got ahead of the cluster needs a new consent.
bool ExceedsConsent(const Loss& found, const Loss& stated, bool accepts_further_writes);

// Both return a sentence for a loss that needs consent.
std::string DescribeLoss(const Loss& loss);
std::string DescribeBothSides(const Loss& loss);

// "1 key" or "2 keys".
std::string CountOfKeys(std::uint64_t count);

// Returns the error "would-lose-writes" (kRefused). For the better copy, its step is `diagnose`,
// the command that leads to keeping this data.
Error RefuseLoss(const Loss& loss, const std::string& diagnose);

}  // namespace rescue::rejoin
