#include "rescue/live/local/logged_urls.h"

#include "rescue/advice/node/flags.h"
#include "rescue/etcd/inspect/identity.h"

namespace rescue::live {
namespace {

// In the lines with `message`, reads the list of URL or NAME=URL from `field` up to a quote.
std::vector<std::string> UrlsInLines(const std::vector<std::string>& lines,
                                     std::string_view message, std::string_view field) {
  std::vector<std::string> urls;
  for (const std::string& line : lines) {
    const std::size_t at = line.find(field);
    if (at == std::string::npos || !line.contains(message)) continue;
    const std::size_t start = at + field.size();
    for (std::string url :
         node::SplitList(line.substr(start, line.find_first_of("\" ", start) - start))) {
      url.erase(0, url.find('=') + 1);
      if (etcd::CheckPeerUrls({url}) && !compat::Contains(urls, url)) urls.push_back(url);
    }
  }
  return urls;
}

}  // namespace

std::vector<std::string> FindLoggedCallers(const EtcdLog& log) {
  return UrlsInLines(log.log.lines, "added new remote peer", R"("remote-peer-urls":[")");
}

std::vector<std::string> FindLoggedCluster(const EtcdLog& log) {
  auto urls = UrlsInLines(log.log.lines, "starting an etcd server", R"("initial-cluster":")");
  // That field is empty if etcd has found a WAL.
  if (urls.empty()) {
    urls = UrlsInLines(log.log.lines, R"("ETCD_INITIAL_CLUSTER")", R"("variable-value":")");
  }
  // etcd 3.4 logs its environment as plain text.
  if (urls.empty()) {
    urls = UrlsInLines(log.log.lines, "used environment variable", " ETCD_INITIAL_CLUSTER=");
  }
  return urls;
}

std::vector<std::string> FindExpectedOwnUrl(const EtcdLog& log) {
  return UrlsInLines(log.recent, "not a member of the etcd cluster", "expect: ");
}

}  // namespace rescue::live
