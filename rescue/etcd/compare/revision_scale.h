// Numbers revisions without the bumps, so that one write has the same number in every copy:
//
//     number        ...  20  21          22          23
//     m0, rescued   ...  20  1000000021                   1 write of its own
//     m1, went on   ...  20  21          22          23   3 writes of its own
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::etcd {

// A jump of the revision that no write has caused: by a rescue, or by etcdutl --bump-revision.
// Where a compaction hides its start, `from` is the latest possible one.
struct RevisionBump {
  std::uint64_t from = 0;
  std::uint64_t to = 0;
  bool operator==(const RevisionBump&) const = default;
};

inline constexpr std::size_t kMaxBumps = 64;

// Returns by how much `a` is above `b`, or 0.
inline std::uint64_t Excess(std::uint64_t a, std::uint64_t b) { return a - std::min(a, b); }

struct RevisionScale {
  std::vector<RevisionBump> skipped;  // They do not overlap.

  std::uint64_t NumberOf(std::uint64_t revision) const {
    std::uint64_t number = revision;
    for (const RevisionBump& bump : skipped) {
      number = Excess(number, Excess(std::min(revision, bump.to), bump.from));
    }
    return number;
  }
};

// Finds the bumps by whole multiples of kRevisionUnit from the gaps between the revisions in use.
// That also works for a running member, which does not show the record of a bump.
class GapFinder {
 public:
  GapFinder() { Add(1); }
  void Add(std::uint64_t revision);
  std::vector<RevisionBump> Gaps() const;

 private:
  // The lowest and the highest revision in each unit.
  std::map<std::uint64_t, std::pair<std::uint64_t, std::uint64_t>> used_;
};

}  // namespace rescue::etcd
