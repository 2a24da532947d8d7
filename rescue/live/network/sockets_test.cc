#include "rescue/live/network/sockets.h"

#include <arpa/inet.h>
#include <net/if.h>
#include <netdb.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <catch2/catch_test_macros.hpp>
#include <thread>

#include "rescue/common/base/unique_fd.h"

namespace rescue::host {
namespace {

TEST_CASE("AConnectionIsSeenWithItsOtherEnd") {
  const UniqueFd server(::socket(AF_INET, SOCK_STREAM, 0));
  const UniqueFd client(::socket(AF_INET, SOCK_STREAM, 0));
  sockaddr_in place{};
  place.sin_family = AF_INET;
  place.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof(place);
  auto* const address = reinterpret_cast<sockaddr*>(&place);
  REQUIRE(::bind(server.get(), address, size) == 0);
  REQUIRE(::listen(server.get(), 1) == 0);
  REQUIRE(::getsockname(server.get(), address, &size) == 0);
  const unsigned port = ntohs(place.sin_port);
  const auto count = [&](Socket::State state) {
    return std::ranges::count_if(TcpSocketsOf(::getpid()), [&](const Socket& socket) {
      return state == Socket::State::kListens ? socket.state == state && socket.own_port == port
                                              : socket.state == state && socket.peer_port == port;
    });
  };
  CHECK(count(Socket::State::kListens) == 1);
  CHECK(count(Socket::State::kConnected) == 0);
  REQUIRE(::connect(client.get(), address, size) == 0);
  CHECK(count(Socket::State::kConnected) == 1);
  CHECK(IsListenedTo(port));
  CHECK((IsListenedTo(port, "127.0.0.1") && !IsListenedTo(port, "127.0.0.9")));
  CHECK(!IsListenedTo(0));
}

TEST_CASE("AnAddressIsOursOnACardOrInTheLoopbacksRange") {
  const auto is_ours = [](const char* address) {
    return IsOfThisMachine(*ParseIpAddress(address));
  };
  CHECK(is_ours("127.0.0.1"));
  CHECK(is_ours("127.0.6.2"));
  // For documents only (RFC 5737, RFC 3849).
  CHECK(!is_ours("192.0.2.1"));
  CHECK(!is_ours("2001:db8::ffff:7f00:1"));
}

// Test data name addresses such as 10.0.0.5: main() leaves the network (tests/support/main.cc), and
// only a container that forbids that keeps it in its own.
TEST_CASE("UnitTestsReachNothingButALoopbackWhereverTheyMayLeaveTheNetwork") {
  int refused = 0;
  std::thread([&] {
    refused = ::unshare(CLONE_NEWNET) == 0 ? 0 : errno;
  }).join();  // of that thread
  const UniqueFd any(::socket(AF_INET, SOCK_DGRAM, 0));
  bool is_alone = true;
  ifreq card{};
  for (card.ifr_ifindex = 1; ::ioctl(any.get(), SIOCGIFNAME, &card) == 0; ++card.ifr_ifindex) {
    const int index = card.ifr_ifindex;
    REQUIRE(::ioctl(any.get(), SIOCGIFFLAGS, &card) == 0);
    is_alone = is_alone && (card.ifr_flags & (IFF_LOOPBACK | IFF_UP)) != IFF_UP;
    card.ifr_ifindex = index;
  }
  CHECK((refused == 0 ? is_alone : refused == EPERM));
}

// There is no socket, so a call that the guard lets through fails with EBADF and sends nothing.
TEST_CASE("UnitTestsAreConfinedToLoopbackWithoutANamespaceToo") {
  const auto error_of = [](const char* host, const char* port) {
    addrinfo* found = nullptr;
    REQUIRE(::getaddrinfo(host, port, nullptr, &found) == 0);
    const std::unique_ptr<addrinfo, void (*)(addrinfo*)> address(found, ::freeaddrinfo);
    return ::connect(UniqueFd().get(), found->ai_addr, found->ai_addrlen) == 0 ? 0 : errno;
  };
  for (const char* host : {"192.0.2.1", "2001:db8::1", "::ffff:192.0.2.1"}) {
    CHECK(error_of(host, "2380") == ENETUNREACH);
  }
  for (const char* host : {"127.0.0.11", "::1", "::ffff:127.0.0.1", "localhost"}) {
    CHECK(error_of(host, "2380") == EBADF);
    CHECK(error_of(host, "53") == ENETUNREACH);
  }
}

TEST_CASE("AnIpv4AddressIsTheSameWithinIpv6") {
  CHECK(ParseIpAddress("10.0.0.1") == ParseIpAddress("::ffff:10.0.0.1"));
  CHECK(ParseIpAddress("fd00::1") != ParseIpAddress("fd00::2"));
  CHECK(!ParseIpAddress("cp-0.example"));
}

}  // namespace
}  // namespace rescue::host
