#include "rescue/unlock/disk/tree.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "rescue/common/base/side_by_side.h"
#include "rescue/unlock/disk/ext4.h"
#include "rescue/unlock/disk/key_holders.h"
#include "rescue/unlock/disk/luks2.h"
#include "rescue/unlock/disk/lvm.h"
#include "rescue/unlock/disk/raid.h"
#include "rescue/unlock/disk/refusals.h"

namespace rescue::disk {
namespace {

// btrfs has its superblock at 64 KiB; halves of RAIDs have theirs in the last 128 KiB.
constexpr std::uint64_t kStart = 68 * kKiB;
constexpr std::uint64_t kEnd = 128 * kKiB;
// Volumes of a hypervisor hold disks of machines, with partitions and groups of their own.
constexpr int kMaxLayers = 3;
constexpr std::size_t kMaxFound = 4096;

Status Copy(const ReadAt& read, std::uint64_t from, std::uint64_t size, int to) {
  ASSIGN_OR_RETURN(const Bytes bytes, read(from, size));
  // The copy has zeros there already, without taking memory for them.
  if (IsZero(bytes)) return {};
  const ssize_t put = ::pwrite(to, bytes.data(), bytes.size(), static_cast<off_t>(from));
  if (put == static_cast<ssize_t>(bytes.size())) return {};
  return FailErrno("write", "an in-memory copy of the disk's metadata", errno);
}

// Nothing was ever written to where the copy is from.
bool IsEmpty(int copy) {
  struct stat st{};
  return ::fstat(copy, &st) == 0 && st.st_blocks == 0;
}

Result<UniqueFd> Excerpt(const FoundDisk& disk, std::uint64_t start, std::uint64_t end) {
  ASSIGN_OR_RETURN(const ReadAt read, OpenReader(disk));
  UniqueFd fd(::memfd_create("start-of-a-disk", MFD_CLOEXEC));
  if (!fd || ::ftruncate(fd.get(), static_cast<off_t>(disk.size)) != 0) {
    return FailErrno("create", "an in-memory copy of the disk's metadata", errno);
  }
  start = std::min(start, disk.size);
  end = std::min(end, disk.size - start);
  RETURN_IF_ERROR(Copy(read, 0, start, fd.get()));
  for (const std::uint64_t spare : kSpareExt4) {
    if (spare + kKiB < disk.size) RETURN_IF_ERROR(Copy(read, spare, kKiB, fd.get()));
  }
  if (!IsEmpty(fd.get())) RETURN_IF_ERROR(Copy(read, disk.size - end, end, fd.get()));
  return fd;
}

// What something at `path` that lies on others has in common with them.
FoundDisk OnTopOf(std::string path, std::vector<FoundDisk> below) {
  FoundDisk disk;
  disk.path = std::move(path);
  disk.model = below.front().model;
  disk.serial = below.front().serial;
  disk.slot = below.front().slot;
  for (FoundDisk& one : below) {
    disk.read_only = disk.read_only || one.read_only;
    if (one.in_use) disk.why = one.why;
    if (one.unwritable) disk.unwritable = one.unwritable;
    if (disk.damage.empty()) disk.damage = one.damage;
    // There may be a thousand volumes on it.
    if (one.inside.header) one.inside.header->json.clear();
  }
  disk.below = std::move(below);
  return disk;
}

// Where nothing was written are no marks, which libblkid would look for in 43 places.
Content LookInsideCopy(int copy, const std::string& path) {
  if (!IsEmpty(copy)) return LookInside(copy, path);
  Content nothing;
  nothing.why = kNothingKnown;
  return nothing;
}

void LookAt(FoundDisk& disk) {
  const std::string in_use = std::exchange(disk.why, {});
  auto start = Excerpt(disk, kStart, kEnd);
  if (start) Judge(LookInsideCopy(start->get(), disk.path), in_use, disk);
  // A damaged header may be a large one that was cut off.
  const bool whole = disk.inside.header && disk.inside.header->findings.empty();
  if (start && disk.inside.kind == ContentKind::kLuks2 && !whole) {
    start = Excerpt(disk, kMetadataReach, 0);
    if (start) Judge(LookInside(start->get(), disk.path), in_use, disk);
  }
  if (!start) disk.why = start.error().message;
}

// What was just found on others, side by side: disks are slow, and there may be a thousand volumes.
void LookAtAll(std::span<std::vector<FoundDisk>> found) {
  std::vector<FoundDisk*> disks;
  for (std::vector<FoundDisk>& some : found) {
    for (FoundDisk& disk : some) {
      if (!disk.stretches.empty()) disks.push_back(&disk);
    }
  }
  SideBySide(disks.size(), [&](std::size_t i) { LookAt(*disks[i]); });
}

// What each disk of this content says that it is part of.
template <typename Member>
std::vector<Result<Member>> ReadMembers(const std::vector<FoundDisk>& disks,
                                        std::string_view content,
                                        Result<Member> (*read)(const ReadAt&, std::uint64_t)) {
  std::vector<Result<Member>> members(disks.size());
  SideBySide(disks.size(), [&](std::size_t i) {
    if (disks[i].inside.word != content) return;
    const auto reader = OpenReader(disks[i]);
    members[i] = reader ? read(*reader, disks[i].size) : std::unexpected(reader.error());
  });
  return members;
}

// A copy that was cut off can be made as long as the disk was.
Prose WayToTheEnd(const FoundDisk& disk, const std::vector<Partition>& partitions) {
  std::uint64_t end = 0;
  for (const Partition& partition : partitions) {
    end = std::max(end, partition.start + partition.size);
  }
  const std::string file = disk.is_image_file ? ShellWord(disk.path) : "disk.img";
  return Offer(
      "copy the whole disk again; if the original is gone, {}run truncate -s {} {}[, then use {}] "
      "(the missing part reads as zeros, and etcd's checksums show whether data was lost)",
      disk.is_image_file ? "" : "copy this disk to disk.img, ", end, file,
      disk.is_image_file ? "the same file again" : Offer("<--disk> disk.img"));
}

std::vector<FoundDisk> PartitionsOf(FoundDisk& disk) {
  std::vector<FoundDisk> found;
  const auto read = OpenReader(disk);
  auto partitions = read ? ReadPartitions(*read, disk.size) : std::unexpected(read.error());
  if (!partitions) {
    disk.why = disk.inside.why = partitions.error().message;
    return found;
  }
  for (const Partition& partition : *partitions) {
    FoundDisk& one =
        found.emplace_back(OnTopOf(fmt::format("{}:{}", disk.path, partition.number), {disk}));
    one.size = partition.size;
    NameBy(partition, one);
    if (partition.is_spare) {
      one.damage = fmt::format(
          "the primary partition table of {0} is lost, so the backup table was used; to repair the "
          "disk, run `gdisk {1}` and enter 1, w and y at the prompts",
          disk.path, ShellWord(disk.path));
    }
    if (!partition.fault.empty()) {
      const bool is_cut = partition.fault == kBeyondTheEnd;
      Refuse(one, "bad_partition", partition.fault, is_cut ? WayToTheEnd(disk, *partitions) : "");
      continue;
    }
    one.stretches = {{0, partition.size / kSector, 0, {{0, partition.start / kSector}}}};
  }
  return found;
}

// The disks of a group that are there, as its newest text has them.
struct Group {
  LvmGroup text;
  std::vector<std::vector<const FoundDisk*>> disks;
  const FoundDisk* first = nullptr;
};

class Volumes {
 public:
  explicit Volumes(std::string_view named) : named_(named) {}

