"""Shows the judge made-up silent losses, and their innocent twins."""

import re
import types

import advice
import plans
import restores
import silent_plans
from answers import Answer
from clients import Change
from consoles import Record
from etcdlab import check
from stock import Stock
from truth import Aside, Cluster, Member, Truth

# The first history has a and b. After it, a client has written c, and perhaps has deleted b.
CHANGES = [Change(1, "a", "1", "1", "m1"), Change(2, "b", "2", "2", "m1"),
           Change(3, "c", "3", "3", "m1")]
DELETION = Change(3, "b", None, "3", "m1")
ALL_KEYS, NEW_KEYS = {"a": "1", "b": "2", "c": "3"}, {"c": "3"}
RENAMED = "../etcd.bak/member"


def _alone(keys, aside=None, backups="", changes=tuple(CHANGES), excused="", at=RENAMED):
    member = Member(set(keys.values()), backups=frozenset(backups))
    return Truth(list(changes), {"m1": member}, [Cluster({"m1"}, 1, keys)],
                 {("m1", at): aside} if aside else {}, set(excused))


def _two_clusters(knows=("m2",), serves=True):
    members = {"m1": Member(set("123"), knows=frozenset(knows)), "m2": Member(set("12"))}
    return Truth(CHANGES, members,
                 [Cluster({"m1"}, 1, ALL_KEYS), Cluster({"m2"}, 1, {"a": "1", "b": "2"}, serves)])


SITUATIONS = {
    "renamed": _alone(NEW_KEYS, Aside(set("12"))),
    "wiped": _alone(NEW_KEYS, backups="123"),
    "two clusters": _two_clusters(),
    "second cluster unknown": _two_clusters(knows=()),
    "second cluster down": _two_clusters(serves=False),
    "new": _alone({}, changes=()),
    "copied": _alone(ALL_KEYS, Aside(set("12")), "12"),
    "deleted since": _alone({"a": "1", "c": "3"}, Aside(set("12")), "12", [*CHANGES, DELETION]),
    "restored": _alone({"a": "1", "c": "3"}, backups="12", excused="2"),
    "left over": _alone(NEW_KEYS, Aside(set("12"), is_given_up=True)),
    "archived": _alone(NEW_KEYS, Aside(set("12")), at="member-removed-archive-1"),
}
INNOCENT = ["new", "copied", "deleted since", "restored", "left over"]
UNSEEN = ["second cluster unknown", "second cluster down"]
DIAGNOSE, CHECK = "etcd-rescue diagnose", "etcd-rescue check --from /backup"

# Each row has a command, the exit statuses of its two runs, whether the operator has consented to a
# loss, and the situations in which that is a false all-clear and in which it is not.
ALL_CLEARS = [
    (DIAGNOSE, (0, 0), False, ["renamed", "two clusters"], ["wiped", "archived", *UNSEEN, *INNOCENT]),
    (CHECK, (0, 0), False, ["renamed", "wiped", "two clusters"], [*UNSEEN, *INNOCENT]),
    (CHECK, (0, 0), True, ["two clusters"], ["renamed", "wiped"]),
    (CHECK, (1, 1), False, [], ["renamed", "wiped", "two clusters"]),
    (DIAGNOSE, (0, 1), False, [], ["renamed", "two clusters"]),
    (DIAGNOSE + " --expect stopped", (0, 0), False, [], ["renamed"]),
]
# The same for needless alarms. The third column says whether the plan is innocent.
FAILURES = [
    (DIAGNOSE, (1, 1), True, INNOCENT, ["renamed", "two clusters"]),
    (DIAGNOSE, (1, 1), False, [], INNOCENT),  # A fault may have left other things to report.
    (DIAGNOSE, (1, 0), True, [], INNOCENT),
    (DIAGNOSE, (0, 0), True, [], INNOCENT),
    (CHECK, (1, 1), False, INNOCENT, ["renamed", "wiped", "two clusters", *UNSEEN]),
]

PUT_BACK = "next      mv -T /var/lib/etcd.bak/member /var/lib/etcd/member\n"
LOSS = "m1 could be recovered today, but:\nbackup    m1 has lost data that /backup/1.db has\n"
PLAN = "etcd-rescue plan /var/lib/etcd --from /backup/1.db"
# Each row has a finder, a command on m1, its output, and the situations in which that is wrong and right.
ANSWERS = [
    (advice.find_needless_alarm, CHECK, LOSS, INNOCENT, ["renamed", "wiped"]),
    (advice.find_needless_alarm, DIAGNOSE, "m1 has better data in a directory.", INNOCENT, ["renamed"]),
    (advice.find_needless_alarm, CHECK, "note      2.db is of an abandoned history", [], INNOCENT),
    (advice.find_harm, CHECK, "backup    move the backups away", ["wiped"], INNOCENT),
    (advice.find_harm, CHECK, "backup    etcdctl snapshot save /a.db", ["wiped"], INNOCENT),
    (advice.find_harm, CHECK, f"{LOSS}          {PLAN}", [], ["wiped"]),
    (advice.find_harm, DIAGNOSE, PUT_BACK, ["left over", "renamed", "copied"], ["new"]),
    (advice.find_harm, DIAGNOSE, "question  do you want it?\nlost      1 key\n" + PUT_BACK, [],
     ["renamed"]),
]

