// Disks for tests, written as other programs write them: GPT, MBR, and LVM's label, areas and text.
#pragma once

#include <zlib.h>

#include "rescue/unlock/disk/partitions.h"

namespace rescue::disk::testing {

// Whatever a disk says of itself, no more than 1 MiB is ever asked for at once.
inline ReadAt ReaderOf(const Bytes& disk) {
  return [&disk](std::uint64_t offset, std::uint64_t size) -> Result<Bytes> {
    if (size > kMiB) return Fail(ErrorKind::kOther, "asks-for-too-much", "read");
    if (offset >= disk.size()) return Bytes();
    return ToBytes(
        ByteView(disk).subspan(offset, std::min<std::uint64_t>(size, disk.size() - offset)));
  };
}

inline void Put(Bytes& disk, std::size_t at, ByteView bytes) {
  if (disk.size() < at + bytes.size()) disk.resize(at + bytes.size());
  std::ranges::copy(bytes, disk.begin() + static_cast<std::ptrdiff_t>(at));
}
inline void Put(Bytes& disk, std::size_t at, std::string_view text) {
  Put(disk, at, AsBytes(text));
}
inline void PutLe(Bytes& disk, std::size_t at, std::uint64_t value, int size) {
  for (int i = 0; i < size; ++i) disk[at + std::size_t(i)] = std::byte(value >> (8 * i) & 0xff);
}

inline std::uint32_t Checksum(ByteView bytes, std::uint32_t start = 0) {
  return static_cast<std::uint32_t>(::crc32(start, reinterpret_cast<const Bytef*>(bytes.data()),
                                            static_cast<uInt>(bytes.size())));
}
// As lib/misc/crc.c of LVM2.
inline std::uint32_t LvmChecksum(ByteView bytes) { return ~Checksum(bytes, ~0xf597a6cfU); }

// One linear volume of `extents` extents of 8 sectors on a disk of 64 of them, from 64 KiB on.
inline std::string GroupText(std::string_view disk_id, int extents = 16, int sequence = 3,
                             std::string_view more = "", std::string_view name = "vg0") {
  return fmt::format(R"({4} {{
id = "Group0-0000-0000-0000-0000-0000-{4}"
seqno = {2}
status = ["RESIZEABLE", "READ", "WRITE"]  # a comment
extent_size = 8
physical_volumes {{
pv0 {{
id = "{0}"
device = "/dev/sda3"
pe_start = 128
pe_count = 64
}}
}}
logical_volumes {{
root {{
id = "Volume"
status = ["READ", "WRITE", "VISIBLE"]
segment_count = 1
segment1 {{
start_extent = 0
extent_count = {1}
type = "striped"
stripe_count = 1
stripes = [
"pv0", 0
]
}}
}}
{3}
}}
}}
contents = "Text Format Volume Group"
version = 1
)",
                     disk_id, extents, sequence, more, name);
}

inline constexpr std::string_view kMemberId = "abcdef-ghij-klmn-opqr-stuv-wxyz-ABCDEF";

struct MemberPlan {
  std::string id = std::string(kMemberId);
  std::size_t size = 2 * kMiB;    // libblkid looks for no RAID on a floppy
  std::size_t area = 4096;        // bytes from the start
  std::size_t area_size = 32768;  // bytes
  std::size_t text_at = 512;      // in the area; what is beyond its end goes on behind its header
};

inline void SumLabel(Bytes& disk) {
  PutLe(disk, 512 + 16, LvmChecksum(ByteView(disk).subspan(512 + 20, 492)), 4);
}
inline void SumArea(Bytes& disk, std::size_t area) {
  PutLe(disk, area, LvmChecksum(ByteView(disk).subspan(area + 4, 508)), 4);
}

