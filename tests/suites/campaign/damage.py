"""Derives a data directory from a recording, a mix of faults and a seed.

A change to the order of the random draws changes every input, and so invalidates expected.json.
"""

import os
import random
from pathlib import Path

from etcdlab import bolt, wal
from etcdlab.wal import SECTOR

BLOCK = 4096
DATABASE_FAULTS = {"torn-commit": 16, "torn-commits": 20, "stale-page": 12, "zeroed-page": 12, "zeroed-run": 5,
                   "zeroed-sector": 5, "misdirected": 7, "lost-meta": 4, "truncated": 5, "old-file": 3,
                   "flipped-bit": 6, "live-copy": 10}
WAL_FAULTS = {"wal-tail": 4, "wal-hole": 4, "wal-bit": 2}
MIXES = ("damaged", "copied", "sound")


def draw_faults(recording, mix, rng):
    def pick(table):
        return rng.choices(list(table), table.values())

    if mix == "damaged":
        return rng.choices((pick(DATABASE_FAULTS), pick(WAL_FAULTS), pick(DATABASE_FAULTS) + pick(WAL_FAULTS),
                            pick(DATABASE_FAULTS) + pick(DATABASE_FAULTS)), (62, 8, 18, 12))[0]
    if mix == "copied":
        return ["slow-copy"]
    return pick({"killed": 2, "interrupted-commit": 4, "interrupted-compaction": 12 * bool(recording.compacting),
                 "interrupted-defragmentation": 2 * bool(recording.defragmenting),
                 "uninstalled-snapshot": 2 * bool(recording.replaced)})


