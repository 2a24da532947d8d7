"""Clusters for the `rejoin` cases. Each member has its own /etc with a systemd unit, and a
supervisor that restarts etcd with unchanged flags. A client writes throughout."""

import contextlib
import json
import os
import shutil
import signal
import subprocess
import sys
import threading
import time

from bench import check, folder, process, versions
from etcdlab.client import EtcdClient, EtcdError

PASSWORD = "s3cret pass:word"
SECONDS = 90
# rejoin then sees no process of etcd.
IN_A_POD = {"namespaces": ("--pid", "--fork", "--mount-proc")}
# As kubeadm's: one CA, and a certificate with a common name for both server and client use.
MAKE_CERTIFICATES = """set -e
cd "$1"; export OPENSSL_CONF=/dev/null
new="-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
openssl req -x509 $new -subj /CN=ca -addext basicConstraints=critical,CA:true -keyout ca.key -out ca.crt
openssl req $new -subj /CN=node -keyout node.key -out node.csr
echo 'subjectAltName=IP:127.0.0.1,IP:::1,DNS:*.etcd.test' > names
openssl x509 -req -in node.csr -CA ca.crt -CAkey ca.key -CAcreateserial -extfile names -out node.crt
"""


def wait_until(what, condition):
    deadline = time.monotonic() + SECONDS
    while True:
        with contextlib.suppress(OSError, EtcdError):
            if result := condition():
                return result
        check(time.monotonic() < deadline, "timed out waiting for " + what)
        time.sleep(0.05)


def empty(cluster, member):
    member.power_off()
    shutil.rmtree(member.data)
    shutil.rmtree(member.root + "/wal", ignore_errors=True)
    cluster.write(cluster.members[0], "emptied", 3)


def corrupt(_cluster, member):
    member.power_off()
    with open(member.data + "/member/snap/db", "r+b") as database:
        database.seek(2 * 4096)
        database.write(bytes(os.path.getsize(database.name) - 2 * 4096))


