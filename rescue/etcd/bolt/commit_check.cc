#include "rescue/etcd/bolt/meta.h"
#include "rescue/etcd/bolt/page.h"
#include "rescue/etcd/bolt/transaction.h"

namespace rescue::bolt {
namespace {

// Where a page belongs.
struct Limits {
  std::string bucket;  // names of the buckets around it
  Bytes from;          // its keys are not below this one
  Bytes until;         // and below this one; empty: no limit

  // Whoever belonged to `former` belongs here as well.
  bool Takes(const Limits& former) const {
    const bool ends = !until.empty() && (former.until.empty() || KeyLess(until, former.until));
    return bucket == former.bucket && !KeyLess(former.from, from) && !ends;
  }
};
struct HungPage {
  std::uint64_t page = 0;
  Limits limits;
};

// The page's children, and the roots of buckets in it.
Result<std::vector<HungPage>> LookInto(const ReadableFile& file, const Meta& meta,
                                       const HungPage& at) {
  if (at.page < 2 || at.page >= meta.high_water_mark) return DamagedPage("does not exist");
  ASSIGN_OR_RETURN(const LoadedPage page, LoadedPage::Load(file, meta, at.page));
  std::vector<HungPage> below;
  Bytes scratch;
  Bytes key;
  for (std::uint32_t i = 0; i < page.count(); ++i) {
    ASSIGN_OR_RETURN(const ByteView view, page.Key(i, scratch));
    key = ToBytes(view);
    if (i == 0 && KeyLess(key, at.limits.from))
      return DamagedPage("the page starts with a key below the range of its parent page");
    if (!page.is_leaf()) {
      if (i > 0) below.back().limits.until = key;
      below.push_back({page.At(i).child, {at.limits.bucket, key, at.limits.until}});
    } else if (page.At(i).is_bucket) {
      ASSIGN_OR_RETURN(const ByteView value, page.Value(i, scratch));
      const auto bucket = DecodeBucket(value);
      if (!bucket) return DamagedPage("the page has a bucket without a header");
      if (bucket->inline_page) {
        RETURN_IF_ERROR(LoadedPage::FromImage(bucket->inline_page));
      } else {
        below.push_back({bucket->root_page, {at.limits.bucket + "/" + ToHex(key), {}, {}}});
      }
    }
  }
  const bool ends = page.count() == 0 || at.limits.until.empty() || KeyLess(key, at.limits.until);
  if (!ends) return DamagedPage("the page ends with a key above the range of its parent page");
  return below;
}

// Walks from the root down, and not below the pages that `ends` takes.
Status Walk(const ReadableFile& file, const Meta& meta,
            const std::function<Result<bool>(const HungPage&)>& ends) {
  std::vector<HungPage> open = {{meta.root_page, {}}};
  while (!open.empty()) {
    const HungPage at = std::move(open.back());
    open.pop_back();
    ASSIGN_OR_RETURN(const bool end, ends(at));
    if (end) continue;
    auto below = LookInto(file, meta, at);
    if (!below) return Fail(std::move(below.error()).Within(fmt::format("page {}", at.page)));
    std::ranges::move(*below, std::back_inserter(open));
  }
  return {};
}

}  // namespace

Status CheckCommit(const ReadableFile& file, std::string_view path, const edit::EditList& edits) {
  ASSIGN_OR_RETURN(const ChosenMeta newest, ChooseMeta(file, std::nullopt));
  ASSIGN_OR_RETURN(const ChosenMeta former, ChooseMeta(file, 1 - newest.meta.slot));
  std::set<std::uint64_t> written;
  for (const edit::Edit& edit : edits) {
    const auto* write = std::get_if<edit::WriteRange>(&edit);
    if (write != nullptr && write->path == path)
      written.insert(write->offset / newest.meta.page_size);
  }
  std::map<std::uint64_t, Limits> kept;
  RETURN_IF_ERROR(Walk(file, newest.meta, [&](const HungPage& at) -> Result<bool> {
    if (written.erase(at.page) > 0) return false;
    if (kept.emplace(at.page, at.limits).second) return true;
    return DamagedPage(fmt::format("page {} is referenced twice", at.page));
  }));
  RETURN_IF_ERROR(Walk(file, former.meta, [&](const HungPage& at) -> Result<bool> {
    const auto here = kept.find(at.page);
    if (here != kept.end() && here->second.Takes(at.limits)) {
      kept.erase(here);
      return true;
    }
    return kept.empty();
  }));
  if (kept.empty()) return {};
  return DamagedPage(
      fmt::format("page {} is at the wrong position in the tree", kept.begin()->first));
}

}  // namespace rescue::bolt