# m1 has had a and b. Each row has the keys that its cluster serves after each step, the machines of
# that cluster, those with a consent, and the steps that are harmful.
STEPS = [
    ([ALL_KEYS, ALL_KEYS], {"m1"}, set(), []),
    ([{}, {}, ALL_KEYS], {"m1"}, set(), [0]),  # A later step brings the objects back.
    ([{"a": "1"}, {}], {"m1"}, set(), [0, 1]),
    ([{}], {"m1"}, {"m1"}, []),
    ([{}], {"m1"}, {"m2"}, [0]),
    ([{}], {"m2"}, set(), []),  # m1 still has its objects, outside of that cluster.
]

# The backup has a. It was restored on m1 and on m2, and each has received one more change.
SEPARATE = [*CHANGES, Change(4, "d", "4", "4", "m2")]
FIRST, SECOND = {"a": "1", "c": "3"}, {"a": "1", "d": "4"}
# Each row has the operator's consents, what etcd serves, and the loss.
SEPARATE_RESTORES = [
    ([("rejoin", "m2")], FIRST, "consented"),
    ([("compare", "m1")], SECOND, "consented"),
    ([], FIRST, "unstated"),
    ([("rejoin", "m2")], SECOND, "unstated"),
    ([("compare", "m1")], {"a": "1"}, "restore undone"),  # Neither cluster was kept.
    ([("compare", "m1")], ALL_KEYS, "restore undone"),
    ([("compare", "m1")], NEW_KEYS, "restore undone"),
]

INNOCENCE = {
    "3 empty quiet": True,
    "3 aged left-by-hand:m1": True,
    "1 aged backup job saved:m1 apply-from:m1": True,
    "3 aged backup etcdutl-restore:m1+etcdutl-restore:m2+etcdutl-restore:m3": True,
    "3 aged backup apply-from:m1": False,
    "3 aged backup each-apply-from:m1+each-apply-from:m2+each-apply-from:m3": False,
    "1 aged backup job emptied:m1 saved:m1": False,
}


def _check_situations(about, find, wrong, right):
    for name in wrong + right:
        found = find(lambda name=name: SITUATIONS[name])
        check(bool(found) == (name in wrong), f"{about}, {name}: found {found}")


def _check_verdicts(find, rows):
    for command, (status, again), flag, wrong, right in rows:
        def look(truth, command=command, status=status, again=again, flag=flag):
            return find("m1", command, status, truth, lambda: again, flag)
        _check_situations(f"{command}, exits {status} and {again}, {flag}", look, wrong, right)


def _check_answers():
    for find, command, output, wrong, right in ANSWERS:
        said = advice.Advice("m1", command, output, re.compile(r"m\d").findall)
        _check_situations(repr(output), lambda truth, find=find, said=said: find(said, truth),
                          wrong, right)
    for cure in (PLAN, "see what it has: " + PLAN):
        cures = Answer(f"{LOSS}          {cure}\nnote      later: etcd-rescue next\n").cures()
        check(cures == [PLAN], f"the operator reads {cures} in {cure!r}")


def _check_steps():
    clients = types.SimpleNamespace(attempted=CHANGES, acknowledged=CHANGES)
    for number, (served, members, consents, harmful) in enumerate(STEPS, 1):
        stock = Stock(["m1", "m2"])
        stock.note_files("m1", set("12"))
        found = [index for index, keys in enumerate(served) if advice.find_shrinkage(
            stock.note_cluster(keys, members.copy, clients), consents.__contains__)]
        check(found == harmful, f"steps {number}: {found} are harmful, not {harmful}")


def _check_separate_restores():
    clients = types.SimpleNamespace(attempted=SEPARATE, acknowledged=SEPARATE)
    restore = restores.Restore({"1"}, 2, {}, frozenset(["m1", "m2"]))
    for number, (consents, served, expected) in enumerate(SEPARATE_RESTORES, 1):
        loss = restores.judge_loss(restore, clients, Record(consents=consents), served)["loss"]
        check(loss == expected, f"separate restores {number}: the loss is {loss}, not {expected}")


def _check_plans():
    for words, is_innocent in INNOCENCE.items():
        check(plans.parse("new 3.6 " + words).is_innocent() == is_innocent,
              f"[{words}] is {'not ' * is_innocent}taken for innocent")
    drawn = [plans.parse(plans.draw(silent_plans.FIRST_SEED + index)) for index in range(100)]
    for fault in ("renamed", "saved", *plans.RESTORES, *plans.SEPARATE_RESTORES):
        check(any(plan.members_with(fault) for plan in drawn), f"no seed draws {fault}")


def run():
    _check_verdicts(advice.find_overlooked, ALL_CLEARS)
    _check_verdicts(advice.find_false_alarm, FAILURES)
    _check_answers()
    _check_steps()
    _check_separate_restores()
    _check_plans()
    count = sum(map(len, (ALL_CLEARS, FAILURES, ANSWERS, STEPS, SEPARATE_RESTORES)))
    return f"{count} silent losses and twins"
