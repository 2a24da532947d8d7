// For tests: changes a file so that its previous commit is no way back to the original content.
#pragma once

#include "rescue/etcd/bolt/meta.h"
#include "rescue/etcd/bolt/transaction.h"

namespace rescue::bolt::testing {

inline edit::EditList PlanCommitToBothMetas(const FileView& view, std::string_view path,
                                            const TransactionRequest& request) {
  CommitPlan commit = PlanCommit(*view.Open(path).value(), std::string(path), request).value();
  Meta meta = commit.meta;
  meta.slot = static_cast<int>(++meta.transaction_id % 2);
  const std::uint64_t offset = static_cast<std::uint64_t>(meta.slot) * meta.page_size;
  commit.edits.emplace_back(edit::WriteRange{std::string(path), offset, EncodeMeta(meta)});
  return commit.edits;
}

}  // namespace rescue::bolt::testing
