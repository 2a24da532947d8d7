#include "rescue/etcd/backup/archive.h"

#include <zlib.h>

#include <catch2/catch_test_macros.hpp>

#include "rescue/common/base/real_file_system.h"
#include "rescue/etcd/backup/restore_source.h"
#include "rescue/etcd/backup/store_testing.h"
#include "rescue/etcd/backup/survey.h"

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

Bytes Tar(const Entries& files) {
  Bytes tar;
  for (const auto& [name, content] : files) {
    std::string header(512, '\0');
    header.replace(0, name.size(), name);
    header.replace(124, 11, fmt::format("{:011o}", content.size()));
    header[156] = '0';
    header.replace(257, 5, "ustar");
    Append(tar, AsBytes(header));
    Append(tar, content);
    tar.resize((tar.size() + 511) / 512 * 512);
  }
  tar.resize(tar.size() + 1024);
  return tar;
}

// A copy of member/snap/db, which has no SHA-256.
Bytes CopiedDatabase(unsigned writes = 3) {
  Bytes full = testing::FullContent(testing::SampleHistory(writes), writes + 1);
  full.resize(full.size() - kSha256Size);
  return full;
}

Result<Bytes> SnapshotIn(const Bytes& archive) {
  const auto file = rescue::testing::MemoryFile(archive);
  ASSIGN_OR_RETURN(OpenOptions options, FindSnapshot(*file, "a", "a"));
  constexpr std::size_t kLimit = 128 * kKiB;
  if (options.plain == Piece{}) options.limit = kLimit;
  return OpenObject(*file, options)->ReadUpTo(kLimit);
}

struct Lying {
  rescue::testing::TemporaryDirectory directory;

  void Add(const std::string& path, ByteView content) const {
    std::filesystem::create_directories((directory.path() / path).parent_path());
    rescue::testing::WriteFileBytes(directory.path() / path, content);
  }
  Result<std::uint64_t> Restored(const std::string& path) const {
    ASSIGN_OR_RETURN(const auto view, RealFileSystem::OpenRoot(directory.path().string()));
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
    const auto view = RealFileSystem::OpenRoot(folder.directory.path().string());
    const auto plain = OpenFull(**view, path);
    REQUIRE(plain);
    CHECK((*plain)->size() == full.size());
  }
}

TEST_CASE("WhatIsNotTakenIsNamedWithTheCommandThatUnpacksIt") {
  const History history = testing::SampleHistory(5);
  const Bytes full = testing::FullContent(history, 6);
  const Lying folder;
  folder.Add("a.xz", AsBytes("\xFD"
                             "7zXZ and more"));
  folder.Add("a b.db", AsBytes("\x28\xB5\x2F\xFD and more"));
  folder.Add("a.gpg", AsBytes("\x8C\x0D\x04 and more"));
  folder.Add("login.html", AsBytes("<html>Log in</html>"));
  folder.Add("locked.zip", Zip("a.db", full, true, 9));
  folder.Add("state.db", AsBytes("SQLite format 3 and more"));
  folder.Add("member.tar.gz", Deflate(Tar({{"etcd/member/snap/db", full}}), kGzipWindow));
  folder.Add("empty.tar.gz", Deflate(Tar({{"README", Bytes(3)}}), kGzipWindow));
  CHECK(folder.Refusal("a.xz").hint.text().ends_with("xz -dk /b/a.xz"));
  CHECK(folder.Refusal("a b.db").hint.text().ends_with("zstd -dk '/b/a b.db'"));
  CHECK(folder.Refusal("a.gpg").hint.text().ends_with("gpg -o snapshot.db -d /b/a.gpg"));
  CHECK(
      folder.Refusal("login.html").message.ends_with("this is a text file, not an etcd database"));
  CHECK(folder.Refusal("locked.zip").message.find("a password") != std::string::npos);
  CHECK(folder.Refusal("state.db").code == "not-etcd");
  CHECK(folder.Refusal("member.tar.gz").hint.text().ends_with("plan DIR --from /b/member.tar.gz"));
  CHECK(folder.Refusal("empty.tar.gz").code == "no-backup");
  folder.Add("copy/member/snap/db", full);
  CHECK(folder.Refusal("copy").hint.text().ends_with("plan DIR --from /b/copy"));
  CHECK(folder.Refusal("copy/member").code == "data-directory");
  // Kubespray's backup has both.
  folder.Add("copy/snapshot.db", testing::FullContent(history, 5));
  CHECK(folder.Restored("copy") == 5U);
}

