// Holes in the WAL, and sectors that are known to be destroyed: a loss is stated if there may be
// one, and only then.
#include <catch2/catch_all.hpp>

#include "rescue/common/base/whole_file.h"
#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/inspect/diagnosis.h"
#include "rescue/etcd/inspect/zeroed_sectors.h"
#include "rescue/etcd/mvcc/history_testing.h"
#include "rescue/etcd/plan/plan.h"
#include "rescue/etcd/plan/plan_text.h"
#include "tests/support/fixtures.h"
#include "tests/support/memory_file_system.h"

namespace rescue::etcd {
namespace {

constexpr std::uint64_t kTestSector = 4 * kKiB;

// One range of one file reads as zeros.
class WithHole final : public FileView {
 public:
  WithHole(const FileView& base, std::string path, ByteRange hole, bool is_known)
      : path_(std::move(path)),
        known_(is_known ? std::vector{hole} : std::vector<ByteRange>()),
        edits_{edit::WriteRange{path_, hole.offset, Bytes(hole.length)}},
        zeroed_(edit::MakeOverlay(base, edits_).value()) {}

  Result<std::unique_ptr<ReadableFile>> Open(std::string_view path) const override {
    ASSIGN_OR_RETURN(auto file, zeroed_->Open(path));
    if (path != path_) return file;
    return std::make_unique<File>(std::move(file), known_);
  }
  Result<FileStatus> Stat(std::string_view path) const override { return zeroed_->Stat(path); }
  Result<std::vector<DirectoryEntry>> List(std::string_view path) const override {
    return zeroed_->List(path);
  }

 private:
  class File final : public ReadableFile {
   public:
    File(std::unique_ptr<ReadableFile> base, std::vector<ByteRange> known)
        : base_(std::move(base)), known_(std::move(known)) {}
    std::uint64_t size() const override { return base_->size(); }
    std::vector<ByteRange> destroyed() const override { return known_; }
    Result<std::size_t> ReadAt(std::uint64_t offset, std::span<std::byte> into) const override {
      return base_->ReadAt(offset, into);
    }

   private:
    std::unique_ptr<ReadableFile> base_;
    std::vector<ByteRange> known_;
  };

  std::string path_;
  std::vector<ByteRange> known_;
  edit::EditList edits_;
  std::unique_ptr<FileView> zeroed_;
};

// A real survivor whose WAL ends soon after its last record, which is quicker to search.
struct ShortWal : rescue::testing::Unpacked {
  ShortWal() : Unpacked("3516-leader") {
    REQUIRE(files->Truncate(end.path, end.offset + 4 * kTestSector));
  }
  ByteRange SectorOf(std::uint64_t offset) const {
    return {offset / kTestSector * kTestSector, kTestSector};
  }

