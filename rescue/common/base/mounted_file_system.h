// File systems that show other ones at other paths.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"

namespace rescue {

// Each call goes to where Find says.
class RedirectedFileSystem : public FileSystem {
 protected:
  struct Place {
    FileSystem* files = nullptr;
    std::string path;
  };
  virtual Result<Place> Find(std::string_view path) const = 0;
  // For calls that change names.
  virtual Status CheckChangeable(std::string_view /*operation*/, std::string_view /*path*/) const {
    return {};
  }

  template <typename Call, typename... More>
  auto On(std::string_view path, Call call, const More&... more) const
      -> decltype((std::declval<FileSystem&>().*call)(path, more...)) {
    ASSIGN_OR_RETURN(const Place place, Find(path));
    return (place.files->*call)(place.path, more...);
  }

 public:
  Result<std::unique_ptr<ReadableFile>> Open(std::string_view path) const override {
    return On(path, &FileSystem::Open);
  }
  Result<FileStatus> Stat(std::string_view path) const override {
    return On(path, &FileSystem::Stat);
  }
  Result<std::vector<DirectoryEntry>> List(std::string_view path) const override {
    return On(path, &FileSystem::List);
  }
  std::uint64_t StorageOf(std::string_view path) const override {
    const auto place = Find(path);
    return place ? place->files->StorageOf(place->path) : 0;
  }
  Status WriteAt(std::string_view path, std::uint64_t offset, ByteView bytes) override {
    return On(path, &FileSystem::WriteAt, offset, bytes);
  }
  Status CreateFile(std::string_view path, const Attributes& attributes) override {
    RETURN_IF_ERROR(CheckChangeable("create", path));
    return On(path, &FileSystem::CreateFile, attributes);
  }
  Status MakeDirectory(std::string_view path, const Attributes& attributes) override {
    RETURN_IF_ERROR(CheckChangeable("create", path));
    return On(path, &FileSystem::MakeDirectory, attributes);
  }
  Status Truncate(std::string_view path, std::uint64_t size) override {
    return On(path, &FileSystem::Truncate, size);
  }
  // Error "across-file-systems" (kRefused) when the two lie in different ones.
  Status Rename(std::string_view from, std::string_view to) override;
  Status Exchange(std::string_view first, std::string_view second) override;
  Status Remove(std::string_view path) override {
    RETURN_IF_ERROR(CheckChangeable("remove", path));
    return On(path, &FileSystem::Remove);
  }
  Status SetAttributes(std::string_view path, const Attributes& attributes) override {
    return On(path, &FileSystem::SetAttributes, attributes);
  }
  Status SetModified(std::string_view path, TimeNs modified) override {
    return On(path, &FileSystem::SetModified, modified);
  }
  Status SyncFile(std::string_view path) override { return On(path, &FileSystem::SyncFile); }
  Status SyncDirectory(std::string_view path) override {
    return On(path, &FileSystem::SyncDirectory);
  }
  Result<std::uint64_t> FreeSpaceAt(std::string_view path) const override {
    return On(path, &FileSystem::FreeSpaceAt);
  }
};

// One FileSystem shown at a path of another, so that what lies in two places reads and changes as
// one tree: etcd's log need not be in its data directory (--wal-dir, or a link at member/wal).
//
//   below:    member/            mounted:  0000000000000000-0000000000000000.wal
//             member/snap/db
//   together: member/snap/db, member/wal/0000000000000000-0000000000000000.wal
class MountedFileSystem final : public RedirectedFileSystem {
 public:
  // `at` must be a clean path other than "", and its parent a directory of `below`. What `below`
  // itself has at `at` (nothing, a link, a directory) is hidden.
  MountedFileSystem(std::unique_ptr<FileSystem> below, std::string at,
                    std::unique_ptr<FileSystem> mounted)
      : below_(std::move(below)), at_(std::move(at)), mounted_(std::move(mounted)) {}

  Result<std::vector<DirectoryEntry>> List(std::string_view path) const override;
  // The smaller of both: what fits there fits in either.
  Result<std::uint64_t> FreeSpace() const override;
  bool CanExchange() const override { return below_->CanExchange(); }

 private:
  Result<Place> Find(std::string_view path) const override;
  // `at` itself is fixed: error "mount-point" (kRefused).
  Status CheckChangeable(std::string_view operation, std::string_view path) const override;

  std::unique_ptr<FileSystem> below_;
  std::string at_;
  std::unique_ptr<FileSystem> mounted_;
};

}  // namespace rescue