  void Take(FoundDisk& disk, Result<LvmMember> member) {
    if (!member) {
      if (member.error().kind != ErrorKind::kVolumeRefused) return;
      return Refuse(disk, "LVM2_damaged", member.error().message);
    }
    if (member->group) {
      Group& group = groups_[member->group->id];
      if (group.first == nullptr || member->group->sequence > group.text.sequence) {
        group.text = *std::move(member->group);
      }
      if (group.first == nullptr) group.first = &disk;
    }
    members_.emplace(member->id, &disk);
  }

  std::vector<FoundDisk> Make() {
    std::vector<FoundDisk> found;
    for (auto& [id, group] : groups_) {
      for (const LvmDisk& disk : group.text.disks) group.disks.push_back(Devices(disk.id));
      for (const LvmVolume& volume : group.text.volumes) {
        if (found.size() >= kMaxFound) return found;
        found.push_back(Make(group, volume));
      }
    }
    return found;
  }

 private:
  std::vector<const FoundDisk*> Devices(const std::string& id) const {
    std::vector<const FoundDisk*> devices;
    const auto [begin, end] = members_.equal_range(id);
    for (auto it = begin; it != end; ++it) {
      if (!named_.empty() && LiesOn(*it->second, named_)) return {it->second};
      devices.push_back(it->second);
    }
    return devices;
  }

