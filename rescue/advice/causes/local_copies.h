// Weighs this member's data against the other copies that can be seen from its node. The rule is
// etcd::Compare. Private to this library.
#pragma once

#include "rescue/advice/causes/observations.h"

namespace rescue::causes {

// This member's writes beside those of another copy.
struct Balance {
  Fact has_more = {};
  Fact has_fewer = {};
  std::string text = {};  // with both numbers; empty if they are unknown
};

// `own` is this member's data or one of its other copies, and `other` a running member.
Balance Weigh(etcd::Copy own, const MemberState& other);

// A copy that was set aside, and that should be this member's data.
struct BetterLocalCopy {
  const OtherCopy* copy = nullptr;
  std::uint64_t writes = 0;
  etcd::WriteCount given_up = {};  // that only the current data has
  std::string balance = {};
};

// `home` is a member of the working cluster that this one would join, or null.
std::optional<BetterLocalCopy> FindBetterCopy(const Observations& seen, bool serves,
                                              bool is_rejoin_unfinished, const MemberState* home);

// Returns the intact copy whose database this member's WAL continues, if its own is corrupt.
const OtherCopy* FindBaseCopy(const Observations& seen);

// "member.bak has 30 writes that m1 lacks, and lacks no writes", of a comparison of the two.
std::string DescribeBalance(const etcd::Comparison& comparison, std::size_t own, std::size_t other);

// Returns this member's data, under its name.
etcd::Copy OwnCopy(const Observations& seen);

}  // namespace rescue::causes
