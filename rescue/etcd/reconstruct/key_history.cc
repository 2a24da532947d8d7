#include "rescue/etcd/reconstruct/key_history.h"

#include "rescue/etcd/mvcc/key_filter.h"

namespace rescue::etcd {
namespace {

constexpr std::size_t kKeyHashBits = std::size_t{1} << 23;
constexpr std::string_view kOpenRangeEnd("\0", 1);

std::string_view LaterRangeEnd(std::string_view a, std::string_view b) {
  return a == kOpenRangeEnd || b == kOpenRangeEnd ? kOpenRangeEnd : std::max(a, b);
}

}  // namespace

void ForEachKeyRange(const Operation& operation,
                     const std::function<void(std::string_view, std::string_view)>& visit) {
  if (operation.kind == Operation::Kind::kPut || operation.kind == Operation::Kind::kDeletion) {
    visit(operation.key, operation.range_end);
  }
  for (const Condition& comparison : operation.comparisons) {
    visit(comparison.key, comparison.range_end);
  }
  for (const Operation& inner : operation.success) ForEachKeyRange(inner, visit);
  for (const Operation& inner : operation.failure) ForEachKeyRange(inner, visit);
}

KeyHistory::KeyHistory(std::span<const WalRequest> requests) : hashes_(kKeyHashBits) {
  // The requests are ordered newest first, so a revocation comes before the puts with its lease.
  for (const WalRequest& it : requests) {
    if (it.request.kind == RequestKind::kLeaseRevoke) keys_of_revoked_[it.request.lease];
    ForEachKeyRange(it.request.operation, [this](std::string_view key, std::string_view range_end) {
      StatesOf(key);
      if (!range_end.empty()) AddRange(key, range_end);
    });
    ForEachWrite(it.request, [this](const Operation& write) {
      const auto revoked = keys_of_revoked_.find(write.lease);
      if (revoked != keys_of_revoked_.end()) revoked->second.emplace(write.key);
    });
  }
}

std::vector<KnownState>& KeyHistory::StatesOf(std::string_view key) {
  hashes_[QuickHash(key) % kKeyHashBits] = true;
  const auto found = states_.lower_bound(key);
  if (found != states_.end() && found->first == key) return found->second;
  return states_.emplace_hint(found, key, std::vector<KnownState>())->second;
}

void KeyHistory::AddRange(std::string_view from, std::string_view range_end) {
  if (!IsInRange(from, range_end, from)) return;
  const auto range = IsInAnyRange(from) ? std::prev(ranges_.upper_bound(from))
                                        : ranges_.emplace(from, range_end).first;
  range->second = std::string(LaterRangeEnd(range->second, range_end));
  auto next = std::next(range);
  for (; next != ranges_.end() && IsInRange(range->first, range->second, next->first);
       next = ranges_.erase(next)) {
    range->second = std::string(LaterRangeEnd(range->second, next->second));
  }
}

bool KeyHistory::IsInAnyRange(std::string_view key) const {
  const auto after = ranges_.upper_bound(key);
  return after != ranges_.begin() &&
         IsInRange(std::prev(after)->first, std::prev(after)->second, key);
}

bool KeyHistory::Follows(std::string_view key, std::uint64_t lease) const {
  return (hashes_[QuickHash(key) % kKeyHashBits] && states_.contains(key)) ||
         (lease != 0 && keys_of_revoked_.contains(lease)) || IsInAnyRange(key);
}

void KeyHistory::Add(std::string_view key, const KnownState& known, std::uint64_t keep_from) {
  std::vector<KnownState>& states = StatesOf(key);
  if (known.revision < keep_from) states.clear();
  const auto at = std::ranges::lower_bound(states, known.revision, {}, &KnownState::revision);
  if (at != states.end() && at->revision == known.revision) {
    *at = known;
  } else {
    states.insert(at, known);
  }
  const auto revoked = keys_of_revoked_.find(known.state.lease);
  if (revoked != keys_of_revoked_.end()) revoked->second.emplace(key);
}

void KeyHistory::Remove(std::string_view key, std::uint64_t revision) {
  std::erase_if(StatesOf(key), [&](const KnownState& it) { return it.revision == revision; });
}

KnownState KeyHistory::At(std::string_view key, std::uint64_t revision) const {
  const auto found = states_.find(key);
  if (found == states_.end()) return {};
  const auto after = std::ranges::upper_bound(found->second, revision, {}, &KnownState::revision);
  return after == found->second.begin() ? KnownState() : *std::prev(after);
}

std::vector<std::string_view> KeyHistory::KeysOf(const KeyRequest& request) const {
  std::vector<std::string_view> keys;
  if (request.kind == RequestKind::kLeaseRevoke) {
    const auto& attached = keys_of_revoked_.at(request.lease);
    keys.assign(attached.begin(), attached.end());
  }
  ForEachKeyRange(request.operation, [&](std::string_view key, std::string_view range_end) {
    if (range_end.empty()) return keys.push_back(key);
    for (auto it = states_.lower_bound(key);
         it != states_.end() && IsInRange(key, range_end, it->first); ++it) {
      keys.push_back(it->first);
    }
  });
  return keys;
}

}  // namespace rescue::etcd
