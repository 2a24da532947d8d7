"""A node with real etcd members. Member m1 is this node's etcd, with a systemd unit and a log."""

import os
import re
import shutil
import subprocess

from etcdlab import namespaces, process, recording, versions
from etcdlab.cluster import Cluster, Member
from etcdlab.rescue import Rescue

UNIT = "/etc/systemd/system/etcd.service"
WORK = "/srv"  # where the node sees the case's directory; the path is part of the recordings


def write_file(path, text):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w", encoding="utf-8") as file:
        file.write(text)


class LabMember(Member):
    """Member N has the address 127.0.0.N, and etcd's usual ports."""

    def __init__(self, lab, number):
        self.host = "127.0.0.%d" % number
        super().__init__(lab, number)
        self.user = ""  # of the unit
        os.makedirs(self.root, exist_ok=True)

    def choose_urls(self):
        return "%s://%s:2380" % (self.cluster.peer_scheme, self.host), "http://%s:2379" % self.host

    def file(self, name):
        return os.path.join(self.data, "member", name)

    def start(self):
        command = [self.cluster.binary, *self.arguments()]
        if self.name == "m1":
            write_file(UNIT, "[Service]\nUser=%s\nExecStart=%s\nRestart=always\nStandardOutput=append:%s\n"
                       % (self.user, " ".join(command), self.log))
            if self.user:
                command = ["setpriv", "--reuid=" + self.user, "--pdeathsig=keep", *command]
        else:
            # With a mount namespace of its own, it does not count as this node's etcd.
            command = ["unshare", "--mount", *command]
        self.launch(command)

    def restart(self):
        self.kill()
        self.start()
        self.wait_ready()

    def crash(self):
        """Starts etcd, which must exit by itself."""
        self.start()
        self.cluster.wait("%s to exit" % self.name, lambda: not self.runs())

    def stop(self):
        """Kills etcd with everything committed to its database."""
        self.commit()
        self.kill()


class Lab(Cluster):
    member_class = LabMember
    first_number = 1
    patience = 60

    def __init__(self, bench, version):
        super().__init__(WORK, None)
        self._become_node(bench.work)
        self.version, self.peer_scheme = version, "http"
        self.program, self.random = bench.program, bench.random
        self.rescue = Rescue(self.program, self.path("etcd-rescue.log"))
        self.client_output = ""
        self.shown = set()  # the causes that were checked
        self.recorded = recording.Play()
        self._log_start = 0

    @staticmethod
    def path(*names):
        return os.path.join(WORK, *names)

    @property
    def version(self):
        """The version of etcd that is started next."""
        return os.path.basename(os.path.dirname(self.binary))

    @version.setter
    def version(self, version):
        self.binary = versions.program(version, "etcd")

    def _become_node(self, work):
        """Gives this process an /etc, a /var/lib and a /var/log of its own."""
        namespaces.unshare(namespaces.MOUNT)
        subprocess.run(["mount", "--make-rprivate", "/"], check=True)
        subprocess.run(["mount", "--bind", work, WORK], check=True)
        subprocess.run(["cp", "-a", "/etc", self.path("etc")], check=True)
        for name in ("systemd", "kubernetes", "default/etcd"):
            shutil.rmtree(self.path("etc", name), ignore_errors=True)
        subprocess.run(["mount", "--bind", self.path("etc"), "/etc"], check=True)
        for directory in ("/var/lib", "/var/log"):
            subprocess.run(["mount", "-t", "tmpfs", "node", directory], check=True)

    def start(self, size):
        """Starts the members and writes some keys. Of several members, m2 is the leader."""
        super().start(size)
        if size > 1:
            self.make_leader(self.members[1])
        self.write("first", 40)
        return self.members

    def make_record(self, prefix, number):
        key, _ = super().make_record(prefix, number)
        return key, self.random.randbytes(200).hex().encode()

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
        return self.wait("the message " + pattern, lambda: re.search(pattern, self.printed()))[0]
