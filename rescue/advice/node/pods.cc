#include "rescue/advice/node/pods.h"

#include <ranges>

#include "rescue/advice/node/flags.h"
#include "rescue/advice/node/node_files.h"
#include "rescue/advice/node/unconfigured.h"
#include "rescue/etcd/inspect/identity.h"

namespace rescue::node {
namespace {

constexpr std::string_view kKubeletRoots[] = {"var/lib/kubelet", "var/lib/k0s/kubelet",
                                              "var/snap/microk8s/common/var/lib/kubelet"};
// kubelet does not mount a hostPath volume below the pod's directory. The local-path provisioner
// calls each of its own VOLUME_NAMESPACE_CLAIM, and a StatefulSet's claim ends with the pod's name.
constexpr std::string_view kLocalPathRoots[] = {
    "var/lib/rancher/k3s/storage", "opt/local-path-provisioner", "var/local-path-provisioner"};
// The other kinds of volume hold no data.
constexpr std::string_view kVolumesWithoutData[] = {
    "kubernetes.io~secret", "kubernetes.io~configmap", "kubernetes.io~projected",
    "kubernetes.io~downward-api"};
// Charts whose data directory is below the volume's mount point, by its path in the container.
constexpr std::string_view kBitnamiData = "/bitnami/etcd/data";
constexpr std::string_view kGardenerData = "/var/etcd/data/new.etcd";
// A backup sidecar restores into DATA.part, and renames that when it is done.
constexpr std::string_view kPartialRestore = ".part";
constexpr std::uint64_t kLogHeadBytes = 256 * kKiB;
constexpr int kDepthInVolume = 3;  // "mount/data/default.etcd"
constexpr std::size_t kMaxDirectoriesInVolume = 200;

std::vector<std::string> DirectoriesIn(const FileView& view, const std::string& path) {
  std::vector<std::string> names;
  for (const DirectoryEntry& entry : EntriesOf(view, path)) {
    if (entry.type == FileType::kDirectory) names.push_back(entry.name);
  }
  return names;
}

// Prefers the container that is called etcd to its sidecars, such as "etcd-metrics".
std::string ChooseContainer(const std::vector<std::string>& names) {
  return std::ranges::min(names, {}, [](const std::string& name) {
    return std::pair(!name.contains("etcd"), name.size());
  });
}

struct FoundPod {
  EtcdPod pod;
  std::string top;  // where the node's root is in the view
  bool mentions_etcd = false;
  std::vector<std::string> containers;
};

// kubelet keeps /var/log/pods/NAMESPACE_NAME_UID/CONTAINER/RESTART.log.
std::vector<FoundPod> ListPods(const FileView& root) {
  std::vector<FoundPod> pods;
  for (const std::string top : {"", "host"}) {
    const std::string logs = JoinPath(top, "var/log/pods");
    for (const std::string& entry : DirectoriesIn(root, logs)) {
      const std::vector<std::string> parts = SplitAt(entry, '_');
      const auto containers = DirectoriesIn(root, JoinPath(logs, entry));
      if (parts.size() != 3 || containers.empty()) continue;
      const std::string container = ChooseContainer(containers);
      EtcdPod pod = {parts[0], parts[1], parts[2], "", JoinPath(JoinPath(logs, entry), container)};
      for (const std::string_view kubelet : kKubeletRoots) {
        const std::string directory = JoinPath(top, fmt::format("{}/pods/{}", kubelet, pod.uid));
        if (root.Stat(directory)) pod.directory = directory;
      }
      // This program's own pod has the volume of another one.
      const bool is_ours = container.contains("rescue");
      const bool mentions_etcd =
          !is_ours && (pod.name.contains("etcd") || container.contains("etcd"));
      // Without its directory, only the log of a deleted pod is left.
      if (!pod.directory.empty()) pods.push_back({std::move(pod), top, mentions_etcd, containers});
    }
  }
  return pods;
}

std::vector<std::string> VolumesOf(const FileView& root, const FoundPod& found) {
  std::vector<std::string> volumes;
  const std::string mounted = JoinPath(found.pod.directory, "volumes");
  for (const std::string& type : DirectoriesIn(root, mounted)) {
    if (compat::Contains(kVolumesWithoutData, type)) continue;
    for (const std::string& name : DirectoriesIn(root, JoinPath(mounted, type))) {
      volumes.push_back(fmt::format("{}/{}/{}", mounted, type, name));
    }
  }
  for (const std::string_view provisioner : kLocalPathRoots) {
    const std::string directory = JoinPath(found.top, provisioner);
    for (const std::string& name : DirectoriesIn(root, directory)) {
      const std::vector<std::string> parts = SplitAt(name, '_');
      if (parts.size() == 3 && parts[1] == found.pod.name_space &&
          parts[2].ends_with("-" + found.pod.name)) {
        volumes.push_back(JoinPath(directory, name));
      }
    }
  }
  return volumes;
}

// Returns the data directory that is nearest to the top of the volume. Deeper ones are copies.
std::optional<std::string> FindDataIn(const FileView& root, const std::string& volume) {
  std::vector<std::pair<std::string, int>> queue = {{volume, 0}};
  for (std::size_t i = 0; i < queue.size() && i < kMaxDirectoriesInVolume; ++i) {
    const auto [path, depth] = queue[i];
    if (HoldsMember(root, path)) return path;
    if (depth == kDepthInVolume) continue;
    for (const std::string& name : DirectoriesIn(root, path)) {
      const bool is_ours = name.ends_with(".rejoin") || name.ends_with(".etcd-rescue") ||
                           name.starts_with("before-rejoin-");
      if (is_ours || name.ends_with(kPartialRestore)) continue;
      queue.emplace_back(JoinPath(path, name), depth + 1);
    }
  }
  return std::nullopt;
}

// kubelet mounts a local volume below the pod, under the name with which its directory begins.
std::vector<std::string> DistinctVolumesOf(const FileView& root, const FoundPod& found) {
  std::vector<std::string> volumes;
  for (const std::string& volume : VolumesOf(root, found)) {
    const auto is_its_mount = [&](const std::string& mounted) {
      return LastName(volume).starts_with(LastName(mounted) + "_") &&
             !EntriesOf(root, mounted).empty();
    };
    if (std::ranges::none_of(volumes, is_its_mount)) volumes.push_back(volume);
  }
  return volumes;
}

bool IsEmptyDir(const std::string& volume) { return volume.contains("/kubernetes.io~empty-dir/"); }

// Returns the tops of the volumes that can be meant for data.
std::vector<std::string> FindDataVolumes(const FileView& root, std::vector<std::string> volumes) {
  if (!std::ranges::all_of(volumes, IsEmptyDir)) std::erase_if(volumes, IsEmptyDir);
  if (volumes.size() == 2 && LastName(volumes[1]).starts_with(LastName(volumes[0]) + "_")) {
    volumes.pop_back();
  }
  for (std::string& volume : volumes) {
    if (volume.contains("/kubernetes.io~csi/")) volume = JoinPath(volume, "mount");
  }
  // A volume that is not attached may be the one with the data.
  const auto is_attached = [&](const std::string& volume) { return root.Stat(volume).has_value(); };
  return std::ranges::all_of(volumes, is_attached) ? volumes : std::vector<std::string>();
}

// A pod that only has etcd in its name, such as a backup job, has no such directory.
std::optional<PodData> FindAwaitedPlace(const FileView& root, const FoundPod& found,
                                        const std::string& volume) {
  const auto below = [&](std::string_view name) { return PodData{JoinPath(volume, name), false}; };
  for (const std::string& name : DirectoriesIn(root, volume)) {
    if (name.ends_with(kPartialRestore) && HoldsMember(root, JoinPath(volume, name))) {
      return below(name.substr(0, name.size() - kPartialRestore.size()));
    }
  }
  std::string inside = ReadLoggedStart(root, found.pod).data_dir;
  if (inside.empty() && compat::Contains(found.containers, "backup-restore")) {
    inside = kGardenerData;
  }
  if (!inside.starts_with('/') || !IsCleanPath(inside.substr(1))) return std::nullopt;
  // The longest end of the path that exists on the volume shows where that is mounted.
  for (std::size_t slash = 0; slash != std::string::npos; slash = inside.find('/', slash + 1)) {
    if (root.Stat(volume + inside.substr(slash))) return below(inside.substr(slash + 1));
  }
  if (inside == kBitnamiData || inside.ends_with(".etcd")) return below(LastName(inside));
  return PodData{volume, false, inside};
}

// Returns the places where a pod without data may expect it. Of several volumes, the one counts that
// has the end of etcd's path, unless another one has that too, or is empty like a new volume.
std::vector<PodData> FindAwaitedPlaces(const FileView& root, const FoundPod& found) {
  std::vector<PodData> possible;
  std::vector<PodData> with_path;
  bool is_any_empty = false;
  for (const std::string& volume : FindDataVolumes(root, DistinctVolumesOf(root, found))) {
    const auto place = FindAwaitedPlace(root, found, volume);
    if (!place) continue;
    possible.push_back(*place);
    if (place->directory != volume && root.Stat(place->directory)) with_path.push_back(*place);
    const auto is_used = [](const DirectoryEntry& entry) { return entry.name != "lost+found"; };
    is_any_empty = is_any_empty || std::ranges::none_of(EntriesOf(root, volume), is_used);
  }
  return with_path.size() == 1 && !is_any_empty ? with_path : possible;
}

// Returns the text between `before` and the next quote, in the last line that has it.
std::string LoggedValue(std::string_view log, std::string_view line_mark, std::string_view before) {
  const std::size_t mark = log.rfind(line_mark);
  if (mark == std::string_view::npos) return {};
  const std::string_view line = log.substr(mark, log.find('\n', mark) - mark);
  const std::size_t at = line.find(before);
  if (at == std::string_view::npos) return {};
  const std::string_view value = line.substr(at + before.size());
  return std::string(value.substr(0, value.find('"')));
}

LoggedStart ParseLoggedStart(std::string_view log) {
  constexpr std::string_view kStart = "starting an etcd server";
  LoggedStart start{
      .data_dir = LoggedValue(log, kStart, R"("data-dir":")"),
      .name = LoggedValue(log, kStart, R"("name":")"),
      .peer_urls = SplitList(LoggedValue(log, kStart, R"("initial-advertise-peer-urls":[")"))};
  constexpr std::string_view kMemberId = R"("local-member-id":")";
  start.member_id = LoggedValue(log, kMemberId, kMemberId);
  // etcd 3.4
  if (start.name.empty()) start.name = LoggedValue(log, "embed: name = ", "= ");
  if (start.data_dir.empty()) start.data_dir = LoggedValue(log, "data dir = ", "= ");
  if (start.data_dir.empty() && log.contains("Welcome to the Bitnami etcd container") &&
      log.contains("Initializing etcd")) {
    start.data_dir = kBitnamiData;
  }
  if (!start.data_dir.empty()) start.data_dir = NormalPath(start.data_dir);
  return start;
}

// The UID of a static pod is a hash of its manifest.
bool IsStatic(const EtcdPod& pod) {
  const bool is_of_control_plane =
      pod.name_space == "kube-system" || pod.name_space == "openshift-etcd";
  const bool has_ordinal =
      pod.name.find_first_not_of("0123456789", pod.name.find('-') + 1) == std::string::npos;
  return !pod.uid.contains('-') ||
         (is_of_control_plane && pod.name.starts_with("etcd-") && !has_ordinal);
}

// Returns the member that the data belongs to, as far as that can be read.
raftlog::Member ReadOwnMember(const FileView& data) {
  const auto ids = raftlog::ReadMetadata(data, etcd::kLogDirectory);
  if (const auto backend = etcd::ReadBackend(data, etcd::kBackendPath); ids && backend) {
    const auto own = std::ranges::find(backend->members, ids->node_id, &raftlog::Member::id);
    if (own != backend->members.end()) return *own;
  }
  const auto findings =
      etcd::Inspect(data, {.check_backend = false, .progress = {}, .recover = false});
  const auto identity = findings ? etcd::Identify(*findings, "") : Fail(findings.error());
  return identity ? identity->self : raftlog::Member();
}

}  // namespace

std::vector<PodData> FindPodData(const FileView& root) {
  std::vector<PodData> all;
  for (const FoundPod& found : ListPods(root)) {
    // The volumes of other pods are not touched, because a network volume may hang.
    if (!found.mentions_etcd) continue;
    std::vector<PodData> own;
    for (const std::string& volume : DistinctVolumesOf(root, found)) {
      if (const auto data = FindDataIn(root, volume)) own.push_back({*data});
    }
    if (own.empty()) {
      own = FindAwaitedPlaces(root, found);
      if (own.size() > 1) continue;  // FindPodsWithoutData lists them.
    }
    std::ranges::copy_if(own, std::back_inserter(all),
                         [&](const PodData& one) { return !compat::Contains(all, one); });
  }
  return all;
}

// Each start has a file of its own, and etcd's settings are among its first lines.
LoggedStart ReadLoggedStart(const FileView& root, const EtcdPod& pod) {
  std::vector<DirectoryEntry> logs = EntriesOf(root, pod.log_directory);
  std::ranges::sort(logs, std::greater(), [](const DirectoryEntry& log) {
    return std::strtoul(log.name.c_str(), nullptr, 10);
  });
  for (const DirectoryEntry& log : logs) {
    const auto file = root.Open(JoinPath(pod.log_directory, log.name));
    if (!file) continue;
    const auto head = ReadExactly(**file, 0, std::min((*file)->size(), kLogHeadBytes));
    LoggedStart start = ParseLoggedStart(head ? AsText(*head) : "");
    if (!start.data_dir.empty()) return start;
  }
  return {};
}

std::optional<EtcdPod> PodOfDirectory(const FileView& root, std::string_view data_directory) {
  const auto is_below = [&](std::string_view directory) {
    return After(fmt::format("/{}", data_directory), fmt::format("/{}", directory)).has_value();
  };
  const auto mentions = [&](std::string_view directory) {
    return data_directory.contains(directory);
  };
  if (std::ranges::none_of(kKubeletRoots, mentions) &&
      std::ranges::none_of(kLocalPathRoots, mentions)) {
    return std::nullopt;
  }
  for (const FoundPod& found : ListPods(root)) {
    if (is_below(found.pod.directory) ||
        (found.mentions_etcd && std::ranges::any_of(VolumesOf(root, found), is_below))) {
      return found.pod;
    }
  }
  return std::nullopt;
}

std::vector<EtcdPod> FindPodsWithoutData(const FileView& root) {
  std::vector<EtcdPod> pods;
  for (const FoundPod& found : ListPods(root)) {
    if (!found.mentions_etcd || IsStatic(found.pod)) continue;
    const std::vector<std::string> volumes = VolumesOf(root, found);
    const auto has_data = [&](const std::string& it) { return FindDataIn(root, it).has_value(); };
    if (std::ranges::any_of(volumes, has_data)) continue;
    const std::vector<PodData> places = FindAwaitedPlaces(root, found);
    if (places.size() > 1) {
      EtcdPod& pod = pods.emplace_back(found.pod);
      for (const PodData& place : places) pod.candidates.push_back(place.directory);
    } else if (std::ranges::all_of(volumes, IsEmptyDir) &&
               !ReadLoggedStart(root, found.pod).data_dir.empty()) {
      pods.push_back(found.pod);
    }
  }
  return pods;
}

// On a corrupt database, etcd exits before it logs its ID.
std::optional<EtcdPod> PodOfMember(const FileView& root, const std::string& data_directory) {
  const std::vector<EtcdPod> pods = FindPodsWithoutData(root);
  if (pods.empty() || JudgeUnconfigured(data_directory).role == Role::kSetAside)
    return std::nullopt;
  const raftlog::Member own = ReadOwnMember(Below(root, data_directory));
  for (const EtcdPod& pod : pods) {
    const LoggedStart logged = ReadLoggedStart(root, pod);
    const bool has_url =
        logged.peer_urls.empty() || compat::Contains(own.peer_urls, logged.peer_urls.front());
    if (logged.member_id == raftlog::FormatMemberId(own.id) ||
        (!own.name.empty() && own.name == logged.name && has_url)) {
      return pod;
    }
  }
  return std::nullopt;
}

bool IsDnsLabel(std::string_view text) {
  return !text.empty() && text.size() < 64 && text.front() != '-' &&
         text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string_view::npos;
}

std::optional<SetAddress> ParseSetAddress(std::string_view host) {
  const std::vector<std::string> labels = SplitAt(host, '.');
  if (labels.size() < 2 || !IsDnsLabel(labels[0]) || !IsDnsLabel(labels[1])) return std::nullopt;
  const std::size_t dash = labels[0].find_last_not_of("0123456789");
  if (dash == std::string::npos || dash + 1 == labels[0].size() || labels[0][dash] != '-') {
    return std::nullopt;
  }
  const bool has_namespace = labels.size() > 3 && labels[3] == "svc" && IsDnsLabel(labels[2]);
  return SetAddress{labels[0].substr(0, dash), labels[1], has_namespace ? labels[2] : ""};
}

}  // namespace rescue::node
