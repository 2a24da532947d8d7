// The pipeline on real survivors in a folder: what is written, and that undo gives back every byte.
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators_range.hpp>

#include "rescue/common/base/real_file_system.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/live/local/directories.h"
#include "rescue/live/local/observe_directory.h"
#include "rescue/live/local/this_node.h"
#include "rescue/repair/observe/observe.h"
#include "rescue/repair/report/answer.h"
#include "rescue/repair/report/report.h"
#include "rescue/repair/session/survivor_damage_testing.h"
#include "tests/support/fault_file_system.h"
#include "tests/support/fixtures.h"
#include "tests/support/sample.h"
#include "tests/support/skip.h"

namespace rescue::session {
namespace {

using enum Command;

namespace fs = std::filesystem;
using testing::Tree;
using testing::Unpacked;

Tree TreeOf(const Unpacked& unpacked) { return testing::TreeOf(*unpacked.Files()); }

Result<Outcome> RunOn(const Unpacked& unpacked, Command command, const std::string& journal = {}) {
  Request request;
  request.live = live::ThisNode();
  request.command = command;
  request.data_directory = unpacked.data();
  request.journal_directory = journal;
  Observer silent;
  Outcome outcome;
  RETURN_IF_ERROR(Run(request, silent, outcome));
  return outcome;
}

TEST_CASE("AnAddressThatTheMemberListHasForgottenIsReadFromTheLog") {
  const Unpacked unpacked("3614-leader");
  const auto files = unpacked.Files();
  testing::damage::CutLogBelowBackend(0)(*files);
  testing::damage::ChangeOwnUrl(*files);
  const ub64 applied(etcd::Inspect(*files)->LastIndex());
  const ByteView index = std::as_bytes(std::span(&applied, 1));
  testing::damage::Set("meta", "consistent_index", std::string(AsText(index)))(*files);
  Request request;
  request.live = live::ThisNode();
  request.command = kPlan;
  request.data_directory = unpacked.data();
  Observer silent;
  Outcome planned;
  REQUIRE(Run(request, silent, planned));
  CHECK(planned.plan->cluster.survivor.peer_urls ==
        std::vector<std::string>{"http://10.1.1.1:2380"});
  CHECK(fmt::format("{}", fmt::join(planned.plan->warnings, "\n"))
            .contains("as recorded in the WAL"));
}

TEST_CASE("AnAlarmThatOnlyTheLogHasIsLeftToDo") {
  const Unpacked unpacked("3614-leader");
  const datadir::Target target = live::OpenDirectory(unpacked.data(), "").value();
  CHECK_FALSE(live::Observe(target).observations.data.alarms.no_space);
  testing::damage::NoSpaceInLog(*unpacked.Files());
  CHECK(live::Observe(target).observations.data.alarms.no_space);
}

// Whoever joins later gets the same keys from the log, and needs no snapshot.
TEST_CASE("PutsThatEtcdRefusedDoNotMakeARescueLarger") {
  const Unpacked unpacked("3614-leader");
  testing::damage::CutLogBelowBackend(0)(*unpacked.Files());
  testing::damage::RefusedPuts(*unpacked.Files());
  etcd::PlanOptions options;
  options.bump_revision = 0;  // a raised one has to be in a snapshot
  const auto findings = etcd::Inspect(*unpacked.Files()).value();
  CHECK(etcd::MakePlan(*unpacked.Files(), findings, options).value().edits.size() == 1);
}

TEST_CASE("ApplyWritesLittleAndUndoGivesBackEveryByte", "[exhaustive]") {
  const std::string name =
      GENERATE_SAMPLE("3423-learner", "3516-leader", "3614-snap", "371-learner");
  INFO(name);
  const Unpacked unpacked(name);
  const Tree before = TreeOf(unpacked);
  const auto parent_modified = fs::last_write_time(unpacked.directory.path());
  REQUIRE(RunOn(unpacked, kInspect));
  REQUIRE(RunOn(unpacked, kPlan));
  CHECK(TreeOf(unpacked) == before);
  CHECK_FALSE(std::filesystem::exists(unpacked.data() + ".etcd-rescue"));

  const auto applied = RunOn(unpacked, kApply);
  REQUIRE(applied);
  REQUIRE(applied->applied);
  // What only the log has is written once more where it names revisions that were raised.
  CHECK(applied->applied->data_bytes + applied->applied->journal_bytes <
        (name == "3516-leader" ? 512 : 96) * kKiB);
  const Tree after = TreeOf(unpacked);
  for (const auto& [path, file] : before) {
    CHECK(after.at(path).status.attributes == file.status.attributes);
  }
  REQUIRE(RunOn(unpacked, kVerify));
  const auto again = RunOn(unpacked, kApply);
  REQUIRE(again);
  CHECK_FALSE(again->applied);
  CHECK(TreeOf(unpacked) == after);

  REQUIRE(RunOn(unpacked, kUndo));
  CHECK(TreeOf(unpacked) == before);
  CHECK_FALSE(std::filesystem::exists(unpacked.data() + ".etcd-rescue"));
  CHECK(fs::last_write_time(unpacked.directory.path()) == parent_modified);
  const auto nothing = RunOn(unpacked, kUndo);
  REQUIRE_FALSE(nothing);
  CHECK(nothing.error().code == "nothing-to-undo");
}

TEST_CASE("AFileFromTheYear2400TakesAnApplyAndItsUndo") {
  const Unpacked unpacked("3614-snap");
  const std::string log = unpacked.data() + "/member/wal/0000000000000000-0000000000000000.wal";
  const struct timespec times[2] = {{0, UTIME_OMIT}, {13'569'465'600, 0}};
  REQUIRE(::utimensat(AT_FDCWD, log.c_str(), times, 0) == 0);
  const Tree before = TreeOf(unpacked);
  REQUIRE(RunOn(unpacked, kApply));
  REQUIRE(RunOn(unpacked, kUndo));
  CHECK(TreeOf(unpacked) == before);
}

TEST_CASE("TheJournalCannotLieInWhatItsApplyReplaces") {
  const Unpacked unpacked("3530-learner");
  const Tree before = TreeOf(unpacked);
  const fs::path link = unpacked.directory.path() / "harmless";
  fs::create_directory_symlink(unpacked.data() + "/member/wal", link);
  for (const std::string& journal :
       {unpacked.data() + "/member", unpacked.data() + "/member/journal",
        unpacked.data() + "/member/snap/journal", (link / "journal").string()}) {
    CAPTURE(journal);
    const auto applied = RunOn(unpacked, kApply, journal);
    REQUIRE_FALSE(applied);
    CHECK(applied.error().code == "inside-member");
  }
  CHECK(TreeOf(unpacked) == before);
}

TEST_CASE("TheJournalCanLieElsewhere") {
  const Unpacked unpacked("3530-learner");
  const Tree before = TreeOf(unpacked);
  const std::string journal = (unpacked.directory.path() / "journal").string();
  REQUIRE(RunOn(unpacked, kApply, journal));
  CHECK(std::filesystem::exists(journal + "/0001.journal"));
  CHECK_FALSE(std::filesystem::exists(unpacked.data() + ".etcd-rescue"));
  REQUIRE(RunOn(unpacked, kUndo, journal));
  CHECK(TreeOf(unpacked) == before);
  CHECK_FALSE(fs::exists(journal));
}

TEST_CASE("UndoTakesAwayOnlyWhatApplyMade") {
  const Unpacked unpacked("3530-learner");
  const fs::path journal = unpacked.directory.path() / "my own folder";
  fs::create_directory(journal);
  REQUIRE(RunOn(unpacked, kApply, journal.string()));
  CHECK_FALSE(fs::is_empty(journal));
  REQUIRE(RunOn(unpacked, kUndo, journal.string()));
  REQUIRE(fs::exists(journal));
  CHECK(fs::is_empty(journal));
}

// So that etcd's own user can go on, with root's rescue, too.
TEST_CASE("WhatIsKeptBesideTheDataBelongsToWhoeverTheDataBelongsTo") {
  if (::geteuid() != 0) rescue::testing::SkipForLackOfPrivileges("only root can set owners");
  const Unpacked unpacked("3530-learner");
  REQUIRE(::chown(unpacked.data().c_str(), 1234, 1235) == 0);
  REQUIRE(RunOn(unpacked, kApply));
  const auto files = RealFileSystem::OpenRoot(unpacked.data() + ".etcd-rescue").value();
  for (const char* name : {"", "0001.journal", "0001.report.json", "0001.report.txt"}) {
    INFO(name);
    const Attributes attributes = files->Stat(name)->attributes;
    CHECK(attributes.uid == 1234);
    CHECK(attributes.gid == 1235);
    CHECK((attributes.mode & 077) == 0);
  }
}

TEST_CASE("ARunningEtcdIsNotDisturbed") {
  const Unpacked unpacked("371-learner");
  const Tree before = TreeOf(unpacked);
  const auto files = unpacked.Files();
  const auto command = GENERATE(kInspect, kPlan, kApply, kUndo);
  SECTION("that holds the backend") {
    const auto held = files->OpenDescriptor("member/snap/db", O_RDWR).value();
    REQUIRE(::flock(held.get(), LOCK_EX | LOCK_NB) == 0);
    const auto refused = RunOn(unpacked, command);
    REQUIRE_FALSE(refused);
    CHECK(refused.error().kind == ErrorKind::kRefused);
    CHECK(refused.error().code == "in-use");
  }
  SECTION("that holds the log") {
    const auto held =
        files->OpenDescriptor("member/wal/0000000000000000-0000000000000000.wal", O_RDWR).value();
    struct flock lock{};
    lock.l_type = F_WRLCK;
    REQUIRE(::fcntl(held.get(), F_OFD_SETLK, &lock) == 0);
    const auto refused = RunOn(unpacked, command);
    REQUIRE_FALSE(refused);
    CHECK(refused.error().code == "in-use");
  }
  CHECK(TreeOf(unpacked) == before);
}

// The process dies at any point of an apply: the next run names the unfinished journal, or there is
// none and nothing or everything was done; undo then gives back every byte.
TEST_CASE("DyingAnywhereInAnApplyCanBeUndone") {
  const Unpacked unpacked("371-learner");
  const Tree before = TreeOf(unpacked);
  const auto findings = etcd::Inspect(*unpacked.Files()).value();
  const auto plan = etcd::MakePlan(*unpacked.Files(), findings, etcd::PlanOptions{}).value();
  int crashes = 0;
  for (std::uint64_t point = 0;; ++point) {
    INFO("operation " << point);
    const datadir::Target target = live::OpenDirectory(unpacked.data(), "").value();
    rescue::testing::FaultScript script;
    script.fail_at = point;
    script.after = rescue::testing::FaultScript::After::kDead;
    script.tear = 3;
    rescue::testing::FaultFileSystem data(*target.data, script);
    rescue::testing::FaultFileSystem journals(*target.journal.files, script);
    const auto applied = edit::Apply(data, journals, target.journal.directory, plan.edits, "test");
    if (!script.fired) {
      CHECK(applied);
      break;
    }
    ++crashes;
    const auto list =
        edit::ListJournals(*target.data, *target.journal.files, target.journal.directory).value();
    const bool unfinished = !list.empty() && list.back().state == edit::JournalState::kUnfinished;
    const auto planned = RunOn(unpacked, kPlan);
    CHECK(planned.has_value() != unfinished);
    if (unfinished) CHECK(planned.error().kind == ErrorKind::kUnfinishedJournal);
    const auto undone = RunOn(unpacked, kUndo);
    if (!undone) CHECK(undone.error().code == "nothing-to-undo");
    CHECK(TreeOf(unpacked) == before);
  }
  CHECK(crashes >= 8);
}

TEST_CASE("AFileWithASecondNameIsNotWrittenTo") {
  const Unpacked unpacked("3516-leader");
  const Tree before = TreeOf(unpacked);
  const fs::path log =
      fs::path(unpacked.data()) / "member/wal/0000000000000000-0000000000000000.wal";
  const fs::path backup = unpacked.directory.path() / "backup.wal";
  fs::create_hard_link(log, backup);
  for (const Command command : {kPlan, kApply}) {
    const auto refused = RunOn(unpacked, command);
    REQUIRE_FALSE(refused);
    CHECK(refused.error().code == "linked");
    CHECK(refused.error().hint.text().find("cp -a " + log.string() + " ") != std::string::npos);
  }
  CHECK(TreeOf(unpacked) == before);
  fs::remove(backup);
  CHECK(RunOn(unpacked, kApply));
}

TEST_CASE("AFifoInThePlaceOfAFileHangsNobody") {
  const Unpacked unpacked("3530-learner");
  const std::string backend = unpacked.data() + "/member/snap/db";
  fs::remove(backend);
  REQUIRE(::mkfifo(backend.c_str(), 0600) == 0);
  for (const Command command : {kInspect, kApply, kUndo}) {
    CHECK_FALSE(
        compat::AndThen(RunOn(unpacked, command), [](const Outcome& outcome) -> Result<Outcome> {
          if (!outcome.findings || outcome.findings->backend) return outcome;
          return Fail(outcome.findings->backend_error.value());
        }));
  }
}

// "Rescued" is not all of the truth when every write will be refused.
TEST_CASE("AnAlarmForSpaceIsPartOfTheVerdictAndTheWayOutIsExact") {
  const Unpacked unpacked("371-leader-snap");
  testing::damage::SetAlarm(1, true)(*unpacked.Files());
  const auto applied = RunOn(unpacked, kApply);
  REQUIRE(applied);
  CHECK(applied->plan->database.refuses_writes);
  const std::string said =
      fmt::format("{}", fmt::join(ToText(report::Answer(kApply, *applied)), "\n"));
  CHECK(said.find("\nWARNING ") != std::string::npos);
  // etcd compacts what is older than the raised revision by itself.
  CHECK(said.find(" compact --physical ") == std::string::npos);
  CHECK(said.find(" defrag --command-timeout=10m\n") != std::string::npos);
}

TEST_CASE("ReportsAreKeptBesideTheJournal") {
  const Unpacked unpacked("3614-learner");
  REQUIRE(RunOn(unpacked, kApply));
  const auto text =
      rescue::testing::ReadFileBytes(unpacked.data() + ".etcd-rescue/0001.report.json");
  const auto report = nlohmann::json::parse(AsText(text));
  CHECK(report["exit"] == 0);
  CHECK(report["plan"]["removed_members"].size() == 3);
  CHECK(report["verdict"]["leads_alone"] == true);
}

TEST_CASE("AMissingDirectoryIsAUsageError") {
  Request request;
  request.live = live::ThisNode();
  request.data_directory = "does/not/exist";
  Observer silent;
  Outcome outcome;
  const auto status = Run(request, silent, outcome);
  REQUIRE_FALSE(status);
  CHECK(status.error().kind == ErrorKind::kUsage);
}

}  // namespace
}  // namespace rescue::session
