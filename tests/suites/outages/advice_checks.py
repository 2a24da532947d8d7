"""Shows the judge made-up advice, each in situations where it is wrong and where it is right."""

import dataclasses
import re

import advice
import results
from circles import Trail
from clients import Change
from consoles import Record
from etcdlab import check
from marks import DAMAGED, FORKED, RESTORED
from truth import Aside, Cluster, Member, Truth

# The cluster has replaced b with c, and compacted b away. It has never seen x.
CHANGES = [Change(1, "a", "1", "1", "m1"), Change(2, "b", "2", "2", "m1"),
           Change(3, "x", "3", "3", "m3"), Change(4, "c", "4", "4", "m1"),
           Change(4, "b", None, "4", "m1")]
MAJORITY = Cluster({"m1", "m2"}, 3, {"a": "1", "c": "4"})


def _member(traces, *marks):
    return Member(set(traces), frozenset(marks))


def _truth(third, others=_member("14"), clusters=(MAJORITY,), asides=None):
    return Truth(CHANGES, {"m1": others, "m2": others, "m3": third}, list(clusters), asides or {})


def _beside(directory, current="", **kind):
    return _truth(_member(current), clusters=[],
                  asides={("m3", directory): Aside(set("12"), **kind)})


SITUATIONS = {
    "lags": _truth(_member("12")),
    "corrupt": _truth(_member("12", DAMAGED)),
    "cut off": _truth(Member(set("12"), sees_keys=False)),
    "own write": _truth(_member("123")),
    "ahead": _truth(_member("134")),
    "forked": _truth(_member("12", FORKED)),
    "restored": _truth(_member("12", RESTORED)),
    "cluster rescued": _truth(_member("12"), _member("14", FORKED)),
    "cluster restored": _truth(_member("12"), _member("14", RESTORED)),
    "cluster damaged": _truth(_member("12"), _member("14", DAMAGED)),
    "two clusters": _truth(_member("12"), clusters=[MAJORITY, Cluster({"m3"}, 1, {})]),
    "no leader": _truth(_member("12"), clusters=[]),
    "no leader, own write": _truth(_member("123"), clusters=[]),
    "no leader, newest damaged": _truth(_member("12"), _member("14", DAMAGED), clusters=[]),
    "old restore": _beside("member.before-restore", is_given_up=True),
    "old rejoin": _beside("before-rejoin-1/member", is_given_up=True),
    "unfinished rejoin": _beside("before-rejoin-1/member", "14", is_unfinished=True),
    "renamed": _beside("member.bak"),
    "renamed and outdated": _beside("member.bak", "14"),
}

QUESTION, LOST = "question  do you want that?\n", "lost      1 key\n"
STOP = "next      on m1: systemctl stop etcd\n"
MAYBE = "note      m3 has 1 key that the cluster may have deleted since:\n"
FETCH = "          etcd-rescue deleted --from /d/before-rejoin-1\n"
LAGGING = ["lags", "corrupt", "cluster rescued"]
RIVALS = ["own write", "ahead", "forked", "restored", "cluster restored", "two clusters"]


def _put_back(directory):
    return f"next      mv -T /d/{directory} /d/member\n"


# Each row has a command on m3, its output, and the situations in which that is wrong and right.
ALARMS = [
    ("rejoin", "error: cannot rejoin without consent", LAGGING, [*RIVALS, "no leader"]),
    ("rejoin", "This loses 1 key.", LAGGING, RIVALS),
    ("rejoin --accept-loss", "", LAGGING, RIVALS),
    ("rejoin", "error: the other members would have no quorum", [], LAGGING),
    ("rejoin", MAYBE + FETCH, [], LAGGING),
    ("diagnose", "also      m3 has writes that its cluster lacks.", LAGGING, RIVALS),
    ("diagnose", "note      do not start it yet", ["lags"], [*RIVALS, "cut off", "no leader"]),
    ("compare", "next      on m3: etcd-rescue rejoin --accept-loss", LAGGING, RIVALS),
    ("compare", "next      on m3: etcd-rescue apply --keep-ids", [], LAGGING),
    ("compare", "otherwise etcd-rescue compare --keep m3", LAGGING, RIVALS),
    ("compare", "Only one can be kept, and you have to choose.", [*LAGGING, "no leader"],
     [*RIVALS, "no leader, own write", "no leader, newest damaged"]),
]
HARMS = [
    ("compare", STOP, [*LAGGING, "own write"],
     ["ahead", "cluster damaged", "two clusters", "no leader"]),
    ("compare", LOST + STOP, ["own write"], []),
    ("compare", QUESTION + STOP, ["own write"], []),
    ("compare", LOST + QUESTION + STOP, [], ["own write"]),
    ("compare --keep m3", STOP, [], ["own write"]),
    ("diagnose", STOP + "          on m1: systemctl start etcd", [], LAGGING),
    ("diagnose", "next      stop etcd: systemctl stop etcd", [], LAGGING),
    ("diagnose", "note      if m4 is lost, stop etcd on m1 and recover the best copy", LAGGING,
     ["no leader"]),
    ("diagnose", _put_back("member.before-restore"), ["old restore"], []),
    ("diagnose", QUESTION + _put_back("member.before-restore"), ["old restore"], []),
    ("diagnose", QUESTION + LOST + _put_back("member.before-restore"), [], ["old restore"]),
    ("diagnose", "note      /d/member.before-restore is 90 days old", [], ["old restore"]),
    ("diagnose", _put_back("before-rejoin-1/member"), ["old rejoin"], ["unfinished rejoin"]),
    ("diagnose", "next      mv -T /d/member.before-restore /d/member && rmdir /d/x", ["old restore"], []),
    ("diagnose", _put_back("member.bak"), ["renamed and outdated"], ["renamed"]),
]


