#include "rescue/live/local/log_lines.h"

#include <ranges>

#include "rescue/common/base/text_encoding.h"
#include "rescue/live/local/log_record.h"
#include "rescue/live/local/slow_requests.h"

namespace rescue::live {
namespace {

constexpr std::size_t kMaxLineLength = 4000;
constexpr std::size_t kMaxShownLength = 300;
constexpr std::int64_t kRecentSeconds = 60;
constexpr std::int64_t kWarmUpSeconds = 10;  // in which slow requests are normal
// kubelet waits up to five minutes between two starts.
constexpr std::int64_t kCrashLoopSeconds = 1200;
constexpr std::int64_t kShortRunSeconds = 300;
constexpr std::int64_t kBufferSeconds = 30;

// The first line of etcd 3.5 and later, of etcd 3.4, and of K3s.
constexpr std::string_view kStartMarks[] = {"Running: ", "etcd Version: ", "msg=\"Starting k3s "};
// An embedded etcd logs none of those, but each etcd logs this once.
constexpr std::string_view kListenMark = "configuring peer listeners";
// Raft is running, so etcd has opened its data and its ports.
constexpr std::string_view kUpMarks[] = {"became follower", "became candidate", "became leader",
                                         "ready to serve client requests"};
constexpr std::string_view kSignalMarks[] = {"received signal; shutting down",
                                             "signal, shutting down"};
constexpr std::string_view kVersionMarks[] = {R"("etcd-version":")", R"("etcd-version": ")",
                                              "etcd Version: "};
constexpr std::string_view kFatalMarks[] = {R"("level":"fatal")",
                                            R"("level":"panic")",
                                            "\tfatal\t",
                                            "\tpanic\t",
                                            " C | ",
                                            "level=fatal",
                                            "failed to verify flags",
                                            "error verifying flags"};
constexpr std::string_view kPanicPrefixes[] = {"panic: ", "fatal error: "};
// etcd prints these before anything else, and then its usage.
constexpr std::string_view kFlagErrors[] = {"flag provided but not defined", "invalid value \"",
                                            "flag needs an argument"};
// What systemd logs when a service has ended by itself, or was killed.
constexpr std::string_view kUnitFailures[] = {"Main process exited", "Failed with result"};
// Its lines that tell why, the most specific first.
constexpr std::string_view kUnitReasons[] = {
    "OOM killer",     "Watchdog timeout",       "operation timed out", "Failed to load environment",
    "Failed at step", "Control process exited", "Main process exited"};
constexpr std::size_t kLastAbortReason = 5;
constexpr std::string_view kUnitEnds[] = {"Failed with result", "Deactivated successfully",
                                          ": Succeeded.", "Stopped "};
constexpr std::string_view kUnitStarts[] = {"Starting ", "Started "};
// How etcd's own lines begin. The third is that of etcd 3.4's Raft library.
constexpr std::string_view kRecordPrefixes[] = {"{",     "20",        "raft20",
                                                "time=", "[WARNING]", "WARNING: "};

bool HasOneOf(std::string_view line, std::span<const std::string_view> marks) {
  return std::ranges::any_of(marks, [&](std::string_view mark) { return line.contains(mark); });
}

bool StartsWithOneOf(std::string_view line, std::span<const std::string_view> prefixes) {
  return std::ranges::any_of(prefixes, [&](auto prefix) { return line.starts_with(prefix); });
}

std::string WithoutControls(std::string_view text, std::size_t limit) {
  std::string plain(Trimmed(text.substr(0, limit)));
  std::ranges::replace_if(plain, [](unsigned char c) { return c < ' ' || c > '~'; }, ' ');
  return plain;
}

std::string Summarize(std::string_view line) {
  std::string message = MessageOfRecord(line.substr(0, 16 * kMaxLineLength));
  // Start scripts often use colors.
  for (std::size_t at = 0; (at = message.find("\x1b[", at)) != std::string::npos;) {
    const std::size_t last = message.find_first_not_of("0123456789;", at + 2);
    const bool is_color = last != std::string::npos && message[last] == 'm';
    message.replace(at, is_color ? last + 1 - at : 1, is_color ? "" : " ");
  }
  return WithoutControls(message, kMaxShownLength);
}

unsigned VersionIn(const std::string& line) {
  for (const std::string_view mark : kVersionMarks) {
    const std::size_t at = line.find(mark);
    if (at != std::string::npos) return etcd::MinorOf(line.substr(at + mark.size(), 16));
  }
  return 0;
}

// One run of etcd, from its start to its end.
struct LoggedRun {
  EtcdLog result;
  SlownessCounter slowness;
  std::string last_line;
  std::int64_t first_time = 0;
  std::int64_t last_time = 0;
  bool has_start_mark = false;
  bool has_listened = false;
  bool came_up = false;
  bool was_signalled = false;  // with SIGTERM or SIGINT
  bool has_unit_failed = false;
  bool has_unit_ended = false;
  bool has_stack_trace = false;
  bool follows_signal = false;  // so its lines may still be those of the script that was stopped
  std::size_t reason_rank = std::size(kUnitReasons);  // of the line in Log::supervisor_report

