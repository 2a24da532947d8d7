// Room on the disk: what a change needs, and that it is asked for before the first write.
#include <catch2/catch_test_macros.hpp>

#include "rescue/common/base/mounted_file_system.h"
#include "rescue/common/edit/executor.h"
#include "rescue/common/edit/scenarios_testing.h"
#include "tests/support/fixtures.h"
#include "tests/support/forwarding_file_system.h"
#include "tests/support/tree_snapshot.h"

namespace rescue::edit {
namespace {

using rescue::testing::FirstDifference;
using rescue::testing::ForwardingFileSystem;
using rescue::testing::kSame;
using rescue::testing::MemoryFileSystem;
using rescue::testing::Tree;
using rescue::testing::TreeOf;
using testing::Filled;
using testing::kJournals;

std::uint64_t GrowthIn(const SpaceNeed& need) {
  std::uint64_t bytes = 0;
  for (const Growth& one : need.growth) bytes += one.bytes;
  return bytes;
}

TEST_CASE("Refuses before the first write when there is no room, and not one byte earlier") {
  const auto files = Filled();
  const Tree before = TreeOf(*files);
  const EditList edits = testing::RebuildPlan({});
  const auto need = ComputeSpaceNeed(*files, edits);
  REQUIRE(need);
  std::uint64_t enough = need->journal_bytes;
  files->SetFreeSpace(enough);
  const auto refused = Apply(*files, *files, kJournals, edits, "");
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == "no-space");
  CHECK(refused.error().kind == ErrorKind::kRefused);
  CHECK(refused.error().message.find("nothing was changed") != std::string::npos);
  CHECK(refused.error().hint.text().contains("--journal DIR"));
  CHECK(FirstDifference(TreeOf(*files), before) == kSame);
  files->SetFreeSpace(enough + GrowthIn(*need) + 12'288);
  const auto applied = Apply(*files, *files, kJournals, edits, "");
  REQUIRE(applied);
  CHECK(applied->journal_bytes == need->journal_bytes);
}

TEST_CASE("An append inside a preallocated segment works on a full disk") {
  const auto data = Filled();
  data->SetFreeSpace(0);
  MemoryFileSystem journals;
  CHECK(GrowthIn(*ComputeSpaceNeed(*data, testing::AppendPlan())) == 0);
  CHECK(Apply(*data, journals, "", testing::AppendPlan(), ""));
}

// A file that has holes, or is as large as it says.
class Sparse final : public ForwardingFileSystem {
 public:
  Sparse(MemoryFileSystem& files, std::string path, bool hole)
      : ForwardingFileSystem(files), path_(std::move(path)), hole_(hole) {}

  Result<std::unique_ptr<ReadableFile>> Open(std::string_view path) const override {
    ASSIGN_OR_RETURN(auto file, files_.Open(path));
    return std::make_unique<File>(std::move(file), hole_ && path == path_);
  }

