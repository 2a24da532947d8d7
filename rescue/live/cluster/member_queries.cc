#include "rescue/live/cluster/member_queries.h"

#include <condition_variable>
#include <mutex>

#include "rescue/common/base/json.h"
#include "rescue/live/cluster/etcd_client.h"
#include "rescue/live/network/connect.h"
#include "rescue/live/network/sockets.h"

namespace rescue::live {
namespace {

constexpr std::chrono::milliseconds kBetweenQueries{250};
constexpr std::size_t kMaxListedMembers = 64;

// Returns false if the probe has ended.
bool PauseBeforeNextQuery(const std::stop_token& stop) {
  std::mutex mutex;
  std::unique_lock lock(mutex);
  std::condition_variable_any().wait_for(lock, stop, kBetweenQueries, [] { return false; });
  return stop.stop_possible() && !stop.stop_requested();
}

// For a local address, the kernel's socket table has the answer without a connection.
bool IsClosedLocalPort(const std::string& url) {
  const LocalAddresses addresses = FindLocalAddresses(url);
  const auto port = static_cast<unsigned>(http::NumberIn(http::Server::Of(url).port));
  return !addresses.local.empty() && !addresses.has_others && !host::IsListenedTo(port);
}

Peer DescribeFailure(const std::string& url, const Error& error, bool completed_handshake) {
  namespace failure = http::failure;
  Peer answers;
  const auto set = [&](Contact contact, std::string problem) {
    answers.contact = contact;
    answers.problem = std::move(problem);
  };
  answers.timed_out = error.code == failure::kConnectTimeout || error.code == failure::kTimeout;
  answers.is_unreachable =
      error.code == failure::kConnectTimeout || error.code == failure::kUnreachable;
  if (error.code == failure::kRefused) {
    set(Contact::kRefused, "connection refused");
  } else if (error.code == failure::kUnresolved) {
    set(Contact::kUnknown, HasDnsFailed(url)
                               ? "the DNS server fails, so the host name does not resolve"
                               : "host name does not resolve");
    answers.is_unresolved = true;
  } else if (answers.is_unreachable) {
    set(Contact::kUnknown, "unreachable from here");
  } else if (error.code == failure::kRejected ||
             (error.code == failure::kBroken && completed_handshake)) {
    // etcd closes the connection without an alert if our address is not in our certificate.
    set(Contact::kRejected,
        "the member rejects this node's peer certificate, or no certificate was found");
  } else if (error.code == failure::kNotTls) {
    set(Contact::kNoAnswer, "it does not use TLS");
  } else {
    set(Contact::kNoAnswer, error.code == failure::kMalformed
                                ? "its response is not HTTP"
                                : "the member closed the connection without a response");
  }
  return answers;
}

std::vector<raftlog::Member> ParseMemberList(std::string_view text) {
  std::vector<raftlog::Member> members;
  const auto list = ParseJson(text);
  if (!list || !list->is_array() || list->size() > kMaxListedMembers) return members;
  for (const nlohmann::json& entry : *list) {
    auto member = raftlog::ParseMemberJson(JsonText(entry));
    if (!member) return {};
    members.push_back(*std::move(member));
  }
  return members;
}

// Followers forward lease renewals to the leader's /leases. An empty request names lease 0, which
// never exists, so nothing is renewed and the error shows whether this member is the leader.
std::optional<bool> AskWhetherLeader(http::Client& client, const std::string& url) {
  const auto response = client.Send({.method = "POST", .origin = url, .path = "/leases"});
  if (response && response->body.contains("lease not found")) return true;
  if (response && response->body.contains("not a primary lessor")) return false;
  return std::nullopt;
}

// Unlike the status call, /metrics needs no login. But with --listen-client-http-urls, as most
// distributions set it, the client port serves only gRPC.
std::optional<bool> AskWhetherHasLeader(http::Client& client, const TlsFiles& tls,
                                        const std::string& url, std::uint64_t id) {
  namespace failure = http::failure;
  constexpr std::string_view kMetric = "\netcd_server_has_leader ";
  constexpr std::string_view kNoServer[] = {failure::kRefused, failure::kUnresolved,
                                            failure::kUnreachable, failure::kConnectTimeout,
                                            failure::kTimeout};
  const auto metrics = client.Send({.origin = url, .path = "/metrics"});
  if (!metrics && compat::Contains(kNoServer, metrics.error().code)) return std::nullopt;
  const std::size_t at = metrics ? metrics->body.find(kMetric) : std::string::npos;
  if (at == std::string::npos) {
    const auto status = EtcdClient({LoadTlsForProbe(tls), {}, {}}).GetStatus(url);
    if (!status || (id != 0 && status->member_id != id)) return std::nullopt;
    return status->leader != 0;
  }
  if (id != 0 && !metrics->body.contains(fmt::format("{{server_id=\"{:x}\"}}", id))) {
    return std::nullopt;
  }
  return metrics->body.substr(at + kMetric.size(), 1) == "1";
}

}  // namespace

bool IsHttpUrl(std::string_view url) {
  return url.starts_with("http://") || url.starts_with("https://");
}

bool HasDnsFailed(const std::string& url) {
  return IsHttpUrl(url) && http::HasDnsFailed(http::Server::Of(url));
}

LocalAddresses FindLocalAddresses(const std::string& url) {
  LocalAddresses found;
  const auto addresses = http::Resolve(http::Server::Of(url));
  if (!addresses) return found;
  for (const http::Address& address : *addresses) {
    const auto parsed = host::ParseIpAddress(address.text);
    if (parsed && host::IsOfThisMachine(*parsed)) {
      found.local.push_back(address.text);
    } else {
      found.has_others = true;
    }
  }
  return found;
}

// The handlers are in etcd's server/etcdserver/api/etcdhttp/peer.go.
void QueryPeerPort(const std::string& url, const http::Options& options,
                   const std::function<void(const Peer&)>& publish) {
  Peer answers;
  if (!IsHttpUrl(url)) {
    answers.problem = "unsupported peer URL";
    return publish(answers);
  }
  http::Client client(options);
  const bool is_closed_here = IsClosedLocalPort(url);
  const auto members = is_closed_here ? Fail(ErrorKind::kOther, http::failure::kRefused, "")
                                      : client.Send({.origin = url, .path = "/members"});
  if (!members) {
    answers = DescribeFailure(url, members.error(), client.certificate_problem().has_value());
  }
  answers.url = url;
  if (answers.contact == Contact::kRefused) {
    answers.is_on_this_machine = is_closed_here || !FindLocalAddresses(url).local.empty();
  }
  answers.certificate_problem = client.certificate_problem().value_or("");
  if (!members) return publish(answers);
  const auto cluster_id = raftlog::ParseMemberId(members->Header("x-etcd-cluster-id"));
  if (!cluster_id) {
    answers.contact = Contact::kNoAnswer;
    answers.problem = "the response is not from etcd";
    return publish(answers);
  }
  answers.contact = Contact::kAnswered;
  answers.cluster_id = *cluster_id;
  answers.members = ParseMemberList(members->body);
  publish(answers);

  answers.is_leader = Fact::Observed(AskWhetherLeader(client, url));
  publish(answers);

  // This handler starts with a linearizable read. etcd 3.4 does not have it.
  const auto read = client.Send({.origin = url, .path = "/downgrade/enabled"});
  if (read && read->status == 200) answers.read = ReadCheck::kConfirmed;
  if (read && read->status == 404) answers.read = ReadCheck::kUnsupported;
  publish(answers);
  while (answers.read == ReadCheck::kUnsupported && answers.is_leader.is_no() &&
         PauseBeforeNextQuery(options.limits.stop)) {
    answers.is_leader = Fact::Observed(AskWhetherLeader(client, url).value_or(false));
    publish(answers);
  }
}

void QueryClientPort(const std::vector<std::string>& urls, std::uint64_t id,
                     const http::Options& options, const TlsFiles& tls,
                     const std::function<void(std::optional<bool>)>& publish) {
  http::Client client(options);
  std::optional<bool> has_leader;
  const auto url = std::ranges::find_if(urls, [&](const std::string& candidate) {
    if (!IsHttpUrl(candidate) || IsClosedLocalPort(candidate)) return false;
    has_leader = AskWhetherHasLeader(client, tls, candidate, id);
    return has_leader.has_value();
  });
  publish(has_leader);
  // A member goes on reporting its leader for an election timeout after losing it.
  while (has_leader && PauseBeforeNextQuery(options.limits.stop)) {
    has_leader = AskWhetherHasLeader(client, tls, *url, id);
    if (has_leader) publish(has_leader);
  }
}

}  // namespace rescue::live
