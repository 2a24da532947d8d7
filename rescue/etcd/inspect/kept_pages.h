// Keeps the pages with the newest revisions from one inspection to the next.
//
// Every inspection compares them with the WAL. In an aged database they are scattered, and a disk
// loses its cache whenever it is closed, so each one would cost a request.
#pragma once

#include "rescue/common/base/file.h"

namespace rescue::etcd {

struct KeptPages;

class PageKeeper final : public ForwardingFile {
 public:
  // Takes from `earlier`, which may be null, the pages that have not changed.
  PageKeeper(std::unique_ptr<ReadableFile> base, std::shared_ptr<const KeptPages> earlier,
             bool keeps);

  Result<std::size_t> ReadAt(std::uint64_t offset, std::span<std::byte> into) const override;
  void WillRead(const ByteRange& range) const override;

  // Returns the pages for the next inspection, or null.
  std::shared_ptr<const KeptPages> TakePages();

 private:
  const Bytes* FindEarlier(const ByteRange& range) const;

  std::shared_ptr<const KeptPages> earlier_;
  std::vector<ByteRange> changed_;
  std::shared_ptr<KeptPages> read_;  // only without `earlier_`
};

}  // namespace rescue::etcd
