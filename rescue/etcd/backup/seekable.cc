// A compressed object as a file that can be read anywhere.

#include "rescue/etcd/backup/stored_object.h"

namespace rescue::backup {
namespace {

constexpr std::uint64_t kBlock = 256 * kKiB;
// A mark is a decompressor in the middle of its work: up to 50 KiB.
constexpr std::size_t kMaxMarks = 512;

class Seekable final : public ReadableFile {
 public:
  Seekable(std::unique_ptr<ReadableFile> stored, std::uint64_t cache)
      : stored_(std::move(stored)), most_blocks_(std::max<std::uint64_t>(cache / kBlock, 1)) {}

  // One pass over everything: size and marks.
  Status Index(OpenOptions options, const std::function<void(ByteView)>& look) {
    const auto source = OpenObject(*stored_, std::move(options));
    marks_[0] = source->Clone();
    for (;;) {
      ASSIGN_OR_RETURN(Bytes block, source->ReadUpTo(kBlock));
      size_ += block.size();
      if (look) look(block);
      const bool at_end = block.size() < kBlock;
      if (!block.empty()) Keep(marked_until_, std::move(block));
      if (at_end) return {};
      ++marked_until_;
      if (marked_until_ % spacing_ == 0) AddMark(*source);
    }
  }

  std::uint64_t size() const override { return size_; }

  Result<std::size_t> ReadAt(std::uint64_t offset, std::span<std::byte> into) const override {
    std::size_t done = 0;
    while (done < into.size() && offset + done < size_) {
      const std::uint64_t at = offset + done;
      ASSIGN_OR_RETURN(const Bytes* block, Block(at / kBlock));
      const auto begin = static_cast<std::size_t>(at % kBlock);
      const std::size_t count = std::min(block->size() - begin, into.size() - done);
      std::copy_n(block->begin() + static_cast<std::ptrdiff_t>(begin), count,
                  into.begin() + static_cast<std::ptrdiff_t>(done));
      done += count;
    }
    return done;
  }

 private:
  void AddMark(const ByteSource& source) {
    if (marks_.size() == kMaxMarks) {
      spacing_ *= 2;
      std::erase_if(marks_, [&](const auto& mark) { return mark.first % spacing_ != 0; });
      if (marked_until_ % spacing_ != 0) return;
    }
    marks_[marked_until_] = source.Clone();
  }

  // Nullptr when it is not there; good until the next Keep.
  const Bytes* Kept(std::uint64_t number) const {
    const auto found = std::ranges::find(kept_, number, &std::pair<std::uint64_t, Bytes>::first);
    if (found == kept_.end()) return nullptr;
    std::rotate(kept_.begin(), found, std::next(found));
    return &kept_.front().second;
  }

  void Keep(std::uint64_t number, Bytes block) const {
    if (Kept(number) != nullptr) return;
    if (kept_.size() == most_blocks_) kept_.pop_back();
    kept_.emplace(kept_.begin(), number, std::move(block));
  }

  Result<const Bytes*> Block(std::uint64_t number) const {
    if (const Bytes* block = Kept(number)) return block;
    // From the nearest mark, or from where the last call stopped when that is nearer.
    auto mark = std::prev(marks_.upper_bound(number));
    if (!current_ || current_block_ > number || current_block_ < mark->first) {
      current_ = mark->second->Clone();
      current_block_ = mark->first;
    }
    while (current_block_ <= number) {
      auto block = current_->ReadUpTo(kBlock);
      if (!block) {
        current_ = nullptr;
        return Fail(std::move(block).error());
      }
      Keep(current_block_++, *std::move(block));
    }
    const Bytes* block = Kept(number);
    // The object changed under us when it is shorter than it was in the first pass.
    const std::uint64_t expected = std::min(kBlock, size_ - number * kBlock);
    if (block == nullptr || block->size() != expected) {
      return Fail(ErrorKind::kDataDamaged, "object-truncated",
                  "read a compressed backup: the file changed while it was being read",
                  "wait until the file is completely written, then try again");
    }
    return block;
  }

  std::unique_ptr<ReadableFile> stored_;  // first: the marks read from it
  std::uint64_t most_blocks_;
  std::uint64_t size_ = 0;
  std::uint64_t marked_until_ = 0;  // block
  std::uint64_t spacing_ = 4;       // blocks between two marks
  std::map<std::uint64_t, std::unique_ptr<ByteSource>> marks_;
  mutable std::vector<std::pair<std::uint64_t, Bytes>> kept_;  // the one that was used last first
  mutable std::unique_ptr<ByteSource> current_;
  mutable std::uint64_t current_block_ = 0;
};

}  // namespace

Result<std::unique_ptr<ReadableFile>> OpenSeekable(std::unique_ptr<ReadableFile> file,
                                                   OpenOptions options, std::uint64_t cache,
                                                   const std::function<void(ByteView)>& look) {
  auto seekable = std::make_unique<Seekable>(std::move(file), cache);
  RETURN_IF_ERROR(seekable->Index(std::move(options), look));
  return seekable;
}

}  // namespace rescue::backup
