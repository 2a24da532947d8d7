#include "rescue/etcd/mvcc/leaf_records.h"

#include <numeric>

namespace rescue::etcd {
namespace {

constexpr std::size_t kSectorSize = 512;
// The middle of a record's key: the separator, and the high bytes of the sub revision.
constexpr std::string_view kRevisionMark("_\0\0\0\0\0\0", 7);
constexpr std::size_t kRevisionMarkOffset = 8;

// The fields of a mvccpb.KeyValue at the start of some bytes, as far as they can be read.
struct RecordOutline {
  ByteView key;
  std::uint64_t mod_revision = 0;
  std::optional<std::size_t> size;  // absent if the bytes end inside a field
};

std::optional<std::uint64_t> TakeVarint(ByteView bytes, std::size_t& at) {
  std::uint64_t value = 0;
  for (unsigned shift = 0; shift < 64 && at < bytes.size(); shift += 7) {
    const auto byte = std::to_integer<std::uint64_t>(bytes[at++]);
    value |= (byte & 0x7f) << shift;
    if (byte < 0x80) return value;
  }
  return std::nullopt;
}

// etcd writes the fields in this order, and omits the empty ones.
RecordOutline ReadRecordOutline(ByteView bytes) {
  enum Tag : std::uint8_t {
    kKey = 0x0a,
    kCreated = 0x10,
    kModified = 0x18,
    kVersion = 0x20,
    kValue = 0x2a,
    kLease = 0x30,
  };
  RecordOutline outline;
  std::size_t at = 0;
  for (const Tag tag : {kKey, kCreated, kModified, kVersion, kValue, kLease}) {
    if (at == bytes.size() || bytes[at] != std::byte{tag}) continue;
    const auto number = TakeVarint(bytes, ++at);
    if (!number) return outline;
    if (tag == kModified) outline.mod_revision = *number;
    if (tag != kKey && tag != kValue) continue;
    const auto content = Slice(bytes, at, *number);
    if (!content) return outline;
    if (tag == kKey) outline.key = *content;
    at += content->size();
  }
  outline.size = at;
  return outline;
}

// Returns the start of a put whose end is missing or corrupt.
std::optional<LeafRecord> ReadCorruptRecord(const Revision& revision, ByteView value) {
  const RecordOutline outline = ReadRecordOutline(value);
  if (outline.key.empty() || outline.mod_revision != revision.main) return std::nullopt;
  LeafRecord corrupt{.record = {}, .trust = Trust::kCorrupt};
  corrupt.record.revision = revision;
  corrupt.record.key = outline.key;
  return corrupt;
}

// Returns the offset of the first record's key that begins at `from` or later.
std::optional<std::size_t> FindRecordKey(ByteView bytes, std::size_t from) {
  while (from + kTombstoneSize < bytes.size()) {
    // memmem would advance byte by byte through pages of zeros.
    const std::size_t mark = AsText(bytes).find(kRevisionMark, from + kRevisionMarkOffset);
    if (mark == std::string_view::npos) break;
    from = mark - kRevisionMarkOffset;
    const auto key = Slice(bytes, from, kRevisionSize);
    if (!key) break;
    const ByteView after = bytes.subspan(from + kRevisionSize);
    if (AsText(after).starts_with("t\x0a") || ReadCorruptRecord(*DecodeRevision(*key), after)) {
      return from;
    }
    ++from;
  }
  return std::nullopt;
}

// One of a put's numbers is corrupt. Of the two revisions that it names, this takes the one nearer
// to `neighbour`, so that the leaf never spans revisions that it did not have.
void CorrectNumbers(KeyRecord& put, std::uint64_t neighbour) {
  const auto distance = [&](std::uint64_t main) {
    return std::max(main, neighbour) - std::min(main, neighbour);
  };
  std::uint64_t& main = put.revision.main;
  if (put.version == 1) neighbour = put.create_revision;  // which names it a third time
  if (put.mod_revision != 0 && distance(put.mod_revision) < distance(main)) main = put.mod_revision;
  put.mod_revision = main;
  put.create_revision = std::min(put.create_revision, main);
  put.version = std::max<std::uint64_t>(put.version, 1);
}

class LeafDecoder {
 public:
  LeafDecoder(ByteView bytes, std::uint64_t page_size, bool may_correct)
      : bytes_(bytes), page_size_(page_size), may_correct_(may_correct) {}

  LeafRecords Decode(std::uint64_t page) {
    auto info = ReadNodeHeader(bytes_, page, page_size_);
    const bool has_table = info && info->is_leaf() && info->element_table_end() <= bytes_.size();
    if (has_table) {
      const std::uint16_t count = bolt::ImpliedCount(*info, bytes_);
      if (count != info->count) (may_correct_ ? is_corrected_ : is_damaged_) = true;
      if (is_corrected_) info->count = count;
      records_.reserve(info->count);
      ReadTable(*info, bytes_);
    }
    if (!has_table || is_damaged_ || has_foreign_records_) SearchRecords();
    JudgeZeroSectors(has_table && !is_damaged_);
    const bool is_whole = has_table && !is_damaged_ && !is_partial_ &&
                          info->extent() == bytes_.size() && records_.size() == info->count;
    return {std::move(records_), is_whole, is_corrected_};
  }

