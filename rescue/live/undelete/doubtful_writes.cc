#include "rescue/live/undelete/doubtful_writes.h"

#include "rescue/etcd/inspect/findings.h"
#include "rescue/live/undelete/old_values.h"

namespace rescue::undelete {
namespace {

bool EndsInDoubt(const KeyLife& life) {
  return !life.values.empty() && life.values.back().is_doubtful;
}

// Returns the entry of the last deletion or write, if it is doubtful whether the key exists now.
std::optional<std::uint32_t> DoubtfulLastEntry(const DeletedKey& key) {
  if (key.lives.empty()) return std::nullopt;
  const KeyLife& life = key.lives.back();
  if (key.present.empty()) {
    return life.is_deletion_doubtful ? std::optional(life.deleted) : std::nullopt;
  }
  if (!std::ranges::all_of(key.present, &PastValue::is_doubtful)) return std::nullopt;
  return key.present.back().entry;
}

Status SettleExistence(const FileView& data, const raftlog::Log& log, const etcd::Backend& backend,
                       std::vector<DeletedKey>& keys) {
  std::map<std::string_view, DeletedKey*> doubtful;
  for (DeletedKey& key : keys) {
    const auto entry = DoubtfulLastEntry(key);
    if (entry && *entry < log.entries.size() &&
        log.entries[*entry].index <= backend.consistent_index) {
      doubtful[key.key] = &key;
    }
  }
  if (doubtful.empty()) return {};
  const auto current = ReadCurrentValues(
      data, etcd::kBackendPath, [&](std::string_view key) { return doubtful.contains(key); });
  if (!current && current.error().kind == ErrorKind::kDataDamaged) return {};
  if (!current) return Fail(current.error());
  for (const auto& [name, key] : doubtful) {
    const auto stored = current->find(name);
    if (stored == current->end()) {
      key->present.clear();
    } else if (key->present.empty()) {
      key->present = std::move(key->lives.back().values);
      key->lives.pop_back();
    }
  }
  return {};
}

// A value was written if it is the newest one on any page, unless the key had it before, too.
bool IsConfirmed(std::span<const PastValue> values, const KeyCopy& newest) {
  const std::uint64_t digest = values.back().digest;
  return newest.found != 0 && etcd::DigestOf(newest.value) == digest &&
         std::ranges::count(values, digest, &PastValue::digest) == 1;
}

Status SettleLastValues(const FileView& data, std::vector<DeletedKey>& keys) {
  KeyCopies newest;
  for (const DeletedKey& key : keys) {
    if (key.present.empty() && !key.lives.empty() && EndsInDoubt(key.lives.back())) newest[key.key];
  }
  if (!newest.empty()) {
    ASSIGN_OR_RETURN(const auto database, data.Open(etcd::kBackendPath));
    const Status read = FindCopies(*database, newest);
    if (!read && read.error().kind != ErrorKind::kDataDamaged) return read;
  }
  for (DeletedKey& key : keys) {
    const auto copy = newest.find(key.key);
    if (copy != newest.end() && IsConfirmed(key.lives.back().values, copy->second)) {
      key.lives.back().values.back().is_doubtful = false;
    }
    for (KeyLife& life : key.lives) {
      if (EndsInDoubt(life)) life.values.push_back({std::exchange(life.values.back().revision, 0)});
    }
  }
  return {};
}

}  // namespace

Status SettleDoubts(const FileView& data, const raftlog::Log& log,
                    const std::optional<etcd::Backend>& backend, std::vector<DeletedKey>& keys) {
  if (backend) RETURN_IF_ERROR(SettleExistence(data, log, *backend, keys));
  return SettleLastValues(data, keys);
}

}  // namespace rescue::undelete
