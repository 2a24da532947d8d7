#include "rescue/etcd/bolt/append.h"

#include "rescue/etcd/bolt/page.h"
#include "rescue/etcd/bolt/transaction.h"

namespace rescue::bolt {
namespace {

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
    pages_.ResumeBranch(std::move(node.items));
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
  return pages_.Add(std::move(item));
}

Status BucketAppender::Finish() {
  if (appended_ == 0) return {};
  TransactionRequest request;
  ASSIGN_OR_RETURN(const std::uint64_t root, pages_.EndTree());
  RETURN_IF_ERROR(pages_.Flush());
  request.roots.push_back({bucket_, root});
  request.high_water_mark = pages_.next_page();
  ASSIGN_OR_RETURN(const CommitPlan commit, PlanCommit(*file_, bucket_, request));
  for (const edit::Edit& edit : commit.edits) {
    const auto& write = std::get<edit::WriteRange>(edit);
    RETURN_IF_ERROR(pages_.sink()(write.offset, write.bytes));
    commit_bytes_ += write.bytes.size();
  }
  return {};
}

}  // namespace rescue::bolt
