#include "rescue/etcd/bolt/append.h"

#include "rescue/etcd/bolt/page.h"
#include "rescue/etcd/bolt/transaction.h"

namespace rescue::bolt {
namespace {

// Large enough for a disk that counts requests, small enough to stay in the cache.
constexpr std::size_t kBufferBytes = std::size_t{1} << 20;
// bbolt's minimum for a branch (node.go, minKeys).
constexpr std::size_t kMinChildren = 2;

std::unexpected<Error> Damaged(std::uint64_t page, std::string_view reason) {
  return Fail(ErrorKind::kDataDamaged, "bolt-page", fmt::format("page {}: {}", page, reason),
              "check the database with the status command, or use another backup");
}

}  // namespace

Result<BucketAppender> BucketAppender::Open(const ReadableFile& file, std::string bucket,
                                            Sink sink) {
  ASSIGN_OR_RETURN(const Database database, Database::Open(file));
  ASSIGN_OR_RETURN(const auto found, database.FindBucket(AsBytes(bucket)));
  if (!found) {
    return Fail(ErrorKind::kDataDamaged, "bolt-no-bucket",
                fmt::format("append to bbolt bucket {}: bucket not found", Printable(bucket)),
                "this file is not an etcd database");
  }
  BucketAppender appender(file, database.meta(), std::move(bucket), std::move(sink));
  auto loaded = appender.LoadRightEdge(*found);
  if (loaded) return Result<BucketAppender>(std::move(appender));
  return Fail(std::move(loaded.error().Within("append to a bbolt bucket")));
}

Status BucketAppender::LoadRightEdge(const Bucket& bucket) {
  if (bucket.is_inline()) {
    Status added;
    RETURN_IF_ERROR(bucket.ForEach([&](ByteView key, ByteView value, bool is_bucket) {
      added = is_bucket ? Damaged(0, "unexpected nested bucket") : AddKey(key, value);
      return added.has_value();
    }));
    return added;
  }
  std::uint64_t page = bucket.root_page();
  for (int depth = 0; depth < kMaxTreeDepth; ++depth) {
    auto loaded = LoadedPage::Load(*file_, meta_, page);
    if (!loaded) return Fail(loaded.error().Within(fmt::format("page {}", page)));
    ASSIGN_OR_RETURN(Node node, CopyOf(*loaded));
    if (node.is_leaf) {
      if (loaded->has_buckets()) return Damaged(page, "unexpected nested bucket");
      if (node.items.empty() && depth > 0) return Damaged(page, "unexpected empty leaf page");
      for (const Item& item : node.items) RETURN_IF_ERROR(AddKey(item.key, item.value));
      return {};
    }
    page = node.items.back().page;
    node.items.pop_back();
    const std::uint64_t size = ImageSize(node.items);
    levels_.insert(levels_.begin() + 1, Level{std::move(node.items), size});
  }
  return Damaged(page, fmt::format("the B+tree is more than {} levels deep", kMaxTreeDepth));
}

Status BucketAppender::Append(ByteView key, ByteView value) {
  if (key.empty() || key.size() > kMaxKeySize || value.size() > kMaxValueSize) {
    return Fail(
        ErrorKind::kRefused, "bolt-limit",
        fmt::format(
            "append to bbolt bucket {}: unsupported size (key of {} bytes, value of {} bytes)",
            Printable(bucket_), key.size(), value.size()),
        fmt::format("bbolt supports keys of 1 to {} bytes and values of up to {} bytes",
                    kMaxKeySize, kMaxValueSize));
  }
  if (!last_key_.empty() && !KeyLess(last_key_, key)) {
    return Fail(
        ErrorKind::kRefused, "bolt-order",
        fmt::format("append to bbolt bucket {}: key {} does not sort after key {}",
                    Printable(bucket_), ToHex(key.first(std::min<std::size_t>(40, key.size()))),
                    ToHex(ByteView(last_key_).first(std::min<std::size_t>(40, last_key_.size())))));
  }
  ++appended_;
  return AddKey(key, value);
}

Status BucketAppender::AddKey(ByteView key, ByteView value) {
  Item item;
  last_key_.assign(key.begin(), key.end());
  item.key = last_key_;
  item.value = ToBytes(value);
  return Add(0, std::move(item));
}

Status BucketAppender::Add(std::size_t level, Item item) {
  if (level == levels_.size()) levels_.emplace_back();
  const std::size_t present = levels_[level].items.size();
  const std::uint64_t size = levels_[level].size + ItemSize(item);
  if (size > meta_.page_size || present >= kMaxItems) {
    // Of a branch the last child stays, so that the page which comes after this one has enough.
    const std::size_t stay = level == 0 ? 0 : 1;
    if (present > stay * kMinChildren) {
      ASSIGN_OR_RETURN(Item above, Write(level, present - stay));
      RETURN_IF_ERROR(Add(level + 1, std::move(above)));
    }
  }
  levels_[level].size += ItemSize(item);
  levels_[level].items.push_back(std::move(item));
  return {};
}

Result<Item> BucketAppender::Write(std::size_t level, std::size_t count) {
  std::vector<Item>& items = levels_[level].items;
  const std::span<const Item> written = std::span(items).first(count);
  ASSIGN_OR_RETURN(const std::uint64_t pages, CountPages(written, meta_.page_size));
  if (buffer_.size() >= kBufferBytes) RETURN_IF_ERROR(FlushBuffer());
  rescue::Append(buffer_, EncodePage(written, level == 0, next_page_, pages, meta_.page_size));
  Item above;
  above.key = items.front().key;
  above.page = std::exchange(next_page_, next_page_ + pages);
  items.erase(items.begin(), items.begin() + static_cast<std::ptrdiff_t>(count));
  levels_[level].size = ImageSize(items);
  return above;
}

// What is still in memory, the leaf first; gives the page of the root.
Result<std::uint64_t> BucketAppender::WriteRightEdge() {
  // A level that comes while this runs is handled like the others.
  for (std::size_t level = 0;; ++level) {
    const std::vector<Item>& items = levels_[level].items;
    const bool is_top = level + 1 == levels_.size();
    if (is_top && level > 0 && items.size() == 1) return items.front().page;
    ASSIGN_OR_RETURN(Item above, Write(level, items.size()));
    if (is_top) return above.page;
    RETURN_IF_ERROR(Add(level + 1, std::move(above)));
  }
}

Status BucketAppender::FlushBuffer() {
  if (buffer_.empty()) return {};
  RETURN_IF_ERROR(sink_(next_page_ * meta_.page_size - buffer_.size(), buffer_));
  bytes_written_ += buffer_.size();
  buffer_.clear();
  return {};
}

Status BucketAppender::Finish() {
  if (appended_ == 0) return {};
  TransactionRequest request;
  ASSIGN_OR_RETURN(const std::uint64_t root, WriteRightEdge());
  RETURN_IF_ERROR(FlushBuffer());
  request.roots.push_back({bucket_, root});
  request.high_water_mark = next_page_;
  ASSIGN_OR_RETURN(const CommitPlan commit, PlanCommit(*file_, bucket_, request));
  for (const edit::Edit& edit : commit.edits) {
    const auto& write = std::get<edit::WriteRange>(edit);
    RETURN_IF_ERROR(sink_(write.offset, write.bytes));
    bytes_written_ += write.bytes.size();
  }
  return {};
}

}  // namespace rescue::bolt
