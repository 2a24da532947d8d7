#include "rescue/live/cluster/peer_probe.h"

#include <unistd.h>

#include <condition_variable>
#include <mutex>
#include <ranges>
#include <thread>

#include "rescue/live/cluster/member_client.h"
#include "rescue/live/cluster/probe_result.h"
#include "rescue/live/network/connect.h"
#include "rescue/live/network/network.h"
#include "rescue/live/network/sockets.h"

namespace rescue::live {
namespace {

using raftlog::Member;
using std::chrono::milliseconds;

constexpr milliseconds kToConnectToPeer{1000};
constexpr milliseconds kBeforeRetry{1000};
// The peer port of a healthy member has proven its leader by then.
constexpr milliseconds kBeforeClientPort{600};
constexpr milliseconds kBetweenConclusions{50};
// The data is untrusted, and each URL costs threads.
constexpr std::size_t kMaxProbedMembers = 64;
constexpr std::size_t kMaxProbedUrls = 4;
constexpr std::size_t kMaxPeerResponse = 256 * kKiB;
constexpr std::size_t kMaxClientResponse = 4 * kMiB;  // /metrics

// A host name belongs to this machine if the local etcd advertises it, or if it resolves to a local
// address.
bool IsOwn(const std::string& url, const node::Manifest* etcd) {
  if (!IsHttpUrl(url)) return false;
  const std::string name = http::Server::Of(url).host;
  const auto has_name = [&](const std::string& own) { return http::Server::Of(own).host == name; };
  if (!host::ParseIpAddress(name) && etcd != nullptr &&
      std::ranges::any_of(etcd->initial_advertise_peer_urls, has_name)) {
    return true;
  }
  if (IsLocalUrl(url)) return true;
  // A container with published ports advertises the address of the machine around it.
  bool is_of_machine = false;
  if (!host::SharesNetworkWith(::getpid())) {
    host::RunIn(host::NetworkOf(::getpid()), [&] { is_of_machine = IsLocalUrl(url); });
  }
  return is_of_machine;
}

// The name of a StatefulSet's pod resolves only inside its own Kubernetes cluster. It is enough if
// its service does, because the pod itself may be gone.
bool IsPodInThisCluster(const std::string& url) {
  if (!IsHttpUrl(url)) return false;
  http::Server server = http::Server::Of(url);
  const auto set = node::ParseSetAddress(server.host);
  // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing changes the environment
  const bool is_in_pod = std::getenv("KUBERNETES_SERVICE_HOST") != nullptr;
  if (!set || (set->name_space.empty() && !is_in_pod)) return false;
  const auto resolves = [&] { return http::Resolve(server).has_value(); };
  if (resolves()) return true;
  server.host.erase(0, server.host.find('.') + 1);
  return resolves();
}

// Kubernetes' DNS may depend on this very etcd, and a container runtime passes the name of a stopped
// container on to servers that may fail for it.
bool IsNamedByPlatform(const node::Node& own, const std::string& name) {
  const auto is_service = [](const std::string& full) { return (full + ".").contains(".svc."); };
  const bool is_pod =
      own.pod_uid.is_known() || own.kind->supervisor == node::Supervisor::kStatefulSet;
  const bool is_container = own.container.is_known() || own.unused_volume.is_known();
  return std::ranges::any_of(host::CurrentNameService()->Candidates(name), is_service) ||
         (is_pod && node::ParseSetAddress(name)) || (is_container && !name.contains('.'));
}

// An etcd that listens on all addresses is probed at its advertised address if possible, because it
// rejects a peer whose source address is not in the peer's certificate.
std::vector<std::string> LocalUrls(const std::vector<std::string>& listen,
                                   const std::vector<std::string>& advertised) {
  if (listen.empty()) return advertised;
  std::vector<std::string> urls = listen;
  for (std::string& url : urls) {
    http::Server server = http::Server::Of(url);
    if (!IsHttpUrl(url) || !ListensEverywhere(url)) continue;
    server.host = "127.0.0.1";
    for (const std::string& own : advertised) {
      const LocalAddresses addresses = FindLocalAddresses(own);
      if (addresses.local.empty()) continue;
      server.host = addresses.has_others ? addresses.local.front() : http::Server::Of(own).host;
      break;
    }
    url = server.Text();
  }
  return urls;
}

// The name service remembers slow lookups, so they take none of the probe's time afterwards.
void ResolveNames(const std::vector<Member>& members) {
  std::map<std::string, std::jthread> lookups;
  for (const Member& member : members | std::views::take(kMaxProbedMembers)) {
    for (const auto* const urls : {&member.peer_urls, &member.client_urls}) {
      for (const std::string& url : *urls | std::views::take(kMaxProbedUrls)) {
        const http::Server server = http::Server::Of(url);
        if (!IsHttpUrl(url) || host::ParseIpAddress(server.host)) continue;
        lookups.try_emplace(server.host, [server] { (void)http::Resolve(server); });
      }
    }
  }
}

// Runs the queries of all members, each on a thread of its own, until the result is certain or the
// time is over.
class Probe {
 public:
  Probe(const datadir::Target& target, std::uint64_t self_id, const std::vector<Member>& members,
        Detail detail)
      : target_(target), self_id_(self_id), detail_(detail), progress_(members.size()) {
    for (const Member& member : members) answers_.push_back({member});
  }
  ~Probe() { stop_.request_stop(); }
  Probe(const Probe&) = delete;
  Probe& operator=(const Probe&) = delete;

