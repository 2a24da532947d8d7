// The inventory of etcd's data directories on a machine or a disk. Each entry has a role and the
// evidence for it. Every command that is not given a directory chooses from the inventory.
#pragma once

#include "rescue/advice/node/data_scan.h"
#include "rescue/advice/node/layout.h"

namespace rescue::node {

enum class Role {
  kInUse,         // it has data, and something starts etcd on it
  kAwaited,       // it has no data, and etcd will read it at its next start
  kNotMounted,    // etcd's data belongs here, but its storage cannot be seen
  kSetAside,      // it has data that etcd no longer uses
  kOtherCluster,  // only code that has read the data can assign this role
  kUnknown,       // it has data, and nothing shows whose
  kVacant,        // it has no data, and nothing shows that etcd will read it
};

// The first five are sorted from the most to the least certain.
enum class Evidence {
  kProcess,          // a process runs on it, or has locked it
  kConfiguration,    // a manifest, unit or container definition names it
  kUsualPlace,       // it is the default for this kind of node
  kPod,              // it is on the volume of a pod that runs etcd
  kStateDirectory,   // it is in the state directory of a unit with a built-in etcd
  kOtherConfigured,  // it is the default, but etcd is configured to use another directory
  kInside,           // the data directory, as member.bak is
  kNamedAfter,       // the data directory beside it, as etcd.old is
  kCopyName,         // a word in its path marks a copy
  kNone,
};

struct DataDirectory {
  Role role = Role::kUnknown;
  Evidence evidence = Evidence::kNone;
  Layout layout = {};       // has only the path, unless the node's files describe the directory
  bool is_enabled = false;  // an enabled service or a pod starts etcd on it, although it is empty

  std::string path() const { return "/" + layout.data_directory; }
  // For a result of FindDataAround: its place shows that it came from that data directory.
  bool is_copy_of_own() const {
    return evidence == Evidence::kInside || evidence == Evidence::kNamedAfter;
  }
};

inline bool IsNamedInUse(const DataDirectory& entry) {
  return entry.role == Role::kInUse && entry.evidence == Evidence::kConfiguration;
}

inline bool IsDefaultInUse(const DataDirectory& entry) {
  return entry.role == Role::kInUse && entry.evidence == Evidence::kUsualPlace;
}

// The paths that its functions return are absolute.
struct Inventory {
  std::vector<DataDirectory> entries;  // one for each path
  // Set if the node's files name a directory whose data is not there.
  std::optional<Error> elsewhere;
  // An empty directory at the usual place for this kind of node, which nothing names.
  std::string usual_place;
  // Files that may name a directory which is missing from `entries`.
  std::vector<ConfigurationFault> faults;
  ScanResult scan;
  std::vector<EtcdPod> lost_pods;  // their etcd is not running, and their data was not found

  std::vector<std::string> in_use() const { return PathsWith(Role::kInUse); }
  std::vector<std::string> PathsWith(Role role) const;
  // Returns the first directory that is awaited, or null.
  const Layout* awaited() const;
  // Returns the directories that a command may work on if the operator names none. Data of an
  // unknown owner counts only if etcd is not expected to read another directory.
  std::vector<std::string> with_data() const;
  // Returns the directories with data that no etcd is known to use.
  std::vector<std::string> UnusedData() const;
  // Returns the directory that etcd reads on a machine without data, or an empty string.
  std::string MissingDirectory() const;
  // Returns every directory that deserves a diagnosis, with or without data.
  std::vector<std::string> All() const;
  // Returns why a data directory may be missing from the inventory, or an empty string if the
  // inventory is complete.
  std::string FindGap() const;
};

// What only a running machine shows.
struct LiveClues {
  std::span<const Running> running = {};
  // The directories that programs with a built-in etcd have locked.
  std::vector<std::string> locked = {};
  // Called if no directory is in use, if a pod's data is missing, or with `always_scans`. May be empty.
  std::function<ScanResult()> scan = {};
  bool always_scans = false;
};

// `root` is the machine's root, or shows it in /host, as a container does.
Inventory TakeInventory(const FileView& root, const LiveClues& clues = {});
// The same for a node's volume. It is scanned if no directory is in use, or with `always_scans`.
Inventory TakeVolumeInventory(const FileView& volume, bool always_scans = false);

// Returns the data inside and beside a data directory, which may be missing, with each role as seen
// from that directory. An entry may also be a renamed member/, which has snap/ at its top. Paths
// are those of the view.
std::vector<DataDirectory> FindDataAround(const FileView& view, const std::string& data_directory);

// For a directory without data that no etcd is known to read: returns the directory that the
// operator has most likely mistaken it for, or an empty string.
std::string FindMeantDirectory(const Inventory& inventory, const Layout& named);

}  // namespace rescue::node
