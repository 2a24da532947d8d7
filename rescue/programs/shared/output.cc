#include "rescue/programs/shared/output.h"

#include <fcntl.h>
#include <linux/ioprio.h>
#include <poll.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <termios.h>

#include <csignal>
#include <exception>
#include <filesystem>
#include <system_error>

#include "rescue/common/base/exception.h"
#include "rescue/common/base/json.h"
#include "rescue/common/base/secret_bytes.h"
#include "rescue/common/base/signals_wait.h"
#include "rescue/common/base/step_list.h"
#include "rescue/common/base/unique_fd.h"
#include "rescue/programs/shared/progress_line.h"
#include "rescue/repair/report/report.h"
#include "rescue/unlock/secret/prompt.h"

namespace rescue::cli {
namespace {

// A terminal that somebody has stopped (Ctrl-S, a line without reader) may hold up a rescue so
// long.
constexpr int kPatienceMilliseconds = 1000;

std::string program_path;  // empty if the program's name starts it

// Whether a shell would start this file for the program's name.
bool IsFoundInPath(const std::string& program) {
  for (const auto directory : std::views::split(std::string_view(std::getenv("PATH") ?: ""), ':')) {
    const std::string file = fmt::format("{}/etcd-rescue", std::string_view(directory));
    std::error_code error;
    if (::access(file.c_str(), X_OK) == 0) return std::filesystem::equivalent(file, program, error);
  }
  return false;
}

bool Waits(int fd) {
  pollfd ready{fd, POLLOUT, 0};
  return ::poll(&ready, 1, kPatienceMilliseconds) == 1 && (ready.revents & POLLOUT) != 0;
}

// Gives why it stopped: an errno, or 0.
int WriteAll(int fd, std::string_view text) {
  while (!text.empty()) {
    const ssize_t put = ::write(fd, text.data(), text.size());
    if (put < 0 && errno == EINTR) continue;
    if (put < 0 && errno == EAGAIN && Waits(fd)) continue;
    // A terminal that went away must not end a rescue.
    if (put <= 0) return put < 0 ? errno : EIO;
    text.remove_prefix(static_cast<std::size_t>(put));
  }
  return 0;
}

// Prints the message once, and only one line that is labelled as the next step.
void PrintErrorWithAdvice(const Error& error,
                          const std::function<std::vector<report::AnswerLine>()>& advise,
                          Console& talk) {
  const report::TextLines text = report::ToText(error);
  // Finding the advice can take as long as planning.
  talk.Lines({text.front()});
  std::vector<report::AnswerLine> advice = advise();
  const bool is_diagnosed = std::erase_if(advice, [&](const report::AnswerLine& line) {
                              return line.label == "evidence" && line.text.text() == error.message;
                            }) > 0;
  const bool has_next = compat::Contains(advice, "next", &report::AnswerLine::label);
  // These hints only ask for the diagnosis or for the steps that follow them.
  constexpr std::string_view kRepeated[] = {"in-use", "certificates-ended", "rejoin-timeout"};
  bool is_redundant = error.steps.empty() ? error.code == "members-answer"
                                          : compat::Contains(kRepeated, error.code);
  is_redundant |= is_diagnosed && error.code == "permission";
  if (!error.hint.empty() && !(has_next && is_redundant)) {
    talk.Lines({has_next ? report::TextLine("  hint: ", error.hint) : text.back()});
  }
  talk.Answer(advice);
}

}  // namespace

void SetProgramPath(std::string path) {
  program_path = path == "etcd-rescue" || IsFoundInPath(path) ? "" : std::move(path);
}

void Console::Add(const std::string& device) {
  UniqueFd fd(::open(device.c_str(), O_WRONLY | O_NOCTTY | O_NONBLOCK | O_CLOEXEC));
  if (fd) further_.push_back(std::move(fd));
  secret::SilenceTerminal(device);
}

void Console::Raw(std::string_view text) {
  const auto hidden = ProgressLine::Hide();
  const int error = WriteAll(primary_, text);
  if (error != 0 && error != EPIPE) lost_ = error;
}

void Console::Line(const Prose& text) {
  for (Prose& line : SplitLines(text)) Lines({std::move(line)});
}

void Console::Document(std::string_view text) {
  const std::string line = std::string(text) + "\n";
  Raw(line);
  for (const auto& fd : further_) (void)WriteAll(fd.get(), line);
}

void Console::Lines(const report::TextLines& lines) {
  for (const std::string& row : report::Format(lines, medium())) Document(row);
}

bool Console::is_watched() const { return !further_.empty() || ::isatty(primary_) == 1; }

report::Medium Console::medium() const {
  report::Medium medium;
  // Scripts start the program by its full path, and look for its name in what they capture.
  if (!program_path.empty() && (is_watched() || !program_path.starts_with('/')))
    medium.program = ShellWord(program_path);
  if (!is_watched()) return medium;
  winsize size{};
  (void)::ioctl(primary_, TIOCGWINSZ, &size);
  medium.columns = size.ws_col == 0 ? kTextColumns : size.ws_col;
  const auto set = [](const char* name) { return std::string_view(std::getenv(name) ?: ""); };
  if (has_devices() || set("TERM").empty() || set("TERM") == "dumb") return medium;
  medium.emphasis = set("NO_COLOR").empty() ? report::Emphasis::kColour : report::Emphasis::kWeight;
  return medium;
}

void Console::Drain() {
  for (const auto& fd : further_) (void)::tcdrain(fd.get());
}

void StageLines::Tell(const session::Event& event) const {
  if (!json_) return;
  constexpr auto kReplace = nlohmann::json::error_handler_t::replace;
  Console(STDERR_FILENO)
      .Document(session::ToJson(event).dump(-1, ' ', /*ensure_ascii=*/true, kReplace));
}

void StageLines::Started(session::Stage stage) {
  Tell(session::StageBegan{stage});
  told_ = std::chrono::steady_clock::now();
  if (stage == session::Stage::kApply || stage == session::Stage::kUndo) SignalsWait::UntilTheEnd();
  if (stage == session::Stage::kStart) {
    console_.Line(
        "Written and verified. Waiting up to a minute for etcd to start; Ctrl-C is safe.");
  }
}

void StageLines::Ended(const session::StageTime& stage) {
  Tell(session::StageEnded{stage});
  if (stage.stage == session::Stage::kApply) HearSignals(stage.stage);
  if (brief_) return;
  std::string label =
      fmt::format("{:<9} {:<6} {:>7.2f} s  ", report::Name(stage.stage), stage.ok ? "ok" : "FAILED",
                  std::chrono::duration<double>(stage.took).count());
  if (console_.has_devices()) return console_.Document(label + Escaped(stage.text));
  console_.Lines({report::TextLine(std::move(label), stage.text)});
}

void StageLines::Progress(session::Stage stage, std::uint64_t done, std::uint64_t total) {
  HearSignals(stage);
  const auto now = std::chrono::steady_clock::now();
  if (now - told_programs_ < std::chrono::seconds(1)) return;
  told_programs_ = now;
  Tell(session::Progressed{stage, done, total});
}

void StageLines::HearSignals(session::Stage stage) {
  if (heard_ || !SignalsWait::HasCome()) return;
  heard_ = true;
  console_.Line(fmt::format("{:<9} {}", report::Name(stage),
                            SignalsWait::AskToEnd()
                                ? "interrupted: stopping after this stage, once the disk is closed"
                                : "this stage cannot be interrupted; after the stage ends, undo "
                                  "can roll back its changes"));
}

void StageLines::Working(session::Stage stage, std::string_view object, std::uint64_t done,
                         std::uint64_t total) {
  if (ProgressLine::IsEnabled()) return;
  const auto now = std::chrono::steady_clock::now();
  if (total != total_ || done < first_) began_ = now, first_ = done, total_ = total;
  if (done >= total || now - told_ < std::chrono::seconds(5)) return;
  told_ = now;
  std::string line = fmt::format("{:<9} {}: {} of {}", report::Name(stage), object,
                                 FormatSize(done), FormatSize(total));
  const auto took = std::chrono::duration<double>(now - began_).count();
  const auto rate =
      took > 0.2 ? static_cast<std::uint64_t>(static_cast<double>(done - first_) / took) : 0;
  if (rate > 0) {
    line +=
        fmt::format(", {}/s, {} s left", FormatSize(rate), (total - std::min(done, total)) / rate);
  }
  console_.Line(line);
}

int Finish(const Status& status, bool has_written, const std::function<void(Console&)>& say,
           const std::function<std::vector<report::AnswerLine>()>& advise) {
  Console out(STDOUT_FILENO);
  Console talk(STDERR_FILENO);
  std::string lost;
  try {
    say(out);
    if (out.lost() != 0) lost = std::generic_category().message(out.lost());
  } catch (const std::exception& exception) {
    lost = ErrorFromException(exception).message;
  }
  Status end = status;
  if (!lost.empty()) {
    lost = "cannot write to standard output: " + lost;
    if (status && !has_written) {
      end = Fail(ErrorKind::kOther, "output-lost", lost,
                 "redirect the output to another destination");
    } else {
      talk.Line("warning: " + lost);
    }
  }
  for (const std::string& warning : SwapWarnings()) talk.Line(warning);
  if (!status && advise) {
    PrintErrorWithAdvice(status.error(), advise, talk);
  } else if (!end) {
    talk.Lines(report::ToText(end.error()));
  }
  return end ? 0 : static_cast<int>(end.error().kind);
}

void GuardProcess() {
  int fd = ::open("/dev/null", O_RDWR);
  while (fd >= 0 && fd <= STDERR_FILENO) fd = ::open("/dev/null", O_RDWR);
  const UniqueFd one_too_many(fd);
  for (const int signal : {SIGPIPE, SIGXFSZ}) (void)std::signal(signal, SIG_IGN);
  // With another program behind us, a pager, the terminal is not ours alone.
  if (::isatty(STDOUT_FILENO) == 1) secret::SilenceTerminal("/proc/self/fd/0");
}

void GuardSecrets() {
  const rlimit none{0, 0};
  (void)::setrlimit(RLIMIT_CORE, &none);
  (void)::prctl(PR_SET_DUMPABLE, 0);
  rlimit locked{};
  if (::getrlimit(RLIMIT_MEMLOCK, &locked) == 0) {
    locked.rlim_cur = locked.rlim_max;
    (void)::setrlimit(RLIMIT_MEMLOCK, &locked);
  }
}

void StepBack(bool is_waiting) {
  // Linux 6.12 and later let shorter turns go first; 100 ms is the longest that it gives.
  compat::SchedAttr turns{};
  if (::syscall(SYS_sched_getattr, 0, &turns, sizeof(turns), 0) == 0 &&
      turns.sched_policy == SCHED_OTHER) {
    turns.sched_policy = SCHED_BATCH;
    turns.sched_runtime = std::chrono::nanoseconds(std::chrono::milliseconds(100)).count();
    (void)::syscall(SYS_sched_setattr, 0, &turns, 0);
  }
  if (is_waiting) return;
  (void)::setpriority(PRIO_PROCESS, 0, 19);
  (void)::syscall(SYS_ioprio_set, IOPRIO_WHO_PROCESS, 0, IOPRIO_PRIO_VALUE(IOPRIO_CLASS_IDLE, 0));
}

std::vector<std::string> SwapWarnings(std::string_view swaps, bool all_locked) {
  // One line of headings, then one for each device.
  const auto lines = std::count(swaps.begin(), swaps.end(), '\n');
  if (all_locked || lines < 2) return {};
  return {
      "warning: secrets may have been written to swap, because they could not be locked in memory "
      "(RLIMIT_MEMLOCK); run etcd-rescue as root, or turn swap off"};
}

std::vector<std::string> SwapWarnings() {
  const auto swaps = ReadSmallFile("/proc/swaps", kMiB);
  if (!swaps || !*swaps) return {};
  return SwapWarnings(std::string(AsText(**swaps)), SecretBytes::AllLocked());
}

}  // namespace rescue::cli
