// A restore from a backup through the whole pipeline, in a folder.
#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <catch2/catch_test_macros.hpp>
#include <csignal>
#include <filesystem>

#include "rescue/common/base/activity.h"
#include "rescue/common/base/checksum.h"
#include "rescue/common/base/real_file_system.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/plan/plan_text.h"
#include "rescue/live/local/this_node.h"
#include "rescue/repair/backups/open_backups.h"
#include "rescue/repair/session/run.h"
#include "rescue/repair/session/survivor_damage_testing.h"
#include "tests/support/fixtures.h"

namespace rescue::session {
namespace {

using enum Command;

namespace fs = std::filesystem;
using testing::Tree;
using testing::Unpacked;

// Notes what was said about the work.
struct Watching final : Observer {
  void Working(Stage stage, std::string_view object, std::uint64_t done,
               std::uint64_t total) override {
    if (stage == Stage::kApply) objects.emplace(object);
    if (stage == Stage::kApply && at_first_write) std::exchange(at_first_write, {})();
    CHECK(done <= total);
  }
  std::set<std::string> objects;
  std::function<void()> at_first_write;
};

// What `etcdctl snapshot save` would write of a survivor's backend.
void SaveSnapshot(const Unpacked& survivor, const fs::path& path) {
  Bytes bytes = rescue::testing::ReadFileBytes(fs::path(survivor.data()) / "member/snap/db");
  const Sha256Digest digest = Sha256(bytes);
  Append(bytes, digest);
  rescue::testing::WriteFileBytes(path, bytes);
}

struct Scene {
  Unpacked source{"3516-leader"};
  rescue::testing::TemporaryDirectory folder;
  std::string snapshot = (folder.path() / "snapshot.db").string();
  Watching watching;
  Outcome outcome;
  Request request;

