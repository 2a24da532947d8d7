#include "rescue/etcd/backup/save.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

#include "rescue/common/base/activity.h"
#include "rescue/common/base/file_calls.h"
#include "rescue/common/base/signals_wait.h"
#include "rescue/common/base/unique_fd.h"
#include "rescue/common/base/whole_file.h"
#include "rescue/etcd/inspect/diagnosis.h"
#include "rescue/etcd/inspect/identity.h"

namespace rescue::backup {
namespace {

namespace fs = std::filesystem;

constexpr std::uint64_t kSavedAtOnce = kMiB;

void NoteTail(const etcd::Findings& findings, SavedSnapshot& saved) {
  saved.revision = findings.backend->revision();
  saved.log_known = findings.log.has_value();
  if (!saved.log_known || findings.tail.entries == 0) return;
  saved.entries = findings.tail.entries;
  saved.last_index = findings.LastIndex();
  saved.first_index = saved.last_index - saved.entries + 1;
  saved.committed = saved.entries - std::min(saved.entries, findings.tail.above_commit);
  saved.may_write = findings.tail.may_write;
}

// The database may be right in these cases, so they do not prevent a snapshot.
std::string DoubtAbout(const etcd::Findings& findings, const SaveRequest& request) {
  if (!request.check_backend)
    return "the database was not checked (--quick), and is saved as it is";
  if (etcd::LogIsForeign(findings)) {
    return "the database does not match the WAL, and is saved as it is; run plan for details";
  }
  return findings.newer_past;
}

// OUT.part: gone again unless it was renamed.
class PartFile {
 public:
  static Result<PartFile> Create(const fs::path& out) {
    std::error_code error;
    if (fs::exists(fs::symlink_status(out, error))) {
      return Fail(ErrorKind::kUsage, "exists",
                  fmt::format("save to {}: the file already exists", out.string()),
                  "specify a new file name");
    }
    RETURN_IF_ERROR(RemoveStale(out.string() + ".part"));
    PartFile part;
    part.fd_ = UniqueFd(::open((out.string() + ".part").c_str(),
                               O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600));
    if (!part.fd_ && (errno == ENOENT || errno == ENOTDIR)) {
      return Fail(ErrorKind::kUsage, "not-found",
                  fmt::format("save to {}: the directory does not exist", out.string()),
                  "specify a file in an existing directory");
    }
    if (!part.fd_) return FailErrno("create", out.string() + ".part", errno);
    part.out_ = out;
    part.path_ = out.string() + ".part";
    (void)::flock(part.fd_.get(), LOCK_EX | LOCK_NB);
    return part;
  }
  ~PartFile() {
    if (!path_.empty()) (void)::unlink(path_.c_str());
  }
  PartFile(PartFile&& other) noexcept
      : out_(std::move(other.out_)),
        path_(std::exchange(other.path_, {})),
        fd_(std::move(other.fd_)) {}
  PartFile& operator=(PartFile&&) = delete;

  // Exact, before anything is written: a snapshot that does not fit is not begun.
  Status CheckSpace(std::uint64_t size) const {
    const auto space = MeasureSpace(fd_.get(), ::geteuid());
    if (!space || space->free >= size) return {};
    return Fail(ErrorKind::kRefused, "no-space",
                fmt::format("save to {}: the snapshot needs {}, but only {} is free", out_.string(),
                            FormatSize(size), FormatSize(space->free)),
                "specify a file on a disk with more free space");
  }

  Status Write(ByteView bytes) {
    return WriteTo(fd_.get(), bytes) ? Status() : FailErrno("write", path_, errno);
  }

  // 1. content durable, 2. the name, 3. the name durable. A file of that name that appeared
  // meanwhile stays.
  Status Finish() {
    if (::fsync(fd_.get()) != 0) return FailErrno("flush", path_, errno);
    if (!RenameAt(AT_FDCWD, path_, AT_FDCWD, out_, RenameMode::kKeepTarget)) {
      return FailErrno("rename", path_, errno);
    }
    path_.clear();
    return SyncParentOf(out_.string());
  }

