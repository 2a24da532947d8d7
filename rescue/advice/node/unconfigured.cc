#include "rescue/advice/node/unconfigured.h"

#include <ranges>

#include "rescue/advice/node/unit.h"
#include "rescue/common/base/text_encoding.h"

namespace rescue::node {
namespace {

constexpr std::string_view kCopyWords[] = {
    "bak",      "bk",  "backup",  "backups", "old",    "orig",   "copy",   "part",
    "replaced", "tmp", "corrupt", "broken",  "rejoin", "rescue", "before", "unfinished"};
// The state directories of these units have the data of other programs.
constexpr std::string_view kRuntimeUnits[] = {"docker", "containerd", "kubelet", "crio", "podman"};

std::vector<std::string> WordsInName(std::string name) {
  std::ranges::replace_if(name, [](unsigned char c) { return std::isalnum(c) == 0; }, ' ');
  return WordsOf(LowerCase(name));
}

// A year with a month and a day, or seconds since 1970.
bool IsTimestamp(const std::string& word) {
  return word.size() >= 8 && word.size() <= 14 &&
         word.find_first_not_of("0123456789") == std::string::npos;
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

bool IsNamedLikeCopy(std::string_view path) {
  // The names above a volume are the runtime's, or those of a pod.
  const std::size_t volumes = path.rfind("/volumes/");
  if (volumes != std::string_view::npos) path.remove_prefix(volumes);
  return std::ranges::any_of(WordsInName(std::string(path)), [](const std::string& word) {
    return compat::Contains(kCopyWords, word) || IsTimestamp(word);
  });
}

std::string FindOwningUnit(const FileView& root, std::string_view data_directory) {
  constexpr std::ptrdiff_t kMaxDepthBelowUnit = 2;
  const auto below =
      After(data_directory, data_directory.starts_with("host/") ? "host/var/lib" : "var/lib");
  if (!below || !LastName(*below).contains("etcd") || IsNamedLikeCopy(*below) ||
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
    layout.kind = &BuiltInto(name);
    layout.supervision = ReadUnit(files, name).value_or(Unit()).supervision;
    return;
  }
  const std::string volume = ContainerVolumeOf(layout.data_directory);
  if (volume.empty() || layout.etcd || MayBeUsedByContainer(root, volume)) return;
  layout.kind = &WithStopAndStart(
      *layout.kind, "",
      fmt::format("no container has the volume {}, so create one as before; for a Compose file, "
                  "run `docker compose up -d SERVICE` in its directory",
                  Printable(LastName(volume), 100)),
      "");
}

}  // namespace rescue::node
