// Locks a new database before it takes the old one's place, so that an etcd that is started from
// then on waits for this program.
#pragma once

#include <sys/file.h>

#include "rescue/repair/datadir/data_dir.h"

namespace rescue::session {

class LockedBuild final : public edit::Builder {
 public:
  // `database` is its path inside the first directory that is built. `lock` receives the lock.
  LockedBuild(edit::Builder& builder, const RealFileSystem& files, std::string_view database,
              UniqueFd& lock)
      : builder_(builder), files_(files), database_(database), lock_(lock) {}

  Status Build(FileSystem& data, const edit::BuildDirectory& edit) override {
    RETURN_IF_ERROR(builder_.Build(data, edit));
    if (lock_) return {};
    ASSIGN_OR_RETURN(lock_, datadir::LockBackend(files_, JoinPath(edit.path, database_), LOCK_EX));
    return {};
  }
  std::uint64_t bytes_in_place() const override { return builder_.bytes_in_place(); }

 private:
  edit::Builder& builder_;
  const RealFileSystem& files_;
  std::string_view database_;
  UniqueFd& lock_;
};

}  // namespace rescue::session
