#include "rescue/etcd/mvcc/wal_window.h"

namespace rescue::etcd {
namespace {

// This many revisions in a row without a writer are older than the window.
constexpr std::size_t kMaxUnmatchedRun = 64;

}  // namespace

Result<std::vector<WalRequest>> ReadWalWindow(const FileView& data, const raftlog::Log& log,
                                              std::uint64_t through, const WindowLimits& limits) {
  const auto end = std::ranges::upper_bound(log.entries, through, {}, &raftlog::EntryRef::index);
  std::vector<WalRequest> window;
  raftlog::EntryReader reader(data, log);
  std::uint64_t bytes = 0;
  bool has_write = false;
  for (auto ref = std::make_reverse_iterator(end); ref != log.entries.rend(); ++ref) {
    if (!ref->has_request()) continue;
    bytes += ref->data_size;
    if (window.size() >= limits.requests || (has_write && bytes > limits.bytes)) break;
    ASSIGN_OR_RETURN(auto entry, reader.Read(*ref));
    auto request = DecodeKeyRequest(entry.data);
    if (!request) continue;
    has_write = has_write || request->MayWrite();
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

void AddOlderRecord(const KeyRecord& record, std::vector<RevisionRecords>& revisions) {
  if (revisions.empty() || revisions.back().main != record.revision.main) {
    revisions.emplace_back().main = record.revision.main;
  }
  revisions.back().records.push_back(HeldOf(record));
}

void MatchRevisions(std::span<const WalRequest> window, std::span<RevisionRecords> revisions) {
  std::vector<NamedWrites> writes;
  writes.reserve(window.size());
  for (const WalRequest& it : window) writes.emplace_back(it.request);
  std::size_t next = 0;
  std::size_t unmatched = 0;
  for (RevisionRecords& revision : revisions) {
    if (revision.is_bump()) continue;
    std::size_t at = next;
    while (at < writes.size() && !writes[at].MayLeaveAll(revision.records)) ++at;
    if (at < writes.size()) {
      revision.writer = at;
      next = at + 1;
      unmatched = 0;
    } else if (++unmatched == kMaxUnmatchedRun) {
      return;
    }
  }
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
