// A view that reads again what failed, and remembers what could not be read even so.
//
// Whoever looks at a damaged data directory passes over what is wrong with it and takes the rest.
// On a failing disk the same code would take what it could not read for damaged, missing or empty.
// So every decision is made on such a view, and counts only when WasRead() says so.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"

namespace rescue {

class WatchedView final : public FileView {
 public:
  // `base` must outlive this object and the files that it opened.
  explicit WatchedView(const FileView& base);

  Result<std::unique_ptr<ReadableFile>> Open(std::string_view path) const override;
  Result<FileStatus> Stat(std::string_view path) const override;
  Result<std::vector<DirectoryEntry>> List(std::string_view path) const override;
  void WillRead(std::span<const std::string> paths) const override { base_.WillRead(paths); }
  std::uint64_t StorageOf(std::string_view path) const override { return base_.StorageOf(path); }

  // Fails with the first error that stayed. A missing file is none, and damage is none.
  Status WasRead() const;

  struct Watch;

 private:
  const FileView& base_;
  std::shared_ptr<Watch> watch_;  // also of the files
};

// What `work` makes of the files; the read error instead, when there was one: whatever else came of
// it may only follow from that.
template <typename Work>
auto ReadAll(const FileView& view, Work work) -> decltype(work(view)) {
  const WatchedView watched(view);
  auto result = work(watched);
  RETURN_IF_ERROR(watched.WasRead());
  return result;
}

}  // namespace rescue
