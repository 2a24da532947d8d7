// Where people have put etcd by themselves: a former directory in the usual place is never taken
// for the one in use.
#include <catch2/catch_test_macros.hpp>

#include "rescue/advice/node/node_commands.h"
#include "rescue/advice/node/volume_testing.h"

namespace rescue::node {
namespace {

using testing::Volume;
using testing::WithDataDir;
using Texts = std::vector<std::string>;

struct Way {
  std::string_view what;
  Texts found;  // all data directories; the node's own word first
  std::string_view kind;
  std::map<std::string, std::string> files;
  Texts former = {};  // what lies there as well
};

constexpr std::string_view kManifest = "etc/kubernetes/manifests/etcd.yaml";

std::string Service(std::string_view command) {
  return fmt::format("[Service]\nExecStart={}\n", command);
}

std::vector<Way> Ways() {
  const std::string manifest(kManifest);
  return {
      {"a manifest with anchors and shared parts",
       {"srv/etcd"},
       "kubeadm",
       {{manifest,
         "kind: Pod\nmetadata: {name: etcd}\nshared: &shared\n  command: [etcd, --data-dir=/d]\n"
         "spec:\n  containers:\n  - <<: *shared\n    name: etcd\n"
         "    volumeMounts: [{mountPath: /d, name: &data etcd-data}]\n"
         "  volumes: [{name: *data, hostPath: {path: /srv/etcd}}]\n"}},
       {"var/lib/etcd"}},
      {"a service of another name",
       {"data/e3"},
       "service",
       {{"etc/systemd/system/etcd3.service", Service("/usr/bin/etcd --data-dir /data/e3")},
        {"etc/systemd/system/etcd-backup.service", Service("/opt/save --data-dir=/data/x")}},
       {"var/lib/etcd"}},
      {"two services, made from a template",
       {"data/events", "data/main"},
       "service",
       {{"etc/systemd/system/etcd@.service", Service("/usr/bin/etcd --data-dir=/data/%i")},
        {"etc/systemd/system/multi-user.target.wants/etcd@events.service", ""},
        {"etc/systemd/system/multi-user.target.wants/etcd@main.service", ""}}},
      {"a service that nobody told a directory",
       {"infra0.etcd"},
       "service",
       {{"etc/systemd/system/etcd.service", Service("/usr/bin/etcd --name infra0")}},
       {"var/lib/etcd"}},
      {"a service that is called after what it is for",
       {"data/kv"},
       "service",
       {{"etc/systemd/system/kvstore.service", Service("/usr/bin/etcd --data-dir /data/kv")},
        {"etc/systemd/system/api.service", Service("/usr/bin/api --etcd-servers=http://a:2379")}},
       {"var/lib/etcd"}},
      {"a directory that systemd makes",
       {"var/lib/kv/etcd"},
       "service",
       {{"etc/systemd/system/etcd.service",
         "[Service]\nStateDirectory=kv/etcd\nExecStart=/usr/bin/etcd "
         "--data-dir=${STATE_DIRECTORY}\n"}},
       {"var/lib/etcd"}},
      {"systemd's own words",
       {"var/lib/kv"},
       "service",
       {{"etc/systemd/system/etcd.service", Service("/usr/bin/etcd --data-dir=%S/kv")}},
       {"var/lib/etcd"}},
      {"a volume of Docker's, by its name",
       {"var/lib/docker/volumes/kv/_data"},
       "service",
       {{"etc/systemd/system/etcd.service",
         Service(
             "/usr/bin/docker run --rm -v kv:/d quay.io/coreos/etcd:v3.5.9 etcd --data-dir=/d")}},
       {"var/lib/etcd"}},
      {"podman's Quadlet with files of any name",
       {"var/lib/containers/storage/volumes/systemd-kv/_data"},
       "service",
       {{"etc/containers/systemd/etcd-main.container",
         "[Container]\nImage=quay.io/coreos/etcd:v3.5.9\nVolume=kv.volume:/d\n"
         "Exec=etcd --data-dir=/d\n"},
        {"etc/containers/systemd/kv.volume", "[Volume]\n"}},
       {"var/lib/etcd"}},
      {"K3s on Alpine",
       {"data/k3s/server/db/etcd"},
       "k3s-openrc",
       {{"etc/init.d/k3s",
         "#!/sbin/openrc-run\nname=k3s\ncommand=\"/usr/local/bin/k3s\"\ncommand_args=\"server \\\n"
         "\t'--data-dir' \\\n\t'/data/k3s' \\\n    >>/var/log/k3s.log 2>&1\"\n"}},
       {"var/lib/rancher/k3s/server/db/etcd"}},
      {"K3s under another name",
       {"data/k3s/server/db/etcd"},
       "k3s",
       {{"etc/systemd/system/k3s-agent.service", Service("/usr/local/bin/k3s agent")},
        {"etc/systemd/system/k3s-main.service",
         Service("/usr/local/bin/k3s server --data-dir /data/k3s")}},
       {"var/lib/rancher/k3s/server/db/etcd"}},
      {"Debian's package, with a former etcd beside",
       {"srv/etcd"},
       "debian",
       {{"etc/default/etcd", "ETCD_DATA_DIR=/srv/etcd\n"},
        {"usr/lib/systemd/system/etcd.service",
         "[Service]\nEnvironmentFile=-/etc/default/etcd\nExecStart=/usr/bin/etcd\n"}},
       {"var/lib/etcd"}},
      {"kubelet's folder, named by a flag",
       {"srv/etcd"},
       "kubeadm",
       {{"etc/kubelet.d/etcd.yaml", WithDataDir("/inside", "/srv/etcd")},
        {"usr/lib/systemd/system/kubelet.service", Service("/usr/bin/kubelet")},
        {"etc/systemd/system/kubelet.service.d/10-pods.conf",
         "[Service]\nExecStart=\nExecStart=/usr/bin/kubelet --pod-manifest-path=/etc/kubelet.d\n"}},
       {"var/lib/etcd"}},
      {"kubelet's configuration in another place",
       {"srv/etcd"},
       "kubeadm",
       {{"srv/pods/etcd.yaml", WithDataDir("/inside", "/srv/etcd")},
        {"etc/kubernetes/kubelet.yaml", "staticPodPath: /srv/pods\n"},
        {"etc/systemd/system/kubelet.service",
         Service("/usr/bin/kubelet --config=/etc/kubernetes/kubelet.yaml")}},
       {"var/lib/etcd"}},
      {"a second static pod, for events",
       {"var/lib/etcd", "var/lib/etcd-events"},
       "kubeadm",
       {{manifest, WithDataDir("/var/lib/etcd", "/var/lib/etcd")},
        {"etc/kubernetes/manifests/etcd-events.yaml",
         "kind: Pod\nmetadata: {name: etcd-events}\nspec:\n  containers:\n  - name: etcd\n"
         "    command: [etcd, --data-dir=/var/lib/etcd-events,\n"
         "      '--initial-advertise-peer-urls=https://10.0.0.9:2382']\n"}}},
      {"a subvolume of btrfs for etcd",
       {"@etcd"},
       "kubeadm",
       {{"@/etc/fstab", "UUID=1 / btrfs subvol=@ 0 0\nUUID=1 /var/lib/etcd btrfs subvol=/@etcd\n"},
        {"@/" + manifest, WithDataDir("/var/lib/etcd", "/var/lib/etcd")}},
       {"@/var/lib/etcd"}},
      {"a volume for all of K3s", {"server/db/etcd"}, "k3s", {{"agent/containerd/x", ""}}},
      {"a volume for all of RKE2",
       {"server/db/etcd"},
       "rke2",
       {{"agent/pod-manifests/etcd.yaml", ""}}},
      {"a folder of its own on a data disk", {"k8s/etcd-1"}, "bare", {{"lost+found/x", ""}}},
      {"a folder that no file of the node names",
       {"opt/etcd/data"},
       "bare",
       {{"etc/fstab", "LABEL=data /data xfs\n"}}},
  };
}

constexpr std::string_view kDocker = "var/lib/docker/containers/0a1b/config.v2.json";

std::string Docker(std::string_view name, bool runs) {
  return fmt::format(
      R"({{"State":{{"Running":{}}},"Name":"/{}","Path":"etcd","Args":["--data-dir=/d","--name=a"],
      "Config":{{"Env":[]}},"MountPoints":{{"/d":{{"Source":"/data/etcd","Destination":"/d"}}}}}})",
      runs, name);
}

}  // namespace

