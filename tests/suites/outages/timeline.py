"""Records what was on which disk when, and judges the loss of a rescue that was interrupted.

judge.py compares the result with the disks at the operator's arrival. That is not enough if
machines return or are lost during the rescue. README.md defines the results.
"""

import contextlib
import dataclasses

import backup_job
from judge import find_directories, find_lost, traces_in
from leftovers import is_leftover
from statements import covered_by

LIVE = "member"
# Directories with a member's files: etcd's own, one that was renamed, and one that rejoin has kept.
DIRECTORIES = ("member*", "before-rejoin-*", "before-rejoin-*/*")
# etcd-rescue also counts the lab's probes as writes, so a smaller lead does not decide.
MARGIN = 5


@dataclasses.dataclass
class Copy:
    machine: str
    traces: set  # of the acknowledged changes whose bytes are in the database or the WAL
    directory: str = LIVE
    has_database: bool = True
    is_on: bool = True

    def __str__(self):
        return f"{self.machine}:{self.directory}"


@dataclasses.dataclass
class Decision:
    """A moment at which etcd-rescue has looked at the cluster, and has advised or acted."""
    verb: str  # diagnose, apply, restore or rejoin
    machine: str
    copies: list

    def is_about(self, copy):
        """Returns whether the copy is the data directory that the command was given."""
        return copy.machine == self.machine and copy.directory == LIVE

    def passes_over(self, copy):
        """Returns whether etcd-rescue could have kept the copy, and has possibly not."""
        if not copy.is_on:
            return False
        if self.verb == "rejoin":
            return self.is_about(copy)
        return self.verb != "apply" or not self.is_about(copy)


def _union(copies):
    return set().union(*(copy.traces for copy in copies))


def _reachable(copies):
    return _union(copy for copy in copies if copy.is_on)


@dataclasses.dataclass
class History:
    """What the judge knows of one outage and its rescue. The sets contain traces."""
    backup: set
    founding_probes: int = 0  # writes of the original cluster that have no trace
    decisions: list = dataclasses.field(default_factory=list)
    destroyed: set = dataclasses.field(default_factory=set)  # by faults, on every disk
    stated: set = dataclasses.field(default_factory=set)  # as a loss that the operator accepted
    out_of_reach: set = dataclasses.field(default_factory=set)  # switched off during an apply
    dropped: set = dataclasses.field(default_factory=set)  # by a rejoin, before any statement
    notes: list = dataclasses.field(default_factory=list)  # about objects that may be lost
    is_backup_needed: bool = False
    is_backup_known: bool = False  # to etcd-rescue, because check is given the files of a job

    def note_event(self, before, after):
        """Earlier advice cannot have foreseen the event. Only its finished steps still count."""
        self.destroyed |= _union(before) - _union(after)
        self.is_backup_needed |= not _union(after)
        self.decisions = [each for each in self.decisions if each.verb != "diagnose"]

    def note_unreachable(self, copies):
        self.out_of_reach |= _union(copies) - _reachable(copies)

    def note_stated_plan(self, copies):
        """No plan can state the loss of writes that only a switched-off machine has."""
        self.stated |= _reachable(copies)

    def note_possible_loss(self, notes):
        self.notes += [dataclasses.replace(note, traces=note.traces - self.dropped)
                       for note in notes]

    def note_decision(self, decision, accepts_loss=False):
        self.decisions.append(decision)
        copies = decision.copies
        if decision.verb in ("apply", "restore"):
            self.note_unreachable(copies)
        if decision.verb == "restore":
            # An operator who restores a backup knows that later changes are lost.
            self.is_backup_needed = True
            self.stated |= _reachable(copies) - self.backup
        if accepts_loss and decision.verb == "rejoin":
            self.stated |= _union(filter(decision.is_about, copies))
        elif accepts_loss:
            self.note_stated_plan(copies)

    def note_rejoined(self, decision, copies):
        """`copies` are those that exist after the rejoin."""
        before, after = (_union(filter(decision.is_about, each))
                         for each in (decision.copies, copies))
        self.dropped |= before - after - self.stated

    def is_recoverable(self, change):
        return (change.trace not in self.destroyed
                or (self.is_backup_needed and change.trace in self.backup))


