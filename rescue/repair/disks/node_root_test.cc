#include "rescue/repair/disks/node_root.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue::session {
namespace {

// Talos from 1.14 may have one; its root is the data directory.
TEST_CASE("AVolumeThatIsCalledEtcdIsOfTalos") {
  disk::FoundDisk disk;
  disk.partition = "ETCD";
  const auto layout = LookBeside(disk, node::Layout());
  REQUIRE(layout);
  CHECK(layout->host.kind->name == "talos");
}

}  // namespace
}  // namespace rescue::session
