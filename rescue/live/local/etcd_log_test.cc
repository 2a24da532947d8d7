#include "rescue/live/local/etcd_log.h"

#include <unistd.h>

#include <catch2/catch_test_macros.hpp>
#include <filesystem>

#include "rescue/advice/node/node_testing.h"
#include "rescue/live/local/logged_urls.h"
#include "tests/support/fixtures.h"

namespace rescue::live {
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
    CHECK(ParseEtcdLog({line}, {}).log.last_fatal == "discovery failed: bind: no");
  }
  CHECK(ParseEtcdLog({"2026-01-02 03:04:05.678 C | etcdmain: no"}, {})
            .log.last_fatal.ends_with("etcdmain: no"));
}

TEST_CASE("TheInitialClusterIsFoundInTheLogOfEtcd34") {
  const std::string used =
      "2026-01-02 03:04:05.678 I | pkg/flags: recognized and used environment variable ";
  const std::string text = used + "ETCD_INITIAL_CLUSTER=a=http://a:2380,b=http://b:2380\n" + used +
                           "ETCD_INITIAL_CLUSTER_STATE=existing\n"
                           "2026-01-02 03:04:05.679 I | etcdmain: etcd Version: 3.4.23\n";
  CHECK(FindLoggedCluster(ParseEtcdLog({text}, {})) ==
        std::vector<std::string>{"http://a:2380", "http://b:2380"});
}

TEST_CASE("EtcdsOwnNameAndPeerUrlAreFoundInItsLog") {
  const auto self_in = [](const std::string& text) {
    return FindLoggedSelf(ParseEtcdLog({text}, {}));
  };
  const auto start = [](std::string_view name, std::string_view url) {
    return fmt::format(
        R"({{"msg":"starting an etcd server","name":"{}","initial-advertise-peer-urls":["{}"]}})",
        name, url);
  };
  const raftlog::Member expected = {0, "etcd-1", {"http://etcd-1.h:2380"}, {}};
  CHECK(self_in(start("etcd-1", "http://etcd-1.h:2380")) == expected);
  const std::string used = "2026-01-02 I | pkg/flags: recognized and used environment variable ";
  CHECK(self_in(used + "ETCD_NAME=etcd-1\n" + used +
                "ETCD_INITIAL_ADVERTISE_PEER_URLS=http://etcd-1.h:2380\n") == expected);
  CHECK(self_in(start("default", "http://localhost:2380")) == raftlog::Member());
  CHECK(self_in(start("$(reboot)", "http://etcd-1.h:2380")) == raftlog::Member());
}

TEST_CASE("OnlyTheNewestStartCountsUnlessItHasJustBegun") {
  const std::string text = kStart + kFatal + "\n" + kStart;
  CHECK(ParseEtcdLog({text}, {.is_starting = false}).log.last_fatal.empty());
  CHECK(ParseEtcdLog({text}, {.is_starting = false}).version == 3006);
  CHECK(ParseEtcdLog({text}, {.is_starting = true}).log.last_fatal == "discovery failed: bind: no");
}

TEST_CASE("ControlCharactersAndStackTracesAreLeftOut") {
  const auto log =
      ParseEtcdLog({"panic: a\x1b[2Jb\r\n\ngoroutine 1 [running]:\nmain.main()\n"}, {}).log;
  CHECK(log.last_fatal == "panic: a [2Jb");
  CHECK(log.lines.size() == 1);
  CHECK(ParseEtcdLog({R"({"level":"panic","msg":"a\nnext b\u009b"})"}, {})
            .log.last_fatal.starts_with("a next b"));
}

const std::string kUp = R"({"level":"info","msg":"8e9 became follower at term 2"})"
                        "\n";

