#include "rescue/live/stop_etcd.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <unistd.h>

#include <catch2/catch_test_macros.hpp>
#include <catch2/matchers/catch_matchers_string.hpp>
#include <csignal>

#include "rescue/session/pipeline.h"
#include "tests/support/fixtures.h"

namespace rescue::live {
namespace {

using enum report::Command;
using Catch::Matchers::ContainsSubstring;
using rescue::testing::Unpacked;

// Sleeps, and is called etcd.
class Sleeper {
 public:
  explicit Sleeper(const std::string& variable) {
    const std::string program = (programs_.path() / "etcd").string();
    std::filesystem::create_symlink("/bin/sleep", program);
    std::array<int, 2> started{};
    REQUIRE(::pipe2(started.data(), O_CLOEXEC) == 0);
    process_ = ::fork();
    if (process_ == 0) {
      std::array<char*, 3> words = {const_cast<char*>("etcd"), const_cast<char*>("600"), nullptr};
      std::array<char*, 2> environment = {const_cast<char*>(variable.c_str()), nullptr};
      ::execve(program.c_str(), words.data(), environment.data());
      ::_exit(1);
    }
    ::close(started[1]);
    const UniqueFd end(started[0]);
    char byte = 0;
    REQUIRE(::read(end.get(), &byte, 1) == 0);  // closed by execve(2)
  }
  ~Sleeper() {
    ::kill(process_, SIGKILL);
    (void)::waitpid(process_, nullptr, 0);
  }
  Sleeper(const Sleeper&) = delete;
  Sleeper& operator=(const Sleeper&) = delete;

 private:
  rescue::testing::TemporaryDirectory programs_;
  pid_t process_ = 0;
};

Status ApplyTo(const Unpacked& unpacked) {
  session::Request request;
  request.command = kApply;
  request.data_directory = unpacked.data();
  request.change.leave_running = true;
  session::Observer silent;
  report::Outcome outcome;
  return session::Run(request, silent, outcome);
}

TEST_CASE("AnEtcdThatWasStartedAndHasNoLockYetCountsAsRunning") {
  const Unpacked unpacked("3530-learner");
  {
    const Sleeper etcd("ETCD_DATA_DIR=" + unpacked.data());
    const Status refused = ApplyTo(unpacked);
    REQUIRE_FALSE(refused);
    CHECK(refused.error().code == "in-use");
    CHECK_THAT(refused.error().message, ContainsSubstring("(etcd) is starting or shutting down"));
  }
  for (const char* elsewhere : {"ETCD_DATA_DIR=/somewhere/else", "ETCD_CONFIG_FILE=/"}) {
    INFO(elsewhere);
    const Sleeper other(elsewhere);
    CHECK(ApplyTo(unpacked));
  }
}

TEST_CASE("WhatWasDeletedUnderAnEtcdIsPutBackBeforeItEnds") {
  const Unpacked unpacked("3530-learner");
  const std::filesystem::path backend = unpacked.data() + "/member/snap/db";
  const Bytes before = rescue::testing::ReadFileBytes(backend);
  // Without O_CLOEXEC: the other process has it, too.
  auto open = std::make_optional<UniqueFd>(::open(backend.c_str(), O_RDONLY));  // NOLINT
  const Sleeper etcd("ETCD_DATA_DIR=" + unpacked.data());
  open.reset();
  std::filesystem::remove_all(unpacked.data() + "/member");
  const Status refused = ApplyTo(unpacked);
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == "deleted-files");
  CHECK_THAT(refused.error().message, ContainsSubstring("do not stop that process"));
  const std::string& hint = refused.error().hint;
  REQUIRE(std::system(hint.substr(hint.find("kill -STOP")).c_str()) == 0);  // NOLINT
  CHECK(rescue::testing::ReadFileBytes(backend) == before);
}

TEST_CASE("WhoHoldsTheLockIsNamedAlsoWhenItIsNoEtcd") {
  const Unpacked unpacked("3530-learner");
  const auto backend = unpacked.Files()->OpenDescriptor("member/snap/db", O_RDWR).value();
  REQUIRE(::flock(backend.get(), LOCK_EX | LOCK_NB) == 0);
  const Status refused = ApplyTo(unpacked);
  REQUIRE_FALSE(refused);
  CHECK_THAT(refused.error().message, ContainsSubstring("which is not etcd"));
  CHECK_THAT(refused.error().hint, ContainsSubstring(fmt::format("kill {}", ::getpid())));
}

TEST_CASE("ALookBesideAWriterCountsWhenItIsWholeOrNothingWasWritten") {
  const Unpacked unpacked("3530-learner");
  const datadir::Target target = datadir::OpenDirectory(unpacked.data(), "").value();
  const StuckEtcd etcd;
  const std::string log = unpacked.data() + "/member/wal/0.tmp";
  int looks = 0;
  // Damage that is there while nothing is written is damage.
  CHECK(LookBeside(target, etcd, [&] { return ++looks > 100; }));
  CHECK(looks < 100);
  // What is seen while somebody writes is looked at again.
  looks = 0;
  const auto write = [&] {
    rescue::testing::WriteFileBytes(log, Bytes(static_cast<std::size_t>(++looks)));
    return looks == 3;
  };
  CHECK(LookBeside(target, etcd, write));
  CHECK(looks == 3);
}

}  // namespace
}  // namespace rescue::live
