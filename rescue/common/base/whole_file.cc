#include "rescue/common/base/whole_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

#include "rescue/common/base/file_calls.h"
#include "rescue/common/base/unique_fd.h"

namespace rescue {
namespace {

// Until it is whole.
std::string Unfinished(std::string_view path) { return std::string(path) + ".new"; }

}  // namespace

Attributes OwnAttributes(std::uint32_t mode) {
  Attributes attributes;
  attributes.mode = mode;
  attributes.uid = ::geteuid();
  attributes.gid = ::getegid();
  return attributes;
}

Attributes KeptBeside(const FileView& data, std::uint32_t mode) {
  Attributes attributes = OwnAttributes(mode);
  const auto directory = attributes.uid == 0 ? data.Stat("") : Result<FileStatus>();
  if (directory && directory->type == FileType::kDirectory) {
    attributes.uid = directory->attributes.uid;
    attributes.gid = directory->attributes.gid;
  }
  return attributes;
}

// 1. all of it under another name, 2. durable, 3. the name.
Status WriteWhole(FileSystem& files, std::string_view path, const Attributes& attributes,
                  ByteView content) {
  const std::string unfinished = Unfinished(path);
  const auto write = [&]() -> Status {
    ASSIGN_OR_RETURN(const bool left, Exists(files, unfinished));  // by a run that was ended
    if (left) RETURN_IF_ERROR(files.Remove(unfinished));
    RETURN_IF_ERROR(files.CreateFile(unfinished, attributes));
    RETURN_IF_ERROR(files.WriteAt(unfinished, 0, content));
    RETURN_IF_ERROR(files.SyncFile(unfinished));
    return files.Rename(unfinished, path);
  };
  const Status written = write();
  if (!written) (void)files.Remove(unfinished);
  return written;
}

Status WriteWhole(const std::string& path, ByteView content, bool replace, std::uint32_t mode) {
  const std::string unfinished = Unfinished(path);
  const UniqueFd fd(
      ::open(unfinished.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!fd) return FailErrno("write", path, errno);
  const bool is_there = WriteTo(fd.get(), content) && ::fchmod(fd.get(), mode) == 0 &&
                        ::fsync(fd.get()) == 0 &&
                        RenameAt(AT_FDCWD, unfinished, AT_FDCWD, path,
                                 replace ? RenameMode::kReplaceTarget : RenameMode::kKeepTarget);
  if (is_there) return SyncParentOf(path);
  const int error = errno;
  (void)::unlink(unfinished.c_str());
  return FailErrno("write", path, error);
}

Status SyncParentOf(const std::string& path) {
  std::filesystem::path named(path);
  if (!named.has_filename()) named = named.parent_path();  // It ends with a slash.
  const std::string parent = named.has_parent_path() ? named.parent_path().string() : ".";
  const UniqueFd fd(::open(parent.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if ((fd && ::fsync(fd.get()) == 0) || errno == EACCES || errno == EINVAL) return {};
  return FailErrno("sync", parent, errno);
}

}  // namespace rescue