TEST_CASE("Where people have put etcd by themselves, it is found, and never a former one") {
  for (const Way& way : Ways()) {
    INFO(way.what);
    Volume volume;
    for (const auto* paths : {&way.found, &way.former}) {
      for (const std::string& path : *paths) volume.AddMember(path);
    }
    for (const auto& [path, text] : way.files) volume.Add(path, text);
    const Layout layout = volume.Find();
    CHECK(layout.host.kind->name == way.kind);
    Texts found = {layout.data_directory};
    std::ranges::copy(layout.others, std::back_inserter(found));
    CHECK(found == way.found);
  }
}

TEST_CASE("What does not say where its etcd is, is named") {
  struct Silent {
    std::string_view data_directory;
    std::map<std::string, std::string> files;
    std::string_view said;
  };
  const Silent all[] = {
      {"var/lib/rancher/rke2/server/db/etcd",
       {{"etc/rancher/rke2/config.yaml", "token: x\n  data-dir: /data\n"}},
       "line 2 of etc/rancher/rke2/config.yaml: expected NAME: VALUE"},
      {"var/lib/etcd",
       {{"etc/systemd/system/etcd.service", Service("/usr/bin/etcd --data-dir=${WHERE}")}},
       "/etc/systemd/system/etcd.service: --data-dir is ${WHERE}"},
      {"var/lib/etcd",
       {{"etc/kubernetes/admin.conf", ""}},
       "/etc/kubernetes/manifests/etcd.yaml does not exist"},
      {"var/lib/etcd",
       {{"root/etcd.yaml.old", WithDataDir("/inside", "/data/a")},
        {"root/etcd.yaml.older", WithDataDir("/inside", "/data/b")}},
       "cannot determine which manifest etcd uses: root/etcd.yaml.old specifies /data/a, "
       "root/etcd.yaml.older specifies /data/b"}};
  for (const Silent& silent : all) {
    INFO(silent.said);
    Volume volume;
    volume.AddMember(std::string(silent.data_directory));
    for (const auto& [path, text] : silent.files) volume.Add(path, text);
    const Layout layout = volume.Find();
    CHECK(layout.data_directory == silent.data_directory);
    REQUIRE(layout.unread.size() == 1);
    CHECK(layout.unread.front().starts_with(silent.said));
    // Both that are named have data: then it is a question.
    volume.AddMember("data/b");
    CHECK(TakeInventory(*volume.View()).in_use().size() ==
          (silent.said.contains("/data/b") ? 2 : 1));
  }
}

