"""Histories full of writes that etcd refused, then damage to the backend: the log has these requests, too, and none of them may come back.

One history is judged as it is, and once after each damage. Where the plan says that nothing is lost, real etcd must serve every key as it was, with
its revisions, now and some way back. Where it announces a loss, no more keys may be wrong than it says.
"""

import contextlib
import functools
import os
import re
import struct

from bench import check, process, versions
from etcdlab import folder, model
from etcdlab.bolt import Backend
from etcdlab.client import EtcdClient, EtcdError, b64, revision_of, unb64
from etcdlab.join import repeat
from etcdlab.stated_loss import StatedLoss
from verdict import WAYS

STEPS = 250
DAMAGES = 5
PAGE = 4096
USERS = ("root", "guest")


class History:
    """The clients of a cluster, who often ask for what they cannot have."""

    def __init__(self, bench, endpoints):
        self.draw = bench.random
        self.clients = [EtcdClient(endpoint) for endpoint in endpoints]
        self.admin = self.clients[0]
        self.guest = None  # once there are users: one who may write k0 only
        self.keys = [b"k%02d" % number for number in range(self.draw.choice((6, 30)))]
        self.values = [letter * 40 for letter in (b"a", b"b", b"c")]
        self.leases, self.ended = [], []
        self.revision, self.compacted, self.is_full = 1, 0, False
        self.member = self.admin.status()["header"]["member_id"]

    def value(self):
        """Often one that was there before: then a refused write looks like one that was done."""
        return self.draw.choice(self.values) if self.draw.random() < 0.5 else self.draw.randbytes(20).hex().encode() * self.draw.choice((1, 1, 20))

    def put(self, **more):
        return {"key": b64(self.draw.choice(self.keys)), "value": b64(self.value()), **more}

    def write(self):
        return "/v3/kv/put", self.put()

    def delete(self):
        key = self.draw.choice(self.keys)
        return "/v3/kv/deleterange", {"key": b64(key), **({"range_end": b64(key[:2] + b"~")} if self.draw.random() < 0.2 else {})}

    def several(self):
        first, second, gone = (b64(key) for key in self.draw.sample(self.keys, 3))
        puts = [{"requestPut": {"key": key, "value": b64(self.value())}} for key in (first, second)]
        return "/v3/kv/txn", {"success": [*puts, {"requestDeleteRange": {"key": gone}}]}

    def compare(self):
        """As Kubernetes writes; sometimes the key has changed since it was read, or the value is another one."""
        put = self.put()
        now = self.admin.get(unb64(put["key"])) or {"mod_revision": 0}
        wanted = self.draw.choice(({"target": "MOD", "modRevision": str(now["mod_revision"])}, {"target": "VERSION", "version": "2"},
                                   {"target": "VALUE", "value": b64(self.draw.choice(self.values))},
                                   {"target": "CREATE", "result": "GREATER", "createRevision": "0"}))
        otherwise = [{"requestPut": self.put()}] if self.draw.random() < 0.2 else [{"requestRange": {"key": put["key"]}}]
        return "/v3/kv/txn", {"compare": [{"key": put["key"], "result": "EQUAL", **wanted}], "success": [{"requestPut": put}], "failure": otherwise}

    def lease(self):
        """A write with one, or its end, or a write with one that has ended."""
        if not self.leases or self.draw.random() < 0.2:
            self.leases.append(1000 + len(self.leases) + len(self.ended))
            return "/v3/lease/grant", {"ID": str(self.leases[-1]), "TTL": "6000"}
        if self.draw.random() < 0.2:
            self.ended.append(self.leases.pop(self.draw.randrange(len(self.leases))))
            return "/v3/lease/revoke", {"ID": str(self.ended[-1])}
        return "/v3/kv/put", self.put(lease=str(self.draw.choice(self.leases + self.ended)))

    def alarm(self):
        """Until it is cleared, etcd refuses all that needs room."""
        self.is_full = not self.is_full
        return "/v3/maintenance/alarm", {"action": "ACTIVATE" if self.is_full else "DEACTIVATE", "memberID": self.member, "alarm": "NOSPACE"}

    def compaction(self):
        self.compacted = max(self.compacted, self.revision - self.draw.randrange(1, 30))
        return "/v3/kv/compaction", {"revision": str(self.compacted), "physical": True}

    def future_compaction(self):
        """etcd rejects it, although the history usually reaches that revision later."""
        revision = revision_of(self.admin.call("/v3/kv/range", {"key": b64(self.keys[0])})) + self.draw.choice((1, 20, 100, 5000))
        return "/v3/kv/compaction", {"revision": str(revision)}

    def users(self):
        """From now on somebody is often forbidden to write."""
        if self.guest:
            return self.write()
        for name in USERS:
            self.admin.call("/v3/auth/user/add", {"name": name, "password": "x"})
            self.admin.call("/v3/auth/role/add", {"name": name})
            self.admin.call("/v3/auth/user/grant", {"user": name, "role": name})
        self.admin.call("/v3/auth/role/grant", {"name": "guest", "perm": {"permType": "READWRITE", "key": b64(b"k00")}})
        self.admin.call("/v3/auth/enable", {})
        EtcdClient.user = ("root", "x")  # who all clients are now, but for this one
        self.guest = EtcdClient("http://%s:%d" % (self.admin.host, self.admin.port))
        self.guest.token = self.admin.call("/v3/auth/authenticate", {"name": "guest", "password": "x"})["token"]
        return self.write()

    KINDS = ((write, 40), (delete, 12), (several, 9), (compare, 16), (lease, 14), (alarm, 2), (compaction, 1), (future_compaction, 1))

    def live(self, with_users):
        kinds, weights = zip(*self.KINDS)
        for step in range(STEPS):
            kind = self.draw.choices(kinds, weights)[0] if not with_users or step != STEPS // 2 else History.users
            try:
                path, body = kind(self)
                client = self.guest if self.guest and path.startswith("/v3/kv") and self.draw.random() < 0.3 else self.draw.choice(self.clients)
                answer = client.call(path, body)
                self.revision = max(self.revision, revision_of(answer) if "header" in answer else 0)
            except EtcdError:
                pass  # refused, as it should often be