  std::vector<Peer> Run() {
    std::unique_lock lock(mutex_);
    for (std::size_t i = 0; i < std::min(answers_.size(), kMaxProbedMembers); ++i) {
      StartPeerQueries(i);
    }
    while (Elapsed() < kProbeTime && !Advance()) {
      changed_.wait_for(lock, std::min(kBetweenConclusions, kProbeTime - Elapsed()));
    }
    const ProbeScope scope{.self_id = self_id_, .elapsed = std::min(Elapsed(), kProbeTime)};
    lock.unlock();
    stop_.request_stop();
    threads_.clear();
    std::vector<Peer> peers = ConcludeProbe(answers_, scope);
    for (Peer& peer : peers) peer.client_urls = ClientUrlsOf(peer);
    return peers;
  }

 private:
  struct Progress {
    std::size_t running = 0;  // peer port queries
    bool was_retried = false;
    bool client_started = false;
    bool client_answered = false;
  };

  milliseconds Elapsed() const {
    return std::chrono::duration_cast<milliseconds>(std::chrono::steady_clock::now() - start_);
  }

  http::Options OptionsFor(const std::vector<std::string>& urls, bool is_peer_port) {
    http::TlsContext& tls = is_peer_port ? peer_tls_ : client_tls_;
    const auto is_https = [](const std::string& url) { return url.starts_with("https:"); };
    if (!tls && std::ranges::any_of(urls, is_https)) {
      tls = LoadTlsForProbe(is_peer_port ? PeerTlsFiles(target_) : ClientTlsFiles(target_));
    }
    return {.tls = tls,
            .limits = {.connect = kToConnectToPeer,
                       .total = kProbeTime,
                       .max_body = is_peer_port ? kMaxPeerResponse : kMaxClientResponse,
                       .stop = stop_.get_token()},
            .keep_alive = true};
  }

  // Changes the shared state from a query's thread.
  void Update(const std::function<void()>& change) {
    const std::scoped_lock lock(mutex_);
    change();
    changed_.notify_one();
  }

  void StartPeerQueries(std::size_t member) {
    const std::vector<std::string>& urls = answers_[member].member.peer_urls;
    const http::Options options = OptionsFor(urls, /*is_peer_port=*/true);
    for (const std::string& url : urls | std::views::take(kMaxProbedUrls)) {
      const std::size_t attempt = answers_[member].attempts.size();
      answers_[member].attempts.emplace_back();
      ++progress_[member].running;
      threads_.emplace_back([this, member, attempt, url, options] {
        QueryPeerPort(url, options, [&](const Peer& found) {
          Update([&] { answers_[member].attempts[attempt] = found; });
        });
        Update([&] { --progress_[member].running; });
      });
    }
  }

  std::vector<std::string> ClientUrlsOf(const Peer& peer) const {
    std::vector<std::string> urls = peer.member.client_urls;
    const bool is_local = IsLocal(peer);
    const auto listed = std::ranges::find_if(peer.members, [&](const Member& member) {
      return member.id == peer.member.id || compat::Contains(member.peer_urls, peer.url);
    });
    // The entry of a member that has moved has its old addresses.
    const bool is_current =
        listed != peer.members.end() &&
        (is_local ? urls.empty() : compat::Contains(listed->peer_urls, peer.url));
    if (is_current) urls = listed->client_urls;
    // On another host, a loopback URL would lead to this node's own etcd.
    const auto is_here = [](const std::string& url) {
      const auto address = host::ParseIpAddress(Url::Of(url).host);
      return IsLoopback(url) || ListensEverywhere(url) ||
             (address && host::IsOfThisMachine(*address));
    };
    if (!is_local && std::ranges::none_of(peer.member.peer_urls, is_here)) {
      std::erase_if(urls, is_here);
    }
    std::erase_if(urls, std::not_fn(IsHttpUrl));
    urls.resize(std::min(urls.size(), kMaxProbedUrls));
    return urls;
  }

  bool IsLocal(const Peer& peer) const { return self_id_ != 0 && peer.member.id == self_id_; }

  void StartClientQuery(std::size_t member, const Peer& peer) {
    progress_[member].client_started = true;
    const std::vector<std::string> urls = ClientUrlsOf(peer);
    // Without an answer on the peer port, the address may belong to another etcd by now.
    const std::uint64_t id = peer.contact < Contact::kRejected ? peer.member.id : 0;
    threads_.emplace_back(
        [this, member, urls, id, options = OptionsFor(urls, /*is_peer_port=*/false)] {
          QueryClientPort(urls, id, options, ClientTlsFiles(target_),
                          [&](std::optional<bool> has_leader) {
                            Update([&] {
                              answers_[member].reports_leader = has_leader;
                              progress_[member].client_answered = true;
                            });
                          });
        });
  }