inline Bytes MakeMember(std::string_view text, const MemberPlan& plan = {}) {
  Bytes disk(plan.size);
  std::string id = plan.id;
  std::erase(id, '-');
  Put(disk, 512, "LABELONE");
  PutLe(disk, 512 + 8, 1, 8);
  PutLe(disk, 512 + 20, 32, 4);
  Put(disk, 512 + 24, "LVM2 001");
  Put(disk, 512 + 32, id);
  PutLe(disk, 512 + 64, plan.size, 8);
  PutLe(disk, 512 + 72, 64 * kKiB, 8);  // data areas, up to a pair of zeros
  PutLe(disk, 512 + 104, plan.area, 8);
  PutLe(disk, 512 + 112, plan.area_size, 8);
  SumLabel(disk);
  Put(disk, plan.area + 4, " LVM2 x[5A%r0N*>");
  PutLe(disk, plan.area + 20, 1, 4);
  PutLe(disk, plan.area + 24, plan.area, 8);
  PutLe(disk, plan.area + 32, plan.area_size, 8);
  const std::string whole = std::string(text) + '\0';
  PutLe(disk, plan.area + 40, plan.text_at, 8);
  PutLe(disk, plan.area + 48, whole.size(), 8);
  PutLe(disk, plan.area + 56, LvmChecksum(AsBytes(whole)), 4);
  SumArea(disk, plan.area);
  for (std::size_t i = 0; i < whole.size(); ++i) {
    const std::size_t at = (plan.text_at - 512 + i) % (plan.area_size - 512) + 512;
    disk[plan.area + at] = static_cast<std::byte>(whole[i]);
  }
  return disk;
}

struct Part {
  std::uint64_t first = 0;  // sectors
  std::uint64_t count = 0;
};

inline void SumGpt(Bytes& disk, std::size_t header) {
  const auto number = [&](std::size_t at, int size) {
    std::uint64_t value = 0;
    for (int i = size; i-- > 0;)
      value = value << 8 | std::to_integer<unsigned>(disk[at + std::size_t(i)]);
    return value;
  };
  const std::size_t table = number(header + 72, 8) * 512;
  const std::size_t size = number(header + 80, 4) * number(header + 84, 4);
  if (table < disk.size() && size <= disk.size() - table) {
    PutLe(disk, header + 88, Checksum(ByteView(disk).subspan(table, size)), 4);
  }
  PutLe(disk, header + 16, 0, 4);
  PutLe(disk, header + 16, Checksum(ByteView(disk).subspan(header, 92)), 4);
}

// Both copies; partitions begin at sector 40.
inline Bytes MakeGpt(const std::vector<Part>& parts, std::size_t size = 4 * kMiB) {
  Bytes disk(size);
  const std::uint64_t last = size / 512 - 1;
  disk[446 + 4] = std::byte{0xee};
  PutLe(disk, 446 + 8, 1, 4);
  PutLe(disk, 446 + 12, last, 4);
  PutLe(disk, 510, 0xaa55, 2);
  for (const bool backup : {false, true}) {
    const std::size_t header = (backup ? last : 1) * 512;
    const std::size_t table = backup ? (last - 32) * 512 : 1024;
    Put(disk, header, "EFI PART");
    PutLe(disk, header + 8, 0x10000, 4);
    PutLe(disk, header + 12, 92, 4);
    PutLe(disk, header + 24, backup ? last : 1, 8);
    PutLe(disk, header + 32, backup ? 1 : last, 8);
    PutLe(disk, header + 72, table / 512, 8);
    PutLe(disk, header + 80, 128, 4);
    PutLe(disk, header + 84, 128, 4);
    for (std::size_t i = 0; i < parts.size(); ++i) {
      disk[table + i * 128] = std::byte{0xaf};
      PutLe(disk, table + i * 128 + 32, parts[i].first, 8);
      PutLe(disk, table + i * 128 + 40, parts[i].first + parts[i].count - 1, 8);
    }
    SumGpt(disk, header);
  }
  return disk;
}

inline void PutMbr(Bytes& disk, std::size_t sector,
                   const std::vector<std::pair<int, Part>>& entries) {
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const std::size_t at = sector * 512 + 446 + i * 16;
    disk[at + 4] = std::byte(entries[i].first);
    PutLe(disk, at + 8, entries[i].second.first, 4);
    PutLe(disk, at + 12, entries[i].second.count, 4);
  }
  PutLe(disk, sector * 512 + 510, 0xaa55, 2);
}

}  // namespace rescue::disk::testing
