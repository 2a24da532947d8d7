#include "rescue/etcd/backup/copy.h"

#include <condition_variable>
#include <future>

namespace rescue::backup {
namespace {

constexpr std::size_t kPiece = std::size_t{1} << 20;
// Writing starts in pieces that a disk likes; each is a call.
constexpr std::uint64_t kWriteBehind = std::uint64_t{8} << 20;

// The copy stays this close to the hash, so that it is read back from the page cache.
constexpr std::uint64_t kAheadOfHash = 32 * kMiB;

// Hashes a file while it is being written. One thread does all of that: the kernel leaves
// short-lived threads on the core that has started them.
class TrailingHash {
 public:
  TrailingHash(const FileView& files, const std::string& path, std::optional<std::uint64_t> size)
      : files_(files), path_(path), digest_(size) {}
  TrailingHash(const TrailingHash&) = delete;
  TrailingHash& operator=(const TrailingHash&) = delete;
  ~TrailingHash() { Publish(kEnd); }

  void Reach(std::uint64_t written) {
    if (written < kWriteBehind) return;
    if (!thread_.valid()) {
      thread_ = std::async([this, copy = files_.Open(path_)] {
        if (copy) Follow(**copy);
      });
    }
    Publish(written);
    // If the thread has failed or could not be started, Finish hashes the rest.
    while (written > hashed_ + kAheadOfHash &&
           thread_.wait_for(std::chrono::milliseconds(2)) == std::future_status::timeout) {
    }
  }

  Result<Digested> Finish(std::uint64_t size) {
    Publish(kEnd);
    if (thread_.valid()) thread_.get();
    ASSIGN_OR_RETURN(const auto copy, files_.Open(path_));
    RETURN_IF_ERROR(HashUpTo(*copy, size));
    return digest_.Finish();
  }

 private:
  static constexpr std::uint64_t kEnd = ~std::uint64_t{0};

  void Publish(std::uint64_t written) {
    const std::scoped_lock lock(mutex_);
    written_ = written;
    has_more_.notify_one();
  }

  void Follow(const ReadableFile& copy) {
    while (true) {
      std::unique_lock lock(mutex_);
      has_more_.wait(lock, [&] { return written_ > hashed_; });
      const std::uint64_t end = written_;
      lock.unlock();
      if (end == kEnd || !HashUpTo(copy, end)) return;
    }
  }

  Status HashUpTo(const ReadableFile& copy, std::uint64_t end) {
    while (hashed_ < end) {
      const auto piece = buffer_.bytes().first(std::min<std::uint64_t>(end - hashed_, kPiece));
      ASSIGN_OR_RETURN(const std::size_t got, copy.ReadAt(hashed_, piece));
      if (got != piece.size()) {
        return Fail(ErrorKind::kOther, "io",
                    fmt::format("verify the copy of the backup: it ends at byte {} instead of {}",
                                hashed_ + got, end));
      }
      digest_.Update(piece);
      hashed_ += got;
    }
    return {};
  }

  const FileView& files_;
  const std::string& path_;
  SnapshotDigest digest_;
  ReadBuffer buffer_{kPiece};
  std::atomic<std::uint64_t> hashed_ = 0;
  std::mutex mutex_;
  std::condition_variable has_more_;
  std::uint64_t written_ = 0;
  std::future<void> thread_;  // last, because it uses the others
};

// Writes the piece at `offset`, and may use the buffer for that. Returns its size, or 0 at the end.
using NextPiece =
    std::function<Result<std::size_t>(std::uint64_t offset, std::span<std::byte> buffer)>;

Result<Digested> CopyPieces(const NextPiece& next, std::optional<std::uint64_t> size,
                            FileSystem& files, const std::string& path,
                            const std::function<void(std::uint64_t)>& progress) {
  TrailingHash hash(files, path, size);
  ReadBuffer buffer(kPiece);
  std::uint64_t done = 0;
  std::uint64_t started = 0;
  while (true) {
    ASSIGN_OR_RETURN(const std::size_t got, next(done, buffer.bytes()));
    if (got == 0) return hash.Finish(done);
    done += got;
    hash.Reach(done);
    if (done - started >= kWriteBehind) {
      files.StartWriting(path, started, done - started);
      started = done;
    }
    if (progress) progress(done);
  }
}

}  // namespace

Result<Digested> CopyHashed(ByteSource& source, FileSystem& files, const std::string& path,
                            const std::function<void(std::uint64_t)>& progress) {
  const auto next = [&](std::uint64_t offset, std::span<std::byte> buffer) -> Result<std::size_t> {
    ASSIGN_OR_RETURN(const std::size_t got, source.Read(buffer));
    RETURN_IF_ERROR(files.WriteAt(path, offset, buffer.first(got)));
    return got;
  };
  return CopyPieces(next, std::nullopt, files, path, progress);
}

Result<Digested> CopyFileHashed(const ReadableFile& source, FileSystem& files,
                                const std::string& path,
                                const std::function<void(std::uint64_t)>& progress) {
  const auto next = [&](std::uint64_t offset, std::span<std::byte> buffer) -> Result<std::size_t> {
    const auto copied =
        static_cast<std::size_t>(files.CopyRange(source, path, offset, buffer.size()));
    const auto rest = buffer.subspan(copied);
    ASSIGN_OR_RETURN(const std::size_t read, source.ReadAt(offset + copied, rest));
    RETURN_IF_ERROR(files.WriteAt(path, offset + copied, rest.first(read)));
    return copied + read;
  };
  return CopyPieces(next, source.size(), files, path, progress);
}

}  // namespace rescue::backup
