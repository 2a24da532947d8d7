#include "rescue/etcd/bolt/sweep.h"

#include <numeric>

#include "rescue/common/base/activity.h"
#include "rescue/etcd/bolt/page.h"
#include "rescue/etcd/bolt/read_ahead.h"

namespace rescue::bolt {
namespace {

using PageNumbers = std::vector<std::uint64_t>;

// A key of up to 18 bytes, which covers etcd's revisions. Buckets with longer keys are not swept.
class ShortKey {
 public:
  bool Set(ByteView key) {
    if (key.size() > bytes_.size()) return false;
    size_ = static_cast<std::uint8_t>(key.size());
    std::ranges::copy(key, bytes_.begin());
    return true;
  }
  ByteView view() const { return ByteView(bytes_).first(size_); }

 private:
  std::array<std::byte, 18> bytes_{};
  std::uint8_t size_ = 0;
};

struct LeafExtract {
  std::string bytes;
  ShortKey first;
  ShortKey last;
  std::uint16_t records = 0;  // within the requested range
};

class Sweeper {
 public:
  Sweeper(const Bucket& bucket, const SweepRequest& request)
      : file_(bucket.file()),
        meta_(bucket.meta()),
        request_(request),
        max_bytes_(request.max_bytes != 0 ? request.max_bytes
                                          : std::max(16 * kMiB, file_.size() / 32)) {}

  Swept Run(std::uint64_t root) && {
    const auto leaves = ListScatteredLeaves(root);
    if (!leaves) return {};
    Activity activity("reading the keys", leaves->size());
    std::size_t batch = leaves->size();
    for (std::size_t done = 0; done < leaves->size(); done += extracts_.size()) {
      activity.Reach(done);
      const auto pages = std::span(*leaves).subspan(done, std::min(batch, leaves->size() - done));
      if (!ReadBatch(pages, activity) || !IsNewestCommit() || !Deliver()) return std::move(swept_);
      batch = extracts_.size() * max_bytes_ / (bytes_ + bytes_ / 8 + 1) + 1;
    }
    swept_.is_finished = true;
    return std::move(swept_);
  }

 private:
  // bbolt overwrites no page of a tree before it has committed the next one.
  bool IsNewestCommit() const {
    const auto now = Database::Open(file_);
    return now && now->meta() == meta_;
  }

  // Returns the children that may have keys of the requested range.
  std::optional<PageNumbers> ReadChildren(std::uint64_t page) const {
    const auto branch = LoadedPage::Load(file_, meta_, page);
    if (!branch || branch->is_leaf()) return std::nullopt;
    const auto first = branch->LowerBound(request_.from);
    const auto end = request_.until.empty() ? branch->count() : branch->LowerBound(request_.until);
    if (!first || !end || *first > *end) return std::nullopt;
    const PageNumbers all = branch->Children();
    return PageNumbers(all.begin() + std::max(*first, 1U) - 1, all.begin() + std::max(*end, 1U));
  }

  std::optional<PageNumbers> ReadLevelBelow(const PageNumbers& level) const {
    Activity activity("finding the keys", level.size());
    PageNumbers below;
    for (std::size_t i = 0; i < level.size(); ++i) {
      const auto children = ReadChildren(level[i]);
      if (!children || below.size() > meta_.high_water_mark) return std::nullopt;
      if (i % kPagesBetweenLooks == 0 && !IsNewestCommit()) return std::nullopt;
      std::ranges::copy(*children, std::back_inserter(below));
      activity.Advance();
    }
    return below;
  }

  // Judges by a sample of the branches directly above the leaves.
  bool AreLeavesScattered(const PageNumbers& branches) const {
    constexpr std::size_t kFewestBranches = 3;
    constexpr std::size_t kRunsOfOrderedBranch = 2;
    if (branches.size() < kFewestBranches) return false;
    const std::size_t samples = std::min<std::size_t>(branches.size(), 16);
    std::size_t runs = 0;
    for (std::size_t i = 0; i < samples; ++i) {
      const auto children = ReadChildren(branches[i * branches.size() / samples]);
      if (children) runs += ReadAhead(file_, meta_.page_size, *children).runs();
    }
    return runs > kRunsOfOrderedBranch * samples;
  }