class Disk:
    """The files at one moment. Each fault is a method, and adds to `notes` what it did."""

    def __init__(self, recording, mix, seed):
        self.recording, self.mix, self.seed, self.notes = recording, mix, seed, []
        rng = self.rng = random.Random(f"{recording.name} {seed}" + (f" {mix}" if mix != "damaged" else ""))
        self.faults, self.page_size = draw_faults(recording, mix, rng), recording.page_size
        self.choose_moment()
        self.pages, self.wal = list(self.now.pages), bytearray(recording.wal[:self.moment.wal_size])
        self.snaps = {name: recording.snaps[name] for name in self.moment.snaps}
        self.database_name = "db"
        self.buckets, self.applied = recording.layout(self.moment.database)
        self.used = sorted(set().union(*self.buckets.values()))
        self.backup = rng.choice([pages for moment, pages in recording.backups if moment <= self.number])
        self.way = rng.choices(("in place", "merge", "from copy"), (20, 20, 60) if mix == "copied" else (55, 25, 20))[0]
        for fault in sorted(self.faults, key=lambda it: (it == "truncated") - (it == "live-copy")):
            getattr(self, fault.replace("-", "_"))()

    def choose_moment(self):
        recording = self.recording
        special = {"interrupted-compaction": recording.compacting, "uninstalled-snapshot": [0],
                   "interrupted-defragmentation": [it[0] for it in recording.defragmenting]}.get(self.faults[0])
        needs_previous = {"torn-commit", "interrupted-commit", "interrupted-compaction"} & set(self.faults)
        while True:
            self.number = self.rng.choice(special) if special else self.rng.randrange(30, len(recording.moments))
            self.moment = recording.moments[self.number]
            self.now = recording.databases[self.moment.database]
            self.past = [it for it in recording.databases[:self.moment.database] if it.generation == self.now.generation]
            has_previous = self.past and self.past[-1].transaction + 1 == self.now.transaction
            if (len(self.past) > 1 or self.mix == "sound") and (has_previous or not needs_previous):
                return

    def former(self, database, page):
        return database.pages[page] if page < len(database.pages) else bytes(self.page_size)

    def put(self, page, content, how):
        owner = next((name or "root" for name, pages in self.buckets.items() if page in pages), "free")
        self.notes.append(f"page {page} ({'meta' if page < 2 else owner}): {how}")
        if page < len(self.pages):
            self.pages[page] = content

    def put_former(self, page, source):
        self.put(page, self.former(source, page), f"as {self.now.transaction - source.transaction} commits ago")

    def zero(self, page):
        self.put(page, bytes(self.page_size), "zeroed")

    def some_page(self):
        """Pages outside the key bucket are few, and matter more."""
        others = [page for page in self.used if page not in self.buckets["key"]]
        return self.rng.choice(others if self.rng.random() < 0.08 else self.used)

    def changed_since(self, database):
        return [page for page in range(2, len(self.now.pages)) if self.former(database, page) != self.now.pages[page]]

    # The disk has no fault.

    def killed(self):
        """etcd ended between two commits."""

    def unwritten_among(self, changed):
        """A kill leaves the last pages unwritten, and a power cut any of them."""
        count = self.rng.randrange(len(changed) + 1)
        return self.rng.choice(([], changed[count:], self.rng.sample(changed, count), self.rng.sample(changed, len(changed) // 2)))

    def interrupted_commit(self):
        """etcd was killed, or lost power, before it wrote the meta page."""
        buckets, applied = self.recording.layout(self.moment.database - 1)
        changed = self.changed_since(self.past[-1])
        # A recording may show pages of the commit after this one, too. Only that can reuse the previous tree.
        reused = sorted(set().union(*buckets.values()).intersection(changed))
        for page in [0, 1] + self.unwritten_among(changed) + reused:
            self.put(page, self.former(self.past[-1], page), "not written yet")
        # etcd takes a Raft snapshot only after the commit.
        self.snaps = {name: it for name, it in self.snaps.items() if int(name[17:33], 16) <= applied}
        del self.wal[min((it.start for it in self.recording.records if it.kind == wal.SNAPSHOT and it.index > applied),
                         default=len(self.wal)):]

    interrupted_compaction = interrupted_commit

    def interrupted_defragmentation(self):
        _, name, pages = self.rng.choice(self.recording.defragmenting)
        unwritten = set(self.unwritten_among(list(range(2, len(pages)))))
        self.snaps[name] = b"".join(bytes(len(page)) if n in unwritten else page for n, page in enumerate(pages))

    def uninstalled_snapshot(self):
        """The leader's snapshot has arrived, and etcd has not renamed it yet."""
        self.database_name = max(self.snaps)[17:] + ".db"
        self.snaps["db"] = b"".join(self.recording.replaced)

    # The files were copied while etcd ran.

    def copy_during(self, commits, position):
        """Reads the database from front to back. position(share of the file) is the share of the commits by then."""
        window = self.past[-commits:] + [self.now]
        count = len(window[0].pages)
        self.pages = [self.former(window[position(page, count, len(window))], page) for page in range(count)]
        self.notes.append(f"the database was read during {self.now.transaction - window[0].transaction} commits")
        if self.rng.random() < 0.5:
            before = [it for it in self.recording.moments if it.database <= self.moment.database - len(window) + 1]
            del self.wal[self.rng.choice(before[-10:]).wal_size:]
            self.notes.append("the WAL was read first")

    def live_copy(self):
        """tar or rsync reads the database while etcd commits, and the WAL before or after that."""
        self.copy_during(self.rng.choice((1, 2, 3, 5, 10, 20)), lambda page, pages, commits: page * commits // pages)

    def slow_copy(self):
        """The same over more commits, and with pauses, as through a pipe to another machine."""
        pauses = sorted(self.rng.random() ** self.rng.choice((1, 4)) for _ in range(self.rng.choice((1, 2, 5, 50))))
        self.copy_during(self.rng.choice((2, 3, 5, 10, 30, 100)), lambda page, pages, commits: (
            0 if page < 2 else sum(pause * pages <= page for pause in pauses) * (commits - 1) // len(pauses)))

    # The disk has lost or changed data.

    def tear(self, window):
        """The meta pages have arrived, but some other pages hold what they held during the window."""
        changed = self.changed_since(window[0])
        count = self.rng.choice((1, 1, 2, 4, len(changed) // 2 + 1, len(changed)))
        for page in self.rng.sample(changed, min(len(changed), count)):
            self.put_former(page, self.rng.choice([it for it in window if self.former(it, page) != self.now.pages[page]]))

    def torn_commit(self):
        self.tear(self.past[-1:])

    def torn_commits(self):
        self.tear(self.past[-self.rng.choice((2, 2, 3, 5, 10)):])

    def stale_page(self):
        """A write was lost at any time in the past."""
        candidates = [page for page in self.used if self.former(self.past[0], page) != self.now.pages[page]]
        for page in self.rng.sample(candidates, min(len(candidates), self.rng.choice((1, 1, 1, 2)))):
            self.put_former(page, next(it for it in reversed(self.past) if self.former(it, page) != self.now.pages[page]))

    def zeroed_page(self):
        for _ in range(self.rng.choice((1, 1, 2, 4))):
            self.zero(self.some_page())

    def zeroed_run(self):
        first = self.some_page()
        for page in range(first, min(len(self.pages), first + self.rng.choice((4, 16, 32)))):
            self.zero(page)

    def zeroed_sector(self):
        page, at = self.some_page(), self.rng.randrange(0, self.page_size, SECTOR)
        content = self.now.pages[page]
        self.put(page, content[:at] + bytes(SECTOR) + content[at + SECTOR:], f"sector at {at} zeroed")

    def misdirected(self):
        """A write went to the wrong page, so its own page may be stale too."""
        source, target = self.rng.choice(self.used), self.some_page()
        self.put(target, self.now.pages[source], f"holds page {source}")
        if self.rng.random() < 0.5 and source != target:
            self.put(source, self.former(self.past[0], source), "stale")

    def lost_meta(self):
        newest = bolt.newest_meta(b"".join(self.now.pages[:2])).slot
        choice, source = self.rng.random(), self.rng.choice(self.past[-6:])
        for page in [newest] if choice < 0.4 else (0, 1):
            if choice < 0.7:
                self.zero(page)
            else:
                self.put_former(page, source)

    def truncated(self):
        count = self.rng.choice((self.used[-1] - self.rng.randrange(4), self.rng.randrange(2, self.used[-1])))
        self.notes.append(f"{count} of {self.used[-1] + 1} pages are left")
        del self.pages[count:]

    def old_file(self):
        """No write to the database has arrived for some time."""
        source = self.rng.choice(self.past[-15:])
        self.notes.append(f"the whole file is as {self.now.transaction - source.transaction} commits ago")
        self.pages = [self.former(source, page) for page in range(len(self.pages))]

    def flipped_bit(self):
        page = self.some_page()
        content = bytearray(self.now.pages[page])
        at = self.rng.randrange(self.rng.choice((80, len(content.rstrip(b"\0")) or 1)))
        content[at] ^= 1 << self.rng.randrange(8)
        self.put(page, bytes(content), f"a bit of byte {at} flipped")

    def aligned(self, at, size):
        """Rounds an offset of the WAL down to a multiple of `size` within its file."""
        start = max(offset for _, offset in self.recording.segments if offset <= at)
        return start + (at - start) // size * size

    def wal_tail(self):
        at = self.aligned(max(len(self.wal) - self.rng.randrange(1, self.rng.choice((2000, 10000, 60000))), BLOCK), SECTOR)
        at = min(at, len(self.wal))
        self.notes.append(f"the last {len(self.wal) - at} bytes of the WAL are zeroed")
        self.wal[at:] = bytes(len(self.wal) - at)

    def place_in_wal(self):
        return max(len(self.wal) - self.rng.randrange(1, self.rng.choice((10000, 60000, len(self.wal)))), 0)

    def wal_hole(self):
        size = self.rng.choice((SECTOR, BLOCK, BLOCK, 4 * BLOCK))
        at = self.aligned(self.place_in_wal(), size)
        self.notes.append(f"{size} bytes of the WAL are zeroed at {at} of {len(self.wal)}")
        self.wal[at:at + size] = bytes(len(self.wal[at:at + size]))

    def wal_bit(self):
        at = self.place_in_wal()
        self.notes.append(f"a bit of the WAL is flipped at {at} of {len(self.wal)}")
        self.wal[at] ^= 1 << self.rng.randrange(8)

    # The result.

    def acceptable(self):
        """Returns the WAL entries at which the result may end. Writes that left no trace cannot be asked for."""
        whole, proven, reached = self.recording.wal, [0], 0
        is_prefix = whole.startswith(self.wal)
        for it in self.recording.records:
            if it.end > len(self.wal) or not (is_prefix or self.wal[it.start:it.end] == whole[it.start:it.end]):
                continue
            if it.kind == wal.HARD_STATE or (it.kind == wal.ENTRY and it.start == reached):
                proven.append(it.index)
            if it.start == reached:
                reached = it.end
        if self.pages == self.now.pages:
            proven.append(self.applied)
        last = max(self.recording.last_index(self.moment.wal_size), self.applied)
        return [index for index in range(max(proven), last + 1) if index in self.recording.truth]

    def write(self, directory):
        member = Path(directory, "member")
        (member / "snap").mkdir(parents=True, mode=0o700)
        (member / "wal").mkdir(mode=0o700)
        os.chmod(directory, 0o700)
        for name, content in {self.database_name: b"".join(self.pages), **self.snaps}.items():
            (member / "snap" / name).write_bytes(content)
        segments = [it for it in self.recording.segments if it[1] < len(self.wal)]
        for (name, start), (_, end) in zip(segments, segments[1:] + [("", None)]):
            with open(member / "wal" / name, "wb") as file:
                file.write(self.wal[start:end])
                if end is None:
                    file.truncate(64_000_000)
