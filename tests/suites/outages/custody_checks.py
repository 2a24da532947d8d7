"""Shows the judge made-up rescues that delete a copy, or that only note a possible loss."""

import dataclasses
import re
import types

import judge
import restores
import timeline
from clients import Change
from consoles import Record
from custody import find_destroyed
from etcdlab import check
from statements import read_loss, read_notes

A, B, C, D, E = (f"/data/0000{number}" for number in range(1, 6))
# Both machines have the requests 1 and 2. m1 is kept, and the others are only on m2.
SHARED = [Change(1, A, "1", "1", "m2"), Change(2, B, "2", "2", "m2")]
CREATED = [Change(3, C, "3", "3", "m2"), Change(4, D, "4", "4", "m2")]
UPDATED, DELETED = Change(5, A, "5", "5", "m2"), Change(4, B, None, "4", "m2")
SERIAL = 5  # at the time of the statement
LATE = Change(6, E, "6", "6", "m2")
LATE_ELSEWHERE = dataclasses.replace(LATE, leader="m1")
SERVED = {A: "1", B: "2"}

FETCH = "          etcd-rescue deleted --from /d/before-rejoin-1\n"


def _note(holder, count, *lines):
    return (f"note      {holder} has {count} keys under /data/ that the cluster lacks, and may have\n"
            "          deleted since\n" + "".join(f"          {line}\n" for line in lines) + FETCH)


# Each row has m2's own changes, an output on m2, and whether that covers them all.
NOTES = [
    (CREATED, _note("m2", 2), True),
    (CREATED, _note("this member", 2, C, D), True),
    (CREATED, _note("this member", 2, C, "and 1 more"), True),
    (CREATED, _note("m2", 1), False),
    (CREATED, _note("m1", 2), False),
    (CREATED, _note("m1", 2) + _note("m2", 1), False),
    (CREATED, _note("this member", 2, C, E), False),
    (CREATED, _note("m2", 2).replace(FETCH, ""), False),
    (CREATED, _note("m2", 2).replace("note", "also"), False),
    ([*CREATED, UPDATED], _note("m2", 9), False),
    ([*CREATED, DELETED], _note("m2", 9), False),
    ([*CREATED, LATE], _note("m2", 9), False),
]
LOSSES = [
    (CREATED, "", False),
    (CREATED, "lost      2 keys under /data/ that only m2 has", True),
    (CREATED, "This loses 2 keys under\n/data/.\n", True),
    (CREATED, "lost      up to 2 writes that only m2 has", True),
    (CREATED, "lost      at least 1 key under /data/ that only m2 has", True),
    (CREATED, "lost      1 key under /data/ that only m2 has", False),
    (CREATED, "lost      2 keys under /data/ that only m1 has", False),
    (CREATED, "lost      any write that only m2 has", False),
    (CREATED, f"lost      2 keys\n          missing: {C}\n          missing: {E}", False),
    ([*CREATED, UPDATED], "lost      2 keys that only m2 has; and changes to 1 key on m2", True),
    ([*CREATED, DELETED], "lost      2 keys that only m2 has", False),
    ([*CREATED, LATE], "lost      2 keys that only m2 has", True),
    ([*CREATED, LATE_ELSEWHERE], "lost      2 keys that only m2 has", False),
    ([LATE], "lost      any write that only m2 has", False),
]


def _traces(changes):
    return {change.trace for change in changes if change.serial <= SERIAL}


def _read(own, output):
    named, disks = re.compile(r"m\d").findall, {"m1": _traces(SHARED), "m2": _traces(SHARED + own)}
    statements = [*read_notes(output, "m2", named), read_loss(output, "m2", named)]
    for statement in statements:
        statement.verb, statement.serial = "rejoin", SERIAL
        statement.traces = set().union(*map(disks.get, statement.machines))
    return statements


def _clients(own):
    return types.SimpleNamespace(attempted=SHARED + own, acknowledged=SHARED + own)


def _arrival(own, is_on=True):
    disks = {"m1": judge.Disk(_traces(SHARED), True),
             "m2": judge.Disk(_traces(SHARED + own), True, is_on=is_on)}
    return judge.Arrival(disks, set(), SERIAL, serves=True)


def _check_destruction():
    for own, output, is_covered in NOTES + LOSSES:
        changes = SHARED + own
        found = find_destroyed(changes, changes, SERVED, _traces(SHARED), _read(own, output))
        check(bool(found) != is_covered, f"{output!r}: destroyed are {found}")
    changes = SHARED + CREATED
    for served, in_files, count in ((SERVED, "34", 0), (SERVED, "3", 1), ({**SERVED, C: "3"}, "4", 0),
                                    ({}, "1234", 0), ({}, "", 4)):
        found = find_destroyed(changes, changes, served, set(in_files), [])
        check(len(found) == count, f"with {served} and files of {in_files!r}, destroyed are {found}")


def _check_notes():
    """Each of the three judges of a loss takes a note only for what it covers."""
    for own, output, is_covered in NOTES:
        notes = [each for each in _read(own, output) if each.is_note]
        record, clients, history = Record(notes=notes), _clients(own), timeline.History(set())
        history.note_possible_loss(notes)
        restore = restores.Restore(_traces(SHARED), SERIAL, {"m2": _traces(SHARED + own)})
        for result in (judge.judge_loss(_arrival(own, is_on=False), clients, record, SERVED),
                       timeline.judge_loss(history, clients, SERVED, []),
                       restores.judge_loss(restore, clients, record, SERVED)):
            check((result["loss"] == "consented") == is_covered, f"{output!r}: {result}")


def _check_late_machines():
    """m1 is rescued. Each row says whether m2 was on, and has the rest of the rescue."""
    stated = {"consents": [("rejoin", "m2")], "rejoined": ["m2"]}
    for is_on, steps, in_files, expected in (
            (False, {}, "34", "set aside"),
            (False, {}, "3", "unstated"),
            (True, {}, "34", "unstated"),
            (False, {"rejoined": ["m2"]}, "34", "unstated"),
            (False, stated, "34", "consented"),
            (True, stated, "34", "stated too late")):
        loss = judge.judge_loss(_arrival(CREATED, is_on), _clients(CREATED),
                                Record(applied=["m1"], **steps), SERVED, set(in_files))["loss"]
        check(loss == expected, f"m2 is on: {is_on}, {steps}: the loss is {loss}, not {expected}")


def run():
    _check_destruction()
    _check_notes()
    _check_late_machines()
    return f"{len(NOTES) + len(LOSSES)} statements"
