#include "rescue/etcd/compare/key_match.h"

namespace rescue::etcd {
namespace {

constexpr std::uint64_t kNoRevision = std::numeric_limits<std::uint64_t>::max();

struct MatchSide : ScaledKeys {
  explicit MatchSide(const ScaledKeys& keys)
      : ScaledKeys(keys),
        revision(scale.NumberOf(index.revision)),
        compacted(scale.NumberOf(index.compacted)),
        history_after(scale.NumberOf(index.history_after)) {}

  std::uint64_t revision;
  std::uint64_t compacted;
  std::uint64_t history_after;
};

KeyVersions WithoutPresumed(KeyVersions writes) {
  while (!writes.empty() && writes[0].is_presumed) writes = writes.subspan(1);
  return writes;
}

// Whether the lease is the same does not count: etcd-backup-restore leaves it out of what it restores.
bool AreIdentical(const MatchSide& a, const KeyVersion& x, const MatchSide& b,
                  const KeyVersion& y) {
  return x.value == y.value && x.version == y.version && a.Created(x) == b.Created(y);
}

// `newest` is the key's state in `own` up to its end, and `later` a later write in `other`. Returns
// a revision at which they cannot have had the same state.
std::uint64_t ContradictByLater(const MatchSide& own, const KeyVersion& newest,
                                const MatchSide& other, const KeyVersion& later) {
  if (!later.is_live()) return other.Modified(later);
  if (own.Created(newest) != other.Created(later)) {
    return std::max(other.Created(later),
                    newest.is_live() ? own.Created(newest) : own.Modified(newest));
  }
  if (later.version <= newest.version) return own.Modified(newest);
  // Each version between the two has taken a revision of its own.
  return std::max(own.Modified(newest),
                  Excess(other.Modified(later), later.version - newest.version - 1));
}

// Returns the first revision at which the writes of one key in `own` prove a difference.
std::uint64_t Contradict(const MatchSide& own, KeyVersions writes, const MatchSide& other,
                         KeyVersions theirs) {
  if (writes.empty()) return kNoRevision;
  std::uint64_t first = kNoRevision;
  // A summary leaves out only old keys.
  const std::uint64_t unlisted = std::max(other.index.objects_after, other.index.heartbeats_after);
  const bool would_be_listed = KeyIndex::ShardOf(writes[0].key) < other.index.complete_shards ||
                               own.Created(writes[0]) > other.scale.NumberOf(unlisted);
  if (theirs.empty() && would_be_listed && writes[0].is_live())
    first = std::max(own.Created(writes[0]), other.compacted);
  std::size_t at = 0;
  for (; at < theirs.size() && other.Modified(theirs[at]) > own.Modified(writes[0]); ++at) {
    first = std::min(first, ContradictByLater(own, writes[0], other, theirs[at]));
  }
  for (const KeyVersion& write : writes) {
    const std::uint64_t revision = own.Modified(write);
    while (at < theirs.size() && other.Modified(theirs[at]) > revision) ++at;
    const bool has_counterpart = at < theirs.size() && other.Modified(theirs[at]) == revision;
    const bool must_have_it = revision > other.history_after || (at == 0 && !theirs.empty());
    if (has_counterpart ? !AreIdentical(own, write, other, theirs[at]) : must_have_it) {
      first = std::min(first, revision);
    }
  }
  return first;
}

// Calls `same` with the revision of each identical put, and `differs` for each key that proves a
// difference. A deletion has no value, so both sides of a fork often have the same one.
void ForEachProof(const MatchSide& a, const MatchSide& b, const auto& same, const auto& differs) {
  const std::uint64_t end = std::min(a.revision, b.revision);
  const bool is_reliable = !a.index.is_corrupt && !b.index.is_corrupt;
  ForEachKeyOfBoth(a.index, b.index, [&](KeyVersions in_a, KeyVersions in_b) {
    std::size_t at = 0;
    std::size_t identical = 0;
    for (const KeyVersion& write : in_a) {
      const std::uint64_t revision = a.Modified(write);
      while (at < in_b.size() && b.Modified(in_b[at]) > revision) ++at;
      if (at == in_b.size() || b.Modified(in_b[at]) != revision || !write.is_live() ||
          !AreIdentical(a, write, b, in_b[at])) {
        continue;
      }
      ++identical;
      same(revision);
    }
    if (!is_reliable || identical == std::max(in_a.size(), in_b.size())) return;
    in_a = WithoutPresumed(in_a);
    in_b = WithoutPresumed(in_b);
    const std::uint64_t first =
        std::min(Contradict(a, in_a, b, in_b), Contradict(b, in_b, a, in_a));
    const bool is_same_write = !in_a.empty() && !in_b.empty() &&
                               in_a[0].version == in_b[0].version &&
                               a.Modified(in_a[0]) == b.Modified(in_b[0]);
    if (first <= end) differs(first, /*is_other_write=*/!is_same_write);
  });
  for (const auto& [asked, other] : {std::pair(&a, &b), std::pair(&b, &a)}) {
    for (const auto& [write, has_had_it] : asked->index.answers) {
      // Beyond a bump, the same revision stands for another write.
      const std::uint64_t revision = other->Modified(write);
      if (!other->index.Contains(write) || asked->index.Contains(write) ||
          asked->Modified(write) != revision)
        continue;
      if (has_had_it) {
        same(revision);
      } else if (is_reliable && !write.is_presumed) {
        differs(revision, /*is_other_write=*/false);
      }
    }
  }
}

void KeepLowest(std::optional<std::uint64_t>& lowest, std::uint64_t revision) {
  lowest = std::min(lowest.value_or(revision), revision);
}

}  // namespace

KeyMatch MatchKeys(const ScaledKeys& a, const ScaledKeys& b) {
  const MatchSide first(a);
  const MatchSide second(b);
  KeyMatch match;
  ForEachProof(
      first, second,
      [&](std::uint64_t revision) {
        match.agreed = std::max(match.agreed, revision);
        ++match.identical;
      },
      [&](std::uint64_t revision, bool) { KeepLowest(match.different, revision); });
  if (!match.different || *match.different > match.agreed) {
    match.shared = match.agreed;
    match.forked = match.different;
    return match;
  }

  // Either a few records are corrupt, or the identical ones after them are a coincidence.
  std::uint64_t identical_after = 0;
  std::uint64_t different_before = 0;
  ForEachProof(
      first, second,
      [&](std::uint64_t revision) {
        if (revision >= *match.different) {
          ++identical_after;
        } else {
          match.shared = std::max(match.shared, revision);
        }
      },
      [&](std::uint64_t revision, bool is_other_write) {
        if (revision <= match.agreed) {
          ++different_before;
          if (is_other_write) match.has_other_writes = true;
        } else {
          KeepLowest(match.forked, revision);
        }
      });
  if (identical_after <= different_before) {
    match.agreed = match.shared;
    match.forked = match.different;
    match.identical -= identical_after;
    match.has_other_writes = false;
  }
  return match;
}

bool CanFollow(const ScaledKeys& own, const KeyVersion& write, const ScaledKeys& other,
               const KeyVersion& later) {
  return own.Created(write) == other.Created(later) && later.version > write.version &&
         (write.is_presumed || other.Modified(later) > own.Modified(write));
}

std::uint64_t CountRevisionsAfter(const ScaledKeys& keys, std::uint64_t number) {
  std::vector<std::uint64_t> revisions;
  for (const KeyVersions shard : keys.index.shards) {
    for (const KeyVersion& write : shard) {
      if (!write.is_presumed && keys.Modified(write) > number) revisions.push_back(write.modified);
    }
  }
  std::ranges::sort(revisions);
  return revisions.size() - std::ranges::unique(revisions).size();
}

}  // namespace rescue::etcd
