// For the few unit tests that an ordinary user, or root in a container, cannot run.
#pragma once

#include <catch2/catch_test_macros.hpp>
#include <cstdlib>
#include <string_view>

namespace rescue::testing {

// Ends the test case as skipped. In CI, which must have every privilege, it fails instead.
inline void SkipForLackOfPrivileges(std::string_view reason) {
  const char* const required = std::getenv("ETCD_RESCUE_REQUIRE_PRIVILEGES");
  if (required != nullptr && *required != '\0') FAIL("this run must be privileged: " << reason);
  SKIP(reason);
}

}  // namespace rescue::testing
