"""Clusters for the `rejoin` cases. Each member has its own /etc with a systemd unit, and a
supervisor that restarts etcd with unchanged flags. No client writes unless a case starts one."""

import contextlib
import json
import os
import pty
import shutil
import signal
import subprocess
import sys
import threading
import time

from bench import check, folder, versions
from etcdlab import durability, namespaces
from etcdlab.client import EtcdClient, EtcdError, revision_of
from etcdlab.cluster import Cluster, initial_cluster, make_certificates, tls_flags
from etcdlab.supervised import SupervisedMember

PASSWORD = "s3cret pass:word"
SECONDS = 90
# rejoin then sees no process of etcd.
IN_A_POD = {"namespaces": ("--pid", "--fork", "--mount-proc")}


def empty(cluster, member):
    member.power_off()
    shutil.rmtree(member.data)
    shutil.rmtree(member.root + "/wal", ignore_errors=True)
    cluster.write("emptied", 3, cluster.members[0])


def corrupt(_cluster, member):
    member.power_off()
    with open(member.data + "/member/snap/db", "r+b") as database:
        database.seek(2 * 4096)
        database.write(bytes(os.path.getsize(database.name) - 2 * 4096))


class RejoiningMember(SupervisedMember):
    def __init__(self, cluster, number):
        super().__init__(cluster, number)
        # The test's own client speaks plain HTTP. That port is not advertised.
        self.plain_url = "http://127.0.0.1:%d" % self.port(2)

    def choose_urls(self):
        hosts = {"ipv4": "127.0.0.1", "ipv6": "[::1]", "dns": self.name + ".etcd.test"}
        scheme, host = "https" if self.cluster.tls else "http", hosts[self.cluster.hosts]
        return ["%s://%s:%d" % (scheme, host, self.port(offset)) for offset in (0, 1)]

    @property
    def client(self):
        return EtcdClient(self.plain_url, timeout=10)

    def configure(self, members, state):
        """Its flags keep listing these members, whichever are added later."""
        peer_url, url = (each.replace(self.name + ".etcd.test", "127.0.0.1")
                         for each in (self.peer_url, self.url))
        self.flags = {"initial-cluster": initial_cluster(members), "initial-cluster-state": state,
                      "listen-peer-urls": peer_url,
                      "listen-client-urls": self.plain_url + "," + url}
        if self.cluster.has_wal_dir:
            self.flags["wal-dir"] = self.root + "/wal"
        self.install()

    def run(self, *arguments, status=0, stdin="", **options):
        """A successful rejoin must also have synced its changes."""
        trace = self.root + ".trace"
        tracer = durability.tracer(trace) if arguments[0] == "rejoin" and "--yes" in arguments else []
        words = self.command(*tracer, *self.cluster.launcher, self.cluster.bench.program, *arguments, **options)
        done = subprocess.run(words, input=stdin, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                              text=True, timeout=4 * SECONDS, check=False)
        done.said = " ".join((done.stdout + done.stderr).split())
        print("%s# %s\n%s%s" % (self.name, " ".join(arguments), done.stdout, done.stderr), file=sys.stderr)
        check(PASSWORD not in done.said, "the password was printed")
        expected = status if isinstance(status, tuple) else (status,)
        check(done.returncode in expected, "%s: exit %d: %s" % (self.name, done.returncode, done.said[-600:]))
        if tracer and done.returncode == 0:
            durability.check_trace(trace)
        return done

    def rejoin(self, *arguments, **options):
        if self.cluster.auth:
            arguments, options = (*arguments, "--user", "root"), {**options, "stdin": PASSWORD + "\n"}
        return self.run("rejoin", self.data, "--timeout=%d" % SECONDS, *arguments, **options)

    def rejoin_at_prompt(self, meanwhile=lambda: None):
        """Confirms a rejoin on a terminal. Returns the exit code, the plan and the standard error."""
        terminal, other_end = pty.openpty()
        words = self.command("setsid", "-cw", self.cluster.bench.program, "rejoin", self.data, "--accept-loss")
        with subprocess.Popen(words, stdin=other_end, stdout=other_end, stderr=subprocess.PIPE, text=True) as run:
            os.close(other_end)
            shown = ""
            while "to cancel" not in shown:
                shown += os.read(terminal, 4096).decode(errors="replace")
            meanwhile()
            os.write(terminal, self.name.encode() + b"\n")
            said = run.communicate()[1]
        os.close(terminal)
        return run.returncode, " ".join(shown.split()), " ".join(said.split())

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
        client, failures = self.member.client, 0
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


class RejoinCluster(Cluster):
    """It serves, and has some keys, when it is created."""

    member_class = RejoiningMember
    patience = SECONDS
    launcher = ()  # the words in front of etcd-rescue

    def __init__(self, bench, version, size=3, tls=False, auth=False, hosts="ipv4",
                 has_wal_dir=False, flags=(), is_aged=True):
        super().__init__(bench.work, versions.program(version, "etcd"), flags, is_aged)
        self.bench, self.etcdctl = bench, versions.program(version, "etcdctl")
        self.tls, self.auth, self.hosts, self.has_wal_dir = tls, auth, hosts, has_wal_dir
        self.writer = None
        self.create_members(size)
        if hosts == "dns":
            self.add_host_names()
        if tls:
            make_certificates(bench.path("pki"), ("IP:127.0.0.1", "IP:::1", "DNS:*.etcd.test"))
            self.flags |= tls_flags(bench.path("pki"))
        for member in self.members:
            member.configure(self.members, "new")
        self.start(size)
        self.write("first", 30)
        if auth:
            self.require_login()

    def require_login(self):
        self.auth = True
        self.enable_authentication(PASSWORD)

    def start_learner(self, number):
        """Returns a further machine, which the caller powers off or appends to `members`."""
        learner = RejoiningMember(self, number)
        learner.configure([*self.members, learner], "existing")
        client = self.members[0].client
        self.wait("the learner", lambda: client.member_add(learner.peer_url, learner=True))
        learner.start()
        return learner

    def add_host_names(self):
        with open(self.bench.path("hosts"), "w") as hosts:
            hosts.write("127.0.0.1 localhost %s\n" % " ".join(m.name + ".etcd.test" for m in self.members))
        namespaces.unshare(namespaces.MOUNT)
        subprocess.run(["mount", "--make-rprivate", "/"], check=True)
        subprocess.run(["mount", "--bind", self.bench.path("hosts"), "/etc/hosts"], check=True)

    def keep_writing(self, member):
        self.writer = Writer(member, self.written)

    @staticmethod
    def list_of(member):
        """Returns the member list according to this member, or None if it is down."""
        with contextlib.suppress(OSError, EtcdError):
            return member.client.members()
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
        self.write("without-" + stopped[0].name, 1, rejoined[0])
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
        self.check_serves()
        hashes = set()
        for member in self.members:
            revision = revision_of(member.client.status())
            hashed = json.loads(self.bench.tool(
                self.etcdctl, "--endpoints", member.plain_url, *(["--user=root:" + PASSWORD] if self.auth else []),
                "endpoint", "hashkv", "--rev", str(revision), "-w", "json"))[0]["HashKV"]
            hashes.add((hashed["header"]["cluster_id"], revision, hashed["hash"]))
        check(len(hashes) == 1, "the members differ: %s" % hashes)
        return "%d voters with equal hashes and all %d acknowledged writes" % (
            len(self.members), len(self.written))
