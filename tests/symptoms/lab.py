"""A node with real etcd members. Member m1 is this node's etcd, with a systemd unit and a log."""

import os
import re
import shutil
import subprocess
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.realpath(__file__)), "..", "lib"))

from etcdlab import LabError, check, process, tier, versions  # noqa: E402
from etcdlab.client import EtcdClient, EtcdError  # noqa: E402
from etcdlab.rescue import Rescue  # noqa: E402

UNIT = "/etc/systemd/system/etcd.service"
PATIENCE = 60  # seconds


def wait_until(what, condition):
    """Returns the first true result. Errors of etcd and of connections count as false."""
    deadline, last = time.monotonic() + PATIENCE, ""
    while time.monotonic() < deadline:
        try:
            if result := condition():
                return result
        except (OSError, EtcdError) as error:
            last = ": %s" % error
        time.sleep(0.1)
    raise LabError("timed out waiting for %s%s" % (what, last))


def write_file(path, text):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w", encoding="utf-8") as file:
        file.write(text)


class Member:
    def __init__(self, lab, number):
        self.lab, self.name, self.host = lab, "m%d" % number, "127.0.0.%d" % number
        self.data, self.log = lab.path(self.name, "etcd"), lab.path(self.name + ".log")
        self.url = "http://%s:2379" % self.host
        self.client = EtcdClient(self.url, timeout=5)
        self.flags = {}  # that differ from the cluster's
        self.user = ""   # of the unit
        self.server = None
        os.makedirs(lab.path(self.name), exist_ok=True)

    @property
    def peer_url(self):
        return "%s://%s:2380" % (self.lab.peer_scheme, self.host)

    def file(self, name):
        return os.path.join(self.data, "member", name)

    def command(self):
        flags = {
            "name": self.name, "data-dir": self.data, "listen-client-urls": self.url,
            "advertise-client-urls": self.url, "listen-peer-urls": self.peer_url,
            "initial-advertise-peer-urls": self.peer_url, "strict-reconfig-check": "false",
            "initial-cluster": ",".join("%s=%s" % (m.name, m.peer_url) for m in self.lab.members),
            **self.lab.flags, **self.flags}
        return [versions.program(self.lab.version, "etcd"), *("--%s=%s" % flag for flag in flags.items())]

    def start(self):
        command = self.command()
        if self.name == "m1":
            write_file(UNIT, "[Service]\nUser=%s\nExecStart=%s\nRestart=always\nStandardOutput=append:%s\n"
                       % (self.user, " ".join(command), self.log))
            if self.user:
                command = ["setpriv", "--reuid=" + self.user, "--pdeathsig=keep", *command]
        else:
            # With a mount namespace of its own, it does not count as this node's etcd.
            command = ["unshare", "--mount", *command]
        self.server = process.Etcd(command[0], command[1:], self.log)
        self.server.start()

    def runs(self):
        return self.server is not None and self.server.process.poll() is None

    def wait_ready(self):
        self.server.wait_ready(PATIENCE, EtcdClient.reads)

    def restart(self):
        self.kill()
        self.start()
        self.wait_ready()

    def crash(self):
        """Starts etcd, which must exit by itself."""
        self.start()
        wait_until("%s to exit" % self.name, lambda: not self.runs())

    def kill(self):
        self.client.close()
        if self.server:
            self.server.kill()

    def stop(self):
        """Kills etcd with everything committed to its database."""
        wait_until("a commit", lambda: self.client.call("/v3/maintenance/hash", {}))
        self.kill()

    def id(self):
        return wait_until("a status", self.client.status)["header"]["member_id"]


class Lab(tier.Bench):
    def __init__(self, options, name, seed):
        super().__init__(options, name, seed)
        self.rescue = Rescue(self.program, self.path("etcd-rescue.log"))
        self.version, self.flags, self.peer_scheme = "", {}, "http"
        self.members, self.written = [], {}
        self.client_output = ""
        self.shown = set()  # the causes that were checked
        self._log_start = 0

    def become_node(self):
        """Gives this process an /etc, a /var/lib and a /var/log of its own."""
        os.unshare(os.CLONE_NEWNS)
        subprocess.run(["mount", "--make-rprivate", "/"], check=True)
        subprocess.run(["cp", "-a", "/etc", self.path("etc")], check=True)
        for name in ("systemd", "kubernetes", "default/etcd"):
            shutil.rmtree(self.path("etc", name), ignore_errors=True)
        subprocess.run(["mount", "--bind", self.path("etc"), "/etc"], check=True)
        for directory in ("/var/lib", "/var/log"):
            subprocess.run(["mount", "-t", "tmpfs", "node", directory], check=True)

    def cluster(self, size):
        """Starts the members and writes some keys. Of several members, m2 is the leader."""
        self.members = self.members or [Member(self, number) for number in range(1, size + 1)]
        for member in self.members:
            member.start()
        for member in self.members:
            member.wait_ready()
        wait_until("the cluster version", self.members[0].client.knows_version)
        if size > 1:
            self.make_leader(self.members[1])
        self.write("first", 40)
        return self.members

    def make_leader(self, leader):
        def transfer():
            current = leader.client.status().get("leader")
            for member in self.members:
                if member is not leader and member.runs() and member.id() == current:
                    member.client.call("/v3/maintenance/transfer-leadership", {"targetID": leader.id()})
            return current == leader.id()
        wait_until("the transfer of leadership", transfer)

    def write(self, prefix, count):
        client = next(member for member in self.members if member.runs()).client
        for number in range(count):
            key, value = b"/%s/%d" % (prefix.encode(), number), self.random.randbytes(200).hex().encode()
            wait_until("a write", lambda key=key, value=value: client.put(key, value))
            self.written[key] = value

    def check_serves(self):
        """Every member is a voter, accepts writes, and has every acknowledged key."""
        for member in self.members:
            member.wait_ready()
            wait_until("a write", lambda member=member: member.client.put(b"probe", b"1"))
            keys = wait_until("a read", member.client.range_all)[1]
            lost = [key for key, value in self.written.items() if keys.get(key, {}).get("value") != value]
            check(not lost, "%s lacks %d keys" % (member.name, len(lost)))
        listed = self.members[0].client.members()[1]
        check([m["learner"] for m in listed] == [False] * len(self.members), "the members are %s" % listed)

    def shell(self, script, text=""):
        """Runs commands with this version's etcdctl, and remembers what they print."""
        path = "%s:%s" % (os.path.dirname(versions.program(self.version, "etcdctl")), os.environ["PATH"])
        done = subprocess.run(["bash", "-ec", script], env={**process.environment(), "PATH": path}, input=text,
                              text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        print("$ %s\n%s" % (script, done.stdout))
        self.client_output += done.stdout
        return done

    def try_write(self):
        self.shell("etcdctl --dial-timeout=1s --command-timeout=1s put probe 1")

    def printed(self):
        """What m1 and the clients have printed since forget_output."""
        if not self.members or not os.path.exists(self.members[0].log):
            return self.client_output
        with open(self.members[0].log, "rb") as log:
            log.seek(self._log_start)
            return log.read().decode(errors="replace") + self.client_output

    def forget_output(self):
        self.client_output = ""
        if self.members and os.path.exists(self.members[0].log):
            self._log_start = os.path.getsize(self.members[0].log)

    def wait_for_output(self, pattern):
        return wait_until("the message " + pattern, lambda: re.search(pattern, self.printed()))[0]
