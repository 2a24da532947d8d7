#include "rescue/advice/node/local_members.h"

#include <ranges>

#include "rescue/advice/node/etcd_start.h"
#include "rescue/advice/node/unconfigured.h"
#include "rescue/common/base/json.h"

namespace rescue::node {
namespace {

// ---- grouping ----

std::string PeerHostOf(const LocalMember& member) {
  return member.peer_urls.empty() ? "" : Url::Of(member.peer_urls.front()).host;
}

bool IsHostName(std::string_view host) {
  return !host.contains(':') && host.find_first_not_of("0123456789.") != std::string_view::npos;
}

bool ShareNoNetwork(const LocalMember& a, const LocalMember& b) {
  return !a.networks.empty() && !b.networks.empty() &&
         std::ranges::find_first_of(a.networks, b.networks) == a.networks.end();
}

// The name of a container resolves only in its own networks. Containers with published ports have
// the machine's name or address in common instead.
bool AreInSeparateNetworks(const LocalMember& a, const LocalMember& b) {
  return ShareNoNetwork(a, b) && IsHostName(PeerHostOf(a)) && PeerHostOf(a) != PeerHostOf(b);
}

bool IsListedWith(const LocalMember& a, const LocalMember& b) {
  if (!a.stateful_set.empty() || !b.stateful_set.empty()) return a.stateful_set == b.stateful_set;
  return (HaveCommonUrl(a.listed_urls, b.peer_urls) || HaveCommonUrl(b.listed_urls, a.peer_urls)) &&
         !AreInSeparateNetworks(a, b);
}

bool HasPeerUrl(const LocalCluster& cluster, const std::vector<std::string>& urls) {
  return std::ranges::any_of(
      cluster, [&](const LocalMember& member) { return HaveCommonUrl(member.peer_urls, urls); });
}

bool BelongsTo(const LocalMember& member, const LocalCluster& cluster) {
  const auto is_related = [&](const LocalMember& other) { return IsListedWith(member, other); };
  return std::ranges::any_of(cluster, is_related) && !HasPeerUrl(cluster, member.peer_urls);
}

// ---- containers ----

// Returns null if the file cannot be read or parsed.
nlohmann::json ReadDocument(const FileView& view, const std::string& path) {
  const auto text = ReadWhole(view, path, 16 * kMiB);
  return ParseJson(text ? AsText(*text) : std::string_view()).value_or(nlohmann::json());
}

// What Docker's file says about a container beside its etcd.
struct ContainerFacts {
  std::vector<std::string> networks;
  std::string service;     // in its Compose file
  std::string compose_up;  // as in LocalMember
};

std::string ComposeLabel(const nlohmann::json& container, const std::string& name) {
  return TextAt(container, "/Config/Labels/com.docker.compose." + name);
}

std::string ComposeUp(const nlohmann::json& container) {
  const auto label = [&](const std::string& name) { return ComposeLabel(container, name); };
  const std::string files = label("project.config_files");
  if (label("project").empty() || !files.starts_with('/')) return {};
  std::string command = "docker compose -p " + ShellWord(label("project"));
  const auto add_each = [&](std::string_view option, const std::string& paths) {
    for (const std::string& path : SplitAt(paths, ',')) {
      command += fmt::format(" {} {}", option, ShellWord(path));
    }
  };
  add_each("-f", files);
  add_each("--env-file", label("project.environment_file"));
  const std::string directory = label("project.working_dir");
  if (!directory.empty() && directory != ParentPath(files.substr(0, files.find(',')))) {
    command += " --project-directory " + ShellWord(directory);
  }
  return command + " up --no-deps";
}

ContainerFacts ReadDockerFacts(const FileView& view, const std::string& path) {
  ContainerFacts facts;
  if (LastName(path) != "config.v2.json") return facts;
  const nlohmann::json document = ReadDocument(view, path);
  if (const auto& networks = ValueAt(document, "/NetworkSettings/Networks"); networks.is_object()) {
    for (const auto& network : networks.items()) facts.networks.push_back(network.key());
  }
  facts.service = ComposeLabel(document, "service");
  facts.compose_up = ComposeUp(document);
  return facts;
}

// Podman keeps networks and labels in a database. Compose names its containers PROJECT_SERVICE_N or
// PROJECT-SERVICE-N, and gives each project a network, so the project stands for that.
std::vector<std::string> GuessPodmanNetworks(const FileView& view, const std::string& path,
                                             const std::string& host) {
  const std::string own = ParentPath(ParentPath(path));
  const nlohmann::json containers = ReadDocument(view, ParentPath(own) + "/containers.json");
  if (host.empty() || !containers.is_array()) return {};
  for (const nlohmann::json& container : containers) {
    if (ValueAt(container, "/id") != LastName(own)) continue;
    const std::string name = TextAt(container, "/names/0");
    const std::size_t service = name.rfind(host);
    if (service != std::string::npos) return {"podman:" + name.substr(0, service)};
  }
  return {};
}

// Compose names a volume PROJECT_NAME. Directories of one project usually have the same parent.
std::string GuessProject(const std::string& directory) {
  const std::string volume = ContainerVolumeOf(directory);
  if (volume.empty()) return ParentPath(directory);
  const std::string name = LastName(volume);
  return name.contains('_') ? name.substr(0, name.find('_')) : ParentPath(volume);
}

// ---- members ----

struct DescribedMember {
  LocalMember member;
  std::vector<raftlog::Member> initial_cluster;
  ContainerFacts container;
};

DescribedMember DescribeMember(const FileView& view, const Layout& layout, std::string directory) {
  DescribedMember described;
  LocalMember& member = described.member;
  member.directory = std::move(directory);
  member.has_data = HoldsMember(view, layout.data_directory);
  member.is_in_layer = !layout.host.in_layer.empty();
  if (layout.pod) {
    const std::string& pod = layout.pod->name;
    member.stateful_set = layout.pod->name_space + "/" + pod.substr(0, pod.rfind('-'));
  }
  if (!layout.etcd) return described;
  member.name = layout.etcd->name;
  member.peer_urls = layout.etcd->initial_advertise_peer_urls;
  member.is_configured = !layout.manifest.empty() && !layout.pod;
  described.initial_cluster = layout.etcd->initial_cluster;
  for (const raftlog::Member& listed : described.initial_cluster) {
    std::ranges::copy(listed.peer_urls, std::back_inserter(member.listed_urls));
  }
  described.container = ReadDockerFacts(view, layout.manifest);
  member.networks = layout.manifest.ends_with("/userdata/config.json")
                        ? GuessPodmanNetworks(view, layout.manifest, PeerHostOf(member))
                        : described.container.networks;
  return described;
}

// Returns all containers of etcd, also those that are stopped or have no data.
std::vector<Layout> FindContainerLayouts(const FileView& root) {
  std::vector<Layout> layouts;
  for (const char* const above : {"", "host"}) {
    const NodeFiles files(root, KindOf("kubeadm"), std::string(above));
    for (Said& said : ReadContainers(files, /*all=*/true)) {
      if (!said.manifest || said.data_directory.empty()) continue;
      const auto path = files.PathOf(said.data_directory);
      if (!path) continue;
      Layout& layout = layouts.emplace_back();
      layout.host = std::move(said.host);
      layout.data_directory = *path;
      layout.is_guessed = said.is_guessed;
      layout.manifest = std::move(said.path);
      layout.etcd = std::move(said.manifest);
    }
  }
  return layouts;
}

bool IsServiceName(std::string_view host) {
  const auto is_allowed = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '-' || c == '_';
  };
  return IsHostName(host) && !host.starts_with('-') && std::ranges::all_of(host, is_allowed);
}

// If a member is reached by the name of its Compose service, so are the others that it lists. Their
// volumes are usually named after their services in the same way.
void AddRemovedServices(const FileView& root, const DescribedMember& known,
                        const std::vector<DescribedMember>& all, LocalCluster& cluster) {
  const std::string& own = known.container.service;
  if (known.container.compose_up.empty() || own.empty() || own != PeerHostOf(known.member)) return;
  for (const raftlog::Member& listed : known.initial_cluster) {
    const std::string& name = listed.name;
    const std::string& url = listed.peer_urls.front();
    const std::string service = Url::Of(url).host;
    if (!IsServiceName(service) || HasPeerUrl(cluster, listed.peer_urls) ||
        compat::Contains(cluster, name, &LocalMember::name)) {
      continue;
    }
    std::string directory = known.member.directory;
    if (const std::size_t at = directory.rfind(own); at != std::string::npos) {
      directory.replace(at, own.size(), service);
    }
    const auto uses_it = [&](const auto& other) { return other.member.directory == directory; };
    if (known.member.is_in_layer || std::ranges::any_of(all, uses_it)) directory.clear();
    cluster.push_back({.directory = directory,
                       .name = name,
                       .peer_urls = {url},
                       .has_data = !directory.empty() && HoldsMember(root, directory.substr(1)),
                       .is_configured = true,
                       .compose_up = known.container.compose_up,
                       .service = service,
                       .is_in_layer = known.member.is_in_layer});
  }
}

}  // namespace

