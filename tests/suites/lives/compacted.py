"""`apply --compact` on random histories, compared with etcd's own compaction and defragmentation.

A member is frozen and copied, which leaves what a SIGKILL would leave. The original cluster then
compacts and defragments itself, and the copy is compacted offline. Real etcd must serve the same
keys, revisions, leases, users and roles from both.
"""

import contextlib
import functools
import gzip
import http.client
import json
import os
import signal

from bench import check, process, versions
from etcdlab import LabError, folder, model
from etcdlab.client import EtcdClient, EtcdError, b64, revision_of
from etcdlab.cluster import QUICK_ELECTIONS, Cluster
from etcdlab.join import hash_of_member, join, repeat
from refused import History, before_the_raise

QUOTA = 2 << 20
PROBE = b"probe"


class FullHistory(History):
    """Adds the requests whose result depends on the alarm, or on old revisions."""

    def __init__(self, bench, endpoint, version):
        super().__init__(bench, [endpoint])
        self.may_read_compacted = versions.series(version) not in ("3.4", "3.5", "3.6")

    def nested(self):
        """Whether NOSPACE rejects this depends on etcd's patch release."""
        inner = {"success": [{"requestPut": self.put()}]}
        return "/v3/kv/txn", {"success": [{"requestTxn": inner}]}

    def read_old_and_write(self):
        revision = max(1, self.revision - self.draw.randrange(20))
        # Before 3.7, etcd rejects a compacted revision while the client is waiting, but applies the
        # transaction when it replays the WAL.
        if not self.may_read_compacted:
            revision = max(revision, self.compacted)
        read = {"requestRange": {"key": b64(self.keys[0]), "revision": str(revision)}}
        key = b64(self.draw.choice(self.keys))
        write = self.draw.choice(({"requestPut": self.put()}, {"requestDeleteRange": {"key": key}}))
        return "/v3/kv/txn", {"success": [read, write]}

    def large(self):
        return "/v3/kv/put", self.put(value=b64(self.draw.randbytes(self.draw.randrange(20000))))

    def run(self, steps, with_nested):
        rare = ((FullHistory.nested, 3 * with_nested), (FullHistory.read_old_and_write, 5),
                (FullHistory.large, 5))
        kinds, weights = zip(*History.KINDS, *rare)
        for kind in self.draw.choices(kinds, weights, k=steps):
            self.ask(*kind(self))

    def ask(self, path, body):
        # Under NOSPACE, etcd 3.4 and 3.5 check permissions only after a restart. They would not
        # come to the same result twice themselves.
        may_be_guest = self.guest and path.startswith("/v3/kv") and not self.is_full
        as_guest = may_be_guest and self.draw.random() < 0.2
        with contextlib.suppress(EtcdError):
            answer = (self.guest if as_guest else self.admin).call(path, body)
            self.revision = max(self.revision, int(answer.get("header", {}).get("revision", 0)))

    def flood(self):
        """Overwrites one key until etcd itself sets the alarm."""
        value = b64(self.draw.randbytes(QUOTA // 20))
        for _ in range(100):
            if self.admin.alarms():
                self.is_full = True
                return
            self.ask("/v3/kv/put", {"key": b64(b"flood"), "value": value})
            self.admin.call("/v3/maintenance/hash", {})  # commits, and only that counts for the quota
        raise LabError("the test itself: etcd never reaches its quota")


def live(history, draw):
    """Returns a few words about the history."""
    with_nested, with_users = draw.random() < 0.3, draw.random() < 0.3
    history.run(draw.randrange(10, 100), with_nested)
    if with_users:
        history.ask(*history.users())
    history.run(draw.randrange(40), with_nested)
    history.admin.reads()  # logs in, if the history has not done so
    ending = draw.choice(("quota", "alarm", "alarm", "alarm in the WAL", "any state"))
    if ending == "quota":
        history.flood()
    if ending == "alarm" and not history.is_full:
        history.ask(*history.alarm())
    if draw.random() < 0.9:
        history.admin.snapshot()  # makes etcd commit its database
    history.run(draw.choice((0, 5, 30)), with_nested)
    if ending == "alarm in the WAL" and not history.is_full:
        history.ask(*history.alarm())
        history.run(10, with_nested)
    return ending + (", users" if with_users else "")


def state_of(client):
    """Everything that a compaction must keep. A bump of the revision is left out."""
    revision, keys = client.range_all()
    users = client.call("/v3/auth/user/list", {}).get("users", [])
    roles = client.call("/v3/auth/role/list", {}).get("roles", [])
    return {"revision": revision % model.RAISED_BY,
            **{key: before_the_raise(state) for key, state in keys.items()},
            "leases": {lease: client.lease_granted_ttl(lease) for lease in client.leases()},
            "users": {name: client.call("/v3/auth/user/get", {"name": name}).get("roles")
                      for name in users},
            "roles": {name: client.call("/v3/auth/role/get", {"role": name}).get("perm")
                      for name in roles},
            "asks for a login": client.token is not None, "alarms": client.alarms()}


def hash_after_a_write(member, client):
    return hash_of_member(member.peer_url, client.put(PROBE, b"written"))


def compact_online(client):
    revision = revision_of(client.status())
    with contextlib.suppress(EtcdError):  # The history may have compacted this revision itself.
        client.compact(revision, physical=True)
    client.call("/v3/maintenance/defragment", {})
    for alarm in client.call("/v3/maintenance/alarm", {"action": "GET"}).get("alarms", []):
        client.call("/v3/maintenance/alarm", {"action": "DEACTIVATE", **alarm})


def watch_is_compacted(client, revision):
    connection = http.client.HTTPConnection(client.host, client.port, timeout=20)
    try:
        request = {"create_request": {"key": b64(b"\0"), "range_end": b64(b"\0"),
                                      "start_revision": str(revision)}}
        connection.request("POST", "/v3/watch", json.dumps(request),
                           {"Authorization": client.token} if client.token else {})
        answers = (json.loads(line)["result"] for line in connection.getresponse())
        first = next(answer for answer in answers if not answer.get("created"))
        return int(first.get("compact_revision", 0)) > revision
    finally:
        connection.close()


def choose_options(bench, history):
    """Draws where the data comes from: the member itself, by either strategy, or a snapshot."""
    draw = bench.random
    options = draw.choice(([], [], ["--bump-revision", "0"],
                           ["--bump-revision", str(model.RAISED_BY)]))
    source = draw.choice(("own", "own", "own", "restore", "snapshot"))
    if source == "restore":
        return [*options, "--strategy", "restore", *draw.choice(([], ["--keep-ids"]))]
    if source == "snapshot":
        path, opener = draw.choice(((bench.path("snapshot.db"), open),
                                    (bench.path("snapshot.db.gz"), gzip.open)))
        with opener(path, "wb") as file:
            file.write(history.admin.snapshot())
        return [*options, "--from", path]
    return options


def frozen_copy(bench, member, name):
    member.etcd.process.send_signal(signal.SIGSTOP)
    os.waitid(os.P_PID, member.etcd.process.pid, os.WSTOPPED)
    try:
        return bench.copy(member.data, name)
    finally:
        member.etcd.process.send_signal(signal.SIGCONT)


def compact_offline(bench, data_dir, options):
    """Returns the plan. Sometimes the compaction is undone or repeated on the way."""
    def run(*words):
        done = bench.rescue.run(*words, data_dir, "--json")
        check(done.status == 0, done.describe())
        return done.json()

    words = ["apply", "--compact", "--yes", *options]
    # etcd 3.4 stores no consistent index before its first key. Only a restore can bump that.
    if (options == ["--bump-revision", str(model.RAISED_BY)]
            and run("inspect")["findings"]["backend"]["consistent_index"] == 0):
        refused = bench.rescue.run(*words, data_dir, "--json")
        error = refused.json().get("error", {})
        check(error.get("code") == "bad-bump" and "restore" in error["hint"], refused.describe())
        words += ["--strategy", "restore", "--keep-ids"]
    if bench.random.random() < 0.2:
        before = folder.fingerprint(data_dir)
        run(*words)
        run("undo", "--yes")
        changed = folder.differences(before, folder.fingerprint(data_dir), ignore=("ctime",))
        check(not changed, "after undo: %s" % changed[:3])
    plan = run(*words)["plan"]
    size = os.path.getsize(os.path.join(data_dir, "member", "snap", "db"))
    check(size == plan["compaction"]["size_after"], "the plan has another size than %d" % size)
    run("verify")
    if bench.random.random() < 0.3:
        check(run("plan", "--compact")["plan"]["nothing_to_do"], "a second compaction has work left")
    return plan


def serve(member, expected):
    member.start()
    member.wait_ready()
    client = EtcdClient(member.url)
    found = state_of(client)
    wrong = [(name, found.get(name), expected.get(name)) for name in found.keys() | expected.keys()
             if found.get(name) != expected.get(name)]
    check(not wrong, "%d differ, as (name, offline, online): %.600s" % (len(wrong), wrong[:2]))
    return client


def judge(bench, version, member, expected, expected_hash):
    client = serve(member, expected)
    # etcd 3.4 applies the end of its WAL again at each start, until something is written.
    if versions.series(version) == "3.4" or bench.random.random() < 0.2:
        client.snapshot()
        member.kill()
        client = serve(member, expected)
    revision = revision_of(client.status())
    if revision > 2:
        check(watch_is_compacted(client, revision - 1), "a watcher at an old revision gets events")
    found_hash = hash_after_a_write(member, client)
    if 1 < revision < model.RAISED_BY:
        check(found_hash == expected_hash, "hash %s, online %s" % (found_hash, expected_hash))
    client.snapshot()
    later = bench.rescue.run("verify", frozen_copy(bench, member, "used"))
    check(later.status == 0, "after etcd has used the result: " + later.describe())
    join(member.cluster.binary, client, bench.work, learner=True)


def compacted_history(bench, version):
    size = bench.random.choice((1, 1, 1, 3))
    cluster = Cluster(bench.work, versions.program(version, "etcd"), {
        "quota-backend-bytes": QUOTA, "bcrypt-cost": 4,
        "snapshot-count": bench.random.choice((40, 100000)),
        **(QUICK_ELECTIONS if size == 1 else {})}, is_aged=False)
    # A long interval leaves everything after the last explicit commit in the WAL only.
    cluster.flags["backend-batch-interval"] = bench.random.choice(("1h", "1h", "100ms"))
    member, *_ = cluster.start(size)
    history = FullHistory(bench, member.url, version)
    client = history.admin
    told = live(history, bench.random)
    repeat("read", client.alarms)  # goes through the Raft log, after every earlier request
    options = choose_options(bench, history)
    data_dir = frozen_copy(bench, member, "offline")

    repeat("compact online", functools.partial(compact_online, client))
    expected, expected_hash = state_of(client), hash_after_a_write(member, client)
    process.kill_everything()
    plan = compact_offline(bench, data_dir, options)
    member.data = data_dir
    del cluster.flags["backend-batch-interval"]
    judge(bench, version, member, expected, expected_hash)
    return "%s x%d, %s, %d entries only in the WAL, %d rejected: %s" % (
        version, size, told, plan["only_in_log_kept"],
        plan["compaction"]["rejected_writes"], " ".join(map(os.path.basename, options)))


def with_the_history_that_once_failed(bench, version):
    """After the drawn history comes one in which no write reaches the database."""
    drawn = compacted_history(bench, version)
    process.kill_everything()
    bench.work = bench.path("without-keys")
    os.mkdir(bench.work)
    bench.random.seed(77575)
    return drawn + "; " + compacted_history(bench, version)


def groups():
    """A run takes one history of etcd 3.4, whose alarms work differently, and one of a later one."""
    return [{"compacted-" + version: functools.partial(case, version=version)
             for version in versions.all_versions() if (versions.series(version) == "3.4") == is_old}
            for is_old, case in ((True, with_the_history_that_once_failed),
                                 (False, compacted_history))]
