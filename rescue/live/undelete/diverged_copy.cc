#include "rescue/live/undelete/diverged_copy.h"

#include "rescue/live/undelete/wal_deletions.h"

namespace rescue::undelete {

bool DivergedCopy::Differs(std::string_view key) const {
  const etcd::KeyVersion theirs = copy.Find(key);
  const etcd::KeyVersion ours = cluster.Find(key);
  return theirs.created != 0 && (ours.created == 0 || ours.value != theirs.value);
}

Result<KeyDifferences> DivergedCopy::ReadDifferences(const WantsKey& wants) const {
  KeyDifferences found;
  const auto add = [&](std::string_view key, ByteView value) {
    found[std::string(key)] = {
        copy.Find(key).modified, ToBytes(value), cluster.Find(key).created != 0, {}};
  };
  RETURN_IF_ERROR(
      copy.ForEachValue([&](std::string_view key) { return Differs(key) && wants(key); }, add));
  const auto add_current = [&](std::string_view key, ByteView value) {
    found.find(key)->second.current = ToBytes(value);
  };
  RETURN_IF_ERROR(
      cluster.ForEachValue([&](std::string_view key) { return found.contains(key); }, add_current));
  return found;
}

// A deletion does not count if it is known to precede the creation of the copy's key.
bool DivergedCopy::WasDeleted(std::string_view key, const DeletedKey* in_wal) const {
  const std::uint64_t created = copy.Find(key).created;
  if (const std::uint64_t deleted = cluster.Find(key).modified; deleted != 0) {
    return deleted > created;
  }
  if (in_wal == nullptr || in_wal->lives.empty()) return false;
  const std::vector<PastValue>& values = in_wal->lives.back().values;
  return values.empty() || values.back().revision == 0 || values.back().revision >= created;
}

}  // namespace rescue::undelete