TEST_CASE("LinesOfOtherComponentsAndOfEarlierStartsAreNoEvidence") {
  const LogContext shared = {.format = node::LogFormat::kShared};
  const std::string listens = R"({"level":"info","msg":"configuring peer listeners"})"
                              "\n";
  const std::string kubelet = R"(time="x" level=fatal msg="kubelet exited: read-only file system")";
  const causes::Log k3s =
      ParseEtcdLog({listens + kFatal + "\n" + listens + kUp + kubelet}, shared).log;
  CHECK(k3s.last_fatal.empty());
  CHECK(k3s.foreign_fatal == "kubelet exited: read-only file system");
  CHECK(k3s.lines.size() == 2);

  const std::string k0s =
      R"(time="x" level=info msg="{\"level\":\"panic\",\"msg\":\"no\"}" component=)";
  CHECK(ParseEtcdLog({k0s + "etcd"}, shared).log.last_fatal == "no");
  CHECK(ParseEtcdLog({k0s + "kube-apiserver"}, shared).log.lines.empty());

  const std::string panic = kUp + "panic: bad page\n\ngoroutine 1 [running]:\n";
  CHECK(ParseEtcdLog({panic + "go.etcd.io/bbolt.x()"}, shared).log.last_fatal == "panic: bad page");
  CHECK(ParseEtcdLog({panic + "k8s.io/kubelet.x()"}, shared).log.last_fatal.empty());
}

TEST_CASE("AnExitWithoutAFatalLineIsNoticed") {
  const auto last = [](const std::string& text) {
    return ParseEtcdLog({text}, {}).log.last_before_exit;
  };
  CHECK(last("etcd Version: 3.4.23\nbind: address already in use") ==
        "bind: address already in use");
  CHECK(last("etcd 10:00:00.00 ERROR ==> Cluster not responding!").ends_with("responding!"));
  CHECK_FALSE(
      last(kStart + kUp + "1767323045.6 a systemd[1]: etcd.service: Failed with result 'oom-kill'.")
          .empty());
  CHECK(last(kStart + kUp).empty());
  CHECK(ParseEtcdLog({kStart}, {.is_running = true}).log.last_before_exit.empty());
  const causes::Log usage =
      ParseEtcdLog({kStart + kUp + "flag provided but not defined: -x\nUsage:\n"}, {}).log;
  CHECK(usage.lines == std::vector<std::string>{"flag provided but not defined: -x"});
}

TEST_CASE("ShortRunsThatEndOnASignalAreNoticed") {
  constexpr std::int64_t kThen = 1'767'323'045;
  const std::string run = "2026-01-02T03:04:05.1Z stderr F Running: \n" + kUp +
                          R"({"level":"info","msg":"received signal; shutting down"})"
                          "\n";
  const causes::Log once = ParseEtcdLog({run}, {.now = kThen}).log;
  CHECK((once.was_signalled && !once.is_signalled_repeatedly));
  CHECK(ParseEtcdLog({run}, {.restarts = 5, .now = kThen}).log.is_signalled_repeatedly);
  CHECK(ParseEtcdLog({run + run + run}, {.now = kThen}).log.is_signalled_repeatedly);
}

TEST_CASE("AFailureBeforeEtcdIsToldFromOneOfEtcd") {
  const std::string systemd = "1767323045.6 a systemd[1]: ";
  const std::string failure =
      systemd + "etcd.service: Control process exited, code=exited, status=2/INVALIDARGUMENT\n" +
      systemd + "etcd.service: Failed with result 'exit-code'.\n";
  const causes::Log script =
      ParseEtcdLog({kStart + kUp + systemd + "Stopped etcd.service.\n" + systemd +
                    "Starting etcd.service...\n1767323045.6 a ls[9]: cannot access /x\n" + failure},
                   {})
          .log;
  CHECK(script.has_script_failed);
  CHECK(script.last_before_exit == "cannot access /x");
  CHECK(script.supervisor_report.contains("Control process exited"));

  const causes::Log killed =
      ParseEtcdLog({kStart + kUp}, {.container_failure = "exit code 137"}).log;
  CHECK_FALSE(killed.has_script_failed);
  CHECK(killed.supervisor_report == "exit code 137");
}

