// A data directory that is open for work: on this machine, or inside the volume of a state disk.
#pragma once

#include "rescue/advice/node/facts.h"
#include "rescue/advice/node/layout.h"
#include "rescue/common/base/base.h"
#include "rescue/common/base/fact.h"
#include "rescue/common/base/linked_files.h"
#include "rescue/common/base/real_file_system.h"
#include "rescue/common/edit/executor.h"
#include "rescue/etcd/plan/plan.h"
#include "rescue/repair/datadir/cluster_access.h"

namespace rescue::datadir {

using node::NodeFacts;

// Where the journals of a data directory lie: a directory in a file system.
struct JournalPlace {
  std::unique_ptr<RealFileSystem> files;
  std::string directory;     // in `files`
  std::string display_path;  // as the operator knows it
};

// Where etcd's files lie: the log need not be in the data directory.
struct DataPlaces {
  const RealFileSystem* directory = nullptr;  // rooted at the data directory
  const RealFileSystem* log = nullptr;        // rooted at the log's directory; null: member/wal
  std::string log_path;  // as the operator knows it; empty: member/wal in the data directory
  node::Node host;       // how its etcd is stopped and started
};

// Keeps an etcd (and a second etcd-rescue) away from a data directory while it lives.
class DataLock {
 public:
  enum class Kind {
    kObserve,    // fails when etcd runs; takes nothing that needs a writable file system
    kExclusive,  // the locks that etcd itself takes
  };
  // etcd holds flock(2) on the backend and an open-file-description write lock on every log segment
  // it may still write (client/pkg/fileutil/lock_linux.go, bbolt's bolt_unix.go). Error: kRefused
  // "in-use".
  static Result<DataLock> Take(const DataPlaces& places, Kind kind);

  DataLock() = default;
  DataLock(DataLock&&) noexcept = default;
  DataLock& operator=(DataLock&& other) noexcept;
  ~DataLock() { Release(); }

 private:
  void Release() noexcept;

  std::vector<UniqueFd> held_;  // in the order in which they were taken
};

// Keeps other runs of this program out of the data directory, but not etcd. An exclusive DataLock
// includes this lock. Error: kRefused "in-use".
Result<UniqueFd> LockDirectory(const DataPlaces& places);

// Whether an etcd, possibly in another container, has its lock on this database. `database` is a
// path in the data directory. No if there is no such file.
Fact IsLocked(const DataPlaces& places, std::string_view database = etcd::kBackendPath);

// The lock by which an etcd that is started waits for this backend.
Result<UniqueFd> LockBackend(const RealFileSystem& files, std::string_view path, int operation,
                             const node::Node& host = {});

struct Target {
  std::string name;        // a path, or a disk's
  std::string attachment;  // of a disk, as disk::IdentifyAttachment returns it
  // Rooted at the data directory, with the log at member/wal wherever it lies.
  std::unique_ptr<FileSystem> data;
  DataPlaces places;  // what stands behind `data`
  JournalPlace journal;
  const RealFileSystem* volume = nullptr;  // of a state disk: all of it
  std::optional<NodeFacts> node;           // absent for a data directory of no known node
  // For a command on the same data: the data directory quoted for a shell, or the arguments that name
  // the disk; and --wal-dir and --journal, if they were given.
  std::string argument = "...";
  std::vector<CommandOption> options;
  // Other data directories beside this one, each of an etcd of its own.
  std::vector<std::string> other_directories;
  ClusterAccess access;

  // Whether the data is on another node's disk, as far as that can be seen.
  bool is_copy() const { return volume != nullptr || (node && node->layout.is_mounted); }
  node::Supervision supervision() const {
    return node::SupervisionOf(*places.host.kind, node ? &node->layout : nullptr);
  }
  // Returns the view that the paths of node::Layout are in.
  std::unique_ptr<FileView> OpenNodeFiles() const {
    return volume != nullptr ? VolumeFiles(*volume) : MachineFiles();
  }
  // What its etcd is started with; null when that is not known.
  const node::Manifest* manifest() const {
    return node && node->layout.etcd ? &*node->layout.etcd : nullptr;
  }
};

// `data_directory` and `journal_directory` are paths on this machine; an empty journal directory
// means beside the data directory: "<data directory>.etcd-rescue". `log_directory` is etcd's
// --wal-dir, a path on this machine; when it is empty, the log is where the node's own files say,
// or at member/wal, where a link is followed as far as the file system of the data directory
// reaches. Errors: kUsage "not-found"; kRefused "link-leaves-volume", "link-unsupported" (member or
// member/snap is a link), "log-overlaps" (the log is among other files of etcd), "inside-member"
// (the journal would be). `running` are the machine's etcd processes; live::OpenDirectory finds them.
Result<Target> OpenDirectory(const std::string& data_directory,
                             const std::string& journal_directory, const std::string& log_directory,
                             std::span<const node::Running> running);

// Finds the node layout in an open volume; `volume_path` is where it is mounted. `data_directory`
// is a path in the volume; when it is empty, it is in one of the usual places. An empty journal
// directory means beside the data directory on the volume itself, or inside it when the volume is
// the data directory. `log_directory` is a path in the volume; when it is empty, the log is where
// the manifest's --wal-dir says, or at member/wal, where a link is followed as on the node, so far
// as the volume reaches. Errors besides: those of OpenDirectory; kRefused "log-not-on-volume" (the
// manifest names another place). `beside` is what another disk says of this etcd, where the volume
// itself does not say how it is started. With `may_be_emptied`, a data directory without member/ is
// opened too.
Result<Target> OpenVolumeData(const RealFileSystem& volume, const std::string& volume_path,
                              const std::string& data_directory,
                              const std::string& journal_directory,
                              const std::string& log_directory = {},
                              const std::optional<node::Layout>& beside = {},
                              bool may_be_emptied = false);

// Creates the data directory of a volume if it was deleted together with its member/. Returns its
// path, or "" if nothing was created. `data_directory` is as for OpenVolumeData.
Result<std::string> CreateDeletedDirectory(RealFileSystem& volume,
                                           const std::string& data_directory);

// etcd is a pod whose manifest lies where kubelet looks: it starts it, again and again.
bool StartsPod(const Target& target);

// Error kRefused "other-directory" when the node's etcd uses another data directory than this one,
// and "managed-etcd" when something there rescues it by itself; both unless they were accepted by
// name.
Status RefuseUnused(const Target& target, const etcd::PlanOptions& options);

// What a run reads or writes must not lie in what it replaces, whatever the path says: error
// kRefused "inside-member" when a path leads into the member or its log.
Status RefuseInside(const DataPlaces& places, const RealFileSystem& files, std::string_view path,
                    std::string_view shown);

// A file that has other names would change under these, too, a backup made with `cp -l` for
// instance: error kRefused "linked" when the edits write into one.
Status RefuseLinked(const Target& target, const edit::EditList& edits);

// Error kUnfinishedJournal "unfinished-journal" when an interrupted apply was left behind, also
// when its journal is not where this target has it.
// With `finish`, one that lacks only names is no error but a plan.
Status RefuseUnfinished(const Target& target, std::optional<etcd::Plan>* finish = nullptr);

}  // namespace rescue::datadir