  bool has_etcd_lines() const { return has_start_mark || has_listened || came_up; }
  // A signal that the supervisor has sent because of a timeout is no orderly stop.
  bool was_aborted() const { return has_unit_failed && reason_rank <= kLastAbortReason; }
  bool has_fatal_line() const {
    return !result.log.last_fatal.empty() || !result.log.foreign_fatal.empty();
  }
  // For a run that is over. A start script that fails logs none of etcd's marks.
  bool has_failed() const {
    if (has_fatal_line() || has_unit_failed || has_stack_trace) {
      return !was_signalled || has_fatal_line() || was_aborted();
    }
    return !came_up && !was_signalled && (has_start_mark || LowerCase(last_line).contains("error"));
  }
  bool ends_in_script() const {
    return !last_line.empty() && !StartsWithOneOf(last_line, kRecordPrefixes);
  }
  // The same for a start script, which may give up with any words.
  bool has_given_up(bool keeps_restarting) const {
    if (was_signalled) return false;
    return keeps_restarting ? ends_in_script() || !has_etcd_lines()
                            : ends_in_script() && !has_etcd_lines() && !follows_signal;
  }
};

class RunSplitter {
 public:
  explicit RunSplitter(const LogContext& context) : context_(context) {}

  void TakeText(std::string_view text) {
    BeginRun();
    std::string partial;
    for (const auto line : std::views::split(text, '\n')) {
      LogRecord record = ReadLogRecord(std::string_view(line), context_.format);
      partial += record.text;
      if (record.is_partial) continue;
      record.text = std::exchange(partial, {});
      if (!Trimmed(record.text).empty()) Take(record);
    }
  }

  std::vector<LoggedRun> Finish() && { return std::move(runs_); }

 private:
  // What follows a fatal line, and is no evidence.
  enum class Trailer { kNone, kFirstStackTrace, kMore };

  void BeginRun() {
    // Only the lines of the last two runs are ever needed.
    if (runs_.size() > 1) runs_[runs_.size() - 2].result = {};
    runs_.emplace_back();
    trailer_ = Trailer::kNone;
  }

  void BeginRunIfMarked(const LogRecord& record) {
    const std::string& line = record.text;
    const bool is_etcd = record.source == LogRecord::Source::kEtcd;
    const bool listens = is_etcd && line.contains(kListenMark);
    const bool is_mark = (is_etcd || line.contains("k3s")) && HasOneOf(line, kStartMarks);
    const LoggedRun& run = runs_.back();
    // What comes before etcd's first line in the same file, such as a script's output, belongs to it.
    const bool is_taken = run.has_start_mark || run.has_listened || run.came_up || run.has_failed();
    const bool is_flag_error = is_etcd && StartsWithOneOf(line, kFlagErrors);
    const bool is_next_script = is_etcd && run.was_signalled && record.time > run.last_time &&
                                !StartsWithOneOf(line, kRecordPrefixes);
    if (((is_mark || is_flag_error) && is_taken) || is_next_script ||
        (listens && (run.has_listened || run.came_up))) {
      BeginRun();
      runs_.back().follows_signal = is_next_script;
    }
    runs_.back().has_start_mark = runs_.back().has_start_mark || is_mark;
    runs_.back().has_listened = runs_.back().has_listened || listens;
  }

