#include "rescue/etcd/mvcc/commit_diff.h"

#include "rescue/etcd/bolt/leaves.h"
#include "rescue/etcd/mvcc/key_filter.h"

namespace rescue::etcd {
namespace {

constexpr std::size_t kMaxChangedLeaves = 50'000;

// A record of a leaf that only one of the two trees has.
struct DiffRecord {
  std::string key;
  bool is_tombstone = false;
  std::uint64_t digest = 0;
};
using DiffRecords = std::map<Revision, DiffRecord>;

// Returns nullopt if one of the leaves is corrupt.
Result<std::optional<DiffRecords>> ReadDiffRecords(const ReadableFile& file, const bolt::Meta& meta,
                                                   std::span<const bolt::TreeSlot> slots) {
  DiffRecords records;
  Bytes key_scratch;
  Bytes value_scratch;
  for (const bolt::TreeSlot& slot : slots) {
    ASSIGN_OR_RETURN(const auto leaf, bolt::LoadSlot(file, meta, slot));
    if (!leaf || !leaf->is_leaf()) return std::nullopt;
    ASSIGN_OR_RETURN(const std::uint64_t own_pages, bolt::CountOwnPages(file, leaf->info()));
    if (own_pages <= leaf->info().overflow) return std::nullopt;
    for (std::uint32_t i = 0; i < leaf->count(); ++i) {
      ASSIGN_OR_RETURN(const ByteView key, leaf->Key(i, key_scratch));
      ASSIGN_OR_RETURN(const ByteView value, leaf->Value(i, value_scratch));
      const auto record = DecodeKeyRecord(key, value);
      if (!record) return std::nullopt;
      records[record->revision] = {std::string(AsText(record->key)), record->tombstone,
                                   DigestOf(value)};
    }
  }
  return records;
}

// `keys` maps keys to a revision. Returns true if each is followed by a later record of its key up to
// revision `compacted`.
Result<bool> AreSuperseded(const bolt::Bucket& bucket, std::map<std::string_view, Revision> keys,
                           std::uint64_t compacted) {
  if (keys.empty()) return true;
  const auto from = EncodeRevision(std::ranges::min(keys | std::views::values));
  const auto may_be_wanted = SieveOf(keys);
  const auto visit = [&](ByteView key, ByteView value, bool) {
    if (DecodeRevision(key).value_or(Revision()).main > compacted) return false;
    if (!MayBeWanted(value, may_be_wanted)) return true;
    const auto record = DecodeKeyRecord(key, value);
    const auto wanted = record ? keys.find(AsText(record->key)) : keys.end();
    if (wanted != keys.end() && wanted->second < record->revision) keys.erase(wanted);
    return !keys.empty();
  };
  RETURN_IF_ERROR(bucket.ForEach(visit, ByteView(from).first(kRevisionSize)));
  return keys.empty();
}

// `after` holds no revision that is newer than the previous tree.
Result<bool> DifferOnlyByCompaction(const bolt::Bucket& newest, const DiffRecords& before,
                                    const DiffRecords& after, std::uint64_t compacted) {
  // The last put of each key among the records that only one tree has.
  std::map<std::string_view, Revision> obsolete;
  for (const auto& [revision, record] : before) {
    if (const auto kept = after.find(revision); kept != after.end()) {
      if (record.digest != kept->second.digest) return false;
    } else if (revision.main > compacted) {
      return false;
    } else if (record.is_tombstone) {
      obsolete.erase(record.key);
    } else {
      obsolete[record.key] = revision;
    }
  }
  for (const auto& [revision, record] : after) {
    if (before.contains(revision) || record.is_tombstone || revision.main > compacted) continue;
    obsolete[record.key] = std::max(obsolete[record.key], revision);
  }
  return AreSuperseded(newest, std::move(obsolete), compacted);
}

}  // namespace

Result<CheckResult> CompareCommits(const bolt::Database& newest, const bolt::Database& previous,
                                   const ReadableFile& file) {
  auto not_compared = CheckResult::Inconclusive("its last two commits cannot be compared");
  ASSIGN_OR_RETURN(const auto after, newest.FindBucket(AsBytes(kKeyBucket)));
  ASSIGN_OR_RETURN(const auto before, previous.FindBucket(AsBytes(kKeyBucket)));
  if (!after || !before) return not_compared;
  if (after->root_page() == before->root_page()) return CheckResult::Passed();
  if (after->is_inline() || before->is_inline()) return not_compared;
  ASSIGN_OR_RETURN(auto leaves,
                   bolt::DiffLeaves(file, newest.meta(), {before->root_page(), after->root_page()},
                                    kMaxChangedLeaves));
  ASSIGN_OR_RETURN(const auto last, before->Last());
  const auto latest = last ? DecodeRevision(last->first) : std::nullopt;
  if (!leaves || !latest) return not_compared;

  // What the commit appended is compared with the WAL instead.
  std::size_t appended = std::erase_if((*leaves)[1], [&](const bolt::TreeSlot& slot) {
    return bolt::KeyLess(last->first, slot.from);
  });
  ASSIGN_OR_RETURN(const auto old_records, ReadDiffRecords(file, newest.meta(), (*leaves)[0]));
  ASSIGN_OR_RETURN(auto new_records, ReadDiffRecords(file, newest.meta(), (*leaves)[1]));
  if (!old_records || !new_records) return not_compared;
  appended += std::erase_if(*new_records, [&](const auto& it) { return *latest < it.first; });

  if (appended == 0 &&
      std::ranges::equal(*old_records | std::views::keys, *new_records | std::views::keys)) {
    return CheckResult::Inconclusive("the changes of its last commit are missing");
  }
  ASSIGN_OR_RETURN(const RevisionBounds bounds, ReadRevisionBounds(newest));
  ASSIGN_OR_RETURN(const bool follows,
                   DifferOnlyByCompaction(*after, *old_records, *new_records, bounds.compacted));
  return follows ? CheckResult::Passed()
                 : CheckResult::Inconclusive("its last two commits contradict each other");
}

}  // namespace rescue::etcd