TEST_CASE("AStartScriptMayGiveUpWithAnyWords") {
  constexpr std::int64_t kThen = 1'767'323'045;
  const auto line = [](std::string_view text, int second = 5) {
    return fmt::format("2026-01-02T03:04:{:02}.1Z stderr F {}\n", second, text);
  };
  const auto last = [](const std::vector<std::string>& texts, unsigned restarts = 0) {
    return ParseEtcdLog(texts, {.restarts = restarts, .now = kThen}).log.last_before_exit;
  };
  const std::string failed = line("Welcome") + line("\x1b[38;5;1m==>\x1b[0m giving\aup");
  CHECK(last({failed}) == "==> giving up");
  CHECK(ParseEtcdLog({failed}, {}).log.has_script_failed);
  CHECK(last({failed, line("Welcome")}, 4) == "==> giving up");
  CHECK(last({line("2026-01-02 no peers")}, 4) == "2026-01-02 no peers");
  CHECK(last({line("Running: ") + kUp + line("etcd has ended")}, 4) == "etcd has ended");
  // A script also prints lines before a start that succeeds, and after an orderly stop.
  CHECK(last({line("Welcome") + line("Running: ") + kUp}).empty());
  CHECK(last({line("Running: ") + kUp + line(R"({"msg":"received signal; shutting down"})") +
              line("stopped", 6)})
            .empty());
  CHECK(ParseEtcdLog({failed}, {.is_running = true}).log.last_before_exit.empty());
}

TEST_CASE("OnlyRecentShortRunsAreACrashLoop") {
  constexpr std::int64_t kThen = 1'767'323'045;  // 2026-01-02T03:04:05Z
  const std::string run = "2026-01-02T04:04:05.1+01:00 stderr F Running: \n" + kUp;
  const auto loops = [](const std::string& text, unsigned restarts, std::int64_t now) {
    return ParseEtcdLog({text}, {.restarts = restarts, .now = now}).log.keeps_restarting;
  };
  CHECK(loops(run + run + run, 0, kThen + 60));
  CHECK(loops(run, 7, kThen + 60));
  CHECK_FALSE(loops(run + run, 0, kThen + 60));
  CHECK_FALSE(loops(run + run + run, 0, kThen + 3000));
  CHECK_FALSE(loops(run + run + run + "received signal; shutting down", 0, kThen + 60));
}

TEST_CASE("ABufferedLogMayEndBeforeTheFatalLine") {
  const std::string text =
      kStart + kFatal + "\n" + kStart + kUp + R"({"ts":1767323045.6,"msg":"cu)";
  LogContext context = {.format = node::LogFormat::kBuffered, .now = 1'767'323'050};
  CHECK(ParseEtcdLog({text}, context).log.last_fatal == "discovery failed: bind: no");
  context.now += 600;
  CHECK(ParseEtcdLog({text}, context).log.last_fatal.empty());
}

TEST_CASE("ABufferedLogMayEndInsideTheFatalLine") {
  const std::string run =
      kStart + R"({"ts":1767323045.6,"msg":"became follower"})" + "\n" + kFatal + "\n";
  const LogContext context = {.format = node::LogFormat::kBuffered, .now = 1'767'323'050};
  for (std::size_t size = run.find(kFatal); size <= run.size(); ++size) {
    CAPTURE(size);
    CHECK(ParseEtcdLog({run + run.substr(0, size)}, context).log.last_fatal ==
          "discovery failed: bind: no");
  }
}

TEST_CASE("OnlyARecentSlowSyncCounts") {
  const auto seconds = [](std::string_view took, std::int64_t now) {
    const std::string line =
        fmt::format(R"({{"ts":1767323045.6,"msg":"slow fdatasync","took":"{}"}})", took);
    return ParseEtcdLog({line}, {.is_running = true, .now = now}).log.longest_sync.count();
  };
  CHECK(seconds("20.01s", 1'767'323'050) == 20);
  CHECK(seconds("2m3.5s", 1'767'323'050) == 120);
  CHECK(seconds("999.5ms", 1'767'323'050) == 0);
  CHECK(seconds("20.01s", 1'767'324'000) == 0);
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
  target.places.host = node::testing::UsualNode("kubeadm");
  const auto read = [&] { return ReadEtcdLog(target, observe::NodeView(target), {}).log; };
  CHECK(read().last_fatal == "discovery failed: bind: no");
  CHECK(read().command.ends_with("/etcd/4.log"));
  write(manifest, "", 0);
  CHECK(read().last_fatal.empty());
}

}  // namespace
}  // namespace rescue::live
