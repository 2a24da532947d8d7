// Logs as API servers and others have written them, from their first entry on or from a later one:
// what a key was before the log begins, only its requests tell.
#include "rescue/live/undelete/wal_deletions.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/mvcc/key_request.h"
#include "rescue/live/undelete/cluster_testing.h"
#include "tests/support/memory_file_system.h"

namespace rescue::undelete {
namespace {

using testing::DeleteIf;
using testing::DeleteRange;
using testing::FieldOf;
using testing::PutAlways;
using testing::PutInBranch;
using testing::Text;
using testing::WriteIf;

struct Logged {
  explicit Logged(const std::vector<Text>& requests) {
    testing::AddWal(files, requests);
    log = raftlog::ReadLog(files, etcd::kLogDirectory).value();
    keys = FindDeletions(files, log, {[](std::string_view key) { return key != "other"; }})
               .value()
               .keys;
  }
  // "key: its values with their revisions; what is there now".
  Text Said() {
    const auto reader = PastValueReader::Open(files, log).value();
    Text said;
    const auto add = [&](const PastValue& value) {
      const bool is_here = value.entry != PastValue::kElsewhere;
      said += " " + (is_here ? Text(AsText(reader.Read(value).value())) : "?");
      if (value.revision != 0) said += "@" + std::to_string(value.revision);
    };
    for (const DeletedKey& key : keys) {
      said += key.key + ":";
      for (const PastValue& value : key.lives.back().values) add(value);
      if (!key.present.empty()) {
        said += " now";
        add(key.present.back());
      }
      said += "\n";
    }
    return said;
  }

