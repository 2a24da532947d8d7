#include "rescue/repair/datadir/rescue_records.h"

#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>

#include "rescue/etcd/compare/compare_members.h"
#include "rescue/live/local/directories.h"
#include "rescue/live/local/this_node.h"
#include "rescue/repair/session/run.h"
#include "tests/support/fixtures.h"

namespace rescue::datadir {
namespace {

etcd::Copy DescribeDirectory(const std::string& directory, bool with_records) {
  const Target target = live::OpenDirectory(directory, {}).value();
  return etcd::DescribeCopy(*target.data, etcd::Inspect(*target.data).value(), directory,
                            with_records ? ReadRescueRecords(target) : RescueRecords());
}

TEST_CASE("ARescueAddsNoWriteWhateverItsBumpAndShowsWhereItForked") {
  const std::optional<std::uint64_t> bump =
      GENERATE(std::optional<std::uint64_t>(), std::optional<std::uint64_t>(5000));
  const rescue::testing::Unpacked survivor;
  const etcd::Copy before = DescribeDirectory(survivor.data(), false);
  CHECK(!CanUndoRescue(live::OpenDirectory(survivor.data(), {}).value()));

  session::Request request;
  request.live = live::ThisNode();
  request.command = session::Command::kApply;
  request.data_directory = survivor.data();
  request.change.options.bump_revision = bump;
  request.change.options.accepted = {"members-answer"};
  session::Observer silent;
  session::Outcome outcome;
  REQUIRE(session::Run(request, silent, outcome));

  const Target target = live::OpenDirectory(survivor.data(), {}).value();
  const std::vector<etcd::RevisionBump> bumps = {
      {before.revision, outcome.plan->database.revision_after}};
  CHECK(CanUndoRescue(target));
  CHECK(ReadRescueRecords(target).bumps == bumps);
  CHECK(ReadRescueRecords(target).removed.size() == outcome.plan->cluster.removed.size());
  for (const bool with_records : {true, false}) {
    const etcd::Copy after = DescribeDirectory(survivor.data(), with_records);
    CHECK(after.bumps == bumps);
    const etcd::Comparison pair = etcd::Compare({before, after});
    CHECK((pair.Lost(0, 1).is_contained() && pair.Lost(1, 0).is_contained()));
    CHECK(pair.standings[0].writes == pair.standings[1].writes);
    CHECK(pair.standings[0].history != pair.standings[1].history);
  }
}

}  // namespace
}  // namespace rescue::datadir
