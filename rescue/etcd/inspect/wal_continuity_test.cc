// Logs and backends of real etcds, and histories made by hand.
#include "rescue/etcd/inspect/wal_continuity.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/etcd/inspect/findings.h"
#include "tests/support/fixtures.h"

namespace rescue::etcd {
namespace {

using rescue::testing::Unpacked;

HistoryVerdict CompareOf(const Unpacked& log_of, const Unpacked& backend_of) {
  const auto files = log_of.Files();
  const auto log = raftlog::ReadLog(*files, kLogDirectory);
  const auto backend = backend_of.Files()->Open(kBackendPath);
  const auto database = bolt::Database::Open(**backend);
  const std::uint64_t applied = ReadSmallBuckets(*database).consistent_index;
  const Alignment alignment = Align(*files, *log, *database, applied, {2000, kMiB}).value();
  return CompareHistory(*files, *log, *database, alignment).value();
}

constexpr const char* kSurvivorNames[] = {"3423-leader-snap", "3423-learner",    "3516-leader",
                                          "3530-learner",     "3614-leader",     "3614-snap",
                                          "3614-learner",     "371-leader-snap", "371-learner"};

TEST_CASE("ALogContinuesTheBackendThatWasMadeFromIt") {
  for (const char* name : kSurvivorNames) {
    const Unpacked survivor(name);
    const HistoryVerdict history = CompareOf(survivor, survivor);
    INFO(name << ": " << history.reason);
    CHECK(history.answer == Continuity::kContinues);
    CHECK(history.missing == 0);
  }
}

TEST_CASE("ABackendOfAnotherClusterIsOfAnotherPast") {
  for (std::size_t i = 0; i + 1 < std::size(kSurvivorNames); ++i) {
    const HistoryVerdict history =
        CompareOf(Unpacked(kSurvivorNames[i]), Unpacked(kSurvivorNames[i + 1]));
    INFO(kSurvivorNames[i] << ": " << history.reason);
    CHECK(history.answer == Continuity::kDiffers);
  }
}

}  // namespace
}  // namespace rescue::etcd
