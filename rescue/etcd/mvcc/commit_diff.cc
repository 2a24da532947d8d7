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
  // A stale overflow page changes the end of a record, and leaves the part in the first page.
  std::uint64_t digest = 0;
  std::uint64_t offset = 0;  // in the file
  std::uint64_t bytes_in_first_page = 0;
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
      const std::uint64_t at = leaf->At(i).value_at();
      records[record->revision] = {
          std::string(AsText(record->key)), record->tombstone, DigestOf(value),
          slot.page * meta.page_size + at,
          std::min<std::uint64_t>(value.size(), meta.page_size - std::min(at, meta.page_size))};
    }
  }
  return records;
}

// A difference that begins in the first page is bit rot, and may be in either copy.
Result<bool> HasStaleOverflow(const ReadableFile& file, const DiffRecord& before,
                              const DiffRecord& after) {
  if (before.digest == after.digest) return false;
  if (LengthIn(before.digest) != LengthIn(after.digest)) return false;
  ASSIGN_OR_RETURN(const Bytes first, ReadExactly(file, before.offset, after.bytes_in_first_page));
  ASSIGN_OR_RETURN(const Bytes second, ReadExactly(file, after.offset, after.bytes_in_first_page));
  return first == second;
}

// `keys` maps keys to a revision. Returns a revision that is not followed by a later record of its
// key up to revision `compacted`, or 0.
Result<std::uint64_t> FindUnsuperseded(const bolt::Bucket& bucket,
                                       std::map<std::string_view, Revision> keys,
                                       std::uint64_t compacted) {
  if (keys.empty()) return 0;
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
  return keys.empty() ? 0 : keys.begin()->second.main;
}

// `after` holds no revision that is newer than the previous tree.
Result<std::string> CompareDiffRecords(const ReadableFile& file, const bolt::Bucket& newest,
                                       const DiffRecords& before, const DiffRecords& after,
                                       std::uint64_t compacted) {
  // The last put of each key among the records that only one tree has.
  std::map<std::string_view, Revision> obsolete;
  for (const auto& [revision, record] : before) {
    if (const auto kept = after.find(revision); kept != after.end()) {
      ASSIGN_OR_RETURN(const bool is_stale, HasStaleOverflow(file, record, kept->second));
      if (is_stale) return fmt::format("its last commit changed revision {}", revision.main);
    } else if (revision.main > compacted) {
      return fmt::format("its last commit lost revision {}", revision.main);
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
  ASSIGN_OR_RETURN(const std::uint64_t live,
                   FindUnsuperseded(newest, std::move(obsolete), compacted));
  return live == 0
             ? ""
             : fmt::format("the database's last commit wrongly dropped or restored revision {}",
                           live);
}

}  // namespace

Result<std::string> FindImpossibleChange(const bolt::Database& newest,
                                         const bolt::Database& previous, const ReadableFile& file) {
  ASSIGN_OR_RETURN(const auto after, newest.FindBucket(AsBytes(kKeyBucket)));
  ASSIGN_OR_RETURN(const auto before, previous.FindBucket(AsBytes(kKeyBucket)));
  if (!after || !before || after->is_inline() || before->is_inline()) return std::string();
  if (after->root_page() == before->root_page()) return std::string();
  ASSIGN_OR_RETURN(auto leaves,
                   bolt::DiffLeaves(file, newest.meta(), {before->root_page(), after->root_page()},
                                    kMaxChangedLeaves));
  ASSIGN_OR_RETURN(const auto last, before->Last());
  const auto latest = last ? DecodeRevision(last->first) : std::nullopt;
  if (!leaves || !latest) return std::string();

  // What the commit appended is compared with the WAL instead.
  std::size_t appended = std::erase_if((*leaves)[1], [&](const bolt::TreeSlot& slot) {
    return bolt::KeyLess(last->first, slot.from);
  });
  ASSIGN_OR_RETURN(const auto old_records, ReadDiffRecords(file, newest.meta(), (*leaves)[0]));
  if (!old_records) return std::string();
  ASSIGN_OR_RETURN(auto new_records, ReadDiffRecords(file, newest.meta(), (*leaves)[1]));
  if (!new_records)
    return std::string("a page of the database's last commit still has its old content");
  appended += std::erase_if(*new_records, [&](const auto& it) { return *latest < it.first; });

  if (appended == 0 &&
      std::ranges::equal(*old_records | std::views::keys, *new_records | std::views::keys)) {
    return std::string("the changes of the database's last commit are missing");
  }
  ASSIGN_OR_RETURN(const RevisionBounds bounds, ReadRevisionBounds(newest));
  return CompareDiffRecords(file, *after, *old_records, *new_records, bounds.compacted);
}

}  // namespace rescue::etcd
