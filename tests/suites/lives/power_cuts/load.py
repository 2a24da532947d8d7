"""One client that writes as a Kubernetes API server does, and the history of its writes."""

import dataclasses
import hashlib
import re
import time

from etcdlab import check
from etcdlab.client import b64, revision_of

SEGMENT_BYTES = 64_000_000
LARGEST_FILLER = 1_000_000
STAMP = re.compile(rb"@@(\d{6})@@")  # Each value begins with the number of the write that made it.
LEASE = "lease "
GRANTED = "granted"


@dataclasses.dataclass
class Write:
    """`changes` maps a key to its fingerprint, and "lease ID" to GRANTED. None is a deletion."""

    sent: float
    changes: dict
    value: bytes = b""


def fingerprint(value, lease):
    stamp = STAMP.match(value)
    return f"{int(stamp[1]) if stamp else -1}:{hashlib.sha1(value).hexdigest()[:10]}:{lease}"


def write_number(state):
    """Returns the position in the history of the write that has this fingerprint."""
    return int(state.split(":")[0])


def read_state(client):
    """Returns what etcd serves, in the form of Write.changes."""
    keys = {key.decode("latin-1"): fingerprint(found["value"], found["lease"])
            for key, found in client.range_all()[1].items()}
    return keys | {f"{LEASE}{lease}": GRANTED for lease in client.leases()}


class Load:
    """Each write is acknowledged before the next one is sent."""

    def __init__(self, draw, client):
        self.draw, self.client = draw, client
        self.history = []
        self.revisions = {}  # of each key that exists
        self.leases = {}  # with their keys
        self.revision = 1

    def _transact(self, key, operation, write):
        unchanged = {"key": b64(key.encode()), "target": "MOD",
                     "mod_revision": self.revisions.get(key, 0)}
        answer = self.client.call("/v3/kv/txn", {
            "compare": [unchanged], "success": [operation],
            "failure": [{"request_range": {"key": b64(key.encode())}}]})
        check(answer.get("succeeded"), f"the test itself: {key} has changed")
        self.revision = self.revisions[key] = revision_of(answer)
        self.history.append(write)

    def _put(self, key, size, lease=0):
        # A value differs in every block, but can be compressed.
        phrase = self.draw.randbytes(12).hex().encode()
        lines = (b"%s %06d " % (phrase, line) + b"-" * 224 for line in range(size // 256 + 1))
        value = (b"@@%06d@@" % len(self.history) + b"".join(lines))[:size]
        put = {"key": b64(key.encode()), "value": b64(value), "lease": lease}
        write = Write(time.time(), {key: fingerprint(value, lease)}, value)
        self._transact(key, {"request_put": put}, write)

    def _any_key(self, kind):
        prefix = f"/registry/{kind}/"
        return self.draw.choice([key for key in self.revisions if key.startswith(prefix)])

    def _size_of(self, kind):
        return self.draw.randrange(*{"secrets": (9000, 90000), "pods": (200, 3500)}[kind])

    def create(self, kind="pods"):
        self._put(f"/registry/{kind}/default/o{self.draw.randrange(10**9):09}", self._size_of(kind))

    def update_pod(self):
        self._put(self._any_key("pods"), self._size_of("pods"))

    def update_secret(self):
        self._put(self._any_key("secrets"), self._size_of("secrets"))

    def renew_node_lease(self):
        self._put(f"/registry/leases/kube-node-lease/node-{self.draw.randrange(12)}", 450)

    def create_event(self):
        if not self.leases or self.draw.random() < 0.2:
            lease, sent = 1000 + len(self.history), time.time()
            self.client.lease_grant(lease, 3660)
            self.leases[lease] = set()
            self.history.append(Write(sent, {f"{LEASE}{lease}": GRANTED}))
        key, lease = f"/registry/events/default/e{len(self.history)}", max(self.leases)
        self._put(key, 500, lease)
        self.leases[lease].add(key)

    def expire_events(self):
        if len(self.leases) > 2:
            lease, sent = min(self.leases), time.time()
            self.client.lease_revoke(lease)
            gone = [f"{LEASE}{lease}", *self.leases.pop(lease)]
            self.history.append(Write(sent, dict.fromkeys(gone)))

    def delete_pod(self):
        key = self._any_key("pods")
        deletion = {"request_delete_range": {"key": b64(key.encode())}}
        self._transact(key, deletion, Write(time.time(), {key: None}))
        del self.revisions[key]

    def conflict(self, size=400):
        """Sends a transaction whose comparison fails. It fills the WAL, but changes nothing."""
        key = b64(b"/registry/conflict")
        self.client.txn([{"key": key, "target": "MOD", "mod_revision": 1}],
                        [{"request_put": {"key": key, "value": b64(b"c" * size)}}])

    WEIGHTS = {renew_node_lease: 55, update_pod: 20, update_secret: 1, create: 7, delete_pod: 6,
               create_event: 6, expire_events: 1, conflict: 2}

    def write(self, count):
        for action in self.draw.choices(list(self.WEIGHTS), self.WEIGHTS.values(), k=count):
            action(self)

    def compact(self):
        self.client.compact(self.revision - 40)

    def burst(self):
        for _ in range(12):
            self.create("secrets")

    def fill_wal(self, wal, leave):
        """Fills the newest WAL file until `leave` bytes are left. Below 0, etcd starts the next."""
        used = len(max(wal.glob("*.wal")).read_bytes().rstrip(b"\0"))
        missing = SEGMENT_BYTES - leave - used
        for done in range(0, missing, LARGEST_FILLER):
            self.conflict(min(LARGEST_FILLER, missing - done))
