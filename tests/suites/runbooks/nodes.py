"""Control-plane nodes as kubeadm sets them up: real etcd with TLS, started from a static pod manifest.

Each node has its own processes, host name, /etc, /root, /var and /usr/local/bin. etcd-rescue is
installed in /usr/local/bin, and the checkout is hidden. Only kubelet is simulated.
"""

import fcntl
import http.client
import os
import re
import shutil
import signal
import socket
import ssl
import struct
import subprocess
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.realpath(__file__)), "..", "..", "lib"))

from etcdlab import check, namespaces, network, process, tier, versions  # noqa: E402
from etcdlab.client import EtcdClient  # noqa: E402
from etcdlab.cluster import Cluster, Member, make_certificates, tls_flags  # noqa: E402
from etcdlab.pipeline import Pipeline  # noqa: E402

PATIENCE = 180  # seconds
DATA = "/var/lib/etcd"
PKI = "/etc/kubernetes/pki/etcd"
MANIFEST = "/etc/kubernetes/manifests/etcd.yaml"
OWN_DIRECTORIES = ("/etc", "/usr/local/bin", "/var/lib", "/var/log", "/var/backups", "/root")
SIOCSIFADDR = 0x8916
SIOCSIFFLAGS = 0x8914
SIOCSIFNETMASK = 0x891C

POD = """apiVersion: v1
kind: Pod
metadata: {name: etcd, namespace: kube-system}
spec:
  hostNetwork: true
  volumes:
  - {name: etcd-data, hostPath: {path: %(data)s}}
  - {name: etcd-certs, hostPath: {path: %(pki)s}}
  containers:
  - name: etcd
    image: etcd:%(version)s-0
    volumeMounts:
    - {name: etcd-data, mountPath: %(data)s}
    - {name: etcd-certs, mountPath: %(pki)s}
    command:
    - etcd
"""

# The first process of a node. The node's other processes die with it.
BOOT = """root=$1 checkout=$2; hostname "$3"; shift 3
cd "$root"
for own; do mount --no-canonicalize --bind ".$own" "$own"; done
[ ! -d "$checkout" ] || mount -t tmpfs hidden "$checkout"
echo booted; exec sleep infinity
"""


class TlsClient(EtcdClient):
    def __init__(self, endpoint, pki):
        super().__init__(endpoint, timeout=5)
        self.context = ssl.create_default_context(cafile=os.path.join(pki, "ca.crt"))
        self.context.verify_flags &= ~ssl.VERIFY_X509_STRICT
        self.context.load_cert_chain(os.path.join(pki, "server.crt"), os.path.join(pki, "server.key"))

    def _exchange(self, method, path, body):
        if self.connection is None:
            self.connection = http.client.HTTPSConnection(self.host, self.port, timeout=self.timeout, context=self.context)
        return super()._exchange(method, path, body)


