// How a node's fstab and its top-level directories decide where etcd's data is, and whose it is.
#include "rescue/advice/node/volume_testing.h"

namespace rescue::node {
namespace {

TEST_CASE("ABindMountWithASpaceLeadsToTheDataDirectory") {
  const testing::Volume volume;
  volume.AddMember("var/lib/etcd");  // stale, hidden by the mount
  volume.AddMember("srv/etcd data");
  volume.Add("etc/fstab", "/srv/etcd\\040data /var/lib/etcd none bind 0 0\n");
  CHECK(volume.Find().data_directory == "srv/etcd data");
}

TEST_CASE("ADataDirectoryOnAMountPointWithASpaceIsOnTheOtherDisk") {
  const testing::Volume volume;
  volume.AddMember("mnt/etcd data/etcd");  // stale, hidden by the mount
  volume.Add("etc/kubernetes/manifests/etcd.yaml",
             testing::WithDataDir("/var/lib/etcd", "/mnt/etcd data/etcd"));
  volume.Add("etc/fstab", "LABEL=my\\040disk /mnt/etcd\\040data xfs defaults 0 2\n");
  CHECK(volume.FindError().message.contains("the node mounts LABEL=my disk at /mnt/etcd data"));
  const auto absent = FindAbsent(*volume.View());
  REQUIRE(absent.size() == 1);
  CHECK(absent[0].covered_by == "LABEL=my disk");
  CHECK(absent[0].data_directory == "etcd");
}

TEST_CASE("ARootFileSystemWithAKubernetesDirectoryIsNotAStateDisk") {
  const testing::Volume volume;
  volume.AddMember("var/lib/etcd");
  volume.Add("kubernetes/README.md");
  volume.Add("etc/kubernetes/manifests/etcd.yaml", rescue::testing::kConstellationManifest);
  CHECK(volume.Find().host.kind->name == "kubeadm");
}

}  // namespace
}  // namespace rescue::node
