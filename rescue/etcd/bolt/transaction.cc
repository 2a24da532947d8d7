#include "rescue/etcd/bolt/transaction.h"

#include "rescue/etcd/bolt/format.h"
#include "rescue/etcd/bolt/meta.h"
#include "rescue/etcd/bolt/node.h"
#include "rescue/etcd/bolt/page.h"

namespace rescue::bolt {
namespace {

struct BucketEdit;

// One key to set or delete; in the root, one bucket to change.
struct KeyEdit {
  ByteView key;
  std::optional<ByteView> value;       // nothing: delete
  const BucketEdit* bucket = nullptr;  // when set, `value` does not count
};

// What happens to one bucket: keys ascend strictly.
struct BucketEdit {
  bool clear = false;
  std::optional<std::uint64_t> root_page;  // another tree; the rest does not count then
  std::vector<KeyEdit> keys;
};

// A branch drops a child that has lost all its items.
bool IsGoneChild(const Item& item) { return item.child && item.child->items.empty(); }

std::unique_ptr<Tree> EmptyTree(std::uint64_t sequence) {
  auto tree = std::make_unique<Tree>();
  tree->sequence = sequence;
  tree->root = std::make_unique<Node>();
  return tree;
}

std::uint64_t SequenceOf(const Item& item) {
  const auto header = ByteReader(item.value).Read<BucketHeader>();
  return header ? header->sequence.Get() : 0;
}

// First half of a transaction: loads the pages on the affected paths, and changes them in memory.
class TreeChanger {
 public:
  TreeChanger(const ReadableFile& file, const Meta& meta) : file_(file), meta_(meta) {}

  // Gives whether anything is different afterwards.
  Result<bool> Change(Tree& tree, std::span<const KeyEdit> edits) {
    if (edits.empty()) return false;
    const bool was_changed = tree.root != nullptr;
    RETURN_IF_ERROR(LoadRoot(tree));
    ASSIGN_OR_RETURN(const bool changed, ChangeNode(*tree.root, edits, {}, 0));
    // A bucket that lost everything is an empty leaf.
    if (tree.root->items.empty()) tree.root->is_leaf = true;
    if (!changed && !was_changed) tree.root.reset();
    return changed;
  }

  // The pages that were looked at, in the order of looking.
  const std::vector<PageRun>& pages_read() const { return pages_read_; }

 private:
  // Keys of a page are not below `lower` and below `until`; nothing: no limit.
  struct Limits {
    std::optional<ByteView> lower;
    std::optional<ByteView> until;
  };

  Result<Node> Load(std::uint64_t page, const Limits& limits, int depth) {
    if (depth >= kMaxTreeDepth) return TooDeep(page);
    const auto within = [&](Error error) {
      return Fail(std::move(error.Within(fmt::format("page {}", page))));
    };
    const auto loaded = LoadedPage::Load(file_, meta_, page);
    if (!loaded) return within(loaded.error());
    pages_read_.push_back({page, std::uint64_t{loaded->info().overflow} + 1});
    auto node = CopyOf(*loaded);
    if (!node) return within(std::move(node).error());
    if (node->items.empty()) {
      if (depth > 0)
        return DamagedPage(fmt::format("page {}: empty leaf page under a branch page", page));
      return node;
    }
    // The new parent will start with these keys, so they must be in their place.
    if ((limits.lower && KeyLess(node->items.front().key, *limits.lower)) ||
        (limits.until && !KeyLess(node->items.back().key, *limits.until))) {
      return DamagedPage(fmt::format(
          "page {}: the page contains keys outside the range of its parent page", page));
    }
    return node;
  }

  static Result<Tree> OpenBucket(const Item& item) {
    ASSIGN_OR_RETURN(const StoredBucket bucket, DecodeBucket(item.value));
    Tree tree{bucket.sequence, bucket.root_page, nullptr};
    if (!bucket.inline_page) return tree;
    ASSIGN_OR_RETURN(const LoadedPage page, LoadedPage::FromImage(bucket.inline_page));
    ASSIGN_OR_RETURN(Node node, CopyOf(page));
    tree.root = std::make_unique<Node>(std::move(node));
    return tree;
  }

  // Loads the root of a tree that has only a page number.
  Status LoadRoot(Tree& tree) {
    if (tree.root) return {};
    ASSIGN_OR_RETURN(Node node, Load(tree.root_page, {}, 0));
    tree.root = std::make_unique<Node>(std::move(node));
    return {};
  }

