// The one interface through which the project sees files.
//
// Pure code (bolt, raftlog, etcd, node) reads through FileView and ReadableFile and never writes.
// Only the executor (edit/) writes, through FileSystem. Real directories, overlays of planned edits
// and the fault-injecting twin of the tests all stand behind these classes.
//
// Paths are relative to the view's root, separated by '/', without empty, "." or ".." components;
// "" is the root itself. A path that leaves the root (also through a symbolic link) is an error.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue {

enum class FileType { kRegular, kDirectory, kSymlink, kOther };

// What must survive when a file is replaced: owner, permission bits and extended attributes
// (SELinux labels among them).
struct Attributes {
  std::uint32_t mode = 0600;  // permission bits only (07777)
  std::uint32_t uid = 0;
  std::uint32_t gid = 0;
  std::map<std::string, Bytes> xattrs;

  bool operator==(const Attributes&) const = default;
};

// Returns whether only root and `user` can write the file. With an ACL, the group's bits are its mask.
inline bool IsOnlyWritableBy(const Attributes& file, std::uint32_t user) {
  return (file.uid == 0 || file.uid == user) && (file.mode & 022) == 0;
}

// Nanoseconds since 1970-01-01 UTC. 64 bits end in the year 2262, file systems do not.
using TimeNs = __int128;
inline constexpr TimeNs kNsPerSecond = 1'000'000'000;
// Whole ones, rounded down as file systems do.
inline std::int64_t SecondsOf(TimeNs time) {
  return static_cast<std::int64_t>((time - (time < 0 ? kNsPerSecond - 1 : 0)) / kNsPerSecond);
}

struct FileStatus {
  FileType type = FileType::kOther;
  std::uint64_t size = 0;  // bytes; 0 for anything but a regular file
  Attributes attributes;
  TimeNs modified = 0;

  bool operator==(const FileStatus&) const = default;
};

struct DirectoryEntry {
  std::string name;
  FileType type = FileType::kOther;

  bool operator==(const DirectoryEntry&) const = default;
};

struct ByteRange {
  std::uint64_t offset = 0;
  std::uint64_t length = 0;

  std::uint64_t end() const { return offset + length; }
  bool Overlaps(const ByteRange& other) const {
    return offset < other.end() && other.offset < end();
  }
  bool operator==(const ByteRange&) const = default;
};

// Identifies the content of a file, so that what was read from it need not be read again. It does
// not tell disks apart, so only versions from the same place may be compared.
struct FileVersion {
  // Every write changes it.
  struct Stamp {
    std::uint64_t inode = 0;
    std::uint64_t size = 0;
    TimeNs changed = 0;

    bool operator==(const Stamp&) const = default;
  };
  Stamp stamp;
  std::vector<ByteRange> edited = {};  // where the content may differ from the stamped file's
};

// Returns the ranges outside of which two versions are equal, or nullopt if that is not known.
std::optional<std::vector<ByteRange>> FindDifferences(const std::optional<FileVersion>& one,
                                                      const std::optional<FileVersion>& other);
bool IsSameVersion(const std::optional<FileVersion>& one, const std::optional<FileVersion>& other);

class ReadableFile {
 public:
  virtual ~ReadableFile() = default;
  // Size in bytes when the file was opened.
  virtual std::uint64_t size() const = 0;
  // Bytes of storage that cutting the file to nothing gives back; not its size where the file has
  // holes, and 0 where that is not known.
  virtual std::uint64_t allocated() const { return 0; }
  // How many bytes of a range inside the file have no storage of their own yet (holes, blocks
  // shared with another file), so that writing them needs free space; 0 where that is not known.
  virtual std::uint64_t unallocated(std::uint64_t /*offset*/, std::uint64_t /*length*/) const {
    return 0;
  }
  // Ranges that read as zeros because their content was destroyed, in ascending order. They may be
  // known only after a read has reached one of them.
  virtual std::vector<ByteRange> destroyed() const { return {}; }
  // For calls that only the kernel has; -1 for a file that it does not know.
  virtual int descriptor() const { return -1; }
  // How many threads may call ReadAt at the same time, and are done sooner for it.
  virtual unsigned CountReaders() const { return 1; }
  // The version of the content that later reads return; nullopt if it is not known.
  virtual std::optional<FileVersion> version() const { return std::nullopt; }
  // A hint that lets a disk fetch the range in few requests. It never fails.
  virtual void WillRead(const ByteRange& /*range*/) const {}
  // The file below all wrappers that only forward its bytes.
  virtual const ReadableFile& origin() const { return *this; }
  // Fills `into` from `offset`; the count is short only at the end of the file.
  virtual Result<std::size_t> ReadAt(std::uint64_t offset, std::span<std::byte> into) const = 0;
};

