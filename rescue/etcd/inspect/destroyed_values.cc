#include "rescue/etcd/inspect/destroyed_values.h"

#include "rescue/common/base/checksum.h"
#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/bolt/meta.h"
#include "rescue/etcd/mvcc/leaf_records.h"
#include "rescue/etcd/mvcc/online_sweep.h"

namespace rescue::etcd {
namespace {

// etcd accepts requests of 1.5 MiB by default, and a leaf holds a few of them.
constexpr std::uint64_t kLargestSearchedLeaf = 256 * kMiB;

// Returns the leaf or branch that begins before `offset` and includes it, if there is one.
std::optional<bolt::PageInfo> FindNodeAround(const ReadableFile& file, std::uint64_t page_size,
                                             std::uint64_t offset) {
  for (std::uint64_t page = offset / page_size; page >= 2; --page) {
    const std::uint64_t start = page * page_size;
    const auto bytes = ReadExactly(file, start, sizeof(bolt::PageHeader));
    if (!bytes || offset - start > kLargestSearchedLeaf) break;
    const auto node = ReadNodeHeader(*bytes, page, page_size);
    if (node && node->extent() <= kLargestSearchedLeaf && start + node->extent() > offset) {
      return node;
    }
  }
  return std::nullopt;
}

// Returns the record's key, unless it was an old copy, or a recovery has replaced it.
std::optional<std::string> FindKeyInUse(const bolt::Database& database,
                                        const DestroyedRecord& destroyed) {
  const auto keys = database.Root().FindBucket(AsBytes(kKeyBucket));
  if (!keys || !*keys) return std::nullopt;
  const auto encoded = EncodeRevision(destroyed.revision);
  const ByteView key = ByteView(encoded).first(kRevisionSize);
  const auto value = (*keys)->Get(key);
  if (!value || !*value || Crc32c(0, **value) != destroyed.crc) return std::nullopt;
  const auto record = DecodeKeyRecord(key, **value);
  return record ? std::optional(std::string(AsText(record->key))) : std::nullopt;
}

bool IsWrittenAfter(const FileView& data, std::string_view path, std::string_view key,
                    std::uint64_t revision) {
  bool is_written = false;
  const auto visit = [&](const KeyOutline& it) {
    is_written = AsText(it.key) == key;
    return !is_written;
  };
  return SweepBesideEtcd(data, path, {.first = revision + 1}, ForOutlines({}, visit)) && is_written;
}

void NoteDestroyedKey(std::string_view key, Recovery& recovery) {
  recovery.loss.keys.Add(key, Harm::kCorrupt);
  if (recovery.is_corrupt()) return;
  recovery.is_only_behind = false;
  recovery.cause = fmt::format("a sector in the value of {} is destroyed", Printable(key, 200));
}

}  // namespace

std::vector<DestroyedRecord> FindDestroyedRecords(const ReadableFile& file) {
  std::vector<DestroyedRecord> records;
  const auto metas = bolt::ReadMetas(file);
  const bolt::Meta* const meta = metas ? bolt::NewestOf(*metas) : nullptr;
  const std::uint64_t page_size = meta != nullptr ? meta->page_size : 4 * kKiB;
  for (const ByteRange& destroyed : file.destroyed()) {
    const auto node = FindNodeAround(file, page_size, destroyed.offset);
    if (!node) continue;
    const std::uint64_t start = node->id * page_size;
    const auto bytes = ReadExactly(file, start, node->extent());
    if (!bytes) continue;
    for (const LeafRecord& found : DecodeLeaf(*bytes, node->id, page_size).records) {
      const ByteView value = found.record.raw_value;
      if (value.empty()) continue;
      const auto position = static_cast<std::uint64_t>(value.data() - bytes->data());
      if (destroyed.Overlaps({start + position, value.size()}))
        records.push_back({found.record.revision, Crc32c(0, value)});
    }
  }
  return records;
}

void NoteDestroyedValues(const FileView& data, std::span<const DestroyedRecord> zeroed,
                         Findings& findings) {
  if (!findings.backend || findings.backend_error) return;
  const std::string& path = findings.backend_path;
  const auto file = data.Open(path);
  if (!file || ((*file)->destroyed().empty() && zeroed.empty())) return;
  const auto amended = edit::MakeOverlay(data, findings.amends);
  const auto recovered = amended ? (*amended)->Open(path) : Fail(amended.error());
  const auto database = recovered ? bolt::Database::Open(**recovered) : Fail(recovered.error());
  if (!database) return;
  Recovery& recovery = findings.recovery;
  for (const DestroyedRecord& record : FindDestroyedRecords(**file)) {
    if (const auto key = FindKeyInUse(*database, record)) NoteDestroyedKey(*key, recovery);
  }
  for (const DestroyedRecord& record : zeroed) {
    const auto key = FindKeyInUse(*database, record);
    if (!key || IsWrittenAfter(**amended, path, *key, record.revision.main)) continue;
    if (findings.amends.empty()) recovery.zeroed_key = *key;
    NoteDestroyedKey(*key, recovery);
  }
}

}  // namespace rescue::etcd
