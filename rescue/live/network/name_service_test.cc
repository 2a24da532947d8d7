#include "rescue/live/network/name_service.h"

#include <arpa/inet.h>
#include <arpa/nameser.h>

#include <catch2/catch_test_macros.hpp>
#include <thread>

#include "rescue/live/network/network.h"
#include "rescue/live/network/stream.h"

namespace rescue::host {
namespace {

using Names = std::vector<std::string>;

// The flags of a DNS response (RFC 1035, section 4.1.1).
enum DnsFlags : std::uint16_t {
  kSilence = 0,
  kFound = 0x8580,
  kTruncated = 0x8780,
  kReferral = 0x8100,
  kServerFailure = 0x8182,
  kNoSuchName = 0x8583,
  kQueryRefused = 0x8185,
};

struct DnsQuestion {
  int server = 0;    // 1 or 2
  std::string name;  // with a final dot
  bool is_ipv6 = false;
  bool is_tcp = false;
  bool has_edns = false;
};

// Two name servers. The one at 127.0.0.N answers with 10.0.0.N and ::N.
class NameServers {
 public:
  explicit NameServers(std::function<DnsFlags(const DnsQuestion&)> decide)
      : decide_(std::move(decide)) {
    for (const int server : {1, 2}) {
      for (const int type : {SOCK_STREAM, SOCK_DGRAM}) Listen(server, type);
    }
  }

  NameService Client(NameConfiguration configuration = {}) const {
    configuration.resolver += "\r\nnameserver 127.0.0.1\r\nnameserver 127.0.0.2\r\n";
    return NameService(configuration, ntohs(port_));
  }

 private:
  void Listen(int server, int type) {
    UniqueFd socket(::socket(AF_INET, type | SOCK_CLOEXEC, 0));
    sockaddr_in place{AF_INET, port_, {::inet_addr(server == 1 ? "127.0.0.1" : "127.0.0.2")}, {}};
    socklen_t size = sizeof(place);
    REQUIRE(::bind(socket.get(), reinterpret_cast<sockaddr*>(&place), size) == 0);
    REQUIRE(::getsockname(socket.get(), reinterpret_cast<sockaddr*>(&place), &size) == 0);
    REQUIRE((type == SOCK_DGRAM || ::listen(socket.get(), 8) == 0));
    port_ = place.sin_port;
    threads_.emplace_back([=, this, own = std::move(socket)](const std::stop_token& stop) {
      const http::Timer timer({.stop = stop});
      pollfd event{own.get(), POLLIN, 0};
      std::vector<UniqueFd> connections;
      while (timer.Wait({&event, 1}, std::chrono::hours(1))) {
        const bool is_tcp = type == SOCK_STREAM;
        if (is_tcp) connections.emplace_back(::accept(own.get(), nullptr, nullptr));
        Respond(is_tcp ? connections.back().get() : own.get(), {server, "", false, is_tcp});
      }
    });
  }

  static std::string Encode(std::initializer_list<std::size_t> numbers) {
    std::string bytes;
    for (const std::size_t n : numbers) bytes += {static_cast<char>(n >> 8), static_cast<char>(n)};
    return bytes;
  }

  void Respond(int socket, DnsQuestion question) const {
    std::string query(NS_PACKETSZ, '\0');
    sockaddr client{};
    socklen_t size = sizeof(client);
    if (::recvfrom(socket, query.data(), query.size(), 0, &client, &size) <= 0) return;
    if (question.is_tcp) query.erase(0, 2);
    std::size_t end = NS_HFIXEDSZ;
    while (const std::size_t length = static_cast<unsigned char>(query[end++])) {
      question.name += query.substr(end, length) + ".";
      end += length;
    }
    question.is_ipv6 = query[end + 1] == ns_t_aaaa;
    question.has_edns = query[NS_HFIXEDSZ - 1] != 0;  // the number of additional records
    const DnsFlags flags = decide_(question);
    if (flags == kSilence) return;
    std::string response = query.substr(0, 2) +
                           Encode({flags, 1, flags == kFound ? 1U : 0U, 0, 0}) +
                           query.substr(NS_HFIXEDSZ, end + NS_QFIXEDSZ - NS_HFIXEDSZ);
    if (flags == kFound) {
      const auto n = static_cast<std::size_t>(question.server);
      response += Encode({0xc00c}) + query.substr(end, NS_QFIXEDSZ) + Encode({0, 60});
      response += question.is_ipv6 ? Encode({16, 0, 0, 0, 0, 0, 0, 0, n}) : Encode({4, 0x0a00, n});
    }
    if (question.is_tcp) response.insert(0, Encode({response.size()}));
    (void)::sendto(socket, response.data(), response.size(), MSG_NOSIGNAL, &client, size);
  }

