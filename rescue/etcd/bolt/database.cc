#include "rescue/etcd/bolt/database.h"

#include "rescue/common/base/activity.h"
#include "rescue/etcd/bolt/meta.h"
#include "rescue/etcd/bolt/page.h"
#include "rescue/etcd/bolt/read_ahead.h"

namespace rescue::bolt {
namespace {

constexpr std::uint64_t kMostPassedOver = 1000;

// The bucket's place in front of what went wrong: "bucket key: page 12: ...".
std::unexpected<Error> InBucket(Error error, const std::string& path) {
  return Fail(std::move(error.Within(path.empty() ? "bbolt root bucket" : "bbolt bucket " + path)));
}

}  // namespace

// Walks one bucket's tree in key order, one page a level in memory.
class Bucket::Cursor {
 public:
  explicit Cursor(const Bucket& bucket, bool shows_progress = false)
      : bucket_(bucket), shows_progress_(shows_progress) {}

  // To the first element whose key is not below `key`.
  Status Seek(ByteView key) {
    levels_.clear();
    RETURN_IF_ERROR(Push(bucket_.root_page_));
    while (true) {
      Level& level = levels_.back();
      ASSIGN_OR_RETURN(level.index, level.page.LowerBound(key));
      if (level.page.is_leaf()) return SkipUsedUp();
      // The child before the first one that starts above the key, except when it starts at the key.
      bool starts_here = false;
      if (level.index < level.page.count()) {
        ASSIGN_OR_RETURN(const ByteView start, Key());
        starts_here = Equal(start, key);
      }
      if (!starts_here && level.index > 0) --level.index;
      RETURN_IF_ERROR(Descend());
    }
  }
  // To the last element.
  Status SeekLast() {
    levels_.clear();
    RETURN_IF_ERROR(Push(bucket_.root_page_));
    if (levels_.back().page.count() == 0) {
      levels_.clear();  // an empty bucket
      return {};
    }
    levels_.back().index = levels_.back().page.count() - 1;
    return DescendRight();
  }
  // The rest of this leaf, whose order was checked when it was loaded; false when `visit` has had
  // enough. It stays on the last element.
  Result<bool> VisitLeaf(const Visitor& visit) {
    for (auto& [page, index, has_announced] = levels_.back();; ++index) {
      const Element element = page.At(index);
      auto both =
          Slice(page.held(), element.key_at, std::uint64_t{element.key_size} + element.value_size);
      if (both) {
        if (!visit(both->first(element.key_size), both->subspan(element.key_size),
                   element.is_bucket))
          return false;
      } else {
        ASSIGN_OR_RETURN(const ByteView key, Key());
        ASSIGN_OR_RETURN(const ByteView value, Value());
        if (!visit(key, value, element.is_bucket)) return false;
      }
      if (index + 1 == page.count()) return true;
    }
  }
  // One element on; at_end() after the last one.
  Status Next() {
    ++levels_.back().index;
    return SkipUsedUp();
  }
  // One element back; at_end() before the first one. After an error it goes on before the page that
  // could not be used.
  Status Previous() {
    while (!levels_.empty() && levels_.back().index == 0) levels_.pop_back();
    if (levels_.empty()) return {};
    --levels_.back().index;
    return DescendRight();
  }
  bool at_end() const { return levels_.empty(); }

  // Only when not at_end(). The views are good until the next call for the same.
  bool is_bucket() const { return levels_.back().page.At(levels_.back().index).is_bucket; }
  Result<ByteView> Key() { return levels_.back().page.Key(levels_.back().index, key_); }
  Result<ByteView> Value() { return levels_.back().page.Value(levels_.back().index, value_); }

 private:
  struct Level {
    LoadedPage page;
    std::uint32_t index;
    bool has_announced = false;
  };

