#include "rescue/etcd/backup/past.h"

#include "rescue/etcd/mvcc/key_record.h"

namespace rescue::backup {
namespace {

// Revisions are looked at newest first, so many at once, and then eight times as many. Of different
// pasts the newest ones differ; older ones only count where compactions have taken these.
constexpr std::uint64_t kFirstRevisions = 64;
constexpr std::uint64_t kMostRevisions = 300'000;

struct KeySpace {
  bolt::Bucket records;
  etcd::RevisionBounds bounds;
};

Result<std::optional<KeySpace>> Read(const bolt::Database& database) {
  ASSIGN_OR_RETURN(auto records, database.FindBucket(AsBytes(etcd::kKeyBucket)));
  if (!records) return std::nullopt;
  ASSIGN_OR_RETURN(const auto bounds, etcd::ReadRevisionBounds(database));
  return KeySpace{*std::move(records), bounds};
}

struct Compared {
  std::uint64_t same = 0;
  std::uint64_t different = 0;
};

// Whether `other` holds the writes of revisions from `start` to before `end` as `one` does, up to the
// first difference and to `most` of them. What it has compacted need not be there.
Status CompareWrites(const KeySpace& one, const KeySpace& other, std::uint64_t start,
                     std::uint64_t end, std::uint64_t most, Compared& compared) {
  Status read;
  const auto look = [&](ByteView key, ByteView value, bool) {
    const auto record = etcd::DecodeKeyRecord(key, value);
    if (record && record->revision.main >= end) return false;
    // A raised revision leaves a record without a key, which nobody wrote.
    if (!record || record->key.empty()) return true;
    const auto held = other.records.Get(key);
    if (!held) read = Fail(held.error());
    if (!held) return false;
    if (*held ? !IsSameWrite(**held, value) : record->revision.main > other.bounds.compacted) {
      ++compared.different;
    } else if (*held && !record->tombstone) {
      // A deletion has no value that could tell pasts apart.
      ++compared.same;
    }
    return compared.different == 0 && compared.same < most;
  };
  const auto first = etcd::EncodeRevision({start, 0});
  const Status walked = one.records.ForEach(look, ByteView(first).first(etcd::kRevisionSize));
  return read ? walked : read;
}

// Of two histories that part somewhere: whether they began as one. A cluster's first writes are
// nobody else's, but for one that every script makes.
Result<Kinship> FindOrigin(const KeySpace& one, const KeySpace& other, std::uint64_t end) {
  Compared ours;
  Compared theirs;
  RETURN_IF_ERROR(CompareWrites(one, other, 0, end, kFirstRevisions, ours));
  RETURN_IF_ERROR(CompareWrites(other, one, 0, end, kFirstRevisions, theirs));
  return std::min(ours.same, theirs.same) > 1 ? Kinship::kLeftPast : Kinship::kOtherCluster;
}

}  // namespace

bool IsSameWrite(ByteView record, ByteView other) {
  if (std::ranges::equal(record, other)) return true;
  const auto any = etcd::EncodeRevision({});
  const auto ours = etcd::DecodeKeyRecord(any, record);
  const auto theirs = etcd::DecodeKeyRecord(any, other);
  return ours && theirs && std::ranges::equal(ours->key, theirs->key) &&
         std::ranges::equal(ours->value, theirs->value) &&
         ours->create_revision == theirs->create_revision &&
         ours->mod_revision == theirs->mod_revision && ours->version == theirs->version;
}

Result<Kinship> Compare(const bolt::Database& one, const bolt::Database& other, bool has_gaps) {
  ASSIGN_OR_RETURN(auto ours, Read(one));
  ASSIGN_OR_RETURN(const auto theirs, Read(other));
  if (!ours || !theirs) return Kinship::kSamePast;
  if (has_gaps) ours->bounds.compacted = ours->bounds.latest;
  const std::uint64_t common = std::min(ours->bounds.latest, theirs->bounds.latest) + 1;
  std::uint64_t end = common;
  for (std::uint64_t count = kFirstRevisions; end > 1 && count < kMostRevisions; count *= 8) {
    const std::uint64_t start = end - std::min(end, count);
    Compared compared;
    RETURN_IF_ERROR(CompareWrites(*ours, *theirs, start, end, kMostRevisions, compared));
    RETURN_IF_ERROR(CompareWrites(*theirs, *ours, start, end, kMostRevisions, compared));
    if (compared.different > 0) return FindOrigin(*ours, *theirs, common);
    if (compared.same > 0) return Kinship::kSamePast;
    end = start;
  }
  return Kinship::kSamePast;
}

}  // namespace rescue::backup
