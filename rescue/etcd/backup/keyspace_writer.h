// Writes what a backup's deltas say into the key space of a backend that was just copied, exactly
// as etcd would have: one record a change, with the revision, create revision, version and lease
// that the event carries.
//
// Revisions only grow, so records are appended at the right edge of bucket "key" (bolt/append.h).
// Which changes are new is found out before (follow.h).
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"
#include "rescue/etcd/backup/events.h"
#include "rescue/etcd/bolt/append.h"
#include "rescue/etcd/mvcc/key_record.h"

namespace rescue::backup {

class KeyspaceWriter {
 public:
  // `path` is a backend that nobody else uses; `files` must outlive the writer. Errors: those of
  // bolt::BucketAppender::Open; "bad-key-record" when the last record is none.
  static Result<KeyspaceWriter> Open(FileSystem& files, std::string path);
  // The same, but the new pages go to `sink`.
  static Result<KeyspaceWriter> Open(std::unique_ptr<ReadableFile> file,
                                     bolt::BucketAppender::Sink sink);

  // In the order of revisions. Error (kDataDamaged): "delta-order" for a change that does not come
  // after the one before it, or after what the backend holds.
  Status Apply(const Event& event);
  // The new root; the file is to be synced afterwards. Once.
  Status Finish() { return appender_.Finish(); }

  std::uint64_t applied() const { return appender_.appended(); }
  std::uint64_t bytes_written() const { return appender_.bytes_written(); }

 private:
  KeyspaceWriter(std::unique_ptr<ReadableFile> file, bolt::BucketAppender appender,
                 etcd::Revision reached)
      : file_(std::move(file)), appender_(std::move(appender)), reached_(reached) {}

  std::unique_ptr<ReadableFile> file_;
  bolt::BucketAppender appender_;
  etcd::Revision reached_;
  std::string record_;
};

// Returns the record that etcd writes for an event, without its raw bytes.
etcd::KeyRecord RecordOf(const Event& event);

}  // namespace rescue::backup
