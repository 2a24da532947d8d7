#include "rescue/etcd/mvcc/streamed_check.h"

#include <deque>

#include "rescue/etcd/bolt/page.h"
#include "rescue/etcd/mvcc/key_record.h"
#include "rescue/etcd/mvcc/record_check.h"

namespace rescue::etcd {
namespace {

// The check reads a longer leaf twice.
constexpr std::uint64_t kLongestDroppedLeaf = 64 * kMiB;

// A user's name may look like a revision, but has no zero bytes.
bool IsKeyLeaf(const bolt::PageInfo& info, ByteView page) {
  if (!info.is_leaf() || info.count == 0) return false;
  const auto first = bolt::DecodeElement(page.subspan(sizeof(bolt::PageHeader)), 0, true);
  const auto revision = Slice(page, first.key_at, first.key_size).and_then(DecodeRevision);
  return revision && revision->sub <= UINT32_MAX;
}

// bolt::Check reads the file once in order. Of an intact file, it then reads again only the pages
// that this class keeps.
class StreamedFile final : public ReadableFile {
 public:
  explicit StreamedFile(const NextBytes& next) : next_(next) {}

  // Takes the sizes from the first meta page, which the check verifies.
  Status Begin() {
    constexpr std::size_t kMetaEnd = sizeof(bolt::PageHeader) + sizeof(bolt::MetaBody);
    RETURN_IF_ERROR(Receive(kMetaEnd));
    const auto meta =
        *ByteReader(ByteView(partial_).last(sizeof(bolt::MetaBody))).Read<bolt::MetaBody>();
    page_size_ = std::clamp<std::uint64_t>(meta.page_size, bolt::kMinPageSize, bolt::kMaxPageSize);
    size_ = std::min<std::uint64_t>(meta.high_water_mark, UINT32_MAX) * page_size_;
    return {};
  }

  const Status& received() const { return received_; }
  std::uint64_t size() const override { return size_; }

  Result<std::size_t> ReadAt(std::uint64_t offset, std::span<std::byte> into) const override {
    into = into.first(std::min<std::uint64_t>(into.size(), size_ - std::min(offset, size_)));
    for (; !unneeded_.empty() && unneeded_.front() < offset / page_size_; unneeded_.pop_front())
      pages_.erase(unneeded_.front());
    for (std::size_t done = 0; done < into.size();) {
      const std::uint64_t number = (offset + done) / page_size_;
      while (received_ && next_page_ <= number) received_ = ReceivePage();
      const auto page = pages_.find(number);
      if (page == pages_.end()) return bolt::DamagedPage("the page is invalid");
      const ByteView rest = ByteView(page->second).subspan((offset + done) % page_size_);
      const std::size_t count = std::min(rest.size(), into.size() - done);
      std::ranges::copy(rest.first(count), into.subspan(done).begin());
      done += count;
    }
    return into.size();
  }

 private:
  Status Receive(std::size_t size) const {
    while (partial_.size() < size) {
      if (unread_.empty()) {
        ASSIGN_OR_RETURN(unread_, next_());
      }
      const ByteView part = unread_.first(std::min(unread_.size(), size - partial_.size()));
      Append(partial_, part);
      unread_ = unread_.subspan(part.size());
    }
    return {};
  }

  Status ReceivePage() const {
    RETURN_IF_ERROR(Receive(page_size_));
    const std::uint64_t number = next_page_++;
    const auto info =
        bolt::DecodeHeader(*ByteReader(partial_).Read<bolt::PageHeader>(), page_size_);
    if (info.id == number && (!IsKeyLeaf(info, partial_) || info.extent() > kLongestDroppedLeaf))
      kept_until_ = std::max(kept_until_, number + 1 + info.overflow);
    if (number >= kept_until_) unneeded_.push_back(number);
    pages_[number] = std::exchange(partial_, {});
    return {};
  }

  const NextBytes& next_;
  std::uint64_t page_size_ = 0;
  std::uint64_t size_ = 0;
  mutable Status received_;
  mutable ByteView unread_;
  mutable Bytes partial_;
  mutable std::uint64_t next_page_ = 0;
  mutable std::uint64_t kept_until_ = 0;
  mutable std::map<std::uint64_t, Bytes> pages_;
  mutable std::deque<std::uint64_t> unneeded_;  // once a read has passed them
};

}  // namespace

Status CheckStreamedDatabase(const NextBytes& next) {
  StreamedFile file(next);
  RETURN_IF_ERROR(file.Begin());
  const auto report =
      bolt::Check(file, {.progress = {}, .records = &kRecordRules, .window = kLongestDroppedLeaf});
  RETURN_IF_ERROR(file.received());
  RETURN_IF_ERROR(report);
  const auto problem = std::ranges::find_if(report->problems, &bolt::PageProblem::is_damage);
  if (problem == report->problems.end() && report->flaws.empty()) return {};
  const std::uint64_t page =
      problem != report->problems.end() ? problem->page : report->flaws.begin()->first;
  return bolt::DamagedPage(fmt::format("page {} of its database is corrupt", page));
}

}  // namespace rescue::etcd
