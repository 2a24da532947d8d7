#include "rescue/unlock/disk/content.h"

#include <blkid/blkid.h>
#include <unistd.h>

#include "rescue/common/base/compression.h"
#include "rescue/unlock/disk/block_device.h"
#include "rescue/unlock/disk/ext4.h"
#include "rescue/unlock/disk/luks2.h"
#include "rescue/unlock/disk/partitions.h"

namespace rescue::disk {
namespace {

// Where a data directory can lie without encryption, and be reached by this program.
constexpr std::array<std::string_view, 5> kFileSystems = {"ext4", "xfs", "btrfs", "ext3", "ext2"};

std::string Value(blkid_probe probe, const char* name) {
  const char* value = nullptr;
  if (blkid_probe_lookup_value(probe, name, &value, nullptr) != 0) return {};
  return Printable(value, 60);
}

// What libblkid finds: a file system, a volume manager's member, a partition table. Two of them at
// once ("ambivalent") are reported as nothing, as mount(8) does.
void Probe(int fd, Content& content) {
  const std::unique_ptr<blkid_struct_probe, void (*)(blkid_probe)> probe(blkid_new_probe(),
                                                                         blkid_free_probe);
  if (!probe || blkid_probe_set_device(probe.get(), fd, 0, 0) != 0) return;
  (void)blkid_probe_enable_superblocks(probe.get(), 1);
  (void)blkid_probe_set_superblocks_flags(
      probe.get(), BLKID_SUBLKS_TYPE | BLKID_SUBLKS_UUID | BLKID_SUBLKS_LABEL);
  (void)blkid_probe_enable_partitions(probe.get(), 1);
  const int code = blkid_do_safeprobe(probe.get());
  if (code == -2) {
    content.why = "the disk has signatures of several formats, so it is skipped";
    return;
  }
  if (code != 0) return;
#ifndef BLKID_SUBLKS_FSINFO  // libblkid verifies checksums only since version 2.39
  if (Value(probe.get(), "TYPE") == "ext4" && HasWrongExt4Checksum(fd)) return;
#endif
  content.word = Value(probe.get(), "TYPE");
  content.uuid = Value(probe.get(), "UUID");
  content.label = Value(probe.get(), "LABEL");
  if (!content.word.empty()) return;
  content.word = Value(probe.get(), "PTTYPE");
  if (!content.word.empty()) content.kind = ContentKind::kPartitioned;
}

// How a file begins that has a disk in it, and is none yet; libblkid knows only what lies on disks.
struct Wrapped {
  std::string_view mark;
  std::string_view word;
  std::string_view unpack = {};
  std::size_t at = 0;
};
constexpr Wrapped kWrapped[] = {{"QFI\xfb", "qcow2"},
                                {std::string_view("QED\0", 4), "qed"},
                                {"KDMV", "vmdk"},
                                {"# Disk DescriptorFile", "vmdk"},
                                {"conectix", "vhd"},
                                {"vhdxfile", "vhdx"},
                                {"<<< ", "vdi"},  // "<<< Oracle VM VirtualBox Disk Image >>>"
                                {std::string_view("VMA\0", 4), "vma"},
                                {kZipSignature, "zip", "unzip"},
                                {k7zSignature, "7z", "7z x"},
                                {"ustar", "tar", "tar -xkf", 257}};  // OVA, too

std::optional<Wrapped> FindWrapped(std::string_view start) {
  if (const Compressor* const compressor = FindCompressor(start)) {
    return Wrapped{compressor->signature, compressor->name, compressor->unpack};
  }
  for (const Wrapped& one : kWrapped) {
    if (start.substr(std::min(one.at, start.size())).starts_with(one.mark)) return one;
  }
  return std::nullopt;
}

// What is still there when a disk's beginning was damaged or written over, and what puts that in
// order again. Sizes are those that mkfs chooses.
struct Rest {
  std::string_view mark;
  std::uint64_t at = 0;
  std::string_view word;
  std::string_view repair;
};
constexpr std::string_view kXfsRepair = "xfs_repair DEVICE";
constexpr Rest kRests[] = {
    // The next header of the first group, for sectors of 512 and 4096 bytes.
    {"XAGF", 512, "damaged_xfs", kXfsRepair},
    {"XAGF", 4096, "damaged_xfs", kXfsRepair},
    {"_BHRfS_M", 64 * kMiB + 64, "damaged_btrfs", "btrfs rescue super-recover -y DEVICE"},
    {" LVM2 x[5A%r0N*>", 4096 + 4, "LVM2_damaged", ""},
};

// XFS has a superblock in each of its groups, of which there are four.
bool HasSpareXfs(int fd, std::uint64_t size) {
  constexpr std::uint64_t kBlock = 4 * kKiB;
  const std::uint64_t group = (size / kBlock + 3) / 4 * kBlock;
  return AsText(ReadSome(fd, group, 4)) == "XFSB";
}

void LookForRest(int fd, Content& content) {
  const auto end = static_cast<std::uint64_t>(std::max<off_t>(::lseek(fd, 0, SEEK_END), 0));
  // Both copies of a GPT, for sectors of 512 and 4096 bytes.
  for (const std::uint64_t at : {std::uint64_t{512}, std::uint64_t{4096}, end - 512, end - 4096}) {
    if (end < 12 * kKiB || AsText(ReadSome(fd, at, 8)) != "EFI PART") continue;
    content.kind = ContentKind::kPartitioned;
    content.word = "gpt";
    return;
  }
  std::string_view repair;
  for (const Rest& rest : kRests) {
    if (!content.word.empty() || AsText(ReadSome(fd, rest.at, rest.mark.size())) != rest.mark)
      continue;
    content.word = rest.word;
    repair = rest.repair;
  }
  const Ext4 ext4 = content.word.empty() ? LookForExt4(fd) : Ext4::kNone;
  if (ext4 != Ext4::kNone) {
    content.word = ext4 == Ext4::kHasSpare ? "ext4" : "damaged_ext4";
    repair = "e2fsck -y DEVICE";
  } else if (content.word.empty() && HasSpareXfs(fd, end)) {
    content.word = "damaged_xfs";
    repair = kXfsRepair;
  }
  if (repair.empty()) return;
  const std::string name = content.word.substr(content.word.find('_') + 1);
  content.why = fmt::format("the start of the {} file system is corrupt", name);
  content.next = Offer("copy the disk first; then run {}, and run this command again",
                       AsCommand(std::string(repair)));
}

// Everything but LUKS2.
void LookForOthers(int fd, Content& content) {
  Probe(fd, content);
  if (content.word.empty() && content.why.empty()) {
    if (const auto found = FindWrapped(AsText(ReadSome(fd, 0, kSector)))) {
      content.word = found->word;
      if (!found->unpack.empty()) {
        content.next = Offer("unpack the file with {}[, then pass the result to <--disk>]",
                             AsCommand(fmt::format("{} DEVICE", found->unpack)));
      }
    }
    if (content.word.empty()) LookForRest(fd, content);
  }
  if (const Refusal* container = RefusalOfFormat(content.word)) {
    content.kind = ContentKind::kContainer;
    if (content.why.empty()) content.why = std::string(container->meaning);
  } else if (content.kind == ContentKind::kPartitioned) {
    content.why = fmt::format("the disk has a partition table ({})", content.word);
  } else if (compat::Contains(kFileSystems, content.word)) {
    content.kind = ContentKind::kFileSystem;
    if (content.why.empty()) content.why = content.word + " without encryption";
  } else if (!content.word.empty()) {
    content.kind = ContentKind::kOther;
    content.why = content.word == "iso9660"
                      ? "iso9660: can hold backups, but not etcd's data"
                      : fmt::format("{}: not a supported file system", content.word);
  } else if (content.why.empty()) {
    content.why = kNothingKnown;
  }
}

}  // namespace

void FillIn(Prose& hint, std::string_view word, const std::string& by) {
  std::vector<Prose::Piece> pieces = hint.pieces();
  for (auto& [text, is_option, needs_options, is_command] : pieces) {
    // In "--disk DEVICE", only the reader knows which device is meant.
    if (is_option) continue;
    for (std::size_t at = 0; (at = text.find(word, at)) != std::string::npos; at += by.size()) {
      text.replace(at, word.size(), by);
    }
  }
  hint = Prose(pieces);
}

void NameVolume(const std::string& path, Prose& command) {
  const std::string volume = path.substr(path.rfind(':') + 1);
  const std::size_t slash = volume.find('/');
  if (volume.size() == path.size()) return FillIn(command, " DEVICE", " " + ShellWord(path));
  if (slash == std::string::npos) {
    return FillIn(command, " DEVICE",
                  fmt::format(" /dev/loopNp{} (get N from `losetup -fP --show {}`)", volume,
                              ShellWord(path.substr(0, path.size() - volume.size() - 1))));
  }
  const std::string group = volume.substr(0, slash);
  FillIn(command, " DEVICE", fmt::format(" /dev/{} (after vgchange -ay {})", volume, group));
  FillIn(command, " VG", " " + group);
}

Content LookInside(int fd, const std::string& path) {
  Content content;
  Bytes area;
  auto header = ReadMetadata(fd, path, area);
  if (header) {
    content.kind = ContentKind::kLuks2;
    content.word = "LUKS2";
    content.uuid = header->uuid;
    content.label = header->label;
    content.header = *std::move(header);
  } else if (header.error().code == "luks1") {
    content.kind = ContentKind::kContainer;
    content.word = "LUKS1";
    content.why = "LUKS1 is not supported, only LUKS2";
  } else if (header.error().code == "not-luks") {
    LookForOthers(fd, content);
  } else if (header.error().kind != ErrorKind::kVolumeRefused) {
    content.why = header.error().message;
  } else {
    // A broken header is not chosen by itself, but it is named, and --disk says what is wrong.
    content.kind = ContentKind::kLuks2;
    content.word = "LUKS2";
    content.why = "the LUKS2 header is unusable: " + header.error().message;
  }
  return content;
}

Status CheckOpenable(const std::string& path, const Content& content) {
  switch (content.kind) {
    case ContentKind::kLuks2:
    case ContentKind::kFileSystem:
      return {};
    case ContentKind::kContainer: {
      const Refusal& container = *RefusalOfFormat(content.word);
      auto refusal = RefuseDisk(Reason(container),
                                fmt::format("cannot open {}: {}", path,
                                            content.why.empty() ? container.meaning : content.why));
      if (!content.next.empty()) refusal.error().hint = content.next;
      NameVolume(path, refusal.error().hint);
      return refusal;
    }
    case ContentKind::kPartitioned:
      return RefuseDisk("partition-table", fmt::format("cannot open {}: {}", path, content.why));
    case ContentKind::kOther:
      return RefuseDisk(
          "file-system-unsupported",
          fmt::format("cannot open {}: {} is not a supported file system", path, content.word));
    case ContentKind::kUnknown:
      break;
  }
  return RefuseDisk("not-luks", fmt::format("cannot open {}: {}", path, content.why));
}

}  // namespace rescue::disk
