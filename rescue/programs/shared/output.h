// Lines for people, on one or several terminals, and the stages of a run as such lines.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/unique_fd.h"
#include "rescue/repair/report/answer.h"
#include "rescue/repair/session/worker.h"

namespace rescue::cli {

// Lets printed commands start the program by this path (argv[0]), unless PATH leads to it.
void SetProgramPath(std::string path);

class Console {
 public:
  // Writes to this open descriptor, which stays the caller's.
  explicit Console(int fd) : primary_(fd) {}
  // A further terminal; one that does not exist is left out silently: an appliance has a serial
  // line or a screen or both.
  void Add(const std::string& device);
  // These three go through report::Format. Only Line() keeps line breaks.
  void Line(const Prose& text);
  void Lines(const report::TextLines& lines);
  void Answer(const std::vector<report::AnswerLine>& answer) { Lines(report::LayOut(answer)); }
  // JSON, YAML or formatted text, which have their own escapes.
  void Document(std::string_view text);
  // As it is, to the descriptor alone.
  void Raw(std::string_view text);

  // Why some of it did not reach the descriptor: an errno, or 0. A reader that has gone away had
  // enough.
  int lost() const { return lost_; }
  // Somebody may be watching; a program or a file reads a pipe later.
  bool is_watched() const;
  // It writes to the consoles of a job, whose log scripts read.
  bool has_devices() const { return !further_.empty(); }
  report::Medium medium() const;
  // Waits until serial lines have sent what was written: a power-off would cut it off.
  void Drain();

 private:
  int primary_;
  int lost_ = 0;
  std::vector<UniqueFd> further_;
};

// One line a stage, as scripts may rely on: "unlock    ok       3.80 s  key slot 0, ...".
class StageLines final : public session::Observer {
 public:
  // `brief`: only the stages that took long, and no more than that they did. `json`: for programs,
  // each event is a line on standard error, too.
  explicit StageLines(Console& console, bool brief = false, bool json = false)
      : console_(console), brief_(brief), json_(json) {}
  // Once writing has begun, no signal ends the process any more.
  void Started(session::Stage stage) override;
  void Ended(const session::StageTime& stage) override;
  void Progress(session::Stage stage, std::uint64_t done, std::uint64_t total) override;
  // For a log, a line every few seconds: what is read, how much of it, how fast, how long it will take.
  void Working(session::Stage stage, std::string_view object, std::uint64_t done,
               std::uint64_t total) override;

 private:
  void Tell(const session::Event& event) const;
  // Says once that a signal was heard, and what it waits for.
  void HearSignals(session::Stage stage);

  Console& console_;
  bool brief_;
  bool json_;
  std::chrono::steady_clock::time_point told_ = std::chrono::steady_clock::now();
  std::chrono::steady_clock::time_point told_programs_;
  // Of the work that goes on: when it began, and with what.
  std::chrono::steady_clock::time_point began_;
  std::uint64_t first_ = 0;
  std::uint64_t total_ = 0;
  bool heard_ = false;
};

// The end of a command: `say` writes to standard output, an error goes to standard error. Gives the
// exit code. What could not be said is an error, unless the command has written data: its code says
// what became of them. `advise` returns the lines that follow an error.
int Finish(
    const Status& status, bool has_written = false,
    const std::function<void(Console&)>& say = [](Console&) {},
    const std::function<std::vector<report::AnswerLine>()>& advise = {});

// What a process does before anything else, and before a secret comes into its memory.

// First of all. Descriptors 0 to 2 that are closed become /dev/null: the next file that is opened
// would take their place, and messages would be written into it. A reader that goes away and a
// limit on the size of files are errors of a write, and do not end the process. The terminal echoes
// nothing by itself: what is pasted while we work may be a secret (secret/prompt.h).
void GuardProcess();

// No core file, no other process of the same user looking in (ptrace, /proc/PID/mem), and as much
// memory that may be locked as the system allows.
void GuardSecrets();

// Before it reads beside an etcd that serves: whoever wakes up gets the processor at once. Unless
// somebody `is_waiting` for the answer, it takes only the time that nobody else wants.
void StepBack(bool is_waiting);

// One line when secrets may have reached a swap device: some could not be locked, and swap is on.
// `swaps` is the content of /proc/swaps.
std::vector<std::string> SwapWarnings(std::string_view swaps, bool all_locked);
std::vector<std::string> SwapWarnings();

}  // namespace rescue::cli