  std::unique_ptr<RealFileSystem> files = Files();
  Findings intact = Inspect(*files).value();
  raftlog::LogEnd end = intact.log->end;
};

Plan PlanNewWal(const FileView& data, const Findings& findings) {
  PlanOptions options;
  options.strategy = Strategy::kRestore;
  options.keep_ids = options.accept_loss = options.accept_cut_tail = true;
  auto plan = MakePlan(data, findings, options);
  if (!plan) FAIL(plan.error().message);
  return *std::move(plan);
}

TEST_CASE("ADestroyedSectorInTheAppliedPartOfTheWalLosesNothing") {
  const ShortWal survivor;
  const std::uint64_t applied =
      survivor.intact.log->Find(survivor.intact.ConsistentIndex())->record_offset;
  REQUIRE(applied > 4 * kTestSector);
  const WithHole data(*survivor.files, survivor.end.path, survivor.SectorOf(applied / 2), true);
  const Findings findings = Inspect(data).value();
  const Plan plan = PlanNewWal(data, findings);
  CAPTURE(ListLost(plan.facts), DescribeFacts(plan.facts).lost_details, findings.ConsistentIndex());
  CHECK(plan.facts.loss.none());
  CHECK(plan.wal.commit_after == survivor.intact.LastIndex());
  CHECK(DescribeFacts(plan.facts).at_risk ==
        DescribeFacts(PlanNewWal(*survivor.files, survivor.intact).facts).at_risk);
  for (const Diagnosis& diagnosis : Diagnose(findings)) {
    CAPTURE(diagnosis.text);
    CHECK(diagnosis.code != "backend-damaged");
    CHECK_FALSE(diagnosis.text.contains("older"));
  }
}

// The disk may have dropped other writes too.
TEST_CASE("AnUnexplainedHoleBesideUnverifiedValuesIsALoss") {
  const ShortWal survivor;
  const std::uint64_t applied =
      survivor.intact.log->Find(survivor.intact.ConsistentIndex())->record_offset;
  const WithHole data(*survivor.files, survivor.end.path, survivor.SectorOf(applied / 2), false);
  const Findings findings = Inspect(data).value();
  CHECK_FALSE(PlanNewWal(data, findings).facts.loss.none());
  CHECK_FALSE(IsWalOlder(findings));
  CHECK_FALSE(findings.recovery.is_corrupt());
}

TEST_CASE("AHoleInAnEntryThatWasNotAppliedIsALoss") {
  const ShortWal survivor;
  REQUIRE(survivor.intact.tail.entries > 0);
  const auto* const entry = survivor.intact.log->Find(survivor.intact.ConsistentIndex() + 1);
  const WithHole data(*survivor.files, survivor.end.path, survivor.SectorOf(entry->data_offset),
                      true);
  CHECK_FALSE(PlanNewWal(data, Inspect(data).value()).facts.loss.none());
}

TEST_CASE("ADestroyedEndOfTheWalIsNoTornWrite") {
  const ShortWal survivor;
  // From the start of a record, the zeros even look like a clean end.
  const std::uint64_t last = survivor.intact.log->entries.back().record_offset;
  const std::uint64_t start = last + GENERATE(0U, 16U);
  const ByteRange hole{start, survivor.end.offset - start};
  const WithHole unnoticed(*survivor.files, survivor.end.path, hole, false);
  CHECK_FALSE(WalHasLostWrites(Inspect(unnoticed).value()));

  const WithHole data(*survivor.files, survivor.end.path, hole, true);
  const Plan plan = PlanNewWal(data, Inspect(data).value());
  CHECK_FALSE(plan.facts.loss.has_upper_bound());

  // The same after an earlier hole, from which the records are found by a search.
  const WithHole both(data, survivor.end.path, survivor.SectorOf(2 * kTestSector), false);
  const WithHole known(both, survivor.end.path, hole, true);
  CHECK_FALSE(PlanNewWal(known, Inspect(known).value()).facts.loss.none());
}

TEST_CASE("AZeroedEndOfTheWalStaysALossUntilItIsRepaired") {
  const ShortWal survivor;
  const std::uint64_t start = survivor.intact.log->entries.back().record_offset;
  const ByteRange hole{start, survivor.end.offset - start};
  const auto [path, record] =
      RecordZeroedSectors(WithHole(*survivor.files, survivor.end.path, hole, true),
                          survivor.end.path)
          .value();
  REQUIRE(survivor.files->WriteAt(survivor.end.path, hole.offset, Bytes(hole.length)));
  CHECK_FALSE(WalHasLostWrites(Inspect(*survivor.files).value()));
  REQUIRE(WriteWhole(*survivor.files, path, OwnAttributes(0600), AsBytes(record)));
  const Findings findings = Inspect(*survivor.files).value();
  CHECK(WalHasLostWrites(findings));

  const Plan plan = PlanNewWal(*survivor.files, findings);
  CHECK_FALSE(plan.facts.loss.none());
  CHECK_FALSE(
      WalHasLostWrites(Inspect(*edit::MakeOverlay(*survivor.files, plan.edits).value()).value()));
}

TEST_CASE("ADestroyedSectorAfterTheEndOfTheWalIsHarmless") {
  const ShortWal survivor;
  const WithHole data(*survivor.files, survivor.end.path,
                      survivor.SectorOf(survivor.end.offset + 2 * kTestSector), true);
  CHECK(Inspect(data).value().log->end.kind == raftlog::LogEndKind::kClean);
}

TEST_CASE("ADestroyedSectorInALargeValueNamesItsKey") {
  using bolt::testing::TestFile;
  // With zeros of its own before the sector, nothing in the value shows the damage.
  std::string value(5 * kTestSector, 'v');
  std::fill_n(value.begin() + kTestSector, kTestSector, '\0');
  const testing::Write write{
      .revision = {2, 0}, .key = "/large", .value = value, .create_revision = 2, .version = 1};
  TestFile file;
  const std::uint64_t leaf =
      file.Leaf({{testing::RevisionKey(write.revision), testing::KeyValue(write)}});
  file.Finish(
      file.Leaf({TestFile::BucketAt("key", leaf), TestFile::BucketAt("meta", file.Leaf({}))}));
  rescue::testing::MemoryFileSystem files;
  files.AddFile(kBackendPath, file.bytes());

  const bool is_known = GENERATE(false, true);
  const WithHole data(files, std::string(kBackendPath), {(leaf + 2) * kTestSector, kTestSector},
                      is_known);
  const AffectedKeys keys = Inspect(data).value().recovery.loss.keys;
  CHECK(keys.Count(Harm::kCorrupt) == (is_known ? 1 : 0));
  CHECK(keys.names.contains("/large") == is_known);

  // Once the sector is overwritten, only the record shows it, until the key is written again.
  const auto [path, record] = RecordZeroedSectors(data, std::string(kBackendPath)).value();
  const Bytes zeroed = testing::RecordsOf(data).begin()->second;
  std::vector<bolt::testing::Item> items = {
      {testing::RevisionKey(write.revision), std::string(AsText(zeroed))}};
  const bool is_deleted = GENERATE(false, true);
  if (is_deleted)
    items.push_back(
        {testing::RevisionKey({3, 0}, true), testing::KeyValue({{3, 0}, "/large", "", true})});
  TestFile moved;
  const std::uint64_t meta = moved.Leaf({});
  moved.Finish(
      moved.Leaf({TestFile::BucketAt("key", moved.Leaf(items)), TestFile::BucketAt("meta", meta)}));
  rescue::testing::MemoryFileSystem later;
  later.AddFile(kBackendPath, moved.bytes());
  later.AddFile(path, AsBytes(record));
  CHECK(Inspect(later).value().recovery.is_corrupt() == (is_known && !is_deleted));
}

}  // namespace
}  // namespace rescue::etcd
