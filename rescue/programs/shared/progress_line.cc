#include "rescue/programs/shared/progress_line.h"

#include <poll.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <condition_variable>
#include <csignal>

#include "rescue/common/base/unique_fd.h"

namespace rescue::cli {
namespace {

using namespace std::chrono_literals;

std::atomic<bool> is_progress_enabled = false;
std::mutex progress_mutex;
std::string progress_on_screen;

std::string ShortDuration(std::uint64_t seconds) {
  return seconds < 100 ? fmt::format("{} s", seconds) : fmt::format("{} min", (seconds + 30) / 60);
}

// Carriage returns and spaces work on every terminal. A terminal that was stopped with Ctrl-S must not
// delay the work, and a background job must not draw over the shell.
void ReplaceProgress(std::string text) {
  if (text == progress_on_screen) return;
  const pid_t foreground = ::tcgetpgrp(STDERR_FILENO);
  pollfd ready{STDERR_FILENO, POLLOUT, 0};
  if ((foreground > 0 && foreground != ::getpgrp()) || ::poll(&ready, 1, 0) != 1) return;
  const std::string drawn =
      fmt::format("\r{:<{}}{}", text, progress_on_screen.size(), text.empty() ? "\r" : "");
  (void)WriteTo(STDERR_FILENO, AsBytes(drawn));
  progress_on_screen = std::move(text);
}

void DrawProgress(const std::stop_token& stop) {
  std::condition_variable_any never;
  std::unique_lock lock(progress_mutex);
  const auto has_stopped = [&] { return stop.stop_requested(); };
  for (auto pause = 2000ms; !never.wait_for(lock, stop, pause, has_stopped); pause = 250ms) {
    winsize size{};
    (void)::ioctl(STDERR_FILENO, TIOCGWINSZ, &size);
    const auto state = Activity::Current();
    ReplaceProgress(state ? FormatProgress(*state, size.ws_col > 1 ? size.ws_col - 1U : 79) : "");
  }
}

}  // namespace

std::string FormatProgress(const ActivityState& state, std::size_t width) {
  if (state.total == 0) {
    const std::string time = ShortDuration(static_cast<std::uint64_t>(state.elapsed / 1s));
    return fmt::format("{} ... {}", state.name, time).substr(0, width);
  }
  const double part = static_cast<double>(state.done) / static_cast<double>(state.total);
  const std::size_t cells = width < 64 ? 8 : 20;
  const std::string filled(static_cast<std::size_t>(part * static_cast<double>(cells)), '#');
  std::string text =
      fmt::format("{} [{:.<{}}] {}%", state.name, filled, cells, static_cast<int>(part * 100));
  if (const auto left = state.SecondsLeft()) text += fmt::format(", {} left", ShortDuration(*left));
  return text.substr(0, width);
}

ProgressLine::ProgressLine() {
  if (::isatty(STDERR_FILENO) != 1) return;
  // The thread must take none of the signals that the work holds back during a write.
  sigset_t all;
  sigset_t before;
  (void)::sigfillset(&all);
  (void)::pthread_sigmask(SIG_SETMASK, &all, &before);
  try {
    thread_ = std::jthread(DrawProgress);
    Activity::OnIdle([] { Hide().unlock(); });
    is_progress_enabled = true;
  } catch (const std::exception&) {
    is_progress_enabled = false;  // The command works without it.
  }
  (void)::pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

ProgressLine::~ProgressLine() {
  thread_ = {};
  Activity::OnIdle(nullptr);
  is_progress_enabled = false;
  Hide().unlock();
}

bool ProgressLine::IsEnabled() { return is_progress_enabled; }

std::unique_lock<std::mutex> ProgressLine::Hide() {
  std::unique_lock lock(progress_mutex);
  ReplaceProgress("");
  return lock;
}

}  // namespace rescue::cli
