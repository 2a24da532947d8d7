// Which etcd a node has, and where its files lie: on an open volume, or on this machine.
//
// The node's own word goes before our guess: the etcd that runs, then the manifest, unit or
// configuration of that kind of node, then the usual places.
#pragma once

#include "rescue/advice/node/node.h"
#include "rescue/advice/node/node_files.h"
#include "rescue/advice/node/pods.h"
#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"

namespace rescue::node {

// The user that etcd runs as.
struct EtcdUser {
  std::string name;  // or the number
  std::uint32_t uid = 0;
  std::uint32_t gid = 0;

  bool operator==(const EtcdUser&) const = default;
};

// A file from which etcd takes its settings, but which cannot be read or parsed.
struct ConfigurationFault {
  std::string file;  // as the operator sees it
  int line = 0;      // 0 if unknown
  std::string reason;
  bool is_ignored = false;     // systemd skips the line, and starts etcd without it
  bool may_name_data = false;  // etcd may then use another directory

  bool operator==(const ConfigurationFault&) const = default;
};

// Paths are those of the view, without a slash in front; "" is its root in data_directory, and "is
// not there" in the others.
struct Layout {
  Node host;
  std::string data_directory;    // holds member/
  std::string manifest;          // what etcd is started with
  std::optional<Manifest> etcd;  // what that says
  // --wal-dir, on the node; "": the log is in the data directory. And in the view.
  std::string log_named;
  std::string log_directory;
  Variables tls;            // where the files of Manifest::tls are, by the same flags
  bool is_mounted = false;  // on another node's volume, which is mounted on this machine
  Supervision supervision;
  std::optional<EtcdUser> user;  // if its unit, its container or its volume shows one
  // The node's etcd uses this data directory, and not the one that was asked for.
  std::string instead;
  // A script starts etcd, so `data_directory` is only the default, and no process confirms it.
  bool is_guessed = false;
  std::string covered_by;                 // what the node mounts over it: "LABEL=etcd"
  std::string sqlite;                     // NodeKind::sqlite, where that is there; for people
  std::optional<EtcdPod> pod;             // whose volume has the data directory
  std::string without_etcd;               // why this node is not meant to run etcd; empty if it is
  std::vector<std::string> member_hosts;  // of other members, from NodeKind::members
  std::string log_file;                   // on the node, from LogSource::flag
  std::vector<std::string> others;        // further data directories, each of an etcd of its own
  // With one of these, `data_directory` is only the default, which etcd may never have used.
  std::vector<ConfigurationFault> faults;
  // One line each for the operator; first what every plan has to say: what could not be read, or not
  // as it stands there, and what would undo a rescue.
  std::vector<std::string> unread;
  std::vector<std::string> warnings;

  bool operator==(const Layout&) const = default;
};

// Where the operator changes the setting of this origin, or else etcd's flags, to follow the word
// "in"; empty if unknown. It is never a container runtime's record, or the unit of a package.
std::string PlaceOfFlags(const Layout& layout, const Origin& origin = {});

// Finds the data directory of a volume. Where etcd's manifest names another place than the layout's
// default, the manifest wins (its --data-dir followed through its hostPath volumes). `named` is the
// operator's choice, a path below the volume's root. Errors: "no-data-directory" (kDataDamaged)
// names any other data; "ambiguous-data-directory" (kRefused) lists the candidates when there is
// more than one and no manifest to tell which.
Result<Layout> FindLayout(const FileView& volume, std::string_view named = {});

// Returns where a restored member belongs on a volume that has no member/. The directory itself may
// be missing, if the node's own files name it. Returns nullopt if the volume has a member, or if
// nothing shows that its node had an etcd here. `named` is the operator's choice. Error:
// "ambiguous-data-directory" (kRefused).
Result<std::optional<Layout>> FindEmptiedLayout(const FileView& volume,
                                                std::optional<std::string_view> named = {});

// All data directories of a volume, those that the node's own files name first. None is no error,
// but when these files say that it is on another disk ("no-data-directory").
Result<std::vector<Layout>> FindLayouts(const FileView& volume);

// The etcds of which a node's root only says how they are started: their data is on another disk,
// which `covered_by` names, or nothing does. `data_directory` and `log_directory` are paths on that
// disk; without a name, on the node.
std::vector<Layout> FindAbsent(const FileView& volume);

// An etcd that runs, or waits for its data to be let go, on this machine. Paths as in Layout.
struct Running {
  Manifest manifest;
  std::string data_directory;
  std::string log_directory;  // "": in the data directory
  Variables tls;
  int process = 0;
};

// What is known of a directory of a machine; `root` is its root, or shows it in /host.
Layout LayoutOnMachine(const FileView& root, std::string_view data_directory,
                       std::span<const Running> running = {});

// Returns what the node's files show, or else what holds for its kind. `layout` may be null.
Supervision SupervisionOf(const NodeKind& kind, const Layout* layout);

// Constellation's node_state.json: without it a perfect etcd does not help, because the node's
// disk mapper stops the boot before Kubernetes starts.
//
// Source: edgelesssys/constellation internal/nodestate/nodestate.go (NodeState) and
// disk-mapper/internal/setup/setup.go (readMeasurementSalt refuses any salt that is not
// crypto.RNGLengthDefault bytes long).

// crypto.RNGLengthDefault.
inline constexpr std::size_t kMeasurementSaltBytes = 32;

struct NodeState {
  bool present = false;
  std::string role;  // "ControlPlane", "Worker"; empty when the file does not say
  // One line each for the operator; empty means that the node can rejoin as far as this file goes.
  std::vector<std::string> problems;
  // One of them makes the node stop while it boots; the others are only worth a question.
  bool stops_boot = false;

  bool operator==(const NodeState&) const = default;
};

// Never fails because of the file's content, only when the volume cannot be read. For layouts other
// than Constellation's there is nothing to find and nothing to complain about.
Result<NodeState> ReadNodeState(const FileView& volume, const Layout& layout);

}  // namespace rescue::node
