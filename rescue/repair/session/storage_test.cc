// Where etcd's files may lie and what they may look like: the log elsewhere, links, owners and
// labels. Whatever is refused leaves everything as it was.
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>
#include <catch2/generators/catch_generators_range.hpp>
#include <filesystem>

#include "rescue/advice/node/manifest_fixture.h"
#include "rescue/advice/procedures/steps.h"
#include "rescue/common/edit/edit.h"
#include "rescue/etcd/backup/keyspace_writer.h"
#include "rescue/repair/session/run.h"
#include "rescue/repair/session/survivor_damage_testing.h"
#include "tests/support/sample.h"
#include "tests/support/skip.h"

namespace rescue::session {
namespace {

using enum Command;

namespace fs = std::filesystem;
using rescue::testing::TemporaryDirectory;
using testing::MustRun;
using testing::RunOn;
using testing::Tree;
using testing::TreeOf;
using testing::Unpacked;

struct Survivor : Unpacked {
  explicit Survivor(const std::string& name = "3614-snap") : Unpacked(name) {}

  fs::path Top() const { return directory.path(); }
  fs::path Log() const { return Top() / "log"; }  // elsewhere
  fs::path UsualLog() const { return Top() / "etcd/member/wal"; }
  // The data directory, the log elsewhere and journals.
  Tree All() const { return TreeOf(*RealFileSystem::OpenRoot(Top().string()).value()); }

