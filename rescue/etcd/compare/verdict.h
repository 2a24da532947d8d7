// What is lost by giving up one copy of etcd's data for another, and whether that needs consent.
// Every command and interface takes both answers from here. Pure.
#pragma once

#include "rescue/etcd/compare/parting.h"

namespace rescue::etcd {

// Whether objects are lost. Heartbeats and events are no objects.
enum class Certainty {
  kNone,      // It is proven that the kept copy has had every one of them.
  kPossible,  // The copy seems to be an earlier state of the kept one, but that is not proven.
  kProven,    // The copy has objects or users of its own.
  kUnknown,   // The copy may have left the kept history, and the comparison cannot tell.
};

// Parting::first.keys has the names of the objects.
struct LossVerdict {
  Certainty certainty = Certainty::kNone;
  std::uint64_t lost_objects = 0;   // that the kept copy lacks, or has in another state
  std::uint64_t maybe_deleted = 0;  // only named: the kept copy may have deleted them since
  bool undoes_restore = false;      // or what may be one
  bool is_ahead = false;            // The kept copy is an earlier state of this one.
};

// Judges giving up the first copy for the second.
LossVerdict JudgeLoss(const Parting& parting);

bool NeedsConsent(const LossVerdict& verdict);

}  // namespace rescue::etcd
