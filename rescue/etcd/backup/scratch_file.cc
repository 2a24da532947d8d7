#include "rescue/etcd/backup/scratch_file.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/statvfs.h>

#include <condition_variable>
#include <deque>
#include <future>

#include "rescue/common/base/real_file.h"

namespace rescue::backup {
namespace {

constexpr std::string_view kScratchName = "the unpacked backup";
constexpr std::size_t kPieceSize = kMiB;
constexpr std::size_t kPieces = 8;
constexpr std::uint64_t kSyncInterval = 32 * kMiB;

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

// Decompression is the slowest part, so another thread stores the pieces meanwhile.
class BackgroundWriter {
 public:
  explicit BackgroundWriter(std::function<Status(ByteView)> store) : store_(std::move(store)) {}
  BackgroundWriter(const BackgroundWriter&) = delete;
  BackgroundWriter& operator=(const BackgroundWriter&) = delete;
  ~BackgroundWriter() { (void)Add({}); }

  // Returns when fewer than kPieces are waiting. An empty piece is the last, and waits for all.
  Status Add(ByteView piece) {
    if (!thread_.valid() && piece.size() == kPieceSize) thread_ = std::async([this] { Run(); });
    // It is deferred if no thread could be started.
    if (!thread_.valid() ||
        thread_.wait_for(std::chrono::seconds(0)) == std::future_status::deferred)
      return store_(piece);
    std::unique_lock lock(mutex_);
    pieces_.push_back(piece);
    changed_.notify_one();
    changed_.wait(lock, [&] { return pieces_.size() < (piece.empty() ? 1 : kPieces); });
    if (piece.empty()) thread_ = {};
    return status_;
  }

 private:
  void Run() {
    std::unique_lock lock(mutex_);
    for (bool is_last = false; !is_last;) {
      changed_.wait(lock, [&] { return !pieces_.empty(); });
      const ByteView piece = pieces_.front();
      is_last = piece.empty();
      lock.unlock();
      Status stored = store_(piece);
      lock.lock();
      if (status_) status_ = std::move(stored);
      pieces_.pop_front();
      changed_.notify_one();
    }
  }

  std::function<Status(ByteView)> store_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<ByteView> pieces_;
  Status status_;
  std::future<void> thread_;
};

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

Result<Digested> ScratchFile::Append(ByteSource& source, std::optional<std::uint64_t> size,
                                     bool is_database,
                                     const std::function<Status(std::uint64_t)>& progress) {
  SnapshotDigest digest(size);
  if (buffer_.bytes().empty()) buffer_ = ReadBuffer(kPieces * kPieceSize);
  // A file in the data directory has to be synced later, so most of that is done meanwhile.
  std::future<Status> syncing;
  const auto finish_sync = [&] { return syncing.valid() ? syncing.get() : Status(); };
  const auto sync = [fd = fd_.get()]() -> Status {
    if (::fdatasync(fd) != 0) return FailErrno("sync", kScratchName, errno);
    return {};
  };
  BackgroundWriter writer([&](ByteView piece) -> Status {
    if (piece.empty()) return {};
    const std::uint64_t offset = std::exchange(size_, size_ + piece.size());
    if (is_database) digest.Update(piece);
    const bool is_written = !is_database && IsZero(piece)
                                ? ::ftruncate(fd_.get(), static_cast<off_t>(size_)) == 0
                                : WriteToAt(fd_.get(), piece, offset);
    if (!is_written) return FailErrno("write", kScratchName, errno);
    if (!is_database || !is_in_data_directory_ || size_ % kSyncInterval != 0) return {};
    if (syncing.valid() && syncing.wait_for(std::chrono::seconds(0)) == std::future_status::timeout)
      return {};
    RETURN_IF_ERROR(finish_sync());
    syncing = std::async(sync);
    return {};
  });
  for (std::uint64_t done = 0, number = 0;; ++number) {
    const auto piece = buffer_.bytes().subspan(number % kPieces * kPieceSize, kPieceSize);
    ASSIGN_OR_RETURN(const std::size_t count, source.Read(piece));
    RETURN_IF_ERROR(writer.Add(piece.first(count)));
    if (count == 0) break;
    RETURN_IF_ERROR(progress(done += count));
  }
  RETURN_IF_ERROR(finish_sync());
  return digest.Finish();
}

Result<std::unique_ptr<ReadableFile>> ScratchFile::Open() const {
  UniqueFd fd(::fcntl(fd_.get(), F_DUPFD_CLOEXEC, 0));
  struct stat status{};
  if (::fstat(fd.get(), &status) != 0) return FailErrno("open", kScratchName, errno);
  return MakeRealFile(std::move(fd), status, std::string(kScratchName));
}

}  // namespace rescue::backup
