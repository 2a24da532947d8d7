#include "rescue/live/undelete/old_values.h"

#include <numeric>
#include <unordered_set>

#include "rescue/common/base/activity.h"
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
// Records in one piece: some 2 ms. Etcd ends a transaction every 100 ms, and the piece that was being
// read then is read again: with 20,000 that was a third of all on a busy machine.
constexpr std::size_t kMostAtOnce = 4000;

using VisitRecord = std::function<void(const etcd::KeyRecord& record)>;

// Leaves that were written together lie one behind the other, and a call for each of them is a third
// of a walk's time. For one look between two transactions: it keeps what it has read.
class ReadsAhead final : public ReadableFile {
 public:
  ReadsAhead(const ReadableFile& file, std::span<std::byte> room) : file_(file), room_(room) {}

  std::uint64_t size() const override { return file_.size(); }
  void WillRead(const ByteRange& range) const override { file_.WillRead(range); }
  Result<std::size_t> ReadAt(std::uint64_t offset, std::span<std::byte> into) const override {
    // Not while it reads the meta pages: their tree has to be read after them.
    const bool goes_on = offset == std::exchange(end_, offset + into.size()) && offset > kMiB;
    const auto find = [&] { return Slice(held_, offset - start_, into.size()); };
    if (!find() && goes_on && into.size() < room_.size()) {
      start_ = offset;
      held_ = room_.first(file_.ReadAt(offset, room_).value_or(0));
    }
    const auto found = find();
    if (!found) return file_.ReadAt(offset, into);
    std::ranges::copy(*found, into.begin());
    return into.size();
  }

 private:
  const ReadableFile& file_;
  const std::span<std::byte> room_;
  mutable ByteView held_;
  mutable std::uint64_t start_ = 0;  // of what is held
  mutable std::uint64_t end_ = 0;    // of the last read
};

bolt::Swept SweepKeyBucket(const FileView& data, std::string_view path,
                           const etcd::OutlineRequest& revisions,
                           const std::function<bool(ByteView key, ByteView value)>& wants,
                           const std::function<bool(const etcd::KeyRecord&)>& visit) {
  const auto file = data.Open(path);
  const auto database = file ? bolt::Database::Open(**file) : Fail(file.error());
  if (!database) return {};
  const auto keys = database->FindBucket(AsBytes(etcd::kKeyBucket));
  return keys && *keys ? etcd::SweepRecords(**keys, revisions, wants, visit) : bolt::Swept();
}

// The records of the key space from a revision on, up to another one. In pieces: each is read before
// etcd's next transaction ends. Only what `matters` is decoded; `make` says what is to be kept of
// it, or nothing; `take` gets that.
template <typename Make, typename Take>
Status ForEachRecordBeside(const FileView& data, std::string_view path, std::uint64_t first,
                           std::uint64_t last, const auto& matters, const Make& make,
                           const Take& take) {
  const bolt::Swept swept = SweepKeyBucket(data, path, {first, last}, std::cref(matters),
                                           [&](const etcd::KeyRecord& record) {
                                             if (auto kept = make(record)) take(*std::move(kept));
                                             return true;
                                           });
  Bytes from = swept.records > 0 ? swept.last_key : etcd::StartOfRevision(first);
  if (swept.records > 0) from.push_back(std::byte{0});
  const auto bounds = ReadBoundsBeside(data, path);
  const std::uint64_t oldest = bounds ? std::max(first, bounds->compacted) : 0;
  const auto position = [&](std::uint64_t revision) {
    return revision - std::min(revision, oldest);
  };
  Activity activity("reading the keys", bounds ? position(std::min(last, bounds->latest)) : 0);
  std::size_t most = kMostAtOnce;
  ReadBuffer room(64 * kKiB);
  for (bool is_through = swept.is_finished; !is_through;) {
    std::vector<typename std::invoke_result_t<Make, const etcd::KeyRecord&>::value_type> piece;
    std::size_t count = 0;
    Bytes next;
    const auto read = [&](const ReadableFile& file, const bolt::Database&) {
      const ReadsAhead ahead(file, room.bytes());
      const auto database = bolt::Database::Open(ahead);
      if (!database) return true;
      const auto bucket = database->FindBucket(AsBytes(etcd::kKeyBucket));
      if (!bucket || !*bucket) return true;
      is_through = true;
      const Status walked = (*bucket)->ForEach(
          [&](ByteView key, ByteView value, bool) {
            const auto revision = etcd::DecodeRevision(key);
            if (revision && revision->main > last) return false;
            if (matters(key, value)) {
              const auto record = etcd::DecodeKeyRecord(key, value);
              auto kept = record ? make(*record) : std::nullopt;
              if (kept) piece.push_back(*std::move(kept));
            }
            is_through = ++count < most;
            if (!is_through) next.assign(key.begin(), key.end());
            return is_through;
          },
          from);
      return !walked.has_value();
    };
    ASSIGN_OR_RETURN(const auto damaged, etcd::LookAtOnce(data, path, read));
    if (!damaged) {
      is_through = false;
      most = most / 2 + 1;
      continue;
    }
    if (*damaged) {
      return Fail(ErrorKind::kDataDamaged, "backend-damaged",
                  fmt::format("cannot list the keys in {}: the database is corrupt", path),
                  "run the `check` command on this data for details");
    }
    most = std::min(2 * most, kMostAtOnce);
    for (auto& kept : piece) take(std::move(kept));
    if (const auto reached = etcd::DecodeRevision(next)) activity.Reach(position(reached->main));
    next.push_back(std::byte{0});  // the one behind it
    from = std::move(next);
  }
  return {};
}

