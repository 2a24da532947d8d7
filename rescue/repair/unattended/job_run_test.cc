#include "rescue/repair/unattended/job_run.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/etcd/plan/plan_testing.h"
#include "rescue/repair/report/outcome_testing.h"
#include "rescue/repair/report/report.h"
#include "tests/support/fixtures.h"

namespace rescue::unattended {
namespace {

using enum Command;

// A job's hooks whose pipeline only writes down what it was asked for.
struct Fake {
  std::vector<Request> asked;
  Status answer;

  JobHooks Hooks() {
    JobHooks hooks;
    hooks.run = [this](const Request& request, Observer&, Outcome& outcome) {
      asked.push_back(request);
      outcome.plan.emplace(etcd::LosslessPlan());
      return answer;
    };
    hooks.seal = [](const SealJob&, const auto&) -> Result<JobHooks::Sealed> {
      return JobHooks::Sealed{"sealed", {"a blob"}};
    };
    return hooks;
  }
};

Job Read(std::string_view text) {
  auto job = ParseJob(text);
  REQUIRE(job);
  return *job;
}

constexpr std::string_view kJob = R"({"version":1,"consent":{"uuid":"abc"},"strategy":"restore",
  "disk":{"label":"State"},"wal-dir":"/log","report":{"volume":false}})";

TEST_CASE("AJobAsksThePipelineForWhatItSays") {
  Fake fake;
  Observer silent;
  const JobEnd end = RunJob(Read(kJob), fake.Hooks(), silent);
  CHECK(end.status);
  CHECK(end.exit_code() == 0);
  REQUIRE(fake.asked.size() == 1);
  const Request& request = fake.asked[0];
  CHECK(request.command == kApply);
  CHECK(request.disk->name == "LABEL=State");
  CHECK(request.disk->consent_uuid == "abc");
  CHECK(request.log_directory == "/log");
  CHECK(request.change.options.strategy == etcd::Strategy::kRestore);
  CHECK_FALSE(request.change.keep_report);
  CHECK_FALSE(request.disk->use_token);
  CHECK(request.disk->compares_attached == true);
}

TEST_CASE("AJobWarnsAboutABackupWhoseMembersAreStrangers") {
  JobHooks hooks;
  hooks.run = [](const Request&, Observer&, Outcome& outcome) -> Status {
    outcome.plan.emplace(etcd::LosslessPlan());
    outcome.node.emplace().layout.etcd.emplace().name = "prod-0";
    outcome.restored.emplace().backend.emplace().members.emplace_back().name = "staging-0";
    return {};
  };
  Observer silent;
  const JobEnd end = RunJob(Read(kJob), hooks, silent);
  REQUIRE(end.warnings.size() == 1);
  CHECK(end.text.ends_with("this node knows none of its members (staging-0)"));
}

TEST_CASE("AFailedJobNeverSaysThatTheDiskIsSafeToBoot") {
  for (const bool writes : {false, true}) {
    JobHooks hooks;
    hooks.run = [&](const Request& request, Observer&, Outcome& outcome) -> Status {
      outcome.disk.emplace().boot.answer = report::BootSafety::Answer::kYes;
      if (writes) outcome.plan.emplace(etcd::LosslessPlan());
      if (writes) CHECK(request.begin_writing());
      return Fail(ErrorKind::kOther, "io", "it failed");
    };
    Observer silent;
    const std::string text = report::Joined(ReportLines(RunJob(Read(kJob), hooks, silent)));
    INFO(text);
    CHECK_FALSE(text.contains("safe to boot"));
    CHECK(text.contains("Not rescued; the disk is unchanged") == !writes);
  }
}

TEST_CASE("AJobThatUndoesFirstKeepsItsKeysMeanwhile") {
  Fake fake;
  Observer silent;
  (void)RunJob(Read(R"({"version":1,"consent":{"uuid":"abc"},"undo-unfinished":true})"),
               fake.Hooks(), silent);
  (void)RunJob(Read(kJob), fake.Hooks(), silent);
  CHECK(fake.asked.at(0).disk->unlocked != nullptr);
  CHECK(fake.asked.at(1).disk->unlocked == nullptr);
}

TEST_CASE("AFailedJobEndsWithItsErrorAndExitCode") {
  Fake fake;
  fake.answer = Fail(ErrorKind::kCannotUnlock, "wrong-key", "it does not open");
  Observer silent;
  const JobEnd end = RunJob(Read(kJob), fake.Hooks(), silent);
  CHECK(end.exit_code() == 4);
  CHECK(end.text == "it does not open");
}