  // Returns whether the line is part of a stack trace or of etcd's usage text.
  bool IsTrailer(const std::string& line) {
    LoggedRun& run = runs_.back();
    // A record begins with a brace, a year, or logrus' field.
    if (line.starts_with('{') || line.starts_with("20") || line.starts_with("time=")) {
      trailer_ = Trailer::kNone;
    } else if (line.starts_with("goroutine ")) {
      trailer_ = trailer_ == Trailer::kNone ? Trailer::kFirstStackTrace : Trailer::kMore;
      run.has_stack_trace = true;
    }
    // In a shared process, the first goroutine shows whose panic it is.
    causes::Log& log = run.result.log;
    if (trailer_ == Trailer::kFirstStackTrace && log.last_fatal.empty() &&
        !log.foreign_fatal.empty() && line.starts_with("go.etcd.io/") &&
        !line.starts_with("go.etcd.io/etcd/client")) {
      log.last_fatal = log.lines.emplace_back(std::exchange(log.foreign_fatal, {}));
    }
    return trailer_ != Trailer::kNone;
  }

  void TakeUnitLine(const std::string& line) {
    if (runs_.back().has_unit_ended && StartsWithOneOf(line, kUnitStarts)) BeginRun();
    LoggedRun& run = runs_.back();
    run.has_unit_failed = run.has_unit_failed || HasOneOf(line, kUnitFailures);
    run.has_unit_ended = run.has_unit_ended || HasOneOf(line, kUnitEnds);
    for (std::size_t rank = 0; rank < run.reason_rank; ++rank) {
      if (!line.contains(kUnitReasons[rank])) continue;
      run.reason_rank = rank;
      run.result.log.supervisor_report = WithoutControls(line, kMaxShownLength);
    }
  }

  void Take(const LogRecord& record) {
    const std::string& line = record.text;
    if (record.source == LogRecord::Source::kSystemd) return TakeUnitLine(line);
    BeginRunIfMarked(record);
    LoggedRun& run = runs_.back();
    if (run.first_time == 0) run.first_time = record.time;
    run.last_time = std::max(run.last_time, record.time);
    if (IsTrailer(line)) return;
    causes::Log& log = run.result.log;
    // Go prints a logged panic a second time, without its error.
    const bool is_panic = StartsWithOneOf(line, kPanicPrefixes) && log.last_fatal.empty();
    const bool is_flag_error = StartsWithOneOf(line, kFlagErrors);
    const bool is_fatal = is_panic || is_flag_error || HasOneOf(line, kFatalMarks);
    if (record.source == LogRecord::Source::kOtherComponent) {
      // k0s supervises its components, so the failure of one does not end etcd.
      if (is_fatal && !line.contains(" component=")) log.foreign_fatal = Summarize(line);
      return;
    }
    if (is_fatal) log.last_fatal = Summarize(line);
    if (is_flag_error) trailer_ = Trailer::kMore;
    if (run.result.version == 0) run.result.version = VersionIn(line);
    run.came_up = run.came_up || HasOneOf(line, kUpMarks);
    run.was_signalled = run.was_signalled || HasOneOf(line, kSignalMarks);
    // etcd 3.4 writes this to standard error, so it may reach the journal after its last line.
    if (!line.starts_with("[WARNING]")) run.last_line = line;
    log.lines.push_back(WithoutControls(line, kMaxLineLength));
    if (record.time == 0 || record.time < context_.now - kRecentSeconds) return;
    run.result.recent.push_back(log.lines.back());
    log.longest_sync = std::max(
        log.longest_sync, std::chrono::floor<std::chrono::seconds>(SlowSyncIn(log.lines.back())));
    if (!run.has_etcd_lines() || record.time >= run.first_time + kWarmUpSeconds) {
      run.slowness.Take(record.time, log.lines.back());
    }
  }

