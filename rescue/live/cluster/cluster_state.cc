#include "rescue/live/cluster/cluster_state.h"

#include <ranges>

#include "rescue/common/base/text_encoding.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/live/cluster/etcd_client.h"
#include "rescue/live/cluster/member_client.h"

namespace rescue::live {
namespace {

constexpr std::chrono::seconds kToTellState{1};
constexpr std::size_t kMaxMetricsBytes = 4 * kMiB;
constexpr std::pair<std::string_view, etcd::AlarmType> kAlarmNames[] = {
    {"NOSPACE", etcd::AlarmType::kNoSpace}, {"CORRUPT", etcd::AlarmType::kCorrupt}};

// Prometheus prints large numbers with an exponent.
std::optional<std::uint64_t> ParseSizeMetric(std::string_view metrics, std::string_view name) {
  constexpr std::size_t kLongestNumber = 32;
  constexpr double kLargestSize = 1e18;
  const std::string number(
      TextAfter(metrics, fmt::format("\n{} ", name)).substr(0, kLongestNumber));
  const double size = std::strtod(number.c_str(), nullptr);
  if (size > 0 && size < kLargestSize) return static_cast<std::uint64_t>(size);
  return std::nullopt;
}

std::vector<etcd::Alarm> ParseAlarmMetrics(std::string_view metrics) {
  std::vector<etcd::Alarm> alarms;
  for (const auto part : std::views::split(metrics, '\n')) {
    const std::string_view line(part);
    if (!line.starts_with("etcd_debugging_server_alarms{") || line.ends_with(" 0")) continue;
    for (const auto& [name, type] : kAlarmNames) {
      if (!line.contains(name)) continue;
      alarms.push_back({http::NumberIn(TextAfter(line, "server_id=\""), 16), type});
    }
  }
  return alarms;
}

causes::ClusterState AskOverHttp(const http::TlsContext& tls, const std::string& url) {
  http::Client client(
      {.tls = tls,
       .limits = {.connect = kToTellState, .total = kToTellState, .max_body = kMaxMetricsBytes}});
  const auto health = client.Send({.origin = url, .path = "/health"});
  const auto metrics = client.Send({.origin = url, .path = "/metrics"});
  return ParseClusterState(health ? health->body : "", metrics ? metrics->body : "");
}

}  // namespace

std::vector<etcd::Alarm> ParseAlarms(const std::vector<std::string>& errors) {
  std::vector<etcd::Alarm> alarms;
  for (const std::string& line : errors) {
    for (const auto& [name, type] : kAlarmNames) {
      if (!TextAfter(line, "alarm:").starts_with(name)) continue;
      alarms.push_back({http::NumberIn(TextAfter(line, "memberID:"), 10), type});
    }
  }
  return alarms;
}

causes::ClusterState ParseClusterState(std::string_view health, std::string_view metrics) {
  constexpr std::size_t kLongestVersion = 16;
  causes::ClusterState state;
  state.db_size = ParseSizeMetric(metrics, "etcd_mvcc_db_total_size_in_bytes");
  state.version = etcd::MinorOf(std::string(
      TextAfter(metrics, "\netcd_server_version{server_version=\"").substr(0, kLongestVersion)));
  if (health.contains(R"("health":"true")")) {
    state.alarms.emplace();
    return state;
  }
  std::vector<etcd::Alarm> alarms = ParseAlarmMetrics(metrics);
  for (const auto& [name, type] : kAlarmNames) {
    if (health.contains(name) && !compat::Contains(alarms, type, &etcd::Alarm::type)) {
      alarms.push_back({0, type});
    }
  }
  if (!alarms.empty()) state.alarms = std::move(alarms);
  return state;
}

std::optional<std::uint64_t> AskMetric(const datadir::Target& target, const std::string& url,
                                       std::string_view name) {
  constexpr std::chrono::seconds kToTell{5};
  http::Client client(
      {.tls = LoadTlsForProbe(ClientTlsFiles(target)),
       .limits = {.connect = kToTell, .total = kToTell, .max_body = kMaxMetricsBytes}});
  const auto metrics = client.Send({.origin = url, .path = "/metrics"});
  if (!metrics) return std::nullopt;
  return ParseSizeMetric(metrics->body, name);
}

causes::ClusterState AskClusterState(const datadir::Target& target, const Peer& peer) {
  const TlsFiles files = ClientTlsFiles(target);
  EtcdClient client({LoadTlsForProbe(files), {}, {}}, kToTellState);
  for (const std::string& url : peer.client_urls) {
    const auto status = client.GetStatus(url);
    if (!status && status.error().code == http::failure::kTimeout) break;
    causes::ClusterState state;
    if (status) {
      if (peer.cluster_id != 0 && status->cluster_id != peer.cluster_id) continue;
      state = {ParseAlarms(status->errors), status->db_size, etcd::MinorOf(status->version)};
      if (client.CheckAdministrator(url)) state.needs_login = Fact::No();
    } else if (client.lacks_login()) {
      state = AskOverHttp(LoadTlsForProbe(files), url);
    } else {
      continue;
    }
    if (client.lacks_login()) state.needs_login = Fact::Yes();
    return state;
  }
  return {};
}

}  // namespace rescue::live
