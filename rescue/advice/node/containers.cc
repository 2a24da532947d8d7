// Reads the etcds among the containers of Docker and Podman (ReadContainers in etcd_start.h).
#include "rescue/advice/node/accounts.h"
#include "rescue/advice/node/data_scan.h"
#include "rescue/advice/node/docker.h"
#include "rescue/advice/node/etcd_start.h"
#include "rescue/advice/node/settings_files.h"
#include "rescue/advice/node/unconfigured.h"
#include "rescue/common/base/json.h"

namespace rescue::node {
namespace {

// Later files override earlier ones (containers-storage.conf(5)).
std::string FindPodmanRoot(const NodeFiles& files) {
  std::vector<std::string> paths = {"/usr/share/containers/storage.conf",
                                    "/etc/containers/storage.conf"};
  const std::string drop_ins = paths.back() + ".d";
  for (const std::string& name : files.Names(drop_ins)) {
    if (name.ends_with(".conf")) paths.push_back(JoinPath(drop_ins, name));
  }
  std::string root = "/var/lib/containers/storage";
  for (const std::string& path : paths) {
    const std::string moved = ReadVariableLines(files.Text(path).value_or(""))["graphroot"];
    if (!moved.empty()) root = moved;
  }
  return root;
}

using Json = nlohmann::json;

// The etcds among the containers of Docker and Podman. What cannot be read is passed over with a
// warning.
class Containers {
 public:
  Containers(const NodeFiles& files, std::string_view named) : files_(files), named_(named) {}

  void TakeDocker(const DockerRoot& root, bool all) {
    for (const std::string& id : files_.Names(root.path + "/containers")) {
      const std::string path = fmt::format("{}/containers/{}/config.v2.json", root.path, id);
      ReadJson(path, [&](const Json& docker) {
        if (!all && !docker.value(Json::json_pointer("/State/Running"), false)) return;
        Said* const said = Take(root.client, LastName(docker.at("Name").get<std::string>()), path,
                                AsPodman(docker, root.path, id));
        if (said == nullptr) return;
        const Json settings =
            ParseJson(files_.Text(ParentPath(path) + "/hostconfig.json").value_or(""))
                .value_or(Json());
        said->supervision = ReadRestartPolicy(settings);
        if (ValueAt(settings, "/AutoRemove") == true) NoteRemoval(*said);
        said->user = UserOnDisk(root, said->user);
        AddFaults(root.faults, *said);
      });
    }
  }

  // Podman keeps the restart policy in its database, which is not read.
  void TakePodman() {
    const std::string folder = FindPodmanRoot(files_) + "/overlay-containers";
    for (const char* const list : {"containers.json", "volatile-containers.json"}) {
      ReadJson(JoinPath(folder, list), [&](const Json& containers) {
        for (const Json& container : containers) {
          const Json names = container.value("names", Json());
          const auto name = names.empty() ? std::string() : names.at(0).get<std::string>();
          if (name.empty() || IsKubelets(name)) continue;
          const std::string path = fmt::format("{}/{}/userdata/config.json", folder,
                                               container.at("id").get<std::string>());
          ReadJson(path, [&](const Json& podman) {
            Said* const said = Take("podman", name, path, podman);
            if (said != nullptr &&
                TextAt(podman, "/annotations/io.podman.annotations.autoremove") == "TRUE") {
              NoteRemoval(*said);
            }
          });
        }
      });
    }
  }

  // A script beside an etcd with the same directory is a sidecar.
  std::vector<Said> Finish() {
    for (Said& script : scripts_) {
      if (compat::Contains(found_, script.data_directory, &Said::data_directory)) continue;
      found_.push_back(std::move(script));
    }
    return std::move(found_);
  }

 private:
  // These belong to a static pod.
  static bool IsKubelets(std::string_view name) { return name.starts_with("k8s_"); }

  template <typename Taker>
  void ReadJson(const std::string& path, Taker take) {
    if (!files_.Find(path)) return;
    std::string fault;
    try {
      const auto document = ParseJson(files_.Text(path).value_or(""));
      if (document) take(*document);
      if (!document) fault = document.error().message;
    } catch (const Json::exception& exception) {
      fault = exception.what();
    }
    if (fault.empty()) return;
    found_.emplace_back().warnings.push_back(
        fmt::format("read {}: {}", Printable(path), Printable(fault)));
  }

