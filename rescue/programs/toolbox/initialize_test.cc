// initialize, and the restores that etcd-backup-restore has to accept, as a script sees them.

#include <fcntl.h>
#include <sys/file.h>

#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>

#include "rescue/programs/toolbox/backups_testing.h"
#include "tests/support/tree_snapshot.h"

namespace rescue::cli {
namespace {

namespace fs = std::filesystem;
using backup::testing::StoreFolder;
using nlohmann::json;
using rescue::testing::Unpacked;
using testing::Answer;
using testing::Ask;
using testing::Fill;
using testing::Parsed;
using testing::RunProgram;

void MakeOnlyMember(const Unpacked& survivor) {
  REQUIRE(Ask({"apply", survivor.data(), "--bump-revision=0", "--yes"}).status == 0);
  fs::remove_all(survivor.data() + ".etcd-rescue");
}

std::string StateOf(std::vector<std::string> words, int expected) {
  words.insert(words.begin(), "initialize");
  const auto answer = Ask(std::move(words));
  CHECK(answer.status == expected);
  return answer.document["initialize"]["etcdbrctl_state"];
}

TEST_CASE("InitializeGivesEtcdbrctlsVerdicts") {
  StoreFolder folder;
  Fill(folder);
  const std::string from = folder.path().string();
  {
    const Unpacked survivor;
    for (const char* validation : {"sanity", "full"}) {
      CHECK(StateOf({"--data-dir", survivor.data(), "--validation", validation}, 0) ==
            "DataDirectoryValid");
      CHECK(StateOf({"--data-dir", survivor.data(), "--validation", validation, "--from", from},
                    0) == "DataDirectoryValid");
    }
    rescue::testing::WriteFileBytes(survivor.directory.path() / "safe_guard", AsBytes("shoot--a"));
    CHECK(StateOf({"--data-dir", survivor.data(), "--owner", "shoot--a"}, 0) ==
          "DataDirectoryValid");
    CHECK(StateOf({"--data-dir", survivor.data(), "--owner", "shoot--b"}, 7) ==
          "WrongVolumeMounted");
    const UniqueFd held(::open(survivor.backend().c_str(), O_RDONLY));
    REQUIRE(::flock(held.get(), LOCK_EX) == 0);
    CHECK(StateOf({"--data-dir", survivor.data()}, 7) == "FailToOpenBoltDBError");
  }
  const Unpacked survivor;
  MakeOnlyMember(survivor);
  CHECK(StateOf({"--data-dir", survivor.data() + "-not"}, 6) == "DataDirectoryNotExist");
  // A backup that reaches further than backend and log.
  auto history = backup::testing::SampleHistory(60);
  for (int i = 0; i < 3000; ++i) history.Put("more", std::to_string(i));
  folder.Full(history, history.revision(), 200);
  CHECK(StateOf({"--data-dir", survivor.data(), "--from", from}, 7) == "RevisionConsistencyError");
  Bytes backend = rescue::testing::ReadFileBytes(survivor.backend());
  std::fill(backend.begin(), backend.begin() + 8192, std::byte{0});
  rescue::testing::WriteFileBytes(survivor.backend(), backend);
  CHECK(StateOf({"--data-dir", survivor.data()}, 6) == "BoltDBCorrupt");
  fs::remove(survivor.backend());
  CHECK(StateOf({"--data-dir", survivor.data()}, 6) == "DataDirectoryCorrupt");
  fs::remove_all(survivor.data() + "/member/wal");
  CHECK(StateOf({"--data-dir", survivor.data()}, 6) == "DataDirectoryInvStruct");
}

// ---- initialize, when it may restore

rescue::testing::Tree TreeOf(const std::string& directory) {
  return rescue::testing::TreeOf(*RealFileSystem::OpenRoot(directory).value());
}

struct Initializing {
  Unpacked survivor;
  StoreFolder folder;
  explicit Initializing(bool is_only_member = true) {
    Fill(folder);
    if (is_only_member) MakeOnlyMember(survivor);
  }

