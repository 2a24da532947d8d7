// For this library's tests: the whole program in this process, with what it prints.
#pragma once

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <catch2/catch_test_macros.hpp>
#include <csignal>
#include <cstdio>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <thread>

#include "rescue/common/base/base.h"
#include "rescue/common/base/unique_fd.h"
#include "rescue/programs/toolbox/cli.h"
#include "tests/support/fixtures.h"

namespace rescue::cli::testing {

// Standard output goes to PATH and standard error to PATH.err while it lives.
class Captured {
 public:
  explicit Captured(const std::filesystem::path& path)
      : file_(::open(path.c_str(), O_RDWR | O_CREAT | O_TRUNC, 0600)),
        out_(::dup(STDOUT_FILENO)),
        error_(::dup(STDERR_FILENO)),
        errors_(::open((path.string() + ".err").c_str(), O_RDWR | O_CREAT | O_TRUNC, 0600)) {
    (void)std::fflush(stdout);
    (void)::dup2(file_.get(), STDOUT_FILENO);
    (void)::dup2(errors_.get(), STDERR_FILENO);
  }
  ~Captured() {
    (void)std::fflush(stdout);
    (void)::dup2(out_.get(), STDOUT_FILENO);
    (void)::dup2(error_.get(), STDERR_FILENO);
  }
  Captured(const Captured&) = delete;
  Captured& operator=(const Captured&) = delete;

 private:
  UniqueFd file_;
  UniqueFd out_;
  UniqueFd error_;
  UniqueFd errors_;
};

struct Ran {
  int status = 0;
  std::string output;
  std::string errors;
};

inline Ran RunProgram(const std::vector<std::string>& words) {
  const rescue::testing::TemporaryDirectory directory;
  std::vector<const char*> argv = {"etcd-rescue"};
  for (const auto& word : words) argv.push_back(word.c_str());
  // A terminal would make the program answer as to a person.
  if (::isatty(STDIN_FILENO) == 1)
    (void)::dup2(UniqueFd(::open("/dev/null", O_RDONLY)).get(), STDIN_FILENO);
  Ran ran;
  {
    const Captured captured(directory.path() / "out");
    // Once it writes, signals wait until its thread ends.
    std::thread([&] { ran.status = Main(static_cast<int>(argv.size()), argv.data()); }).join();
  }
  ran.output = AsText(rescue::testing::ReadFileBytes(directory.path() / "out"));
  ran.errors = AsText(rescue::testing::ReadFileBytes(directory.path() / "out.err"));
  return ran;
}

inline nlohmann::json Parsed(const Ran& ran) {
  INFO(ran.output);
  return nlohmann::json::parse(ran.output);
}

// The program in a process of its own, which `prepare` has made ready.
inline pid_t StartProgram(const std::vector<std::string>& words,
                          const std::function<void()>& prepare) {
  std::vector<const char*> argv = {"etcd-rescue"};
  for (const auto& word : words) argv.push_back(word.c_str());
  const pid_t child = ::fork();
  if (child != 0) return child;
  // Not the test program's handlers.
  for (const int signal : {SIGINT, SIGTERM}) (void)std::signal(signal, SIG_DFL);
  prepare();
  ::_exit(Main(static_cast<int>(argv.size()), argv.data()));
}

// Its exit code, or minus the signal that ended it.
inline int EndOf(pid_t child) {
  int status = 0;
  if (::waitpid(child, &status, 0) != child) return -1;
  return WIFSIGNALED(status) ? -WTERMSIG(status) : WEXITSTATUS(status);
}

}  // namespace rescue::cli::testing
