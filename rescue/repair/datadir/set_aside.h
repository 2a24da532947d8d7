// Copies of a member's data stored beside its member directory: moved there by hand, by `rejoin`,
// by a restore, or by a backup sidecar. The inventory finds them; this file opens them and puts them back.
#pragma once

#include "rescue/advice/node/inventory.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::datadir {

struct SetAside {
  enum class Origin {
    kByHand,          // member.bak, or DATA.old/member
    kRejoin,          // before-rejoin-N
    kRestore,         // member.before-restore
    kPutBack,         // member.replaced, which gave way to a copy that was put back
    kPartialRestore,  // DATA.part, which etcd-backup-restore had not finished
  };
  Origin origin = Origin::kByHand;
  // The directory that holds snap/. It is absolute, or for a disk a path in its volume.
  std::string path;
  std::string wal_path = {};                          // set if the WAL is not below `path`
  node::Evidence evidence = node::Evidence::kInside;  // that it came from the data directory
};

// Returns the data inside and beside the data directory that no known etcd uses, the most closely
// related first. The data directory itself may be missing.
std::vector<SetAside> ListCopies(const Target& target);

// Returns a view in which the copy is member/, as in a data directory.
Result<std::unique_ptr<FileView>> OpenSetAside(const Target& target, const SetAside& copy);

// Returns the commands that make the copy this member's data again. They only rename, and keep the
// current files. etcd must be stopped before them.
Steps PutBackSteps(const Target& target, const SetAside& copy);

// For a target that no known etcd reads, while this node's etcd would serve `member` from another
// directory: returns the command that plans its restore there. Otherwise it is empty.
Steps UseOnThisNodeStep(const Target& target, const raftlog::Member& member);

}  // namespace rescue::datadir
