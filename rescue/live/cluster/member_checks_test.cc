#include "rescue/live/cluster/member_checks.h"

#include <arpa/inet.h>

#include <catch2/catch_test_macros.hpp>
#include <thread>

#include "rescue/live/network/stream.h"

namespace rescue::live {
namespace {

// Sends `response` on every connection, and nothing more.
class CannedPort {
 public:
  explicit CannedPort(std::string response = {}) : response_(std::move(response)) {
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
      was_asked_ = true;
      (void)::send(connection.get(), response_.data(), response_.size(), MSG_NOSIGNAL);
      (void)::shutdown(connection.get(), SHUT_WR);
      // The client closes first, so that none of its writes raises SIGPIPE.
      std::array<char, kKiB> request{};
      while (::recv(connection.get(), request.data(), request.size(), 0) > 0) continue;
    }
  }

  const std::string response_;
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

// Compares a member that returns a hash with one that gives this response. Returns whether the
// second member's client port is then asked, as it must be for its live keys.
bool IsClientPortAskedAfter(const std::string& response) {
  const CannedPort intact_peer_port(HashResponse(5));
  const CannedPort peer_port(response);
  const CannedPort client_port;
  std::vector<Peer> peers(2);
  peers[0].url = intact_peer_port.url();
  peers[1].url = peer_port.url();
  peers[1].client_urls = {client_port.url()};
  const datadir::Target target;
  std::vector<MemberHash> hashes = HashMembers(target, peers, kHashedRevision, 0);
  REQUIRE(hashes[0].hash);
  hashes[1].revision = kHashedRevision;  // so that its status is not needed
  FindDivergence(target, peers, 0, hashes);
  return client_port.was_asked();
}

// On a corrupt page, etcd closes the connection at its peer port, but exits at its client port.
TEST_CASE("NoLiveKeysAreReadFromAMemberWhoseHashHasFailed") {
  CHECK(IsClientPortAskedAfter(HashResponse(6)));
  CHECK_FALSE(IsClientPortAskedAfter(""));
}

}  // namespace
}  // namespace rescue::live
