// What a node says itself of its etcd, in the files that each kind of node really has: data, log
// and address are not where they usually are.
#include <catch2/catch_test_macros.hpp>

#include "rescue/advice/node/etcdctl.h"
#include "rescue/advice/node/node_commands.h"
#include "rescue/advice/node/unit.h"
#include "rescue/advice/node/volume_testing.h"

namespace rescue::node {
namespace {

using testing::Volume;
using testing::WithDataDir;

struct MovedNode {
  std::string_view kind;
  std::map<std::string, std::string> files;
};

// Each kind's real way to say it: data in /srv/etcd, the log in /fast/wal, another address.
const MovedNode kMovedNodes[] = {
    {"kubeadm",
     {{"etc/kubernetes/manifests/etcd.yaml",
       "apiVersion: v1\nkind: Pod\nmetadata: {name: etcd}\nspec:\n  containers:\n  - name: etcd\n"
       "    command: [etcd, --data-dir=/var/lib/etcd, --wal-dir=/wal]\n"
       "    args: ['--initial-advertise-peer-urls=https://10.0.0.9:2380']\n"
       "    volumeMounts: [{mountPath: /var/lib/etcd, name: d}, {mountPath: /wal, name: w}]\n"
       "  volumes:\n  - {name: d, hostPath: {path: /srv/etcd}}\n"
       "  - {name: w, hostPath: {path: /fast/wal}}\n"}}},
    {"openshift",
     {{"etc/kubernetes/static-pod-resources/x", ""},
      {"etc/kubernetes/manifests/etcd-pod.yaml",
       "kind: Pod\nmetadata: {name: etcd}\nspec:\n  containers:\n  - name: etcdctl\n"
       "    command: [/bin/bash, -c, 'sleep infinity & wait']\n  - name: etcd\n    command:\n"
       "    - /bin/sh\n    - -c\n    - |\n      set -euo pipefail\n"
       "      # it doesn't wait\n      ETCD_INITIAL_CLUSTER=$(discover --data-dir=/var/lib/etcd)\n"
       "      exec nice -n -19 ionice -c2 -n0 etcd \\\n        --wal-dir=/fast/wal \\\n"
       "        --initial-advertise-peer-urls=https://${NODE_IP}:2380 || exit 1\n"
       "    env: [{name: ETCD_DATA_DIR, value: /srv/etcd}, {name: NODE_IP, value: 10.0.0.9}]\n"}}},
    {"kubespray",
     {{"etc/etcd.env",
       "ETCD_DATA_DIR=/srv/etcd\r\nETCD_WAL_DIR=/fast/wal\r\n"
       "ETCD_INITIAL_ADVERTISE_PEER_URLS=https://10.0.0.9:2380\r\n"},
      {"etc/systemd/system/etcd.service",
       "[Service]\nEnvironmentFile=-/etc/etcd.env\nExecStart=/usr/local/bin/etcd\n"}}},
    {"debian",
     {{"etc/default/etcd", "# ETCD_NAME=\"hostname\"\n"},
      {"usr/lib/systemd/system/etcd.service",
       "[Service]\nEnvironment=DAEMON_ARGS=\nEnvironment=ETCD_DATA_DIR=/var/lib/etcd/default\n"
       "EnvironmentFile=-/etc/default/%p\nExecStart=/usr/bin/etcd $DAEMON_ARGS\n"},
      {"etc/systemd/system/etcd.service.d/moved.conf",
       "[Service]\nEnvironment=ETCD_DATA_DIR=/srv/etcd\n"
       "Environment='DAEMON_ARGS=--wal-dir /fast/wal "
       "--initial-advertise-peer-urls=https://10.0.0.9:2380'\n"}}},
    {"rpm",
     {{"etc/etcd/etcd.conf",
       "ETCD_DATA_DIR=\"/srv/etcd\"\nETCD_WAL_DIR=/fast/wal\n"
       "ETCD_INITIAL_ADVERTISE_PEER_URLS=\"https://10.0.0.9:2380\"\n"},
      {"usr/lib/systemd/system/etcd.service",
       "[Service]\nWorkingDirectory=/var/lib/etcd/\nEnvironmentFile=-/etc/etcd/etcd.conf\n"
       "ExecStart=/bin/bash -c \"GOMAXPROCS=$(nproc) /usr/bin/etcd "
       "--data-dir=\\\"${ETCD_DATA_DIR}\\\"\"\n"}}},
    {"service",
     {{"etc/systemd/system/etcd.service",
       "[Service]\nExecStart=/opt/etcd \\\n  --config-file /etc/etcd.conf.yml\n"},
      {"etc/etcd.conf.yml",
       "data-dir: /srv/etcd\nwal-dir: /fast/wal\n"
       "initial-advertise-peer-urls: https://10.0.0.9:2380\n"}}},
    // Typhoon: the image starts etcd by itself, with a file of variables.
    {"service",
     {{"etc/systemd/system/etcd.service",
       "[Service]\nEnvironment=ETCD_IMAGE=quay.io/coreos/etcd:v3.5.9\nType=exec\n"
       "ExecStartPre=-/usr/bin/podman rm etcd\nExecStart=/usr/bin/podman run --name etcd \\\n"
       "  --env-file /etc/etcd/typhoon.env \\\n  --network host \\\n"
       "  --volume /srv/etcd:/var/lib/etcd:rw,Z \\\n  -v /fast/wal:/wal \\\n  ${ETCD_IMAGE}\n"},
      {"etc/etcd/typhoon.env",
       "ETCD_NAME=cp-0\nETCD_DATA_DIR=/var/lib/etcd\nETCD_WAL_DIR=/wal\n"
       "ETCD_INITIAL_ADVERTISE_PEER_URLS=https://10.0.0.9:2380\n"}}},
    {"service",
     {{"etc/systemd/system/etcd.service",
       // An empty word is no option.
       "[Service]\nExecStart=/usr/bin/ctr run --rm --net-host --label \"\" "
       "--mount type=bind,src=/srv/etcd,dst=/var/lib/etcd,options=rbind:rw "
       "--mount type=bind,src=/fast,dst=/w,options=rbind:rw quay.io/coreos/etcd:v3.5.9 etcd "
       "/usr/local/bin/etcd --data-dir /var/lib/etcd --wal-dir /w/wal "
       "--initial-advertise-peer-urls https://10.0.0.9:2380\n"}}},
    // An installer that runs etcd as a service on a control plane.
    {"service",
     {{"etc/kubernetes/admin.conf", ""},
      {"etc/systemd/system/etcd.service",
       "[Service]\nWorkingDirectory=/srv/etcd/\nExecStart=/opt/kube/bin/etcd \\\n"
       "  --name=etcd-10.0.0.9 \\\n  --initial-advertise-peer-urls=https://10.0.0.9:2380 \\\n"
       "  --data-dir=/srv/etcd \\\n  --wal-dir=/fast/wal \\\n  --snapshot-count=50000\n"}}},
    // People's own start script; podman's Quadlet, from the disk; Flatcar's unit, whose data lies
    // where a variable says.
    {"service",
     {{"etc/systemd/system/etcd.service",
       "[Service]\nExecStart=/opt/start-etcd --wal-dir wal\n"
       "WorkingDirectory=-/fast\n"},
      {"opt/start-etcd",
       "#!/bin/bash\nset -e\nexport ETCD_DATA_DIR=/srv/etcd\nIP=10.0.0.9\n"
       "exec /opt/etcd --initial-advertise-peer-urls=https://$IP:2380 \"$@\"\n"}}},
    {"service",
     {{"etc/containers/systemd/etcd.container",
       "[Container]\nImage=quay.io/coreos/etcd:v3.5.9\nVolume=/srv/etcd:/d:Z\nVolume=/fast:/w\n"
       "Exec=--data-dir=/d --wal-dir=/w/wal "
       "--initial-advertise-peer-urls=https://10.0.0.9:2380\n"}}},
    {"etcd-member",
     {{"usr/lib/systemd/system/etcd-member.service",
       "[Service]\nEnvironment=\"ETCD_DATA_DIR=/var/lib/etcd\"\n"
       "ExecStart=/usr/lib/coreos/etcd-wrapper $ETCD_OPTS\n"},
      {"etc/systemd/system/etcd-member.service.d/20-clct-etcd-member.conf",
       "[Service]\nEnvironment=ETCD_DATA_DIR=/srv/etcd\nExecStart=\n"
       "ExecStart=/usr/lib/coreos/etcd-wrapper $ETCD_OPTS \\\n  --wal-dir=/fast/wal \\\n"
       "  --initial-advertise-peer-urls=\"https://10.0.0.9:2380\"\n"}}},
    {"rke",
     {{"opt/rke/x", ""},
      {"var/lib/docker/containers/0000/config.v2.json", "damaged"},
      {"var/lib/docker/containers/0a1b/config.v2.json",
       R"({"Name":"/etcd","Path":"/usr/local/bin/etcd","Args":["--data-dir=/var/lib/rancher/etcd/",
       "--wal-dir=/wal","--initial-advertise-peer-urls=https://10.0.0.9:2380"],
       "Config":{"Env":["ETCDCTL_API=3"],"Image":"rancher/mirrored-coreos-etcd:v3.5.4"},
       "MountPoints":{"/var/lib/rancher/etcd":{"Source":"/srv/etcd",
       "Destination":"/var/lib/rancher/etcd"},"/wal":{"Source":"/fast/wal","Destination":"/wal"}}})"}}},
    // As etcd's documentation starts it; with Compose, whose volumes have names; with Podman.
    {"container",
     {{"var/lib/docker/containers/0a1b/config.v2.json",
       R"({"State":{"Running":false},"Name":"/node1","Path":"/usr/local/bin/etcd","Args":[
       "--data-dir=/etcd-data","--wal-dir","/wal","--name","node1",
       "--initial-advertise-peer-urls","https://10.0.0.9:2380"],"Config":{"Env":null},
       "MountPoints":{"/etcd-data":{"Source":"/srv/etcd","Destination":"/etcd-data","Name":""},
       "/wal":{"Source":"/fast/wal","Destination":"/wal"}}})"}}},
    {"container",
     {{"etc/docker/daemon.json", R"({"data-root":"/big/docker"})"},
      {"big/docker/volumes/x_data/opts.json",
       R"({"MountType":"none","MountOpts":"bind","MountDevice":"/srv","Quota":{"Size":0}})"},
      {"big/docker/volumes/x_wal/opts.json", R"({"MountOpts":"bind","MountDevice":"/fast"})"},
      {"big/docker/containers/0a1b/config.v2.json",
       R"({"State":{"Running":true},"Name":"/x-etcd-1","Path":"/opt/bitnami/scripts/etcd/entrypoint.sh",
       "Args":["/opt/bitnami/scripts/etcd/run.sh"],"Config":{"Env":["BITNAMI_APP_NAME=etcd",
       "ETCD_DATA_DIR=/bitnami/etcd","ETCD_WAL_DIR=/w/wal",
       "ETCD_INITIAL_ADVERTISE_PEER_URLS=https://10.0.0.9:2380"]},"MountPoints":{
       "/bitnami":{"Source":"","Destination":"/bitnami","Name":"x_data","Driver":"local"},
       "/w":{"Source":"","Destination":"/w","Name":"x_wal","Driver":"local"}}})"}}},
    {"container",
     {{"var/lib/containers/storage/overlay-containers/containers.json",
       R"([{"id":"0a","names":["k8s_etcd_x"]},{"id":"1b","names":["etcd"]},{"id":"2c"}])"},
      {"var/lib/containers/storage/overlay-containers/1b/userdata/config.json",
       R"({"process":{"args":["etcd","--wal-dir=/w/wal"],"env":["ETCD_DATA_DIR=data",
       "ETCD_INITIAL_ADVERTISE_PEER_URLS=https://10.0.0.9:2380"],"cwd":"/x"},
       "root":{"path":"/var/lib/containers/storage/overlay/3d/merged"},"mounts":[
       {"destination":"/proc","source":"proc"},{"destination":"/x/data","source":"/srv/etcd"},
       {"destination":"/w","source":"/fast"}]})"}}},
    // Gentoo's script, and Alpine's with etcd's own configuration.
    {"openrc",
     {{"etc/conf.d/etcd",
       "ETCD_DATA_DIR=/srv/etcd\nETCD_OPTS=\"--wal-dir=/fast/wal\"\n"
       "URL=https://${IP:-10.0.0.9}:2380\n"},
      {"usr/lib/systemd/system/etcd.service", "[Service]\nExecStart=/usr/bin/etcd\n"},
      {"etc/init.d/etcd",
       "#!/sbin/openrc-run\ncommand=/usr/bin/etcd\ncommand_args=\"\n\t-data-dir=${ETCD_DATA_DIR:-/"
       "x}\n"
       "\t-initial-advertise-peer-urls=$URL\n\t${ETCD_OPTS}\"\ncommand_background=true\n\n"
       "start() {\n\tif [ ! -d \"${LOGPATH}\" ] ; then\n\t\tmkdir -p \"${LOGPATH}\"\n\tfi\n"
       "\tdefault_start\n}\n"}}},
    {"openrc",
     {{"etc/conf.d/etcd", "ETCD_CONFIG_FILE=/etc/etcd/conf.yml\nETCD_DATA_DIR=/var/lib/etcd\n"},
      {"etc/init.d/etcd",
       "#!/sbin/openrc-run\nETCD_DATA_DIR=$(sed -n 's/^data-dir://p' $ETCD_CONFIG_FILE)\n"
       "command=/usr/bin/$RC_SVCNAME\ncommand_args=\"--config-file=${ETCD_CONFIG_FILE}\"\n"
       ": ${output_log:=$LOGPATH/$RC_SVCNAME.log}\ndepend() {\n\tneed net\n}\n"},
      {"etc/etcd/conf.yml",
       "data-dir: /srv/etcd\nwal-dir: /fast/wal\n"
       "initial-advertise-peer-urls: https://10.0.0.9:2380\n"}}},
    {"eks-anywhere",
     {{"var/lib/bottlerocket/datastore/current/live/settings/kubernetes/static-pods/etcd/manifest",
       "\"" +
           ToBase64(AsBytes(
               "kind: Pod\nmetadata: {name: etcd}\nspec:\n  containers:\n  - name: etcd\n"
               "    command: [etcd, --data-dir=/d, --wal-dir=/w/wal,\n"
               "      '--initial-advertise-peer-urls=https://10.0.0.9:2380']\n"
               "    volumeMounts: [{mountPath: /d, name: d}, {mountPath: /w, name: w}]\n"
               "  volumes: [{name: d, hostPath: {path: /srv/etcd}}, {name: w, hostPath: {path: "
               "/fast}}]\n")) +
           "\""}}},
    {"canonical-kubernetes",
     {{"var/snap/k8s/common/args/etcd",
       "--data-dir=/srv/etcd\n--wal-dir=/fast/wal\n"
       "--initial-advertise-peer-urls=\"https://10.0.0.9:2380\"\n"}}},
};

}  // namespace

TEST_CASE("A node's own word leads to its data, its log and its address") {
  for (const MovedNode& node : kMovedNodes) {
    INFO(node.kind);
    Volume volume;
    volume.AddMember("srv/etcd");
    volume.AddMember(std::string(KindOf(node.kind).data_directory.substr(1)));  // a former one
    volume.Add("fast/wal/0.wal");
    volume.Add("etc/hostname", "cp-0\n");
    for (const auto& [path, text] : node.files) volume.Add(path, text);
    const auto view = volume.View();
    const std::string former = "/" + std::string(KindOf(node.kind).data_directory.substr(1));
    for (const Layout& layout : {volume.Find(), LayoutOnMachine(*view, "/srv/etcd")}) {
      CHECK(layout.host.kind->name == node.kind);
      CHECK(layout.data_directory == "srv/etcd");
      CHECK(layout.log_directory == "fast/wal");
      REQUIRE(layout.etcd);
      CHECK(layout.etcd->initial_advertise_peer_urls ==
            std::vector<std::string>{"https://10.0.0.9:2380"});
      CHECK(layout.instead.empty());
      CHECK(FieldsOf(layout.host).size() >= 3);
    }
    CHECK(TakeInventory(*view).in_use() == std::vector<std::string>{"/srv/etcd"});
    CHECK(LayoutOnMachine(*view, former).instead == "srv/etcd");
    const auto named = FindLayout(*view, former.substr(1));
    REQUIRE(named);
    CHECK(named->instead == "srv/etcd");
  }
}

TEST_CASE(
    "What a script takes for a missing value counts, but not for one that only a shell knows") {
  const std::string script =
      "D=$(cat /d)\nexec etcd --name=${N:-m1} --data-dir=${D:-/var/lib/etcd}";
  const Manifest etcd = ManifestOf({"sh", "-c", script}, {});
  CHECK(etcd.name == "m1");
  CHECK(etcd.data_dir.empty());
  CHECK(etcd.notes.size() == 1);
}

TEST_CASE("Where a distribution was moved, its etcd and its commands are there") {
  const std::tuple<std::string_view, std::string, std::string, std::string> moved[] = {
      {"k3s", "etc/rancher/k3s/config.yaml", "data-dir: /srv/x\n", "server/db/etcd"},
      {"k3s", "etc/systemd/system/k3s.service",
       "[Service]\nExecStart=/usr/local/bin/k3s \\\n    server \\\n\t'--data-dir' \\\n\t'/srv/x' "
       "\\\n\n",
       "server/db/etcd"},
      {"rke2", "etc/rancher/rke2/config.yaml.d/10-moved.yaml", "data-dir: /srv/x/\n",
       "server/db/etcd"},
      {"k0s", "etc/systemd/system/k0scontroller.service",
       "[Service]\nExecStart=/usr/local/bin/k0s controller --data-dir=/srv/x\n", "etcd"}};
  for (const auto& [kind, path, text, below] : moved) {
    INFO(path);
    Volume volume;
    volume.AddMember("srv/x/" + below);
    volume.AddMember(std::string(KindOf(kind).data_directory.substr(1)));
    volume.Add("srv/x/" + below + "/config",
               "wal-dir: /fast/wal\ninitial-advertise-peer-urls: https://10.0.0.9:2380\n");
    volume.Add("etc/k0s/k0s.yaml",
               "spec:\n  storage:\n    etcd:\n      peerAddress: 10.0.0.9\n"
               "      extraArgs: {wal-dir: /fast/wal}\n");
    volume.Add(path, text);
    const Layout layout = volume.Find();
    CHECK(layout.host.kind->name == kind);
    CHECK(layout.data_directory == "srv/x/" + below);
    CHECK(layout.log_directory == "fast/wal");
    CHECK(layout.etcd->initial_advertise_peer_urls ==
          std::vector<std::string>{"https://10.0.0.9:2380"});
    CHECK(EtcdctlOf(layout.host).tls.contains("/srv/x/"));
    CHECK(TakeInventory(*volume.View()).in_use() == std::vector<std::string>{"/srv/x/" + below});
  }
}

TEST_CASE("What a distribution's etcd was told counts before what it wrote at its last start") {
  // RKE2's pod has the log elsewhere than its configuration says, and the node a new address.
  const std::string home = "var/lib/rancher/rke2/";
  Volume rke2;
  rke2.AddMember(home + "server/db/etcd");
  rke2.Add("fast/wal/0.wal");
  rke2.Add(home + "server/db/etcd/config",
           "data-dir: /var/lib/rancher/rke2/server/db/etcd\nwal-dir: /wal\nname: cp-0-1a2b3c4d\n"
           "initial-advertise-peer-urls: https://10.0.0.1:2380\n"
           "listen-peer-urls: https://127.0.0.1:2380,https://10.0.0.1:2380\n");
  rke2.Add(home + "agent/pod-manifests/etcd.yaml",
           "kind: Pod\nmetadata: {name: etcd}\nspec:\n  containers:\n  - name: etcd\n"
           "    command: [etcd, --config-file=/var/lib/rancher/rke2/server/db/etcd/config]\n"
           "    volumeMounts: [{mountPath: /var/lib/rancher/rke2/server/db/etcd, name: dir0},\n"
           "      {mountPath: /wal, name: mount0}]\n"
           "  volumes: [{name: dir0, hostPath: {path: /var/lib/rancher/rke2/server/db/etcd}},\n"
           "    {name: mount0, hostPath: {path: /fast/wal}}]\n");
  rke2.Add("etc/rancher/rke2/config.yaml", "token: x\netcd-arg: [wal-dir=/wal]\n");
  rke2.Add("etc/rancher/rke2/config.yaml.d/90-address.yaml", "node-ip: 10.0.0.9\n");
  const Layout layout = rke2.Find();
  CHECK(layout.host.kind->name == "rke2");
  CHECK(layout.log_directory == "fast/wal");
  CHECK(layout.etcd->initial_advertise_peer_urls ==
        std::vector<std::string>{"https://10.0.0.9:2380"});
  // k0s takes its configuration from where its unit says, and that may move etcd's data alone.
  Volume k0s;
  k0s.AddMember("var/lib/k0s/etcd");
  k0s.AddMember("srv/etcd");
  k0s.Add("srv/k0s.yaml", "spec: {storage: {etcd: {extraArgs: {data-dir: /srv/etcd}}}}\n");
  k0s.Add("etc/systemd/system/k0scontroller.service",
          "[Service]\nExecStart=/usr/local/bin/k0s controller --config=/srv/k0s.yaml\n");
  CHECK(k0s.Find().host.kind->name == "k0s");
  CHECK(k0s.Find().data_directory == "srv/etcd");
}

TEST_CASE("kubelet's folder may be another one, and the file have any name") {
  Volume volume;
  volume.AddMember("var/lib/etcd");
  volume.AddMember("srv/etcd");
  volume.Add("var/lib/kubelet/config.yaml", "staticPodPath: /etc/kubelet.d/\n");
  volume.Add("etc/kubelet.d/10-database.json", WithDataDir("/inside", "/srv/etcd"));
  const Layout layout = volume.Find();
  CHECK(layout.data_directory == "srv/etcd");
  CHECK(StopCommand(layout.host).InProse() == "mv /etc/kubelet.d/10-database.json /root/");
  CHECK(HowToStart(layout.host).command.shell == "mv /root/10-database.json /etc/kubelet.d/");
}

TEST_CASE("A moved directory is found where a system keeps what is not its own") {
  const std::string ostree = "ostree/deploy/rhcos/";
  for (const auto& [etc, srv] :
       {std::pair(ostree + "deploy/0a.0/etc", ostree + "var/srv"),
        std::pair<std::string, std::string>("@/.snapshots/1/snapshot/etc", "@/srv")}) {
    Volume volume;
    volume.AddMember(srv + "/etcd");
    volume.Add(etc + "/kubernetes/manifests/etcd.yaml", WithDataDir("/inside", "/srv/etcd"));
    CHECK(volume.Find().data_directory == srv + "/etcd");
  }
}

TEST_CASE("What a node mounts over a directory is on another disk, and what lies below is old") {
  const auto find = [](const std::string& path, std::string_view text) {
    Volume volume;
    volume.AddMember("var/lib/etcd");
    volume.AddMember("srv/etcd");
    volume.Add(path, text);
    const auto layout = FindLayout(*volume.View());
    CHECK(FindLayout(*volume.View(), "var/lib/etcd")->covered_by.empty() ==
          (layout && layout->data_directory == "var/lib/etcd"));
    return layout ? layout->data_directory : layout.error().message;
  };
  CHECK(find("etc/fstab",
             "# a\nUUID=12 / ext4 defaults 0 1\nLABEL=etcd /var/lib/etcd xfs defaults 0 2\n")
            .ends_with("the node mounts LABEL=etcd at /var/lib/etcd"));
  CHECK(find("etc/systemd/system/var-lib-etcd.mount",
             "[Mount]\nWhat=/dev/disk/by-label/etcd\nWhere=/var/lib/etcd\n")
            .ends_with("the node mounts /dev/disk/by-label/etcd at /var/lib/etcd"));
  CHECK(find("etc/fstab", "/srv/etcd /var/lib/etcd none bind 0 0\n") == "srv/etcd");
  // The same on the node itself, where that disk was not mounted.
  Volume machine;
  machine.AddMember("var/lib/etcd");
  machine.Add("etc/fstab", "LABEL=etcd /var/lib/etcd xfs nofail 0 2\n");
  CHECK(TakeInventory(*machine.View()).elsewhere);
  CHECK(LayoutOnMachine(*machine.View(), "/var/lib/etcd").covered_by == "LABEL=etcd");
  CHECK(find("etc/fstab", "UUID=12 /var btrfs subvol=@var 0 0\n") == "var/lib/etcd");
}

TEST_CASE("Another node's volume that is mounted here says where its etcd is") {
  Volume machine;
  machine.AddMember("var/lib/etcd");
  machine.AddMember("mnt/srv/etcd");
  machine.AddMember("mnt/var/lib/etcd");
  machine.Add("mnt/fast/wal/0.wal");
  machine.Add("mnt/etc/systemd/system/etcd.service",
              "ExecStart=/opt/etcd --data-dir=/srv/etcd --wal-dir=/fast/wal\n");
  Running here;
  here.data_directory = "var/lib/etcd";
  const Layout layout = LayoutOnMachine(*machine.View(), "/mnt/srv/etcd", {{here}});
  CHECK(layout.is_mounted);
  CHECK(layout.log_directory == "mnt/fast/wal");
  CHECK(layout.instead.empty());
  CHECK(LayoutOnMachine(*machine.View(), "/mnt/var/lib/etcd").instead == "mnt/srv/etcd");
}

TEST_CASE("A link on a volume leads where it leads on the node") {
  Volume volume;
  volume.AddMember("data/etcd");
  volume.Add("opt/manifests/etcd.yaml", rescue::testing::kConstellationManifest);
  const auto link = [&](const char* to, const std::string& path) {
    std::filesystem::create_directories((volume.directory.path() / path).parent_path());
    std::filesystem::create_symlink(to, volume.directory.path() / path);
  };
  link("/data/etcd", "var/lib/etcd");
  link("/opt/manifests", "etc/kubernetes/manifests");
  const Layout layout = volume.Find();
  CHECK(layout.data_directory == "var/lib/etcd");
  CHECK(layout.etcd);
  // A unit that was switched off for good starts nothing.
  volume.Add("usr/lib/systemd/system/etcd.service", "[Service]\nExecStart=/usr/bin/etcd\n");
  link("/dev/null", "etc/systemd/system/etcd.service");
  CHECK_FALSE(ReadUnit(NodeFiles(*volume.View(), KindOf("service")), "etcd"));
}

TEST_CASE("A manifest counts where people put it to stop etcd, and a copy beside it is named") {
  for (const std::string where : {"root", "tmp", "home/core", "etc/kubernetes/stopped"}) {
    INFO(where);
    Volume volume;
    volume.AddMember("var/lib/etcd");
    volume.AddMember("var/lib/etcd-restored");
    volume.Add(where + "/etcd.yaml", WithDataDir("/inside", "/var/lib/etcd-restored"));
    CHECK(volume.Find().data_directory == "var/lib/etcd-restored");
  }
  for (const std::string other : {"root/old/etcd.yaml", "home/a/k8s/etcd.yaml", "opt/etcd.yaml",
                                  "root/etcd.yaml.bak", "etc/kubernetes/etcd-1221.yaml"}) {
    INFO(other);
    Volume volume;
    volume.AddMember("var/lib/etcd");
    volume.AddMember("data/etcd");
    volume.Add(other, WithDataDir("/inside", "/data/etcd"));
    CHECK(volume.Find().data_directory == "data/etcd");
  }
  Volume volume;
  volume.AddMember("var/lib/etcd");
  volume.Add("etc/kubernetes/manifests/etcd.yaml", rescue::testing::kConstellationManifest);
  volume.Add("etc/kubernetes/manifests/etcd.yaml.bak", WithDataDir("/inside", "/var/lib/old"));
  const Layout layout = volume.Find();
  CHECK(layout.data_directory == "var/lib/etcd");
  REQUIRE(layout.unread.size() == 1);
  CHECK(layout.unread.front().find("etcd.yaml.bak also starts an etcd") != std::string::npos);
}

TEST_CASE("Without anybody's word two copies are a question, and a broken manifest is one") {
  Volume volume;
  volume.AddMember("var/lib/etcd");
  volume.AddMember("var/lib/etcd-from-backup");
  CHECK(volume.FindError().code == "ambiguous-data-directory");
  volume.Add("etc/kubernetes/manifests/etcd.yaml", "kind: Pod\nspec: [unclosed\n");
  CHECK(volume.FindError().code == "ambiguous-data-directory");
  const auto named = FindLayout(*volume.View(), "var/lib/etcd");
  REQUIRE(named);
  REQUIRE(named->unread.size() == 1);
  CHECK(named->unread.front().find("line 3") != std::string::npos);
}

TEST_CASE("An etcd that runs has the last word") {
  Volume volume;
  volume.AddMember("var/lib/etcd");
  volume.AddMember("srv/etcd");
  Running etcd;
  etcd.data_directory = "srv/etcd";
  etcd.log_directory = "fast/wal";
  const auto view = volume.View();
  CHECK(TakeInventory(*view, {{{etcd}}}).in_use() == std::vector<std::string>{"/srv/etcd"});
  CHECK(LayoutOnMachine(*view, "/srv/etcd", {{etcd}}).log_directory == "fast/wal");
  CHECK(LayoutOnMachine(*view, "/var/lib/etcd", {{etcd}}).instead == "srv/etcd");
}

TEST_CASE("AFormerDirectoryOfK3sOrRke2IsNotTheOneInUse") {
  for (const std::string kind : {"k3s", "rke2"}) {
    const std::string used = "var/lib/rancher/" + kind + "/server/db/etcd";
    const std::string former = used + "-old-1700003600";
    Volume volume;
    volume.AddMember(former);
    CHECK(LayoutOnMachine(*volume.View(), "/" + former).instead == used);
    volume.AddMember(used);
    CHECK(volume.Find().data_directory == used);
    CHECK(FindLayout(*volume.View(), former).value().instead == used);
    volume.Add(used + "/config",
               "name: cp-0\ninitial-cluster: cp-0=https://a:1,cp-1=https://b:1\n");
    CHECK(LayoutOnMachine(*volume.View(), "/" + former).instead == used);
    CHECK(LayoutOnMachine(*volume.View(), "/" + used).instead.empty());
    CHECK(volume.Find().etcd.value().initial_cluster.size() == 2);
  }
}

}  // namespace rescue::node
