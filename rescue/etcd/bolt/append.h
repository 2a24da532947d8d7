// Appends keys after the last one of a bucket, page by page, in a file that nobody else uses yet:
// a backend that was just copied and that a backup's later revisions are written to.
//
// PlanCommit (transaction.h) holds all that it changes in memory and writes half-full pages where
// keys come in between. Here keys only grow, so each page is written once, full, at the end of the
// file: memory is one page a level and one buffer, writes are sequential. Nothing that the newest
// meta page shows is overwritten before Finish writes the other one.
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
#include "rescue/etcd/bolt/node.h"

namespace rescue::bolt {

class BucketAppender {
 public:
  // Writes bytes at an offset of the file that was opened.
  using Sink = std::function<Status(std::uint64_t offset, ByteView bytes)>;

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
  std::uint64_t bytes_written() const { return bytes_written_; }

 private:
  // What is not written yet of the pages at the right edge that are equally far from the leaves.
  struct Level {
    std::vector<Item> items;
    std::uint64_t size = sizeof(PageHeader);  // of a page with them
  };

  BucketAppender(const ReadableFile& file, const Meta& meta, std::string bucket, Sink sink)
      : file_(&file),
        meta_(meta),
        bucket_(std::move(bucket)),
        sink_(std::move(sink)),
        next_page_(meta.high_water_mark) {}

  Status LoadRightEdge(const Bucket& bucket);
  Status AddKey(ByteView key, ByteView value);
  Status Add(std::size_t level, Item item);
  // The first items of a level become a page; gives the element that points to it.
  Result<Item> Write(std::size_t level, std::size_t count);
  Result<std::uint64_t> WriteRightEdge();
  Status FlushBuffer();

  const ReadableFile* file_;
  Meta meta_;
  std::string bucket_;
  Sink sink_;
  std::vector<Level> levels_ = std::vector<Level>(1);  // the leaves first
  std::uint64_t next_page_ = 0;
  Bytes buffer_;  // pages that end at next_page_
  Bytes last_key_;
  std::uint64_t appended_ = 0;
  std::uint64_t bytes_written_ = 0;
};

}  // namespace rescue::bolt
