#include "rescue/etcd/mvcc/key_listing.h"

#include "rescue/common/base/activity.h"
#include "rescue/etcd/mvcc/key_outline.h"
#include "rescue/etcd/mvcc/key_table.h"

namespace rescue::etcd {
namespace {

// Collects the lowest live keys, and counts all.
class KeyCollector {
 public:
  explicit KeyCollector(const RangeRequest& request) : request_(request) {}

  Status Collect(const bolt::Database& database, std::uint64_t revision) {
    RETURN_IF_ERROR(Pass(database, revision));
    if (!cutoff_ || rows_.size() >= std::min<std::uint64_t>(request_.limit, live_.size()))
      return {};
    // So many of the kept keys were deleted later that dropped ones belong in the answer.
    cutoff_.reset();
    knows_live_keys_ = true;
    return Pass(database, revision);
  }

  std::uint64_t live_keys() const { return live_.size(); }

  std::deque<ListedKey> TakeRows() {
    if (request_.limit != 0 && rows_.size() > request_.limit) rows_.resize(request_.limit);
    return std::move(rows_);
  }

 private:
  // So many more rows than the limit are kept, because some may still be deleted.
  static constexpr std::uint64_t kSpareRows = 4096;

  static std::uint64_t MemoryOf(const ListedKey& row) {
    constexpr std::uint64_t kTableAndHeap = 56;
    return sizeof(row) + kTableAndHeap + row.key.size();
  }

  Status Pass(const bolt::Database& database, std::uint64_t revision) {
    bool has_room = true;
    RETURN_IF_ERROR(ForEachKeyOutline(database, {.last = revision}, [&](const KeyOutline& record) {
      return has_room = Add(record);
    }));
    if (memory_ > request_.max_memory) {
      return Fail(ErrorKind::kRefused, "too-many-keys",
                  fmt::format("cannot list the keys: the matching keys need more than {} of memory",
                              FormatSize(request_.max_memory)),
                  "specify a longer --prefix, or a --limit");
    }
    if (!has_room) return TooManyKeys("list the keys");
    const Activity activity("sorting the keys");
    SortAndPrune();
    return {};
  }

  bool Add(const KeyOutline& record) {
    const std::string_view key = AsText(record.key);
    if (key.empty() || !key.starts_with(request_.prefix) || key < request_.from) return true;
    if (knows_live_keys_ && (record.tombstone || live_.Find(record.key) == nullptr)) return true;
    if (record.tombstone) {
      RemoveRow(live_.Take(record.key));
      return true;
    }
    std::uint64_t* const position = live_.At(record.key);
    if (position == nullptr) return false;
    if (*position == KeyTable::kNone) {
      if (cutoff_ && key >= *cutoff_) return true;
      *position = rows_.size();
      memory_ += MemoryOf(rows_.emplace_back(ListedKey{.key = ToBytes(record.key)}));
    }
    ListedKey& row = rows_[*position];
    row.create_revision = record.create_revision;
    row.mod_revision = record.mod_revision;
    row.version = record.version;
    row.lease = record.lease;
    row.value_size = record.value_size;
    if (IsTooMany(rows_.size() / 2)) SortAndPrune();
    return memory_ <= request_.max_memory;
  }

  void RemoveRow(std::uint64_t position) {
    if (position == KeyTable::kNone) return;
    std::swap(rows_[position], rows_.back());
    memory_ -= MemoryOf(rows_.back());
    rows_.pop_back();
    if (position < rows_.size()) *live_.Find(rows_[position].key) = position;
  }

  bool IsTooMany(std::uint64_t rows) const {
    return request_.limit != 0 && rows > kSpareRows && rows - kSpareRows > request_.limit;
  }

  void SortAndPrune() {
    std::ranges::sort(rows_, {}, [](const ListedKey& row) { return AsText(row.key); });
    while (IsTooMany(rows_.size())) {
      cutoff_ = AsText(rows_.back().key);
      *live_.Find(rows_.back().key) = KeyTable::kNone;
      RemoveRow(rows_.size() - 1);
    }
    if (!cutoff_) return;  // This was the last pass.
    for (std::size_t i = 0; i < rows_.size(); ++i) *live_.Find(rows_[i].key) = i;
  }

  const RangeRequest& request_;
  KeyTable live_;  // the position of each key's row, if it has one
  std::deque<ListedKey> rows_;
  std::optional<std::string> cutoff_;  // No key from this one on has a row.
  bool knows_live_keys_ = false;
  std::uint64_t memory_ = 0;
};

Result<std::vector<Bytes>> ReadValues(const bolt::Database& database,
                                      const std::deque<ListedKey>& keys) {
  constexpr std::size_t kMaxLookups = 100;
  std::vector<Bytes> values(keys.size());
  std::vector<bool> is_found(keys.size());
  // The order of the records does not matter, so the filter takes the values itself.
  const auto take = [&](const KeyRecord& record) {
    const auto row = std::ranges::lower_bound(keys, AsText(record.key), {},
                                              [](const ListedKey& it) { return AsText(it.key); });
    if (row != keys.end() && Equal(row->key, record.key) && !record.tombstone &&
        row->mod_revision == record.mod_revision && row->version == record.version) {
      const auto position = static_cast<std::size_t>(row - keys.begin());
      values[position] = ToBytes(record.value);
      is_found[position] = true;
    }
    return false;
  };
  for (std::size_t i = 0; i < keys.size() && keys.size() <= kMaxLookups; ++i) {
    const std::uint64_t revision = keys[i].mod_revision;
    if (!is_found[i])
      RETURN_IF_ERROR(ForEachWantedRecord(database, {revision, revision}, take, {}));
  }
  if (compat::Contains(is_found, false))
    RETURN_IF_ERROR(ForEachWantedRecord(database, {}, take, {}));
  if (!compat::Contains(is_found, false)) return values;
  return Fail(ErrorKind::kDataDamaged, "bad-key-record",
              "cannot read a value: its record disappeared while the database was being read",
              "try again when no other process is writing to the database");
}

}  // namespace

Result<KeyListing> ListKeys(const bolt::Database& database, const RangeRequest& request) {
  ASSIGN_OR_RETURN(const auto bounds, ReadRevisionBounds(database));
  KeyListing listing;
  listing.latest_revision = bounds.latest;
  listing.compact_revision = bounds.compacted;
  ASSIGN_OR_RETURN(listing.revision, ChooseRevision(bounds, request.revision));
  {
    KeyCollector collector(request);
    RETURN_IF_ERROR(collector.Collect(database, listing.revision));
    listing.matching = collector.live_keys();
    listing.keys = collector.TakeRows();
  }
  if (request.values) {
    ASSIGN_OR_RETURN(listing.values, ReadValues(database, listing.keys));
  }
  return listing;
}

}  // namespace rescue::etcd
