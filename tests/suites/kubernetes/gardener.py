"""Gardener's etcd: the pods of a StatefulSet, each with etcd-backup-restore, which looks at a data directory before etcd gets it, and lets members
join. The StatefulSet is in a cluster of kubeadm's. Nobody plays etcd-druid: all that it has to do here is to keep still."""

import json
import os
import shutil

import hosts
from etcdlab import client, versions
from etcdlab.waiting import wait_until

SERIES = "3.5"   # that backup-restore knows
NAMES = ["etcd-main-%d" % number for number in range(3)]
URLS = {name: "http://%s%d:" % (hosts.NETWORK, 11 + number) for number, name in enumerate(NAMES)}
# As etcd-druid writes it.
CONFIGURATION = {
    "name": "etcd-config", "data-dir": "/var/etcd/data/new.etcd", "enable-grpc-gateway": True,
    "initial-cluster": ",".join("%s=%s2380" % each for each in URLS.items()), "initial-cluster-token": "etcd-cluster", "initial-cluster-state": "new",
    "listen-peer-urls": "http://0.0.0.0:2380", "listen-client-urls": "http://0.0.0.0:2379",
    "initial-advertise-peer-urls": {name: [url + "2380"] for name, url in URLS.items()},
    "advertise-client-urls": {name: [url + "2379"] for name, url in URLS.items()}}

# As a provisioner makes it: it is deleted with its claim.
VOLUME = ("{apiVersion: v1, kind: PersistentVolume, metadata: {name: %(name)s}, spec: {persistentVolumeReclaimPolicy: Delete, "
          "claimRef: {namespace: default, name: main-etcd-%(name)s}, accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, "
          "hostPath: {path: /tmp/%(name)s}}}")


class Node(hosts.Host):
    """Where the volumes are mounted, and kubectl is typed."""
    stand_ins, first_process = (), "sleep infinity"

    def __init__(self, bench, number, api):
        super().__init__(bench, number)
        self.lead_to(api.address)
        shutil.copy(api.root + "/etc/kubernetes/admin.conf", self.root + "/etc/kubernetes/")

    def volume(self, pod):
        """As kubelet mounts its claim."""
        claim = self.type("kubectl get pvc main-etcd-%s -o jsonpath={.metadata.uid}" % pod)
        path = "/var/lib/kubelet/pods/1/volumes/kubernetes.io~csi/pvc-%s/mount" % claim
        os.makedirs(self.root + path, exist_ok=True)
        return path


class Pod(Node):
    distribution, stand_ins = "etcd-backup-restore", ("etcd-pod",)
    called, first_address = "etcd-main-%d", 11

    def __init__(self, bench, number, api, node):
        super().__init__(bench, number, api)
        self.write("var/lib/etcd/config/etcd.conf.yaml", CONFIGURATION)
        os.symlink("/root/.hosts/%s%s" % (node.address, node.volume(self.name)), self.root + "/var/lib/etcd/data")
        self.type("mount --bind /var/lib /var")   # backup-restore looks for both in /var/etcd

    def programs(self):
        return [os.path.dirname(versions.program(versions.newest(SERIES), "etcd"))]

    def write(self, path, configuration):
        path = os.path.join(self.root, path)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, "w") as text:
            json.dump(configuration, text)   # which is YAML, too

    def found(self):
        """etcd with what backup-restore makes of the configuration, after a minute in which it looks for a cluster."""
        own = {flag: value[self.name][0] for flag, value in CONFIGURATION.items() if isinstance(value, dict)}
        self.write("root/etcd.yaml", {**CONFIGURATION, **own, "name": self.name})
        self.type("etcd --config-file etcd.yaml > etcd.log 2>&1 &")

    def client(self):
        return client.EtcdClient(URLS[self.name] + "2379", timeout=10)


class Seed:
    """The cluster that runs them. `pods`: {name: Pod}"""

    def __init__(self, bench):
        self.bench, self.api, self.pods = bench, hosts.first_host(bench), {}
        self.node = Node(bench, 1, self.api)
        shutil.copy(os.path.join(hosts.HERE, "gardener.yaml"), self.node.root + "/root/")
        for name in NAMES:
            self.node.type("echo '%s' | kubectl apply -f -" % (VOLUME % {"name": name}))
        self.node.type("kubectl apply -f gardener.yaml")
        self.node.type("kubectl wait --for=condition=established crd/etcds.druid.gardener.cloud")
        self.node.type("echo '{apiVersion: druid.gardener.cloud/v1alpha1, kind: Etcd, metadata: {name: etcd-main}}' | kubectl apply -f -")
        self.run_pods(Pod.found)

    def lose(self, name):
        """With its volume."""
        self.pods.pop(name).lose()
        shutil.rmtree(self.node.root + self.node.volume(name))

    def type(self, line, start=None):
        """On the node; then kubelets start the pods that are new."""
        self.node.type(line)
        self.run_pods(start)

    def run_pods(self, start):
        """What kubelets do once the StatefulSet's controller is done."""
        wanted = "{.metadata.generation} {.spec.replicas}", "{.status.observedGeneration} {.status.replicas}"
        wait_until("the StatefulSet's controller", lambda: len({
            self.node.type("kubectl get statefulset etcd-main -o jsonpath='%s'" % each) for each in wanted}) == 1)
        names = self.node.type("kubectl get pods -l instance=etcd-main -o jsonpath={.items[*].metadata.name}").split()
        for name in set(self.pods) - set(names):
            self.pods.pop(name).lose()
        for name in sorted(set(names) - set(self.pods)):
            self.pods[name] = Pod(self.bench, NAMES.index(name), self.api, self.node)
            start(self.pods[name])
