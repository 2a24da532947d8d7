// Gives Catch2 2, which Debian 12 has, the names of Catch2 3 that the tests use. With that version,
// CMake generates Catch2 3's headers, and each of them includes this one.
#pragma once

#if __has_include(<catch2/catch.hpp>)  // clang-tidy also reads this file beside Catch2 3

#include <catch2/catch.hpp>
#include <deque>
#include <stack>
#include <string>

namespace Catch {

inline unsigned getSeed() { return rngSeed(); }

namespace Generators {
template <typename T, std::size_t kSize>
auto from_range(const T (&values)[kSize]) {
  return from_range(std::begin(values), std::end(values));
}
}  // namespace Generators

namespace Matchers {
inline auto ContainsSubstring(const std::string& text) { return Contains(text); }
}  // namespace Matchers

}  // namespace Catch

#endif
