// Unit tests run on a network that is nothing but a loopback of their own: test data name addresses
// such as 10.0.0.5, and the program asks other members whether they are alive. Where namespaces are
// forbidden, loopback_only.cc confines them.
#define CATCH_CONFIG_RUNNER  // Catch2 2 has no library, and is compiled here

#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <catch2/catch_get_random_seed.hpp>
#include <catch2/catch_session.hpp>
#include <catch2/catch_test_case_info.hpp>
#include <catch2/catch_test_macros.hpp>
#include <catch2/catch_version_macros.hpp>
#include <catch2/reporters/catch_reporter_event_listener.hpp>
#include <catch2/reporters/catch_reporter_registrars.hpp>
#include <fstream>
#include <iostream>
#include <set>

#include "tests/support/sample.h"
#include "tests/support/skip.h"

namespace {

// ctest counts a test that exits with this status as skipped.
constexpr int kSkipped = 77;

std::set<std::string> reasons_to_skip;
bool has_failed = false;

#if CATCH_VERSION_MAJOR == 2
using BaseListener = Catch::TestEventListenerBase;
#else
using BaseListener = Catch::EventListenerBase;
#endif

class RunListener final : public BaseListener {
 public:
  using BaseListener::BaseListener;

  void testCaseStarting(const Catch::TestCaseInfo& test) override {
    const bool is_exhaustive = test.tagsAsString().contains("[exhaustive]");
    rescue::testing::BeginTestCase(test.name, is_exhaustive, Catch::getSeed());
  }

  void testRunEnded(const Catch::TestRunStats& stats) override {
    has_failed = stats.totals.testCases.failed > 0;
  }
};

// Reading /proc/net/tcp scans the machine's whole table of connections, which takes 10 ms. A
// network namespace can give its children a small table of their own (Linux 6.1).
void UseSmallConnectionTable() {
  std::ofstream entries("/proc/sys/net/ipv4/tcp_child_ehash_entries");
  if (entries << "1024" << std::flush) (void)::unshare(CLONE_NEWNET);
}

}  // namespace

CATCH_REGISTER_LISTENER(RunListener)

void rescue::testing::Skip(const std::string& reason) {
  reasons_to_skip.insert(reason);
#if CATCH_VERSION_MAJOR == 2
  throw Catch::TestFailureException();  // ends the test case without a failed assertion
#else
  SKIP(reason);
#endif
}

int main(int argc, char** argv) {
  ifreq loopback{{"lo"}, {}};
  loopback.ifr_flags = IFF_UP;
  if (::unshare(CLONE_NEWNET) == 0) {
    UseSmallConnectionTable();
    const int any = ::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (::ioctl(any, SIOCSIFFLAGS, &loopback) != 0) return 1;
    ::close(any);
  }
  // The search for etcd's data ignores processes with other mounts, such as the other tests.
  (void)::unshare(CLONE_NEWNS);
  Catch::Session session;
  if (const char* const seed = std::getenv("ETCD_RESCUE_SEED")) {
    session.configData().rngSeed = static_cast<std::uint32_t>(std::strtoull(seed, nullptr, 10));
  }
  const int status = session.run(argc, argv);
  for (const std::string& reason : reasons_to_skip) std::cout << "skipped: " << reason << '\n';
  // A file in which one case was skipped has not passed.
  return !has_failed && !reasons_to_skip.empty() ? kSkipped : status;
}
