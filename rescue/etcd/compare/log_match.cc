#include "rescue/etcd/compare/log_match.h"

#include "rescue/etcd/mvcc/bump.h"

namespace rescue::etcd {
namespace {

// A follower under load may have committed this many entries after the last one that it acknowledged.
constexpr std::uint64_t kUnacknowledgedEntries = 64;

const TermRun* RunAt(const Copy& copy, std::uint64_t index) {
  const auto run = std::ranges::find_if(
      copy.terms, [&](const TermRun& it) { return it.first <= index && index <= it.last; });
  return run == copy.terms.end() ? nullptr : &*run;
}

// Returns 0 if the WAL does not have that entry.
std::uint64_t TermAt(const Copy& copy, std::uint64_t index) {
  const TermRun* const run = RunAt(copy, index);
  return run == nullptr ? 0 : run->term;
}

// Returns the oldest forced removal of the others that `other` has not taken part in, or null.
const TermRun* FindOwnRun(const Copy& copy, const Copy& other) {
  if (other.terms.empty()) return nullptr;
  const TermRun& oldest = other.terms.front();
  const auto own = std::ranges::find_if(copy.terms, [&](const TermRun& run) {
    if (!run.leads_alone) return false;
    if (oldest.first > run.first) {
      const std::uint64_t term = TermAt(copy, oldest.first);
      return term != 0 ? term != oldest.term : oldest.term < copy.last_term;
    }
    return std::ranges::none_of(other.terms, [&](const TermRun& it) {
      return it.leads_alone && it.term == run.term && it.first == run.first;
    });
  });
  return own == copy.terms.end() ? nullptr : &*own;
}

// Whether `copy` has gone on without `other`. A member that has recorded its own removal is merely
// behind.
bool HasLeft(const Copy& copy, const Copy& other) {
  const bool has_dropped_it = copy.alone && !copy.removed && !other.removed &&
                              other.member_id != 0 && other.member_id != copy.member_id;
  // A rescue raises the term, which still shows when the WAL no longer reaches back to it. A running
  // member's term also rises with each failed election.
  const bool has_bumped_term = other.last_term != 0 && !copy.is_running &&
                               copy.last_term >= other.last_term + kTermUnit &&
                               TermAt(copy, other.last_index) == 0;
  return has_dropped_it || has_bumped_term || FindOwnRun(copy, other) != nullptr;
}

// A later term has every entry that was committed before it, and so has a member with a leader.
bool LacksCommittedEntries(const Copy& copy, const Copy& other,
                           std::optional<std::uint64_t> conflict) {
  if (copy.is_current() && copy.last_index != 0) {
    return other.commit > copy.last_index || other.last_term > copy.last_term;
  }
  if (!copy.has_log || !other.has_log || copy.last_term < other.last_term) return false;
  if (copy.last_term == other.last_term) return conflict.has_value();
  return LastEntryOf(copy) < other.commit || (conflict && *conflict <= other.commit);
}

// A leader remembers where each follower's log has ended. If it has never heard from that follower,
// it assumes the end that its own log had at its election.
bool IsAwaitedBy(const Copy& leader, const Copy& follower) {
  const auto known = std::ranges::find(leader.followers, follower.member_id, &FollowerProgress::id);
  if (known == leader.followers.end() || !follower.has_log || follower.last_term <= 1) return false;
  if (known->match != 0) {
    return leader.last_term == follower.last_term && known->match <= follower.last_index &&
           known->match + kUnacknowledgedEntries >= follower.commit;
  }
  return leader.last_term > follower.last_term && known->next > follower.commit &&
         known->next <= follower.last_index + 1;
}

// Sets LogMatch::proven, and notices two different entries of one term.
void MatchEntrySamples(const Copy& a, const Copy& b, std::uint64_t end, LogMatch& match) {
  std::uint64_t equal = 0;
  for (const auto& [index, checksum] : a.entry_samples) {
    const auto other = b.entry_samples.find(index);
    const TermRun* const in_a = RunAt(a, index);
    const TermRun* const in_b = RunAt(b, index);
    if (index > end || other == b.entry_samples.end() || in_a == nullptr || in_b == nullptr)
      continue;
    if (other->second != checksum) {
      match.breaks_raft = true;
      if (match.proven >= index) match.proven = equal;
      return;
    }
    equal = index;
    match.proven = std::min({in_a->last, in_b->last, end});
  }
  // Each term that has a request has a sample.
  const auto has_no_further_request = [&](const Copy& copy) {
    const auto next = copy.entry_samples.upper_bound(match.proven);
    return next == copy.entry_samples.end() || next->first > end;
  };
  if (equal != 0 && has_no_further_request(a) && has_no_further_request(b)) match.proven = end;
}

}  // namespace

LogMatch MatchLogs(const Copy& a, const Copy& b) {
  if (HaveOtherIds(a, b)) return {.has_left = true};
  LogMatch match = {.conflict = FirstConflict(a, b), .has_left = HasLeft(a, b) || HasLeft(b, a)};
  match.breaks_raft =
      LacksCommittedEntries(a, b, match.conflict) || LacksCommittedEntries(b, a, match.conflict);
  std::uint64_t end = std::min(LastEntryOf(a), LastEntryOf(b));
  if (match.conflict) end = std::min(end, Excess(*match.conflict, 1));
  for (const TermRun* run : {FindOwnRun(a, b), FindOwnRun(b, a)}) {
    if (run != nullptr) end = std::min(end, Excess(run->first, 1));
  }
  MatchEntrySamples(a, b, end, match);
  const bool has_forked = match.breaks_raft || match.has_left;
  if (!has_forked && (IsAwaitedBy(a, b) || IsAwaitedBy(b, a))) match.proven = end;
  const bool overlaps = TermAt(a, end) != 0 && TermAt(a, end) == TermAt(b, end);
  if (!has_forked || (match.has_left && overlaps)) match.apparent = end;
  return match;
}

std::optional<std::uint64_t> FirstConflict(const Copy& a, const Copy& b) {
  auto left = a.terms.begin();
  auto right = b.terms.begin();
  while (left != a.terms.end() && right != b.terms.end()) {
    const std::uint64_t from = std::max(left->first, right->first);
    const std::uint64_t to = std::min(left->last, right->last);
    if (from <= to && left->term != right->term) return from;
    (left->last < right->last ? left : right)++;
  }
  return std::nullopt;
}

std::uint64_t LastEntryOf(const Copy& copy) {
  return std::max(copy.last_index, copy.consistent_index);
}

std::uint64_t WritesAfterEntry(const Copy& copy, std::uint64_t index) {
  std::uint64_t bound = Excess(LastEntryOf(copy), index);
  for (const TermRun& run : copy.terms) {
    if (run.writes_since) bound = std::min(bound, Excess(run.first - 1, index) + *run.writes_since);
  }
  return bound;
}

bool SkipsWrites(const Copy& copy) {
  return copy.has_log && !copy.damage.empty() && copy.consistent_index > copy.last_index;
}

bool HaveOtherIds(const Copy& a, const Copy& b) {
  return a.cluster_id != 0 && b.cluster_id != 0 && a.cluster_id != b.cluster_id;
}

}  // namespace rescue::etcd
