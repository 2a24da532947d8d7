// The lines are those of etcd 3.4.23 and 3.5.30 on a disk whose syncs take 0.7 s.
#include "rescue/live/local/slow_requests.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/live/local/log_lines.h"

namespace rescue::live::slow_requests_test {
namespace {

constexpr std::int64_t kNow = 1'800'000'000;

std::string SlowApply(std::string_view took, std::string_view prefix, std::string_view response) {
  return fmt::format(R"({{"level":"warn","msg":"apply request took too long","took":"{}",)"
                     R"("expected-duration":"100ms","prefix":"{}","response":"{}"}})",
                     took, prefix, response);
}
const std::string kSlowWrite = SlowApply("1.26s", "", "size:4");

// Logs the line `count` times, `interval` seconds apart, and the last time `age` seconds ago.
std::string Repeat(std::string_view line, int count, int interval = 1, int age = 0) {
  std::string text;
  for (int left = count - 1; left >= 0; --left) {
    text += fmt::format("{}.000 cp-0 etcd[8]: {}\n", kNow - age - (std::int64_t{left} * interval),
                        line);
  }
  return text;
}

causes::Slowness SlownessIn(const std::string& text) {
  return ParseEtcdLog({text}, {.is_running = true, .now = kNow}).log.slowness;
}

TEST_CASE("SlowRequestsAreCountedInEveryFormat") {
  for (const std::string& line :
       {kSlowWrite,
        std::string(R"(W | etcdserver: request "put" with result "size:4" took too long (1.26s))"),
        std::string("\twarn\tapply request took too long\t{\"took\": \"1.26s\"}"),
        std::string(R"({"level":"warn","msg":"request stats","time spent":"1.26s"})"),
        std::string(R"({"level":"warn","msg":"slow fdatasync","took":"1.26s"})"),
        std::string("W | wal: sync duration of 1.26s, expected less than 1s")}) {
    INFO(line);
    const causes::Slowness slow = SlownessIn(Repeat(line, 12, 2));
    CHECK((slow.is_lasting && slow.warnings == 12));
    CHECK(slow.longest == std::chrono::milliseconds(1260));
    CHECK(slow.syncs == (line.contains("sync") ? 12 : 0));
  }
}

TEST_CASE("AFewWarningsOrOneStallAreNoSlowness") {
  CHECK_FALSE(SlownessIn(Repeat(kSlowWrite, 5, 10)).is_lasting);
  CHECK_FALSE(SlownessIn(Repeat(SlowApply("9s", "", ""), 300, 0)).is_lasting);
  CHECK_FALSE(SlownessIn(Repeat(SlowApply("120ms", "", ""), 20, 3)).is_lasting);
  CHECK_FALSE(SlownessIn(Repeat(kSlowWrite, 50, 1, /*age=*/70)).is_lasting);
  const std::string debug = R"({"level":"debug","msg":"request stats","time spent":"1s"})";
  CHECK_FALSE(SlownessIn(Repeat(debug, 50)).is_lasting);
}

TEST_CASE("WarningsRightAfterAStartDoNotCount") {
  const std::string start = Repeat(R"({"level":"info","msg":"Running: "})", 1, 1, /*age=*/40);
  CHECK(SlownessIn(start + Repeat(kSlowWrite, 9, 1, /*age=*/31)).warnings == 0);
  CHECK(SlownessIn(start + Repeat(kSlowWrite, 9)).is_lasting);
}

TEST_CASE("LargeReadsAreToldFromSmallRequests") {
  const auto read = [](std::string_view response) {
    return SlownessIn(Repeat(SlowApply("800ms", "read-only range ", response), 10));
  };
  CHECK(read("range_response_count:60 size:60001377").large_reads == 10);
  CHECK(read("range_response_count:9000 size:5000").large_reads == 10);
  CHECK(read("range_response_count:1 size:23").large_reads == 0);
  CHECK(read("range_response_count:1 size:23").writes == 0);
  CHECK(SlownessIn(Repeat(kSlowWrite, 10)).writes == 10);
}

TEST_CASE("AMalformedDurationIsNone") {
  for (const char* const took : {"", "x", "12", "1e999h", "900µs"}) {
    CHECK(SlowSyncIn(fmt::format(R"(slow fdatasync "took":"{})", took)).count() == 0);
  }
  CHECK(SlowSyncIn(R"(slow fdatasync "took":"2m2.5s")") == std::chrono::minutes(2));
}

}  // namespace
}  // namespace rescue::live::slow_requests_test