  static FoundDisk Make(const Group& group, const LvmVolume& volume) {
    std::vector<FoundDisk> below;
    std::vector<std::size_t> places(group.disks.size(), SIZE_MAX);  // in `below`
    std::vector<Stretch> stretches;
    std::string word = volume.kind.empty() ? "" : "LVM2_" + volume.kind;
    std::string why =
        !volume.older_state_of.empty()
            ? fmt::format("the volume is an LVM snapshot that holds an older state of {}",
                          Printable(volume.older_state_of, 80))
        : volume.kind.empty()
            ? ""
            : fmt::format("the volume has the unsupported LVM type {}", volume.kind);
    for (const Stretch& segment : volume.segments) {
      Stretch stretch{segment.start * group.text.extent,
                      segment.length * group.text.extent,
                      segment.stripe,
                      {}};
      for (const Stretch::Area& area : segment.areas) {
        const LvmDisk& disk = group.text.disks[area.below];
        const auto& devices = group.disks[area.below];
        if (!word.empty()) break;
        if (devices.empty()) {
          word = "LVM2_incomplete";
          why = fmt::format(
              "part of the volume is on a missing disk (UUID {}, size {}, last seen as {})",
              Printable(disk.id, 40), FormatSize(disk.extents * group.text.extent * kSector),
              Printable(disk.device, 40));
        } else if (devices.size() > 1) {
          word = "LVM2_doubled";
          why = fmt::format("the volume is on both {} and {}: one disk is a copy of the other",
                            devices[0]->path, devices[1]->path);
        } else if ((disk.start + disk.extents * group.text.extent) * kSector > devices[0]->size) {
          word = "LVM2_damaged";
          why = fmt::format("{} is truncated: it is smaller than the LVM metadata specifies",
                            devices[0]->path);
        } else {
          std::size_t& place = places[area.below];
          if (place == SIZE_MAX) {
            place = below.size();
            below.push_back(*devices[0]);
          }
          stretch.areas.push_back({place, disk.start + area.start * group.text.extent});
        }
      }
      stretches.push_back(std::move(stretch));
    }
    const FoundDisk& first = below.empty() ? *group.first : below.front();
    std::string path = fmt::format("{}:{}/{}", first.path, group.text.name, volume.name);
    if (!word.empty()) below = {first};
    FoundDisk disk = OnTopOf(std::move(path), std::move(below));
    disk.uuids = {volume.id, group.text.id};
    if (auto refusal = RefuseWriting(group.text, volume)) disk.unwritable = std::move(refusal);
    for (const Stretch& stretch : stretches) disk.size += stretch.length * kSector;
    if (word.empty()) {
      disk.stretches = std::move(stretches);
    } else if (disk.unwritable && !volume.kind.empty()) {
      Refuse(disk, "LVM2_merging", disk.unwritable->message, disk.unwritable->hint);
    } else {
      Refuse(disk, std::move(word), std::move(why));
    }
    return disk;
  }

  std::string_view named_;
  std::map<std::string, Group> groups_;                   // by UUID: names may be equal
  std::multimap<std::string, const FoundDisk*> members_;  // by UUID
};

// Halves of a RAID 1, put together as they were in use last.
class Mirrors {
 public:
  explicit Mirrors(std::string_view named) : named_(named) {}

  void Take(FoundDisk& disk, Result<RaidMember> member) {
    if (member) {
      arrays_[member->array].push_back({*std::move(member), &disk});
    } else if (member.error().kind == ErrorKind::kVolumeRefused) {
      disk.why = disk.inside.why = member.error().message;
    }
  }

  std::vector<FoundDisk> Make() const {
    std::vector<FoundDisk> found;
    found.reserve(arrays_.size());
    for (const auto& [id, halves] : arrays_) found.push_back(Make(halves));
    return found;
  }

 private:
  struct Half {
    RaidMember member;
    const FoundDisk* disk = nullptr;
  };

