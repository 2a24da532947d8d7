"""A store as etcdbrctl leaves it: one full snapshot, and twenty deltas of what came later."""

import gzip
import hashlib
import json
import os
import shutil

from etcdlab.client import b64
from member import Member

VERSION, DELTAS, CHANGES, BEGAN = "3.5.16", 20, 30, 1797570000


def _event(key, value, revision, state):
    """mvccpb.Event as Go's encoding/json writes it."""
    if value is None:
        return {"type": 1, "kv": {"key": b64(key), "mod_revision": revision}}
    created, version = state
    return {"kv": {"key": b64(key), "value": b64(value), "create_revision": created, "mod_revision": revision, "version": version}}


def _write(folder, kind, first, last, number, data):
    name = "%s-%08d-%08d-%d.gz" % (kind, first, last, BEGAN + number)
    with open(os.path.join(folder, name), "wb") as file:
        file.write(gzip.compress(data, 1))


def make(bench, folder):
    """FOLDER/v2/Full-..., Incr-...; gzip, as most clusters have it. Returns the keys that etcd had at the end."""
    objects = os.path.join(folder, "v2")
    os.makedirs(objects)
    member = Member(bench, VERSION, "source")
    member.start()
    states, random = {}, bench.random

    def change(number):
        key = b"/registry/%d" % random.randrange(200)
        if key in states and random.random() < 0.2:
            revision = int(member.client.call("/v3/kv/deleterange", {"key": b64(key)})["header"]["revision"])
            del states[key]
            return revision, _event(key, None, revision, None)
        value = b"%d " % number * random.randrange(1, 300)
        revision = member.client.put(key, value)
        created, version = states.get(key, (revision, 0))
        states[key] = (created, version + 1)
        return revision, _event(key, value, revision, states[key])

    last = max(change(number)[0] for number in range(300))
    backend = member.client.snapshot()
    _write(objects, "Full", 0, last, 0, backend + hashlib.sha256(backend).digest())
    for number in range(DELTAS):
        events = [change(number) for _ in range(CHANGES)]
        text = json.dumps([{"etcdEvent": event, "time": "2026-12-18T05:00:00Z"} for _, event in events], separators=(",", ":")).encode()
        _write(objects, "Incr", events[0][0], events[-1][0], number + 1, text + hashlib.sha256(text).digest())
    _, keys = member.client.range_all()
    member.stop()
    return keys


def make_large(bench, folder):
    """One full snapshot of 1 GiB, stored as it is."""
    os.makedirs(os.path.join(folder, "v2"))
    member = Member(bench, VERSION, "large-source", "--quota-backend-bytes=%d" % (8 << 30))
    member.start()
    for number in range(1 << 10):
        last = member.client.put(b"/large/%d" % number, bench.random.randbytes(1 << 20))
    member.stop()
    path = os.path.join(folder, "v2", "Full-%08d-%08d-%d" % (0, last, BEGAN))
    shutil.move(member.backend, path)
    with open(path, "rb+") as file:
        digest = hashlib.file_digest(file, "sha256").digest()
        file.seek(0, os.SEEK_END)
        file.write(digest)
