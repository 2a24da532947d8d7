#include "rescue/repair/datadir/rejoin_marker.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <ranges>

#include "rescue/common/base/mount_table.h"
#include "rescue/etcd/bolt/database.h"
#include "rescue/etcd/mvcc/key_record.h"

namespace rescue::datadir {
namespace {

constexpr std::string_view kBesideData = ".rejoin";

bool IsThere(const std::string& path) { return ::access(path.c_str(), F_OK) == 0; }

// For decisions about where data is moved: a failed call does not mean that the path is absent.
Result<bool> IsProvenThere(const std::string& path) {
  if (IsThere(path)) return true;
  if (errno == ENOENT || errno == ENOTDIR) return false;
  return FailErrno("look for", path, errno);
}

std::array<std::string, 3> PlacesForOldData(const std::string& data) {
  return {data, data + "/member", data + std::string(kBesideData)};
}

std::string WalDirectoryOf(const Target& target) {
  return target.places.log_path.empty() ? JoinPath(RealPathOf(target), etcd::kLogDirectory)
                                        : target.places.log_path;
}

bool MayBeDeletedByScript(const Target& target, const std::string& data) {
  if (data.contains("/bitnami/") || IsThere(data + "/member_id") ||
      IsThere(data + "/new_member_envs") || IsThere(JoinPath(ParentPath(data), kRemovalRecord))) {
    return true;
  }
  // The data is one level below the root of a volume, and it is not known how etcd is started.
  const node::Manifest* const etcd = target.manifest();
  return (etcd == nullptr || etcd->shell_command) && IsMountPoint(ParentPath(data));
}

std::string ChoosePlaceForOldData(const Target& target, const std::string& data) {
  if (IsMountPoint(data + "/member")) return data + "/member";
  const bool can_leave = !IsMountPoint(data) && ::access(ParentPath(data).c_str(), W_OK) == 0;
  return can_leave && MayBeDeletedByScript(target, data) ? data + std::string(kBesideData) : data;
}

// Returns the names of all runs that have left a directory, by their numbers.
Result<std::map<std::uint64_t, std::string>> ListRejoinRuns(const Target& target) {
  std::map<std::uint64_t, std::string> runs;
  std::vector<std::string> places = {WalDirectoryOf(target)};
  std::ranges::copy(PlacesForOldData(RealPathOf(target)), std::back_inserter(places));
  for (const std::string& place : places) {
    ASSIGN_OR_RETURN(const bool is_there, IsProvenThere(place));
    if (!is_there) continue;
    ASSIGN_OR_RETURN(const auto files, RealFileSystem::OpenRoot(place));
    ASSIGN_OR_RETURN(const auto entries, files->List(""));
    for (const DirectoryEntry& entry : entries) {
      if (!entry.name.starts_with(kBeforeRejoin)) continue;
      const std::uint64_t number =
          std::strtoul(entry.name.c_str() + kBeforeRejoin.size(), nullptr, 10);
      runs.emplace(number, fmt::format("{}{}", kBeforeRejoin, number));
    }
  }
  return runs;
}

bool HasEmptyDatabase(const FileView& kept) {
  const auto file = kept.Open(etcd::kBackendPath);
  if (!file) return IsNotFound(file.error());
  const auto database = bolt::Database::Open(**file);
  if (!database) return (*file)->size() == 0;
  const auto bounds = etcd::ReadRevisionBounds(*database);
  return bounds && bounds->latest <= 1;
}

bool HoldsOldData(const KeptData& kept) {
  const auto files = RealFileSystem::OpenRoot(kept.path);
  if (!files || !(*files)->Stat(etcd::kSnapDirectory)) return false;
  if (!HasEmptyDatabase(**files)) return true;
  const auto wal = RealFileSystem::OpenRoot(kept.WalDirectory());
  if (!wal) return false;
  const auto log = raftlog::ReadLog(**wal, "");
  return log ? !log->entries.empty() : log.error().code != "log-missing";
}

}  // namespace

Result<std::vector<std::string>> FindUnfinishedRejoins(const FileView& data) {
  std::vector<std::string> found;
  ASSIGN_OR_RETURN(const auto entries, data.List(""));
  for (const DirectoryEntry& entry : entries) {
    if (!entry.name.starts_with(kBeforeRejoin) || entry.type != FileType::kDirectory) continue;
    ASSIGN_OR_RETURN(const bool has_marker, Exists(data, JoinPath(entry.name, kRejoinMarker)));
    if (has_marker) found.push_back(entry.name);
  }
  // The list is sorted by name, so this sorts it by number.
  std::ranges::stable_sort(found, {}, &std::string::size);
  return found;
}

bool IsMountPoint(const std::string& path) {
  // A bind mount has the device number of its source, and a btrfs subvolume has its own without
  // being mounted. A rename leaves neither.
  struct stat own{};
  struct stat parent{};
  if (::lstat(path.c_str(), &own) != 0 || ::stat(ParentPath(path).c_str(), &parent) != 0) {
    return false;
  }
  std::error_code error;
  const std::string real = std::filesystem::canonical(ParentPath(path), error) / LastName(path);
  return own.st_dev != parent.st_dev ||
         compat::Contains(MountsIn("/proc/self/mountinfo"), real, &MountEntry::target);
}

std::string RealPathOf(const Target& target) {
  std::error_code error;
  const auto path =
      std::filesystem::weakly_canonical(std::filesystem::absolute(target.name, error), error);
  return path.has_filename() ? path : path.parent_path();
}

std::string KeptData::WalDirectory() const {
  return wal_path.empty() ? JoinPath(path, etcd::kLogDirectory) : wal_path;
}

Result<std::string> NextRejoinName(const Target& target) {
  ASSIGN_OR_RETURN(const auto runs, ListRejoinRuns(target));
  return fmt::format("{}{}", kBeforeRejoin, runs.empty() ? 1 : runs.rbegin()->first + 1);
}

Result<KeptData> PlaceOfKeptData(const Target& target, const std::string& name) {
  const std::string data = RealPathOf(target);
  KeptData kept = {name, JoinPath(ChoosePlaceForOldData(target, data), name)};
  for (const std::string& place : PlacesForOldData(data)) {
    ASSIGN_OR_RETURN(const bool is_used, IsProvenThere(JoinPath(place, name) + "/member"));
    if (is_used) kept.path = JoinPath(place, name);
  }
  const std::string wal = WalDirectoryOf(target);
  ASSIGN_OR_RETURN(const bool has_wal, IsProvenThere(kept.WalDirectory()));
  if (!has_wal && (target.places.log != nullptr || IsMountPoint(wal))) {
    kept.wal_path = JoinPath(wal, name);
  }
  return kept;
}

std::vector<KeptData> FindKeptData(const Target& target) {
  std::vector<KeptData> found;
  if (target.volume != nullptr) return found;
  const auto runs = ListRejoinRuns(target);
  if (!runs) return found;
  for (const std::string& name : *runs | std::views::values | std::views::reverse) {
    auto kept = PlaceOfKeptData(target, name);
    if (kept && HoldsOldData(*kept)) found.push_back(*std::move(kept));
  }
  return found;
}

Steps RemoveGuardSteps(const Target& target) {
  if (!target.data || !target.data->Stat(kRejoinGuard)) return {};
  const auto runs = FindUnfinishedRejoins(*target.data);
  if (!runs || runs->empty()) return {};
  const auto kept = PlaceOfKeptData(target, runs->back());
  if (!kept || IsThere(JoinPath(kept->path, etcd::kSnapDirectory))) return {};
  const std::string wal = WalDirectoryOf(target);
  const std::string old_wal = kept->WalDirectory();
  Steps steps;
  std::error_code error;
  if (!std::filesystem::is_empty(old_wal, error) && !error) {
    steps.push_back(
        {.command = fmt::format("mv {}/* {}", ShellWord(old_wal), ShellWord(wal + "/"))});
  }
  steps.push_back({.command = "rm " + ShellWord(JoinPath(wal, LastName(kRejoinGuard)))});
  return steps;
}

}  // namespace rescue::datadir
