// What a former release wrote is still read. tests/released does the same with whole members.
#include <catch2/catch_test_macros.hpp>

#include "rescue/common/edit/executor.h"
#include "rescue/common/edit/journal.h"
#include "tests/support/memory_file_system.h"

namespace rescue::edit {

// The worked example of that release's FORMAT.md, as its Apply wrote it.
TEST_CASE("AJournalOfTheFirstReleaseWhichHasNoWitnessesIsUndone") {
  constexpr std::string_view kPlan =
      R"({"edits":[{"bytes":"eHk=","offset":4,"op":"write","path":"log"}],)"
      R"("fingerprint":"fc0a092e21016a205943e3df3093ff5872cd86732da16cd3795cc0b483b01297",)"
      R"("former":[{"attributes":{"gid":997,"mode":384,"uid":998,"xattrs":[]},"directory":false,)"
      R"("max-size":8,"min-size":8,"modified":1700000000000000000,"path":"log","saved":[[4,2]],)"
      R"("size":8}],"note":"example","paths":[],"steps":[""]})";
  constexpr std::string_view kDone =
      R"({"after":[{"modified":1000000000000000009,"path":"log",)"
      R"("sha256":"769a4e6d0003189c7e96c5d9b7e810a0d11c3a12832527ec94b0f86d277f51ca",)"
      R"("size":8,"written":[[4,2]]}]})";
  Bytes journal = EncodeHeader(kMadeDirectory);
  Append(journal, EncodeRecord(kPlanRecord, AsBytes(kPlan)));
  Append(journal,
         EncodeRecord(kSaveRecord, AsBytes(std::string_view("\0\0\0\0\4\0\0\0\0\0\0\0BB", 14))));
  Append(journal, EncodeRecord(kPreparedRecord, Sha256(journal)));
  Append(journal, EncodeRecord(kDoneRecord, AsBytes(kDone)));
  journal.resize(686);
  REQUIRE(ToHex(Sha256(journal)) ==
          "6431b05932a36d87bc829db8499ad86b22d32e97c5f16253d2ef567a86071de3");

  rescue::testing::MemoryFileSystem files;
  Attributes own;
  own.uid = 998;
  own.gid = 997;
  files.AddFile("log", AsBytes("AAAAxyBB"), own);
  REQUIRE(files.SetModified("log", 1'000'000'000'000'000'009));
  REQUIRE(files.MakeDirectory("j", {}));
  files.AddFile("j/0001.journal", journal);
  const auto undone = Undo(files, files, "j");
  INFO((undone ? "" : undone.error().message));
  REQUIRE(undone);
  CHECK(AsText(*ReadWhole(files, "log", 100)) == "AAAABBBB");
  CHECK(files.Stat("log")->modified == 1'700'000'000'000'000'000);
}

}  // namespace rescue::edit
