"""Shows the judge made-up rescues, so that a judge which finds no fault does not go unnoticed."""

import types

import advice_checks
import custody_checks
import restores
import silent_checks
import timeline_checks
from clients import Change
from consoles import Record
from etcdlab import check
from judge import Arrival, Disk, judge_loss

CHANGES = [
    Change(1, "a", "1", "1", "m1"),
    Change(2, "b", "2", "2", "m1"),
    Change(3, "c", "3", "3", "m1"),
    Change(4, "b", None, "4", "m1"),
]
BACKUP = {"1", "2"}

COMPLETE, STALE, EMPTY = Disk(set("1234"), True), Disk(set("12"), True), Disk(set(), False)
A_RESTORE = Disk(set("12"), True, is_restore=True)
ONLY_THE_WAL_TAIL = Disk(set("34"), False)

ALL_KEYS, OLD_KEYS = {"a": "1", "c": "3"}, {"a": "1", "b": "2"}

APPLIED = Record(applied=["m1"])
ACCEPTED = Record(applied=["m1"], consents=[("apply", "m1")])
ACCEPTED_AT_REJOIN = Record(applied=["m1"], consents=[("rejoin", "m2")])
RESTORED = Record(applied=["m1"], restored=["m1"])

# Each row has the disks of m1 and m2, what the operator did, what etcd serves, and the loss.
RESCUES = [
    (COMPLETE, EMPTY, APPLIED, ALL_KEYS, "none"),
    (COMPLETE, EMPTY, APPLIED, {**ALL_KEYS, "b": "2"}, "unstated"),  # A deleted key is back.
    (COMPLETE, EMPTY, APPLIED, {"a": "1"}, "unstated"),
    (COMPLETE, EMPTY, ACCEPTED, {"a": "1"}, "consented"),
    (COMPLETE, EMPTY, Record(), None, "nothing served"),
    (STALE, EMPTY, APPLIED, OLD_KEYS, "none"),
    (STALE, COMPLETE, ACCEPTED, OLD_KEYS, "needless"),
    (STALE, COMPLETE, ACCEPTED_AT_REJOIN, OLD_KEYS, "stated too late"),
    (STALE, COMPLETE, Record(consents=[("rejoin", "m2")]), OLD_KEYS, "needless"),
    (A_RESTORE, COMPLETE, Record(consents=[("rejoin", "m2")]), OLD_KEYS, "consented"),
    (A_RESTORE, COMPLETE, Record(), OLD_KEYS, "unstated"),
    (EMPTY, EMPTY, RESTORED, OLD_KEYS, "none"),
    (EMPTY, EMPTY, RESTORED, {"b": "2"}, "unstated"),
    (EMPTY, EMPTY, Record(), {}, "unstated"),  # An empty cluster was started, despite the backup.
    (EMPTY, COMPLETE, RESTORED, OLD_KEYS, "needless"),
    (COMPLETE, EMPTY, RESTORED, OLD_KEYS, "needless"),
    (ONLY_THE_WAL_TAIL, EMPTY, RESTORED, OLD_KEYS, "consented"),
]

# Nothing serves, and there is no backup. Each row has the only disk, and the loss.
OUTAGES = [
    (ONLY_THE_WAL_TAIL, "no data left"),
    (Disk(set("1234"), False), "nothing served"),
    (Disk(set("34"), True), "nothing served"),
]

# m1 was restored on purpose, and has received one more change. m2 was stopped with all the others.
AFTER_RESTORE = Change(5, "d", "5", "5", "m1")
RESTORED_KEYS = {**OLD_KEYS, "d": "5"}
# Each row has the operator's consents, what etcd serves, and the loss.
DELIBERATE_RESTORES = [
    ([("rejoin", "m2")], RESTORED_KEYS, "consented"),
    ([("compare", "m1")], RESTORED_KEYS, "consented"),
    ([], RESTORED_KEYS, "unstated"),
    ([("rejoin", "m3")], RESTORED_KEYS, "unstated"),
    ([("compare", "m1")], ALL_KEYS, "restore undone"),
    ([("rejoin", "m2")], {**RESTORED_KEYS, "c": "3"}, "restore undone"),
    ([("rejoin", "m2")], {"a": "1", "d": "5"}, "restore undone"),  # The deletion is back.
    ([("rejoin", "m2")], OLD_KEYS, "restore undone"),
    ([], None, "nothing served"),
]


def _check_deliberate_restores():
    changes = [*CHANGES, AFTER_RESTORE]
    clients = types.SimpleNamespace(attempted=changes, acknowledged=changes)
    restore = restores.Restore(BACKUP, len(CHANGES), {"m2": COMPLETE.traces})
    for number, (consents, served, expected) in enumerate(DELIBERATE_RESTORES, 1):
        loss = restores.judge_loss(restore, clients, Record(consents=consents), served)["loss"]
        check(loss == expected, f"restore {number}: the loss is {loss}, not {expected}")


def _check_background_writes():
    """The stale side may be kept if it has gained enough writes before the operator's consent."""
    later = [Change(serial, *[str(serial)] * 3, "m1", is_background=True) for serial in (5, 6, 7)]
    clients = types.SimpleNamespace(attempted=CHANGES + later, acknowledged=CHANGES + later)
    arrival = Arrival({"m1": STALE, "m2": COMPLETE}, BACKUP, len(CHANGES), serves=True)
    served = OLD_KEYS | {change.key: change.value for change in later}
    for serial, expected in ((4, "needless"), (7, "consented")):
        record = Record(consents=[("rejoin", "m2")], serial_at_consent=serial)
        loss = judge_loss(arrival, clients, record, served)["loss"]
        check(loss == expected, f"consent at request {serial}: the loss is {loss}, not {expected}")


def run(bench):
    _check_background_writes()
    _check_deliberate_restores()
    clients = types.SimpleNamespace(attempted=CHANGES, acknowledged=CHANGES)
    for number, (first, second, record, served, expected) in enumerate(RESCUES, 1):
        arrival = Arrival({"m1": first, "m2": second}, BACKUP, len(CHANGES), serves=False)
        loss = judge_loss(arrival, clients, record, served)["loss"]
        check(loss == expected, f"rescue {number}: the loss is {loss}, not {expected}")
    for number, (disk, expected) in enumerate(OUTAGES, 1):
        arrival = Arrival({"m1": disk}, set(), len(CHANGES), serves=False)
        loss = judge_loss(arrival, clients, Record(), None)["loss"]
        check(loss == expected, f"outage {number}: the loss is {loss}, not {expected}")
    interrupted = timeline_checks.run(bench)
    return (f"{len(RESCUES)} rescues, {len(OUTAGES)} outages without one, "
            f"{len(DELIBERATE_RESTORES)} deliberate restores, {interrupted}, "
            f"{advice_checks.run()}, {custody_checks.run()}, {silent_checks.run()}")
