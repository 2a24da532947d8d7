// One write transaction on a bbolt file, planned as edits: copy-on-write, as bbolt itself commits.
//
// Nothing that the newest valid meta page shows is overwritten: changed pages get new places, and
// the last edit, one meta page, makes them count. Until then (and when that write is torn) the file
// shows what it showed before. A list of free pages is never stored, as etcd never does; bbolt
// finds the free pages by walking the tree when it opens the file.
//
// Sources: bbolt tx.go (Tx.Commit), node.go (split, spill), bucket.go (inlineable, spill).
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"
#include "rescue/common/edit/edit.h"
#include "rescue/etcd/bolt/database.h"

namespace rescue::bolt {

// A key that is set, or (without a value) deleted; deleting an absent key is no error.
struct KeyChange {
  Bytes key;
  std::optional<Bytes> value;
  bool operator==(const KeyChange&) const = default;
};

// Changes in one top-level bucket, which is made when it is absent. Only plain keys: changing a key
// that names a bucket fails.
struct BucketChanges {
  std::string bucket;
  bool clear = false;  // first forget every key that is there
  std::vector<KeyChange> keys;
  bool operator==(const BucketChanges&) const = default;
};

// A bucket that lies inside the root bucket gets another tree, which is in the file already.
struct BucketRoot {
  std::string bucket;
  std::uint64_t root_page = 0;
  bool operator==(const BucketRoot&) const = default;
};

struct TransactionRequest {
  std::vector<BucketChanges> buckets;
  // Not for a bucket that is among `buckets`, too. Whether the tree is sound is not looked at here.
  std::vector<BucketRoot> roots;
  // From here on pages may be taken; 0: from the file's own mark. Pages below it that are not part
  // of `roots` are lost until bbolt opens the file.
  std::uint64_t high_water_mark = 0;
  // Commit even if nothing changes, because every commit leaves the stored freelist out.
  bool drops_freelist = false;
  // Pages that the newest valid state does not use (CheckReport::free_runs): new pages are put
  // there first, so that a file system without a free block is no obstacle. What finds no room goes
  // to the high water mark, where the file may have to grow.
  std::vector<PageRun> free_runs;
};

struct CommitPlan {
  // In the order in which they must become durable. Each is a WriteRange of whole pages (the meta
  // page: its first 80 bytes).
  edit::EditList edits;
  // The new pages, by ascending offset; nothing shows them yet.
  std::span<const edit::Edit> pages() const {
    return std::span(edits).first(edits.empty() ? 0 : edits.size() - 1);
  }
  // The one that makes them valid; empty when nothing changes.
  std::span<const edit::Edit> meta_page() const { return std::span(edits).subspan(pages().size()); }
  Meta meta;  // that counts afterwards
};

// `path` is the file's name for the edits. A request that changes nothing gives no edits. The same
// file and request always give the same bytes. A later change of a key (or bucket) counts.
//
// Errors: those of Database::Open; "bolt-page" when a page that has to be rewritten is damaged;
// "bolt-not-a-key" (kRefused) for a key that names a bucket, or a bucket that names a key;
// "bolt-free-run" (kRefused) for a free run that holds pages in use; "bolt-limit" (kRefused) for a
// key or value beyond bbolt's limits.
Result<CommitPlan> PlanCommit(const ReadableFile& file, const std::string& path,
                              const TransactionRequest& request);

// Whether a file is as sound after a commit as it was before, without reading all of it again.
//
// Of a file whose state before the commit had no problem (check.h): every page that the commit has
// written is whole and in its place, and every other page hangs where it hung. `edits` are
// CommitPlan::edits, carried out, perhaps among edits of other files. Reads the pages that were
// written and those that they replace: a dozen of 1 GiB. Errors: "bolt-page" for what is wrong,
// those of reading.
Status CheckCommit(const ReadableFile& file, std::string_view path, const edit::EditList& edits);

}  // namespace rescue::bolt
