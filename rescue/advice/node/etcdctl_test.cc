#include "rescue/advice/node/etcdctl.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/advice/node/node_testing.h"
#include "rescue/advice/node/volume_testing.h"

namespace rescue::node {
namespace {

Manifest Started(const std::vector<std::string>& arguments) {
  std::vector<std::string> command = {"etcd"};
  std::ranges::copy(arguments, std::back_inserter(command));
  return ManifestOf(command, {});
}

// One test is about the variables, and the others leave them out.
std::string WithoutVariables(Etcdctl etcdctl) {
  etcdctl.environment.clear();
  return Format(etcdctl);
}

std::string Typed(std::string_view kind, const Manifest& etcd, std::string_view url = {}) {
  Node host = testing::UsualNode(kind);
  TakeSettings(host, etcd);
  return WithoutVariables(ResolveEtcdctl(host, url));
}

}  // namespace

TEST_CASE("Where etcdctl finds etcd by itself it is told nothing") {
  CHECK(Typed("debian", {}) == "etcdctl");
  CHECK(Typed("debian", {}, "http://localhost:2379") == "etcdctl");
  CHECK(Typed("debian", Started({"--listen-client-urls=http://0.0.0.0:2379"})) == "etcdctl");
}

TEST_CASE("An etcd that listens elsewhere is called there") {
  CHECK(
      Typed("debian", Started({"--listen-client-urls=http://10.9.0.12:2379,http://[::1]:4001"})) ==
      "etcdctl --endpoints='http://[::1]:4001'");
  const Manifest alone = Started({"--listen-client-urls=http://10.9.0.12:2379"});
  // Each member by its own address.
  CHECK(Typed("debian", alone, "http://10.9.0.12:2379") ==
        "etcdctl --endpoints=http://10.9.0.12:2379");
  CHECK(Typed("debian", alone, "http://10.9.0.13:2379") ==
        "etcdctl --endpoints=http://10.9.0.13:2379");
}

TEST_CASE("Certificates are where the etcdctl sees them that is called") {
  Manifest etcd = Started({"--listen-client-urls=https://0.0.0.0:2379", "--cert-file=/in/s.crt",
                           "--key-file=/in/s.key", "--trusted-ca-file=/in/ca.crt"});
  etcd.mounts = {{"/in", "/srv/my pki"}};
  CHECK(Typed("service", etcd) ==
        "etcdctl --endpoints=https://127.0.0.1:2379 --cacert='/srv/my pki/ca.crt' "
        "--cert='/srv/my pki/s.crt' --key='/srv/my pki/s.key'");
  CHECK(Typed("kubeadm", etcd) ==
        "crictl exec $(crictl ps -q --name '^etcd$') etcdctl --endpoints=https://127.0.0.1:2379 "
        "--cacert=/in/ca.crt --cert=/in/s.crt --key=/in/s.key");
  // Twice: what a process says comes after what its file said.
  Node twice = testing::UsualNode("kubeadm");
  TakeSettings(twice, etcd);
  TakeSettings(twice, etcd);
  CHECK(Format(ResolveEtcdctl(twice, "")) == Typed("kubeadm", etcd));
  CHECK(Typed("bare", {}, "http://127.0.0.1:28001") ==
        "etcdctl --endpoints=http://127.0.0.1:28001");
  CHECK(Typed("bare", {}, "http://10.9.0.12:2379") == "etcdctl --endpoints=http://10.9.0.12:2379");
  // Of a unit whose etcd nobody has described, its own data say that it wants some.
  CHECK(Typed("bare", {}, "https://10.9.0.12:2379") ==
        "etcdctl --endpoints=https://10.9.0.12:2379 --cacert=CA_FILE --cert=CERT_FILE "
        "--key=KEY_FILE");
}

TEST_CASE("What a distribution has for it is not told twice") {
  const Manifest etcd = Started({"--listen-client-urls=https://10.9.0.12:2379"});
  for (const std::string_view kind : {"kubespray", "etcdadm", "openshift", "k3s", "talos"}) {
    INFO(kind);
    CHECK(Typed(kind, etcd) == WithoutVariables(ResolveEtcdctl(testing::UsualNode(kind), "")));
  }
}

TEST_CASE("EtcdctlOnTheHostIgnoresTheOperatorsVariables") {
  Node host = testing::UsualNode("debian");
  CHECK(Format(ResolveEtcdctl(host, "http://localhost:2379")) ==
        "env -u ETCDCTL_ENDPOINTS -u ETCDCTL_CACERT -u ETCDCTL_CERT -u ETCDCTL_KEY "
        "${ETCDCTL_API:+ETCDCTL_API=3} etcdctl");
  // Without an address, they are all that can lead to this etcd.
  CHECK(Format(ResolveEtcdctl(host, "")) == "etcdctl");
  host.login = "root";
  CHECK(Format(ResolveEtcdctl(host, "http://localhost:2379")).contains(" -u ETCDCTL_USER "));
  CHECK(Format(ResolveEtcdctl(testing::UsualNode("kubespray"), "")).starts_with("env -u "));
  CHECK(Format(ResolveEtcdctl(testing::UsualNode("talos"), "")).starts_with("talosctl "));
}

TEST_CASE("EtcdctlInAContainerReceivesStandardInput") {
  CHECK(Format(ResolveEtcdctl(testing::UsualNode("rke"), ""), /*reads_input=*/true) ==
        "docker exec -i etcd etcdctl");
  // ctr always passes it on.
  CHECK(Format(ResolveEtcdctl(testing::UsualNode("eks-anywhere"), ""), true)
            .starts_with("ctr -n k8s.io t exec --exec-id"));
  CHECK(Format(ResolveEtcdctl(testing::UsualNode("bare"), ""), true) == "etcdctl");
}

TEST_CASE("A node's own files say how its etcdctl is called") {
  testing::Volume volume;
  volume.AddMember("var/lib/etcd");
  volume.Add("etc/systemd/system/etcd.service",
             "[Service]\nExecStart=/opt/etcd --data-dir=/var/lib/etcd --cert-file=/p/s.crt "
             "--key-file=/p/s.key --trusted-ca-file=/p/ca.crt "
             "--listen-client-urls=https://10.9.0.12:2379\n");
  CHECK(WithoutVariables(ResolveEtcdctl(volume.Find().host, "https://10.9.0.12:2379")) ==
        "etcdctl --endpoints=https://10.9.0.12:2379 --cacert=/p/ca.crt --cert=/p/s.crt "
        "--key=/p/s.key");
}

}  // namespace rescue::node
