#include "rescue/repair/disks/disposable_files.h"

#include <catch2/catch_all.hpp>

#include "tests/support/fixtures.h"

namespace rescue::session {
namespace {

class NodeVolume {
 public:
  void Add(const std::string& path, std::size_t kib = 4) {
    std::filesystem::create_directories((root() / path).parent_path());
    rescue::testing::WriteFileBytes(root() / path, Bytes(kib * kKiB, std::byte{'x'}));
  }
  const std::filesystem::path& root() const { return directory_.path(); }
  std::unique_ptr<RealFileSystem> Files() const { return RealFileSystem::OpenRoot(root()).value(); }

  std::vector<std::string> Disposable(std::string_view data_directory = "var/lib/etcd",
                                      const std::vector<std::string>& kept = {}) const {
    std::vector<std::string> paths;
    for (const auto& [file, kind] : FindDisposableFiles(*Files(), data_directory, kept)) {
      paths.push_back((kind == DisposableFile::Kind::kOld ? "old " : "log ") + file.path);
    }
    return paths;
  }

 private:
  rescue::testing::TemporaryDirectory directory_;
};

using DisposablePaths = std::vector<std::string>;

TEST_CASE("OldFilesGoBeforeCurrentLogsAndTheLargestFirst") {
  NodeVolume volume;
  volume.Add("var/log/syslog", 400);
  volume.Add("var/log/syslog.1", 100);
  volume.Add("var/cache/apt/archives/a.deb", 200);
  volume.Add("var/log/pods/etcd-backup/sidecar/0.log", 8);
  CHECK(volume.Disposable() == DisposablePaths{"old var/cache/apt/archives/a.deb",
                                               "old var/log/syslog.1", "log var/log/syslog",
                                               "log var/log/pods/etcd-backup/sidecar/0.log"});
}

TEST_CASE("RotatedLogsAreKnownByTheirNames") {
  const std::string name =
      GENERATE("syslog.2.gz", "messages-20260105", "0.log.20260105-101500",
               "audit-2026-01-05T10-15-00.000.log", "system@0005f1-00ab.journal", "a.journal~");
  NodeVolume volume;
  volume.Add("var/log/" + name);
  volume.Add("var/log/system.journal");
  CHECK(volume.Disposable() ==
        DisposablePaths{"old var/log/" + name, "log var/log/system.journal"});
}

TEST_CASE("NothingThatMayBeDataIsDisposable") {
  NodeVolume volume;
  for (const char* path : {"var/lib/containerd/layer.gz", "var/tmp/old.1", "tmp/old.1",
                           "var/log/etcd-backup.tar.gz", "var/log/copy/member/wal/0.tmp",
                           "var/log/store/v2/Full-00000000-00000009-1.gz", "var/log/named/x.gz"}) {
    volume.Add(path);
  }
  std::filesystem::copy(rescue::testing::Unpacked().backend(), volume.root() / "var/log/saved.1");
  CHECK(volume.Disposable("var/lib/etcd", {"var/log/named"}).empty());
  CHECK(volume.Disposable() == DisposablePaths{"old var/log/named/x.gz"});
  CHECK(volume.Disposable("var/log/named").empty());
}

TEST_CASE("NoLinkLeadsToADisposableFile") {
  NodeVolume volume;
  volume.Add("srv/data/file.1");
  volume.Add("var/crash/keep/dump");
  std::filesystem::create_directory_symlink("../srv/data", volume.root() / "var/log");
  std::filesystem::create_directory_symlink("../../srv/data", volume.root() / "var/crash/link");
  std::filesystem::create_symlink("../../srv/data/file.1", volume.root() / "var/crash/file.1");
  CHECK(volume.Disposable() == DisposablePaths{"old var/crash/keep/dump"});
}

TEST_CASE("TheDataDirectoryShowsWhereTheLogsAre") {
  NodeVolume volume;
  for (const char* path : {"log/a.1", "@/var/log/b.1", "var/log/c.1"}) volume.Add(path);
  CHECK(volume.Disposable("lib/etcd") == DisposablePaths{"old log/a.1"});
  CHECK(volume.Disposable("@/var/lib/etcd") == DisposablePaths{"old @/var/log/b.1"});
  CHECK(volume.Disposable("srv/etcd") == DisposablePaths{"old var/log/c.1"});
  // Such a volume is etcd's alone.
  CHECK(volume.Disposable("").empty());
}

TEST_CASE("TheLargestPathsAreSummedUpThreeLevelsDeep") {
  NodeVolume volume;
  volume.Add("var/lib/containerd/a/1", 600);
  volume.Add("var/lib/containerd/b/2", 600);
  volume.Add("swap", 800);
  volume.Add("etc/hostname");
  CHECK(FindLargestPaths(*volume.Files()) ==
        std::vector<report::PathSize>{{"var/lib/containerd", 1200 * kKiB}, {"swap", 800 * kKiB}});
}

TEST_CASE("BinaryLogsAndHardLinksAreNotDisposable") {
  NodeVolume volume;
  for (const char* name : {"mysql/bin.000042", "mysql/bin.index", "linked.1", "syslog.0"}) {
    volume.Add(JoinPath("var/log", name));
  }
  std::filesystem::create_hard_link(volume.root() / "var/log/linked.1", volume.root() / "other");
  CHECK(volume.Disposable() == DisposablePaths{"old var/log/syslog.0"});
}

TEST_CASE("TheSmallestFileThatSufficesIsDeletedOrElseTheLargest") {
  using Kind = DisposableFile::Kind;
  std::vector<DisposableFile> files = {
      {{"900", 900}}, {{"100", 100}}, {{"59", 59}}, {{"empty", 0}}, {{"current", 60}, Kind::kLog}};
  CHECK(TakeBestFit(files, Kind::kOld, 60).value().file.path == "100");
  CHECK(TakeBestFit(files, Kind::kOld, 1000).value().file.path == "900");
  CHECK(TakeBestFit(files, Kind::kOld, 60).value().file.path == "59");
  CHECK_FALSE(TakeBestFit(files, Kind::kOld, 1));
  CHECK(TakeBestFit(files, Kind::kOld, 0).value().file.path == "empty");
}

TEST_CASE("TheConfirmationNamesEveryCurrentLog") {
  report::DiskPreparation preparation;
  preparation.full.emplace();
  for (const char* name : {"a", "b", "c", "d", "audit.log"}) {
    preparation.deleted.push_back({JoinPath("var/log", name), 1});
  }
  preparation.current_logs = {preparation.deleted.back()};
  CHECK(report::PreparationLines(preparation, /*is_written=*/false)
            .at(1)
            .text.text()
            .starts_with("the current log /var/log/audit.log (1 B), besides 4 files"));
}

}  // namespace
}  // namespace rescue::session
