"""Who writes a backup store: etcd-backup-restore itself, or an imitation that takes no time.

Both do what its `server` does for one etcd (v0.43.0, pkg/server/backuprestoreserver.go, pkg/snapshot/snapshotter): at its start it goes on from the
object with the highest revision; a full when there is none, or one is due. The imitation has a clock of its own, and knows the events from who
made them. `--long` runs the real one, which also shows that the imitation is right: the same judge takes both.
"""

import gzip
import hashlib
import json
import os
import re
import shutil
import signal
import subprocess
import time
import urllib.error
import urllib.request

from bench import check, process
from etcdlab import LabError
from etcdlab.client import b64

NAME = re.compile(r"(Full|Incr)-(\d{8,})-(\d{8,})-(\d+)(\.gz)?$")
CACHE = os.environ.get("ETCD_RESCUE_CACHE") or os.path.expanduser("~/.cache/etcd-rescue")
VERSION = "0.43.0"
SECONDS = 60


class Impossible(Exception):
    """This can't happen to this store."""


class Object:
    def __init__(self, path):
        self.path, self.name = path, os.path.basename(path)
        kind, first, last, created = NAME.match(self.name).groups()[:4]
        self.is_full, self.first, self.last, self.created = kind == "Full", int(first), int(last), int(created)


def objects(folder):
    """As etcdbrctl sorts them."""
    found = [Object(os.path.join(folder, name)) for name in os.listdir(folder) if NAME.match(name)]
    return sorted(found, key=lambda one: (one.last, one.created))


def newest_set(folder):
    """(the full with the highest revision, the deltas after it), as etcdbrctl restores it."""
    found = objects(folder)
    last = max((n for n, each in enumerate(found) if each.is_full), default=None)
    return (None, []) if last is None else (found[last], found[last + 1:])


def collect_garbage(folder, kept):
    """Policy LimitBased."""
    found = objects(folder)
    fulls = [n for n, each in enumerate(found) if each.is_full]
    for number, each in enumerate(found):
        newer = sum(full > number for full in fulls)
        if fulls and (each.is_full and newer >= kept or not each.is_full and newer):
            os.remove(each.path)


def write_event(event):
    """mvccpb.Event as Go's encoding/json writes it."""
    kv = {"key": b64(event.key)}
    if event.value is not None:
        kv["create_revision"] = event.created
    kv["mod_revision"] = event.revision
    if event.value is not None:
        kv.update(version=event.version, value=b64(event.value))
    return {"etcdEvent": {**({} if event.value is not None else {"type": 1}), "kv": kv}, "time": "2026-12-21T05:00:00Z"}


def went_back(life, last):
    """Etcd is at an older state than the store. `etcdbrctl snapshot` starts with a full; `server` waits until it is beyond the last revision, and goes
    on from there as if nothing had happened."""
    if last <= life.past.last:
        return False
    if life.random.random() < 0.5:
        return True
    life.write(last - life.past.last + life.random.randint(1, 20))
    return False


class Imitation:
    """`life` has the etcd, its clients' events and the clock."""

    def __init__(self, life, folder):
        self.life, self.folder = life, folder
        full, deltas = newest_set(folder)
        self.last = deltas[-1].last if deltas else full.last if full else 0
        if full is None or went_back(life, self.last):
            self.full()
        else:
            self.delta()

    def _save(self, kind, first, last, data):
        name = "%s-%08d-%08d-%d.gz" % (kind, first, last, self.life.clock)
        with open(os.path.join(self.folder, name), "wb") as file:
            file.write(gzip.compress(data + hashlib.sha256(data).digest(), 1))

    def full(self):
        # The name is made first, and others may write meanwhile.
        self.last = self.life.past.last
        if self.life.random.random() < 0.3:
            self.life.write(self.life.random.randint(1, 5))
        self._save("Full", 0, self.last, self.life.etcd.client.snapshot())

    def delta(self):
        events = [event for revision in range(self.last + 1, self.life.past.last + 1) for event in self.life.past.events[revision]]
        if events:
            text = json.dumps([write_event(event) for event in events], separators=(",", ":")).encode()
            self._save("Incr", self.last + 1, events[-1].revision, text)
            self.last = events[-1].revision

    def compact(self):
        """Starts a compaction job; what it returns ends it. The real one compacts and defragments, too."""
        self.delta()
        last, data = self.last, self.life.etcd.client.snapshot()
        return lambda: self._save("Full", 0, last, data)

    def copy(self, target):
        shutil.copytree(os.path.dirname(self.folder), target)

    def restore(self, member):
        raise Impossible

    def stop(self):
        pass


