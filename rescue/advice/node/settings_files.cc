#include "rescue/advice/node/settings_files.h"

#include <ranges>

#include "rescue/common/base/text_encoding.h"

namespace rescue::node {
namespace {

std::string AbsolutePath(const Manifest& etcd, const std::string& path) {
  return path.empty() || path.starts_with('/') ? path : NormalPath(etcd.directory + "/" + path);
}

// Returns the value of a setting in a file that cannot be parsed as a whole, if exactly one line has
// that setting and is valid by itself.
std::string SalvageSetting(std::string_view text, std::string_view key,
                           std::string Manifest::* field) {
  std::vector<std::string_view> lines;
  for (const auto part : std::views::split(text, '\n')) {
    const std::string_view line = Trimmed(std::string_view(part));
    if (line.starts_with(key)) lines.push_back(line);
  }
  if (lines.size() != 1) return {};
  const auto read = ParseSettings(lines.front(), "", ManifestForm::kYaml);
  return read ? (*read).*field : "";
}

// etcd will ignore its flags once the file is corrected, so only the file can name its directories.
void SalvageDirectories(const NodeFiles& files, const std::string& node_path, Manifest& etcd) {
  const std::string text = files.Text(node_path).value_or("");
  for (const auto& [key, field] :
       {std::pair("data-dir", &Manifest::data_dir), std::pair("wal-dir", &Manifest::wal_dir)}) {
    etcd.*field = SalvageSetting(text, key, field);
    etcd.where[key] = {key, ShownPath(files, node_path)};
  }
}

// A file that is not on a mounted volume may be part of the container's image.
bool IsVisibleOnNode(const Manifest& etcd, const std::string& path) {
  if (etcd.mounts.empty()) return etcd.image.empty() && !etcd.program.empty();
  const Mount* const mount = FindMount(etcd, path);
  return mount != nullptr && mount->container_path != "/" && mount->unmounted.empty();
}

}  // namespace

std::string ShownPath(const NodeFiles& files, std::string_view node_path) {
  const auto path = files.PathOf(node_path);
  return path ? files.Shown(*path) : std::string(node_path);
}

bool IsKnownToBeMissing(const NodeFiles& files, std::string_view node_path) {
  constexpr std::string_view kVolatile[] = {"/run", "/var/run", "/tmp", "/dev"};
  const auto is_below = [&](std::string_view top) { return After(node_path, top).has_value(); };
  if (node_path.find_first_of("$%*?[") != std::string_view::npos ||
      std::ranges::any_of(kVolatile, is_below)) {
    return false;
  }
  const auto path = files.PathOf(node_path);
  return path && !Exists(files.view(), *path).value_or(true);
}

void AddFaults(std::span<const ConfigurationFault> faults, Said& said) {
  for (const ConfigurationFault& fault : faults) {
    if (compat::Contains(said.faults, fault)) continue;
    said.faults.push_back(fault);
    said.warnings.push_back(LineFault{fault.line, fault.reason}.Text(fault.file));
  }
}

std::optional<std::string> ReadSettingsText(const NodeFiles& files, std::string_view node_path,
                                            std::vector<ConfigurationFault>& faults) {
  const auto path = files.Find(node_path);
  if (!path) return std::nullopt;
  const auto bytes = ReadWhole(files.view(), *path, kMaxManifestBytes);
  if (bytes) return PlainText(AsText(*bytes));
  const Error& error = bytes.error();
  // A drop-in is switched off by a link to /dev/null.
  const auto status = files.view().Stat(*path);
  const bool is_file_or_directory =
      status && (status->type == FileType::kRegular || status->type == FileType::kDirectory);
  if (error.code == "permission" || !is_file_or_directory) return std::nullopt;
  faults.push_back({files.Shown(*path), 0,
                    status->type == FileType::kDirectory ? "it is a directory" : error.message});
  return std::nullopt;
}

std::optional<Manifest> ReadSettingsFile(const NodeFiles& files, std::string_view node_path,
                                         ManifestForm form, Said& said,
                                         const SettingsOptions& options) {
  const std::string shown = ShownPath(files, node_path);
  std::vector<ConfigurationFault> faults;
  const auto text = ReadSettingsText(files, node_path, faults);
  AddFaults(faults, said);
  if (!text) {
    if (faults.empty() && files.Find(node_path)) {
      said.warnings.push_back(fmt::format("cannot read {}", Printable(shown)));
    }
    return std::nullopt;
  }
  auto manifest = ParseSettings(*text, shown, form, options.variables);
  if (!manifest) {
    const LineFault& fault = manifest.error();
    if (!options.may_be_empty || fault.reason != kFileIsEmpty) {
      AddFaults(std::array{ConfigurationFault{shown, fault.line, fault.reason}}, said);
    }
    return std::nullopt;
  }
  for (const LineFault& fault : manifest->faults) {
    said.faults.push_back({shown, fault.line, fault.reason});
  }
  return *std::move(manifest);
}

void TakeFile(const NodeFiles& files, std::string_view node_path, const NodeKind& kind,
              Said& said) {
  const auto path = files.Find(node_path);
  if (!path) return;
  said.path = *path;
  const bool is_yaml_of_etcd = kind.form == ManifestForm::kPod || kind.form == ManifestForm::kYaml;
  said.manifest = ReadSettingsFile(files, node_path, kind.form, said,
                                   {.variables = kind.variables, .may_be_empty = !is_yaml_of_etcd});
}

void FollowConfigFile(const NodeFiles& files, Said& said) {
  Manifest& manifest = *said.manifest;
  if (manifest.config_file.empty()) return;
  const std::string inside = AbsolutePath(manifest, manifest.config_file);
  const std::string path = HostPath(manifest, inside).value_or(inside);
  const std::string shown = ShownPath(files, path);
  const std::size_t earlier_faults = said.faults.size();
  if (IsVisibleOnNode(manifest, inside) && IsKnownToBeMissing(files, path)) {
    AddFaults(
        std::array{ConfigurationFault{shown, 0, "it does not exist, but --config-file names it"}},
        said);
  }
  auto config = ReadSettingsFile(files, path, ManifestForm::kYaml, said);
  if (!config) {
    manifest.settings_file = path;
    if (said.faults.size() > earlier_faults) SalvageDirectories(files, path, manifest);
    return;
  }
  for (const std::string& note : std::exchange(config->notes, {})) {
    said.warnings.push_back(fmt::format("{}: {}", shown, note));
  }
  config->container = manifest.container;
  config->image = manifest.image;
  config->version = manifest.version;
  config->program = manifest.program;
  config->mounts = manifest.mounts;
  config->flags = manifest.flags;
  config->directory = manifest.directory;
  config->settings_file = path;
  manifest = *std::move(config);
}

void FollowMounts(Said& said) {
  Manifest& etcd = *said.manifest;
  etcd.data_dir = AbsolutePath(etcd, etcd.data_dir);
  etcd.wal_dir = AbsolutePath(etcd, etcd.wal_dir);
  if (etcd.data_dir.empty()) return;
  said.data_directory = HostPath(etcd, etcd.data_dir).value_or(etcd.data_dir);
  if (const Mount* const mount = FindMount(etcd, etcd.data_dir)) said.covered_by = mount->unmounted;
}

}  // namespace rescue::node
