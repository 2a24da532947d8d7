// `deleted --prefix`: deleted keys and their stored values, for an etcd without Kubernetes.
#pragma once

#include "rescue/live/undelete/report.h"

namespace rescue::undelete {

// Lists the deleted keys that begin with `prefix`, and passes each value that was found to `take`.
// With a diverged copy, it lists the differences, and passes the values of existing keys as kOlder.
Result<Missing> FindMissingKeys(
    const DataSource& source, const std::string& prefix,
    const std::function<Status(const MissingObject& key, ByteView value)>& take);

// Writes values into numbered files. It never overwrites one, so a directory can be used repeatedly.
class ValueFiles {
 public:
  explicit ValueFiles(FileSystem& directory) : directory_(directory) {}
  // Returns the name of a file with this content, which may be from an earlier run.
  Result<std::string> Write(ByteView value);

 private:
  FileSystem& directory_;
  std::size_t number_ = 0;
};

// Returns whether a stored value is a Kubernetes Secret.
bool IsStoredSecret(std::string_view key, ByteView value);

}  // namespace rescue::undelete
