// Ends a unit test that cannot run on this machine. Its file then counts as skipped, not as passed.
#pragma once

#include <cstdlib>
#include <stdexcept>
#include <string>

namespace rescue::testing {

// Use this instead of Catch2's SKIP, which Catch2 2 lacks. That version reports a skip inside an assertion as a failure. Defined in main.cc.
void Skip(const std::string& reason);

// In CI, which must have every privilege, the test fails instead.
inline void SkipForLackOfPrivileges(const std::string& reason) {
  const char* const required = std::getenv("ETCD_RESCUE_REQUIRE_PRIVILEGES");
  if (required != nullptr && *required != '\0') {
    throw std::runtime_error("this run must be privileged: " + reason);
  }
  Skip(reason);
}

inline void SkipUnlessInstalled(const std::string& program, const std::string& debian_package) {
  const std::string search = "command -v " + program + " > /dev/null";
  if (std::system(search.c_str()) == 0) return;  // NOLINT(cert-env33-c): the tests' own names
  Skip(program + " is not installed (Debian: " + debian_package + ")");
}

}  // namespace rescue::testing
