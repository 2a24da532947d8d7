"""Remembers what faults and repairs have done to the members' data, which its keys do not show."""

import collections

import damage
from plans import RESTORES, SEPARATE_RESTORES

DAMAGED, FORKED, RESTORED = "damaged", "forked", "restored"
APPLIED = "applied"  # beside FORKED or RESTORED: etcd-rescue has removed the other members itself
BY_FAULT = {
    **dict.fromkeys(damage.BY_NAME, DAMAGED),
    **dict.fromkeys(["forced", "flag-left", "applied"], FORKED),
    **dict.fromkeys(["restored", *RESTORES, *SEPARATE_RESTORES], RESTORED),
}


def identity(machine):
    """A mark belongs to a directory, and so ends when the member's data is replaced."""
    try:
        return machine.name, (machine.data / "member/snap").stat().st_ino
    except (FileNotFoundError, NotADirectoryError):
        return machine.name, None


class Marks:
    def __init__(self):
        self._marks = collections.defaultdict(set)
        self.discarded = set()  # the traces of the changes that a deliberate restore has given up

    def note_fault(self, name, machine):
        if name in BY_FAULT:
            self._marks[identity(machine)].add(BY_FAULT[name])
        if name in ("applied", "apply-from", "each-apply-from"):
            self._marks[identity(machine)].add(APPLIED)

    def note_apply(self, machine, restores):
        marks = self._marks[identity(machine)]
        marks.discard(DAMAGED)
        marks.update([APPLIED, RESTORED if restores else FORKED])

    def of(self, machine):
        return frozenset(self._marks[identity(machine)])
