"""A cluster of three members of etcd 3.5 with a large database."""

import os
import shutil
import subprocess
import time

import backend
from etcdlab import process
from etcdlab.client import EtcdClient, b64

PUTS = 100   # in one transaction
PAGE_FILL, RECORD_OVERHEAD = 0.8, 90


def provide_keys(work, mib, keys):
    """Returns a data directory with this many keys, which fill about `mib` MiB of the database."""
    directory = os.path.join(work, "source", "etcd")
    os.makedirs(directory, mode=0o700)
    port = process.reserve_ports()
    url = "http://127.0.0.1:%d" % port
    server = process.Etcd(backend.program("etcd"), [
        "--data-dir=" + directory, "--listen-peer-urls=http://127.0.0.1:%d" % (port + 1), "--listen-client-urls=" + url,
        "--advertise-client-urls=" + url, "--quota-backend-bytes=8000000000", "--unsafe-no-fsync"],
        os.path.join(work, "source.log"))
    server.start()
    server.wait_ready(60)
    client = EtcdClient(url, timeout=120)
    size = max(int(PAGE_FILL * (mib << 20) / keys) - RECORD_OVERHEAD, 8)
    step = max(min(PUTS, (1 << 20) // size), 1)
    for start in range(0, keys, step):
        client.txn([], [{"requestPut": {"key": b64(b"/registry/configmaps/ns-%d/object-%07d" % (n % 16, n)),
                                        "value": b64(os.urandom(size))}} for n in range(start, min(start + step, keys))])
    time.sleep(1)   # etcd commits its database every 0.1 s
    server.kill()
    return directory


class Cluster:
    """It starts from a restored snapshot, so that the leader sends a snapshot to a new member."""

    def __init__(self, work, mib, keys):
        source = provide_keys(work, mib, keys) if keys else backend.provide(work, backend.program("etcd"), mib)
        port = process.reserve_ports()
        self.peers = ["http://127.0.0.1:%d" % (port + 2 * n) for n in range(3)]
        self.urls = ["http://127.0.0.1:%d" % (port + 2 * n + 1) for n in range(3)]
        self.directories = [os.path.join(work, "m%d" % n) for n in range(3)]
        self.initial = ",".join("m%d=%s" % each for each in enumerate(self.peers))
        self.servers = [None] * 3
        for n in range(3):
            subprocess.run([backend.program("etcdutl"), "snapshot", "restore", source + "/member/snap/db",
                            "--skip-hash-check", "--name=m%d" % n, "--data-dir=" + self.directories[n],
                            "--initial-cluster=" + self.initial, "--initial-advertise-peer-urls=" + self.peers[n]],
                           env=process.environment(), capture_output=True, check=True)
        shutil.rmtree(os.path.dirname(source))
        for n in range(3):
            self.start(n)
        for server in self.servers:
            server.wait_ready(300, EtcdClient.knows_version)

    def start(self, n, state="new"):
        self.servers[n] = process.Etcd(backend.program("etcd"), [
            "--name=m%d" % n, "--data-dir=" + self.directories[n], "--listen-peer-urls=" + self.peers[n],
            "--initial-advertise-peer-urls=" + self.peers[n], "--listen-client-urls=" + self.urls[n],
            "--advertise-client-urls=" + self.urls[n], "--initial-cluster=" + self.initial,
            "--initial-cluster-state=" + state, "--quota-backend-bytes=8000000000", "--election-timeout=5000",
        ], self.directories[n] + ".log")
        self.servers[n].start()

    def leader(self):
        statuses = [EtcdClient(url).status() for url in self.urls]
        return next(n for n, status in enumerate(statuses) if status["leader"] == status["header"]["member_id"])
