#include "rescue/advice/node/unconfigured.h"

#include <ranges>

#include "rescue/advice/node/unit.h"
#include "rescue/common/base/text_encoding.h"

namespace rescue::node {
namespace {

constexpr std::string_view kCopyWords[] = {
    "bak",      "bk",  "backup",  "backups", "old",    "orig",   "copy",   "part",
    "replaced", "tmp", "corrupt", "broken",  "rejoin", "rescue", "before", "unfinished"};
// Bounds the work beside a data directory whose parent is very large.
constexpr std::size_t kMaxUnrelatedNeighbors = 500;
// The state directories of these units have the data of other programs.
constexpr std::string_view kRuntimeUnits[] = {"docker", "containerd", "kubelet", "crio", "podman"};

std::vector<std::string> WordsInName(std::string name) {
  std::ranges::replace_if(name, [](unsigned char c) { return std::isalnum(c) == 0; }, ' ');
  return WordsOf(LowerCase(name));
}

bool MarksCopy(const std::string& word) {
  // A year with a month and a day, or seconds since 1970.
  const bool is_timestamp = word.size() >= 8 && word.size() <= 14 &&
                            word.find_first_not_of("0123456789") == std::string::npos;
  return is_timestamp || compat::Contains(kCopyWords, word);
}

NodeFiles FilesAround(const FileView& root, std::string_view path) {
  return {root, KindOf("service"), path.starts_with("host/") ? "host" : ""};
}

// Returns false only if the definitions of all containers were read, and none has the volume.
bool MayBeUsedByContainer(const FileView& root, const std::string& volume) {
  const std::string engine = ParentPath(ParentPath(volume));
  const std::pair<const char*, const char*> definitions[] = {
      {"containers", "config.v2.json"}, {"overlay-containers", "userdata/config.json"}};
  for (const auto& [folder, file] : definitions) {
    const std::string containers = JoinPath(engine, folder);
    const auto entries = root.List(containers);
    if (!entries && !IsNotFound(entries.error())) return true;
    for (const DirectoryEntry& entry : EntriesOf(root, containers)) {
      if (entry.type != FileType::kDirectory) continue;
      const auto text =
          ReadWhole(root, fmt::format("{}/{}/{}", containers, entry.name, file), kMiB);
      if (!text || AsText(*text).contains(LastName(volume))) return true;
    }
  }
  return false;
}

}  // namespace

DataDirectory JudgeUnconfigured(std::string_view path, std::optional<std::string_view> own) {
  DataDirectory entry{Role::kSetAside};
  entry.layout.data_directory = path;
  const std::string name = LastName(path);
  // The names above a volume are the runtime's, or those of a pod.
  const std::size_t volumes = path.rfind("/volumes/");
  const std::string_view chosen = volumes == std::string_view::npos ? path : path.substr(volumes);
  if (own && ParentPath(path) == *own) {
    entry.evidence = Evidence::kInside;
    // The operator may have named the parent of a data directory, such as that of Debian's default.
    if (!name.contains("member") && std::ranges::none_of(WordsInName(name), MarksCopy)) {
      entry.role = Role::kUnknown;
    }
  } else if (own && ParentPath(path) == ParentPath(*own) &&
             (name.contains(LastName(*own)) || name.starts_with("member"))) {
    entry.evidence = Evidence::kNamedAfter;
  } else if (std::ranges::any_of(WordsInName(std::string(chosen)), MarksCopy)) {
    entry.evidence = Evidence::kCopyName;
  } else {
    entry.role = Role::kUnknown;
  }
  return entry;
}

std::vector<DataDirectory> FindDataAround(const FileView& view, const std::string& data_directory) {
  std::vector<DataDirectory> found;
  for (const std::string& parent : std::set{data_directory, ParentPath(data_directory)}) {
    std::size_t unrelated = 0;
    for (const auto& [name, type] : EntriesOf(view, parent)) {
      const std::string path = JoinPath(parent, name);
      if (type != FileType::kDirectory || path == data_directory) continue;
      if (path == JoinPath(data_directory, "member")) continue;
      DataDirectory entry = JudgeUnconfigured(path, data_directory);
      if (!entry.is_copy_of_own() && ++unrelated > kMaxUnrelatedNeighbors) continue;
      // Many directories have a snap/, so that alone counts only if the name is related.
      if (IsDirectory(view, JoinPath(path, "member/snap")) ||
          (entry.is_copy_of_own() && IsDirectory(view, JoinPath(path, "snap")))) {
        found.push_back(std::move(entry));
      }
    }
  }
  std::ranges::stable_sort(found, {}, &DataDirectory::evidence);
  return found;
}

bool MayBeUsedInstead(std::string_view path, const DataDirectory& entry) {
  const Layout& usual = entry.layout;
  // A distribution uses only its own directory.
  return IsDefaultInUse(entry) && !usual.etcd && usual.host.kind->home.usual.empty() &&
         !usual.host.kind->data_directory.contains('*') &&
         JudgeUnconfigured(path, usual.data_directory).evidence == Evidence::kNamedAfter;
}

// etcd-wrapper changes the mode of every file at each start, which only the owner may do. The
// sidecar, which runs as the same user, creates safe_guard. The pod's fsGroup has the user's number.
std::optional<EtcdUser> FindVolumeUser(const FileView& view, std::string_view data_directory) {
  if (LastName(data_directory) != LastName(KindOf("gardener").data_directory)) return std::nullopt;
  const auto owner_of = [&](std::string_view path) {
    const auto status = view.Stat(path);
    return status ? std::optional(status->attributes) : std::nullopt;
  };
  const std::string volume = ParentPath(data_directory);
  auto owner = owner_of(data_directory);
  if (!owner || owner->uid == 0) owner = owner_of(JoinPath(volume, "safe_guard"));
  if (!owner) {
    owner = owner_of(volume);
    if (owner && owner->uid == 0) owner->uid = owner->gid;
  }
  if (!owner || owner->uid == 0) return std::nullopt;
  return EtcdUser{std::to_string(owner->uid), owner->uid, owner->gid};
}

std::string FindOwningUnit(const FileView& root, std::string_view data_directory) {
  constexpr std::ptrdiff_t kMaxDepthBelowUnit = 2;
  const auto below =
      After(data_directory, data_directory.starts_with("host/") ? "host/var/lib" : "var/lib");
  if (!below || !LastName(*below).contains("etcd") ||
      JudgeUnconfigured(*below).role == Role::kSetAside ||
      std::ranges::count(*below, '/') > kMaxDepthBelowUnit) {
    return {};
  }
  std::string unit(below->substr(0, below->find('/')));
  // The files of a unit that has a row say where its data is.
  const bool is_known =
      compat::Contains(NodeKinds(), unit, &NodeKind::unit) || compat::Contains(kRuntimeUnits, unit);
  return !is_known && ReadUnit(FilesAround(root, data_directory), unit) ? unit : "";
}

std::string ContainerVolumeOf(std::string_view data_directory) {
  const std::string path = fmt::format("{}/", data_directory);
  const std::string volume = path.substr(0, path.find("/_data/"));
  return volume != path && LastName(ParentPath(volume)) == "volumes" ? volume : "";
}

void DescribeByPlace(const FileView& root, Layout& layout) {
  if (const std::string name = FindOwningUnit(root, layout.data_directory); !name.empty()) {
    const NodeFiles files = FilesAround(root, layout.data_directory);
    const Unit unit = ReadUnit(files, name).value_or(Unit());
    layout.host.kind = &KindOf("service");
    layout.host.unit = {name, unit.path};
    layout.host.is_built_in = true;
    layout.supervision = unit.supervision;
    return;
  }
  const std::string volume = ContainerVolumeOf(layout.data_directory);
  if (volume.empty() || layout.etcd || MayBeUsedByContainer(root, volume)) return;
  layout.host.unused_volume = {LastName(volume), "/" + volume};
}

}  // namespace rescue::node