std::vector<LocalCluster> GroupByCluster(std::vector<LocalMember> members) {
  std::vector<LocalCluster> clusters;
  while (!members.empty()) {
    LocalCluster& cluster = clusters.emplace_back();
    const auto belongs = [&](const LocalMember& member) { return BelongsTo(member, cluster); };
    for (auto next = members.begin(); next != members.end();
         next = std::ranges::find_if(members, belongs)) {
      cluster.push_back(std::move(*next));
      members.erase(next);
    }
  }
  return clusters;
}

std::vector<LocalCluster> FindLocalClusters(const FileView& root,
                                            const std::vector<std::string>& directories,
                                            std::span<const Running> running,
                                            const MemberReader& read_member) {
  std::vector<DescribedMember> all;
  std::vector<LocalMember> members;
  const auto add = [&](const Layout& layout, const std::string& directory) {
    if (compat::Contains(members, directory, &LocalMember::directory)) return;
    LocalMember& member = all.emplace_back(DescribeMember(root, layout, directory)).member;
    if (read_member && member.has_data && layout.host.kind->data_directory.empty() &&
        !layout.etcd) {
      read_member(member);
      member.networks = {GuessProject(directory)};
    }
    members.push_back(member);
  };
  for (const std::string& directory : directories) {
    add(LayoutOnMachine(root, directory, running), directory);
  }
  for (const Layout& layout : FindContainerLayouts(root)) {
    // The container's process shows where its data is.
    if (layout.is_guessed && compat::Contains(members, layout.etcd->name, &LocalMember::name))
      continue;
    add(layout, "/" + layout.data_directory);
  }

  std::vector<LocalCluster> clusters = GroupByCluster(std::move(members));
  std::erase_if(clusters, [&](const LocalCluster& cluster) {
    return !compat::Contains(directories, cluster.front().directory);
  });
  for (LocalCluster& cluster : clusters) {
    for (const DescribedMember& known : all) {
      if (compat::Contains(cluster, known.member)) AddRemovedServices(root, known, all, cluster);
    }
  }
  return clusters;
}

