#include "rescue/etcd/mvcc/version_gaps.h"

#include <deque>

#include "rescue/etcd/bolt/leaves.h"
#include "rescue/etcd/bolt/new_root.h"
#include "rescue/etcd/mvcc/key_outline.h"
#include "rescue/etcd/mvcc/key_table.h"

namespace rescue::etcd {
namespace {

// The copied records are held in the plan.
constexpr std::uint64_t kMaxCopiedBytes = 256 * kMiB;

// Returns a checksum of a put's numbers, which grows by one with each put. It is 0 for a deletion.
std::uint32_t NumbersOf(std::uint64_t create_revision, std::uint64_t version) {
  return static_cast<std::uint32_t>((create_revision * 0x9E37'79B9'7F4A'7C15 >> 32) + version);
}

bool Follows(const KeyOutline& record, std::uint32_t previous) {
  if (record.tombstone) return previous != 0;
  if (previous == 0) return record.version == 1 && record.create_revision == record.revision.main;
  return NumbersOf(record.create_revision, record.version - 1) == previous;
}

// The key bucket in 8 bytes for each record, which is identified by its position.
struct RecordChains {
  struct Link {
    std::uint32_t next = 0;  // the key's next record; 0 if this is its last
    std::uint32_t size : 31 = 0;
    std::uint32_t follows_gap : 1 = 0;
  };

  std::deque<Link> records;
  std::vector<bolt::TreeSlot> leaves;
  std::vector<std::size_t> leaf_starts;  // the first position in each leaf, and then the end
  std::size_t last_gap = 0;              // the position of the record after it
  std::uint64_t last_gap_revision = 0;
};

Result<RecordChains> ReadRecordChains(const bolt::Database& database, const bolt::Bucket& keys) {
  RecordChains chains;
  ASSIGN_OR_RETURN(chains.leaves, bolt::ListLeaves(keys));
  KeyTable newest;  // the position and the numbers of each key's last record
  bool has_room = true;
  RETURN_IF_ERROR(ForEachKeyOutline(database, {}, [&](const KeyOutline& record) {
    const std::size_t position = chains.records.size();
    const std::size_t leaf = chains.leaf_starts.size();
    if (leaf < chains.leaves.size() &&
        DecodeRevision(chains.leaves[leaf].from).value_or(Revision()) <= record.revision) {
      chains.leaf_starts.push_back(position);
    }
    chains.records.emplace_back().size = record.raw_size() & 0x7FFF'FFFF;
    if (record.key.empty()) return true;  // a revision bump
    std::uint64_t* const last = newest.At(record.key);
    has_room = last != nullptr && position < UINT32_MAX;
    if (!has_room) return false;
    const std::uint64_t previous =
        std::exchange(*last, position << 32 | NumbersOf(record.create_revision, record.version));
    if (previous == KeyTable::kNone) return true;
    chains.records[previous >> 32].next = static_cast<std::uint32_t>(position);
    if (Follows(record, static_cast<std::uint32_t>(previous))) return true;
    chains.records.back().follows_gap = 1;
    chains.last_gap = position;
    chains.last_gap_revision = record.revision.main;
    return true;
  }));
  if (!has_room) return TooManyKeys("check the versions of the keys");
  chains.leaf_starts.resize(chains.leaves.size() + 1, chains.records.size());
  return chains;
}

struct DroppedRecords {
  std::vector<bool> is_dropped;    // by position
  std::vector<bool> is_rewritten;  // by leaf
  std::uint64_t copied_bytes = 0;  // of the other records in these leaves
};

// Drops the records before a gap of their key. With `compacts`, it also drops all others that a
// compaction at the last gap would remove. That copies less if the key was written all the time.
DroppedRecords ChooseDroppedRecords(const RecordChains& chains, bool compacts) {
  DroppedRecords choice{std::vector<bool>(chains.records.size()),
                        std::vector<bool>(chains.leaves.size())};
  for (std::size_t leaf = chains.leaves.size(); leaf-- > 0;) {
    std::uint64_t kept_bytes = 0;
    for (std::size_t at = chains.leaf_starts[leaf + 1]; at-- > chains.leaf_starts[leaf];) {
      const std::size_t next = chains.records[at].next;
      if (next != 0 && next <= chains.last_gap &&
          (compacts || chains.records[next].follows_gap != 0 || choice.is_dropped[next])) {
        choice.is_dropped[at] = true;
        choice.is_rewritten[leaf] = true;
      } else {
        kept_bytes += chains.records[at].size;
      }
    }
    if (choice.is_rewritten[leaf]) choice.copied_bytes += kept_bytes;
  }
  return choice;
}

// Reads only the leaves that keep a part of their records.
Result<std::unique_ptr<bolt::Tree>> BuildTreeWithout(const DroppedRecords& dropped,
                                                     const RecordChains& chains,
                                                     const bolt::Bucket& keys) {
  bolt::TreeBuilder tree;
  for (std::size_t leaf = 0; leaf < chains.leaves.size(); ++leaf) {
    const bolt::TreeSlot& slot = chains.leaves[leaf];
    std::size_t at = chains.leaf_starts[leaf];
    std::size_t end = chains.leaf_starts[leaf + 1];
    while (end > at && dropped.is_dropped[end - 1]) --end;
    const auto copy = [&](ByteView key, ByteView value, bool /*is_bucket*/) {
      if (!dropped.is_dropped[at]) tree.AddRecord(ToBytes(key), ToBytes(value));
      return ++at < end;
    };
    if (!dropped.is_rewritten[leaf]) {
      tree.AddLeafPage(slot.page, slot.from);
    } else if (at < end) {
      RETURN_IF_ERROR(keys.ForEach(copy, slot.from));
    }
  }
  return tree.Finish();
}

// Copies all buckets but the keys, and schedules a compaction at `revision`.
Result<bolt::BucketTrees> CopySmallBuckets(const bolt::Database& database, std::uint64_t revision) {
  ASSIGN_OR_RETURN(const RevisionBounds bounds, ReadRevisionBounds(database));
  ASSIGN_OR_RETURN(const auto names, database.Buckets());
  bolt::BucketTrees trees;
  for (const std::string& name : names) {
    ASSIGN_OR_RETURN(const auto bucket, database.FindBucket(AsBytes(name)));
    if (!bucket || name == kKeyBucket) continue;
    std::map<std::string, Bytes> records;
    RETURN_IF_ERROR(bucket->ForEach([&](ByteView key, ByteView value, bool /*is_bucket*/) {
      return records.emplace(AsText(key), ToBytes(value)).second;
    }));
    if (name == "meta" && revision > bounds.compacted) {
      records["scheduledCompactRev"] = StartOfRevision(revision);
    }
    trees[name] = bolt::TreeOf(records);
  }
  return trees;
}

}  // namespace

Result<GapRemoval> PlanGapRemoval(const ReadableFile& file, const std::string& path) {
  ASSIGN_OR_RETURN(const auto database, bolt::Database::Open(file));
  ASSIGN_OR_RETURN(const auto keys, database.FindBucket(AsBytes(kKeyBucket)));
  if (!keys) return GapRemoval();
  ASSIGN_OR_RETURN(const RecordChains chains, ReadRecordChains(database, *keys));
  GapRemoval removal{chains.last_gap_revision, {}};
  if (removal.revision == 0) return removal;
  const DroppedRecords dropped = std::ranges::min(ChooseDroppedRecords(chains, /*compacts=*/false),
                                                  ChooseDroppedRecords(chains, /*compacts=*/true),
                                                  {}, &DroppedRecords::copied_bytes);
  if (dropped.copied_bytes > kMaxCopiedBytes) return removal;
  ASSIGN_OR_RETURN(bolt::BucketTrees trees, CopySmallBuckets(database, removal.revision));
  ASSIGN_OR_RETURN(trees[std::string(kKeyBucket)], BuildTreeWithout(dropped, chains, *keys));
  ASSIGN_OR_RETURN(removal.edits, bolt::PlanNewRoot(path, database.meta(), std::move(trees)));
  return removal;
}

Status NeedRemovableGaps(const GapRemoval& gaps) {
  if (gaps.revision == 0 || !gaps.edits.empty()) return {};
  return Fail(ErrorKind::kUsage, "needs-compaction",
              "lost records have left gaps in the history of some keys, and too much of the "
              "database would have to be rewritten to remove them in place",
              Offer("compact the database[ with <--compact>]"));
}

std::string DescribeGapRemoval(const GapRemoval& gaps) {
  return fmt::format("the history before revision {} has gaps, so it is compacted", gaps.revision);
}

}  // namespace rescue::etcd
