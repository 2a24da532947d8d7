"""A real cluster of one, and what it says of its data."""

import json
import os

from bench import process, versions
from etcdlab.client import EtcdClient, b64

NAME = "one"


class Member:
    def __init__(self, bench, version, name, *flags):
        self.bench, self.version = bench, version
        base = process.reserve_ports()
        self.url, self.peer_url = ("http://127.0.0.1:%d" % (base + n) for n in (0, 1))
        os.makedirs(bench.path(name))
        self.data_dir = bench.path(name, "etcd")
        self.backend = os.path.join(self.data_dir, "member", "snap", "db")
        self.client = EtcdClient(self.url, timeout=60)
        self.server = process.Etcd(versions.program(version, "etcd"), [
            "--name=" + NAME, "--data-dir=" + self.data_dir, "--listen-peer-urls=" + self.peer_url,
            "--initial-advertise-peer-urls=" + self.peer_url, "--initial-cluster=%s=%s" % (NAME, self.peer_url),
            "--listen-client-urls=" + self.url, "--advertise-client-urls=" + self.url, *process.QUICK_ELECTIONS, *flags],
            self.data_dir + ".log")

    def start(self):
        self.server.start()
        self.server.wait_ready(60)

    def stop(self):
        """As a shutdown does it: everything applied is in the backend afterwards."""
        self.client.close()
        self.server.stop()

    def kill(self):
        self.client.close()
        self.server.kill()

    def revision(self):
        return int(self.client.status()["header"]["revision"])

    def run_etcdctl(self, *arguments):
        return self.bench.tool(versions.program(self.version, "etcdctl"), "--endpoints", self.url, *arguments)

    def hashkv(self, revision):
        """(hash, compact revision), 0 when nothing was compacted, which etcd calls -1."""
        answer = json.loads(self.run_etcdctl("endpoint", "hashkv", "--rev", str(revision), "-w", "json"))[0]["HashKV"]
        return answer["hash"], max(0, answer.get("compact_revision", 0))

    def live_keys(self, revision):
        """{key: (value, create and mod revision, version, lease)}, as `etcd-rescue keys` says it."""
        _, keys = self.client.range_all(revision)
        return {b64(key): (b64(state["value"]), state["create_revision"], state["mod_revision"], state["version"],
                           state["lease"]) for key, state in keys.items()}
