#include "rescue/common/base/file_holes.h"

#include <catch2/catch_test_macros.hpp>
#include <filesystem>
#include <fstream>

#include "rescue/common/base/real_file_system.h"
#include "tests/support/fixtures.h"

namespace rescue {
namespace {

TEST_CASE("DataAfterAHoleIsNotPartOfTheTrailingHole") {
  const rescue::testing::TemporaryDirectory directory;
  const auto path = directory.path() / "segment";
  std::ofstream(path).put('a').seekp(8 * kMiB).put('b');
  std::filesystem::resize_file(path, 32 * kMiB);
  const auto files = RealFileSystem::OpenRoot(directory.path().string()).value();
  const auto file = files->Open("segment").value();
  for (const std::uint64_t from : {0 * kMiB, 4 * kMiB, 8 * kMiB}) {
    CHECK(FindTrailingHole(*file, from) > 8 * kMiB);
    CHECK(FindTrailingHole(*file, from) <= file->size());
  }
}

}  // namespace
}  // namespace rescue
