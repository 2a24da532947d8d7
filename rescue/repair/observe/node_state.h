// Observes the node around the data: etcd's configuration, and its access to the data directory.
#pragma once

#include "rescue/advice/causes/observations.h"
#include "rescue/advice/node/unit.h"
#include "rescue/repair/datadir/data_dir.h"
#include "rescue/repair/observe/live_source.h"

namespace rescue::observe {

// The files of the target's node, by their paths on that node.
class NodeView {
 public:
  explicit NodeView(const datadir::Target& target);

  // Null if the target is not known to be the etcd of a node whose root can be seen.
  const node::NodeFiles* files() const { return files_ ? &*files_ : nullptr; }
  // The view that the paths of node::Layout are in.
  const FileView& view() const { return *view_; }
  // The systemd unit that starts etcd, if there is one.
  const std::optional<node::Unit>& unit() const { return unit_; }

 private:
  std::unique_ptr<FileView> view_;
  std::optional<node::NodeFiles> files_;
  std::optional<node::Unit> unit_;
};

causes::Configuration ReadConfiguration(const datadir::Target& target, bool is_running);
// Adds the errors in etcd's files, and whether the member's address has changed, to
// Observations::configuration. The members must have been probed.
void CheckConfiguration(Observation& observation, const node::Resolver& resolve);

// Returns the directory above the data directory that keeps etcd's user from reaching or creating it.
causes::PathProblem FindClosedParent(const datadir::Target& target, const node::EtcdUser& user);

// Leaves Access::unreadable and Access::deleted_files to the caller.
causes::Access CheckAccess(const datadir::Target& target, const NodeView& node);

}  // namespace rescue::observe
