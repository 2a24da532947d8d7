"""A member of a Cluster as systemd runs it: with a unit, and restarted when it exits."""

import os
import shutil
import threading

from .cluster import Member


class SupervisedMember(Member):
    """Its unit is in an /etc of its own, below `root`."""

    def __init__(self, cluster, number):
        super().__init__(cluster, number)
        self.supervisor, self.stopping = None, threading.Event()
        self.before_start = lambda: True  # a start script; etcd starts only if it succeeds

    def install(self):
        shutil.copytree("/etc", self.root + "/etc", symlinks=True,
                        ignore=shutil.ignore_patterns("etcd*", "ssl"))
        os.makedirs(self.root + "/etc/systemd/system", exist_ok=True)
        self.write_unit()

    def write_unit(self, *more_arguments):
        command = " ".join([self.cluster.binary, *self.arguments(), *more_arguments])
        with open(self.root + "/etc/systemd/system/etcd.service", "w") as unit:
            unit.write("[Service]\nExecStart=%s\n" % command)

    def set_flag(self, name, value):
        """Changes the flag for the next start, in the unit too."""
        self.flags[name] = value
        self.write_unit()

    def start(self, *more_arguments, restart=True):
        """Starts the supervisor."""
        def supervise():
            while not self.stopping.is_set():
                if not self.before_start():
                    self.stopping.wait(0.2)
                    continue
                Member.start(self, *more_arguments)
                while self.runs() and not self.stopping.wait(0.05):
                    pass
                self.kill()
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

    def wait_ready(self):
        self.cluster.wait(self.name + " to serve", self.client.reads)

    def command(self, *arguments, setup="", namespaces=()):
        """Returns the words that run a command on this member's machine."""
        script = 'mount --bind "$0/etc" /etc && %s exec "$@"' % setup
        return ["unshare", "--mount", *namespaces, "sh", "-c", script, self.root, *arguments]