  void MoveLog() const { fs::rename(UsualLog(), Log()); }
  void LinkLog(const fs::path& to) const { fs::create_directory_symlink(to, UsualLog()); }
};

constexpr auto kForce = etcd::Strategy::kForceNewCluster;
constexpr auto kRestore = etcd::Strategy::kRestore;

// No command gets further than this, and nothing is changed.
void CheckRefused(const Survivor& survivor, const std::string& code,
                  const std::string& log_directory = {}) {
  const Tree before = survivor.All();
  for (const auto command : {kInspect, kPlan, kApply, kVerify, kUndo}) {
    const auto refused = RunOn(survivor, command, kRestore, log_directory);
    REQUIRE_FALSE(refused);
    CHECK(refused.error().code == code);
    CHECK_FALSE(refused.error().hint.empty());
    CHECK(survivor.All() == before);
  }
}

// --- the log elsewhere, on this machine

TEST_CASE("UndoWithoutTheLogSaysWhatIsMissing") {
  const Survivor survivor("3614-snap");
  survivor.MoveLog();
  const std::string named = survivor.Log().string();
  MustRun(survivor, kApply, kRestore, named);
  const auto nearby = RunOn(survivor, kUndo, kRestore);
  REQUIRE_FALSE(nearby);
  CHECK(nearby.error().code == "log-nearby");
  CHECK(nearby.error().hint.text().find("--wal-dir " + named) != std::string::npos);
  const fs::path far = survivor.Top() / "far/away";
  fs::create_directory(far.parent_path());
  fs::rename(survivor.Log(), far);
  const Tree after = survivor.All();
  const auto refused = RunOn(survivor, kUndo, kRestore);
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == "changed-since");
  CHECK(refused.error().message.find("the data directory has no member/wal") != std::string::npos);
  CHECK(refused.error().hint.text().find("--wal-dir") != std::string::npos);
  CHECK(survivor.All() == after);
  MustRun(survivor, kUndo, kRestore, far.string());
}

TEST_CASE("TheLogMayLieElsewhere", "[exhaustive]") {
  const auto strategy = GENERATE_SAMPLE(kForce, kRestore);
  const Survivor survivor(strategy == kForce ? "3423-leader-snap" : "3614-snap");
  survivor.MoveLog();
  std::string named;
  SECTION("named by the operator") { named = survivor.Log().string(); }
  SECTION("named, and something old at the usual place") {
    named = survivor.Log().string();
    fs::create_directory(survivor.UsualLog());
    rescue::testing::WriteFileBytes(survivor.UsualLog() / "0000000000000000-0000000000000000.wal",
                                    AsBytes("old"));
  }
  SECTION("behind an absolute link") { survivor.LinkLog(survivor.Log()); }
  SECTION("after a relative link") { survivor.LinkLog("../../log"); }
  SECTION("named as the link") {
    survivor.LinkLog(survivor.Log());
    named = survivor.UsualLog().string();
  }
  const Tree before = survivor.All();

  const auto planned = MustRun(survivor, kPlan, strategy, named);
  CHECK(fs::equivalent(planned.log_path, survivor.Log()));
  CHECK(survivor.All() == before);
  const auto applied = MustRun(survivor, kApply, strategy, named);
  REQUIRE(applied.applied);
  const Tree after = survivor.All();
  for (const auto& [path, entry] : after) {
    if (path.starts_with("etcd/member/wal")) CHECK((entry == before.at(path)));
  }
  CHECK(MustRun(survivor, kVerify, strategy, named).verdict->leads_alone);
  CHECK_FALSE(MustRun(survivor, kApply, strategy, named).applied);
  MustRun(survivor, kUndo, strategy, named);
  CHECK(survivor.All() == before);
}

TEST_CASE("ALogThatWasForgottenAtUndoIsMissedBeforeAnythingIsWritten") {
  const Survivor survivor;
  survivor.MoveLog();
  const Tree before = survivor.All();
  MustRun(survivor, kApply, kRestore, survivor.Log().string());
  const Tree after = survivor.All();
  CHECK_FALSE(RunOn(survivor, kUndo, kRestore));
  CHECK(survivor.All() == after);
  MustRun(survivor, kUndo, kRestore, survivor.Log().string());
  CHECK(survivor.All() == before);
}

TEST_CASE("AnEtcdThatHoldsALogElsewhereIsNotDisturbed") {
  const Survivor survivor;
  survivor.MoveLog();
  survivor.LinkLog(survivor.Log());
  const auto files = RealFileSystem::OpenRoot(survivor.Log().string()).value();
  const auto names = files->List("").value();
  const std::string segment = names.back().name;  // etcd's 0.tmp comes first
  REQUIRE(segment.ends_with(".wal"));
  const auto held = files->OpenDescriptor(segment, O_RDWR).value();
  struct flock lock{};
  lock.l_type = F_WRLCK;
  REQUIRE(::fcntl(held.get(), F_OFD_SETLK, &lock) == 0);
  CheckRefused(survivor, "in-use");
}

// --- what is refused

TEST_CASE("LinksThatLeadToAnotherFileSystemOrNowhereAreRefused") {
  const Survivor survivor;
  survivor.MoveLog();
  SECTION("to another file system") { survivor.LinkLog("/proc"); }
  SECTION("to nothing") { survivor.LinkLog("../../gone"); }
  SECTION("to itself") { survivor.LinkLog("wal"); }
  CheckRefused(survivor, "link-leaves-volume");
  // Said by the operator, it is used all the same.
  const Tree before = survivor.All();
  MustRun(survivor, kApply, kForce, survivor.Log().string());
  MustRun(survivor, kUndo, kForce, survivor.Log().string());
  CHECK(survivor.All() == before);
}

TEST_CASE("OtherLinksAreRefused") {
  const Survivor survivor;
  const auto member = survivor.Top() / "etcd/member";
  SECTION("member") {
    fs::rename(member, survivor.Top() / "elsewhere");
    fs::create_directory_symlink("../elsewhere", member);
  }
  SECTION("member/snap") {
    fs::rename(member / "snap", survivor.Top() / "elsewhere");
    fs::create_directory_symlink("../../elsewhere", member / "snap");
  }
  CheckRefused(survivor, "link-unsupported");
}

TEST_CASE("ALogAmongOtherFilesOfEtcdIsRefused") {
  const Survivor survivor;
  survivor.MoveLog();
  const std::string other = GENERATE("etcd", "etcd/member", "etcd/member/snap");
  SECTION("named") { CheckRefused(survivor, "log-overlaps", survivor.Top() / other); }
  SECTION("linked") {
    survivor.LinkLog(survivor.Top() / other);
    CheckRefused(survivor, "log-overlaps");
  }
}

TEST_CASE("ANamedLogThatIsNotThereIsAUsageError") {
  const Survivor survivor;
  CheckRefused(survivor, "not-found", survivor.Top() / "nowhere");
}

// --- on a volume

struct Node {
  TemporaryDirectory directory;
  TemporaryDirectory journal;
  std::unique_ptr<RealFileSystem> volume;

