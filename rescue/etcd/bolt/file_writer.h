// Writes a new bbolt file from front to back, from buckets and keys in ascending order. The file has
// no free pages.
//
// Without a sink it only counts pages, so the size of a file can be known before it is written.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/etcd/bolt/page_writer.h"

namespace rescue::bolt {

class FileWriter {
 public:
  using Sink = PageWriter::Sink;

  explicit FileWriter(std::uint64_t page_size, Sink sink = {})
      : pages_(page_size, /*first_page=*/2, std::move(sink)) {}

  // Starts a top-level bucket, and ends the previous one.
  Status BeginBucket(std::string_view name, std::uint64_t sequence);
  // Adds a key to the current bucket. Error: "bolt-limit" (kRefused).
  Status Add(ByteView key, ByteView value);
  // Like Add, for a writer without a sink, which needs only the lengths.
  Status Count(std::size_t key_size, std::size_t value_size);
  // Writes the root and both meta pages, and returns the size of the file. Nothing is synced.
  Result<std::uint64_t> Finish();

 private:
  Status EndBucket();

  PageWriter pages_;
  std::vector<bolt::Item> buckets_;
  std::uint64_t sequence_ = 0;  // of the current bucket
};

}  // namespace rescue::bolt