using DeletedAt = std::map<std::string, std::uint64_t, std::less<>>;  // keys and revisions

// One way through these revisions: the last values of the `deleted` keys go into `copies`. Gives the
// deletions of other keys on the way that `wants` chooses.
Result<DeletedAt> WalkHistory(const FileView& data, std::string_view path,
                              const LogReach& revisions,
                              const std::function<bool(const etcd::KeyRecord&)>& wants,
                              DeletedAt& deleted, KeyCopies& copies) {
  struct Change {
    std::string key;
    std::uint64_t revision;
    bool deletes;
    Bytes value;
    std::uint64_t lease;
  };
  DeletedAt found;
  const auto may_be_deleted = etcd::SieveOf(deleted);
  RETURN_IF_ERROR(ForEachRecordBeside(
      data, path, revisions.first, revisions.last,
      [&](ByteView key, ByteView record) {
        return key.size() == etcd::kTombstoneSize ||
               (!deleted.empty() && etcd::MayBeWanted(record, may_be_deleted));
      },
      [&](const etcd::KeyRecord& record) -> std::optional<Change> {
        const std::string_view key = AsText(record.key);
        const bool is_known = deleted.contains(key);
        if (record.tombstone ? is_known || !wants(record) : !is_known) return std::nullopt;
        return Change{std::string(key), record.revision.main, record.tombstone,
                      ToBytes(record.value), record.lease};
      },
      [&](const Change& it) {
        if (it.deletes && (deleted.size() + found.size() < kMostAdded || found.contains(it.key))) {
          found[it.key] = it.revision;
        }
        const auto deletion = deleted.find(it.key);
        if (it.deletes || deletion == deleted.end()) return;
        if (it.revision > deletion->second) {  // it was made again
          deleted.erase(deletion);
          copies.erase(it.key);
        } else {
          copies[it.key].Offer(it.revision, it.value, it.lease);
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

Result<etcd::RevisionBounds> ReadBoundsBeside(const FileView& data, std::string_view path) {
  Result<etcd::RevisionBounds> bounds;
  std::optional<bool> damaged;
  while (!damaged) {
    ASSIGN_OR_RETURN(damaged, etcd::LookAtOnce(data, path, [&](const auto&, const auto& database) {
                       bounds = etcd::ReadRevisionBounds(database);
                       return !bounds;
                     }));
  }
  return bounds;
}

std::uint64_t ReadAppliedIndex(const FileView& data, std::string_view path) {
  std::uint64_t index = 0;
  const auto read = [&](const ReadableFile&, const bolt::Database& database) {
    const auto meta = database.FindBucket(AsBytes("meta"));
    const auto value = meta && *meta ? (*meta)->Get(AsBytes("consistent_index")) : std::nullopt;
    const auto number = value && *value ? ByteReader(**value).Read<ub64>() : std::nullopt;
    index = number ? static_cast<std::uint64_t>(*number) : 0;
    return false;
  };
  while (true) {
    const auto stable = etcd::LookAtOnce(data, path, read);
    if (!stable || *stable) return index;
  }
}

Status ForEachCopy(const ReadableFile& database, const WantsKey& wants, const VisitRecord& visit) {
  ASSIGN_OR_RETURN(const auto opened, bolt::Database::Open(database));
  return etcd::ForEachRecordCopy(database, opened.meta().page_size, {}, wants,
                                 [&](const etcd::LeafRecord& copy) {
                                   if (!copy.record.tombstone) visit(copy.record);
                                 });
}

Status FindCopies(const ReadableFile& database, KeyCopies& copies) {
  return ForEachCopy(database, etcd::SieveOf(copies), [&](const etcd::KeyRecord& record) {
    const auto copy = copies.find(AsText(record.key));
    if (copy != copies.end()) copy->second.Offer(record.revision.main, record.value, record.lease);
  });
}

Result<KeyCopies> ReadCurrentValues(const FileView& data, std::string_view path,
                                    const WantsKey& wants) {
  using Change = std::pair<std::string, KeyCopy>;  // a deletion has no copy
  KeyCopies current;
  RETURN_IF_ERROR(ForEachRecordBeside(
      data, path, 0, ~std::uint64_t{0},
      [&](ByteView, ByteView record) { return etcd::MayBeWanted(record, wants); },
      [&](const etcd::KeyRecord& record) -> std::optional<Change> {
        if (!wants(AsText(record.key))) return std::nullopt;
        Change change(AsText(record.key), KeyCopy());
        if (!record.tombstone) change.second.Offer(record.revision.main, record.value);
        return change;
      },
      [&](Change change) {
        current.erase(change.first);
        if (change.second.found != 0) current.insert(std::move(change));
      }));
  return current;
}

Status ForEachState(const FileView& data, std::string_view path, std::uint64_t last,
                    const std::function<void(const etcd::HeldRecord&)>& visit) {
  return ForEachRecordBeside(
      data, path, 0, last, [](ByteView, ByteView) { return true; },
      [](const etcd::KeyRecord& record) {
        // A revision bump leaves a record without a key.
        return record.key.empty() ? std::nullopt : std::optional(etcd::HeldOf(record));
      },
      visit);
}

Status ForEachPut(const FileView& data, std::string_view path, std::uint64_t last,
                  const std::function<bool(const etcd::KeyRecord&)>& wants,
                  const std::function<void(std::string_view key, ByteView value)>& visit) {
  using Put = std::pair<std::string, Bytes>;
  return ForEachRecordBeside(
      data, path, 0, last,
      [](ByteView key, ByteView) { return key.size() != etcd::kTombstoneSize; },
      [&](const etcd::KeyRecord& record) -> std::optional<Put> {
        if (!wants(record)) return std::nullopt;
        return Put(AsText(record.key), ToBytes(record.value));
      },
      [&](const Put& put) { visit(put.first, put.second); });
}

Status FindInHistory(const FileView& data, std::string_view path, const LogReach& log,
                     const WantsKey& wants, KeyCopies& copies) {
  ASSIGN_OR_RETURN(const etcd::RevisionBounds bounds, ReadBoundsBeside(data, path));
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
  ASSIGN_OR_RETURN(const etcd::RevisionBounds now, ReadBoundsBeside(data, path));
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
  using Change = std::pair<std::uint64_t, bool>;
  RETURN_IF_ERROR(ForEachRecordBeside(
      data, path, 0, ~std::uint64_t{0}, [](ByteView, ByteView) { return true; },
      [](const etcd::KeyRecord& record) {
        return std::optional(Change(kHash(AsText(record.key)), !record.tombstone));
      },
      [&](const Change& it) {
        if (it.second) {
          living.insert(it.first);
        } else {
          living.erase(it.first);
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
