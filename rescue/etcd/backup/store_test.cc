// Which objects a folder has, and which of them lead where.
#include "rescue/etcd/backup/store.h"

#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>
#include <catch2/generators/catch_generators_range.hpp>
#include <filesystem>

#include "rescue/common/base/real_file_system.h"
#include "rescue/etcd/backup/store_testing.h"
#include "rescue/etcd/backup/survey.h"

namespace rescue::backup {
namespace {

using testing::History;
using testing::StoreFolder;

TEST_CASE("BothLayoutsAreFoundSideBySideAndWithoutAPrefix") {
  const History history = testing::SampleHistory(60);
  StoreFolder folder;
  folder.In("etcd-main/v1/Backup-100").Full(history, 20, 100);
  folder.Delta(history, 21, 30, 101);
  folder.In("etcd-main/v2").Full(history, 40, 200);
  folder.Delta(history, 41, 61, 201);
  const auto view = testing::OpenBackupFiles(folder.path().string());
  REQUIRE(view);
  for (const char* root : {"", "etcd-main"}) {
    const auto catalogue = ListStore(**view, root);
    REQUIRE(catalogue);
    const auto store = OnlyStore(*catalogue);
    REQUIRE(store);
    CHECK(store->prefix == "etcd-main");
    REQUIRE(store->objects.size() == 4);
    CHECK(store->objects.front().layout == 1);
    CHECK(store->objects.back().layout == 2);
    CHECK(ChooseChain(*store, {})->reachable == 61);
    CHECK(ChooseChain(*store, 25)->full.layout == 1);
  }
  CHECK(OnlyStore(*ListStore(**view, "etcd-main/v1"))->objects.size() == 2);
  CHECK(OnlyStore(*ListStore(**view, "etcd-main/v1/Backup-100"))->objects.size() == 2);
  CHECK(OnlyStore(*ListStore(**view, "etcd-main/v2"))->objects.size() == 2);
}

// What garbage collection has left of years. Whoever opens one of them fails.
class WithOldDeltas final : public FileView {
 public:
  static constexpr std::int64_t kCount = 500'000;
  explicit WithOldDeltas(const FileView& base) : base_(base) {}

  Result<std::unique_ptr<ReadableFile>> Open(std::string_view path) const override {
    if (IsOld(path)) return Fail(ErrorKind::kOther, "io", "an old delta was opened");
    return base_.Open(path);
  }
  Result<FileStatus> Stat(std::string_view path) const override {
    return IsOld(path) ? FileStatus{FileType::kRegular, 1000, {}, 0} : base_.Stat(path);
  }
  Result<std::vector<DirectoryEntry>> List(std::string_view path) const override {
    auto entries = base_.List(path);
    for (std::int64_t time = 0; entries && path == "etcd/v2" && time < kCount; ++time) {
      entries->push_back({fmt::format("{}{:07}", kOld, time), FileType::kRegular});
    }
    return entries;
  }

 private:
  static constexpr std::string_view kOld = "Incr-00000002-00000020-1";
  static bool IsOld(std::string_view path) { return path.contains(kOld); }

