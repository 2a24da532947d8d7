#include "rescue/unlock/disk/kernel_support.h"

#include <sys/utsname.h>
#include <unistd.h>

#include <fstream>
#include <sstream>

namespace rescue::disk {
namespace {

constexpr std::size_t kExtSuperblockAt = 1024;
constexpr std::size_t kBtrfsSuperblockAt = 64 * kKiB;

// Returns 0 for a field beyond the end.
template <typename Integer>
std::uint64_t FieldOfSuperblock(ByteView start, std::size_t offset) {
  Integer value = 0;
  if (offset + sizeof(value) <= start.size()) std::memcpy(&value, &start[offset], sizeof(value));
  return value.Get();
}

// The feature flags and the block size of a superblock (Linux: fs/ext4/ext4.h,
// fs/xfs/libxfs/xfs_format.h, include/uapi/linux/btrfs_tree.h).
struct FormatFeatures {
  std::string_view family;
  std::uint64_t flags = 0;       // incompatible ones, and from bit 32 on the read-only ones
  std::uint64_t long_known = 0;  // the flags that Linux 4.19 knows
  std::uint64_t block_size = 0;  // bytes
};

constexpr std::uint64_t ReadOnlyFlag(std::uint64_t flag) { return flag << 32; }

std::optional<FormatFeatures> FeaturesOfFormat(std::string_view type, ByteView start) {
  const auto little = [&](std::size_t offset) { return FieldOfSuperblock<ul32>(start, offset); };
  const auto big = [&](std::size_t offset) { return FieldOfSuperblock<ub32>(start, offset); };
  if (type.starts_with("ext")) {
    const std::uint64_t shift = little(kExtSuperblockAt + 24);
    return FormatFeatures{
        "ext4", little(kExtSuperblockAt + 96) | ReadOnlyFlag(little(kExtSuperblockAt + 100)),
        0x1e7d6 | ReadOnlyFlag(0x377f), shift <= 6 ? kKiB << shift : 0};
  }
  if (type == "xfs") {
    return FormatFeatures{"xfs", big(216) | ReadOnlyFlag(big(212)), 0x17 | ReadOnlyFlag(0x7),
                          big(4)};
  }
  if (type != "btrfs") return std::nullopt;
  return FormatFeatures{
      "btrfs", little(kBtrfsSuperblockAt + 188) | ReadOnlyFlag(little(kBtrfsSuperblockAt + 180)),
      0x3ff | ReadOnlyFlag(0x3), little(kBtrfsSuperblockAt + 144)};
}

struct RecentFeature {
  std::string_view family;
  std::uint64_t flag;
  std::string_view name;  // as mkfs calls it
  std::pair<int, int> since;
};

constexpr std::uint64_t kExt4CasefoldFlag = 0x20000;
constexpr RecentFeature kRecentFeatures[] = {
    {"ext4", kExt4CasefoldFlag, "casefold", {5, 2}},
    {"ext4", ReadOnlyFlag(0x8000), "verity", {5, 4}},
    {"ext4", ReadOnlyFlag(0x10000), "orphan_file", {5, 15}},
    {"xfs", 0x8, "bigtime", {5, 10}},
    {"xfs", ReadOnlyFlag(0x8), "inobtcount", {5, 10}},
    {"xfs", 0x20, "nrext64", {5, 19}},
    {"xfs", 0x40, "exchange", {6, 10}},
    {"xfs", 0x80, "parent", {6, 10}},
    {"xfs", 0x100, "metadir", {6, 13}},
    {"btrfs", 0x400, "metadata_uuid", {5, 0}},
    {"btrfs", 0x800, "raid1c34", {5, 5}},
    {"btrfs", 0x1000, "zoned", {5, 12}},
    {"btrfs", ReadOnlyFlag(0x4), "verity", {5, 15}},
    {"btrfs", ReadOnlyFlag(0x8), "block-group-tree", {6, 1}},
    {"btrfs", 0x10000, "squota", {6, 7}},
};

std::optional<std::string> MissingFormatFeature(const FormatFeatures& format,
                                                const KernelSupport& kernel) {
  if (format.family == "ext4" && (format.flags & kExt4CasefoldFlag) != 0 &&
      kernel.has_ext4_casefold == false) {
    return "support for the feature casefold (CONFIG_UNICODE)";
  }
  std::uint64_t unknown = format.flags & ~format.long_known;
  for (const RecentFeature& feature : kRecentFeatures) {
    if (feature.family != format.family || (unknown & feature.flag) == 0) continue;
    unknown &= ~feature.flag;
    if (!kernel.version || *kernel.version >= feature.since) continue;
    return fmt::format("support for the feature {}, which came with Linux {}.{}", feature.name,
                       feature.since.first, feature.since.second);
  }
  if (unknown != 0) {
    return fmt::format("support for its feature flags (incompatible {:#x}, read-only {:#x})",
                       unknown & 0xffffffff, unknown >> 32);
  }
  if (kernel.page_size != 0 && format.block_size > kernel.page_size) {
    return fmt::format("support for blocks of {}, which are larger than its memory pages",
                       FormatSize(format.block_size));
  }
  return std::nullopt;
}

// btrfs asks the kernel for its checksum's algorithm by name.
std::optional<std::string> MissingBtrfsChecksum(ByteView start, const KernelSupport& kernel) {
  constexpr std::pair<const char*, const char*> kAlgorithmAndModule[] = {
      {"crc32c", "crc32c_generic"},
      {"xxhash64", "xxhash_generic"},
      {"sha256", "sha256_generic"},
      {"blake2b-256", "blake2b_generic"}};
  const std::uint64_t type = FieldOfSuperblock<ul16>(start, kBtrfsSuperblockAt + 196);
  if (type >= std::size(kAlgorithmAndModule) || !kernel.algorithms) return std::nullopt;
  const auto [algorithm, module_name] = kAlgorithmAndModule[type];
  if (kernel.algorithms->contains(algorithm)) return std::nullopt;
  return fmt::format("the checksum algorithm {} (module {})", algorithm, module_name);
}

}  // namespace

KernelSupport ReadKernelSupport() {
  KernelSupport kernel;
  kernel.page_size = static_cast<std::uint64_t>(std::max(::sysconf(_SC_PAGESIZE), 0L));
  utsname names{};
  std::pair<int, int> version;
  char dot = 0;
  if (::uname(&names) == 0) {
    std::istringstream release(names.release);
    if (release >> version.first >> dot >> version.second) kernel.version = version;
  }
  if (std::ifstream crypto("/proc/crypto"); crypto) {
    kernel.algorithms.emplace();
    for (std::string word; crypto >> word;) {
      if (word == "name" && crypto >> word >> word) kernel.algorithms->insert(word);
    }
  }
  if (::access("/sys/fs/ext4/features", F_OK) == 0) {
    kernel.has_ext4_casefold = ::access("/sys/fs/ext4/features/casefold", F_OK) == 0;
  }
  return kernel;
}

std::optional<std::string> MissingKernelFeature(const FailedMount& mount,
                                                const KernelSupport& kernel) {
  const auto [type, error, start] = mount;
  const auto format = FeaturesOfFormat(type, start);
  if (error == ENODEV) {
    const std::string_view module_name = type == "iso9660" ? "isofs" : type;
    return fmt::format("the {} driver (module {})", type, format ? format->family : module_name);
  }
  if (!format) return std::nullopt;
  if (error == ESRCH && format->family == "ext4") return "the quota format (module quota_v2)";
  if (error == ENOENT && type == "btrfs") return MissingBtrfsChecksum(start, kernel);
  if (error != EINVAL && error != EOPNOTSUPP && error != ENOSYS) return std::nullopt;
  // Version 4 has no feature flags in these places.
  if (type == "xfs" && (FieldOfSuperblock<ub16>(start, 100) & 0xf) == 4) {
    return "support for version 4 of the format (CONFIG_XFS_SUPPORT_V4)";
  }
  return MissingFormatFeature(*format, kernel);
}

std::string XfsQuotaOptions(ByteView start) {
  constexpr std::pair<std::uint64_t, const char*> kAccounting[] = {
      {0x1, ",uqnoenforce"}, {0x40, ",gqnoenforce"}, {0x8, ",pqnoenforce"}};
  const std::uint64_t flags = FieldOfSuperblock<ub16>(start, 176);
  std::string options;
  for (const auto& [flag, option] : kAccounting) {
    if ((flags & flag) != 0) options += option;
  }
  return options;
}

}  // namespace rescue::disk
