#include "rescue/advice/node/layout.h"

#include "rescue/advice/node/certificates.h"
#include "rescue/advice/node/configured.h"
#include "rescue/advice/node/program_version.h"
#include "rescue/advice/node/unconfigured.h"
#include "rescue/advice/node/unit.h"

namespace rescue::node {
namespace {

// What the operator should know before the node starts with this manifest again.
void AddWarnings(const Manifest& manifest, const NodeFiles& files, Layout& layout) {
  const std::string where = Printable(files.Shown(layout.manifest));
  const auto warn = [&](std::string text) {
    layout.warnings.push_back(where + ": " + std::move(text));
  };
  for (const std::string& note : manifest.notes) {
    layout.unread.push_back(fmt::format("{}: {}", where, note));
  }
  if (manifest.force_new_cluster) {
    // Whoever does not know it loses the first member that joins.
    const auto said = manifest.where.find("force-new-cluster");
    const bool names_file = said != manifest.where.end() && said->second.place.starts_with('/');
    layout.unread.push_back(
        fmt::format("{} is set: at every start, etcd removes all other members and discards "
                    "uncommitted WAL entries; remove the flag",
                    names_file ? Printable(said->second.Text()) : where + ": --force-new-cluster"));
  }
  if (!manifest.config_file.empty()) {
    warn(
        fmt::format("etcd reads {} and ignores its other flags, so values shown from those flags "
                    "may not be in effect",
                    Printable(manifest.config_file)));
  }
  if (manifest.shell_command)
    warn("cannot parse the command that starts etcd, so its flags are unknown");
  if (!layout.log_named.empty()) {
    warn(fmt::format("the WAL is not in the data directory but in {} (--wal-dir)",
                     Printable(layout.log_named)));
  }
  if (!manifest.data_dir.empty() && !manifest.image.empty() &&
      !HostPath(manifest, manifest.data_dir)) {
    // What lies there on the node is not etcd's.
    layout.unread.push_back(
        fmt::format("{}: --data-dir {} is not on a hostPath volume, so etcd's data would be lost "
                    "with its container",
                    where, Printable(manifest.data_dir)));
  }
}

// Returns the node of `found`, with what the place of the data directory adds.
Node DescribeHost(const NodeFiles& files, const Said& found, const Layout& layout) {
  Node host = found.host;
  const NodeKind& kind = *host.kind;
  const std::string file = found.path.empty() ? host.home.source : files.Shown(found.path);
  const std::string usual = host.PathOf(kind.data_directory);
  if (!found.data_directory.empty()) {
    const bool has_setting =
        found.manifest && kind.home.usual.empty() && found.manifest->where.contains("data-dir");
    host.data_directory = {found.data_directory,
                           has_setting ? found.manifest->where.at("data-dir").Text() : file};
  } else if (kind.places.empty() && !usual.contains('*') && files.Find(usual + "/member")) {
    host.data_directory = {usual, "the directory itself"};
  }
  if (layout.user) {
    const std::string& starter = host.unit.is_known() ? host.unit.source : file;
    host.owner = {layout.user->name, found.user ? starter : "the owner of the volume"};
  }
  if (const auto path =
          kind.namespace_file.empty() ? std::nullopt : files.Find(kind.namespace_file)) {
    const std::string text = files.Text(kind.namespace_file).value_or("");
    if (IsDnsLabel(Trimmed(text)))
      host.name_space = {std::string(Trimmed(text)), files.Shown(*path)};
  }
  return host;
}

}  // namespace

Layout MakeLayout(std::string path, const NodeFiles& files, const Said& found) {
  const NodeKind& kind = *found.host.kind;
  Layout layout;
  layout.data_directory = std::move(path);
  layout.manifest = found.path;
  layout.etcd = found.manifest;
  layout.unread = found.warnings;
  std::ranges::copy(files.skipped(), std::back_inserter(layout.unread));
  layout.faults = found.faults;
  layout.is_guessed = found.is_guessed;
  layout.covered_by = found.covered_by;
  layout.supervision = found.supervision;
  layout.user = found.user ? found.user : FindVolumeUser(files.view(), layout.data_directory);
  layout.host = DescribeHost(files, found, layout);
  const auto sqlite =
      kind.sqlite.empty() ? std::nullopt : files.Find(found.host.PathOf(kind.sqlite));
  if (sqlite) layout.sqlite = files.Shown(*sqlite);
  layout.member_hosts = found.member_hosts;
  layout.log_file = found.log_file;
  layout.without_etcd = found.without_etcd;
  // A disk may lack what a running node has.
  const WithoutEtcd& signs = kind.without_etcd;
  if (files.is_machine() && !signs.worker.empty() && files.Find(signs.worker) &&
      !files.Find(signs.server) && !IsEnabled(files, found.host.unit.value)) {
    layout.without_etcd = fmt::format("it is a worker node, without {}", signs.server);
  }
  for (const auto& [flag, usual] : kind.tls) {
    const std::string file = found.host.PathOf(usual);
    const auto place = files.Find(file);
    if (place) layout.tls[flag] = *place;
    if (place && layout.etcd) layout.etcd->tls.try_emplace(flag, file);
  }
  if (!found.manifest) return layout;
  if (found.manifest->mounts.empty() && found.manifest->program.starts_with('/')) {
    const auto program = files.PathOf(found.manifest->program);
    if (program) layout.etcd->version = ReadEtcdVersion(files.view(), *program);
  }
  if (const std::string& named = found.manifest->wal_dir; !named.empty()) {
    // Without a mount there, what etcd wrote is lost with its container.
    const auto host =
        found.manifest->mounts.empty() ? std::optional(named) : HostPath(*found.manifest, named);
    layout.log_named = host.value_or(named);
    layout.log_directory = host ? files.PathOf(*host).value_or("") : "";
  }
  for (const auto& [flag, file] : found.manifest->tls) {
    const std::string on_node = HostPath(*found.manifest, file).value_or(file);
    layout.tls[flag] = files.PathOf(on_node).value_or("");
    const auto status = files.view().Stat(layout.tls[flag]);
    if (status && status->type == FileType::kRegular && status->size > kMaxPemSize) {
      layout.unread.push_back(
          fmt::format("{} (--{}) was not checked: it is larger than the limit of {}",
                      Printable(on_node), flag, FormatSize(kMaxPemSize)));
    }
  }
  if (layout.log_directory == JoinPath(layout.data_directory, "member/wal")) {
    layout.log_named = layout.log_directory = "";
  }
  TakeSettings(layout.host, *layout.etcd);
  AddWarnings(*found.manifest, files, layout);
  return layout;
}

std::string PlaceOfFlags(const Layout& layout, const Origin& origin) {
  if (layout.manifest.empty()) return {};
  std::string file = origin.place.starts_with('/') ? origin.place : "/" + layout.manifest;
  if (file.ends_with("/config.v2.json") || file.ends_with("/userdata/config.json")) {
    return fmt::format(
        "the Compose file, unit or command that creates container {}, and create it again{}",
        Printable(layout.host.container.value, 80),
        layout.host.in_layer.empty() ? "" : " only after its data has been copied to a volume");
  }
  // An upgrade overwrites the unit of a package. Its EnvironmentFile= overrides its variables.
  if (!file.contains("/lib/systemd/")) return file;
  if (layout.etcd && !layout.etcd->variables_file.empty() && !origin.name.starts_with("--"))
    return layout.etcd->variables_file;
  return fmt::format("a drop-in (`systemctl edit {}`)", ShellWord(layout.host.unit.value));
}

Supervision SupervisionOf(const NodeKind& kind, const Layout* layout) {
  return layout != nullptr && layout->supervision != Supervision() ? layout->supervision
                                                                   : kind.supervision;
}

}  // namespace rescue::node
