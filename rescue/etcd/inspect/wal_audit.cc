#include "rescue/etcd/inspect/wal_audit.h"

#include "rescue/etcd/inspect/forced_change.h"
#include "rescue/etcd/mvcc/bump.h"
#include "rescue/etcd/mvcc/version_gaps.h"

namespace rescue::etcd {
namespace {

constexpr std::size_t kRecordsPerLookup = 64;

// Adds the keys whose state decides what the operation does to other keys.
void AddReadKeys(const Operation& operation, std::set<std::string_view>& keys) {
  if (operation.keeps_value || operation.keeps_lease) keys.insert(operation.key);
  for (const Condition& comparison : operation.comparisons) keys.insert(comparison.key);
  for (const Operation& inner : operation.success) AddReadKeys(inner, keys);
  for (const Operation& inner : operation.failure) AddReadKeys(inner, keys);
}

// Returns the keys that every one of the effects writes.
std::map<std::string, KeyState> CommonWrites(std::vector<Effect> effects) {
  std::map<std::string, KeyState> common;
  for (Effect& effect : effects) {
    std::map<std::string, KeyState> written;
    for (WrittenRecord& record : effect.records) {
      const bool is_common = &effect == effects.data() || common.contains(record.key);
      if (is_common) written[std::move(record.key)] = record.state;
    }
    common = std::move(written);
  }
  return common;
}

std::uint64_t EntryOf(const std::unordered_map<std::uint64_t, std::uint64_t>& entries,
                      std::uint64_t lease) {
  const auto found = entries.find(lease);
  return found == entries.end() ? 0 : found->second;
}

}  // namespace

std::uint64_t LastEntryBeforeAudit(const raftlog::Log& log) {
  return std::max(LastEntryBeforeRescue(log), FindForcedChange(log, 0, log.last_index()));
}

void WalAudit::RangeEntries::Add(const Operation& range, std::uint64_t entry) {
  if (!IsInRange(range.key, range.range_end, range.key)) return;
  auto end = from_.end();
  if (range.range_end != std::string_view("\0", 1)) {
    end = from_.emplace(range.range_end, At(range.range_end)).first;
  }
  from_.emplace_hint(from_.erase(from_.lower_bound(range.key), end), range.key, entry);
}

std::uint64_t WalAudit::RangeEntries::At(std::string_view key) const {
  const auto after = from_.upper_bound(key);
  return after == from_.begin() ? 0 : std::prev(after)->second;
}

WalAudit::WalAudit(const Backend& backend, bool has_all_keys, std::size_t expected_records)
    : has_all_keys_(has_all_keys),
      positions_(expected_records),
      rules_([this](std::string_view key) { return StateForRules(key); }, Admission()) {
  for (const Lease& lease : backend.leases) rules_.SetLease(lease.id, true);
}

void WalAudit::AddRecord(std::string_view key, std::uint64_t revision, KeyState state) {
  if (key.empty()) return;  // a revision bump
  state.modified = revision;
  new_records_.push_back({positions_.FingerprintOf(AsBytes(key)), state});
  positions_.Prefetch(new_records_.back().key);
  if (new_records_.size() == kRecordsPerLookup) KeepNewRecords();
}

void WalAudit::KeepNewRecords() {
  for (const LastRecord& record : new_records_) {
    std::uint64_t* const position = positions_.At(record.key);
    is_full_ = is_full_ || position == nullptr;
    if (position == nullptr) continue;
    if (record.state.lease != 0) live_leases_.insert(record.state.lease);
    if (*position == KeyTable::kNone) {
      *position = records_.size();
      records_.push_back(record);
      continue;
    }
    LastRecord& last = records_[*position];
    has_version_gap_ = has_version_gap_ || HasVersionGap(last.state, record.state);
    last = record;
  }
  new_records_.clear();
}

Status WalAudit::EndRecords() {
  KeepNewRecords();
  return is_full_ ? TooManyKeys("audit the repair") : Status();
}

WalAudit::LastRecord* WalAudit::Find(std::string_view key) {
  if (key.empty()) return nullptr;
  const KeyTable::Fingerprint fingerprint = positions_.FingerprintOf(AsBytes(key));
  // The WAL creates keys in the order of `records_`, which saves most random accesses.
  if (last_found_ + 1 < records_.size() && records_[last_found_ + 1].key == fingerprint) {
    return &records_[++last_found_];
  }
  const std::uint64_t* const position = positions_.Find(fingerprint);
  return position != nullptr ? &records_[last_found_ = *position] : nullptr;
}

std::uint64_t WalAudit::RevisionOf(std::string_view key) {
  const LastRecord* const last = Find(key);
  return last != nullptr ? last->state.modified : 0;
}

bool WalAudit::IsLive(std::string_view key) {
  const LastRecord* const last = Find(key);
  return last != nullptr && last->state.created != 0;
}

void WalAudit::ExpectDeletion(const HeldRecord& put) {
  expected_[put.key] = put.state;
  open_[put.key].lease = put.state.lease;
}

std::optional<KeyState> WalAudit::StateForRules(std::string_view key) {
  const LastRecord* const last = Find(key);
  if (hidden_keys_.contains(key) || (last == nullptr && !has_all_keys_)) return std::nullopt;
  return last != nullptr && last->state.created != 0 ? last->state : KeyState();
}

// Returns true if the key's last record, or its absence, can be the result of this write.
bool WalAudit::Explains(std::uint64_t entry, const Operation& write) {
  LastRecord* const last = Find(write.key);
  const bool is_live = last != nullptr && last->state.created != 0;
  const bool explains = MayLeave(write, is_live ? last->state : KeyState());
  if (last == nullptr && explains) deleted_keys_.insert(std::hash<std::string_view>()(write.key));
  if (last != nullptr && explains) last->written_at = entry & (~std::uint64_t{0} >> 1);
  if (const auto put = expected_.find(write.key);
      put != expected_.end() && MayLeave(write, put->second)) {
    open_[put->first] = {{.entry = entry}, put->second.lease};
  }
  if (last != nullptr && last->is_open == 0) return explains;
  const auto open = open_.find(write.key);
  if (open == open_.end()) return explains;
  if (!explains) {
    if (write.lease != 0 && write.lease != open->second.lease) open->second.has_later_lease = true;
    return false;
  }
  open_.erase(open);
  if (last != nullptr) last->is_open = 0;
  return true;
}

void WalAudit::FollowLease(std::uint64_t entry, const KeyRequest& request, Fact is_admitted) {
  const bool revokes = request.kind == RequestKind::kLeaseRevoke;
  if (!revokes && !GrantsLease(request)) return;
  maybe_changed_at_[request.lease] = entry;
  rules_.SetLease(request.lease, is_admitted.is_yes() ? std::optional(!revokes) : std::nullopt);
  if (!revokes) return;
  last_revocation_ = entry;
  if (!is_admitted.is_yes() || !live_leases_.contains(request.lease)) return;
  revoked_at_[request.lease] = entry;
  has_revoked_live_key_ = true;
}

void WalAudit::Follow(std::uint64_t entry, const KeyRequest& request, Fact is_admitted) {
  FollowLease(entry, request, is_admitted);
  std::vector<const Operation*> unexplained;
  ForEachWrite(request, [&](const Operation& write) {
    if (write.range_end.empty()) {
      if (!Explains(entry, write)) unexplained.push_back(&write);
      return;
    }
    maybe_deleted_ranges_.Add(write, entry);
    if (&write == &request.operation && is_admitted.is_yes()) deleted_ranges_.Add(write, entry);
  });
  if (unexplained.empty() || is_admitted.is_no()) return;

  // A key's last record says nothing about the state that it had when another key was written.
  std::set<std::string_view> read;
  AddReadKeys(request.operation, read);
  const auto others = std::ranges::stable_partition(
      unexplained, [&](const Operation* write) { return read.contains(write->key); });
  if (read.size() == 1) {
    OpenIfWritten(entry, request, is_admitted, {unexplained.begin(), others.begin()});
  }
  hidden_keys_ = std::move(read);
  OpenIfWritten(entry, request, is_admitted, others);
  hidden_keys_.clear();
  OpenIfUpdated(entry, request);
}

// The sender of a guarded put has seen the key at that revision. If the state has nothing as new, the
// guard has failed only if the key was deleted in between.
void WalAudit::OpenIfUpdated(std::uint64_t entry, const KeyRequest& request) {
  const auto guard = FindGuard(request);
  if (!guard || guard->revision == 0 || RevisionOf(guard->key) >= guard->revision ||
      deleted_keys_.contains(std::hash<std::string_view>()(guard->key))) {
    return;
  }
  const Operation& write = request.operation.success.front();
  if (write.kind != Operation::Kind::kPut) return;
  open_.try_emplace(std::string(guard->key), OpenWrite{{entry, false}, write.lease});
  if (LastRecord* const last = Find(guard->key)) last->is_open = 1;
}

void WalAudit::OpenIfWritten(std::uint64_t entry, const KeyRequest& request, Fact is_admitted,
                             std::span<const Operation* const> writes) {
  if (writes.empty()) return;
  const auto written = CommonWrites(rules_.Possible(request, kLargestRevision));
  for (const Operation* const write : writes) {
    const auto found = written.find(std::string(write->key));
    if (found == written.end()) continue;
    LastRecord* const last = Find(write->key);
    // Another operation of the request has left the record.
    if (last != nullptr && last->written_at == entry) continue;
    if (found->second.created == 0 && !IsLive(write->key)) continue;
    const auto [open, is_new] = open_.try_emplace(found->first);
    if (!is_new && open->second.is_certain && !is_admitted.is_yes()) continue;
    // If a comparison has failed instead, the key has kept a lease that is not known.
    const bool is_conditional = request.kind == RequestKind::kTransaction || write->keeps_lease;
    open->second = {{entry, is_admitted.is_yes()}, found->second.lease, is_conditional};
    if (last != nullptr) last->is_open = 1;
  }
}

void WalAudit::CheckLiveKey(std::string_view key) {
  const LastRecord* const last = Find(key);
  if (last == nullptr || last->state.created == 0) return;
  const std::uint64_t deleted_at =
      std::max(deleted_ranges_.At(key), EntryOf(revoked_at_, last->state.lease));
  if (deleted_at > last->written_at) open_[std::string(key)] = {{.entry = deleted_at}};
}

bool WalAudit::IsDeletedLater(std::string_view key, const OpenWrite& write) {
  // A put fails if its lease is granted only later.
  if (write.lease != 0 && EntryOf(maybe_changed_at_, write.lease) > write.entry) return true;
  return !IsLive(key) &&
         (maybe_deleted_ranges_.At(key) >= std::max<std::uint64_t>(write.entry, 1) ||
          (write.has_later_lease && last_revocation_ > write.entry));
}

LackingWrites WalAudit::Finish() {
  LackingWrites missing;
  for (const auto& [key, write] : open_) {
    if (IsDeletedLater(key, write)) continue;
    const bool may_have_expired =
        write.is_conditional && last_revocation_ > write.entry && !IsLive(key);
    missing.emplace_hint(missing.end(), key,
                         LackingWrite{write.entry, write.is_certain && !may_have_expired});
  }
  return missing;
}

}  // namespace rescue::etcd