TEST_CASE("A service of another name is stopped and started by it") {
  Volume volume;
  volume.AddMember("data/e3");
  volume.Add("etc/systemd/system/etcd3.service", Service("/usr/bin/etcd --data-dir /data/e3"));
  const Layout layout = volume.Find();
  CHECK(StopCommand(layout.host).InProse() == "systemctl stop etcd3");
  CHECK(HowToSeeStop(layout.host) == "systemctl is-active etcd3 prints inactive or failed");
  CHECK(HowToStart(layout.host).command.shell == "systemctl start etcd3");
}

TEST_CASE("A container is stopped and started by its name, as one word") {
  for (const auto& [name, word] : {std::pair("my-etcd", "my-etcd"), {"a;reboot", "'a;reboot'"}}) {
    Volume volume;
    volume.AddMember("data/etcd");
    volume.Add(std::string(kDocker), Docker(name, true));
    const Layout layout = volume.Find();
    CHECK(StopCommand(layout.host).InProse() == fmt::format("docker stop {}", word));
    CHECK(HowToSeeStop(layout.host) == fmt::format("docker ps does not list {}", word));
    CHECK(HowToStart(layout.host).command.shell == fmt::format("docker start {}", word));
    CHECK(layout.etcd->name == "a");
  }
}

TEST_CASE("What a container has in no volume is found in its own layer") {
  const std::string storage = "var/lib/containers/storage/";
  for (const std::string layer : {"diff", "merged"}) {  // it is stopped, or runs
    Volume volume;
    volume.AddMember("var/lib/etcd");
    volume.Add("etc/x");
    volume.AddMember(fmt::format("{}overlay/2c/{}/x/default.etcd", storage, layer));
    volume.Add(storage + "overlay-containers/containers.json", R"([{"id":"1b","names":["e"]}])");
    volume.Add(storage + "overlay-containers/1b/userdata/config.json",
               R"({"process":{"args":["etcd"],"env":[],"cwd":"/x"},"mounts":[],
               "root":{"path":"/var/lib/containers/storage/overlay/2c/merged"}})");
    CHECK(volume.Find().data_directory.ends_with(layer + "/x/default.etcd"));
    CHECK(StopCommand(volume.Find().host).InProse() == "podman stop e");
  }
}