  std::optional<PageNumbers> ListScatteredLeaves(std::uint64_t root) const {
    std::optional<PageNumbers> level = PageNumbers{root};
    for (int depth = 1; level && depth < kMaxTreeDepth; ++depth) {
      const auto children = ReadChildren(level->front());
      if (!children) break;
      const auto child = LoadedPage::Load(file_, meta_, children->front());
      if (!child || (child->is_leaf() && !AreLeavesScattered(*level))) break;
      level = ReadLevelBelow(*level);
      if (child->is_leaf()) return level;
    }
    return std::nullopt;
  }

  // Fills `extracts_` for as many of the first leaves as fit into the memory.
  bool ReadBatch(std::span<const std::uint64_t> pages, Activity& activity) {
    extracts_.clear();
    extracts_.resize(pages.size());
    bytes_ = 0;
    std::vector<std::size_t> order(pages.size());
    std::iota(order.begin(), order.end(), 0);
    std::ranges::sort(order, {}, [&](std::size_t position) { return pages[position]; });
    ReadAhead ahead(file_, meta_.page_size, {pages.begin(), pages.end()});
    std::size_t count = 0;
    for (const std::size_t position : order) {
      if (position >= extracts_.size()) continue;
      ahead.Reach(pages[position]);
      if (!ReadLeaf(pages[position], extracts_[position])) return false;
      if (++count % kPagesBetweenLooks == 0 && !IsNewestCommit()) return false;
      activity.Advance();
      bytes_ += extracts_[position].bytes.size();
      for (; bytes_ > max_bytes_ && extracts_.size() > 1; extracts_.pop_back()) {
        bytes_ -= extracts_.back().bytes.size();
      }
    }
    return true;
  }

  bool ReadLeaf(std::uint64_t page, LeafExtract& extract) {
    const auto leaf = LoadedPage::Load(file_, meta_, page);
    if (!leaf || !leaf->is_leaf() || leaf->count() == 0 || leaf->has_buckets()) return false;
    scratch_.clear();
    for (std::uint32_t i = 0; i < leaf->count(); ++i) {
      const auto key = leaf->Key(i, key_);
      if (!key || !extract.last.Set(*key)) return false;
      if (i == 0) extract.first = extract.last;
      if (KeyLess(*key, request_.from)) continue;
      if (!request_.until.empty() && !KeyLess(*key, request_.until)) continue;
      const auto value = leaf->Value(i, value_);
      if (!value || !request_.extract(*key, *value, scratch_)) return false;
      ++extract.records;
    }
    extract.bytes = scratch_;
    return true;
  }

  // Returns false if the sweep ends here.
  bool Deliver() {
    for (LeafExtract& extract : extracts_) {
      if (!KeyLess(previous_.view(), extract.first.view())) return false;
      previous_ = extract.last;
      if (extract.records == 0) continue;
      swept_.records += extract.records;
      swept_.last_key.assign(previous_.view().begin(), previous_.view().end());
      swept_.is_finished = !request_.deliver(std::string(std::move(extract.bytes)));
      if (swept_.is_finished) return false;
    }
    return true;
  }

  static constexpr std::size_t kPagesBetweenLooks = 512;  // for a newer commit

  const ReadableFile& file_;
  const Meta& meta_;
  const SweepRequest& request_;
  const std::uint64_t max_bytes_;
  std::vector<LeafExtract> extracts_;  // in key order
  std::uint64_t bytes_ = 0;            // in these
  ShortKey previous_;
  Swept swept_;
  std::string scratch_;
  Bytes key_;
  Bytes value_;
};

}  // namespace

Swept Sweep(const Bucket& bucket, const SweepRequest& request) {
  return bucket.is_inline() ? Swept() : Sweeper(bucket, request).Run(bucket.root_page());
}

}  // namespace rescue::bolt
