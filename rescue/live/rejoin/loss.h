// What is lost by replacing this member's data with the cluster's. Everything here is pure.
#pragma once

#include "rescue/etcd/compare/loss_text.h"

namespace rescue::rejoin {

struct Loss {
  etcd::Parting parting = {};  // The member is its first copy, and the cluster the second.
  etcd::LossEvidence evidence = {};
  std::uint64_t compared = 0;  // keys; 0 too if equal hashes made that unnecessary
  std::string gap = {};        // why some local writes were not compared; may be empty
  bool is_corrupt = false;
  bool is_beyond_repair = false;  // worked out only if it may be the better copy

  etcd::LossVerdict verdict() const { return etcd::JudgeLoss(parting, evidence); }
  bool needs_consent() const { return etcd::NeedsConsent(verdict()); }
  // What only the member has, according to its keys or its WAL.
  etcd::OwnPart own() const { return etcd::WithLossInWal(parting, evidence).first; }
  // Empty if the keys were not compared.
  etcd::KeyLoss keys() const { return own().keys.value_or(etcd::KeyLoss()); }
  // The keys that are missing, changed or revived, newest first.
  std::vector<std::string> lost_keys() const;
  // Keys that are corrupt here, or that the cluster has probably deleted or replaced.
  std::uint64_t unproven() const;

  // The cluster has traces of a restore, and this member has not gone on without it.
  bool follows_restore() const;
  bool is_better_copy() const;
  // Whether the cluster has all of it, with its heartbeats and the objects that were deleted since.
  bool is_redundant() const;
};

// `has_same_ids` (plan.h) proves nothing, but without it, data that cannot be read needs consent.
Loss WeighLoss(const etcd::Copy& member, const etcd::Copy& cluster, bool has_same_ids);

// Returns whether a consent to `stated` does not cover `found`. With `accepts_further_writes`, only
// a member that now has objects, while the cluster has none of its own, needs a new consent.
bool ExceedsConsent(const Loss& found, const Loss& stated, bool accepts_further_writes);

// What follows "loses" if the cluster is kept, and if this member is.
std::string DescribeLoss(const Loss& loss);
std::string DescribeOtherChoice(const Loss& loss);

// Returns the error "would-lose-writes" (kRefused). For the better copy, its step is `diagnose`,
// the command that leads to keeping this data.
Error RefuseLoss(const Loss& loss, Steps to_keep);

}  // namespace rescue::rejoin
