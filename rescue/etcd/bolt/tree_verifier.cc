#include "rescue/etcd/bolt/check_parts.h"
#include "rescue/etcd/bolt/page.h"

namespace rescue::bolt {
namespace {

// A limit for keys: the key of one branch element. The place is kept so that the exact key can be
// read again for a comparison that the packed one cannot decide, and for the report.
struct Bound {
  std::uint64_t page = 0;  // 0: no limit
  std::uint32_t element = 0;
  PackedKey key;

  bool limits() const { return page != 0; }
};

// What holds below one place of the tree.
struct Place {
  Bound lower;  // keys are not below it
  Bound upper;  // keys are below it
  std::uint64_t parent = 0;
  int depth = 0;  // levels of this bucket above; 0 for its root page
};

// A branch or leaf in use: from the table, or loaded by itself.
struct NodeSummary {
  bool is_leaf = false;
  bool has_buckets = false;
  bool hides_elements = false;
  std::uint32_t count = 0;
  std::uint32_t overflow = 0;
  std::uint64_t first_hash = 0;              // when count > 0
  PackedKey last;                            // when count > 0
  std::uint64_t children_start = 0;          // of a branch, in the table
  std::vector<BranchEntry> loaded_children;  // of a branch that has no children in the table
};

class TreeVerifier {
 public:
  TreeVerifier(const ReadableFile& file, const CheckOptions& options, PageTable& table,
               CheckReport& report)
      : file_(file), options_(options), table_(table), report_(report), meta_(report.meta) {}

  void Run() {
    table_[0].flags |= PageSummary::kUsed;
    table_[1].flags |= PageSummary::kUsed;
    VerifyBucket(meta_.root_page, 0, "");
  }

 private:
  void VerifyBucket(std::uint64_t root, std::uint64_t parent, std::string path) {
    BucketStatistics bucket{.name = std::move(path)};
    // Its place in the list is taken before the buckets inside come.
    const std::size_t index = report_.buckets.size();
    const bool listed = index < options_.max_buckets;
    if (listed) report_.buckets.push_back(bucket);
    Place place;
    place.parent = parent;
    VerifyPage(root, place, bucket);
    if (listed) report_.buckets[index] = std::move(bucket);
  }

  void VerifyPage(std::uint64_t page, const Place& place, BucketStatistics& bucket) {
    if (page < 2 || page >= meta_.high_water_mark) {
      Problem(ProblemKind::kReference, place.parent,
              fmt::format("the page points to page {}, outside the valid range 2 to {}", page,
                          meta_.high_water_mark - 1),
              place, bucket);
      return;
    }
    if (place.depth >= kMaxTreeDepth || level_ >= kMaxLevels) {
      Problem(ProblemKind::kReference, page,
              fmt::format("is nested more than {} levels deep", level_), place, bucket);
      return;
    }
    if (!Claim(page, place, bucket)) return;
    const auto node = Describe(page, place, bucket);
    if (!node) return;
    ++level_;
    VerifyNode(page, *node, place, bucket);
    --level_;
  }

  // Takes the page and its continuation for this place of the tree. Every page is taken once at
  // most, which also bounds the work on a hostile file.
  bool Claim(std::uint64_t page, const Place& place, const BucketStatistics& bucket) {
    PageSummary& summary = table_[page];
    if ((summary.flags & PageSummary::kUsed) != 0) {
      Problem(ProblemKind::kReference, page,
              fmt::format("the page is referenced twice, the second time by page {}", place.parent),
              place, bucket);
      return false;
    }
    summary.flags |= PageSummary::kUsed;
    return ClaimContinuation(page, 1, summary.overflow, place, bucket);
  }

  bool ClaimContinuation(std::uint64_t page, std::uint64_t from, std::uint64_t to,
                         const Place& place, const BucketStatistics& bucket) {
    for (std::uint64_t i = from; i <= to; ++i) {
      if ((table_[page + i].flags & PageSummary::kUsed) != 0) {
        Problem(ProblemKind::kReference, page,
                fmt::format("the page overflows into page {}, which is already in use", page + i),
                place, bucket);
        return false;
      }
      table_[page + i].flags |= PageSummary::kUsed;
    }
    return true;
  }

