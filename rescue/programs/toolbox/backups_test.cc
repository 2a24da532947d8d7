// backups, snapshot save and status of backup objects, as a script sees them.

#include <fcntl.h>
#include <sys/file.h>

#include <catch2/catch_test_macros.hpp>
#include <nlohmann/json.hpp>

#include "rescue/etcd/backup/store_testing.h"
#include "rescue/programs/toolbox/backups_testing.h"
#include "rescue/repair/backups/open_backups.h"
#include "tests/support/fixtures.h"
#include "tests/support/tree_snapshot.h"

namespace rescue::cli {
namespace {

namespace fs = std::filesystem;
using backup::testing::StoreFolder;
using nlohmann::json;
using rescue::testing::Unpacked;
using testing::Ask;
using testing::Fill;
using testing::RunProgram;

TEST_CASE("AStoreIsListedWithWhatItHoldsAndWhereItLeads") {
  StoreFolder folder(backup::Compression::kGzip);
  Fill(folder);
  const auto [status, document] = Ask({"backups", "--from", folder.path().string()});
  CHECK(status == 0);
  const auto& backups = document["backups"];
  CHECK(backups["kind"] == "store");
  CHECK(backups["reachable_revision"] == 61);
  CHECK(backups["foreign"].size() == 1);
  const auto& objects = backups["store"]["objects"];
  REQUIRE(objects.size() == 3);
  CHECK(objects[0]["compression"] == "gzip");
  CHECK(objects[0]["snapshot"]["revision"] == 22);
  CHECK(objects[0]["created_text"] == "1970-01-01T00:01:40Z");
  CHECK(objects[2]["state"] == "whole");
  CHECK(backups["store"]["chain"]["deltas"].size() == 2);
  const auto text = RunProgram({"backups", "--from", folder.path().string()}).output;
  CHECK(text.find("revision 61") != std::string::npos);
  CHECK(text.find("intact, revision 22") != std::string::npos);
}

TEST_CASE("ANewerDataDirectoryBesideTheSnapshotIsRestored") {
  StoreFolder folder;
  const auto history = backup::testing::SampleHistory(60);
  folder.Full(history, 20, 100);
  folder.File("member/snap/db", etcd::testing::MakeBackend(history).bytes());
  const std::string saved = folder.path().string();
  const auto [status, document] = Ask({"plan", saved + "/new", "--from", saved, "--name", "m3",
                                       "--peer-url", "http://10.0.0.3:2380"});
  REQUIRE(status == 0);
  CHECK(document["backup"]["revision"] == 61);
}

TEST_CASE("AWebAddressIsAnsweredWithTheCommandThatFetchesIt") {
  const auto ran = RunProgram({"backups", "--from", "https://backups.test/s.db?Signature=5ecret"});
  CHECK(ran.status == 2);
  CHECK(ran.errors.contains("curl -fLo"));
  CHECK_FALSE((ran.output + ran.errors).contains("5ecret"));
}

TEST_CASE("AHoleAndADamagedDeltaEndWithTheirNames") {
  const auto history = backup::testing::SampleHistory(60);
  StoreFolder folder;
  folder.Full(history, 20, 100);
  folder.Delta(history, 41, 61, 102);
  auto answer = Ask({"backups", "--from", folder.path().string()});
  CHECK(answer.status == 6);
  CHECK(answer.document["error"]["code"] == "backup-gap");
  CHECK(answer.document["backups"]["reachable_revision"] == 20);
  CHECK(answer.document["backups"]["store"]["chain"]["gap"]["first"] == 21);
  const std::string delta = folder.Delta(history, 21, 40, 101);
  Bytes content = rescue::testing::ReadFileBytes(folder.path() / delta);
  content.back() ^= std::byte{1};
  folder.File(delta, content);
  answer = Ask({"backups", "--from", folder.path().string()});
  CHECK(answer.status == 6);
  CHECK(answer.document["error"]["code"] == "delta-hash-mismatch");
  // Names alone do not show it.
  answer = Ask({"backups", "--from", folder.path().string(), "--quick"});
  CHECK(answer.status == 0);
  CHECK(answer.document["backups"]["store"]["objects"][1]["state"] == "not-read");
}

TEST_CASE("WhoHasMoreIsSaid") {
  const Unpacked survivor("3516-leader");
  StoreFolder folder;
  Fill(folder);
  const auto answer =
      Ask({"backups", "--from", folder.path().string(), "--data-dir", survivor.data()});
  CHECK(answer.status == 0);
  CHECK(answer.document["backups"]["survivor"]["backend_revision"].get<int>() > 61);
  // The store is another cluster's, so the higher revision says nothing.
  CHECK(answer.document["backups"]["more_has"] == "unclear");
  const auto more_has = [&](const std::string& from) {
    return Ask({"backups", survivor.data(), "--from", from}).document["backups"]["more_has"];
  };
  const std::string copy = (folder.path() / "copy.db").string();
  fs::rename(survivor.data() + "/member/snap/db", copy);
  CHECK(more_has(copy) == "survivor");
  fs::remove_all(survivor.data() + "/member");
  CHECK(more_has(copy) == "backup");
}

TEST_CASE("ADiskIsNamedBeforeThePathOnIt") {
  const auto is = [](std::string_view from, const session::BackupPlace& place) {
    return session::ParseBackupPlace(from) == place;
  };
  using session::PathOnDisk;
  CHECK(is("/mnt/a:b/store", session::PathHere{"/mnt/a:b/store"}));
  CHECK(is("LABEL=BACKUP:/etcd-main/", PathOnDisk{"LABEL=BACKUP", "etcd-main"}));
  CHECK(is("UUID=12-34", PathOnDisk{"UUID=12-34", ""}));
  CHECK(is("/dev/vdc1:/a//b.db", PathOnDisk{"/dev/vdc1", "a/b.db"}));
  CHECK(is("SERIAL=x:y:/s", PathOnDisk{"SERIAL=x:y", "s"}));
  CHECK(is("s3://bucket/etcd", session::InStore{"s3://bucket/etcd"}));
}

TEST_CASE("StatusLooksIntoEveryKindOfBackupFile") {
  StoreFolder folder(backup::Compression::kLzw);
  Fill(folder);
  const auto in = [&](const char* name) { return (folder.path() / "etcd/v2" / name).string(); };
  auto answer = Ask({"status", in("Full-00000000-00000020-100.Z")});
  CHECK(answer.status == 0);
  CHECK(answer.document["status"]["revision"] == 22);
  CHECK(answer.document["status"]["verdict"] == "trailer-matches");
  answer = Ask({"status", in("Incr-00000021-00000040-101.Z")});
  CHECK(answer.status == 0);
  CHECK(answer.document["status"]["events"].get<int>() >= 20);
  const auto history = backup::testing::SampleHistory(60);
  Bytes bytes = backup::testing::FullContent(history, 30);
  std::fill(bytes.end() - 32, bytes.end(), std::byte{0});
  folder.File("zero.db", bytes);
  answer = Ask({"status", (folder.path() / "zero.db").string()});
  CHECK(answer.status == 6);
  CHECK(answer.document["status"]["verdict"] == "trailer-zero");
  CHECK(answer.document["error"]["code"] == "snapshot-hash-zero");
}

TEST_CASE("ASavedSnapshotIsWhatEtcdctlWouldWrite") {
  const Unpacked survivor;
  const std::string out = (survivor.directory.path() / "saved.db").string();
  // Left by a save that was killed.
  rescue::testing::WriteFileBytes(out + ".part", Bytes(9000));
  const auto saved = Ask({"snapshot", "save", "--data-dir", survivor.data(), "--out", out});
  REQUIRE(saved.status == 0);
  const auto& document = saved.document["snapshot-save"];
  CHECK(document["size"] == fs::file_size(out));
  CHECK(fs::file_size(out) % 512 == 32);
  const auto status = Ask({"status", out});
  CHECK(status.status == 0);
  CHECK(status.document["status"]["verdict"] == "trailer-matches");
  const auto original = Ask({"status", survivor.backend()});
  CHECK(status.document["status"]["hash"] == original.document["status"]["hash"]);
  CHECK(document["revision"] == original.document["status"]["revision"]);
  // Never into the survivor, never over another file, and nothing is left behind.
  const auto inside = Ask({"snapshot", "save", "--data-dir", survivor.data(), "--out",
                           survivor.data() + "/member/snap/a.db"});
  CHECK(inside.document["error"]["code"] == "inside-member");
  const auto again = Ask({"snapshot", "save", "--data-dir", survivor.data(), "--out", out});
  CHECK(again.status == 2);
  CHECK(again.document["error"]["code"] == "exists");
  CHECK_FALSE(fs::exists(out + ".part"));
}

TEST_CASE("WhatIsOnlyInTheLogIsSaidAndNeverHidden") {
  const Unpacked survivor("3516-leader");
  const std::string out = (survivor.directory.path() / "saved.db").string();
  // Left by a save that was killed.
  rescue::testing::WriteFileBytes(out + ".part", Bytes(9000));
  const auto saved = Ask({"snapshot", "save", "--data-dir", survivor.data(), "--out", out});
  REQUIRE(saved.status == 0);
  const auto& tail = saved.document["snapshot-save"]["log_only"];
  REQUIRE(tail["known"] == true);
  CHECK(tail["entries"] == 96);
  CHECK(tail["first_index"] == 2272);
  CHECK(tail["last_index"] == 2367);
}

TEST_CASE("AllOfThemHaveHelpWithExamples") {
  for (const std::vector<std::string>& words : {std::vector<std::string>{"backups", "--help"},
                                                {"snapshot", "save", "--help"},
                                                {"initialize", "--help"}}) {
    CHECK(RunProgram(words).output.find("Examples:") != std::string::npos);
  }
  CHECK(RunProgram({"backups"}).status == 2);
  CHECK(RunProgram({"snapshot"}).status == 2);
  CHECK(RunProgram({"snapshot", "save", "--out", "x"}).status == 2);
  CHECK(RunProgram({"backups", "--from", "/no/such/folder"}).status == 2);
}

}  // namespace
}  // namespace rescue::cli
