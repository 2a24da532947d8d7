#include "rescue/live/local/etcd_log.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <ctime>
#include <filesystem>
#include <ranges>

#include "rescue/advice/node/flags.h"
#include "rescue/advice/node/node_commands.h"
#include "rescue/common/base/text_encoding.h"
#include "rescue/live/local/container_state.h"
#include "rescue/live/local/log_record.h"
#include "rescue/live/local/run_program.h"

namespace rescue::live {
namespace {

constexpr std::uint64_t kMaxLogBytes = 512 * kKiB;
constexpr std::uint64_t kMaxSeedBytes = 512;
constexpr std::chrono::seconds kCrashLoopAge{10};

// Where OpenRC and hand-written scripts put it.
constexpr std::string_view kUsualLogs[] = {"/var/log/etcd.log", "/var/log/etcd/etcd.log"};

struct LogText {
  std::vector<std::string> texts;  // oldest first; empty if no log was found
  std::string command;             // that shows it
  TimeNs written = 0;
  unsigned restarts = 0;
};

// Reads the two newest of these files in the view: a pod has one for each start.
LogText ReadNewest(const FileView& view, const std::vector<std::string>& paths, bool only_one) {
  std::set<std::pair<TimeNs, std::string>> files;
  for (const std::string& path : paths) {
    const auto status = view.Stat(path);
    if (status && status->type == FileType::kRegular && status->size > 0) {
      files.emplace(status->modified, path);
    }
  }
  if (files.empty()) return {};
  const auto& [written, newest] = *files.rbegin();
  LogText log{{}, "tail -n 50 " + ShellWord("/" + newest), written};
  if (!only_one)
    log.restarts = static_cast<unsigned>(std::strtoul(LastName(newest).c_str(), nullptr, 10));
  if (files.size() > 1 && !only_one) {
    log.texts.push_back(ReadLogTail(view, std::next(files.rbegin())->second));
  }
  log.texts.push_back(ReadLogTail(view, newest));
  return log;
}

// Returns the files that etcd's flags, its unit or its container runtime send the log to.
std::vector<std::string> ConfiguredLogs(const datadir::Target& target,
                                        const observe::NodeView& node, pid_t process) {
  std::vector<std::string> on_node;
  if (node.unit()) on_node.push_back(node.unit()->log_file);
  on_node.push_back(target.node->layout.log_file);
  if (const node::Manifest* const etcd = target.manifest()) {
    constexpr std::string_view kFlag = "--log-outputs";
    std::string outputs;
    for (std::size_t i = 0; i < etcd->flags.size(); ++i) {
      if (etcd->flags[i] == kFlag && i + 1 < etcd->flags.size()) outputs = etcd->flags[i + 1];
      if (etcd->flags[i].starts_with("--log-outputs="))
        outputs = etcd->flags[i].substr(kFlag.size() + 1);
    }
    if (node.unit() && outputs.empty() && node.unit()->environment.contains("ETCD_LOG_OUTPUTS")) {
      outputs = node.unit()->environment.at("ETCD_LOG_OUTPUTS");
    }
    for (const std::string& output : node::SplitList(outputs)) {
      on_node.push_back(node::HostPath(*etcd, output).value_or(output));
    }
  }
  std::error_code error;
  if (process != 0) {
    on_node.push_back(std::filesystem::read_symlink(fmt::format("/proc/{}/fd/2", process), error));
  }
  std::vector<std::string> paths;
  for (const std::string& path : on_node) {
    const auto found = path.starts_with('/') ? node.files()->Find(path) : std::nullopt;
    if (found) paths.push_back(*found);
  }
  const std::string& manifest = target.node->layout.manifest;
  if (LastName(manifest) == "config.v2.json") {
    const std::string container = ParentPath(manifest);
    paths.push_back(JoinPath(container, LastName(container) + "-json.log"));
  }
  return paths;
}

// kubelet keeps /var/log/pods/NAMESPACE_POD_UID/CONTAINER/RESTART.log.
std::vector<std::string> PodLogs(const datadir::Target& target, const node::NodeFiles& files) {
  const node::Layout& layout = target.node->layout;
  std::vector<std::string> paths;
  if (layout.pod) {
    for (const DirectoryEntry& entry : node::EntriesOf(files.view(), layout.pod->log_directory)) {
      if (entry.name.ends_with(".log"))
        paths.push_back(JoinPath(layout.pod->log_directory, entry.name));
    }
    return paths;
  }
  // The log of the node's static pod says nothing about an etcd that something else starts.
  const node::Node& host = target.places.host;
  if (host.supervisor() == node::Supervisor::kStatefulSet ||
      (host.supervisor() != node::Supervisor::kKubelet && layout.etcd &&
       layout.etcd->mounts.empty() && !host.kind->checks_own_address)) {
    return paths;
  }
  const bool is_for_events = layout.data_directory.contains("events");
  for (const std::string& pod : files.Names("/var/log/pods")) {
    const bool is_etcd =
        pod.starts_with("kube-system_etcd-") || pod.starts_with("openshift-etcd_etcd-");
    if (!is_etcd || pod.contains("_etcd-events") != is_for_events) continue;
    const std::string directory = fmt::format("/var/log/pods/{}/etcd", pod);
    for (const std::string& name : files.Names(directory)) {
      const auto path =
          name.ends_with(".log") ? files.Find(JoinPath(directory, name)) : std::nullopt;
      if (path) paths.push_back(*path);
    }
  }
  return paths;
}

// Without --all, journalctl replaces the tabs of etcd's console format with spaces.
LogText ReadJournal(std::string_view unit) {
  LogText log;
  std::string text = host::OutputOf({"journalctl", fmt::format("--unit={}", unit), "--lines=2000",
                                     "--all", "--quiet", "--no-pager", "--output=short-unix"},
                                    kMaxLogBytes);
  if (text.empty()) return log;
  log.command = "journalctl -n 50 -u " + ShellWord(unit);
  // Each record begins with its time in seconds; lines that continue one begin with spaces.
  for (const auto line : std::views::split(text, '\n')) {
    const std::string start(std::string_view(line).substr(0, 12));
    const auto seconds = start.starts_with(' ') ? 0 : std::strtoll(start.c_str(), nullptr, 10);
    log.written = std::max(log.written, (TimeNs{seconds} + 1) * kNsPerSecond);
  }
  log.texts.push_back(std::move(text));
  return log;
}

// For the log drivers that write no plain file. Only the container's own lines have a timestamp.
LogText ReadContainerLog(const node::Node& host) {
  std::vector<std::string> command = WordsOf(host.runtime.value);
  command.insert(command.end(),
                 {"logs", "--timestamps", "--tail=2000", "--", host.container.value});
  const std::string output = host::OutputOf(command, kMaxLogBytes, host::Streams::kOutputAndErrors);
  LogText log;
  std::string text;
  for (const auto part : std::views::split(output, '\n')) {
    const std::string_view line(part);
    const std::size_t blank = line.find(' ');
    const std::int64_t time = ReadLogRecord(line.substr(0, blank), node::LogFormat::kEtcd).time;
    if (time == 0 || blank == std::string_view::npos) continue;
    text += fmt::format("{} stderr F {}\n", line.substr(0, blank), line.substr(blank + 1));
    log.written = std::max(log.written, (TimeNs{time} + 1) * kNsPerSecond);
  }
  if (text.empty()) return log;
  log.texts.push_back(std::move(text));
  log.command =
      fmt::format("{} logs --tail 50 {}", host.runtime.value, ShellWord(host.container.value));
  return log;
}

std::string SupervisorCommand(const datadir::Target& target) {
  const node::Node& host = target.places.host;
  if (host.supervisor() == node::Supervisor::kSystemd) {
    return "journalctl -n 50 -u " + ShellWord(host.unit.value);
  }
  if (host.container.is_known()) {
    return fmt::format("{} events --since 1h --until 0s --filter container={}", host.runtime.value,
                       ShellWord(host.container.value));
  }
  const bool is_pod = host.supervisor() == node::Supervisor::kKubelet || target.node->layout.pod;
  return is_pod ? node::KubeletLogCommand(host) : "";
}

LogText FindLog(const datadir::Target& target, const observe::NodeView& node, pid_t process) {
  const node::NodeFiles& files = *node.files();
  LogText log = ReadNewest(node.view(), ConfiguredLogs(target, node, process), /*only_one=*/true);
  if (log.texts.empty()) log = ReadNewest(node.view(), PodLogs(target, files), /*only_one=*/false);
  const node::Node& host = target.places.host;
  const std::string_view unit = node.unit() ? host.unit.value : host.kind->log.journal;
  if (log.texts.empty() && !unit.empty() && !unit.starts_with('/') && !target.is_copy()) {
    log = ReadJournal(unit);
  }
  if (log.texts.empty() && host.container.is_known() && !target.is_copy()) {
    log = ReadContainerLog(host);
  }
  if (!log.texts.empty() || target.node->layout.pod) return log;
  std::vector<std::string> usual;
  for (const std::string_view path :
       host.kind->log.file.empty() ? std::span<const std::string_view>(kUsualLogs)
                                   : std::span<const std::string_view>(&host.kind->log.file, 1)) {
    if (const auto found = files.Find(path)) usual.push_back(*found);
  }
  return ReadNewest(node.view(), usual, /*only_one=*/true);
}

TimeNs ModifiedAt(const FileView& view, std::string_view path) {
  const auto status = view.Stat(path);
  return status ? status->modified : 0;
}

// Returns when etcd's flags or its program were last changed.
TimeNs ConfiguredAt(const datadir::Target& target, const observe::NodeView& node) {
  const std::string& manifest = target.node->layout.manifest;
  // Docker rewrites its file whenever the container's state changes. Other flags need a new container.
  const bool has_flags = !manifest.empty() && LastName(manifest) != "config.v2.json";
  TimeNs newest = has_flags ? ModifiedAt(node.view(), manifest) : 0;
  const auto consider = [&](std::string_view file) {
    const auto path = node.files()->Find(file);
    if (path) newest = std::max(newest, ModifiedAt(node.view(), *path));
  };
  const std::string_view settings = target.places.host.settings.value;
  if (!settings.empty()) consider(settings);
  if (node.unit()) std::ranges::for_each(std::views::values(node.unit()->places), consider);
  const node::Manifest* const etcd = target.manifest();
  if (etcd != nullptr) consider(etcd->settings_file);
  if (etcd == nullptr || target.is_copy() || !etcd->program.starts_with('/')) return newest;
  // Installing a program, or a link to it, may keep an old modification time.
  for (const int flags : {0, AT_SYMLINK_NOFOLLOW}) {
    struct stat status{};
    if (::fstatat(AT_FDCWD, etcd->program.c_str(), &status, flags) != 0) continue;
    newest = std::max(newest, status.st_ctim.tv_sec * kNsPerSecond + status.st_ctim.tv_nsec);
  }
  return newest;
}

TimeNs DataWrittenAt(const FileView& data) {
  TimeNs newest = ModifiedAt(data, etcd::kBackendPath);
  for (const DirectoryEntry& entry : node::EntriesOf(data, etcd::kLogDirectory)) {
    newest = std::max(newest, ModifiedAt(data, JoinPath(etcd::kLogDirectory, entry.name)));
  }
  return newest;
}

// etcd preallocates its WAL segments, so a small first one is that of a new member from `rejoin`.
bool WasSeededAfter(const FileView& data, TimeNs time) {
  const auto first = data.Stat(JoinPath(etcd::kLogDirectory, raftlog::FormatSegmentName({0, 0})));
  return first && first->size < kMaxSeedBytes && first->modified > time;
}

// chown changes only the time of a file's status.
bool WasOwnerChangedAfter(const datadir::Target& target, TimeNs time) {
  return target.volume == nullptr &&
         std::ranges::any_of(std::array{"", "/member", "/member/snap/db"}, [&](const char* path) {
           struct stat status{};
           return ::stat((target.name + path).c_str(), &status) == 0 &&
                  status.st_ctim.tv_sec * kNsPerSecond + status.st_ctim.tv_nsec > time;
         });
}

// RKE2 can fail before it starts etcd's pod, which then logs nothing.
void AddFailureOfDistribution(const datadir::Target& target, const observe::NodeView& node,
                              EtcdLog& log) {
  const node::Node& host = target.places.host;
  if (!node::BootstrapsFromData(*host.kind) || host.log_format() == node::LogFormat::kShared ||
      target.is_copy() || !target.data || !log.log.last_fatal.empty())
    return;
  const LogText journal = ReadJournal(host.unit.value);
  if (journal.written <=
      std::max({log.written, ConfiguredAt(target, node), DataWrittenAt(*target.data)}))
    return;
  const causes::Log own =
      ParseEtcdLog(journal.texts, {.format = node::LogFormat::kShared, .now = std::time(nullptr)})
          .log;
  log.log.foreign_fatal = own.last_fatal.empty() ? own.foreign_fatal : own.last_fatal;
  if (!log.log.foreign_fatal.empty()) log.log.command = journal.command;
}

}  // namespace

std::string ReadLogTail(const FileView& view, const std::string& path) {
  const auto file = view.Open(path);
  if (!file) return {};
  const std::uint64_t size = std::min((*file)->size(), kMaxLogBytes);
  const auto bytes = ReadExactly(**file, (*file)->size() - size, size);
  return bytes ? std::string(AsText(*bytes)) : std::string();
}

EtcdLog ReadEtcdLog(const datadir::Target& target, const observe::NodeView& node,
                    const LocalProcess& process) {
  if (node.files() == nullptr) return {};
  const LogText found = FindLog(target, node, process.id);
  const ContainerState container = ReadContainerState(node.view(), target.node->layout);
  if (found.texts.empty() && container.failure.empty()) return {};
  const causes::Process& etcd = process.observed;
  const node::LogFormat format = target.places.host.log_format();
  EtcdLog log;
  if (etcd.is_running || ConfiguredAt(target, node) <= found.written) {
    log = ParseEtcdLog(found.texts.empty() ? std::vector<std::string>(1) : found.texts,
                       {.format = format,
                        .is_running = etcd.is_running,
                        .is_starting = etcd.age && *etcd.age < kCrashLoopAge,
                        .restarts = found.restarts,
                        .container_failure = container.failure,
                        .now = std::time(nullptr)});
  }
  // etcd may still close its files after its last line.
  const TimeNs lag = (format == node::LogFormat::kBuffered ? 20 : 1) * kNsPerSecond;
  if (!etcd.is_running && target.data &&
      (DataWrittenAt(*target.data) > found.written + lag ||
       WasSeededAfter(*target.data, found.written))) {
    log.log = {};
  }
  if (!etcd.is_running && log.log.last_fatal.contains("permission denied") &&
      WasOwnerChangedAfter(target, found.written)) {
    log.log = {};
  }
  log.log.keeps_restarting =
      log.log.keeps_restarting || (container.is_restarting && !log.log.lines.empty());
  // A pod that the operator has stopped is in no crash loop.
  if (target.supervision().restarts.is_no()) {
    log.log.keeps_restarting = log.log.is_signalled_repeatedly = false;
  }
  if (!target.is_copy()) log.log.supervisor_command = SupervisorCommand(target);
  log.log.command = found.command;
  log.written = found.written;
  if (!etcd.is_running) AddFailureOfDistribution(target, node, log);
  return log;
}

std::optional<std::chrono::minutes> FindOverdueStart(const datadir::Target& target,
                                                     const observe::NodeView& node,
                                                     const EtcdLog& log) {
  constexpr std::chrono::minutes kLongestBackOff{5};
  if (node.files() == nullptr || !target.data || target.is_copy()) return std::nullopt;
  const node::Layout& layout = target.node->layout;
  if (!datadir::StartsPod(target) && !layout.pod) return std::nullopt;
  // Moving the manifest into its directory changes only the time of that directory.
  const TimeNs placed =
      ModifiedAt(node.view(), layout.pod ? layout.pod->directory : ParentPath(layout.manifest));
  const std::chrono::nanoseconds last(
      std::max({log.written, placed, ConfiguredAt(target, node), DataWrittenAt(*target.data)}));
  const auto since_boot = std::chrono::steady_clock::now().time_since_epoch();
  const auto idle = std::chrono::floor<std::chrono::minutes>(
      std::min(std::chrono::system_clock::now().time_since_epoch() - last, since_boot));
  return idle > kLongestBackOff ? std::optional(idle) : std::nullopt;
}

}  // namespace rescue::live
