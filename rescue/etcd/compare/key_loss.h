// Which keys are lost if one copy is given up for another. Pure. loss_text.h puts it into words.
#pragma once

#include "rescue/etcd/compare/key_match.h"

namespace rescue::etcd {

struct LostKey {
  std::string name;  // untrusted bytes
  std::uint64_t revision = 0;
  bool is_uncertain = false;
};

struct KeySet {
  static constexpr std::size_t kMaxNames = 10'000;

  std::uint64_t count = 0;
  // Of these, the keys that the kept copy may have had, and has deleted or replaced since.
  std::uint64_t uncertain = 0;
  std::map<KeyGroup, std::uint64_t> groups = {};
  std::vector<LostKey> names = {};  // newest first; there may be fewer than `count`

  std::uint64_t certain() const { return count - uncertain; }
};

// Heartbeats are only counted, and are in none of the sets.
struct KeyLoss {
  KeySet missing;  // Only the copy that is given up has them.
  KeySet changed;  // Both have them, and the kept copy lacks the other's last change.
  KeySet revived;  // The copy that is given up has deleted them, and the kept one has not.
  KeySet deleted;  // The kept copy has deleted them. See OwnPart::counts_deleted.
  std::uint64_t heartbeats = 0;
  std::uint64_t unproven = 0;  // keys that differ, but are corrupt, stale or uncommitted
  std::uint64_t newest = 0;    // the revision of the last missing or changed key, without bumps
  bool is_complete = true;     // false if a summary or corruption may hide further keys
  bool may_hide_deletions = false;  // of keys that a summary does not list
  bool is_kubernetes = false;

  // The keys that are proven to be lost.
  std::uint64_t certain() const { return missing.certain() + changed.certain() + revived.count; }
  bool any() const { return missing.count + changed.count + revived.count > 0; }
};

// `match` may have been improved by other evidence. With `is_tail_void`, the presumed writes of
// `given_up` are either in the history of `kept`, or were never committed.
KeyLoss FindKeyLoss(const ScaledKeys& given_up, const ScaledKeys& kept, const KeyMatch& match,
                    bool is_tail_void = false);

}  // namespace rescue::etcd