 private:
  class File final : public ReadableFile {
   public:
    File(std::unique_ptr<ReadableFile> file, bool hole) : file_(std::move(file)), hole_(hole) {}
    std::uint64_t size() const override { return file_->size(); }
    std::uint64_t allocated() const override { return hole_ ? 0 : 65'536; }
    std::uint64_t unallocated(std::uint64_t, std::uint64_t length) const override {
      return hole_ ? length : 0;
    }
    Result<std::size_t> ReadAt(std::uint64_t offset, std::span<std::byte> into) const override {
      return file_->ReadAt(offset, into);
    }

   private:
    std::unique_ptr<ReadableFile> file_;
    bool hole_;
  };
  std::string path_;
  bool hole_;
};

TEST_CASE("An append into a hole needs a block, and is refused without one") {
  const auto files = Filled();
  const Tree before = TreeOf(*files);
  files->SetFreeSpace(0);
  MemoryFileSystem journals;
  Sparse data(*files, "member/wal/1.wal", true);
  const std::uint64_t need = GrowthIn(*ComputeSpaceNeed(data, testing::AppendPlan()));
  CHECK(need == 8'192);  // two writes, each in whole blocks
  const auto refused = Apply(data, journals, "", testing::AppendPlan(), "");
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == "no-space");
  // The journal is elsewhere already.
  CHECK_FALSE(refused.error().hint.text().contains("--journal"));
  CHECK(FirstDifference(TreeOf(*files), before) == kSame);
  files->SetFreeSpace(need);
  CHECK(Apply(data, journals, "", testing::AppendPlan(), ""));
}

TEST_CASE("What a cut gives back is there for the edits after it, not for those before") {
  const auto files = Filled();
  Sparse data(*files, "", false);
  const Edit cut = Truncate{"member/wal/0.wal", 0};
  const Edit make = CreateFile{"member/wal/9.wal", Bytes(20'000, std::byte{1}), {}};
  CHECK(GrowthIn(*ComputeSpaceNeed(data, {cut, Remove{"member/wal/0.wal"}, make})) == 0);
  CHECK(GrowthIn(*ComputeSpaceNeed(data, {make, cut})) == 20'480 + 4'096);
  CHECK(GrowthIn(*ComputeSpaceNeed(data, {Remove{"member/wal/0.wal"}, make})) > 20'000);
}

TEST_CASE("A cut gives back what the rest cannot hold, under each of the file's names") {
  const auto files = Filled();
  Sparse data(*files, "", false);  // 65536 bytes of storage each
  const Edit make = CreateFile{"member/wal/9.wal", Bytes(50'000, std::byte{1}), {}};
  const auto need = [&](EditList edits) {
    edits.push_back(make);
    return GrowthIn(*ComputeSpaceNeed(data, edits));
  };
  const std::uint64_t whole = 53'248 + 4'096;
  CHECK(need({}) == whole);
  CHECK(need({Truncate{"member/wal/0.wal", 50'000}}) == whole - (65'536 - 53'248));
  CHECK(need({Truncate{"member/wal/0.wal", 4'097}}) == whole - (65'536 - 8'192));
  const Edit moved = Rename{"member/wal/0.wal", "member/wal/8.wal"};
  const auto twice =
      need({Truncate{"member/wal/0.wal", 50'000}, moved, Truncate{"member/wal/8.wal", 50'000}});
  CHECK(twice == need({Truncate{"member/wal/0.wal", 50'000}}) + 4'096);
  CHECK(need({Truncate{"member/wal/0.wal", 50'000}, moved, Truncate{"member/wal/8.wal", 10}}) == 0);
}

TEST_CASE("Each storage has its own room, and the journal shares one of them") {
  auto below = std::make_unique<MemoryFileSystem>();
  auto mounted = std::make_unique<MemoryFileSystem>();
  MemoryFileSystem& data_room = *below;
  MemoryFileSystem& log_room = *mounted;
  REQUIRE(below->MakeDirectory("member", {}));
  MountedFileSystem data(std::move(below), "member/wal", std::move(mounted));
  const Bytes content(20'000, std::byte{1});
  const EditList edits = {CreateFile{"member/db", content, {}},
                          CreateFile{"member/wal/0.wal", content, {}}};
  const auto need = ComputeSpaceNeed(data, edits);
  REQUIRE(need);
  CHECK(need->growth.size() == 2);
  const std::uint64_t each = 20'480 + 4'096;
  CHECK(GrowthIn(*need) == 2 * each);
  MemoryFileSystem journals;
  for (MemoryFileSystem* full : {&data_room, &log_room}) {
    data_room.SetFreeSpace(each);
    log_room.SetFreeSpace(each);
    CHECK(HasRoomFor(data, *need).value());
    full->SetFreeSpace(each - 1);
    CHECK_FALSE(HasRoomFor(data, *need).value());
    const auto refused = Apply(data, journals, "", edits, "");
    REQUIRE_FALSE(refused);
    CHECK(refused.error().code == "no-space");
  }
  data_room.SetFreeSpace(each + need->journal_bytes);
  log_room.SetFreeSpace(each);
  const auto shared = Apply(data, data_room, "journals", edits, "");
  REQUIRE_FALSE(shared);
  CHECK(shared.error().message.find("journal and the new files") != std::string::npos);
  CHECK(Apply(data, journals, "", edits, ""));
}

TEST_CASE("The journal of an append is small, whatever the size of the files") {
  const auto need = ComputeSpaceNeed(*Filled(), testing::AppendPlan());
  REQUIRE(need);
  CHECK(need->journal_bytes < 4'096);
}

TEST_CASE("A segment of zeros that is cut off or removed costs nothing in the journal") {
  MemoryFileSystem files;
  files.AddFile("wal", testing::Pattern(1'000, 1));
  REQUIRE(files.Truncate("wal", 64 * kMiB));
  const auto cut = ComputeSpaceNeed(files, {Truncate{"wal", 500}});
  REQUIRE(cut);
  CHECK(cut->journal_bytes < 70'000);
  const auto removed = ComputeSpaceNeed(files, {Remove{"wal"}});
  REQUIRE(removed);
  CHECK(removed->journal_bytes < 70'000);
}

TEST_CASE("Space for what is built is asked for before the first write") {
  const auto files = Filled();
  const Tree before = TreeOf(*files);
  testing::PatternBuilder builder;
  files->SetFreeSpace(60'000);
  const auto refused = Apply(*files, *files, kJournals, testing::RestorePlan({}), "", &builder);
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == "no-space");
  CHECK(FirstDifference(TreeOf(*files), before) == kSame);
}

}  // namespace
}  // namespace rescue::edit
