#include "rescue/etcd/bolt/file_writer.h"

#include "rescue/etcd/bolt/meta.h"

namespace rescue::bolt {
namespace {

// bbolt numbers the meta pages of a new file 0 and 1; its first commit is transaction 2.
constexpr std::uint64_t kFirstTransaction = 2;

}  // namespace

Status FileWriter::BeginBucket(std::string_view name, std::uint64_t sequence) {
  RETURN_IF_ERROR(EndBucket());
  Item& bucket = buckets_.emplace_back();
  bucket.key = ToBytes(AsBytes(name));
  bucket.is_bucket = true;
  sequence_ = sequence;
  return {};
}

Status FileWriter::Add(ByteView key, ByteView value) {
  if (!pages_.sink()) return Count(key.size(), value.size());
  Item item;
  item.key = ToBytes(key);
  item.value = ToBytes(value);
  return pages_.Add(std::move(item));
}

Status FileWriter::Count(std::size_t key_size, std::size_t value_size) {
  Item item;
  item.key.resize(key_size);
  return pages_.Add(std::move(item), value_size);
}

Status FileWriter::EndBucket() {
  if (buckets_.empty()) return {};
  Bytes& value = buckets_.back().value;
  if (auto leaf = pages_.TakeInlineLeaf()) {
    value = pages_.sink() ? EncodeInlineBucket({true, std::move(leaf->items)}, sequence_)
                          : Bytes(sizeof(BucketHeader) + leaf->size);
    return {};
  }
  ASSIGN_OR_RETURN(const std::uint64_t root, pages_.EndTree());
  value = EncodeBucket(root, sequence_);
  return {};
}

Result<std::uint64_t> FileWriter::Finish() {
  RETURN_IF_ERROR(EndBucket());
  for (Item& bucket : buckets_) RETURN_IF_ERROR(pages_.Add(std::move(bucket)));
  Meta meta;
  meta.page_size = pages_.page_size();
  ASSIGN_OR_RETURN(meta.root_page, pages_.EndTree());
  meta.high_water_mark = pages_.next_page();
  const std::uint64_t size = meta.high_water_mark * meta.page_size;
  if (!pages_.sink()) return size;
  RETURN_IF_ERROR(pages_.Flush());
  Bytes meta_pages;
  for (meta.slot = 0; meta.slot < 2; ++meta.slot) {
    meta.transaction_id = kFirstTransaction + static_cast<std::uint64_t>(meta.slot);
    Bytes page = EncodeMeta(meta);
    page.resize(meta.page_size);
    Append(meta_pages, page);
  }
  RETURN_IF_ERROR(pages_.sink()(0, meta_pages));
  return size;
}

}  // namespace rescue::bolt
