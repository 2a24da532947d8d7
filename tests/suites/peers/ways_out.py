"""Crosses the states of a member's database, its WAL and its store with the interfaces.

The judge reads the files by itself, and knows the true state at every revision. Real etcd confirms
a sample. CI takes a seeded sample of the combinations, and other runs take all of them.
"""

import collections
import itertools
import os
import pathlib
import shutil

from bench import check, folder, versions
from etcdlab import bolt, sample, wal
from etcdlab.client import b64
from member import NAME
from wal_or_deltas import History

STATES = ("intact", "corrupt", "short", "outdated", "missing")
WAL_BYTES = 1 << 17
PUT, DELETE, HEADER = 4, 5, 100  # fields of a request
# In these, it is easy to drop the deltas, to overlook a repair, and to take a truncated database for an old one.
ALWAYS = [("corrupt", "corrupt", "intact"), ("intact", "corrupt", "outdated"), ("short", "intact", "intact")]


def read_member(data):
    """Returns the values that etcd would serve. In this history, every transaction fails."""
    database = bolt.Backend(str(data / "member/snap/db"))
    values = {}
    for revision, record in sorted(database.bucket("key").items()):
        values[wal.first(record, 1, b"")] = None if len(revision) > 17 else wal.first(record, 5, None)
    applied = bolt.consistent_index(database.bucket("meta"))
    for index, (_, kind, request) in wal.Log(str(data / "member")).entries.items():
        if index > applied and kind == 0 and wal.first(request, HEADER, None) is not None:
            if put := wal.first(request, PUT, None):
                values[wal.first(put, 1)] = wal.first(put, 2)
            elif deletion := wal.first(request, DELETE, None):
                values[wal.first(deletion, 1)] = None
    return {key: value for key, value in values.items() if value is not None}


