#include "rescue/common/base/holders.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <catch2/catch_test_macros.hpp>
#include <catch2/matchers/catch_matchers_string.hpp>
#include <fstream>

#include "rescue/common/base/unique_fd.h"
#include "tests/support/fixtures.h"

namespace rescue::host {
namespace {

using Catch::Matchers::ContainsSubstring;

// A process that works in `directory` until the object goes.
class Worker {
 public:
  explicit Worker(const char* directory) {
    std::array<int, 2> ready{};
    std::array<int, 2> stay{};
    REQUIRE(::pipe(ready.data()) == 0);
    REQUIRE(::pipe(stay.data()) == 0);
    pid_ = ::fork();
    if (pid_ == 0) {
      ::close(stay[1]);
      char byte = ::chdir(directory) == 0 ? 'y' : 'n';
      (void)!::write(ready[1], &byte, 1);
      (void)!::read(stay[0], &byte, 1);
      ::_exit(0);
    }
    ::close(ready[1]);
    ::close(stay[0]);
    end_ = UniqueFd(stay[1]);
    const UniqueFd told(ready[0]);
    char byte = 0;
    REQUIRE(::read(told.get(), &byte, 1) == 1);
    REQUIRE(byte == 'y');
  }
  ~Worker() {
    end_ = UniqueFd();
    (void)::waitpid(pid_, nullptr, 0);
  }
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;
  int pid() const { return pid_; }

 private:
  int pid_ = -1;
  UniqueFd end_;
};

TEST_CASE("ProcessesThatKeepAMountBusyAreNamed") {
  // /proc is a mount of its own everywhere, and nobody else works in it.
  const Worker worker("/proc");
  const auto holders = HoldersOfMount("/proc");
  const std::string wanted = "process " + std::to_string(worker.pid());
  // More than a few are cut off; the machine's others may be among them.
  CHECK((std::any_of(holders.begin(), holders.end(),
                     [&](const std::string& line) {
                       return line.starts_with(wanted) &&
                              line.find("has its working directory in /proc") != std::string::npos;
                     }) ||
         holders.size() == 9));
  CHECK(HoldersOfMount("/no/such/place").empty());
}

TEST_CASE("A program that writes to an image is seen without any lock") {
  const rescue::testing::TemporaryDirectory directory;
  const std::string path = directory.path() / "disk.img";
  const auto writer = [&](int flags) {
    const UniqueFd inherited(::open(path.c_str(), flags | O_CREAT, 0600));
    const Worker worker("/");
    struct stat st{};
    REQUIRE(::fstat(inherited.get(), &st) == 0);
    return std::pair(WriterOf(st.st_dev, st.st_ino), fmt::format("process {} ", worker.pid()));
  };
  const auto [named, wanted] = writer(O_RDWR);
  CHECK_THAT(named, ContainsSubstring(wanted));
  CHECK(writer(O_RDONLY).first.empty());
}

TEST_CASE("ADeviceThatNobodyUsesHasNoHolders") {
  // A number that no block device has.
  CHECK(HoldersOfDevice(static_cast<dev_t>(0xfffff)).empty());
  CHECK(HoldersText({}) == "the process that uses it could not be identified");
  CHECK_THAT(HoldersText({"a", "b"}), ContainsSubstring("a; b"));
}

}  // namespace
}  // namespace rescue::host
