#include "rescue/advice/node/layout.h"

#include "rescue/advice/node/configured.h"
#include "rescue/advice/node/etcdctl.h"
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

// A unit that runs etcd in a container has its etcdctl there, too.
const NodeKind& InContainer(const NodeKind& kind, const Container& container) {
  // A row, which stays. NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter)
  if (container.name.empty() || !kind.procedures.etcdctl.program.empty()) return kind;
  return WithEtcdctl(kind,
                     {.exec = container.runtime + " exec",
                      .program = ShellWord(Printable(container.name, 200)) + " etcdctl"},
                     Told::kInContainer);
}

}  // namespace

Layout MakeLayout(std::string path, const NodeFiles& files, const NodeKind& kind,
                  const Said& found) {
  Layout layout;
  layout.kind = &kind;
  layout.data_directory = std::move(path);
  layout.manifest = found.path;
  layout.etcd = found.manifest;
  layout.unread = found.warnings;
  layout.faults = found.faults;
  layout.covered_by = found.covered_by;
  layout.supervision = found.supervision;
  layout.user = found.user ? found.user : FindVolumeUser(files.view(), layout.data_directory);
  layout.container = found.container;
  layout.is_manifest_moved = found.is_manifest_moved;
  const auto sqlite = kind.sqlite.empty() ? std::nullopt : files.Find(kind.sqlite);
  if (sqlite) layout.sqlite = files.Shown(*sqlite);
  layout.member_hosts = found.member_hosts;
  layout.log_file = found.log_file;
  layout.without_etcd = found.without_etcd;
  // A disk may lack what a running node has.
  const WithoutEtcd& signs = kind.without_etcd;
  if (files.is_machine() && !signs.worker.empty() && files.Find(signs.worker) &&
      !files.Find(signs.server) && !IsEnabled(files, kind.unit)) {
    layout.without_etcd = fmt::format("it is a worker node, without {}", signs.server);
  }
  for (const auto& [flag, file] : kind.tls) {
    const auto place = files.Find(file);
    if (place) layout.tls[flag] = *place;
    if (place && layout.etcd) layout.etcd->tls.try_emplace(flag, file);
  }
  if (!found.manifest) return layout;
  layout.kind = &WithArguments(InContainer(kind, found.container), *found.manifest);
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
    layout.tls[flag] = files.PathOf(HostPath(*found.manifest, file).value_or(file)).value_or("");
  }
  if (layout.log_directory == JoinPath(layout.data_directory, "member/wal")) {
    layout.log_named = layout.log_directory = "";
  }
  AddWarnings(*found.manifest, files, layout);
  return layout;
}

std::string PlaceOfFlags(const Layout& layout) {
  if (layout.manifest.ends_with("/config.v2.json") ||
      layout.manifest.ends_with("/userdata/config.json")) {
    return fmt::format(
        "the Compose file, unit or command that creates container {}, and create it "
        "again",
        Printable(layout.container.name, 80));
  }
  return layout.manifest.empty() ? "" : "/" + layout.manifest;
}

Supervision SupervisionOf(const NodeKind& kind, const Layout* layout) {
  return layout != nullptr && layout->supervision != Supervision() ? layout->supervision
                                                                   : kind.supervision;
}

std::vector<Setting> FactsOf(const Layout& layout) {
  std::vector<Setting> facts;
  if (!layout.etcd) return facts;
  const Manifest& etcd = *layout.etcd;
  const auto add = [&](std::string_view name, std::string value, const char* flag) {
    const auto where = etcd.where.find(flag);
    if (value.empty()) return;
    facts.push_back(
        {name, std::move(value), where == etcd.where.end() ? "" : where->second.Text()});
  };
  const auto list = [](const auto& texts) { return fmt::format("{}", fmt::join(texts, ",")); };
  add("data directory", etcd.data_dir, "data-dir");
  add("WAL directory", etcd.wal_dir, "wal-dir");
  add("name", etcd.name, "name");
  add("peer URLs", list(etcd.initial_advertise_peer_urls), "initial-advertise-peer-urls");
  add("client URLs", list(etcd.advertise_client_urls), "advertise-client-urls");
  add("quota", etcd.quota_backend_bytes, "quota-backend-bytes");
  add("version", etcd.version, "");
  return facts;
}

}  // namespace rescue::node
