#include "rescue/unlock/secret/reminder.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue::secret {
namespace {

TEST_CASE("RemindersComeSoonAndCannotFillALog") {
  std::chrono::seconds age{0};
  CHECK(ReminderPause(age) == std::chrono::seconds(5));
  int count = 0;
  for (; count < 1000; ++count) {
    const auto pause = ReminderPause(age);
    if (!pause) break;
    CHECK(*pause <= std::chrono::minutes(1));
    age += *pause;
  }
  CHECK(age >= std::chrono::hours(1));
  CHECK(count < 120);
}

}  // namespace
}  // namespace rescue::secret
