"""Gives a new cluster the history of one that has served Kubernetes for a while.

Afterwards it has over 10,000 Raft entries and a Raft snapshot, so that a new member receives the
leader's database. Its first WAL segment is purged, and it has been compacted repeatedly. Nearly all
revisions are heartbeats, and a few are objects.

The running cluster is aged, which takes about 1 s of CPU time for each member. Cached data would not
fit: its member IDs, WAL and snapshots depend on the peer URLs and on the order of joining, which
differ between the cases.
"""

import contextlib
import fcntl
import os
import pathlib

from . import check, wal
from .descriptors import borrowed_descriptor
from .pipeline import field
from .waiting import wait_until

SNAPSHOT_COUNT = 10000  # as kubeadm sets it; no member may have a higher one
PERIODS, PERIODS_IN_WAL = 14, 4  # A period is the five minutes between two compactions.
REVISIONS_IN_PERIOD = 450
KEPT_SNAPSHOTS = 5  # etcd's default for --max-snapshots
FIRST_SEGMENT = "%016x-%016x.wal" % (0, 0)
SEGMENT_BYTES = 64_000_000
# Together with the earlier periods, these just fill a WAL segment.
CONFLICTS, CONFLICT_BYTES = 3940, 16000

LEASES = ("kube-node-lease/node-0", "kube-node-lease/node-1", "kube-node-lease/node-2",
          "kube-system/kube-controller-manager", "kube-system/kube-scheduler")
KINDS = (("v1", "Secret"), ("v1", "ConfigMap"), ("apps/v1", "Deployment"))


def _put_request(api_version, kind, path, generation):
    """The value is an object with only metadata, encoded as the API server does it."""
    namespace, name = path.encode().split(b"/")
    metadata = field(1, name) + field(3, namespace) + field(7, generation)
    type_meta = field(1, api_version.encode()) + field(2, kind.encode())
    return (field(1, f"/registry/{kind.lower()}s/{path}".encode())
            + field(2, b"k8s\0" + field(1, type_meta) + field(2, field(1, metadata))))


def _node_report(name, generation):
    """A kubelet rewrites its Node every five minutes, without a lease."""
    body = field(1, field(1, b"v1") + field(2, b"Node")) + field(2, field(1, field(1, name) + field(7, generation)))
    return field(1, b"/registry/minions/" + name) + field(2, b"k8s\0" + body)


def _heartbeat(revision):
    return _put_request("coordination.k8s.io/v1", "Lease", LEASES[revision % len(LEASES)], revision)


class _History:
    """Repeats the requests that fail, because a busy cluster may elect another leader."""

    def __init__(self, pipeline):
        self._pipeline = pipeline

    def _call(self, method, request):
        return wait_until(method, lambda: self._pipeline.call(method, [request]))[0]

    def revision(self):
        return wal.first(wal.first(self._call("KV/Range", field(1, b"\0")), 1), 3)

    def add_period(self, number):
        """Like the API server, it compacts up to the end of the previous period."""
        start = self.revision()

        def send_heartbeats():
            missing = range(self.revision(), start + REVISIONS_IN_PERIOD)
            return len(self._pipeline.call("KV/Put", map(_heartbeat, missing))) == len(missing)

        def compact():
            self._pipeline.call("KV/Compact", [field(1, start) + field(2, 1)])
            return not self._pipeline.call("KV/Range", [field(1, b"\0") + field(4, start - 1)])

        self._call("KV/Put", _put_request(*KINDS[number % len(KINDS)], f"default/app-{number}", 1))
        for node in range(3):
            self._call("KV/Put", _node_report(b"node-%d" % node, number))
        wait_until("the heartbeats", send_heartbeats)
        if number > 0:
            wait_until("a compaction", compact)

    def add_conflicts(self, size):
        """Updates that fail with a conflict take space in the WAL, but none in the database."""
        key = b"/registry/configmaps/default/large"
        has_version_1 = field(3, key) + field(4, 1)
        put = field(1, key) + field(2, b"x" * size)
        missing = [field(1, has_version_1) + field(2, field(2, put))] * CONFLICTS

        def send():
            del missing[:len(self._pipeline.call("KV/Txn", missing))]
            return not missing
        wait_until("the conflicts", send)


def _end_first_segments(history, wal_directories):
    """Makes each member start its second WAL segment.

    etcd does that when its file offset has passed the size of a segment. Moving the offset is much
    cheaper than replicating that much data. It leaves a gap, but only in the segment that is purged.
    """
    with contextlib.ExitStack() as stack:
        segments = [stack.enter_context(borrowed_descriptor(os.path.join(directory, FIRST_SEGMENT)))
                    for directory in wal_directories]
        if None in segments:
            history.add_conflicts(CONFLICT_BYTES)
            return
        history.add_conflicts(0)
        for segment in segments:
            os.lseek(segment, SEGMENT_BYTES, os.SEEK_SET)


def _purge_first_segment(directory):
    """Does what etcd does with its sixth-newest segment, whose lock a snapshot has released."""
    def lock():
        fcntl.lockf(segment, fcntl.LOCK_EX | fcntl.LOCK_NB)
        return True

    with open(os.path.join(directory, FIRST_SEGMENT), "r+b") as segment:
        wait_until("etcd to release " + segment.name, lock)
        check(sum(name.endswith(".wal") for name in os.listdir(directory)) > 1,
              "etcd has exited before it filled " + segment.name)
        os.remove(segment.name)


def _purge_snapshots(directory):
    """A small snapshot count leaves hundreds of files, which etcd purges only every 30 s."""
    for file in sorted(pathlib.Path(directory).glob("*.snap"))[:-KEPT_SNAPSHOTS]:
        file.unlink(missing_ok=True)


def compact_past_now(pipeline):
    """Lets two periods pass, after which no revision up to the present one is left to read."""
    history = _History(pipeline)
    for number in (PERIODS, PERIODS + 1):
        history.add_period(number)


def age(pipeline, directories):
    """Ages the cluster that `pipeline` is connected to. All of its members must be running.

    `directories` has the WAL directory and the snap directory of each member.
    """
    history = _History(pipeline)
    for number in range(PERIODS):
        if number == PERIODS - PERIODS_IN_WAL:
            _end_first_segments(history, [wal_directory for wal_directory, _ in directories])
        history.add_period(number)
    for wal_directory, snap_directory in directories:
        _purge_first_segment(wal_directory)
        _purge_snapshots(snap_directory)
