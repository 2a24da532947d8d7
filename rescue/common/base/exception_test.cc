#include "rescue/common/base/exception.h"

#include <catch2/catch_test_macros.hpp>
#include <stdexcept>
#include <system_error>

#include "rescue/common/base/side_by_side.h"

namespace rescue {
namespace {

TEST_CASE("AFailedAllocationIsToldFromABug") {
  CHECK(ErrorFromException(std::bad_alloc()).code == "no-memory");
  CHECK(ErrorFromException(std::bad_array_new_length()).code == "no-memory");
  CHECK(ErrorFromException(std::length_error("vector::reserve")).code == "internal-error");
  const Error bug = ErrorFromException(std::out_of_range("map::at"));
  CHECK(bug.code == "internal-error");
  CHECK(bug.message == "internal error: map::at");
}

TEST_CASE("AThreadThatCannotStartIsNoBug") {
  const std::system_error refused(std::make_error_code(std::errc::resource_unavailable_try_again));
  CHECK(ErrorFromException(refused).code == "no-memory");
}

TEST_CASE("ALackOfMemoryInAnotherThreadReachesTheCaller") {
  CHECK_THROWS_AS(SideBySide(4, [](std::size_t) { throw std::bad_alloc(); }), std::bad_alloc);
}

}  // namespace
}  // namespace rescue
