// What runs on a node: one row of a table for each kind. A row has two parts. Its layout tells how
// the kind is recognized and where its files are, and its procedures (kind_procedures.h) tell the
// operator what to type. A field that a row leaves out claims nothing.
#pragma once

#include "rescue/advice/node/kind_procedures.h"
#include "rescue/common/base/base.h"
#include "rescue/common/base/fact.h"

namespace rescue::node {

// Where a directory of the running node lies below the root of its volume.
struct Place {
  std::string_view node;
  std::string_view volume;
};

// How a node keeps what its etcd is started with.
enum class ManifestForm {
  kPod,        // a static pod
  kVariables,  // lines NAME=VALUE, for a systemd unit
  kArguments,  // a line for each flag
  kYaml,       // etcd's own --config-file
  kK0s,        // k0s.yaml
  kApiServer,  // a static pod, too: kube-apiserver's
};

// What starts and stops etcd.
enum class Supervisor {
  kUnknown,
  kKubelet,  // as a static pod
  kSystemd,
  kOpenRc,
  kSnap,
  kContainer,    // Docker or Podman
  kStatefulSet,  // `stop` and `start` scale it, and so affect every member
  kWorker,       // a StatefulSet's pod, seen from its node: the commands affect only that pod
  kPacemaker,
  kTalos,  // it has no command that stops etcd, so `stop` is a sentence
};

// What makes etcd run without the operator. Each fact is unknown until a file of the node shows it.
struct Supervision {
  Fact restarts = {};  // after etcd was killed
  Fact starts_at_boot = {};

  bool operator==(const Supervision&) const = default;
};

// A directory of the distribution's that the operator may have moved, with all that lies in it.
struct Home {
  std::string_view usual;     // "": none
  std::string_view flag;      // of the unit's program: "--data-dir"
  std::string_view letter;    // the same in short
  std::string_view variable;  // of its environment
  std::string_view settings;  // YAML; NAME.d/*.yaml count after it
};

// How to tell that a node of this kind is not meant to run etcd.
struct WithoutEtcd {
  std::array<std::string_view, 2> settings = {};  // one of these options of its program is set
  std::string_view worker = {};                   // or this path exists,
  std::string_view server = {};                   // this one does not, and `unit` is not enabled
};

// Where other members are named outside the data directory, by URLs or addresses of their nodes.
struct MemberSource {
  std::string_view flag = {};  // of the distribution's program, also in its settings
  std::string_view letter = {};
  std::string_view variable = {};  // of that program, or in Manifest::addresses
};

enum class LogFormat {
  kEtcd,      // only etcd's lines, possibly with the prefix of a journal or a container runtime
  kShared,    // among the lines of other components, or quoted in the supervisor's own
  kBuffered,  // as kEtcd, but the last lines may be up to 15 seconds late
};

// Where etcd's log is, unless its flags, its unit or its container runtime say so.
struct LogSource {
  LogFormat format = LogFormat::kEtcd;
  std::string_view file = {};
  std::string_view flag = {};     // of the distribution's program, which names another file
  std::string_view journal = {};  // a systemd unit, if that is not NodeKind::unit
};

// Paths are those of the running node; '*' stands for any one name in them.
struct KindLayout {
  std::string_view name = {};            // stable: for reports and JSON
  std::string_view data_directory = {};  // "" for the last row: anywhere
  // One of them is there on this kind only: a path, a path with a word that its file has behind a
  // blank, a systemd service by its name, or "PARTLABEL=" of a volume that only has etcd's data. None:
  // the data directory says enough.
  std::array<std::string_view, 3> signs = {};
  std::array<std::string_view, 4> others_signs = {};  // none of them is there
  // Where the node's /etc can be seen, one of these can, too: else this is somebody else's etcd.
  std::array<std::string_view, 2> needs = {};
  std::string_view manifest = {};  // what etcd is started with; "": nothing that can be read
  ManifestForm form = ManifestForm::kPod;
  std::string_view unit = {};  // the systemd service that starts it; what it says wins
  Home home = {};
  std::string_view program = "etcd";  // the process that etcd runs in
  Supervisor supervisor = Supervisor::kUnknown;
  std::string_view container = {};  // the name of etcd's container, if it is always the same
  // The distribution does not let an operator change `unit` and `manifest`.
  bool has_fixed_names = false;
  // What holds for every node of this kind, although no file shows it.
  Supervision supervision = {};
  // Of a volume that is no root file system: where it is mounted.
  std::span<const Place> places = {};
  bool checks_disk = false;  // the node looks at the disk before it uses it (report/boot_safety.h)
  // A file in the data directory that makes the node throw the directory away when it starts.
  std::string_view tombstone = {};
  // A file that names the data directory in use, where former ones lie beside it.
  std::string_view names_current = {};
  // A file in the data directory that gives the member its name: without it, the distribution makes
  // up another one when it starts, and waits for that member.
  std::string_view name_file = {};
  // Where it keeps everything until etcd has taken that over.
  std::string_view sqlite = {};
  // What only its Node objects say.
  std::string_view annotation = {};
  // The key of a ConfigMap that only it creates.
  std::string_view config_map = {};

  WithoutEtcd without_etcd = {};
  MemberSource members = {};
  // The certificates that etcd gets, by its flags, if no file on the node names them.
  std::map<std::string, std::string> tls = {};
  LogSource log = {};
  // Variables that `manifest` may use, with their values.
  std::map<std::string, std::string> variables = {};
  // etcd listens on the node's current address, and Kubernetes starts only if the member list has it.
  bool checks_own_address = false;
  // Set if the distribution reads keys from the database file before it starts etcd, which therefore
  // cannot be left to replay them from the WAL.
  std::string_view keys_read_first = {};
  // For a chart: how the name of its headless service ends.
  std::string_view service_suffix = {};
  // For a StatefulSet: the name of its volumeClaimTemplate, if that cannot be changed, and a file on
  // the volume that has the namespace.
  std::string_view claim_template = {};
  std::string_view namespace_file = {};
  // If every node has several etcds: their peer ports, and the names of their clusters.
  std::map<int, std::string_view> clusters_by_port = {};
};

struct NodeKind : KindLayout {
  KindProcedures procedures = {};
};

// The last one is for everything that is not known.
std::span<const NodeKind> NodeKinds();
// By its name, which must be one.
const NodeKind& KindOf(std::string_view name);

// Returns false if the kind's steps were only taken from its source code or its documentation.
// tests/NODES.md describes the runs.
bool WasRunWithRealProgram(const NodeKind& kind);

// K3s and RKE2 keep their certificates in etcd, and read them from a copy of the data at each start.
inline bool BootstrapsFromData(const NodeKind& kind) { return !kind.keys_read_first.empty(); }

// Returns whether kubelet starts this kind's etcd from the file `manifest`.
inline bool IsStaticPod(const NodeKind& kind) {
  return kind.form == ManifestForm::kPod && !kind.manifest.empty();
}

}  // namespace rescue::node
