#include "rescue/unlock/disk/header.h"

#include <fcntl.h>

#include "rescue/common/base/real_file.h"
#include "rescue/common/base/unique_fd.h"
#include "rescue/unlock/disk/luks2.h"

namespace rescue::disk {
namespace {

// A copy as it was found.
struct Found {
  HeaderCopy facts;
  BinaryHeader binary{};
  ByteView whole;  // metadata_size bytes; empty when it is damaged
  bool has_magic = false;
  bool is_cut = false;
};

// Up to the first zero byte.
std::string_view Text(ByteView field) { return AsText(field).substr(0, AsText(field).find('\0')); }

Sha256Digest ChecksumOf(ByteView whole) {
  static constexpr std::array<std::byte, sizeof(BinaryHeader::checksum)> kZero{};
  Sha256Hasher hasher;
  hasher.Update(whole.first(kChecksumOffset));
  hasher.Update(kZero);
  hasher.Update(whole.subspan(kChecksumOffset + kZero.size()));
  return hasher.Finish();
}

// Why there is no whole copy at this place; "" when there is.
std::string LookFor(ByteView area, std::uint64_t offset, const Magic& magic, Found& found) {
  const auto start = Slice(area, offset, kBinaryHeaderSize);
  found.is_cut = !start;
  if (!start) return "the header copy starts beyond the end of the disk";
  BinaryHeader& binary = found.binary;
  std::memcpy(&binary, start->data(), sizeof(binary));
  found.has_magic = binary.magic == magic;
  if (!found.has_magic) return "the LUKS2 signature is missing";
  if (binary.version != 2) return fmt::format("its version is {}, not 2", binary.version.Get());
  if (!compat::Contains(kMetadataSizes, binary.metadata_size.Get()) || binary.offset != offset ||
      (offset != 0 && binary.metadata_size != offset)) {
    return "the header copy has an invalid size or offset";
  }
  const auto whole = Slice(area, offset, binary.metadata_size);
  found.is_cut = !whole;
  if (!whole) return "the header copy extends beyond the end of the disk";
  if (Text(BytesOf(binary.checksum_alg)) != "sha256") {
    return "its checksum algorithm is not sha256";
  }
  const Sha256Digest checksum = ChecksumOf(*whole);
  if (std::memcmp(checksum.data(), binary.checksum, checksum.size()) != 0) {
    return "checksum mismatch";
  }
  found.whole = *whole;
  found.facts = {.damage = "",
                 .sequence = binary.sequence,
                 .uuid = Printable(Text(BytesOf(binary.uuid))),
                 .label = Printable(Text(BytesOf(binary.label))),
                 .subsystem = Printable(Text(BytesOf(binary.subsystem))),
                 .checksum = ToHex(checksum)};
  return "";
}

Found LookAt(ByteView area, std::uint64_t offset, const Magic& magic) {
  Found found;
  found.facts.damage = LookFor(area, offset, magic, found);
  return found;
}

// The second copy starts where the first one ends, and with a broken first copy that can be at any
// of the sizes.
Found LookForSecondary(ByteView area, const Found& primary) {
  if (!primary.whole.empty()) return LookAt(area, primary.whole.size(), kSecondaryMagic);
  Found best;
  best.facts.damage = "not found";
  for (const std::uint64_t offset : kMetadataSizes) {
    Found found = LookAt(area, offset, kSecondaryMagic);
    if (!found.whole.empty()) return found;
    if (found.has_magic) best = std::move(found);
  }
  return best;
}

std::unexpected<Error> NeitherCopy(ByteView area, const Found& primary, const Found& secondary) {
  BinaryHeader start{};
  if (!area.empty()) std::memcpy(&start, area.data(), std::min(area.size(), sizeof(start)));
  if (area.size() >= 8 && start.magic == kPrimaryMagic && start.version == 1) {
    return RefuseDisk("luks1",
                      "cannot read the LUKS2 header: the disk uses LUKS1, which is not supported");
  }
  if (!primary.has_magic && !secondary.has_magic) {
    return RefuseDisk("not-luks", "no LUKS2 header was found");
  }
  if (primary.is_cut || (!primary.has_magic && secondary.is_cut)) {
    return RefuseDisk("header-truncated",
                      fmt::format("the LUKS2 header is truncated: only {} could be read",
                                  FormatSize(area.size())));
  }
  return RefuseDisk(
      "header-damaged",
      fmt::format("both copies of the LUKS2 header are corrupt (first copy: {}; second copy: {})",
                  primary.facts.damage, secondary.facts.damage));
}

void NoteDamage(Header& header) {
  const auto note = [&](const HeaderCopy& copy, std::string_view which, std::string_view other) {
    if (copy.damage.empty()) return;
    header.findings.push_back(
        {"copy-damaged",
         fmt::format("the {} copy of the LUKS2 header is corrupt ({}), so the {} copy is used",
                     which, copy.damage, other)});
  };
  note(header.primary, "first", "second");
  note(header.secondary, "second", "first");
}

constexpr std::size_t kMaxDifferences = 6;

// The fields that differ between two whole copies, but for sequence, salt and checksum.
std::string Differences(const Found& primary, const Found& secondary) {
  std::vector<std::string> fields;
  const auto compare = [&](std::string_view name, const std::string& a, const std::string& b) {
    if (a != b) fields.push_back(fmt::format("{} (\"{}\", \"{}\")", name, a, b));
  };
  compare("UUID", primary.facts.uuid, secondary.facts.uuid);
  compare("label", primary.facts.label, secondary.facts.label);
  compare("subsystem", primary.facts.subsystem, secondary.facts.subsystem);
  const ByteView first = primary.whole.subspan(kBinaryHeaderSize);
  const ByteView second = secondary.whole.subspan(kBinaryHeaderSize);
  if (!Equal(first, second)) {
    const auto differing = DifferingFields(Text(first), Text(second), kMaxDifferences);
    for (const auto& field : differing) fields.push_back(Printable(field, 80));
    if (differing.empty()) fields.emplace_back("the JSON text");
  }
  return fmt::format("{}", fmt::join(fields, ", "));
}

// Both copies are whole. cryptsetup writes the first one, then the second, with the same sequence
// number (lib/luks2/luks2_disk_metadata.c, LUKS2_disk_hdr_write): after an interruption the first
// one is ahead by one. No other difference comes about by itself, and whoever makes one wants two
// programs to see two different disks.
void NoteDisagreement(Header& header, const Found& primary, const Found& secondary) {
  const std::uint64_t first = primary.facts.sequence;
  const std::uint64_t second = secondary.facts.sequence;
  const std::string differences = Differences(primary, secondary);
  const std::string content =
      differences.empty() ? "their contents are identical" : "they differ in: " + differences;
  if (first == second) {
    if (differences.empty()) return;
    header.findings.push_back(
        {"copies-differ",
         fmt::format(
             "the two copies of the LUKS2 header have the same sequence number {} but "
             "different contents, which indicates tampering. The first LUKS2 header copy is used, "
             "because the node would also use it; {}",
             first, content)});
  } else if (first > second && first - second == 1) {
    header.findings.push_back(
        {"interrupted-write",
         fmt::format("the two copies of the LUKS2 header have sequence numbers {} and {} because "
                     "an update was interrupted. The first LUKS2 header copy is used, because it "
                     "is newer; {}",
                     first, second, content)});
  } else {
    header.findings.push_back(
        {"epoch-game", fmt::format("the two copies of the LUKS2 header have sequence numbers {} "
                                   "and {}, which indicates tampering, not an interrupted update. "
                                   "The {} copy is used, because the node would also use it; {}",
                                   first, second, first > second ? "first" : "second", content)});
  }
}

// What a partition table or another format's magic would need: places that are zero on every disk.
bool HasStrayBytes(const BinaryHeader& binary) {
  return !IsZero(BytesOf(binary.padding)) ||
         !IsZero(BytesOf(binary.checksum).subspan(sizeof(Sha256Digest))) ||
         !IsZero(BytesOf(binary.padding4096));
}

Result<std::string> JsonText(const Found& copy) {
  const std::string_view area = AsText(copy.whole.subspan(kBinaryHeaderSize));
  const std::size_t end = area.find('\0');
  // As lib/luks2/luks2_json_metadata.c demands: the text ends with a zero byte and only zeros
  // follow.
  if (end == std::string_view::npos ||
      area.find_first_not_of('\0', end) != std::string_view::npos) {
    return RefuseDisk("header-json", "invalid LUKS2 header: unexpected data follows the JSON text");
  }
  return std::string(area.substr(0, end));
}

// Fills `into` from the start of the file; short only at its end.
Status ReadFromStart(int fd, const std::string& device, Bytes& into, std::uint64_t size) {
  const std::size_t have = into.size();
  into.resize(size);
  const ssize_t got = ReadFromAt(fd, std::span(into).subspan(have), have);
  if (got < 0) return FailErrno("read the LUKS2 header of", device, errno);
  into.resize(have + static_cast<std::size_t>(got));
  return {};
}

// 8 MiB of each of a thousand volumes are not read for nothing. What cannot be read is not missing.
bool HasAnyMagic(int fd) {
  const auto begins = [&](std::uint64_t offset, const Magic& wanted) {
    Magic magic{};
    const ssize_t got = ReadFromAt(fd, std::as_writable_bytes(std::span(magic)), offset);
    return got < 0 || magic == wanted;
  };
  return begins(0, kPrimaryMagic) || std::ranges::any_of(kMetadataSizes, [&](std::uint64_t size) {
           return begins(size, kSecondaryMagic);
         });
}

// What is after it in the header area is in no use. Slots outside the area are refused later.
std::uint64_t EndOfKeySlots(const Header& header) {
  const std::uint64_t whole = HeaderAreaSize(header);
  std::uint64_t end = 2 * header.metadata_size;
  for (const KeySlot& slot : header.key_slots) {
    if (slot.area_offset > whole || slot.area_size > whole - slot.area_offset) continue;
    end = std::max(end, slot.area_offset + slot.area_size);
  }
  return end;
}

}  // namespace

Result<Header> ParseHeader(ByteView area) {
  const Found primary = LookAt(area, 0, kPrimaryMagic);
  const Found secondary = LookForSecondary(area, primary);
  const bool has_first = !primary.whole.empty();
  const bool has_second = !secondary.whole.empty();
  if (!has_first && !has_second) return NeitherCopy(area, primary, secondary);

  Header header;
  header.primary = primary.facts;
  header.secondary = secondary.facts;
  NoteDamage(header);
  if (has_first && has_second) NoteDisagreement(header, primary, secondary);
  header.uses_secondary =
      !has_first || (has_second && secondary.facts.sequence > primary.facts.sequence);
  const Found& chosen = header.uses_secondary ? secondary : primary;
  header.uuid = chosen.facts.uuid;
  header.label = chosen.facts.label;
  header.has_stray_bytes = HasStrayBytes(chosen.binary);
  header.metadata_size = chosen.whole.size();
  ASSIGN_OR_RETURN(header.json, JsonText(chosen));
  RETURN_IF_ERROR(DecodeMetadata(header.json, header));
  return header;
}

Result<Header> ReadMetadata(int fd, const std::string& device, Bytes& area) {
  // Nearly every header has two whole copies of the smallest size.
  RETURN_IF_ERROR(ReadFromStart(fd, device, area, 2 * kMetadataSizes.front()));
  auto header = ParseHeader(area);
  if (header && header->findings.empty()) return header;
  if (!header && !HasAnyMagic(fd)) return header;
  RETURN_IF_ERROR(ReadFromStart(fd, device, area, kMetadataReach));
  return ParseHeader(area);
}

Result<std::uint64_t> HashUpTo(int fd, const std::string& device, std::uint64_t from,
                               std::uint64_t end, Sha256Hasher& hasher) {
  if (from < end) Prefetch(fd, {from, end - from});
  Bytes piece(64 * kKiB);
  while (from < end) {
    const auto want = static_cast<std::size_t>(std::min<std::uint64_t>(piece.size(), end - from));
    const ssize_t got = ReadFromAt(fd, std::span(piece).first(want), from);
    if (got < 0) return FailErrno("read the LUKS2 header of", device, errno);
    hasher.Update(ByteView(piece).first(static_cast<std::size_t>(got)));
    from += static_cast<std::uint64_t>(got);
    if (static_cast<std::size_t>(got) < want) break;
  }
  return from;
}

Result<Header> ReadHeader(const std::string& device) {
  const UniqueFd fd(::open(device.c_str(), O_RDONLY | O_CLOEXEC));
  if (!fd) return FailErrno("open", device, errno);
  return ReadHeader(fd.get(), device);
}

Result<Header> ReadHeader(int fd, const std::string& device) {
  Bytes area;
  auto header = ReadMetadata(fd, device, area);
  if (!header) return Fail(header.error().Within(device));
  if (header->key_slots_size > kMaxKeySlotsSize) {
    return RefuseDisk(
        "header-bounds",
        fmt::format("{}: invalid LUKS2 header: the key slot area of {} is larger than LUKS2 allows",
                    device, FormatSize(header->key_slots_size)));
  }
  // The metadata stays as it was judged; only what lies after the bytes above is read now.
  const std::uint64_t whole = HeaderAreaSize(*header);
  const std::uint64_t kept = EndOfKeySlots(*header);
  if (kept > area.size()) RETURN_IF_ERROR(ReadFromStart(fd, device, area, kept));
  area.resize(std::min<std::uint64_t>(kept, area.size()));
  Sha256Hasher hasher;
  hasher.Update(area);
  ASSIGN_OR_RETURN(const std::uint64_t end, HashUpTo(fd, device, area.size(), whole, hasher));
  if (end < whole) {
    return RefuseDisk(
        "header-truncated",
        fmt::format("{}: the LUKS2 header is truncated: it needs {}, but the disk ends after {}",
                    device, FormatSize(whole), FormatSize(end)));
  }
  header->area_digest = hasher.Finish();
  header->area = std::move(area);
  return header;
}

Bytes CheckedArea(const Header& header) {
  Bytes area = header.area;
  const std::uint64_t size = header.metadata_size;
  const ByteView chosen = ByteView(header.area).subspan(header.uses_secondary ? size : 0, size);
  for (const bool second : {false, true}) {
    Bytes copy = ToBytes(chosen);
    BinaryHeader binary;
    std::memcpy(&binary, copy.data(), sizeof(binary));
    binary.magic = second ? kSecondaryMagic : kPrimaryMagic;
    binary.offset = second ? size : 0;
    std::memset(binary.checksum, 0, sizeof(binary.checksum));
    std::memcpy(copy.data(), &binary, sizeof(binary));
    const Sha256Digest checksum = ChecksumOf(copy);
    std::memcpy(copy.data() + kChecksumOffset, checksum.data(), checksum.size());
    std::copy(copy.begin(), copy.end(),
              area.begin() + static_cast<std::ptrdiff_t>(second ? size : 0));
  }
  return area;
}

}  // namespace rescue::disk
