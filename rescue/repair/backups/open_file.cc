#include "rescue/repair/backups/open_file.h"

#include <fcntl.h>
#include <sys/file.h>

#include <filesystem>
#include <system_error>

#include "rescue/common/base/activity.h"
#include "rescue/common/base/real_file_system.h"
#include "rescue/common/base/unique_fd.h"
#include "rescue/common/base/watched_view.h"
#include "rescue/repair/backups/open_backups.h"

namespace rescue::session {

Status RefusePipe(const std::string& path) {
  std::error_code error;
  const auto status = std::filesystem::status(path, error);
  const bool is_input = (path == "-" || path == "/dev/stdin") && !is_regular_file(status);
  if (!is_input && !is_fifo(status) && !is_socket(status)) return {};
  return Fail(ErrorKind::kUsage, "not-a-file",
              fmt::format("cannot open {}: a backup is read several times, so it cannot come from "
                          "a pipe or from standard input",
                          path),
              "save the backup to a file first, and specify that file");
}

Status LookAtFile(const std::string& path,
                  const std::function<Status(const ReadableFile& file)>& look) {
  const Activity activity("reading the file");
  RETURN_IF_ERROR(RefusePipe(path));
  std::error_code error;
  const std::filesystem::path real = std::filesystem::canonical(path, error);
  if (error) {
    return Fail(ErrorKind::kUsage, "not-found",
                fmt::format("cannot open {}: {}", path, error.message()),
                "specify a snapshot file or a database file (member/snap/db)");
  }
  if (!std::filesystem::is_regular_file(real, error)) {
    return Fail(
        ErrorKind::kUsage, "not-a-file", fmt::format("cannot open {}: not a regular file", path),
        "specify a snapshot file or a database file, or use --data-dir for a data directory");
  }
  ASSIGN_OR_RETURN(const auto folder, RealFileSystem::OpenRoot(real.parent_path().string()));
  const std::string name = real.filename().string();
  ASSIGN_OR_RETURN(const UniqueFd lock, folder->OpenDescriptor(name, O_RDONLY));
  if (::flock(lock.get(), LOCK_SH | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK) return FailErrno("lock", path, errno);
    return Fail(ErrorKind::kRefused, "in-use",
                fmt::format("cannot open {}: another process is writing to it", path),
                "stop etcd first, or save a snapshot and use that instead");
  }
  return ReadAll(backup::BackupFiles(*folder, NewUnpackCache()),
                 [&](const FileView& files) -> Status {
                   ASSIGN_OR_RETURN(const auto file, backup::OpenFull(files, name, path));
                   return look(*file);
                 });
}

}  // namespace rescue::session