  Answer Do(std::vector<std::string> words) const {
    words.insert(words.begin(), {"initialize", "--from", folder.path().string()});
    return Ask(std::move(words));
  }
  Answer Do(const std::string& data, std::vector<std::string> words) const {
    words.insert(words.begin(), {"--data-dir", data});
    return Do(std::move(words));
  }
  void BackupReachesFurther() {
    auto history = backup::testing::SampleHistory(60);
    for (int i = 0; i < 3000; ++i) history.Put("more", std::to_string(i));
    folder.Full(history, history.revision(), 200);
  }
  // One page, so that everything else can be read.
  void DamageAPage() const {
    Bytes backend = rescue::testing::ReadFileBytes(survivor.backend());
    std::ranges::fill(std::span(backend).subspan(20480, 4096), std::byte{0xa5});
    rescue::testing::WriteFileBytes(survivor.backend(), backend);
  }
};

TEST_CASE("InitializeLeavesAValidDirectoryAlone") {
  const Initializing scene;  // the survivor is ahead of the backup
  const auto before = TreeOf(scene.survivor.data());
  for (const char* validation : {"sanity", "full"}) {
    const auto answer = scene.Do(scene.survivor.data(), {"--validation", validation, "--yes"});
    CHECK(answer.status == 0);
    CHECK(answer.document["initialize"]["state"] == "valid");
    CHECK(answer.document["initialize"]["restored"] == false);
  }
  CHECK(TreeOf(scene.survivor.data()) == before);
  CHECK_FALSE(fs::exists(scene.survivor.data() + ".etcd-rescue"));
}

TEST_CASE("InitializeRestoresADirectoryThatIsDamagedAndOnlyOnce") {
  const Initializing scene;
  scene.DamageAPage();
  const auto before = TreeOf(scene.survivor.data());
  // Sanity does not look at every page.
  CHECK(scene.Do(scene.survivor.data(), {}).status == 0);
  const std::vector<std::string> full = {"--validation", "full"};
  auto answer = scene.Do(scene.survivor.data(), full);
  CHECK(answer.status == 6);
  CHECK(answer.document["error"]["code"] == "initialize-restore");
  CHECK(answer.document["initialize"]["state"] == "corrupt");
  CHECK(answer.document["initialize"]["restored"] == false);
  CHECK(answer.document["initialize"]["plan"]["edits"].size() == 4);
  CHECK(TreeOf(scene.survivor.data()) == before);

  answer = scene.Do(scene.survivor.data(), {"--validation", "full", "--yes"});
  REQUIRE(answer.status == 0);
  CHECK(answer.document["initialize"]["state"] == "corrupt");
  CHECK(answer.document["initialize"]["restored"] == true);
  const std::uint64_t bumped = answer.document["initialize"]["revision"];
  CHECK((bumped > etcd::kRevisionUnit && bumped % etcd::kRevisionUnit == 61));
  answer = scene.Do(scene.survivor.data(), {"--validation", "full", "--yes"});
  CHECK(answer.status == 0);
  CHECK(answer.document["initialize"]["state"] == "valid");
  CHECK(answer.document["initialize"]["restored"] == false);
  CHECK(answer.document["initialize"]["backend_revision"] == bumped);
  CHECK(Ask({"undo", "--data-dir", scene.survivor.data(), "--yes"}).status == 0);
  CHECK(TreeOf(scene.survivor.data()) == before);
}

TEST_CASE("InitializeAsksForTheNameOfAMemberThatCannotBeRead") {
  const Initializing scene;
  fs::remove(scene.survivor.backend());
  const auto before = TreeOf(scene.survivor.data());
  for (const bool yes : {false, true}) {
    std::vector<std::string> words;
    if (yes) words.emplace_back("--yes");
    const auto nameless = scene.Do(scene.survivor.data(), words);
    CHECK(nameless.status == 2);
    CHECK(nameless.document["error"]["code"] == "no-name");
    CHECK(TreeOf(scene.survivor.data()) == before);
  }
  const auto named = scene.Do(scene.survivor.data(),
                              {"--name", "cp-0", "--peer-url", "http://10.0.0.1:2380", "--yes"});
  CHECK(named.status == 0);
  CHECK(named.document["initialize"]["plan"]["survivor"]["name"] == "cp-0");
  CHECK(scene.Do(scene.survivor.data(), {"--validation", "full"}).status == 0);
}

TEST_CASE("InitializeMakesAMissingDirectory") {
  const Initializing scene;
  const std::string data = (scene.survivor.directory.path() / "new.etcd").string();
  const std::vector<std::string> member = {"--name", "cp-0", "--peer-url", "http://10.0.0.1:2380"};
  CHECK(scene.Do(data, {"--yes"}).document["error"]["code"] == "no-name");
  CHECK(scene.Do(data, {}).document["error"]["code"] == "no-name");
  CHECK(scene.Do(data, {"--name", "cp-0"}).document["error"]["code"] == "no-peer-url");
  const auto said = scene.Do(data, member);
  CHECK(said.status == 6);
  CHECK(said.document["error"]["code"] == "initialize-restore");
  CHECK_FALSE(fs::exists(data));
  auto words = member;
  words.emplace_back("--yes");
  const auto made = scene.Do(data, words);
  CHECK(made.status == 0);
  CHECK(made.document["initialize"]["state"] == "missing");
  CHECK(made.document["initialize"]["restored"] == true);
  const auto again = scene.Do(data, words);
  CHECK(again.status == 0);
  CHECK(again.document["initialize"]["state"] == "valid");
}

TEST_CASE("InitializeNeverRestoresIntoAWrongVolume") {
  const Initializing scene;
  rescue::testing::WriteFileBytes(scene.survivor.directory.path() / "safe_guard",
                                  AsBytes("shoot--a"));
  scene.DamageAPage();
  const auto before = TreeOf(scene.survivor.directory.path().string());
  const std::vector<std::string> words = {
      "--validation",         "full", "--owner", "shoot--b", "--name", "cp-0", "--peer-url",
      "http://10.0.0.1:2380", "--yes"};
  for (const char* name : {"etcd", "etcd/", "etcd/.", "etcd//", "missing", "missing/"}) {
    const auto refused = scene.Do((scene.survivor.directory.path() / name).string(), words);
    CHECK(refused.status == 7);
    CHECK(refused.document["error"]["code"] == "wrong-volume");
  }
  CHECK(TreeOf(scene.survivor.directory.path().string()) == before);
}

TEST_CASE("InitializeRestoresWhatIsBehindItsBackup") {
  Initializing scene;
  const std::string data = (scene.survivor.directory.path() / "new.etcd").string();
  REQUIRE(scene
              .Do(data, {"--name", "cp-0", "--peer-url", "http://10.0.0.1:2380",
                         "--bump-revision=0", "--yes"})
              .status == 0);
  scene.BackupReachesFurther();
  auto answer = scene.Do(data, {});
  CHECK(answer.status == 6);
  CHECK(answer.document["initialize"]["state"] == "behind-backup");
  const auto reached = answer.document["initialize"]["backup_revision"];
  answer = scene.Do(data, {"--bump-revision=0", "--yes"});
  CHECK(answer.status == 0);
  CHECK(answer.document["initialize"]["revision"] == reached);
  answer = scene.Do(data, {"--yes"});
  CHECK(answer.status == 0);
  CHECK(answer.document["initialize"]["restored"] == false);
}

TEST_CASE("InitializeNeverReplacesASoundMemberByABackupOfAnotherPast") {
  Initializing scene;
  scene.BackupReachesFurther();
  const auto before = TreeOf(scene.survivor.data());
  for (const std::vector<std::string>& words : {std::vector<std::string>{}, {"--yes"}}) {
    const auto refused = scene.Do(scene.survivor.data(), words);
    CHECK(refused.status == 7);
    CHECK(refused.document["initialize"]["state"] == "behind-backup");
    CHECK(refused.document["error"]["code"] == "another-past");
  }
  CHECK(TreeOf(scene.survivor.data()) == before);
}

TEST_CASE("InitializeDoesNotReverseARestoreToAnEarlierRevision") {
  const Initializing scene;
  const std::string data = (scene.survivor.directory.path() / "new.etcd").string();
  std::vector<std::string> words = {"--to-revision",        "50",   "--name", "cp-0", "--peer-url",
                                    "http://10.0.0.1:2380", "--yes"};
  SECTION("because the revision is bumped") {
    CHECK(scene.Do(data, words).document["initialize"]["revision"] > 61);
    CHECK(scene.Do(data, {}).document["initialize"]["state"] == "valid");
  }
  SECTION("as long as that revision is named, if the bump was declined") {
    words.emplace_back("--bump-revision=0");
    const json restored = scene.Do(data, words).document["initialize"];
    CHECK(restored["revision"] == 50);
    CHECK(restored["plan"]["warnings"].dump().contains("the store ends at revision 61"));
    CHECK(scene.Do(data, words).document["initialize"]["state"] == "valid");
    CHECK(scene.Do(data, {}).document["initialize"]["state"] == "behind-backup");
  }
}

TEST_CASE("InitializeWithoutABackupSaysSoAndChangesNothing") {
  const Unpacked survivor;
  fs::remove_all(survivor.data() + "/member/wal");
  const auto before = TreeOf(survivor.data());
  const auto answer = Ask({"initialize", "--data-dir", survivor.data()});
  CHECK(answer.status == 6);
  CHECK(answer.document["error"]["code"] == "initialize-restore");
  CHECK(TreeOf(survivor.data()) == before);
  CHECK(RunProgram({"initialize", "--data-dir", survivor.data(), "--yes"}).status == 2);
  // Where the path would be another one for the restore.
  const auto disk = Ask({"initialize", "--disk", "auto", "--from", "/backups"});
  CHECK(disk.status == 2);
  CHECK(disk.document["error"]["code"] == "backup-on-volume");
}

TEST_CASE("InitializeLeavesOneOfSeveralVotersAlone") {
  Initializing scene(/*is_only_member=*/false);
  scene.BackupReachesFurther();
  const auto lagging = scene.Do(scene.survivor.data(), {"--yes"});
  CHECK(lagging.status == 0);
  CHECK(lagging.document["initialize"]["state"] == "valid");
  scene.DamageAPage();
  const auto before = TreeOf(scene.survivor.data());
  const auto corrupt = scene.Do(scene.survivor.data(), {"--validation", "full", "--yes"});
  CHECK(corrupt.status == 7);
  CHECK(corrupt.document["error"]["code"] == "initialize-not-alone");
  CHECK(TreeOf(scene.survivor.data()) == before);
}

fs::path FirstWalSegment(const std::string& data) {
  return fs::path(data) / "member/wal/0000000000000000-0000000000000000.wal";
}

TEST_CASE("InitializePassesNoWalOnWhichEtcdFails") {
  const Initializing scene(/*is_only_member=*/false);
  const std::string validation = GENERATE("sanity", "full");
  const fs::path segment = FirstWalSegment(scene.survivor.data());
  Bytes wal = rescue::testing::ReadFileBytes(segment);
  SECTION("a corrupt record") {
    std::ranges::fill(std::span(wal).subspan(3000, 16), std::byte{'X'});
  }
  SECTION("a WAL that ends before the database") { wal.resize(3000); }
  rescue::testing::WriteFileBytes(segment, wal);
  auto answer = scene.Do(scene.survivor.data(), {"--validation", validation, "--yes"});
  CHECK(answer.status == 7);
  CHECK(answer.document["initialize"]["cause"] == "wal-corrupt");
}

TEST_CASE("InitializeKeepsAnIntactDatabaseThatIsAheadOfTheBackup") {
  const Initializing scene(/*is_only_member=*/false);
  const std::string data = scene.survivor.data();
  REQUIRE(Ask({"apply", data, "--strategy=restore", "--bump-revision=0", "--yes"}).status == 0);
  const json revision = scene.Do(data, {}).document["initialize"]["backend_revision"];
  fs::remove_all(data + "/member/wal");
  auto answer = scene.Do(data, {"--yes"});
  INFO(answer.document.dump());
  CHECK(answer.status == 0);
  CHECK(answer.document["initialize"]["repaired"] == true);
  CHECK(scene.Do(data, {}).document["initialize"]["backend_revision"] >= revision);
}

TEST_CASE("InitializeDoesNotRepairOneOfSeveralVoters") {
  const Initializing scene(/*is_only_member=*/false);
  const std::string data = scene.survivor.data();
  REQUIRE(Ask({"apply", data, "--strategy=restore", "--bump-revision=0", "--yes"}).status == 0);
  const std::string name = Ask({"plan", data}).document["plan"]["survivor"]["name"];
  fs::remove_all(data + "/member/wal");
  const auto before = TreeOf(data);
  auto answer =
      scene.Do(data, {"--name", name, "--initial-cluster",
                      name + "=http://10.0.0.1:2380,added=http://10.0.0.2:2380", "--yes"});
  CHECK(answer.document["error"]["code"] == "initialize-not-alone");
  CHECK(TreeOf(data) == before);
}

TEST_CASE("InitializeKeepsAMemberThatEtcdCanStartWithoutItsSnapFiles") {
  const Initializing scene;
  const Unpacked member("3423-leader-snap");
  for (const auto& entry : fs::directory_iterator(member.data() + "/member/snap")) {
    if (entry.path().extension() == ".snap") rescue::testing::WriteFileBytes(entry, AsBytes("x"));
  }
  const auto before = TreeOf(member.data());
  CHECK(scene.Do(member.data(), {"--validation", "full", "--yes"}).status == 0);
  CHECK(TreeOf(member.data()) == before);
}

TEST_CASE("InitializeAcceptsAStoreThatIsStillEmpty") {
  const Unpacked survivor;
  const StoreFolder empty;
  const auto initialize = [&](const std::string& data) {
    return Ask({"initialize", data, "--from", empty.path().string(), "--yes"}).status;
  };
  CHECK(initialize(survivor.data()) == 0);
  const std::string first_start = survivor.data() + "-new";
  CHECK(initialize(first_start) == 0);
  CHECK_FALSE(fs::exists(first_start));
  fs::create_directory(first_start);
  CHECK(initialize(first_start) == 0);
  fs::remove(survivor.backend());
  CHECK(initialize(survivor.data()) == 6);
}

// Sets an environment variable while it lives.
class ScopedVariable {
 public:
  // NOLINTBEGIN(concurrency-mt-unsafe): no other thread is running
  ScopedVariable(const char* name, const std::string& value) : name_(name) {
    if (const char* const former = std::getenv(name)) former_ = former;
    ::setenv(name, value.c_str(), 1);
  }
  ~ScopedVariable() { former_ ? ::setenv(name_, former_->c_str(), 1) : ::unsetenv(name_); }
  // NOLINTEND(concurrency-mt-unsafe)
  ScopedVariable(const ScopedVariable&) = delete;
  ScopedVariable& operator=(const ScopedVariable&) = delete;

