#include <catch2/catch_test_macros.hpp>

#include "rescue/advice/node/node_commands.h"
#include "rescue/advice/node/volume_testing.h"
#include "tests/support/memory_file_system.h"

namespace rescue::node {
namespace {

constexpr std::uint32_t kNobody = 65534;

struct MovedFile {
  std::string path;
  std::uint32_t uid = 0;
  std::uint32_t mode = 0600;
  std::string more_text = {};
};

Node NodeWithMovedFiles(const std::vector<MovedFile>& moved) {
  rescue::testing::MemoryFileSystem files;
  files.AddFile("var/lib/etcd/member/snap/db", AsBytes("db"));
  files.AddFile("etc/kubernetes/manifests/kube-apiserver.yaml", AsBytes("kind: Pod"));
  for (const MovedFile& it : moved) {
    files.AddFile(it.path,
                  AsBytes(std::string(rescue::testing::kConstellationManifest) + it.more_text),
                  {.mode = it.mode, .uid = it.uid, .xattrs = {}});
  }
  return FindLayout(files).value().host;
}

std::string StartAdviceFor(const std::vector<MovedFile>& moved) {
  const StartAdvice advice = HowToStart(NodeWithMovedFiles(moved), "cp-0");
  return advice.note + " | " + advice.command.shell;
}

TEST_CASE("AManifestThatOnlyRootCouldWriteIsMovedBack") {
  CHECK(StartAdviceFor({{"tmp/etcd.yaml"}}).contains("mv /tmp/etcd.yaml"));
  CHECK(
      StartAdviceFor({{"root/etcd.yaml"}, {"root/etcd.yaml.bak"}}).contains("mv /root/etcd.yaml "));
}

TEST_CASE("AManifestThatAnotherUserCouldWriteIsNeitherReadNorMoved") {
  for (const MovedFile& file :
       {MovedFile{"tmp/etcd.yaml", kNobody}, MovedFile{"home/a/etcd.yaml.bak", kNobody},
        MovedFile{"tmp/etcd.yaml", 0, 0666}, MovedFile{"root/etcd.yaml", 0, 0660}}) {
    CAPTURE(file.path, file.mode);
    CHECK(!NodeWithMovedFiles({file}).moved_manifest.is_known());
    const std::string advice = StartAdviceFor({file});
    CHECK(advice.contains("a user other than root could have written"));
    CHECK(!advice.contains("mv "));
  }
}

TEST_CASE("TheOperatorChoosesBetweenManifestsThatDiffer") {
  for (const std::uint32_t uid : {0U, kNobody}) {
    const std::string advice =
        StartAdviceFor({{"root/etcd.yaml"}, {"tmp/etcd.yaml", uid, 0600, "# older\n"}});
    CHECK(advice.contains("the candidates are /root/etcd.yaml and /tmp/etcd.yaml"));
    CHECK(!advice.contains("mv "));
  }
}

}  // namespace
}  // namespace rescue::node
