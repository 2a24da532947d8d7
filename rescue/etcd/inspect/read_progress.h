// Reports the reading of the WAL and the check of the database as one progress, in bytes. The WAL
// is often the larger part.
#pragma once

#include "rescue/etcd/inspect/findings.h"

namespace rescue::etcd {

// The WAL is read through this view of the data directory.
class ReadProgress final : public FileView {
 public:
  // `data` and `options` must outlive this object, and it must outlive the files that it opens.
  ReadProgress(const FileView& data, const InspectOptions& options,
               const std::optional<Backend>& backend);

  Result<std::unique_ptr<ReadableFile>> Open(std::string_view path) const override;
  Result<FileStatus> Stat(std::string_view path) const override { return data_.Stat(path); }
  Result<std::vector<DirectoryEntry>> List(std::string_view path) const override {
    return data_.List(path);
  }

  // Reports the WAL as read, and returns the options for the check of the database.
  InspectOptions AfterWal() const;

 private:
  class Segment;
  void Advance(std::uint64_t position) const;

  const FileView& data_;
  const InspectOptions& options_;
  std::map<std::string, std::uint64_t, std::less<>>
      starts_;  // of each WAL file, within all of them
  std::uint64_t wal_bytes_ = 0;
  std::uint64_t database_bytes_ = 0;
  mutable std::uint64_t reported_ = 0;
};

}  // namespace rescue::etcd
