#include "rescue/live/cluster/divergence.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue::live {
namespace {

// A member that is at the revision `before` until it has confirmed a read, and then at `after`.
ServingMember CatchingUp(std::uint64_t before, std::optional<std::uint64_t> after,
                         bool reads = true) {
  const auto revision = std::make_shared<std::optional<std::uint64_t>>(before);
  return {.ask_revision = [=] { return *revision; },
          .confirm_read =
              [=] {
                if (reads) *revision = after;
                return reads;
              }};
}

TEST_CASE("AMemberThatStillLacksARevisionAfterAReadHasDiverged") {
  std::array members = {CatchingUp(20, 20), CatchingUp(17, 20), CatchingUp(18, 19)};
  CHECK(FindLackedRevisions(members));
  CHECK((!members[0].lacked_revision && !members[1].lacked_revision));
  CHECK(members[2].lacked_revision == 20U);
}

TEST_CASE("WritesDuringTheCheckAreNoDivergence") {
  std::array members = {CatchingUp(20, 900), CatchingUp(3, 500), CatchingUp(18, 20)};
  CHECK(!FindLackedRevisions(members));
}

TEST_CASE("AMemberThatDoesNotAnswerIsNotSaidToHaveDiverged") {
  std::array members = {CatchingUp(20, 20), CatchingUp(18, 18, /*reads=*/false),
                        CatchingUp(18, std::nullopt)};
  CHECK(!FindLackedRevisions(members));
}

}  // namespace
}  // namespace rescue::live
