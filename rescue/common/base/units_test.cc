
#include <catch2/catch_test_macros.hpp>

#include "rescue/common/base/base.h"

namespace rescue {

TEST_CASE("Only a count of one is singular") {
  CHECK(Plural(0, "# entry is", "# entries are") == "0 entries are");
  CHECK(Plural(1, "# entry is", "# entries are") == "1 entry is");
  CHECK(Plural(21U, "another", "the other #") == "the other 21");
}

TEST_CASE("Sizes are short and never show 1024 of a unit") {
  CHECK(FormatSize(0) == "0 B");
  CHECK(FormatSize(1023) == "1023 B");
  CHECK(FormatSize(1536) == "1.5 KiB");
  CHECK(FormatSize(64 * kMiB) == "64 MiB");
  CHECK(FormatSize(kMiB - 1) == "1 MiB");
  CHECK(FormatSize(kMiB - 60) == "1023.9 KiB");
  CHECK(FormatSize(30 * kGiB) == "30 GiB");
  CHECK(FormatSize(~std::uint64_t{0}) == "16384 PiB");
}

TEST_CASE("Durations and identifiers look as people know them") {
  using std::chrono::milliseconds;
  CHECK(FormatSeconds(milliseconds(20)) == "0.02 s");
  CHECK(FormatSeconds(milliseconds(3'800)) == "3.80 s");
  CHECK(FormatSeconds(milliseconds(125'000)) == "125 s");
  CHECK(Hex16(0x8e9e05c52164694d) == "8e9e05c52164694d");
  CHECK(Hex16(1) == "0000000000000001");
}

}  // namespace rescue