  FoundDisk Make(std::vector<Half> halves) const {
    const std::string path = fmt::format("{}:raid1", halves.front().disk->path);
    // Each went on without the other: which one has what is wanted, no record can tell.
    const auto went_on_alone = [&](const Half& half) {
      return std::ranges::any_of(halves, [&](const Half& other) {
        return half.member.role >= 0 && other.member.role >= 0 &&
               !half.member.in_use.contains(other.member.role) &&
               !other.member.in_use.contains(half.member.role);
      });
    };
    const auto is_named = [&](const Half& half) {
      return !named_.empty() && LiesOn(*half.disk, named_);
    };
    std::string why;
    if (std::ranges::any_of(halves, went_on_alone)) {
      why =
          "the members of this RAID 1 array were used separately and have diverged: specify which "
          "disk to use";
      if (std::ranges::any_of(halves, is_named)) {
        why.clear();
        std::erase_if(halves, [&](const Half& half) { return !is_named(half); });
      }
    }
    const RaidMember newest =
        std::ranges::max(halves, {}, [](const Half& half) { return half.member.events; }).member;
    std::vector<FoundDisk> below;
    Stretch stretch{0, newest.size, 0, {}};
    for (const int role : newest.in_use) {
      std::vector<const Half*> found;
      for (const Half& half : halves) {
        // md, too, takes one that lacks the last change: that was being written when the machine
        // died.
        const bool is_it = half.member.role == role && half.member.events + 1 >= newest.events;
        if (is_it && (found.empty() || !is_named(*found.front()))) found.push_back(&half);
        if (is_it && is_named(half)) found = {&half};
      }
      if (found.size() == 1) {
        stretch.areas.push_back({below.size(), found[0]->member.start});
        below.push_back(*found[0]->disk);
      } else if (why.empty()) {
        why =
            found.empty()
                ? fmt::format("device {} of the {} in this RAID 1 array is missing or out of date",
                              role + 1, newest.in_use.size())
                : fmt::format("{} and {} are copies of each other", found[0]->disk->path,
                              found[1]->disk->path);
      }
    }
    if (!why.empty()) below = {*halves.front().disk};
    FoundDisk disk = OnTopOf(path, std::move(below));
    disk.size = newest.size * kSector;
    if (!why.empty()) {
      Refuse(disk, "raid_half", std::move(why));
      return disk;
    }
    disk.stretches = {std::move(stretch)};
    return disk;
  }

