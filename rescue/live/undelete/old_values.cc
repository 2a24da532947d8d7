#include "rescue/live/undelete/old_values.h"

#include <numeric>
#include <unordered_set>

#include "rescue/etcd/mvcc/backend.h"
#include "rescue/etcd/mvcc/key_filter.h"
#include "rescue/etcd/mvcc/key_outline.h"
#include "rescue/etcd/mvcc/page_scan.h"
#include "rescue/etcd/mvcc/stable_read.h"

namespace rescue::undelete {
namespace {

constexpr std::hash<std::string_view> kHash;
// Of keys whose deletion the log no longer has; a few hundred bytes each.
constexpr std::size_t kMostAdded = 200'000;

using VisitRecord = std::function<void(const etcd::KeyRecord& record)>;

// Visits the records that `matters` chooses. One that cannot be decoded is skipped.
Status ForEachRecordBeside(const FileView& data, std::string_view path,
                           const etcd::OutlineRequest& revisions, const auto& matters,
                           const VisitRecord& visit) {
  const auto wants = [&](ByteView key, ByteView value) {
    return matters(key, value) && etcd::IsReadable(key, value);
  };
  const auto take = [&](const etcd::KeyRecord& record) {
    visit(record);
    return true;
  };
  return etcd::SweepBesideEtcd(data, path, revisions, etcd::ForRecords(wants, take));
}

using DeletedAt = std::map<std::string, std::uint64_t, std::less<>>;  // keys and revisions

// One way through these revisions: the last values of the `deleted` keys go into `copies`. Gives the
// deletions of other keys on the way that `wants` chooses.
Result<DeletedAt> WalkHistory(const FileView& data, std::string_view path,
                              const LogReach& revisions,
                              const std::function<bool(const etcd::KeyRecord&)>& wants,
                              DeletedAt& deleted, KeyCopies& copies) {
  DeletedAt found;
  const auto may_be_deleted = etcd::SieveOf(deleted);
  RETURN_IF_ERROR(ForEachRecordBeside(
      data, path, {revisions.first, revisions.last},
      [&](ByteView key, ByteView record) {
        return key.size() == etcd::kTombstoneSize ||
               (!deleted.empty() && etcd::MayBeWanted(record, may_be_deleted));
      },
      [&](const etcd::KeyRecord& record) {
        const std::string key(AsText(record.key));
        const auto deletion = deleted.find(key);
        if (deletion == deleted.end()) {
          const bool has_room = deleted.size() + found.size() < kMostAdded || found.contains(key);
          if (record.tombstone && has_room && wants(record)) found[key] = record.revision.main;
          return;
        }
        if (record.tombstone) return;
        if (record.revision.main > deletion->second) {  // It was created again.
          deleted.erase(deletion);
          copies.erase(key);
        } else {
          copies[key].Offer(record.revision.main, record.value, record.lease);
        }
      }));
  return found;
}

}  // namespace

void KeyCopy::Offer(std::uint64_t revision, ByteView newer, std::uint64_t lease) {
  if (is_last || revision <= found || (wanted != 0 && revision > wanted)) return;
  found = revision;
  is_last = revision == wanted;
  value = ToBytes(newer);
  had_lease = lease != 0;
}

Result<std::uint64_t> ReadAppliedIndex(const FileView& data, std::string_view path) {
  return etcd::ReadOneCommit<std::uint64_t>(
      data, path, [](const auto&, const bolt::Database& database) {
        const auto meta = database.FindBucket(AsBytes("meta"));
        const auto value = meta && *meta ? (*meta)->Get(AsBytes("consistent_index")) : std::nullopt;
        const auto number = value && *value ? ByteReader(**value).Read<ub64>() : std::nullopt;
        return number ? static_cast<std::uint64_t>(*number) : 0;
      });
}

Status ForEachCopy(const ReadableFile& database, const WantsKey& wants,
                   const std::function<void(const etcd::LeafRecord&)>& visit) {
  ASSIGN_OR_RETURN(const auto opened, bolt::Database::Open(database));
  return etcd::ForEachRecordCopy(database, opened.meta().page_size, {}, wants,
                                 [&](const etcd::LeafRecord& copy) {
                                   if (!copy.record.tombstone) visit(copy);
                                 });
}

Status FindCopies(const ReadableFile& database, KeyCopies& copies) {
  return ForEachCopy(database, etcd::SieveOf(copies), [&](const etcd::LeafRecord& found) {
    const etcd::KeyRecord& record = found.record;
    const auto copy = copies.find(AsText(record.key));
    if (copy != copies.end()) copy->second.Offer(record.revision.main, record.value, record.lease);
  });
}

Result<KeyCopies> ReadCurrentValues(const FileView& data, std::string_view path,
                                    const WantsKey& wants) {
  KeyCopies current;
  RETURN_IF_ERROR(ForEachRecordBeside(
      data, path, {}, [&](ByteView, ByteView record) { return etcd::MayBeWanted(record, wants); },
      [&](const etcd::KeyRecord& record) {
        const std::string key(AsText(record.key));
        current.erase(key);
        if (!record.tombstone && wants(key)) current[key].Offer(record.revision.main, record.value);
      }));
  return current;
}

Status ForEachPut(const FileView& data, std::string_view path, std::uint64_t last,
                  const std::function<bool(const etcd::KeyRecord&)>& wants,
                  const std::function<void(std::string_view key, ByteView value)>& visit) {
  const auto is_wanted_put = [&](ByteView key, ByteView value) {
    const auto record = etcd::DecodeKeyRecord(key, value);
    return record && !record->tombstone && wants(*record);
  };
  return ForEachRecordBeside(
      data, path, {.last = last}, is_wanted_put,
      [&](const etcd::KeyRecord& put) { visit(AsText(put.key), put.value); });
}

Status FindInHistory(const FileView& data, std::string_view path, const LogReach& log,
                     const WantsKey& wants, KeyCopies& copies) {
  ASSIGN_OR_RETURN(const etcd::RevisionBounds bounds, etcd::ReadBoundsBeside(data, path));
  DeletedAt deleted;
  for (const auto& [key, copy] : copies) {
    if (copy.wanted == 0) deleted[key] = log.last;
  }
  const auto is_older = [&](const etcd::KeyRecord& record) {
    return bounds.compacted <= record.revision.main && record.revision.main <= log.first &&
           wants(AsText(record.key));
  };
  // In stretches, the newest first: on the way through one, the values of what was deleted in the
  // newer ones are found. What a compaction has left is the last one, and is read only once.
  std::optional<std::uint64_t> again;
  for (std::uint64_t end = log.last + 1, first = 0; end > 0; end = first) {
    first = end > bounds.compacted ? std::midpoint(bounds.compacted, end) : 0;
    const bool may_add = bounds.compacted < std::min(end, log.first + 1) && first <= log.first;
    if (deleted.empty() && !may_add) continue;
    ASSIGN_OR_RETURN(DeletedAt older,
                     WalkHistory(data, path, {first, end - 1}, is_older, deleted, copies));
    if (!older.empty()) again = first;
    deleted.merge(older);
  }
  // A value may be in the same stretch as its deletion, and a key may have been made again since.
  if (again) {
    RETURN_IF_ERROR(WalkHistory(
        data, path, {*again, log.last}, [](const etcd::KeyRecord&) { return false; }, deleted,
        copies));
  }
  // A compaction in between may have taken the last one away before it was read.
  ASSIGN_OR_RETURN(const etcd::RevisionBounds now, etcd::ReadBoundsBeside(data, path));
  for (const auto& [key, revision] : deleted) {
    const auto copy = copies.find(key);
    if (copy != copies.end() && copy->second.found != 0) {
      copy->second.is_last = now.compacted == bounds.compacted;
      copy->second.deleted = revision;
    }
  }
  return {};
}

Status FindVanished(const FileView& data, std::string_view path, const ReadableFile& snapshot,
                    const WantsKey& wants, KeyCopies& copies) {
  std::unordered_set<std::uint64_t> living;  // hashes
  RETURN_IF_ERROR(ForEachRecordBeside(
      data, path, {}, [](ByteView, ByteView) { return true; },
      [&](const etcd::KeyRecord& record) {
        if (record.tombstone) {
          living.erase(kHash(AsText(record.key)));
        } else {
          living.insert(kHash(AsText(record.key)));
        }
      }));
  ASSIGN_OR_RETURN(const auto database, bolt::Database::Open(snapshot));
  KeyCopies vanished;
  const auto is_gone = [&](const etcd::KeyRecord& record) {
    return !living.contains(kHash(AsText(record.key))) && wants(AsText(record.key));
  };
  RETURN_IF_ERROR(
      etcd::ForEachWantedRecord(database, {}, is_gone, [&](const etcd::KeyRecord& record) {
        const std::string key(AsText(record.key));
        if (record.tombstone) {
          vanished.erase(key);
        } else {
          vanished[key].Offer(record.revision.main, record.value, record.lease);
        }
        return true;
      }));
  copies.merge(vanished);
  return {};
}

}  // namespace rescue::undelete
