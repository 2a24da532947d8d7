#include "rescue/live/local/local_etcd.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/inotify.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>
#include <catch2/matchers/catch_matchers_string.hpp>
#include <csignal>
#include <cstring>
#include <thread>

#include "rescue/live/local/directories.h"
#include "rescue/live/local/this_node.h"
#include "rescue/repair/datadir/changing_files.h"
#include "rescue/repair/session/run.h"
#include "tests/support/fixtures.h"
#include "tests/support/refused_call.h"

namespace rescue::live {
namespace {

using enum report::Command;
using Catch::Matchers::ContainsSubstring;
using rescue::testing::Unpacked;

// A shell that waits under the name of `name`. With `subcommand`, that word is its first argument.
class Sleeper {
 public:
  explicit Sleeper(const std::string& variable, const std::string& name = "etcd",
                   const std::string& subcommand = "serve") {
    const std::string program = (programs_.path() / name).string();
    std::filesystem::create_symlink("/bin/sh", program);
    rescue::testing::WriteFileBytes(programs_.path() / subcommand, AsBytes("kill -STOP $$\n"));
    process_ = ::fork();
    if (process_ == 0) {
      if (::chdir(programs_.path().c_str()) != 0) ::_exit(1);
      std::array<char*, 3> words = {const_cast<char*>(name.c_str()),
                                    const_cast<char*>(subcommand.c_str()), nullptr};
      std::array<char*, 2> environment = {const_cast<char*>(variable.c_str()), nullptr};
      ::execve(program.c_str(), words.data(), environment.data());
      ::_exit(1);
    }
    REQUIRE(::waitpid(process_, nullptr, WUNTRACED) == process_);
  }
  ~Sleeper() {
    ::kill(process_, SIGKILL);
    (void)::waitpid(process_, nullptr, 0);
  }
  Sleeper(const Sleeper&) = delete;
  Sleeper& operator=(const Sleeper&) = delete;

  bool IsAlive() const { return !host::Process(process_).WaitForExit({}); }

 private:
  rescue::testing::TemporaryDirectory programs_;
  pid_t process_ = 0;
};

Status ApplyTo(const Unpacked& unpacked) {
  session::Request request;
  request.live = live::ThisNode();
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

TEST_CASE("AProxyWithTheMembersEnvironmentIsNotTheMember") {
  const Unpacked unpacked("3530-learner");
  const Sleeper proxy("ETCD_DATA_DIR=" + unpacked.data(), "etcd",
                      GENERATE("grpc-proxy", "gateway"));
  const datadir::Target target = live::OpenDirectory(unpacked.data(), "").value();
  CHECK(target.manifest() == nullptr);
  LocalEtcd local(target);
  CHECK(local.Look() == LocalEtcd::State::kAbsent);
  CHECK(local.Stop(LocalEtcd::Scope::kAll));
  CHECK(proxy.IsAlive());
}

TEST_CASE("OnlyAProcessThatIsProvenToUseTheDirectoryIsKilled") {
  const Unpacked unpacked("3530-learner");
  datadir::Target target = live::OpenDirectory(unpacked.data(), "").value();
  node::NodeKind k3s = node::KindOf("k3s");
  const std::string data = unpacked.data();
  k3s.data_directory = data;
  target.places.host.kind = &k3s;
  const std::string database = unpacked.data() + "/member/snap/db";
  const Sleeper other_k3s("A=b", "k3s-server");
  const Sleeper other_etcd("ETCD_DATA_DIR=/somewhere/else");
  const Sleeper started("ETCD_DATA_DIR=" + unpacked.data());
  // Without O_CLOEXEC, the next two processes inherit the descriptor.
  auto open = std::make_optional<UniqueFd>(::open(database.c_str(), O_RDONLY));  // NOLINT
  const Sleeper waiting_k3s("A=b", "k3s-server");
  const Sleeper backup_tool("A=b", "restic");
  open.reset();

  LocalEtcd local(target);
  CHECK(local.Look() == LocalEtcd::State::kStarting);
  std::filesystem::rename(database, database + ".old");
  REQUIRE(local.Stop(GENERATE(LocalEtcd::Scope::kWaiting, LocalEtcd::Scope::kAll)));
  CHECK_FALSE(started.IsAlive());
  CHECK_FALSE(waiting_k3s.IsAlive());
  CHECK(other_k3s.IsAlive());
  CHECK(other_etcd.IsAlive());
  CHECK(backup_tool.IsAlive());
}

TEST_CASE("ASignalThatCannotBeSentIsReported") {
  const Unpacked unpacked("3530-learner");
  const datadir::Target target = live::OpenDirectory(unpacked.data(), "").value();
  const Sleeper etcd("ETCD_DATA_DIR=" + unpacked.data());
  LocalEtcd local(target);
  Status stopped;
  REQUIRE(rescue::testing::WithRefusedCall(SYS_kill, EPERM,
                                           [&] { stopped = local.Stop(LocalEtcd::Scope::kAll); }));
  REQUIRE_FALSE(stopped);
  CHECK(stopped.error().code == "permission");
  CHECK(etcd.IsAlive());
}

TEST_CASE("AnAssignedLockReleasesTheDatabaseAfterTheWal") {
  const Unpacked unpacked("3530-learner");
  const datadir::Target target = live::OpenDirectory(unpacked.data(), "").value();
  auto lock = datadir::DataLock::Take(target.places, datadir::DataLock::Kind::kExclusive).value();
  const UniqueFd watch(::inotify_init1(IN_CLOEXEC | IN_NONBLOCK));
  const auto add = [&](const char* path) {
    return ::inotify_add_watch(watch.get(), (unpacked.data() + path).c_str(), IN_CLOSE);
  };
  const int wal = add("/member/wal");
  REQUIRE(add("/member/snap/db") != wal);
  lock = {};
  alignas(inotify_event) std::array<char, 4096> events{};
  REQUIRE(::read(watch.get(), events.data(), events.size()) > 0);
  inotify_event first{};
  std::memcpy(&first, events.data(), sizeof first);
  CHECK(first.wd == wal);
  CHECK(datadir::IsLocked(target.places).is_no());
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
  const datadir::Target target = live::OpenDirectory(unpacked.data(), "").value();
  const std::string log = unpacked.data() + "/member/wal/0.tmp";
  int looks = 0;
  // Damage that is there while nothing is written is damage.
  CHECK(datadir::ReadConsistently(target, [&] { return ++looks > 100; }));
  CHECK(looks < 100);
  // What is seen while somebody writes is looked at again.
  looks = 0;
  const auto write = [&] {
    rescue::testing::WriteFileBytes(log, Bytes(static_cast<std::size_t>(++looks)));
    return looks == 3;
  };
  CHECK(datadir::ReadConsistently(target, write));
  CHECK(looks == 3);
}

}  // namespace
}  // namespace rescue::live
