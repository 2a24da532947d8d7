// Reads etcd's --config-file, and k0s.yaml, which has some of the same settings.
#include "rescue/advice/node/manifest_forms.h"
#include "rescue/common/base/text_encoding.h"

namespace rescue::node {
namespace {

// The types are those of the structures in etcd's server/embed/config.go.
constexpr std::string_view kNumberSettings[] = {
    "election-timeout", "heartbeat-interval",  "max-request-bytes", "max-txn-ops",
    "max-wals",         "quota-backend-bytes", "snapshot-count"};
constexpr std::string_view kBooleanSettings[] = {"enable-pprof", "force-new-cluster", "pre-vote",
                                                 "strict-reconfig-check"};
constexpr std::string_view kListSettings[] = {"cipher-suites", "log-outputs"};
constexpr std::string_view kUrlSettings[] = {"advertise-client-urls", "initial-advertise-peer-urls",
                                             "listen-client-urls", "listen-peer-urls"};

// YAML has many ways to write a number, so only quotes and other characters count against a value.
bool MayBeNumber(const YAML::Node& value) {
  const bool is_quoted = value.Tag() == "!";
  return value.IsScalar() && !is_quoted &&
         LowerCase(value.Scalar()).find_first_not_of("0123456789abcdefox+-_.") == std::string::npos;
}

bool IsBoolean(const YAML::Node& value) {
  bool unused = false;
  return value.Tag() != "!" && YAML::convert<bool>::decode(value, unused);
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
  if (compat::Contains(kBooleanSettings, key) && !IsBoolean(value)) {
    return "must be true or false, without quotes";
  }
  if (compat::Contains(kListSettings, key) && !value.IsSequence()) {
    return "must be a list, in square brackets";
  }
  const bool has_urls = compat::Contains(kUrlSettings, key);
  if (!has_urls && key != "initial-cluster") return {};
  if (!value.IsScalar()) return "must be one string, with commas between its entries";
  if (has_urls && !std::ranges::all_of(SplitList(Trimmed(value.Scalar())), HasEtcdScheme)) {
    return "must have URLs that begin with http:// or https://";
  }
  return {};
}

// Checks the common settings that all versions have. etcd's log shows any other rejected value.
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

// etcd's own configuration. A list is as good as its texts with commas between them.
Settings ReadConfigFile(const YAML::Node& config, std::string_view path) {
  Settings settings;
  for (const auto& [section, prefix] : {std::pair{"client-transport-security", ""},
                                        std::pair{"peer-transport-security", "peer-"}}) {
    const YAML::Node files = Field(config, section);
    for (const char* flag :
         {"cert-file", "key-file", "trusted-ca-file", "client-cert-file", "client-key-file"}) {
      const std::string value = Text(Field(files, flag));
      if (!value.empty())
        settings[fmt::format("{}{}", prefix, flag)] = {value, {"", std::string(path)}};
    }
  }
  for (const auto& entry : config) {
    const std::string flag = Text(entry.first);
    const std::string value = entry.second.IsSequence()
                                  ? fmt::format("{}", fmt::join(Texts(entry.second), ","))
                                  : Text(entry.second);
    settings[flag] = {value, {flag, std::string(path)}};
  }
  return settings;
}

// k0s starts etcd with what its configuration has of it.
Settings ReadK0s(const YAML::Node& config, std::string_view path) {
  const YAML::Node etcd = Field(Field(Field(config, "spec"), "storage"), "etcd");
  Settings settings;
  const std::string address = Text(Field(etcd, "peerAddress"));
  if (!address.empty()) {
    settings["initial-advertise-peer-urls"] = {UsualPeerUrl(address),
                                               {"peerAddress", std::string(path)}};
    settings["listen-peer-urls"] = settings["initial-advertise-peer-urls"];
  }
  const YAML::Node extra = Field(etcd, "extraArgs");
  if (extra.IsDefined() && extra.IsMap()) settings.merge(ReadConfigFile(extra, path));
  TakeFlags(ParseFlags(Texts(Field(etcd, "rawArgs"))), path, settings);
  return settings;
}

void TakeK0sCluster(const YAML::Node& config, Manifest& manifest) {
  const YAML::Node storage = Field(Field(config, "spec"), "storage");
  if (Text(Field(storage, "type")) == "kine") manifest.other_datastore = "storage type kine";
  if (!Texts(Field(Field(Field(storage, "etcd"), "externalCluster"), "endpoints")).empty()) {
    manifest.other_datastore = "externalCluster";
  }
  const std::string address = Text(Field(Field(Field(config, "spec"), "api"), "externalAddress"));
  if (!address.empty()) manifest.addresses["externalAddress"] = address;
}

}  // namespace

Manifest FromConfig(const YAML::Node& config, std::string_view path, ManifestForm form) {
  Manifest manifest;
  const Settings settings =
      form == ManifestForm::kK0s ? ReadK0s(config, path) : ReadConfigFile(config, path);
  for (const auto& [name, setting] : settings) {
    manifest.flags.push_back(fmt::format("--{}={}", name, setting.value));
  }
  TakeValues(manifest, settings);
  if (form == ManifestForm::kK0s) TakeK0sCluster(config, manifest);
  if (form == ManifestForm::kYaml) manifest.faults = FindRejectedValues(config);
  return manifest;
}

}  // namespace rescue::node
