#include "rescue/repair/datadir/full_disk.h"

#include <sys/stat.h>

#include <filesystem>

#include "rescue/etcd/raftlog/log.h"
#include "rescue/repair/datadir/etcd_user.h"
#include "rescue/repair/datadir/leftovers.h"

namespace rescue::datadir {
namespace {

// Nobody misses these. Images are none of them: a node may not get them again.
struct Spare {
  std::string_view path;
  std::string_view command;
};
constexpr Spare kSpares[] = {
    {"var/cache/apt", "apt-get clean"},
    {"var/cache/dnf", "dnf clean packages"},
    {"var/log/journal", "journalctl --vacuum-size=50M"},
    {"var/log/pods", "find /var/log/pods -name '*.log.*' -delete"},
};

// The highest directory that is still on the same disk.
std::filesystem::path TopOf(const Target& target) {
  const auto device_of = [](const std::filesystem::path& path) {
    struct stat status{};
    return ::stat(path.c_str(), &status) == 0 ? std::optional(status.st_dev) : std::nullopt;
  };
  std::error_code error;
  std::filesystem::path top = std::filesystem::weakly_canonical(target.name, error);
  while (top.has_relative_path() && device_of(top.parent_path()) == device_of(top)) {
    top = top.parent_path();
  }
  return top;
}

}  // namespace

std::uint64_t SpaceToStart(const FileView& data, KeptFiles kept) {
  constexpr std::uint64_t kFirstWrites = 4 * kMiB;
  std::uint64_t needed = kWalSegmentSize + kFirstWrites;
  if (const auto spare = data.Open(kSpareSegment); spare && kept.spare_segment) {
    needed -= std::min(kWalSegmentSize, (*spare)->allocated());
  }
  const auto names = data.List(etcd::kLogDirectory);
  if (!names || !kept.last_segment) return needed;
  // etcd also fills the holes that a copy has left in its last segment.
  for (const DirectoryEntry& entry : *names | std::views::reverse) {
    if (!raftlog::ParseSegmentName(entry.name)) continue;
    const auto last = data.Open(JoinPath(etcd::kLogDirectory, entry.name));
    if (last) needed += (*last)->size() - std::min((*last)->size(), (*last)->allocated());
    break;
  }
  return needed;
}

std::uint64_t SpaceForStartupCopy(const Target& target) {
  return node::BootstrapsFromData(*target.places.host.kind) ? MeasurePath(*target.data, "").bytes
                                                            : 0;
}

Result<DiskSpace> SpaceForEtcd(const Target& target) {
  const std::uint32_t uid = EtcdUidOf(target);
  ASSIGN_OR_RETURN(DiskSpace space, target.places.directory->SpaceFor(uid));
  if (target.places.log == nullptr) return space;
  ASSIGN_OR_RETURN(const DiskSpace for_wal, target.places.log->SpaceFor(uid));
  space.free = std::min(space.free, for_wal.free);
  space.free_inodes = std::min(space.free_inodes, for_wal.free_inodes);
  return space;
}

Steps FreeDiskStep(const Target& target, const FileView& machine) {
  if (target.volume != nullptr) return {};
  const auto space = SpaceForEtcd(target);
  const std::uint64_t copy = SpaceForStartupCopy(target);
  if (!space || space->free >= kWalSegmentSize + copy) return {};
  Steps steps = {{.sentence = fmt::format("free up space on etcd's disk, but delete no etcd files: "
                                          "only {} is free, and etcd exits if "
                                          "it cannot allocate {}",
                                          FormatSize(space->free), FormatSize(kWalSegmentSize))}};
  if (copy > 0) {
    steps.front().sentence +=
        fmt::format(". At each start, {} needs up to {} more for a copy of the data",
                    target.places.host.kind->name, FormatSize(copy));
  }
  const std::uint64_t storage = target.data->StorageOf("member");
  for (const Spare& spare : kSpares) {
    if (machine.StorageOf(spare.path) != storage) continue;
    steps.push_back({.command = std::string(spare.command), .place = StepPlace::Here()});
  }
  steps.push_back(
      {.command = fmt::format("du -xah {} | sort -h | tail", ShellWord(TopOf(target).string())),
       .place = StepPlace::Here(),
       .action = Action::kLook});
  return steps;
}

}  // namespace rescue::datadir
