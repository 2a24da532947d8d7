// Reusing earlier findings saves reads, and never changes a result.
#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>

#include "rescue/common/edit/edited_view.h"
#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/inspect/kept_pages.h"
#include "rescue/etcd/mvcc/record_check.h"
#include "rescue/etcd/raftlog/frame.h"
#include "tests/support/fixtures.h"

namespace rescue::etcd {
namespace {

using rescue::testing::BytesReadBy;

std::string SummaryOfCheck(const Result<bolt::CheckReport>& check) {
  if (!check) return check.error().message;
  std::string text = fmt::format("{} {} {} {}", check->reachable, check->free,
                                 check->unreadable_count, check->odd_overflows);
  for (const auto& it : check->problems) text += fmt::format("\n{} {}", it.page, it.reason);
  for (const auto& it : check->buckets) text += fmt::format("\n{} {}", it.name, it.keys);
  return text;
}

std::string SummaryOfLog(const Result<raftlog::Log>& log) {
  if (!log) return log.error().message;
  std::string text =
      fmt::format("{} {} {} {} {} {} {} {}", log->entries.size(), log->last_index(),
                  log->marks.size(), log->hard_state.value_or(raftlog::HardState()).commit,
                  log->end.offset, log->end.crc, log->end.nonzero_end, log->end.reason);
  for (const auto& it : log->segments) text += fmt::format("\n{} {}", it.used, it.records);
  return text;
}

TEST_CASE("ACheckOfOnlyTheEditedPagesFindsWhatAFullCheckFinds", "[exhaustive]") {
  const rescue::testing::Unpacked survivor("3614-snap");
  const auto files = survivor.Files();
  const Bytes content = rescue::testing::ReadFileBytes(survivor.backend());
  bolt::CheckOptions options;
  options.records = &kRecordRules;
  options.keeps_survey = true;
  const auto check = [&](const edit::EditList& edits, const bolt::CheckReport* earlier) {
    options.earlier = earlier;
    return bolt::Check(*edit::MakeOverlay(*files, edits).value()->Open(kBackendPath).value(),
                       options);
  };
  const std::uint64_t size = check({}, nullptr)->pages * 4096;
  std::mt19937 random(96);  // NOLINT(cert-msc32-c,cert-msc51-cpp): a repeatable test
  const auto damage = [&]() -> edit::EditList {
    const std::size_t length = 1 + random() % 4000;
    // A hit on the newest meta page selects the previous commit, with another end.
    const std::uint64_t offset =
        random() % 8 == 0 ? random() % 2 * 4096 : random() % (size - length);
    const ByteView other = ByteView(content).subspan(random() % (size - length), length);
    return {edit::WriteRange{std::string(kBackendPath), offset,
                             random() % 2 == 0 ? Bytes(length) : ToBytes(other)}};
  };
  for (int round = 0; round < (rescue::testing::IsSampling() ? 40 : 400); ++round) {
    const auto earlier = check(damage(), nullptr);
    if (!earlier) continue;
    const edit::EditList edits = damage();
    const auto partial = check(edits, &*earlier);
    REQUIRE(SummaryOfCheck(partial) == SummaryOfCheck(check(edits, nullptr)));
    REQUIRE((!partial || (earlier->survey && partial->survey == earlier->survey)));
  }
}

// Two WAL files of about 1 MiB each, of which the second ends with zeros.
struct TwoSegments {
  TwoSegments() {
    for (std::uint64_t number = 0; number < 2; ++number) {
      paths.push_back(raftlog::FormatSegmentName({number, index}));
      writer.WriteCrc();
      writer.Write(raftlog::RecordType::kMetadata, raftlog::EncodeMetadata({1, 2}));
      const Bytes records = Entries(1000);
      end = records.size();
      rescue::testing::WriteFileBytes(directory.path() / paths.back(), records);
    }
    REQUIRE(files->WriteAt(paths.back(), end, Bytes(512 * kKiB)));
  }

  Bytes Entries(int count) {
    for (; count > 0; --count) {
      const raftlog::Entry entry{1, ++index, raftlog::EntryType::kNormal,
                                 Bytes(1000, std::byte{7})};
      writer.Write(raftlog::RecordType::kEntry, EncodeEntry(entry, raftlog::WireForm::kEtcd34));
    }
    return writer.Take();
  }

