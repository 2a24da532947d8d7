// Lets an exhaustive unit test run only a sample of its cases in the quick run.
//
// That happens if the TEST_CASE has the tag [exhaustive] and ETCD_RESCUE_SAMPLE is set. CI then runs
// the same test again in full. A sample is drawn with the run's seed, and is always a part of what
// the full test does.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string_view>
#include <vector>

namespace rescue::testing {

// Is called before each test case. The seed and the test's name determine its samples.
void BeginTestCase(std::string_view name, bool is_exhaustive, std::uint32_t seed);

// What a test expects of all its cases together, such as a count, need not hold for a sample.
bool IsSampling();

// Every n-th of a sequence of cases, beginning with one of the first n. It has all cases unless the
// test is sampling.
class Sample {
 public:
  explicit Sample(std::uint64_t one_in);

  // Moves on to the next case, and returns whether that is left out.
  bool SkipsNext() { return position_++ % spacing_ != first_; }

 private:
  std::uint64_t spacing_;
  std::uint64_t first_;
  std::uint64_t position_ = 0;
};

// Returns all values, or one of them if the test is sampling.
template <typename T>
std::vector<T> OneOrAll(std::initializer_list<T> values) {
  Sample sample(values.size());
  std::vector<T> taken;
  for (const T& value : values) {
    if (!sample.SkipsNext()) taken.push_back(value);
  }
  return taken;
}

}  // namespace rescue::testing

// GENERATE_SAMPLE(VALUE...): the same as Catch2's GENERATE, with OneOrAll of the values.
#define GENERATE_SAMPLE(...) GENERATE(from_range(::rescue::testing::OneOrAll({__VA_ARGS__})))
