// Whoever is alive is told from those who are lost, and nobody is asked who need not be.
#include "rescue/live/peer_probe.h"

#include <arpa/inet.h>
#include <sys/socket.h>

#include <catch2/catch_test_macros.hpp>
#include <thread>

#include "rescue/live/live_members.h"

namespace rescue::live {
namespace {

constexpr std::uint64_t kCluster = 0xc1;

// Takes connections at a port of its own, and answers each as etcd's peer port does.
class Server {
 public:
  using Answers = std::map<std::string, std::string, std::less<>>;  // by path

  // With `ignores_first`, the first connection stays open and never gets an answer.
  explicit Server(Answers answers, bool ignores_first = false)
      : answers_(std::move(answers)), ignores_first_(ignores_first) {
    sockaddr_in place{};
    place.sin_family = AF_INET;
    place.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof(place);
    auto* const address = reinterpret_cast<sockaddr*>(&place);
    REQUIRE(::bind(socket_.get(), address, size) == 0);
    REQUIRE(::listen(socket_.get(), 8) == 0);
    REQUIRE(::getsockname(socket_.get(), address, &size) == 0);
    url_ = fmt::format("http://127.0.0.1:{}", ntohs(place.sin_port));
    if (!answers_.empty()) serving_ = std::thread([this] { Serve(); });
  }
  ~Server() {
    (void)::shutdown(socket_.get(), SHUT_RDWR);
    if (serving_.joinable()) serving_.join();
  }
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  const std::string& url() const { return url_; }

 private:
  void Serve() const {
    const UniqueFd ignored(ignores_first_ ? ::accept(socket_.get(), nullptr, nullptr) : -1);
    for (UniqueFd one(::accept(socket_.get(), nullptr, nullptr)); one;
         one = UniqueFd(::accept(socket_.get(), nullptr, nullptr))) {
      std::array<char, 1024> request{};
      if (::recv(one.get(), request.data(), request.size() - 1, 0) <= 0) continue;
      std::string path(std::string_view(request.data()).substr(4));
      path.resize(path.find(' '));
      const auto answer = answers_.find(path);
      const std::string text =
          answer == answers_.end() ? "HTTP/1.0 404 Not Found\r\n\r\n" : answer->second;
      (void)::send(one.get(), text.data(), text.size(), MSG_NOSIGNAL);
      (void)::shutdown(one.get(), SHUT_RDWR);
    }
  }

