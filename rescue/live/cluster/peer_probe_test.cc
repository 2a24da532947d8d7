// Whoever is alive is told from those who are lost, and nobody is asked who need not be.
#include "rescue/live/cluster/peer_probe.h"

#include <arpa/inet.h>
#include <sys/socket.h>

#include <catch2/catch_test_macros.hpp>
#include <thread>

#include "rescue/live/cluster/live_members.h"
#include "rescue/live/cluster/member_checks.h"
#include "rescue/live/cluster/members.h"

namespace rescue::live {
namespace {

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

Peer Only(const raftlog::Member& member) {
  return ProbePeers(datadir::Target(), MemberAt(7, "http://127.0.0.1:1"), {member}).at(0);
}
Peer Only(const std::string& url) { return Only(MemberAt(8, url)); }

std::string Ok(std::string_view body) {
  return fmt::format("HTTP/1.0 200 OK\r\nContent-Length: {}\r\n\r\n{}", body.size(), body);
}

// A node without data, whose configuration lists itself and one other member.
datadir::Target NodeWith(const std::string& own, const std::string& other) {
  datadir::Target target;
  node::Manifest& etcd = target.node.emplace().layout.etcd.emplace();
  etcd.name = "a";
  etcd.initial_cluster = node::ParseInitialCluster({"a=" + own, "b=" + other});
  return target;
}

TEST_CASE("AMemberThatHasALeaderIsToldFromOneThatWaitsAndOneThatHangs") {
  const std::string list = R"([{"id":7,"peerURLs":[]},{"id":8,"peerURLs":[]}])";
  const Server serves({{"/members", Members("c1", list)}, {"/downgrade/enabled", kLeads}});
  CHECK(Only(serves.url()).has_leader.is_yes());
  CHECK(Only(serves.url()).cluster_id == 0xc1);
  const Server waits(
      {{"/members", Members("c1", list)}, {"/downgrade/enabled", "HTTP/1.0 500 \r\n\r\n"}});
  const Peer waiting = Only(waits.url());
  CHECK((waiting.contact == Contact::kAnswered && !waiting.has_leader.is_yes()));
  const Server hangs({});
  const Peer silent = Only(hangs.url());
  CHECK(silent.contact == Contact::kNoAnswer);
  CHECK(silent.problem == "no response within 2 s");
  CHECK(Only("http://127.0.0.1:1").contact == Contact::kRefused);
}

TEST_CASE("AMemberThatMissesTheFirstRequestIsAskedAgain") {
  const Server slow({{"/members", Members("c1", "[]")}, {"/downgrade/enabled", kLeads}},
                    /*ignores_first=*/true);
  CHECK(Only(slow.url()).has_leader.is_yes());
}

TEST_CASE("AMemberWhosePeerPortIsBlockedIsFoundOnItsClientPort") {
  const Server client({{"/metrics", Ok("\netcd_server_has_leader 1\n"
                                       "etcd_server_id{server_id=\"8\"} 1\n")}});
  raftlog::Member member = MemberAt(8, "http://127.0.0.1:1");
  member.client_urls = {client.url()};
  CHECK(Only(member).has_leader.is_yes());
  member.id = 9;  // so another etcd has that address
  CHECK(Only(member).has_leader.is_unknown());
}

TEST_CASE("AMemberWhoseClientPortHangsDoesNotServe") {
  const auto reads_with = [](const Server& client_port) {
    MemberSurvey survey;
    survey.local = {.member = MemberAt(7, "http://127.0.0.1:1"),
                    .contact = Contact::kAnswered,
                    .read = ReadCheck::kConfirmed,
                    .client_urls = {client_port.url()}};
    causes::Observations seen;
    seen.self.reach = causes::Reach::kHasLeader;
    CheckService(datadir::Target(), survey, seen);
    return seen.self.reads;
  };
  CHECK(reads_with(Server({{"/version", Ok("{}")}})).is_yes());
  CHECK(reads_with(Server({})).is_no());
}

TEST_CASE("OnlyTheMembersOwnMachineAsks") {
  const Server serves({{"/members", Members("c1", "")}});
  const auto asks = [&](const datadir::Target& target) {
    const MemberSurvey survey = SurveyMembers(target, nullptr, {});
    REQUIRE(survey.others.size() + survey.skipped.size() == 1);
    return survey.skipped.empty() && survey.others.front().contact == Contact::kAnswered;
  };
  CHECK(!asks(NodeWith("https://192.0.2.7:2380", serves.url())));
  CHECK(asks(NodeWith("https://localhost:2380", serves.url())));
  datadir::Target named = NodeWith("https://cp-0.example:2380", serves.url());
  named.node->layout.etcd->initial_advertise_peer_urls = {"https://cp-0.example:2380"};
  CHECK(asks(named));
  datadir::Target mounted = NodeWith("http://127.0.0.1:2380", serves.url());
  mounted.node->layout.is_mounted = true;  // another node's
  CHECK(!asks(mounted));
  datadir::Target disk = NodeWith("http://127.0.0.1:2380", serves.url());
  const auto volume = RealFileSystem::OpenRoot("/").value();
  disk.volume = volume.get();
  CHECK(!asks(disk));
}

TEST_CASE("MembersThatOnlyAnotherMemberListsAreProbedToo") {
  const Server third({{"/members", Members("c1", "[]")}, {"/downgrade/enabled", kLeads}});
  const Server second(
      {{"/members", Members("c1", fmt::format(R"([{{"id":9,"peerURLs":["{}"]}}])", third.url()))},
       {"/downgrade/enabled", kLeads}});
  const MemberSurvey survey =
      SurveyMembers(NodeWith("http://127.0.0.1:1", second.url()), nullptr, {});
  REQUIRE(survey.others.size() == 2);
  CHECK(survey.others.back().url == third.url());
  CHECK(survey.others.back().member.id == 0);
}

// Linux drops connection requests while the accept queue is full.
TEST_CASE("ATimeoutIsNotTakenForALostMember") {
  const Server hangs({});
  Peer peer;
  for (int i = 0; i < 32 && !peer.is_unreachable; ++i) {
    const auto asked =
        ProbePeers(datadir::Target(), MemberAt(7, ""), std::vector(16, MemberAt(8, hangs.url())));
    peer = *std::ranges::max_element(asked, {}, &Peer::is_unreachable);
  }
  CHECK(peer.contact == Contact::kUnknown);
  CHECK(peer.problem == "no response within 2 s");
}

}  // namespace
}  // namespace rescue::live
