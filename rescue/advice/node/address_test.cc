#include "rescue/advice/node/address.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue::node {
namespace {

TEST_CASE("A member's address is that of its node only where its etcd listens") {
  Manifest etcd;
  etcd.name = "cp-0";
  etcd.initial_advertise_peer_urls = {"https://10.0.0.9:2380"};
  etcd.listen_peer_urls = {"https://10.0.0.9:2380"};
  CHECK(CompareAddress(etcd, "cp-0", {"https://10.0.0.9:2380"}) == Address::kSame);
  CHECK(CompareAddress(etcd, "cp-0", {"https://10.0.0.4:2380"}) == Address::kMoved);
  CHECK(CompareAddress(etcd, "cp-1", {"https://10.0.0.4:2380"}) == Address::kSame);
  etcd.listen_peer_urls = {"https://0.0.0.0:2380"};
  CHECK(CompareAddress(etcd, "cp-0", {"https://10.0.0.4:2380"}) == Address::kUnclear);
  etcd.initial_advertise_peer_urls = {"https://cp-0.example:2380"};
  etcd.listen_peer_urls = {"https://10.0.0.4:2380"};
  CHECK(CompareAddress(etcd, "cp-0", {"https://10.0.0.4:2380"}) == Address::kSame);
  CHECK(CompareAddress(Manifest(), "cp-0", {"https://10.0.0.4:2380"}) == Address::kSame);
}

std::vector<std::string> ResolveForTest(const std::string& name) {
  if (name == "m1" || name == "m1.internal") return {"10.0.0.1"};
  if (name == "debian") return {"127.0.1.1"};
  return {};
}

TEST_CASE("AHostNameMayStandForAnAddress") {
  CHECK(IsSameEndpoint("http://m1:2380", "http://10.0.0.1:2380", ResolveForTest).is_yes());
  CHECK(IsSameEndpoint("http://m1:2380", "http://M1.internal.:2380", ResolveForTest).is_yes());
  CHECK(IsSameEndpoint("http://[fd00:0::1]:2380", "http://[FD00::1]:2380", {}).is_yes());
  CHECK(IsSameEndpoint("http://localhost:2380", "http://127.0.0.1:2380", {}).is_yes());
  CHECK(IsSameEndpoint("http://m1:2380", "http://10.0.0.1:2382", ResolveForTest).is_no());
  CHECK(IsSameEndpoint("http://m1:2380", "http://10.0.0.2:2380", ResolveForTest).is_no());
  CHECK(IsSameEndpoint("http://localhost:2380", "http://10.0.0.1:2380", {}).is_no());
  CHECK(IsSameEndpoint("http://m1:2380", "http://10.0.0.1:2380", {}).is_unknown());
  CHECK(IsSameEndpoint("http://debian:2380", "http://10.0.0.1:2380", ResolveForTest).is_unknown());

  std::vector<std::string> urls = {"http://10.0.0.1:2380", "https://10.0.0.1:2380"};
  SpellAsListed(urls, {"http://m2:2380", "http://m1:2380"}, ResolveForTest);
  CHECK(urls == std::vector<std::string>{"http://m1:2380", "https://10.0.0.1:2380"});
}

TEST_CASE("AMemberThatIsListedByNameHasNotMoved") {
  Manifest etcd;
  etcd.name = "m1";
  etcd.initial_advertise_peer_urls = etcd.listen_peer_urls = {"http://10.0.0.1:2380"};
  CHECK(CompareAddress(etcd, "m1", {"http://m1:2380"}, ResolveForTest) == Address::kSame);
  CHECK(CompareAddress(etcd, "m1", {"http://m1:2380"}) == Address::kUnknown);
  etcd.initial_cluster = ParseInitialCluster({"m1=http://m1:2380"});
  CHECK(CompareAddress(etcd, "m1", {"http://m1:2380"}) == Address::kSame);
  etcd.initial_advertise_peer_urls = etcd.listen_peer_urls = {"http://10.0.0.9:2380"};
  CHECK(CompareAddress(etcd, "m1", {"http://m1:2380"}, ResolveForTest) == Address::kMoved);
  etcd.initial_advertise_peer_urls = {"http://renamed:2380"};
  CHECK(CompareAddress(etcd, "m1", {"http://gone:2380"}, ResolveForTest) == Address::kMoved);
}

TEST_CASE("OtherMembersCannotReachOneThatIsListedAtLocalhost") {
  Manifest etcd;
  etcd.initial_advertise_peer_urls = {"http://etcd-0.h:2380"};
  etcd.listen_peer_urls = {"http://0.0.0.0:2380"};
  CHECK(CompareAddress(etcd, "", {"http://localhost:2380"}) == Address::kUnclear);
  etcd.initial_cluster =
      ParseInitialCluster({"etcd-0=http://etcd-0.h:2380", "etcd-1=http://etcd-1.h:2380"});
  CHECK(CompareAddress(etcd, "", {"http://localhost:2380"}) == Address::kMoved);
}

}  // namespace
}  // namespace rescue::node
