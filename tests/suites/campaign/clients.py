"""The requests of the recorded histories. Values repeat a serial number, so they differ but compress well."""
import json
import time

from etcdlab.client import EtcdError

KINDS = ("pods", "secrets", "configmaps", "deployments", "example.com/widgets")


class Clients:
    def __init__(self, server, rng, size, trouble):
        self.server, self.rng, self.size, self.trouble = server, rng, size, trouble
        self.serial, self.leases, self.ended, self.is_full = 0, [], [], False
        self.marks = []  # revisions, of which the next compaction takes the oldest

    def call(self, path, **body):
        try:
            return self.server.call(path, **body)
        except EtcdError:
            return {}

    def get(self, key):
        return self.call("kv/range", key=key, keys_only=True).get("kvs", [{}])[0]

    def value(self, key=b""):
        self.serial += 1
        size = self.rng.choices((30, 200, 700, 2000, 9000), (20, 40, 25, 12, 3))[0]
        text = f"<{self.serial:06}>" * (self.rng.randrange(size // 2, size * 2) // 8)
        if b"/secrets/" in key:
            return b"k8s:enc:aescbc:v1:key1:" + text.encode()
        if key.startswith(b"/registry/"):
            metadata = {"name": key.decode().rsplit("/", 1)[1], "namespace": "default"}
            return json.dumps({"apiVersion": "example.com/v1", "kind": "Widget", "metadata": metadata, "spec": text}).encode()
        return text.encode()

    def grant(self, seconds=None):
        seconds = seconds or self.rng.choice((3600, 3600, 3600, 2))
        if lease := self.call("lease/grant", TTL=seconds).get("ID"):
            self.leases.append(lease)  # A short one stays in this list after it has expired.
        return lease

    def lease(self):
        return self.rng.choice(self.leases[-4:]) if self.leases else 0

    def revoke(self):
        if self.leases:
            self.ended.append(self.leases.pop(self.rng.randrange(len(self.leases))))
            self.call("lease/revoke", ID=self.ended[-1])

    def number(self):
        """Most requests go to a tenth of the keys."""
        return self.rng.randrange(self.size // 10 if self.rng.random() < 0.6 else self.size)

    def compact(self, is_physical=False):
        self.marks.append(int(self.server.call("kv/range", key=b"x")["header"]["revision"]))
        if len(self.marks) > 1:
            self.call("kv/compaction", revision=self.marks.pop(0), physical=is_physical or self.rng.random() < 0.5)

    def step(self, load):
        rng = self.rng
        if self.trouble == "quota" and rng.random() < (0.15 if self.is_full else 0.01):
            self.is_full = not self.is_full
            member = self.server.call("maintenance/status")["header"]["member_id"]
            self.call("maintenance/alarm", action="ACTIVATE" if self.is_full else "DEACTIVATE", memberID=member, alarm="NOSPACE")
        elif self.trouble == "auth" and rng.random() < 0.12:
            self.with_users()
        elif rng.random() < 0.002:
            time.sleep(0.5)  # lets leases expire
        else:
            getattr(self, load)()

    def enable_auth(self):
        for name in ["root"] + [f"user{n}" for n in range(12)]:
            self.call("auth/user/add", name=name, password="secret")
        for name in ("root", "app"):
            self.call("auth/role/add", name=name)
        self.call("auth/role/grant", name="app", perm={"permType": "READWRITE", "key": b"/app/0", "range_end": b"/app/002"})
        self.call("auth/user/grant", user="root", role="root")
        self.call("auth/enable")
        self.server.has_auth = True

    def with_users(self):
        rng, name, key = self.rng, f"user{self.rng.randrange(3)}", b"/app/%04d" % self.number()
        choice = rng.random()
        if choice < 0.6:
            self.call("kv/put", login=name, key=key, value=self.value())
        elif choice < 0.7:
            self.call("kv/deleterange", login=name, key=key)
        elif choice < 0.8:
            self.call("auth/user/grant", user=name, role="app")
        elif choice < 0.85:
            self.call("auth/user/revoke", name=name, role="app")
        elif choice < 0.93:
            self.call("auth/user/add", name=f"user{rng.randrange(3, 20)}", password="secret")
        else:
            self.call("auth/user/delete", name=f"user{rng.randrange(3, 20)}")

    def guarded(self, key, revision, operation):
        compare = [{"key": key, "target": "MOD", "result": "EQUAL", "mod_revision": revision}]
        self.call("kv/txn", compare=compare, success=[operation], failure=[{"request_range": {"key": key}}] * bool(revision))

    def kubernetes(self, number=None):
        """Only what API servers send: guarded writes, events with leases, and their own leases."""
        rng, choice = self.rng, self.rng.random() if number is None else 0
        number = self.number() if number is None else number
        key, lease = f"/registry/{KINDS[number % 5]}/default/o{number:04}".encode(), 0
        if choice > 0.98:
            return self.grant()
        if choice > 0.92:
            key, lease = b"/registry/masterleases/10.0.0.%d" % rng.randrange(1, 4), self.grant(3600 if choice > 0.94 else 2)
        elif choice > 0.80:
            key, lease = b"/registry/events/default/e%05d" % (self.serial - rng.choice((0, 0, 3))), self.lease()
        now = self.get(key)
        revision = int(now.get("mod_revision", 0))
        if revision and rng.random() < 0.15:  # A controller was too late, or the object exists already.
            revision = rng.choice((0, int(now["create_revision"]), revision - 1))
        if revision and 0 < choice < 0.12:
            return self.guarded(key, revision, {"request_delete_range": {"key": key}})
        self.guarded(key, revision, {"request_put": {"key": key, "value": self.value(key), "lease": lease or 0}})

    def plain(self, number=None):
        """A registry of services: puts, deletions and leases, but no transactions."""
        rng, choice = self.rng, self.rng.random() if number is None else 0
        key = b"/app/%04d" % (self.number() if number is None else number)
        if choice < 0.55:
            self.call("kv/put", key=key, value=self.value())
        elif choice < 0.63:
            self.call("kv/put", key=key, value=rng.choice((b"up", b"down", b"")))
        elif choice < 0.75:
            self.call("kv/deleterange", key=key)
        elif choice < 0.77:
            self.call("kv/deleterange", key=key[:-1], range_end=key[:-1] + b"~")
        elif choice < 0.90:
            self.call("kv/put", key=key, value=self.value(), lease=self.lease())
        elif choice < 0.92 and self.ended:
            self.call("kv/put", key=key, value=self.value(), lease=rng.choice(self.ended))
        else:
            self.grant() if choice < 0.97 else self.revoke()

    def mixed(self, number=None):
        """All of the above, and every other kind of request."""
        rng, choice = self.rng, self.rng.random()
        if choice < 0.6 or number is not None:
            return rng.choice((self.kubernetes, self.plain))(number)
        keys = [b"/app/%04d" % n for n in rng.sample(range(max(self.size // 10, 12)), 8)]
        if choice < 0.68:
            self.call("kv/put", **self.put(keys[0]))
        else:
            self.call("kv/txn", **self.transaction(keys, 2))

    def put(self, key):
        return {"key": key} | self.rng.choices((
            {"value": self.value()}, {"value": b"up"}, {"value": self.value(), "lease": self.lease()},
            {"ignore_value": True, "lease": self.lease()}, {"value": self.value(), "ignore_lease": True}), (6, 1, 1, 1, 1))[0]

    def comparison(self, key):
        rng, now = self.rng, self.get(key)
        return {"key": key} | rng.choice((
            {"target": "VALUE", "result": rng.choice(("EQUAL", "NOT_EQUAL")), "value": b"up"},
            {"target": "CREATE", "result": rng.choice(("EQUAL", "GREATER")), "create_revision": 0},
            {"target": "VERSION", "result": "EQUAL", "version": int(now.get("version", 0)) + (rng.random() < 0.3)},
            {"target": "MOD", "result": "LESS", "mod_revision": int(now.get("mod_revision", 0)) + (rng.random() < 0.7)},
            {"target": "LEASE", "result": "EQUAL", "lease": rng.choice((0, self.lease()))}))

    def transaction(self, keys, depth):
        rng = self.rng

        def branch(count):
            operations = []
            while keys and len(operations) < count:
                choice = rng.random()
                if choice < 0.15 and depth > 0:
                    operations.append({"request_txn": self.transaction(keys, depth - 1)})
                elif choice < 0.4:
                    operations.append({"request_delete_range": {"key": keys.pop()}})
                else:
                    operations.append({"request_put": self.put(keys.pop())})
            return operations

        compare = [self.comparison(key) for key in keys[-1:] if rng.random() < 0.8]
        return {"compare": compare, "success": branch(rng.choice((1, 1, 2, 3))), "failure": branch(rng.random() < 0.3)}
