#include "rescue/repair/disks/choose_disk.h"

#include <ranges>

#include "rescue/common/base/activity.h"
#include "rescue/common/base/linked_files.h"
#include "rescue/common/base/side_by_side.h"
#include "rescue/common/base/signals_wait.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/inspect/identity.h"
#include "rescue/unlock/disk/device_mapper.h"
#include "rescue/unlock/disk/leftovers.h"

namespace rescue::session {
namespace {

using disk::ContentKind;
using disk::FoundDisk;

// etcd's files are changed where they are: their directories say nothing.
std::int64_t LastWritten(const FileView& volume, const std::string& directory) {
  TimeNs last = 0;
  for (const std::string_view part : {etcd::kSnapDirectory, etcd::kLogDirectory}) {
    const std::string path = JoinPath(directory, part);
    const auto entries = volume.List(path);
    if (!entries) continue;
    for (const DirectoryEntry& entry : *entries) {
      const auto status = volume.Stat(JoinPath(path, entry.name));
      if (status && status->type == FileType::kRegular) last = std::max(last, status->modified);
    }
  }
  return SecondsOf(last);
}

// As people know the node: its etcd's name, or its own; where the disk has neither, the member's.
std::string NameOf(const RealFileSystem& volume, const FileView& linked,
                   const node::Layout& layout) {
  if (layout.etcd && !layout.etcd->name.empty()) return layout.etcd->name;
  const auto host = node::NodeFiles(linked, *layout.host.kind).Text("/etc/hostname");
  if (host && !host->empty()) return host->substr(0, host->find('\n'));
  const auto data = volume.OpenBelow(layout.data_directory);
  if (!data) return {};
  // This usually answers without reading the whole WAL.
  const auto ids = raftlog::ReadMetadata(**data, etcd::kLogDirectory);
  if (const auto backend = etcd::ReadBackend(**data, etcd::kBackendPath); ids && backend) {
    const auto own = std::ranges::find(backend->members, ids->node_id, &raftlog::Member::id);
    if (own != backend->members.end() && !own->name.empty()) return own->name;
  }
  const auto findings =
      etcd::Inspect(**data, {.check_backend = false, .progress = {}, .partial = true});
  const auto member = findings ? etcd::Identify(*findings, "") : Fail(findings.error());
  return member ? member->self.name : "";
}

// "etcd of m1 (kubeadm) in var/lib/etcd, last written 2026-11-21 09:02:04 UTC"
std::string Describe(const RealFileSystem& volume, const FileView& linked,
                     const node::Layout& layout) {
  const std::string name = NameOf(volume, linked, layout);
  std::string text = fmt::format(
      "etcd{}{} ({}) in {}", name.empty() ? "" : " of ", Printable(name, 40),
      layout.host.kind->name,
      layout.data_directory.empty() ? "the root directory" : Printable(layout.data_directory));
  const std::int64_t last = LastWritten(linked, layout.data_directory);
  return last == 0 ? text : text + ", last written " + FormatTime(last);
}

// Describes the etcds on a disk. If there is none, `emptied` says where one was.
Result<std::vector<std::string>> LookInto(const FoundDisk& disk, const OpenView& open,
                                          std::string& emptied) {
  ASSIGN_OR_RETURN(const auto volume, open(disk));
  std::vector<std::string> etcds;
  auto linked = VolumeFiles(volume->files());
  const auto layouts = node::FindLayouts(*linked);
  if (layouts) {
    for (const node::Layout& layout : *layouts) {
      etcds.push_back(Describe(volume->files(), *linked, layout));
    }
  }
  if (etcds.empty()) {
    const auto layout = node::FindEmptiedLayout(*linked);
    if (!layout) emptied = layout.error().message;
    if (layout && *layout)
      emptied = "no data: " + Describe(volume->files(), *linked, **layout) + " has no member/";
  }
  linked.reset();
  const auto closed = std::move(*volume).Close();
  if (!layouts) return Fail(layouts.error());
  if (!closed) return Fail(closed.error());
  return etcds;
}

// What stands beside a node's root, or on other machines.
constexpr std::string_view kNeverNodes[] = {"swap",  "swsuspend", "LVM2_member", "vfat",    "ntfs",
                                            "exfat", "iso9660",   "udf",         "squashfs"};

// Leaves as candidates only the disks that the preference selects, if it selects any.
void Prefer(std::vector<FoundDisk>& disks, const DiskPreference& preference, bool all_were_read) {
  const auto select = [&](const auto& is_selected) {
    if (std::ranges::none_of(disks, is_selected)) return false;
    for (FoundDisk& disk : disks) disk.is_candidate = is_selected(disk);
    return true;
  };
  const auto has_uuid = [&](const FoundDisk& disk) { return disk::HasUuid(disk, preference.uuid); };
  if (select([&](const FoundDisk& disk) { return disk.is_candidate && has_uuid(disk); })) return;
  // A disk that could not be read may have the data, and be mounted over the empty directory.
  if (!preference.may_be_emptied || !all_were_read) return;
  if (select([&](const FoundDisk& disk) { return disk.is_emptied && has_uuid(disk); })) return;
  if (std::ranges::none_of(disks, &FoundDisk::is_candidate)) {
    select([](const FoundDisk& disk) { return disk.is_emptied; });
  }
}

// `looked`: what kept a disk from being looked into. `named`: nothing but these disks is meant.
Result<FoundDisk> Choose(std::vector<FoundDisk> disks, const Status& looked, bool named,
                         const DiskPreference& preference) {
  Prefer(disks, preference, /*all_were_read=*/looked.has_value());
  auto chosen = disk::ChooseDisk(disks);
  if (chosen || chosen.error().code != "no-state-disk") return chosen;
  RETURN_IF_ERROR(looked);
  // Next comes what would have to be opened by other means first. Of disks that nobody named, a
  // node's own volumes go before all others, which may be this machine's.
  std::vector<Error> closed;
  for (const FoundDisk& disk : disks) {
    const bool is_used = std::ranges::any_of(disks, [&](const FoundDisk& other) {
      return other.path != disk.path && disk::LiesOn(other, disk.path);
    });
    if (disk.in_use || is_used || compat::Contains(kNeverNodes, disk.content)) continue;
    const Status openable = disk::CheckOpenable(disk.path, disk.inside);
    if (openable || openable.error().code == "not-luks") continue;
    const bool is_nodes = disk.content.starts_with("LVM2_") || disk.content == "raid_half";
    if (named || is_nodes) return Fail(openable.error());
    if (!compat::Contains(closed, openable.error().code, &Error::code))
      closed.push_back(openable.error());
  }
  // What uses the disk that was named may be the only obstacle.
  for (const FoundDisk& disk : disks) {
    const bool holds_files = disk.inside.kind == ContentKind::kFileSystem && disk.below.empty();
    if (!named || !disk.in_use || !holds_files) continue;
    auto unused = disk::OpenUnused(disk.path, /*writable=*/false);
    if (!unused) return Fail(std::move(unused).error());
  }
  constexpr std::size_t kMost = 3;
  for (const Error& error : closed | std::views::take(kMost)) {
    chosen.error().hint += Offer(". Also, {}; {}", error.message, error.hint);
  }
  return chosen;
}

// Whether an encrypted disk will be chosen, so that no other needs to be mounted.
bool ChoosesEncrypted(const std::vector<FoundDisk>& disks, const std::string& uuid) {
  return std::ranges::any_of(disks, [&](const FoundDisk& disk) {
    return disk.is_candidate && (uuid.empty() ? disk.has_state_token : disk::HasUuid(disk, uuid));
  });
}

Result<std::unique_ptr<disk::Volume>> OpenPlain(const FoundDisk& disk) {
  return disk::OpenVolume(disk, {}, disk::Access::kView);
}

void AddBottoms(const FoundDisk& disk, std::set<std::string>& paths) {
  if (disk.below.empty()) paths.insert(disk.path);
  // libcryptsetup opens one disk at a time.
  if (disk.inside.kind == ContentKind::kLuks2) paths.insert(disk.content);
  for (const FoundDisk& below : disk.below) AddBottoms(below, paths);
}

// Disks can be looked into side by side; what lies on one of them, in turn.
std::vector<std::vector<FoundDisk*>> ByDisk(const std::vector<FoundDisk*>& disks) {
  std::vector<std::pair<std::set<std::string>, std::vector<FoundDisk*>>> groups;
  for (FoundDisk* disk : disks) {
    std::set<std::string> paths;
    AddBottoms(*disk, paths);
    std::vector<FoundDisk*> together;
    std::erase_if(groups, [&](const auto& group) {
      const bool shares = std::ranges::any_of(
          group.first, [&](const std::string& path) { return paths.contains(path); });
      if (shares) {
        paths.insert(group.first.begin(), group.first.end());
        together.insert(together.end(), group.second.begin(), group.second.end());
      }
      return shares;
    });
    together.push_back(disk);
    groups.emplace_back(std::move(paths), std::move(together));
  }
  std::vector<std::vector<FoundDisk*>> found;
  found.reserve(groups.size());
  for (auto& group : groups) found.push_back(std::move(group.second));
  return found;
}

// etcd's log alone takes 64 MB; this leaves out boot partitions, and room for copies with holes.
constexpr std::uint64_t kSmallest = 16 * kMiB;

Status LookFor(FoundDisk& disk, const OpenView& open) {
  std::string emptied;
  auto etcds = LookInto(disk, open, emptied);
  disk.is_emptied = !emptied.empty();
  if (!etcds) {
    disk.why = disk.is_emptied ? emptied : etcds.error().message;
    // It was looked into: its node's etcd is on another disk.
    if (etcds.error().code == "no-data-directory") return {};
    return Fail(std::move(etcds).error());
  }
  disk.etcds = *std::move(etcds);
  disk.is_candidate = !disk.etcds.empty();
  disk.why = disk.is_candidate ? fmt::format("{}", fmt::join(disk.etcds, "; "))
             : disk.is_emptied ? emptied
                               : "no etcd data found";
  return {};
}

// The disks themselves, when there is nothing on them to choose from.
Result<std::vector<FoundDisk>> DisksFor(const std::vector<std::string>& selectors) {
  disk::CloseLeftovers();
  std::vector<FoundDisk> named;
  for (const std::string& selector : selectors) {
    if (selector.empty()) return disk::FindDisks();
    ASSIGN_OR_RETURN(named.emplace_back(), disk::ExamineDisk(selector));
  }
  if (named.empty()) return disk::FindDisks();
  // What others have opened is seen through that.
  const bool holds_volumes = std::ranges::any_of(
      named, [](const FoundDisk& disk) { return disk::HoldsVolumes(disk) || disk.in_use; });
  return holds_volumes ? disk::FindVolumesOn(named) : named;
}

}  // namespace

Status FindEtcds(std::vector<FoundDisk>& disks, const OpenView& open) {
  // Without it, the disks are listed all the same.
  if (kIsOneFile) return NeedsFullProgram("open a disk");
  RETURN_IF_ERROR(disk::CheckDeviceMapper());
  std::vector<FoundDisk*> volumes;
  for (FoundDisk& disk : disks) {
    if (disk.in_use || disk.inside.kind != ContentKind::kFileSystem) continue;
    if (disk.size < kSmallest) {
      disk.why = "the disk is too small to hold etcd data";
    } else {
      volumes.push_back(&disk);
    }
  }
  const SignalsWait until_closed;
  const auto groups = ByDisk(volumes);
  std::vector<Status> looked(groups.size());
  SideBySide(groups.size(), [&](std::size_t i) {
    for (FoundDisk* disk : groups[i]) {
      if (Status status = LookFor(*disk, open); !status && looked[i]) looked[i] = std::move(status);
    }
  });
  const auto failed = std::ranges::find_if(looked, [](const Status& status) { return !status; });
  return failed == looked.end() ? Status() : std::move(*failed);
}

Result<std::vector<FoundDisk>> FindDisks(const std::vector<std::string>& selectors) {
  const Activity activity("examining the disks");
  ASSIGN_OR_RETURN(auto disks, DisksFor(selectors));
  (void)FindEtcds(disks, OpenPlain);
  return disks;
}

Result<std::vector<FoundDisk>> ChooseDisks(const std::vector<std::string>& selectors,
                                           const DiskPreference& preference) {
  const bool named = !selectors.empty() && !selectors.front().empty();
  ASSIGN_OR_RETURN(auto disks, DisksFor(selectors));
  if (named && disks.size() == 1) return disks;
  const Status looked =
      ChoosesEncrypted(disks, preference.uuid) ? Status() : FindEtcds(disks, OpenPlain);
  auto likely = disk::LikelyDisks(disks);
  const bool closed = std::ranges::all_of(likely, [](const FoundDisk& disk) {
    return disk.inside.kind == ContentKind::kLuks2 && !disk.has_state_token;
  });
  if (likely.size() > 1 && closed) return likely;
  ASSIGN_OR_RETURN(FoundDisk chosen, Choose(std::move(disks), looked, named, preference));
  return std::vector{std::move(chosen)};
}

Result<FoundDisk> ChooseInside(const std::vector<FoundDisk>& disks,
                               const std::vector<FoundDisk>& beside, const disk::LuksKeys& keys,
                               bool only, const DiskPreference& preference) {
  ASSIGN_OR_RETURN(auto found, disk::FindVolumesInside(disks, beside, keys));
  FoundDisk chosen = found.front();
  if (!only || found.size() > 1) {
    const Status looked = FindEtcds(found, [&](const FoundDisk& volume) {
      return disk::OpenVolume(volume, keys, disk::Access::kView, disk::Profile::kLuks2);
    });
    auto suspended = disk::RefuseSuspended(found);
    ASSIGN_OR_RETURN(chosen, Choose(std::move(found), looked, /*named=*/true, preference));
    if (suspended) chosen.unwritable = std::move(suspended);
  }
  if (!chosen.stretches.empty()) return chosen;
  // The disk is what is opened.
  FoundDisk opened = chosen.below.front();
  opened.uuids.push_back(chosen.inside.uuid);
  opened.unwritable = std::move(chosen.unwritable);
  return opened;
}

}  // namespace rescue::session
