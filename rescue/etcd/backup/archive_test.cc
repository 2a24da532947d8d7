#include "rescue/etcd/backup/archive.h"

#include <archive.h>
#include <archive_entry.h>
#include <zlib.h>

#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>
#include <catch2/generators/catch_generators_range.hpp>

#include "rescue/common/base/real_file_system.h"
#include "rescue/etcd/backup/restore_source.h"
#include "rescue/etcd/backup/store_testing.h"
#include "rescue/etcd/backup/survey.h"
#include "tests/support/memory_file_system.h"

namespace rescue::backup {
namespace {

using testing::Deflate;
using testing::History;

constexpr int kNoHeader = -15;
constexpr int kGzipWindow = 15 + 16;

void Put16(Bytes& to, std::uint64_t value) {
  Append(to, BytesOf(ul16(static_cast<std::uint16_t>(value))));
}
void Put32(Bytes& to, std::uint64_t value) {
  Append(to, BytesOf(ul32(static_cast<std::uint32_t>(value))));
}

using Entries = std::vector<std::pair<std::string, Bytes>>;

// With flag 8, as Go's archive/zip writes it, a file's sizes and CRC follow it in a data descriptor.
Bytes Zip(const Entries& files, bool deflated = true, unsigned flags = 8) {
  Bytes zip;
  Bytes directory;
  for (const auto& [name, content] : files) {
    const Bytes packed = deflated ? Deflate(content, kNoHeader) : content;
    Bytes sizes;
    Put32(sizes, crc32_z(0, reinterpret_cast<const Bytef*>(content.data()), content.size()));
    Put32(sizes, packed.size());
    Put32(sizes, content.size());
    const auto common = [&, length = name.size()](Bytes& to, const Bytes& known) {
      Put16(to, 20);
      Put16(to, flags);
      Put16(to, deflated ? 8 : 0);
      Put32(to, 0);
      Append(to, known);
      Put16(to, length);
      Put16(to, 0);
    };
    Put32(directory, 0x02014b50);
    Put16(directory, 20);
    common(directory, sizes);
    for (int i = 0; i < 5; ++i) Put16(directory, 0);
    Put32(directory, zip.size());
    Append(directory, AsBytes(name));
    const bool has_descriptor = (flags & 8) != 0;
    Put32(zip, 0x04034b50);
    common(zip, has_descriptor ? Bytes(sizes.size()) : sizes);
    Append(zip, AsBytes(name));
    Append(zip, packed);
    if (!has_descriptor) continue;
    Put32(zip, 0x08074b50);
    Append(zip, sizes);
  }
  const std::size_t offset = zip.size();
  Append(zip, directory);
  Put32(zip, 0x06054b50);
  Put32(zip, 0);
  for (int i = 0; i < 2; ++i) Put16(zip, files.size());
  Put32(zip, directory.size());
  Put32(zip, offset);
  Put16(zip, 0);
  return zip;
}

Bytes Zip(const std::string& name, ByteView content, bool deflated = true, unsigned flags = 8) {
  return Zip(Entries{{name, ToBytes(content)}}, deflated, flags);
}

Bytes Pack(const Entries& files, int format, int filter) {
  Bytes packed(4 * kMiB);
  std::size_t size = 0;
  archive* const writer = archive_write_new();
  REQUIRE(archive_write_set_format(writer, format) == ARCHIVE_OK);
  REQUIRE(archive_write_add_filter(writer, filter) == ARCHIVE_OK);
  if (filter == ARCHIVE_FILTER_XZ) archive_write_set_options(writer, "compression-level=0");
  archive_write_set_bytes_in_last_block(writer, 1);
  REQUIRE(archive_write_open_memory(writer, packed.data(), packed.size(), &size) == ARCHIVE_OK);
  for (const auto& [name, content] : files) {
    archive_entry* const entry = archive_entry_new();
    archive_entry_set_pathname(entry, name.c_str());
    archive_entry_set_filetype(entry, AE_IFREG);
    archive_entry_set_size(entry, std::ssize(content));
    REQUIRE(archive_write_header(writer, entry) >= ARCHIVE_WARN);
    REQUIRE(archive_write_data(writer, content.data(), content.size()) == std::ssize(content));
    archive_entry_free(entry);
  }
  REQUIRE(archive_write_free(writer) == ARCHIVE_OK);
  packed.resize(size);
  return packed;
}

Bytes Tar(const Entries& files) {
  return Pack(files, ARCHIVE_FORMAT_TAR_GNUTAR, ARCHIVE_FILTER_NONE);
}

Bytes Filtered(const Bytes& content, int filter) {
  return Pack({{"content", content}}, ARCHIVE_FORMAT_RAW, filter);
}

// A copy of member/snap/db, which has no SHA-256.
Bytes CopiedDatabase(unsigned writes = 3) {
  Bytes full = testing::FullContent(testing::SampleHistory(writes), writes + 1);
  full.resize(full.size() - kSha256Size);
  return full;
}

Result<Bytes> SnapshotIn(const Bytes& archive, const ScratchPlace& place = {}) {
  rescue::testing::MemoryFileSystem stored;
  stored.AddFile("a", archive);
  const BackupFiles files(stored, std::make_shared<UnpackCache>(place));
  ASSIGN_OR_RETURN(const auto file, OpenFull(files, "a"));
  return ReadExactly(*file, 0, file->size());
}

struct Lying {
  rescue::testing::TemporaryDirectory directory;

