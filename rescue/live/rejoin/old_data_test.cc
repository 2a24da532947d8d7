#include "rescue/live/rejoin/old_data.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/live/local/directories.h"
#include "rescue/live/rejoin/member_files.h"
#include "tests/support/fixtures.h"
#include "tests/support/forwarding_file_system.h"

namespace rescue::rejoin {
namespace {

// A real member's directory, on which the first run has placed its guard.
struct GuardedDirectory {
  GuardedDirectory() {
    REQUIRE(files.Begin({}));
    REQUIRE(files.PlaceGuard(StopNothing));
  }
  static Status StopNothing(const datadir::Target&, const std::string&) { return {}; }
  DataPosition Position() const { return ReadOldData(target).value().Position(); }
  std::string NextRun() const { return NextKeptData(target).value().name; }
  // As an operator who copies the old data back does.
  void CopyBack() const {
    using std::filesystem::copy_options;
    std::filesystem::copy(unpacked.data() + "/before-rejoin-1/member", unpacked.data() + "/member",
                          copy_options::recursive | copy_options::overwrite_existing);
  }

  const rescue::testing::Unpacked unpacked;
  const datadir::Target target = live::OpenDirectory(unpacked.data(), "").value();
  const DataPosition original = Position();
  MemberFiles files{target, NextKeptData(target).value()};
};

TEST_CASE("TheOldDataIsReadWholeAtEveryStageOfItsMove") {
  GuardedDirectory run;
  REQUIRE(run.original.last_index > 0);
  REQUIRE(run.original.revision > 1);
  CHECK(run.Position() == run.original);
  CHECK(ReadOldData(run.target).value().findings->log->end.kind == raftlog::LogEndKind::kClean);

  REQUIRE(run.files.MoveAside(GuardedDirectory::StopNothing));
  CHECK(run.Position() == run.original);
  CHECK(run.NextRun() == "before-rejoin-1");
  CHECK(run.files.TakeBack() == false);

  REQUIRE(run.target.data->Remove("member/snap"));
  REQUIRE(run.target.data->Rename("before-rejoin-1/member/snap", "member/snap"));
  CHECK(run.Position() == run.original);
  CHECK(run.NextRun() == "before-rejoin-1");
}

TEST_CASE("ALeftoverMarkerDoesNotLeadToTheFilesOfItsRun") {
  GuardedDirectory run;
  REQUIRE(run.files.MoveAside(GuardedDirectory::StopNothing));
  SECTION("the new WAL was seeded") {
    REQUIRE(run.files.Seed({7, 8}));
    CHECK(run.Position() == DataPosition{8, 7});
  }
  SECTION("other data was put beside the guard") { run.CopyBack(); }
  SECTION("the guard was removed in the middle of the move") {
    REQUIRE(run.target.data->Remove("member/snap"));
    REQUIRE(run.target.data->Rename("before-rejoin-1/member/snap", "member/snap"));
    REQUIRE(run.target.data->Remove(datadir::kRejoinGuard));
  }
  CHECK(!FindInterruptedMove(run.target).value());
  CHECK(run.NextRun() == "before-rejoin-2");
}

TEST_CASE("ARunThatHasMovedNothingIsTakenBackWithoutATrace") {
  GuardedDirectory run;
  CHECK(run.files.TakeBack() == true);
  CHECK(!run.target.data->Stat(datadir::kRejoinGuard));
  CHECK(!run.target.data->Stat("before-rejoin-1"));
  CHECK(run.Position() == run.original);
}

// Shows a WAL as it is while etcd writes it: the first `torn_reads` reads of a sector find zeros.
class FilesWithTornWal final : public rescue::testing::ForwardingFileSystem {
 public:
  FilesWithTornWal(rescue::testing::MemoryFileSystem& files, ByteRange sector, int torn_reads)
      : ForwardingFileSystem(files), sector_(sector), torn_reads_(torn_reads) {}

  Result<std::unique_ptr<ReadableFile>> Open(std::string_view path) const override {
    auto file = files_.Open(path);
    if (!file || !path.ends_with(".wal")) return file;
    return std::make_unique<Segment>(*std::move(file), *this);
  }

 private:
  class Segment final : public ForwardingFile {
   public:
    Segment(std::unique_ptr<ReadableFile> file, const FilesWithTornWal& owner)
        : ForwardingFile(std::move(file)), owner_(owner) {}

    Result<std::size_t> ReadAt(std::uint64_t offset, std::span<std::byte> into) const override {
      auto count = base_->ReadAt(offset, into);
      const ByteRange sector = owner_.sector_;
      const bool has_sector = offset <= sector.offset && sector.end() <= offset + into.size();
      if (has_sector && owner_.torn_reads_ > 0) {
        --owner_.torn_reads_;
        std::ranges::fill(into.subspan(sector.offset - offset, sector.length), std::byte{0});
      }
      return count;
    }

   private:
    const FilesWithTornWal& owner_;
  };

  const ByteRange sector_;
  mutable int torn_reads_;
};

TEST_CASE("AWalThatIsBeingWrittenIsNotTakenForCorrupt") {
  const rescue::testing::Unpacked unpacked;
  datadir::Target target = live::OpenDirectory(unpacked.data(), "").value();
  const auto read_log = [&] { return ReadOldData(target).value().findings.value().log.value(); };
  const raftlog::Log whole = read_log();
  rescue::testing::MemoryFileSystem memory;
  for (const std::string& path : {whole.end.path, std::string(etcd::kBackendPath)}) {
    memory.AddFile(path, rescue::testing::ReadFileBytes(JoinPath(unpacked.data(), path)));
  }
  constexpr std::uint64_t kSector = 512;
  const ByteRange middle = {whole.end.offset / 2 / kSector * kSector, kSector};
  const auto read_torn = [&](int reads) {
    target.data = std::make_unique<FilesWithTornWal>(memory, middle, reads);
    return read_log();
  };

  const raftlog::Log log = read_torn(1);
  CHECK(log.end.kind == raftlog::LogEndKind::kClean);
  CHECK(log.last_index() == whole.last_index());
  CHECK(read_torn(std::numeric_limits<int>::max()).end.kind == raftlog::LogEndKind::kDamaged);
}

}  // namespace
}  // namespace rescue::rejoin
