#include "rescue/etcd/backup/moment.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue::backup {

TEST_CASE("ABackupIsNamedAsPeopleSpeakOfIt") {
  constexpr std::int64_t kMade = 1'795'251'300;  // 2026-11-21 08:55 UTC
  constexpr std::int64_t kHour = 3600;
  CHECK(Describe({kMade, false, 1234}, kMade + 73 * kHour) ==
        "backup of 21 November 08:55 UTC, revision 1234, 3 days old");
  CHECK(Describe({kMade, false, 0}, kMade + 5 * kHour) ==
        "backup of 21 November 08:55 UTC, 5 hours old");
  CHECK(Describe({kMade, true, 7}, kMade + 9000 * kHour) ==
        "backup (file modified 21 November 2026 08:55 UTC), revision 7, at least 375 days old");
  CHECK(Describe({kMade, true, 7}, kMade) ==
        "backup (file modified 21 November 08:55 UTC), revision 7");
  CHECK(Describe({TimeIn("2026-11-21.db"), false, 7}, kMade) ==
        "backup of 21 November, revision 7");
  CHECK(DescribeTime(0, true) == "date unknown");
  CHECK(Describe({kMade, false, 7}, kMade - kHour) ==
        "backup of 21 November 08:55 UTC, revision 7");
  CHECK(Describe({0, false, 7}, kMade) == "backup of unknown date, revision 7");
}

TEST_CASE("TheTimeInANameIsReadAsPeopleWriteIt") {
  constexpr std::int64_t kMidnight = 1'795'219'200;  // 2026-11-21
  constexpr std::int64_t kTwo = kMidnight + 7200;
  CHECK(TimeIn("snapshot_2026-11-21_020000.db") == kTwo);
  CHECK(TimeIn("backup-20261121.db") == kMidnight);
  CHECK(TimeIn("main/2026-11-21T02:00:00Z-000001/etcd.backup.gz") == kTwo);
  CHECK(TimeIn("etcd-backup-21-11-2026_02-00.db") == kTwo);
  CHECK(TimeIn("21.11.2026.db") == kMidnight);
  CHECK(TimeIn("11-21-2026.db") == kMidnight);
  CHECK(TimeIn("on-demand-cp-0-1795219200") == kMidnight);
  CHECK(TimeIn("3.5.9_0000000000000017_etcd.backup") == 0);
  CHECK(TimeIn("port-2379-2380.db") == 0);
}

TEST_CASE("ADateThatCanBeReadInTwoWaysIsNotUsed") {
  FileStatus file;
  file.modified = 1'800'000'000 * kNsPerSecond;
  const Moment moment = MomentOf(file, "etcd-02-11-2026.db");
  CHECK(moment.by_file);
  CHECK(moment.at == 1'800'000'000);
  CHECK(HasDate("02-11-2026"));
  CHECK(TimeIn("11-11-2026.db") == TimeIn("2026-11-11.db"));
}

}  // namespace rescue::backup
