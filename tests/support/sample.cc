#include "tests/support/sample.h"

#include <cstdlib>
#include <optional>
#include <random>

namespace rescue::testing {
namespace {

// Is empty unless the current test is sampling.
std::optional<std::mt19937_64> sample_generator;

}  // namespace

void BeginTestCase(std::string_view name, bool is_exhaustive, std::uint32_t seed) {
  sample_generator.reset();
  const char* const wanted = std::getenv("ETCD_RESCUE_SAMPLE");
  if (!is_exhaustive || wanted == nullptr || *wanted == '\0') return;
  sample_generator.emplace(seed + std::hash<std::string_view>()(name));
}

bool IsSampling() { return sample_generator.has_value(); }

Sample::Sample(std::uint64_t one_in)
    : spacing_(sample_generator ? one_in : 1),
      first_(sample_generator ? (*sample_generator)() % one_in : 0) {}

}  // namespace rescue::testing