  // What the summary says, or a second look at the page itself when it says too little.
  std::optional<NodeSummary> Describe(std::uint64_t page, const Place& place,
                                      const BucketStatistics& bucket) {
    const PageSummary& summary = table_[page];
    if (summary.kind != PageKind::kLeaf && summary.kind != PageKind::kBranch) {
      return Load(page, place, bucket);
    }
    NodeSummary node;
    node.is_leaf = summary.kind == PageKind::kLeaf;
    node.has_buckets = (summary.flags & PageSummary::kHasBuckets) != 0;
    node.hides_elements = (summary.flags & PageSummary::kHidesElements) != 0;
    node.count = summary.count;
    node.overflow = summary.overflow;
    if (node.is_leaf) {
      node.first_hash = summary.Word();
      node.last = summary.last;
    } else {
      node.children_start = summary.Word();
      node.first_hash = Child(node, 0).key.Hash();
      node.last = Child(node, node.count - 1).key;
    }
    return node;
  }

  std::optional<NodeSummary> Load(std::uint64_t page, const Place& place,
                                  const BucketStatistics& bucket) {
    auto node = TryLoad(page);
    if (!node) {
      Problem(ProblemKind::kPage, page, node.error().message, place, bucket);
      return std::nullopt;
    }
    // Usually claimed already; not when the page could not be read at the first attempt.
    if (!ClaimContinuation(page, table_[page].overflow + std::uint64_t{1}, node->overflow, place,
                           bucket) ||
        !ContinuationIsReadable(page, node->overflow, place, bucket)) {
      return std::nullopt;
    }
    return *std::move(node);
  }

  // Of a long page only the elements were looked at here; the survey saw the rest.
  bool ContinuationIsReadable(std::uint64_t page, std::uint64_t overflow, const Place& place,
                              const BucketStatistics& bucket) {
    for (std::uint64_t next = page + 1; next <= page + overflow; ++next) {
      if (table_[next].kind != PageKind::kUnreadable) continue;
      const auto again = ReadExactly(file_, next * meta_.page_size, meta_.page_size);
      if (again) continue;
      Problem(ProblemKind::kPage, page,
              fmt::format("overflow page {}: {}", next, again.error().message), place, bucket);
      return false;
    }
    return true;
  }

  Result<NodeSummary> TryLoad(std::uint64_t page) {
    ASSIGN_OR_RETURN(const LoadedPage loaded, LoadedPage::Load(file_, meta_, page));
    NodeSummary node;
    node.is_leaf = loaded.is_leaf();
    node.has_buckets = loaded.has_buckets();
    node.hides_elements = ImpliedCount(loaded.info(), loaded.held()) > loaded.count();
    node.count = loaded.count();
    node.overflow = loaded.info().overflow;
    if (node.count == 0) return node;
    Bytes scratch;
    ASSIGN_OR_RETURN(const ByteView first, loaded.Key(0, scratch));
    node.first_hash = HashKey(first);
    ASSIGN_OR_RETURN(const ByteView last, loaded.Key(node.count - 1, scratch));
    node.last = PackedKey(last);
    if (node.is_leaf) return node;
    node.loaded_children.reserve(node.count);
    for (std::uint32_t i = 0; i < node.count; ++i) {
      ASSIGN_OR_RETURN(const ByteView key, loaded.Key(i, scratch));
      node.loaded_children.emplace_back(loaded.At(i).child, PackedKey(key));
    }
    return node;
  }

  const BranchEntry& Child(const NodeSummary& node, std::uint32_t index) const {
    return node.loaded_children.empty() ? table_.child(node.children_start + index)
                                        : node.loaded_children[index];
  }

  void VerifyNode(std::uint64_t page, const NodeSummary& node, const Place& place,
                  BucketStatistics& bucket) {
    ++(node.is_leaf ? bucket.leaf_pages : bucket.branch_pages);
    bucket.overflow_pages += node.overflow;
    bucket.depth = std::max(bucket.depth, static_cast<std::uint64_t>(place.depth) + 1);
    if (node.hides_elements && IsLargeBucket(bucket.name))
      Flaw(page, "its header counts fewer elements than it holds");
    if (node.count == 0) {
      if (place.depth == 0) return;  // an empty bucket
      Problem(ProblemKind::kReference, page,
              fmt::format("the page is an empty leaf page under page {}", place.parent), place,
              bucket);
      return;
    }
    VerifyLimits(page, node, place, bucket);
    if (!node.is_leaf) {
      VerifyChildren(page, node, place, bucket);
      return;
    }
    bucket.keys += node.count;
    if (node.has_buckets) VerifyBucketsIn(page, place, bucket);
    if (options_.records != nullptr) VerifyRecordsOf(page, place, bucket);
  }

