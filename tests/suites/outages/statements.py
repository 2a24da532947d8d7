"""Reads which writes a stated loss or a note is about. README.md has the rules."""

import dataclasses
import math
import re

from answers import Answer
from clients import PREFIX

KEY = re.compile(re.escape(PREFIX) + r"\d+")
COUNT = re.compile(r"(at least )?(\d+) (key|object|write)s?\b")
NOTE = re.compile(r"(this member|\S+(?: \(\S+\))?) has (\d+) (?:key|object)s?(?: under \S+)? "
                  r"that (?:\S+ ){1,3}lacks, and may have deleted since")
FETCH = re.compile(r"etcd-rescue deleted .*--from")
LOSS_IN_PROMPT = re.compile(r"This loses (.*?)\.\s", re.DOTALL)


@dataclasses.dataclass
class Statement:
    """What the operator was told about the changes on some machines."""
    machines: set  # their names
    keys: float = 0  # the stated number, including those in `names`
    writes: float = 0  # the same, where the keys were not compared
    names: set = dataclasses.field(default_factory=set)
    is_note: bool = False  # about objects that the cluster may have deleted
    traces: set = dataclasses.field(default_factory=set)  # on those machines at that time
    serial: int = 0  # of the last request that the statement could know of
    verb: str = ""

    def _is_about(self, change, served):
        if self.is_note:
            # Neither an outdated value nor a key that has come back is a missing object.
            return change.trace in self.traces and change.key not in served
        return change.trace in self.traces or self._is_late(change)

    def _is_late(self, change):
        """A cluster that is given up accepts writes until it is stopped."""
        return change.serial > self.serial and change.leader in self.machines

    def covers(self, lost, served):
        """Returns those of the lost changes that it names or counts."""
        meant = {change for change in lost if self._is_about(change, served)}
        covered = {change for change in meant if change.key in self.names}
        if not self.is_note and (self.keys or self.writes):
            covered |= set(filter(self._is_late, meant))
        rest = meant - covered
        is_counted = (len({change.key for change in rest}) <= self.keys - len(self.names)
                      or len({change.trace for change in rest}) <= self.writes)
        return meant if is_counted else covered


def covered_by(statements, lost, served):
    return set().union(*(statement.covers(lost, served) for statement in statements))


def read_notes(output, here, named):
    """Returns a Statement for each note about objects that may be lost, and can be fetched.

    `named(text)` returns the names of the machines that a text mentions.
    """
    text = Answer(output).text("note")
    notes = list(NOTE.finditer(text)) if FETCH.search(output) else []
    ends = [note.start() for note in notes[1:]] + [len(text)]
    return [Statement({here} if note[1] == "this member" else set(named(note[1])), int(note[2]),
                      names=set(KEY.findall(text[note.end():end])), is_note=True)
            for note, end in zip(notes, ends)]


def read_loss(output, here, named):
    """Returns the Statement of the `lost` line or of the prompt. Without either, it is empty."""
    text = Answer(output).text("lost") or " ".join(LOSS_IN_PROMPT.findall(output))
    text = " ".join(text.split())
    counts = [(unit == "write", math.inf if is_open else int(number))
              for is_open, number, unit in COUNT.findall(text)]
    return Statement(set(named(text)) or {here},
                     keys=sum(count for is_write, count in counts if not is_write),
                     writes=sum(count for is_write, count in counts if is_write),
                     names=set(KEY.findall(text)))