  Result<bool> ChangeNode(Node& node, std::span<const KeyEdit> edits, const Limits& limits,
                          int depth) {
    return node.is_leaf ? ChangeLeaf(node, edits) : ChangeBranch(node, edits, limits, depth);
  }

  // Each edit goes to the last child that does not start above it; what is below the first child
  // goes to the first.
  Result<bool> ChangeBranch(Node& node, std::span<const KeyEdit> edits, const Limits& limits,
                            int depth) {
    bool changed = false;
    for (std::size_t i = 0; i < node.items.size() && !edits.empty(); ++i) {
      Item& item = node.items[i];
      Limits below{ByteView(item.key), limits.until};
      auto end = edits.end();
      if (i + 1 < node.items.size()) {
        below.until = ByteView(node.items[i + 1].key);
        const auto is_below = [&](const KeyEdit& edit) { return KeyLess(edit.key, *below.until); };
        end = std::partition_point(edits.begin(), edits.end(), is_below);
      }
      const std::span<const KeyEdit> here(edits.begin(), end);
      edits = edits.subspan(here.size());
      if (here.empty()) continue;
      ASSIGN_OR_RETURN(Node child, Load(item.page, below, depth + 1));
      ASSIGN_OR_RETURN(const bool differs, ChangeNode(child, here, below, depth + 1));
      if (!differs) continue;
      item.child = std::make_unique<Node>(std::move(child));
      changed = true;
    }
    std::erase_if(node.items, IsGoneChild);
    return changed;
  }

  // Merges two ascending lists.
  Result<bool> ChangeLeaf(Node& node, std::span<const KeyEdit> edits) {
    std::vector<Item> merged;
    merged.reserve(node.items.size() + edits.size());
    bool changed = false;
    auto item = node.items.begin();
    for (const KeyEdit& edit : edits) {
      while (item != node.items.end() && KeyLess(item->key, edit.key)) {
        merged.push_back(std::move(*item++));
      }
      const bool found = item != node.items.end() && Equal(item->key, edit.key);
      if (!found && !edit.value && edit.bucket == nullptr) continue;
      if (found && !edit.value && edit.bucket == nullptr && !item->is_bucket) {
        ++item;
        changed = true;
        continue;
      }
      if (found) {
        merged.push_back(std::move(*item++));
      } else {
        Item made;
        made.key = ToBytes(edit.key);
        made.is_bucket = edit.bucket != nullptr;
        if (made.is_bucket) made.tree = EmptyTree(0);
        merged.push_back(std::move(made));
        changed = true;
      }
      ASSIGN_OR_RETURN(const bool differs, ChangeItem(merged.back(), edit));
      changed = changed || differs;
    }
    std::move(item, node.items.end(), std::back_inserter(merged));
    node.items = std::move(merged);
    return changed;
  }

  Result<bool> ChangeItem(Item& item, const KeyEdit& edit) {
    if (item.is_bucket != (edit.bucket != nullptr)) {
      return Fail(ErrorKind::kRefused, "bolt-not-a-key",
                  fmt::format("key {} is a {}", Printable(item.key),
                              item.is_bucket ? "bucket" : "plain key, but a bucket was expected"),
                  "this file was not written by etcd; check it with the status command");
    }
    if (edit.bucket != nullptr) {
      auto changed = ChangeBucket(item, *edit.bucket);
      if (changed) return changed;
      return Fail(std::move(
          changed.error().Within(fmt::format("change bbolt bucket {}", Printable(item.key)))));
    }
    if (Equal(item.value, *edit.value)) return false;
    item.value = ToBytes(*edit.value);
    return true;
  }

  Result<bool> ChangeBucket(Item& item, const BucketEdit& edit) {
    const bool was_changed = item.tree != nullptr;
    if (edit.root_page) {
      const std::uint64_t sequence = SequenceOf(item);
      item.tree = std::make_unique<Tree>();
      item.tree->sequence = sequence;
      item.tree->root_page = *edit.root_page;
      return true;
    }
    if (edit.clear) {
      item.tree = EmptyTree(SequenceOf(item));
    } else if (!was_changed) {
      ASSIGN_OR_RETURN(Tree tree, OpenBucket(item));
      item.tree = std::make_unique<Tree>(std::move(tree));
    }
    ASSIGN_OR_RETURN(const bool differs, Change(*item.tree, edit.keys));
    if (was_changed) return differs || edit.clear;
    // A bucket that is emptied and filled again with the same is no change, if it lies inline.
    const Tree& tree = *item.tree;
    const bool same = edit.clear
                          ? FitsInline(*tree.root, meta_.page_size) &&
                                Equal(EncodeInlineBucket(*tree.root, tree.sequence), item.value)
                          : !differs;
    if (same) item.tree.reset();
    return !same;
  }

