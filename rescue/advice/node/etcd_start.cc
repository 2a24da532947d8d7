#include "rescue/advice/node/etcd_start.h"

#include "rescue/advice/node/accounts.h"
#include "rescue/advice/node/address.h"
#include "rescue/advice/node/docker.h"
#include "rescue/advice/node/moved_manifest.h"
#include "rescue/advice/node/program_settings.h"
#include "rescue/advice/node/settings_files.h"
#include "rescue/advice/node/unit.h"
#include "rescue/common/base/text_encoding.h"

namespace rescue::node {
namespace {

constexpr std::string_view kServices = "/etc/systemd/system";

constexpr std::string_view kContainerClients[] = {"docker", "podman", "nerdctl"};

// kubelet starts a pod from every file of its folder, whatever it is called.
void ReadFolder(const NodeFiles& files, const NodeKind& kind, Said& said) {
  const std::string folder = ParentPath(said.host.manifest.value);
  const std::string usual = LastName(said.host.manifest.value);
  for (const std::string& name : files.Names(folder)) {
    const bool is_called_so = name.find("etcd") != std::string::npos;
    if (name == usual || name.starts_with('.') || (said.manifest && !is_called_so)) continue;
    const std::string node_path = JoinPath(folder, name);
    // Only a file with etcd in its name is taken for etcd's broken manifest.
    Said ignored;
    auto other = ReadSettingsFile(files, node_path, kind.form,
                                  is_called_so && !said.manifest ? said : ignored);
    if (!other) continue;
    if (!said.manifest) {
      said.path = files.Find(node_path).value_or("");
      said.manifest = *std::move(other);
      const auto row = std::ranges::find(NodeKinds(), node_path, &NodeKind::manifest);
      if (row != NodeKinds().end()) said.host.kind = &*row;
      said.host.manifest = {node_path, files.Shown(said.path)};
    } else if (PeerPortOf(*other) == PeerPortOf(*said.manifest) &&
               (other->data_dir != said.manifest->data_dir ||
                other->mounts != said.manifest->mounts)) {
      said.warnings.push_back(
          fmt::format("{} also starts an etcd, with --data-dir {}; move that file elsewhere, "
                      "because kubelet reads every file in the manifest directory",
                      Printable(node_path), Printable(other->data_dir)));
    }
  }
}

// Bottlerocket's /etc is made anew at each start, from settings that lie on its disk.
void ReadSettings(const NodeFiles& files, Said& said) {
  constexpr std::string_view kPods =
      "/var/lib/bottlerocket/datastore/current/live/settings/kubernetes/static-pods";
  for (const std::string& name : files.Names(kPods)) {
    const std::string node_path = fmt::format("{}/{}/manifest", kPods, name);
    std::string text = files.Text(node_path).value_or("");
    std::erase(text, '"');
    const auto pod = ParseBase64(Trimmed(text));
    auto manifest = pod ? ParseManifest(AsText(*pod), node_path) : Result<Manifest>(Manifest());
    if (!pod || !manifest) continue;
    said.path = files.Find(node_path).value_or("");
    said.manifest = *std::move(manifest);
    said.host = NodeOfKind(KindOf("eks-anywhere"));
  }
}

// Without a data-dir, etcd uses NAME.etcd in its working directory. Returns false if that directory
// is not known.
bool TakeWorkingDirectory(const NodeFiles& files, const std::string& unit_path, Manifest& etcd) {
  const std::string usual = UsualDirectory(etcd);
  if (etcd.shell_command || !etcd.mounts.empty() || !etcd.image.empty()) return false;
  if (etcd.directory.empty() && !files.Find("/" + usual)) return false;
  etcd.data_dir = usual;
  etcd.where["data-dir"] = {"WorkingDirectory", unit_path};
  return true;
}

void ReadService(const NodeFiles& files, std::string_view service, Said& said) {
  auto unit = ReadUnit(files, service);
  if (!unit) return;
  AddFaults(unit->faults, said);
  // It may start a script, perhaps one that is called etcd.
  const std::string script = unit->command.empty() || files.IsTooLarge(unit->command.front())
                                 ? ""
                                 : files.Text(unit->command.front()).value_or("");
  std::string place = unit->path;
  if (script.starts_with("#!")) {
    place = unit->command.front();
    unit->environment["@"] =
        fmt::format("{}", fmt::join(unit->command.begin() + 1, unit->command.end(), " "));
    unit->command = {"sh", "-c", script};
  }
  Manifest manifest = ManifestOf(unit->command, unit->environment, place);
  for (auto& [flag, where] : manifest.where) {
    if (std::string file = FileOfSetting(*unit, where.name); !file.empty())
      where.place = std::move(file);
  }
  manifest.variables_file = unit->variables_file;
  manifest.directory = unit->directory;
  // A service starts in the root directory, but a script may change to another one.
  const bool has_no_script = !unit->command.empty() && unit->command.front() == manifest.program;
  if (manifest.directory.empty() && has_no_script && !manifest.config_file.empty()) {
    manifest.directory = "/";
  }
  LocateDockerVolumes(files, manifest.mounts);
  const bool says_nothing = manifest.data_dir.empty() && manifest.config_file.empty();
  said.is_guessed = says_nothing && manifest.is_behind_script;
  if (says_nothing && !TakeWorkingDirectory(files, unit->path, manifest)) {
    for (const std::string& note : manifest.notes) {
      said.warnings.push_back(fmt::format("{}: {}", unit->path, note));
    }
    if (!manifest.shell_command) return;
    said.warnings.push_back(fmt::format(
        "{}: cannot parse the command that starts etcd, so its flags are unknown", unit->path));
    return;
  }
  said.path = files.Find(unit->path).value_or("");
  said.manifest = std::move(manifest);
}

// Sets the directory from which kubelet reads static pods, and the manifest's path in it.
void FindManifestDirectory(const NodeFiles& files, Node& host) {
  const Unit kubelet = ReadUnit(files, "kubelet").value_or(Unit());
  const std::string named = ValueOf(kubelet.command, "--config");
  const std::string settings = named.empty() ? "/var/lib/kubelet/config.yaml" : named;
  std::string folder = SettingIn(files, settings, "--staticPodPath");
  if (folder.empty()) folder = ValueOf(kubelet.command, "--pod-manifest-path");
  folder = folder.empty() ? ParentPath(host.manifest.value) : NormalPath(folder);
  host.manifest.value = JoinPath(folder, LastName(host.manifest.value));
  host.manifest_directory.value = folder;
  if (const auto path = files.Find(folder)) host.manifest_directory.source = files.Shown(*path);
}

void ReadPod(const NodeFiles& files, const NodeKind& kind, Said& said) {
  FindManifestDirectory(files, said.host);
  const std::string usual = said.host.manifest.value;
  TakeFile(files, usual, kind, said);
  ReadFolder(files, kind, said);
  if (said.path.empty()) ReadMovedManifest(files, kind, said);
  if (!said.path.empty()) said.host.manifest.source = files.Shown(said.path);
  if (said.path.empty()) ReadSettings(files, said);
  // A control plane whose etcd is a service beside it.
  if (said.path.empty() && files.Find("/etc/kubernetes/admin.conf")) {
    ReadService(files, "etcd", said);
    if (said.manifest) said.host = NodeOfKind(KindOf("service"));
    if (said.warnings.empty() && !said.manifest) {
      said.warnings.push_back(
          fmt::format("{} does not exist, so the data directory that etcd uses is unknown", usual));
    }
  }
}

// What the distribution's etcd gets beside its own configuration, which is written at each start.
void FollowDistribution(const NodeFiles& files, const ProgramSettings& told, Said& said) {
  const NodeKind& kind = *said.host.kind;
  Manifest& manifest = *said.manifest;
  // RKE2 runs it as a pod: its mounts lead from the log's name to its place.
  const std::string& home = said.host.home.value;
  if (auto pod = ReadNodeFile(files, home + "/agent/pod-manifests/etcd.yaml", ManifestForm::kPod)) {
    manifest.mounts = std::move(pod->mounts);
  }
  // What somebody tried before: it starts etcd with that flag, and ends.
  if (const std::string reset = told.PlaceOf("--cluster-reset"); !reset.empty()) {
    manifest.force_new_cluster = true;
    manifest.where["force-new-cluster"] = {"--cluster-reset", reset};
  }
  if (kind.checks_own_address) AdvertiseListenAddress(manifest);
  std::string address = kind.home.settings.empty() ? "" : told.Find("--node-ip", "-i", "");
  address = address.substr(0, address.find(','));
  if (address.empty()) return;
  manifest.initial_advertise_peer_urls = {UsualPeerUrl(address)};
  manifest.listen_peer_urls = manifest.initial_advertise_peer_urls;
  manifest.where["initial-advertise-peer-urls"] = {"node-ip"};
}

// A container that was found has its own restart policy and user.
void ReadSupervisor(const NodeFiles& files, Said& said) {
  Node& host = said.host;
  const NodeKind& kind = *host.kind;
  const bool has_unit = !host.unit.value.empty();
  // A package's file of settings shows that its unit is installed.
  if (has_unit && kind.form == ManifestForm::kVariables && !kind.manifest.empty() &&
      files.Find(kind.manifest)) {
    host.unit.source = kind.manifest;
  }
  if (host.moved_manifest.is_known()) {
    said.supervision = {Fact::No(), Fact::No()};
  } else if (IsStaticPod(kind) && said.manifest) {
    said.supervision = {Fact::Yes(), Fact::Yes()};
  } else if (const auto unit = ReadUnit(files, has_unit ? host.unit.value : kind.log.journal)) {
    if (has_unit) host.unit.source = unit->path;
    said.supervision = unit->supervision;
    // The unit's user may only be the one who starts a container.
    const bool is_container = said.manifest && !said.manifest->mounts.empty();
    if (!is_container) said.user = FindUser(files, unit->user);
    const auto runtime = std::ranges::find_if(unit->command, [](const std::string& word) {
      return compat::Contains(kContainerClients, LastName(word));
    });
    if (runtime != unit->command.end() && !unit->container.empty()) {
      host.runtime = {LastName(*runtime), unit->path};
      host.container = {unit->container, unit->path};
    }
  }
}

// The value is left out, because a datastore's address may contain its password.
std::string FindSettingWithoutEtcd(const ProgramSettings& told, const NodeKind& kind) {
  for (const std::string_view flag : kind.without_etcd.settings) {
    if (!flag.empty() && told.IsSet(flag)) return fmt::format("{} is set", flag.substr(2));
  }
  return {};
}

// Returns the hosts in a list of URLs or addresses.
std::vector<std::string> HostsIn(std::string_view list) {
  std::vector<std::string> hosts;
  for (const std::string& url : SplitList(list)) hosts.push_back(Url::Of(url).host);
  return hosts;
}

// K3s may be installed under another name (INSTALL_K3S_NAME).
NodeField FindUnit(const NodeFiles& files, const Node& host) {
  const std::string& usual = host.unit.value;
  if (const auto unit = ReadUnit(files, usual)) return {usual, unit->path};
  for (const std::string& name : files.Names(kServices)) {
    const std::string service = name.substr(0, name.rfind(".service"));
    if (service == name || !name.starts_with(usual + "-")) continue;
    const auto unit = ReadUnit(files, service);
    if (unit && compat::Contains(unit->command, "server")) return {service, unit->path};
  }
  return host.unit;
}

}  // namespace

Node ReadDistribution(const NodeFiles& files, const NodeKind& kind) {
  Node host = NodeOfKind(kind);
  const Home& home = kind.home;
  if (home.usual.empty()) return host;
  host.unit = FindUnit(files, host);
  const ProgramSettings told(files, host);
  const std::string source = fmt::format("the settings of {}", LastName(host.unit.value));
  if (!told.Config().empty()) host.settings = {told.Config(), source};
  host.unit_options = told.OptionsForReset();
  if (const std::string moved = told.Find(home.flag, home.letter, home.variable); !moved.empty()) {
    TakeHome(host, {NormalPath(moved), source});
  } else if (files.Find(home.usual)) {
    host.home.source = "the directory itself";
  }
  return host;
}

Said ReadEtcd(const NodeFiles& files, const Node& host) {
  const NodeKind& kind = *host.kind;
  Said said;
  said.host = host;
  const bool is_distribution = !kind.home.usual.empty();
  const ProgramSettings told(files, host);
  told.ReportFaults(said);
  if (!kind.log.flag.empty()) said.log_file = told.Find(kind.log.flag, "", "");
  said.without_etcd = FindSettingWithoutEtcd(told, kind);
  said.member_hosts =
      HostsIn(told.Find(kind.members.flag, kind.members.letter, kind.members.variable));
  std::string manifest_path = host.manifest.value;
  if (kind.form == ManifestForm::kK0s && !told.Config().empty()) manifest_path = told.Config();
  // Several kinds call their unit etcd; what it reads tells them apart.
  if (!kind.unit.empty() && !is_distribution &&
      (kind.manifest.empty() || files.Find(manifest_path))) {
    ReadService(files, host.unit.value, said);
  }
  if (!said.manifest && kind.manifest.empty()) {
    // Where the service is called so, its container is, too.
    const bool is_called_etcd = kind.container == "etcd" || host.unit.value == "etcd";
    auto found = is_called_etcd ? ReadContainers(files, /*all=*/true, "etcd") : std::vector<Said>();
    for (Said& one : found) {
      if (!one.manifest) continue;
      AddFaults(said.faults, one);
      const Node container = std::exchange(one.host, host);
      said = std::move(one);
      said.host.runtime = container.runtime;
      said.host.container = container.container;
      said.host.ephemeral_storage = container.ephemeral_storage;
      said.host.in_layer = container.in_layer;
    }
  } else if (!said.manifest && kind.form == ManifestForm::kPod) {
    ReadPod(files, kind, said);
  } else if (!said.manifest) {
    // A distribution writes etcd's own configuration again at each start.
    const auto faults = said.faults;
    TakeFile(files, manifest_path, kind, said);
    if (is_distribution && kind.form == ManifestForm::kYaml) said.faults = faults;
    if (!said.path.empty()) said.host.manifest = {manifest_path, files.Shown(said.path)};
  }
  ReadSupervisor(files, said);
  if (!said.manifest) return said;
  const Variables& addresses = said.manifest->addresses;
  if (const auto named = addresses.find(std::string(kind.members.variable));
      named != addresses.end()) {
    said.member_hosts = HostsIn(named->second);
  }
  if (!said.manifest->other_datastore.empty()) {
    said.without_etcd = fmt::format("{} has {}", manifest_path, said.manifest->other_datastore);
  }
  FollowConfigFile(files, said);
  Manifest& etcd = *said.manifest;
  const bool has_read_config = !etcd.settings_file.empty() && etcd.config_file.empty();
  if (has_read_config && etcd.data_dir.empty()) {
    TakeWorkingDirectory(files, files.Shown(said.path), etcd);
  }
  if (etcd.data_dir.empty() && etcd.is_behind_script && !is_distribution) said.is_guessed = true;
  if (is_distribution) FollowDistribution(files, told, said);
  // Its configuration lies in the data directory, and may still name a former place; k0s' does not.
  if (!is_distribution || kind.form == ManifestForm::kK0s) FollowMounts(said);
  return said;
}

std::vector<Node> OtherPods(const NodeFiles& files, const Node& host, const Manifest& etcd) {
  std::vector<Node> pods;
  const std::string folder = ParentPath(host.manifest.value);
  const std::string own = LastName(host.manifest.value);
  for (const std::string& name : files.Names(folder)) {
    if (name == own || !name.starts_with("etcd")) continue;
    const auto other = ReadNodeFile(files, JoinPath(folder, name), host.kind->form);
    if (other && PeerPortOf(*other) != PeerPortOf(etcd)) {
      pods.emplace_back(NodeOfKind(*host.kind)).manifest.value = JoinPath(folder, name);
    }
  }
  return pods;
}

std::vector<std::string> OtherServices(const NodeFiles& files, bool all) {
  std::set<std::string> names;
  for (const std::string& folder :
       {fmt::format("{}/multi-user.target.wants", kServices), std::string(all ? kServices : ""),
        std::string(all ? "/etc/containers/systemd" : "")}) {
    for (const std::string& name : files.Names(folder)) {
      const std::size_t end = name.rfind('.');
      if (!name.ends_with(".service") && !name.ends_with(".container")) continue;
      // People call it what it is for, too: "kvstore".
      const bool starts_etcd =
          name.contains("etcd") ||
          (all && files.Text(JoinPath(folder, name)).value_or("").contains("etcd"));
      if (starts_etcd) names.insert(name.substr(0, end));
    }
  }
  std::vector<std::string> services;
  for (const std::string& name : names) {
    const bool has_row = compat::Contains(NodeKinds(), name, &NodeKind::unit);
    const auto unit = has_row || name.ends_with('@') ? std::nullopt : ReadUnit(files, name);
    if (unit && ArgumentsOfEtcd(WithoutShell(unit->command, unit->environment).command)) {
      services.push_back(name);
    }
  }
  return services;
}

}  // namespace rescue::node
