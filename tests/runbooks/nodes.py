"""Control-plane nodes as kubeadm sets them up: real etcd with TLS, started from a static pod manifest.

Each node has its own processes, host name, /etc, /root, /var and /usr/local/bin. etcd-rescue is
installed in /usr/local/bin, and the checkout is hidden. Only kubelet is simulated.
"""

import fcntl
import http.client
import os
import re
import shutil
import socket
import ssl
import struct
import subprocess
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.realpath(__file__)), "..", "lib"))

from etcdlab import LabError, Skipped, check, network, process, tier, versions  # noqa: E402
from etcdlab.client import EtcdClient, EtcdError  # noqa: E402

PATIENCE = 180  # seconds
DATA = "/var/lib/etcd"
PKI = "/etc/kubernetes/pki/etcd"
MANIFEST = "/etc/kubernetes/manifests/etcd.yaml"
OWN_DIRECTORIES = ("/etc", "/usr/local/bin", "/var/lib", "/var/log", "/var/backups", "/root")
SIOCSIFADDR = 0x8916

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

MAKE_CERTIFICATES = """export OPENSSL_CONF=/dev/null
new="-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
openssl req -x509 $new -days 365 -subj /CN=ca -addext basicConstraints=critical,CA:true -keyout ca.key -out ca.crt
openssl req $new -subj /CN=node -keyout server.key -out server.csr
echo "subjectAltName=$1" > names
openssl x509 -req -days 365 -in server.csr -CA ca.crt -CAkey ca.key -extfile names -out server.crt
for name in peer healthcheck-client; do cp server.crt $name.crt; cp server.key $name.key; done
rm server.csr names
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


class Node:
    def __init__(self, cluster, number):
        self.cluster, self.name, self.address = cluster, "cp-%d" % number, "10.0.0.%d" % (10 + number)
        self.root = cluster.bench.path(self.name)
        self.peer_url, self.url = ("https://%s:%d" % (self.address, port) for port in (2380, 2379))
        self.log = self.path("/var/log/pods/kube-system_etcd-%s_0/etcd/0.log" % self.name)
        self.machine = self.etcd = self.client = None
        self.is_backing_off = False

    def path(self, path):
        return self.root + path

    def install(self, pki):
        shutil.copytree("/etc", self.path("/etc"), symlinks=True, ignore=shutil.ignore_patterns("systemd", "kubernetes", "etcd*"))
        for directory in (*map(self.path, (*OWN_DIRECTORIES, os.path.dirname(MANIFEST))), os.path.dirname(self.log)):
            os.makedirs(directory, exist_ok=True)
        os.mkdir(self.path(DATA), 0o700)
        shutil.copytree(pki, self.path(PKI))
        shutil.copy(self.cluster.bench.program, self.path("/usr/local/bin/etcd-rescue"))
        self.client = TlsClient(self.url, pki)
        with socket.socket() as control:
            fcntl.ioctl(control, SIOCSIFADDR, struct.pack(
                "16sH2x4s16x", b"lo:" + self.name.encode(), socket.AF_INET, socket.inet_aton(self.address)))
        self.write_manifest("new")

    def write_manifest(self, cluster_state):
        flags = {"name": self.name, "data-dir": DATA, "listen-client-urls": self.url, "advertise-client-urls": self.url,
                 "listen-peer-urls": self.peer_url, "initial-advertise-peer-urls": self.peer_url,
                 "initial-cluster": ",".join("%s=%s" % (node.name, node.peer_url) for node in self.cluster.nodes),
                 "initial-cluster-state": cluster_state}
        for prefix, pair in (("", "server"), ("peer-", "peer")):
            flags |= {prefix + "cert-file": "%s/%s.crt" % (PKI, pair), prefix + "key-file": "%s/%s.key" % (PKI, pair),
                      prefix + "trusted-ca-file": PKI + "/ca.crt", prefix + "client-cert-auth": "true"}
        with open(self.path(MANIFEST), "w", encoding="utf-8") as manifest:
            manifest.write(POD % {"data": DATA, "pki": PKI, "version": self.cluster.version})
            manifest.writelines("    - --%s=%s\n" % flag for flag in flags.items())

    def boot(self):
        self.machine = subprocess.Popen(
            ["setpriv", "--pdeathsig=KILL", "unshare", "--mount", "--uts", "--pid", "--mount-proc", "--kill-child",
             "sh", "-ec", BOOT, "boot", self.root, tier.REPOSITORY, self.name, *OWN_DIRECTORIES],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)
        check(self.machine.stdout.readline() == "booted\n", "%s does not boot" % self.name)
        self.is_backing_off = False

    def power_off(self):
        self.client.close()
        if self.machine:
            self.machine.kill()
            self.machine.communicate()
        if self.etcd:
            self.etcd.wait()
        self.machine = self.etcd = None

    def inside(self, *command):
        """Returns the words that run a command on this node, in /root."""
        namespaces = "/proc/%d/ns/" % self.machine.pid
        return ["nsenter", "--mount=%smnt" % namespaces, "--uts=%suts" % namespaces, "--pid=%spid_for_children" % namespaces,
                "env", "--chdir=/root", *command]

    def run_kubelet(self):
        """Runs etcd while its manifest exists. A killed etcd restarts at once, a crashed one after the back-off."""
        if not os.path.exists(self.path(MANIFEST)):
            check(not self.etcd, "stopping a running etcd is not simulated")
            self.is_backing_off = False
            return
        if self.etcd and self.etcd.poll() is not None:
            self.is_backing_off, self.etcd = self.etcd.returncode > 0, None
        if self.etcd or self.is_backing_off or not self.machine:
            return
        with open(self.path(MANIFEST), encoding="utf-8") as manifest:
            flags = re.findall(r"^    - (--.*)$", manifest.read(), re.MULTILINE)
        with open(self.log, "ab") as log:
            self.etcd = subprocess.Popen(self.inside(versions.program(self.cluster.version, "etcd"), *flags), env=process.environment(),
                                         stdin=subprocess.DEVNULL, stdout=log, stderr=subprocess.STDOUT)

    def read_log(self):
        with open(self.log, encoding="utf-8", errors="replace") as log:
            return log.read()


class Cluster:
    """Nodes cp-0, cp-1 and so on, on a network of their own."""

    def __init__(self, bench):
        self.bench, self.version = bench, versions.newest("3.5")
        self.nodes, self.written = [], {}
        try:
            os.unshare(os.CLONE_NEWNS | os.CLONE_NEWNET)
        except PermissionError as error:
            raise Skipped("namespaces are not permitted here") from error
        network.leave()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for node in self.nodes:
            node.power_off()

    def start(self, size):
        self.nodes = [Node(self, number) for number in range(size)]
        pki = self.bench.path("pki")
        os.mkdir(pki)
        subprocess.run(["sh", "-ec", MAKE_CERTIFICATES, "sh", ",".join("IP:" + node.address for node in self.nodes)],
                       cwd=pki, check=True, capture_output=True)
        for node in self.nodes:
            node.install(pki)
            node.boot()
        for node in self.nodes:
            self.wait_until("%s to serve" % node.name, lambda node=node: node.client.reads() and node.client.knows_version())
            node.write_manifest("existing" if node is not self.nodes[0] else "new")
        return self.nodes

    def node(self, name):
        return next(node for node in self.nodes if node.name == name)

    def boot_into_crash_loop(self, node):
        node.boot()
        self.wait_until("etcd on %s to crash" % node.name, lambda: node.is_backing_off)

    def run_kubelets(self):
        for node in self.nodes:
            node.run_kubelet()

    def wait_until(self, what, condition):
        """Returns the first true result. Errors of etcd and of connections count as false."""
        deadline, last = time.monotonic() + PATIENCE, ""
        while time.monotonic() < deadline:
            self.run_kubelets()
            try:
                if result := condition():
                    return result
            except (OSError, EtcdError) as error:
                last = ": %s" % error
            time.sleep(0.1)
        raise LabError("timed out waiting for %s%s" % (what, last))

    def write(self, namespace, count):
        """Writes keys, and waits until every member has committed them to its database."""
        for number in range(count):
            key = b"/registry/configmaps/%s/settings-%d" % (namespace.encode(), number)
            value = self.bench.random.randbytes(200).hex().encode()
            self.wait_until("a write", lambda key=key, value=value: self.nodes[0].client.put(key, value))
            self.written[key] = value
        for node in self.nodes:
            self.wait_until("a commit", lambda node=node: node.client.reads() and node.client.call("/v3/maintenance/hash", {}))

    def check_healthy(self):
        """Every node is a voter, accepts writes, and has exactly the expected keys."""
        expected = {**self.written, b"probe": b"1"}
        for node in self.nodes:
            self.wait_until("a write on " + node.name, lambda node=node: node.client.put(b"probe", b"1"))
            keys = self.wait_until("a read on " + node.name, node.client.range_all)[1]
            found = {key: record["value"] for key, record in keys.items()}
            check(found == expected, "%s has %d keys, or wrong values; %d are expected" % (node.name, len(found), len(expected)))
            members = self.wait_until("the member list", node.client.members)[1]
            check(sorted((member["name"], member["learner"]) for member in members) == [(each.name, False) for each in self.nodes],
                  "the members on %s are %s" % (node.name, members))
        return "%d of %d members vote, and have all %d keys" % (len(members), len(self.nodes), len(self.written))