 private:
  std::size_t OffsetOf(ByteView part) const {
    return static_cast<std::size_t>(part.data() - bytes_.data());
  }

  // `image` is the leaf, or the page of an inline bucket inside it.
  void ReadTable(const bolt::PageInfo& info, ByteView image) {
    const ByteView table = image.subspan(sizeof(bolt::PageHeader));
    std::uint64_t end = info.element_table_end();
    bool has_previous = false;
    for (std::uint32_t i = 0; i < info.count; ++i) {
      const bolt::Element element = bolt::DecodeElement(table, i, /*is_leaf=*/true);
      const bool follows = std::exchange(has_previous, false);
      const bool is_in_place = element.key_at >= end && element.key_size > 0 &&
                               element.value_at() + element.value_size <= info.extent();
      const auto key = Slice(image, element.key_at, element.key_size);
      const auto value = Slice(image, element.value_at(), element.value_size);
      const bool is_cut_off = !value && (!key || DecodeRevision(*key));
      if (is_in_place && (element.is_bucket || is_cut_off)) {
        is_partial_ = true;
        if (element.is_bucket && value && AsText(*key) == kKeyBucket) ReadInlineBucket(*value);
        if (!element.is_bucket && key) AddCorrupt(*key, image.subspan(element.value_at()));
        continue;
      }
      if (!is_in_place || !DecodeRevision(*key)) {
        // Whatever destroyed this element may begin in the previous record.
        if (follows && is_in_place) records_.back().trust = Trust::kCorrupt;
        is_damaged_ = true;
        continue;
      }
      end = element.value_at() + element.value_size;
      auto record = DecodeKeyRecord(*key, *value);
      const bool corrects = record && !IsConsistentRecord(*record) && may_correct_ &&
                            !std::exchange(is_corrected_, true);
      if (corrects) CorrectNumbers(*record, RevisionBeside(info, image, i));
      has_previous = record && IsConsistentRecord(*record) && IsAscending(record->revision);
      if (has_previous) {
        records_.push_back({*record, JudgeElement(info, image, i, *record), follows});
        if (corrects) records_.back().trust = std::min(records_.back().trust, Trust::kSuspect);
      } else {
        AddCorrupt(*key, *value);
      }
      is_damaged_ = is_damaged_ || !has_previous;
      is_partial_ = is_partial_ || (has_previous && records_.back().trust == Trust::kCorrupt);
    }
  }

  // Returns the middle between the element's neighbours, the revision of its only one, or 0.
  static std::uint64_t RevisionBeside(const bolt::PageInfo& info, ByteView image,
                                      std::uint32_t index) {
    std::uint64_t middle = 0;
    for (std::uint32_t i = index == 0 ? 1 : index - 1; i <= index + 1 && i < info.count; i += 2) {
      const auto element =
          bolt::DecodeElement(image.subspan(sizeof(bolt::PageHeader)), i, /*is_leaf=*/true);
      const auto revision = Slice(image, element.key_at, element.key_size).and_then(DecodeRevision);
      if (revision) middle = middle == 0 ? revision->main : std::midpoint(middle, revision->main);
    }
    return middle;
  }

  void ReadInlineBucket(ByteView value) {
    ByteReader reader(value);
    const auto bucket = reader.Read<bolt::BucketHeader>();
    if (!bucket || bucket->root_page != 0 || std::exchange(has_inline_bucket_, true)) return;
    const ByteView image = value.subspan(sizeof(bolt::BucketHeader));
    const auto info = ReadNodeHeader(image, 0, image.size());
    if (info && info->is_leaf() && info->overflow == 0) ReadTable(*info, image);
  }

  bool IsAscending(const Revision& revision) const {
    return records_.empty() || records_.back().record.revision < revision;
  }

  void AddCorrupt(ByteView key, ByteView value) {
    const auto revision = DecodeRevision(key);
    const auto corrupt = revision ? ReadCorruptRecord(*revision, value) : std::nullopt;
    if (corrupt && IsAscending(*revision)) records_.push_back(*corrupt);
  }

  bool IsInOnePage(const KeyRecord& record) const {
    const std::size_t first = OffsetOf(record.raw_key);
    const std::size_t last = first + record.raw_key.size() + record.raw_value.size() - 1;
    return first / page_size_ == last / page_size_;
  }

  Trust JudgeElement(const bolt::PageInfo& info, ByteView image, std::uint32_t index,
                     const KeyRecord& record) {
    if (IsInOnePage(record)) return Trust::kCertain;
    const bolt::OverflowState state = bolt::JudgeValue(info, image, index);
    const bool holds_records = FindRecordKey(record.raw_value, 0).has_value();
    has_foreign_records_ = has_foreign_records_ || holds_records;
    if (state == bolt::OverflowState::kStale) return Trust::kCorrupt;
    const bool is_plausible = state == bolt::OverflowState::kPlausible && !holds_records;
    return is_plausible ? Trust::kLikely : Trust::kSuspect;
  }