class Outage(History):
    def __init__(self, bench, version, was_restored):
        super().__init__(bench, version)
        self.random, self.truth, self.puts = bench.random, {}, []
        self.identity = ["--name", NAME, "--peer-url", self.member.peer_url]
        self.member.start()
        for number in range(60):
            self.client.put(b"/old/%d" % number, b"v" * 200)
        if was_restored:  # The WAL then lacks these keys, as after a purge.
            self.save_full()
            self.member.stop()
            check(self.run("apply", "--yes", *self.identity).status == 0, "the first restore has failed")
            shutil.rmtree(self.data / "member.before-restore")
            next(self.store.glob("v2/Full-*")).unlink()
            self.member.start()
        self.live()
        self.save_full()
        self.first_delta_end = self.live()
        self.save_delta()
        self.outdated_end = self.live()
        self.keep_copy("outdated")
        self.store_end = self.live()
        self.save_delta()
        self.end = self.live()
        self.keep_copy("intact")
        self.member.kill()
        for path in pathlib.Path(bench.path("")).glob("*/member/wal/*"):
            os.truncate(path, WAL_BYTES)
        self.store.rename(bench.path("whole-store"))

    def live(self):
        for _ in range(self.random.randint(6, 12)):
            key, revision = b"/new/%d" % self.random.randrange(15), self.member.revision() + 1
            for _ in range(self.random.randrange(4)):
                self.update(key, b"conflict", 1)
            if key in self.values() and self.random.random() < 0.4:
                self.client.call("/v3/kv/deleterange", {"key": b64(key)})
            else:
                self.client.put(key, b"<%d>" % revision + b"v" * 300)
                self.puts.append(revision)
            self.truth[revision] = self.values()
        return revision

    def run(self, command, *words):
        return self.bench.rescue.run(command, str(self.data), "--from", str(self.store), "--json", *words)

    def damage(self, database, log, store):
        """Returns the revisions that the member's intact parts reach, and that the store names."""
        self.go_back_to("intact")
        outdated = pathlib.Path(self.bench.path("outdated"))
        path, = self.data.glob("member/wal/*.wal")
        for state, file in ((database, pathlib.Path(self.member.backend)), (log, path)):
            if state == "outdated":
                shutil.copy(outdated / file.relative_to(self.data), file)
            elif state == "missing":
                file.unlink()
        if database == "corrupt":
            self.damage_database(is_lost=False)
        elif database == "short":
            os.truncate(self.member.backend, 4096 * self.random.randint(3, 8))
        cut = self.random.choice(self.puts[3:])
        if log in ("corrupt", "short"):
            self.damage_wal(b"<%d>" % cut, is_cut=log == "short")

        shutil.rmtree(self.store, ignore_errors=True)
        shutil.copytree(self.bench.path("whole-store"), self.store)
        deltas = sorted(self.store.glob("v2/Incr-*"))
        victim = self.random.choice(deltas)
        if store == "corrupt":
            victim.write_bytes(victim.read_bytes().replace(b"dnZ2", b"dnZ3", 1))
        elif store == "short":
            os.truncate(victim, victim.stat().st_size // 2)
        for file in {"outdated": deltas[-1:], "missing": list(self.store.glob("v2/*"))}.get(store, ()):
            file.unlink()

        shutil.rmtree(self.bench.path("damaged"), ignore_errors=True)
        folder.copy_folder(str(self.data), self.bench.path("damaged"))
        ends = {"intact": self.end, "outdated": self.outdated_end}
        on_disk = max(ends.get(database, 0), {**ends, "short": cut - 1, "corrupt": cut - 3}.get(log, 0))
        return on_disk, {"outdated": self.first_delta_end, "missing": 0}.get(store, self.store_end)

    def judge(self, what, plan, on_disk, wanted, asks_etcd):
        """Returns the revision that the result has."""
        values = read_member(self.data)
        reached = max((revision for revision, state in self.truth.items() if state == values), default=None)
        check(reached is not None, "%s: the result has a state that never existed" % what)
        check(reached >= wanted, "%s: the result has revision %d, and the store %d" % (what, reached, wanted))
        loss = plan["loss"] if plan else {"bound": "at-most", "writes": 0}
        check(loss["bound"] != "at-most" or on_disk - reached <= loss["writes"],
              "%s: %d writes are lost, but it states %s" % (what, on_disk - reached, loss))
        if asks_etcd:
            self.member.start()
            check(self.values() == values, "%s: etcd serves other keys than the judge has read" % what)
        return reached

    def interfaces(self):
        """Yields the name and the result of each run that writes, on a fresh copy of the damage."""
        def run_job():
            planned = self.run("plan", "--out", self.bench.path("job.json"), *self.identity)
            return planned if planned.status else self.bench.rescue.run("apply", self.bench.path("job.json"), "--json")

        runs = {"apply": lambda: self.run("apply", "--yes", *self.identity),
                "job": run_job,
                "initialize": lambda: self.run("initialize", "--yes", "--validation=full", *self.identity),
                "earlier point": lambda: self.run("apply", "--yes", "--to-revision=%d" % self.first_delta_end, *self.identity)}
        for name, run in runs.items():
            self.go_back_to("damaged")
            shutil.rmtree(str(self.data) + ".etcd-rescue", ignore_errors=True)
            before = folder.without_directory_times(folder.fingerprint(str(self.data)))
            done = run()
            after = folder.without_directory_times(folder.fingerprint(str(self.data)))
            check(done.status == 0 or not folder.differences(before, after), "%s has failed, and changed the data" % name)
            yield name, done


def check_states(outage, states, counts):
    on_disk, in_store = outage.damage(*states)
    planned = outage.run("plan", *outage.identity).json().get("plan")
    ways = outage.run("backups").json().get("backups", {}).get("ways_out")
    if planned:
        check([way["kind"] for way in ways] == [way["kind"] for way in planned["ways_out"]],
              "%s: backups lists %s, and plan %s" % (states, ways, planned["ways_out"]))
    for name, done in outage.interfaces():
        what = "%s with %s" % (name, states)
        if done.status != 0:
            check(states[2] not in ("intact", "outdated"), "%s: %s" % (what, done.describe()))
            check("differs from the plan" not in done.stdout, "%s: %s" % (what, done.describe()))
            counts["refused"] += 1
            continue
        answer = done.json().get("initialize", done.json())
        if states == ("missing",) * 3:
            check("plan" not in answer, what + " is a new installation")
            continue
        asks_etcd = counts["results"] % 9 == 0
        wanted = outage.first_delta_end if name == "earlier point" else in_store
        if "plan" not in answer and "later backups cannot be restored" in answer["reason"]:
            wanted = answer["backup_revision"]
        reached = outage.judge(what, answer.get("plan"), on_disk, wanted, asks_etcd)
        counts.update({"results": 1, "repairs": answer.get("repaired", False), "confirmed by etcd": asks_etcd})
        if name == "earlier point":
            check(outage.truth[reached] == outage.truth[wanted], "%s: the result has revision %d" % (what, reached))
        elif name != "initialize" and planned:
            check(answer["plan"]["loss"] == planned["loss"], "%s: plan has stated another loss" % what)
        elif name == "initialize" and ways and ways[0]["lossless"]:
            check(reached >= on_disk, "%s loses writes, although %s" % (what, ways[0]))
            check(not answer["restored"] or ways[0]["kind"] == "restore", "%s ignores the repair" % what)


def ways_out(bench, version, was_restored):
    outage, counts = Outage(bench, version, was_restored), collections.Counter()
    combinations = [states for states in itertools.product(STATES, repeat=3) if states not in ALWAYS]
    for _, states in [(None, it) for it in ALWAYS] + sample.take([(was_restored, it) for it in combinations], 10):
        check_states(outage, states, counts)
    return ", ".join("%d %s" % (count, name) for name, count in counts.items())


def groups():
    return [versions.group("ways-out-whole-wal", ways_out, was_restored=False),
            versions.group("ways-out-purged-wal", ways_out, was_restored=True)]
