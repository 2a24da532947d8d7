// The types are those of the structures in etcd's server/embed/config.go.
#include "rescue/advice/node/config_values.h"

#include <yaml-cpp/yaml.h>

#include <cctype>
#include <ranges>

#include "rescue/common/base/text_encoding.h"

namespace rescue::node {
namespace {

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

int FindLineWithoutColon(std::string_view text, int line) {
  int found = line;
  int number = 0;
  for (const auto part : std::views::split(text, '\n') | std::views::take(std::max(line, 0))) {
    const std::string content = std::string(std::string_view(part)) + " ";
    const bool is_setting = std::isalpha(static_cast<unsigned char>(content.front())) != 0;
    if (!Trimmed(content).empty() && !content.starts_with('#')) {
      found = is_setting && !content.contains(": ") ? number : line;
    }
    ++number;
  }
  return found;
}

std::vector<std::string> ReadArguments(const YAML::Node& list, std::vector<LineFault>& faults) {
  std::vector<std::string> words;
  if (!list.IsDefined() || !list.IsSequence()) return words;
  for (const YAML::Node& item : list) {
    const std::string scalar = item.IsScalar() ? item.Scalar() : "";
    std::vector<std::string> parts = WordsOf(scalar);
    const bool has_next_item = parts.size() > 2 && parts[1] == "-" && parts[2].starts_with("--");
    const bool has_two_flags =
        parts.size() > 1 && parts[0].starts_with("--") && parts[1].starts_with("--");
    if (item.Tag() == "!" || (!has_next_item && !has_two_flags)) {
      words.push_back(scalar);
      continue;
    }
    const int line = item.Mark().line + 1;
    faults.push_back(
        has_next_item
            ? LineFault{line + 1, "it is indented too far, so YAML appends it to the line above"}
            : LineFault{line,
                        "the next flag is appended to this one, because it lacks its \"- \""});
    std::erase(parts, "-");
    std::ranges::move(parts, std::back_inserter(words));
  }
  return words;
}

}  // namespace rescue::node
