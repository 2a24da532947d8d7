#include "rescue/live/cluster/member_checks.h"

#include <thread>

#include "rescue/common/base/json.h"
#include "rescue/common/base/side_by_side.h"
#include "rescue/live/cluster/member_client.h"

namespace rescue::live {
namespace {

constexpr std::chrono::seconds kToRead{5};
constexpr std::chrono::seconds kToStartHashing{10};
constexpr std::uint64_t kSlowestHashing = 20 * kMiB;  // per second
constexpr int kMaxHashRounds = 3;
constexpr std::chrono::milliseconds kBetweenHashRounds{300};

http::Client MakeClient(const datadir::Target& target, bool is_peer_port,
                        std::chrono::milliseconds time) {
  return http::Client(
      {.tls = LoadTlsForProbe(is_peer_port ? PeerTlsFiles(target) : ClientTlsFiles(target)),
       .limits = {.connect = std::chrono::seconds(1), .total = time, .max_body = 64 * kKiB}});
}

// Returns the first response from one of the member's client URLs, or the last error.
Result<http::Response> AskClientPort(const datadir::Target& target, const Peer& peer,
                                     http::Request request, std::chrono::milliseconds time) {
  http::Client client = MakeClient(target, /*is_peer_port=*/false, time);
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

struct HashAnswer : MemberHash {
  bool is_future = false;
  bool is_compacted = false;
};

// The peer port has this handler for etcd's own corruption check (server/etcdserver/corrupt.go).
// Unlike the gRPC call, it needs no login, and a panic over a corrupt page does not end etcd.
HashAnswer AskForHash(http::Client& client, const Peer& peer, std::uint64_t revision) {
  const auto response = client.Send({.origin = peer.url,
                                     .path = "/members/hashkv",
                                     .body = fmt::format(R"({{"revision":{}}})", revision)});
  HashAnswer answer;
  if (!response) return answer;
  if (response->status != 200) {
    answer.is_future = response->body.contains("future revision");
    answer.is_compacted = response->body.contains("has been compacted");
    return answer;
  }
  const auto document = ParseJson(response->body);
  if (!document) return answer;
  // Go leaves out a field that is 0, and the compact revision is -1 before the first compaction.
  const auto number = [&](const char* path) {
    const nlohmann::json::json_pointer pointer(path);
    const bool is_set = document->contains(pointer) && document->at(pointer).is_number_unsigned();
    return is_set ? document->at(pointer).get<std::uint64_t>() : 0;
  };
  if (number("/header/revision") == 0) return answer;
  answer.revision = number("/header/revision");
  const causes::KeyHash hash = {revision == 0 ? *answer.revision : revision,
                                number("/compact_revision"),
                                static_cast<std::uint32_t>(number("/hash"))};
  // For the compact revision itself, etcd may return a cached hash of the history before it.
  answer.is_compacted = revision != 0 && hash.compact_revision >= revision;
  if (!answer.is_compacted) answer.hash = hash;
  return answer;
}

// Returns the revision for another round, or nullopt if all members agree.
std::optional<std::uint64_t> NextRevision(const std::vector<HashAnswer>& answers,
                                          std::uint64_t revision) {
  if (std::ranges::any_of(answers, &HashAnswer::is_compacted)) return 0;
  if (std::ranges::any_of(answers, &HashAnswer::is_future)) return revision;
  std::set<std::tuple<std::uint64_t, std::uint64_t, std::uint32_t>> hashes;
  for (const HashAnswer& answer : answers) {
    if (answer.hash) {
      hashes.emplace(answer.hash->revision, answer.hash->compact_revision, answer.hash->hash);
    }
  }
  if (hashes.size() <= 1) return std::nullopt;
  const auto [lowest, compacted, hash] = *hashes.begin();
  return lowest > compacted ? lowest : 0;
}

}  // namespace

Fact ConfirmRead(const datadir::Target& target, const Peer& peer) {
  if (peer.read == ReadCheck::kConfirmed) return Fact::Yes();
  if (peer.contact == Contact::kAnswered && peer.read != ReadCheck::kUnsupported) {
    const auto read = MakeClient(target, /*is_peer_port=*/true, kToRead)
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

std::vector<MemberHash> HashMembers(const datadir::Target& target, const std::vector<Peer>& peers,
                                    std::uint64_t revision, std::uint64_t database_size) {
  const auto time = kToStartHashing + std::chrono::seconds(database_size / kSlowestHashing);
  const auto ask = [&](std::size_t i, std::uint64_t at) {
    http::Client client = MakeClient(target, /*is_peer_port=*/true, time);
    return AskForHash(client, peers[i], at);
  };
  std::vector<HashAnswer> answers(peers.size());
  for (int round = 1;; ++round) {
    SideBySide(peers.size(), [&](std::size_t i) { answers[i] = ask(i, revision); });
    const auto next = NextRevision(answers, revision);
    if (!next || round == kMaxHashRounds) break;
    revision = *next;
    std::this_thread::sleep_for(kBetweenHashRounds);
  }
  std::vector<MemberHash> hashes(peers.size());
  SideBySide(peers.size(), [&](std::size_t i) {
    hashes[i] = answers[i].is_future ? MemberHash{ask(i, 0).revision}
                                     : MemberHash{answers[i].revision, answers[i].hash};
  });
  return hashes;
}

}  // namespace rescue::live
