#include "rescue/live/undelete/deleted_keys.h"

#include "rescue/live/undelete/cluster_testing.h"

namespace rescue::undelete::testing {
namespace {

Missing KeysBelow(FakeCluster& cluster, const Text& prefix) {
  return FindMissingKeys(cluster.Source(), prefix,
                         [](const MissingObject&, ByteView) { return Status(); })
      .value();
}

TEST_CASE("KeysOlderThanTheWalThatARangeDeletedAreNeverCalledPresent") {
  FakeCluster cluster;
  cluster.PutKey("/gate/a", "1");
  cluster.DropWal();
  cluster.DeletePrefix("/gate/");
  cluster.Wait(20);
  CHECK(KeysBelow(cluster, "/gate/a").objects.at(0).state == ObjectState::kLast);
  cluster.Compact();
  for (const char* const prefix : {"", "/", "/gate/", "/gate/a"}) {
    CHECK_FALSE(KeysBelow(cluster, prefix).proves_nothing_missing());
  }
  CHECK(KeysBelow(cluster, "/other").proves_nothing_missing());
}

TEST_CASE("ALeaseOlderThanTheWalMayHaveTakenUnknownKeys") {
  FakeCluster cluster;
  cluster.Wait(20);
  cluster.DropWal();
  cluster.RevokeLease(7);
  CHECK(KeysBelow(cluster, "/gate/").proves_nothing_missing());
  cluster.Compact();
  CHECK_FALSE(KeysBelow(cluster, "/gate/").proves_nothing_missing());
}

TEST_CASE("AKeyRecreatedWithAnotherValueIsReported") {
  FakeCluster cluster;
  cluster.PutKey("/a", "1");
  cluster.DeleteKey("/a");
  cluster.PutKey("/a", "2");
  CHECK(KeysBelow(cluster, "/a").recreated.size() == 1);
}

TEST_CASE("ValueFilesReuseEqualFilesAndOverwriteNone") {
  rescue::testing::MemoryFileSystem directory;
  CHECK(ValueFiles(directory).Write(AsBytes("one")) == "0001");
  CHECK(ValueFiles(directory).Write(AsBytes("one")) == "0001");
  CHECK(ValueFiles(directory).Write(AsBytes("two")) == "0002");
  CHECK(AsText(ReadWhole(directory, "0001", 10).value()) == "one");
}

TEST_CASE("ASecretIsRecognizedBelowAnyPrefix") {
  CHECK(IsStoredSecret("/tenant/secrets/a/b", AsBytes("k8s:enc:aescbc:v1:a:")));
  CHECK(IsStoredSecret("/x", AsBytes(Protobuf("v1", "Secret", FieldOf(1, FieldOf(1, "a"))))));
  CHECK_FALSE(IsStoredSecret("/service/config", AsBytes("text")));
}

}  // namespace
}  // namespace rescue::undelete::testing