std::vector<std::string> FindNeighborVolumes(const FileView& root, const std::string& directory,
                                             std::vector<std::string> others) {
  std::vector<std::string> all = others;
  all.insert(all.begin(), directory);
  const std::vector<LocalCluster> clusters = FindLocalClusters(root, all);
  const LocalMember& own = clusters.front().front();
  for (const LocalCluster& cluster : clusters | std::views::drop(1)) {
    for (const LocalMember& other : cluster) {
      const bool is_namesake =
          ShareNoNetwork(own, other) && HaveCommonUrl(own.peer_urls, other.peer_urls);
      if (is_namesake || AreInSeparateNetworks(own, other)) std::erase(others, other.directory);
    }
  }
  for (const LocalMember& member : clusters.front()) {
    if (member.lacks_container() && member.has_data) others.push_back(member.directory);
  }
  return others;
}

LocalCluster FindClusterOnVolume(const FileView& volume, const Layout& own) {
  std::vector<LocalMember> members = {DescribeMember(volume, own, own.data_directory).member};
  for (const Layout& layout : FindLayouts(volume).value_or(std::vector<Layout>())) {
    if (layout.data_directory == own.data_directory) continue;
    members.push_back(DescribeMember(volume, layout, layout.data_directory).member);
  }
  return std::move(GroupByCluster(std::move(members)).front());
}

}  // namespace rescue::node
