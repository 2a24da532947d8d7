#include "rescue/unlock/disk/raid.h"

#include "rescue/unlock/disk/block_device.h"
#include "rescue/unlock/disk/refusals.h"

namespace rescue::disk {
namespace {

constexpr std::uint64_t kRaidRecord = 4 * kKiB;
constexpr std::uint32_t kRaidMagic = 0xa92b4efc;
constexpr std::uint32_t kRaid1 = 1;  // the level

// Linux, include/uapi/linux/raid/md_p.h: struct mdp_superblock_1.
struct Superblock1 {
  ul32 magic;
  ul32 major;
  ul32 features;
  ul32 padding0;
  std::uint8_t array[16];
  std::uint8_t name[32];
  ul64 created;
  ul32 level;
  ul32 layout;
  ul64 size;  // sectors
  ul32 chunk;
  ul32 disks;
  std::uint8_t bitmap_and_reshape[32];
  ul64 data_start;  // sectors
  ul64 data_size;
  ul64 own_sector;
  ul64 recovered;
  ul32 number;  // of this disk in `roles`
  std::uint8_t about_device[28];
  ul64 updated;
  ul64 events;
  ul64 resync;
  ul32 checksum;
  ul32 most_disks;  // in `roles`, 2 bytes each, which follow
  std::uint8_t padding3[32];
};
static_assert(sizeof(Superblock1) == 256);
constexpr std::uint32_t kHasBitmap = 1;  // features: it has a bitmap of what was being written
constexpr std::uint16_t kFirstNoRole = 0xfffd;  // journal, thrown out, spare

// The same, struct mdp_superblock_s: words of 32 bits in the order of the machine that wrote them.
constexpr std::size_t kRaidWords = kRaidRecord / 4;
constexpr std::size_t kDiskList = 128;  // the first word of a list of them
constexpr std::size_t kDiskWords = 32;  // each
constexpr std::size_t kMostRaidDisks = 27;
constexpr std::size_t kOwnWord = kRaidWords - kDiskWords;
// State, in the lowest bits: thrown out, active, in sync, removed.
constexpr std::uint32_t kDiskState = 15;
constexpr std::uint32_t kDiskInUse = 6;

std::unexpected<Error> NoMirror(std::string_view why) {
  return RefuseDisk("raid", fmt::format("cannot use this RAID member: {}", why));
}

Result<RaidMember> CheckedMember(RaidMember member, std::uint64_t size) {
  const std::uint64_t sectors = size / kSector;
  const bool fits =
      member.size != 0 && member.start <= sectors && member.size <= sectors - member.start;
  if (!fits) return NoMirror("the array is larger than this member disk");
  if (member.in_use.empty()) return NoMirror("the array has no active disks");
  return member;
}

std::optional<Result<RaidMember>> ReadVersion1(ByteView block, std::uint64_t sector,
                                               std::uint64_t size) {
  ByteReader reader(block);
  const auto head = reader.Read<Superblock1>();
  if (!head || head->magic != kRaidMagic || head->major != 1 || head->own_sector != sector) {
    return std::nullopt;
  }
  if (head->level != kRaid1) {
    return NoMirror(fmt::format("the array is RAID level {}, and only RAID 1 is supported",
                                static_cast<std::int32_t>(head->level.Get())));
  }
  if ((head->features & ~kHasBitmap) != 0) {
    return NoMirror("the array is being reshaped, is not fully synchronised, or has bad blocks");
  }
  RaidMember member;
  member.array = ToHex(BytesOf(head->array));
  member.events = head->events;
  member.start = head->data_start;
  member.size = head->size;
  for (std::uint32_t number = 0; number < head->most_disks; ++number) {
    const auto role = reader.Read<ul16>();
    if (!role) return NoMirror("its superblock is truncated");
    if (*role >= kFirstNoRole) continue;
    member.in_use.insert(*role);
    if (number == head->number) member.role = *role;
  }
  return CheckedMember(std::move(member), size);
}

std::optional<Result<RaidMember>> ReadVersion0(ByteView block, std::uint64_t size) {
  std::array<ul32, kRaidWords> words{};
  if (block.size() != kRaidRecord) return std::nullopt;
  std::memcpy(words.data(), block.data(), kRaidRecord);
  if (words[0] != kRaidMagic || words[1] != 0 || words[2] != 90) return std::nullopt;
  if (words[7] != kRaid1)
    return NoMirror(
        fmt::format("the array is RAID level {}, and only RAID 1 is supported", words[7].Get()));
  RaidMember member;
  member.array = fmt::format("{:08x}{:08x}{:08x}{:08x}", words[5].Get(), words[13].Get(),
                             words[14].Get(), words[15].Get());
  member.events = std::uint64_t{words[40]} << 32 | words[39];
  member.size = std::uint64_t{words[8]} * 2;  // KiB
  for (std::size_t disk = 0; disk < kMostRaidDisks; ++disk) {
    const std::size_t at = kDiskList + disk * kDiskWords;
    if ((words[at + 4] & kDiskState) == kDiskInUse)
      member.in_use.insert(static_cast<int>(words[at + 3] & 0xff));
  }
  if ((words[kOwnWord + 4] & kDiskState) == kDiskInUse)
    member.role = static_cast<int>(words[kOwnWord + 3] & 0xff);
  return CheckedMember(std::move(member), size);
}

}  // namespace

Result<RaidMember> ReadRaidMember(const ReadAt& read, std::uint64_t size) {
  const std::uint64_t sectors = size / kSector;
  if (sectors < 256) return NoMirror("no md superblock was found");
  // Version 1.2, 1.1, and 1.0, which lies in the last 12 KiB.
  for (const std::uint64_t sector : {std::uint64_t{8}, std::uint64_t{0}, (sectors - 16) / 8 * 8}) {
    ASSIGN_OR_RETURN(const Bytes block, read(sector * kSector, kRaidRecord));
    if (auto member = ReadVersion1(block, sector, size)) return *std::move(member);
  }
  ASSIGN_OR_RETURN(const Bytes block, read((sectors / 128 - 1) * 128 * kSector, kRaidRecord));
  if (auto member = ReadVersion0(block, size)) return *std::move(member);
  return NoMirror("no md superblock was found");
}

}  // namespace rescue::disk