  rescue::testing::MemoryFileSystem files;
  raftlog::Log log;
  std::vector<DeletedKey> keys;
};

TEST_CASE("ADeletionNamesTheValueThatItDeleted") {
  CHECK(
      Logged({WriteIf(0, "a", "1"), WriteIf(0, "b", "1"), WriteIf(12, "a", "2"), DeleteIf(14, "a")})
          .Said() == "a: 1@12 2@14\n");
}

TEST_CASE("AValueFromBeforeTheLogIsElsewhere") {
  CHECK(Logged({DeleteIf(812, "a")}).Said() == "a: ?@812\n");
  CHECK(Logged({WriteIf(812, "a", "2"), DeleteIf(900, "a")}).Said() == "a: ?@812 2@900\n");
}

TEST_CASE("OfTwoThatHaveSeenTheSameTheFirstWins") {
  CHECK(Logged({WriteIf(479, "a", "first"), DeleteIf(479, "a"), DeleteIf(531, "a")}).Said() ==
        "a: ?@479 first@531\n");
  CHECK(Logged({WriteIf(479, "a", "1"), WriteIf(479, "a", "late"), DeleteIf(531, "a")}).Said() ==
        "a: ?@479 1@531\n");
}

// Another one had replaced what it named before the log begins.
TEST_CASE("WhatCameTooLateBeforeTheLogBeginsIsFoundOut") {
  CHECK(Logged({WriteIf(0, "b", "1"), WriteIf(500, "b", "2"), WriteIf(400, "a", "late"),
                DeleteIf(450, "a")})
            .Said() == "a: ?@450\n");
}

TEST_CASE("AKeyThatWasMadeAgainIsThere") {
  CHECK(Logged({WriteIf(0, "a", "1"), DeleteIf(5, "a"), WriteIf(0, "a", "2")}).Said() ==
        "a: 1@5 now 2\n");
  CHECK(Logged({WriteIf(0, "a", "1"), DeleteIf(5, "a"), WriteIf(0, "a", "2"), DeleteIf(7, "a")})
            .Said() == "a: 2@7\n");
}

TEST_CASE("ARangeAndALeaseDeleteKeysThatNobodyNames") {
  CHECK(Logged({PutAlways("a", "1"), PutAlways("b", "1"), PutAlways("c", "1"),
                PutAlways("other", "1"), DeleteRange("b", "z")})
            .Said() == "b: 1\nc: 1\n");
  CHECK(Logged({PutAlways("a", "1", 7), PutAlways("b", "1"), FieldOf(9, FieldOf(1, 7))}).Said() ==
        "a: 1\n");
}

TEST_CASE("AValueIsThatOfTheBranchThatWasTaken") {
  const Text is_absent = FieldOf(1, FieldOf(2, 2) + FieldOf(3, "a"));
  const Text either = FieldOf(6, is_absent + FieldOf(2, PutInBranch("a", "never written")) +
                                     FieldOf(3, PutInBranch("a", "2")));
  CHECK(Logged({PutAlways("a", "1"), either, DeleteRange("a", "")}).Said() == "a: 1 2\n");
}

TEST_CASE("ValuesAreFoundAmongThoseOfKeysThatStay") {
  Text puts;
  for (int i = 0; i < 100; ++i) {
    puts += FieldOf(2, PutInBranch(fmt::format("k{}", i), i == 50 ? "" : fmt::format("v{}", i)));
  }
  CHECK(Logged({FieldOf(6, puts), DeleteRange("k99", ""), DeleteRange("k0", ""),
                DeleteRange("k50", "")})
            .Said() == "k99: v99\nk0: v0\nk50: \n");
}

TEST_CASE("APutAmongManyMayBeDeletedByARangeOrALease") {
  const Text first = FieldOf(2, PutInBranch("a", "1"));
  const Text leased = FieldOf(2, FieldOf(2, FieldOf(1, "l") + FieldOf(2, "3") + FieldOf(3, 7)));
  const Text many = FieldOf(6, first + FieldOf(2, PutInBranch("b", "2")) + leased);
  CHECK(Logged({many, DeleteRange("b", "c")}).Said() == "b: 2\n");
  CHECK(Logged({many, FieldOf(9, FieldOf(1, 7))}).Said() == "l: 3\n");
}

TEST_CASE("PutsThatDoNotMatterAreLeftOutButForTheFirstOfEachBranch") {
  Text branches;
  for (const char* key : {"a", "b", "wanted"}) {
    branches += FieldOf(2, PutInBranch(key, "1")) + FieldOf(3, PutInBranch(key, Text(300, '2')));
  }
  const Text whole = FieldOf(6, branches);
  const auto keys = [](const Text& request, const etcd::PutMatters& matters) {
    const auto decoded = etcd::DecodeKeyRequest(AsBytes(request), matters);
    Text found = decoded ? "" : "none";
    if (decoded)
      etcd::ForEachWrite(*decoded, [&](const etcd::Operation& it) { found += Text(it.key) + " "; });
    return found;
  };
  CHECK(keys(whole, [](std::string_view key) { return key == "wanted"; }) == "a wanted a wanted ");
  // The quick way to a key takes nothing that the careful one refuses.
  for (std::size_t at = 0; at < whole.size(); ++at) {
    for (const char other : {'\x00', '\x0a', '\x12', '\x7f', '\xff'}) {
      Text damaged = whole;
      damaged[at] = other;
      const bool is_refused = keys(damaged, [](std::string_view) { return false; }) == "none";
      REQUIRE(is_refused == (keys(damaged, {}) == "none"));
    }
  }
}

TEST_CASE("AValueThatWasWrittenOverIsNotGiven") {
  Logged logged({PutAlways("a", "1"), DeleteRange("a", "")});
  const PastValue value = logged.keys.at(0).lives.at(0).values.at(0);
  REQUIRE(logged.files.WriteAt(logged.log.segments[0].path,
                               logged.log.entries[0].data_offset + value.offset, AsBytes("2")));
  const auto read = PastValueReader::Open(logged.files, logged.log)->Read(value);
  REQUIRE_FALSE(read);
  CHECK(read.error().code == "log-changed");
}

// InternalRaftRequest{alarm = 10: {action: 1 sets it, 2 clears it; memberID; alarm = 1: NOSPACE}}.
TEST_CASE("WhatAFullMemberRefusedWasNeverThere") {
  const Text full = FieldOf(10, FieldOf(1, 1) + FieldOf(2, 7) + FieldOf(3, 1));
  const Text cleared = FieldOf(10, FieldOf(1, 2) + FieldOf(2, 7) + FieldOf(3, 1));
  CHECK(Logged({WriteIf(0, "a", "1"), full, WriteIf(5, "a", "refused"), cleared, DeleteIf(5, "a")})
            .Said() == "a: 1@5\n");
}

}  // namespace
}  // namespace rescue::undelete
