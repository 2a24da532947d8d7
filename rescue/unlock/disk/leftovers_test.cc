#include "rescue/unlock/disk/leftovers.h"

#include <unistd.h>

#include <catch2/catch_test_macros.hpp>

namespace rescue::disk {
namespace {

TEST_CASE("A mapping says whose it is") {
  for (const char* uuid : {"d0fd6f46-c830-42a9-a4eb-e46e6c70e036", "", "no/uuid"}) {
    CHECK(OwnerOf(NewName(uuid)) == ::getpid());
    CHECK(OwnerOf(NewName(uuid) + "-view2") == ::getpid());
  }
  for (const char* name :
       {"", "etcd-rescue", "etcd-rescue-", "etcd-rescue-1-", "etcd-rescue-a-b-1", "etcd-rescue-a-7",
        "etcd-rescue-a--7-1", "etcd-rescue-a-99999999999999-1", "vg0-root", "a-1-1"}) {
    CAPTURE(name);
    CHECK(OwnerOf(name) == 0);
  }
}

}  // namespace
}  // namespace rescue::disk
