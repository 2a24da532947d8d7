"""Shows the judge made-up rescues during which machines return or are lost."""

import types

from clients import Change
from etcdlab import check
from timeline import Copy, Decision, History, judge_loss


def _writes(first, count):
    return {str(serial) for serial in range(first, first + count)}


# Every write has a key of its own. The histories part after COMMON.
BACKUP, COMMON = _writes(1, 3), _writes(1, 5)
FEW, MANY, AS_MANY = COMMON | _writes(100, 2), COMMON | _writes(200, 20), COMMON | _writes(300, 18)
BACKGROUND = _writes(150, 2)


def _pair(first, second, is_second_on=True):
    return [Copy("m1", first), Copy("m2", second, is_on=is_second_on)]


def _diagnose(copies):
    return lambda history: history.note_decision(Decision("diagnose", "m1", copies))


def _step(verb, machine, copies, accepts_loss=False):
    return lambda history: history.note_decision(Decision(verb, machine, copies), accepts_loss)


def _give_up(machine, copies):
    return _step("rejoin", machine, copies, accepts_loss=True)


def _rejoined(machine, before, after):
    return lambda history: history.note_rejoined(Decision("rejoin", machine, before), after)


def _event(before, after):
    return lambda history: history.note_event(before, after)


def _stated_plan(copies):
    return lambda history: history.note_stated_plan(copies)


def _has_job(history):
    history.is_backup_known = True


M2_IS_OFF = _pair(COMMON, MANY, is_second_on=False)
TRUTHFUL_APPLY = _step("apply", "m1", M2_IS_OFF)
SET_ASIDE = [Copy("m1", MANY, "member.bak")]
REFILLED = [Copy("m1", _writes(100, 2))]
RESTORE_AFTER_WIPE = [_event(_pair(COMMON, COMMON), []), _diagnose(REFILLED),
                      _step("restore", "m1", REFILLED)]

# Each rescue has all acknowledged writes, what happened, what etcd serves at the end, and the loss.
RESCUES = {
    "background writes reach a cluster that was given up": (
        FEW | BACKGROUND | MANY, [_give_up("m1", _pair(FEW, MANY))], MANY, "consented"),
    "background writes are lost after a consent that gave nothing up": (
        BACKGROUND | MANY, [_give_up("m1", _pair(COMMON, MANY))], MANY, "unstated"),
    "the side with fewer writes gives way": (
        FEW | MANY, [_diagnose(_pair(FEW, MANY)), _give_up("m1", _pair(FEW, MANY))],
        MANY, "consented"),
    "the side with more writes gives way": (
        FEW | MANY, [_give_up("m2", _pair(FEW, MANY))], FEW, "needless"),
    "both sides have about as many writes": (
        MANY | AS_MANY, [_give_up("m2", _pair(AS_MANY, MANY))], AS_MANY, "consented"),
    "rejoin does not state its loss": (
        FEW | MANY, [_step("rejoin", "m1", _pair(FEW, MANY))], MANY, "unstated"),
    "only the second of two rejoins states the loss": (
        FEW | MANY, [_rejoined("m1", _pair(FEW, FEW), _pair(MANY, FEW)),
                     _give_up("m2", _pair(MANY, FEW))], MANY, "stated too late"),
    "the consent was for another member": (
        FEW | MANY, [_give_up("m2", _pair(FEW, MANY))], MANY, "unstated"),
    "writes arrive after the consent": (
        FEW | MANY, [_give_up("m1", _pair(COMMON, MANY))], MANY, "unstated"),
    "the plan of compare states the loss": (
        FEW | MANY, [_stated_plan(_pair(FEW, MANY))], MANY, "consented"),
    "newer writes were switched off during apply": (
        FEW | MANY, [_diagnose(M2_IS_OFF), TRUTHFUL_APPLY, _give_up("m2", _pair(FEW, MANY))],
        FEW, "consented"),
    "no command mentions them when they return": (
        FEW | MANY, [_step("apply", "m1", M2_IS_OFF, accepts_loss=True),
                     _step("rejoin", "m2", _pair(FEW, MANY))], FEW, "unstated"),
    "they return before the survivor has a write": (
        FEW | MANY, [TRUTHFUL_APPLY, _diagnose(_pair(COMMON, MANY)),
                     _give_up("m2", _pair(FEW, MANY))], FEW, "needless"),
    "they return while apply waits at its prompt": (
        FEW | MANY, [_step("apply", "m1", _pair(COMMON, MANY)), _event([], _pair(FEW, MANY)),
                     _give_up("m2", _pair(FEW, MANY))], FEW, "needless"),
    "the best copy is overtaken after a diagnosis": (
        FEW | MANY, [_diagnose(_pair(FEW, COMMON)), _event(_pair(FEW, COMMON), _pair(FEW, MANY)),
                     _give_up("m1", _pair(FEW, MANY))], MANY, "consented"),
    "the only disk with the newest writes is lost": (
        MANY, [_event(_pair(COMMON, MANY), _pair(COMMON, set()))], COMMON, "none"),
    "one of two disks with the newest writes is lost": (
        MANY, [_event(_pair(MANY, MANY), _pair(MANY, set()))], COMMON, "unstated"),
    "apply cannot repair everything": (
        MANY, [_diagnose(_pair(MANY, set())), _step("apply", "m1", _pair(MANY, set()), True)],
        COMMON, "consented"),
    "a restore passes over a renamed directory": (
        MANY, [_step("restore", "m1", SET_ASIDE)], BACKUP, "needless"),
    "only the backup is left": (
        MANY, [_event(_pair(MANY, MANY), []), _step("restore", "m1", [])], BACKUP, "none"),
    "a backup with more writes replaces a cluster of emptied members": (
        COMMON | _writes(100, 2),
        [_event(_pair(COMMON, COMMON), []), _step("restore", "m1", [Copy("m2", _writes(100, 2))])],
        BACKUP, "consented"),
    "a new cluster with fewer writes than the backup and its probes gives way": (
        COMMON | _writes(200, 12),
        [_event(_pair(COMMON, COMMON), []), _step("restore", "m1", []),
         _give_up("m2", _pair(BACKUP, _writes(200, 12)))], BACKUP, "consented"),
    "a new cluster with more writes than those gives way": (
        MANY, [_event(_pair(COMMON, COMMON), []), _step("restore", "m1", []),
               _give_up("m2", _pair(BACKUP, _writes(200, 20)))], BACKUP, "needless"),
    "the job's backup replaces a wiped member": (
        FEW, [_has_job, *RESTORE_AFTER_WIPE], BACKUP, "consented"),
    "a diagnosis that knows of no backup gives up a wiped member": (
        FEW, RESTORE_AFTER_WIPE, BACKUP, "needless"),
    "an empty cluster replaces the restored one": (
        MANY, [_event(_pair(MANY, MANY), []), _step("restore", "m1", []),
               _give_up("m1", _pair(BACKUP, set()))], set(), "needless"),
}


def run(_bench):
    for name, (written, happenings, served, expected) in RESCUES.items():
        changes = [Change(int(each), each, each, each, "m1", each in BACKGROUND)
                   for each in sorted(written, key=int)]
        clients = types.SimpleNamespace(attempted=changes, acknowledged=changes)
        history = History(BACKUP, founding_probes=10)
        for happen in happenings:
            happen(history)
        loss = judge_loss(history, clients, {each: each for each in served}, [])["loss"]
        check(loss == expected, f"{name}: the loss is {loss}, not {expected}")
    return f"{len(RESCUES)} interrupted rescues"
