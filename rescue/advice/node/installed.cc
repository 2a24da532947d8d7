#include "rescue/advice/node/installed.h"

#include <ranges>

#include "rescue/advice/node/etcdctl.h"
#include "rescue/advice/node/unit.h"

namespace rescue::node {
namespace {

constexpr std::string_view kUsualPath =
    "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
// sudo and some distributions leave these out of PATH.
constexpr std::string_view kOtherProgramPlaces = "/opt/bin:/opt/rke2/bin:/snap/bin";

constexpr std::string_view kInstallCrictl =
    "crictl is not installed: get it from the package or the release of cri-tools";
constexpr std::string_view kInstallEtcdctl =
    "etcdctl is not installed: get it from the etcd release of the same version";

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

class InstalledPrograms {
 public:
  InstalledPrograms(const FileView& root, const Layout& layout, std::string_view search_path)
      : is_in_container_(layout.data_directory.starts_with("host/")),
        files_(root, KindOf("service"), is_in_container_ ? "host" : ""),
        path_(fmt::format("{}:{}", is_in_container_ ? "" : search_path, kUsualPath)) {}

  const NodeFiles& files() const { return files_; }
  bool IsInPath(std::string_view program) const { return !FindIn(path_, program).empty(); }

  // Returns the program as it is typed, or an empty string if it is not installed.
  std::string Find(std::string_view program, std::string_view also_in = {}) const {
    if (IsInPath(program)) return std::string(program);
    const std::string path = FindIn(fmt::format("{}:{}", also_in, kOtherProgramPlaces), program);
    return path.empty() ? path : ShellWord(Printable(path, 400));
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

Kubelet DescribeKubelet(const KubeletService& service, const std::string& unit, bool is_systemd) {
  const std::string name = ShellWord(unit);
  const auto control = [&](std::string_view verb) {
    return is_systemd ? fmt::format("systemctl {} {}", verb, name)
                      : fmt::format("rc-service {} {}", name, verb);
  };
  return {.stop = control("stop"),
          .restart = control("restart"),
          .log = is_systemd ? "journalctl -n 50 -u " + name : "",
          .crictl = std::string(service.crictl),
          .runs_runtime = service.runs_runtime};
}

// A unit that is enabled comes first, because RKE2 installs that of a server and that of an agent.
Kubelet FindServiceOfKubelet(const InstalledPrograms& installed) {
  constexpr std::string_view kSuffix = ".service";
  for (const std::string_view folder : kUnitFolders) {
    for (std::string unit : installed.files().Names(folder)) {
      if (!unit.ends_with(kSuffix)) continue;
      unit.resize(unit.size() - kSuffix.size());
      if (const auto* const service = FindKubeletService(unit)) {
        return DescribeKubelet(*service, unit, /*is_systemd=*/true);
      }
    }
  }
  for (const std::string& script : installed.files().Names("/etc/init.d")) {
    if (const auto* const service = FindKubeletService(script)) {
      return DescribeKubelet(*service, script, /*is_systemd=*/false);
    }
  }
  // The unit of a kubelet that is a program of its own may be generated at each boot.
  if (installed.Find("kubelet").empty()) return {};
  return DescribeKubelet(kKubeletServices[0], "kubelet", /*is_systemd=*/true);
}

// The host's etcdctl reaches a static pod, which has the node's network.
const NodeKind& WithoutCrictl(const InstalledPrograms& installed, const Layout& layout,
                              const NodeKind& kind) {
  const std::string install(kInstallCrictl);
  const NodeKind& lacking = WithMissingProgram(kind, install);
  const std::string etcdctl = installed.Find("etcdctl");
  if (etcdctl.empty() || !IsStaticPod(kind) || !layout.etcd ||
      kind.procedures.told != Told::kInContainer) {
    return lacking;
  }
  return WithArguments(WithEtcdctl(lacking, {.program = etcdctl}, Told::kOnHost), *layout.etcd);
}

const NodeKind& WithHostEtcdctl(const InstalledPrograms& installed, const Layout& layout,
                                const NodeKind& kind) {
  const std::string found =
      installed.Find("etcdctl", layout.etcd ? ParentPath(layout.etcd->program) : "");
  Etcdctl etcdctl = kind.procedures.etcdctl;
  if (found.empty() && kind.procedures.no_etcdctl.empty()) {
    return WithMissingProgram(kind, std::string(kInstallEtcdctl));
  }
  if (found.starts_with('/')) {
    etcdctl.uses_member_url = etcdctl.uses_member_url || etcdctl.program.empty();
    etcdctl.program = found;
  }
  return WithEtcdctl(kind, etcdctl);
}

}  // namespace

Kubelet FindKubelet(const FileView& root, const Layout& layout, std::string_view search_path) {
  const InstalledPrograms installed(root, layout, search_path);
  Kubelet kubelet = FindServiceOfKubelet(installed);
  kubelet.has_crictl = !kubelet.crictl.starts_with("crictl") || installed.IsInPath("crictl");
  return kubelet;
}

const NodeKind& WithInstalledPrograms(const FileView& root, const Layout& layout,
                                      const NodeKind& kind, std::string_view search_path) {
  const InstalledPrograms installed(root, layout, search_path);
  const std::string_view script = kind.procedures.stop_script;
  const std::string found = script.empty() ? "" : installed.Find(script);
  const NodeKind& row = found.empty() ? kind : WithPhrase(kind, script, found);
  const Etcdctl& etcdctl = row.procedures.etcdctl;
  if (etcdctl.needs_crictl && !installed.IsInPath("crictl")) {
    return WithoutCrictl(installed, layout, row);
  }
  const bool is_on_host = etcdctl.exec.empty() && row.supervisor != Supervisor::kStatefulSet &&
                          (etcdctl.program.empty() || etcdctl.program == "etcdctl");
  return is_on_host && layout.etcd ? WithHostEtcdctl(installed, layout, row) : row;
}

}  // namespace rescue::node
