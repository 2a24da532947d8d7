#include "rescue/live/rejoin/source.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue::rejoin {
namespace {

constexpr etcd::KeyVersion kUnchanged = {.key = 1, .modified = 2, .created = 2, .value = 10};
constexpr etcd::KeyVersion kRightValue = {.key = 2, .modified = 3, .created = 3, .value = 20};
constexpr etcd::KeyVersion kWrongValue = {.key = 2, .modified = 3, .created = 3, .value = 21};
constexpr etcd::KeyVersion kWrongName = {.key = 7, .modified = 3, .created = 3, .value = 20};
constexpr etcd::KeyVersion kLaterValue = {.key = 2, .modified = 9, .created = 3, .value = 22};

std::optional<std::size_t> Confirmed(LiveRecords first, LiveRecords second, LiveRecords old_data) {
  etcd::KeyIndex witness;
  witness.shards[0] = std::move(old_data);
  return FindConfirmedMember({std::move(first), std::move(second)}, witness);
}

TEST_CASE("TheOldDataConfirmsTheMemberThatHasItsRecords") {
  CHECK(Confirmed({kRightValue, kUnchanged}, {kUnchanged, kWrongValue}, {kRightValue}) == 0U);
  CHECK(Confirmed({kUnchanged, kWrongName}, {kUnchanged, kRightValue}, {kRightValue}) == 1U);
}

TEST_CASE("OldDataWithoutTheDisputedRecordConfirmsNoMember") {
  CHECK(!Confirmed({kRightValue}, {kWrongValue}, {kUnchanged}));
  CHECK(!Confirmed({kRightValue}, {kRightValue}, {kRightValue}));
}

TEST_CASE("OutdatedOldDataDoesNotConfirmAMemberThatHasMissedAWrite") {
  CHECK(!Confirmed({kRightValue}, {kLaterValue}, {kRightValue}));
  CHECK(!Confirmed({kUnchanged}, {kUnchanged, kLaterValue}, {kUnchanged}));
}

}  // namespace
}  // namespace rescue::rejoin