 private:
  PartFile() = default;

  // Of a save that was killed; one that runs holds its lock.
  static Status RemoveStale(const std::string& path) {
    const UniqueFd stale(::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
    if (!stale && (errno == ENOENT || errno == ENOTDIR)) return {};
    if (stale && ::flock(stale.get(), LOCK_SH | LOCK_NB) != 0) {
      return Fail(ErrorKind::kRefused, "in-use",
                  fmt::format("save to {}: another process is saving to this file", path),
                  "wait for the other process to finish, or specify another file");
    }
    return ::unlink(path.c_str()) == 0 ? Status() : FailErrno("remove", path, errno);
  }

  const SignalsWait until_removed_;
  fs::path out_;
  std::string path_;
  UniqueFd fd_;
};

Status Copy(const ReadableFile& backend, std::uint64_t size, PartFile& part, Sha256Hasher& hasher,
            const std::function<void(std::uint64_t, std::uint64_t)>& progress) {
  Activity activity("saving the snapshot", size);
  for (std::uint64_t at = 0; at < size; at += kSavedAtOnce) {
    activity.Reach(at);
    ASSIGN_OR_RETURN(const Bytes piece,
                     ReadExactly(backend, at, std::min(kSavedAtOnce, size - at)));
    hasher.Update(piece);
    RETURN_IF_ERROR(part.Write(piece));
    if (progress) progress(at + piece.size(), size);
    if (SignalsWait::AskToEnd()) {
      return Fail(ErrorKind::kRefused, "cancelled", "save: cancelled; no file was created");
    }
  }
  return {};
}

}  // namespace

std::string DescribeTornDatabase(const etcd::Findings& findings) {
  constexpr std::string_view kCodes[] = {"backend-damaged", "bolt-truncated", "record-unreadable",
                                         "values-damaged"};
  for (const etcd::Diagnosis& found : etcd::Diagnose(findings)) {
    if (compat::Contains(kCodes, found.code)) return found.text;
  }
  return findings.amends.empty() ? "" : "the database needs a repair";
}

Result<SavedSnapshot> SaveSnapshot(
    const FileView& files, const SaveRequest& request,
    const std::function<void(std::uint64_t, std::uint64_t)>& progress) {
  ASSIGN_OR_RETURN(const auto findings, etcd::Inspect(files, {request.check_backend, progress}));
  if (findings.backend_error) return Fail(*findings.backend_error);
  const std::string damage = request.check_backend ? DescribeTornDatabase(findings) : "";
  if (!damage.empty()) {
    return Fail(ErrorKind::kDataDamaged, "backend-damaged",
                fmt::format("save a snapshot: {}; a snapshot would hold this damage, not the "
                            "recovered state",
                            damage),
                "run plan and apply to recover the member, then save the snapshot; or add --quick "
                "to save the database as it is");
  }
  SavedSnapshot saved;
  saved.out = request.out;
  saved.doubt = DoubtAbout(findings, request);
  NoteTail(findings, saved);
  ASSIGN_OR_RETURN(const auto backend, files.Open(findings.backend_path));
  // The pages in use, as bbolt's Tx.WriteTo copies them (tx.go): what lies after is allocated
  // ahead.
  const auto& meta = findings.backend->meta;
  const std::uint64_t pages_size = meta.high_water_mark * meta.page_size;
  saved.size = pages_size + saved.digest.size();
  ASSIGN_OR_RETURN(auto part, PartFile::Create(request.out));
  RETURN_IF_ERROR(part.CheckSpace(saved.size));
  Sha256Hasher hasher;
  RETURN_IF_ERROR(Copy(*backend, pages_size, part, hasher, progress));
  saved.digest = hasher.Finish();
  RETURN_IF_ERROR(part.Write(saved.digest));
  RETURN_IF_ERROR(part.Finish());
  return saved;
}

}  // namespace rescue::backup
