// The flags that etcd was, and will be, started with on this node: from its static pod, or in
// another form that the kind of node has (kinds.h).
#pragma once

#include "rescue/advice/node/flags.h"
#include "rescue/advice/node/kinds.h"
#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"
#include "rescue/etcd/raftlog/member.h"

namespace rescue::node {

// A hostPath volume as the etcd container sees it.
struct Mount {
  std::string container_path;
  std::string host_path;
  // The device or export that has the data, if the runtime has not mounted it at `host_path` now.
  std::string unmounted = {};
  bool operator==(const Mount&) const = default;
};

// Where a setting comes from. Either part may be empty.
struct Origin {
  std::string name;        // "--data-dir", "ETCD_DATA_DIR"
  std::string place = {};  // a file, or a description such as "container etcd"

  // Returns "--data-dir in etcd.yaml".
  std::string Text() const {
    return name.empty() || place.empty() ? name + place : name + " in " + place;
  }
  bool operator==(const Origin&) const = default;
};

// What is wrong in a file of settings.
struct LineFault {
  int line = 0;  // 0 if it concerns the whole file
  std::string reason;

  // Returns "line 4 of etcd.yaml: REASON".
  std::string Text(std::string_view file) const;
  bool operator==(const LineFault&) const = default;
};

// Parses the NAME=URL entries of --initial-cluster. A name may occur several times. Entries without
// a name, which etcd rejects, go to a member without a name.
std::vector<raftlog::Member> ParseInitialCluster(const std::vector<std::string>& entries);

// Flags win over ETCD_* variables, the last occurrence of a flag over earlier ones, as in etcd
// (server/etcdmain/config.go parse, pkg/flags SetFlagsFromEnv). Empty means: not given.
struct Manifest {
  std::string name;       // --name
  std::string data_dir;   // --data-dir, a path inside the container
  std::string wal_dir;    // --wal-dir, a path inside the container
  std::string container;  // its name in a pod
  std::string image;      // the container's image
  std::string version;    // "3.5.16" from a tag such as "3.5.16-0" or from the program; else empty
  std::string program;    // etcd's path in the command; empty in a pod
  std::vector<std::string> initial_advertise_peer_urls;
  std::vector<raftlog::Member> initial_cluster;
  std::vector<std::string> listen_peer_urls;
  std::vector<std::string> listen_client_urls;
  std::vector<std::string> advertise_client_urls;
  std::string quota_backend_bytes;
  std::string max_learners;
  bool force_new_cluster = false;
  // What it proves itself with, by flag ("peer-cert-file"): paths like data_dir.
  Variables tls;
  std::vector<std::string> flags;  // every argument after the program's name, as written

  std::string directory;          // where it is started: relative paths begin there
  std::string config_file;        // --config-file: etcd then ignores all other flags
  std::string settings_file;      // on the node: the --config-file that these values were read from
  std::string variables_file;     // on the node: a unit's EnvironmentFile=
  bool shell_command = false;     // started in a way that hides its flags
  bool is_behind_script = false;  // so that etcd may get further flags
  std::vector<Mount> mounts;
  // Settings that name other nodes, for NodeKind::members: "ALL_ETCD_ENDPOINTS".
  Variables addresses;
  std::string other_datastore;  // the setting by which the distribution does not start etcd

  std::map<std::string, Origin> where;  // by flag, such as "data-dir"
  std::vector<std::string> notes;  // one line each: what is there and could not be taken as it is
  std::vector<LineFault> faults;   // that etcd or kubelet rejects, although the file could be read

  bool operator==(const Manifest&) const = default;
};

inline constexpr std::uint64_t kMaxManifestBytes = std::uint64_t{1} << 20;
// The reason for a file without any setting, which some programs accept.
inline constexpr std::string_view kFileIsEmpty = "it is empty";

// Errors: "not-found" when there is none; "manifest-damaged" (kDataDamaged) for anything that is
// not a pod with an etcd container, is larger than kMaxManifestBytes, also once its aliases stand
// for what they mean, or nests deeper than a manifest can; the message names the line.
// `shown` is the path as messages have it.
Result<Manifest> ReadManifest(const FileView& volume, std::string_view path, ManifestForm form,
                              std::string_view shown);
// The same from text; `path` is used in messages only.
Result<Manifest> ParseManifest(std::string_view text, std::string_view path,
                               ManifestForm form = ManifestForm::kPod);
// The same, for a caller that needs the line and the reason as values. `variables` are those of
// NodeKind::variables.
std::expected<Manifest, LineFault> ParseSettings(std::string_view text, std::string_view path,
                                                 ManifestForm form,
                                                 const Variables& variables = {});

// What a command starts: the program first, then its arguments, and its environment. `place` is
// what has them, for Manifest::where.
Manifest ManifestOf(const std::vector<std::string>& command, const Variables& environment,
                    std::string_view place = {});

// Where etcd has its data when nobody tells it, below the directory that it is started in
// (server/etcdmain/etcd.go).
std::string UsualDirectory(const Manifest& etcd);
// What distributions make of a node's IP address.
std::string UsualPeerUrl(const std::string& address);

// Returns the longest mount that covers a path inside the container, or null.
const Mount* FindMount(const Manifest& manifest, std::string_view container_path);
// A path inside the container as a path on the node, by the longest mount that covers it; nothing
// when no hostPath volume does (then it is lost with the container).
std::optional<std::string> HostPath(const Manifest& manifest, std::string_view container_path);

}  // namespace rescue::node
