#include "rescue/live/local/kernel_log.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue::live::kernel_log_test {
namespace {

constexpr KernelClock kClock = {.boot = 1'800'000'000,
                                .now = 1'800'001'000,
                                .since = 1'800'000'400,
                                .killed_from = 1'800'000'800,
                                .killed_until = 1'800'001'000};

// As /dev/kmsg has them, that many seconds after the boot.
std::string InBuffer(std::initializer_list<std::string> messages, int seconds = 970) {
  std::string text;
  for (const std::string& message : messages) {
    text += fmt::format("3,41,{}000000,-;{}\n SUBSYSTEM=x\n", seconds, message);
  }
  return text;
}

std::string OomReport(std::string_view group, std::string_view task = "etcd", int seconds = 970) {
  return InBuffer({"etcd invoked oom-killer: gfp_mask=0xcc0(GFP_KERNEL), order=0, oom_score_adj=0",
                   "memory: usage 65536kB, limit 65536kB, failcnt 39",
                   fmt::format("oom-kill:constraint=CONSTRAINT_MEMCG,task_memcg={},task={},pid=81",
                               group, task),
                   fmt::format("Memory cgroup out of memory: Killed process 81 ({}) total-vm:9kB, "
                               "anon-rss:8kB, file-rss:7kB",
                               task)},
                  seconds);
}

causes::KernelLog Parse(const std::string& text, const KernelSubject& subject = {}) {
  causes::KernelLog log;
  ParseKernelLog(text, subject, kClock, log);
  return log;
}

TEST_CASE("AnOomKillIsQuotedWithItsLimit") {
  CHECK(Parse(OomReport("/etcd"))
            .oom_kill.ends_with(
                " ago, the kernel logged: Memory cgroup out of memory: Killed process 81 (etcd) "
                "total-vm:9kB, anon-rss:8kB; memory: usage 65536kB, limit 65536kB"));
  // The limit of another process' report is not that of a later kill.
  const std::string later = "1800000990.123 cp-0 kernel: Out of memory: Killed process 9 (etcd)\n";
  CHECK(Parse(OomReport("/web", "java") + later).oom_kill.ends_with("Killed process 9 (etcd)"));
}

TEST_CASE("TheKillOfAnotherProcessOrOfAnEarlierRunIsNotQuoted") {
  CHECK(Parse(OomReport("/etcd", "etcdctl")).oom_kill.empty());
  CHECK(Parse(OomReport("/etcd", "etcd", 700)).oom_kill.empty());
  CHECK(Parse(OomReport("/etcd", "etcd", 1100)).oom_kill.empty());
  const std::string in_unit = OomReport("/system.slice/etcd.service");
  const std::string in_pod = OomReport("/kubepods.slice/kubepods-pod1a_2b.slice/cri-1.scope");
  CHECK_FALSE(Parse(in_unit, {.unit = "etcd"}).oom_kill.empty());
  CHECK(Parse(in_unit, {.unit = "etcd-events"}).oom_kill.empty());
  CHECK(Parse(in_pod, {.unit = "etcd"}).oom_kill.empty());
  CHECK_FALSE(Parse(in_pod, {.pod_uid = "1a-2b"}).oom_kill.empty());
  CHECK(Parse(in_pod, {.pod_uid = "3c-4d"}).oom_kill.empty());
  CHECK_FALSE(Parse(OomReport("/k3s", "k3s-server"), {.program = "k3s-server"}).oom_kill.empty());
}

TEST_CASE("OnlyAnEnforcedDenialOfEtcdIsQuoted") {
  const auto audit = [](std::string_view words, int time = 1'800'000'990) {
    return Parse(fmt::format("type=AVC msg=audit({}.1:7): {}\n", time, words)).denial;
  };
  const std::string selinux = R"(avc:  denied  { write } for  pid=81 comm="etcd" name="db")";
  CHECK(audit(selinux + " permissive=0").ends_with("logged: " + selinux + " permissive=0"));
  CHECK(audit(selinux + " permissive=1").empty());
  CHECK(audit(selinux, 1'800'000'000).empty());
  CHECK(audit(R"(avc:  denied  { write } for  pid=81 comm="etcdctl")").empty());
  CHECK(audit(R"(apparmor="DENIED" name="/proc/sys/net/core/somaxconn" comm="etcd")").empty());
  const std::string apparmor = R"(apparmor="DENIED" name="/srv/etcd/" comm="etcd")";
  CHECK(Parse(InBuffer({"audit: type=1400 audit(1.1:2): " + apparmor})).denial.ends_with(apparmor));
}

TEST_CASE("OnlyAnErrorOfEtcdsOwnDevicesIsQuoted") {
  const auto is_quoted = [](const char* message) {
    return !Parse(InBuffer({message}), {.devices = {"dm-1", "sda2", "sda"}}).device_error.empty();
  };
  CHECK(is_quoted("I/O error, dev sda, sector 2048 op 0x1:(WRITE)"));
  CHECK(is_quoted("EXT4-fs error (device dm-1): ext4_journal_check_start:84: aborted journal"));
  CHECK(is_quoted("EXT4-fs (sda2): Remounting filesystem read-only"));
  CHECK_FALSE(is_quoted("I/O error, dev sdab, sector 2048"));
  CHECK_FALSE(is_quoted("Buffer I/O error on dev dm-10, logical block 0"));
  CHECK_FALSE(is_quoted("EXT4-fs (sda2): re-mounted. Opts: errors=remount-ro"));
  CHECK_FALSE(is_quoted("I/O error, dev sda, sector 2048 op 0x3:(DISCARD)"));
}

TEST_CASE("AQuoteOfTheKernelIsShortAndHasNoControlCharacters") {
  const std::string quote =
      Parse(InBuffer({"Killed process 1 (etcd) \x1b[2J\r" + std::string(9000, 'x')})).oom_kill;
  CHECK((quote.contains("Killed") && quote.size() < 400 && Escaped(quote) == quote));
  for (const char* const line : {",", ",,;", "1,2,99999999999999999999999,-;x", "type=", "\n\n"}) {
    CHECK(Parse(line).oom_kill.empty());
  }
}

}  // namespace
}  // namespace rescue::live::kernel_log_test
