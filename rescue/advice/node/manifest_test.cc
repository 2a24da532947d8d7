#include "rescue/advice/node/manifest.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/advice/node/manifest_fixture.h"
#include "tests/support/fixtures.h"

namespace rescue::node {
namespace {

using rescue::testing::kConstellationManifest;
using Texts = std::vector<std::string>;

// A pod with this container part ("    command: ..." lines).
std::string Pod(const std::string& container) {
  return "apiVersion: v1\nkind: Pod\nspec:\n  containers:\n  - name: etcd\n" + container;
}

Manifest Parsed(const std::string& text) {
  const auto manifest = ParseManifest(text, "etcd.yaml");
  REQUIRE(manifest);
  return *manifest;
}

std::string Refusal(std::string_view text) {
  const auto manifest = ParseManifest(text, "etcd.yaml");
  REQUIRE_FALSE(manifest);
  CHECK(manifest.error().code == "manifest-damaged");
  CHECK(manifest.error().kind == ErrorKind::kDataDamaged);
  return manifest.error().message;
}

}  // namespace

TEST_CASE("Reads what kubeadm wrote on a Constellation node") {
  const Manifest manifest = Parsed(std::string(kConstellationManifest));
  CHECK(manifest.name == "constell-cp-0");
  CHECK(manifest.data_dir == "/var/lib/etcd");
  CHECK(manifest.wal_dir.empty());
  CHECK(manifest.version == "3.5.16");
  CHECK(manifest.initial_advertise_peer_urls == Texts{"https://10.9.0.4:2380"});
  CHECK(manifest.listen_peer_urls == Texts{"https://10.9.0.4:2380"});
  CHECK(manifest.advertise_client_urls == Texts{"https://10.9.0.4:2379"});
  CHECK_FALSE(manifest.force_new_cluster);
  CHECK_FALSE(manifest.shell_command);
  CHECK(manifest.flags.size() == 20);
  CHECK(HostPath(manifest, "/var/lib/etcd") == "/var/lib/etcd");
  CHECK(HostPath(manifest, "/etc/kubernetes/pki/etcd/server.key") ==
        "/etc/kubernetes/pki/etcd/server.key");
}

TEST_CASE("Takes a flag's value from the same word or the next one") {
  const Manifest manifest =
      Parsed(Pod("    command: [etcd, --name, cp-0, -data-dir=/d]\n"
                 "    args: [--force-new-cluster, --wal-dir, /w, --quota-backend-bytes=t=1]\n"));
  CHECK(manifest.name == "cp-0");
  CHECK(manifest.data_dir == "/d");
  CHECK(manifest.wal_dir == "/w");
  CHECK(manifest.quota_backend_bytes == "t=1");
  CHECK(manifest.force_new_cluster);
}

TEST_CASE("Knows that --force-new-cluster=false is off and that later flags win") {
  CHECK_FALSE(Parsed(Pod("    command: [etcd, --force-new-cluster=false]\n")).force_new_cluster);
  CHECK_FALSE(Parsed(Pod("    command: [etcd, --force-new-cluster, --force-new-cluster=false]\n"))
                  .force_new_cluster);
  // "true" here is no value but the first word that is no flag: it ends the flags, as in etcd.
  const Manifest stopped =
      Parsed(Pod("    command: [etcd, --force-new-cluster, 'true', --name=x]\n"));
  CHECK(stopped.force_new_cluster);
  CHECK(stopped.name.empty());
  CHECK(Parsed(Pod("    command: [etcd, --name=a, --name=b]\n")).name == "b");
}

TEST_CASE("Takes ETCD_ variables, but flags win over them") {
  const Manifest manifest = Parsed(
      Pod("    command: [/usr/local/bin/etcd, --name=from-flag]\n"
          "    env:\n"
          "    - {name: ETCD_NAME, value: from-env}\n"
          "    - {name: ETCD_DATA_DIR, value: /from/env}\n"
          "    - {name: ETCD_FORCE_NEW_CLUSTER, value: 'true'}\n"
          "    - {name: ETCD_QUOTA_BACKEND_BYTES, valueFrom: {fieldRef: {fieldPath: x}}}\n"));
  CHECK(manifest.name == "from-flag");
  CHECK(manifest.data_dir == "/from/env");
  CHECK(manifest.force_new_cluster);
  CHECK(manifest.quota_backend_bytes.empty());
}

TEST_CASE("Expands the variables that the manifest itself defines") {
  const Manifest manifest =
      Parsed(Pod("    command: [etcd, --name=$(HOST), --data-dir=/$$(HOST)/$(UNKNOWN)]\n"
                 "    env: [{name: HOST, value: cp-7}]\n"));
  CHECK(manifest.name == "cp-7");
  CHECK(manifest.data_dir.empty());
  REQUIRE(manifest.notes.size() == 1);
  CHECK(manifest.notes.front().starts_with(
      "--data-dir is /$(HOST)/$(UNKNOWN), which can be resolved only"));
}

TEST_CASE("A name that only the cluster knows is none") {
  const Manifest manifest =
      Parsed(Pod("    command: [etcd, --name=$(POD)]\n"
                 "    env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]\n"));
  CHECK(manifest.name.empty());
  CHECK(manifest.notes.size() == 1);
}

TEST_CASE("A manifest reads the same whatever saved it, and a tab is named with its line") {
  const std::string sound(kConstellationManifest);
  const Manifest manifest = Parsed(sound);
  std::string windows;
  for (const char c : sound) windows += c == '\n' ? "\r\n" : std::string(1, c);
  for (const std::string& saved :
       {"\xEF\xBB\xBF" + sound, windows, sound + "---\n", "---\nkind: ConfigMap\n---\n" + sound}) {
    CHECK(Parsed(saved) == manifest);
  }
  std::string one_tab = sound;
  one_tab.replace(one_tab.find("    - --name="), 4, "\t");
  std::string all_tabs;
  for (std::size_t at = 0; at < sound.size(); ++at) {
    const bool starts = at == 0 || all_tabs.ends_with('\n') || all_tabs.ends_with('\t');
    const bool is_step = starts && sound.compare(at, 2, "  ") == 0;
    all_tabs += is_step ? '\t' : sound[at];
    if (is_step) ++at;
  }
  for (const auto& [tabbed, line] : {std::pair(one_tab, 29), std::pair(all_tabs, 4)}) {
    Manifest mended = Parsed(tabbed);
    REQUIRE(mended.notes.size() == 1);
    CHECK(mended.notes.front().starts_with(fmt::format("line {} has a tab", line)));
    CHECK(std::exchange(mended.faults, {}).at(0).line == line);
    mended.notes.clear();
    CHECK(mended == manifest);
  }
}

TEST_CASE("What is wrong with a file is said with its line") {
  const auto note = [](const std::string& text, ManifestForm form) {
    const auto manifest = ParseManifest(text, "m", form);
    REQUIRE(manifest);
    return manifest->notes.empty() ? "" : manifest->notes.front();
  };
  CHECK(note("ETCD_DATA_DIR=/d\nETCD_NAME=Zo\xEB\n", ManifestForm::kVariables)
            .starts_with("line 2 is not valid UTF-8"));
  CHECK(note("{\"name\": \"\\ud83d\\ude00\", \"data-dir\": \"/d\"}", ManifestForm::kYaml).empty());
  CHECK(Refusal("apiVersion: v1\nkind: pod\n") == "line 2 of etcd.yaml: the kind is pod, not Pod");
  const std::pair<const char*, const char*> faults[] = {
      {"name: a\n  data-dir: /d\n", "line 2 of m: expected NAME: VALUE"},
      {"name: a\ndata-dir /d\n", "line 2 of m: expected NAME: VALUE"},
      {"name: a\ndata-dir:/d\n", "line 2 of m: expected NAME: VALUE"},
      {"/d\n", "line 1 of m: expected NAME: VALUE"},
      {"name: \"a\ndata-dir: /d\n", "line 1 of m: a closing quote is missing"},
      {"name: 'a\ndata-dir: /d\n", "line 1 of m: a closing quote is missing"},
      {"name: a\ndata-dir: @d\n",
       "line 2 of m: a value that starts with this character must be quoted"},
      {"cors: [a\n", "line 2 of m: a closing ] is missing on or before this line"}};
  for (const auto& [text, said] : faults) {
    INFO(text);
    const auto manifest = ParseManifest(text, "m", ManifestForm::kYaml);
    REQUIRE_FALSE(manifest);
    CHECK(manifest.error().message.starts_with(said));
  }
  // No value is one, too.
  CHECK(ParseManifest("name: a\nwal-dir:\nquota-backend-bytes:  # later\ncors: {a, b: c}\n", "m",
                      ManifestForm::kYaml));
}

TEST_CASE("Says when the flags cannot be known") {
  const Manifest shell = Parsed(Pod("    command: [/bin/sh, -c, 'exec etcd --name=x']\n"));
  CHECK(shell.name == "x");
  CHECK(Parsed(Pod("    command: [/start.sh]\n")).shell_command);
  CHECK(Parsed(Pod("    command: [etcd, --config-file=/etc/etcd.conf]\n")).config_file ==
        "/etc/etcd.conf");
}

TEST_CASE("Takes a version from an image only when it is one") {
  const auto version = [](const std::string& image) {
    return Parsed(Pod("    image: '" + image + "'\n    command: [etcd]\n")).version;
  };
  CHECK(version("registry.k8s.io/etcd:3.5.16-0@sha256:c6a9d11c") == "3.5.16");
  CHECK(version("localhost:5000/etcd:v3.4.23") == "3.4.23");
  CHECK(version("localhost:5000/etcd").empty());
  CHECK(version("etcd:latest").empty());
  CHECK(version("etcd:3.5").empty());
  CHECK(version("etcd:3..5.1").empty());
  CHECK(version("").empty());
}

TEST_CASE("Follows the longest mount from the container to the node") {
  Manifest manifest;
  manifest.mounts = {{"/data", "/mnt/a"}, {"/data/deep/", "/mnt/b/"}, {"/d", "/mnt/c"}};
  CHECK(HostPath(manifest, "/data/etcd") == "/mnt/a/etcd");
  CHECK(HostPath(manifest, "/data/deep/etcd/") == "/mnt/b/etcd");
  CHECK(HostPath(manifest, "/data/deep") == "/mnt/b");
  CHECK(HostPath(manifest, "/database") == std::nullopt);
  manifest.mounts = {{"/", "/"}};
  CHECK(HostPath(manifest, "/var/lib/etcd") == "/var/lib/etcd");
}

TEST_CASE("Refuses what is not etcd's pod") {
  CHECK(Refusal("").find("empty") != std::string::npos);
  Refusal("42");
  Refusal("[]");
  Refusal("kind: Deployment");
  Refusal("kind: Pod");
  Refusal("kind: Pod\nspec: {containers: [1, 2]}");
  Refusal("kind: Pod\nspec: {containers: [{name: a}, {name: b}]}");
  Refusal("kind: Pod\n---\nkind: Pod\n");
  CHECK(Refusal("kind: Pod\nspec: [unclosed").starts_with("line 2 of etcd.yaml: "));
}

TEST_CASE("Refuses aliases without an end, deep nesting and size before it builds anything") {
  std::string bomb = "a0: &a0 [x,x,x,x,x,x,x,x,x]\n";
  for (int i = 1; i < 20; ++i) {
    const std::string before = std::to_string(i - 1);
    bomb += "a" + std::to_string(i) + ": &a" + std::to_string(i) + " [";
    for (int j = 0; j < 9; ++j) bomb += (j > 0 ? ",*a" : "*a") + before;
    bomb += "]\n";
  }
  CHECK(Refusal(bomb).find("too many") != std::string::npos);
  CHECK(Refusal("kind: &a [*a]").find("itself") != std::string::npos);
  CHECK(Refusal(std::string(100'000, '[')).find("deep") != std::string::npos);
  CHECK_FALSE(Refusal(std::string(100'000, '{')).empty());
  std::string many = "[";
  for (int i = 0; i < 50'000; ++i) many += "1,";
  CHECK(Refusal(many + "1]").find("too many") != std::string::npos);
  CHECK(Refusal(std::string(kMaxManifestBytes + 1, ' ')).find("1 MiB") != std::string::npos);
}

TEST_CASE("A manifest cut at any length is read or refused, never worse", "[exhaustive]") {
  int read = 0;
  rescue::testing::ForEveryTruncation(AsBytes(kConstellationManifest), [&](ByteView text) {
    if (ParseManifest(AsText(text), "etcd.yaml")) ++read;
  });
  CHECK(read > 0);
}

TEST_CASE("A damaged manifest is read or refused, never worse", "[exhaustive]") {
  int read = 0;
  int refused = 0;
  rescue::testing::ForRandomMutations(
      AsBytes(kConstellationManifest), 7, 10'000, [&](ByteView text) {
        const auto manifest = ParseManifest(AsText(text), "etcd.yaml");
        ++(manifest ? read : refused);
      });
  CHECK(read > 0);
  CHECK(refused > 0);
}

TEST_CASE("Every form of what etcd is started with gives the same") {
  const std::pair<ManifestForm, const char*> forms[] = {
      {ManifestForm::kVariables,
       "# Kubespray\nETCD_NAME=etcd1\nexport ETCD_DATA_DIR=\"/var/lib/etcd\"\nOTHER=1\n"
       "ETCD_INITIAL_ADVERTISE_PEER_URLS='https://10.0.0.1:2380'\n"},
      {ManifestForm::kArguments,
       "--name=etcd1\n--data-dir=\"/var/lib/etcd\"\n\n"
       "--initial-advertise-peer-urls=https://10.0.0.1:2380"},
      {ManifestForm::kYaml,
       "name: etcd1\ndata-dir: /var/lib/etcd\nlog-outputs: [stderr]\n"
       "initial-advertise-peer-urls: https://10.0.0.1:2380\n"}};
  for (const auto& [form, text] : forms) {
    const auto manifest = ParseManifest(text, "m", form);
    REQUIRE(manifest);
    CHECK(manifest->name == "etcd1");
    CHECK(manifest->data_dir == "/var/lib/etcd");
    CHECK(manifest->initial_advertise_peer_urls ==
          std::vector<std::string>{"https://10.0.0.1:2380"});
  }
  CHECK_FALSE(ParseManifest("- a", "m", ManifestForm::kYaml));
}

TEST_CASE("Variables that hold one another, and scripts that start themselves, come to an end") {
  std::string pod =
      "    command: [etcd, --data-dir=$(A40)]\n    env:\n    - {name: A0, value: aaaa}\n";
  std::string script = "X='sh -c $X; sh -c $X'\nA=aaaa\n";
  for (int i = 0; i < 40; ++i) {
    pod += fmt::format("    - {{name: A{}, value: '$(A{})$(A{})'}}\n", i + 1, i, i);
    script += "A=$A$A\n";
  }
  CHECK(Parsed(Pod(pod)).data_dir.size() < kMiB);
  const auto [command, variables, is_in_script] =
      WithoutShell({"sh", "-c", script + "sh -c $X"}, {});
  CHECK(command.front() == "sh");
}

TEST_CASE("InitialClusterHasOneMemberForEachName") {
  const auto members =
      ParseInitialCluster({"b=http://b:1", "a=http://a:1", "b=http://b:2", "http://c:1"});
  CHECK(members == std::vector<raftlog::Member>{{0, "b", {"http://b:1", "http://b:2"}, {}},
                                                {0, "a", {"http://a:1"}, {}},
                                                {0, "", {"http://c:1"}, {}}});
  const Manifest etcd =
      Parsed(Pod("    command: [etcd, '--initial-cluster=a=http://a:1,a=http://a:2,junk']\n"));
  CHECK(etcd.initial_cluster.size() == 1);
}

}  // namespace rescue::node
