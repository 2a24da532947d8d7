#include "rescue/common/base/whole_file.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/common/base/real_file_system.h"
#include "tests/support/fixtures.h"
#include "tests/support/memory_file_system.h"

namespace rescue {
namespace {

using testing::MemoryFileSystem;

std::string TextOf(const FileView& files, std::string_view path) {
  return std::string(AsText(ReadWhole(files, path, kMiB).value()));
}

TEST_CASE("AFileThatCannotBeFinishedHasNoName") {
  MemoryFileSystem files;
  REQUIRE(WriteWhole(files, "report", OwnAttributes(0600), AsBytes("first")));
  // What a run left that was killed in the middle.
  REQUIRE(files.CreateFile("report.new", {}));
  const auto taken = WriteWhole(files, "report", OwnAttributes(0600), AsBytes("second"));
  REQUIRE_FALSE(taken);
  CHECK(taken.error().code == "exists");
  CHECK(TextOf(files, "report") == "first");
  CHECK(files.List("")->size() == 1);
}

TEST_CASE("AFileIsReplacedAsAWholeOrNotAtAll") {
  const testing::TemporaryDirectory directory;
  const std::string path = directory.path() / "blob";
  REQUIRE(WriteWhole(path, AsBytes("first"), /*replace=*/false));
  CHECK(WriteWhole(path, AsBytes("second"), /*replace=*/false).error().code == "exists");
  const auto files = RealFileSystem::OpenRoot(directory.path()).value();
  CHECK(TextOf(*files, "blob") == "first");
  REQUIRE(WriteWhole(path, AsBytes("second"), /*replace=*/true));
  CHECK(TextOf(*files, "blob") == "second");
  CHECK(files->List("")->size() == 1);
}

}  // namespace
}  // namespace rescue
