// A folder with backups, as etcd-backup-restore leaves them: which objects are there. Which of them
// lead to which revision is in chain.h. Only names and sizes are looked at.
//
//     <prefix>/v2/Full-...  Incr-...                       layout v2
//     <prefix>/v1/Backup-<unix time of the full>/Full-...   layout v1
//
// Where there is none of these, snapshots with any name count, each a full for itself: the folders
// of k3s and RKE2, OpenShift, kOps and others. Their time is the one in their path, or the file's;
// what they hold is told by their first bytes. A delta that lost its name is known by its events.
// A copied data directory joins the snapshots, wherever it is.
//
// Both may stand side by side after an upgrade, and a folder with objects may stand alone
// (pkg/snapstore/local_snapstore.go, List; pkg/miscellaneous,
// GetLatestFullSnapshotAndDeltaSnapList).
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"
#include "rescue/etcd/backup/moment.h"
#include "rescue/etcd/backup/stored_object.h"

namespace rescue::backup {

struct StoreObject {
  std::string path;  // below the view's root
  ObjectName name;
  std::uint64_t size = 0;  // bytes as stored
  int layout = 0;          // 1 or 2; 0: in neither kind of folder
  bool is_loose = false;   // a snapshot with another name, as clusters and people make them
  bool by_file = false;    // its time is only the file's
  bool is_copy = false;    // a member directory, which counts as a loose full
  bool is_archive = false;

  // Only reading all of it shows its revision.
  bool is_slow_to_open() const {
    return is_copy || is_archive || name.compression != Compression::kNone;
  }
  bool operator==(const StoreObject&) const = default;
};

// Whether it was made earlier; of the same second a full comes before its deltas.
bool MadeBefore(const StoreObject& one, const StoreObject& other);

// An object that would have been looked at or used, but for this.
struct PassedOver {
  StoreObject object;
  Error reason;

  bool operator==(const PassedOver&) const = default;
};

// Something that is no object: left alone.
struct ForeignFile {
  std::string path;
  std::string reason;  // one line
};

// The backups of one etcd.
struct Store {
  std::string prefix;  // the folder that holds v1/ and v2/, or the objects; "" for the view's root
  std::vector<StoreObject> objects;  // in the order in which they were made
};

struct Catalogue {
  std::vector<CommandOption> choices;  // --from for each store
  std::vector<Store> stores;           // by prefix
  std::vector<ForeignFile> foreign;
  std::uint64_t foreign_count = 0;  // all of them; only the first 1000 are described
  // Foreign files that are named like snapshots and are none: empty, packed, not readable.
  std::vector<PassedOver> passed_over;

  bool has_one_backup() const {
    return stores.size() == 1 && stores[0].objects.size() == 1 && stores[0].objects[0].is_loose &&
           passed_over.empty();
  }
};

// The newest snapshot may have been made from data that was already corrupt. Returns up to two
// others: the one before it, which has most records, and the oldest, which is the most likely to
// predate the damage.
std::vector<StoreObject> ChooseOlderSnapshots(const Store& store, std::string_view newest);

// An object as the operator would name it, who named the folder `root` so.
std::string NameBelow(std::string_view named, std::string_view root, std::string_view path);

// Everything below `root`, which may be an archive (backup_files.h), and which the operator has named so; links are not followed, hidden folders
// and what lies more than 16 folders down are left alone. Errors: "not-found" (kUsage);
// "store-too-large" (kRefused): more than a million entries.
Result<Catalogue> ListStore(const FileView& view, std::string_view root,
                            std::string_view named = {});

// The only store; errors (kUsage): "no-backup" none, "several-stores" with their prefixes; what is
// wrong with the newest of those that were passed over, when there is nothing else.
Result<Store> OnlyStore(Catalogue catalogue);

}  // namespace rescue::backup