TEST_CASE("AJobSaysWhenEtcdWillRefuseWrites") {
  Outcome prepared;
  prepared.plan.emplace(etcd::LosslessPlan());
  report::testing::EditFindings(prepared).backend.emplace();
  std::string reason;
  SECTION("not without a reason") {}
  SECTION("NOSPACE") {
    prepared.plan->database.refuses_writes = true;
    reason = R"("compact": true)";
  }
  SECTION("NOSPACE in the second etcd of a disk") {
    prepared.others.push_back(Outcome(prepared));
    prepared.others.back().plan->database.refuses_writes = true;
    reason = "NOSPACE";
  }
  SECTION("CORRUPT") {
    report::testing::EditFindings(prepared).backend->alarms.emplace_back().type =
        etcd::AlarmType::kCorrupt;
    SECTION("stays") { reason = R"("clear-alarms": true)"; }
    SECTION("is cleared") { prepared.options.clear_alarms = true; }
  }
  SECTION("a compaction") {
    prepared.plan->database.compaction.emplace().quota = kMiB;
    SECTION("is enough") { prepared.plan->database.compaction->size_after = kKiB; }
    SECTION("is not enough") {
      prepared.plan->database.compaction->size_after = kMiB;
      reason = "--quota-backend-bytes";
    }
  }
  JobHooks hooks;
  hooks.run = [&](const Request&, Observer&, Outcome& outcome) -> Status {
    outcome = prepared;
    return {};
  };
  Observer silent;
  const JobEnd end = RunJob(Read(kJob), hooks, silent);
  CHECK(end.exit_code() == 0);
  CHECK(end.text.starts_with("nothing to do"));
  CHECK(end.refuses_writes == !reason.empty());
  CHECK(end.text.contains("will start but refuse writes") == !reason.empty());
  CHECK(end.text.contains(reason));
}

TEST_CASE("AHintFitsAJob") {
  CHECK(ForJob(Offer("[add <--accept-loss>, or <--peer-url> URL, or <--pin>]")) ==
        "add the job's accept-loss, or the job's peer-urls URL, or --pin");
  CHECK(ForJob(Offer("with <--from>, or <--disk>")) ==
        "with the job's backup.from, or the job's disk");
  CHECK(ForJob("remove etcd's --wal-dir") == "remove etcd's --wal-dir");
}

TEST_CASE("AJobMayTakeBackAnInterruptedRescue") {
  for (const bool allowed : {false, true}) {
    Fake fake;
    JobHooks hooks = fake.Hooks();
    hooks.run = [&](const Request& request, Observer&, Outcome& outcome) -> Status {
      fake.asked.push_back(request);
      outcome.plan.emplace(etcd::LosslessPlan());
      if (fake.asked.size() > 1) return {};
      return Fail(ErrorKind::kUnfinishedJournal, "unfinished-journal", "it was interrupted");
    };
    Job job = Read(kJob);
    job.undo_unfinished = allowed;
    Observer silent;
    const JobEnd end = RunJob(job, hooks, silent);
    CHECK(end.exit_code() == (allowed ? 0 : 9));
    REQUIRE(fake.asked.size() == (allowed ? 3 : 1));
    if (allowed) CHECK(fake.asked[1].command == kUndo);
    if (!allowed) CHECK(end.status.error().hint.text().contains("undo-unfinished"));
  }
}

TEST_CASE("AReportDiskThatIsNotThereIsToldBeforeAnythingIsDone") {
  Fake fake;
  Observer silent;
  Job job = Read(kJob);
  job.report.disk = "LABEL=no-such-label-anywhere";
  const JobEnd end = RunJob(job, fake.Hooks(), silent);
  REQUIRE_FALSE(end.status);
  CHECK(end.status.error().code == "bad-report-disk");
  CHECK(fake.asked.empty());
}

TEST_CASE("AJobThatSealsTouchesNoDisk") {
  Fake fake;
  Observer silent;
  const JobEnd end = RunJob(Read(R"({"version":1,"seal":{"to":"console"}})"), fake.Hooks(), silent);
  CHECK(end.text == "sealed");
  CHECK(end.blob_lines == std::vector<std::string>{"a blob"});
  CHECK(fake.asked.empty());
}

TEST_CASE("TheNewestReportHasTheNameThatWasAskedFor") {
  const rescue::testing::TemporaryDirectory directory;
  const std::string path = (directory.path() / "report").string();
  for (const char* text : {"first", "second", "third"})
    REQUIRE(report::SaveReport(path, text, "{}"));
  const auto content = [&](std::string_view name) {
    return std::string(AsText(rescue::testing::ReadFileBytes(directory.path() / name)));
  };
  CHECK(content("report.txt") == "third");
  CHECK(content("report-2.txt") == "first");
  CHECK(content("report-3.txt") == "second");
  CHECK(content("report-3.json") == "{}");
}

TEST_CASE("WhatAFormerJobSaysInVainIsAWarning") {
  Fake fake;
  Observer silent;
  const JobEnd end =
      RunJob(Read(R"({"version":1,"seal":{"to":"console","pcr7":true}})"), fake.Hooks(), silent);
  REQUIRE(end.status);
  REQUIRE(end.warnings.size() == 1);
  CHECK(end.warnings[0].starts_with("seal.pcr7 no longer has any effect"));
}

TEST_CASE("WhatHappensAtTheEndIsTheJobsOrTheFaces") {
  Job job;
  CHECK(ActionAfter(job, true, AtEnd::kPowerOff) == AtEnd::kPowerOff);
  CHECK(ActionAfter(job, true, AtEnd::kWait) == AtEnd::kWait);
  // Whoever did not ask for it finds the reason on the screen.
  CHECK(ActionAfter(job, false, AtEnd::kPowerOff) == AtEnd::kWait);
  job.at_end = AtEnd::kReboot;
  job.at_failure = AtEnd::kPowerOff;
  CHECK(ActionAfter(job, true, AtEnd::kWait) == AtEnd::kReboot);
  CHECK(ActionAfter(job, false, AtEnd::kWait) == AtEnd::kPowerOff);
}

}  // namespace
}  // namespace rescue::unattended
