"""Lets a real etcd write a large member, which then loses its quorum and is killed."""

import contextlib
import hashlib
import json
import os
import random
import shutil
import struct
import subprocess
import time

import backend
from etcdlab import check, process
from etcdlab.client import EtcdClient
from etcdlab.pipeline import Pipeline, field

MIB, PAGE = 1 << 20, 4096
PORT, URL, PEER_URL = 2379, "http://127.0.0.1:2379", "http://127.0.0.1:2380"
FLAGS = ["--name=cp-0", "--data-dir={DATA_DIR}", "--initial-cluster=cp-0=" + PEER_URL,
         "--listen-client-urls=" + URL, "--advertise-client-urls=" + URL,
         "--listen-peer-urls=" + PEER_URL, "--initial-advertise-peer-urls=" + PEER_URL,
         "--quota-backend-bytes=8589934592", "--snapshot-count=10000"]
NAMESPACES, VALUE_SIZES = 40, (300, 600, 1000, 2000, 5000)
KEYS_PER_MIB = 110      # which leaves about 70 % of the pages free
LARGEST_REQUEST = 16000  # that fits into a frame


@contextlib.contextmanager
def serving(data):
    flags = [flag.replace("{DATA_DIR}", data) for flag in FLAGS]
    server = process.Etcd(backend.program("etcd"), [*flags, "--unsafe-no-fsync", "--log-level=error"], data + ".log")
    server.start()
    try:
        server.wait_ready(600)
        yield EtcdClient(URL, timeout=600)
        time.sleep(1)  # etcd commits its database every 0.1 s
    finally:
        server.kill()


def prefix_of(number):
    return b"/registry/things/team-%02d/" % (number % NAMESPACES)


def key_of(number):
    return field(1, prefix_of(number) + b"object-%07d" % number)


def send(method, requests):
    requests = list(requests)
    with Pipeline("127.0.0.1", PORT) as pipeline:
        check(len(pipeline.call(method, requests)) == len(requests), "etcd has refused a request")


def transactions(puts):
    batch, count = b"", 0
    for put in puts:
        operation = field(2, field(2, put))
        if len(batch) + len(operation) > LARGEST_REQUEST or count == 128:
            yield batch
            batch, count = b"", 0
        batch, count = batch + operation, count + 1
    yield batch


def fill_aged(client, mib, single_writes):
    """A burst of updates grows the file. Later rounds of updates and compaction scatter the leaves."""
    rng, keys = random.Random(1), mib * KEYS_PER_MIB

    def new_value(number):
        return key_of(number) + field(2, rng.randbytes(rng.choice(VALUE_SIZES) // 2).hex().encode())

    def rewrite(share):
        keeps_value = field(5, 1)
        send("KV/Txn", transactions(key_of(n) + keeps_value for n in rng.sample(range(keys), int(keys * share))))

    def compact():
        client.compact(int(client.status()["header"]["revision"]), physical=True)

    send("KV/Txn", transactions(map(new_value, range(keys))))
    while int(client.status()["dbSize"]) < mib * MIB:
        rewrite(0.05)
    for _ in range(5):
        compact()
        rewrite(0.2)
        send("KV/Put", (new_value(rng.randrange(keys)) for _ in range(single_writes // 5)))


def fill_small_keys(_client, keys):
    send("KV/Txn", transactions(key_of(n) + field(2, b"%0100d" % n) for n in range(keys)))


def digest_of_served_keys():
    digest = hashlib.sha256()
    for number in range(NAMESPACES):
        command = [backend.program("etcdctl"), "--command-timeout=600s", "get", "--prefix", prefix_of(number)]
        digest.update(subprocess.run(command, env=process.environment(), capture_output=True, check=True).stdout)
    return digest.hexdigest()


def provide(data, fill, *arguments):
    """Makes the data directory, unless an earlier run has. Returns the digest of its keys and values."""
    if not os.path.exists(data + ".json"):
        shutil.rmtree(data, ignore_errors=True)
        with serving(data) as client:
            fill(client, *arguments)
            digest = digest_of_served_keys()
            wal = data + "/member/wal"
            # etcd purges its WAL to five files every 30 seconds.
            deadline = time.monotonic() + 35
            while sum(name.endswith(".wal") for name in os.listdir(wal)) > 5 and time.monotonic() < deadline:
                time.sleep(1)
            client.member_add("http://127.0.0.2:2380")
        with open(data + ".json", "w") as file:
            json.dump(digest, file)
    with open(data + ".json") as file:
        return json.load(file)


def files_of(data):
    wal = data + "/member/wal/"
    return [data + "/member/snap/db", *(wal + name for name in os.listdir(wal) if name.endswith(".wal"))]


def zero_a_leaf(data):
    """Zeroes the leaf in the middle of the key bucket."""
    with open(data + "/member/snap/db", "r+b") as file:
        def page(number):
            return os.pread(file.fileno(), PAGE, number * PAGE)

        meta = max(page(0), page(1), key=lambda it: struct.unpack_from("<Q", it, 64))
        root = page(*struct.unpack_from("<Q", meta, 32))
        number, = struct.unpack_from("<Q", root, root.index(b"key") + len(b"key"))
        while True:
            _, flags, count = struct.unpack_from("<QHH", page(number))
            if flags != 1:  # not a branch
                break
            number, = struct.unpack_from("<Q", page(number), 16 + 16 * (count // 2) + 8)
        os.pwrite(file.fileno(), bytes(PAGE), number * PAGE)