  std::string_view named_;
  std::map<std::string, std::vector<Half>> arrays_;  // by UUID
};

}  // namespace

void Refuse(FoundDisk& disk, std::string word, std::string why, Prose next) {
  disk.inside.kind = ContentKind::kContainer;
  disk.inside.word = disk.content = std::move(word);
  disk.inside.why = disk.why = std::move(why);
  disk.inside.next = std::move(next);
}

void Judge(Content inside, const std::string& in_use, FoundDisk& disk) {
  disk.inside = std::move(inside);
  disk.content = disk.inside.word;
  disk.luks_uuid = disk.inside.kind == ContentKind::kLuks2 ? disk.inside.uuid : "";
  disk.has_state_token = disk.inside.header && HasStateToken(*disk.inside.header);
  disk.has_never_joined = disk.has_state_token &&
                          std::ranges::any_of(disk.inside.header->tokens, [](const Token& token) {
                            return token.number == 0 && token.initialized == false;
                          });
  disk.in_use = !in_use.empty();
  disk.why = disk.in_use ? in_use : disk.inside.why;
  disk.is_candidate = !disk.in_use && disk.inside.header;
  if (disk.inside.kind == ContentKind::kFileSystem && !disk.inside.next.empty()) {
    disk.unwritable =
        ErrorFor("file-system-damaged", fmt::format("{}: {}", disk.path, disk.inside.why));
    disk.unwritable->hint = disk.inside.next;
    NameVolume(disk.path, disk.unwritable->hint);
  }
  if (!disk.is_candidate) return;
  disk.why = disk.has_state_token ? "LUKS2 with Constellation's state disk token" : WhatOpens(disk);
  if (disk.has_never_joined) disk.why += "; its node never joined the cluster";
}

void NameBy(const Partition& entry, FoundDisk& disk) {
  disk.partition = entry.name;
  disk.uuids = {entry.id, entry.table};
}

void AddVolumes(std::vector<FoundDisk>& disks, std::string_view named,
                const ReplaceVolumes& replace) {
  std::vector<FoundDisk> fresh = std::move(disks);
  disks.clear();
  for (int depth = 0; !fresh.empty(); ++depth) {
    std::vector<std::vector<FoundDisk>> partitions(fresh.size());
    SideBySide(fresh.size(), [&](std::size_t i) {
      const bool has_table = fresh[i].inside.kind == ContentKind::kPartitioned;
      if (has_table && depth < kMaxLayers) partitions[i] = PartitionsOf(fresh[i]);
    });
    LookAtAll(partitions);
    std::vector<FoundDisk> round;
    for (std::size_t i = 0; i < fresh.size(); ++i) {
      if (partitions[i].empty()) partitions[i].push_back(std::move(fresh[i]));
      std::ranges::move(partitions[i], std::back_inserter(round));
    }
    fresh.clear();
    if (depth < kMaxLayers) {
      constexpr std::string_view kLvm = "LVM2_member";
      constexpr std::string_view kRaid = "linux_raid_member";
      auto of_lvm = ReadMembers(round, kLvm, ReadLvmMember);
      auto of_raid = ReadMembers(round, kRaid, ReadRaidMember);
      Volumes volumes(named);
      Mirrors mirrors(named);
      for (std::size_t i = 0; i < round.size(); ++i) {
        if (round[i].inside.word == kLvm) volumes.Take(round[i], std::move(of_lvm[i]));
        if (round[i].inside.word == kRaid) mirrors.Take(round[i], std::move(of_raid[i]));
      }
      fresh = volumes.Make();
      if (replace) replace(fresh);
      std::ranges::move(mirrors.Make(), std::back_inserter(fresh));
      LookAtAll({&fresh, 1});
    }
    std::ranges::move(round, std::back_inserter(disks));
    if (disks.size() + fresh.size() > kMaxFound) break;
  }
}

bool LiesOn(const FoundDisk& disk, std::string_view path) {
  return disk.path == path || std::ranges::any_of(disk.below, [&](const FoundDisk& below) {
           return LiesOn(below, path);
         });
}

const FoundDisk* LuksDiskOf(const FoundDisk& disk, std::string_view uuid) {
  const bool is_it = uuid.empty() || disk.inside.uuid == uuid;
  if (disk.inside.kind == ContentKind::kLuks2 && is_it) return &disk;
  for (const FoundDisk& below : disk.below) {
    if (const FoundDisk* found = LuksDiskOf(below, uuid)) return found;
  }
  return nullptr;
}

Result<Header> ReadHeader(const FoundDisk& disk) {
  const FoundDisk* luks = LuksDiskOf(disk);
  if (luks == nullptr || luks->below.empty()) return ReadHeader((luks ? *luks : disk).path);
  ASSIGN_OR_RETURN(const UniqueFd metadata, OpenStart(*luks, kMetadataReach));
  Bytes area;
  ASSIGN_OR_RETURN(const Header header, ReadMetadata(metadata.get(), luks->path, area));
  ASSIGN_OR_RETURN(
      const UniqueFd whole,
      OpenStart(*luks, std::min(HeaderAreaSize(header), kMetadataReach + kMaxKeySlotsSize)));
  return ReadHeader(whole.get(), luks->path);
}

Result<ReadAt> OpenReader(const FoundDisk& disk) {
  if (disk.below.empty()) return OpenReader(disk.path);
  std::vector<ReadAt> below;
  for (const FoundDisk& one : disk.below) {
    ASSIGN_OR_RETURN(below.emplace_back(), OpenReader(one));
  }
  return ReadAt([below = std::move(below), stretches = disk.stretches](
                    std::uint64_t offset, std::uint64_t size) -> Result<Bytes> {
    Bytes bytes;
    for (const Stretch& stretch : stretches) {
      const std::uint64_t end = (stretch.start + stretch.length) * kSector;
      while (size > 0 && offset >= stretch.start * kSector && offset < end) {
        std::uint64_t within = offset - stretch.start * kSector;
        std::uint64_t piece = std::min(size, end - offset);
        const Stretch::Area* area = &stretch.areas.front();
        if (stretch.stripe != 0) {
          const std::uint64_t width = stretch.stripe * kSector;
          const std::uint64_t stripe = within / width;
          area = &stretch.areas[stripe % stretch.areas.size()];
          within = stripe / stretch.areas.size() * width + within % width;
          piece = std::min(piece, width - within % width);
        }
        ASSIGN_OR_RETURN(const Bytes part,
                         below[area->below](area->start * kSector + within, piece));
        Append(bytes, part);
        if (part.size() < piece) return bytes;
        offset += piece;
        size -= piece;
      }
    }
    return bytes;
  });
}

Result<UniqueFd> OpenStart(const FoundDisk& disk, std::uint64_t reach) {
  if (!disk.below.empty()) return Excerpt(disk, reach, 0);
  UniqueFd fd(::open(disk.path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!fd) return FailErrno("open", disk.path, errno);
  return fd;
}

}  // namespace rescue::disk