  rescue::testing::TemporaryDirectory directory;
  std::unique_ptr<RealFileSystem> files = RealFileSystem::OpenRoot(directory.path()).value();
  raftlog::RecordWriter writer{0};
  std::vector<std::string> paths;
  std::uint64_t index = 0;
  std::uint64_t end = 0;
};

TEST_CASE("TheWalIsReadOnFromItsEarlierEndUnlessItsRecordsHaveChanged") {
  TwoSegments wal;
  const raftlog::Log earlier = raftlog::ReadLog(*wal.files, "").value();
  const bool is_written = GENERATE(false, true);
  edit::WriteRange change{wal.paths.back(), wal.end, {std::byte{0x55}}};
  std::uint64_t most_bytes = kGiB;
  SECTION("appended entries") {
    change.bytes = wal.Entries(3);
    most_bytes = is_written ? 2 * kMiB : 256 * kKiB;
  }
  SECTION("a byte among the zeros") { change.offset += 300 * kKiB; }
  SECTION("a corrupt record in the last file") { change.offset = 5000; }
  SECTION("a corrupt record in the first file") {
    change = {wal.paths.front(), 5000, change.bytes};
  }
  if (is_written) REQUIRE(wal.files->WriteAt(change.path, change.offset, change.bytes));
  const auto view =
      edit::MakeOverlay(*wal.files, is_written ? edit::EditList() : edit::EditList{change}).value();

  std::string resumed;
  CHECK(BytesReadBy([&] {
          resumed = SummaryOfLog(raftlog::ReadLog(*view, "", {.earlier = &earlier}));
        }) < most_bytes);
  CHECK(resumed == SummaryOfLog(raftlog::ReadLog(*view, "")));
  CHECK(resumed != SummaryOfLog(earlier));
}

TEST_CASE("AfterKnownEditsOnlyTheyAreReadAndAFaultyWriteIsFound") {
  TwoSegments wal;
  const raftlog::Log earlier = raftlog::ReadLog(*wal.files, "").value();
  edit::WriteRange change{wal.paths.back(), wal.end, wal.Entries(3)};
  const edit::FileVersions written = edit::PredictVersions(*wal.files, {change});
  const bool is_faulty = GENERATE(false, true);
  if (is_faulty) change.bytes[1500] = std::byte{0x55};
  REQUIRE(wal.files->WriteAt(change.path, change.offset, change.bytes));

  Result<raftlog::Log> log;
  const edit::EditedView view(*wal.files, written);
  CHECK(BytesReadBy([&] { log = raftlog::ReadLog(view, "", {.earlier = &earlier}); }) < 512 * kKiB);
  CHECK(log.value().last_index() == (is_faulty ? 2001 : 2003));
  CHECK(SummaryOfLog(log) == SummaryOfLog(raftlog::ReadLog(*wal.files, "")));
}

TEST_CASE("AKeptPageIsUsedOnlyWhileItIsUnchanged") {
  constexpr std::uint64_t kSize = 16 * kKiB;
  const TwoSegments wal;
  const std::string& path = wal.paths.front();
  PageKeeper first(wal.files->Open(path).value(), nullptr, /*keeps=*/true);
  const Bytes unchanged = ReadExactly(first, 0, kSize).value();
  REQUIRE(ReadExactly(first, kSize, kSize));

  const edit::WriteRange change{path, 2 * kSize - 1, {std::byte{0x55}}};
  const bool is_known = GENERATE(false, true);
  const auto written =
      is_known ? edit::PredictVersions(*wal.files, {change}) : edit::FileVersions();
  REQUIRE(wal.files->WriteAt(path, change.offset, change.bytes));
  const PageKeeper second(edit::EditedView(*wal.files, written).Open(path).value(),
                          first.TakePages(), /*keeps=*/false);
  const std::uint64_t bytes =
      BytesReadBy([&] { CHECK(ReadExactly(second, 0, kSize).value() == unchanged); });
  CHECK((bytes < kSize) == is_known);
  CHECK(ReadExactly(second, kSize, kSize).value().back() == change.bytes.front());
}

TEST_CASE("TheWalIsReadOnceInEitherDirection") {
  const TwoSegments wal;
  const raftlog::Log log = raftlog::ReadLog(*wal.files, "").value();
  std::vector<raftlog::EntryRef> entries = log.entries;
  if (GENERATE(false, true)) std::ranges::reverse(entries);
  raftlog::EntryReader reader(*wal.files, log);
  const std::uint64_t bytes = BytesReadBy([&] {
    for (const auto& entry : entries) REQUIRE(reader.Read(entry).value().index == entry.index);
  });
  CHECK(bytes < 2 * wal.end + 256 * kKiB);
}

TEST_CASE("FindingsAreReusedUntilAFileIsWrittenEvenIfItKeepsItsTime") {
  const rescue::testing::Unpacked survivor("3614-snap");
  const auto files = survivor.Files();
  const Findings first = Inspect(*files).value();
  const InspectOptions again{.progress = {}, .earlier = &first};
  CHECK(BytesReadBy([&] { CHECK(Inspect(*files, again).value().amends.empty()); }) < 80 * kKiB);

  const TimeNs modified = files->Stat(kBackendPath)->modified;
  REQUIRE(files->WriteAt(kBackendPath, first.backend->meta.root_page * 4096, Bytes(4096)));
  REQUIRE(files->SetModified(kBackendPath, modified));
  const Findings second = Inspect(*files, again).value();
  CHECK(second.recovery.is_corrupt());
  CHECK(edit::Fingerprint(second.amends) == edit::Fingerprint(Inspect(*files)->amends));
}

}  // namespace
}  // namespace rescue::etcd