  Status Push(std::uint64_t page) {
    if (bucket_.is_inline()) {
      ASSIGN_OR_RETURN(LoadedPage loaded, LoadedPage::FromImage(bucket_.inline_page_));
      levels_.push_back({std::move(loaded), 0});
      return {};
    }
    if (levels_.size() >= kMaxTreeDepth) return TooDeep(page);
    auto loaded = LoadedPage::Load(*bucket_.file_, bucket_.meta_, page);
    if (!loaded) return Fail(std::move(loaded.error().Within(fmt::format("page {}", page))));
    if (loaded->count() == 0 && !levels_.empty()) {
      return DamagedPage(fmt::format("page {}: empty leaf page under a branch page", page));
    }
    if (loaded->is_leaf()) NoteLeaf();
    levels_.push_back({*std::move(loaded), 0});
    return {};
  }
  // A walk that has passed some leaves will probably need all leaves of this branch.
  void NoteLeaf() {
    constexpr std::uint64_t kLeavesOfShortWalk = 4;
    constexpr std::uint64_t kLeavesOfLongWalk = 256;
    constexpr std::uint64_t kWholeBucket = 1'000'000'000;
    if (++leaves_ <= kLeavesOfShortWalk || std::exchange(levels_.back().has_announced, true))
      return;
    ReadAhead(*bucket_.file_, bucket_.meta_.page_size, levels_.back().page.Children())
        .AnnounceAll();
    if (leaves_ < kLeavesOfLongWalk || !shows_progress_) return;
    if (!activity_) activity_.emplace("reading the keys", kWholeBucket);
    std::uint64_t share = kWholeBucket;
    std::uint64_t done = 0;
    for (const Level& level : levels_) {
      share /= level.page.count();
      done += share * level.index;
    }
    activity_->Reach(done);
  }
  // To the child of the branch element that the last level stands on.
  Status Descend() { return Push(levels_.back().page.At(levels_.back().index).child); }
  // Down to the rightmost leaf element.
  Status DescendRight() {
    while (!levels_.back().page.is_leaf()) {
      RETURN_IF_ERROR(Descend());
      levels_.back().index = levels_.back().page.count() - 1;
    }
    return {};
  }
  // Leaves levels whose elements are used up, then goes down again.
  Status SkipUsedUp() {
    while (!levels_.empty() && levels_.back().index >= levels_.back().page.count()) {
      levels_.pop_back();
      if (!levels_.empty()) ++levels_.back().index;
    }
    while (!levels_.empty() && !levels_.back().page.is_leaf()) RETURN_IF_ERROR(Descend());
    return {};
  }

