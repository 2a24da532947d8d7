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

}  // namespace
}  // namespace rescue::node
