// What damage took from the backend's bucket of keys, and what its damaged pages still hold.
//
// Records lie one behind the other on a page, so they are found without the page's table, too. What
// is left of a branch's table still leads to pages.
#pragma once

#include "rescue/bolt/check.h"
#include "rescue/etcd/mvcc/backend.h"

namespace rescue::etcd {

struct SalvagedRecord {
  Revision revision;
  Bytes key;  // as they lay in the bucket
  Bytes value;
  bool is_proven = false;  // its page is whole
};

// A place that held the revisions from `first` on, below `until`: all of them or some.
struct Gap {
  static constexpr std::uint64_t kOpen = ~std::uint64_t{0};
  Revision first;
  Revision until{kOpen, 0};    // main is kOpen: nothing is known to come later
  std::uint64_t most = kOpen;  // records that it can have held
  std::vector<SalvagedRecord> found;

  bool is_open() const { return until.main == kOpen; }
  bool Holds(const Revision& revision) const { return first <= revision && revision < until; }
  // The last revision of which it may have held something.
  std::uint64_t last() const { return is_open() ? kOpen : until.main - (until.sub == 0 ? 1 : 0); }
};

// Of a checked backend, in the order of what they held; `latest`: its newest revision that is there.
std::vector<Gap> FindGaps(const ReadableFile& backend, const bolt::CheckReport& check,
                          std::uint64_t latest);

}  // namespace rescue::etcd
