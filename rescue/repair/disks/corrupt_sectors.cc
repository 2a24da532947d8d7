#include "rescue/repair/disks/corrupt_sectors.h"

#include <sys/stat.h>

#include "rescue/common/base/mounted_file_system.h"
#include "rescue/common/base/whole_file.h"
#include "rescue/etcd/inspect/zeroed_sectors.h"
#include "rescue/unlock/disk/direct_file.h"

namespace rescue::session {
namespace {

Result<disk::DirectFile> ReopenDirectly(const ReadableFile& file, const std::string& name,
                                        std::uint64_t sector_size, bool is_writable) {
  return disk::DirectFile::Open(fmt::format("/proc/self/fd/{}", file.descriptor()), name,
                                sector_size, is_writable);
}

}  // namespace

class CorruptSectors::File final : public ForwardingFile {
 public:
  File(CorruptSectors& owner, std::unique_ptr<ReadableFile> base, std::uint64_t inode, Found place)
      : ForwardingFile(std::move(base)), owner_(owner), inode_(inode), place_(std::move(place)) {}

  unsigned CountReaders() const override { return base_->CountReaders(); }

  // Corrupt sectors are forgotten when the disk is closed, so they have to be read again.
  std::optional<FileVersion> version() const override {
    auto version = base_->version();
    const std::scoped_lock lock(owner_.mutex_);
    const auto found = owner_.found_.find(inode_);
    if (version && found != owner_.found_.end()) version->edited = found->second.sectors;
    return version;
  }

  std::vector<ByteRange> destroyed() const override {
    const std::scoped_lock lock(owner_.mutex_);
    const auto found = owner_.found_.find(inode_);
    const bool is_known = found != owner_.found_.end() && owner_.reads_zeros_ && !owner_.is_edited_;
    return is_known ? found->second.sectors : std::vector<ByteRange>();
  }

  Result<std::size_t> ReadAt(std::uint64_t offset, std::span<std::byte> into) const override {
    auto got = base_->ReadAt(offset, into);
    if (got || !IsReadError(got.error()) || offset >= size()) return got;
    const std::scoped_lock lock(owner_.mutex_);
    if (owner_.is_overwritten_) return got;
    const auto direct = ReopenDirectly(*base_, place_.path, owner_.sector_size_, false);
    const Found* const found = direct ? FindSectors(*direct) : nullptr;
    if (found == nullptr) return got;
    into = into.first(std::min<std::uint64_t>(into.size(), size() - offset));
    return ReadAround(*direct, found->sectors, offset, into);
  }

 private:
  // Returns null unless the file has corrupt sectors, and no other read error.
  const Found* FindSectors(const disk::DirectFile& direct) const {
    if (const auto known = owner_.found_.find(inode_); known != owner_.found_.end()) {
      return &known->second;
    }
    if (std::exchange(was_searched_, true)) return nullptr;
    auto sectors = direct.FindCorruptSectors(size());
    if (!sectors || sectors->empty()) return nullptr;
    Found& found = owner_.found_[inode_] = place_;
    found.sectors = *std::move(sectors);
    return &found;
  }

  // The page cache reads more than is asked for, so it also fails beside a corrupt sector.
  Result<std::size_t> ReadAround(const disk::DirectFile& direct, std::span<const ByteRange> sectors,
                                 std::uint64_t offset, std::span<std::byte> into) const {
    const ByteRange wanted{offset, into.size()};
    std::ranges::fill(into, std::byte{0});
    std::uint64_t at = offset;
    const auto read_until = [&](std::uint64_t end) -> Status {
      if (end <= at) return {};
      ASSIGN_OR_RETURN(const std::size_t got,
                       direct.ReadAt(at, into.subspan(at - offset, end - at)));
      return got == end - at ? Status() : FailErrno("read", place_.path, EIO);
    };
    for (const ByteRange& corrupt : sectors) {
      if (!corrupt.Overlaps(wanted)) continue;
      if (!owner_.reads_zeros_) {
        return Fail(ErrorKind::kOther, "io",
                    fmt::format("read {}: the sector at offset {} fails the disk's integrity check",
                                Printable(place_.path), corrupt.offset),
                    "a copy of the disk would fail alike; plan shows what a rescue can recover");
      }
      RETURN_IF_ERROR(read_until(corrupt.offset));
      at = corrupt.end();
    }
    RETURN_IF_ERROR(read_until(wanted.end()));
    return into.size();
  }

  CorruptSectors& owner_;
  std::uint64_t inode_;
  Found place_;
  mutable bool was_searched_ = false;  // under the owner's mutex
};

class CorruptSectors::Files final : public RedirectedFileSystem {
 public:
  Files(CorruptSectors& owner, std::unique_ptr<FileSystem> base, std::string directory)
      : owner_(owner), base_(std::move(base)), directory_(std::move(directory)) {}