  const ReadableFile& file_;
  const Meta& meta_;
  std::vector<PageRun> pages_read_;
};

std::unexpected<Error> BeyondLimit(std::string reason) {
  return Fail(ErrorKind::kRefused, "bolt-limit", std::move(reason),
              fmt::format("bbolt supports keys of 1 to {} bytes and values of up to {} bytes",
                          kMaxKeySize, kMaxValueSize));
}

Status CheckLimits(ByteView key, std::uint64_t value_size) {
  if (key.empty() || key.size() > kMaxKeySize) {
    return BeyondLimit(
        fmt::format("unsupported key size of {} bytes: {}", key.size(), Printable(key, 40)));
  }
  if (value_size > kMaxValueSize) {
    return BeyondLimit(fmt::format("unsupported value size of {} bytes for key {}", value_size,
                                   Printable(key, 40)));
  }
  return {};
}

struct ViewLess {
  bool operator()(ByteView a, ByteView b) const { return AsText(a) < AsText(b); }
};

// The request in order, each bucket and each key once. Holds views of the request.
class SortedRequest {
 public:
  static Result<SortedRequest> Make(const TransactionRequest& request) {
    std::map<ByteView, std::map<ByteView, KeyEdit, ViewLess>, ViewLess> keys;
    SortedRequest sorted;
    for (const BucketChanges& bucket : request.buckets) {
      const ByteView name = AsBytes(bucket.bucket);
      RETURN_IF_ERROR(CheckLimits(name, 0));
      auto& here = keys[name];
      if (bucket.clear) {
        here.clear();
        sorted.edits_[name].clear = true;
      }
      for (const KeyChange& change : bucket.keys) {
        RETURN_IF_ERROR(CheckLimits(change.key, change.value ? change.value->size() : 0));
        KeyEdit edit{change.key, std::nullopt, nullptr};
        if (change.value) edit.value = ByteView(*change.value);
        here.insert_or_assign(change.key, edit);
      }
    }
    for (const BucketRoot& root : request.roots) {
      const ByteView name = AsBytes(root.bucket);
      RETURN_IF_ERROR(CheckLimits(name, 0));
      keys[name];
      sorted.edits_[name].root_page = root.root_page;
    }
    for (const auto& [name, here] : keys) {
      BucketEdit& edit = sorted.edits_[name];
      for (const auto& [key, key_edit] : here) edit.keys.push_back(key_edit);
      sorted.buckets_.push_back({name, std::nullopt, &edit});
    }
    return sorted;
  }

  std::span<const KeyEdit> buckets() const { return buckets_; }

