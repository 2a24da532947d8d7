#include "rescue/etcd/bolt/new_root.h"

#include "rescue/etcd/bolt/meta.h"

namespace rescue::bolt {

void TreeBuilder::AddLeafPage(std::uint64_t page, Bytes first_key) {
  Item& leaf = leaves_.emplace_back();
  leaf.key = std::move(first_key);
  leaf.page = page;
}

void TreeBuilder::AddRecord(Bytes key, Bytes value) {
  if (leaves_.empty() || !leaves_.back().child) {
    leaves_.emplace_back().child = std::make_unique<Node>();
  }
  Item& record = leaves_.back().child->items.emplace_back();
  record.key = std::move(key);
  record.value = std::move(value);
}

std::unique_ptr<Tree> TreeBuilder::Finish() {
  auto tree = std::make_unique<Tree>();
  tree->root = std::make_unique<Node>();
  tree->root->is_leaf = leaves_.empty();
  tree->root->items = std::move(leaves_);
  return tree;
}

std::unique_ptr<Tree> TreeOf(const std::map<std::string, Bytes>& records) {
  TreeBuilder tree;
  for (const auto& [key, value] : records) tree.AddRecord(ToBytes(AsBytes(key)), value);
  return tree.Finish();
}

Result<edit::EditList> PlanNewRoot(const std::string& path, const Meta& newest,
                                   BucketTrees buckets) {
  Tree root;
  root.root = std::make_unique<Node>();
  for (auto& [name, tree] : buckets) {
    Item& bucket = root.root->items.emplace_back();
    bucket.key = ToBytes(AsBytes(name));
    bucket.is_bucket = true;
    bucket.tree = std::move(tree);
  }
  Meta meta = newest;
  TreeWriter writer(meta, {});
  ASSIGN_OR_RETURN(meta.root_page, writer.Write(root));
  meta.high_water_mark = writer.high_water_mark();
  meta.freelist_page = kNoFreelist;

  // 1. The new pages, which are consecutive.
  edit::WriteRange pages{path, newest.high_water_mark * meta.page_size, {}};
  for (const auto& [page, bytes] : writer.pages()) Append(pages.bytes, bytes);
  edit::EditList edits;
  edits.emplace_back(std::move(pages));
  // 2. Both meta pages. Transaction N belongs in slot N % 2.
  for (int i = 0; i < 2; ++i) {
    meta.slot = static_cast<int>(++meta.transaction_id % 2);
    const std::uint64_t offset = static_cast<std::uint64_t>(meta.slot) * meta.page_size;
    edits.emplace_back(edit::WriteRange{path, offset, EncodeMeta(meta)});
  }
  return edits;
}

}  // namespace rescue::bolt
