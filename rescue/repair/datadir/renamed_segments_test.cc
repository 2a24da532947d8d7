#include "rescue/repair/datadir/renamed_segments.h"

#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>

#include "rescue/live/local/this_node.h"
#include "rescue/repair/session/run.h"
#include "tests/support/fixtures.h"

namespace rescue::datadir {
namespace {

namespace fs = std::filesystem;

struct MemberWithOneSegment : rescue::testing::Unpacked {
  fs::path wal = data() + "/member/wal";
  fs::path segment = wal / "0000000000000000-0000000000000000.wal";

  Status Plan() const {
    session::Request request;
    request.live = live::ThisNode();
    request.command = report::Command::kPlan;
    request.data_directory = data();
    session::Observer silent;
    report::Outcome outcome;
    return session::Run(request, silent, outcome);
  }
};

TEST_CASE("ARenamedSegmentIsNamedWithACommandThatRestoresIt") {
  const std::string name =
      GENERATE("0000000000000000-0000000000000000 (1).wal", "0000000000000000_0000000000000000.WAL",
               "0000000000000000-0000000000000000.wal.gz", "it's a download");
  const MemberWithOneSegment member;
  if (name.ends_with(".gz")) {
    REQUIRE(std::system(("gzip " + ShellWord(member.segment.string())).c_str()) == 0);  // NOLINT
  } else {
    fs::rename(member.segment, member.wal / name);
  }
  const Status refused = member.Plan();
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == "log-renamed");
  CHECK(refused.error().message.contains(name));
  const std::string& hint = refused.error().hint;
  REQUIRE(std::system(hint.substr(hint.rfind(": ") + 2).c_str()) == 0);  // NOLINT
  CHECK(member.Plan());
}

TEST_CASE("ARenamedLastSegmentIsNoticedAndACopyIsIgnored") {
  const MemberWithOneSegment member;
  fs::copy(member.segment, member.segment.string() + ".bak");
  fs::copy(member.segment, member.wal / "1.tmp");
  CHECK(member.Plan());
  fs::copy(member.segment, member.wal / "0000000000000001-0000000000000400 (1).wal");
  const Status refused = member.Plan();
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == "log-renamed");
}

}  // namespace
}  // namespace rescue::datadir
