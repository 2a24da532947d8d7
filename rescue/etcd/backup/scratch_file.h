// Temporary files for unpacked backups. These hold Secrets, so the files have no name: no other user
// can open one, and the kernel frees it when the process ends, however it ends.
#pragma once

#include "rescue/common/base/unique_fd.h"
#include "rescue/etcd/backup/snapshot_file.h"

namespace rescue::backup {

struct ScratchPlace {
  // Is tried before the temporary directory. A restore can link a database that is unpacked there.
  std::string data_directory = {};
  // If set, only memory is used. Returns how much of it is available.
  std::function<std::uint64_t()> memory = {};
};

class ScratchFile {
 public:
  // Takes the first place with free space for `size` bytes. Error: that of LacksSpace.
  static Result<std::shared_ptr<ScratchFile>> Create(const ScratchPlace& place, std::uint64_t size,
                                                     std::string_view shown);
  // The error kRefused "no-space", for `shown`, which needs `size` bytes.
  static Error LacksSpace(const ScratchPlace& place, std::uint64_t size, std::string_view shown);

  // A tenth of the free space is left to others, because a running etcd may use the same disk.
  bool HasRoom(std::uint64_t size) const;

  // Appends the rest of `source`, which has `size` bytes if that is known. Only a database is
  // hashed. In anything else, such as a WAL segment, zeros become a hole. `progress` can end it with
  // an error.
  Result<Digested> Append(ByteSource& source, std::optional<std::uint64_t> size, bool is_database,
                          const std::function<Status(std::uint64_t)>& progress);
  Result<std::unique_ptr<ReadableFile>> Open() const;
  std::uint64_t size() const { return size_; }

 private:
  UniqueFd fd_;
  std::function<std::uint64_t()> memory_;
  bool is_in_data_directory_ = false;
  std::uint64_t size_ = 0;
  ReadBuffer buffer_{0};
};

}  // namespace rescue::backup
