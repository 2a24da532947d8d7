#include "rescue/live/cluster/grpc.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include <catch2/catch_test_macros.hpp>
#include <thread>

#include "rescue/common/base/unique_fd.h"
#include "rescue/live/cluster/etcd_client.h"

namespace rescue::live {
namespace {

std::string BigEndian(std::size_t number) {
  const ub32 encoded(static_cast<std::uint32_t>(number));
  return std::string(AsText(BytesOf(encoded)));
}

std::string FrameOf(char type, char flags, const std::string& payload, std::size_t stream = 1) {
  return BigEndian(payload.size()).substr(1) + type + flags + BigEndian(stream) + payload;
}

// An HPACK literal without indexing (RFC 7541, section 6.2.2), for short strings.
std::string LiteralField(const std::string& name, const std::string& value) {
  return std::string{'\0', static_cast<char>(name.size())} + name +
         static_cast<char>(value.size()) + value;
}

std::string ServerSettings() { return FrameOf(4, 0, "", 0); }
std::string ResponseHead() { return ServerSettings() + FrameOf(1, 4, "\x88"); }  // :status 200
std::string SuccessTrailers() { return FrameOf(1, 5, LiteralField("grpc-status", "0")); }
std::string MessagePrefix(std::size_t length) { return FrameOf(0, 0, '\0' + BigEndian(length)); }

Result<std::string> ReadFrom(const std::string& bytes) {
  http::Stream stream = http::Stream::Replaying(bytes);
  return ReadGrpcResponse(stream, {});
}

TEST_CASE("AResponseCountsOnlyWithItsTrailers") {
  const std::string whole = ResponseHead() + MessagePrefix(3) + FrameOf(0, 0, "ab") +
                            FrameOf(0, 0, "c") + SuccessTrailers();
  CHECK(ReadFrom(whole) == "abc");
  for (std::size_t size = 0; size < whole.size(); ++size) {
    CHECK(!ReadFrom(whole.substr(0, size)));
  }
}

TEST_CASE("AMessageMustHaveItsAnnouncedLength") {
  for (const std::size_t length : {0U, 2U, 4U, 0x7fffffffU, 0xffffffffU}) {
    const auto response =
        ReadFrom(ResponseHead() + MessagePrefix(length) + FrameOf(0, 0, "abc") + SuccessTrailers());
    REQUIRE(!response);
    CHECK(response.error().code == http::failure::kMalformed);
  }
}

TEST_CASE("AResponseLargerThanEtcdsDefaultLimitsIsRead") {
  const std::string piece(16 * kKiB, 'x');
  constexpr std::size_t kSize = 17 * kMiB;
  std::string bytes = ResponseHead() + MessagePrefix(kSize);
  for (std::size_t sent = 0; sent < kSize; sent += piece.size()) bytes += FrameOf(0, 0, piece);
  CHECK(ReadFrom(bytes + SuccessTrailers()).value_or("").size() == kSize);
}

TEST_CASE("AnErrorOfEtcdKeepsItsText") {
  const std::string fields = "\x88" + LiteralField("grpc-status", "14") +
                             LiteralField("grpc-message", "etcdserver: unhealthy%20cluster");
  const auto response = ReadFrom(ServerSettings() + FrameOf(1, 5, fields));
  REQUIRE(!response);
  CHECK(response.error().code == kEtcdError);
  CHECK(response.error().message == "etcdserver: unhealthy cluster");
}

TEST_CASE("ACancelledCallDiffersFromAServerThatIsNotGrpc") {
  CHECK(ReadFrom("HTTP/1.1 400 Bad Request\r\n\r\n").error().code == http::failure::kMalformed);
  const std::string reset = FrameOf(3, 0, BigEndian(8));
  CHECK(ReadFrom(ResponseHead() + reset).error().code == http::failure::kBroken);
  const std::string go_away = FrameOf(7, 0, BigEndian(0) + BigEndian(0), 0);
  CHECK(ReadFrom(ServerSettings() + go_away).error().code == http::failure::kBroken);
}

// Returns what the client reads from a server that fails with each of `errors`, and then succeeds.
Result<etcd::KeyState> GetKeyAfter(const std::vector<std::string>& errors) {
  const UniqueFd listener(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in address = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
  socklen_t size = sizeof address;
  REQUIRE(::bind(listener.get(), reinterpret_cast<sockaddr*>(&address), size) == 0);
  REQUIRE(::getsockname(listener.get(), reinterpret_cast<sockaddr*>(&address), &size) == 0);
  REQUIRE(::listen(listener.get(), 1) == 0);
  const std::jthread server([&] {
    for (std::size_t call = 0;; ++call) {
      const UniqueFd connection(::accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC));
      if (connection.get() < 0) return;
      std::string response = ResponseHead() + MessagePrefix(0) + SuccessTrailers();
      if (call < errors.size()) {
        response = ServerSettings() + FrameOf(1, 5,
                                              "\x88" + LiteralField("grpc-status", "14") +
                                                  LiteralField("grpc-message", errors[call]));
      }
      (void)::send(connection.get(), response.data(), response.size(), MSG_NOSIGNAL);
      std::array<char, 1024> request{};
      while (::recv(connection.get(), request.data(), request.size(), 0) > 0) {
      }
    }
  });
  EtcdClient client({.tls = http::NewTlsContext(), .user = {}, .password = {}});
  auto key = client.GetKey(fmt::format("http://127.0.0.1:{}", ntohs(address.sin_port)), "k", 0);
  ::shutdown(listener.get(), SHUT_RDWR);
  return key;
}

TEST_CASE("AReadIsRepeatedAfterAnElectionButNotForever") {
  const std::string election = "etcdserver: leader changed";
  CHECK(GetKeyAfter({election, election}));
  CHECK(EtcdSaid(GetKeyAfter(std::vector(20, election)).error(), "leader changed"));
  CHECK(EtcdSaid(GetKeyAfter({"etcdserver: corrupt cluster"}).error(), "corrupt cluster"));
}

}  // namespace
}  // namespace rescue::live
