#include "rescue/advice/node/installed.h"

#include <ranges>

#include "rescue/advice/node/unit.h"

namespace rescue::node {
namespace {

constexpr std::string_view kUsualPath =
    "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
// sudo and some distributions leave these out of PATH.
constexpr std::string_view kOtherProgramPlaces = "/opt/bin:/opt/rke2/bin:/snap/bin";

// A service that runs a kubelet.
struct KubeletService {
  std::string_view name;
  std::string_view crictl;
  bool runs_runtime = false;
  bool has_variants = false;  // such as k3s-agent
};
constexpr KubeletService kKubeletServices[] = {
    {"kubelet", "crictl"},
    {"k3s", "k3s crictl", true, true},
    {"rke2", "/var/lib/rancher/rke2/bin/crictl -c /var/lib/rancher/rke2/agent/etc/crictl.yaml",
     true, true},
    {"k0sworker", "crictl -r unix:///run/k0s/containerd.sock", true},
    {"k0scontroller", "crictl -r unix:///run/k0s/containerd.sock", true},
    {"snap.microk8s.daemon-kubelite",
     "crictl -r unix:///var/snap/microk8s/common/run/containerd.sock"},
    {"snap.k8s.kubelet", "crictl"},
    {"microshift", "crictl"}};
constexpr std::string_view kUnitFolders[] = {"/etc/systemd/system/multi-user.target.wants",
                                             "/etc/systemd/system", "/usr/local/lib/systemd/system",
                                             "/usr/lib/systemd/system", "/lib/systemd/system"};

class ProgramSearch {
 public:
  ProgramSearch(const FileView& root, const Layout& layout, std::string_view search_path)
      : is_in_container_(layout.data_directory.starts_with("host/")),
        files_(root, KindOf("service"), is_in_container_ ? "host" : ""),
        path_(fmt::format("{}:{}", is_in_container_ ? "" : search_path, kUsualPath)) {}

  const NodeFiles& files() const { return files_; }
  bool IsInPath(std::string_view program) const { return !FindIn(path_, program).empty(); }

  // Returns the program as it is typed, or an empty string if it is not installed.
  std::string Find(std::string_view program, std::string_view also_in = {}) const {
    if (IsInPath(program)) return std::string(program);
    const std::string path = FindIn(fmt::format("{}:{}", also_in, kOtherProgramPlaces), program);
    return path.empty() ? path : ShellWord(path);
  }

 private:
  std::string FindIn(std::string_view directories, std::string_view program) const {
    for (const auto directory : std::views::split(directories, ':')) {
      std::string path = fmt::format("{}/{}", std::string_view(directory), program);
      if (!directory.empty() && files_.Find(path)) return path;
    }
    return {};
  }

  bool is_in_container_;
  NodeFiles files_;
  std::string path_;
};

const KubeletService* FindKubeletService(std::string_view unit) {
  const auto* const found = std::ranges::find_if(kKubeletServices, [&](const KubeletService& row) {
    return unit == row.name || (row.has_variants && unit.starts_with(fmt::format("{}-", row.name)));
  });
  return found == std::end(kKubeletServices) ? nullptr : found;
}

Kubelet DescribeKubelet(const KubeletService& service, NodeField name, bool has_systemd) {
  return {std::move(name), has_systemd, std::string(service.crictl), service.runs_runtime};
}

}  // namespace

// A unit that is enabled comes first, because RKE2 installs that of a server and that of an agent.
Kubelet FindKubelet(const FileView& root, const Layout& layout, std::string_view search_path) {
  constexpr std::string_view kSuffix = ".service";
  constexpr std::string_view kScripts = "/etc/init.d";
  const ProgramSearch search(root, layout, search_path);
  for (const std::string_view folder : kUnitFolders) {
    for (const std::string& file : search.files().Names(folder)) {
      if (!file.ends_with(kSuffix)) continue;
      const std::string unit = file.substr(0, file.size() - kSuffix.size());
      if (const auto* const service = FindKubeletService(unit)) {
        return DescribeKubelet(*service, {unit, JoinPath(folder, file)}, /*has_systemd=*/true);
      }
    }
  }
  for (const std::string& script : search.files().Names(kScripts)) {
    if (const auto* const service = FindKubeletService(script)) {
      return DescribeKubelet(*service, {script, JoinPath(kScripts, script)}, /*has_systemd=*/false);
    }
  }
  // The unit of a kubelet that is a program of its own may be generated at each boot.
  if (search.Find("kubelet").empty()) return {};
  return DescribeKubelet(kKubeletServices[0], {"kubelet", "the installed program"},
                         /*has_systemd=*/true);
}

InstalledPrograms FindInstalledPrograms(const FileView& root, const Layout& layout,
                                        std::string_view search_path) {
  const ProgramSearch search(root, layout, search_path);
  const std::string_view script = layout.host.kind->procedures.stop_script;
  return {.etcdctl = search.Find("etcdctl", layout.etcd ? ParentPath(layout.etcd->program) : ""),
          .stop_script = script.empty() ? "" : search.Find(script),
          .has_crictl = search.IsInPath("crictl")};
}

}  // namespace rescue::node