  Scene() {
    SaveSnapshot(source, snapshot);
    request.live = live::ThisNode();
    request.change.source.SetName(snapshot);
    request.change.options.strategy = etcd::Strategy::kRestore;
  }
  Status Do(Command command, const std::string& data) {
    request.command = command;
    request.data_directory = data;
    outcome = {};
    return Run(request, watching, outcome);
  }
  void NameMember() {
    request.change.options.name = "cp-9";
    request.change.options.peer_urls = {"http://10.0.0.9:2380"};
  }
};

TEST_CASE("AResultThatDiffersFromThePlanIsRolledBack") {
  Scene scene;
  const Unpacked member("3516-leader");
  const auto before = testing::TreeOf(*member.Files());
  scene.request.quick = GENERATE(false, true);
  // During the prompt, the backup is replaced by one that is valid too, but has another key.
  scene.request.confirm = [&] {
    const auto time = fs::last_write_time(scene.snapshot);
    Bytes database = rescue::testing::ReadFileBytes(scene.source.data() + "/member/snap/db");
    const std::string_view name = "obj-w1-0025";
    for (auto at = AsText(database).find(name); at != std::string_view::npos;
         at = AsText(database).find(name, at + 1))
      database[at] = std::byte{'?'};
    rescue::testing::WriteFileBytes(scene.source.data() + "/member/snap/db", database);
    SaveSnapshot(scene.source, scene.snapshot);
    fs::last_write_time(scene.snapshot, time);
    return Status();
  };
  const Status applied = scene.Do(kApply, member.data());
  REQUIRE(!applied);
  INFO(applied.error().message);
  CHECK(applied.error().kind == ErrorKind::kRolledBack);
  CHECK(applied.error().message.contains("the result differs from the plan"));
  CHECK(!scene.outcome.applied);
  CHECK(testing::TreeOf(*member.Files()) == before);
}

TEST_CASE("ACopyThatDiffersFromItsSnapshotIsRolledBack") {
  Scene scene;
  scene.NameMember();
  const std::string data = (scene.folder.path() / "new").string();
  scene.watching.at_first_write = [&] {
    REQUIRE(
        RealFileSystem::OpenRoot(data).value()->WriteAt("member.new/snap/db", 4000, AsBytes("x")));
  };
  const Status applied = scene.Do(kApply, data);
  REQUIRE(!applied);
  CHECK(applied.error().message.contains("the copy of the backup differs"));
  CHECK(!fs::exists(data + "/member"));
}

TEST_CASE("VerifyingBackupsIsAnActivityWithATotal") {
  const Scene scene;
  const fs::path store = scene.folder.path() / "store";
  fs::create_directories(store / "v2");
  for (const char* const name :
       {"Full-00000000-00000061-1700000000", "Full-00000000-00000061-1700000100"}) {
    fs::copy_file(scene.snapshot, store / "v2" / name);
  }
  BackupOptions options;
  options.from = store.string();
  std::set<std::uint64_t> totals;
  const auto note = [&](std::uint64_t done, std::uint64_t total) {
    if (done == total / 2) totals.insert(Activity::Current().value_or(ActivityState()).total);
  };
  REQUIRE(ListBackups(OpenBackups::Open(options, nullptr).value(), /*read=*/true, note));
  CHECK(totals == std::set<std::uint64_t>{2 * fs::file_size(scene.snapshot)});
  CHECK_FALSE(Activity::Current());
}

TEST_CASE("PlanRefusesABackupThatApplyWouldRefuse") {
  Scene scene;
  // etcd 3.1 and 3.3 leave versions that the simulator does not know.
  testing::damage::Set("cluster", "clusterVersion", "3.1.0")(*scene.source.Files());
  SaveSnapshot(scene.source, scene.snapshot);
  scene.NameMember();
  const std::string data = (scene.folder.path() / "new").string();
  const Status planned = scene.Do(kPlan, data);
  REQUIRE_FALSE(planned);
  CHECK(planned.error().code == "unknown-version");
  CHECK_FALSE(scene.Do(kApply, data));

  scene.request.change.options.accepted.insert("unknown-version");
  CHECK(scene.Do(kPlan, data));
  CHECK(scene.Do(kApply, data));
}

TEST_CASE("ABackupIsRestoredBesideTheOldMemberAndUndone") {
  Scene scene;
  const Unpacked old("3530-learner");
  const Tree before = testing::TreeOf(*old.Files());
  REQUIRE(scene.Do(kPlan, old.data()));
  CHECK(testing::TreeOf(*old.Files()) == before);
  REQUIRE(scene.outcome.plan);
  CHECK(scene.outcome.plan->edits.size() == 4);
  const std::uint64_t revision = scene.outcome.backup->revision;
  const std::uint64_t bump = scene.outcome.plan->database.revision_after - revision;
  CHECK(bump > 0);
  CHECK(bump % etcd::kRevisionUnit == 0);
  scene.request.change.options.bump_revision = 0;
  REQUIRE(scene.Do(kPlan, old.data()));
  CHECK(scene.outcome.plan->database.revision_after == revision);
  CHECK(std::ranges::any_of(scene.outcome.plan->warnings, [](const auto& warning) {
    return warning.text().contains("moves the revision backwards");
  }));
  const Status applied = scene.Do(kApply, old.data());
  INFO((applied ? std::string() : applied.error().message));
  REQUIRE(applied);
  REQUIRE(scene.outcome.built);
  CHECK(scene.outcome.built->digest_matches);
  CHECK(scene.watching.objects.contains("snapshot.db"));
  CHECK(fs::exists(old.data() + "/member.before-restore/snap/db"));
  REQUIRE(scene.Do(kVerify, old.data()));
  REQUIRE(scene.Do(kUndo, old.data()));
  CHECK(testing::TreeOf(*old.Files()) == before);
}

TEST_CASE("ABackupOfAnotherClusterLosesAllThatTheSurvivorHolds") {
  Scene scene;
  const Unpacked old("3530-learner");
  REQUIRE(scene.Do(kPlan, old.data()));
  CHECK(etcd::DescribeFacts(scene.outcome.plan->facts)
            .lost.back()
            .text()
            .starts_with("the backup is from another cluster"));
  CHECK(scene.outcome.plan->facts.loss.keys > 0);
  CHECK(scene.outcome.plan->facts.loss.unknown);
  REQUIRE(scene.Do(kPlan, scene.source.data()));
  CHECK(etcd::DescribeFacts(scene.outcome.plan->facts)
            .lost.back()
            .text()
            .starts_with("this member is newer than the backup"));
  CHECK_FALSE(scene.outcome.plan->facts.loss.unknown);
}

TEST_CASE("WithoutABackendEverythingSinceTheBackupComesFromTheLog") {
  Scene scene;
  const etcd::Findings whole = etcd::Inspect(*scene.source.Files()).value();
  REQUIRE(whole.tail.entries > 0);
  REQUIRE(scene.source.Files()->Remove(etcd::kBackendPath));
  const Tree before = testing::TreeOf(*scene.source.Files());
  REQUIRE(scene.Do(kApply, scene.source.data()));
  CHECK(scene.outcome.plan->facts.loss.none());
  CHECK(scene.outcome.built->carried_entries == whole.tail.entries);
  const etcd::Findings after = etcd::Inspect(*scene.source.Files()).value();
  CHECK(after.ConsistentIndex() == whole.ConsistentIndex());
  CHECK(after.LastIndex() == whole.LastIndex());
  CHECK(after.tail.may_write == whole.tail.may_write);
  REQUIRE(scene.Do(kUndo, scene.source.data()));
  CHECK(testing::TreeOf(*scene.source.Files()) == before);
  // Whoever asks for a revision wants to go back there.
  scene.NameMember();
  scene.request.change.source.content().to_revision = whole.backend->latest.main;
  REQUIRE(scene.Do(kApply, scene.source.data()));
  CHECK(scene.outcome.built->carried_entries == 0);
}

TEST_CASE("ALogThatLiesElsewhereIsRefusedWithAWayThatWorks") {
  Scene scene;
  const Unpacked old("3530-learner");
  const fs::path log = fs::path(old.data()) / "member/wal";
  const fs::path elsewhere = scene.folder.path() / "fast";
  fs::rename(log, elsewhere);
  scene.request.log_directory = elsewhere.string();
  const Status refused = scene.Do(kPlan, old.data());
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == "log-elsewhere");
  const std::string& hint = refused.error().hint;
  const std::size_t command = hint.find("mkdir");
  REQUIRE(command != std::string::npos);
  REQUIRE(std::system(hint.substr(command, hint.find(';') - command).c_str()) == 0);  // NOLINT
  scene.request.log_directory.clear();
  CHECK(scene.Do(kApply, old.data()));
  CHECK(scene.Do(kUndo, old.data()));
}

TEST_CASE("AMissingDataDirectoryIsMadeAndTakenAwayAgainWhenTheRestoreFails") {
  Scene scene;
  const std::string data = (scene.folder.path() / "new").string();
  const Status nameless = scene.Do(kApply, data);
  REQUIRE_FALSE(nameless);
  CHECK(nameless.error().code == "no-name");
  CHECK_FALSE(fs::exists(data));
  scene.NameMember();
  REQUIRE(scene.Do(kApply, data));
  CHECK(fs::exists(data + "/member/snap/db"));
  CHECK(fs::status(data).permissions() == fs::perms::owner_all);
  REQUIRE(scene.Do(kVerify, data));
}

// They make up another one without it, and wait for that member for ever.
TEST_CASE("K3sAndRke2FindTheMembersNameWhereTheyLookForIt") {
  for (const std::string home : {"k3s", "rke2"}) {
    INFO(home);
    Scene scene;
    const fs::path data =
        scene.folder.path() / "kubelet/pods/1/var/lib/rancher" / home / "server/db/etcd";
    fs::create_directories(data);
    const auto name = [&] {
      return std::string(AsText(rescue::testing::ReadFileBytes(data / "name")));
    };
    scene.NameMember();
    REQUIRE(scene.Do(kApply, data.string()));
    CHECK(name() == "cp-9");
    REQUIRE(scene.Do(kUndo, data.string()));
    CHECK_FALSE(fs::exists(data / "name"));
    rescue::testing::WriteFileBytes(data / "name", AsBytes("cp-9-1a2b3c4d"));
    REQUIRE(scene.Do(kApply, data.string()));
    CHECK(name() == "cp-9");
    REQUIRE(scene.Do(kUndo, data.string()));
    CHECK(name() == "cp-9-1a2b3c4d");
  }
}

TEST_CASE("WhatK3sAndK0sStillHaveInSqliteIsSaidOfAnEtcdThatLeadsAlone") {
  const std::pair<const char*, const char*> kinds[] = {
      {"rancher/k3s/server/db/etcd", "rancher/k3s/server/db/state.db"},
      {"k0s/etcd", "k0s/db/state.db"}};
  for (const auto& [directory, file] : kinds) {
    INFO(directory);
    Scene scene;
    const fs::path home = scene.folder.path() / "kubelet/pods/1/var/lib";
    fs::create_directories(home / directory);
    fs::create_directories((home / file).parent_path());
    scene.NameMember();
    const std::string data = (home / directory).string();
    REQUIRE(scene.Do(kApply, data));
    scene.request.change.source = {};
    scene.request.change.options = {};
    REQUIRE(scene.Do(kPlan, data));
    REQUIRE(scene.outcome.plan->nothing_to_do());
    const std::size_t usual = scene.outcome.plan->warnings.size();
    rescue::testing::WriteFileBytes(home / file, AsBytes("SQLite format 3"));
    REQUIRE(scene.Do(kPlan, data));
    REQUIRE(scene.outcome.plan->warnings.size() == usual + 1);
    CHECK(scene.outcome.plan->warnings.front().text().contains(
        std::string(file) + " still exists and has all the data"));
  }
}

TEST_CASE("TwoRestoresIntoOneMissingDirectoryDoNotMix") {
  Scene first;
  Scene second;
  first.NameMember();
  second.NameMember();
  const std::string data = (first.folder.path() / "new").string();
  Status other;
  first.watching.at_first_write = [&] { other = second.Do(kApply, data); };
  REQUIRE(first.Do(kApply, data));
  REQUIRE_FALSE(other);
  CHECK(other.error().code == "in-use");
  CHECK(first.Do(kVerify, data));
}

// It has the old backend open and will wait for its lock: with the exchange it would get a file
// that nobody reads any more.
TEST_CASE("AnEtcdThatWasStartedMeanwhileIsNamedAndEverythingIsTakenBack") {
  Scene scene;
  const Unpacked old("3530-learner");
  const Tree before = testing::TreeOf(*old.Files());
  const std::string backend = old.data() + "/member/snap/db";
  int started[2];
  REQUIRE(::pipe(started) == 0);
  const pid_t child = ::fork();
  if (child == 0) {
    const bool open = ::open(backend.c_str(), O_RDWR) >= 0;
    (void)!::write(started[1], open ? "1" : "0", 1);
    ::pause();
    ::_exit(0);
  }
  char is_open = '0';
  CHECK(::read(started[0], &is_open, 1) == 1);
  CHECK(is_open == '1');
  const Status refused = scene.Do(kApply, old.data());
  (void)::kill(child, SIGKILL);
  (void)::waitpid(child, nullptr, 0);
  REQUIRE_FALSE(refused);
  CHECK(refused.error().kind == ErrorKind::kRolledBack);
  CHECK(refused.error().message.find(std::to_string(child)) != std::string::npos);
  CHECK(testing::TreeOf(*old.Files()) == before);
  CHECK(scene.Do(kApply, old.data()));
}

TEST_CASE("AnInterruptedRestoreSaysSoWhenItsJournalLiesElsewhere") {
  const Unpacked old("3530-learner");
  for (const char* left : {"member.new", "member/wal/ffffffffffffffff-ffffffffffffffff.wal"}) {
    INFO(left);
    fs::create_directory(fs::path(old.data()) / left);
    Scene scene;
    const Status refused = scene.Do(kApply, old.data());
    fs::remove(fs::path(old.data()) / left);
    REQUIRE_FALSE(refused);
    CHECK(refused.error().code == "unfinished-journal");
    CHECK(refused.error().hint.text().find("--journal") != std::string::npos);
  }
}

TEST_CASE("AnEmptyDataDirectoryIsFilled") {
  Scene scene;
  scene.NameMember();
  const std::string data = (scene.folder.path() / "empty").string();
  fs::create_directory(data);
  REQUIRE(scene.Do(kPlan, data));
  CHECK(fs::is_empty(data));
  REQUIRE(scene.Do(kApply, data));
  REQUIRE(scene.Do(kUndo, data));
  CHECK(fs::is_empty(data));
}

TEST_CASE("ADamagedBackupChangesNothing") {
  Scene scene;
  Bytes bytes = rescue::testing::ReadFileBytes(scene.snapshot);
  bytes[bytes.size() / 2] ^= std::byte{1};
  rescue::testing::WriteFileBytes(scene.snapshot, bytes);
  const Unpacked old("3530-learner");
  const Tree before = testing::TreeOf(*old.Files());
  REQUIRE_FALSE(scene.Do(kApply, old.data()));
  CHECK(testing::TreeOf(*old.Files()) == before);
}

TEST_CASE("ABackupInsideTheMemberThatItWouldReplaceIsRefused") {
  Scene scene;
  const Unpacked old("3530-learner");
  const Tree before = testing::TreeOf(*old.Files());
  const fs::path other_name = scene.folder.path() / "harmless";
  fs::create_directory_symlink(old.data() + "/member/snap", other_name);
  for (const fs::path& from : {fs::path(old.data()) / "member/snap/db", other_name / "db"}) {
    scene.request.change.source.SetName(from.string());
    const Status refused = scene.Do(kApply, old.data());
    REQUIRE_FALSE(refused);
    CHECK(refused.error().code == "inside-member");
  }
  CHECK(testing::TreeOf(*old.Files()) == before);
  // What an earlier restore has set aside is a backup as any other.
  fs::copy(old.data() + "/member", old.data() + "/member.before", fs::copy_options::recursive);
  scene.request.change.source.SetName(old.data() + "/member.before/snap/db");
  CHECK(scene.Do(kPlan, old.data()));
}

TEST_CASE("WithoutRoomForBothMembersTheOldOneStaysAndTheRefusalSaysWhatIsMissing") {
  Scene scene;
  const Unpacked old("3530-learner");
  const Tree before = testing::TreeOf(*old.Files());
  // Zeros after its pages, as bbolt leaves them; a hole takes no room here.
  fs::resize_file(scene.snapshot, fs::space(old.data()).free + (std::uint64_t{64} << 30));
  const Status refused = scene.Do(kApply, old.data());
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == "no-space");
  INFO(refused.error().message << "\n" << refused.error().hint);
  CHECK(refused.error().message.find(" missing; nothing was changed") != std::string::npos);
  CHECK(refused.error().hint.text().find("--data-dir DIRECTORY --name ") != std::string::npos);
  CHECK(testing::TreeOf(*old.Files()) == before);
}

}  // namespace
}  // namespace rescue::session
