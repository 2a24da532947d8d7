#include "rescue/rejoin/lost_writes.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue::rejoin {
namespace {

using Keys = std::vector<std::string>;

LocalWrite PutOf(std::string key, std::uint64_t revision, std::uint64_t value) {
  return {std::move(key), {revision, revision, 1, 0, value}, revision};
}

// `history` is the cluster's, oldest first.
LostWrites CompareWith(const std::vector<LocalWrite>& history, std::uint64_t compacted,
                       const LocalWrites& local, bool shares_history = false) {
  const auto read = [&](std::string_view key,
                        std::uint64_t revision) -> Result<std::optional<etcd::KeyState>> {
    if (revision != 0 && revision < compacted) return std::nullopt;
    etcd::KeyState state;
    for (const LocalWrite& write : history) {
      if (write.key == key && (revision == 0 || write.revision <= revision)) state = write.state;
    }
    return state;
  };
  return FindLostWrites(local, shares_history, read).value();
}

LocalWrites NewestFirst(std::vector<LocalWrite> writes) { return {std::move(writes), false, {}}; }

TEST_CASE("OnlyWritesAfterTheSharedHistoryAreLost") {
  const LocalWrite deletion = {"gone", {}, 4};
  const auto local =
      NewestFirst({PutOf("new", 5, 1), deletion, PutOf("b", 3, 1), PutOf("a", 2, 1)});
  // The cluster has deleted "a" since.
  const std::vector history = {PutOf("gone", 1, 1), PutOf("b", 3, 1)};
  CHECK(CompareWith(history, 0, local).keys == Keys{"new", "gone"});
  CHECK(!CompareWith(history, 0, local).is_uncertain);
  CHECK(CompareWith(history, 1000, local).keys == Keys{"new", "gone"});
  CHECK(CompareWith(history, 1000, local).is_uncertain);
}

TEST_CASE("WhatTheClusterHasOrHasOverwrittenIsNotLost") {
  const auto local = NewestFirst({PutOf("a", 2, 1)});
  CHECK(!CompareWith({PutOf("a", 9, 1)}, 0, local).any());
  LocalWrite newer = {"a", {2, 2000, 2, 0, 7}, 2000};
  CHECK(!CompareWith({PutOf("a", 2, 1), newer}, 0, local).any());
  CHECK(!CompareWith({newer}, 1000, local).any());
  // The cluster's second version is not the second version that this member has.
  CHECK(CompareWith({newer}, 1000, NewestFirst({{"a", {2, 3, 2, 0, 8}, 3}})).any());
}

TEST_CASE("AKeyWhoseLeaseMayHaveExpiredIsNotLost") {
  LocalWrite leased = PutOf("lease", 2, 1);
  leased.state.lease = 7;
  CHECK(!CompareWith({}, 1000, NewestFirst({leased})).any());
}

TEST_CASE("CorruptionIsNoLossIfTheHistoryIsShared") {
  LocalWrites local = NewestFirst({PutOf("a", 2, 666)});
  CHECK(!CompareWith({PutOf("a", 2, 1)}, 0, local, /*shares_history=*/true).any());
  CHECK(CompareWith({PutOf("a", 2, 1)}, 0, local).any());
  CHECK(CompareWith({}, 0, local, /*shares_history=*/true).any());
  local = {{}, false, "the database is corrupt"};
  CHECK(!CompareWith({}, 0, local, /*shares_history=*/true).any());
  CHECK(CompareWith({}, 0, local).any());
}

}  // namespace
}  // namespace rescue::rejoin
