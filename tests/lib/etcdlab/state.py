"""A model of what etcd serves from a data directory: its database, plus the WAL entries that it replays.

It shares no code with the product, and knows the requests that suites/campaign/clients.py sends.
"""
import copy
import functools
import hashlib
from pathlib import Path
from typing import NamedTuple

from . import Unreadable, bolt, wal
from .wal import one, parse

PUT, DELETE, TRANSACTION, COMPACTION, GRANT, REVOKE, ALARM = range(4, 11)
OPERATIONS = {2: PUT, 3: DELETE, 4: TRANSACTION}  # within a transaction


class Key(NamedTuple):
    value: bytes = b""
    created: int = 0
    modified: int = 0
    version: int = 0
    lease: int = 0


class Rejected(Exception):
    """etcd answers the request with an error, and changes nothing."""


@functools.lru_cache(maxsize=30000)
def key_record(raw):
    record = parse(raw)
    return one(record, 1, b""), Key(one(record, 5, b""), *(one(record, n) for n in (2, 3, 4, 6)))


class State:
    def __init__(self):
        self.keys, self.leases, self.users, self.roles = {}, set(), {}, {}
        self.counts = {}  # (created, version) as etcd's index counts them
        self.alarms, self.has_auth, self.auth_revision = set(), False, 1
        self.revision, self.index = 1, 0

    @classmethod
    def of_database(cls, db):
        state, buckets = cls(), bolt.Backend(db).buckets()
        for position, raw in buckets.get("key", {}).items():
            key, record = key_record(raw)
            state.revision = int.from_bytes(position[:8], "big")
            if len(position) == 18:
                state.keys.pop(key, None)
                state.counts[key] = None
            elif key:  # A revision bump leaves a record without a key.
                created, version = state.counts.get(key, (record.created, record.version - 1)) or (state.revision, 0)
                state.keys[key], state.counts[key] = record, (created, version + 1)
        meta, auth = buckets.get("meta", {}), buckets.get("auth", {})
        number = lambda bucket, name: int.from_bytes(bucket.get(name, b"")[:8], "big")
        state.index = number(meta, b"consistent_index")
        state.revision = max(state.revision, number(meta, b"finishedCompactRev"), number(meta, b"scheduledCompactRev"))
        state.has_auth, state.auth_revision = auth.get(b"authEnabled") == b"\1", number(auth, b"authRevision") or 1
        values = lambda name: [parse(raw) for raw in buckets.get(name, {}).values()]
        state.leases = {one(it, 1) for it in values("lease")}
        state.alarms = {(one(it, 1), one(it, 2)) for it in map(parse, buckets.get("alarm", {}))}
        state.users = {one(it, 1, b""): frozenset(it.get(3, ())) for it in values("authUsers")}
        state.roles = {one(it, 1, b""): frozenset(map(key_range, it.get(2, ()))) for it in values("authRoles")}
        return state

    @classmethod
    def of_directory(cls, directory):
        member, records = Path(directory, "member"), []
        for path in sorted(member.glob("wal/*.wal")):
            records += wal.checked_records(wal.read_without_holes(path))
        db = member / "snap/db"
        state = cls.of_database(db.read_bytes()) if db.exists() else cls()
        snapshots = {int(path.stem[17:], 16) for path in member.glob("snap/*.snap")}
        snapshot = max((it.index for it in records if it.kind == wal.SNAPSHOT and it.index in snapshots), default=0)
        received = member / f"snap/{snapshot:016x}.snap.db"
        if state.index < snapshot and received.exists():
            state = cls.of_database(received.read_bytes())
        if not records or 0 < state.index < snapshot:
            raise Unreadable("there is no WAL, or the database is older than the snapshot")
        for index, request in wal.requests_of(records).items():
            if index > max(state.index, snapshot):
                state.apply(index, request)
        return state

    def copy(self):
        other = State()
        vars(other).update({name: copy.copy(value) for name, value in vars(self).items()})
        return other

    def locks_everyone_out(self):
        return self.has_auth and b"root" not in self.users.get(b"root", ())

    def digest(self):
        return hashlib.sha256(repr((sorted(self.keys.items()), sorted(self.leases), self.revision)).encode()).hexdigest()[:12]

    def apply(self, index, raw):
        self.index, request = index, parse(raw)
        kind = next((number for number in request if number not in (1, 100)), 0)
        if kind < PUT or not isinstance(request[kind][0], bytes) or 2 in request:  # 2: the v2 API
            return
        body, header = parse(request[kind][0]), parse(one(request, 100, b""))
        try:
            self.admit(kind, body, header)
            if kind in (PUT, DELETE, TRANSACTION):
                self.write(self.choose(kind, body))
            elif kind == GRANT:
                self.leases.add(one(body, 2))
            elif kind == REVOKE and one(body, 1) in self.leases:
                self.leases.remove(one(body, 1))
                self.write([(DELETE, {1: [key]}) for key, it in self.keys.items() if it.lease == one(body, 1)])
            elif kind == ALARM and one(body, 1):
                (self.alarms.add if one(body, 1) == 1 else self.alarms.discard)((one(body, 2), one(body, 3)))
            elif 1000 <= kind < 1300:
                self.change_users(kind, one(body, 1, b""), body)
        except Rejected:
            pass

    def admit(self, kind, body, header):
        branches = [parse(it) for it in body.get(2, []) + body.get(3, [])] if kind == TRANSACTION else []
        if self.alarms and (kind in (PUT, GRANT) or any(2 in it for it in branches)):
            raise Rejected
        if self.has_auth and kind in (PUT, DELETE, TRANSACTION):
            roles = self.users.get(one(header, 2, b""))
            if roles is None or one(header, 3) < self.auth_revision:
                raise Rejected
            # The recorded users other than root send only plain puts and deletions of one key.
            ranges = [it for role in roles for it in self.roles.get(role, ())]
            if b"root" not in roles and not any(first <= one(body, 1, b"") < end for first, end in ranges):
                raise Rejected

    def choose(self, kind, body):
        """Returns the puts and deletions of the branches that are taken."""
        if kind == TRANSACTION:
            branch = body.get(2 if all(self.holds(parse(it)) for it in body.get(1, ())) else 3, ())
            return [write for it in branch for number, [raw] in parse(it).items() if number in OPERATIONS
                    for write in self.choose(OPERATIONS[number], parse(raw))]
        if kind == PUT:
            lacks_key = (one(body, 5) or one(body, 6)) and one(body, 1, b"") not in self.keys
            if lacks_key or (one(body, 3) and one(body, 3) not in self.leases):
                raise Rejected
        return [(kind, body)]

    def in_range(self, first, end):
        if not end:
            return [first] * (first in self.keys)
        return [key for key in self.keys if first <= key and (key < end or end == b"\0")]

    def holds(self, comparison):
        target = one(comparison, 2)
        name = ("version", "created", "modified", "value", "lease")[target]
        wanted = one(comparison, 4 + target, b"" if name == "value" else 0)
        found = [self.keys[key] for key in self.in_range(one(comparison, 3, b""), one(comparison, 64, b""))]
        if not found and name == "value":
            return False
        values = [getattr(it, name) for it in found or [Key()]]
        return all((it == wanted, it > wanted, it < wanted, it != wanted)[one(comparison, 1)] for it in values)

    def write(self, writes):
        revision = self.revision + 1
        for kind, body in writes:
            key = one(body, 1, b"")
            if kind == DELETE:
                for key in self.in_range(key, one(body, 2, b"")):
                    del self.keys[key]
                    self.counts[key], self.revision = None, revision
                continue
            old, (created, version) = self.keys.get(key), self.counts.get(key) or (revision, 0)
            self.keys[key] = Key(old.value if one(body, 5) else one(body, 2, b""), created, revision, version + 1,
                                 old.lease if one(body, 6) else one(body, 3))
            self.counts[key], self.revision = (created, version + 1), revision

    def change_users(self, kind, name, body):
        users, roles = self.users, self.roles
        if kind == 1000:
            self.has_auth = True
            return
        if kind == 1100 and name not in users:
            users[name] = frozenset()
        elif kind == 1101 and name in users:
            del users[name]
        elif kind == 1104 and name in users and one(body, 2, b"") in {b"root", *roles} - users[name]:
            users[name] |= {one(body, 2, b"")}
        elif kind == 1105 and one(body, 2, b"") in users.get(name, ()):
            users[name] -= {one(body, 2, b"")}
        elif kind == 1200 and name not in roles:
            roles[name] = frozenset()
        elif kind == 1203 and name in roles:
            roles[name] |= {key_range(one(body, 2, b""))}
        else:
            return
        self.auth_revision += 1


def key_range(permission):
    return one(parse(permission), 2, b""), one(parse(permission), 3, b"")