  void Add(const std::string& path, ByteView content) const {
    std::filesystem::create_directories((directory.path() / path).parent_path());
    rescue::testing::WriteFileBytes(directory.path() / path, content);
  }
  Result<std::uint64_t> Restored(const std::string& path) const {
    ASSIGN_OR_RETURN(const auto view, testing::OpenBackupFiles(directory.path().string()));
    ASSIGN_OR_RETURN(const Source source, OpenSource(*view, path, "/b/" + path, {}));
    ASSIGN_OR_RETURN(const Verified verified, Verify(source));
    return verified.revision;
  }
  Error Refusal(const std::string& path) const {
    const auto restored = Restored(path);
    REQUIRE_FALSE(restored);
    return restored.error();
  }
};

TEST_CASE("ASnapshotIsTakenAsItLiesThereWhateverItsName") {
  const History history = testing::SampleHistory(20);
  const Bytes full = testing::FullContent(history, 21);
  const Bytes readme = ToBytes(AsBytes("made by k0s"));
  const Lying folder;
  folder.Add("snapshot.db.zip", Zip("etcd-snapshot-cp-0-1795252080", full));
  folder.Add("stored", Zip("a.db", full, /*deflated=*/false));
  folder.Add("k0s_backup.tar.gz",
             Deflate(Tar({{"k0s.yaml", readme}, {"etcd-1.db", full}}), kGzipWindow));
  folder.Add("a.tar", Tar({{"etcd.db", full}}));
  folder.Add("no-ending", Deflate(full, kGzipWindow));
  folder.Add("plain-after-all.gz", full);
  for (const char* path : {"snapshot.db.zip", "stored", "k0s_backup.tar.gz", "a.tar", "no-ending",
                           "plain-after-all.gz"}) {
    INFO(path);
    CHECK(folder.Restored(path) == 21U);
    // As the command `backups` looks at it.
    const auto view = testing::OpenBackupFiles(folder.directory.path().string());
    const auto plain = OpenFull(**view, path);
    REQUIRE(plain);
    CHECK((*plain)->size() == full.size());
  }
}

TEST_CASE("EveryFormatIsReadInEveryCompression") {
  const Bytes database = CopiedDatabase();
  const Entries entries = {{"notes", Bytes(700)},
                           {std::string(120, 'd') + "/M\u00e4rz.db", database}};
  const int filter = GENERATE(ARCHIVE_FILTER_NONE, ARCHIVE_FILTER_GZIP, ARCHIVE_FILTER_XZ,
                              ARCHIVE_FILTER_ZSTD, ARCHIVE_FILTER_BZIP2, ARCHIVE_FILTER_LZ4);
  CAPTURE(filter);
  const Entries short_name = {{"db", database}};
  for (const Bytes& content :
       {database, Tar(entries), Pack(entries, ARCHIVE_FORMAT_TAR_PAX_INTERCHANGE, 0),
        Pack(short_name, ARCHIVE_FORMAT_TAR_USTAR, 0), Zip(entries, true, 8 | 0x800),
        Zip(entries, false, 0)}) {
    CHECK(SnapshotIn(Filtered(content, filter)) == database);
  }
  CHECK_FALSE(SnapshotIn(Pack(short_name, ARCHIVE_FORMAT_CPIO_POSIX, ARCHIVE_FILTER_GZIP)));
}

TEST_CASE("ACompressedFileAndATarFileAreNotMistakenForEachOther") {
  const Bytes database = CopiedDatabase();
  const Bytes tar = Tar({{"BZh9.db", database}});
  CHECK(SnapshotIn(tar) == database);
  CHECK(SnapshotIn(Deflate(tar, kGzipWindow)) == database);

  // These uncompressed blocks move the entry's octal size to where tar has its checksum.
  constexpr std::uint32_t kUncompressed = 1U << 31;
  const ByteView all(tar);
  Bytes lz4 = ToBytes(AsBytes("\x04\x22\x4D\x18\x60\x70\x73"));
  for (const ByteView block : {all.first(1), all.subspan(1, 1), all.subspan(2)}) {
    Put32(lz4, kUncompressed | block.size());
    Append(lz4, block);
  }
  Put32(lz4, 0);
  REQUIRE(AsText(lz4).find_first_not_of("01234567", 148) == 154);
  CHECK(SnapshotIn(lz4) == database);
}

TEST_CASE("AZipFileFromWindowsMayHaveBackslashesAndAnyLetters") {
  const Bytes full = testing::FullContent(testing::SampleHistory(5), 6);
  constexpr unsigned kUtf8Names = 1U << 11;
  CHECK(SnapshotIn(Zip("Données\\снимок.db", full, true, kUtf8Names)) == full);
}

TEST_CASE("WhatCannotBeReadIsRefusedWithItsCause") {
  const Bytes full = testing::FullContent(testing::SampleHistory(5), 6);
  const Lying folder;
  folder.Add("a b.gpg", AsBytes("\x8C\x0D\x04 and more"));
  folder.Add("login.html", AsBytes("<html>Log in</html>"));
  folder.Add("locked.zip", Zip("a.db", full, true, 9));
  folder.Add("state.db", AsBytes("SQLite format 3 and more"));
  folder.Add("empty.tar.gz", Deflate(Tar({{"README", Bytes(3)}}), kGzipWindow));
  folder.Add("twice", Deflate(Filtered(full, ARCHIVE_FILTER_ZSTD), kGzipWindow));
  // One byte, in a frame with the window of `zstd --long=31`.
  folder.Add("long", AsBytes(std::string_view("\x28\xB5\x2F\xFD\x00\xA8\x09\x00\x00x", 10)));
  Bytes unlisted = Zip("a.db", full);
  unlisted[AsText(unlisted).rfind("PK\x01\x02")] ^= std::byte{1};
  folder.Add("unlisted.zip", unlisted);
  Bytes nested = full;
  for (int i = 0; i < 5; ++i) nested = Zip("etcd.zip", nested);
  folder.Add("nested", nested);
  CHECK(folder.Refusal("a b.gpg").hint.text().ends_with("gpg -o snapshot.db -d '/b/a b.gpg'"));
  CHECK(
      folder.Refusal("login.html").message.ends_with("this is a text file, not an etcd database"));
  CHECK(folder.Refusal("locked.zip").message.contains("a password"));
  CHECK(folder.Refusal("state.db").code == "not-etcd");
  CHECK(folder.Refusal("empty.tar.gz").code == "no-backup");
  CHECK(folder.Refusal("twice").message.ends_with("compressed twice"));
  CHECK(folder.Refusal("long").code == "packed");
  CHECK(folder.Refusal("unlisted.zip").code == "object-corrupt");
  CHECK(folder.Refusal("nested").message.ends_with("nested too deeply"));
}

TEST_CASE("AnArchiveIsADirectoryOfBackups") {
  const History history = testing::SampleHistory(20);
  const auto full = [&](std::uint64_t revision) { return testing::FullContent(history, revision); };
  const Lying folder;
  folder.Add("nights.tar", Tar({{"b/etcd-2026-12-21.db", full(11)},
                                {"b/etcd-2026-12-23.db.zip", Zip("x", full(21))},
                                {"b/etcd-2026-12-22.db.gz", Deflate(full(15), kGzipWindow)}}));
  CHECK(folder.Restored("nights.tar") == 21U);
  CHECK(folder.Restored("nights.tar/b/etcd-2026-12-22.db.gz") == 15U);
  folder.Add("store.zip",
             Zip({{"v2/Full-00000000-00000011-100", full(11)},
                  {"v2/Incr-00000012-00000021-101", testing::DeltaContent(history, 12, 21)}}));
  CHECK(folder.Restored("store.zip") == 21U);
  folder.Add("joined.tar", [&] {
    Bytes both = Tar({{"etcd-2026-12-21.db", full(11)}});
    Append(both, Tar({{"etcd-2026-12-22.db", full(15)}}));
    return both;
  }());
  CHECK(folder.Restored("joined.tar") == 15U);
  folder.Add("two.tar", Tar({{"../main/a.db", full(11)}, {"/events/a.db", full(21)}}));
  CHECK(folder.Refusal("two.tar").retry ==
        std::vector<CommandOption>{{"--from", "/b/two.tar/events"}, {"--from", "/b/two.tar/main"}});
}

TEST_CASE("AnArchiveIsUnpackedOnceAndOnlyAsFarAsItIsNeeded") {
  const Bytes full = testing::FullContent(testing::SampleHistory(20), 21);
  const Lying folder;
  folder.Add("a.zip", Zip({{"a.db", full}, {"b.db", full}, {"image.iso", Bytes(kMiB)}}));
  const bool names_entry = GENERATE(false, true);
  int room_checks = 0;
  const auto cache = std::make_shared<UnpackCache>();
  cache->place.memory = [&] { return ++room_checks, kGiB; };
  cache->wanted = names_entry ? "a.zip/b.db" : "a.zip";
  const auto files = testing::OpenBackupFiles(folder.directory.path().string(), cache).value();
  CHECK(files->List("a.zip").value().size() == (names_entry ? 1 : 2));
  const int after_unpacking = room_checks;
  CHECK(Verify(OpenSource(*files, cache->wanted, "a.zip", {}).value()));
  CHECK(room_checks == after_unpacking);
}

TEST_CASE("WithoutRoomOnlyGzipIsReadAndTheRefusalHasTheWholeSize") {
  const Bytes full = testing::FullContent(testing::SampleHistory(20), 21);
  const ScratchPlace place{.memory = [&] { return full.size() / 2; }};
  CHECK(SnapshotIn(Deflate(full, kGzipWindow), place) == full);
  CHECK(SnapshotIn(Filtered(full, ARCHIVE_FILTER_ZSTD), place).error().code == "no-memory");
  const Error refusal = SnapshotIn(Zip({{"a.db", full}, {"b.db", full}}), place).error();
  CHECK(refusal.message.ends_with(FormatSize(2 * full.size() * 10 / 9) + " needed"));
}

TEST_CASE("AGzipFileThatIsReadInPlaceIsHashedInItsFirstPass") {
  Bytes full = testing::FullContent(testing::SampleHistory(20), 21);
  const bool is_intact = GENERATE(true, false);
  if (!is_intact) full.back() ^= std::byte{1};
  const Lying folder;
  folder.Add("a.gz", Deflate(full, kGzipWindow));
  const auto files = testing::OpenBackupFiles(folder.directory.path().string()).value();
  const auto file = OpenFull(*files, "a.gz").value();
  REQUIRE(KnownDigest(*file) != nullptr);
  CHECK(JudgeSnapshot(*file).value().verdict ==
        (is_intact ? Verdict::kTrailerMatches : Verdict::kTrailerDiffers));
}

TEST_CASE("AFlippedBitInAnArchiveIsRefusedOrHarmless") {
  const Bytes database = CopiedDatabase();
  const Entries one = {{"db", database}, {"notes", Bytes(700)}};
  const Entries two = {{"2026-12-21", CopiedDatabase(2)}, {"2026-12-22", database}};
  for (const Entries* const entries : {&one, &two}) {
    for (Bytes archive :
         {Deflate(Tar(*entries), kGzipWindow), Zip(*entries), Zip(*entries, /*deflated=*/false, 0),
          Filtered(Tar(*entries), ARCHIVE_FILTER_XZ),
          Filtered(Tar(*entries), ARCHIVE_FILTER_LZ4)}) {
      REQUIRE(SnapshotIn(archive) == database);
      constexpr std::size_t kEnds = 160;  // The headers are there. The middle is sampled.
      std::vector<std::size_t> wrong;
      for (std::size_t at = 0; at < archive.size(); ++at) {
        const bool is_header = at < kEnds || archive.size() - at < kEnds;
        if (!is_header && at % (archive.size() / 50 + 1) != 0) continue;
        const std::byte bit = std::byte{1} << (at % 8);
        archive[at] ^= bit;
        const auto read = SnapshotIn(archive);
        if (read && StartsAsBackend(*read) && *read != database) wrong.push_back(at);
        archive[at] ^= bit;
      }
      CAPTURE(entries->front().first, archive.size(), wrong);
      CHECK(wrong.empty());
    }
  }
}

TEST_CASE("AZipEntryWithAnotherFileTypeIsNeverReadAsZeros") {
  const Bytes database = CopiedDatabase();
  Bytes zip = Zip(Entries{{"2026-12-21", CopiedDatabase(2)}, {"2026-12-22", database}});
  // The last entry of the central directory gets a Unix mode, whose highest bits are the type.
  const std::size_t entry = AsText(zip).rfind("PK\x01\x02");
  zip[entry + 5] = std::byte{3};
  const unsigned type = GENERATE(range(0U, 16U));
  zip[entry + 41] = static_cast<std::byte>(type << 4);
  const auto read = SnapshotIn(zip);
  CAPTURE(type);
  CHECK((read ? *read == database : read.error().code == "object-corrupt"));
}

TEST_CASE("ZerosMayFollowTheLastGzipMember") {
  const Bytes database = CopiedDatabase();
  for (Bytes archive :
       {Deflate(database, kGzipWindow), Deflate(Tar({{"db", database}}), kGzipWindow)}) {
    archive.resize(archive.size() + 200 * kKiB);
    CHECK(SnapshotIn(archive) == database);
    archive.back() = std::byte{1};
    const auto read = SnapshotIn(archive);
    CHECK((!read && read.error().code == "object-trailing-bytes"));
  }
}

TEST_CASE("AnArchiveThatIsCutAfterItsSnapshotMayHaveLostANewerOne") {
  const Bytes full = testing::FullContent(testing::SampleHistory(3), 4);
  const Entries entries = {{"db", full}, {"notes", ToBytes(ByteView(full).last(full.size() - 1))}};
  for (const Bytes& archive : {Deflate(Tar(entries), kGzipWindow), Zip(entries),
                               Filtered(Tar(entries), ARCHIVE_FILTER_XZ)}) {
    const auto read = SnapshotIn(ToBytes(ByteView(archive).first(archive.size() * 9 / 10)));
    CHECK((!read && read.error().kind == ErrorKind::kDataDamaged));
  }
}

TEST_CASE("ATarFileThatIsCutBetweenTwoEntriesIsRefused") {
  constexpr std::size_t kBlock = 512;
  const Bytes full = testing::FullContent(testing::SampleHistory(3), 4);
  const Bytes last = GENERATE(Bytes(), Bytes(100), Bytes(kMiB));
  Bytes tar = Tar({{"db", full}, {"other", last}});
  tar.resize(tar.size() - kBlock);
  CHECK(SnapshotIn(tar) == full);
  tar.resize(tar.size() - kBlock);
  // If tar is killed in a pipeline, gzip still ends its file properly.
  for (const Bytes& archive : {tar, Deflate(tar, kGzipWindow)})
    CHECK(SnapshotIn(archive).error().code == "object-truncated");
}

TEST_CASE("OfAFolderOfSnapshotsTheNewestIsTaken") {
  const History history = testing::SampleHistory(20);
  const Bytes older = testing::FullContent(history, 11);
  const Bytes newer = testing::FullContent(history, 21);
  const std::pair<std::string, std::string> kinds[] = {
      {"on-demand-cp-0-1795252079", "etcd-snapshot-cp-1-1795252080.zip"},  // k3s, RKE2
      {"snapshot_2026-11-20_190035.db", "snapshot_2026-11-21_080035.db"},  // OpenShift
      {"main/2026-11-20T19:00:35Z-000002/etcd.backup.gz",
       "main/2026-11-21T08:00:35Z-000001/etcd.backup.gz"}};  // kOps
  for (const auto& [first, second] : kinds) {
    INFO(second);
    const Lying folder;
    folder.Add(second, second.ends_with(".zip")  ? Zip("x", newer)
                       : second.ends_with(".gz") ? Deflate(newer, kGzipWindow)
                                                 : newer);
    folder.Add(first, first.ends_with(".gz") ? Deflate(older, kGzipWindow) : older);
    folder.Add("static_kuberesources.tar.gz", Deflate(Tar({{"README", Bytes(3)}}), kGzipWindow));
    CHECK(folder.Restored("") == 21U);
  }
}

TEST_CASE("SnapshotsOfTwoClustersInOneFolderAreNamed") {
  const History main = testing::SampleHistory(20);
  History events;
  events.Put("/registry/events/a", "b").Put("/registry/events/b", "b");
  for (const bool is_other : {false, true}) {
    const Lying folder;
    folder.Add("etcd-main-2026-12-20.db", testing::FullContent(main, 21));
    folder.Add("etcd-2026-12-21.db", is_other ? testing::FullContent(events, events.revision())
                                              : testing::FullContent(main, 15));
    const auto view = testing::OpenBackupFiles(folder.directory.path().string());
    const auto source = OpenSource(**view, "", "/b", {});
    CHECK(source.has_value() != is_other);
    if (!is_other) continue;
    CHECK(source.error().message.contains("from a different cluster than etcd-main-2026-12-20.db"));
    CHECK(source.error().hint.text().contains("--from /b/etcd-main-2026-12-20.db"));
  }
}

TEST_CASE("ADeltaThatWasRenamedIsStillOne") {
  const History history = testing::SampleHistory(20);
  const Lying folder;
  folder.Add("v2/Full-00000000-00000011-100", testing::FullContent(history, 11));
  folder.Add("v2/Incr-00000012-00000015-101.gz (1)",
             Deflate(testing::DeltaContent(history, 12, 15), kGzipWindow));
  folder.Add("v2/Copy of Incr-00000016-00000021-102 (2).gz",
             Deflate(testing::DeltaContent(history, 16, 21), kGzipWindow));
  folder.Add("v2/Incr-00000022-00000029-103.gz.part", Bytes(9));
  CHECK(folder.Restored("") == 21U);
}

TEST_CASE("ADeltaThatLostItsNameIsKnownByWhatIsInIt") {
  const History history = testing::SampleHistory(20);
  const Lying folder;
  folder.Add("v2/Full-00000000-00000011-1795252000", testing::FullContent(history, 11));
  folder.Add("v2/download", Deflate(testing::DeltaContent(history, 12, 15), kGzipWindow));
  folder.Add("v2/monday.json", testing::DeltaContent(history, 16, 21));
  folder.Add("v2/half", ByteView(testing::DeltaContent(history, 20, 21)).first(90));
  CHECK(folder.Restored("") == 21U);
  // The full, too: it was copied today, and is older than its deltas all the same.
  folder.Add("other/full.db", testing::FullContent(history, 11));
  folder.Add("other/Incr-00000012-00000021-1795252100", testing::DeltaContent(history, 12, 21));
  CHECK(folder.Restored("other") == 21U);
}

TEST_CASE("ADamagedArchiveIsRefusedNeverWorse") {
  const History history = testing::SampleHistory(3);
  const Bytes full = testing::FullContent(history, 4);
  const Bytes samples[] = {Zip("x", full), Deflate(Tar({{"x", full}}), kGzipWindow)};
  for (const Bytes& sample : samples) {
    const ByteView start = ByteView(sample).first(std::min<std::size_t>(sample.size(), 400));
    const ByteView end = ByteView(sample).last(std::min<std::size_t>(sample.size(), 120));
    int refusals = 0;
    const auto look = [&](ByteView changed, bool at_start) {
      Bytes whole = sample;
      std::ranges::copy(
          changed.first(std::min(changed.size(), whole.size())),
          at_start ? whole.begin() : whole.end() - static_cast<std::ptrdiff_t>(changed.size()));
      const Lying folder;
      folder.Add("a", whole);
      // An archive that is not refused must contain the same database.
      const auto restored = folder.Restored("a");
      if (!restored) {
        ++refusals;
        CHECK_FALSE(restored.error().code.empty());
        return;
      }
      CHECK(*restored == 4U);
      const auto view = testing::OpenBackupFiles(folder.directory.path().string()).value();
      const auto unpacked = OpenFull(*view, "a");
      REQUIRE(unpacked);
      Bytes content((*unpacked)->size());
      REQUIRE((*unpacked)->ReadAt(0, content) == content.size());
      // Without its checksum, a snapshot counts as a copy of the database.
      const ByteView database = ByteView(full).first(full.size() - 32);
      CAPTURE(content.size(), full.size());
      REQUIRE(content.size() >= database.size());
      CHECK(std::ranges::equal(ByteView(content).first(database.size()), database));
    };
    rescue::testing::ForRandomMutations(start, 1, 150, [&](ByteView b) { look(b, true); });
    rescue::testing::ForRandomMutations(end, 2, 150, [&](ByteView b) { look(b, false); });
    CHECK(refusals > 0);
  }
}

}  // namespace
}  // namespace rescue::backup
