#include "rescue/etcd/mvcc/keyspace.h"

#include "rescue/etcd/mvcc/backend.h"
#include "rescue/etcd/mvcc/key_table.h"

namespace rescue::etcd {
namespace {

struct Live {
  ListedKey listed;  // without key and value
  Bytes record;      // its key in bucket "key"
};
using LiveKeys = std::map<std::string, Live, std::less<>>;

// What one key costs besides its name: the node of the map with what is in it.
constexpr std::uint64_t kBytesPerKey = sizeof(LiveKeys::value_type) + 64;

Result<Bytes> ReadValue(const bolt::Bucket& bucket, ByteView record_key) {
  ASSIGN_OR_RETURN(const auto value, bucket.Get(record_key));
  if (!value) {
    return Fail(ErrorKind::kDataDamaged, "bad-key-record",
                "cannot read a value: its record disappeared while the database was being read",
                "try again when no other process is writing to the database");
  }
  ASSIGN_OR_RETURN(const auto record, DecodeKeyRecord(record_key, *value));
  return ToBytes(record.value);
}

// Of the records at or below the compact revision, in their order: can a reader at the hashed
// revision see them?
Result<std::vector<bool>> FindVisible(const bolt::Database& database, const KeySpaceHash& hashed,
                                      const std::function<void(const KeyRecord&)>& progress) {
  std::vector<bool> visible;
  KeyTable last;  // position of each key's newest visible record
  bool full = false;
  RETURN_IF_ERROR(ForEachKeyRecord(database, [&](const KeyRecord& record) {
    const std::uint64_t main = record.revision.main;
    // Newer records only matter where they hide an older one.
    const bool is_newer = main > hashed.compact_revision;
    if (main > hashed.revision || (is_newer && last.size() == 0)) return false;
    progress(record);
    std::uint64_t* const position = is_newer ? last.Find(record.key) : last.At(record.key);
    full = position == nullptr && !is_newer;
    if (position != nullptr && *position != KeyTable::kNone) {
      visible[std::exchange(*position, KeyTable::kNone)] = false;
    }
    if (is_newer || full) return !full;
    if (!record.tombstone) *position = visible.size();
    visible.push_back(!record.tombstone);
    return true;
  }));
  if (full) return TooManyKeys("hash the key space");
  return visible;
}

// Keeps the number of keys that are not deleted. False when there are too many to tell.
bool CountAlive(const KeyRecord& record, KeyTable& keys, std::uint64_t& alive) {
  std::uint64_t* const lives = keys.At(record.key);
  if (lives == nullptr) return false;
  if (*lives == 1) --alive;
  *lives = record.tombstone ? 0 : 1;
  alive += *lives;
  return true;
}

// Rare: only an unfinished compaction of a key space in which little or nothing is left needs it.
Result<bool> AnyKeyLives(const bolt::Database& database, std::uint64_t revision) {
  KeyTable keys;
  std::uint64_t alive = 0;
  bool full = false;
  RETURN_IF_ERROR(ForEachKeyRecord(database, [&](const KeyRecord& record) {
    if (record.revision.main > revision) return false;
    full = !CountAlive(record, keys, alive);
    return !full;
  }));
  if (full) return TooManyKeys("hash the key space");
  return alive > 0;
}

Result<std::uint64_t> ChooseCompactRevision(const RevisionBounds& bounds,
                                            const HashOptions& options, std::uint64_t revision) {
  const std::uint64_t wanted = options.compact_revision.value_or(bounds.compacted);
  if (wanted < bounds.compacted) {
    return Fail(ErrorKind::kUsage, "revision-compacted",
                fmt::format("cannot hash with compact revision {}: the database is already "
                            "compacted at revision {}",
                            wanted, bounds.compacted),
                "choose the higher of the two compact revisions");
  }
  if (wanted > revision) {
    return Fail(
        ErrorKind::kUsage, "revision-future",
        fmt::format("cannot hash revision {}: the compact revision {} is higher", revision, wanted),
        "choose a compact revision that is not above the revision to hash");
  }
  return wanted;
}

// The smallest sector: a backend is a multiple of it, a snapshot with its SHA-256 is not.
constexpr std::uint64_t kSector = 512;

Status ReadTrailer(const ReadableFile& file, SnapshotStatus& found) {
  if (!HasSnapshotTrailer(found.file_size)) return {};
  ASSIGN_OR_RETURN(const SnapshotDigests digests, ReadDigests(file, {}));
  found.stored_digest = digests.stored;
  found.digest = digests.computed;
  found.trailer =
      digests.stored == digests.computed ? SnapshotTrailer::kMatches : SnapshotTrailer::kDiffers;
  return {};
}

Status CheckPages(const ReadableFile& file, const SnapshotStatusOptions& options,
                  SnapshotStatus& found) {
  if (!options.check) return {};
  ASSIGN_OR_RETURN(found.check, bolt::Check(file, {.progress = options.progress}));
  if (found.check->clean()) return {};
  return Fail(ErrorKind::kDataDamaged, "backend-damaged",
              fmt::format("the database is corrupt: {}, the first on page {}: {}",
                          Plural(found.check->problem_count, "# problem", "# problems"),
                          found.check->problems.front().page, found.check->problems.front().reason),
              "use another survivor or snapshot, or run the `plan` command on this data to see "
              "what a rescue "
              "would lose");
}

// Its name and records into the hash; the records of bucket "key" are also counted.
Status AddBucket(const bolt::Database& database, const std::string& name, SnapshotStatus& found) {
  ASSIGN_OR_RETURN(const auto bucket, database.FindBucket(AsBytes(name)));
  if (!bucket) return {};
  found.hash = Crc32c(found.hash, AsBytes(name));
  const bool is_key_bucket = name == kKeyBucket;
  KeyTable keys;
  Status counted;
  RETURN_IF_ERROR(bucket->ForEach([&](ByteView key, ByteView value, bool is_bucket) {
    // bbolt gives a nested bucket's name with no value; etcd never makes one.
    if (is_bucket) value = {};
    found.hash = Crc32c(Crc32c(found.hash, key), value);
    ++found.total_keys;
    if (!is_key_bucket) return true;
    const auto record = DecodeKeyRecord(key, value);
    if (!record) {
      counted = Fail(record.error());
      return false;
    }
    found.revision = record->revision.main;
    if (!CountAlive(*record, keys, found.live_keys)) counted = TooManyKeys("count the keys");
    return counted.has_value();
  }));
  return counted;
}

Status ReadStorageVersion(const bolt::Database& database, SnapshotStatus& found) {
  ASSIGN_OR_RETURN(const auto meta, database.FindBucket(AsBytes("meta")));
  if (!meta) return {};
  ASSIGN_OR_RETURN(const auto version, meta->Get(AsBytes("storageVersion")));
  if (version) found.storage_version = Printable(*version, 32);
  return {};
}

}  // namespace

Result<KeyListing> ListKeys(const bolt::Database& database, const RangeRequest& request) {
  ASSIGN_OR_RETURN(const auto bounds, ReadRevisionBounds(database));
  KeyListing range;
  range.latest_revision = bounds.latest;
  range.compact_revision = bounds.compacted;
  ASSIGN_OR_RETURN(range.revision, ChooseRevision(bounds, request.revision));

  LiveKeys live;
  std::uint64_t memory = 0;
  RETURN_IF_ERROR(ForEachKeyRecord(database, [&](const KeyRecord& record) {
    if (record.revision.main > range.revision) return false;
    const std::string_view key = AsText(record.key);
    if (key.empty() || !key.starts_with(request.prefix) || key < request.from) return true;
    auto found = live.find(key);
    if (record.tombstone) {
      if (found == live.end()) return true;
      memory -= kBytesPerKey + key.size();
      live.erase(found);
      return true;
    }
    if (found == live.end()) {
      memory += kBytesPerKey + key.size();
      found = live.emplace(std::string(key), Live{}).first;
    }
    ListedKey& listed = found->second.listed;
    listed.create_revision = record.create_revision;
    listed.mod_revision = record.mod_revision;
    listed.version = record.version;
    listed.lease = record.lease;
    listed.value_size = record.value.size();
    found->second.record.assign(record.raw_key.begin(), record.raw_key.end());
    return memory <= request.max_memory;
  }));
  if (memory > request.max_memory) {
    return Fail(ErrorKind::kRefused, "too-many-keys",
                fmt::format("cannot list the keys: the matching keys need more than {} of memory",
                            FormatSize(request.max_memory)),
                "specify a longer --prefix");
  }
  range.matching = live.size();
  ASSIGN_OR_RETURN(const auto bucket, database.FindBucket(AsBytes(kKeyBucket)));
  for (auto& [key, found] : live) {
    if (request.limit != 0 && range.keys.size() >= request.limit) break;
    found.listed.key = ToBytes(AsBytes(key));
    if (request.values) {
      ASSIGN_OR_RETURN(found.listed.value, ReadValue(*bucket, found.record));
    }
    range.keys.push_back(std::move(found.listed));
  }
  return range;
}

Result<KeySpaceHash> HashKeySpace(const bolt::Database& database, const HashOptions& options) {
  ASSIGN_OR_RETURN(const auto bounds, ReadRevisionBounds(database));
  KeySpaceHash made;
  ASSIGN_OR_RETURN(made.revision, ChooseRevision(bounds, options.revision));
  ASSIGN_OR_RETURN(made.compact_revision, ChooseCompactRevision(bounds, options, made.revision));
  made.latest_revision = bounds.latest;
  made.compaction_pending = bounds.compaction_pending;

  const std::uint64_t total =
      2 * database.meta().high_water_mark * database.meta().page_size;  // two passes
  std::uint64_t done = 0;
  const auto progress = [&](const KeyRecord& record) {
    done += record.raw_key.size() + record.raw_value.size();
    if (options.progress) options.progress(done, total);
  };
  ASSIGN_OR_RETURN(const std::vector<bool> visible, FindVisible(database, made, progress));
  bool leave_out = options.compact_revision || compat::Contains(visible, true);
  if (!leave_out) {
    ASSIGN_OR_RETURN(leave_out, AnyKeyLives(database, made.revision));
  }

  std::uint64_t position = 0;
  made.hash = Crc32c(0, AsBytes(kKeyBucket));
  RETURN_IF_ERROR(ForEachKeyRecord(database, [&](const KeyRecord& record) {
    const std::uint64_t main = record.revision.main;
    if (main > made.revision) return false;
    progress(record);
    if (main <= made.compact_revision && leave_out) {
      const std::uint64_t at = position++;
      if (at >= visible.size() || !visible[at]) return true;
    }
    if (main == made.compact_revision && record.tombstone) return true;
    made.hash = Crc32c(Crc32c(made.hash, record.raw_key), record.raw_value);
    ++made.records;
    return true;
  }));
  return made;
}

std::string_view Name(SnapshotTrailer trailer) {
  return WordFor(trailer, {"absent", "matches", "differs"});
}

bool HasSnapshotTrailer(std::uint64_t size) { return size % kSector == kSha256Size; }

Result<SnapshotDigests> ReadDigests(
    const ReadableFile& file, const std::function<void(ByteView piece, std::uint64_t done)>& look) {
  const std::uint64_t covered = file.size() - kSha256Size;
  Sha256Hasher hasher;
  ReadBuffer buffer(kMiB);
  const auto piece = buffer.bytes();
  for (std::uint64_t at = 0; at < covered;) {
    const auto want = static_cast<std::size_t>(std::min<std::uint64_t>(kMiB, covered - at));
    ASSIGN_OR_RETURN(const std::size_t got, file.ReadAt(at, piece.first(want)));
    if (got == 0) {
      return Fail(ErrorKind::kDataDamaged, "bolt-truncated",
                  "cannot read the snapshot: it was truncated while it was being read",
                  "wait until the snapshot is completely written, then try again");
    }
    hasher.Update(piece.first(got));
    at += got;
    if (look) look(piece.first(got), at);
  }
  SnapshotDigests digests{.computed = hasher.Finish()};
  ASSIGN_OR_RETURN(const Bytes stored, ReadExactly(file, covered, kSha256Size));
  std::ranges::copy(stored, digests.stored.begin());
  return digests;
}

Status ReadSnapshotStatus(const ReadableFile& file, const SnapshotStatusOptions& options,
                          SnapshotStatus& found) {
  found = SnapshotStatus{};
  found.file_size = file.size();
  RETURN_IF_ERROR(ReadTrailer(file, found));
  ASSIGN_OR_RETURN(const auto database, bolt::Database::Open(file));
  found.total_size = database.meta().high_water_mark * database.meta().page_size;
  Status pages = CheckPages(file, options, found);
  if (!pages && pages.error().code != "backend-damaged") return pages;
  RETURN_IF_ERROR(ReadStorageVersion(database, found));
  ASSIGN_OR_RETURN(const auto names, database.Buckets());
  for (const auto& name : names) {
    auto walked = AddBucket(database, name, found);
    // What the check says about the same damage is more useful.
    if (!walked) return pages ? walked : pages;
  }
  return pages;
}

}  // namespace rescue::etcd
