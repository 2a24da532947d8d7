// Packs ascending keys into the pages of a B+tree, and writes each page once, at the end of a file.
// It holds one page per tree level in memory. Without a sink it only counts pages.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/etcd/bolt/node.h"

namespace rescue::bolt {

class PageWriter {
 public:
  using Sink = std::function<Status(std::uint64_t offset, ByteView bytes)>;
  // The items of one tree level that are not written yet.
  struct Level {
    std::vector<Item> items;
    std::uint64_t size = sizeof(PageHeader);  // of a page with them
  };

  PageWriter(std::uint64_t page_size, std::uint64_t first_page, Sink sink)
      : page_size_(page_size), sink_(std::move(sink)), next_page_(first_page) {}

  // Continues an existing tree. Call it first, for each branch of the right edge from the root
  // down, with all its children but the last.
  void ResumeBranch(std::vector<Item> children);
  // Without a sink, `omitted` bytes of the value may be left out. Error: "bolt-limit" (kRefused).
  Status Add(Item item, std::uint64_t omitted = 0);
  // Ends the tree and returns its root page. The next item begins another tree.
  Result<std::uint64_t> EndTree();
  // Ends the tree without writing it, if it is small enough for an inline bucket.
  std::optional<Level> TakeInlineLeaf();
  // Passes the buffered pages to the sink.
  Status Flush();

  const Sink& sink() const { return sink_; }
  std::uint64_t page_size() const { return page_size_; }
  std::uint64_t next_page() const { return next_page_; }

 private:
  std::uint64_t PagesFor(std::uint64_t size) const { return (size + page_size_ - 1) / page_size_; }
  Status AddToBranch(std::size_t level, Item item);
  Result<Item> WritePage(std::size_t level);

  std::uint64_t page_size_;
  Sink sink_;
  std::uint64_t next_page_;
  std::vector<Level> levels_ = std::vector<Level>(1);  // the leaf first
  Bytes buffer_;                                       // pages that end at next_page_
};

}  // namespace rescue::bolt
