#include "rescue/unlock/disk/token_failure.h"

#include <catch2/catch_test_macros.hpp>
#include <catch2/matchers/catch_matchers_string.hpp>

namespace rescue::disk {
namespace {

using Catch::Matchers::ContainsSubstring;

// A TPM that locks after three failed attempts.
Error AfterPinAttempt(std::uint32_t failed_before, std::uint32_t failed_after) {
  const auto state = [](std::uint32_t failed) {
    return secret::LockoutState{failed == 3, failed, 3, 600};
  };
  return ExplainTokenFailure({0, ENOTRECOVERABLE, "State not recoverable", true,
                              state(failed_before), state(failed_after)});
}

TEST_CASE("AWrongTokenPinIsToldApartFromALockout") {
  CHECK(AfterPinAttempt(0, 1).code == "pin-needed");
  CHECK_THAT(AfterPinAttempt(0, 1).message, ContainsSubstring("wrong; 2 attempts are left"));
  CHECK(AfterPinAttempt(2, 3).code == "tpm-lockout");
  CHECK_THAT(AfterPinAttempt(2, 3).message, ContainsSubstring("the PIN is wrong"));
  CHECK(AfterPinAttempt(3, 3).code == "tpm-lockout");
  CHECK_THAT(AfterPinAttempt(3, 3).message, !ContainsSubstring("wrong"));
  CHECK(AfterPinAttempt(1, 1).code == "token-failed");
  CHECK_THAT(AfterPinAttempt(1, 1).message, !ContainsSubstring("PIN"));
}

TEST_CASE("WithoutTheTpmsCountAWrongPinIsOnlyAPossibility") {
  const Error error = ExplainTokenFailure({0, ENOTRECOVERABLE, "failed", true, {}, {}});
  CHECK(error.code == "pin-needed");
  CHECK_THAT(error.message, ContainsSubstring("may be wrong"));
  CHECK(ExplainTokenFailure({0, ENOANO, "", false, {}, {}}).code == "pin-needed");
  CHECK(ExplainTokenFailure({0, EAGAIN, "", true, {}, {}}).code == "no-tpm");
}

}  // namespace
}  // namespace rescue::disk