TEST_CASE("AnArchivedDataDirectoryIsUnpackedIntoANewDirectory") {
  const Bytes database = CopiedDatabase();
  const Unpacking unpacking = {"/d.new", RescueCommand("plan", "/d")};
  const std::pair<std::string, std::string> cases[] = {{"snap/db", "/d.new"},
                                                       {"./snap/db", "/d.new"},
                                                       {"member/snap/db", "/d.new/member"},
                                                       {"/a/member/snap/db", "/d.new/a/member"},
                                                       {"../member/snap/db", "/d.new/member"}};
  for (const auto& [name, member] : cases) {
    INFO(name);
    const Entries entries = {{ParentPath(name) + "/0000000000000009.snap.db", database},
                             {name, database}};
    for (const Bytes& archive : {Tar(entries), Deflate(Tar(entries), kGzipWindow), Zip(entries)}) {
      const auto found = FindSnapshot(*rescue::testing::MemoryFile(archive), "a", "/b/a b",
                                      ArchiveSearch::kAllEntries, unpacking);
      REQUIRE_FALSE(found);
      CHECK(found.error().code == "data-directory");
      const Steps& steps = found.error().steps;
      REQUIRE(steps.size() == 2);
      CHECK(steps[0].command.text() == (archive[0] == std::byte{'P'}
                                            ? "mkdir -m 700 /d.new && unzip -q '/b/a b' -d /d.new"
                                            : "mkdir -m 700 /d.new && tar -xf '/b/a b' -C /d.new"));
      CHECK(steps[1].command.text() == "etcd-rescue plan /d --from " + member);
    }
  }
  CHECK(SnapshotIn(Zip("member\\snap\\db", database)).error().code == "data-directory");
  CHECK(SnapshotIn(Tar({{"etcd-snap/db", database}})) == database);
}

TEST_CASE("AFlippedBitInAnArchiveIsRefusedOrHarmless") {
  const Bytes database = CopiedDatabase();
  const Entries one = {{"db", database}, {"notes", Bytes(700)}};
  const Entries two = {{"a", database}, {"b", CopiedDatabase(4)}};
  const Entries member = {{"snap/db", database}};
  // Only `one` can be restored as it is. The others would lose the newer database, or the WAL.
  for (const Entries* const entries : {&one, &two, &member}) {
    for (Bytes archive : {Deflate(Tar(*entries), kGzipWindow), Zip(*entries),
                          Zip(*entries, /*deflated=*/false, /*flags=*/0)}) {
      REQUIRE(SnapshotIn(archive).has_value() == (entries == &one));
      constexpr std::size_t kEnds = 160;  // The headers are there. The middle is sampled.
      std::size_t wrong = 0;
      for (std::size_t at = 0; at < archive.size(); ++at) {
        const bool is_header = at < kEnds || archive.size() - at < kEnds;
        if (!is_header && at % (archive.size() / 50 + 1) != 0) continue;
        const std::byte bit = std::byte{1} << (at % 8);
        archive[at] ^= bit;
        const auto read = SnapshotIn(archive);
        if (read && StartsAsBackend(*read) && (entries != &one || *read != database)) ++wrong;
        archive[at] ^= bit;
      }
      CAPTURE(entries->front().first, archive.size());
      CHECK(wrong == 0);
    }
  }
}

TEST_CASE("ASnapshotWithItsOwnChecksumDoesNotNeedTheArchives") {
  const Bytes full = testing::FullContent(testing::SampleHistory(3), 4);
  for (const Bytes& content : {full, CopiedDatabase()}) {
    Bytes tar = Tar({{"db", content}});
    tar.resize(tar.size() + 8 * kKiB);
    Bytes gzip = Deflate(tar, kGzipWindow);
    gzip[gzip.size() - 8] ^= std::byte{1};
    Bytes zip = Zip("db", content);
    zip[AsText(zip).rfind("PK\x01\x02") + 16] ^= std::byte{1};
    for (const Bytes& archive : {gzip, zip}) {
      const auto read = SnapshotIn(archive);
      CHECK((content == full ? read == full : !read && read.error().code == "object-corrupt"));
    }
  }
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

TEST_CASE("OnlyAnArchiveThatIsCutAfterItsSnapshotIsWorthUnpacking") {
  const Bytes full = testing::FullContent(testing::SampleHistory(3), 4);
  const Entries entries = {{"db", full}, {"notes", ToBytes(ByteView(full).last(full.size() - 1))}};
  const std::pair<Bytes, std::string> cases[] = {
      {Deflate(Tar(entries), kGzipWindow), "tar -xf a -C unpacked"},
      {Zip(entries), "gzip -dc < a > unpacked/snapshot.db"}};
  for (const auto& [archive, command] : cases) {
    const auto late = SnapshotIn(ToBytes(ByteView(archive).first(archive.size() - 60)));
    REQUIRE_FALSE(late);
    REQUIRE(late.error().steps.size() == 2);
    CHECK(late.error().steps[0].command.text() == "mkdir -m 700 unpacked && " + command);
    const auto early = SnapshotIn(ToBytes(ByteView(archive).first(archive.size() / 3)));
    CHECK((!early && early.error().steps.empty()));
  }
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
    const auto view = RealFileSystem::OpenRoot(folder.directory.path().string());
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
      const auto view = RealFileSystem::OpenRoot(folder.directory.path().string()).value();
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