  std::function<DnsFlags(const DnsQuestion&)> decide_;
  in_port_t port_ = 0;
  std::vector<std::jthread> threads_;
};

std::string FirstAddress(const NameService& names, const std::string& name = "m1") {
  const NameService::Answer answer = names.Resolve(name);
  if (!answer) return "no answer";
  return answer->empty() ? "unknown" : answer->front();
}

TEST_CASE("TheHostsFileAnswersWithoutANameServer") {
  const NameService names(
      {.hosts = "# kubelet\n10.244.0.4\tEtcd-2.svc etcd-2 # own\nnonsense other\n10.0.0.9 a.b.\n"});
  CHECK(names.Resolve("etcd-2.svc.") == Names{"10.244.0.4"});
  CHECK(names.Resolve("etcd-2") == Names{"10.244.0.4"});
  CHECK(names.Resolve("a.b") == Names{"10.0.0.9"});
  CHECK(names.Resolve("own").value_or(Names()).empty());
  CHECK(names.Resolve("other").value_or(Names()).empty());
}

TEST_CASE("ShortNamesAreTriedWithTheSearchDomainsFirst") {
  const NameService names(
      {.resolver = "search shop.svc . svc\noptions timeout:1 ndots:2\n", .host_name = "m3.corp"});
  CHECK(names.Candidates("a.b") == Names{"a.b.shop.svc", "a.b.svc", "a.b"});
  CHECK(names.Candidates("a.b.c") == Names{"a.b.c", "a.b.c.shop.svc", "a.b.c.svc"});
  CHECK(names.Candidates("a.") == Names{"a."});
}

TEST_CASE("TheDomainOfTheHostNameIsTheDefaultSearchList") {
  for (const char* const resolver : {"", "search .\n", "domain old\nsearch\n"}) {
    CHECK(NameService({.resolver = resolver, .host_name = "m3.corp.test"}).Candidates("m1") ==
          Names{"m1.corp.test", "m1"});
  }
  CHECK(NameService({.host_name = "m3."}).Candidates("m1") == Names{"m1"});
}

TEST_CASE("TheSecondNameServerCountsOnlyIfTheFirstOneFails") {
  const auto resolve = [](DnsFlags first) {
    const NameServers servers(
        [&](const auto& asked) { return asked.server == 1 ? first : kFound; });
    return FirstAddress(servers.Client({.resolver = first == kSilence ? "options timeout:1" : ""}));
  };
  CHECK(resolve(kFound) == "10.0.0.1");
  CHECK(resolve(kNoSuchName) == "unknown");
  for (const DnsFlags failure : {kSilence, kReferral, kServerFailure, kQueryRefused}) {
    CAPTURE(failure);
    CHECK(resolve(failure) == "10.0.0.2");
  }
}

TEST_CASE("ASlowFirstNameServerOrSearchDomainWinsOverAFastSecondOne") {
  std::atomic<int> queries = 0;
  const NameServers servers([&](const DnsQuestion& asked) {
    if (asked.server == 2) return kFound;
    if (asked.name != "m1.slow.") return kServerFailure;
    return asked.is_ipv6 || ++queries > 1 ? kFound : kSilence;
  });
  CHECK(servers.Client({.resolver = "search slow fast"}).Resolve("m1") == Names{"10.0.0.1", "::1"});
}

TEST_CASE("AFailureInOneSearchDomainOrAddressFamilyDoesNotEndTheLookup") {
  const NameServers servers([](const DnsQuestion& asked) {
    if (asked.name == "four.good.") return asked.is_ipv6 ? kSilence : kFound;
    return asked.name == "six.good." && asked.is_ipv6 ? kFound : kServerFailure;
  });
  const NameService names = servers.Client({.resolver = "search bad in..valid good."});
  CHECK(names.Resolve("four") == Names{"10.0.0.1"});
  CHECK(names.Resolve("six") == Names{"::1"});
  CHECK(FirstAddress(names, "other") == "no answer");
}

TEST_CASE("DnsUsesTcpAfterTruncationOrIfItIsConfigured") {
  const NameServers servers([](const DnsQuestion& asked) {
    if (asked.is_tcp) return kFound;
    return asked.name == "large." ? kTruncated : kNoSuchName;
  });
  CHECK(FirstAddress(servers.Client(), "large") == "10.0.0.1");
  CHECK(FirstAddress(servers.Client()) == "unknown");
  CHECK(FirstAddress(servers.Client({.resolver = "options use-vc"})) == "10.0.0.1");
}

TEST_CASE("ARouterThatMishandlesEdnsGetsNone") {
  const NameServers servers(
      [](const auto& asked) { return asked.has_edns ? kNoSuchName : kFound; });
  CHECK(FirstAddress(servers.Client()) == "10.0.0.1");
}

TEST_CASE("AMachineThatUsesOnlyItsHostsFileHasNoDnsOutage") {
  const NameServers servers([](const auto&) { return kServerFailure; });
  CHECK(FirstAddress(servers.Client({.nsswitch = "hosts: files"})) == "unknown");
  CHECK(FirstAddress(servers.Client({.nsswitch = "hosts: files dns"})) == "no answer");
  CHECK(FirstAddress(servers.Client({.nsswitch = "hosts: resolve files"})) == "no answer");
}

TEST_CASE("EachAttemptAsksEveryNameServer") {
  const auto resolve = [](const char* options) {
    std::atomic<int> queries = 0;
    const NameServers servers([&](const auto& asked) {
      return !asked.is_ipv6 && ++queries > 7 ? kFound : kServerFailure;
    });
    return FirstAddress(servers.Client({.resolver = options}));
  };
  CHECK(resolve("options use-vc attempts:3") == "no answer");
  CHECK(resolve("options use-vc attempts:4") == "10.0.0.2");
}

TEST_CASE("NsswitchCanPutDnsBeforeTheHostsFile") {
  const NameServers servers(
      [](const auto& asked) { return asked.name == "m1." ? kFound : kNoSuchName; });
  const auto client = [&](const char* order) {
    return servers.Client({.hosts = "10.0.0.9 m1 m2", .nsswitch = order});
  };
  CHECK(FirstAddress(client("hosts: files dns")) == "10.0.0.9");
  CHECK(FirstAddress(client("hosts: dns files")) == "10.0.0.1");
  CHECK(FirstAddress(client("hosts: dns files"), "m2") == "10.0.0.9");
}

TEST_CASE("ASlowFailureIsRememberedUntilItIsForgotten") {
  std::atomic<DnsFlags> flags = kSilence;
  const NameServers servers([&](const auto&) { return flags.load(); });
  const NameService names = servers.Client({.resolver = "options timeout:1 attempts:1"});
  CHECK(!names.Resolve("m1"));
  flags = kFound;
  CHECK(!names.Resolve("m1"));
  names.ForgetLookups();
  CHECK(names.Resolve("m1"));
}

TEST_CASE("TheNamesOfANetworkOutlastASecondVisitToIt") {
  const std::optional<Network> pod =
      Network{{}, std::make_shared<NameService>(NameConfiguration{.hosts = "10.0.0.5 etcd-0"})};
  std::shared_ptr<const NameService> afterwards;
  RunIn(pod, [&] {
    RunIn(pod, [] {});
    afterwards = CurrentNameService();
  });
  CHECK(afterwards == pod->names);
  CHECK(CurrentNameService() != pod->names);
}

}  // namespace
}  // namespace rescue::host