  explicit Node(const std::string& survivor = "3614-snap") {
    fs::create_directories(Path("var/lib"));
    rescue::testing::UnpackArchive(
        rescue::testing::FixturePath("survivors/" + survivor + ".tar.xz"), Path("var/lib"));
    volume = RealFileSystem::OpenRoot(directory.path().string()).value();
    WriteManifest("", "");
  }
  fs::path Path(const std::string& path) const { return directory.path() / path; }
  void MoveLog(const std::string& to) const {
    fs::create_directories(Path(to).parent_path());
    fs::rename(Path("var/lib/etcd/member/wal"), Path(to));
  }
  void LinkLog(const std::string& text) const {
    fs::create_directory_symlink(text, Path("var/lib/etcd/member/wal"));
  }
  // With --wal-dir and a hostPath volume for it.
  void WriteManifest(const std::string& log, const std::string& on_host) const {
    std::string text(rescue::testing::kConstellationManifest);
    const auto insert = [&](const std::string& before, const std::string& what) {
      const std::size_t at = text.find(before);
      REQUIRE(at != std::string::npos);
      text.insert(at, what);
    };
    if (!log.empty()) insert("    - --snapshot-count", "    - --wal-dir=" + log + "\n");
    if (!on_host.empty()) {
      insert("    - mountPath: /var/lib/etcd\n",
             "    - mountPath: " + log + "\n      name: etcd-log\n");
      insert("  - hostPath:\n", "  - hostPath:\n      path: " + on_host + "\n    name: etcd-log\n");
    }
    fs::create_directories(Path("kubernetes/manifests"));
    rescue::testing::WriteFileBytes(Path("kubernetes/manifests/etcd.yaml"), AsBytes(text));
  }
  Result<datadir::Target> Open(const std::string& log_directory = {}) const {
    return datadir::OpenVolumeData(*volume, directory.path().string(), "", "", log_directory);
  }
};

// Applies, verifies and undoes on the target as the disk pipeline does.
void RescueAndUndo(const Node& node, const datadir::Target& target) {
  const Tree before = TreeOf(*node.volume);
  const auto findings = etcd::Inspect(*target.data).value();
  REQUIRE(findings.log);
  etcd::PlanOptions options;
  options.strategy = kRestore;
  options.token = "fresh";
  auto plan = etcd::MakePlan(*target.data, findings, options);
  if (!plan) FAIL(plan.error().message);
  const auto rehearsed = etcd::Rehearse(*target.data, findings, *plan);
  if (!rehearsed) FAIL(rehearsed.error().message);
  const auto journal = [&]() -> FileSystem& { return *target.journal.files; };
  REQUIRE(edit::Apply(*target.data, journal(), target.journal.directory, plan->edits, "test"));
  CHECK(etcd::Verify(etcd::Inspect(*target.data).value()));
  REQUIRE(edit::Undo(*target.data, journal(), target.journal.directory));
  CHECK(TreeOf(*node.volume) == before);
}

TEST_CASE("ADataDirectoryOnTheVolumeCanBeNamed") {
  const Node node;
  fs::rename(node.Path("var/lib/etcd"), node.Path("srv"));
  CHECK_FALSE(node.Open());
  const auto target =
      datadir::OpenVolumeData(*node.volume, node.directory.path().string(), "/srv/", "");
  REQUIRE(target);
  CHECK(target->journal.directory == "srv.etcd-rescue");
}

TEST_CASE("ClusterApiIsToldWhichClusterToLeaveAlone") {
  const Node node;
  fs::remove_all(node.Path("kubernetes"));
  fs::create_directories(node.Path("var/lib/etcddisk"));
  fs::rename(node.Path("var/lib/etcd"), node.Path("var/lib/etcddisk/etcd"));
  CHECK(procedures::HoldBack(node.Open()->places.host, {}).shell.contains("-n NAMESPACE patch"));
  auto writer =
      backup::KeyspaceWriter::Open(*node.volume, "var/lib/etcddisk/etcd/member/snap/db").value();
  const backup::Event kubelet = {
      .main = 1'000'000,
      .key = "/registry/minions/cp-0",
      .value =
          R"({"apiVersion":"v1","kind":"Node","metadata":{"name":"cp-0","annotations":{
          "cluster.x-k8s.io/cluster-name":"shop","cluster.x-k8s.io/cluster-namespace":"prod"}}})",
      .create_revision = 1'000'000,
      .version = 1};
  REQUIRE(writer.Apply(kubelet));
  REQUIRE(writer.Finish());
  const std::string_view command = "kubectl -n prod patch clusters.cluster.x-k8s.io shop --type";
  CHECK(procedures::HoldBack(node.Open()->places.host, {}).shell.starts_with(command));
  CHECK(TextOf(procedures::BringBack({}, {}, node.Open()->places.host)).contains(command));
}

