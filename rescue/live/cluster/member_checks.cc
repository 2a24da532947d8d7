#include "rescue/live/cluster/member_checks.h"

#include "rescue/etcd/compare/read_keys.h"
#include "rescue/live/cluster/member_client.h"

namespace rescue::live {
namespace {

// Returns the first response from one of the member's client URLs, or the last error.
Result<http::Response> AskClientPort(const datadir::Target& target, const Peer& peer,
                                     http::Request request, std::chrono::milliseconds time) {
  http::Client client = MakeProbeClient(target, /*is_peer_port=*/false, time);
  Result<http::Response> response = Fail(ErrorKind::kOther, http::failure::kUnreachable, "");
  for (const std::string& url : peer.client_urls) {
    request.origin = url;
    response = client.Send(request);
    if (response || response.error().code == http::failure::kTimeout) break;
  }
  return response;
}

Fact FailedRead(const Result<http::Response>& response) {
  return !response && response.error().code == http::failure::kTimeout ? Fact::No()
                                                                       : Fact::Unknown();
}

}  // namespace

http::Client MakeProbeClient(const datadir::Target& target, bool is_peer_port,
                             std::chrono::milliseconds time) {
  return http::Client(
      {.tls = LoadTlsForProbe(is_peer_port ? PeerTlsFiles(target) : ClientTlsFiles(target)),
       .limits = {.connect = std::chrono::seconds(1), .total = time, .max_body = 64 * kKiB}});
}

std::optional<std::pair<MemberStatus, std::string>> AskStatus(EtcdClient& client,
                                                              const Peer& peer) {
  // The ID of a member that this node's data does not list is in that member's own list.
  const raftlog::Member* const listed = FindByAddress(peer.members, peer.member);
  const std::uint64_t id = peer.member.id == 0 && listed != nullptr ? listed->id : peer.member.id;
  for (const std::string& url : peer.client_urls) {
    const auto status = client.GetStatus(url);
    if (status && status->cluster_id == peer.cluster_id && status->member_id == id)
      return std::pair(*status, url);
  }
  return std::nullopt;
}

Fact ReadNow(const datadir::Target& target, const Peer& peer) {
  if (peer.contact == Contact::kAnswered && peer.read != ReadCheck::kUnsupported) {
    const auto read = MakeProbeClient(target, /*is_peer_port=*/true, kToRead)
                          .Send({.origin = peer.url, .path = "/downgrade/enabled"});
    if (!read) return FailedRead(read);
    if (read->status != 404) return Fact::Observed(read->status == 200);
  }
  // etcd 3.4 reads only for clients. It checks their permission after the read.
  const auto range = AskClientPort(
      target, peer, {.method = "POST", .path = "/v3/kv/range", .body = R"({"key":"AA=="})"},
      kToRead);
  if (!range) return FailedRead(range);
  if (range->status == 200 || range->body.contains("user name is empty")) return Fact::Yes();
  const auto health = AskClientPort(target, peer, {.path = "/health"}, kToRead);
  return health && health->status == 200 ? Fact::Yes() : FailedRead(health);
}

Fact ConfirmRead(const datadir::Target& target, const Peer& peer) {
  return peer.read == ReadCheck::kConfirmed ? Fact::Yes() : ReadNow(target, peer);
}

bool IgnoresClients(const datadir::Target& target, const Peer& peer,
                    std::chrono::milliseconds time) {
  return FailedRead(AskClientPort(target, peer, {.path = "/version"}, time)).is_no();
}

std::optional<std::uint64_t> CountKeys(const datadir::Target& target,
                                       const etcd::Findings& findings, const Peer& peer) {
  constexpr std::uint64_t kMaxSizeToRead = 256 * kMiB;
  EtcdClient client({LoadTlsForProbe(ClientTlsFiles(target)), {}, {}}, std::chrono::seconds(2));
  if (const auto status = AskStatus(client, peer)) {
    if (const auto count = client.CountKeys(status->second)) return *count;
  }
  if (!findings.backend || findings.backend->file_size > kMaxSizeToRead) return std::nullopt;
  const auto keys = etcd::ReadKeys(*target.data, findings);
  return keys && keys->gap.empty() ? std::optional(keys->CountLiveKeys()) : std::nullopt;
}

}  // namespace rescue::live
