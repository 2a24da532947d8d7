#include "rescue/etcd/mvcc/keyspace.h"

#include "rescue/common/base/activity.h"
#include "rescue/etcd/mvcc/key_table.h"

namespace rescue::etcd {
namespace {

// Keeps the number of keys that are not deleted. False when there are too many to tell.
bool CountAlive(const KeyOutline& record, KeyTable& keys, std::uint64_t& alive) {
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
  RETURN_IF_ERROR(ForEachKeyOutline(database, {.last = revision}, [&](const KeyOutline& record) {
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

Status AddKeyRecords(const bolt::Database& database, SnapshotStatus& found) {
  KeyTable keys;
  bool has_room = true;
  RETURN_IF_ERROR(ForEachKeyOutline(database, {.raw_crc = true}, [&](const KeyOutline& record) {
    found.hash = CombineCrc32c(found.hash, record.raw_crc, record.raw_size());
    ++found.total_keys;
    found.revision = record.revision.main;
    return has_room = CountAlive(record, keys, found.live_keys);
  }));
  return has_room ? Status() : TooManyKeys("count the keys");
}

// Adds the bucket's name and records to the hash.
Status AddBucket(const bolt::Database& database, const std::string& name, SnapshotStatus& found) {
  ASSIGN_OR_RETURN(const auto bucket, database.FindBucket(AsBytes(name)));
  if (!bucket) return {};
  found.hash = Crc32c(found.hash, AsBytes(name));
  if (name == kKeyBucket) return AddKeyRecords(database, found);
  return bucket->ForEach([&](ByteView key, ByteView value, bool is_bucket) {
    // bbolt gives a nested bucket's name with no value; etcd never makes one.
    if (is_bucket) value = {};
    found.hash = Crc32c(Crc32c(found.hash, key), value);
    ++found.total_keys;
    return true;
  });
}

Status ReadStorageVersion(const bolt::Database& database, SnapshotStatus& found) {
  ASSIGN_OR_RETURN(const auto meta, database.FindBucket(AsBytes("meta")));
  if (!meta) return {};
  ASSIGN_OR_RETURN(const auto version, meta->Get(AsBytes("storageVersion")));
  if (version) found.storage_version = Printable(*version, 32);
  return {};
}

}  // namespace

Result<KeySpaceHasher> KeySpaceHasher::For(const bolt::Database& database,
                                           const HashOptions& options) {
  ASSIGN_OR_RETURN(const auto bounds, ReadRevisionBounds(database));
  KeySpaceHasher hasher;
  KeySpaceHash& made = hasher.result_;
  ASSIGN_OR_RETURN(made.revision, ChooseRevision(bounds, options.revision));
  ASSIGN_OR_RETURN(made.compact_revision, ChooseCompactRevision(bounds, options, made.revision));
  made.latest_revision = bounds.latest;
  made.compaction_pending = bounds.compaction_pending;
  hasher.always_leaves_out_ = options.compact_revision.has_value();
  return hasher;
}

bool KeySpaceHasher::Add(const KeyOutline& record) {
  const std::uint64_t main = record.revision.main;
  if (main > result_.revision || is_full_) return false;
  const bool is_newer = main > result_.compact_revision;
  if (is_newer) {
    result_.hash = CombineCrc32c(result_.hash, record.raw_crc, record.raw_size());
    newer_bytes_ += record.raw_size();
    ++result_.records;
    ends_with_put_ = !record.tombstone;
    if (last_.size() == 0) return true;
  }
  std::uint64_t* const position = is_newer ? last_.Find(record.key) : last_.At(record.key);
  if (position == nullptr) {
    is_full_ = !is_newer;
    return is_newer;
  }
  if (*position != KeyTable::kNone) is_visible_[std::exchange(*position, KeyTable::kNone)] = false;
  if (is_newer || (record.tombstone && main == result_.compact_revision)) return true;
  if (!record.tombstone) *position = old_.size();
  is_visible_.push_back(!record.tombstone);
  old_.push_back({record.raw_crc, static_cast<std::uint32_t>(record.raw_size())});
  return true;
}

Result<KeySpaceHash> KeySpaceHasher::Finish(const bolt::Database& database) const {
  if (is_full_) return TooManyKeys("hash the key space");
  bool leaves_out =
      always_leaves_out_ || ends_with_put_ || old_.empty() || compat::Contains(is_visible_, true);
  if (!leaves_out) {
    ASSIGN_OR_RETURN(leaves_out, AnyKeyLives(database, result_.revision));
  }
  KeySpaceHash made = result_;
  std::uint32_t hash = Crc32c(0, AsBytes(kKeyBucket));
  for (std::size_t i = 0; i < old_.size(); ++i) {
    if (leaves_out && !is_visible_[i]) continue;
    hash = CombineCrc32c(hash, old_[i].crc, old_[i].size);
    ++made.records;
  }
  made.hash = CombineCrc32c(hash, result_.hash, newer_bytes_);
  return made;
}

Result<KeySpaceHash> HashKeySpace(const bolt::Database& database, const HashOptions& options) {
  ASSIGN_OR_RETURN(KeySpaceHasher hasher, KeySpaceHasher::For(database, options));
  OutlineRequest request{.raw_crc = true};
  if (options.revision != 0) request.last = options.revision;
  RETURN_IF_ERROR(ForEachKeyOutline(database, request,
                                    [&](const KeyOutline& record) { return hasher.Add(record); }));
  return hasher.Finish(database);
}

std::string_view Name(SnapshotTrailer trailer) {
  return WordFor(trailer, {"absent", "matches", "differs"});
}

bool HasSnapshotTrailer(std::uint64_t size) { return size % kSector == kSha256Size; }

Result<SnapshotDigests> ReadDigests(
    const ReadableFile& file, const std::function<void(ByteView piece, std::uint64_t done)>& look) {
  const std::uint64_t covered = file.size() - kSha256Size;
  Activity activity("verifying the checksum", covered);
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
    activity.Reach(at);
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