class Timeline:
    """Looks at the real disks for a History."""

    def __init__(self, rack, clients, backup):
        self._rack, self._clients = rack, clients
        self.history = History(traces_in([backup] if backup else [], clients),
                               clients.founding_probes,
                               is_backup_known=any(map(backup_job.has_job, rack.machines)))

    def copies(self):
        found = []
        for machine in self._rack.machines:
            for name, directory in find_directories(machine, DIRECTORIES).items():
                if is_leftover(directory):
                    continue
                in_database = traces_in(directory.glob("snap/*db"), self._clients)
                in_wal = traces_in(directory.glob("wal/*.wal"), self._clients)
                if in_database or in_wal:
                    found.append(Copy(machine.name, in_database | in_wal, name, bool(in_database),
                                      machine.is_on))
        return found

    @contextlib.contextmanager
    def event(self):
        before = self.copies()
        yield
        self.history.note_event(before, self.copies())

    def describe(self):
        return ", ".join(f"{copy}{'' if copy.is_on else ' (off)'} has {len(copy.traces)}"
                         for copy in self.copies()) or "no disk has any"


def _better_copies(history, lost, kept):
    """Returns the copies that the advice should have kept. `lost` and `kept` are traces."""
    better = set()
    for index, decision in enumerate(history.decisions):
        has_backup = decision.verb == "restore" or history.is_backup_known
        restored = history.backup if has_backup else set()
        existing = kept & (_union(decision.copies) | restored)
        for copy in filter(decision.passes_over, decision.copies):
            # What apply could not repair on this machine was not lost by choosing another copy.
            repaired = _union(each for later in history.decisions[index:] if later.verb == "apply"
                              for each in filter(later.is_about, later.copies)
                              if each.machine == copy.machine and each.traces == copy.traces)
            saved, given_up = (copy.traces & lost) - repaired, existing - copy.traces
            has_everything = saved and not given_up
            # A cluster that emptied members have founded also lacks the original one's probes.
            is_unrelated = given_up and not existing & copy.traces
            margin = MARGIN + (history.founding_probes if is_unrelated else 0)
            has_more = (decision.verb != "diagnose" and copy.has_database
                        and len(saved - history.out_of_reach) > len(given_up) + margin)
            if has_everything or has_more:
                better.add(f"{copy} at {decision.verb} on {decision.machine}")
    return sorted(better)


def _sent_to_abandoned_cluster(stated, changes, served, missing):
    """Returns the traces of background requests that directly follow a stated loss on one leader.

    A cluster that the operator has given up accepts them until it is stopped.
    """
    found, is_abandoned = set(), {}
    for change in changes:
        if change.trace in served:
            is_abandoned[change.leader] = False
        elif change.is_background and is_abandoned.get(change.leader):
            found.add(change.trace)
        elif change.trace in missing:
            is_abandoned[change.leader] = change.trace in stated
    return found


def judge_loss(history, clients, served, copies):
    """`copies` are those that are left at the end."""
    recoverable = list(filter(history.is_recoverable, clients.acknowledged))
    if served is None:
        first = clients.acknowledged[0].trace
        is_usable = any(copy.has_database or first in copy.traces for copy in copies)
        was_destroyed = history.destroyed and not (is_usable or history.backup)
        return {"loss": "no data left" if was_destroyed else "nothing served", "lost": 0}
    expected = {change.key: change for change in recoverable}.values()
    lost = find_lost(expected, clients.attempted, served)
    missing = {change.trace for change in find_lost(recoverable, clients.attempted, served)}
    kept = {change.trace for change in recoverable} - missing
    noted = covered_by(history.notes, lost, served)
    stated_in_time = (history.stated - history.dropped) | {change.trace for change in noted}
    unavoidable = _sent_to_abandoned_cluster(stated_in_time, recoverable, set(served.values()),
                                             missing)
    better = _better_copies(history, missing - (unavoidable - history.stated), kept)
    to_state = {change.trace for change in lost - noted} - unavoidable
    if not lost:
        loss = "none"
    elif to_state - history.stated:
        loss = "unstated"
    elif to_state & history.dropped:
        loss = "stated too late"
    else:
        loss = "needless" if better else "consented"
    return {"loss": loss, "lost": len(lost), "of": len(expected), "better_disks": better,
            "came_back": sorted(change.key for change in lost if change.value is None)}