class Node(Member):
    def __init__(self, cluster, number):
        self.address = "10.0.0.%d" % (10 + number)
        super().__init__(cluster, number)
        self.data = DATA
        self.log = self.path("/var/log/pods/kube-system_etcd-%s_0/etcd/0.log" % self.name)
        self.machine = self.container = None
        self.is_backing_off = False

    def choose_urls(self):
        return ["https://%s:%d" % (self.address, port) for port in (2380, 2379)]

    @property
    def client(self):
        return TlsClient(self.url, self.path(PKI))

    def open_pipeline(self):
        client = self.client
        return Pipeline(client.host, client.port, client.context)

    def path(self, path):
        return self.root + path

    def install(self, pki):
        shutil.copytree("/etc", self.path("/etc"), symlinks=True, ignore=shutil.ignore_patterns("systemd", "kubernetes", "etcd*"))
        for directory in (*map(self.path, (*OWN_DIRECTORIES, os.path.dirname(MANIFEST))), os.path.dirname(self.log)):
            os.makedirs(directory, exist_ok=True)
        os.mkdir(self.path(DATA), 0o700)
        shutil.copytree(pki, self.path(PKI))
        shutil.copy(self.cluster.bench.program, self.path("/usr/local/bin/etcd-rescue"))
        self.write_manifest("new")

    def set_address(self, is_present):
        """A machine that is off is unreachable. One that refuses connections counts as running."""
        alias = b"lo:" + self.name.encode()
        with socket.socket() as control:
            if is_present:
                fcntl.ioctl(control, SIOCSIFADDR, struct.pack(
                    "16sH2x4s16x", alias, socket.AF_INET, socket.inet_aton(self.address)))
                fcntl.ioctl(control, SIOCSIFNETMASK, struct.pack(
                    "16sH2x4s16x", alias, socket.AF_INET, socket.inet_aton("255.255.255.255")))
            else:
                fcntl.ioctl(control, SIOCSIFFLAGS, struct.pack("16sH22x", alias, 0))

    def write_manifest(self, cluster_state):
        self.flags["initial-cluster-state"] = cluster_state
        with open(self.path(MANIFEST), "w", encoding="utf-8") as manifest:
            manifest.write(POD % {"data": DATA, "pki": PKI, "version": self.cluster.version})
            manifest.writelines("    - %s\n" % flag for flag in self.arguments())

    def start(self):
        """Boots the node. Its kubelet starts etcd while the cluster is waited for."""
        self.set_address(True)
        self.machine = subprocess.Popen(
            ["setpriv", "--pdeathsig=KILL", "unshare", "--mount", "--uts", "--pid", "--mount-proc", "--kill-child",
             "sh", "-ec", BOOT, "boot", self.root, tier.REPOSITORY, self.name, *OWN_DIRECTORIES],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)
        check(self.machine.stdout.readline() == "booted\n", "%s does not boot" % self.name)
        self.is_backing_off = False

    def runs(self):
        return self.container is not None

    def wait_ready(self):
        self.cluster.wait(self.name + " to serve", self.client.reads)

    def power_off(self):
        if self.machine:
            self.machine.kill()
            self.machine.communicate()
        if self.container:
            self.container.wait()
        if self.machine:
            self.set_address(False)
        self.machine = self.container = None

    def inside(self, *command):
        """Returns the words that run a command on this node, in /root."""
        namespaces = "/proc/%d/ns/" % self.machine.pid
        return ["nsenter", "--mount=%smnt" % namespaces, "--uts=%suts" % namespaces, "--pid=%spid_for_children" % namespaces,
                "env", "--chdir=/root", *command]

    def _stop_container(self):
        """nsenter does not pass signals on, so its child gets the SIGTERM."""
        if self.container and self.container.poll() is None:
            with open("/proc/{0}/task/{0}/children".format(self.container.pid), encoding="ascii") as children:
                os.kill(int(children.read()), signal.SIGTERM)
            self.container.wait(PATIENCE)
        self.container = None

    def run_kubelet(self):
        """Runs etcd while its manifest exists. A killed etcd restarts at once, a crashed one after the back-off."""
        if not os.path.exists(self.path(MANIFEST)):
            self._stop_container()
            self.is_backing_off = False
            return
        if self.container and self.container.poll() is not None:
            self.is_backing_off, self.container = self.container.returncode > 0, None
        if self.container or self.is_backing_off or not self.machine:
            return
        with open(self.path(MANIFEST), encoding="utf-8") as manifest:
            flags = re.findall(r"^    - (--.*)$", manifest.read(), re.MULTILINE)
        with open(self.log, "ab") as log:
            self.container = subprocess.Popen(
                self.inside(self.cluster.binary, *flags), env=process.environment(),
                stdin=subprocess.DEVNULL, stdout=log, stderr=subprocess.STDOUT)

    def read_log(self):
        with open(self.log, encoding="utf-8", errors="replace") as log:
            return log.read()


class ControlPlane(Cluster):
    """Nodes cp-0, cp-1 and so on, on a network of their own."""

    member_class = Node
    name_prefix = "cp-"
    patience = PATIENCE

    def __init__(self, bench):
        self.bench, self.version = bench, versions.newest("3.5")
        super().__init__(bench.work, versions.program(self.version, "etcd"),
                         tls_flags(PKI, server="server", peer="peer"))
        namespaces.require()
        namespaces.unshare(namespaces.MOUNT | namespaces.NETWORK)
        network.leave()

    def start(self, size):
        pki = self.bench.path("pki")
        make_certificates(pki, ["IP:" + node.address for node in self.create_members(size)])
        for suffix in (".crt", ".key"):
            for name in ("peer", "healthcheck-client"):
                shutil.copy(pki + "/node" + suffix, os.path.join(pki, name + suffix))
            os.rename(pki + "/node" + suffix, pki + "/server" + suffix)
        for node in self.members:
            node.install(pki)
        for node in super().start(size)[1:]:
            node.write_manifest("existing")
        return self.members

    def node(self, name):
        return next(node for node in self.members if node.name == name)

    def boot_into_crash_loop(self, node):
        node.start()
        self.wait("etcd on %s to crash" % node.name, lambda: node.is_backing_off)

    def run_kubelets(self):
        for node in self.members:
            node.run_kubelet()

    def wait(self, what, condition):
        """The kubelets run meanwhile."""
        def is_met():
            self.run_kubelets()
            return condition()
        return super().wait(what, is_met)

    def make_record(self, prefix, number):
        key = b"/registry/configmaps/%s/settings-%d" % (prefix.encode(), number)
        return key, self.bench.random.randbytes(200).hex().encode()

    def write_and_commit(self, namespace, count):
        """Writes keys, and waits until every member has committed them to its database."""
        self.write(namespace, count)
        for node in self.members:
            node.wait_ready()
            node.commit()

    def check_healthy(self):
        """Every node is a voter, accepts writes, and has exactly the expected keys."""
        self.check_serves()
        for node in self.members:
            unexpected = self.check_has_writes(node).keys() - self.written.keys()
            check(not unexpected, "%s has other keys too: %s" % (node.name, sorted(unexpected)[:3]))
        return "%d members vote, and have all %d keys" % (len(self.members), len(self.written))
