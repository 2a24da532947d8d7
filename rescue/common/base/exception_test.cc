#include "rescue/common/base/exception.h"

#include <catch2/catch_test_macros.hpp>
#include <stdexcept>

namespace rescue {
namespace {

TEST_CASE("OnlyAFailedAllocationIsReportedAsNoMemory") {
  CHECK(ErrorFromException(std::bad_alloc()).code == "no-memory");
  CHECK(ErrorFromException(std::bad_array_new_length()).code == "no-memory");
  CHECK(ErrorFromException(std::length_error("vector::reserve")).code == "internal-error");
  const Error bug = ErrorFromException(std::out_of_range("map::at"));
  CHECK(bug.code == "internal-error");
  CHECK(bug.message == "internal error: map::at");
}

}  // namespace
}  // namespace rescue
