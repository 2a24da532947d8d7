// What the keys of two copies prove about their histories. Pure.
//
// A write that is identical in both shows a common past up to its revision. Two states of one key
// that no single history can have had show a fork:
//
//  - one has a write at a revision that the other has passed, and the other has an older one;
//  - a key has gained more versions than there were revisions for;
//  - a key exists in one at a revision at which it does not exist in the other.
//
// A key that the later copy lacks shows nothing by itself, because that copy may have deleted it.
#pragma once

#include "rescue/etcd/compare/key_index.h"

namespace rescue::etcd {

// An index, with the scale on which it is compared.
struct ScaledKeys {
  const KeyIndex& index;
  const RevisionScale& scale;

  std::uint64_t Modified(const KeyVersion& write) const { return scale.NumberOf(write.modified); }
  std::uint64_t Created(const KeyVersion& write) const { return scale.NumberOf(write.created); }
};

// All revisions in it are numbers of the scales.
struct KeyMatch {
  std::uint64_t shared = 1;  // The histories are the same up to this revision.
  // The same, apart from a few records. Corruption changes some records, and a fork all later ones.
  std::uint64_t agreed = 1;
  std::optional<std::uint64_t> different = {};  // They differ at this revision, or before it.
  std::optional<std::uint64_t> forked = {};     // the first such revision after `agreed`
  std::uint64_t identical = 0;                  // writes up to `agreed`
  // Before `agreed`, they differ in more than the value of a record that both have.
  bool has_other_writes = false;

  // Every new cluster may begin with the same few writes.
  bool has_common_past() const { return identical > 0 && agreed > kWritesOfAnyCluster + 1; }
  static constexpr std::uint64_t kWritesOfAnyCluster = 2;
};

KeyMatch MatchKeys(const ScaledKeys& a, const ScaledKeys& b);

// Whether `later` can be a later version of `write`, without a deletion between them.
bool CanFollow(const ScaledKeys& own, const KeyVersion& write, const ScaledKeys& other,
               const KeyVersion& later);

// Returns how many revisions after `number` have left a trace.
std::uint64_t CountRevisionsAfter(const ScaledKeys& keys, std::uint64_t number);

}  // namespace rescue::etcd
