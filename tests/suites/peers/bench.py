"""One case's folder, and the tools in it: the program under test, real etcd, and what judges."""

import json
import os
import subprocess
import sys
import time

HERE = os.path.dirname(os.path.realpath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "..", "lib"))

from etcdlab import check, folder, process, tier, versions  # noqa: E402
from etcdlab.rescue import Rescue  # noqa: E402


class Bench(tier.Bench):
    seeded = True

    def __init__(self, options, name, seed):
        super().__init__(options, name, seed)
        self.rescue = Rescue(self.program, self.path("etcd-rescue.log"))
        self.results = os.path.join(options.work, "results", name + ".json")

    def tool(self, *arguments, accept=(0,)):
        """Runs a program; its output goes to this case's log. Returns its standard output."""
        started = time.monotonic()
        done = subprocess.run(arguments, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, check=False,
                              env=process.environment())
        sys.stderr.write("%s%s(%s: %.1f s)\n" % (done.stdout, done.stderr, os.path.basename(arguments[0]),
                                                time.monotonic() - started))
        check(done.returncode in accept, "%s failed: %s" % (os.path.basename(arguments[0]), done.stdout.strip() or
                                                            done.stderr.strip()))
        return done.stdout

    def lose_quorum(self, version, out, *arguments, seed=None):
        self.tool(os.path.join(HERE, "lose-quorum"), "--etcd", versions.program(version, "etcd"), "--out", out,
                  "--seed", str(seed or self.random.randrange(1 << 31)), *arguments)

    def lost_cluster(self, version):
        """The folder of a killed cluster that several cases copy from: survivors/NAME, and expected.json about its leader."""
        return self.once("cluster-" + version, lambda out: self.lose_quorum(
            version, out, "--keys", "300", "--snapshot-count", "150", "--keep-all", seed=1))

    def lost_leader(self, version):
        """(the old leader's data directory, never to be changed, and the path of what is expected)."""
        cluster = self.lost_cluster(version)
        expected = os.path.join(cluster, "expected.json")
        with open(expected) as text:
            return os.path.join(cluster, "survivors", json.load(text)["survivor"]["name"]), expected

    def judge(self, data_dir, expected, version, *arguments):
        """What a real etcd says; returns the figures."""
        figures = data_dir + ".json"
        self.tool(os.path.join(HERE, "check-survivor"), data_dir, expected, "--etcd", versions.program(version, "etcd"),
                  "--etcdctl", versions.program(version, "etcdctl"), "--snapshot-tool", versions.snapshot_tool(version),
                  "--json", figures, "--keep-log", data_dir + ".etcd.log", *arguments)
        with open(figures) as text:
            return json.load(text)

    def snapshot_restore(self, backend, version, target, name, peer_url, *arguments):
        """etcd's own restore into a new data directory."""
        self.tool(versions.snapshot_tool(version), "snapshot", "restore", backend, "--name", name, "--initial-cluster",
                  "%s=%s" % (name, peer_url), "--initial-advertise-peer-urls", peer_url, "--data-dir", target, *arguments)
        return target

    def copy(self, source, name):
        # A folder of its own for each copy: the undo journal lies beside the data directory.
        os.makedirs(self.path(name))
        target = self.path(name, "etcd")
        folder.copy_folder(source, target)
        return target
