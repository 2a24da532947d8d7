// The record of the sectors that a rescue has overwritten with zeros. Afterwards they pass the
// disk's integrity check, so nothing else shows that their content is lost.
//
// It is the file member/zeroed-CHECKSUM.json, which stays with the member and which etcd ignores:
//
//   {"version": 1, "path": FILE, "sectors": [[OFFSET, LENGTH, CRC]], "records": [[MAIN, SUB, CRC]]}
//
// A sector of the WAL counts until it or the 4 KiB before it are rewritten, which its CRC-32C
// shows. etcd moves the records of the database, so those are listed by their revisions.
#pragma once

#include "rescue/etcd/inspect/destroyed_values.h"

namespace rescue::etcd {

// Returns the path and the content of the record for the destroyed sectors of one file.
Result<std::pair<std::string, std::string>> RecordZeroedSectors(const FileView& data,
                                                                const std::string& path);

// Shows the recorded sectors as destroyed. `data` must remember read errors (WatchedView).
class WithZeroedSectors final : public FileView {
 public:
  explicit WithZeroedSectors(const FileView& data);

  bool any() const { return !sectors_.empty(); }
  std::span<const DestroyedRecord> records() const { return records_; }

  Result<std::unique_ptr<ReadableFile>> Open(std::string_view path) const override;
  Result<FileStatus> Stat(std::string_view path) const override { return data_.Stat(path); }
  Result<std::vector<DirectoryEntry>> List(std::string_view path) const override {
    return data_.List(path);
  }

 private:
  const FileView& data_;
  std::map<std::string, std::vector<ByteRange>, std::less<>> sectors_;
  std::vector<DestroyedRecord> records_;
};

}  // namespace rescue::etcd
