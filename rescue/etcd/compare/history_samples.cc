#include "rescue/etcd/compare/history_samples.h"

#include "rescue/common/base/checksum.h"
#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/mvcc/bump.h"
#include "rescue/etcd/mvcc/key_record.h"

namespace rescue::etcd {
namespace {

constexpr std::uint64_t kSamplesPerSpacing = 16;
constexpr std::uint64_t kWidestSpacing = std::uint64_t{1} << 24;

std::set<std::uint64_t> NumbersToSample(std::uint64_t latest) {
  std::set<std::uint64_t> numbers;
  for (std::uint64_t spacing = 1; spacing <= kWidestSpacing; spacing *= 2) {
    const std::uint64_t last = latest / spacing;
    for (std::uint64_t back = 0; back < std::min(kSamplesPerSpacing, last); ++back) {
      numbers.insert((last - back) * spacing);
    }
  }
  return numbers;
}

// A gap holds a bump and compacted writes. People and this program bump by round numbers; of any other
// gap, only the bump's own record is known to be no write.
std::uint64_t SmallestBumpIn(std::uint64_t gap) {
  constexpr std::uint64_t kSmallestRound = 1000;
  if (gap >= kRevisionUnit) return gap - gap % kRevisionUnit;
  std::uint64_t round = kSmallestRound;
  while (round * 10 <= gap) round *= 10;
  return gap >= round && gap % round < round / 100 ? gap - gap % round : 1;
}

class HistorySampler {
 public:
  HistorySampler(const bolt::Bucket& keys, const Backend& backend)
      : keys_(keys), latest_(backend.latest.main), compacted_(backend.compacted) {}

  SampledHistory Run(const std::vector<RevisionBump>& recorded) && {
    // A revision that a bump has skipped leads to the bump's record.
    for (const std::uint64_t revision : NumbersToSample(latest_)) Visit(revision);
    for (const RevisionBump& bump : recorded) Visit(bump.to);
    std::uint64_t next_unit = kRevisionUnit;
    for (std::size_t i = 0; i < kMaxBumps && next_unit <= latest_; ++i) {
      next_unit = (std::max(Visit(next_unit), next_unit) / kRevisionUnit + 1) * kRevisionUnit;
    }
    for (const std::uint64_t marker : markers_) AddBump(marker, recorded);
    if (!history_.bumps.empty()) SampleAcrossBumps();
    return std::move(history_);
  }

 private:
  struct Found {
    std::uint64_t revision = 0;  // 0 if there is no readable record
    bool is_marker = false;
    std::optional<std::uint32_t> checksum = {};
  };

  // Returns the first record at or after the revision.
  Found Seek(std::uint64_t revision) const {
    Found found;
    const auto encoded = EncodeRevision({revision, 0});
    const auto visit = [&](ByteView key, ByteView value, bool /*is_bucket*/) {
      const auto position = DecodeRevision(key);
      if (!position || position->main < revision || position->main > latest_) return false;
      found = {.revision = position->main, .is_marker = value.empty()};
      const auto record = DecodeKeyRecord(key, value);
      if (record && position->sub == 0 && !record->key.empty() && !record->tombstone) {
        found.checksum = Crc32c(Crc32c(0, record->key), record->value);
      }
      return false;
    };
    (void)keys_.ForEach(visit, ByteView(encoded).first(kRevisionSize));
    return found;
  }

  // Returns the revision of the record that was found.
  std::uint64_t Visit(std::uint64_t revision) {
    const Found found = Seek(revision);
    if (found.is_marker && markers_.size() < kMaxBumps) markers_.insert(found.revision);
    if (found.checksum && found.revision == revision) history_.samples[revision] = *found.checksum;
    return found.revision;
  }

  std::uint64_t FindRecordBefore(std::uint64_t revision) const {
    std::uint64_t low = 1;
    for (std::uint64_t high = revision; high - low > 1;) {
      const std::uint64_t middle = low + (high - low) / 2;
      const std::uint64_t found = Seek(middle).revision;
      (found != 0 && found < revision ? low : high) = middle;
    }
    return low;
  }

  void AddBump(std::uint64_t marker, const std::vector<RevisionBump>& recorded) {
    const std::uint64_t before = FindRecordBefore(marker);
    if (marker <= before) return;
    // A compaction may have removed the last records before the bump.
    const auto known = std::ranges::find(recorded, marker, &RevisionBump::to);
    std::uint64_t from = before;
    if (known != recorded.end() && known->from >= before && known->from < marker) {
      from = known->from;
    } else if (compacted_ > before) {
      from = marker - SmallestBumpIn(marker - before);
    }
    history_.bumps.push_back({from, marker});
  }

  // Takes the writes that a copy without the bumps would take.
  void SampleAcrossBumps() {
    std::uint64_t skipped = 0;
    for (const RevisionBump& bump : history_.bumps) skipped += bump.to - bump.from;
    for (std::uint64_t revision : NumbersToSample(latest_ - std::min(skipped, latest_))) {
      for (const RevisionBump& bump : history_.bumps) {
        if (revision > bump.from) revision += bump.to - bump.from;
      }
      Visit(revision);
    }
  }

  const bolt::Bucket& keys_;
  const std::uint64_t latest_;
  const std::uint64_t compacted_;
  std::set<std::uint64_t> markers_;
  SampledHistory history_;
};

}  // namespace

SampledHistory SampleHistory(const FileView& data, const Findings& findings,
                             const std::vector<RevisionBump>& recorded) {
  if (!findings.backend) return {};
  const auto recovered = edit::MakeOverlay(data, findings.amends);
  if (!recovered) return {};
  const auto file = (*recovered)->Open(findings.backend_path);
  if (!file) return {};
  const auto database = bolt::Database::Open(**file);
  if (!database) return {};
  const auto keys = database->FindBucket(AsBytes(kKeyBucket));
  if (!keys || !*keys) return {};
  return HistorySampler(**keys, *findings.backend).Run(recorded);
}

HistorySamples SampleEntries(const FileView& data, const raftlog::Log& log) {
  const std::set<std::uint64_t> wanted = NumbersToSample(log.last_index());
  auto next_wanted = wanted.begin();
  raftlog::EntryReader reader(data, log);
  HistorySamples samples;
  std::uint64_t term = 0;
  for (const raftlog::EntryRef& ref : log.entries) {
    while (next_wanted != wanted.end() && *next_wanted < ref.index) ++next_wanted;
    const bool is_wanted = next_wanted != wanted.end() && *next_wanted == ref.index;
    if (!ref.has_request() || (ref.term == term && !is_wanted)) continue;
    const auto entry = reader.Read(ref);
    if (!entry) return {};
    term = ref.term;
    samples[ref.index] = Crc32c(0, entry->data);
  }
  return samples;
}

}  // namespace rescue::etcd
