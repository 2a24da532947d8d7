#include "rescue/observe/etcd_log.h"

#include <unistd.h>

#include <catch2/catch_test_macros.hpp>
#include <filesystem>

#include "tests/support/fixtures.h"

namespace rescue::observe {
namespace {

const std::string kStart =
    R"({"level":"info","msg":"Running: ","args":["etcd"]})"
    "\n"
    R"({"level":"info","msg":"starting an etcd server","etcd-version":"3.6.4"})"
    "\n";
const std::string kFatal = R"({"level":"fatal","msg":"discovery failed","error":"bind: no"})";

TEST_CASE("TheFatalLineIsFoundInEveryLogFormat") {
  const std::string lines[] = {
      kFatal, "2026-01-02T03:04:05.678Z stderr F " + kFatal,
      "1767323045.678 cp-1 etcd[812]: " + kFatal,
      R"({"log":"{\"level\":\"fatal\",\"msg\":\"discovery failed\",\"error\":\"bind: no\"}\n","stream":"stderr"})"};
  for (const std::string& line : lines) {
    CHECK(ParseEtcdLog(line, false).log.last_fatal == "discovery failed: bind: no");
  }
  CHECK(ParseEtcdLog("2026-01-02 03:04:05.678 C | etcdmain: no", false)
            .log.last_fatal.ends_with("etcdmain: no"));
}

TEST_CASE("OnlyTheNewestStartCountsUnlessItHasJustBegun") {
  const std::string text = kStart + kFatal + "\n" + kStart;
  CHECK(ParseEtcdLog(text, /*is_starting=*/false).log.last_fatal.empty());
  CHECK(ParseEtcdLog(text, /*is_starting=*/false).version == 3006);
  CHECK(ParseEtcdLog(text, /*is_starting=*/true).log.last_fatal == "discovery failed: bind: no");
}

TEST_CASE("ControlCharactersAndStackTracesAreLeftOut") {
  const auto log =
      ParseEtcdLog("panic: a\x1b[2Jb\r\n\ngoroutine 1 [running]:\nmain.main()\n", false).log;
  CHECK(log.last_fatal == "panic: a [2Jb");
  CHECK(log.lines.size() == 1);
  CHECK(ParseEtcdLog(R"({"level":"panic","msg":"a\nnext b\u009b"})", false)
            .log.last_fatal.starts_with("a next b"));
}

TEST_CASE("APodsLogIsReadFromADiskUnlessTheManifestIsNewer") {
  namespace fs = std::filesystem;
  const testing::TemporaryDirectory root;
  const auto write = [&](const std::string& name, const std::string& text, int age) {
    const fs::path path = root.path() / name;
    fs::create_directories(path.parent_path());
    testing::WriteFileBytes(path, AsBytes(text));
    fs::last_write_time(path, fs::file_time_type::clock::now() - std::chrono::minutes(age));
  };
  const std::string manifest = "etc/kubernetes/manifests/etcd.yaml";
  write(manifest, "", 9);
  write("var/log/pods/kube-system_etcd-cp-1_0a/etcd/3.log", kStart, 8);
  write("var/log/pods/kube-system_etcd-cp-1_0a/etcd/4.log", kStart + kFatal, 7);
  write("var/log/pods/kube-system_other_0b/etcd/0.log", "panic: another pod", 1);
  const auto volume = RealFileSystem::OpenRoot(root.path().string()).value();
  datadir::Target target;
  target.volume = volume.get();
  target.node.emplace().layout.manifest = manifest;
  target.places.kind = &node::KindOf("kubeadm");
  const auto read = [&] { return ReadEtcdLog(target, NodeView(target), {}).log; };
  CHECK(read().last_fatal == "discovery failed: bind: no");
  CHECK(read().command.ends_with("/etcd/4.log"));
  write(manifest, "", 0);
  CHECK(read().last_fatal.empty());
}

}  // namespace
}  // namespace rescue::observe
