"""A cluster of real etcd members on this machine's network, which remembers what it acknowledged.

    cluster = Cluster(bench.work, versions.program(version, "etcd"), {"snapshot-count": 25})
    first, second, third = cluster.start(3)
    cluster.write("before", 30)
    third.kill()
    ...
    cluster.check_serves()

A cluster is aged when it starts (aging.py), unless a case needs a young one and says so.
A suite that runs its members differently subclasses Member, and names it in `member_class`.
Members that need networks of their own are machines of a Rack (machines.py).
"""

import functools
import os
import subprocess

from . import aging, check, process
from .client import EtcdClient
from .pipeline import Pipeline
from .waiting import PATIENCE, wait_until

QUICK_ELECTIONS = dict(flag.removeprefix("--").split("=") for flag in process.QUICK_ELECTIONS)
PORTS_PER_MEMBER = 3  # for peers, for clients, and one to spare

# As kubeadm's: one CA, and a certificate with a common name for both server and client use.
MAKE_CERTIFICATES = """export OPENSSL_CONF=/dev/null
new="-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
openssl req -x509 $new -days 365 -subj /CN=ca -addext basicConstraints=critical,CA:true \\
  -keyout ca.key -out ca.crt
openssl req $new -subj /CN=node -keyout node.key -out node.csr
echo "subjectAltName=$1" > names
openssl x509 -req -days 365 -in node.csr -CA ca.crt -CAkey ca.key -extfile names -out node.crt
rm node.csr names"""


def make_certificates(directory, names):
    """Creates the directory with ca.crt, node.crt and their keys. A name is like IP:127.0.0.1."""
    os.makedirs(directory)
    done = subprocess.run(["sh", "-ec", MAKE_CERTIFICATES, "sh", ",".join(names)], cwd=directory,
                          capture_output=True, text=True, check=False)
    check(done.returncode == 0, "openssl has failed: " + done.stderr)


def tls_flags(directory, server="node", peer="node"):
    """Returns the flags with which etcd requires certificates of clients and of peers."""
    flags = {}
    for prefix, pair in (("", server), ("peer-", peer)):
        flags |= {prefix + "cert-file": "%s/%s.crt" % (directory, pair),
                  prefix + "key-file": "%s/%s.key" % (directory, pair),
                  prefix + "trusted-ca-file": directory + "/ca.crt",
                  prefix + "client-cert-auth": "true"}
    return flags


class Member:
    """An etcd process. Nothing restarts it."""

    def __init__(self, cluster, number):
        self.cluster, self.number = cluster, number
        self.name = "%s%d" % (cluster.name_prefix, number)
        self.root = os.path.join(cluster.directory, self.name)
        self.data, self.log = os.path.join(self.root, "etcd"), self.root + ".log"
        self.peer_url, self.url = self.choose_urls()
        self.flags = {}  # that differ from the cluster's
        self.etcd = None  # the process that was started last

    def port(self, offset):
        return self.cluster.first_port + PORTS_PER_MEMBER * self.number + offset

    def choose_urls(self):
        """Returns the peer URL and the client URL."""
        return ["http://127.0.0.1:%d" % self.port(offset) for offset in (0, 1)]

    @property
    def client(self):
        """A new client, so that threads do not share one, and no connection outlives a restart."""
        return EtcdClient(self.url, timeout=10)

    def open_pipeline(self):
        return Pipeline(self.client.host, self.client.port)

    def path(self, path):
        """Returns the path at which the test sees one of this member's files."""
        return path

    def directories(self):
        """Returns the WAL directory and the snap directory."""
        wal = self.flags.get("wal-dir", self.data + "/member/wal")
        return self.path(wal), self.path(self.data + "/member/snap")

    def arguments(self):
        """Returns etcd's command line, without the program."""
        flags = {"name": self.name, "data-dir": self.data,
                 "listen-client-urls": self.url, "advertise-client-urls": self.url,
                 "listen-peer-urls": self.peer_url, "initial-advertise-peer-urls": self.peer_url,
                 "initial-cluster": initial_cluster(self.cluster.members),
                 **({"snapshot-count": aging.SNAPSHOT_COUNT} if self.cluster.is_aged else {}),
                 **self.cluster.flags, **self.flags}
        return ["--%s=%s" % flag for flag in flags.items()]

    def launch(self, command, group=None):
        """Runs this command as the member's etcd. It dies with the calling thread."""
        self.etcd = process.Etcd(command[0], command[1:], self.log)
        self.etcd.start(group)

    def start(self, *more_arguments):
        self.launch([self.cluster.binary, *self.arguments(), *more_arguments])

    def runs(self):
        etcd = self.etcd
        return bool(etcd and etcd.process and etcd.process.poll() is None)

    def wait_ready(self):
        """Waits until it serves a linearizable read. Fails at once if etcd exits."""
        self.etcd.wait_ready(self.cluster.patience, EtcdClient.reads)

    def kill(self):
        if self.etcd:
            self.etcd.kill()

    def power_off(self):
        """Kills etcd, and whatever would restart it."""
        self.kill()

    def commit(self):
        """Makes etcd commit its database."""
        self.cluster.wait("a commit", lambda: self.client.call("/v3/maintenance/hash", {}))

    def id(self):
        return self.cluster.wait("a status", self.client.status)["header"]["member_id"]


