#include "rescue/advice/node/manifest.h"

#include "rescue/advice/node/manifest_forms.h"
#include "rescue/advice/node/node_files.h"
#include "rescue/common/base/json.h"
#include "rescue/common/base/text_encoding.h"

namespace rescue::node {
namespace {

std::unexpected<Error> ManifestError(std::string_view path, const LineFault& fault) {
  return Fail(ErrorKind::kDataDamaged, "manifest-damaged", fault.Text(path),
              "the data can be repaired without the manifest, but restore a valid manifest before "
              "the node starts");
}

// ETCD_INITIAL_CLUSTER_STATE -> initial-cluster-state
void TakeVariables(const Variables& variables, std::string_view place, Settings& settings) {
  constexpr std::string_view kPrefix = "ETCD_";
  for (const auto& [name, value] : variables) {
    if (!name.starts_with(kPrefix) || value.empty()) continue;
    std::string flag = LowerCase(name.substr(kPrefix.size()));
    std::ranges::replace(flag, '_', '-');
    settings[flag] = {value, {name, std::string(place)}};
  }
}

// "-v /srv/etcd:/var/lib/etcd:rw,Z", "--mount type=bind,src=/srv/etcd,dst=/var/lib/etcd". A volume
// by its name is where Podman or Docker keep them.
std::vector<Mount> MountsOf(const std::vector<std::string>& command) {
  const bool is_podman = std::ranges::any_of(
      command, [](const std::string& word) { return LastName(word) == "podman"; });
  const auto place_of = [&](const std::string& source) {
    if (source.empty() || source.contains('/')) return source;
    return fmt::format("/var/lib/{}/volumes/{}/_data", is_podman ? "containers/storage" : "docker",
                       source);
  };
  std::vector<Mount> mounts;
  for (const std::string& volume : ContainerOptions(command, "-v", "--volume")) {
    const std::size_t colon = volume.find(':');
    if (colon == std::string::npos) continue;
    const std::string at = volume.substr(colon + 1);
    mounts.push_back({at.substr(0, at.find(':')), place_of(volume.substr(0, colon))});
  }
  for (const std::string& mount : ContainerOptions(command, "", "--mount")) {
    Mount& found = mounts.emplace_back();
    std::string subpath;
    for (const std::string& field : SplitList(mount)) {
      const std::string name = field.substr(0, field.find('='));
      const std::string value = field.substr(std::min(name.size() + 1, field.size()));
      if (name == "src" || name == "source") found.host_path = place_of(value);
      if (name == "dst" || name == "destination" || name == "target") found.container_path = value;
      if (name == "volume-subpath" || name == "subpath") subpath = "/" + value;
    }
    found.host_path += subpath;
  }
  return mounts;
}

ParsedManifest ParseText(const std::string& text, std::string_view path, ManifestForm form,
                         const Variables& variables) {
  if (form == ManifestForm::kVariables) return ManifestOf({}, ReadVariableLines(text), path);
  if (form == ManifestForm::kArguments) {
    std::vector<std::string> command = {"etcd"};
    for (const auto& line : SplitCommands(text, variables)) {
      std::ranges::copy(line, std::back_inserter(command));
    }
    return ManifestOf(command, {}, path);
  }
  return ParseYamlForm(text, path, form);
}

}  // namespace

std::unexpected<LineFault> Damaged(std::string_view reason, int line) {
  return std::unexpected(LineFault{line + 1, std::string(reason)});
}

void TakeFlags(const Variables& flags, std::string_view place, Settings& settings) {
  for (const auto& [flag, value] : flags) {
    settings[flag] = {value, {"--" + flag, std::string(place)}};
  }
}

void TakeValues(Manifest& manifest, const Settings& settings) {
  for (const auto& [flag, setting] : settings) manifest.where[flag] = setting.where;
  const auto value = [&](const std::string& flag) {
    const auto it = settings.find(flag);
    if (it == settings.end()) return std::string();
    const std::string& text = it->second.value;
    if (text.find("$(") != std::string::npos || text.find("${") != std::string::npos) {
      manifest.notes.push_back(fmt::format(
          "--{} is {}, which can be resolved only in the running cluster", flag, Printable(text)));
      return std::string();
    }
    return text;
  };
  manifest.name = value("name");
  manifest.data_dir = value("data-dir");
  manifest.wal_dir = value("wal-dir");
  manifest.initial_advertise_peer_urls = SplitList(value("initial-advertise-peer-urls"));
  if (const auto cluster = settings.find("initial-cluster"); cluster != settings.end()) {
    std::vector<std::string> entries = SplitList(cluster->second.value);
    std::erase_if(entries, [](const auto& entry) { return entry.contains('$'); });
    manifest.initial_cluster = ParseInitialCluster(entries);
    std::erase_if(manifest.initial_cluster, [](const auto& member) { return member.name.empty(); });
  }
  manifest.listen_peer_urls = SplitList(value("listen-peer-urls"));
  manifest.listen_client_urls = SplitList(value("listen-client-urls"));
  manifest.advertise_client_urls = SplitList(value("advertise-client-urls"));
  manifest.quota_backend_bytes = value("quota-backend-bytes");
  manifest.max_learners = value("max-learners");
  if (manifest.max_learners.empty()) manifest.max_learners = value("experimental-max-learners");
  manifest.force_new_cluster = IsTrue(value("force-new-cluster"));
  manifest.config_file = value("config-file");
  for (const char* flag : {"cert-file", "key-file", "trusted-ca-file", "peer-cert-file",
                           "peer-key-file", "peer-trusted-ca-file", "client-cert-file",
                           "client-key-file", "peer-client-cert-file", "peer-client-key-file"}) {
    const auto file = settings.find(flag);
    if (file != settings.end() && !file->second.value.contains("$")) {
      manifest.tls[flag] = file->second.value;
    }
  }
}

std::string UsualDirectory(const Manifest& etcd) {
  return fmt::format("{}.etcd", etcd.name.empty() ? "default" : etcd.name);
}

std::vector<raftlog::Member> ParseInitialCluster(const std::vector<std::string>& entries) {
  std::vector<raftlog::Member> members;
  std::map<std::string, std::size_t> positions;
  for (const std::string& entry : entries) {
    const std::size_t equals = entry.find('=');
    const std::string name = equals == std::string::npos ? "" : entry.substr(0, equals);
    const auto [position, is_new] = positions.try_emplace(name, members.size());
    if (is_new) members.emplace_back().name = name;
    members[position->second].peer_urls.push_back(entry.substr(equals + 1));
  }
  return members;
}

std::string UsualPeerUrl(const std::string& address) {
  return Url{"https", address, "2380"}.Text();
}

Manifest ManifestOf(const std::vector<std::string>& command, const Variables& environment,
                    std::string_view place) {
  const auto [inner, variables, is_in_script] = WithoutShell(command, environment);
  Manifest manifest;
  manifest.mounts = MountsOf(inner);
  for (const auto& [name, value] : variables) {
    if (name.ends_with("_ENDPOINTS")) manifest.addresses[name] = value;
  }
  Settings settings;
  TakeVariables(variables, place, settings);
  TakeVariables(
      ReadVariableLines(fmt::format("{}", fmt::join(ContainerOptions(inner, "-e", "--env"), "\n"))),
      place, settings);
  if (const auto arguments = ArgumentsOfEtcd(inner)) {
    manifest.flags = *arguments;
    if (FindRunner(inner) == inner.size())
      manifest.program = inner[inner.size() - arguments->size() - 1];
  } else if (command.size() > 1 && command[1].starts_with("--")) {
    manifest.flags.assign(command.begin() + 1, command.end());  // etcd by another name
  } else {
    manifest.shell_command = !command.empty();
  }
  manifest.is_behind_script = is_in_script || manifest.shell_command;
  TakeFlags(ParseFlags(manifest.flags), place, settings);
  TakeValues(manifest, settings);
  return manifest;
}

std::string LineFault::Text(std::string_view file) const {
  return line == 0 ? fmt::format("read {}: {}", Printable(file), reason)
                   : fmt::format("line {} of {}: {}", line, Printable(file), reason);
}

Result<Manifest> ParseManifest(std::string_view text, std::string_view path, ManifestForm form) {
  auto manifest = ParseSettings(text, path, form);
  if (!manifest) return ManifestError(path, manifest.error());
  return *std::move(manifest);
}

ParsedManifest ParseSettings(std::string_view bytes, std::string_view path, ManifestForm form,
                             const Variables& variables) {
  if (bytes.size() > kMaxManifestBytes) return Damaged("it is larger than 1 MiB");
  std::string text = PlainText(bytes);
  if (Trimmed(text).empty()) return Damaged(kFileIsEmpty);
  // JSON is YAML, except for what it does with letters beyond the first 65536.
  if (const auto document =
          Trimmed(text).starts_with('{') ? ParseJson(text) : Result<nlohmann::json>();
      document && document->is_object()) {
    text = document->dump(2, ' ', false, nlohmann::json::error_handler_t::replace);
  }
  auto manifest = ParseText(text, path, form, variables);
  if (const std::size_t line = manifest ? LineNotInUtf8(text) : 0; line != 0) {
    manifest->notes.push_back(
        fmt::format("line {} is not valid UTF-8: save the file as UTF-8", line));
    if (form != ManifestForm::kVariables && form != ManifestForm::kArguments) {
      manifest->faults.push_back({static_cast<int>(line), "it is not valid UTF-8"});
    }
  }
  return manifest;
}

Result<Manifest> ReadManifest(const FileView& volume, std::string_view path, ManifestForm form,
                              std::string_view shown) {
  const auto bytes = ReadWhole(volume, path, kMaxManifestBytes);
  if (!bytes && bytes.error().code == "too-large")
    return ManifestError(shown, {0, "it is larger than 1 MiB"});
  if (!bytes) return Fail(bytes.error());
  return ParseManifest(AsText(*bytes), shown, form);
}

const Mount* FindMount(const Manifest& manifest, std::string_view container_path) {
  const std::string path = NormalPath(container_path);
  std::size_t longest = 0;
  const Mount* found = nullptr;
  for (const Mount& mount : manifest.mounts) {
    const std::string at = NormalPath(mount.container_path);
    if (!After(path, at) || at.size() <= longest) continue;
    longest = at.size();
    found = &mount;
  }
  return found;
}

std::optional<std::string> HostPath(const Manifest& manifest, std::string_view container_path) {
  const Mount* const mount = FindMount(manifest, container_path);
  if (mount == nullptr) return std::nullopt;
  const std::string path = NormalPath(container_path);
  return NormalPath(
      fmt::format("{}/{}", mount->host_path, *After(path, NormalPath(mount->container_path))));
}

}  // namespace rescue::node
