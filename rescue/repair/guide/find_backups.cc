#include "rescue/repair/guide/find_backups.h"

#include "rescue/etcd/backup/store.h"
#include "rescue/repair/backups/open_backups.h"
#include "rescue/repair/disks/auxiliary_disk.h"

namespace rescue::guide {
namespace {

// Reading the start of every file on a node's disk would take minutes.
constexpr const char* kBackupDirectories[] = {"backup",
                                              "backups",
                                              "etc/kubernetes/tmp",
                                              "kubernetes/tmp",  // the same on Constellation
                                              "var/backups",
                                              "var/lib/etcd-backup",
                                              "var/lib/rancher/k3s/server/db/snapshots",
                                              "var/lib/rancher/rke2/server/db/snapshots",
                                              "opt/rke/etcd-snapshots"};

// A packed backup or a copy has to be read to its end, so only the newest one of a directory is.
void ReadMembers(const FileView& files, std::span<FoundBackup> of_one_directory) {
  constexpr std::size_t kMostToRead = 100;
  std::ranges::stable_sort(of_one_directory, std::greater(), &FoundBackup::made);
  for (std::size_t i = 0; i < std::min(of_one_directory.size(), kMostToRead); ++i) {
    FoundBackup& found = of_one_directory[i];
    if (i > 0 && found.is_slow_to_open) continue;
    const auto source = backup::OpenSource(files, found.path.substr(1), found.path, {});
    if (source && (i == 0 || source->base_revision)) {
      found.members = session::MembersOfBackup(*source);
    }
  }
}

void AddBackups(const FileView& stored, const std::string& root, const std::string& disk,
                std::vector<FoundBackup>& found) {
  const backup::BackupFiles files(stored, session::NewUnpackCache(/*is_on_volume=*/true));
  const auto catalogue = backup::ListStore(files, root);
  if (!catalogue) return;
  for (const backup::Store& store : catalogue->stores) {
    const std::size_t first = found.size();
    FoundBackup directory{.disk = disk, .path = "/" + store.prefix, .is_directory = true};
    const bool has_deltas = std::ranges::any_of(store.objects, [](const auto& object) {
      return object.name.kind == backup::ObjectKind::kDelta;
    });
    for (const backup::StoreObject& object : store.objects) {
      if (object.is_loose && !has_deltas) {
        found.push_back(
            {disk, "/" + object.path, object.name.created, object.size, object.by_file});
        found.back().is_slow_to_open = object.is_slow_to_open();
        continue;
      }
      if (object.name.created > directory.made) directory.by_file = object.by_file;
      directory.made = std::max(directory.made, object.name.created);
      directory.size += object.size;
    }
    if (directory.size > 0) found.push_back(std::move(directory));
    ReadMembers(files, std::span(found).subspan(first));
  }
}

bool HasTooManyFiles(const FileView& files) {
  constexpr std::size_t kMostEntries = 50'000;
  std::vector<std::string> directories = {""};
  for (std::size_t count = 0; !directories.empty();) {
    const std::string directory = std::move(directories.back());
    directories.pop_back();
    const auto entries = files.List(directory);
    if (!entries) continue;
    count += entries->size();
    if (count > kMostEntries) return true;
    for (const DirectoryEntry& entry : *entries) {
      if (entry.type == FileType::kDirectory)
        directories.push_back(JoinPath(directory, entry.name));
    }
  }
  return false;
}

bool MayHoldBackups(const disk::FoundDisk& disk) {
  const bool is_mountable = disk.inside.kind == disk::ContentKind::kFileSystem ||
                            disk.content == "vfat" || disk.content == "iso9660";
  return is_mountable && !disk.is_candidate && !disk.in_use && !disk.is_image_file &&
         disk.below.empty() && !session::IsBootDisk(disk);
}

}  // namespace

std::vector<FoundBackup> FindBackupsOnNode(const FileView& files, const std::string& disk) {
  std::vector<FoundBackup> found;
  for (const char* const directory : kBackupDirectories) AddBackups(files, directory, disk, found);
  return found;
}

std::vector<FoundBackup> FindBackupsIn(const FileView& files, const std::string& disk) {
  const bool is_root = files.Stat("usr") && files.Stat("etc");
  if (is_root || HasTooManyFiles(files)) return FindBackupsOnNode(files, disk);
  std::vector<FoundBackup> found;
  AddBackups(files, "", disk, found);
  return found;
}

std::vector<FoundBackup> FindBackups(const std::vector<disk::FoundDisk>& disks) {
  std::vector<FoundBackup> found;
  for (const disk::FoundDisk& disk : disks) {
    if (kIsOneFile || !MayHoldBackups(disk)) continue;
    session::BackupOptions options;
    options.from = disk.path;
    const auto open = session::OpenBackups::Open(options, /*live=*/nullptr);
    if (open) std::ranges::move(FindBackupsIn(open->files(), disk.path), std::back_inserter(found));
  }
  return found;
}

bool AreOfSeveralClusters(const std::vector<FoundBackup>& backups) {
  const auto differ = [](const session::MemberList& a, const session::MemberList& b) {
    const auto id = &raftlog::Member::id;
    const bool shares_id = std::ranges::find_first_of(a, b, {}, id, id) != a.end();
    return !a.empty() && !b.empty() && (!shares_id || session::AreStrangers(a, b));
  };
  return std::ranges::any_of(backups, [&](const FoundBackup& one) {
    return std::ranges::any_of(
        backups, [&](const FoundBackup& other) { return differ(one.members, other.members); });
  });
}

}  // namespace rescue::guide
