#include "rescue/common/base/watched_view.h"

#include <catch2/catch_test_macros.hpp>

#include "tests/support/fixtures.h"

namespace rescue {
namespace {

// Has one file, "there"; its first `failures` opens fail.
class FailingView final : public FileView {
 public:
  explicit FailingView(int failures) : failures_(failures) {}
  Result<std::unique_ptr<ReadableFile>> Open(std::string_view path) const override {
    if (failures_-- > 0) return FailErrno("open", path, EIO);
    if (path != "there") return FailErrno("open", path, ENOENT);
    return testing::MemoryFile(ToBytes(AsBytes("content")));
  }
  Result<FileStatus> Stat(std::string_view /*path*/) const override { return FileStatus{}; }
  Result<std::vector<DirectoryEntry>> List(std::string_view /*path*/) const override {
    return std::vector<DirectoryEntry>();
  }

 private:
  mutable int failures_;
};

}  // namespace

TEST_CASE("What fails once is read again, and what stays unreadable is remembered") {
  const FailingView transient(1);
  const WatchedView calm(transient);
  CHECK(calm.Open("there"));
  CHECK(calm.WasRead());

  const FailingView lasting(3);
  const WatchedView watched(lasting);
  CHECK_FALSE(watched.Open("there"));
  CHECK(watched.Open("there"));  // it works again, but somebody may have gone on without it
  REQUIRE_FALSE(watched.WasRead());
  CHECK(IsReadError(watched.WasRead().error()));
}

TEST_CASE("A missing file is no read error") {
  const FailingView files(0);
  const WatchedView watched(files);
  CHECK_FALSE(watched.Open("missing"));
  CHECK(watched.WasRead());
}

}  // namespace rescue
