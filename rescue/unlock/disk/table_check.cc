#include "rescue/unlock/disk/table_check.h"

#include "rescue/common/base/holders.h"
#include "rescue/common/base/text_encoding.h"
#include "rescue/unlock/disk/luks2.h"

namespace rescue::disk {
namespace {

// Parameters that say how fast a target works, not what it means (Linux,
// Documentation/admin-guide/device-mapper/). The last is dm-crypt's; only recent versions of
// libcryptsetup and Linux take it from the header.
constexpr std::array<std::string_view, 8> kHarmless = {
    "journal_sectors", "interleave_sectors", "buffer_sectors", "journal_watermark",
    "commit_time",     "fix_padding",        "fix_hmac",       "high_priority"};

std::unexpected<Error> Mismatch(std::string_view what, std::string_view actual,
                                std::string_view expected) {
  return RefuseDisk("table-mismatch", fmt::format("the kernel's device-mapper table does not match "
                                                  "the LUKS2 header: {} is \"{}\", expected \"{}\"",
                                                  what, actual, expected));
}

// What a mapping means, as text to compare: its words, the first `fixed` in their order. Options
// follow behind their number, in any order.
std::string MeaningOf(const Mapping& mapping, std::ptrdiff_t fixed) {
  if (mapping.read_only) return "read-only";
  if (mapping.lines.size() != 1 || mapping.lines[0].start != 0) return "split into several targets";
  std::vector<std::string> words = WordsOf(mapping.lines[0].words);
  if (std::ssize(words) > fixed &&
      *(words.begin() + fixed) == std::to_string(std::ssize(words) - fixed - 1)) {
    words.erase(words.begin() + fixed);
    std::erase_if(words, [](const std::string& word) {
      return compat::Contains(kHarmless, word.substr(0, word.find(':')));
    });
    std::sort(words.begin() + fixed, words.end());
  }
  // The key's size is in "key:96", or ":96:logon:name" for one in the keyring.
  if (words.size() > 1 && words[1].contains(':')) {
    words[1].erase(0, words[1].find(':') + 1);
    words[1].resize(std::min(words[1].find(':'), words[1].size()));
  }
  return fmt::format("{} {}", mapping.lines[0].target, fmt::join(words, " "));
}

// A dynamic segment reaches to the end of the device; with integrity the tags take a part of it.
Status CheckLength(const Segment& segment, const ExpectedMapping& expected, const Mapping& crypt,
                   bool integrity) {
  const std::uint64_t length = crypt.lines[0].length;
  const std::uint64_t room =
      segment.size.value_or(expected.data_device_size - segment.offset) / kSector;
  if (integrity && length > 0 && length < room) return {};
  const std::uint64_t per_block = segment.sector_size / kSector;
  if (!integrity && length == room / per_block * per_block) return {};
  return Mismatch("length in sectors", std::to_string(length), std::to_string(room));
}

}  // namespace

Status CheckTables(const Header& header, const ExpectedMapping& expected, const Mapping& crypt,
                   const std::optional<Mapping>& integrity) {
  const Segment& segment = header.segments.at(0);
  const auto slots = UsableKeySlots(header);
  if (integrity.has_value() == segment.integrity.empty()) {
    return Mismatch("integrity", integrity ? "present" : "missing", integrity ? "none" : "present");
  }
  std::string cipher = segment.cipher;
  std::string place =
      fmt::format("{} {}", host::DeviceWord(expected.data_device), segment.offset / kSector);
  std::set<std::string> options;
  // The header's persistent flags (lib/libdevmapper.c, get_dm_crypt_params); CheckHeader let no
  // others through.
  for (std::string flag : header.config_flags) {
    std::ranges::replace(flag, '-', '_');
    if (!compat::Contains(kHarmless, flag)) options.insert(std::move(flag));
  }
  // The kernel does not name its default.
  std::string block_size;
  if (segment.sector_size != kSector) {
    block_size = fmt::format(" block_size:{}", segment.sector_size);
    options.insert(fmt::format("sector_size:{}", segment.sector_size));
  }
  if (integrity) {
    // 32: HMAC-SHA256. J: journal; without it a crash leaves sectors whose tags are wrong.
    const std::string wanted = fmt::format("integrity {} 32 J{}", place, block_size);
    const std::string meaning = MeaningOf(*integrity, 4);
    if (meaning != wanted) return Mismatch("integrity", meaning, wanted);
    cipher = "capi:authenc(hmac(sha256),xts(aes))-plain64";
    place = fmt::format("{} 0", host::DeviceWord(integrity->device));
    options.erase("allow_discards");
    options.insert("integrity:32:aead");
  }
  std::string wanted =
      fmt::format("crypt {} {} 0 {}", cipher, slots.empty() ? 0 : slots.front()->key_size, place);
  for (const std::string& option : options) wanted += " " + option;
  const std::string meaning = MeaningOf(crypt, 5);
  if (meaning != wanted) return Mismatch("encryption", meaning, wanted);
  return CheckLength(segment, expected, crypt, integrity.has_value());
}

}  // namespace rescue::disk
