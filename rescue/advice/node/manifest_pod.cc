// Reads etcd's command, variables and volumes from a static pod.
#include "rescue/advice/node/manifest_forms.h"
#include "rescue/common/base/text_encoding.h"

namespace rescue::node {
namespace {

// The container that runs etcd, beside others that talk to it: by its name, by what it starts, or
// because it is alone in a pod that is called so.
YAML::Node EtcdContainer(const YAML::Node& pod) {
  const auto containers = Items(Field(Field(pod, "spec"), "containers"));
  for (const YAML::Node& container : containers) {
    if (Text(Field(container, "name")) == "etcd") return container;
  }
  for (const YAML::Node& container : containers) {
    auto command = Texts(Field(container, "command"));
    std::ranges::copy(Texts(Field(container, "args")), std::back_inserter(command));
    if (ArgumentsOfEtcd(WithoutShell(command, {}).command)) return container;
  }
  const bool is_etcd = Text(Field(Field(pod, "metadata"), "name")).starts_with("etcd");
  return is_etcd && containers.size() == 1 && containers.front().IsMap()
             ? containers.front()
             : YAML::Node(YAML::NodeType::Undefined);
}

YAML::Node OnlyContainer(const YAML::Node& pod) {
  const auto containers = Items(Field(Field(pod, "spec"), "containers"));
  return containers.empty() ? YAML::Node(YAML::NodeType::Undefined) : containers.front();
}

Variables ReadVariables(const YAML::Node& container) {
  Variables variables;
  for (const YAML::Node& entry : Items(Field(container, "env"))) {
    const std::string name = Text(Field(entry, "name"));
    if (name.empty()) continue;
    // A value from elsewhere is known to the cluster only.
    variables[name] = Field(entry, "valueFrom").IsDefined()
                          ? fmt::format("$({})", name)
                          : ExpandVariables(Text(Field(entry, "value")), variables);
  }
  return variables;
}

std::vector<Mount> ReadMounts(const YAML::Node& pod, const YAML::Node& container) {
  std::map<std::string, std::string> host_paths;
  for (const YAML::Node& volume : Items(Field(Field(pod, "spec"), "volumes"))) {
    const std::string path = Text(Field(Field(volume, "hostPath"), "path"));
    if (!path.empty()) host_paths[Text(Field(volume, "name"))] = path;
  }
  std::vector<Mount> mounts;
  for (const YAML::Node& mount : Items(Field(container, "volumeMounts"))) {
    const auto host = host_paths.find(Text(Field(mount, "name")));
    const std::string at = Text(Field(mount, "mountPath"));
    if (host == host_paths.end() || at.empty()) continue;
    std::string below = Text(Field(mount, "subPath"));
    mounts.push_back({at, below.empty() ? host->second : host->second + "/" + below});
  }
  return mounts;
}

// "registry.k8s.io/etcd:3.5.16-0@sha256:..." -> "3.5.16"
std::string VersionOf(std::string_view image) {
  image = image.substr(0, image.find('@'));
  const std::size_t colon = image.rfind(':');
  if (colon == std::string_view::npos || image.find('/', colon) != std::string_view::npos)
    return {};
  std::string_view tag = image.substr(colon + 1);
  if (tag.starts_with('v')) tag.remove_prefix(1);
  tag = tag.substr(0, tag.find_first_not_of("0123456789."));
  const bool usable = std::ranges::count(tag, '.') == 2 && !tag.contains("..") &&
                      !tag.starts_with('.') && !tag.ends_with('.');
  return usable ? std::string(tag) : std::string();
}

// Returns the words of a container's `command` or `args`. YAML appends a line that is indented too
// far to the one above. Such flags are returned as they were meant, and added to `faults`.
std::vector<std::string> ReadArguments(const YAML::Node& list, std::vector<LineFault>& faults) {
  std::vector<std::string> words;
  if (!list.IsDefined() || !list.IsSequence()) return words;
  for (const YAML::Node& item : list) {
    const std::string scalar = item.IsScalar() ? item.Scalar() : "";
    std::vector<std::string> parts = WordsOf(scalar);
    const bool has_next_item = parts.size() > 2 && parts[1] == "-" && parts[2].starts_with("--");
    const bool has_two_flags =
        parts.size() > 1 && parts[0].starts_with("--") && parts[1].starts_with("--");
    if (item.Tag() == "!" || (!has_next_item && !has_two_flags)) {
      words.push_back(scalar);
      continue;
    }
    const int line = item.Mark().line + 1;
    faults.push_back(
        has_next_item
            ? LineFault{line + 1, "it is indented too far, so YAML appends it to the line above"}
            : LineFault{line,
                        "the next flag is appended to this one, because it lacks its \"- \""});
    std::erase(parts, "-");
    std::ranges::move(parts, std::back_inserter(words));
  }
  return words;
}

}  // namespace

ParsedManifest FromPod(const YAML::Node& pod, std::string_view path, ManifestForm form) {
  const YAML::Node kind = Field(pod, "kind");
  if (!kind.IsDefined()) return Damaged("the manifest has no \"kind: Pod\" line");
  if (Text(kind) != "Pod") {
    return Damaged(fmt::format("the kind is {}, not Pod", Printable(Text(kind), 40)),
                   kind.Mark().line);
  }
  const YAML::Node container =
      form == ManifestForm::kApiServer ? OnlyContainer(pod) : EtcdContainer(pod);
  if (!container.IsDefined()) return Damaged("the manifest has no container that runs etcd");

  const Variables variables = ReadVariables(container);
  std::vector<LineFault> faults;
  std::vector<std::string> words = ReadArguments(Field(container, "command"), faults);
  const auto arguments = ReadArguments(Field(container, "args"), faults);
  // Without a command, the image's own entry point is etcd and args are its arguments.
  if (words.empty() && !ArgumentsOfEtcd(WithoutShell(arguments, variables).command)) {
    words.emplace_back("etcd");
  }
  words.insert(words.end(), arguments.begin(), arguments.end());
  for (std::string& word : words) word = ExpandVariables(word, variables);
  Manifest manifest = ManifestOf(words, variables, path);
  manifest.faults = std::move(faults);
  manifest.container = Text(Field(container, "name"));
  manifest.image = Text(Field(container, "image"));
  manifest.version = VersionOf(manifest.image);
  manifest.program.clear();
  manifest.mounts = ReadMounts(pod, container);
  manifest.directory = Text(Field(container, "workingDir"));
  return manifest;
}

}  // namespace rescue::node
