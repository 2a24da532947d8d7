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

// What a caller knows about the copy that is given up, apart from the comparison.
struct LossEvidence {
  bool was_set_aside = false;  // by the kept member, which has thereby undone any restore in it

  // It is a member whose files were examined beside a serving cluster. The rest is about those.
  bool was_examined = false;
  bool lacks_database = false;       // or some of its records
  bool has_same_ids = false;         // Its IDs and its Raft position fit that cluster.
  bool has_read_own_writes = false;  // The records that it lacks are all from the common past.
  // What the cluster lacks of its WAL, if that reaches back to their common past.
  std::optional<KeyLoss> lost_in_wal = {};
  bool is_wal_ahead = false;  // It is proven that the cluster has never had one of those writes.
};

// Parting::first.keys has the names of the objects, after WithLossInWal.
struct LossVerdict {
  Certainty certainty = Certainty::kNone;
  std::uint64_t lost_objects = 0;   // that the kept copy lacks, or has in another state
  std::uint64_t maybe_deleted = 0;  // only named: the kept copy may have deleted them since
  bool undoes_restore = false;      // or what may be one
  bool is_ahead = false;            // The kept copy is an earlier state of this one.
  bool may_hide_loss = false;       // in the part of its database that cannot be read
  bool is_only_in_wal = false;      // The objects are those of LossEvidence::lost_in_wal.
};

// Judges giving up the first copy for the second.
LossVerdict JudgeLoss(const Parting& parting, const LossEvidence& evidence = {});

// Returns the comparison on which that verdict rests: with the WAL's keys, if they show more.
Parting WithLossInWal(Parting parting, const LossEvidence& evidence);

bool NeedsConsent(const LossVerdict& verdict);
// Whether the loss can be named, so that a plan may give the consent for a later command.
bool CanConsentInAdvance(const LossVerdict& verdict);

}  // namespace rescue::etcd
