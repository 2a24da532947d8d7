// Which objects of a store lead to its newest state.
//
// Within one past, revisions decide and not times: a compaction job names its full after the moment
// when it is done, and deltas that were uploaded meanwhile have higher revisions and earlier times;
// copies have any time; and a member that was cut off saves an old state late. Only between pasts,
// as after a restore to an older state, the time does. Names say most of it; where they leave a
// question, the content decides. If it proves no lag and no fork, the operator is asked.
#pragma once

#include "rescue/etcd/backup/past.h"
#include "rescue/etcd/backup/store.h"

namespace rescue::backup {

// Revisions that no object has, although later ones exist.
struct Gap {
  std::uint64_t first = 0;
  std::uint64_t last = 0;
  std::string before;  // path of the object that follows

  bool operator==(const Gap&) const = default;
};

// One full and the deltas on top of it. By names; what the objects really hold is found out when
// they are read.
struct Chain {
  StoreObject full;
  // To be applied in this order, without a hole. Any one may repeat revisions that the full or
  // others before it hold.
  std::vector<StoreObject> deltas;
  std::vector<StoreObject> contained;   // nothing new in them: not needed
  std::optional<Gap> gap;               // the first one; `beyond` follows it
  std::vector<StoreObject> beyond;      // cannot be applied
  std::uint64_t reachable = 0;          // last revision without a hole
  std::uint64_t newest = 0;             // last revision that any object of this chain names
  std::uint64_t target = 0;             // the revision to end with: `reachable`, or the wanted one
  std::string damage;                   // as in DataCopy, if `full` is one
  std::vector<PassedOver> passed_over;  // fulls that are damaged or cannot be read
  std::vector<Prose> warnings;          // one line each
};

// What a restore of a chain goes back to when it ends with this revision.
Moment MomentOf(const Chain& chain, std::uint64_t revision);

// The fulls, newest first: by time, then by revision. A chain belongs to each.
std::vector<StoreObject> Fulls(const Store& store);

// What only reading tells. Each may be missing: then names and times decide.
struct Contents {
  // The last revision that a full holds.
  std::function<Result<std::uint64_t>(const StoreObject& full)> held = {};
  std::function<Result<etcd::KeyMatch>(const StoreObject& one, const StoreObject& other)> compare =
      {};
  // Why a copied data directory lacks older writes; empty if it does not.
  std::function<std::string(const StoreObject& full)> damage = {};
  // How --from names an object; by default its path.
  std::function<std::string(const StoreObject& object)> name = {};
};

// The same by reading as little as tells it. `root` is the folder with the backups, and `named` what
// the operator calls it; `files` must outlive this. An object that cannot be read, or is damaged, is
// an answer, too: it may not be needed.
Contents ReadContents(const FileView& files, std::string root, std::string named);

// The chain that leads furthest in the newest past, up to its first hole. Errors: kUsage
// "no-backup"; "several-clusters" with the newest snapshot of each; kDataDamaged "no-full" (deltas
// only). Of fulls that cannot be used the first one's error, when none is left; a read error of one
// that is newer than what could be read.
Result<Chain> NewestChain(const Store& store, const Contents& contents = {});

// Error "backup-gap" for a chain that ends at a hole.
Status RefuseGap(const Chain& chain);

// The chain to restore: NewestChain, or for a point in time that of the newest full that does not
// reach beyond it and whose deltas lead there; deltas that start after it are then left out. More
// errors: kUsage "revision-unreachable" (nothing reaches it; the newest reachable one is named);
// kDataDamaged "no-full" (no full is old enough), "backup-gap" (a hole before the wanted or newest
// revision; the hint names the last one before it); that of a damaged full without which the newest
// revision cannot be reached.
Result<Chain> ChooseChain(const Store& store, std::optional<std::uint64_t> to_revision,
                          const Contents& contents = {});

}  // namespace rescue::backup
