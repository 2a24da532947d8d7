#include "rescue/live/check/readiness_report.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/live/check/readiness_backup.h"

namespace rescue::check {
namespace {

std::string Said(const Readiness& readiness) {
  return fmt::format("{}", fmt::join(ToText(Answer(readiness)), "\n"));
}

TEST_CASE("WhatIsWrongComesWorstFirstWithWhatMendsIt") {
  Readiness ready;
  ready.member = "cp-1";
  ready.fine = {"database and WAL intact", "enough free space"};
  CHECK(Said(ready) ==
        "cp-1 could be recovered today.\n"
        "fine      database and WAL intact, enough free space");
  ready.concerns = {{Topic::kBackup, "the newest is 9 days old", "save one"},
                    {Topic::kCerts, "the first ends tomorrow", "kubeadm certs renew all"}};
  CHECK(Said(ready) ==
        "cp-1 could be recovered today, but:\n"
        "certs     the first ends tomorrow\n"
        "          kubeadm certs renew all\n"
        "backup    the newest is 9 days old\n"
        "          save one\n"
        "fine      database and WAL intact, enough free space");
  ready.concerns.push_back({Topic::kData, "page 7 is damaged", ""});
  CHECK(Said(ready).starts_with("cp-1 could not be recovered today without data loss:\ndata "));
  CHECK(ToJson(ready)["concerns"][0]["topic"] == "data");
}

TEST_CASE("ADiagnosedCauseIsTheHeadlineAndComesFirst") {
  Readiness ready;
  ready.diagnosis.causes = {{.code = "member-down",
                             .summary = "cp-2 is down.",
                             .evidence = "connection refused",
                             .steps = {{"start etcd on cp-2"}}}};
  ready.concerns = {{Topic::kSecret, "it does not open the disk", ""},
                    ToConcern(ready.diagnosis.first())};
  CHECK(Said(ready) ==
        "cp-2 is down.\n"
        "cluster   connection refused\n"
        "          start etcd on cp-2\n"
        "secret    it does not open the disk");
  CHECK(ToJson(ready)["concerns"][0]["cause"] == "member-down");
}

TEST_CASE("StaleLearnerRecordsAreANoteUntilTheUpgradeIsInstalled") {
  causes::Cause stale = {.code = "stale-learners",
                         .severity = causes::Severity::kUpgradeRisk,
                         .summary = "An upgrade would fail.",
                         .steps = {{"run etcd 3.5.26 first"}}};
  CHECK(IsOnlyNoted(stale));
  Readiness ready;
  ready.member = "cp-1";
  ready.diagnosis.causes = {stale};
  CHECK(Said(ready) ==
        "cp-1 could be recovered today.\n"
        "note      An upgrade would fail.\n"
        "note      run etcd 3.5.26 first");
  stale.severity = causes::Severity::kWarning;
  CHECK_FALSE(IsOnlyNoted(stale));
}

TEST_CASE("ABackupNamedByItsDayWasNotMadeAtMidnight") {
  constexpr std::int64_t kHour = 3600;
  constexpr std::int64_t kDay = 1'795'219'200;  // 2026-11-21
  constexpr std::int64_t kMorning = kDay + 30 * kHour;
  CHECK(BackupTime(kDay, kDay + 23 * kHour, kMorning) == kDay + 23 * kHour);
  // A name in local time, eight hours behind UTC.
  CHECK(BackupTime(kDay + 2 * kHour, kDay + 10 * kHour, kMorning) == kDay + 10 * kHour);
  // A date in the future does not make an old backup new.
  CHECK(BackupTime(kDay + 2400 * kHour, kDay, kMorning) == kDay);
  // A copy does not make an old backup new.
  CHECK(BackupTime(kDay, kDay + 200 * kHour, kDay + 201 * kHour) == kDay + 24 * kHour);
  CHECK(BackupTime(kDay + kHour, kMorning, kMorning) == kDay + kHour);
}

TEST_CASE("MetricsNameOnlyWhatIsKnown") {
  Readiness ready;
  ready.revision = 7;
  const std::string without = ToMetrics(ready, 1'800'000'000);
  CHECK(without.contains("\netcd_rescue_check_time_seconds 1800000000\n"));
  CHECK(without.contains("\netcd_rescue_revision 7\n"));
  CHECK(!without.contains("backup"));
  ready.backup_made = 1'799'990'000;
  ready.backup_revision = 5;
  CHECK(ToMetrics(ready, 0).contains("\netcd_rescue_backup_revision 5\n"));
}

}  // namespace
}  // namespace rescue::check
