#include "rescue/advice/node/node_files.h"

#include <ranges>

#include "rescue/advice/node/flags.h"
#include "rescue/common/base/mount_table.h"
#include "rescue/common/base/text_encoding.h"

namespace rescue::node {
namespace {

constexpr std::uint64_t kMaxText = kMiB;

constexpr Place kNodeRoot[] = {{"/", ""}};
constexpr Place kVar[] = {{"/var", ""}};
// Fedora CoreOS, RHCOS: coreos/fedora-coreos-config, module ignition-ostree-mount-var.
constexpr Place kOstree[] = {
    {"/var", "ostree/deploy/*/var"},           {"/etc", "ostree/deploy/*/deploy/*/etc"},
    {"/root", "ostree/deploy/*/var/roothome"}, {"/home", "ostree/deploy/*/var/home"},
    {"/srv", "ostree/deploy/*/var/srv"},       {"/opt", "ostree/deploy/*/var/opt"},
    {"/mnt", "ostree/deploy/*/var/mnt"},       {"/usr/local", "ostree/deploy/*/var/usrlocal"}};
// btrfs from its top. openSUSE's root is a snapshot, the one that was last written to.
constexpr Place kSuse[] = {{"/var", "@/var"},
                           {"/root", "@/root"},
                           {"/opt", "@/opt"},
                           {"/srv", "@/srv"},
                           {"/home", "@/home"},
                           {"/usr/local", "@/usr/local"},
                           {"/", "@/.snapshots/*/snapshot"}};
constexpr Place kUbuntuBtrfs[] = {{"/", "@"}};
constexpr Place kDebianBtrfs[] = {{"/", "@rootfs"}};
constexpr Place kFedoraBtrfs[] = {{"/", "root"}};
// Harvester, Elemental, Kairos: the volume is /usr/local, and paths that last are bound into the
// root.
constexpr Place kPersistent[] = {{"/var/lib/rancher", ".state/var-lib-rancher.bind"},
                                 {"/etc/rancher", ".state/etc-rancher.bind"},
                                 {"/var/lib/etcd", ".state/var-lib-etcd.bind"},
                                 {"/etc/kubernetes", ".state/etc-kubernetes.bind"}};
// Directories that often have a volume of their own.
constexpr Place kVarLibVolume[] = {{"/var/lib", ""}};
constexpr Place kRancherVolume[] = {{"/var/lib/rancher", ""}};
constexpr Place kRke2Volume[] = {{"/var/lib/rancher/rke2", ""}};
constexpr Place kK3sVolume[] = {{"/var/lib/rancher/k3s", ""}};
constexpr Place kDockerVolume[] = {{"/var/lib/docker", ""}};
// By what lies on the volume.
constexpr std::pair<std::string_view, std::span<const Place>> kOtherRoots[] = {
    {"kubelet", kVarLibVolume},      {"k3s/server", kRancherVolume},
    {"rke2/server", kRancherVolume}, {"agent/pod-manifests", kRke2Volume},
    {"agent", kK3sVolume},           {"network/files", kDockerVolume},
    {"docker", kVarLibVolume},       {"@/.snapshots", kSuse},
    {"@/etc", kUbuntuBtrfs},         {"@rootfs/etc", kDebianBtrfs},
    {"root/etc", kFedoraBtrfs}};

// What is there for a path with '*'; one without is given back as it is.
std::vector<std::string> Matches(const FileView& view, const std::string& pattern) {
  const std::size_t star = pattern.find('*');
  if (star == std::string::npos) return {pattern};
  std::vector<std::string> found;
  const std::string above = ParentPath(pattern.substr(0, star));
  const std::string start = LastName(pattern.substr(0, star));  // "pod_*"
  for (const DirectoryEntry& entry : EntriesOf(view, above)) {
    if (entry.type != FileType::kDirectory || !entry.name.starts_with(start)) continue;
    for (auto& path : Matches(view, JoinPath(above, entry.name) + pattern.substr(star + 1))) {
      if (Exists(view, path).value_or(false)) found.push_back(std::move(path));
    }
  }
  return found;
}

}  // namespace

std::string NormalPath(std::string_view path) {
  std::string normal;
  for (const auto each : std::views::split(path, '/')) {
    const std::string_view part(each);
    if (!part.empty() && part != ".") normal.append("/").append(part);
  }
  return normal.empty() ? "/" : normal;
}

std::optional<std::string_view> After(std::string_view path, std::string_view place) {
  if (!path.starts_with(place)) return std::nullopt;
  std::string_view rest = path.substr(place.size());
  if (!place.ends_with('/') && !rest.empty() && rest.front() != '/') return std::nullopt;
  while (rest.starts_with('/')) rest.remove_prefix(1);
  return rest;
}

std::span<const Place> NodeFiles::Places() const {
  if (!kind_->places.empty()) return kind_->places;
  if (IsDirectory(*view_, "ostree/deploy")) return kOstree;
  if (IsDirectory(*view_, ".state")) return kPersistent;
  if (IsDirectory(*view_, "var/lib") || IsDirectory(*view_, "etc")) return kNodeRoot;
  for (const auto& [sign, places] : kOtherRoots) {
    if (IsDirectory(*view_, sign)) return places;
  }
  return kVar;
}

std::vector<NodeMount> NodeFiles::ReadMounted() const {
  std::vector<NodeMount> mounted;
  const auto add = [&](std::string what, std::string_view at, std::string_view options) {
    using From = NodeMount::From;
    const auto path = at.size() > 1 ? PathOf(at) : std::nullopt;
    if (!path) return;
    NodeMount mount{NormalPath(at), std::move(what), From::kElsewhere, *path};
    for (const std::string& option : SplitList(options)) {
      if (option.ends_with("bind")) mount.from = From::kDirectory;
      if (option.starts_with("subvol")) mount.from = From::kSubvolume;
      if (option.starts_with("subvol=")) mount.what = NormalPath(option.substr(7));
    }
    // What is mounted already is what is seen; and a view may show one subvolume alone.
    const std::uint64_t storage = view_->StorageOf(*path);
    const bool is_seen = mount.from == From::kSubvolume
                             ? !IsDirectory(*view_, mount.what.substr(1))
                             : storage != 0 && storage != view_->StorageOf(ParentPath(*path));
    if (!is_seen && (mount.from == From::kElsewhere || !above_))
      mounted.push_back(std::move(mount));
  };
  for (const MountEntry& entry :
       ParseMountTable(Text("/etc/fstab").value_or(""), MountTableFormat::kFstab)) {
    add(entry.source, entry.target, entry.options);
  }
  constexpr std::string_view kUnits = "/etc/systemd/system";
  for (const std::string& name : Names(kUnits)) {
    if (!name.ends_with(".mount")) continue;
    Variables unit = ReadVariableLines(Text(fmt::format("{}/{}", kUnits, name)).value_or(""));
    add(unit["What"], unit["Where"], unit["Options"]);
  }
  std::ranges::sort(mounted, std::greater(), [](const NodeMount& one) { return one.at.size(); });
  return mounted;
}

const NodeMount* NodeFiles::Follow(std::string& path) const {
  constexpr int kMostBinds = 8;
  for (int binds = 0;; ++binds) {
    const auto found = std::ranges::find_if(
        mounted_, [&](const NodeMount& one) { return After(path, one.at).has_value(); });
    if (found == mounted_.end()) return nullptr;
    if (found->from != NodeMount::From::kDirectory || binds == kMostBinds) return &*found;
    path = NormalPath(fmt::format("{}/{}", found->what, *After(path, found->at)));
  }
}

const NodeMount* NodeFiles::MountOf(std::string_view node_path) const {
  std::string path(node_path);
  const NodeMount* const mount = Follow(path);
  return mount != nullptr && mount->from == NodeMount::From::kSubvolume ? nullptr : mount;
}

std::vector<std::string> NodeFiles::PathsOf(std::string_view node_path) const {
  if (!node_path.starts_with('/')) return {};
  std::string path = NormalPath(node_path);
  const NodeMount* const mount = Follow(path);
  std::optional<std::string> pattern;
  if (mount != nullptr) {
    if (mount->from != NodeMount::From::kSubvolume) return {};
    pattern = JoinPath(mount->what.substr(1), *After(path, mount->at));
  } else if (above_) {
    pattern = JoinPath(*above_, std::string_view(path).substr(1));
  } else if (!kind_->data_directory.empty()) {
    for (const Place& place : Places()) {
      const auto rest = After(path, place.node);
      if (rest && !pattern) pattern = JoinPath(place.volume, *rest);
    }
  }
  // A hostile manifest may say "/var/../..".
  if (!pattern || !IsCleanPath(*pattern)) return {};
  return Matches(*view_, *pattern);
}

std::optional<std::string> NodeFiles::PathOf(std::string_view node_path) const {
  const auto paths = PathsOf(node_path);
  if (paths.empty()) return std::nullopt;
  if (paths.size() == 1) return paths.front();
  return std::ranges::max(paths, {}, [&](const std::string& path) {
    const auto status = view_->Stat(path);
    return status ? status->modified : TimeNs{};
  });
}

std::optional<std::string> NodeFiles::Find(std::string_view node_path) const {
  auto path = PathOf(node_path);
  if (!path || !Exists(*view_, *path).value_or(false)) return std::nullopt;
  return path;
}

std::optional<std::string> NodeFiles::Text(std::string_view node_path) const {
  const auto path = PathOf(node_path);
  const auto bytes = path ? ReadWhole(*view_, *path, kMaxText) : Result<Bytes>(Bytes());
  if (!bytes && bytes.error().code == "too-large") {
    skipped_.insert(fmt::format("ignored {}: it is larger than the limit of {}",
                                Printable(Shown(*path)), FormatSize(kMaxText)));
  }
  if (!path || !bytes) return std::nullopt;
  return PlainText(AsText(*bytes));
}

bool NodeFiles::IsTooLarge(std::string_view node_path) const {
  const auto path = PathOf(node_path);
  if (!path) return false;
  const auto file = view_->Open(*path);
  return file && (*file)->size() > kMaxText;
}

std::vector<std::string> NodeFiles::Names(std::string_view node_path) const {
  std::vector<std::string> names;
  const auto path = PathOf(node_path);
  if (!path) return names;
  for (const DirectoryEntry& entry : EntriesOf(*view_, *path)) names.push_back(entry.name);
  return names;
}

bool IsDirectory(const FileView& view, std::string_view path) {
  const auto status = view.Stat(path);
  return status && status->type == FileType::kDirectory;
}

bool HoldsMember(const FileView& view, std::string_view path) {
  return IsDirectory(view, JoinPath(path, "member")) ||
         IsDirectory(view, JoinPath(path, "member/snap"));
}

}  // namespace rescue::node
