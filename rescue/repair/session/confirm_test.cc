// A run that asks before it writes: what it holds meanwhile, and what it notices afterwards.
#include <catch2/catch_test_macros.hpp>

#include "rescue/etcd/mvcc/key_record.h"
#include "rescue/live/local/directories.h"
#include "rescue/live/local/this_node.h"
#include "rescue/repair/session/survivor_damage_testing.h"

namespace rescue::session {
namespace {

struct Asking {
  testing::Unpacked survivor{"3516-leader"};
  Request request;
  Outcome outcome;
  int questions = 0;

  Asking() { request.data_directory = survivor.data(); }
  testing::Tree Files() const { return testing::TreeOf(*survivor.Files()); }
  // `answer` is called at the question.
  Status Do(Command command, const std::function<Status()>& answer = [] { return Status(); }) {
    request.live = live::ThisNode();
    request.command = command;
    request.confirm = [&] {
      ++questions;
      return answer();
    };
    Observer silent;
    outcome = {};
    return Run(request, silent, outcome);
  }
};

TEST_CASE("WhoIsAskedIsAskedOnceAndKeepsNoEtcdWaiting") {
  Asking asking;
  const testing::Tree before = asking.Files();
  const auto as_etcd = [&]() -> Status {
    const datadir::Target target = live::OpenDirectory(asking.survivor.data(), "").value();
    RETURN_IF_ERROR(datadir::DataLock::Take(target.places, datadir::DataLock::Kind::kExclusive));
    return {};
  };
  REQUIRE(asking.Do(Command::kApply, as_etcd));
  CHECK(asking.outcome.applied);
  CHECK(std::ranges::count(asking.outcome.stages, Stage::kInspect, &StageTime::stage) == 1);
  REQUIRE(asking.Do(Command::kApply));  // nothing to do, and so nothing to ask
  REQUIRE(asking.Do(Command::kUndo, as_etcd));
  CHECK(asking.Do(Command::kUndo).error().code == "nothing-to-undo");
  CHECK(asking.questions == 2);
  CHECK(asking.Files() == before);
}

TEST_CASE("WhatChangedWhileSomebodyThoughtIsNotWrittenTo") {
  Asking asking;
  testing::Tree changed;
  const Status refused = asking.Do(Command::kApply, [&] {
    testing::damage::AddLearner(*asking.survivor.Files());
    changed = asking.Files();
    return Status();
  });
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == "plan-stale");
  CHECK(asking.Files() == changed);
}

TEST_CASE("ARestoreIsRefusedIfItsPlanChangesAtThePrompt") {
  Asking asking;
  const testing::Unpacked source("3516-leader");
  asking.request.change.source.SetName(source.backend());
  asking.request.change.options.strategy = etcd::Strategy::kRestore;
  std::function<void()> meanwhile;
  SECTION("the backup is replaced") {
    meanwhile = [&] {
      const testing::Unpacked other("3530-learner");
      std::filesystem::copy_file(other.backend(), source.backend(),
                                 std::filesystem::copy_options::overwrite_existing);
    };
  }
  SECTION("the WAL that would be replayed grows") {
    REQUIRE(asking.survivor.Files()->Remove(etcd::kBackendPath));
    meanwhile = [&] { testing::damage::AddLearner(*asking.survivor.Files()); };
  }
  testing::Tree changed;
  const Status refused = asking.Do(Command::kApply, [&] {
    meanwhile();
    changed = asking.Files();
    return Status();
  });
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == "plan-stale");
  CHECK(asking.Files() == changed);
}

TEST_CASE("ABackupIsProvenBeforeTheQuestionAndItsDirectoryMadeAfterIt") {
  Asking asking;
  const std::string directory = asking.request.data_directory += "-new";
  ChangeRequest& change = asking.request.change;
  change.source.SetName(asking.survivor.backend());
  change.options.strategy = etcd::Strategy::kRestore;
  change.options.name = "cp-9";
  change.options.peer_urls = {"http://10.0.0.9:2380"};
  REQUIRE(asking.Do(Command::kApply, [&] {
    CHECK(asking.outcome.stages.back().stage == Stage::kRehearse);
    CHECK_FALSE(std::filesystem::exists(directory));
    return Status();
  }));
  CHECK(std::filesystem::exists(directory + "/member/snap/db"));
}

// As on a disk, and under an etcd that is ended, the plan is made a second time.
TEST_CASE("ASectorLostInsideAValueIsAlsoMendedByThePlanThatIsMadeAgain") {
  Asking asking;
  const auto files = asking.survivor.Files();
  const auto long_record = [&] {
    std::string found;
    const auto file = files->Open(etcd::kBackendPath).value();
    REQUIRE(etcd::ForEachKeyRecord(bolt::Database::Open(*file).value(), [&](const auto& record) {
      if (record.value.size() > 2000 && record.revision.main < 2000) {
        found = fmt::format("{}{}", AsText(record.raw_key), AsText(record.raw_value));
      }
      return true;
    }));
    return found;
  };
  const std::string record = long_record();
  REQUIRE_FALSE(record.empty());
  const Bytes whole = rescue::testing::ReadFileBytes(asking.survivor.backend());
  // Free pages may have it, too.
  for (std::size_t at = 0; (at = AsText(whole).find(record, at + 1)) != std::string::npos;) {
    REQUIRE(files->WriteAt(etcd::kBackendPath, (at / 512 + 2) * 512, Bytes(512)));
  }
  REQUIRE(asking.Do(Command::kApply));
  CHECK(asking.outcome.findings->recovery.method == etcd::Recovery::Method::kPageScan);
  CHECK(long_record() == record);
}

}  // namespace
}  // namespace rescue::session
