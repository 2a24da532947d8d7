#include "rescue/live/cluster/member_checks.h"

#include <thread>

#include "rescue/common/base/json.h"
#include "rescue/common/base/side_by_side.h"
#include "rescue/etcd/compare/read_keys.h"
#include "rescue/live/cluster/divergence.h"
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

// Returns the member's status, and the client URL at which it has told it.
std::optional<std::pair<MemberStatus, std::string>> AskStatus(EtcdClient& client,
                                                              const Peer& peer) {
  for (const std::string& url : peer.client_urls) {
    const auto status = client.GetStatus(url);
    if (status && status->cluster_id == peer.cluster_id && status->member_id == peer.member.id)
      return std::pair(*status, url);
  }
  return std::nullopt;
}

// Whether all members have returned hashes of the same revisions.
bool AreComparable(const std::vector<MemberHash>& hashes) {
  const std::optional<causes::KeyHash>& first = hashes.front().hash;
  return first && std::ranges::all_of(hashes, [&](const MemberHash& it) {
           return it.hash && it.hash->revision == first->revision &&
                  it.hash->compact_revision == first->compact_revision;
         });
}

// Replaces the hashes by those of the live keys, if every member shows them.
void TakeHashesOfLiveKeys(EtcdClient& client, const std::vector<Peer>& peers,
                          std::uint64_t revision, std::vector<MemberHash>& hashes) {
  std::vector<MemberHash> of_live_keys = hashes;
  SideBySide(peers.size(), [&](std::size_t i) {
    of_live_keys[i].hash.reset();
    const auto status = AskStatus(client, peers[i]);
    if (!status) return;
    if (const auto hash = HashLiveKeys(client, status->second, revision))
      of_live_keys[i].hash = {revision, revision, *hash};
  });
  if (AreComparable(of_live_keys)) hashes = std::move(of_live_keys);
}

Fact ReadNow(const datadir::Target& target, const Peer& peer) {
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

}  // namespace

Fact ConfirmRead(const datadir::Target& target, const Peer& peer) {
  return peer.read == ReadCheck::kConfirmed ? Fact::Yes() : ReadNow(target, peer);
}

bool IgnoresClients(const datadir::Target& target, const Peer& peer) {
  return FailedRead(AskClientPort(target, peer, {.path = "/version"}, kToRead)).is_no();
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

std::vector<MemberHash> HashMembers(const datadir::Target& target, const std::vector<Peer>& peers,
                                    std::uint64_t revision, std::uint64_t database_size) {
  const auto time = kToStartHashing + std::chrono::seconds(database_size / kSlowestHashing);
  std::vector<MemberHash> hashes(peers.size());
  const auto ask = [&](std::size_t i, std::uint64_t at) {
    http::Client client = MakeClient(target, /*is_peer_port=*/true, time);
    HashAnswer answer = AskForHash(client, peers[i], at);
    if (answer.hash) hashes[i].has_read_database = true;
    return answer;
  };
  std::vector<HashAnswer> answers(peers.size());
  for (int round = 1;; ++round) {
    SideBySide(peers.size(), [&](std::size_t i) { answers[i] = ask(i, revision); });
    const auto next = NextRevision(answers, revision);
    if (!next || round == kMaxHashRounds) break;
    revision = *next;
    std::this_thread::sleep_for(kBetweenHashRounds);
  }
  SideBySide(peers.size(), [&](std::size_t i) {
    hashes[i].revision = answers[i].is_future ? ask(i, 0).revision : answers[i].revision;
    hashes[i].hash = answers[i].hash;
  });
  return hashes;
}

void FindDivergence(const datadir::Target& target, const std::vector<Peer>& peers,
                    std::uint64_t database_size, std::vector<MemberHash>& hashes) {
  EtcdClient client({LoadTlsForProbe(ClientTlsFiles(target)), {}, {}});
  std::vector<ServingMember> members(peers.size());
  for (std::size_t i = 0; i < peers.size(); ++i) {
    members[i].revision = hashes[i].revision;
    members[i].ask_revision = [&, i]() -> std::optional<std::uint64_t> {
      // The status may need a login. A hash does not, but the member reads its whole database.
      if (const auto status = AskStatus(client, peers[i])) return status->first.revision;
      return HashMembers(target, {peers[i]}, 0, database_size).front().revision;
    };
    members[i].confirm_read = [&, i] { return ReadNow(target, peers[i]).is_yes(); };
  }
  if (!FindLackedRevisions(members)) {
    const auto lowest = std::ranges::min(members, {}, &ServingMember::revision).revision;
    // etcd exits if a client reads a corrupt page.
    const bool is_safe = std::ranges::all_of(hashes, &MemberHash::has_read_database);
    if (lowest && is_safe && !AreComparable(hashes))
      TakeHashesOfLiveKeys(client, peers, *lowest, hashes);
    return;
  }
  // The members on each side are hashed again, to see whether they agree with each other.
  for (const bool lacks_revision : {false, true}) {
    std::vector<Peer> side;
    std::vector<std::size_t> numbers;
    for (std::size_t i = 0; i < peers.size(); ++i) {
      if (members[i].lacked_revision.has_value() != lacks_revision) continue;
      side.push_back(peers[i]);
      numbers.push_back(i);
    }
    const std::vector<MemberHash> again = HashMembers(target, side, 0, database_size);
    for (std::size_t i = 0; i < side.size(); ++i) {
      const ServingMember& member = members[numbers[i]];
      hashes[numbers[i]] = {member.revision, again[i].hash, member.lacked_revision};
    }
  }
}

}  // namespace rescue::live
