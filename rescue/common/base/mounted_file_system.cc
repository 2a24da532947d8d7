#include "rescue/common/base/mounted_file_system.h"

namespace rescue {
namespace {

// True when `path` is `directory` or below it.
bool IsWithin(std::string_view path, std::string_view directory) {
  if (!path.starts_with(directory)) return false;
  return path.size() == directory.size() || path[directory.size()] == '/';
}

}  // namespace

Status RedirectedFileSystem::Rename(std::string_view from, std::string_view to) {
  RETURN_IF_ERROR(CheckChangeable("rename", from));
  RETURN_IF_ERROR(CheckChangeable("rename", to));
  ASSIGN_OR_RETURN(const Place source, Find(from));
  ASSIGN_OR_RETURN(const Place target, Find(to));
  if (source.files == target.files) return source.files->Rename(source.path, target.path);
  return Fail(ErrorKind::kRefused, "across-file-systems",
              fmt::format("rename {} to {}: the paths are on different file systems",
                          Printable(from), Printable(to)));
}

Status RedirectedFileSystem::Exchange(std::string_view first, std::string_view second) {
  RETURN_IF_ERROR(CheckChangeable("exchange", first));
  RETURN_IF_ERROR(CheckChangeable("exchange", second));
  ASSIGN_OR_RETURN(const Place one, Find(first));
  ASSIGN_OR_RETURN(const Place other, Find(second));
  return one.files == other.files ? one.files->Exchange(one.path, other.path)
                                  : FileSystem::Exchange(first, second);
}

Result<RedirectedFileSystem::Place> MountedFileSystem::Find(std::string_view path) const {
  // "at/" is no clean path; without this it would come out as the mounted root.
  if (!IsWithin(path, at_) || path.size() == at_.size() + 1) {
    return Place{below_.get(), std::string(path)};
  }
  return Place{mounted_.get(), std::string(path.substr(std::min(path.size(), at_.size() + 1)))};
}

Status MountedFileSystem::CheckChangeable(std::string_view operation, std::string_view path) const {
  // `at` and every directory above it hold the place together.
  if (!IsWithin(at_, path) || path.empty()) return {};
  return Fail(
      ErrorKind::kRefused, "mount-point",
      fmt::format("{} {}: the operation would affect {}, which is stored in another location",
                  operation, Printable(path), Printable(at_)));
}

Result<std::vector<DirectoryEntry>> MountedFileSystem::List(std::string_view path) const {
  ASSIGN_OR_RETURN(auto entries, RedirectedFileSystem::List(path));
  if (path != ParentPath(at_)) return entries;
  const std::string name = LastName(at_);
  std::erase_if(entries, [&](const DirectoryEntry& entry) { return entry.name == name; });
  const auto place = std::ranges::upper_bound(entries, name, {}, &DirectoryEntry::name);
  entries.insert(place, {name, FileType::kDirectory});
  return entries;
}

Result<std::uint64_t> MountedFileSystem::FreeSpace() const {
  ASSIGN_OR_RETURN(const std::uint64_t below, below_->FreeSpace());
  ASSIGN_OR_RETURN(const std::uint64_t mounted, mounted_->FreeSpace());
  return std::min(below, mounted);
}

}  // namespace rescue
