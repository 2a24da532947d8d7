"""A node whose data is copied, packed and restored with `--from`, and what etcd must serve then."""

import collections
import glob
import os
import pathlib
import subprocess

from bench import check, folder, versions
from etcdlab import bolt
from etcdlab.client import b64
from etcdlab.cluster import QUICK_ELECTIONS, Cluster

LEASE = 0x1EA5E

# `keys` is {key: (value, version, lease)}.
State = collections.namedtuple("State", "revision keys leases")


def shell(script):
    subprocess.run(["bash", "-o", "pipefail", "-ec", script], check=True)


def mount_memory(path, size):
    """Mounts a tmpfs of this many bytes, or resizes the one that is there."""
    os.makedirs(path, exist_ok=True)
    options = "%ssize=%d,mode=700" % ("remount," * os.path.ismount(path), size)
    subprocess.run(["mount", "-t", "tmpfs", "-o", options, "memory", path], check=True)


def read_state(member):
    client = member.client
    revision, keys = client.range_all()
    return State(revision, {key: (it["value"], it["version"], it["lease"]) for key, it in keys.items()},
                 client.leases())


def wrong_keys(served, expected):
    return sorted({key for key, _ in served.keys.items() ^ expected.keys.items()})


class Node:
    """One member, by default of a new single-member cluster. Paths are relative to the case's directory."""

    def __init__(self, bench, version, name="node", is_aged=True, member=None):
        os.chdir(bench.work)
        self.bench, self.version, self.member = bench, version, member
        if not member:
            cluster = Cluster(bench.path(name), versions.program(version, "etcd"), QUICK_ELECTIONS, is_aged)
            os.makedirs(cluster.directory)
            self.member, = cluster.start(1)
        self.data = self.member.data

    def start(self):
        self.member.start()
        self.member.wait_ready()

    def write(self, prefix, count=30):
        for number in range(count):
            self.member.client.put(b"/%s/%d" % (prefix, number), self.bench.random.randbytes(150).hex().encode())

    def save_snapshot(self, path):
        state = read_state(self.member)
        os.makedirs(os.path.dirname(path) or ".", exist_ok=True)
        self.bench.tool(versions.program(self.version, "etcdctl"), "--endpoints", self.member.url,
                        "snapshot", "save", os.path.abspath(path))
        return state

    def kill_with_writes_in_wal(self, snapshot=None):
        """Returns the acknowledged state. The snapshot has everything but the writes in the WAL."""
        self.write(b"stored")
        self.member.kill()
        self.member.flags["backend-batch-interval"] = "1h"
        self.start()
        del self.member.flags["backend-batch-interval"]
        self.member.commit()
        stored = self.save_snapshot(snapshot) if snapshot else read_state(self.member)
        client = self.member.client
        self.write(b"logged", 5)
        client.txn([{"key": b64(b"/stored/1"), "target": "MOD", "mod_revision": client.get(b"/stored/1")["mod_revision"]}],
                   [{"request_put": {"key": b64(key), "value": b64(b"by a transaction")}} for key in (b"/stored/1", b"/both")])
        client.delete(b"/stored/2")
        client.lease_grant(LEASE, 3600)
        client.put(b"/leased", b"held", LEASE)
        state = read_state(self.member)
        self.member.kill()
        in_database = bolt.revision(bolt.Backend(self.data + "/member/snap/db").bucket("key"))
        check(in_database == stored.revision < state.revision, "the last writes are not only in the WAL")
        return state

    def copy(self, target):
        """Copies the data directory without most of the preallocated zeros, which are slow to pack."""
        os.makedirs(os.path.dirname(target) or ".", exist_ok=True)
        folder.copy_folder(self.data, target)
        for path in glob.glob(target + "/member/wal/*"):
            used = len(folder.without_trailing_zeros(pathlib.Path(path).read_bytes()))
            os.truncate(path, min(os.path.getsize(path), (used // 4096 + 2) * 4096))
        return target

    def lose_data(self):
        for path in (self.data, self.data + ".etcd-rescue"):
            folder.remove_folder(path)

    def identity(self):
        return "--name", self.member.name, "--peer-url", self.member.peer_url

    def run(self, command, source, *options, variables=None):
        return self.bench.rescue.run(command, self.data, "--from", source, *options, variables=variables)

    def apply_to_empty(self, source):
        self.lose_data()
        return self.run("apply", source, *self.identity(), "--yes", "--json")

    def serve(self):
        """Starts etcd, which must be this member alone and accept a write. Returns the state before it."""
        self.start()
        state = read_state(self.member)
        listed = [(each["name"], each["peerURLs"]) for each in self.member.client.members()[1]]
        check(listed == [(self.member.name, [self.member.peer_url])], f"the members are {listed}")
        self.member.client.put(b"/after-the-restore", b"value")
        self.member.kill()
        return state

    def check_restored(self, what, done, expected):
        """Returns the state that etcd has served."""
        check(done.status == 0, done.describe())
        served = self.serve()
        wrong = wrong_keys(served, expected)
        check(not wrong, f"{what}: {len(wrong)} keys are wrong, such as {wrong[:3]}")
        check(served.leases == expected.leases, f"{what}: the leases are {served.leases}, not {expected.leases}")
        check(served.revision > expected.revision, f"{what}: revision {expected.revision} became {served.revision}")
        return served

    def check_restores(self, source, expected):
        """One command restores the source into an empty place. Returns its JSON output."""
        done = self.apply_to_empty(source)
        self.check_restored(source, done, expected)
        return done.json()
