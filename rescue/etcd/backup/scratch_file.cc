#include "rescue/etcd/backup/scratch_file.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/statvfs.h>

#include "rescue/common/base/real_file.h"

namespace rescue::backup {
namespace {

constexpr std::string_view kScratchName = "the unpacked backup";

// /tmp is often in memory. A container with a read-only root may only have /dev/shm.
std::string TemporaryDirectory() {
  const char* const named = ::secure_getenv("TMPDIR");
  if (named != nullptr && *named != '\0') return named;
  for (const char* const directory : {"/var/tmp", "/tmp", "/dev/shm"}) {
    if (::access(directory, W_OK) == 0) return directory;
  }
  return "/var/tmp";
}

// Not every file system has O_TMPFILE. This file is still empty when it loses its name.
UniqueFd CreateAndUnlink(const std::string& directory) {
  std::string path = directory + "/etcd-rescue.XXXXXX";
  UniqueFd fd(::mkostemp(path.data(), O_CLOEXEC));
  return fd && ::unlink(path.c_str()) == 0 ? std::move(fd) : UniqueFd();
}

}  // namespace

Result<std::shared_ptr<ScratchFile>> ScratchFile::Create(const ScratchPlace& place,
                                                         std::uint64_t size,
                                                         std::string_view shown) {
  auto file = std::make_shared<ScratchFile>();
  file->memory_ = place.memory;
  if (place.memory) {
    file->fd_ = UniqueFd(::memfd_create("etcd-rescue", MFD_CLOEXEC));
  } else {
    file->fd_ =
        UniqueFd(::open(place.data_directory.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600));
    file->is_in_data_directory_ = file->HasRoom(size);
    if (!file->is_in_data_directory_) file->fd_ = CreateAndUnlink(TemporaryDirectory());
  }
  if (!file->HasRoom(size)) return Fail(LacksSpace(place, size, shown));
  return file;
}

Error ScratchFile::LacksSpace(const ScratchPlace& place, std::uint64_t size,
                              std::string_view shown) {
  const std::string needed = FormatSize(size + size / 9);
  if (place.memory) {
    return {ErrorKind::kRefused, "no-memory",
            fmt::format("not enough memory to unpack {}: {} needed", shown, needed),
            "use a machine with more memory, or unpack the backup on another machine"};
  }
  return {ErrorKind::kRefused, "no-space",
          fmt::format("cannot unpack {}: {} of free space is needed, but {} has less or is not "
                      "writable",
                      shown, needed, Printable(TemporaryDirectory(), 200)),
          "set the environment variable TMPDIR to a directory with enough free space, and run "
          "this command again"};
}

bool ScratchFile::HasRoom(std::uint64_t size) const {
  struct statvfs space{};
  if (::fstatvfs(fd_.get(), &space) != 0) return false;
  const std::uint64_t free = memory_ ? memory_() : std::uint64_t{space.f_bavail} * space.f_frsize;
  return size <= free - free / 10;
}

Status ScratchFile::WriteAt(std::uint64_t offset, ByteView bytes) {
  return WriteToAt(fd_.get(), bytes, offset) ? Status() : FailErrno("write", kScratchName, errno);
}

Result<std::unique_ptr<ReadableFile>> ScratchFile::Open() const {
  UniqueFd fd(::fcntl(fd_.get(), F_DUPFD_CLOEXEC, 0));
  struct stat status{};
  if (::fstat(fd.get(), &status) != 0) return FailErrno("open", kScratchName, errno);
  return MakeRealFile(std::move(fd), status, std::string(kScratchName));
}

void ScratchFile::StartWriting(std::uint64_t offset, std::uint64_t length) {
  if (!is_in_data_directory_) return;
  (void)::sync_file_range(fd_.get(), static_cast<off_t>(offset), static_cast<off_t>(length),
                          SYNC_FILE_RANGE_WRITE);
}

}  // namespace rescue::backup
