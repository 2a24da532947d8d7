"""A member's database is corrupt or lost, and both its WAL and a store's deltas continue the full
snapshot. Whatever is left of the WAL, a restore keeps every write of the store."""

import hashlib
import itertools
import json
import pathlib
import shutil

from bench import check, folder, versions
from etcdlab import wal
from etcdlab.client import b64
from member import NAME, Member

ROUNDS = 6
OLD_LEASE = 1000


def _event(key, state, revision):
    if state is None:
        return {"type": 1, "kv": {"key": b64(key), "mod_revision": revision}}
    return {"kv": {**state, "key": b64(key), "value": b64(state["value"])}}


class History:
    """A member, its store, and copies of its data directory."""

    def __init__(self, bench, version):
        self.bench, self.member = bench, Member(bench, version, "node")
        self.client, self.data = self.member.client, pathlib.Path(self.member.data_dir)
        self.store = pathlib.Path(bench.path("store"))
        (self.store / "v2").mkdir(parents=True)
        self.saved = 0  # the store's last revision

    def values(self):
        return {key: state["value"] for key, state in self.client.range_all()[1].items()}

    def update(self, key, value, revision):
        self.client.txn([{"key": b64(key), "target": "MOD", "mod_revision": revision}],
                        [{"request_put": {"key": b64(key), "value": b64(value)}}])

    def write(self, name):
        """As under Kubernetes, the outcome of most requests depends on the state before them."""
        for number in range(ROUNDS):
            key, value = b"/old/%d" % number, b"%s-%d." % (name, number)
            self.client.put(b"/events/" + value, value, OLD_LEASE)
            for _ in range(20):  # These conflicts give even a short WAL more entries than the store has writes.
                self.update(key, b"conflict", 1)
            self.client.lease_grant(number + 1, 3600)
            self.client.put(b"/leased", value, number + 1)
            self.client.lease_revoke(number + 1)
            self.client.call("/v3/kv/deleterange", {"key": b64(b"/short/"), "range_end": b64(b"/short0")})
            self.update(b"/short/" + value, value * 100, 0)
            self.update(key, value, self.client.get(key)["mod_revision"])

    def _save(self, kind, first, content):
        self.saved = self.member.revision()
        path = self.store / "v2" / ("%s-%08d-%08d-%d" % (kind, first, self.saved, 1797570000 + self.saved))
        path.write_bytes(content + hashlib.sha256(content).digest())

    def save_full(self):
        self._save("Full", 0, self.client.snapshot())

    def save_delta(self):
        states = [self.client.range_all(revision)[1] for revision in range(self.saved, self.member.revision() + 1)]
        events = [{"etcdEvent": _event(key, new.get(key), revision), "time": "2026-12-18T05:00:00Z"}
                  for revision, (old, new) in enumerate(itertools.pairwise(states), self.saved + 1)
                  for key in sorted(old.keys() | new.keys()) if old.get(key) != new.get(key)]
        self._save("Incr", self.saved + 1, json.dumps(events).encode())

    def keep_copy(self, name):
        self.member.stop()
        folder.copy_folder(str(self.data), self.bench.path(name))
        self.member.start()

    def go_back_to(self, name):
        self.member.kill()
        shutil.rmtree(self.data)
        folder.copy_folder(self.bench.path(name), str(self.data))

    def damage_database(self, is_lost):
        path = pathlib.Path(self.member.backend)
        if is_lost:
            path.unlink()
            return
        content = path.read_bytes()
        pages = (content[at:at + 4096] for at in range(0, len(content), 4096))
        path.write_bytes(b"".join(bytes(4096) if b"/old/33" in page else page for page in pages))

    def damage_wal(self, text, is_cut):
        """Zeroes a sector at the first record with the text, or everything from that record on."""
        path, = self.data.glob("member/wal/*.wal")
        with open(path, "r+b") as file:
            content = file.read(1 << 20)
            at = content.index(text)
            start = max(end for end, _ in wal.frames(content) if end <= at) if is_cut else at // 512 * 512
            file.seek(start)
            file.write(bytes(len(content) - start if is_cut else 512))

    def check_restore(self, what, expected, command=("apply",)):
        """Returns the JSON output."""
        done = self.bench.rescue.run(*command, str(self.data), "--from", str(self.store), "--yes", "--json",
                                     "--name", NAME, "--peer-url", self.member.peer_url)
        check(done.status == 0, "%s: %s" % (what, done.describe()))
        self.member.start()
        wrong = sorted({key for key, _ in self.values().items() ^ expected.items()})
        check(not wrong, "%s: %d keys are wrong, such as %s" % (what, len(wrong), wrong[:3]))
        return done.json()


def wal_or_deltas(bench, version, is_lost):
    history = History(bench, version)
    history.member.start()
    history.client.lease_grant(OLD_LEASE, 3600)
    for number in range(60):
        history.client.put(b"/old/%d" % number, b"v" * 200)
    history.save_full()
    history.write(b"first")
    history.save_delta()
    history.keep_copy("outdated")
    history.write(b"second")
    history.client.lease_grant(OLD_LEASE + 1, 3600)
    history.client.put(b"/last", b"last of the store", OLD_LEASE + 1)
    history.save_delta()
    in_store = history.values()
    history.keep_copy("level")
    history.write(b"third")
    newer = history.values()
    history.client.put(b"/newest", b"only in the WAL")
    newest = history.values()
    history.keep_copy("ahead")
    history.go_back_to("outdated")
    history.member.start()
    history.write(b"fork")
    history.keep_copy("forked")

    def restore(copy, expected, *wal_damage, **options):
        history.go_back_to(copy)
        history.damage_database(is_lost)
        if wal_damage:
            history.damage_wal(*wal_damage)
        return history.check_restore("%s %s" % (copy, wal_damage), expected, **options)

    restore("level", in_store, b"first-3.", False, command=("initialize", "--validation=full"))
    restore("ahead", in_store, b"second-1.", False)
    restore("level", in_store, b"last of the store", True)
    restore("outdated", in_store)
    loss = restore("forked", in_store)["plan"]["loss"]
    check(loss["unknown"] or loss["revisions"] >= 6 * ROUNDS, "the fork's writes are not stated as lost: %s" % loss)

    restore("ahead", newest)
    restore("ahead", newer, b"only in the WAL", True)
    restore("level", in_store)
    check(OLD_LEASE + 1 in history.client.leases(), "a WAL that just reaches the store's end was not replayed")
    return "the deltas replace five WALs that lack writes, and three WALs that have them are replayed"


def groups():
    return [versions.group("wal-or-deltas-corrupt-database", wal_or_deltas, is_lost=False),
            versions.group("wal-or-deltas-lost-database", wal_or_deltas, is_lost=True)]