def start(bench, version, name, data_dir, port, cluster=""):
    urls = ["http://127.0.0.1:%d" % (port + step) for step in (0, 1)]
    flags = ["--name=" + name, "--data-dir=" + data_dir, "--listen-client-urls=" + urls[0], "--advertise-client-urls=" + urls[0], "--listen-peer-urls=" + urls[1],
             "--initial-advertise-peer-urls=" + urls[1], "--initial-cluster=" + (cluster or "%s=%s" % (name, urls[1])),
             *(() if "," in cluster else process.QUICK_ELECTIONS)]
    etcd = process.Etcd(versions.program(version, "etcd"), flags, bench.path(name + ".log"))
    etcd.start()
    return etcd


def lived(bench, version):
    """(a member's data directory, {revision: what its clients saw}); revision 0 is the newest."""
    size = bench.random.choice((1, 1, 3))
    port = process.reserve_ports()
    names = ["m%d" % number for number in range(size)]
    cluster = ",".join("%s=http://127.0.0.1:%d" % (name, port + 2 * number + 1) for number, name in enumerate(names))
    members = [start(bench, version, name, bench.path(name), port + 2 * number, cluster) for number, name in enumerate(names)]
    for member in members:
        member.wait_ready(60, EtcdClient.reads)
    history = History(bench, [member.endpoint for member in members])
    history.live(with_users=bench.random.random() < 0.3)
    former = max(history.compacted + 1, history.revision - 40)
    seen = {revision: history.admin.range_all(revision)[1] for revision in (0, former)}
    if bench.random.random() < 0.7:
        history.admin.snapshot()  # before it answers, etcd writes to its backend what only the log had
    process.kill_group([members[0]])
    for member in members[1:]:
        member.kill()
    return bench.path(names[0]), seen


