#include "rescue/etcd/backup/past.h"

#include "rescue/etcd/compare/key_index_builder.h"
#include "rescue/etcd/compare/key_match.h"
#include "rescue/etcd/mvcc/pinned_commit.h"
#include "rescue/etcd/mvcc/stable_read.h"

namespace rescue::backup {
namespace {

// The newest common revisions are read first, and then twice as many. Older ones matter only
// where compactions have removed the newer ones.
constexpr std::uint64_t kFirstRevisions = 64;
constexpr std::uint64_t kMaxRevisions = 300'000;

// Returns a summary that has the records after revision `after`, up to revision `last`.
Result<etcd::KeyIndex> ReadRevisions(const bolt::Database& database, std::uint64_t after,
                                     std::uint64_t last) {
  ASSIGN_OR_RETURN(const auto bounds, etcd::ReadRevisionBounds(database));
  ASSIGN_OR_RETURN(const auto bucket, database.FindBucket(AsBytes(etcd::kKeyBucket)));
  etcd::KeyIndexBuilder builder;
  const auto add = [&](ByteView key, ByteView value, bool /*is_bucket*/) {
    const auto record = etcd::DecodeKeyRecord(key, value);
    if (record && record->revision.main > last) return false;
    if (record) builder.Add(AsText(record->key), record->revision.main, etcd::StateOf(*record));
    return true;
  };
  const auto add_outline = [&](const etcd::KeyOutline& record) {
    builder.Add(AsText(record.key), record.revision.main, etcd::StateOf(record));
    return true;
  };
  const etcd::OutlineRequest request{.first = after + 1, .last = last, .value_crc = true};
  if (bucket && !etcd::SweepOutlines(*bucket, request, add_outline).is_finished) {
    builder = {};
    RETURN_IF_ERROR(bucket->ForEach(add, etcd::StartOfRevision(after + 1)));
  }
  etcd::KeyIndex index = std::move(builder).Finish(last, bounds.compacted);
  index.complete_shards = 0;
  index.objects_after = index.heartbeats_after = after;
  return index;
}

Result<etcd::KeyMatch> MatchRevisions(const bolt::Database& one, const bolt::Database& other,
                                      std::uint64_t after, std::uint64_t last) {
  ASSIGN_OR_RETURN(const auto ours, ReadRevisions(one, after, last));
  ASSIGN_OR_RETURN(const auto theirs, ReadRevisions(other, after, last));
  const etcd::RevisionScale scale;
  return etcd::MatchKeys({ours, scale}, {theirs, scale});
}

// Whether they began as one.
Result<etcd::KeyMatch> MatchOldest(const bolt::Database& one, const bolt::Database& other,
                                   std::uint64_t end) {
  for (std::uint64_t last = kFirstRevisions;; last *= 8) {
    ASSIGN_OR_RETURN(const auto match, MatchRevisions(one, other, 0, std::min(last, end)));
    if (match.has_common_past() || match.different || last >= end ||
        last > etcd::kMaxIndexedRevision)
      return match;
  }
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

Result<etcd::KeyMatch> MatchSnapshots(const bolt::Database& one, const bolt::Database& other) {
  ASSIGN_OR_RETURN(const auto ours, etcd::ReadRevisionBounds(one));
  ASSIGN_OR_RETURN(const auto theirs, etcd::ReadRevisionBounds(other));
  const std::uint64_t end = std::min(ours.latest, theirs.latest);
  // Every history begins with the empty key space.
  if (end <= 1) return etcd::KeyMatch{.identical = 1};
  etcd::KeyMatch newest;
  for (std::uint64_t count = kFirstRevisions; count < kMaxRevisions && !newest.different;
       count *= 2) {
    ASSIGN_OR_RETURN(newest, MatchRevisions(one, other, etcd::Excess(end, count), end));
    if (newest.different || (newest.identical == 0 && count < end)) continue;
    // The deletions after the last identical put were compared too, unless they are compacted.
    if (newest.agreed >= (ours.latest > end ? ours : theirs).compacted) newest.agreed = end;
    return newest;
  }
  ASSIGN_OR_RETURN(etcd::KeyMatch oldest, MatchOldest(one, other, end));
  if (newest.different) oldest.different = newest.different;
  return oldest;
}

Result<etcd::KeyMatch> MatchMember(const FileView& data, std::string_view path,
                                   const bolt::Database& snapshot) {
  constexpr int kMaxAttempts = 20;
  Result<etcd::PinnedCommit> commit;
  const auto pin = [&] { return (commit = etcd::TryToPinCommit(data, path)) && commit->file; };
  if (!etcd::RetryRead(pin, kMaxAttempts)) return etcd::KeyMatch();
  ASSIGN_OR_RETURN(const auto own, bolt::Database::Open(*commit->file));
  return MatchSnapshots(own, snapshot);
}

}  // namespace rescue::backup
