// Gives a bbolt file a new set of buckets, whose trees may reuse leaf pages that the file already
// has. Unlike PlanCommit, this reads nothing of the current tree, so it works without one.
#pragma once

#include "rescue/common/edit/edit.h"
#include "rescue/etcd/bolt/node.h"

namespace rescue::bolt {

// Builds a tree from left to right.
class TreeBuilder {
 public:
  void AddLeafPage(std::uint64_t page, Bytes first_key);
  void AddRecord(Bytes key, Bytes value);
  // No call may follow.
  std::unique_ptr<Tree> Finish();

 private:
  std::vector<bolt::Item> leaves_;
};

std::unique_ptr<Tree> TreeOf(const std::map<std::string, Bytes>& records);

// `newest` is the newest valid meta page. New pages go above its high water mark, so that no page
// with old content is overwritten. Both meta pages get the new root, because neither of the old
// trees is a state to return to. Error: "bolt-limit".
using BucketTrees = std::map<std::string, std::unique_ptr<Tree>>;
Result<edit::EditList> PlanNewRoot(const std::string& path, const Meta& newest,
                                   BucketTrees buckets);

}  // namespace rescue::bolt
