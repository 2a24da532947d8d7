#include "rescue/etcd/inspect/kept_pages.h"

namespace rescue::etcd {

struct KeptPages {
  static constexpr std::uint64_t kMaxBytes = 32 * kMiB;

  std::optional<FileVersion> version;
  std::map<std::uint64_t, Bytes> by_offset;
  std::uint64_t bytes = 0;
};

PageKeeper::PageKeeper(std::unique_ptr<ReadableFile> base, std::shared_ptr<const KeptPages> earlier,
                       bool keeps)
    : ForwardingFile(std::move(base)) {
  if (auto changed = earlier ? FindDifferences(earlier->version, version()) : std::nullopt) {
    earlier_ = std::move(earlier);
    changed_ = *std::move(changed);
  } else if (keeps) {
    read_ = std::make_shared<KeptPages>();
    read_->version = version();
  }
}

const Bytes* PageKeeper::FindEarlier(const ByteRange& range) const {
  if (!earlier_) return nullptr;
  const auto found = earlier_->by_offset.find(range.offset);
  if (found == earlier_->by_offset.end() || found->second.size() < range.length) return nullptr;
  if (std::ranges::any_of(changed_, std::bind_front(&ByteRange::Overlaps, range))) return nullptr;
  return &found->second;
}

Result<std::size_t> PageKeeper::ReadAt(std::uint64_t offset, std::span<std::byte> into) const {
  if (const Bytes* const kept = FindEarlier({offset, into.size()})) {
    std::ranges::copy(ByteView(*kept).first(into.size()), into.begin());
    return into.size();
  }
  ASSIGN_OR_RETURN(const std::size_t got, base_->ReadAt(offset, into));
  if (!read_ || read_->bytes + got > KeptPages::kMaxBytes) return got;
  Bytes& kept = read_->by_offset[offset];
  if (got > kept.size()) {
    read_->bytes += got - kept.size();
    kept = ToBytes(into.first(got));
  }
  return got;
}

void PageKeeper::WillRead(const ByteRange& range) const {
  if (!earlier_) base_->WillRead(range);
}

// A destroyed sector reads as zeros, which are not its content.
std::shared_ptr<const KeptPages> PageKeeper::TakePages() {
  if (!destroyed().empty()) return nullptr;
  if (earlier_) return std::move(earlier_);
  return std::move(read_);
}

}  // namespace rescue::etcd
