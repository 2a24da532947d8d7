#include "rescue/etcd/inspect/destroyed_values.h"

#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/mvcc/leaf_records.h"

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

// The leaf may be an old copy in free pages, or a recovery may have replaced the record.
bool IsInUse(const bolt::Database& database, const KeyRecord& record) {
  const auto keys = database.Root().FindBucket(AsBytes(kKeyBucket));
  if (!keys || !*keys) return false;
  const auto current = (*keys)->Get(record.raw_key);
  return current && *current && std::ranges::equal(**current, record.raw_value);
}

}  // namespace

void NoteDestroyedValues(const FileView& data, Findings& findings) {
  if (!findings.backend || findings.backend_error) return;
  const auto file = data.Open(findings.backend_path);
  if (!file || (*file)->destroyed().empty()) return;
  const auto amended = edit::MakeOverlay(data, findings.amends);
  const auto recovered = amended ? (*amended)->Open(findings.backend_path) : Fail(amended.error());
  if (!recovered) return;
  const auto database = bolt::Database::WithRoot(**recovered, findings.backend->meta);
  const std::uint64_t page_size = findings.backend->meta.page_size;
  for (const ByteRange& destroyed : (*file)->destroyed()) {
    const auto node = FindNodeAround(**file, page_size, destroyed.offset);
    if (!node) continue;
    const std::uint64_t start = node->id * page_size;
    const auto bytes = ReadExactly(**file, start, node->extent());
    if (!bytes) continue;
    for (const LeafRecord& found : DecodeLeaf(*bytes, node->id, page_size).records) {
      const KeyRecord& record = found.record;
      if (record.raw_value.empty()) continue;
      const auto position = static_cast<std::uint64_t>(record.raw_value.data() - bytes->data());
      const ByteRange value{start + position, record.raw_value.size()};
      if (!value.Overlaps(destroyed) || !IsInUse(database, record)) continue;
      Recovery& recovery = findings.recovery;
      recovery.loss.keys.Add(AsText(record.key), Harm::kCorrupt);
      if (recovery.is_corrupt()) continue;
      recovery.is_only_behind = false;
      recovery.cause = fmt::format("a sector in the value of {} is destroyed",
                                   Printable(AsText(record.key), 200));
    }
  }
}

}  // namespace rescue::etcd