  Mount MountOfDocker(const Json& point, const std::string& root) const {
    const std::string volume = point.value("Name", "");
    const std::string driver = point.value("Driver", "");
    Mount mount;
    if (volume.empty()) {
      mount.host_path = point.at("Source").get<std::string>();
    } else {
      mount = LocateDockerVolume(files_, root, volume);
    }
    // A plugin mounts its volume at a place of its own, and only while it is in use.
    if (!volume.empty() && !driver.empty() && driver != "local") {
      const std::string source = point.value("Source", "");
      if (!source.empty()) mount.host_path = source;
      if (files_.Names(mount.host_path).empty()) {
        mount.unmounted = fmt::format("the volume {} of {}", volume, driver);
      }
    }
    mount.container_path = point.at("Destination").get<std::string>();
    const std::string subpath = TextAt(point, "/Spec/VolumeOptions/Subpath");
    if (!subpath.empty()) mount.host_path += "/" + subpath;
    return mount;
  }

  // What Docker writes in the form that Podman has, the OCI's.
  Json AsPodman(const Json& docker, const std::string& root, const std::string& id) const {
    Json command = docker.at("Args");
    command.insert(command.begin(), docker.at("Path"));
    const Json& config = docker.at("Config");
    Json mounts = Json::array();
    for (const Json& mount : docker.at("MountPoints")) {
      const Mount found = MountOfDocker(mount, root);
      mounts.push_back({{"destination", found.container_path},
                        {"source", found.host_path},
                        {"unmounted", found.unmounted}});
    }
    const std::string layer =
        files_.Text(fmt::format("{}/image/overlay2/layerdb/mounts/{}/mount-id", root, id))
            .value_or("");
    // From Docker 29 on containerd keeps it: it is there while the container runs.
    const std::string own = layer.empty() ? fmt::format("{}/rootfs/overlayfs/{}", root, id)
                                          : fmt::format("{}/overlay2/{}/merged", root, layer);
    return {{"process",
             {{"args", command},
              {"env", config.at("Env")},
              {"cwd", config.value("WorkingDir", "")},
              {"user", config.value("User", "")}}},
            {"root", {{"path", own}}},
            {"mounts", mounts}};
  }

  static bool IsInOwnLayer(const Said& said) {
    return After(said.data_directory, said.manifest->mounts.front().host_path).has_value();
  }

  // `root` is where the container's files are put together while it runs.
  std::vector<LayerDirectory> FindLayerDirectories(const Said& said,
                                                   const std::string& root) const {
    const Manifest& etcd = *said.manifest;
    const std::string layer = ParentPath(root) + "/diff";
    const bool is_overlay = LastName(root) == "merged" && files_.Find(layer);
    std::vector<LayerDirectory> found;
    for (const auto& [path, suffix] :
         {std::pair(etcd.data_dir, ""), std::pair(etcd.wal_dir, "-wal")}) {
      if (path.empty() || FindMount(etcd, path) != &etcd.mounts.front()) continue;
      if (!found.empty() && After(path, found.front().container_path)) continue;
      const std::string source = is_overlay ? NormalPath(layer + path) : "";
      if (is_overlay && !files_.Find(source)) continue;  // etcd has never started.
      const std::string name =
          fmt::format("/var/lib/etcd-volumes/{}{}", LastName(said.host.container.value), suffix);
      std::string volume = name;
      for (int number = 2; files_.Find(volume); ++number)
        volume = fmt::format("{}-{}", name, number);
      found.push_back({NormalPath(path), source, volume});
    }
    return found;
  }

  // Returns the only data directory in the container's volumes and its own layer, or the only one
  // that is named after its member. It is a path in the container, and empty if there is none.
  std::string FindOwnDirectory(const Manifest& etcd, const std::string& layer) const {
    constexpr std::size_t kMaxDirectories = 2000;
    std::set<std::string> found;
    for (const Mount& mount : etcd.mounts) {
      const auto top = files_.Find(&mount == etcd.mounts.data() ? layer : mount.host_path);
      if (!top || top->empty() || !mount.unmounted.empty()) continue;
      const Below volume(files_.view(), *top);
      const NodeFiles inside(volume, KindOf("container"));
      for (const std::string& path : ScanForData(inside, "", {kMaxDirectories}).found) {
        const std::string directory = NormalPath(JoinPath(mount.container_path, path));
        if (JudgeUnconfigured(directory).role != Role::kSetAside) found.insert(directory);
      }
    }
    // Several containers may share a volume, in which each directory is named after its member.
    const auto has_name = [&](const std::string& path) {
      return !etcd.name.empty() && compat::Contains(SplitAt(path, '/'), etcd.name);
    };
    const bool is_named = std::ranges::any_of(found, has_name);
    std::erase_if(found, [&](const std::string& path) {
      if (etcd.name.empty() || LastName(path) == UsualDirectory(etcd)) return false;
      return !has_name(path) && (is_named || path.ends_with(".etcd"));
    });
    return found.size() == 1 ? *found.begin() : "";
  }

  // With --rm, a container's own layer and its anonymous volumes are deleted when it exits.
  static void NoteRemoval(Said& said) {
    constexpr std::size_t kAnonymousNameLength = 64;
    const std::string volume = LastName(ContainerVolumeOf(said.data_directory));
    if (IsInOwnLayer(said) || volume.size() == kAnonymousNameLength) {
      said.host.ephemeral_storage = "a container that was started with --rm";
    }
  }