  const Bucket& bucket_;
  const bool shows_progress_;
  std::optional<Activity> activity_;
  std::uint64_t leaves_ = 0;  // that were loaded
  std::vector<Level> levels_;
  Bytes key_;  // of a page that is too long to be held
  Bytes value_;
};

Result<Database> Database::Open(const ReadableFile& file) {
  ASSIGN_OR_RETURN(ChosenMeta chosen, ChooseMeta(file, std::nullopt));
  return Database(file, chosen.meta, std::move(chosen.problem));
}

Result<Database> Database::OpenAt(const ReadableFile& file, int slot) {
  ASSIGN_OR_RETURN(ChosenMeta chosen, ChooseMeta(file, slot));
  return Database(file, chosen.meta, std::move(chosen.problem));
}

Bucket Database::Root() const {
  Bucket root(*file_, meta_);
  root.root_page_ = meta_.root_page;
  root.sequence_ = meta_.root_sequence;
  return root;
}

// Stands on `key`, or on nothing when the bucket does not hold it.
Result<std::optional<Bucket::Found>> Bucket::Find(ByteView key) const {
  Cursor cursor(*this);
  if (auto status = cursor.Seek(key); !status) return InBucket(std::move(status).error(), path_);
  if (cursor.at_end()) return std::optional<Found>();
  const auto at = cursor.Key();
  if (!at) return InBucket(at.error(), path_);
  if (!Equal(*at, key)) return std::optional<Found>();
  const auto value = cursor.Value();
  if (!value) return InBucket(value.error(), path_);
  return Found{cursor.is_bucket(), ToBytes(*value)};
}

Result<std::optional<Bytes>> Bucket::Get(ByteView key) const {
  ASSIGN_OR_RETURN(auto found, Find(key));
  if (!found || found->is_bucket) return std::optional<Bytes>();
  return std::optional<Bytes>(std::move(found->value));
}

Result<std::optional<Bucket>> Bucket::FindBucket(ByteView name) const {
  ASSIGN_OR_RETURN(auto found, Find(name));
  if (!found || !found->is_bucket) return std::optional<Bucket>();
  Bucket inner(*file_, meta_);
  inner.path_ = path_.empty() ? Printable(name) : path_ + "/" + Printable(name);
  const auto stored = DecodeBucket(found->value);
  if (!stored) return InBucket(stored.error(), inner.path_);
  inner.root_page_ = stored->root_page;
  inner.sequence_ = stored->sequence;
  inner.inline_page_ = stored->inline_page;
  return std::optional<Bucket>(std::move(inner));
}

Result<std::vector<std::string>> Bucket::Buckets() const {
  std::vector<std::string> names;
  RETURN_IF_ERROR(ForEach([&](ByteView key, ByteView, bool is_bucket) {
    if (is_bucket) names.emplace_back(AsText(key));
    return true;
  }));
  return names;
}

Status Bucket::ForEach(const Visitor& visit, ByteView from) const {
  Cursor cursor(*this, /*shows_progress=*/from.empty());
  auto status = cursor.Seek(from);
  Bytes previous;
  while (status && !cursor.at_end()) {
    const auto key = cursor.Key();
    if (!key) return InBucket(key.error(), path_);
    // Also what ends the walk when pages are used twice: it can't go back without being seen here.
    if (!previous.empty() && !KeyLess(previous, *key)) {
      return InBucket({ErrorKind::kDataDamaged, "bolt-page", "keys are out of order",
                       "run the status command to check every page and locate the corruption"},
                      path_);
    }
    const auto goes_on = cursor.VisitLeaf(visit);
    if (!goes_on) return InBucket(goes_on.error(), path_);
    if (!*goes_on) return {};
    const auto last = cursor.Key();
    if (!last) return InBucket(last.error(), path_);
    previous.assign(last->begin(), last->end());
    status = cursor.Next();
  }
  if (!status) return InBucket(std::move(status).error(), path_);
  return {};
}

Result<std::uint64_t> Bucket::ForEachBack(const Visitor& visit) const {
  Cursor cursor(*this);
  std::uint64_t passed_over = 0;
  auto status = cursor.SeekLast();
  Bytes next;
  while (!cursor.at_end()) {
    if (status) {
      const auto key = cursor.Key();
      const auto value = cursor.Value();
      if (!key || !value) return InBucket((key ? value : key).error(), path_);
      // Pages that are used twice: see ForEach.
      if (!next.empty() && !KeyLess(*key, next)) break;
      next.assign(key->begin(), key->end());
      if (!visit(*key, *value, cursor.is_bucket())) break;
    } else {
      // A tree that runs in circles has no end of them.
      if (status.error().kind != ErrorKind::kDataDamaged || ++passed_over > kMostPassedOver) break;
    }
    status = cursor.Previous();
  }
  if (!status) return InBucket(std::move(status).error(), path_);
  return passed_over;
}

Result<std::optional<std::pair<Bytes, Bytes>>> Bucket::Last() const {
  using Pair = std::pair<Bytes, Bytes>;
  Cursor cursor(*this);
  if (auto status = cursor.SeekLast(); !status) return InBucket(std::move(status).error(), path_);
  if (cursor.at_end()) return std::optional<Pair>();
  const auto key = cursor.Key();
  if (!key) return InBucket(key.error(), path_);
  const auto value = cursor.Value();
  if (!value) return InBucket(value.error(), path_);
  return Pair{ToBytes(*key), ToBytes(*value)};
}

}  // namespace rescue::bolt
