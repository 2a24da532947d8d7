// Gives Catch2 2, which Debian 12 has, the names of Catch2 3 that the tests use. With that version,
// CMake generates Catch2 3's headers, and each of them includes this one.
#pragma once

#include <catch2/catch.hpp>
#include <sstream>
#include <string>

namespace Catch {

inline unsigned getSeed() { return rngSeed(); }

namespace Matchers {
inline auto ContainsSubstring(const std::string& text) { return Contains(text); }
}  // namespace Matchers

}  // namespace Catch

namespace rescue::testing {
// Defined in main.cc.
void RecordSkip(const std::string& reason);
}  // namespace rescue::testing

// This exception ends the test case, and does not count as a failure by itself.
#define SKIP(reason)                                                       \
  do {                                                                     \
    ::rescue::testing::RecordSkip((std::ostringstream() << reason).str()); \
    throw Catch::TestFailureException();                                   \
  } while (false)