class Member:
    def __init__(self, cluster, number, port):
        self.cluster, self.name = cluster, "m%d" % number
        self.root = cluster.bench.path(self.name)
        self.data = os.path.join(self.root, "etcd")
        host = {"ipv4": "127.0.0.1", "ipv6": "[::1]", "dns": self.name + ".etcd.test"}[cluster.hosts]
        scheme = "https" if cluster.tls else "http"
        self.peer_url, self.url = ("%s://%s:%d" % (scheme, host, port + n) for n in (0, 1))
        # The test's own client speaks plain HTTP. That port is not advertised.
        self.plain_url = "http://127.0.0.1:%d" % (port + 2)
        self.flags, self.etcd, self.supervisor = [], None, None
        self.stopping = threading.Event()
        self.before_start = lambda: True   # a start script; etcd starts only if it succeeds

    def configure(self, initial_cluster, flags):
        def listen(url):
            return url.replace(self.name + ".etcd.test", "127.0.0.1")

        self.flags = [
            "--name=" + self.name, "--data-dir=" + self.data, "--initial-cluster=" + initial_cluster,
            "--initial-cluster-state=new", "--listen-peer-urls=" + listen(self.peer_url),
            "--initial-advertise-peer-urls=" + self.peer_url, "--advertise-client-urls=" + self.url,
            "--listen-client-urls=%s,%s" % (self.plain_url, listen(self.url)),
            *(flag.replace("ROOT", self.root) for flag in flags)]
        shutil.copytree("/etc", self.root + "/etc", symlinks=True,
                        ignore=shutil.ignore_patterns("etcd*", "ssl"))
        self.write_unit(self.flags)

    def write_unit(self, flags):
        os.makedirs(self.root + "/etc/systemd/system", exist_ok=True)
        with open(self.root + "/etc/systemd/system/etcd.service", "w") as unit:
            unit.write("[Service]\nExecStart=%s %s\n" % (self.cluster.etcd, " ".join(flags)))

    def client(self):
        return EtcdClient(self.plain_url, timeout=10)

    def start(self, *more_flags, restart=True):
        """Starts the supervisor. etcd dies with the thread that has started it."""
        def supervise():
            while not self.stopping.is_set():
                if not self.before_start():
                    self.stopping.wait(0.2)
                    continue
                self.etcd = process.Etcd(self.cluster.etcd, [*self.flags, *more_flags], self.root + ".log")
                self.etcd.start()
                while self.etcd.process.poll() is None and not self.stopping.wait(0.05):
                    pass
                self.etcd.kill()
                self.stopping.wait(0.5 if restart else None)

        self.stopping.clear()
        self.supervisor = threading.Thread(target=supervise, daemon=True)
        self.supervisor.start()

    def power_off(self):
        self.stopping.set()
        if self.supervisor:
            self.supervisor.join()

    def is_on(self):
        return self.supervisor is not None and self.supervisor.is_alive()

    def set_flag(self, name, value):
        """Changes the flag for the next start, in the unit too."""
        self.flags = [flag for flag in self.flags if not flag.startswith(name + "=")] + ["%s=%s" % (name, value)]
        self.write_unit(self.flags)

    def wait_ready(self):
        wait_until(self.name + " to serve", lambda: self.client().reads())

    def id(self):
        return self.client().status()["header"]["member_id"]

    def command(self, *arguments, setup="", namespaces=()):
        """Returns the words that run etcd-rescue on this member's machine."""
        script = 'mount --bind "$0/etc" /etc && %s exec "$@"' % setup
        return ["unshare", "--mount", *namespaces, "sh", "-c", script, self.root, *arguments]

    def run(self, *arguments, status=0, stdin="", **options):
        words = self.command(self.cluster.bench.program, *arguments, **options)
        done = subprocess.run(words, input=stdin, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                              text=True, timeout=4 * SECONDS, check=False)
        done.said = " ".join((done.stdout + done.stderr).split())
        print("%s# %s\n%s%s" % (self.name, " ".join(arguments), done.stdout, done.stderr), file=sys.stderr)
        check(PASSWORD not in done.said, "the password was printed")
        check(done.returncode == status, "%s: exit %d: %s" % (self.name, done.returncode, done.said[-600:]))
        return done

    def rejoin(self, *arguments, **options):
        if self.cluster.auth:
            arguments, options = (*arguments, "--user", "root"), {**options, "stdin": PASSWORD + "\n"}
        return self.run("rejoin", self.data, "--timeout=%d" % SECONDS, *arguments, **options)

    def files(self):
        """Returns a fingerprint of the data. Of the files of a running etcd, it has only the directories."""
        if self.is_on():
            return sorted(parent for parent, _, _ in os.walk(self.root) if not parent.startswith(self.root + "/etc/"))
        return sorted(os.listdir(self.root)), os.path.exists(self.data) and folder.fingerprint(self.data)

    def check_refused(self, code, *arguments, status=7, **options):
        """Runs rejoin, which must refuse without a change to any member list or file. Returns its JSON."""
        def state():
            return [(member.files(), self.cluster.list_of(member)) for member in self.cluster.members]

        before = state()
        done = self.run("rejoin", self.data, "--yes", "--json", *arguments, status=status, **options)
        document = json.loads(done.stdout)
        check(document["error"]["code"] == code and not document["rejoin"]["changed"], done.said)
        check(state() == before, "the refusal %s has changed a member list or a file" % code)
        return document

    def file_hashes(self):
        """Returns the hashes of all databases and WAL segments on this machine."""
        return {folder.content_hash(os.path.join(parent, name))
                for parent, _, names in os.walk(self.root) for name in names
                if name == "db" or name.endswith(".wal")}


class Writer(threading.Thread):
    """Writes through one member. It notes what was acknowledged, and whether that member ever
    had no leader for so long that a write failed ten times in a row."""

    def __init__(self, member, acknowledged):
        super().__init__(daemon=True)
        self.member, self.acknowledged = member, acknowledged
        self.stopping, self.failure = threading.Event(), None
        self.start()

    def run(self):
        client, failures = self.member.client(), 0
        while not self.stopping.wait(0.03):
            key = b"/written/%d" % time.monotonic_ns()
            try:
                client.put(key, key)
                self.acknowledged[key], failures = key, 0
            except (OSError, EtcdError) as error:
                failures += 1
                self.failure = error if failures == 10 else self.failure
                self.stopping.wait(0.5)

    def stop(self):
        self.stopping.set()
        self.join()
        check(not self.failure, "the cluster stopped accepting writes: %s" % self.failure)


