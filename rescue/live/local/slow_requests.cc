#include "rescue/live/local/slow_requests.h"

namespace rescue::live {
namespace {

using std::chrono::milliseconds;

// One stall is logged by every request that waited for it. So each second of the log counts once,
// with its longest request and for at most a second.
constexpr std::chrono::seconds kLastingDelay{4};
constexpr std::size_t kLastingWarnings = 8;
constexpr double kLargeReadKeys = 500;  // the page size of Kubernetes' clients
constexpr double kLargeReadBytes = 1e6;

// Returns the text from the first digit after `mark`.
std::string NumberAfter(std::string_view line, std::string_view mark) {
  const std::size_t digit = line.find_first_of("0123456789", line.find(mark));
  return digit == std::string_view::npos ? "" : std::string(line.substr(digit, 32));
}

// Reads a duration of Go, such as "150.2ms" or "1m2.5s". Of the latter, only the minutes count.
milliseconds DurationAfter(std::string_view line, std::string_view mark) {
  const std::string text = NumberAfter(line, mark);
  char* end = nullptr;
  const double number = std::min(std::strtod(text.c_str(), &end), 1e6);
  const std::string_view unit(end);
  const double factor = unit.starts_with("ms")  ? 1
                        : unit.starts_with('s') ? 1000
                        : unit.starts_with('m') ? 60'000
                                                : 0;
  return milliseconds(static_cast<std::int64_t>(number * factor));
}

// The second form is that of etcd 3.4.
milliseconds SlowRequestIn(std::string_view line) {
  return DurationAfter(
      line, line.contains("apply request took too long") ? R"("took":)" : " took too long (");
}

bool IsLargeRead(std::string_view line) {
  const std::string_view response =
      line.substr(std::min(line.rfind("range_response_count:"), line.size()));
  return std::strtod(NumberAfter(response, "count:").c_str(), nullptr) >= kLargeReadKeys ||
         std::strtod(NumberAfter(response, "size:").c_str(), nullptr) >= kLargeReadBytes;
}

}  // namespace

milliseconds SlowSyncIn(std::string_view line) {
  return DurationAfter(line, line.contains("slow fdatasync") ? R"("took":)" : "sync duration of ");
}

void SlownessCounter::Take(std::int64_t time, std::string_view line) {
  milliseconds took = SlowSyncIn(line);
  if (took.count() > 0) {
    ++slowness_.warnings;
    ++slowness_.syncs;
  } else if (took = SlowRequestIn(line); took.count() > 0) {
    ++slowness_.warnings;
    if (!line.contains("read-only ")) ++slowness_.writes;
    if (IsLargeRead(line)) ++slowness_.large_reads;
  } else {
    // At the log level "debug", etcd reports every call.
    if (!line.contains("request stats") || !line.contains("warn")) return;
    took = DurationAfter(line, R"("time spent":)");
    ++slow_calls_;
  }
  slowness_.longest = std::max(slowness_.longest, took);
  longest_by_second_[time] = std::max(longest_by_second_[time], took);
}

causes::Slowness SlownessCounter::Sum() const {
  milliseconds delay{0};
  for (const auto& [second, longest] : longest_by_second_) {
    delay += std::min(longest, milliseconds(1000));
  }
  causes::Slowness sum = slowness_;
  if (sum.warnings < kLastingWarnings) sum.warnings = std::max(sum.warnings, slow_calls_);
  sum.is_lasting = sum.warnings >= kLastingWarnings && delay >= kLastingDelay;
  return sum;
}

}  // namespace rescue::live
