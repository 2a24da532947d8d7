// The start of a physical volume of LVM: label, metadata area with its ring, text. The mutator
// computes the checksums anew.
//
// Promises: nothing is read for a size that the disk made up; what is taken lies inside of the
// group's disks, without gaps, and nothing lies over anything else.
#include "rescue/unlock/disk/lvm.h"
#include "rescue/unlock/disk/tree_testing.h"
#include "tests/suites/fuzz/fuzz.h"

namespace rescue::disk {
namespace {

constexpr std::size_t kLabel = 512;
constexpr std::size_t kArea = 4096;
constexpr std::size_t kText = kArea + 512;

void CheckGroup(const LvmGroup& group) {
  std::set<std::pair<std::size_t, std::uint64_t>> used;
  for (const LvmVolume& volume : group.volumes) {
    if (!volume.kind.empty()) continue;
    std::uint64_t next = 0;
    for (const Stretch& segment : volume.segments) {
      PROMISE(segment.start == next && segment.length > 0 && !segment.areas.empty());
      next += segment.length;
      const std::uint64_t each = segment.length / segment.areas.size();
      PROMISE(each * segment.areas.size() == segment.length);
      for (const Stretch::Area& area : segment.areas) {
        PROMISE(area.below < group.disks.size());
        PROMISE(area.start + each <= group.disks[area.below].extents);
        PROMISE(used.emplace(area.below, area.start).second);
      }
    }
  }
}

void Check(ByteView input) {
  const Bytes disk = ToBytes(input);
  const auto member = ReadLvmMember(testing::ReaderOf(disk), disk.size());
  if (!member) {
    PROMISE(member.error().code == "lvm-damaged" && !member.error().hint.empty());
  } else if (member->group) {
    CheckGroup(*member->group);
  }
}

// The text, or a number of label and area; what covers them is made to fit.
Bytes MutateDisk(ByteView input, fuzz::Random& random) {
  Bytes disk = ToBytes(input);
  disk.resize(std::max(disk.size(), kText + 512));
  if (fuzz::Pick(random, 4) == 0) {
    const std::size_t at = fuzz::Pick(random, 2) == 0 ? kLabel + 20 : kArea + 20;
    disk[at + fuzz::Pick(random, 100)] = std::byte(fuzz::Pick(random, 256));
  } else {
    Bytes text(disk.begin() + kText, std::find(disk.begin() + kText, disk.end(), std::byte{0}));
    fuzz::Mutate(text, 256);
    text.push_back(std::byte{0});
    disk.resize(std::max(disk.size(), kText + text.size()));
    std::ranges::copy(text, disk.begin() + kText);
    testing::PutLe(disk, kArea + 40, 512, 8);
    testing::PutLe(disk, kArea + 48, text.size(), 8);
    testing::PutLe(disk, kArea + 56, testing::LvmChecksum(text), 4);
  }
  testing::SumLabel(disk);
  testing::SumArea(disk, kArea);
  return disk;
}

}  // namespace
}  // namespace rescue::disk

FUZZ_TARGET(rescue::disk::Check, rescue::disk::MutateDisk)
