#include "rescue/etcd/mvcc/salvage.h"

#include "rescue/bolt/page.h"

namespace rescue::etcd {
namespace {

constexpr std::uint64_t kLongestPage = 16 * kMiB;
constexpr std::size_t kDiskSector = 512;
constexpr std::uint64_t kSmallestRecord = 40;  // with its place in the page's table

// The record at the start of `bytes`: fields of mvccpb.KeyValue in their order, without its length.
ByteView TakeRecord(ByteView bytes) {
  std::size_t at = 0;
  unsigned last = 0;
  const auto number = [&]() -> std::optional<std::uint64_t> {
    std::uint64_t value = 0;
    for (unsigned shift = 0; shift < 64 && at < bytes.size(); shift += 7) {
      const auto byte = std::to_integer<std::uint64_t>(bytes[at++]);
      value |= (byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
    return std::nullopt;
  };
  while (at < bytes.size()) {
    const auto tag = std::to_integer<unsigned>(bytes[at]);
    const bool is_text = tag == 0x0a || tag == 0x2a;
    if (tag <= last || (!is_text && tag != 0x10 && tag != 0x18 && tag != 0x20 && tag != 0x30)) {
      break;
    }
    ++at;
    const auto value = number();
    if (!value || (is_text && *value > bytes.size() - at)) return {};
    if (is_text) at += static_cast<std::size_t>(*value);
    last = tag;
  }
  return bytes.first(at);
}

// What disks and rescue tools leave in the place of a sector that they could not read.
bool HoldsLostSector(ByteView page, std::size_t from, std::size_t to) {
  for (std::size_t at = from / kDiskSector * kDiskSector; at < to; at += kDiskSector) {
    if (IsZero(page.subspan(at, kDiskSector))) return true;
  }
  return false;
}

// A record says twice which revision it is of: in its key and in its value.
bool IsWhole(const KeyRecord& record) {
  if (record.key.empty()) return false;
  if (record.tombstone) return record.mod_revision == 0 && record.value.empty();
  return record.mod_revision == record.revision.main && record.version > 0 &&
         record.create_revision > 0 && record.create_revision <= record.mod_revision;
}

class Salvager {
 public:
  Salvager(const ReadableFile& file, const bolt::CheckReport& check) : file_(file), check_(check) {}

  void ReadBelow(std::uint64_t page, Gap& gap) {
    if (page < 2 || page >= check_.meta.high_water_mark || !seen_.insert(page).second) return;
    const auto loaded = bolt::LoadedPage::Load(file_, check_.meta, page);
    if (!loaded) return ReadDamagedPage(page, gap);
    Bytes key_scratch;
    Bytes value_scratch;
    for (std::uint32_t i = 0; i < loaded->count(); ++i) {
      if (!loaded->is_leaf()) {
        ReadBelow(loaded->At(i).child, gap);
        continue;
      }
      const auto key = loaded->Key(i, key_scratch);
      const auto value = loaded->Value(i, value_scratch);
      if (!key || !value) continue;
      if (const auto record = DecodeKeyRecord(*key, *value)) Keep(*record, /*is_proven=*/true, gap);
    }
  }

 private:
  bolt::PageInfo HeaderOf(std::uint64_t page) const {
    const std::uint64_t page_size = check_.meta.page_size;
    const auto bytes = ReadExactly(file_, page * page_size, sizeof(bolt::PageHeader));
    if (!bytes) return {};
    return bolt::DecodeHeader(*ByteReader(*bytes).Read<bolt::PageHeader>(), page_size);
  }

  bool FollowBranch(ByteView page, Gap& gap) {
    bool leads_on = false;
    for (std::size_t at = sizeof(bolt::PageHeader);
         at + bolt::kElementSize <= check_.meta.page_size; at += bolt::kElementSize) {
      const auto child = bolt::DecodeElement(page.subspan(at), 0, /*is_leaf=*/false).child;
      if (child < check_.meta.high_water_mark &&
          bolt::LoadedPage::Load(file_, check_.meta, child)) {
        ReadBelow(child, gap);
        leads_on = true;
      }
    }
    return leads_on;
  }

  void ReadDamagedPage(std::uint64_t page, Gap& gap) {
    const std::uint64_t page_size = check_.meta.page_size;
    const bolt::PageInfo info = HeaderOf(page);
    const bool has_header = info.id == page && (info.is_leaf() || info.is_branch());
    std::uint64_t end = page + 1;  // where the next page says that it is one
    while (end < check_.meta.high_water_mark && (end - page) * page_size < kLongestPage &&
           HeaderOf(end).id != end) {
      ++end;
    }
    const auto bytes = ReadExactly(file_, page * page_size, (end - page) * page_size);
    if (!bytes) return;
    const ByteView all(*bytes);
    const bool is_branch = has_header && info.is_branch();
    if ((!has_header || is_branch) && FollowBranch(all, gap)) return;
    if (is_branch) return;
    // On the bucket's root hangs all of it.
    const bool is_root = gap.first <= Revision{1, 0} && gap.is_open();
    gap.most = has_header ? info.count : is_root ? Gap::kOpen : all.size() / kSmallestRecord;
    for (std::size_t at = sizeof(bolt::PageHeader); at + etcd::kTombstoneSize < all.size(); ++at) {
      const ByteView rest = all.subspan(at);
      const bool deletes = rest[etcd::kRevisionSize] == std::byte{'t'};
      const ByteView key = rest.first(deletes ? etcd::kTombstoneSize : etcd::kRevisionSize);
      if (!DecodeRevision(key)) continue;
      const ByteView value = TakeRecord(rest.subspan(key.size()));
      const auto record = DecodeKeyRecord(key, value);
      if (!record || !IsWhole(*record)) continue;
      const std::size_t behind = at + key.size() + value.size();
      if (!HoldsLostSector(all, at, behind)) Keep(*record, /*is_proven=*/false, gap);
      at = behind - 1;
    }
  }

  static void Keep(const KeyRecord& record, bool is_proven, Gap& gap) {
    if (!gap.Holds(record.revision)) return;
    gap.found.push_back(
        {record.revision, ToBytes(record.raw_key), ToBytes(record.raw_value), is_proven});
  }

  const ReadableFile& file_;
  const bolt::CheckReport& check_;
  std::set<std::uint64_t> seen_;  // pages
};

}  // namespace

std::vector<Gap> FindGaps(const ReadableFile& backend, const bolt::CheckReport& check,
                          std::uint64_t latest) {
  std::vector<Gap> gaps;
  Salvager salvager(backend, check);
  // A damaged key may name any revision. Where the last page is damaged, so may be those before it.
  Revision end{latest + 1, 0};
  for (const bolt::PageProblem& problem : check.problems) {
    if (problem.bucket != kKeyBucket || !problem.until.empty()) continue;
    end = std::max(end, DecodeRevision(problem.from).value_or(end));
  }
  for (const bolt::PageProblem& problem : check.problems) {
    if (problem.bucket != kKeyBucket || !problem.is_damage()) continue;
    Gap& gap = gaps.emplace_back();
    gap.first = DecodeRevision(problem.from).value_or(Revision{1, 0});
    if (const auto until = DecodeRevision(problem.until)) gap.until = std::min(*until, end);
    salvager.ReadBelow(problem.drop_page, gap);
  }
  for (const bolt::UnreadableRecord& record : check.unreadable) {
    const auto revision = DecodeRevision(record.key);
    if (record.bucket != kKeyBucket || !revision) continue;
    gaps.push_back({*revision, {revision->main, revision->sub + 1}, 0, {}});
  }
  std::ranges::sort(gaps, {}, &Gap::first);
  return gaps;
}

}  // namespace rescue::etcd
