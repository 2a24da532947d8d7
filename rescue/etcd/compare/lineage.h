// How a member relates to a witness: a directory beside it, a backup, a member that a repair has
// removed, or an endpoint that the operator has named. Pure.
//
// The evidence is the contents of the two, and how the member's WAL began. The order and the size
// of backups are no evidence, because a backup job goes on after an accident.
#pragma once

#include "rescue/etcd/compare/verdict.h"

namespace rescue::etcd {

enum class Lineage {
  kUnknown,
  kContinues,    // the witness's history, or only lags behind its cluster
  kStartedOver,  // with an empty database
  kWentBack,     // to an earlier state of that history, as a disk that is rolled back does
  kRestored,     // on purpose, so the witness has the history that was abandoned
};

// What connects the witness with the member, apart from their keys.
enum class Tie {
  kUnknown,
  kNone,     // It has neither the member's address nor its ID.
  kAddress,  // It lists the member's address, but none of the member IDs of its cluster.
  kMember,   // It lists one of those IDs.
};

// A witness that is this much older than the member's last write was left behind on purpose.
inline constexpr std::chrono::days kLeftoverAge{30};

struct LineageVerdict {
  Lineage lineage = Lineage::kUnknown;
  bool has_witness_more = false;  // objects or users that the member lacks
  bool is_stranger = false;       // The witness belongs to another cluster.

  bool has_lost_data() const {
    return has_witness_more && (lineage == Lineage::kStartedOver || lineage == Lineage::kWentBack);
  }
  bool is_abandoned() const { return has_witness_more && lineage == Lineage::kRestored; }
  bool is_in_doubt() const {
    return has_witness_more && lineage == Lineage::kUnknown && !is_stranger;
  }
};

// `parting` is FindParting(member, witness).
LineageVerdict JudgeLineage(const Copy& member, const Copy& witness, const Parting& parting,
                            Tie tie = Tie::kUnknown);

// Returns a clause about the member, such as "cp-0 has lost data: it started over with an empty
// database". The witness must have more.
std::string Describe(const LineageVerdict& verdict, std::string_view member);

// Returns what only the second copy has: "FILE holds 40 objects: 40 Secrets in shop".
std::string DescribeWitness(const Parting& parting, std::string_view witness);

}  // namespace rescue::etcd
