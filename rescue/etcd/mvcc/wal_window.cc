#include "rescue/etcd/mvcc/wal_window.h"

namespace rescue::etcd {

Result<std::vector<WalRequest>> ReadWalWindow(const FileView& data, const raftlog::Log& log,
                                              std::uint64_t through, const WindowLimits& limits,
                                              std::uint64_t after) {
  const auto end = std::ranges::upper_bound(log.entries, through, {}, &raftlog::EntryRef::index);
  std::vector<WalRequest> window;
  raftlog::EntryReader reader(data, log);
  std::uint64_t bytes = 0;
  std::size_t changes = 0;
  bool has_write = false;
  for (auto ref = std::make_reverse_iterator(end); ref != log.entries.rend(); ++ref) {
    if (ref->index <= after) break;
    if (!ref->has_request()) continue;
    bytes += ref->data_size;
    if (changes >= limits.changes || (has_write && bytes > limits.bytes)) break;
    ASSIGN_OR_RETURN(auto entry, reader.Read(*ref));
    auto request = DecodeKeyRequest(entry.data);
    if (!request) continue;
    has_write = has_write || request->MayWrite();
    std::size_t writes = 0;
    ForEachWrite(*request, [&](const Operation&) { ++writes; });
    changes += std::max<std::size_t>(writes, 1);
    window.push_back({std::move(entry), *std::move(request)});
  }
  return window;
}

bool ChangesRules(const WalRequest& request) {
  if (const auto& alarm = request.request.alarm) return alarm->activate || alarm->deactivate;
  if (request.request.kind != RequestKind::kAuth) return false;
  const auto decoded = DecodeRequest(request.entry.data);
  return !decoded || decoded->changes_users;
}

std::vector<SeenRevision> SeenBy(const KeyRequest& request) {
  std::vector<SeenRevision> seen;
  for (const Condition& it : request.operation.comparisons) {
    const bool names_revision =
        it.target == Condition::Target::kCreation || it.target == Condition::Target::kModification;
    if (names_revision && it.relation == Condition::Relation::kEqual && it.range_end.empty() &&
        it.number != 0) {
      seen.push_back({it.key, it.number});
    }
  }
  return seen;
}

std::optional<SeenRevision> FindGuard(const KeyRequest& request) {
  const Operation& transaction = request.operation;
  if (transaction.comparisons.size() != 1 || transaction.success.size() != 1) return std::nullopt;
  const Condition& guard = transaction.comparisons.front();
  const Operation& write = transaction.success.front();
  const auto reads = [](const Operation& it) { return it.kind == Operation::Kind::kRange; };
  if (guard.target != Condition::Target::kModification ||
      guard.relation != Condition::Relation::kEqual || !guard.range_end.empty() ||
      write.key != guard.key || !write.range_end.empty() ||
      !std::ranges::all_of(transaction.failure, reads)) {
    return std::nullopt;
  }
  return SeenRevision{guard.key, guard.number};
}

void TouchedKeys::Add(const KeyRequest& request) {
  AddDeletions(request);
  ForEachWrite(request, [this](const Operation& write) {
    if (write.kind == Operation::Kind::kPut) keys_.insert(write.key);
  });
}

void TouchedKeys::AddDeletions(const KeyRequest& request) {
  if (request.kind == RequestKind::kLeaseRevoke) revoked_.insert(request.lease);
  ForEachWrite(request, [this](const Operation& write) {
    if (write.kind != Operation::Kind::kDeletion) return;
    if (write.range_end.empty()) {
      keys_.insert(write.key);
    } else {
      ranges_.push_back(&write);
    }
  });
}

bool TouchedKeys::Contains(std::string_view key) const {
  return keys_.contains(key) || std::ranges::any_of(ranges_, [&](const Operation* range) {
           return IsInRange(range->key, range->range_end, key);
         });
}

}  // namespace rescue::etcd
