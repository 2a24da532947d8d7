#include "rescue/advice/node/pods.h"

#include <ranges>

#include "rescue/advice/node/node_files.h"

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
constexpr int kDepthInVolume = 3;  // "mount/data/default.etcd"
constexpr std::size_t kMaxDirectoriesInVolume = 200;

std::vector<std::string> DirectoriesIn(const FileView& view, const std::string& path) {
  std::vector<std::string> names;
  for (const DirectoryEntry& entry : EntriesOf(view, path)) {
    if (entry.type == FileType::kDirectory) names.push_back(entry.name);
  }
  std::ranges::sort(names);
  return names;
}

std::vector<std::string> SplitAt(std::string_view text, char separator) {
  std::vector<std::string> parts;
  for (const auto part : std::views::split(text, separator)) {
    parts.emplace_back(std::string_view(part));
  }
  return parts;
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
      if (!pod.directory.empty()) pods.push_back({std::move(pod), top, mentions_etcd});
    }
  }
  return pods;
}

std::vector<std::string> VolumesOf(const FileView& root, const FoundPod& found) {
  std::vector<std::string> volumes;
  const std::string mounted = JoinPath(found.pod.directory, "volumes");
  for (const std::string& type : DirectoriesIn(root, mounted)) {
    if (std::ranges::contains(kVolumesWithoutData, type)) continue;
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
      if (!is_ours) queue.emplace_back(JoinPath(path, name), depth + 1);
    }
  }
  return std::nullopt;
}

bool IsDnsLabel(const std::string& text) {
  return !text.empty() && text.size() < 64 && text.front() != '-' &&
         text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string::npos;
}

}  // namespace

std::vector<std::string> FindPodDataDirectories(const FileView& root) {
  std::vector<std::string> directories;
  for (const FoundPod& found : ListPods(root)) {
    // The volumes of other pods are not touched, because a network volume may hang.
    if (!found.mentions_etcd) continue;
    for (const std::string& volume : VolumesOf(root, found)) {
      const auto data = FindDataIn(root, volume);
      if (data && !std::ranges::contains(directories, *data)) directories.push_back(*data);
    }
  }
  return directories;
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