TEST_CASE("TheLogIsFoundAnywhereOnTheVolume") {
  const Node node;
  std::string named;
  SECTION("at the usual place") {}
  SECTION("after a relative link") {
    node.MoveLog("var/log/etcd");
    node.LinkLog("../../../log/etcd");
  }
  SECTION("behind a link that is absolute on the node") {
    node.MoveLog("var/log/etcd");
    node.LinkLog("/var/log/etcd");
  }
  SECTION("behind a link through the place where the node mounts the volume") {
    node.MoveLog("log");
    node.LinkLog("/run/state/log");
  }
  SECTION("where the manifest says") {
    node.MoveLog("var/log/etcd");
    node.WriteManifest("/var/log/etcd", "/var/log/etcd");
  }
  SECTION("where the manifest says, under another name in the container") {
    node.MoveLog("var/log/etcd");
    node.WriteManifest("/wal", "/var/log/etcd");
  }
  SECTION("where the operator says, whatever the manifest says") {
    node.MoveLog("saved/log");
    node.WriteManifest("/var/log/etcd", "/var/log/etcd");
    named = "/saved/log/";
  }
  const auto target = node.Open(named);
  if (!target) FAIL(target.error().message);
  RescueAndUndo(node, *target);
}

TEST_CASE("ALogThatIsNotOnTheVolumeIsRefused") {
  const Node node;
  std::string code = "link-leaves-volume";
  // What looks like the place, were the volume the whole node.
  node.MoveLog("mnt/log");
  SECTION("an absolute link to another disk of the node") { node.LinkLog("/mnt/log"); }
  SECTION("a link that climbs out of the volume") { node.LinkLog("../../../../../../mnt/log"); }
  SECTION("a link to what is not there") { node.LinkLog("../../gone"); }
  SECTION("a manifest that names another disk") {
    node.WriteManifest("/mnt/log", "/mnt/log");
    code = "log-not-on-volume";
  }
  SECTION("a manifest that names a place in the container") {
    node.WriteManifest("/var/log/etcd", "");
    fs::create_directories(node.Path("var/log/etcd"));
    code = "log-not-on-volume";
  }
  const Tree before = TreeOf(*node.volume);
  const auto refused = node.Open();
  REQUIRE_FALSE(refused);
  CHECK(refused.error().kind == ErrorKind::kRefused);
  CHECK(refused.error().code == code);
  CHECK_FALSE(refused.error().hint.empty());
  CHECK(TreeOf(*node.volume) == before);
  const auto target = node.Open("mnt/log");
  if (!target) FAIL(target.error().message);
  RescueAndUndo(node, *target);
}

TEST_CASE("ALogIsNotCalledMissingBecauseTheManifestNamesAnEmptyPlace") {
  const Node node;
  node.WriteManifest("/var/log/etcd", "/var/log/etcd");
  fs::create_directories(node.Path("var/log/etcd"));
  const auto refused = node.Open();
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == "log-in-two-places");
  const auto target = node.Open("/var/lib/etcd/member/wal");
  if (!target) FAIL(target.error().message);
  RescueAndUndo(node, *target);
}

