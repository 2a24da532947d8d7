// What a command sees of files that a running etcd goes on writing.
#include <catch2/catch_test_macros.hpp>

#include "rescue/live/local/directories.h"
#include "rescue/live/local/this_node.h"
#include "rescue/repair/datadir/pinned_data.h"
#include "rescue/repair/session/run.h"
#include "rescue/repair/session/survivor_damage_testing.h"

namespace rescue::session {
namespace {

TEST_CASE("PinnedDataEndsBeforeALaterRaftSnapshot") {
  const testing::Unpacked member("3423-leader-snap");
  const std::uint64_t snapshot = etcd::Inspect(*member.Files())->log->newest_mark()->index;
  const ub64 applied(snapshot - 1);
  testing::damage::Set("meta", "consistent_index",
                       std::string(AsText(BytesOf(applied))))(*member.Files());
  datadir::Target target = live::OpenDirectory(member.data(), "").value();
  REQUIRE(datadir::PinData(target));
  const etcd::Findings pinned =
      etcd::Inspect(*target.data, {.check_backend = false, .progress = {}}).value();
  CHECK(pinned.log->newest_mark()->index < snapshot);
  CHECK((pinned.snaps.empty() || pinned.snaps.front().metadata.index < snapshot));
}

TEST_CASE("APageThatIsOverwrittenDuringThePromptIsNoticed") {
  const testing::Unpacked member("3516-leader");
  Request request;
  request.command = Command::kApply;
  request.live = live::ThisNode();
  request.data_directory = member.data();
  request.confirm = [&] {
    testing::damage::BreakLeaf("key")(*member.Files());
    return Status();
  };
  Observer observer;
  Outcome outcome;
  const bool is_applied = Run(request, observer, outcome).has_value();
  CHECK(is_applied == etcd::Verify(etcd::Inspect(*member.Files()).value()).has_value());
}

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