class Cluster:
    def __init__(self, bench, version, size=3, tls=False, auth=False, hosts="ipv4", flags=()):
        self.bench = bench
        self.etcd, self.etcdctl = (versions.program(version, name) for name in ("etcd", "etcdctl"))
        self.tls, self.auth, self.hosts = tls, auth, hosts
        self.acknowledged, self.writer = {}, None
        self.port = process.reserve_ports()
        self.members = [Member(self, number, self.port + 3 * number) for number in range(size)]
        if hosts == "dns":
            self.add_host_names()
        flags = [*flags, *(self.make_certificates() if tls else [])]
        initial = ",".join("%s=%s" % (member.name, member.peer_url) for member in self.members)
        for member in self.members:
            member.configure(initial, flags)
            member.start()
        for member in self.members:
            member.wait_ready()
        wait_until("the cluster version", lambda: self.members[0].client().knows_version())
        self.write(self.members[0], "first")
        if auth:
            self.enable_authentication()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for member in self.members:
            member.power_off()

    def start_learner(self, number, *flags):
        """Returns a further machine, which the caller powers off or appends to `members`."""
        learner = Member(self, number, self.port + 3 * number)
        initial = ",".join("%s=%s" % (each.name, each.peer_url) for each in [*self.members, learner])
        learner.configure(initial, ["--initial-cluster-state=existing", *flags])
        wait_until("the learner", lambda: self.members[0].client().member_add(learner.peer_url, learner=True))
        learner.start()
        return learner

    def add_host_names(self):
        with open(self.bench.path("hosts"), "w") as hosts:
            hosts.write("127.0.0.1 localhost %s\n" % " ".join(m.name + ".etcd.test" for m in self.members))
        os.unshare(os.CLONE_NEWNS)
        subprocess.run(["mount", "--make-rprivate", "/"], check=True)
        subprocess.run(["mount", "--bind", self.bench.path("hosts"), "/etc/hosts"], check=True)

    def make_certificates(self):
        """Returns etcd's flags for them."""
        pki = self.bench.path("pki")
        os.makedirs(pki)
        self.bench.tool("sh", "-c", MAKE_CERTIFICATES, "make", pki)
        flags = ("client-cert-auth", "trusted-ca-file=%s/ca.crt" % pki,
                 "cert-file=%s/node.crt" % pki, "key-file=%s/node.key" % pki)
        return [prefix + flag for prefix in ("--", "--peer-") for flag in flags]

    def enable_authentication(self):
        client = self.members[0].client()
        client.call("/v3/auth/user/add", {"name": "root", "password": PASSWORD})
        client.call("/v3/auth/role/add", {"name": "root"})
        client.call("/v3/auth/user/grant", {"user": "root", "role": "root"})
        client.call("/v3/auth/enable", {})
        EtcdClient.user = ("root", PASSWORD)

    def write(self, member, prefix, count=30):
        client = member.client()
        for number in range(count):
            key = b"/%s/%d" % (prefix.encode(), number)
            wait_until("a write", lambda key=key: client.put(key, key))
            self.acknowledged[key] = key

    def lead(self, member):
        """Makes this member the leader."""
        def moved():
            own, leader = member.id(), member.client().status().get("leader")
            for other in self.members:
                if own != leader and other.id() == leader:
                    other.client().call("/v3/maintenance/transfer-leadership", {"targetID": own})
            return own == leader
        wait_until(member.name + " to lead", moved)

    def keep_writing(self, member):
        self.writer = Writer(member, self.acknowledged)

    @staticmethod
    def list_of(member):
        """Returns the member list according to this member, or None if it is down."""
        with contextlib.suppress(OSError, EtcdError):
            return member.client().members()
        return None

    def check_votes(self, *rejoined, freeze=False):
        """With as many other members stopped as the cluster tolerates, it accepts writes. Only voters in
        Raft make that possible. After `freeze`, etcd accepts the next change of membership at once."""
        others = [member for member in reversed(self.members) if member not in rejoined]
        stopped = others[:(len(self.members) - 1) // 2]
        for member in stopped:
            if freeze:
                member.etcd.process.send_signal(signal.SIGSTOP)
            else:
                member.power_off()
        self.write(rejoined[0], "without-" + stopped[0].name, 1)
        for member in stopped:
            if freeze:
                member.etcd.process.send_signal(signal.SIGCONT)
            else:
                member.start()
            member.wait_ready()

    def check_whole(self, *rejoined, freeze=False):
        """Every member is a voter, has every acknowledged write, and has the same hash."""
        if self.writer:
            self.writer.stop()
        self.check_votes(*rejoined, freeze=freeze)
        listed = self.members[0].client().members()[1]
        check(sorted((m["name"], m["learner"]) for m in listed) == [(m.name, False) for m in self.members],
              "the members are %s" % listed)
        self.write(self.members[-1], "last", 1)
        hashes = set()
        for member in self.members:
            member.wait_ready()
            client = member.client()
            revision, keys = client.range_all()
            lost = [key for key, value in self.acknowledged.items() if keys.get(key, {}).get("value") != value]
            check(not lost, "%s lacks %d acknowledged writes, such as %s" % (member.name, len(lost), lost[:1]))
            hashed = json.loads(self.bench.tool(
                self.etcdctl, "--endpoints", member.plain_url, *(["--user=root:" + PASSWORD] if self.auth else []),
                "endpoint", "hashkv", "--rev", str(revision), "-w", "json"))[0]["HashKV"]
            hashes.add((hashed["header"]["cluster_id"], revision, hashed["hash"]))
        check(len(hashes) == 1, "the members differ: %s" % hashes)
        return "%d voters with equal hashes and all %d acknowledged writes" % (
            len(self.members), len(self.acknowledged))