  const LogContext& context_;
  std::vector<LoggedRun> runs_;
  Trailer trailer_ = Trailer::kNone;
};

// Whether the last runs were recent and short, and `counts` is true of each. kubelet keeps only the
// last of them, but counts the restarts.
bool EndsInShortRuns(std::span<const LoggedRun> runs, const LogContext& context,
                     const std::function<bool(const LoggedRun&)>& counts) {
  const auto is_short = [&](const LoggedRun& run) {
    return run.first_time > context.now - kCrashLoopSeconds &&
           run.last_time - run.first_time < kShortRunSeconds && counts(run);
  };
  const std::size_t needed = context.restarts > 1 ? 1 : 3;
  return runs.size() >= needed && std::ranges::all_of(runs.last(needed), is_short);
}

}  // namespace

EtcdLog ParseEtcdLog(const std::vector<std::string>& texts, const LogContext& context) {
  RunSplitter splitter(context);
  for (const std::string& text : texts) splitter.TakeText(text);
  std::vector<LoggedRun> runs = std::move(splitter).Finish();
  if (runs.empty()) return {};
  LoggedRun* run = &runs.back();
  const bool may_lag = context.format == node::LogFormat::kBuffered && !run->was_signalled &&
                       run->last_time > context.now - kBufferSeconds;
  const bool is_fatal_line_cut = may_lag && !texts.back().ends_with('\n') &&
                                 run->result.log.last_fatal == Summarize(run->last_line);
  const bool may_be_in_script =
      !run->has_etcd_lines() && !run->has_failed() && run->last_time > context.now - kBufferSeconds;
  const bool is_unfinished = is_fatal_line_cut || may_be_in_script ||
                             (!run->has_fatal_line() && (context.is_starting || may_lag));
  // Only kubelet restarts a pod's container, also after a failed liveness probe. Elsewhere, a signal
  // shows that etcd was stopped on purpose.
  const bool keeps_restarting = EndsInShortRuns(runs, context, [&](const LoggedRun& it) {
    return context.restarts > 1 || !it.was_signalled;
  });
  const bool takes_previous = is_unfinished && runs.size() > 1 &&
                              (run[-1].has_failed() || run[-1].has_given_up(keeps_restarting));
  if (takes_previous) --run;
  causes::Log& log = run->result.log;
  const bool is_over = takes_previous || !context.is_running;
  const bool has_failed = run->has_failed() || run->has_given_up(keeps_restarting) ||
                          (!context.container_failure.empty() && !run->was_signalled);
  if (is_over && has_failed && !run->has_fatal_line()) {
    log.has_script_failed = !run->has_etcd_lines() && !run->has_stack_trace &&
                            !StartsWithOneOf(run->last_line, kRecordPrefixes);
    log.last_before_exit = run->last_line.empty() && run->has_stack_trace
                               ? "a stack trace"
                               : Summarize(run->last_line);
  }
  if (!is_over || !has_failed) log.supervisor_report.clear();
  if (is_over && has_failed && log.supervisor_report.empty()) {
    log.supervisor_report = context.container_failure;
  }
  const auto ended = std::span(runs).first(runs.size() - (context.is_running ? 1 : 0));
  log.was_signalled = !ended.empty() && ended.back().was_signalled;
  log.is_signalled_repeatedly = EndsInShortRuns(ended, context, &LoggedRun::was_signalled);
  log.keeps_restarting = keeps_restarting;
  log.slowness = run->slowness.Sum();
  return std::move(run->result);
}

}  // namespace rescue::live
