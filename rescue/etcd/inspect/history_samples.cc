#include "rescue/etcd/inspect/history_samples.h"

#include "rescue/base/checksum.h"
#include "rescue/edit/overlay.h"
#include "rescue/etcd/mvcc/key_record.h"

namespace rescue::etcd {
namespace {

constexpr std::uint64_t kSamplesPerSpacing = 16;
constexpr std::uint64_t kWidestSpacing = std::uint64_t{1} << 24;

std::set<std::uint64_t> RevisionsToSample(std::uint64_t latest) {
  std::set<std::uint64_t> revisions;
  for (std::uint64_t spacing = 1; spacing <= kWidestSpacing; spacing *= 2) {
    const std::uint64_t last = latest / spacing;
    for (std::uint64_t back = 0; back < std::min(kSamplesPerSpacing, last); ++back) {
      revisions.insert((last - back) * spacing);
    }
  }
  return revisions;
}

}  // namespace

HistorySamples SampleHistory(const FileView& data, const Findings& findings) {
  if (!findings.backend) return {};
  const auto recovered = edit::MakeOverlay(data, findings.amends);
  if (!recovered) return {};
  const auto file = (*recovered)->Open(findings.backend_path);
  if (!file) return {};
  const auto database = bolt::Database::Open(**file);
  if (!database) return {};
  const auto keys = database->FindBucket(AsBytes(kKeyBucket));
  if (!keys || !*keys) return {};

  HistorySamples samples;
  for (const std::uint64_t revision : RevisionsToSample(findings.backend->latest.main)) {
    const auto encoded = EncodeRevision({revision, 0});
    const auto visit = [&](ByteView key, ByteView value, bool /*is_bucket*/) {
      const auto record = DecodeKeyRecord(key, value);
      // A revision bump leaves a record without a key.
      if (record && record->revision == Revision{revision, 0} && !record->key.empty()) {
        samples[revision] = Crc32c(Crc32c(0, record->key), record->value);
      }
      return false;
    };
    (void)(*keys)->ForEach(visit, ByteView(encoded).first(kRevisionSize));
  }
  return samples;
}

std::optional<std::uint64_t> FirstDifference(const HistorySamples& a, const HistorySamples& b) {
  for (const auto& [revision, checksum] : a) {
    const auto other = b.find(revision);
    if (other != b.end() && other->second != checksum) return revision;
  }
  return std::nullopt;
}

}  // namespace rescue::etcd
