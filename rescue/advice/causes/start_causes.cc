// Causes for which etcd exits, or is not started, although its data is intact.
#include <ranges>

#include "rescue/advice/causes/detectors.h"
#include "rescue/common/base/step_list.h"
#include "rescue/common/base/text_encoding.h"

namespace rescue::causes {
namespace {

constexpr std::string_view kFlagLetters = "abcdefghijklmnopqrstuvwxyz0123456789-";
constexpr std::string_view kVariableLetters = "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";

// Returns "data-dir" for "DATA_DIR".
std::string FlagOf(const std::string& variable) {
  std::string flag = LowerCase(variable);
  std::ranges::replace(flag, '_', '-');
  return flag;
}

// Returns the word of the log's last message that follows `before`, if it has only these characters.
std::string LoggedWord(const Situation& s, std::string_view before, std::string_view characters) {
  const std::string& line = s.log.last_fatal.empty() ? s.log.last_before_exit : s.log.last_fatal;
  const std::size_t at = line.find(before);
  if (at == std::string::npos) return {};
  const std::string rest = line.substr(at + before.size(), 100);
  return rest.substr(0, rest.find_first_not_of(characters));
}

// Returns how a cure ends.
std::string_view ThenStart(const Situation& s) {
  return s.WouldStartEmpty() ? ", but do not start etcd yet" : "; then start etcd";
}

Step ReadLog(const Situation& s) {
  return {.sentence = s.log.command.empty() ? "read etcd's log" : "",
          .command = s.log.command,
          .action = Action::kLook};
}

Cause Terminated(const Situation& s) {
  const std::string& report = s.log.supervisor_report;
  Cause cause{
      .summary = fmt::format("etcd on {} is told to stop soon after each start.", s.name),
      .evidence = "it logs that it has received a signal (SIGTERM), and shuts down in order",
      .note = Say(s.configuration.is_pod
                      ? "kubelet does that if the liveness probe fails, or if its cgroup driver "
                        "differs from that of the container runtime"
                      : "the data is not at fault; look for a timeout, a health check or a script "
                        "that stops etcd"),
      .steps = {ReadSupervisorLog(s)}};
  if (!report.empty()) cause.details = {"its supervisor reports: " + report};
  return cause;
}

Cause WithLastLines(const Situation& s, Cause cause) {
  cause.evidence = DescribeExit(s.log);
  if (!s.log.last_before_exit.empty() && !s.log.supervisor_report.empty())
    cause.details.push_back("its supervisor reports: " + s.log.supervisor_report);
  return cause;
}

Cause KilledForMemory(const Situation& s) {
  Cause cause{.summary = fmt::format("etcd on {} {} for lack of memory.", s.name,
                                     s.log.keeps_restarting ? "keeps being killed" : "was killed"),
              .evidence = s.kernel.oom_kill,
              .note = Say("the data is not at fault"),
              .steps = Reconfigure(s, fmt::format("raise etcd's memory limit {}; without a limit, "
                                                  "free memory on this machine",
                                                  InConfiguration(s, "ExecStart")))};
  Append(cause.steps, Prefixed("then ", s.commands.start));
  return cause;
}

Cause ScriptFailed(const Situation& s) {
  Cause cause = WithLastLines(
      s, {.summary = fmt::format("etcd on {} is never started: its start script or its supervisor "
                                 "does not get that far.",
                                 s.name),
          .note = IfAlreadyCorrected(s),
          .steps = {s.log.last_before_exit.empty() ? ReadSupervisorLog(s) : ReadLog(s)}});
  OfferReplacement(s, "if the script fails on this member's data, replace the member", cause);
  return cause;
}

std::string PlaceOfFault(const FileFault& fault) {
  const std::string file = Printable(fault.file, 200);
  return fault.line == 0 ? file : fmt::format("line {} of {}", fault.line, file);
}

Detected IgnoredLine(const Situation& s) {
  if (s.configuration.ignored_lines.empty()) return {};
  const FileFault& fault = s.configuration.ignored_lines.front();
  return Cause{.severity = Severity::kWarning,
               .summary = fmt::format("systemd ignores {}.", PlaceOfFault(fault)),
               .evidence = Printable(fault.reason, 200),
               .steps = Say("remove that line, or correct it if its setting should take effect")};
}

// For an error that only etcd's log shows. The setting is unknown, but probably beside the name.
Cause RejectedSettings(const Situation& s) {
  const std::string& file = s.configuration.settings_file;
  return {.summary = s.Failing("") + ": it rejects its configuration.",
          .evidence = s.log.last_fatal.empty() ? s.log.last_before_exit : s.log.last_fatal,
          .note = IfAlreadyCorrected(s),
          .steps = Reconfigure(s, fmt::format("correct that setting {}{}",
                                              file.empty() ? InConfiguration(s, "--name")
                                                           : "in " + Printable(file, 200),
                                              ThenStart(s)))};
}

// Returns the variable that etcd has found beside the flag for the same setting, or an empty string.
std::string FindConflictingVariable(const Situation& s) {
  for (const std::string& line : s.log.lines | std::views::reverse) {
    const std::size_t at = line.find("ETCD_", line.find("conflicting environment variable"));
    if (at == std::string::npos) continue;
    const std::string rest = line.substr(at, 100);
    return rest.substr(0, rest.find_first_not_of(kVariableLetters));
  }
  return {};
}

Cause ConflictingVariable(const Situation& s, const std::string& variable) {
  const std::string flag = "-" + FlagOf(variable.substr(variable.find('_')));
  const auto& files = s.configuration.places;
  const std::string place =
      files.contains(variable) ? " in " + Printable(files.at(variable), 200) : "";
  return {.summary = fmt::format("{}: it gets both the flag {} and the variable {}.", s.Failing(""),
                                 flag, variable),
          .details = {"etcd 3.4 and later reject that, even if the two values are equal"},
          .note = IfAlreadyCorrected(s),
          .steps = Reconfigure(s, fmt::format("keep only {}{}: remove {} {}{}", variable, place,
                                              flag, InConfiguration(s, flag), ThenStart(s)))};
}

}  // namespace

Detected ConfigurationInvalid(const Situation& s) {
  if (!s.HasInvalidConfiguration()) return IgnoredLine(s);
  const std::vector<FileFault>& faults = s.configuration.faults;
  if (faults.empty()) {
    Cause rejected = RejectedSettings(s);
    if (const Detected ignored = IgnoredLine(s)) rejected.details = {ignored->summary};
    return rejected;
  }
  const auto describe = [](const FileFault& fault) {
    return fmt::format("{}: {}", PlaceOfFault(fault), Printable(fault.reason, 200));
  };
  const FileFault& first = faults.front();
  Cause cause{.severity = s.responds() ? Severity::kDegraded : Severity::kOutage,
              .summary = s.responds()
                             ? fmt::format("etcd on {} is running, but the configuration for its "
                                           "next start has an error.",
                                           s.name)
                             : s.Failing("") + ": its configuration has an error.",
              .evidence = describe(first)};
  if (faults.size() > 1) cause.details = {describe(faults[1])};
  if (!s.has_data()) cause.note = Say("do not restore a backup yet: the data may be intact");
  const bool needs_reload = first.file.contains("/systemd/") && !s.is_copy;
  cause.steps = Say(fmt::format(
      "{} {}{}; then run this command again", first.line == 0 ? "create or correct" : "correct",
      PlaceOfFault(first), needs_reload ? ", and run `systemctl daemon-reload`" : ""));
  return cause;
}

Detected UnknownFlag(const Situation& s) {
  if (s.responds() || !s.DiedOf("unknown-flag")) return {};
  if (const std::string variable = FindConflictingVariable(s); !variable.empty()) {
    return ConflictingVariable(s, variable);
  }
  const std::string flag = LoggedWord(s, "not defined: -", kFlagLetters);
  // "invalid value "8GB" for flag -quota-backend-bytes", or "for ETCD_QUOTA_BACKEND_BYTES"
  std::string setting = flag.empty() ? LoggedWord(s, " for flag -", kFlagLetters) : flag;
  if (setting.empty()) setting = FlagOf(LoggedWord(s, " for ETCD_", kVariableLetters));
  // etcd reads its command line before its --config-file.
  const std::string place =
      InConfiguration(s, s.configuration.settings_file.empty() ? "--" + setting : "ExecStart");
  if (flag.empty()) {
    return Cause{
        .summary = s.Failing("") + ": it rejects its flags.",
        .evidence = s.log.last_fatal,
        .note = IfAlreadyCorrected(s),
        .steps = Reconfigure(s, fmt::format("correct that setting {}{}", place, ThenStart(s)))};
  }
  return Cause{.summary = fmt::format("{}: this etcd has no flag --{}.", s.Failing(""), flag),
               .details = {"an upgrade may have removed or renamed the flag"},
               .note = IfAlreadyCorrected(s),
               .steps = Reconfigure(
                   s, fmt::format("remove or correct --{} {}{}", flag, place, ThenStart(s)))};
}

Detected AddressInUse(const Situation& s) {
  if (s.responds() || !s.DiedOf("address-in-use")) return {};
  const std::string address = LoggedWord(s, "listen tcp ", "0123456789abcdef.:[]");
  const std::size_t end = address.find_last_not_of(':') + 1;
  const std::size_t begin = address.substr(0, end).find_last_not_of("0123456789") + 1;
  const std::string port = address.substr(begin, end - begin);
  return Cause{
      .summary = fmt::format("{}: another process uses its port{}{}.", s.Failing(""),
                             port.empty() ? "" : " ", port),
      .note = IfAlreadyCorrected(s),
      .steps = {{.sentence = "find that process in etcd's network, often another etcd, and stop it",
                 .command = port.empty() ? "ss -ltnp" : fmt::format("ss -ltnp 'sport = :{}'", port),
                 .action = Action::kLook}},
      .is_only_logged = !s.configuration.is_port_taken};
}

Detected UnknownFailure(const Situation& s) {
  const bool is_foreign = s.log.last_fatal.empty();
  if (s.responds() || (is_foreign && s.log.foreign_fatal.empty())) return {};
  // The disk has free space again, or there would be an outage already.
  if (s.Logs("disk-full")) return {};
  Cause cause{
      .summary =
          is_foreign
              ? fmt::format("etcd on {} is down, because the program that runs it has exited "
                            "with an error of another component.",
                            s.name)
              : fmt::format("etcd on {} has exited with an unrecognized error.", s.name),
      .evidence = DescribeExit(s.log),
      .note = IfAlreadyCorrected(s),
      .steps = {ReadLog(s)}};
  if (!is_foreign)
    OfferReplacement(s, "if the error concerns its data, replace this member", cause);
  return cause;
}

Detected PodNotStarted(const Situation& s) {
  if (s.process.is_running || !s.process.overdue) return {};
  return Cause{
      .summary = fmt::format("kubelet does not start etcd on {}.", s.name),
      .evidence = fmt::format(
          "etcd's pod is in place, but nothing has happened for {}; kubelet retries after 5",
          Plural(s.process.overdue->count(), "# minute", "# minutes")),
      .note = {{.sentence = "if that does not help, kubelet's log has the reason",
                .command = s.log.command.empty() ? "journalctl -n 50 -u kubelet"
                                                 : s.log.supervisor_command,
                .action = Action::kLook}},
      .steps = s.commands.start};
}

Detected CrashLoop(const Situation& s) {
  const Log& log = s.log;
  // The loop may be met between two of its signals.
  if (s.process.is_running && !s.responds() && log.is_signalled_repeatedly) return Terminated(s);
  if (s.WasKilledForMemory() &&
      (!s.process.is_running || (!s.responds() && log.keeps_restarting))) {
    return KilledForMemory(s);
  }
  if (s.process.is_running || s.Logs("disk-full")) return {};
  const bool has_failed = !log.last_before_exit.empty() || !log.supervisor_report.empty();
  if (!has_failed && !log.keeps_restarting) return {};
  if (log.has_script_failed) return ScriptFailed(s);
  if (log.was_signalled) return Terminated(s);
  Cause cause{
      .summary = fmt::format("etcd on {} {} without naming an error.", s.name,
                             log.keeps_restarting ? "keeps exiting" : "has exited"),
      .note = Say("it may be killed for lack of memory or by a liveness probe, or its start "
                  "script may fail"),
      .steps = {ReadLog(s)}};
  if (log.keeps_restarting)
    cause.details = {"it is restarted again and again, and ends within minutes"};
  if (!log.supervisor_command.empty() && log.supervisor_command != log.command) {
    cause.steps.push_back({.command = log.supervisor_command, .action = Action::kLook});
  }
  if (s.kernel.is_unreadable) cause.steps.push_back(ReadKernelLogStep());
  Append(cause.steps, Prefixed("then ", s.commands.start));
  OfferReplacement(s, "if etcd exits again, replace this member", cause);
  return WithLastLines(s, std::move(cause));
}

}  // namespace rescue::causes