TEST_CASE("What Docker 29 has in no volume is found while the container runs") {
  Volume volume;
  volume.Add("etc/x");
  volume.AddMember("var/lib/docker/rootfs/overlayfs/0a1b/d");
  std::string text = Docker("etcd", true);
  const std::string_view mount = R"("/d":{"Source":"/data/etcd","Destination":"/d"})";
  text.erase(text.find(mount), mount.size());
  volume.Add(std::string(kDocker), text);
  CHECK(volume.Find().data_directory == "var/lib/docker/rootfs/overlayfs/0a1b/d");
  std::filesystem::remove_all(volume.directory.path() / "var/lib/docker/rootfs");
  CHECK(volume.FindError().message.ends_with("while it is running: `docker start etcd`)"));
}

TEST_CASE("A container that was stopped is a former etcd where a manifest names another") {
  for (const bool runs : {false, true}) {
    Volume volume;
    volume.AddMember("data/etcd");
    volume.AddMember("var/lib/etcd");
    volume.Add(std::string(kManifest), WithDataDir("/var/lib/etcd", "/var/lib/etcd"));
    volume.Add(std::string(kDocker), Docker("etcd", runs));
    CHECK(volume.Find().data_directory == "var/lib/etcd");
    CHECK(volume.Find().others == (runs ? Texts{"data/etcd"} : Texts()));
  }
}

TEST_CASE("Without the node's /etc, a container's data and other data are a question") {
  Volume var;
  var.AddMember("lib/etcd");
  var.AddMember("lib/docker/volumes/x/_data");
  std::string text = Docker("etcd", false);
  text.replace(text.find("/data/etcd"), 10, R"(","Name":"x)");
  var.Add(std::string(kDocker.substr(4)), text);
  CHECK(var.FindError().code == "ambiguous-data-directory");
}

TEST_CASE("A former etcd is not taken for a container's whose data is on another disk") {
  Volume volume;
  volume.AddMember("var/lib/etcd");
  volume.Add("etc/fstab", "LABEL=data /data xfs\n");
  volume.Add(std::string(kDocker), Docker("etcd", false));
  CHECK(volume.FindError().message.ends_with("; the node mounts LABEL=data at /data)"));
}

