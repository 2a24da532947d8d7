// Describes one data directory of a running machine, or of a volume that is mounted on it.
#include "rescue/advice/node/address.h"
#include "rescue/advice/node/configured.h"
#include "rescue/advice/node/unconfigured.h"

namespace rescue::node {
namespace {

constexpr std::string_view kPodVolumes = "/kubelet/pods/";  // where kubelet mounts a pod's volumes

// Of a data directory on another node's volume, mounted here: what that node's files say. None of
// this machine's etcds matters there.
std::optional<Layout> LayoutOnMounted(const FileView& root, const std::string& path) {
  constexpr std::string_view kSigns[] = {"etc", "ostree/deploy", "constellation"};
  for (std::string top = ParentPath(path); !top.empty(); top = ParentPath(top)) {
    const Below volume(root, top);
    if (std::ranges::none_of(kSigns, [&](auto sign) { return volume.Stat(sign).has_value(); })) {
      continue;
    }
    auto found = FindLayout(volume, path.substr(top.size() + 1));
    if (!found) return std::nullopt;
    for (std::string* const place :
         {&found->data_directory, &found->manifest, &found->log_directory, &found->instead}) {
      if (!place->empty()) *place = JoinPath(top, *place);
    }
    for (std::string& other : found->others) other = JoinPath(top, other);
    for (auto& [flag, file] : found->tls) file = file.empty() ? file : JoinPath(top, file);
    found->is_mounted = true;
    return *std::move(found);
  }
  return std::nullopt;
}

// Where a pod mounts its volume is known only while it runs.
void NoteGuessedPlace(const FileView& root, Layout& layout) {
  if (HoldsMember(root, layout.data_directory)) return;
  for (const PodData& pod : FindPodData(root)) {
    if (pod.directory != layout.data_directory || pod.assumed_mount.empty()) continue;
    layout.unread.push_back(
        fmt::format("etcd reads this directory only if its pod mounts the volume at {}",
                    Printable(pod.assumed_mount, 200)));
  }
}

}  // namespace

Layout LayoutOnMachine(const FileView& root, std::string_view data_directory,
                       std::span<const Running> running) {
  const std::string path = NormalPath(data_directory).substr(1);
  // Whose root is where: this machine's, a container's sight of its node, a volume of a pod.
  std::vector<std::string> roots = {""};
  if (path.starts_with(fmt::format("{}/", kHostRoot)))
    roots.insert(roots.begin(), std::string(kHostRoot));
  const std::size_t pods = ("/" + path).find(kPodVolumes);
  for (std::string above = ParentPath(path);
       pods != std::string::npos && above.size() >= pods + kPodVolumes.size();
       above = ParentPath(above)) {
    roots.insert(roots.begin(), above);
  }
  Layout layout;
  layout.data_directory = path;
  layout.user = FindVolumeUser(root, path);
  Layout unread = layout;
  bool is_said = false;
  for (const std::string& above : roots) {
    const Configured configured = ReadConfigured(root, above);
    Layout found = DescribeDirectory(configured, root, path);
    if (found.host.kind->data_directory.empty() && found.covered_by.empty()) {
      TakeUnread(configured, unread);
      continue;
    }
    layout = std::move(found);
    for (const DataDirectory& entry : configured.entries) {
      if (entry.role != Role::kInUse) continue;
      if (entry.layout.data_directory == path) {
        is_said = entry.evidence == Evidence::kConfiguration && !entry.layout.is_guessed;
      } else {
        layout.others.push_back(entry.layout.data_directory);
      }
    }
    break;
  }
  layout.host.has_other_etcds = !layout.others.empty();
  layout.pod = PodOfDirectory(root, path);
  const auto runs = std::ranges::find(running, path, &Running::data_directory);
  if (auto pod = layout.pod || layout.etcd ? std::nullopt : PodOfMember(root, path)) {
    layout = Layout();
    layout.data_directory = path;
    if (runs == running.end()) {
      layout.unread.push_back(
          fmt::format("this is the member of pod {}/{}; check that this directory is the pod's "
                      "hostPath volume, and not a copy",
                      Printable(pod->name_space), Printable(pod->name)));
    }
    layout.pod = std::move(pod);
  }
  if (layout.pod) {
    if (layout.host.kind->data_directory.empty()) layout.host.kind = &KindOf("statefulset-volume");
    TakePod(layout.host, *layout.pod, path);
  }
  if (runs == running.end() && layout.host.kind->data_directory.empty() &&
      layout.covered_by.empty()) {
    if (auto mounted = LayoutOnMounted(root, path)) return *std::move(mounted);
    if (!unread.unread.empty() || !unread.faults.empty()) return unread;
  }
  if (layout.pod) NoteGuessedPlace(root, layout);
  if (runs != running.end()) {
    const std::optional<Manifest> configured = std::exchange(layout.etcd, runs->manifest);
    // A setting is changed in the file that it comes from, which the process does not tell.
    if (configured) {
      layout.etcd->settings_file = configured->settings_file;
      layout.etcd->variables_file = configured->variables_file;
      for (const auto& [flag, origin] : configured->where) {
        if (flag != "config-file" && origin.place.starts_with('/'))
          layout.etcd->where[flag] = origin;
      }
    }
    // A flag that was added since the start takes effect at the next one.
    if (configured && configured->force_new_cluster) layout.etcd->force_new_cluster = true;
    layout.log_named = runs->manifest.wal_dir;
    layout.log_directory = runs->log_directory;
    layout.tls = runs->tls;
    if (layout.host.kind->checks_own_address) AdvertiseListenAddress(*layout.etcd);
    TakeSettings(layout.host, runs->manifest, runs->tls);
    layout.host.process = runs->process;
    layout.is_guessed = false;
    layout.instead.clear();
    layout.covered_by.clear();
  } else if (!is_said && !layout.pod && !layout.host.kind->data_directory.empty() &&
             layout.host.supervisor() != Supervisor::kContainer) {
    // An etcd on another port, or in a pod or container of its own, runs beside this one and not in its place.
    const auto rival = std::ranges::find_if(running, [&](const Running& other) {
      return (!layout.etcd || PeerPortOf(other.manifest) == PeerPortOf(*layout.etcd)) &&
             !PodOfDirectory(root, other.data_directory) &&
             !PodOfMember(root, other.data_directory);
    });
    if (rival != running.end()) layout.instead = rival->data_directory;
  }
  if (layout.host.kind->data_directory.empty() && layout.covered_by.empty()) {
    DescribeByPlace(root, layout);
  }
  // kubelet may leave etcd running although its manifest is gone, but it does not start it again.
  if (layout.host.process != 0 && layout.host.lacks_manifest()) {
    layout.supervision = {Fact::No(), Fact::No()};
  }
  return layout;
}

}  // namespace rescue::node