TEST_CASE("ANamedLogNeverLeavesTheVolume") {
  const TemporaryDirectory outside;
  const Node node;
  node.MoveLog("saved/log");
  fs::create_directory_symlink(outside.path(), node.Path("out"));
  for (const std::string named : {"gone", "../gone", "/proc", "out"}) {
    INFO(named);
    const auto refused = node.Open(named);
    REQUIRE_FALSE(refused);
    CHECK(refused.error().code == "not-found");
  }
  // ".." at the root stays there, as on every machine.
  CHECK(node.Open("../../saved/log"));
}

// --- owner, mode, labels

constexpr uid_t kOwner = 998;
constexpr gid_t kGroup = 997;

void SetXattr(const fs::path& path, const char* name, const std::string& value) {
  INFO(path << ", " << name);
  REQUIRE(::setxattr(path.c_str(), name, value.data(), value.size(), 0) == 0);
}

// Root in a container may set owners, but not labels.
bool MaySetOwnersAndLabels() {
  const rescue::testing::TemporaryDirectory directory;
  constexpr std::string_view kLabel = "system_u:object_r:etcd_t:s0";
  return ::geteuid() == 0 && ::setxattr(directory.path().c_str(), "security.selinux", kLabel.data(),
                                        kLabel.size(), 0) == 0;
}

// Every kind of file gets its own look, so that a mix-up shows.
void Dress(const fs::path& data) {
  for (const auto& entry : fs::recursive_directory_iterator(data)) {
    const auto& path = entry.path();
    const std::string kind = entry.is_directory() ? "directory" : path.extension().string();
    if (MaySetOwnersAndLabels()) {
      REQUIRE(::lchown(path.c_str(), kOwner, kGroup) == 0);
      SetXattr(path, "security.selinux", "system_u:object_r:etcd" + kind + "_t:s0");
    }
    SetXattr(path, "user.kind", kind);
    const mode_t mode = entry.is_directory() ? 02710 : kind == ".snap" ? 0604 : 0660;
    REQUIRE(::chmod(path.c_str(), mode) == 0);
  }
}

TEST_CASE("NewFilesLookLikeThoseThatTheyReplace", "[exhaustive]") {
  const auto strategy = GENERATE_SAMPLE(kForce, kRestore);
  const bool elsewhere = GENERATE(false, true);
  const Survivor survivor(elsewhere ? "3423-leader-snap" : "3614-snap");
  Dress(survivor.Top() / "etcd");
  if (elsewhere) {
    survivor.MoveLog();
    survivor.LinkLog(survivor.Log());
  }
  const Tree before = survivor.All();
  MustRun(survivor, kApply, strategy);

  const Tree after = survivor.All();
  int made = 0;
  for (const auto& [path, entry] : after) {
    INFO(path);
    const FileStatus& status = entry.status;
    if (before.contains(path)) CHECK(status.attributes == before.at(path).status.attributes);
    if (before.contains(path) || path.starts_with("etcd.etcd-rescue")) continue;
    ++made;
    const bool directory = status.type == FileType::kDirectory;
    const std::string kind = directory ? "directory" : fs::path(path).extension().string();
    const auto& attributes = status.attributes;
    CHECK(attributes.mode == (directory ? 02710U : kind == ".snap" ? 0604U : 0660U));
    CHECK(AsText(attributes.xattrs.at("user.kind")) == kind);
    if (!MaySetOwnersAndLabels()) continue;
    CHECK(attributes.uid == kOwner);
    CHECK(attributes.gid == kGroup);
    CHECK(AsText(attributes.xattrs.at("security.selinux")) ==
          "system_u:object_r:etcd" + kind + "_t:s0");
  }
  CHECK((strategy == kForce || made >= 4));
  MustRun(survivor, kUndo, strategy);
  CHECK(survivor.All() == before);
  if (!MaySetOwnersAndLabels()) {
    rescue::testing::SkipForLackOfPrivileges("setting owners and SELinux labels is not permitted");
  }
}

}  // namespace
}  // namespace rescue::session