TEST_CASE("A container's file that cannot be read is passed over, and named") {
  for (const std::string_view text : {"", "{", "[]", R"({"Name":7})", R"({"Name":"/etcd"})"}) {
    Volume volume;
    volume.AddMember("var/lib/etcd");
    volume.Add(std::string(kDocker), text);
    const Layout layout = volume.Find();
    CHECK(layout.data_directory == "var/lib/etcd");
    REQUIRE(layout.unread.size() == 1);
    CHECK(layout.unread.front().contains(kDocker));
  }
}

TEST_CASE("A copy is not taken where etcd's own directory is there, and empty") {
  Volume volume;
  volume.AddMember("root/saved/etcd");
  volume.Add("var/lib/etcd/x");
  CHECK(volume.FindError().code == "no-data-directory");
}

TEST_CASE("Data that no etcd is known to use are named where nothing else is") {
  for (const std::string_view copy :
       {"etc/kubernetes/tmp/kubeadm-backup-etcd-2026-12-01/etcd",
        "var/lib/rancher/rke2/server/db/etcd-old-1797570000", "srv/kv"}) {
    Volume volume;
    volume.Add("var/lib/etcd/x");
    volume.AddMember(std::string(copy));
    CHECK(volume.FindError().hint.text().contains(copy));
  }
}

TEST_CASE("A reset that somebody has left in K3s' unit or settings is said") {
  for (const auto& [path, text] : std::map<std::string, std::string>{
           {"etc/systemd/system/k3s.service", Service("/usr/local/bin/k3s server --cluster-reset")},
           {"etc/rancher/k3s/config.yaml", "cluster-reset: true\n"}}) {
    Volume volume;
    volume.AddMember("var/lib/rancher/k3s/server/db/etcd");
    volume.Add("var/lib/rancher/k3s/server/db/etcd/config", "name: k3s-1\n");
    volume.Add(path, text);
    const Layout layout = volume.Find();
    REQUIRE(layout.unread.size() == 1);
    CHECK(layout.unread.front().starts_with(fmt::format("--cluster-reset in /{} is set", path)));
  }
}

TEST_CASE("A bind mount from a disk that is not here leads to that disk") {
  Volume volume;
  volume.AddMember("var/lib/etcd");
  volume.Add("etc/fstab", "LABEL=data /data xfs\n/data/etcd /var/lib/etcd none bind\n");
  CHECK(volume.FindError().message.ends_with("the node mounts LABEL=data at /data"));
  CHECK(FindLayouts(*volume.View()).error().code == "no-data-directory");
}

TEST_CASE("A manifest that cannot be read is named for a directory that it may name") {
  Volume volume;
  volume.AddMember("srv/etcd");
  volume.AddMember("var/lib/etcd");
  volume.Add(std::string(kManifest), "apiVersion: v1\nkind: POD\n");
  const auto named = FindLayout(*volume.View(), "srv/etcd");
  REQUIRE(named);
  for (const Layout& layout : {*named, LayoutOnMachine(*volume.View(), "/srv/etcd")}) {
    CHECK(layout.data_directory == "srv/etcd");
    REQUIRE(layout.unread.size() == 1);
    CHECK(layout.unread.front().starts_with("line 2 of "));
    CHECK(layout.unread.front().ends_with(": the kind is POD, not Pod"));
  }
}

TEST_CASE("A new machine's service says who the member is before there is any data") {
  Volume volume;
  volume.Add("var/lib/etcd/lost+found/x");
  volume.Add("etc/default/etcd", "ETCD_NAME=cp-9\nETCD_DATA_DIR=/var/lib/etcd\n");
  volume.Add("etc/systemd/system/etcd.service",
             "[Service]\nEnvironmentFile=/etc/default/etcd\nExecStart=/opt/etcd/etcd\n");
  const Layout layout = LayoutOnMachine(*volume.View(), "/var/lib/etcd");
  REQUIRE(layout.etcd);
  CHECK(layout.etcd->name == "cp-9");
  CHECK(HowToStart(layout.host).command.shell == "systemctl start etcd");
}

}  // namespace rescue::node
