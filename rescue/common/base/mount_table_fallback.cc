// The static binary's replacement for libmount's parser. mount_table_test.cc compares the two.
#include <sys/sysmacros.h>

#include "rescue/common/base/mount_table.h"

namespace rescue {
namespace {

using MountFields = std::vector<std::string_view>;

MountFields SplitMountLine(std::string_view line) {
  MountFields fields;
  for (std::size_t at = 0; (at = line.find_first_not_of(" \t", at)) != std::string_view::npos;) {
    fields.push_back(line.substr(at, line.find_first_of(" \t", at) - at));
    at += fields.back().size();
  }
  return fields;
}

// Decodes \ooo. As in libmount, \000 ends the field.
std::string DecodeOctal(std::string_view field) {
  std::string decoded;
  for (std::size_t at = 0; at < field.size(); ++at) {
    const std::string_view digits = field.substr(at + 1, 3);
    if (field[at] == '\\' && digits.size() == 3 &&
        digits.find_first_not_of("01234567") == std::string_view::npos) {
      decoded += static_cast<char>((digits[0] & 7) << 6 | (digits[1] & 7) << 3 | (digits[2] & 7));
      at += 3;
    } else {
      decoded += field[at];
    }
  }
  return decoded.substr(0, decoded.find('\0'));
}

// "SOURCE TARGET TYPE [OPTIONS [DUMP [PASS]]]", fstab(5).
std::optional<MountEntry> FstabEntry(const MountFields& fields) {
  if (fields.size() < 3) return std::nullopt;
  for (std::size_t i = 4; i < std::min<std::size_t>(fields.size(), 6); ++i) {
    if (!ParseInteger<std::int64_t>(fields[i])) return std::nullopt;
  }
  return MountEntry{.source = DecodeOctal(fields[0]),
                    .target = DecodeOctal(fields[1]),
                    .options = fields.size() > 3 ? DecodeOctal(fields[3]) : ""};
}

// "ID PARENT MAJOR:MINOR ROOT TARGET OPTIONS [TAG...] - TYPE [SOURCE] OPTIONS",
// proc_pid_mountinfo(5).
std::optional<MountEntry> MountInfoEntry(const MountFields& fields) {
  if (fields.size() < 9 ||
      !compat::Contains(std::span(fields.begin() + 6, fields.end() - 2), "-")) {
    return std::nullopt;
  }
  const std::string_view device = fields[2];
  const std::size_t colon = device.find(':');
  if (colon == std::string_view::npos) return std::nullopt;
  const auto high = ParseInteger<unsigned>(device.substr(0, colon));
  const auto low = ParseInteger<unsigned>(device.substr(colon + 1));
  if (!high || !low) return std::nullopt;
  const auto separator = std::ranges::find(fields.begin() + 6, fields.end(), "-");
  const bool has_source = fields.end() - separator > 3;
  return MountEntry{.source = has_source ? DecodeOctal(separator[2]) : "",
                    .target = DecodeOctal(fields[4]),
                    .root = DecodeOctal(fields[3]),
                    .device = makedev(*high, *low),
                    .type = DecodeOctal(separator[1])};
}

// "FILENAME TYPE SIZE USED PRIORITY". The header has no number in the third field.
std::optional<MountEntry> SwapsEntry(const MountFields& fields) {
  if (fields.size() < 5 || !ParseInteger<std::uint64_t>(fields[2])) return std::nullopt;
  return MountEntry{.source = DecodeOctal(fields[0])};
}

}  // namespace

std::vector<MountEntry> ParseMountTableWithoutLibmount(std::string_view text,
                                                       MountTableFormat format) {
  const auto parse = format == MountTableFormat::kFstab   ? FstabEntry
                     : format == MountTableFormat::kSwaps ? SwapsEntry
                                                          : MountInfoEntry;
  std::vector<MountEntry> entries;
  for (const auto part : std::views::split(text, '\n')) {
    std::string_view line(part);
    if (line.ends_with('\r')) line.remove_suffix(1);
    const MountFields fields = SplitMountLine(line);
    if (fields.empty() || fields[0].starts_with('#') || line.contains('\0')) continue;
    if (auto entry = parse(fields)) entries.push_back(*std::move(entry));
  }
  return entries;
}

}  // namespace rescue
