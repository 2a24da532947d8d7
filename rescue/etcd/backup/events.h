// The events of a delta object, one by one, in the order in which etcd made them.
//
//     [{"etcdEvent":{"type":1,"kv":{...}},"time":"..."}, ...]SHA-256 of the list (32 bytes)
//
// etcd-backup-restore v0.44 writes them (pkg/snapshot/snapshotter/snapshotter.go,
// handleDeltaWatchEvents and TakeDeltaSnapshot; event = mvccpb.Event as Go's JSON). The list is
// parsed as it streams by: memory is bounded by the largest event, whatever the object's size.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/etcd/backup/store.h"
#include "rescue/etcd/backup/stored_object.h"

namespace rescue::backup {

// One change of one key: what a record of bucket "key" says (etcd/mvcc/key_record.h).
struct Event {
  bool tombstone = false;
  // The revision: `sub` counts the changes within one transaction from 0; the store does not say
  // it, but events come in that order.
  std::uint64_t main = 0;
  std::uint64_t sub = 0;
  std::string_view key;    // never empty
  std::string_view value;  // empty for a tombstone, as the three below are 0
  std::uint64_t create_revision = 0;
  std::uint64_t version = 0;
  std::uint64_t lease = 0;     // 0: none. The lease itself is not in a delta
  std::string_view time = {};  // when etcdbrctl saw it: "2026-11-21T09:08:00.108Z"

  bool operator==(const Event&) const = default;
};

// Larger values than any etcd accepts (its default is 1.5 MiB for a whole request).
inline constexpr std::uint64_t kMaxKeySize = std::uint64_t{4} << 20;     // bytes, decoded
inline constexpr std::uint64_t kMaxValueSize = std::uint64_t{32} << 20;  // bytes, decoded
// Plain size of a delta: etcdbrctl takes one when its events reach 100 MiB.
inline constexpr std::uint64_t kMaxDeltaSize = std::uint64_t{4} << 30;
// Changes in one transaction: a range that is deleted, or a lease that ends, may have many.
inline constexpr std::uint64_t kMaxTransaction = std::uint64_t{1} << 20;

// All events of a delta, in their order; each is good until `visit` returns. The digest is the last
// thing that is looked at, so what was visited counts only when this succeeds. `progress` is told
// how many stored bytes were read.
//
// Errors (kDataDamaged, with the object's name, the byte or the revision):
//   "delta-json"           not the JSON that etcdbrctl writes: syntax, types, unknown or repeated
//                          fields, base64, numbers that are negative, too large or no integers
//   "delta-truncated"      the list, or the digest after it, ends early
//   "delta-trailing-bytes" something follows the digest
//   "delta-hash-mismatch"  the SHA-256 after the list is another
//   "delta-event"          an event that etcd does not make: no key, a put whose create revision,
//                          version and revision do not fit, a deletion with a value
//   "delta-order"          revisions go back
//   "delta-hole"           a revision is missing between two events, or before the first
//   "delta-empty"          no events, although the name promises revisions
//   "delta-short"          it ends before the last revision of the name
//   "delta-beyond-name"    a revision after the last one of the name
//   "delta-duplicate-key"  a transaction changes a key twice
// (kRefused) "delta-too-large": a key, a value or a transaction beyond the limits above. And those
// of ByteSource and `visit`.
Status ForEachEvent(const FileView& files, const StoreObject& delta,
                    const std::function<Status(const Event&)>& visit,
                    const std::function<void(std::uint64_t)>& progress = {});

// The same of an open object. `name` is its own; one that lost it has 0 for both revisions, which
// promises nothing. `label` is how messages call it.
Status ForEachEvent(ByteSource& source, const ObjectName& name, const std::string& label,
                    const std::function<Status(const Event&)>& visit,
                    const std::function<void(std::uint64_t)>& progress = {});

}  // namespace rescue::backup
