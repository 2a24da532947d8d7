#include "rescue/advice/node/moved_manifest.h"

#include "rescue/advice/node/address.h"
#include "rescue/common/base/whole_file.h"

namespace rescue::node {
namespace {

// Where people put a static pod's manifest to stop it; the first is what this program tells them.
constexpr std::string_view kMovedTo[] = {
    "/root",
    "/etc/kubernetes",
    "/etc/kubernetes/*",
    "/tmp",
    "/home/*",
    "/var/tmp",
    "/home/core/assets/manifests-stopped",  // OpenShift's own script
    "/root/*",
    "/home/*/*",
    "/opt",
    "/srv"};

struct ManifestCandidate {
  std::string path;  // in the view
  std::string node_path;
  Bytes content;
  Manifest manifest;
  TimeNs modified = 0;
  bool is_trusted = false;
  bool has_usual_name = false;  // Otherwise it was renamed, for example to etcd.yaml.bak.

  std::string data_directory() const { return HostPath(manifest, manifest.data_dir).value_or(""); }
};

// Returns the node's path of the directory `place` of the view, which matches `pattern`.
std::string NodePathOf(std::string_view pattern, std::string_view place) {
  if (!pattern.ends_with("/*")) return std::string(pattern);
  // Only the last names of a pattern are wildcards.
  return JoinPath(NodePathOf(ParentPath(pattern), ParentPath(place)), LastName(place));
}

std::vector<ManifestCandidate> FindManifests(const NodeFiles& files, ManifestForm form,
                                             std::string_view usual_name) {
  std::vector<ManifestCandidate> found;
  for (const std::string_view folder : kMovedTo) {
    for (const std::string& place : files.PathsOf(folder)) {
      for (const auto& [name, type] : EntriesOf(files.view(), place)) {
        if (type != FileType::kRegular || (!name.contains("etcd") && name != usual_name)) continue;
        const std::string path = JoinPath(place, name);
        const auto status = files.view().Stat(path);
        auto content = ReadWhole(files.view(), path, kMaxManifestBytes);
        if (!status || !content) continue;
        auto manifest = ParseManifest(AsText(*content), files.Shown(path), form);
        if (!manifest || (manifest->data_dir.empty() && name != usual_name)) continue;
        found.push_back({path, JoinPath(NodePathOf(folder, place), name), *std::move(content),
                         *std::move(manifest), status->modified,
                         IsOnlyWritableBy(status->attributes, 0), name == usual_name});
      }
    }
  }
  return found;
}

std::string DescribeManifests(const std::vector<ManifestCandidate>& found) {
  std::vector<std::string> names;
  names.reserve(found.size());
  for (const ManifestCandidate& it : found) {
    names.push_back(Printable(it.node_path, 200) +
                    (it.is_trusted ? "" : " (which a user other than root could have written)"));
  }
  return fmt::format("{} {}", found.size() == 1 ? "the only candidate is" : "the candidates are",
                     JoinWithAnd(names));
}

}  // namespace

void ReadMovedManifest(const NodeFiles& files, const NodeKind& kind, Said& said) {
  std::vector<ManifestCandidate> found =
      FindManifests(files, kind.form, LastName(said.host.manifest.value));
  if (found.empty()) return;
  const ManifestCandidate best = std::ranges::max(found, {}, [](const ManifestCandidate& it) {
    return std::tuple(it.is_trusted, it.has_usual_name, it.modified);
  });
  // Those of a further etcd, such as the one for events, are no candidates.
  std::erase_if(found, [&](const ManifestCandidate& it) {
    return best.has_usual_name && !it.has_usual_name &&
           PeerPortOf(it.manifest) != PeerPortOf(best.manifest);
  });
  const auto differs = [&](const ManifestCandidate& it) { return it.content != best.content; };
  if (!best.is_trusted || std::ranges::any_of(found, differs)) {
    said.host.manifest_doubt = DescribeManifests(found);
  }
  if (!best.is_trusted) return;

  // Its settings are still used if the files that are just as likely describe the same member.
  std::erase_if(found, [&](const ManifestCandidate& it) {
    return !it.is_trusted || it.has_usual_name != best.has_usual_name;
  });
  const auto member_of = [](const ManifestCandidate& it) {
    return std::tuple(it.data_directory(), it.manifest.name,
                      it.manifest.initial_advertise_peer_urls);
  };
  if (std::ranges::count(found, member_of(best), member_of) == std::ssize(found)) {
    said.path = best.path;
    said.manifest = best.manifest;
    said.host.moved_manifest = {best.node_path, files.Shown(best.path)};
    return;
  }
  std::vector<std::string> claims;
  for (const ManifestCandidate& it : found) {
    said.candidates.push_back(it.data_directory());
    claims.push_back(fmt::format("{} specifies {}", files.Shown(it.path), it.data_directory()));
  }
  said.warnings.push_back(fmt::format("cannot determine which manifest etcd uses: {}",
                                      Printable(fmt::to_string(fmt::join(claims, ", ")))));
}

}  // namespace rescue::node
