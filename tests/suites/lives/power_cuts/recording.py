"""Runs real etcd under load, and records every write of the first member to its files."""

import dataclasses
import time

from etcdlab import supervisors
from etcdlab.join import repeat

from . import files, members
from .load import Load

SCENES = {"young": 1, "old": 1, "segment": 1, "leader": 3, "follower": 3, "peers": 3}  # members
WRITES_PER_SECOND = 20
TRACE = "/root/trace"
MOMENT_OF_SUFFIX = {".snap": "snapshot", ".wal": "segment", ".snap.db": "received"}


@dataclasses.dataclass
class Recording:
    history: list  # of load.Write
    names: list  # of files.NameChange
    moments: list  # (time, kind): when etcd did something rare
    start: float
    end: float
    peers: list  # In the scene "peers", the intact disks of the other members.


def _start_all(rack, snapshot_count):
    timing = members.PATIENT if len(rack.machines) > 1 else ()
    for machine in rack.machines:
        members.start(machine, f"--snapshot-count={snapshot_count}", *timing)
    for machine in rack.machines:
        members.wait_until_serving(machine)


def _commit_and_kill(machines):
    for machine in machines:
        machine.client.call("/v3/maintenance/hash", {})
    for machine in machines:
        members.kill(machine)


def _live_before(rack, scene, load):
    """Gives the members a past with compactions and snapshots, and stops them."""
    subject = rack.machines[0]
    wal = subject.data / "member/wal"
    _start_all(rack, 100)
    for number in range(310):
        load.create("secrets" if number % 31 == 0 else "pods")
    load.write(100)
    if scene != "young":
        load.fill_wal(wal, -1000)
    load.compact()
    load.write(150)
    if scene == "segment":
        load.fill_wal(wal, 350_000)
    load.compact()
    load.write(110)
    if scene == "follower":
        # After their restart, the others no longer have the entries that this member lacks.
        _commit_and_kill([subject])
        members.wait_until_serving(rack.machines[1])
        load.write(130)
    _commit_and_kill([machine for machine in rack.machines if machine.runs_etcd()])
    for machine in rack.machines:
        for purged in sorted(machine.data.glob("member/wal/*.wal"))[:-1]:
            purged.unlink()


def _make_leader(rack, client):
    def transfer():
        target = client.status()["header"]["member_id"]
        for machine in rack.leaders():
            machine.client.call("/v3/maintenance/transfer-leadership", {"targetID": target})
    repeat("transfer the leadership", transfer)


def _write_steadily(load, subject, count):
    """Returns the moments of the rare events."""
    events = {680: ("compaction", load.compact), 800: ("burst", load.burst),
              880: ("compaction", load.compact),
              940: ("defragmentation",
                    lambda: subject.client.call("/v3/maintenance/defragment", {}))}
    moments, began = [], time.time()
    for number in range(count):
        if number in events:
            kind, action = events[number]
            action()
            moments.append((time.time(), kind))
        load.write(1)
        time.sleep(max(0.0, min(0.1, began + number / WRITES_PER_SECOND - time.time())))
    return moments


def _moments_in(names):
    for change in names:
        new = change.new or ""
        if change.when != files.BEFORE:
            yield from ((change.when, kind) for suffix, kind in MOMENT_OF_SUFFIX.items()
                        if new.endswith(suffix))
        if new.endswith("/db"):
            yield from ((when, "growth") for when, _ in change.file.lengths if when > change.when)


def record(rack, scene, draw):
    subject, *others = rack.machines
    load = Load(draw, (others[0] if scene == "follower" else subject).client)
    _live_before(rack, scene, load)

    reader = files.TraceReader(files.read_files(subject.data), supervisors.DATA)
    start = time.time()
    subject.supervisor.launcher = f"{files.TRACER} -o {TRACE}"
    _start_all(rack, 250 if scene == "segment" else 700)
    subject.supervisor.launcher = ""
    if others:
        _make_leader(rack, load.client)
        for machine in rack.machines:
            machine.client.timeout = 60
    moments = _write_steadily(load, subject, 500 if scene == "segment" else 1040)
    end = time.time()
    time.sleep(1.5)  # etcd commits once more, and must not be killed in the middle of a write.
    for machine in rack.machines:
        members.kill(machine)
    names = reader.read(subject.path(TRACE), subject.data)
    subject.path(TRACE).unlink()
    peers = [files.read_disk(machine.data) for machine in others if scene == "peers"]
    return Recording(load.history, names, sorted([*moments, *_moments_in(names)]), start, end, peers)