 private:
  const char* name_;
  std::optional<std::string> former_;
};

TEST_CASE("InitializeTakesTheOptionsOfEtcdbrctl") {
  const Initializing scene;
  const ScopedVariable home("HOME", scene.folder.path().parent_path().string());
  const ScopedVariable container("STORAGE_CONTAINER", scene.folder.path().filename().string());
  const std::string data = (scene.survivor.directory.path() / "new.etcd").string();
  const std::vector<std::string> words = {"initialize",
                                          "-d",
                                          data,
                                          "--storage-provider=Local",
                                          "--store-endpoint-override=",
                                          "--store-prefix=etcd",
                                          "--embedded-etcd-quota-bytes=8589934592",
                                          "--snapstore-temp-directory",
                                          "/nowhere",
                                          "--validation-mode=full",
                                          "--initial-cluster=main-0=http://10.0.0.1:2380",
                                          "--yes",
                                          "--json"};
  rescue::testing::WriteFileBytes(scene.survivor.directory.path() / "safe_guard", AsBytes("a"));
  {
    const ScopedVariable other("POD_NAMESPACE", "b");
    CHECK(Parsed(RunProgram(words))["error"]["code"] == "wrong-volume");
  }
  const ScopedVariable own("POD_NAMESPACE", "a");
  const auto ran = RunProgram(words);
  CHECK(ran.status == 0);
  CHECK(ran.errors.contains("--embedded-etcd-quota-bytes is not needed"));
  CHECK(ran.errors.contains("--snapstore-temp-directory is not needed"));
  CHECK(Parsed(ran)["initialize"]["revision"].get<std::uint64_t>() % etcd::kRevisionUnit == 61);
  CHECK(Parsed(ran)["initialize"]["plan"]["survivor"]["name"] == "main-0");
  CHECK(Ask({"initialize", data, "--storage-provider=Local", "--store-prefix=new"}).status == 0);
  CHECK(Ask({"initialize", data, "--storage-provider=FTP"}).document["error"]["code"] ==
        "bad-store");
}

TEST_CASE("AnEmptiedMemberIsNamedByItsPodAndItsBackup") {
  const Unpacked survivor("3614-leader");
  const std::string name = Ask({"plan", survivor.data()}).document["plan"]["survivor"]["name"];
  const rescue::testing::TemporaryDirectory store;
  const auto save = [&](const char* file) {
    REQUIRE(Ask({"snapshot", "save", survivor.data(), "--out", store.path() / file}).status == 0);
  };
  const std::string data = survivor.data() + "-new";
  const auto run = [&](const char* command, std::vector<std::string> words = {}) {
    words.insert(words.begin(), {command, data, "--from", store.path(), "--yes"});
    return Ask(std::move(words)).document;
  };
  SECTION("of one member") {
    REQUIRE(Ask({"apply", survivor.data(), "--strategy=restore", "--bump-revision=0", "--yes"})
                .status == 0);
    save("Full-00000000-00000002-100");
    {
      const ScopedVariable stranger("POD_NAME", "etcd-events-0");
      CHECK(run("initialize")["error"]["code"] == "no-name");
    }
    CHECK(run("initialize")["initialize"]["plan"]["survivor"]["name"] == name);
  }
  SECTION("of three") {
    save("Full-00000000-00000002-100");
    const std::string hint = run("apply")["error"]["hint"];
    CHECK(hint.contains(name));
    CHECK_FALSE(hint.contains("kubeadm"));
    CHECK(run("initialize", {"--name", name})["error"]["code"] == "initialize-not-alone");
    CHECK(run("apply", {"--name", name})["plan"]["survivor"]["name"] == name);
  }
}

TEST_CASE("ThePlanForAnEmptiedVolumeNamesItsStatefulSet") {
  const Initializing scene(/*is_only_member=*/false);
  const rescue::testing::TemporaryDirectory node;
  const fs::path data = node.path() / "kubelet/pods/u-1/volumes/csi/pv/mount/new.etcd";
  fs::create_directories(data);
  const auto planned =
      RunProgram({"plan", data, "--from", scene.folder.path(), "--name=etcd-events-0",
                  "--peer-url=http://etcd-events-0.etcd-events-peer.shoot--a.svc:2380"});
  CHECK(planned.output.contains("kubectl -n shoot--a annotate etcd etcd-events "));
}

TEST_CASE("APlanWarnsAboutWhatWouldBreakLaterBackups") {
  const Initializing scene(/*is_only_member=*/false);
  const auto plan = [&](std::vector<std::string> words) {
    words.insert(words.begin(), {"plan", scene.survivor.data()});
    return RunProgram(words).output;
  };
  const auto warns = [&](std::vector<std::string> words) {
    words.emplace_back("--json");
    return plan(std::move(words)).contains("take a full snapshot");
  };
  const std::string from = "--from=" + scene.folder.path().string();
  CHECK(warns({"--bump-revision=1000"}));
  CHECK(warns({"--bump-revision=1000", from}));
  CHECK(plan({"--bump-revision=1000", from}).contains("1000"));
  CHECK(warns({"--bump-revision=0"}));
  CHECK_FALSE(warns({"--bump-revision=1000", "--mark-compacted"}));
  CHECK_FALSE(warns({}));
}

}  // namespace
}  // namespace rescue::cli
