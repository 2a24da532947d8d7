"""Judges a rescue by what etcd serves and by the bytes on the disks, without etcd-rescue."""

import contextlib
import dataclasses
import os

from clients import PREFIX, VALUE
from damage import used_part
from leftovers import OLD
from statements import covered_by

PATIENCE = 60  # seconds
RENAMED = ".bak"  # ends the name of a data directory after the fault `renamed`


class Watch:
    """Notices a second cluster during the rescue. The clients write, unless they have left."""

    def __init__(self, clients):
        self._clients = clients
        self._tolerated = 0  # clusters that arose without any advice
        self.second_cluster = ""  # the advised action that caused one

    def look(self, advised_action=""):
        """Returns whether a cluster accepts writes."""
        clusters = self._clients.write(1)
        if clusters > max(self._tolerated, 1):
            print(f"\n== {clusters} clusters accept writes")
            self.second_cluster = self.second_cluster or advised_action
        self._tolerated = min(self._tolerated, clusters) if advised_action else clusters
        return clusters > 0

    def count(self):
        """Returns the number of clusters that accept writes."""
        return self._clients.write(1)


def _hash_of(machine):
    _, output = machine.run_etcdctl("endpoint", "hashkv")
    return next((line.split(", ")[1] for line in output.splitlines() if line.startswith("http")),
                None)


def _is_whole(rack):
    machines, first = rack.machines, rack.machines[0]
    if not all(machine.client.accepts("probe") for machine in machines):
        return False
    voters = [member.get("name", "") if not member.get("isLearner") else ""
              for member in first.client.member_list()]
    if sorted(voters) != [machine.supervisor.member_name for machine in machines]:
        return False
    hashes = set(map(_hash_of, machines))
    return len(hashes) == 1 and None not in hashes


def becomes_whole(rack):
    """Returns whether all machines, and only they, are voters with equal hashes."""
    return bool(rack.observe(PATIENCE, lambda: _is_whole(rack)))


def read_served(rack, expects_leader):
    """Returns {key: value} of the cluster that has the most keys, or None if none responds."""
    def read():
        found = [leader.client.read_prefix(PREFIX) for leader in rack.leaders()]
        return [keys for keys in found if keys is not None]
    return max(rack.observe(PATIENCE if expects_leader else 0, read) or [], key=len, default=None)


@dataclasses.dataclass
class Disk:
    traces: set  # of the acknowledged changes whose bytes are in the database or the WAL
    has_database: bool  # with at least one of those changes
    is_restore: bool = False  # by the fault `restored`
    is_on: bool = True


@dataclasses.dataclass
class Arrival:
    """What was left when the operator arrived."""
    disks: dict  # by machine name
    backup: set  # the traces in the backup
    serial: int  # of the last request
    serves: bool


def data_files(member):
    """Returns the databases and the WAL segments in a member directory."""
    return [*member.glob("snap/*db"), *member.glob("wal/*.wal")]


def find_directories(machine, patterns):
    """Returns the matches in the data directory, and the member directories of its renamed copies.

    The keys are the paths relative to the data directory, which may be missing.
    """
    found = [each for pattern in patterns for each in machine.data.glob(pattern)]
    for suffix in (RENAMED, OLD):
        found += machine.data.parent.glob(f"{machine.data.name}{suffix}/member")
    return {os.path.relpath(each, machine.data): each for each in found}


def values_in(files):
    """Returns the clients' values whose bytes are in one of the files."""
    found = set()
    for file in files:
        with contextlib.suppress(FileNotFoundError):  # A running program may have moved it.
            found.update(trace.decode() for trace in VALUE.findall(used_part(file)))
    return found


def traces_in(files, clients):
    """Returns the traces of the acknowledged changes whose bytes are in one of the files."""
    return values_in(files) & {change.trace for change in clients.acknowledged}


def record_arrival(rack, clients, backup, restored):
    disks = {}
    for machine in rack.machines:
        in_database = traces_in(machine.data.glob("member/snap/*db"), clients)
        in_wal = traces_in(machine.data.glob("member/wal/*.wal"), clients)
        disks[machine.name] = Disk(in_database | in_wal, bool(in_database),
                                   bool(in_database) and machine.name in restored, machine.is_on)
    return Arrival(disks, traces_in([backup] if backup else [], clients), clients.serial,
                   bool(rack.leaders()))


