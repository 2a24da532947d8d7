#include "rescue/etcd/backup/copy.h"

#include <future>

#include "rescue/etcd/backup/encryption_finder.h"

namespace rescue::backup {
namespace {

constexpr std::size_t kPiece = std::size_t{1} << 20;
// Writing starts in pieces that a disk likes; each is a call.
constexpr std::uint64_t kWriteBehind = std::uint64_t{8} << 20;

// Puts the next piece, from `offset` on, into its place and into the buffer. Gives the count, 0 at
// the end.
using NextPiece =
    std::function<Result<std::size_t>(std::uint64_t offset, std::span<std::byte> buffer)>;

Result<Copied> CopyPieces(const NextPiece& next, FileSystem& files, const std::string& path,
                          const std::function<void(std::uint64_t)>& progress) {
  SnapshotDigest digest;
  EncryptionFinder encryption;
  std::array buffers = {ReadBuffer(kPiece), ReadBuffer(kPiece)};
  std::future<void> hashing;  // of the piece before; last, because it uses the others
  std::uint64_t done = 0;
  std::uint64_t started = 0;
  while (true) {
    std::ranges::swap(buffers[0], buffers[1]);
    ASSIGN_OR_RETURN(const std::size_t got, next(done, buffers[0].bytes()));
    if (hashing.valid()) hashing.get();
    if (got == 0) return Copied{digest.Finish(), encryption.provider()};
    const ByteView piece = buffers[0].bytes().first(got);
    hashing = std::async([&digest, piece] { digest.Update(piece); });
    encryption.Look(piece);
    done += got;
    if (done - started >= kWriteBehind) {
      files.StartWriting(path, started, done - started);
      started = done;
    }
    if (progress) progress(done);
  }
}

}  // namespace

Result<Copied> CopyHashed(ByteSource& source, FileSystem& files, const std::string& path,
                          const std::function<void(std::uint64_t)>& progress) {
  const auto next = [&](std::uint64_t offset, std::span<std::byte> buffer) -> Result<std::size_t> {
    ASSIGN_OR_RETURN(const std::size_t got, source.Read(buffer));
    RETURN_IF_ERROR(files.WriteAt(path, offset, buffer.first(got)));
    return got;
  };
  return CopyPieces(next, files, path, progress);
}

Result<Copied> CopyFileHashed(const ReadableFile& source, FileSystem& files,
                              const std::string& path,
                              const std::function<void(std::uint64_t)>& progress) {
  ASSIGN_OR_RETURN(const auto copy, files.Open(path));
  // What the kernel has copied is read back: the digest is that of the copy.
  const auto next = [&](std::uint64_t offset, std::span<std::byte> buffer) -> Result<std::size_t> {
    const auto copied =
        static_cast<std::size_t>(files.CopyRange(source, path, offset, buffer.size()));
    const auto rest = buffer.subspan(copied);
    ASSIGN_OR_RETURN(const std::size_t read, source.ReadAt(offset + copied, rest));
    RETURN_IF_ERROR(files.WriteAt(path, offset + copied, rest.first(read)));
    ASSIGN_OR_RETURN(const std::size_t back, copy->ReadAt(offset, buffer.first(copied)));
    if (back == copied) return copied + read;
    return Fail(ErrorKind::kOther, "io",
                fmt::format("verify the copy {}: it ends at byte {} instead of {}", Printable(path),
                            offset + back, offset + copied));
  };
  return CopyPieces(next, files, path, progress);
}

}  // namespace rescue::backup
