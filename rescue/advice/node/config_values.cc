// The types are those of the structures in etcd's server/embed/config.go.
#include "rescue/advice/node/config_values.h"

#include <yaml-cpp/yaml.h>

#include "rescue/common/base/text_encoding.h"

namespace rescue::node {
namespace {

constexpr std::string_view kNumberSettings[] = {
    "election-timeout", "heartbeat-interval",  "max-request-bytes", "max-txn-ops",
    "max-wals",         "quota-backend-bytes", "snapshot-count"};
constexpr std::string_view kUrlSettings[] = {"advertise-client-urls", "initial-advertise-peer-urls",
                                             "listen-client-urls", "listen-peer-urls"};

// YAML has many ways to write a number, so only quotes and other characters count against a value.
bool MayBeNumber(const YAML::Node& value) {
  const bool is_quoted = value.Tag() == "!";
  return value.IsScalar() && !is_quoted &&
         LowerCase(value.Scalar()).find_first_not_of("0123456789abcdefox+-_.") == std::string::npos;
}

bool HasEtcdScheme(std::string_view url) {
  constexpr std::string_view kSchemes[] = {"http", "https", "unix", "unixs"};
  url = Trimmed(url);
  return compat::Contains(kSchemes, LowerCase(std::string(url.substr(0, url.find(':')))));
}

// Returns an empty string if etcd may accept the value.
std::string_view WhyRejected(std::string_view key, const YAML::Node& value) {
  if (value.IsNull()) return {};
  if (compat::Contains(kNumberSettings, key) && !MayBeNumber(value)) {
    return "must be a number, without quotes or a unit";
  }
  const bool has_urls = compat::Contains(kUrlSettings, key);
  if (!has_urls && key != "initial-cluster") return {};
  if (!value.IsScalar()) return "must be one string, with commas between its entries";
  if (has_urls && !std::ranges::all_of(SplitList(Trimmed(value.Scalar())), HasEtcdScheme)) {
    return "must have URLs that begin with http:// or https://";
  }
  return {};
}

}  // namespace

std::vector<LineFault> FindRejectedValues(const YAML::Node& config) {
  std::vector<LineFault> faults;
  for (const auto& entry : config) {
    const std::string key = entry.first.IsScalar() ? entry.first.Scalar() : "";
    const std::string_view reason = WhyRejected(key, entry.second);
    if (reason.empty()) continue;
    faults.push_back({entry.first.Mark().line + 1, fmt::format("{} {}", key, reason)});
  }
  return faults;
}

}  // namespace rescue::node
