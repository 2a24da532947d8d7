#include "rescue/live/local/kernel_log.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <cctype>
#include <ctime>
#include <filesystem>
#include <ranges>

#include "rescue/common/base/linked_files.h"
#include "rescue/common/base/mount_table.h"
#include "rescue/common/base/text_encoding.h"
#include "rescue/common/base/unique_fd.h"
#include "rescue/live/local/etcd_log.h"
#include "rescue/live/local/run_program.h"

namespace rescue::live {
namespace {

namespace fs = std::filesystem;

constexpr std::uint64_t kMaxKernelLogBytes = 32 * kMiB;  // the kernel's largest buffer
constexpr std::size_t kMaxQuoteLength = 300;
// kubelet waits up to five minutes between two starts.
constexpr std::int64_t kRecentKernelSeconds = 600;

struct KernelRecord {
  std::int64_t time = 0;
  std::string_view text;
};

std::int64_t NumberAtStartOf(std::string_view text) {
  return std::strtoll(std::string(text.substr(0, 18)).c_str(), nullptr, 10);
}

KernelRecord ReadKernelRecord(std::string_view line, std::int64_t boot) {
  // "LEVEL,SEQUENCE,MICROSECONDS,FLAGS;TEXT"
  if (line.substr(0, 5).contains(',')) {
    return {boot + NumberAtStartOf(TextAfter(TextAfter(line, ","), ",")) / 1'000'000,
            TextAfter(line, ";")};
  }
  if (line.starts_with("type=") || line.starts_with("node=")) {
    return {NumberAtStartOf(TextAfter(line, "audit(")), line};
  }
  return {NumberAtStartOf(line), TextAfter(line, ": ")};
}

// "sda" is not named by "sda1" or "sdab", nor "dm-1" by "dm-10".
bool NamesDevice(std::string_view text, std::string_view device) {
  return std::ranges::any_of(std::array{"dev ", "device ", "(", "["}, [&](const char* before) {
    const std::string_view rest = TextAfter(text, fmt::format("{}{}", before, device));
    return !rest.empty() && std::isalnum(static_cast<unsigned char>(rest.front())) == 0;
  });
}

bool IsDeviceError(std::string_view text, const KernelSubject& subject) {
  // A mount is logged with its option errors=remount-ro. A failed discard loses nothing.
  const bool is_error = text.contains(" error") && !text.contains(" errors=") &&
                        !text.contains("(DISCARD)") && !text.contains("(WRITE_ZEROES)");
  return (is_error || text.contains("filesystem read-only")) &&
         std::ranges::any_of(subject.devices, [&](auto& name) { return NamesDevice(text, name); });
}

// A confined etcd is also denied files in /proc and /sys that it does not need.
bool IsDenial(std::string_view text, const KernelSubject& subject) {
  const bool is_enforced = text.contains(R"(apparmor="DENIED")") ||
                           (text.contains(" denied ") && !text.contains("permissive=1"));
  return is_enforced && text.contains(fmt::format(R"(comm="{}")", subject.program)) &&
         std::ranges::none_of(
             std::array{R"("/proc/)", R"("/sys/)", R"(dev="proc")", R"(dev="sysfs")"},
             [&](const char* mark) { return text.contains(mark); });
}

// The machine may have other etcds. This is true only if the cgroup shows that it is one of those.
bool IsOtherCgroup(std::string group, const KernelSubject& subject) {
  std::ranges::replace(group, '_', '-');  // systemd writes a pod's UID with underscores
  std::string unit = subject.unit;
  std::ranges::replace(unit, '_', '-');
  if (group.contains("kubepods")) {
    return !unit.empty() || !group.contains(subject.pod_uid);
  }
  if (!group.ends_with(".service")) return false;
  const std::string name = LastName(group);
  return !subject.pod_uid.empty() || (!unit.empty() && name != unit && name != unit + ".service");
}

// Returns the names of the device that holds `path`, and of all that are below it.
std::set<std::string> DevicesOf(const std::string& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) return {};
  dev_t device = status.st_dev;
  // The device number of Btrfs is not that of a disk.
  for (const MountEntry& mount : MountsIn("/proc/self/mountinfo")) {
    const bool holds_path = mount.target == "/" || (path + "/").starts_with(mount.target + "/");
    if (major(status.st_dev) != 0 || !holds_path) continue;
    struct stat source{};
    device = ::stat(mount.source.c_str(), &source) == 0 ? source.st_rdev : 0;
  }
  std::set<std::string> names;
  std::vector<fs::path> waiting = {
      fmt::format("/sys/dev/block/{}:{}", major(device), minor(device))};
  for (std::error_code error; !waiting.empty();) {
    const fs::path found = fs::canonical(waiting.back(), error);
    waiting.pop_back();
    if (error || !names.insert(found.filename()).second) continue;
    if (fs::exists(found / "partition", error)) waiting.push_back(found.parent_path());
    for (const auto& lower : fs::directory_iterator(found / "slaves", error)) {
      waiting.push_back(lower.path());
    }
  }
  return names;
}

KernelSubject SubjectOf(const datadir::Target& target) {
  const node::Node& host = target.places.host;
  KernelSubject subject{.program = std::string(host.kind->program),
                        .pod_uid = host.pod_uid.value,
                        .devices = DevicesOf(datadir::RealPathOf(target))};
  // RKE2's unit runs etcd as a pod.
  if (host.supervisor() == node::Supervisor::kSystemd && host.kind->home.usual.empty()) {
    subject.unit = host.unit.value;
  }
  if (target.places.log != nullptr) subject.devices.merge(DevicesOf(target.places.log_path));
  return subject;
}

KernelClock ClockOf(const causes::Process& process, std::int64_t last_written) {
  const std::int64_t now = std::time(nullptr);
  const std::int64_t uptime =
      std::chrono::floor<std::chrono::seconds>(std::chrono::steady_clock::now().time_since_epoch())
          .count();
  // Nothing corrects the clock of the kernel's buffer, which may drift by 100 ppm.
  const std::int64_t drift = 5 + uptime / 10'000;
  const bool has_ended = !process.is_running && last_written != 0;
  const std::int64_t since = (has_ended ? last_written : now) - kRecentKernelSeconds - drift;
  return {.boot = now - uptime,
          .now = now,
          .since = since,
          .killed_from = has_ended ? last_written - drift : since,
          .killed_until = now - process.age.value_or(std::chrono::seconds(0)).count() + drift};
}

// Each read returns one record. It fails with EPIPE if the next one has just been overwritten.
std::optional<std::string> ReadKernelBuffer() {
  const UniqueFd file(::open("/dev/kmsg", O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  if (!file) return std::nullopt;
  std::string text;
  std::array<char, 8192> record{};
  while (text.size() < kMaxKernelLogBytes) {
    const ssize_t count = ::read(file.get(), record.data(), record.size());
    if (count < 0 && errno == EPIPE) continue;
    if (count <= 0) break;
    text.append(record.data(), static_cast<std::size_t>(count));
  }
  // A container may have /dev/null in its place.
  return text.empty() ? std::nullopt : std::optional(std::move(text));
}

}  // namespace

void ParseKernelLog(std::string_view text, const KernelSubject& subject, const KernelClock& clock,
                    causes::KernelLog& log) {
  // The report of an OOM kill has these before the line that names the process.
  std::string limit;
  std::string group;
  for (const auto line : std::views::split(text, '\n')) {
    const auto [time, message] = ReadKernelRecord(std::string_view(line), clock.boot);
    if (time < clock.since) continue;
    const auto quote = [&](std::string_view words) {
      return fmt::format(
          "{} ago, the kernel logged: {}",
          FormatAge(std::chrono::seconds(std::max<std::int64_t>(clock.now - time, 0))),
          Printable(words, kMaxQuoteLength));
    };
    if (message.contains("invoked oom-killer")) limit = group = "";
    if (message.starts_with("memory: usage ")) limit = message.substr(0, message.find(", failcnt"));
    if (const auto rest = TextAfter(message, "task_memcg="); !rest.empty()) {
      group = rest.substr(0, rest.find(','));
    }
    if (message.contains("Killed process ")) {
      if (message.contains(fmt::format(" ({})", subject.program)) && time >= clock.killed_from &&
          time <= clock.killed_until && !IsOtherCgroup(group, subject)) {
        log.oom_kill = quote(fmt::format("{}{}{}", message.substr(0, message.find(", file-rss")),
                                         limit.empty() ? "" : "; ", limit));
      }
      limit = group = "";
    } else if (IsDenial(message, subject)) {
      const std::string_view words = TextAfter(message, "): ");  // without the audit record's head
      log.denial = quote(words.empty() ? message : words);
    } else if (IsDeviceError(message, subject)) {
      log.device_error = quote(message);
    }
  }
}

causes::KernelLog ReadKernelLog(const datadir::Target& target, const causes::Process& process,
                                std::int64_t last_written) {
  const KernelClock clock = ClockOf(process, last_written);
  const bool is_thorough = !process.is_running || (process.age && process.age->count() < 10);
  const KernelSubject subject = SubjectOf(target);
  const std::optional<std::string> buffer = ReadKernelBuffer();
  // The journal outlasts the kernel's buffer. While auditd runs, only its file has the denials.
  const std::string journal = is_thorough
                                  ? host::OutputOf({"journalctl", "--dmesg", "--lines=2000",
                                                    "--quiet", "--no-pager", "--output=short-unix"},
                                                   kMiB)
                                  : "";
  causes::KernelLog log;
  log.is_unreadable = !buffer && journal.empty();
  ParseKernelLog(journal, subject, clock, log);
  ParseKernelLog(buffer.value_or(""), subject, clock, log);
  if (!is_thorough) return log;
  for (const char* const path : {"host/var/log/audit/audit.log", "var/log/audit/audit.log"}) {
    ParseKernelLog(ReadLogTail(*MachineFiles(), path), subject, clock, log);
  }
  return log;
}

}  // namespace rescue::live
