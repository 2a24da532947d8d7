#include "rescue/live/cluster/listed_urls.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue::live {
namespace {

const raftlog::Member kRestored = {7, "etcd-0", {"http://localhost:2380"}, {}};
const raftlog::Member kJoined = {8, "etcd-1", {"https://10.0.0.2:2380"}, {}};

TEST_CASE("AnotherMachinesLocalhostIsThatMachine") {
  Peer peer{.member = {0, "", {"https://10.0.0.1:2380"}, {}},
            .url = "https://10.0.0.1:2380",
            .members = {kRestored}};
  RelocateLoopbackUrls(peer, [](const std::string&) { return true; });
  CHECK(peer.members.front() == kRestored);
  CHECK_FALSE(peer.is_listed_at_loopback);

  RelocateLoopbackUrls(peer, [](const std::string&) { return false; });
  CHECK(peer.members.front().peer_urls == peer.member.peer_urls);
  CHECK(peer.is_listed_at_loopback);
}

TEST_CASE("AThirdMembersLocalhostIsNeitherHereNorThere") {
  Peer peer{.member = kJoined, .url = kJoined.peer_urls.front(), .members = {kRestored, kJoined}};
  RelocateLoopbackUrls(peer, [](const std::string&) { return false; });
  CHECK(peer.members.front() == kRestored);
  CHECK(LeadsBackToSelf(kRestored, kJoined));
  CHECK_FALSE(LeadsBackToSelf(kRestored, {9, "local", {"http://127.0.0.2:2380"}, {}}));
  CHECK_FALSE(LeadsBackToSelf(kRestored, {9, "local", {"http://10.0.0.2:2382"}, {}}));
}

}  // namespace
}  // namespace rescue::live