def initial_cluster(members):
    return ",".join("%s=%s" % (member.name, member.peer_url) for member in members)


class Cluster:
    member_class = Member
    name_prefix, first_number = "m", 0
    patience = PATIENCE

    def __init__(self, directory, binary, flags=(), is_aged=True):
        """`flags` are those of every member, as {name: value}. Each start of etcd reads them."""
        self.directory, self.binary, self.flags = directory, binary, dict(flags)
        self.is_aged = is_aged
        self.members = []
        self.written = {}  # every acknowledged key, with its value

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for member in self.members:
            member.power_off()

    @functools.cached_property
    def first_port(self):
        return process.reserve_ports()

    def wait(self, what, condition):
        return wait_until(what, condition, self.patience)

    def create_members(self, size):
        """Creates the members without starting them, unless they exist already."""
        numbers = range(self.first_number, self.first_number + size)
        self.members = self.members or [self.member_class(self, number) for number in numbers]
        return self.members

    def start(self, size):
        """Starts the members, and returns them when all of them serve."""
        for member in self.create_members(size):
            member.start()
        self.wait_ready()
        if self.is_aged:
            self.age()
        return self.members

    def age(self):
        leader = self.find_leader()
        with leader.open_pipeline() as pipeline:
            aging.age(pipeline, [member.directories() for member in self.members])
        self.wait_ready()
        keys = self.wait("the aged keys", leader.client.range_all)[1]
        self.written |= {key: state["value"] for key, state in keys.items()}

    def wait_ready(self):
        for member in self.members:
            member.wait_ready()
            self.wait("the cluster version", member.client.knows_version)

    def others(self, member):
        return [other for other in self.members if other is not member]

    def find_leader(self):
        def leader():
            for member in filter(lambda member: member.runs(), self.members):
                status = member.client.status()
                if status.get("leader") == status["header"]["member_id"]:
                    return member
            return None
        return self.wait("a leader", leader)

    def make_leader(self, member):
        def transfer():
            leader = self.find_leader()
            if leader is not member:
                leader.client.call("/v3/maintenance/transfer-leadership", {"targetID": member.id()})
            return leader is member
        self.wait(member.name + " to lead", transfer)

    def enable_authentication(self, password):
        """Afterwards, all clients of this program log in as root."""
        client = self.members[0].client
        client.call("/v3/auth/user/add", {"name": "root", "password": password})
        client.call("/v3/auth/role/add", {"name": "root"})
        client.call("/v3/auth/user/grant", {"user": "root", "role": "root"})
        client.call("/v3/auth/enable", {})
        EtcdClient.user = ("root", password)

    def make_record(self, prefix, number):
        """Returns a key and its value, for `write`."""
        key = b"/%s/%d" % (prefix.encode(), number)
        return key, key

    def write(self, prefix, count, member=None):
        """Writes keys through this member, or through the first one that runs."""
        client = (member or next(each for each in self.members if each.runs())).client
        for number in range(count):
            key, value = self.make_record(prefix, number)
            self.wait("a write", functools.partial(client.put, key, value))
            self.written[key] = value

    def check_has_writes(self, member):
        """Returns all of the member's keys, which must include every acknowledged write."""
        keys = self.wait("a read on " + member.name, member.client.range_all)[1]
        lost = [key for key, value in self.written.items()
                if keys.get(key, {}).get("value") != value]
        check(not lost, "%s lacks %d writes, such as %s" % (member.name, len(lost), lost[:1]))
        return keys

    def check_serves(self):
        """Every member is a voter, accepts writes, and has every acknowledged write."""
        for member in self.members:
            member.wait_ready()
            self.write("probe", 1, member)
        voters = sorted((member.name, False) for member in self.members)
        for member in self.members:
            self.check_has_writes(member)
            listed = self.wait("the member list", member.client.members)[1]
            check(sorted((each["name"], each["learner"]) for each in listed) == voters,
                  "the members on %s are %s" % (member.name, listed))
