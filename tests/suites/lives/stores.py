"""Backup stores with random pasts: snapshots, deltas, compaction jobs that end late, garbage collection, restarts, restores to older states,
copies, and two that write at once. What `apply --from` brings must be the newest state that the store holds, or the program says what is missing.

Every write is known, and every object's content by who made it when: so the judge knows of each object to which pasts it belongs, and how far
those of the newest past lead, without reading any of them.
"""

import collections
import contextlib
import gzip
import os
import shutil
import sys

from bench import check, versions
from etcdlab import Skipped
from etcdlab.bolt import Backend
from etcdlab.client import b64, revision_of
from etcdlab.wal import first
from member import Member
from snapshotters import Imitation, Impossible, Real, collect_garbage, newest_set, objects, program

BEGAN = 1797570000
Event = collections.namedtuple("Event", "revision key value created version")


class Past:
    """What etcd has acknowledged: events by revision. Pasts that part share the events from before."""

    def __init__(self, events=None):
        self.events = events or {1: []}

    @property
    def last(self):
        return max(self.events)

    def until(self, revision):
        return Past({each: events for each, events in self.events.items() if each <= revision})

    def holds(self, other, revision):
        """Are both the same up to there?"""
        return revision <= self.last and self.events[revision] is other.events[revision]

    def state(self, revision):
        live = {}
        for each in range(1, revision + 1):
            for event in self.events[each]:
                live.pop(event.key, None)
                if event.value is not None:
                    live[event.key] = event
        return live


class Life:
    """An etcd, its past, and its store."""

    def __init__(self, bench, snapshotter):
        self.bench, self.random, self.clock, self.make = bench, bench.random, BEGAN, snapshotter
        self.version = versions.newest("3.5")
        self.past, self.number, self.made, self.told = Past(), 0, {}, []
        self.folder = bench.path("store", "etcd-main", "v2")
        os.makedirs(self.folder)
        self.etcd = Member(bench, self.version, "one")
        self.etcd.start()
        self.write(self.random.randint(1, 60))
        self.snapshotters = [self._new_snapshotter()]

    def _new_snapshotter(self):
        made = self.make(self, self.folder)
        self.note()
        return made

    def pass_time(self):
        self.clock += self.random.randint(1, 300)

    def note(self):
        """Whose the objects are that are new in the store."""
        for each in objects(self.folder):
            self.made.setdefault(each.name, self.past)

    def write(self, count):
        """Transactions of up to three keys."""
        live = self.past.state(self.past.last)
        for _ in range(count):
            revision, operations, events = self.past.last + 1, [], []
            for key in self.random.sample(range(60), self.random.choice((1, 1, 1, 2, 3))):
                key = b"/registry/%d" % key
                self.number += 1
                if key in live and self.random.random() < 0.25:
                    operations.append({"requestDeleteRange": {"key": b64(key)}})
                    events.append(Event(revision, key, None, 0, 0))
                    del live[key]
                    continue
                value, before = b"%d " % self.number * self.random.randrange(1, 40), live.get(key)
                operations.append({"requestPut": {"key": b64(key), "value": b64(value)}})
                live[key] = Event(revision, key, value, before.created if before else revision, before.version + 1 if before else 1)
                events.append(live[key])
            check(revision_of(self.etcd.client.txn([], operations)) == revision, "the test itself: somebody else writes")
            self.past.events[revision] = events

    def newest_state(self):
        """The past that etcd-backup-restore would restore, and how far. Of objects of several pasts it makes one that nobody had; and it ends at deltas
        that overlap."""
        full, deltas = newest_set(self.folder)
        last = (deltas or [full])[-1]
        past = self.made[last.name]
        overlap = any(each.first <= before.last for before, each in zip(deltas, deltas[1:]))
        if overlap or not all(past.holds(self.made[each.name], each.last) for each in (full, *deltas)):
            raise Impossible
        return past, last.last

    # ---- what happens ----

    def delta(self):
        self.write(self.random.randint(1, 40))
        self.random.choice(self.snapshotters).delta()

    def full(self):
        self.write(self.random.randint(0, 20))
        self.random.choice(self.snapshotters).full()

    def compaction(self):
        """Ends after newer deltas were made."""
        # The job begins with what is there then, and ends at deltas that overlap.
        self.snapshotters[0].delta()
        self.note()
        if not self.past.holds(*self.newest_state()):
            raise Impossible
        end = self.snapshotters[0].compact()
        for _ in range(self.random.randint(0, 3)):
            self.pass_time()
            self.delta()
        self.pass_time()
        end()

    def garbage(self):
        collect_garbage(self.folder, self.random.randint(1, 3))

    def restart(self):
        self.stop()
        self.write(self.random.randint(0, 30))
        self.snapshotters = [self._new_snapshotter()]

    def second(self):
        self.snapshotters.append(self._new_snapshotter())

    def restore(self):
        """By etcd's own tool, to one of the fulls; not the latest, mostly."""
        full = self.random.choice([each for each in objects(self.folder) if each.is_full])
        self.stop()
        self.etcd.stop()
        name = "restored-%d" % self.clock
        snapshot = self.bench.path(name + ".db")
        with gzip.open(full.path) as packed, open(snapshot, "wb") as file:
            shutil.copyfileobj(packed, file)
        old, self.etcd = self.etcd, Member(self.bench, self.version, name)
        self.bench.snapshot_restore(snapshot, self.version, self.etcd.data_dir, "one", self.etcd.peer_url)
        self.etcd.start()
        self.past = self.made[full.name].until(self.etcd.revision())
        shutil.rmtree(old.data_dir)
        self.write(self.random.randint(1, 80))
        self.snapshotters = [self._new_snapshotter()]

    def copy(self):
        """To another bucket, where it goes on."""
        self.stop()
        prefix = os.path.dirname(self.folder)
        self.snapshotters[0].copy(prefix + "-copy")
        shutil.rmtree(prefix)
        os.rename(prefix + "-copy", prefix)
        self.snapshotters = [self._new_snapshotter()]

    def recover(self):
        """All is lost but the store, and etcd-backup-restore brings back what it takes for the newest state."""
        past, _ = self.newest_state()
        member = Member(self.bench, self.version, "recovered-%d" % self.clock)
        self.snapshotters[0].restore(member)
        self.stop()
        self.etcd.stop()
        self.etcd = member
        member.start()
        self.past = past.until(member.revision())
        self.snapshotters = [self._new_snapshotter()]

    def stop(self):
        for each in self.snapshotters:
            each.stop()

    def live(self):
        events = (Life.delta, Life.delta, Life.delta, Life.full, Life.compaction, Life.garbage, Life.restart, Life.second, Life.restore,
                  Life.recover, Life.copy)
        for _ in range(self.random.randint(3, 12)):
            event = self.random.choice(events)
            self.pass_time()
            with contextlib.suppress(Impossible):
                event(self)
                self.told.append(event.__name__)
            self.note()
        self.stop()
        self.etcd.stop()