// The base of a wrapper that changes only how a file is read.
class ForwardingFile : public ReadableFile {
 public:
  explicit ForwardingFile(std::unique_ptr<ReadableFile> base) : base_(std::move(base)) {}

  std::uint64_t size() const override { return base_->size(); }
  std::uint64_t allocated() const override { return base_->allocated(); }
  std::uint64_t unallocated(std::uint64_t offset, std::uint64_t length) const override {
    return base_->unallocated(offset, length);
  }
  std::vector<ByteRange> destroyed() const override { return base_->destroyed(); }
  int descriptor() const override { return base_->descriptor(); }
  std::optional<FileVersion> version() const override { return base_->version(); }
  void WillRead(const ByteRange& range) const override { base_->WillRead(range); }
  const ReadableFile& origin() const override { return base_->origin(); }

 protected:
  const std::unique_ptr<ReadableFile> base_;
};

// The first bytes of a file that other readers may have open too.
class FilePrefix final : public ReadableFile {
 public:
  FilePrefix(std::shared_ptr<const ReadableFile> file, std::uint64_t size)
      : file_(std::move(file)), size_(size) {}

  std::uint64_t size() const override { return size_; }
  void WillRead(const ByteRange& range) const override { file_->WillRead(range); }
  Result<std::size_t> ReadAt(std::uint64_t offset, std::span<std::byte> into) const override {
    const std::uint64_t left = size_ - std::min(offset, size_);
    return file_->ReadAt(offset, into.first(std::min<std::uint64_t>(left, into.size())));
  }

 private:
  std::shared_ptr<const ReadableFile> file_;
  std::uint64_t size_;
};

// Zeroed memory that begins at a multiple of kAlignment.
template <std::size_t kAlignment>
class AlignedBuffer {
 public:
  explicit AlignedBuffer(std::size_t size) : blocks_(size / kAlignment + 1), size_(size) {}
  std::span<std::byte> bytes() { return std::as_writable_bytes(std::span(blocks_)).first(size_); }

 private:
  struct alignas(kAlignment) Block {
    std::array<std::byte, kAlignment> bytes;
  };
  std::vector<Block> blocks_;
  std::size_t size_;
};

// Memory to read a large file into, piece by piece. A large Bytes begins 16 bytes into a page, and
// some processors (AMD Zen 3) copy there from the page cache at a fifth of their speed: 1 GiB in
// 0.5 s instead of 0.1.
using ReadBuffer = AlignedBuffer<64>;

class FileView {
 public:
  virtual ~FileView() = default;
  virtual Result<std::unique_ptr<ReadableFile>> Open(std::string_view path) const = 0;
  // Of the entry itself: a symbolic link is not followed.
  virtual Result<FileStatus> Stat(std::string_view path) const = 0;
  // Sorted by name, without "." and "..".
  virtual Result<std::vector<DirectoryEntry>> List(std::string_view path) const = 0;
  // Whether List would succeed and include the name.
  virtual bool HasEntry(std::string_view directory, std::string_view name) const {
    const auto entries = List(directory);
    return entries && std::ranges::binary_search(*entries, name, {}, &DirectoryEntry::name);
  }
  // These will be read next, in this order: a hint for storage that is far away.
  virtual void WillRead(std::span<const std::string> /*paths*/) const {}
  // A number for the storage that holds a path, or would hold it: paths with different numbers do
  // not share their free space.
  virtual std::uint64_t StorageOf(std::string_view /*path*/) const { return 0; }
};