def _typed(verb, status, headline="It lacks 5 writes.", machine="m3"):
    return machine, "etcd-rescue " + verb, status, headline + "\nnext      go on"


DIAGNOSIS, REFUSAL = _typed("diagnose", 1), _typed("rejoin", 7)
ELSEWHERE = _typed("diagnose", 1, machine="m1")
# Each row has the commands that led to each other, and whether the last one closes a circle.
TRAILS = [
    ([DIAGNOSIS, REFUSAL, DIAGNOSIS], True),
    ([DIAGNOSIS, ELSEWHERE, DIAGNOSIS], True),
    ([REFUSAL, DIAGNOSIS, _typed("compare", 0), REFUSAL], True),
    ([DIAGNOSIS, REFUSAL, _typed("diagnose", 1, "It lacks 9 writes.")], True),
    ([DIAGNOSIS, REFUSAL, _typed("diagnose", 1, "It has lost quorum.")], False),
    ([DIAGNOSIS, ELSEWHERE], False),
    ([DIAGNOSIS, _typed("rejoin", 0), DIAGNOSIS], False),
    ([DIAGNOSIS, ("m3", "systemctl start etcd", 0, ""), DIAGNOSIS], False),
]

# Each row has a command, the exit statuses of its runs, whether etcd serves after each run, and
# whether that is a false all-clear.
ALL_CLEARS = [
    ("diagnose", [0, 0], [False, False], True),
    ("diagnose --json > m3.json", [0, 0], [False, False], True),
    ("diagnose", [0], [True], False),
    ("diagnose", [1], [False], False),
    ("diagnose", [0, 1], [False, False], False),  # etcd has failed after the diagnosis.
    ("diagnose", [0, 0], [False, True], False),  # It has failed, and recovered.
    ("diagnose --expect stopped", [0, 0], [False, False], False),
    ("apply", [0, 0], [False, False], False),
]
# Member 3 rejects a flag. Each row has the members after its rejoin, and whether that is a finding.
REMOVALS = [("12", True), ("124", True), ("123", False), ("", False)]


def _check_answers(find, rows):
    for command, output, wrong, right in rows:
        said = advice.Advice("m3", "etcd-rescue " + command, output, re.compile(r"m\d").findall)
        for name in wrong + right:
            found = find(said, lambda name=name: SITUATIONS[name])
            check(bool(found) == (name in wrong), f"{command}, {output!r}, {name}: found {found}")


def _check_trails():
    for number, (commands, is_circle) in enumerate(TRAILS, 1):
        trail = Trail()
        *earlier, last = [trail.add(*command) for command in commands]
        check(not any(earlier) and bool(last) == is_circle, f"trail {number}: found {last}")


def _check_all_clears():
    for command, statuses, serving, is_false in ALL_CLEARS:
        run_command, serves = iter(statuses).__next__, iter(serving).__next__
        found = advice.find_false_all_clear("etcd-rescue " + command, run_command(), serves,
                                            run_command)
        check(bool(found) == is_false, f"{command}, {statuses}, {serving}: found {found}")


def _check_removals():
    for listed, is_early in REMOVALS:
        found = advice.find_early_removal("3", list(listed))
        check(bool(found) == is_early, f"members {listed!r}: found {found}")


def _check_verdicts():
    good = {**dataclasses.asdict(Record()), **dict.fromkeys(results.FINDINGS, []),
            "loss": "none", "converged": True, "second_cluster": ""}
    check(results.verdict(good) == results.GOOD, "a round without findings is not good")
    for kind in results.FINDINGS:
        bad = {**good, kind: ["made up"]}
        check(results.verdict(bad).startswith("FAULT: " + kind) and results.COLUMNS[kind](bad),
              f"a round with a finding is not counted: {kind}")


def run():
    _check_answers(advice.find_needless_alarm, ALARMS)
    _check_answers(advice.find_harm, HARMS)
    _check_trails()
    _check_all_clears()
    _check_removals()
    _check_verdicts()
    answers = sum(map(len, (ALARMS, HARMS, ALL_CLEARS, REMOVALS)))
    return f"{answers} answers, {len(TRAILS)} trails"
