// A file of settings that etcd or its supervisor cannot use is a fault, with its line.
#include <catch2/catch_test_macros.hpp>

#include "rescue/advice/node/etcd_start.h"
#include "rescue/advice/node/volume_testing.h"

namespace rescue::node {
namespace {

using NodeTexts = std::map<std::string, std::string>;

const std::string kEtcdUnitPath = "etc/systemd/system/etcd.service";
const std::string kEtcdDropInPath = kEtcdUnitPath + ".d/10.conf";
const std::string kUnitWithConfig = "[Service]\nExecStart=/bin/etcd --config-file /etc/e.yml\n";
const std::string kUnitWithVariables = "[Service]\nEnvironmentFile=/etc/e\nExecStart=/bin/etcd\n";

Said ReadNodeWith(std::string_view kind, const NodeTexts& texts) {
  const testing::Volume volume;
  for (const auto& [path, text] : texts) volume.Add(path, text);
  const auto view = volume.View();
  return ReadEtcd(NodeFiles(*view, KindOf(kind), ""), NodeOfKind(KindOf(kind)));
}

TEST_CASE("AUnitThatQuadletHasGeneratedHasNoFault") {
  const Said said = ReadNodeWith(
      "service", {{kEtcdUnitPath,
                   "[X-Container]\nImage=etcd:v3.5.9\nExec=etcd --data-dir=/d\n"
                   "[Service]\nExecStart=/usr/bin/podman run etcd:v3.5.9 etcd --data-dir=/d\n"}});
  CHECK(said.faults.empty());
}

TEST_CASE("AFaultHasItsFileAndItsLine") {
  const auto with_config = [](const std::string& text) {
    return NodeTexts{{kEtcdUnitPath, kUnitWithConfig}, {"etc/e.yml", text}};
  };
  const auto with_drop_in = [](const std::string& text) {
    return NodeTexts{{kEtcdUnitPath, "[Service]\nExecStart=/bin/etcd\n"}, {kEtcdDropInPath, text}};
  };
  const auto with_variables = [](const std::string& text) {
    return NodeTexts{{kEtcdUnitPath, kUnitWithVariables}, {"etc/e", text}};
  };
  const std::string manifest = "etc/kubernetes/manifests/etcd.yaml";
  const std::string renamed = "etc/kubernetes/manifests/my-etcd.yaml";
  const std::string k3s = "etc/rancher/k3s/config.yaml";
  const std::tuple<std::string_view, NodeTexts, std::string, int, std::string_view> cases[] = {
      {"service", with_config("name: a\n data-dir: /d\n"), "etc/e.yml", 2, "expected NAME"},
      {"service", with_config("name: a\n\tdata-dir: /d\n"), "etc/e.yml", 2, "tab"},
      {"service", with_config("name: a\nquota-backend-bytes: 8GB\n"), "etc/e.yml", 2, "number"},
      {"service", with_config("snapshot-count: '5'\n"), "etc/e.yml", 1, "number"},
      {"service", with_config("listen-peer-urls: [http://a:1]\n"), "etc/e.yml", 1, "one string"},
      {"service", with_config("listen-peer-urls: 10.0.0.1:1\n"), "etc/e.yml", 1, "http://"},
      {"service", with_config("name: a\npre-vote: 'true'\n"), "etc/e.yml", 2, "true or false"},
      {"service", with_config("log-outputs: stderr\n"), "etc/e.yml", 1, "list"},
      {"service", with_config("a: 1\ndata-dir /d\n\nb: 2\n"), "etc/e.yml", 2, "expected NAME"},
      {"service", with_config(""), "etc/e.yml", 0, "empty"},
      {"service", {{kEtcdUnitPath, kUnitWithConfig}}, "etc/e.yml", 0, "does not exist"},
      {"service",
       {{kEtcdUnitPath, kUnitWithConfig}, {"etc/e.yml/x", ""}},
       "etc/e.yml",
       0,
       "directory"},
      {"service", {{kEtcdUnitPath, kUnitWithVariables}}, "etc/e", 0, "does not exist"},
      {"service", with_variables("\nETCD_NAME=\"a\nETCD_DATA_DIR=\"/d\"\n"), "etc/e", 2, "quote"},
      {"service", with_variables("ETCD_DATA_DIR: /d\n"), "etc/e", 1, "NAME=VALUE"},
      {"service", with_drop_in("[Service]\nExecStart=/bin/etcd\n"), kEtcdDropInPath, 2, "second"},
      {"service", with_drop_in("Environment=ETCD_NAME=a\n"), kEtcdDropInPath, 1, "[Service]"},
      {"service", with_drop_in("[Service]\nEnvironment=\"A=b\n"), kEtcdDropInPath, 2, "quote"},
      {"service", with_drop_in("[Service]\nExecStart=\nExecStart=/bin/etcd\n --data-dir=/d\n"),
       kEtcdDropInPath, 4, "backslash"},
      {"kubeadm", {{manifest, "kind: Pod\n spec: {}\n"}}, manifest, 2, "expected NAME"},
      {"kubeadm", {{renamed, "kind: Pod\n spec: {}\n"}}, renamed, 2, "expected NAME"},
      {"k3s", {{k3s, "token: a\n data-dir: /d\n"}}, k3s, 2, "expected NAME"}};
  for (const auto& [kind, texts, file, line, reason] : cases) {
    INFO(file << ": " << reason);
    const Said said = ReadNodeWith(kind, texts);
    REQUIRE(said.faults.size() == 1);
    CHECK(said.faults.front().file == "/" + file);
    CHECK(said.faults.front().line == line);
    CHECK(said.faults.front().reason.contains(reason));
  }
}

TEST_CASE("ValidOrInvisibleSettingsAreNoFault") {
  const std::pair<std::string_view, NodeTexts> cases[] = {
      {"service",
       {{kEtcdUnitPath, kUnitWithConfig},
        {"etc/e.yml",
         "pre-vote: yes\nlog-outputs: [stderr]\n"
         "max-wals: 0x10\nsnapshot-count:\nlisten-peer-urls: http://a:1, unix://b\n"}}},
      {"service",
       {{kEtcdUnitPath, kUnitWithVariables}, {"etc/e", "# it's\nA='one\ntwo'\nETCD_NAME=\"a\"\n"}}},
      {"service",
       {{kEtcdUnitPath, "[Service]\nEnvironmentFile=-/etc/e\nEnvironmentFile=/run/e\n"}}},
      {"service",
       {{kEtcdUnitPath, "[Service]\nExecStart=/bin/docker run etcd:v3 --config-file /in/image\n"}}},
      {"k3s", {{"etc/rancher/k3s/config.yaml", "# nothing\n"}}},
      {"k3s", {{"var/lib/rancher/k3s/server/db/etcd/config", "is: [written again"}}}};
  for (const auto& [kind, texts] : cases) {
    INFO(texts.rbegin()->second);
    CHECK(ReadNodeWith(kind, texts).faults.empty());
  }
}

TEST_CASE("ABrokenConfigFileNamesTheDataDirectoryOnlyInAnIntactLine") {
  const auto directory_in = [](const std::string& text) {
    const std::string unit = "[Service]\nExecStart=/bin/etcd --data-dir /no --config-file /e.yml\n";
    return ReadNodeWith("service", {{kEtcdUnitPath, unit}, {"e.yml", text}}).data_directory;
  };
  CHECK(directory_in("data-dir: /srv/d\n name: a\n") == "/srv/d");
  CHECK(directory_in("data-dir: \"/srv/d\nname: a\n").empty());
  CHECK(directory_in("name: a\n wal: b\n").empty());
}

TEST_CASE("AFlagThatYamlAppendsToAnotherIsAFault") {
  const std::string pod =
      "kind: Pod\nspec:\n containers:\n - name: etcd\n   command:\n   - etcd\n   - --name=a\n";
  for (const auto& [start, line] : {std::pair("    - ", 8), std::pair("     ", 7)}) {
    const Said said = ReadNodeWith(
        "kubeadm", {{"etc/kubernetes/manifests/etcd.yaml", pod + start + "--data-dir=/srv/d\n"}});
    REQUIRE(said.faults.size() == 1);
    CHECK(said.faults.front().line == line);
    CHECK(said.manifest->name == "a");
    CHECK(said.data_directory == "/srv/d");
  }
}

TEST_CASE("AUnitMayEndInsideAContinuedLine") {
  const Said said = ReadNodeWith(
      "service", {{kEtcdUnitPath, "[Service]\nExecStart=/bin/etcd \\\n --data-dir /srv/d \\\n"}});
  CHECK(said.data_directory == "/srv/d");
  CHECK(said.faults.empty());
}

TEST_CASE("AssignmentsBeforeEtcdDoNotHideIt") {
  CHECK_FALSE(ManifestOf({"bash", "-c", "GOMAXPROCS=$(nproc) /usr/bin/etcd"}, {}).shell_command);
  CHECK(ManifestOf({"bash", "-c", "A=b ls /var/lib/etcd"}, {}).shell_command);
}

}  // namespace
}  // namespace rescue::node
