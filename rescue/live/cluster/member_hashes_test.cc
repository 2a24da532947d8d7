#include "rescue/live/cluster/member_hashes.h"

#include <arpa/inet.h>

#include <catch2/catch_test_macros.hpp>
#include <deque>
#include <thread>

#include "rescue/live/network/stream.h"

namespace rescue::live {
namespace {

constexpr std::string_view kSuccess = "HTTP/1.1 200 OK\r\n\r\n";

// Confirms every read, and sends `response` for every hash. Once asked for that, it may stop serving.
class CannedPort {
 public:
  explicit CannedPort(std::string response = {}, bool stops = false)
      : response_(std::move(response)), stops_(stops) {
    sockaddr_in place{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
    socklen_t size = sizeof(place);
    REQUIRE(::bind(socket_.get(), reinterpret_cast<sockaddr*>(&place), size) == 0);
    REQUIRE(::getsockname(socket_.get(), reinterpret_cast<sockaddr*>(&place), &size) == 0);
    REQUIRE(::listen(socket_.get(), 8) == 0);
    url_ = fmt::format("http://127.0.0.1:{}", ntohs(place.sin_port));
    thread_ = std::jthread([this](const std::stop_token& stop) { Serve(stop); });
  }

  const std::string& url() const { return url_; }
  bool was_asked() const { return was_asked_; }

 private:
  void Serve(const std::stop_token& stop) {
    const http::Timer timer({.stop = stop});
    pollfd event{socket_.get(), POLLIN, 0};
    while (timer.Wait({&event, 1}, std::chrono::hours(1))) {
      const UniqueFd connection(::accept(socket_.get(), nullptr, nullptr));
      std::array<char, kKiB> request{};
      (void)::recv(connection.get(), request.data(), request.size() - 1, 0);
      const bool is_read = std::string_view(request.data()).contains("/downgrade/enabled");
      const std::string_view response = !is_read               ? std::string_view(response_)
                                        : stops_ && was_asked_ ? ""
                                                               : kSuccess;
      if (!is_read) was_asked_ = true;
      (void)::send(connection.get(), response.data(), response.size(), MSG_NOSIGNAL);
      (void)::shutdown(connection.get(), SHUT_WR);
      // The client closes first, so that none of its writes raises SIGPIPE.
      while (::recv(connection.get(), request.data(), request.size(), 0) > 0) continue;
    }
  }

  const std::string response_;
  const bool stops_;
  const UniqueFd socket_{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  std::string url_;
  std::atomic<bool> was_asked_ = false;
  std::jthread thread_;
};

constexpr std::uint64_t kHashedRevision = 20;

std::string HashResponse(std::uint64_t compact_revision) {
  return fmt::format(
      "HTTP/1.1 200 OK\r\n\r\n"
      R"({{"header":{{"revision":{}}},"hash":7,"compact_revision":{}}})",
      kHashedRevision, compact_revision);
}

// These ports are those of the first voters of a cluster of `size`.
std::vector<MemberHash> HashVoters(const std::vector<const CannedPort*>& ports,
                                   std::size_t size = 3) {
  std::vector<raftlog::Member> members(size);
  for (std::size_t i = 0; i < size; ++i) members[i].id = i + 1;
  std::vector<Peer> peers;
  peers.reserve(ports.size());
  for (std::size_t i = 0; i < ports.size(); ++i) {
    peers.push_back({.member = members[i],
                     .contact = Contact::kAnswered,
                     .url = ports[i]->url(),
                     .members = members,
                     .has_leader = Fact::Yes()});
  }
  const datadir::Target target;
  HashComparison comparison(target, peers, 0);
  comparison.Hash(kHashedRevision - 1);
  return comparison.results();
}

TEST_CASE("NoVoterIsAskedForItsHashUnlessTheQuorumCanSpareIt") {
  for (std::size_t size = 1; size <= 6; ++size) {
    for (std::size_t serving = 1; serving <= size; ++serving) {
      CAPTURE(size, serving);
      std::deque<CannedPort> ports;
      std::vector<const CannedPort*> pointers(serving);
      for (auto& pointer : pointers) pointer = &ports.emplace_back(HashResponse(5));
      const std::vector<MemberHash> hashes = HashVoters(pointers, size);
      const bool has_spare = serving - 1 >= size / 2 + 1;
      CHECK(ports.front().was_asked() == has_spare);
      CHECK(hashes.back().hash.has_value() == has_spare);
    }
  }
}

TEST_CASE("NoFurtherVoterIsAskedAfterOneHasFailedOrStopped") {
  for (const bool stops : {false, true}) {
    const CannedPort first(HashResponse(5));
    const CannedPort second(stops ? HashResponse(5) : "", stops);
    const CannedPort third(HashResponse(5));
    const std::vector<MemberHash> hashes = HashVoters({&first, &second, &third});
    CHECK(hashes[0].fault.empty());
    CHECK(!hashes[1].fault.empty());
    CHECK(hashes[1].has_stopped == stops);
    CHECK(!third.was_asked());
  }
}

TEST_CASE("AHashIsTakenOnlyFromAMemberThatHasTheRevision") {
  const auto hash_of = [](const std::string& response) {
    const CannedPort intact(HashResponse(5));
    const CannedPort asked(response);
    return HashVoters({&intact, &intact, &asked}).back();
  };
  const MemberHash found = hash_of(HashResponse(5));
  CHECK((found.revision == kHashedRevision && found.hash->revision == kHashedRevision - 1 &&
         found.hash->hash == 7));
  CHECK(!hash_of("HTTP/1.0 400 \r\n\r\nmvcc: required revision is a future revision").hash);
  CHECK(!hash_of(std::string(kSuccess) + R"({"header":7,"hash":"x"})").hash);
}

}  // namespace
}  // namespace rescue::live
