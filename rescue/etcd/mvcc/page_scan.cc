#include "rescue/etcd/mvcc/page_scan.h"

#include "rescue/bolt/leaves.h"

namespace rescue::etcd {
namespace {

constexpr std::uint64_t kMaxLeafBytes = 256 * kMiB;

// A record names its revision twice, in its key and in its value. A revision bump has no value.
bool IsConsistent(const KeyRecord& record) {
  if (record.raw_value.empty()) return !record.tombstone;
  if (record.key.empty()) return false;
  if (record.tombstone) return record.value.empty();
  return record.mod_revision == record.revision.main;
}

Result<std::optional<bolt::PageInfo>> ReadLeafHeader(const ReadableFile& file,
                                                     const bolt::Meta& meta, std::uint64_t page) {
  ASSIGN_OR_RETURN(const Bytes bytes,
                   ReadExactly(file, page * meta.page_size, sizeof(bolt::PageHeader)));
  const bolt::PageInfo info =
      bolt::DecodeHeader(*ByteReader(bytes).Read<bolt::PageHeader>(), meta.page_size);
  const bool is_valid =
      bolt::CheckHeader(info, page, meta.high_water_mark) == bolt::PageDamage::kNone;
  if (!is_valid || !info.is_leaf() || info.extent() > kMaxLeafBytes) return std::nullopt;
  return info;
}

Result<bool> IsRootPage(const ReadableFile& file, const bolt::Meta& meta, std::uint64_t page) {
  ASSIGN_OR_RETURN(const auto leaf, bolt::LoadSlot(file, meta, {page, {}, {}}));
  return leaf && leaf->is_leaf() && leaf->has_buckets();
}

Trust TrustIn(const bolt::PageInfo& info, ByteView bytes, std::uint32_t index) {
  const bolt::OverflowState state = bolt::JudgeValue(info, bytes, index);
  if (state == bolt::OverflowState::kStale) return Trust::kStale;
  if (state == bolt::OverflowState::kTurnsToZeros) return Trust::kTurnsToZeros;
  const bolt::Element element =
      bolt::DecodeElement(bytes.subspan(sizeof(bolt::PageHeader)), index, /*is_leaf=*/true);
  const std::uint64_t last_byte = element.value_at() + element.value_size - 1;
  const bool is_in_one_page = element.key_at / info.page_size == last_byte / info.page_size;
  return is_in_one_page ? Trust::kCertain : Trust::kLikely;
}

std::uint64_t HighestMissingRevision(std::span<const LeafRecord> records) {
  std::uint64_t highest = 0;
  for (std::size_t i = 1; i < records.size(); ++i) {
    const KeyRecord& record = records[i].record;
    const bool skips = record.revision.main - records[i - 1].record.revision.main > 1;
    if (skips && !record.key.empty()) highest = record.revision.main - 1;
  }
  return highest;
}

}  // namespace

const KeyLeaf* PageScan::Find(std::uint64_t page) const {
  const auto leaf = std::ranges::lower_bound(leaves, page, {}, &KeyLeaf::page);
  return leaf != leaves.end() && leaf->page == page ? &*leaf : nullptr;
}

Result<LeafContent> ReadKeyLeaf(const ReadableFile& file, const bolt::Meta& meta,
                                std::uint64_t page) {
  LeafContent leaf;
  ASSIGN_OR_RETURN(const auto info, ReadLeafHeader(file, meta, page));
  if (!info) return leaf;
  ASSIGN_OR_RETURN(leaf.own_pages, bolt::CountOwnPages(file, *info));
  ASSIGN_OR_RETURN(leaf.bytes, ReadExactly(file, page * meta.page_size, info->extent()));

  const ByteView table = ByteView(leaf.bytes).subspan(sizeof(bolt::PageHeader));
  std::uint64_t end = info->element_table_end();
  bool ends_cleanly = false;
  for (std::uint32_t i = 0; i < info->count; ++i) {
    const bolt::Element element = bolt::DecodeElement(table, i, /*is_leaf=*/true);
    const auto key = Slice(leaf.bytes, element.key_at, element.key_size);
    const auto value = Slice(leaf.bytes, element.value_at(), element.value_size);
    // A valid key proves the page that it begins in, and so the end of the record before it.
    ends_cleanly = key && DecodeRevision(*key).has_value();
    if (element.is_bucket || element.key_at < end || !key || !value) break;
    const auto record = DecodeKeyRecord(*key, *value);
    if (!record || !IsConsistent(*record)) break;
    if (i > 0 && record->revision <= leaf.records.back().record.revision) break;
    end = element.value_at() + element.value_size;
    leaf.records.push_back({*record, TrustIn(*info, leaf.bytes, i)});
  }
  leaf.is_whole = leaf.records.size() == info->count;
  if (!leaf.is_whole && !ends_cleanly && !leaf.records.empty()) leaf.records.pop_back();
  return leaf;
}

Result<PageScan> ScanPages(const ReadableFile& file, const bolt::Meta& meta,
                           std::span<const bolt::PageRun> unreadable) {
  PageScan scan;
  for (std::uint64_t page = 2; page < meta.high_water_mark; ++page) {
    if (!unreadable.empty() && page >= unreadable.front().first) {
      page = unreadable.front().first + unreadable.front().count - 1;
      unreadable = unreadable.subspan(1);
      continue;
    }
    ASSIGN_OR_RETURN(const LeafContent leaf, ReadKeyLeaf(file, meta, page));
    if (leaf.own_pages == 0) continue;
    if (leaf.records.empty()) {
      ASSIGN_OR_RETURN(const bool is_root, IsRootPage(file, meta, page));
      if (is_root) scan.roots.push_back(page);
    } else {
      scan.leaves.push_back(
          {page, static_cast<std::uint32_t>(leaf.records.size()), leaf.is_whole,
           leaf.records.front().record.key.empty(),
           std::ranges::min(leaf.records, {}, &LeafRecord::trust).trust < Trust::kLikely,
           leaf.records.front().record.revision, leaf.records.back().record.revision});
      scan.highest_compacted =
          std::max(scan.highest_compacted, HighestMissingRevision(leaf.records));
      for (const LeafRecord& it : leaf.records) {
        if (it.record.lease != 0) scan.leases.insert(it.record.lease);
      }
    }
    page += leaf.own_pages - 1;
  }
  return scan;
}

}  // namespace rescue::etcd
