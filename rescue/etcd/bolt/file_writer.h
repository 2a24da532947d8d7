// Writes a new bbolt file from front to back, from buckets and keys in ascending order. The file has
// no free pages, and the writer holds one page per tree level in memory.
//
// Without a sink it only counts pages, so the size of a file can be known before it is written.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/etcd/bolt/node.h"

namespace rescue::bolt {

class FileWriter {
 public:
  using Sink = std::function<Status(std::uint64_t offset, ByteView bytes)>;

  explicit FileWriter(std::uint64_t page_size, Sink sink = {})
      : page_size_(page_size), sink_(std::move(sink)) {}

  // Starts a top-level bucket, and ends the previous one.
  Status BeginBucket(std::string_view name, std::uint64_t sequence);
  // Adds a key to the current bucket. Error: "bolt-limit" (kRefused).
  Status Add(ByteView key, ByteView value);
  // Like Add, for a writer without a sink, which needs only the lengths.
  Status Count(std::size_t key_size, std::size_t value_size);
  // Writes the root and both meta pages, and returns the size of the file. Nothing is synced.
  Result<std::uint64_t> Finish();

 private:
  // The items of one tree level that are not written yet.
  struct Level {
    std::vector<bolt::Item> items;
    std::uint64_t size = sizeof(PageHeader);
  };

  std::uint64_t PagesFor(std::uint64_t bytes) const;
  Status AddToLeaf(bolt::Item item, std::uint64_t size);
  Status AddToBranch(std::size_t level, bolt::Item item);
  Result<bolt::Item> WritePage(std::size_t level);
  Result<std::uint64_t> EndTree();
  Status EndBucket();
  Status Flush();

  std::uint64_t page_size_;
  Sink sink_;
  std::vector<Level> levels_ = std::vector<Level>(1);  // the leaf first
  std::vector<bolt::Item> buckets_;
  std::uint64_t sequence_ = 0;   // of the current bucket
  std::uint64_t next_page_ = 2;  // after the meta pages
  Bytes buffer_;                 // pages that end at next_page_
};

}  // namespace rescue::bolt
