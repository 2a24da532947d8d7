#include "rescue/advice/node/layout.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/advice/node/node_files.h"
#include "rescue/advice/node/volume_testing.h"

namespace rescue::node {
namespace {

namespace fs = std::filesystem;
using testing::Volume;
using testing::WithDataDir;

bool Contains(const Error& error, std::string_view text) {
  return error.message.find(text) != std::string::npos;
}

}  // namespace

TEST_CASE("Finds everything on a Constellation state disk") {
  Volume volume;
  volume.AddMember("var/lib/etcd");
  volume.Add("kubernetes/manifests/etcd.yaml", rescue::testing::kConstellationManifest);
  volume.Add("constellation/node_state.json", "{}");
  const Layout layout = volume.Find();
  CHECK(layout.host.kind->name == "constellation");
  CHECK(layout.data_directory == "var/lib/etcd");
  CHECK(layout.manifest == "kubernetes/manifests/etcd.yaml");
  CHECK(layout.warnings.empty());
}

TEST_CASE("Finds a Constellation disk whose manifest is gone or broken") {
  Volume volume;
  volume.AddMember("var/lib/etcd");
  volume.Add("constellation/node_state.json", "{}");
  CHECK(volume.Find().manifest.empty());
  volume.Add("kubernetes/manifests/etcd.yaml", "[broken");
  const Layout layout = volume.Find();
  CHECK(layout.host.kind->name == "constellation");
  CHECK(layout.data_directory == "var/lib/etcd");
  CHECK(layout.manifest == "kubernetes/manifests/etcd.yaml");
}

TEST_CASE("Flatcar's own etcd is no node of Kubernetes, though its unit is on another volume") {
  Volume volume;
  volume.AddMember("var/lib/etcd");
  SECTION("by Flatcar's own files") { volume.Add("etc/flatcar/update.conf"); }
  SECTION("by what was added to the unit") {
    volume.Add("etc/systemd/system/etcd-member.service.d/20-clct-etcd-member.conf",
               "[Service]\nEnvironment=ETCD_NAME=m1\n");
  }
  CHECK(volume.Find().host.kind->name == "etcd-member");
  volume.Add("etc/kubernetes/manifests/etcd.yaml", rescue::testing::kConstellationManifest);
  CHECK(volume.Find().host.kind->name == "kubeadm");
}

TEST_CASE("A node's root says what belongs to an etcd whose data is on another disk") {
  const auto absent = [](const std::string& fstab, const std::string& host_path) {
    Volume root;
    root.Add("etc/fstab", fstab);
    root.Add("etc/kubernetes/manifests/etcd.yaml", WithDataDir("/var/lib/etcd", host_path));
    auto found = FindAbsent(*root.View());
    REQUIRE(found.size() == 1);
    CHECK(found[0].host.kind->name == "kubeadm");
    CHECK(found[0].etcd);
    return std::pair(found[0].covered_by, found[0].data_directory);
  };
  using Found = std::pair<std::string, std::string>;
  CHECK(absent("LABEL=etcd /var/lib/etcd ext4", "/var/lib/etcd") == Found("LABEL=etcd", ""));
  CHECK(absent("UUID=1 /data xfs", "/data/k8s/etcd") == Found("UUID=1", "k8s/etcd"));
  CHECK(absent("", "/var/lib/etcd") == Found("", "var/lib/etcd"));
  Volume whole;
  whole.AddMember("var/lib/etcd");
  whole.Add("etc/kubernetes/manifests/etcd.yaml", rescue::testing::kConstellationManifest);
  CHECK(FindAbsent(*whole.View()).empty());
}

TEST_CASE("A machine without data says where they will be looked for") {
  const auto place = [](const std::string& path, std::string_view text) {
    Volume machine;
    machine.Add(path, text);
    machine.Add("var/lib/k0s/db/state.db");
    const Inventory inventory = TakeInventory(*machine.View());
    const Layout* const found = inventory.awaited();
    REQUIRE(found);
    return std::tuple(found->host.kind->name, found->data_directory, found->sqlite);
  };
  using Place = std::tuple<std::string_view, std::string, std::string>;
  const std::string units = "etc/systemd/system/";
  CHECK((place(units + "k3s.service", "[Service]\nExecStart=/usr/local/bin/k3s server\n") ==
         Place("k3s", "var/lib/rancher/k3s/server/db/etcd", "")));
  CHECK((place(units + "k3s.service",
               "[Service]\nExecStart=/usr/local/bin/k3s server --data-dir /data/k3s\n") ==
         Place("k3s", "data/k3s/server/db/etcd", "")));
  CHECK((place(units + "rke2-server.service", "[Service]\nExecStart=/usr/bin/rke2 server\n") ==
         Place("rke2", "var/lib/rancher/rke2/server/db/etcd", "")));
  CHECK((place(units + "k0scontroller.service", "[Service]\nExecStart=/usr/bin/k0s controller\n") ==
         Place("k0s", "var/lib/k0s/etcd", "/var/lib/k0s/db/state.db")));
  CHECK((place("etc/kubernetes/manifests/etcd.yaml", rescue::testing::kConstellationManifest) ==
         Place("kubeadm", "var/lib/etcd", "")));
  Volume nothing;
  nothing.Add("etc/hostname");
  CHECK_FALSE(TakeInventory(*nothing.View()).awaited());
}

TEST_CASE("Finds a kubeadm node by its root or its /var, and a bare data directory") {
  {
    Volume root;
    root.AddMember("var/lib/etcd");
    root.Add("etc/kubernetes/manifests/etcd.yaml", rescue::testing::kConstellationManifest);
    const Layout layout = root.Find();
    CHECK(layout.host.kind->name == "kubeadm");
    CHECK(layout.data_directory == "var/lib/etcd");
    CHECK(layout.manifest == "etc/kubernetes/manifests/etcd.yaml");
  }
  {
    Volume var;
    var.AddMember("lib/etcd");
    CHECK(var.Find().host.kind->name == "kubeadm");
    CHECK(var.Find().data_directory == "lib/etcd");
  }
  {
    Volume bare;
    bare.AddMember("");
    CHECK(bare.Find().host.kind->name == "bare");
    CHECK(bare.Find().data_directory.empty());
  }
}

TEST_CASE("Every kind of node is found on its volume and on the running machine") {
  for (const NodeKind& kind : NodeKinds()) {
    // A container's own file has to say it: said_test.cc.
    if (kind.data_directory.empty() || kind.name == "container" || kind.name == "plain") continue;
    INFO(kind.name);
    CHECK_FALSE((kind.procedures.stop.empty() || kind.procedures.is_stopped.empty() ||
                 (kind.procedures.start.empty() && kind.procedures.start_note.empty())));
    CHECK(kind.supervisor != Supervisor::kUnknown);
    const auto named = [](std::string_view path) {
      path = path.substr(0, path.find(' '));
      std::string text(path.starts_with('/') ? path.substr(1)
                                             : fmt::format("etc/systemd/system/{}.service", path));
      for (std::size_t at = text.find('*'); at != std::string::npos; at = text.find('*')) {
        text.replace(at, 1, "one");
      }
      return text;
    };
    const auto sign_text = [](const NodeKind& of) {
      const std::string_view sign = of.signs.front();
      return sign.starts_with('/') ? sign.substr(std::min(sign.find(' '), sign.size()))
                                   : "ExecStart=/usr/bin/etcd";
    };
    const std::string path = named(kind.data_directory);
    for (const std::string above : {"", "host/"}) {
      Volume machine;
      machine.AddMember(above + path);
      if (!kind.signs.front().empty())
        machine.Add(above + named(kind.signs.front()), sign_text(kind));
      if (!kind.manifest.empty()) machine.Add(above + named(kind.manifest), "a: b");
      const std::string directory = fmt::format("/{}{}", above, path);
      const auto found = LayoutOnMachine(*machine.View(), directory);
      CHECK(found.host.kind->name == kind.name);
      CHECK(found.manifest.empty() == kind.manifest.empty());
      CHECK(TakeInventory(*machine.View()).in_use() == std::vector{directory});
    }
    if (!kind.places.empty()) continue;
    Volume root;
    root.AddMember(path);
    root.Add("var/lib/dpkg/status");
    if (!kind.signs.front().empty()) root.Add(named(kind.signs.front()), sign_text(kind));
    CHECK(root.Find().host.kind == &kind);
    CHECK(root.Find().data_directory == path);
    if (!kind.signs.front().empty()) continue;
    Volume var;
    var.AddMember(path.substr(4));
    CHECK(var.Find().host.kind == &kind);
  }
}

TEST_CASE("Volumes as distributions lay them out") {
  struct TestedNode {
    std::string_view kind;
    std::string data_directory;
    std::vector<std::string> files;
    std::string manifest;
  };
  const TestedNode nodes[] = {
      {"talos", "lib/etcd", {"system/overlays/x", "lib/kubelet/x"}, ""},
      {"openshift",
       "ostree/deploy/rhcos/var/lib/etcd",
       {"ostree/deploy/rhcos/deploy/0a.0/etc/kubernetes/manifests/etcd-pod.yaml"},
       "ostree/deploy/rhcos/deploy/0a.0/etc/kubernetes/manifests/etcd-pod.yaml"},
      {"kubeadm",
       "ostree/deploy/fedora-coreos/var/lib/etcd",
       {"ostree/deploy/fedora-coreos/deploy/0a.0/etc/kubernetes/manifests/etcd.yaml"},
       "ostree/deploy/fedora-coreos/deploy/0a.0/etc/kubernetes/manifests/etcd.yaml"},
      {"k3s",
       "ostree/deploy/fedora-coreos/var/lib/rancher/k3s/server/db/etcd",
       {"ostree/deploy/fedora-coreos/deploy/0a.0/etc/rancher/k3s/config.yaml"},
       ""},
      {"kubeadm",
       "@/var/lib/etcd",
       {"@/.snapshots/1/snapshot/etc/kubernetes/manifests/etcd.yaml",
        "@/.snapshots/1/snapshot/var/x"},
       "@/.snapshots/1/snapshot/etc/kubernetes/manifests/etcd.yaml"},
      {"kubeadm", "@/var/lib/etcd", {"@/etc/kubernetes/x", "@home/x"}, ""},
      {"kubeadm", "@rootfs/var/lib/etcd", {"@rootfs/etc/kubernetes/x"}, ""},
      // Nothing of Kubernetes is there; Pacemaker runs something else.
      {"plain", "var/lib/etcd", {"etc/debian_version"}, ""},
      {"plain", "var/lib/etcd", {"etc/x", "var/lib/pacemaker/cib/cib.xml"}, ""},
      {"k3s", "root/var/lib/rancher/k3s/server/db/etcd", {"root/etc/x", "home/x"}, ""},
      {"bare", "etcd", {"lost+found/x"}, ""},
      {"gardener", "new.etcd", {"safe_guard"}, ""},
      {"statefulset", "data", {"lost+found/x"}, ""},
      {"bare", "", {"lost+found/x"}, ""},
      // Harvester, and directories that have a volume of their own.
      {"rke2",
       ".state/var-lib-rancher.bind/rke2/server/db/etcd",
       {".state/etc-rancher.bind/x", "etc/x"},
       ""},
      {"k3s", "k3s/server/db/etcd", {"k3s/server/token"}, ""},
      {"kubeadm", "etcd", {"kubelet/x"}, ""},
      {"openshift", "lib/etcd", {"lib/etcd/revision.json", "lib/kubelet/x"}, ""},
  };
  for (const TestedNode& node : nodes) {
    INFO(node.data_directory);
    Volume volume;
    volume.AddMember(node.data_directory);
    for (const auto& file : node.files) volume.Add(file, "x");
    const Layout layout = volume.Find();
    CHECK(layout.host.kind->name == node.kind);
    CHECK(layout.data_directory == node.data_directory);
    CHECK(layout.manifest == node.manifest);
  }
}

TEST_CASE("Of the directories on a kOps volume, the one that its state names") {
  Volume volume;
  volume.AddMember("data/old-token");
  volume.AddMember("data/new-token");
  volume.AddMember("data-trashcan/older-token");
  volume.Add("state", "\x0a\x09new-token\x12\x06etcd-a");
  CHECK(volume.Find().host.kind->name == "kops");
  CHECK(volume.Find().data_directory == "data/new-token");
}

TEST_CASE("Each kOps volume of a machine has a state of its own") {
  Volume volume;
  for (const std::string name : {"main", "events"}) {
    volume.AddMember(fmt::format("mnt/vol-{0}/data/{0}-token", name));
    volume.AddMember(fmt::format("mnt/vol-{}/data/old-token", name));
    volume.Add(fmt::format("mnt/vol-{}/state", name), name + "-token");
  }
  CHECK(TakeInventory(*volume.View()).in_use() ==
        std::vector<std::string>{"/mnt/vol-events/data/events-token",
                                 "/mnt/vol-main/data/main-token"});
}

TEST_CASE("Two etcds on one node are two data directories") {
  Volume volume;
  volume.AddMember("var/lib/etcd");
  volume.AddMember("var/lib/etcd-events");
  volume.Add("etc/etcd.env", "# etcd\nETCD_DATA_DIR=/var/lib/etcd\n");
  volume.Add("etc/etcd-events.env", "ETCD_DATA_DIR=/var/lib/etcd-events\n");
  const Layout layout = volume.Find();
  CHECK(layout.data_directory == "var/lib/etcd");
  CHECK(layout.others == std::vector<std::string>{"var/lib/etcd-events"});
  const auto events = FindLayout(*volume.View(), "var/lib/etcd-events");
  REQUIRE(events);
  CHECK(events->host.kind->name == "kubespray-events");
  const auto nothing = FindLayout(*volume.View(), "var/lib/other");
  REQUIRE_FALSE(nothing);
  CHECK(nothing.error().message.find("var/lib/other") != std::string::npos);
}

TEST_CASE("Works where the manifest says, not where data usually is") {
  Volume volume;
  volume.AddMember("var/lib/etcd");
  volume.AddMember("var/data/etcd-2");
  volume.Add("constellation/node_state.json", "{}");
  volume.Add("kubernetes/manifests/etcd.yaml", WithDataDir("/inside", "/var/data/etcd-2/"));
  const Layout layout = volume.Find();
  CHECK(layout.data_directory == "var/data/etcd-2");
  REQUIRE(layout.warnings.size() == 1);
  CHECK(layout.warnings.front().find("another data directory in var/lib/etcd") !=
        std::string::npos);
}

TEST_CASE("Does not fall back to the usual place when the manifest names another disk") {
  Volume volume;
  volume.AddMember("var/lib/etcd");
  volume.Add("constellation/node_state.json", "{}");
  volume.Add("kubernetes/manifests/etcd.yaml", WithDataDir("/inside", "/mnt/fast-disk"));
  const Error error = volume.FindError();
  CHECK(error.code == "no-data-directory");
  CHECK(Contains(error, "/mnt/fast-disk"));
  CHECK(Contains(error, "not on this volume"));
}

TEST_CASE("A manifest cannot lead out of the volume") {
  for (const char* path : {"/var/../../etc", "/var/lib/..", "relative", "/", ""}) {
    Volume volume;
    volume.AddMember("var/lib/etcd");
    volume.Add("constellation/node_state.json", "{}");
    volume.Add("kubernetes/manifests/etcd.yaml", WithDataDir("/inside", path));
    const auto layout = FindLayout(*volume.View());
    // An empty host path is no mount: then --data-dir is taken as it is, and is not here either.
    REQUIRE_FALSE(layout);
    CHECK(layout.error().code == "no-data-directory");
  }
}

TEST_CASE("Says where it looked when there is no data directory") {
  Volume volume;
  volume.Add("var/lib/etcd/nothing", "x");
  const Error error = volume.FindError();
  CHECK(error.code == "no-data-directory");
  CHECK(error.kind == ErrorKind::kDataDamaged);
  CHECK(Contains(error, "no member/ in any of the usual locations"));
  CHECK_FALSE(error.hint.empty());
}

TEST_CASE("Finds where a backup belongs on a volume without a member") {
  Volume volume;
  const auto emptied = [&](std::optional<std::string_view> named = {}) {
    return FindEmptiedLayout(*volume.View(), named).value();
  };
  volume.Add("constellation/node_state.json", "{}");
  volume.Add("var/lib/kubelet/config.yaml", "x");
  SECTION("not on a worker node") { CHECK_FALSE(emptied()); }
  SECTION("in the manifest's directory, even if that is gone") {
    volume.Add("kubernetes/manifests/etcd.yaml", WithDataDir("/inside", "/var/lib/other"));
    volume.Add("var/lib/etcd/nothing", "x");
    REQUIRE(emptied());
    CHECK(emptied()->data_directory == "var/lib/other");
    CHECK(emptied()->etcd);
    CHECK(emptied("var/lib/other")->instead.empty());
    CHECK(emptied("var/lib/etcd")->instead == "var/lib/other");
    CHECK_FALSE(emptied("var/nowhere/etcd"));
  }
  SECTION("not if the manifest names another disk") {
    volume.Add("kubernetes/manifests/etcd.yaml", WithDataDir("/inside", "/mnt/fast-disk"));
    volume.Add("var/lib/etcd/nothing", "x");
    CHECK_FALSE(emptied());
  }
  SECTION("not if there is a member") {
    volume.AddMember("var/lib/etcd");
    CHECK_FALSE(emptied());
    CHECK_FALSE(emptied("var/lib/etcd"));
  }
}

TEST_CASE("Refuses to choose between two data directories") {
  Volume volume;
  volume.AddMember("var/lib/etcd");
  volume.AddMember("");
  const Error error = volume.FindError();
  CHECK(error.code == "ambiguous-data-directory");
  CHECK(error.kind == ErrorKind::kRefused);
  CHECK(Contains(error, "var/lib/etcd, the root"));
}

TEST_CASE("A link out of the volume is no data directory, a link inside is followed") {
  Volume volume;
  rescue::testing::TemporaryDirectory outside;
  fs::create_directories(outside.path() / "member/snap");
  fs::create_directories(volume.directory.path() / "var/lib");
  fs::create_directory_symlink(outside.path(), volume.directory.path() / "var/lib/etcd");
  CHECK(volume.FindError().code == "no-data-directory");

  fs::remove(volume.directory.path() / "var/lib/etcd");
  volume.AddMember("var/elsewhere");
  fs::create_directory_symlink("../elsewhere", volume.directory.path() / "var/lib/etcd");
  CHECK(volume.Find().data_directory == "var/lib/etcd");
}

TEST_CASE("Maps the running node's paths to the volume") {
  Volume volume;
  const auto on_disk = [&](const char* kind, std::string_view path) {
    return NodeFiles(*volume.View(), KindOf(kind)).PathOf(path);
  };
  CHECK(on_disk("constellation", "/var/lib/etcd") == "var/lib/etcd");
  CHECK(on_disk("constellation", "/var//lib/./etcd/") == "var/lib/etcd");
  CHECK(on_disk("constellation", "/etc/kubernetes/pki") == "kubernetes/pki");
  CHECK(on_disk("constellation", "/run/state/opt") == "opt");
  CHECK(on_disk("constellation", "/variable") == std::nullopt);
  CHECK(on_disk("constellation", "/etc/hosts") == std::nullopt);
  CHECK(on_disk("kubeadm", "/var/lib/etcd") == "lib/etcd");
  fs::create_directories(volume.directory.path() / "var/lib");
  CHECK(on_disk("kubeadm", "/var/lib/etcd") == "var/lib/etcd");
  CHECK(on_disk("bare", "/var/lib/etcd") == std::nullopt);
}

TEST_CASE("A folder is listed once, for all kinds of nodes") {
  Volume volume;
  volume.Add("etc/one");
  const auto view = volume.View();
  CHECK(view->List("etc")->size() == 1);
  volume.Add("etc/two");
  CHECK(view->List("etc")->size() == 1);
  CHECK(volume.View()->List("etc")->size() == 2);
}

TEST_CASE("Warns of what a start with this manifest would do") {
  const auto warnings = [](const std::string& flag, std::string_view instead_of = {}) {
    Volume volume;
    volume.AddMember("var/lib/etcd");
    volume.Add("constellation/node_state.json", "{}");
    std::string text(rescue::testing::kConstellationManifest);
    const std::string_view at = instead_of.empty() ? "--client-cert-auth=true" : instead_of;
    text.replace(text.find(at), at.size(), flag);
    volume.Add("kubernetes/manifests/etcd.yaml", text);
    const Layout layout = volume.Find();
    return layout.unread.empty() ? layout.warnings : layout.unread;
  };
  CHECK(warnings("--client-cert-auth=true").empty());
  const auto warning = [&](const auto&... change) {
    const auto all = warnings(change...);
    REQUIRE(all.size() == 1);
    CHECK(all.front().starts_with("kubernetes/manifests/etcd.yaml: "));
    return all.front();
  };
  CHECK(warning("--force-new-cluster").find("remove the flag") != std::string::npos);
  CHECK(warning("--wal-dir=/w").find("in /w") != std::string::npos);
  CHECK(warning("--config-file=/c").find("/c") != std::string::npos);
  CHECK(warning("--name=$(X)", "--name=constell-cp-0").find("only in the running cluster") !=
        std::string::npos);
  CHECK(warning("mountPath: /other", "mountPath: /var/lib/etcd").find("hostPath") !=
        std::string::npos);
}

}  // namespace rescue::node
