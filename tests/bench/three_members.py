"""A cluster of three members of etcd 3.5 with a large database."""

import os
import shutil
import subprocess
import time

import backend
from etcdlab import process
from etcdlab.client import EtcdClient, b64
from etcdlab.cluster import Cluster, initial_cluster

PUTS = 100   # in one transaction
PAGE_FILL, RECORD_OVERHEAD = 0.8, 90
QUOTA = 8000000000


def provide_keys(work, mib, keys):
    """Returns a data directory with this many keys, which fill about `mib` MiB of the database."""
    directory = os.path.join(work, "source")
    os.makedirs(directory)
    flags = {"quota-backend-bytes": QUOTA, "unsafe-no-fsync": "true"}
    member, = Cluster(directory, backend.program("etcd"), flags, is_aged=False).start(1)
    client = EtcdClient(member.url, timeout=120)
    size = max(int(PAGE_FILL * (mib << 20) / keys) - RECORD_OVERHEAD, 8)
    step = max(min(PUTS, (1 << 20) // size), 1)
    for start in range(0, keys, step):
        client.txn([], [{"requestPut": {"key": b64(b"/registry/configmaps/ns-%d/object-%07d" % (n % 16, n)),
                                        "value": b64(os.urandom(size))}} for n in range(start, min(start + step, keys))])
    time.sleep(1)   # etcd commits its database every 0.1 s
    member.kill()
    return member.data


def start_three_members(work, mib, keys):
    """They start from a restored snapshot, so that the leader sends a snapshot to a new member."""
    binary = backend.program("etcd")
    source = provide_keys(work, mib, keys) if keys else backend.provide(work, binary, mib)
    cluster = Cluster(work, binary, {"quota-backend-bytes": QUOTA, "election-timeout": 5000}, is_aged=False)
    cluster.patience = 300
    for member in cluster.create_members(3):
        subprocess.run([backend.program("etcdutl"), "snapshot", "restore", source + "/member/snap/db",
                        "--skip-hash-check", "--name=" + member.name, "--data-dir=" + member.data,
                        "--initial-cluster=" + initial_cluster(cluster.members),
                        "--initial-advertise-peer-urls=" + member.peer_url],
                       env=process.environment(), capture_output=True, check=True)
    shutil.rmtree(os.path.dirname(source))
    cluster.start(3)
    return cluster
