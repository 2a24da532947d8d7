// What a command sees of files that a running etcd goes on writing.
#include <catch2/catch_test_macros.hpp>

#include "rescue/live/local/directories.h"
#include "rescue/repair/datadir/pinned_data.h"
#include "rescue/repair/session/survivor_damage_testing.h"

namespace rescue::session {
namespace {

TEST_CASE("PinnedDataNeverMixesTwoCommits") {
  const testing::Unpacked member("3530-learner");
  const etcd::Findings before = etcd::Inspect(*member.Files()).value();
  datadir::Target target = live::OpenDirectory(member.data(), "").value();
  REQUIRE(datadir::PinData(target));
  testing::damage::Set("cluster", "clusterVersion", "3.6.0")(*member.Files());
  // The middle of a record, whose start the reader has missed.
  const raftlog::LogEnd& end = before.log->end;
  REQUIRE(member.Files()->WriteAt(end.path, end.offset + 64, AsBytes("later")));

  const etcd::Findings pinned = etcd::Inspect(*target.data).value();
  CHECK(pinned.backend->meta == before.backend->meta);
  CHECK(pinned.log->end.kind == raftlog::LogEndKind::kClean);
  CHECK(pinned.LastIndex() == before.LastIndex());
}

}  // namespace
}  // namespace rescue::session