  // Returns whether more waiting cannot change the result for this member's peer port.
  bool AdvancePeerPort(std::size_t member, const Peer& peer) {
    Progress& progress = progress_[member];
    const bool has_answered = peer.contact == Contact::kAnswered && !peer.has_leader.is_unknown();
    if (has_answered || peer.contact == Contact::kRejected) return true;
    const bool timed_out = std::ranges::any_of(answers_[member].attempts, &Peer::timed_out);
    const bool may_change = progress.running > 0 || timed_out ||
                            peer.contact == Contact::kNoAnswer ||
                            peer.contact == Contact::kAnswered;
    if (!may_change) return true;
    if (progress.was_retried) return progress.running == 0;
    if (Elapsed() >= kBeforeRetry) {
      progress.was_retried = true;
      StartPeerQueries(member);
    }
    return false;
  }

  // The same for its client port. It is asked if the peer port leaves the leader open, and if that
  // port cannot be reached, because a firewall may block only one of the two.
  bool AdvanceClientPort(std::size_t member, const Peer& peer) {
    const bool may_be_blocked = peer.contact <= Contact::kRefused && peer.member.id != 0 &&
                                !IsLocal(peer) && !peer.is_unresolved;
    const bool is_open = detail_ == Detail::kFull && peer.contact >= Contact::kRejected &&
                         peer.has_leader.is_unknown();
    if (!may_be_blocked && !is_open) return true;
    const bool has_failed = peer.contact == Contact::kRejected || peer.contact == Contact::kRefused;
    const bool is_due = has_failed || Elapsed() >= kBeforeClientPort;
    if (is_due && !progress_[member].client_started) StartClientQuery(member, peer);
    return progress_[member].client_answered;
  }

  // Starts the queries that are due. Returns whether the probe is complete.
  bool Advance() {
    const ProbeScope scope{.self_id = self_id_, .elapsed = Elapsed(), .is_over = false};
    const std::vector<Peer> peers = ConcludeProbe(answers_, scope);
    bool is_complete = true;
    for (std::size_t i = 0; i < std::min(peers.size(), kMaxProbedMembers); ++i) {
      if (!AdvancePeerPort(i, peers[i])) is_complete = false;
      if (!AdvanceClientPort(i, peers[i])) is_complete = false;
    }
    return is_complete;
  }

  const datadir::Target& target_;
  const std::uint64_t self_id_;
  const Detail detail_;
  const std::chrono::steady_clock::time_point start_ = std::chrono::steady_clock::now();
  http::TlsContext peer_tls_;
  http::TlsContext client_tls_;
  std::stop_source stop_;
  std::mutex mutex_;  // guards answers_ and progress_
  std::condition_variable changed_;
  std::vector<MemberAnswers> answers_;
  std::vector<Progress> progress_;
  std::vector<std::jthread> threads_;  // last, so that they end before what they use
};

}  // namespace

bool IsLocalUrl(const std::string& url) {
  return IsHttpUrl(url) && !FindLocalAddresses(url).local.empty();
}

Member AtLocalUrls(const datadir::Target& target, Member self) {
  if (const node::Manifest* const etcd = target.manifest()) {
    self.peer_urls = LocalUrls(etcd->listen_peer_urls, self.peer_urls);
    self.client_urls = LocalUrls(etcd->listen_client_urls, self.client_urls);
  }
  return self;
}

bool HasOwnAddress(const datadir::Target& target, const std::vector<std::string>& own_urls) {
  return std::ranges::any_of(own_urls,
                             [&](const auto& url) { return IsOwn(url, target.manifest()); });
}

std::string WhyNotProbed(const datadir::Target& target, const std::vector<std::string>& own_urls) {
  if (!target.access.endpoints.empty()) return {};
  if (target.is_copy()) return "the data is on another node's disk";
  if (std::ranges::any_of(own_urls, IsPodInThisCluster) || HasOwnAddress(target, own_urls))
    return {};
  if (std::ranges::any_of(own_urls, HasDnsFailed)) {
    return "the DNS server fails, so this member's own host name does not resolve";
  }
  return "this machine does not have the member's peer address";
}

bool IsDnsDown(const datadir::Target& target, const std::vector<std::string>& urls) {
  return std::ranges::any_of(urls, [&](const std::string& url) {
    return HasDnsFailed(url) && !IsNamedByPlatform(target.places.host, http::Server::Of(url).host);
  });
}

std::vector<Peer> ProbePeers(const datadir::Target& target, const Member& self,
                             const std::vector<Member>& members, Detail detail) {
  ResolveNames(members);
  return Probe(target, self.id, members, detail).Run();
}

}  // namespace rescue::live
