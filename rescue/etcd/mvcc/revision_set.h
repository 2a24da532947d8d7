// A set of main revisions, stored as ranges. Every range includes both of its ends.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::etcd {

class RevisionSet {
 public:
  void Add(std::uint64_t first, std::uint64_t last) {
    if (first > last) return;
    if (const auto before = Find(first - 1); first > 0 && before) first = before->first;
    if (const auto after = Find(last + 1)) last = after->second;
    Remove(first, last);
    ranges_[first] = last;
  }

  void Remove(std::uint64_t first, std::uint64_t last) {
    if (first > last) return;
    if (const auto end = Find(last); end && end->second > last) ranges_[last + 1] = end->second;
    if (const auto start = Find(first); start && start->first < first) {
      ranges_[start->first] = first - 1;
    }
    ranges_.erase(ranges_.lower_bound(first), ranges_.upper_bound(last));
  }

  bool Contains(std::uint64_t revision) const { return Find(revision).has_value(); }

  // True for an empty range.
  bool ContainsAll(std::uint64_t first, std::uint64_t last) const {
    const auto range = Find(first);
    return first > last || (range && range->second >= last);
  }

  bool ContainsAny(std::uint64_t first, std::uint64_t last) const {
    const auto after = ranges_.upper_bound(last);
    return first <= last && after != ranges_.begin() && std::prev(after)->second >= first;
  }

  bool empty() const { return ranges_.empty(); }
  // Maps the first revision of each range to its last one.
  const std::map<std::uint64_t, std::uint64_t>& ranges() const { return ranges_; }

 private:
  std::optional<std::pair<std::uint64_t, std::uint64_t>> Find(std::uint64_t revision) const {
    const auto after = ranges_.upper_bound(revision);
    if (after == ranges_.begin() || std::prev(after)->second < revision) return std::nullopt;
    return *std::prev(after);
  }

  std::map<std::uint64_t, std::uint64_t> ranges_;
};

}  // namespace rescue::etcd
