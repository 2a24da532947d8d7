#include "rescue/live/cluster/cluster_state.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue::live {
namespace {

using AlarmList = std::vector<etcd::Alarm>;

TEST_CASE("TheAlarmsInAStatusAreReadAsEachReleasePrintsThem") {
  CHECK(ParseAlarms({"memberID:4660 alarm:CORRUPT ", "memberID:18446744073709551615  alarm:NOSPACE",
                     "alarm:CORRUPT", "etcdserver: no leader"}) ==
        AlarmList{{4660, etcd::AlarmType::kCorrupt},
                  {UINT64_MAX, etcd::AlarmType::kNoSpace},
                  {0, etcd::AlarmType::kCorrupt}});
}

TEST_CASE("WithoutALoginTheStateComesFromHealthAndMetrics") {
  constexpr std::string_view kMetrics = R"(# HELP
etcd_debugging_server_alarms{alarm_type="CORRUPT",server_id="1234"} 1
etcd_debugging_server_alarms{alarm_type="NOSPACE",server_id="1234"} 0
etcd_mvcc_db_total_size_in_bytes 2.147483648e+09
etcd_server_version{server_version="3.6.18"} 1
)";
  constexpr std::string_view kCorrupt = R"({"health":"false","reason":"ALARM CORRUPT"})";
  const causes::ClusterState state = ParseClusterState(kCorrupt, kMetrics);
  CHECK(state.alarms == AlarmList{{0x1234, etcd::AlarmType::kCorrupt}});
  CHECK(state.db_size == 2048 * kMiB);
  CHECK(state.version == 3006);
  CHECK(ParseClusterState(kCorrupt, "").alarms == AlarmList{{0, etcd::AlarmType::kCorrupt}});
  CHECK(ParseClusterState(R"({"health":"true","reason":""})", "").alarms == AlarmList());
}

TEST_CASE("AStateThatWasNotAnsweredIsUnknown") {
  const causes::ClusterState state =
      ParseClusterState(R"({"health":"false"})", "\netcd_mvcc_db_total_size_in_bytes NaN\n");
  CHECK(!state.alarms);
  CHECK(!state.db_size);
  CHECK(state.version == 0);
}

}  // namespace
}  // namespace rescue::live