  Answers answers_;
  bool ignores_first_;
  UniqueFd socket_{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  std::string url_;
  std::thread serving_;
};

std::string Members(std::string_view cluster, std::string_view list) {
  return fmt::format(
      "HTTP/1.0 200 OK\r\nContent-Type: application/json\r\nX-Etcd-Cluster-Id: {}\r\n"
      "Content-Length: {}\r\n\r\n{}",
      cluster, list.size(), list);
}
const std::string kLeads = "HTTP/1.0 200 OK\r\nContent-Length: 5\r\n\r\nfalse";

raftlog::Member MemberAt(std::uint64_t id, const std::string& url) {
  raftlog::Member member;
  member.id = id;
  member.peer_urls = {url};
  return member;
}

Peer Only(const std::string& url) {
  const auto peers =
      AskPeers(datadir::Target(), MemberAt(7, "http://127.0.0.1:1"), kCluster, {MemberAt(8, url)});
  REQUIRE(peers.size() == 1);
  return peers.front();
}

TEST_CASE("AMemberThatHasALeaderIsToldFromOneThatWaitsAndOneThatHangs") {
  const std::string list = R"([{"id":7,"peerURLs":[]},{"id":8,"peerURLs":[]}])";
  const Server serves({{"/members", Members("c1", list)}, {"/downgrade/enabled", kLeads}});
  CHECK(Only(serves.url()).presence == Presence::kServes);
  CHECK(Only(serves.url()).knows_survivor);
  const Server waits(
      {{"/members", Members("c1", list)}, {"/downgrade/enabled", "HTTP/1.0 500 \r\n\r\n"}});
  CHECK(Only(waits.url()).presence == Presence::kAnswers);
  const Server hangs({});
  const Peer silent = Only(hangs.url());
  CHECK(silent.presence == Presence::kAccepts);
  CHECK(silent.problem == "no response within 2 s");
  CHECK(Only("http://127.0.0.1:1").presence == Presence::kNobody);
}

TEST_CASE("AMemberThatMissesTheFirstRequestIsAskedAgain") {
  const Server slow({{"/members", Members("c1", "[]")}, {"/downgrade/enabled", kLeads}},
                    /*ignores_first=*/true);
  CHECK(Only(slow.url()).presence == Presence::kServes);
}

TEST_CASE("ANewClusterAtTheOldAddressIsNoMember") {
  const Server other({{"/members", Members("c2", "[]")}, {"/downgrade/enabled", kLeads}});
  const Peer peer = Only(other.url());
  CHECK(peer.presence == Presence::kNobody);
  CHECK(peer.cluster_id == 0xc2);
  CHECK(peer.has_leader == true);
}

TEST_CASE("AClusterThatHasRemovedTheSurvivorSaysSo") {
  const Server serves(
      {{"/members", Members("c1", R"([{"id":8,"peerURLs":[]}])")}, {"/downgrade/enabled", kLeads}});
  CHECK(!Only(serves.url()).knows_survivor);
}

// etcd 3.4 does not say whether there is a leader.
TEST_CASE("MoreThanHalfOfThemLeadWhereTheyCannotSaySo") {
  const Server old({{"/members", Members("c1", R"([{"id":7,)")}});
  const auto self = MemberAt(7, "http://127.0.0.1:1");
  const auto ask = [&](const std::string& third) {
    return AskPeers(datadir::Target(), self, kCluster, {MemberAt(8, old.url()), MemberAt(9, third)})
        .front()
        .presence;
  };
  CHECK(ask("http://127.0.0.1:1") == Presence::kAnswers);
  CHECK(ask(old.url()) == Presence::kServes);
}

TEST_CASE("OnlyTheSurvivorsOwnMachineAsks") {
  const Server serves({{"/members", Members("c1", "")}});
  const auto ask = [&](const datadir::Target& target, const std::string& own) {
    return !AskPeers(target, MemberAt(7, own), kCluster, {MemberAt(8, serves.url())}).empty();
  };
  CHECK(!ask(datadir::Target(), "https://192.0.2.7:2380"));
  CHECK(ask(datadir::Target(), "https://localhost:2380"));
  datadir::Target node;
  node.node.emplace().layout.etcd.emplace().initial_advertise_peer_urls = {
      "https://cp-0.example:2380"};
  CHECK(ask(node, "https://cp-0.example:2380"));
  node.node->layout.is_mounted = true;  // another node's
  CHECK(!ask(node, "http://127.0.0.1:2380"));
  datadir::Target disk;
  const auto volume = RealFileSystem::OpenRoot("/").value();
  disk.volume = volume.get();
  CHECK(!ask(disk, "http://127.0.0.1:2380"));
}

TEST_CASE("MembersInTheConfigurationAreProbedOrReportedAsNotChecked") {
  const Server serves({{"/members", Members("c1", "")}, {"/downgrade/enabled", kLeads}});
  datadir::Target target;
  node::Manifest& etcd = target.node.emplace().layout.etcd.emplace();
  etcd.name = "a";
  const auto find = [&](const std::string& own, const std::string& other) {
    etcd.initial_cluster = {"a=" + own, "b=" + other};
    return FindLiveMembers(target, nullptr, {});
  };
  const std::string local = "http://127.0.0.1:1";
  CHECK(find(local, serves.url()).refusal.error().code == "members-answer");
  // A refused connection shows that no etcd listens there.
  const LiveMembers down = find(local, "http://127.0.0.1:2");
  CHECK((down.refusal && down.unchecked.empty()));
  CHECK(find(local, "unix://b:2380").unchecked.starts_with("b was not checked"));
  const LiveMembers copy = find("http://192.0.2.7:2380", serves.url());
  CHECK((copy.refusal && copy.unchecked.contains("does not have the member's peer address")));
  target.node->layout.is_mounted = true;
  const LiveMembers disk = find(local, serves.url());
  CHECK((disk.refusal && disk.unchecked.contains("another node's disk")));
}

// Linux drops connection requests while the accept queue is full.
TEST_CASE("ATimeoutIsNotTakenForALostMember") {
  const Server hangs({});
  Peer peer;
  for (int i = 0; i < 32 && peer.unchecked.empty(); ++i) {
    const auto asked = ProbePeers(datadir::Target(), MemberAt(7, ""), kCluster,
                                  std::vector(16, MemberAt(8, hangs.url())));
    peer = *std::ranges::max_element(asked, {}, &Peer::unchecked);
  }
  CHECK(peer.unchecked == "no response within 2 s");
}

}  // namespace
}  // namespace rescue::live