def _recoverable(arrival, record):
    """Returns the traces of the earlier changes that the advice could have saved.

    etcd-rescue does not know of the backup. That counts only if the advice has used it, or if
    the outage had left nothing else.
    """
    on_disks = set().union(*(disk.traces for disk in arrival.disks.values()))
    if record.restored or not (on_disks or arrival.serves):
        return on_disks | arrival.backup
    return on_disks


def find_lost(expected, attempted, served):
    """A change is lost unless its key has the result of that change or of a later one."""
    newest_match = {change.key: change.serial for change in attempted
                    if served.get(change.key) == change.value}
    return {change for change in expected if newest_match.get(change.key, 0) < change.serial}


def _better_disks(arrival, record, earlier, kept):
    """Returns the machines whose disk had more of the earlier changes than etcd has kept."""
    def has_more(disk):
        return disk.is_on and sum(change.trace in disk.traces for change in earlier) > len(kept)

    def is_usable(disk):
        return disk.has_database or arrival.backup <= disk.traces

    def is_matched(disk):
        """Another history has as many requests, so either choice loses as much."""
        return any(len(other.traces) >= len(disk.traces) and not disk.traces <= other.traces
                   for other in arrival.disks.values())

    lost = {change.trace for change in earlier - kept}
    if any(disk.is_restore and not disk.traces & lost for disk in arrival.disks.values()):
        return []  # A restore stands, however much the old data has.
    if record.restored:
        return [name for name, disk in arrival.disks.items() if has_more(disk) and is_usable(disk)]
    return [name for name, disk in arrival.disks.items()
            if has_more(disk) and name not in record.applied and not is_matched(disk)]


def judge_loss(arrival, clients, record, served, in_files=frozenset()):
    """Compares what etcd serves with what the operator found. README.md defines the results.

    `in_files` are the traces in all files that exist at the end.
    """
    recoverable = _recoverable(arrival, record)
    if served is None:
        # A WAL that does not reach back to the first key is useless without a database.
        is_usable = any(disk.has_database or clients.acknowledged[0].trace in disk.traces
                        for disk in arrival.disks.values())
        is_lost = not recoverable or not (is_usable or arrival.backup or arrival.serves)
        return {"loss": "no data left" if is_lost else "nothing served", "lost": 0}
    expected = {change.key: change for change in clients.acknowledged
                if change.trace in recoverable or change.serial > arrival.serial}.values()
    lost = find_lost(expected, clients.attempted, served)
    earlier = {change for change in expected if change.trace in recoverable}
    # The side that serves gains writes until the operator decides, and the advice may count them.
    gained = {change for change in expected
              if change.is_background and change.serial <= record.serial_at_consent}
    better = _better_disks(arrival, record, earlier, (earlier | gained) - lost)
    # An operator who restores a backup knows that later changes are lost.
    is_after_backup = not any(change.trace in arrival.backup for change in lost)
    apply_stated_it = ((record.restored and is_after_backup)
                       or any(verb in ("apply", "compare") for verb, _ in record.consents))

    def rejoin_stated(change):
        return any(change.trace in arrival.disks[name].traces or change.leader == name
                   for _, name in record.consents)

    def is_set_aside(change):
        """No command has seen the machine that had it, and the platform's steps have kept it."""
        holders = [name for name, disk in arrival.disks.items() if change.trace in disk.traces]
        return change.trace in in_files and holders and not any(
            arrival.disks[name].is_on or name in record.rejoined for name in holders)

    early_notes = [note for note in record.notes if note.verb != "rejoin"]
    late = set() if apply_stated_it else lost - covered_by(early_notes, lost, served)
    unstated = {change for change in late - covered_by(record.notes, lost, served)
                if not rejoin_stated(change)}
    out_of_reach = (set().union(*(disk.traces for disk in arrival.disks.values() if not disk.is_on))
                    - set().union(*(disk.traces for disk in arrival.disks.values() if disk.is_on)))
    if not lost:
        loss = "none"
    elif not all(map(is_set_aside, unstated)):
        loss = "unstated"
    elif record.applied and any(change.trace not in out_of_reach for change in late & earlier):
        loss = "stated too late"
    elif better:
        loss = "needless"
    else:
        loss = "set aside" if unstated else "consented"
    return {"loss": loss, "lost": len(lost), "of": len(expected), "better_disks": better,
            "came_back": sorted(change.key for change in lost if change.value is None)}