 private:
  std::map<ByteView, BucketEdit, ViewLess> edits_;  // its nodes stay where they are
  std::vector<KeyEdit> buckets_;
};

std::uint64_t EndOf(const PageRun& run) { return run.first + run.count; }

std::unexpected<Error> BadRun(const PageRun& run, std::string_view reason) {
  return Fail(ErrorKind::kRefused, "bolt-free-run",
              fmt::format("{} starting at page {} cannot be reused as free space: {}",
                          Plural(run.count, "# page", "# pages"), run.first, reason),
              "run the command again to recheck which pages are free");
}

// In ascending order, joined where they touch.
Result<std::vector<PageRun>> SortRuns(std::vector<PageRun> runs, const Meta& meta) {
  std::erase_if(runs, [](const PageRun& run) { return run.count == 0; });
  std::ranges::sort(runs, {}, &PageRun::first);
  std::vector<PageRun> joined;
  for (const PageRun& run : runs) {
    if (run.first < 2 || run.first >= meta.high_water_mark ||
        run.count > meta.high_water_mark - run.first) {
      return BadRun(run, fmt::format("valid pages are 2 to {}", meta.high_water_mark - 1));
    }
    if (!joined.empty() && run.first <= EndOf(joined.back())) {
      joined.back().count = std::max(EndOf(joined.back()), EndOf(run)) - joined.back().first;
    } else {
      joined.push_back(run);
    }
  }
  return joined;
}

// The runs are sorted.
Status RefuseOverlap(const std::vector<PageRun>& runs, const std::vector<PageRun>& used) {
  for (const PageRun& page : used) {
    const auto starts_above = [&](const PageRun& run) { return run.first < EndOf(page); };
    const auto after = std::partition_point(runs.begin(), runs.end(), starts_above);
    if (after == runs.begin()) continue;
    const PageRun& before = *std::prev(after);
    if (EndOf(before) > page.first) {
      return BadRun(before, fmt::format("page {} is in use", page.first));
    }
  }
  return {};
}

// Where a stored freelist lies, sound or not: at least its first page.
PageRun FreelistPages(const ReadableFile& file, const Meta& meta) {
  const std::uint64_t page = meta.freelist_page;
  if (page < 2 || page >= meta.high_water_mark) return {};
  PageRun pages{page, 1};
  const auto bytes = ReadExactly(file, page * meta.page_size, sizeof(PageHeader));
  if (!bytes) return pages;
  const auto header = *ByteReader(*bytes).Read<PageHeader>();
  if (header.id == page && header.flags == kFreelistPage) {
    pages.count += std::min<std::uint64_t>(header.overflow, meta.high_water_mark - page - 1);
  }
  return pages;
}

// A stored freelist stays readable until the new meta page counts.
std::vector<PageRun> Without(const std::vector<PageRun>& runs, const PageRun& kept) {
  std::vector<PageRun> rest;
  const auto add = [&](std::uint64_t first, std::uint64_t end) {
    if (first < end) rest.push_back({first, end - first});
  };
  for (const PageRun& run : runs) {
    add(run.first, std::min(EndOf(run), std::max(run.first, kept.first)));
    add(std::max(run.first, std::min(EndOf(run), EndOf(kept))), EndOf(run));
  }
  return rest;
}

// Transaction N lies in slot N % 2, and the new one must not lie over the one that counts: one
// further, in every file that bbolt wrote.
Result<Meta> NextMeta(const Meta& meta) {
  Meta next = meta;
  next.slot = 1 - meta.slot;
  next.freelist_page = kNoFreelist;
  next.transaction_id += 1;
  if (next.transaction_id % 2 != static_cast<std::uint64_t>(next.slot)) next.transaction_id += 1;
  if (next.transaction_id > meta.transaction_id) return next;
  return Fail(ErrorKind::kDataDamaged, "bolt-meta-bounds",
              fmt::format("transaction ID {} is too large to be incremented", meta.transaction_id),
              "restore from a backup");
}

// 1. The new pages, in ascending order: nothing that the current meta page shows.
// 2. When they are durable, the meta page over the one that does not count.
CommitPlan MakePlan(const std::string& path, const Meta& meta,
                    std::map<std::uint64_t, Bytes>& pages) {
  CommitPlan plan{{}, meta};
  for (auto& [page, bytes] : pages) {
    plan.edits.emplace_back(edit::WriteRange{path, page * meta.page_size, std::move(bytes)});
  }
  const std::uint64_t offset = static_cast<std::uint64_t>(meta.slot) * meta.page_size;
  plan.edits.emplace_back(edit::WriteRange{path, offset, EncodeMeta(meta)});
  return plan;
}

Result<CommitPlan> Plan(const ReadableFile& file, const std::string& path, const Meta& meta,
                        const TransactionRequest& request) {
  ASSIGN_OR_RETURN(const SortedRequest sorted, SortedRequest::Make(request));
  ASSIGN_OR_RETURN(const std::vector<PageRun> free_runs, SortRuns(request.free_runs, meta));
  TreeChanger changer(file, meta);
  Tree root;
  root.root_page = meta.root_page;
  ASSIGN_OR_RETURN(const bool changed, changer.Change(root, sorted.buckets()));
  if (!changed && !request.drops_freelist) return CommitPlan{{}, meta};

  RETURN_IF_ERROR(RefuseOverlap(free_runs, changer.pages_read()));

  ASSIGN_OR_RETURN(Meta next, NextMeta(meta));
  const PageRun freelist = FreelistPages(file, meta);
  // After the pages that are there already.
  next.high_water_mark = std::max(meta.high_water_mark, request.high_water_mark);
  TreeWriter writer(next, freelist.count == 0 ? free_runs : Without(free_runs, freelist));
  ASSIGN_OR_RETURN(next.root_page, writer.Write(root));
  next.high_water_mark = writer.high_water_mark();
  return MakePlan(path, next, writer.pages());
}

}  // namespace

Result<CommitPlan> PlanCommit(const ReadableFile& file, const std::string& path,
                              const TransactionRequest& request) {
  ASSIGN_OR_RETURN(const ChosenMeta chosen, ChooseMeta(file, std::nullopt));
  auto plan = Plan(file, path, chosen.meta, request);
  if (plan) return plan;
  Error error = std::move(plan).error();
  return Fail(std::move(error.Within("plan a commit to " + Printable(path))));
}

}  // namespace rescue::bolt
