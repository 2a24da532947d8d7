#include "rescue/live/rejoin/member_files.h"

#include <catch2/catch_test_macros.hpp>

#include "tests/support/fixtures.h"
#include "tests/support/forwarding_file_system.h"

namespace rescue::rejoin {
namespace {

class FailingStat final : public rescue::testing::ForwardingFileSystem {
 public:
  FailingStat(rescue::testing::MemoryFileSystem& files, const std::string& failing)
      : ForwardingFileSystem(files), failing_(failing) {}

  Result<FileStatus> Stat(std::string_view path) const override {
    if (path == failing_) return FailErrno("stat", path, EIO);
    return ForwardingFileSystem::Stat(path);
  }

 private:
  const std::string& failing_;
};

TEST_CASE("AFailedStatStopsTheMoveAndARepeatedRunFinishesIt") {
  const rescue::testing::TemporaryDirectory directory;
  const auto root = RealFileSystem::OpenRoot(directory.path()).value();
  const auto stop = [](const datadir::Target&, const std::string&) { return Status(); };
  for (std::string failing : {"member/snap", "member/wal", "before-rejoin-1/member/snap"}) {
    INFO(failing);
    rescue::testing::MemoryFileSystem files;
    files.AddFile("member/snap/db", AsBytes("database"));
    files.AddFile("member/wal/old.wal", AsBytes("entries"));
    datadir::Target target;
    target.name = directory.path();
    target.places.directory = root.get();
    target.data = std::make_unique<FailingStat>(files, failing);
    MemberFiles member(target,
                       {"before-rejoin-1", datadir::RealPathOf(target) + "/before-rejoin-1"});
    REQUIRE(member.Begin({}));

    const auto move = [&] {
      return compat::AndThen(member.PlaceGuard(stop), [&] { return member.MoveAside(stop); });
    };
    const Status moved = move();
    REQUIRE_FALSE(moved);
    CHECK(IsReadError(moved.error()));
    CHECK(files.Stat("member/snap/db"));

    failing = "nothing";
    REQUIRE(move());
    CHECK(files.Stat("before-rejoin-1/member/snap/db"));
    CHECK(files.Stat("before-rejoin-1/member/wal/old.wal"));
  }
}

}  // namespace
}  // namespace rescue::rejoin
