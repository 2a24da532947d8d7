// Finds the writes that this member has and the cluster lacks, by the content of all keys.
//
// Equal hashes at the revision of the local database settle the question for a large one. Otherwise
// the newest write of every local key is compared with the cluster's keys, and a write that differs
// is looked up in the cluster's history. Where that history has been compacted, a missing key may
// have been deleted since. That is only believed if most writes are identical, and none of the
// cluster's keys contradicts the local history. Of a corrupt database, only the values that the WAL
// confirms count as that history.
#pragma once

#include "rescue/live/rejoin/etcd_api.h"
#include "rescue/live/rejoin/local_history.h"

namespace rescue::rejoin {

struct LostWrites {
  std::uint64_t count = 0;        // of keys whose newest local write the cluster lacks
  std::vector<std::string> keys;  // the newest kMaxListedKeys of them
  // The cluster has compacted its history, so it may have had some of them and replaced them since.
  bool is_uncertain = false;

  // How far the comparison went.
  std::uint64_t compared = 0;  // keys; 0 too if equal hashes made that unnecessary
  std::uint64_t unproven = 0;  // of these, keys that are corrupt here, or probably deleted there
  std::string gap;             // why some local writes were not compared; may be empty
  bool gap_may_hide_loss = false;

  // Where the histories part, in local revisions. Each is 0 if nothing shows it.
  std::uint64_t shared_revision = 0;     // the cluster has had the writes up to this one
  std::uint64_t different_revision = 0;  // a later one, whose write it has never had

  bool any() const { return count > 0 || gap_may_hide_loss; }
  // Returns whether the local data is of no further use.
  bool cluster_has_everything() const { return count == 0 && unproven == 0 && gap.empty(); }
};

inline constexpr std::size_t kMaxListedKeys = 1000;

// The cluster's keys, as its leader has them.
struct ClusterKeys {
  std::uint64_t revision = 0;
  // Returns a key's state at a revision (0: now), or nullopt if that revision has been compacted.
  std::function<Result<std::optional<etcd::KeyState>>(std::string_view, std::uint64_t)> read;
  // Visits the current keys from the first argument up to the second, which is empty for no limit.
  std::function<Status(const std::string&, const std::string&, const KeyVisitor&)> for_each;
  std::function<Result<KeyHash>(std::uint64_t revision)> hash = {};
};

// `has_same_ids` (plan.h) proves nothing, but without it no doubt is decided in the cluster's
// favor. `without_database` is asked for other writes if the database cannot be read.
Result<LostWrites> FindLostWrites(
    const LocalHistory& local, const ClusterKeys& cluster, bool has_same_ids,
    const std::function<std::optional<LocalHistory>()>& without_database = {});

}  // namespace rescue::rejoin
