#include "rescue/live/cluster/member_hashes.h"

#include <numeric>
#include <thread>

#include "rescue/common/base/json.h"
#include "rescue/common/base/side_by_side.h"
#include "rescue/live/cluster/cluster_state.h"
#include "rescue/live/cluster/divergence.h"
#include "rescue/live/cluster/member_checks.h"
#include "rescue/live/cluster/member_client.h"

namespace rescue::live {
namespace {

constexpr std::chrono::seconds kToStartHashing{10};
constexpr std::uint64_t kSlowestHashing = 20 * kMiB;  // per second
constexpr int kMaxHashRounds = 3;
constexpr std::chrono::milliseconds kBetweenHashRounds{300};
constexpr std::chrono::seconds kToTellStatus{1};

// The peer port has this handler for etcd's own corruption check (server/etcdserver/corrupt.go).
// Unlike the gRPC call, it needs no login.
HashAnswer AskForHash(const datadir::Target& target, const Peer& peer, std::uint64_t revision,
                      std::uint64_t database_size) {
  const auto time = kToStartHashing + std::chrono::seconds(database_size / kSlowestHashing);
  const auto response = MakeProbeClient(target, /*is_peer_port=*/true, time)
                            .Send({.origin = peer.url,
                                   .path = "/members/hashkv",
                                   .body = fmt::format(R"({{"revision":{}}})", revision)});
  HashAnswer answer;
  if (!response) {
    answer.is_dropped = response.error().code != http::failure::kTimeout;
    answer.fault = answer.is_dropped
                       ? "failed to hash its database, which may be corrupt"
                       : fmt::format("did not hash its database within {} s", time.count());
    return answer;
  }
  if (response->status != 200) {
    answer.is_future = response->body.contains("future revision");
    answer.is_compacted = response->body.contains("has been compacted");
    return answer;
  }
  const auto document = ParseJson(response->body);
  if (!document) return answer;
  // Go leaves out a field that is 0, and the compact revision is -1 before the first compaction.
  if (NumberAt(*document, "/header/revision") == 0) return answer;
  answer.revision = NumberAt(*document, "/header/revision");
  const causes::KeyHash hash = {revision == 0 ? *answer.revision : revision,
                                NumberAt(*document, "/compact_revision"),
                                static_cast<std::uint32_t>(NumberAt(*document, "/hash"))};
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

// Whether all members have returned hashes of the same revisions.
bool AreComparable(const std::vector<MemberHash>& hashes) {
  const std::optional<causes::KeyHash>& first = hashes.front().hash;
  return first && std::ranges::all_of(hashes, [&](const MemberHash& it) {
           return it.hash && it.hash->revision == first->revision &&
                  it.hash->compact_revision == first->compact_revision;
         });
}

bool Lists(const Peer& peer, const Peer& other) {
  return compat::Contains(peer.members, other.member.id, &raftlog::Member::id);
}

std::optional<std::uint64_t> AskClientMetric(const datadir::Target& target, const Peer& peer,
                                             std::string_view name) {
  for (const std::string& url : peer.client_urls) {
    if (const auto value = AskMetric(target, url, name)) return value;
  }
  return std::nullopt;
}

// etcd parses its whole database when it starts, and serves no client before it has had a leader.
bool WaitsSinceItsStart(const datadir::Target& target, const Peer& peer) {
  return !peer.has_leader.is_yes() && IgnoresClients(target, peer, kToTellStatus);
}

}  // namespace

HashComparison::HashComparison(const datadir::Target& target, std::vector<Peer> voters,
                               std::uint64_t database_size)
    : target_(target),
      voters_(std::move(voters)),
      database_size_(database_size),
      order_(voters_.size()),
      serves_(voters_.size()),
      results_(voters_.size()) {
  // Runs on several nodes at once then stop at the same voter.
  std::iota(order_.begin(), order_.end(), 0);
  std::ranges::sort(order_, {}, [&](std::size_t i) { return voters_[i].member.id; });
  SideBySide(voters_.size(), [&](std::size_t i) { serves_[i] = ReadNow(target_, voters_[i]); });
}

bool HashComparison::has_failed() const {
  return std::ranges::any_of(results_, [](const MemberHash& it) { return !it.fault.empty(); });
}

bool HashComparison::CanSpare(std::size_t number) const {
  const Peer& peer = voters_[number];
  std::set<std::uint64_t> serving = {peer.member.id};
  for (std::size_t i = 0; i < voters_.size(); ++i) {
    const Peer& other = voters_[i];
    // After a forced new cluster, two clusters have the same ID.
    if (serves_[i].is_yes() && !other.member.is_learner && other.cluster_id == peer.cluster_id &&
        Lists(peer, other) && Lists(other, peer)) {
      serving.insert(other.member.id);
    }
  }
  const auto voters = std::ranges::count(peer.members, false, &raftlog::Member::is_learner);
  return CanSpareVoter(serving.size(), static_cast<std::size_t>(voters));
}

void HashComparison::NoteWhoHasStopped() {
  SideBySide(voters_.size(), [&](std::size_t i) {
    if (!serves_[i].is_yes()) return;
    // An election fails the reads that are waiting.
    if (ReadNow(target_, voters_[i]).is_yes() || ReadNow(target_, voters_[i]).is_yes()) return;
    results_[i].has_stopped = true;
    if (results_[i].fault.empty()) results_[i].fault = "stopped serving while hashes were compared";
  });
}

HashAnswer HashComparison::AskIfSpared(std::size_t number, std::uint64_t revision) {
  if (has_failed() || !CanSpare(number)) return {};
  // If etcd 3.4 lacks the revision, it says nothing, and closes the connection after five seconds.
  const bool may_drop = revision != 0 && voters_[number].read == ReadCheck::kUnsupported;
  if (may_drop) {
    const Peer& peer = voters_[number];
    HashAnswer lack;
    lack.is_future = AskRevision(target_, peer, database_size_).value_or(revision) < revision;
    lack.is_compacted =
        AskClientMetric(target_, peer, "etcd_debugging_mvcc_compact_revision") >= revision;
    if (lack.is_future || lack.is_compacted) return lack;
  }
  HashAnswer answer = AskForHash(target_, voters_[number], revision, database_size_);
  if (answer.is_dropped && may_drop) {
    answer = AskForHash(target_, voters_[number], 0, database_size_);
    if (std::exchange(answer.hash, std::nullopt)) {
      (answer.revision < revision ? answer.is_future : answer.is_compacted) = true;
    }
  }
  if (answer.hash) results_[number].has_read_database = true;
  results_[number].fault = answer.fault;
  NoteWhoHasStopped();
  return answer;
}

void HashComparison::HashSome(const std::vector<std::size_t>& numbers, std::uint64_t revision) {
  std::vector<HashAnswer> answers(voters_.size());
  for (int round = 1;; ++round) {
    for (const std::size_t i : numbers) {
      answers[i] = AskIfSpared(i, revision);
      // Writes go on until the next voter's turn.
      const auto& hash = answers[i].hash;
      if (revision == 0 && hash && hash->revision > hash->compact_revision)
        revision = hash->revision;
    }
    const auto next = NextRevision(answers, revision);
    if (!next || round == kMaxHashRounds || has_failed()) break;
    revision = *next;
    std::this_thread::sleep_for(kBetweenHashRounds);
  }
  for (const std::size_t i : numbers) {
    if (answers[i].is_future) answers[i].revision = AskIfSpared(i, 0).revision;
    if (answers[i].revision) results_[i].revision = answers[i].revision;
    results_[i].hash = has_failed() ? std::nullopt : answers[i].hash;
  }
}

void HashComparison::Hash(std::uint64_t revision) {
  HashSome(order_, revision);
  SideBySide(voters_.size(), [&](std::size_t i) {
    MemberHash& result = results_[i];
    if (!result.revision && !result.has_stopped)
      result.revision = AskRevision(target_, voters_[i], database_size_);
  });
}

// Replaces the hashes by those of the live keys, if every member shows them.
void HashComparison::TakeHashesOfLiveKeys(std::uint64_t revision) {
  EtcdClient client({LoadTlsForProbe(ClientTlsFiles(target_)), {}, {}});
  std::vector<MemberHash> of_live_keys = results_;
  for (const std::size_t i : order_) {
    const auto status = AskStatus(client, voters_[i]);
    if (!status) return;
    const auto hash = HashLiveKeys(client, status->second, revision);
    if (!hash) return;
    of_live_keys[i].hash = {revision, revision, *hash};
  }
  results_ = std::move(of_live_keys);
}

void HashComparison::FindDivergence() {
  if (has_failed()) return;
  std::vector<ServingMember> members(voters_.size());
  for (std::size_t i = 0; i < voters_.size(); ++i) {
    members[i].revision = results_[i].revision;
    members[i].ask_revision = [&, i] {
      const auto revision = AskRevision(target_, voters_[i], database_size_);
      // The client port may be closed to this machine. This voter's pages have just been read.
      if (revision || !results_[i].has_read_database) return revision;
      return AskForHash(target_, voters_[i], 0, database_size_).revision;
    };
    members[i].confirm_read = [&, i] { return ReadNow(target_, voters_[i]).is_yes(); };
  }
  if (!FindLackedRevisions(members)) {
    const auto lowest = std::ranges::min(members, {}, &ServingMember::revision).revision;
    // etcd exits if a client reads a corrupt page.
    const bool is_safe = std::ranges::all_of(results_, &MemberHash::has_read_database);
    if (lowest && is_safe && !AreComparable(results_)) TakeHashesOfLiveKeys(*lowest);
    return;
  }
  // The members on each side are hashed again, to see whether they agree with each other.
  for (const bool lacks_revision : {false, true}) {
    std::vector<std::size_t> side = order_;
    std::erase_if(side, [&](std::size_t i) {
      return members[i].lacked_revision.has_value() != lacks_revision;
    });
    HashSome(side, 0);
  }
  for (std::size_t i = 0; i < voters_.size(); ++i) {
    results_[i].revision = members[i].revision;
    results_[i].lacked_revision = members[i].lacked_revision;
  }
}

std::optional<causes::KeyHash> HashIntactMember(const datadir::Target& target, const Peer& peer,
                                                std::uint64_t revision,
                                                std::uint64_t database_size) {
  if (!WaitsSinceItsStart(target, peer)) {
    EtcdClient client({LoadTlsForProbe(ClientTlsFiles(target)), {}, {}});
    const auto status = AskStatus(client, peer);
    if (!status || !client.CheckPages(status->second)) return std::nullopt;
  }
  return AskForHash(target, peer, revision, database_size).hash;
}

std::optional<std::uint64_t> AskRevision(const datadir::Target& target, const Peer& peer,
                                         std::uint64_t database_size) {
  if (WaitsSinceItsStart(target, peer)) return AskForHash(target, peer, 0, database_size).revision;
  EtcdClient client({LoadTlsForProbe(ClientTlsFiles(target)), {}, {}}, kToTellStatus);
  if (const auto status = AskStatus(client, peer)) return status->first.revision;
  if (!client.lacks_login()) return std::nullopt;
  return AskClientMetric(target, peer, "etcd_debugging_mvcc_current_revision");
}

}  // namespace rescue::live