def leaves(content):
    """Pages of the backend with records of keys, whether they are in use or not."""
    return [at for at in range(2 * PAGE, len(content), PAGE)
            if int.from_bytes(content[at:at + 8], "little") == at // PAGE and content[at + 8] & 2 and b"_" + bytes(7) in content[at:at + PAGE]]


def damage(path, draw):
    """What disks do to a page: a sector that is gone, half of it written, a few letters, one bit."""
    with open(path, "r+b") as file:
        content = file.read()
        at = draw.choice(leaves(content))
        kind, first, new = draw.choice((
            ("a lost sector", at + 512 * draw.randrange(8), bytes(512)), ("a lost page", at, bytes(PAGE)), ("half a page", at + PAGE // 2, draw.randbytes(PAGE // 2)),
            ("other letters", at + draw.randrange(200, PAGE - 20), b"########"), ("one bit", (bit := at + draw.randrange(PAGE)), bytes([content[bit] ^ 1 << draw.randrange(8)]))))
        file.seek(first)
        file.write(new)
    return "%s at %d" % (kind, first)


def rescue(bench, data_dir):
    """Rescues it as the plan advises. Returns the stated loss, or None if no way is offered."""
    wishes = []
    while (done := bench.rescue.run("apply", data_dir, "--yes", "--json", *wishes)).status:
        check(0 < done.status < 100, "crashed: " + done.describe())
        way = next((match[1].split() for match in (way.search(done.stderr) for way in WAYS) if match), None)
        if not way or way == wishes:
            return None
        wishes = way
    return StatedLoss(done.json()["plan"])


def before_the_raise(state):
    """What only the log had is written after the revision was raised."""
    numbers = {field: state[field] % model.RAISED_BY for field in ("create_revision", "mod_revision") if state[field] > model.RAISED_BY}
    return {**state, **numbers}


def judge(bench, version, data_dir, seen):
    etcd = start(bench, version, "judge", data_dir, process.reserve_ports())
    try:
        etcd.wait_ready(60, EtcdClient.reads)
        client = EtcdClient(etcd.endpoint)
        for revision, keys in seen.items():
            try:
                there = {key: before_the_raise(state) for key, state in client.range_all(revision)[1].items()}
            except EtcdError as error:
                check(revision and re.search("compacted", str(error)), str(error))
                continue
            wrong = sorted(key for key in keys.keys() | there.keys() if keys.get(key) != there.get(key))
            check(not wrong, "nothing is lost, it said, but at revision %d %d keys are wrong: %s" % (
                revision, len(wrong), [(key, keys.get(key), there.get(key)) for key in wrong[:1]]))
    finally:
        etcd.kill()


def judge_loss(bench, version, data_dir, keys, loss):
    etcd = start(bench, version, "judge", data_dir, process.reserve_ports())
    try:
        etcd.wait_ready(60, EtcdClient.reads)
        found = EtcdClient(etcd.endpoint).range_all()[1]
    finally:
        etcd.kill()
    # Damage can also change a key's name. Such a key is counted under its right name.
    loss.check_covers({key for key, state in keys.items()
                       if found.get(key, {}).get("value") != state["value"]})


def history(bench, version):
    survivor, seen = lived(bench, version)
    announced = 0
    for number in range(DAMAGES + 1):
        data_dir = bench.copy(survivor, "now%d" % number)
        what = damage(os.path.join(data_dir, "member", "snap", "db"), bench.random) if number else "no damage"
        try:
            loss = rescue(bench, data_dir)
            if loss and not loss.text:
                judge(bench, version, data_dir, seen)
            else:
                check(number, "a sound backend is called damaged")
                announced += 1
                if loss:
                    judge_loss(bench, version, data_dir, seen[0], loss)
        except Exception as error:
            raise type(error)("%s: %s" % (what, error)) from error
        folder.remove_folder(os.path.dirname(data_dir))
    return "%s: %d damages, %d of them announced as a loss" % (version, DAMAGES, announced)


def before_the_alarm_ended(bench):
    """Etcd 3.4 writes down that an alarm has ended, but not that it has got so far in the log: by itself it carries out at its next start what it
    had refused."""
    version = versions.newest("3.4")
    etcd = start(bench, version, "m0", bench.path("m0"), process.reserve_ports())
    etcd.wait_ready(60, EtcdClient.reads)
    client = EtcdClient(etcd.endpoint)
    client.put(b"k", b"acknowledged")
    client.put(b"large", b"x")
    alarm = {"memberID": client.status()["header"]["member_id"], "alarm": "NOSPACE"}

    def turn(action, is_set):
        client.call("/v3/maintenance/alarm", {"action": action, **alarm})
        repeat("write down the alarm", lambda: check(
            bool(Backend(bench.path("m0", "member", "snap", "db")).bucket("alarm")) == is_set, "not yet"))

    turn("ACTIVATE", True)
    client.delete(b"large")   # is allowed, and with it etcd writes down how far it is
    with contextlib.suppress(EtcdError):
        client.put(b"k", b"refused")
    turn("DEACTIVATE", False)
    seen = {0: client.range_all(0)[1]}
    check(seen[0][b"k"]["value"] == b"acknowledged", "the test itself: etcd had no alarm")
    etcd.kill()
    loss = rescue(bench, bench.path("m0"))
    check(loss and not loss.text, "a sound member is called damaged")
    judge(bench, version, bench.path("m0"), seen)
    return "what was refused stays refused"


def unchecked_under_the_alarm(bench):
    """Once an alarm is set, etcd 3.5 checks no permissions until it restarts. A replay from the
    previous commit would reject a deletion that was acknowledged."""
    version = versions.newest("3.5")
    etcd = start(bench, version, "m0", bench.path("m0"), process.reserve_ports())
    etcd.wait_ready(60, EtcdClient.reads)
    history = History(bench, [etcd.endpoint])
    history.admin.put(b"forbidden", b"x" * 2000)  # too large to be stored in the root page
    history.users()
    history.admin.call(*history.alarm())
    path = bench.path("m0", "member", "snap", "db")
    repeat("commit the alarm", lambda: check(Backend(path).bucket("alarm"), "not yet"))
    records = len(Backend(path).bucket("key"))
    history.guest.delete(b"forbidden")
    repeat("commit the deletion", lambda: check(len(Backend(path).bucket("key")) > records, "not yet"))
    etcd.kill()
    with open(path, "r+b") as file:
        metas = [struct.unpack_from("<32xQ24xQ", file.read(PAGE)) for _ in range(2)]
        newest_root, _ = max(metas, key=lambda meta: meta[1])
        file.seek(newest_root * PAGE)
        file.write(bytes(16))
    loss = rescue(bench, bench.path("m0"))
    check(loss and not loss.text, "a loss is stated, although the pages have the deletion")
    judge(bench, version, bench.path("m0"), {0: {}})
    return "the deletion is kept"


def groups():
    return [{"refused-" + found[-1]: functools.partial(history, version=found[-1]) for found in versions.by_series().values()},
            {"refused-before-the-alarm-ended": before_the_alarm_ended},
            {"unchecked-under-the-alarm": unchecked_under_the_alarm}]
