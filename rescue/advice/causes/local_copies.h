// Weighs this member's data against the other copies that can be seen from its node. The rules are
// those of etcd::FindParting and preference.h.
#pragma once

#include "rescue/advice/causes/observations.h"
#include "rescue/etcd/compare/lineage.h"

namespace rescue::causes {

// A copy on this machine beside a running member.
struct Balance {
  etcd::Parting parting = {};  // The local copy is its first one.
  etcd::LineageVerdict lineage = {};
  Fact has_more = {};  // It must not be given up without a comparison.
  Fact has_fewer = {};
  std::string text = {};  // with the loss of each choice; empty if that is unknown

  bool has_forked() const { return parting.relation == etcd::Relation::kForked; }
};

// `own` is this member's data or one of its other copies.
Balance Weigh(etcd::Copy own, const MemberState& other);

// A copy that was set aside, and that should probably be this member's data.
struct BetterLocalCopy {
  const OtherCopy* copy = nullptr;
  std::uint64_t writes = 0;
  etcd::LineageVerdict lineage = {};
  std::string loss = {};  // of putting it back; empty if there is none
  std::string balance = {};
  std::string rival = {};  // the other choice; empty if there is nothing to choose
};

// How this member's data relates to another copy on its machine.
etcd::LineageVerdict JudgeBeside(const Observations& seen, const OtherCopy& other);

// Whether a restore has taken the place of this copy, which was set aside.
bool IsReplacedByRestore(const Observations& seen, const OtherCopy& other);

// Whether this member's data is missing or beyond repair.
bool LacksUsableData(const Observations& seen);

// `home` is a member of the working cluster that this one would join, or null.
std::optional<BetterLocalCopy> FindBetterCopy(const Observations& seen, bool is_rejoin_unfinished,
                                              const MemberState* home);

// Returns the intact copy whose database this member's WAL continues, if its own is corrupt.
const OtherCopy* FindBaseCopy(const Observations& seen);

// Returns this member's data, labelled "the current data".
etcd::Copy OwnCopy(const Observations& seen);
// Returns what is known about the data of a running member. It must have a revision.
etcd::Copy CopyOf(const MemberState& member);

}  // namespace rescue::causes