  bool IsLargeBucket(std::string_view path) const {
    return options_.records != nullptr && path == options_.records->large_bucket;
  }

  void Flaw(std::uint64_t page, std::string_view reason) {
    if (report_.flaws.size() < options_.max_problems) report_.flaws.emplace(page, reason);
  }

  // The survey has read those of the large bucket; there are few others.
  void VerifyRecordsOf(std::uint64_t page, const Place& place, const BucketStatistics& bucket) {
    const bool was_read = (table_[page].flags & PageSummary::kReadable) != 0;
    if (was_read && IsLargeBucket(bucket.name)) return;
    const auto loaded = LoadedPage::Load(file_, meta_, page);
    if (!loaded) return Problem(ProblemKind::kPage, page, loaded.error().message, place, bucket);
    if (const auto read = VerifyRecords(*loaded, bucket.name); !read) {
      Problem(ProblemKind::kPage, page, read.error().message, place, bucket);
    }
  }

  Status VerifyRecords(const LoadedPage& page, const std::string& bucket) {
    Bytes key_scratch;
    Bytes value_scratch;
    for (std::uint32_t i = 0; i < page.count(); ++i) {
      if (page.At(i).is_bucket) continue;
      ASSIGN_OR_RETURN(const ByteView key, page.Key(i, key_scratch));
      ASSIGN_OR_RETURN(const ByteView value, page.Value(i, value_scratch));
      std::string reason = options_.records->problem(bucket, key, value);
      const bool may_have_flaw = reason.empty() && page.info().id != 0 && IsLargeBucket(bucket);
      if (may_have_flaw && !options_.records->is_sound(key, value))
        Flaw(page.info().id, "one of its records contradicts itself");
      if (reason.empty() || ++report_.unreadable_count > options_.max_problems) continue;
      report_.unreadable.push_back({bucket, ToBytes(key), std::move(reason)});
    }
    return {};
  }

  // The first and the last key against what the pages above promise. Inside the page the order is
  // known to be right.
  void VerifyLimits(std::uint64_t page, const NodeSummary& node, const Place& place,
                    const BucketStatistics& bucket) {
    // bbolt keeps the branch's key equal to the first key, so the hashes decide almost always.
    if (place.lower.limits() && node.first_hash != place.lower.key.Hash()) {
      const auto first = ExactKey(page, 0);
      const auto limit = ExactKey(place.lower.page, place.lower.element);
      if (first && limit && KeyLess(*first, *limit)) {
        Problem(ProblemKind::kKeyOrder, page,
                fmt::format("its first key is below the range that branch page {} assigns to it",
                            place.lower.page),
                place, bucket);
      }
    }
    if (!place.upper.limits()) return;
    const KeyOrder order = PackedKey::Compare(node.last, place.upper.key);
    if (order == KeyOrder::kLess) return;
    const auto last = ExactKey(page, node.count - 1);
    const auto limit = ExactKey(place.upper.page, place.upper.element);
    if (last && limit && !KeyLess(*last, *limit)) {
      Problem(ProblemKind::kKeyOrder, page,
              fmt::format("its last key is above the range that branch page {} assigns to it",
                          place.upper.page),
              place, bucket);
    }
  }

  // Nothing when the page has become unreadable; that is a problem of its own only for the report
  // of the page itself.
  std::optional<Bytes> ExactKey(std::uint64_t page, std::uint32_t element) const {
    const auto loaded = LoadedPage::Load(file_, meta_, page);
    if (!loaded || element >= loaded->count()) return std::nullopt;
    Bytes scratch;
    const auto key = loaded->Key(element, scratch);
    if (!key) return std::nullopt;
    return ToBytes(*key);
  }

