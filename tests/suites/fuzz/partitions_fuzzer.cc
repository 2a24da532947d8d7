// What a whole disk begins and ends with: GPT, MBR, and the record of a RAID 1. The mutator
// computes GPT's checksums anew.
//
// Promises: nothing is read for a size that the disk made up; what is taken lies inside of the
// disk, and no partition lies over another one or over the table.
#include "rescue/unlock/disk/raid.h"
#include "rescue/unlock/disk/tree_testing.h"
#include "tests/suites/fuzz/fuzz.h"

namespace rescue::disk {
namespace {

void Check(ByteView input) {
  const Bytes disk = ToBytes(input);
  const auto partitions = ReadPartitions(testing::ReaderOf(disk), disk.size());
  if (!partitions) PROMISE(partitions.error().code == "partition-table");
  std::map<std::uint64_t, std::uint64_t> used;
  for (const Partition& partition : partitions.value_or(std::vector<Partition>())) {
    if (!partition.fault.empty()) continue;
    PROMISE(partition.start > 0 && partition.start <= disk.size());
    PROMISE(partition.size <= disk.size() - partition.start);
    PROMISE(used.emplace(partition.start, partition.size).second);
  }
  std::uint64_t end = 0;
  for (const auto& [start, size] : used) {
    PROMISE(start >= end);
    end = start + size;
  }
  const auto raid = ReadRaidMember(testing::ReaderOf(disk), disk.size());
  if (raid) {
    PROMISE(raid->size > 0 && !raid->in_use.empty());
    PROMISE((raid->start + raid->size) * 512 <= disk.size());
  } else {
    PROMISE(raid.error().code == "raid");
  }
}

// A byte of the MBR, of a GPT's header or of its first entries.
Bytes MutateTable(ByteView input, fuzz::Random& random) {
  Bytes disk = ToBytes(input);
  disk.resize(std::max<std::size_t>(disk.size(), 4 * kKiB));
  constexpr std::pair<std::size_t, std::size_t> kPlaces[] = {{446, 66}, {512, 92}, {1024, 512}};
  const auto& [at, size] = kPlaces[fuzz::Pick(random, std::size(kPlaces))];
  disk[at + fuzz::Pick(random, size)] = std::byte(fuzz::Pick(random, 256));
  testing::SumGpt(disk, 512);
  return disk;
}

}  // namespace
}  // namespace rescue::disk

FUZZ_TARGET(rescue::disk::Check, rescue::disk::MutateTable)
