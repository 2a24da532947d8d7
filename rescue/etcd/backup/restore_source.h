// What a restore reads: one snapshot file, a copied data directory, or the full and the deltas of a
// backup store that lead to the wanted revision. What it holds is proven when it is read
// (Verify, or the restore itself).
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"
#include "rescue/common/base/watched_view.h"
#include "rescue/etcd/backup/chain.h"
#include "rescue/etcd/backup/follow.h"
#include "rescue/etcd/backup/full.h"
#include "rescue/etcd/backup/stored_object.h"
#include "rescue/etcd/inspect/findings.h"

namespace rescue::backup {

struct SourceOptions {
  std::optional<std::uint64_t> to_revision;  // point in time; nothing: as far as it reaches
  bool accept_hash_mismatch = false;
  std::string keys_read_first = {};  // as in PlanOptions; the caller knows the node

  bool operator==(const SourceOptions&) const = default;
};

// Corruption that a snapshot has copied from its member, and that its checksum cannot show.
struct SnapshotDamage {
  std::string evidence;             // empty if none was found
  bool is_fatal = false;            // The snapshot cannot be restored.
  std::set<std::string> keys = {};  // if only their values are corrupt
};

struct Source {
  // Whatever is made of the source counts only when all of it could be read.
  std::shared_ptr<const WatchedView> files;
  // The same for objects that may turn out not to be needed.
  const FileView* beside = nullptr;
  std::string label;  // as the operator named it
  std::string root;   // that, below `files`
  SourceOptions options;

  // A snapshot file, an archive, a copy of a backend or of a member, or the full of a store.
  std::string base_path;
  std::uint64_t base_size = 0;      // bytes as stored
  Full base;                        // what is in it
  std::uint64_t backend_bytes = 0;  // plain bytes of the pages in use
  bool in_store = false;
  std::vector<StoreObject> deltas;  // in the order in which they are applied
  // What may take the place of a damaged object: all others there. Null for a single file.
  std::shared_ptr<const Store> store;
  std::vector<std::string> avoided;  // damaged ones that were not needed, one line each
  SnapshotDamage damage;             // set by FindSoundSource
  // The revision to end with; 0 for a snapshot file, which says so only inside.
  std::uint64_t target = 0;
  // Of the base, where it can be looked at without reading it all (not compressed).
  std::optional<std::uint64_t> base_revision;
  Moment moment;                       // that the restore goes back to
  std::vector<Prose> notes;            // for people, one line each
  std::vector<Prose> skipped;          // the same, about other backups that may be better
  std::uint64_t stored_bytes() const;  // of all that has to be read
  // Bytes of storage that the restored backend takes at most.
  std::uint64_t restored_bytes() const;
  // The revision that a restore ends with; 0: not known before it is read.
  std::uint64_t reached() const { return target != 0 ? target : base_revision.value_or(0); }
};

// `path` is a file or a folder in `files`, which must unpack (backup_files.h), and must outlive the source. Errors: those of
// ListStore, OnlyStore, ChooseChain and Accept; kUsage "revision-in-snapshot" for --to-revision
// with a snapshot file that holds another one.
Result<Source> OpenSource(const FileView& files, const std::string& path, std::string label,
                          const SourceOptions& options);

// Whether the error is about what is in an object, and not about reading or writing.
bool SpeaksOfBackup(const Error& error);

// Another way to the same revision, without an object that turned out to be damaged. Fails with
// `reason`, and what can be reached in its hint, when there is none.
Result<Source> Avoid(const Source& source, const StoreObject& damaged, const Error& reason);

// Another full snapshot of the store, with the deltas that continue it without a gap.
Result<Source> StartingFrom(Source source, const StoreObject& full);

// What `work` makes of the source, or of Avoid's when an object of it is damaged. `work` is told
// which object counts as the one that it reads, and sets it when it goes on to the next.
template <typename Work>
auto ReadSound(const Source& source, Work work)
    -> decltype(work(source, std::declval<StoreObject&>())) {
  Source sound = source;
  while (true) {
    StoreObject reading;
    reading.path = sound.base_path;
    auto result = work(sound, reading);
    RETURN_IF_ERROR(sound.files->WasRead());
    if (result || !sound.store || !SpeaksOfBackup(result.error())) return result;
    ASSIGN_OR_RETURN(sound, Avoid(sound, reading, result.error()));
  }
}

// Whether the base may be restored, as the options have it. Errors: those of Accept.
Status AcceptBase(const Source& source, const SnapshotFile& judged);
// The error for deltas that end before the promised revision.
std::unexpected<Error> Unreached(const Source& source, std::uint64_t revision);

// The base's plain bytes at any place.
Result<std::unique_ptr<ReadableFile>> OpenPlainBase(const Source& source);

// Returns the revision that a restore ends with. A compressed snapshot file has to be read for it.
Result<std::uint64_t> RevisionOf(const Source& source);

// Sorts backups by their times, and then moves the one to the front that NewestChain would choose if
// all were in one directory. Returns false if the operator has to choose.
bool PutLatestFirst(std::vector<Source>& backups);

// Which object is being read, how many of its stored bytes are done, and of how many.
using SourceProgress =
    std::function<void(std::string_view object, std::uint64_t done, std::uint64_t total)>;

// Reads all of `plain`, which is the base, and fails unless AcceptBase takes it.
Result<SnapshotFile> VerifyBase(const Source& source, const ReadableFile& plain,
                                const SourceProgress& progress = {});

// For the deltas of a source; both must outlive it.
std::function<void(const StoreObject&, std::uint64_t)> ProgressOf(const Source& source,
                                                                  const SourceProgress& progress);

struct Verified : Followed {
  std::shared_ptr<const Source> source;  // without the damaged objects that were avoided
  SnapshotFile base;
  std::vector<std::string> notes;  // for people, one line each
  etcd::Findings restored;         // what etcd will find: only the backend is there
  std::string node;                // SignsOfOrigin
};

// The newest object that Kubernetes has stored for one of its nodes; "" where none is among the last
// changes. Kubelet renews it every few minutes.
std::string NewestNode(const ReadableFile& backend);
// Returns NewestNode, and the keys of the ConfigMaps in kube-system among the oldest and the newest
// records, one in each line. An installer writes its own when it creates or upgrades the cluster.
std::string SignsOfOrigin(const ReadableFile& backend);

// Reads everything and proves it, without writing: digests, the base's tree where its digest does
// not decide, every event of every delta. Errors: those of Accept and FollowDeltas; kDataDamaged
// "revision-not-reached" when the deltas end before the promised revision.
Result<Verified> Verify(const Source& source, const SourceProgress& progress = {});

}  // namespace rescue::backup