  void VerifyChildren(std::uint64_t page, const NodeSummary& node, const Place& place,
                      BucketStatistics& bucket) {
    for (std::uint32_t i = 0; i < node.count; ++i) {
      Place below;
      below.parent = page;
      below.depth = place.depth + 1;
      below.lower = {page, i, Child(node, i).key};
      below.upper = i + 1 < node.count ? Bound{page, i + 1, Child(node, i + 1).key} : place.upper;
      VerifyPage(Child(node, i).child(), below, bucket);
    }
  }

  void VerifyBucketsIn(std::uint64_t page, const Place& place, BucketStatistics& bucket) {
    const auto loaded = LoadedPage::Load(file_, meta_, page);
    if (!loaded) {
      Problem(ProblemKind::kPage, page, loaded.error().message, place, bucket);
      return;
    }
    for (std::uint32_t i = 0; i < loaded->count(); ++i) {
      if (!loaded->At(i).is_bucket) continue;
      --bucket.keys;
      Bytes key_scratch;
      Bytes value_scratch;
      const auto key = loaded->Key(i, key_scratch);
      const auto value = loaded->Value(i, value_scratch);
      if (!key || !value) {
        Problem(ProblemKind::kPage, page, (key ? value : key).error().message, place, bucket);
        continue;
      }
      VerifyBucketElement(page, *value, PathBelow(bucket.name, *key));
    }
  }

  // Paths come from the disk and are kept in the report, so their length has a limit.
  static std::string PathBelow(const std::string& path, ByteView name) {
    constexpr std::size_t kLongest = 400;
    std::string below = path.empty() ? Printable(name) : path + "/" + Printable(name);
    if (below.size() > kLongest) below = "..." + below.substr(below.size() - kLongest);
    return below;
  }

  void VerifyBucketElement(std::uint64_t page, ByteView value, std::string path) {
    const auto stored = DecodeBucket(value);
    if (!stored) return BucketProblem(page, std::move(path), stored.error().message);
    if (!stored->inline_page) return VerifyBucket(stored->root_page, page, std::move(path));
    const auto inline_page = LoadedPage::FromImage(stored->inline_page);
    if (!inline_page) return BucketProblem(page, std::move(path), inline_page.error().message);
    // Its image lies in memory, so reading does not fail.
    if (options_.records != nullptr) (void)VerifyRecords(*inline_page, path);
    if (report_.buckets.size() >= options_.max_buckets) return;
    report_.buckets.push_back(
        {.name = std::move(path), .is_inline = true, .keys = inline_page->count()});
  }

  void BucketProblem(std::uint64_t page, std::string path, std::string reason) {
    Problem(ProblemKind::kBucket, page, std::move(reason), Place{}, {.name = std::move(path)});
  }

  void Problem(ProblemKind kind, std::uint64_t page, std::string reason, const Place& place,
               const BucketStatistics& bucket) {
    ++report_.problem_count;
    if (report_.problems.size() >= options_.max_problems) return;
    PageProblem problem{page, bucket.name, std::move(reason), kind, {}, {}};
    const auto exact = [&](const Bound& bound) {
      return bound.limits() ? ExactKey(bound.page, bound.element).value_or(Bytes()) : Bytes();
    };
    problem.from = exact(place.lower);
    problem.until = exact(place.upper);
    if (kind == ProblemKind::kKeyOrder) Widen(problem);
    report_.problems.push_back(std::move(problem));
  }

  // Which of the two is wrong, the page or the key above it, cannot be known, so what the page
  // holds is affected, too.
  void Widen(PageProblem& problem) const {
    const auto loaded = LoadedPage::Load(file_, meta_, problem.page);
    if (!loaded || loaded->count() == 0) return;
    Bytes scratch;
    if (const auto first = loaded->Key(0, scratch); first && KeyLess(*first, problem.from)) {
      problem.from = ToBytes(*first);
    }
    const auto last = loaded->Key(loaded->count() - 1, scratch);
    if (!last || problem.until.empty() || KeyLess(*last, problem.until)) return;
    problem.until = ToBytes(*last);
    problem.until.push_back(std::byte{0});  // the next key that there can be
  }

  const ReadableFile& file_;
  const CheckOptions& options_;
  PageTable& table_;
  CheckReport& report_;
  const Meta& meta_;
  int level_ = 0;
};

}  // namespace

void VerifyTree(const ReadableFile& file, const CheckOptions& options, PageTable& table,
                CheckReport& report) {
  TreeVerifier(file, options, table, report).Run();
}

}  // namespace rescue::bolt
