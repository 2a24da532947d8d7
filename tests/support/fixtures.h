// What several libraries' unit tests share. Nothing here is part of the product.
#pragma once

#include <filesystem>
#include <random>

#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"
#include "rescue/common/base/real_file_system.h"
#include "tests/support/sample.h"

namespace rescue::testing {

// A folder of its own, in memory where that serves; gone with the object.
class TemporaryDirectory {
 public:
  TemporaryDirectory();
  ~TemporaryDirectory();
  TemporaryDirectory(const TemporaryDirectory&) = delete;
  TemporaryDirectory& operator=(const TemporaryDirectory&) = delete;
  const std::filesystem::path& path() const { return path_; }

 private:
  std::filesystem::path path_;
};

// The repository's own fixtures (tests/fixtures).
std::filesystem::path FixturePath(std::string_view relative);
// Unpacks a .tar.xz or .tar.gz (sparse) below `into`.
void UnpackArchive(const std::filesystem::path& archive, const std::filesystem::path& into);

// An archive from tests/fixtures, unpacked into a temporary directory.
struct UnpackedFixture : TemporaryDirectory {
  explicit UnpackedFixture(std::string_view relative) {
    UnpackArchive(FixturePath(relative), path());
  }
};

// A real survivor from tests/fixtures/survivors, unpacked.
struct Unpacked {
  explicit Unpacked(const std::string& name = "3530-learner");
  std::string data() const { return (directory.path() / "etcd").string(); }  // the data directory
  std::string backend() const { return data() + "/member/snap/db"; }
  std::unique_ptr<RealFileSystem> Files() const { return RealFileSystem::OpenRoot(data()).value(); }

  TemporaryDirectory directory;
};

Bytes ReadFileBytes(const std::filesystem::path& path);
void WriteFileBytes(const std::filesystem::path& path, ByteView bytes);

// A file in memory as ReadableFile.
std::unique_ptr<ReadableFile> MemoryFile(Bytes content);
std::unique_ptr<ReadableFile> MemoryFile(std::shared_ptr<const Bytes> content);

// Returns how many bytes this process reads during `work`.
std::uint64_t BytesReadBy(const std::function<void()>& work);

// Runs a script, and returns its standard output.
std::string OutputOfBash(const std::string& script);

// Counts what is read.
class CountedFile final : public ReadableFile {
 public:
  explicit CountedFile(const ReadableFile& file) : file_(file) {}
  std::uint64_t size() const override { return file_.size(); }
  Result<std::size_t> ReadAt(std::uint64_t offset, std::span<std::byte> into) const override {
    auto got = file_.ReadAt(offset, into);
    if (got) bytes_ += *got;
    return got;
  }
  std::uint64_t bytes() const { return bytes_; }

 private:
  const ReadableFile& file_;
  mutable std::uint64_t bytes_ = 0;
};

// Calls `decode` with every prefix of `sample`, shortest first. A test that is sampling
// (sample.h) gets one in 23 from this function and the next.
void ForEveryTruncation(ByteView sample, const std::function<void(ByteView)>& decode);
// Calls `decode` with `count` damaged copies of `sample`: bits flipped, bytes overwritten, pieces
// repeated, zeroed, removed or swapped; the same seed gives the same copies. `repair`, when given,
// may recompute checksums so that the damage gets past them.
void ForRandomMutations(ByteView sample, std::uint32_t seed, int count,
                        const std::function<void(ByteView)>& decode,
                        const std::function<void(Bytes&)>& repair = {});

}  // namespace rescue::testing
