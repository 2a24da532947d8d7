#include "rescue/unlock/disk/partitions.h"

#include <catch2/catch_test_macros.hpp>
#include <catch2/matchers/catch_matchers_string.hpp>

#include "rescue/unlock/disk/block_device.h"
#include "rescue/unlock/disk/tree_testing.h"
#include "tests/support/fixtures.h"

namespace rescue::disk {
namespace {

using Catch::Matchers::ContainsSubstring;
using testing::MakeGpt;
using testing::Part;
using testing::PutMbr;
using testing::SumGpt;

Result<std::vector<Partition>> ReadParts(const Bytes& disk) {
  return ReadPartitions(testing::ReaderOf(disk), disk.size());
}

constexpr std::uint64_t kLast = 4 * kMiB / 512 - 1;

TEST_CASE("Partitions of a GPT are found, by either copy") {
  std::vector<Partition> expected = {{1, 40 * kSector, 8 * kSector, ""},
                                     {2, 2048 * kSector, 4096 * kSector, ""}};
  Bytes disk = MakeGpt({{40, 8}, {2048, 4096}});
  CHECK(ReadParts(disk) == expected);
  for (Partition& partition : expected) partition.is_spare = true;
  disk[512 + 60] ^= std::byte{1};
  CHECK(ReadParts(disk) == expected);
  disk = MakeGpt({{40, 8}, {2048, 4096}});
  disk[1024 + 33] ^= std::byte{1};
  CHECK(ReadParts(disk) == expected);
  disk[kLast * 512] = std::byte{0};
  CHECK(ReadParts(disk).error().code == "partition-table");
}

TEST_CASE("A partition has the names and UUIDs that blkid shows") {
  Bytes disk = MakeGpt({{40, 8}});
  for (std::size_t i = 0; i < 16; ++i) {
    disk[512 + 56 + i] = std::byte(i + 0x10);
    disk[1024 + 16 + i] = std::byte(i + 0xa0);
  }
  for (std::size_t i = 0; i < 5; ++i) disk[1024 + 56 + 2 * i] = std::byte("STATE"[i]);
  SumGpt(disk, 512);
  const Partition found = ReadParts(disk)->front();
  CHECK(found.name == "STATE");
  CHECK(found.id == "a3a2a1a0-a5a4-a7a6-a8a9-aaabacadaeaf");
  CHECK(found.table == "13121110-1514-1716-1819-1a1b1c1d1e1f");
  Bytes mbr(4 * kMiB);
  PutMbr(mbr, 0, {{0x83, {64, 64}}});
  testing::PutLe(mbr, 440, 0x1a2b3c4d, 4);
  CHECK(ReadParts(mbr)->front().id == "1a2b3c4d-01");
}

TEST_CASE("Partitions of an MBR are found, logical ones too") {
  Bytes disk(4 * kMiB);
  PutMbr(disk, 0, {{0x83, {64, 64}}, {0x05, {1024, 4096}}, {0x8e, {6000, 64}}});
  PutMbr(disk, 1024, {{0x83, {32, 100}}, {0x05, {2000, 200}}});
  PutMbr(disk, 3024, {{0x82, {16, 50}}});
  CHECK(ReadParts(disk) == std::vector<Partition>{{1, 64 * kSector, 64 * kSector, ""},
                                                  {5, 1056 * kSector, 100 * kSector, ""},
                                                  {6, 3040 * kSector, 50 * kSector, ""},
                                                  {3, 6000 * kSector, 64 * kSector, ""}});
}

TEST_CASE("A chain of logical partitions that leads back to itself ends") {
  Bytes disk(4 * kMiB);
  PutMbr(disk, 0, {{0x05, {1024, 4096}}});
  PutMbr(disk, 1024, {{0x83, {32, 100}}, {0x05, {0, 200}}});
  CHECK_THAT(ReadParts(disk).error().message, ContainsSubstring("does not end"));
}

TEST_CASE("A partition that cannot be is named, the others are there") {
  const auto faults = [](const std::vector<Part>& parts) {
    std::vector<std::string> found;
    const auto partitions = ReadParts(MakeGpt(parts));
    REQUIRE(partitions);
    for (const auto& partition : *partitions) found.push_back(partition.fault);
    return found;
  };
  using Faults = std::vector<std::string>;
  CHECK(faults({{40, 8}, {100, 1 << 20}}) == Faults{"", std::string(kBeyondTheEnd)});
  CHECK(faults({{40, 80}, {100, 8}, {200, 8}}) ==
        Faults{"the partition overlaps partition 2", "the partition overlaps partition 1", ""});
  CHECK(faults({{40, 8}, {100, 0}}) == Faults{"", "the partition has an invalid end sector"});
  CHECK(faults({{40, 8}, {100, std::uint64_t{1} << 60}}) ==
        Faults{"", "the partition has an invalid end sector"});
  CHECK(faults({{0, 8}}) == Faults{"the partition overlaps the partition table"});
  CHECK(faults({{40, 400}, {50, 8}, {100, 8}}) == Faults{"the partition overlaps partition 3",
                                                         "the partition overlaps partition 1",
                                                         "the partition overlaps partition 1"});
}

TEST_CASE("A GPT that lies about its sizes is refused before anything is read for it") {
  struct Change {
    std::size_t at;
    std::uint64_t value;
    int size;
  };
  const Change changes[] = {
      {80, 0xffffffff, 4}, {84, 0, 4},  {84, 1, 4},          {84, 0xffffffff, 4},
      {84, 8192, 4},       {12, 20, 4}, {12, 0xffffffff, 4}, {72, ~std::uint64_t{0}, 8},
      {72, 1 << 30, 8},    {24, 7, 8}};
  for (const Change& change : changes) {
    CAPTURE(change.at, change.value);
    Bytes disk = MakeGpt({{40, 8}});
    for (const std::size_t header : {std::size_t{512}, std::size_t{kLast * 512}}) {
      testing::PutLe(disk, header + change.at, change.value, change.size);
      SumGpt(disk, header);
    }
    const auto partitions = ReadParts(disk);
    REQUIRE_FALSE(partitions);
    CHECK(partitions.error().code == "partition-table");
  }
}

TEST_CASE("A partition table is cut off or damaged anywhere without harm") {
  const Bytes disk = MakeGpt({{40, 8}, {100, 20}}, 64 * kKiB);
  rescue::testing::ForRandomMutations(
      disk, 1, 500, [](ByteView changed) { (void)ReadParts(ToBytes(changed)); },
      [](Bytes& changed) {
        if (changed.size() > 1024) SumGpt(changed, 512);
      });
  Bytes mbr(8 * kKiB);
  PutMbr(mbr, 0, {{0x83, {2, 2}}, {0x05, {4, 8}}});
  PutMbr(mbr, 4, {{0x83, {1, 1}}, {0x05, {4, 2}}});
  rescue::testing::ForRandomMutations(mbr, 1, 500,
                                      [](ByteView changed) { (void)ReadParts(ToBytes(changed)); });
}

}  // namespace
}  // namespace rescue::disk