  const FileView& base_;
};

TEST_CASE("HalfAMillionOldObjectsAreOnlyNames") {
  const History history = testing::SampleHistory(60);
  StoreFolder folder;
  folder.Full(history, 40, 20'000'000);
  folder.Delta(history, 41, 61, 20'000'001);
  const auto view = testing::OpenBackupFiles(folder.path().string());
  const WithOldDeltas files(**view);
  const auto store = OnlyStore(ListStore(files, "").value());
  REQUIRE(store);
  CHECK(store->objects.size() == WithOldDeltas::kCount + 2);
  const auto chain = ChooseChain(*store, {}, ReadContents(files, "", ""));
  REQUIRE(chain);
  CHECK(chain->reachable == 61);
  CHECK(chain->deltas.size() == 1);
}

TEST_CASE("TwoStoresInOneFolderMustBeToldApart") {
  const History history = testing::SampleHistory(10);
  StoreFolder folder;
  folder.In("etcd-main/v2").Full(history, 11, 100);
  folder.In("etcd-events/v2").Full(history, 11, 100);
  const auto view = testing::OpenBackupFiles(folder.path().string());
  const auto catalogue = ListStore(**view, "");
  REQUIRE(catalogue);
  const auto store = OnlyStore(*catalogue);
  REQUIRE_FALSE(store);
  CHECK(store.error().code == "several-stores");
  CHECK(store.error().message.starts_with("found backups in 2 directories: "));
  CHECK(OnlyStore(*ListStore(**view, "etcd-events")));
  CHECK(OnlyStore(*ListStore(**view, "etcd-main/v2")));
  const auto nowhere = ListStore(**view, "nowhere");
  if (!nowhere) CHECK(nowhere.error().code == "not-found");
  CHECK(OnlyStore(nowhere.value_or(Catalogue())).error().code == "no-backup");
}

TEST_CASE("ForeignFilesAndLinksAreListedAndLeftAlone") {
  const History history = testing::SampleHistory(10);
  StoreFolder folder;
  folder.Full(history, 11, 100);
  folder.File("etcd/v2/README.txt", AsBytes("x"));
  folder.File("etcd/v2/Incr-00000012-00000013", AsBytes("x"));
  folder.File("etcd/v2/.tmp/Incr-00000012-00000013-101", AsBytes("x"));
  std::filesystem::create_symlink("/etc/passwd",
                                  folder.path() / "etcd/v2/Full-00000000-00000099-999");
  std::filesystem::create_directory_symlink("/", folder.path() / "etcd/v2/more");
  std::filesystem::create_directories(folder.path() / "etcd/v2/Incr-00000012-00000013-102");
  const auto view = testing::OpenBackupFiles(folder.path().string());
  const auto catalogue = ListStore(**view, "");
  REQUIRE(catalogue);
  CHECK(OnlyStore(*catalogue)->objects.size() == 1);
  CHECK(catalogue->foreign_count == 5);
  std::vector<std::string> paths;
  for (const auto& foreign : catalogue->foreign) paths.push_back(foreign.path);
  CHECK(paths == std::vector<std::string>{"etcd/v2/.tmp", "etcd/v2/Full-00000000-00000099-999",
                                          "etcd/v2/Incr-00000012-00000013", "etcd/v2/README.txt",
                                          "etcd/v2/more"});
}

TEST_CASE("ASurveySaysWhatEveryObjectHolds") {
  const auto compression =
      GENERATE(Compression::kNone, Compression::kGzip, Compression::kZlib, Compression::kLzw);
  const History history = testing::SampleHistory(120);
  StoreFolder folder(compression);
  folder.Full(history, 50, 100, /*held=*/53);
  folder.Delta(history, 51, 90, 101);
  folder.Delta(history, 91, 121, 102);
  const auto view = testing::OpenBackupFiles(folder.path().string());
  const auto store = OnlyStore(*ListStore(**view, ""));
  REQUIRE(store);
  const Contents contents = ReadContents(**view, "", "");
  const auto survey = SurveyStore(**view, *store, contents);
  REQUIRE(survey);
  CHECK(survey->reachable == 121);
  CHECK_FALSE(survey->obstacle);
  REQUIRE(survey->objects.size() == 3);
  REQUIRE(survey->objects[0].snapshot);
  CHECK(survey->objects[0].snapshot->verdict == Verdict::kTrailerMatches);
  CHECK(survey->objects[0].snapshot->revision == 53);
  const auto& writes = history.writes();
  const auto in_second =
      std::ranges::count_if(writes, [](const auto& write) { return write.revision.main > 90; });
  const auto deleted = std::ranges::count_if(
      writes, [](const auto& write) { return write.revision.main > 90 && write.tombstone; });
  CHECK(survey->objects[2].events == static_cast<std::uint64_t>(in_second));
  CHECK(survey->objects[2].deletions == static_cast<std::uint64_t>(deleted));
  CHECK(deleted > 0);
  CHECK(contents.held(store->objects.front()) == 53U);
}

TEST_CASE("ADamagedDeltaEndsWhatCanBeReached") {
  const History history = testing::SampleHistory(120);
  StoreFolder folder;
  folder.Full(history, 50, 100);
  folder.Delta(history, 51, 90, 101);
  const std::string damaged = folder.Delta(history, 91, 100, 102);
  folder.Delta(history, 101, 121, 103);
  Bytes content = rescue::testing::ReadFileBytes(folder.path() / damaged);
  content.back() ^= std::byte{1};
  folder.File(damaged, content);
  const auto view = testing::OpenBackupFiles(folder.path().string());
  const Contents contents = ReadContents(**view, "", "");
  const auto survey = SurveyStore(**view, *OnlyStore(*ListStore(**view, "")), contents);
  REQUIRE(survey);
  CHECK(survey->reachable == 90);
  REQUIRE(survey->obstacle);
  CHECK(survey->obstacle->code == "delta-hash-mismatch");
}

TEST_CASE("AFullThatEndsBeforeItsNameIsDamaged") {
  const History history = testing::SampleHistory(60);
  StoreFolder folder;
  folder.Full(history, 50, 100, /*held=*/40);
  const auto view = testing::OpenBackupFiles(folder.path().string());
  const Contents contents = ReadContents(**view, "", "");
  const auto survey = SurveyStore(**view, *OnlyStore(*ListStore(**view, "")), contents);
  REQUIRE(survey);
  REQUIRE(survey->obstacle);
  CHECK(survey->obstacle->code == "full-short");
  CHECK(survey->reachable == 0);
}

}  // namespace
}  // namespace rescue::backup
