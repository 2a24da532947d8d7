#include "rescue/live/local/logged_urls.h"

#include <cctype>

#include "rescue/advice/node/flags.h"
#include "rescue/etcd/inspect/identity.h"

namespace rescue::live {
namespace {

// In the lines with `message`, reads the list from `field` up to a quote or a space.
std::vector<std::string> ValuesInLines(const std::vector<std::string>& lines,
                                       std::string_view message, std::string_view field) {
  std::vector<std::string> values;
  for (const std::string& line : lines) {
    const std::size_t at = line.find(field);
    if (at == std::string::npos || !line.contains(message)) continue;
    const std::size_t start = line.find_first_not_of("[\"", at + field.size());
    if (start == std::string::npos || line[start] == ',') continue;
    std::ranges::copy(node::SplitList(line.substr(start, line.find_first_of("\" ", start) - start)),
                      std::back_inserter(values));
  }
  return values;
}

std::vector<std::string> ValidUrlsAmong(const std::vector<std::string>& logged) {
  std::vector<std::string> urls;
  for (const std::string& url : logged) {
    if (etcd::CheckPeerUrls({url}) && !compat::Contains(urls, url)) urls.push_back(url);
  }
  return urls;
}

// Returns the list that etcd has logged as the value of a flag, or of the flag's variable.
std::vector<std::string> FindLoggedSetting(const EtcdLog& log, std::string_view flag,
                                           std::string_view variable) {
  const std::vector<std::string>& lines = log.log.lines;
  auto values = ValuesInLines(lines, "starting an etcd server", fmt::format(R"("{}":)", flag));
  // --initial-cluster is empty in that line if etcd has found a WAL.
  if (values.empty()) {
    values = ValuesInLines(lines, fmt::format(R"("{}")", variable), R"("variable-value":)");
  }
  // etcd 3.4 logs its environment as plain text.
  if (values.empty()) {
    values = ValuesInLines(lines, "used environment variable", fmt::format(" {}=", variable));
  }
  return values;
}

bool IsPlainWord(const std::string& text) {
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0 || std::string_view("-._:/[]").contains(static_cast<char>(c));
  };
  return !text.starts_with('-') && std::ranges::all_of(text, is_plain);
}

}  // namespace

std::vector<std::string> FindLoggedCallers(const EtcdLog& log) {
  return ValidUrlsAmong(
      ValuesInLines(log.log.lines, "added new remote peer", R"("remote-peer-urls":)"));
}

std::vector<std::string> FindLoggedCluster(const EtcdLog& log) {
  std::vector<std::string> urls;
  const auto entries = FindLoggedSetting(log, "initial-cluster", "ETCD_INITIAL_CLUSTER");
  for (const raftlog::Member& member : node::ParseInitialCluster(entries)) {
    std::ranges::copy(member.peer_urls, std::back_inserter(urls));
  }
  return ValidUrlsAmong(urls);
}

raftlog::Member FindLoggedSelf(const EtcdLog& log) {
  const auto names = FindLoggedSetting(log, "name", "ETCD_NAME");
  const auto urls = ValidUrlsAmong(
      FindLoggedSetting(log, "initial-advertise-peer-urls", "ETCD_INITIAL_ADVERTISE_PEER_URLS"));
  if (names.size() != 1 || !IsPlainWord(names.front()) || urls.empty() ||
      !std::ranges::all_of(urls, IsPlainWord) || AreAllLoopback(urls)) {
    return {};
  }
  return {0, names.front(), urls, {}};
}

std::vector<std::string> FindExpectedOwnUrl(const EtcdLog& log) {
  return ValidUrlsAmong(ValuesInLines(log.recent, "not a member of the etcd cluster", "expect: "));
}

}  // namespace rescue::live