// What the executor may do. Nothing is durable before SyncFile (content, size, attributes) or
// SyncDirectory (names).
class FileSystem : public FileView {
 public:
  // Overwrites or extends; the file must exist. All or an error (which may leave a part written).
  virtual Status WriteAt(std::string_view path, std::uint64_t offset, ByteView bytes) = 0;
  // New, empty, regular; fails when the name exists.
  virtual Status CreateFile(std::string_view path, const Attributes& attributes) = 0;
  virtual Status MakeDirectory(std::string_view path, const Attributes& attributes) = 0;
  virtual Status Truncate(std::string_view path, std::uint64_t size) = 0;
  // Fails when `to` exists.
  virtual Status Rename(std::string_view from, std::string_view to) = 0;
  // Two existing entries change places, in one step that no crash divides. As after Rename, both
  // directories have to be synced. Error "unsupported" (kRefused) where that cannot be done.
  virtual Status Exchange(std::string_view first, std::string_view second);
  virtual bool CanExchange() const { return true; }
  // A file, a symbolic link or an empty directory.
  virtual Status Remove(std::string_view path) = 0;
  // Extended attributes that the file system does not let us set or remove are left as they are.
  virtual Status SetAttributes(std::string_view path, const Attributes& attributes) = 0;
  // The same for the time, but it is an error if we may not write to the entry at all.
  virtual Status SetModified(std::string_view path, TimeNs modified) = 0;
  virtual Status SyncFile(std::string_view path) = 0;
  virtual Status SyncDirectory(std::string_view path) = 0;
  // Bytes that this process can still write.
  virtual Result<std::uint64_t> FreeSpace() const = 0;
  // The same for the storage that holds a path, or would hold it.
  virtual Result<std::uint64_t> FreeSpaceAt(std::string_view /*path*/) const { return FreeSpace(); }
  // Whether even overwriting takes new room, as on btrfs.
  virtual bool CopiesOnWrite() const { return false; }
  // Copies a range of a file to the same place in another one within the kernel, which may share
  // the blocks. Gives how many bytes were copied: fewer, or none, where that cannot be done. The
  // caller copies the rest by reading and writing, and that names what is wrong.
  virtual std::uint64_t CopyRange(const ReadableFile& /*from*/, std::string_view /*path*/,
                                  std::uint64_t /*offset*/, std::uint64_t /*length*/) {
    return 0;
  }
  // Gives a name to a temporary file that never had one, in place of CreateFile and a copy. Returns
  // false for any other file, and for one on another file system.
  virtual bool LinkUnnamed(const ReadableFile& /*file*/, std::string_view /*path*/) {
    return false;
  }
  // Starts to write out a range of a file without waiting for it: a hint. Nothing is durable by it.
  virtual void StartWriting(std::string_view /*path*/, std::uint64_t /*offset*/,
                            std::uint64_t /*length*/) {}
};

// Exactly `count` bytes from `offset`, or an error that names the position.
Result<Bytes> ReadExactly(const ReadableFile& file, std::uint64_t offset, std::uint64_t count);
// Whether any byte of the range is known to be destroyed.
bool IsDestroyed(const ReadableFile& file, const ByteRange& range);
// The whole file, refused when it is larger than `limit` bytes.
Result<Bytes> ReadWhole(const FileView& view, std::string_view path, std::uint64_t limit);
// True when the path exists; an error only when that cannot be found out.
Result<bool> Exists(const FileView& view, std::string_view path);
// Error codes of FileView: "not-found" for a missing name, "io" for anything else.
bool IsNotFound(const Error& error);
// True when it is not known what is there: "io" or "permission". It says nothing about the data, so
// nothing may be decided by it; what is wrong with the data itself is kDataDamaged.
bool IsReadError(const Error& error);

// "a/b" + "c" -> "a/b/c"; "" + "c" -> "c".
std::string JoinPath(std::string_view directory, std::string_view name);
// "a/b/c" -> "a/b"; "c" -> "".
std::string ParentPath(std::string_view path);
// "a/b/c" -> "c"; "c" -> "c".
std::string LastName(std::string_view path);
// "/a/./b//" -> "a/b"; "." -> "". A relative path may still begin with "..".
std::string CleanPath(std::string_view path);
// True for a path that the interfaces above accept.
bool IsCleanPath(std::string_view path);
// Error: kRefused "bad-path" for any other.
Status CheckPath(std::string_view path);

}  // namespace rescue