def program():
    """etcd-backup-restore, as ../kubernetes/install keeps it; None where it was never built."""
    path = os.path.join(CACHE, "packages", "etcd-backup-restore", VERSION, "etcd-backup-restore")
    path = os.environ.get("ETCD_BACKUP_RESTORE", path)
    return path if os.access(path, os.X_OK) else None


class Real:
    def __init__(self, life, folder):
        self.life, self.folder = life, folder
        home, container, prefix, _ = folder.rsplit("/", 3)
        self.home = home
        self.store = ["--storage-provider=Local", "--store-container=" + container, "--store-prefix=" + prefix]
        self.port = process.reserve_ports()
        self.log = life.bench.path("snapshotter-%d.log" % self.port)
        self.serves = not went_back(life, max((each.last for each in objects(folder)), default=0))
        # It reads how many members there are.
        self.configuration = life.bench.path("etcd-%d.yaml" % self.port)
        with open(self.configuration, "w", encoding="ascii") as file:
            file.write("initial-cluster: one=%s\n" % life.etcd.peer_url)
        server = ("--server-port=%d" % self.port, "--service-endpoints=" + life.etcd.url, "--data-dir=" + life.etcd.data_dir,
                  "--reelection-period=1100ms", "--delta-snapshot-period=1h")
        self.process = self._run(
            *(("server", *server) if self.serves else ("snapshot", "--delta-snapshot-period=1s")), "--endpoints=" + life.etcd.url,
            "--insecure-transport", "--schedule=0 0 1 1 *", "--garbage-collection-period=24h", "--compress-snapshots", "--compression-policy=gzip",
            "--snapstore-temp-directory=" + self._temporary())
        self.delta()

    def _temporary(self):
        path = self.life.bench.path("temporary-%d-%d" % (self.port, time.monotonic_ns()))
        os.makedirs(path)
        return path

    def _run(self, *arguments, prefix=None):
        store = self.store if prefix is None else [*self.store[:2], "--store-prefix=" + prefix]
        with open(self.log, "ab") as log:
            return subprocess.Popen([program(), *arguments, *store], stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                    env={**process.environment(), "HOME": self.home, "POD_NAME": "etcd-0", "POD_NAMESPACE": "default", "ETCD_CONF": self.configuration}, cwd=self.life.bench.work)

    def _ask(self, kind):
        """It answers 503 before it leads."""
        try:
            with urllib.request.urlopen("http://127.0.0.1:%d/snapshot/%s" % (self.port, kind), timeout=SECONDS) as answer:
                return answer.status == 200
        except urllib.error.HTTPError as error:
            error.close()
        except OSError:
            pass
        return False

    def _until(self, is_done):
        for _ in range(SECONDS * 10):
            if is_done():
                return
            check(self.process.poll() is None, "etcd-backup-restore has ended: see " + os.path.basename(self.log))
            time.sleep(0.1)
        raise LabError("etcd-backup-restore makes no snapshot")

    def full(self):
        if self.serves:
            self._until(lambda: self._ask("full"))
        else:
            self.delta()

    def delta(self):
        if self.serves:
            self._until(lambda: self._ask("delta"))
        else:
            self._until(lambda: any(each.last == self.life.past.last and self.life.made.get(each.name, self.life.past) is self.life.past
                                    for each in objects(self.folder)))

    def compact(self):
        self.delta()
        job = self._run("compact", "--data-dir=" + self.life.bench.path("compacted-%d" % time.monotonic_ns()), "--defragment=false",
                        "--restoration-temp-snapshots-dir=" + self._temporary(), "--snapstore-temp-directory=" + self._temporary())

        def end():
            if job.wait(SECONDS):
                with open(self.log, encoding="utf-8") as log:
                    check("mismatched event revision" in log.read(), "the compaction job failed")
                # Another one has made deltas meanwhile that overlap: no full comes of this.
                raise Impossible
        return end

    def copy(self, target):
        source = ["--source-" + option[2:] for option in self.store]
        done = self._run("copy", *source, "--snapstore-temp-directory=" + self._temporary(), prefix=os.path.basename(target))
        check(done.wait(SECONDS) == 0, "the copy failed")

    def restore(self, member):
        """The newest state of the store, as it sees it, as a member's."""
        done = self._run("restore", "--data-dir=" + member.data_dir, "--name=one", "--initial-cluster=one=" + member.peer_url,
                         "--initial-advertise-peer-urls=" + member.peer_url, "--restoration-temp-snapshots-dir=" + self._temporary(),
                         "--snapstore-temp-directory=" + self._temporary())
        check(done.wait(SECONDS) == 0, "the restore failed")

    def stop(self):
        self.process.send_signal(signal.SIGKILL)
        self.process.wait()