  Result<std::unique_ptr<ReadableFile>> Open(std::string_view path) const override {
    ASSIGN_OR_RETURN(auto file, base_->Open(path));
    struct stat status{};
    if (::fstat(file->descriptor(), &status) != 0) return FailErrno("open", path, errno);
    return std::make_unique<File>(owner_, std::move(file), status.st_ino,
                                  Found{directory_, std::string(path), {}});
  }
  Status WriteAt(std::string_view path, std::uint64_t offset, ByteView bytes) override {
    NoteEdit();
    return base_->WriteAt(path, offset, bytes);
  }
  Status Rename(std::string_view from, std::string_view to) override {
    return base_->Rename(from, to);
  }
  Status Exchange(std::string_view first, std::string_view second) override {
    return base_->Exchange(first, second);
  }
  Result<std::uint64_t> FreeSpace() const override { return base_->FreeSpace(); }
  bool CopiesOnWrite() const override { return base_->CopiesOnWrite(); }
  std::uint64_t CopyRange(const ReadableFile& from, std::string_view path, std::uint64_t offset,
                          std::uint64_t length) override {
    return base_->CopyRange(from, path, offset, length);
  }
  void StartWriting(std::string_view path, std::uint64_t offset, std::uint64_t length) override {
    base_->StartWriting(path, offset, length);
  }

 private:
  Result<Place> Find(std::string_view path) const override {
    return Place{base_.get(), std::string(path)};
  }

  void NoteEdit() {
    const std::scoped_lock lock(owner_.mutex_);
    owner_.is_edited_ = owner_.is_overwritten_;
  }

  CorruptSectors& owner_;
  std::unique_ptr<FileSystem> base_;
  std::string directory_;
};

void CorruptSectors::Watch(datadir::Target& target, std::uint64_t sector_size, bool reads_zeros) {
  sector_size_ = sector_size;
  reads_zeros_ = reads_zeros;
  is_overwritten_ = is_edited_ = false;
  target.data =
      std::make_unique<Files>(*this, std::move(target.data), target.node->layout.data_directory);
}

Status CorruptSectors::Record(const datadir::Target& target) const {
  for (const auto& [inode, found] : found_) {
    if (found.directory != target.node->layout.data_directory) continue;
    ASSIGN_OR_RETURN(const auto record, etcd::RecordZeroedSectors(*target.data, found.path));
    const auto& [path, content] = record;
    ASSIGN_OR_RETURN(const bool is_recorded, Exists(*target.data, path));
    if (!is_recorded)
      RETURN_IF_ERROR(
          WriteWhole(*target.data, path, KeptBeside(*target.data, 0600), AsBytes(content)));
    RETURN_IF_ERROR(target.data->SyncDirectory("member"));
  }
  return {};
}

Status CorruptSectors::Overwrite(const datadir::Target& target, bool is_rehearsal) {
  std::vector<std::pair<disk::DirectFile, const Found*>> files;
  for (const auto& [inode, found] : found_) {
    if (found.directory != target.node->layout.data_directory) continue;
    ASSIGN_OR_RETURN(const auto file, target.data->Open(found.path));
    ASSIGN_OR_RETURN(auto direct, ReopenDirectly(*file, found.path, sector_size_, true));
    for (const ByteRange& range : found.sectors) {
      for (std::uint64_t sector = range.offset; sector < range.end(); sector += sector_size_) {
        ASSIGN_OR_RETURN(const bool fails, direct.FailsCheck({sector, sector_size_}));
        if (fails) continue;
        return Fail(ErrorKind::kRefused, "plan-stale",
                    fmt::format("the plan is out of date: the sector at offset {} of {} now passes "
                                "its integrity check",
                                sector, Printable(found.path)),
                    "plan again; the disk or its connection may be failing");
      }
    }
    files.emplace_back(std::move(direct), &found);
  }
  if (!is_rehearsal) RETURN_IF_ERROR(Record(target));
  for (const auto& [direct, found] : files) {
    for (const ByteRange& range : found->sectors) RETURN_IF_ERROR(direct.WriteZeros(range));
  }
  is_overwritten_ = true;
  return {};
}

std::vector<report::CorruptFile> CorruptSectors::files() const {
  const std::scoped_lock lock(mutex_);
  std::vector<report::CorruptFile> files;
  files.reserve(found_.size());
  for (const auto& [inode, found] : found_) {
    files.push_back({JoinPath(found.directory, found.path), found.sectors});
  }
  return files;
}

}  // namespace rescue::session
