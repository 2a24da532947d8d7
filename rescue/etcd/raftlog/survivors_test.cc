// The WALs in tests/fixtures/survivors, written by etcd 3.4 to 3.7 and stopped by SIGKILL.
#include <catch2/catch_test_macros.hpp>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>

#include "rescue/common/base/real_file_system.h"
#include "rescue/etcd/raftlog/log.h"
#include "rescue/etcd/raftlog/snap.h"
#include "tests/support/fixtures.h"

namespace rescue::raftlog {
namespace {
namespace fs = std::filesystem;
using nlohmann::json;

json ReadJson(const fs::path& path) {
  std::ifstream file(path);
  return json::parse(file);
}

std::uint64_t Id(const json& hex) { return std::stoull(hex.get<std::string>(), nullptr, 16); }

struct Survivor {
  std::unique_ptr<RealFileSystem> member;  // the folder with wal and snap
  Log log;
};

Survivor Open(const fs::path& unpacked) {
  for (const auto& top : fs::directory_iterator(unpacked)) {
    auto member = RealFileSystem::OpenRoot((top.path() / "member").string());
    REQUIRE(member);
    auto log = ReadLog(**member, "wal");
    REQUIRE(log);
    return {*std::move(member), *std::move(log)};
  }
  FAIL("nothing was unpacked");
  return {};
}

void CheckSound(const Survivor& survivor) {
  const Log& log = survivor.log;
  CHECK(log.end.kind == LogEndKind::kClean);
  CHECK(log.end.cut_bytes() == 0);
  REQUIRE(log.hard_state);
  CHECK(log.hard_state->commit <= log.last_index());
  CHECK(log.CanReplayAfter(log.newest_mark()->index));
}

// Every .snap file that is there; returns how many.
std::size_t CheckSnaps(const Survivor& survivor) {
  const auto listing = ListSnaps(*survivor.member, "snap");
  REQUIRE(listing);
  for (const SnapName& name : listing->snaps) {
    const auto snap = ReadSnap(*survivor.member, JoinPath("snap", FormatSnapName(name)));
    REQUIRE(snap);
    CHECK(snap->metadata.index == name.index);
    CHECK(snap->metadata.term == name.term);
    CHECK(snap->store.notes.empty());
    std::set<std::uint64_t> found;
    for (const auto& [id, member] : snap->store.members) found.insert(id);
    CHECK(found.size() >= 3);
    CHECK(found.contains(survivor.log.metadata.node_id));
    const ConfState& state = snap->metadata.conf_state;
    std::set<std::uint64_t> voting(state.voters.begin(), state.voters.end());
    voting.insert(state.learners.begin(), state.learners.end());
    CHECK(voting == found);
  }
  return listing->snaps.size();
}

TEST_CASE("AgreesWithAnIndependentReaderOnSurvivors") {
  const json survivors = ReadJson(rescue::testing::FixturePath("survivors/wal.json"));
  CHECK(survivors.size() >= 9);
  for (const auto& [name, observed] : survivors.items()) {
    INFO(name);
    const rescue::testing::UnpackedFixture directory("survivors/" + name + ".tar.xz");
    const Survivor survivor = Open(directory.path());
    const Log& log = survivor.log;
    CheckSound(survivor);
    CHECK(log.metadata == Metadata{Id(observed["member_id"]), Id(observed["cluster_id"])});
    CHECK(log.segments.size() == observed["segments"]);
    CHECK(log.entries.front().index == observed["first_index"]);
    CHECK(log.last_index() == observed["last_index"]);
    const json& state = observed["hard_state"];
    CHECK(log.hard_state == HardState{state["term"], Id(state["vote"]), state["commit"]});
    CHECK(log.end.offset == observed["used_bytes"]);
    CHECK(std::ranges::count(log.entries, EntryType::kConfChange, &EntryRef::type) ==
          observed["conf_changes"]);
    json marks = json::array();
    for (const SnapshotMark& mark : log.marks) marks.push_back(mark.index);
    CHECK(marks == observed["snapshot_records"]);
    CHECK(CheckSnaps(survivor) == observed["snap_files"]);
  }
}

}  // namespace
}  // namespace rescue::raftlog