def reaches(bench, each):
    """The last revision in it, which may be beyond that in a full's name; 0 of half an object, as whoever was killed while he wrote leaves it."""
    path = bench.path("unpacked")
    with contextlib.suppress(EOFError, gzip.BadGzipFile), gzip.open(each.path) as packed, open(path, "wb") as file:
        shutil.copyfileobj(packed, file)
        file.flush()
        if os.path.getsize(path):
            return max(int.from_bytes(key[:8], "big") for key in Backend(path).bucket("key")) if each.is_full else each.last
    return 0


def reachable(bench, found, made, past):
    """How far the objects of a past lead."""
    ends = {each.name: reaches(bench, each) for each in found}
    mine = [each for each in found if ends[each.name] and past.holds(made[each.name], ends[each.name])]
    reached = max((each.last for each in mine if each.is_full), default=0)
    for each in mine:
        if reached and not each.is_full and each.first <= reached + 1:
            reached = max(reached, each.last)
    return reached


def restored(data_dir):
    """(revision, {key: event}) of a backend."""
    records = Backend(os.path.join(data_dir, "member", "snap", "db")).bucket("key")
    live, revision = {}, 1
    for key, value in sorted(records.items()):
        name = first(value, 1, b"")
        if not name:  # a raised revision
            continue
        revision = int.from_bytes(key[:8], "big")
        live.pop(name, None)
        if len(key) == 17:
            live[name] = Event(first(value, 3), name, first(value, 5, b""), first(value, 2), first(value, 4))
    return revision, live


def judge(bench, life):
    """What the program makes of the store; returns a summary."""
    found = objects(life.folder)
    print("\n".join("%s  past of %d, %x" % (each.name, life.made[each.name].last, id(life.made[each.name].events[min(each.last, life.made[each.name].last)]) & 0xffff)
                    for each in found), file=sys.stderr)
    # A compaction job is done late: the newest is who went on last.
    newest = max(found, key=lambda each: (each.created, each.last))
    past = life.made[newest.name]
    best = reachable(bench, found, life.made, past)
    promised = max(each.last for each in found if past.holds(life.made[each.name], each.last))
    target = bench.path("new")
    arguments = ("--data-dir", target, "--from", os.path.dirname(life.folder), "--name", "one", "--peer-url", "http://127.0.0.1:2380", "--json")
    plan = bench.rescue.run("plan", *arguments)
    done = bench.rescue.run("apply", *arguments, "--yes")
    check((plan.status == 0) == (done.status == 0), "plan and apply disagree: %s; %s" % (plan.describe(), done.describe()))
    said = plan.stdout + plan.stderr
    if done.status:
        check(best < promised, "all up to revision %d is there: %s" % (best, done.describe()))
        check("--to-revision" in said, "no way out: " + plan.describe())
        return "refused, as revisions up to %d lead to no end: %s" % (promised, done.stderr.strip().splitlines()[0])
    revision, live = restored(target)
    whose = next((each for each in (past, life.past, *life.made.values()) if revision <= each.last and each.state(revision) == live), None)
    check(whose, "revision %d is a state that no etcd ever had" % revision)
    if whose is past or past.holds(whose, revision):
        check(revision >= best, "ends with revision %d, the store has %d" % (revision, best))
    else:
        check(best < promised and "revision" in said, "revision %d is of a past that was left; the newest reaches %d" % (revision, best))
    return "revision %d of %d, from %d objects" % (revision, life.past.last, len(found))


def store(bench, snapshotter):
    life = Life(bench, snapshotter)
    try:
        life.live()
        return "%s: %s" % (", ".join(life.told), judge(bench, life))
    except Exception:
        # Also of what went wrong while it lived.
        shutil.copytree(os.path.dirname(life.folder), bench.path("failed-store"), dirs_exist_ok=True)
        print("it lived through: " + ", ".join(life.told), file=sys.stderr)
        raise


def imitated(bench):
    return store(bench, Imitation)


def real(bench):
    if not program():
        raise Skipped("etcd-backup-restore is not installed; tests/run kubernetes builds it")
    return store(bench, Real)


def groups():
    """Each number is another random store."""
    return [{"store-imitated-%d" % number: imitated} for number in range(3)] + [{"store": real}]