  static Supervision ReadRestartPolicy(const Json& settings) {
    const Json::json_pointer retries("/RestartPolicy/MaximumRetryCount");
    if (!settings.is_object()) return {};
    const std::string policy = TextAt(settings, "/RestartPolicy/Name");
    if (policy == "always") return {Fact::Yes(), Fact::Yes()};
    // After a boot, it depends on how the container has ended.
    if (policy == "unless-stopped") return {.restarts = Fact::Yes()};
    if (policy != "on-failure") return {Fact::No(), Fact::No()};
    const bool is_limited = settings.contains(retries) && settings.at(retries) != 0;
    return {.restarts = is_limited ? Fact::Unknown() : Fact::Yes()};
  }

  // With a user namespace, the container's IDs are not those on the disk.
  static std::optional<EtcdUser> UserOf(const Json& container) {
    const Json user = container.at("process").value("user", Json());
    if (user.is_string()) return ParseContainerUser(user.get<std::string>());
    if (!user.is_object() || container.contains(Json::json_pointer("/linux/uidMappings"))) {
      return std::nullopt;
    }
    return ParseContainerUser(fmt::format("{}:{}", user.value("uid", 0U), user.value("gid", 0U)));
  }

  // Returns the new entry, or null if the container is not a wanted etcd. `runtime` is the client
  // that reaches it, such as "docker".
  Said* Take(const std::string& runtime, const std::string& name, const std::string& path,
             const Json& container) {
    if (IsKubelets(name) || (!named_.empty() && name != named_)) return nullptr;
    const Json& process = container.at("process");
    auto command = process.at("args").get<std::vector<std::string>>();
    Variables variables;
    for (const Json& variable : process.at("env")) {
      variables.merge(ReadVariableLines(variable.get<std::string>()));
    }
    // Its scripts start etcd, and know where.
    if (variables["BITNAMI_APP_NAME"] == "etcd") {
      command = {"etcd"};
      variables.try_emplace("ETCD_DATA_DIR", "/bitnami/etcd/data");
    }
    // Any other script passes its environment on to etcd.
    const bool is_script = !ArgumentsOfEtcd(WithoutShell(command, variables).command);
    if (is_script && !variables.contains("ETCD_DATA_DIR")) return nullptr;
    if (is_script) command = {"etcd"};
    Said said;
    said.path = files_.Find(path).value_or("");
    said.user = UserOf(container);
    said.host = NodeOfKind(KindOf("container"));
    said.host.runtime = {runtime, files_.Shown(said.path)};
    said.host.container = {name, files_.Shown(said.path)};
    Manifest& etcd = said.manifest.emplace(
        ManifestOf(command, variables, fmt::format("container {}", Printable(name))));
    etcd.directory = process.value("cwd", "");
    // What no mount holds is in the container's own layer, which is put together while it runs.
    const auto root = container.at("root").at("path").get<std::string>();
    const std::string stopped = ParentPath(root) + "/diff";
    const bool runs = !files_.Names(root).empty();
    etcd.mounts.push_back({"/", runs || files_.Names(stopped).empty() ? root : stopped});
    for (const Json& mount : container.at("mounts")) {
      etcd.mounts.push_back({mount.at("destination").get<std::string>(), mount.value("source", ""),
                             mount.value("unmounted", "")});
    }
    FollowConfigFile(files_, said);
    if (etcd.data_dir.empty() && etcd.is_behind_script) {
      etcd.data_dir = FindOwnDirectory(etcd, files_.Find(stopped) ? stopped : root);
      said.is_guessed = etcd.data_dir.empty();
    }
    if (etcd.data_dir.empty()) etcd.data_dir = UsualDirectory(etcd);
    FollowMounts(said);
    said.host.in_layer = FindLayerDirectories(said, root);
    said.is_started_first = !runs && said.data_directory.starts_with(root);
    // A client may have been given the same variables, but not the volume.
    if (is_script && IsInOwnLayer(said) && !files_.Find(said.data_directory + "/member")) {
      return nullptr;
    }
    return &(is_script ? scripts_ : found_).emplace_back(std::move(said));
  }

  const NodeFiles& files_;
  std::string_view named_;
  std::vector<Said> found_;
  std::vector<Said> scripts_;  // containers whose command does not show etcd
};

}  // namespace

std::vector<Said> ReadContainers(const NodeFiles& files, bool all, std::string_view named) {
  Containers containers(files, named);
  for (const DockerRoot& root : FindDockerRoots(files)) containers.TakeDocker(root, all);
  // Podman's files do not say which of them run.
  if (all) containers.TakePodman();
  return containers.Finish();
}

}  // namespace rescue::node
