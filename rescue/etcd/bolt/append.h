// Appends keys after the last one of a bucket, page by page, in a file that nobody else uses yet:
// a backend that was just copied and that a backup's later revisions are written to.
//
// PlanCommit (transaction.h) holds all that it changes in memory and writes half-full pages where
// keys come in between. Here keys only grow, so a PageWriter adds full pages at the end of the
// file. Nothing that the newest meta page shows is overwritten before Finish writes the other one.
//
//        root                 the right edge is loaded, the rest stays where it is
//       /    \                new pages go after the high water mark
//     ...   right  <- Add
//           /   \             .
//         ...  last leaf  <- Append
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"
#include "rescue/etcd/bolt/database.h"
#include "rescue/etcd/bolt/format.h"
#include "rescue/etcd/bolt/page_writer.h"

namespace rescue::bolt {

class BucketAppender {
 public:
  using Sink = PageWriter::Sink;  // writes to the file that was opened

  // The file must outlive the appender. Errors: those of Database::Open; "bolt-no-bucket"
  // (kDataDamaged) when the bucket is absent; "bolt-page" when a page of its right edge is damaged.
  static Result<BucketAppender> Open(const ReadableFile& file, std::string bucket, Sink sink);

  // Errors: "bolt-order" (kRefused) for a key not above the last one; "bolt-limit" (kRefused) for
  // one beyond bbolt's limits.
  Status Append(ByteView key, ByteView value);
  // Writes what is left, then the new root and meta page. Nothing is written when nothing was
  // appended. The sink has to be made durable afterwards; the order does not matter, because nobody
  // uses the file yet. No call may follow.
  Status Finish();

  // Of the bucket, also before anything was appended; empty for an empty bucket.
  const Bytes& last_key() const { return last_key_; }
  std::uint64_t appended() const { return appended_; }
  std::uint64_t bytes_written() const {
    return (pages_.next_page() - meta_.high_water_mark) * meta_.page_size + commit_bytes_;
  }

 private:
  BucketAppender(const ReadableFile& file, const Meta& meta, std::string bucket, Sink sink)
      : file_(&file),
        meta_(meta),
        bucket_(std::move(bucket)),
        pages_(meta.page_size, meta.high_water_mark, std::move(sink)) {}

  Status LoadRightEdge(const Bucket& bucket);
  Status AddKey(ByteView key, ByteView value);

  const ReadableFile* file_;
  Meta meta_;
  std::string bucket_;
  PageWriter pages_;
  Bytes last_key_;
  std::uint64_t appended_ = 0;
  std::uint64_t commit_bytes_ = 0;
};

}  // namespace rescue::bolt