  // Returns the record whose key is at `at`. It is complete if the next key or the padding follows.
  std::optional<LeafRecord> ReadFoundRecord(std::size_t at) const {
    const bool is_tombstone = bytes_[at + kRevisionSize] == std::byte{'t'};
    const ByteView key = bytes_.subspan(at, is_tombstone ? kTombstoneSize : kRevisionSize);
    const ByteView rest = bytes_.subspan(at + key.size());
    const std::size_t size = ReadRecordOutline(rest).size.value_or(0);
    const auto record = DecodeKeyRecord(key, rest.first(size));
    const ByteView after = rest.subspan(size, std::min(kRevisionSize, rest.size() - size));
    if (size == 0 || !record || !IsConsistentRecord(*record) ||
        (!IsZero(after) && !DecodeRevision(after))) {
      return ReadCorruptRecord(*DecodeRevision(key), rest);
    }
    if (IsInOnePage(*record)) return LeafRecord{*record, Trust::kCertain};
    constexpr std::size_t kProbe = 16;
    const bool is_odd = FindRecordKey(record->raw_value, 0) ||
                        IsZero(record->raw_value.last(std::min(kProbe, size)));
    return LeafRecord{*record, is_odd ? Trust::kSuspect : Trust::kLikely};
  }

  // Adds the records that the element table does not lead to.
  void SearchRecords() {
    std::map<Revision, LeafRecord> found;
    for (const LeafRecord& it : records_) found.emplace(it.record.revision, it);
    std::size_t previous_end = 0;
    for (auto at = FindRecordKey(bytes_, 0); at; at = FindRecordKey(bytes_, *at + 1)) {
      auto record = ReadFoundRecord(*at);
      if (!record) continue;
      record->follows_previous = *at == previous_end && *at != 0;
      const KeyRecord& decoded = record->record;
      previous_end = *at + decoded.raw_key.size() + decoded.raw_value.size();
      found.emplace(decoded.revision, *record);
    }
    records_.clear();
    for (auto& [revision, it] : found) {
      // Records of another leaf may lie between two neighbours.
      const ByteView before = records_.empty() ? ByteView() : records_.back().record.raw_value;
      it.follows_previous = it.follows_previous && !before.empty() &&
                            before.data() + before.size() == it.record.raw_key.data();
      records_.push_back(it);
    }
  }

  // Disks and rescue tools leave zeros in the place of a sector that they have lost.
  void JudgeZeroSectors(bool is_intact) {
    constexpr std::size_t kLongestZeroEnd = 3;  // Protobuf messages often end with a zero.
    for (LeafRecord& it : records_) {
      if (it.trust == Trust::kCorrupt) continue;
      const std::size_t first = OffsetOf(it.record.raw_key);
      const std::size_t end = first + it.record.raw_key.size() + it.record.raw_value.size();
      for (std::size_t at = (first / kSectorSize + 1) * kSectorSize; at < end; at += kSectorSize) {
        if (bytes_[at] != std::byte{0} || !IsZero(bytes_.subspan(at, kSectorSize))) continue;
        if (!is_intact) it.trust = Trust::kCorrupt;
        if (is_intact && end - at > kLongestZeroEnd) it.trust = Trust::kSuspect;
      }
    }
  }

  ByteView bytes_;
  std::uint64_t page_size_;
  bool may_correct_;
  bool is_corrected_ = false;
  std::vector<LeafRecord> records_;
  bool is_damaged_ = false;  // An element is invalid.
  bool is_partial_ = false;  // An element is a bucket, or continues in a page that is not its own.
  bool has_foreign_records_ = false;
  bool has_inline_bucket_ = false;
};

}  // namespace

std::optional<bolt::PageInfo> ReadNodeHeader(ByteView bytes, std::uint64_t page,
                                             std::uint64_t page_size) {
  const auto header = ByteReader(bytes).Read<bolt::PageHeader>();
  if (!header) return std::nullopt;
  const bolt::PageInfo info = bolt::DecodeHeader(*header, page_size);
  const bool is_node = info.id == page && (info.is_leaf() || info.is_branch());
  return is_node && info.element_table_end() <= info.extent() ? std::optional(info) : std::nullopt;
}

LeafRecords DecodeLeaf(ByteView bytes, std::uint64_t page, std::uint64_t page_size) {
  LeafRecords leaf = LeafDecoder(bytes, page_size, /*may_correct=*/true).Decode(page);
  // A correction counts only if it explains all the damage.
  if (leaf.is_whole || !leaf.is_corrected) return leaf;
  return LeafDecoder(bytes, page_size, /*may_correct=*/false).Decode(page);
}

}  // namespace rescue::etcd
