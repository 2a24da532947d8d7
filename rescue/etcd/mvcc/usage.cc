#include "rescue/etcd/mvcc/usage.h"

#include "rescue/etcd/mvcc/compacted_copy.h"

namespace rescue::etcd {
namespace {

std::uint64_t PagesOfKeyBucket(const bolt::CheckReport& check) {
  const auto keys = std::ranges::find(check.buckets, kKeyBucket, &bolt::BucketStatistics::name);
  if (keys == check.buckets.end()) return 0;
  return keys->leaf_pages + keys->branch_pages + keys->overflow_pages;
}

}  // namespace

Result<Usage> MeasureUsage(const ReadableFile& file, const UsageOptions& options) {
  ASSIGN_OR_RETURN(const auto database, bolt::Database::Open(file));
  const bool is_checked = options.check != nullptr && options.check->meta == database.meta();
  ASSIGN_OR_RETURN(const bolt::CheckReport check,
                   is_checked ? Result<bolt::CheckReport>(*options.check) : bolt::Check(file));
  LiveRecordFinder finder(options.within);
  RETURN_IF_ERROR(finder.AddAll(database));
  LiveRecords live = finder.Finish();

  Usage usage;
  const std::uint64_t page_size = check.meta.page_size;
  usage.size = check.pages * page_size;
  usage.free_bytes = check.free * page_size;
  // Pages are never quite full. Live data and history share the unused parts by their sizes.
  const std::uint64_t used = usage.size - usage.free_bytes;
  const auto key_bytes = static_cast<double>(std::min(used, PagesOfKeyBucket(check) * page_size));
  const double history_part = static_cast<double>(live.bytes - live.kept_bytes) /
                              static_cast<double>(std::max<std::uint64_t>(live.bytes, 1));
  usage.history_bytes = static_cast<std::uint64_t>(key_bytes * history_part);
  usage.live_bytes = used - usage.history_bytes;
  ASSIGN_OR_RETURN(usage.compacted_size, CompactedSize(database, live));
  usage.prefixes = std::move(live.prefixes);
  return usage;
}

std::string DescribeSplit(const Usage& usage) {
  return fmt::format("{}: {} live data, {} history, {} free pages", FormatSize(usage.size),
                     FormatSize(usage.live_bytes), FormatSize(usage.history_bytes),
                     FormatSize(usage.free_bytes));
}

std::string DescribeLargest(std::span<const PrefixUsage> prefixes, std::size_t count) {
  std::vector<std::string> parts;
  for (const PrefixUsage& row : prefixes.first(std::min(count, prefixes.size()))) {
    parts.push_back(fmt::format("{} {} ({})", row.Label(), FormatSize(row.bytes()),
                                Plural(row.keys, "# key", "# keys")));
  }
  return fmt::format("{}", fmt::join(parts, ", "));
}

std::optional<PrefixUsage> LargestLivePrefix(std::span<const PrefixUsage> prefixes) {
  const auto largest = std::ranges::max_element(prefixes, {}, &PrefixUsage::live_bytes);
  if (largest == prefixes.end() || largest->prefix.empty() || largest->keys == 0) {
    return std::nullopt;
  }
  PrefixUsage total{.prefix = largest->prefix, .resource = largest->resource};
  for (const PrefixUsage& row : prefixes) {
    if (!row.prefix.starts_with(total.prefix)) continue;
    total.keys += row.keys;
    total.live_bytes += row.live_bytes;
    total.history_bytes += row.history_bytes;
  }
  return total;
}

}  // namespace rescue::etcd
