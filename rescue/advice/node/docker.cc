#include "rescue/advice/node/docker.h"

#include "rescue/advice/node/accounts.h"
#include "rescue/advice/node/program_settings.h"
#include "rescue/advice/node/settings_files.h"
#include "rescue/common/base/fields.h"
#include "rescue/common/base/json.h"
#include "rescue/common/base/text_encoding.h"

namespace rescue::node {
namespace {

constexpr std::string_view kDefaultDockerRoot = "/var/lib/docker";

// Applies dockerd's flags and its daemon.json, which cannot both have the same setting. "graph" is
// the name of "data-root" before Docker 23.
DockerRoot ConfigureRoot(const NodeFiles& files, const std::vector<std::string>& command,
                         std::string settings_file, DockerRoot root) {
  if (std::string named = ValueOf(command, "--config-file"); !named.empty()) {
    settings_file = std::move(named);
  }
  const std::string text = files.Text(settings_file).value_or("");
  const auto settings = ParseJson(Trimmed(text).empty() ? std::string_view("{}") : text);
  if (!settings) {
    root.faults.push_back({ShownPath(files, settings_file), 0, settings.error().message});
  }
  for (const std::string& moved :
       {ValueOf(command, "--data-root"), ValueOf(command, "--graph", "-g"),
        SettingIn(files, settings_file, "--data-root"),
        SettingIn(files, settings_file, "--graph")}) {
    if (moved.starts_with('/')) root.path = NormalPath(moved);
  }
  return root;
}

std::vector<std::string> ReadDockerCommand(const NodeFiles& files) {
  auto unit = ReadUnit(files, "docker");
  if (unit) return std::move(unit->command);
  // The scripts of OpenRC and SysV init pass this variable on.
  for (const char* const path : {"/etc/conf.d/docker", "/etc/default/docker"}) {
    auto commands =
        SplitCommands(ReadVariableLines(files.Text(path).value_or(""))["DOCKER_OPTS"], {});
    if (!commands.empty()) return std::move(commands.front());
  }
  return {};
}

// With userns-remap, everything is in a subdirectory UID.GID, named after the container's root.
void AddWithRemappedRoots(const NodeFiles& files, const DockerRoot& root,
                          std::vector<DockerRoot>& roots) {
  roots.push_back(root);
  for (const std::string& name : files.Names(root.path)) {
    const std::size_t dot = name.find('.');
    if (dot == std::string::npos) continue;
    const auto uid = ParseId(name.substr(0, dot));
    const auto gid = ParseId(name.substr(dot + 1));
    if (!uid || !gid) continue;
    roots.push_back(
        {JoinPath(root.path, name), root.client, {*uid, *uid + 1}, {*gid, *gid + 1}, root.faults});
  }
}

void AddRootlessRoot(const NodeFiles& files, const Account& account,
                     std::vector<DockerRoot>& roots) {
  const EtcdUser& user = account.user;
  const std::string usual = account.home + "/.local/share/docker";
  const std::string settings_file = account.home + "/.config/docker/daemon.json";
  const auto unit = ReadVariableLines(
      files.Text(account.home + "/.config/systemd/user/docker.service").value_or(""));
  if (unit.empty() && !files.Find(usual) && !files.Find(settings_file)) return;
  const auto commands = SplitCommands(ValueIn(unit, "ExecStart"), {});
  roots.push_back(ConfigureRoot(
      files, commands.empty() ? std::vector<std::string>() : commands.front(), settings_file,
      {.path = usual,
       .client = fmt::format("docker --host unix:///run/user/{}/docker.sock", user.uid),
       .users = {user.uid, FindSubordinateId(files, "/etc/subuid", user)},
       .groups = {user.gid, FindSubordinateId(files, "/etc/subgid", user)}}));
}

std::optional<std::uint32_t> MapId(const IdMapping& mapping, std::uint32_t id) {
  if (id == 0) return mapping.root;
  return mapping.first ? std::optional(*mapping.first + id - 1) : std::nullopt;
}

bool IsMountPoint(const NodeFiles& files, const std::string& node_path) {
  const auto path = files.PathOf(node_path);
  const std::uint64_t storage = path ? files.view().StorageOf(*path) : 0;
  return storage != 0 && storage != files.view().StorageOf(ParentPath(*path));
}

}  // namespace

std::vector<DockerRoot> FindDockerRoots(const NodeFiles& files) {
  std::vector<DockerRoot> roots;
  AddWithRemappedRoots(files,
                       ConfigureRoot(files, ReadDockerCommand(files), "/etc/docker/daemon.json",
                                     {std::string(kDefaultDockerRoot)}),
                       roots);
  AddWithRemappedRoots(files,
                       ConfigureRoot(files, {}, "/var/snap/docker/current/config/daemon.json",
                                     {"/var/snap/docker/common/var-lib-docker"}),
                       roots);
  for (const Account& account : ReadAccounts(files)) {
    if (account.user.uid != 0 && account.home.size() > 1) AddRootlessRoot(files, account, roots);
  }
  return roots;
}

std::optional<EtcdUser> UserOnDisk(const DockerRoot& root, const std::optional<EtcdUser>& user) {
  if (root.users.root == 0) return user;
  const auto uid = MapId(root.users, user ? user->uid : 0);
  const auto gid = MapId(root.groups, user ? user->gid : 0);
  if (!uid || !gid) return std::nullopt;
  return EtcdUser{std::to_string(*uid), *uid, *gid};
}

// Docker mounts a volume's device on _data, and only while a container uses it (moby, volume/local).
Mount LocateDockerVolume(const NodeFiles& files, const std::string& root, const std::string& name) {
  const std::string volume = fmt::format("{}/volumes/{}", root, name);
  const std::string mount_point = volume + "/_data";
  const auto options = ParseJson(files.Text(volume + "/opts.json").value_or(""));
  if (!options) return {"", mount_point};
  std::string device = TextAt(*options, "/MountDevice");
  // The other options may include a password.
  for (const std::string& option : SplitList(TextAt(*options, "/MountOpts"))) {
    if (option == "bind" || option == "rbind") return {"", device};
    if (option.starts_with("addr=") && device.starts_with(':')) device.insert(0, option.substr(5));
  }
  return {"", mount_point, IsMountPoint(files, mount_point) ? "" : device};
}

void LocateDockerVolumes(const NodeFiles& files, std::vector<Mount>& mounts) {
  for (Mount& mount : mounts) {
    const auto below = After(mount.host_path, fmt::format("{}/volumes", kDefaultDockerRoot));
    if (!below) continue;
    const std::string name(below->substr(0, below->find('/')));
    const auto subpath = After(*below, name + "/_data");
    if (!subpath) continue;
    const std::vector<DockerRoot> roots = FindDockerRoots(files);
    const auto root = std::ranges::find_if(roots, [&](const DockerRoot& each) {
      return each.client == "docker" && files.Find(fmt::format("{}/volumes/{}", each.path, name));
    });
    Mount found =
        LocateDockerVolume(files, (root == roots.end() ? roots.front() : *root).path, name);
    found.container_path = mount.container_path;
    found.host_path = NormalPath(fmt::format("{}/{}", found.host_path, *subpath));
    mount = std::move(found);
  }
}

}  // namespace rescue::node
