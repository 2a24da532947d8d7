#include "rescue/unlock/disk/partitions.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <zlib.h>

#include <filesystem>

#include "rescue/common/base/holders.h"
#include "rescue/common/base/text_encoding.h"
#include "rescue/common/base/unique_fd.h"
#include "rescue/unlock/disk/block_device.h"
#include "rescue/unlock/disk/refusals.h"

namespace rescue::disk {
namespace {

constexpr std::uint64_t kMaxGptTable = kMiB;  // 8192 partitions; sgdisk writes 128, and takes 1024
constexpr int kMaxLogical = 256;

// UEFI specification 2.10, 5.3.2 and 5.3.3.
struct GptHeader {
  std::uint8_t signature[8];  // "EFI PART"
  ul32 revision;
  ul32 header_size;
  ul32 header_crc;  // with this field zero
  ul32 reserved;
  ul64 own_sector;
  ul64 other_sector;
  ul64 first_usable;
  ul64 last_usable;
  std::uint8_t disk[16];
  ul64 table_sector;
  ul32 entries;
  ul32 entry_size;
  ul32 table_crc;
};
static_assert(sizeof(GptHeader) == 92);

struct GptEntry {
  std::uint8_t type[16];  // zeros: not in use
  std::uint8_t id[16];
  ul64 first;  // sectors
  ul64 last;   // the last one that is part of it
  ul64 attributes;
  ul16 name[36];  // UTF-16
};
static_assert(sizeof(GptEntry) == 128);

std::string Uuid(const std::uint8_t (&bytes)[16]) {
  return IsZero(BytesOf(bytes)) ? "" : SwapUuid(*ParseUuid(ToHex(BytesOf(bytes))));
}

std::string NameOf(const GptEntry& entry) {
  std::string name;
  for (const ul16& letter : entry.name) {
    if (letter == 0) break;
    name += letter < 0x80 ? static_cast<char>(letter) : '?';
  }
  return Printable(name, 40);
}

struct MbrEntry {
  std::uint8_t boot;
  std::uint8_t first[3];
  std::uint8_t type;
  std::uint8_t last[3];
  ul32 start;  // sectors
  ul32 count;
};
static_assert(sizeof(MbrEntry) == 16);
constexpr std::size_t kMbrId = 440;
constexpr std::size_t kMbrTable = 446;
constexpr std::uint8_t kGptInside = 0xee;

std::unexpected<Error> BadTable(std::string_view why) {
  return RefuseDisk("partition-table", fmt::format("invalid partition table: {}", why));
}

// The copy at this sector; nothing when it is damaged.
Result<std::optional<std::vector<Partition>>> ReadGpt(const ReadAt& read, std::uint64_t sector,
                                                      std::uint64_t sector_size) {
  ASSIGN_OR_RETURN(Bytes block, read(sector * sector_size, kSector));
  const auto header = ByteReader(block).Read<GptHeader>();
  if (!header || AsText(BytesOf(header->signature)) != "EFI PART" ||
      header->header_size < sizeof(GptHeader) || header->header_size > block.size() ||
      header->own_sector != sector) {
    return std::nullopt;
  }
  std::fill_n(block.begin() + offsetof(GptHeader, header_crc), 4, std::byte{0});
  if (Crc32(ByteView(block).first(header->header_size)) != header->header_crc) return std::nullopt;
  const std::uint64_t entry_size = header->entry_size;
  const std::uint64_t table_size = header->entries * entry_size;
  if (entry_size < sizeof(GptEntry) || entry_size > 4 * kKiB || table_size > kMaxGptTable ||
      header->table_sector > ~std::uint64_t{0} / sector_size) {
    return BadTable(fmt::format("it has {} of {} bytes",
                                Plural(header->entries.Get(), "# entry", "# entries"), entry_size));
  }
  ASSIGN_OR_RETURN(const Bytes table, read(header->table_sector * sector_size, table_size));
  if (table.size() != table_size || Crc32(table) != header->table_crc) return std::nullopt;
  std::vector<Partition> partitions;
  for (std::uint64_t i = 0; i < header->entries; ++i) {
    const auto entry = ByteReader(ByteView(table).subspan(i * entry_size)).Read<GptEntry>();
    if (IsZero(BytesOf(entry->type))) continue;
    Partition& partition = partitions.emplace_back();
    partition.number = static_cast<int>(i) + 1;
    partition.name = NameOf(*entry);
    partition.id = Uuid(entry->id);
    partition.table = Uuid(header->disk);
    constexpr std::uint64_t kLast = std::uint64_t{1} << 48;  // sectors
    if (entry->first > entry->last || entry->last >= kLast) {
      partition.fault = "the partition has an invalid end sector";
      continue;
    }
    partition.start = entry->first * sector_size;
    partition.size = (entry->last - entry->first + 1) * sector_size;
  }
  return partitions;
}

using MbrTable = std::array<MbrEntry, 4>;

Result<std::optional<MbrTable>> ReadMbr(const ReadAt& read, std::uint64_t sector) {
  ASSIGN_OR_RETURN(const Bytes block, read(sector * kSector, kSector));
  if (block.size() != kSector || block[510] != std::byte{0x55} || block[511] != std::byte{0xaa}) {
    return std::optional<MbrTable>();
  }
  return ByteReader(ByteView(block).subspan(kMbrTable)).Read<MbrTable>();
}

bool IsExtended(const MbrEntry& entry) {
  return entry.type == 0x05 || entry.type == 0x0f || entry.type == 0x85;
}

Partition MbrPartition(int number, std::uint64_t base, const MbrEntry& entry) {
  return {number, (base + entry.start) * kSector, entry.count * kSector, {}};
}

// Logical partitions are a chain of tables: each has one partition, counted from itself, and the
// way to the next, counted from the start of the extended partition.
Status ReadLogical(const ReadAt& read, const MbrEntry& extended,
                   std::vector<Partition>& partitions) {
  std::uint64_t at = extended.start;
  for (int number = 5; number < 5 + kMaxLogical; ++number) {
    ASSIGN_OR_RETURN(const auto table, ReadMbr(read, at));
    if (!table) return {};
    const auto next = std::ranges::find_if(*table, IsExtended);
    for (const MbrEntry& entry : *table) {
      if (entry.type == 0 || entry.count == 0 || IsExtended(entry)) continue;
      partitions.push_back(MbrPartition(number, at, entry));
      break;
    }
    if (next == table->end() || next->count == 0) return {};
    at = std::uint64_t{extended.start} + next->start;
  }
  return BadTable("the chain of logical partitions does not end");
}

void FindFaults(std::vector<Partition>& partitions, std::uint64_t disk_size) {
  std::vector<Partition*> order;
  for (Partition& partition : partitions) {
    if (partition.fault.empty()) order.push_back(&partition);
  }
  std::ranges::sort(order, {}, &Partition::start);
  Partition* before = nullptr;  // the one that reaches furthest
  for (Partition* partition : order) {
    const std::uint64_t end = partition->start + partition->size;
    if (end > disk_size) partition->fault = kBeyondTheEnd;
    if (partition->start == 0) partition->fault = "the partition overlaps the partition table";
    if (before != nullptr && partition->start < before->start + before->size) {
      partition->fault = fmt::format("the partition overlaps partition {}", before->number);
      before->fault = fmt::format("the partition overlaps partition {}", partition->number);
    }
    if (before == nullptr || end > before->start + before->size) before = partition;
  }
}

}  // namespace

std::uint32_t Crc32(ByteView bytes, std::uint32_t start) {
  return static_cast<std::uint32_t>(::crc32(start, reinterpret_cast<const Bytef*>(bytes.data()),
                                            static_cast<uInt>(bytes.size())));
}

Result<ReadAt> OpenReader(const std::string& path) {
  auto fd = std::make_shared<UniqueFd>(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!*fd) return FailErrno("open", path, errno);
  return ReadAt([fd, path](std::uint64_t offset, std::uint64_t size) -> Result<Bytes> {
    Bytes bytes(size);
    const ssize_t got = ReadFromAt(fd->get(), bytes, offset);
    if (got < 0) return FailErrno("read", path, errno);
    bytes.resize(static_cast<std::size_t>(got));
    return bytes;
  });
}

Bytes ReadSome(int fd, std::uint64_t offset, std::uint64_t size) {
  Bytes bytes(size);
  const ssize_t got = ReadFromAt(fd, bytes, offset);
  bytes.resize(static_cast<std::size_t>(std::max<ssize_t>(got, 0)));
  return bytes;
}

Result<std::vector<Partition>> ReadPartitions(const ReadAt& read, std::uint64_t disk_size) {
  std::vector<Partition> partitions;
  ASSIGN_OR_RETURN(const auto mbr, ReadMbr(read, 0));
  const bool is_gpt = !mbr || compat::Contains(*mbr, kGptInside, &MbrEntry::type);
  if (is_gpt) {
    std::optional<std::vector<Partition>> found;
    // The first copy is in the second sector, the other in the last; sectors may have 4096 bytes.
    for (const bool last : {false, true}) {
      for (const std::uint64_t sector_size : {kSector, 8 * kSector}) {
        if (found || disk_size < 3 * sector_size) continue;
        const std::uint64_t sector = last ? disk_size / sector_size - 1 : 1;
        ASSIGN_OR_RETURN(found, ReadGpt(read, sector, sector_size));
        for (Partition& partition : found ? *found : partitions) partition.is_spare = last || !mbr;
      }
    }
    if (!found) return BadTable("both copies of the GPT are corrupt");
    partitions = *std::move(found);
  } else {
    for (std::size_t i = 0; i < mbr->size(); ++i) {
      const MbrEntry& entry = (*mbr)[i];
      if (entry.type == 0 || entry.count == 0) continue;
      if (IsExtended(entry)) {
        RETURN_IF_ERROR(ReadLogical(read, entry, partitions));
      } else {
        partitions.push_back(MbrPartition(static_cast<int>(i) + 1, 0, entry));
      }
    }
    ASSIGN_OR_RETURN(const Bytes block, read(0, kSector));
    const auto id = ByteReader(ByteView(block).subspan(kMbrId)).Read<ul32>();
    for (Partition& partition : partitions) {
      if (!id || *id == 0) break;
      partition.table = fmt::format("{:08x}", id->Get());
      partition.id = fmt::format("{}-{:02x}", partition.table, partition.number);
    }
  }
  FindFaults(partitions, disk_size);
  return partitions;
}

std::optional<Partition> EntryOf(int partition) {
  struct stat st{};
  if (::fstat(partition, &st) != 0 || !S_ISBLK(st.st_mode)) return std::nullopt;
  const std::filesystem::path shown = host::SysFolderOf(st.st_rdev);
  const auto bytes = [](const std::filesystem::path& path) {
    return std::strtoull(host::FirstLine(path).c_str(), nullptr, 10) * kSector;
  };
  const std::uint64_t start = bytes(shown / "start");
  const std::uint64_t size = bytes(shown.parent_path() / "size");
  if (start == 0 || size == 0) return std::nullopt;
  // sysfs writes ! for the / of a node in a folder (cciss!c0d0).
  std::string disk = shown.parent_path().filename();
  std::ranges::replace(disk, '!', '/');
  const auto read = OpenReader("/dev/" + disk);
  const auto table = read ? ReadPartitions(*read, size) : std::unexpected(read.error());
  if (!table) return std::nullopt;
  const auto found = std::ranges::find(*table, start, &Partition::start);
  return found == table->end() ? std::nullopt : std::optional(*found);
}

}  // namespace rescue::disk
