"""Finds needless alarms, harmful advice and other faults in an answer. README.md defines them.

The text only shows what was advised. Whether that was right is decided by `truth()`, which returns
a truth.Truth. It is called only for a suspicious text, because it reads all disks.
"""

import dataclasses
import re
import typing

from answers import HEADLINE, PLACE, Answer, bare, verb_of, without_number

STEP_LABELS = ("first", "next", "if yes", "if no", "override", "later", "note")
CLAIMS_WRITES = re.compile(r"(\S+) (?:has writes that its cluster lacks|may have better data than)")
WANTS_CONSENT = re.compile(r"--accept-loss|This loses |without consent")
OFFERS_CHOICE = re.compile(r"you have to choose|only one can be kept|--keep[ =]")
CLAIMS_LOSS = re.compile(r"has lost data|has (?:better|other) data in|do you want the data in")
BURIES_BACKUPS = re.compile(r"snapshot save|move the backups")
FORBIDS_START = re.compile(r"do not start it\b")
STOPS_OTHERS = re.compile(r"\bstop etcd on (.*?)(?: and recover|[:;]|$)")
STOPS = re.compile(r"^stop etcd(?! on)|systemctl stop |mv \S+/manifests/\S+ /root/|--expect stopped"
                   r"|^etcd-rescue apply ")
STARTS = re.compile(r"\b(re)?start\b")
PUTS_BACK = re.compile(r"\bmv (?:-T )?\S*?/(member\.[^/ ]+|before-rejoin-\d+/member)(?:/snap)? "
                       r"\S+/member(?:/snap)?(?:$| &&)")
PUTS_BACK_RENAMED = re.compile(r"\bmv (?:-T )?\S*/([^/ ]+\.(?:bak|old))(?:/member)? /(?!root/)")


@dataclasses.dataclass
class Advice:
    machine: str  # on which the command ran
    command: str
    output: str
    named: typing.Callable  # returns the names of the machines that a text mentions

    def __post_init__(self):
        self.verb, self.answer = verb_of(self.command), Answer(self.output)
        self.text = " ".join(self.output.split())

    def steps(self):
        """Yields the machine and the text of each step, whether or not the operator takes it."""
        for item in (item for label in STEP_LABELS for item in self.answer[label]):
            place = PLACE.match(without_number(item))
            if not place or place[0].startswith("here"):
                yield self.machine, bare(item)
            else:
                yield from ((name, bare(item)) for name in self.named(place[0]))

    def asks_and_states_loss(self):
        """With --keep, the operator has already chosen between stated losses."""
        states_loss = self.answer["lost"] or any("which loses " in step for _, step in self.steps())
        asks = self.answer["question"] or self.answer.text("next").startswith("do you want ")
        return bool(OFFERS_CHOICE.search(self.command) or asks and states_loss)


def find_needless_alarm(advice, truth):
    """Returns a description of the alarm, or None."""
    here, answer = advice.machine, advice.answer
    if advice.verb == "rejoin" and WANTS_CONSENT.search(f"{advice.command} {advice.text}"):
        if truth().only_lags(here):
            return f"it needs consent to a loss, but {here} only lags"
    for claim in CLAIMS_WRITES.finditer(f"{answer.text(HEADLINE)} {answer.text('also')}"):
        if any(map(truth().only_lags, advice.named(claim[1]))):
            return f"it claims that {claim[1]} has writes of its own, but that member only lags"
    if FORBIDS_START.search(answer.text("note")) and truth().only_lags(here):
        if truth().members[here].sees_keys and not truth().members[here].marks:
            return f"it forbids starting {here}, which only lags"
    if CLAIMS_LOSS.search(advice.text) and truth().has_lost_nothing(here):
        return f"it claims that another copy has data that {here} has lost, but nothing is lost"
    if OFFERS_CHOICE.search(advice.text) and truth().has_one_history():
        return "it offers a choice, but there is only one history"
    for name, step in advice.steps():
        if verb_of(step) == "rejoin" and WANTS_CONSENT.search(step) and truth().has_one_history():
            return f"it prints --accept-loss for {name}, but there is only one history"
    return None


def find_false_all_clear(command, status, serves, repeat):
    """Returns a description if diagnose calls a member healthy that rejects clients, or None.

    `serves()` sends requests to the member. `repeat()` runs the command again, and returns its exit
    status: the member may have failed only after the first diagnosis.
    """
    if verb_of(command) != "diagnose" or "--expect" in command or status != 0:
        return None
    if serves() or repeat() != 0 or serves():
        return None
    return "it exits with 0, but etcd rejects clients"


def _gives_verdict(command):
    return verb_of(command) in ("diagnose", "check") and "--expect" not in command


def find_overlooked(name, command, status, truth, repeat, has_consented=False):
    """Returns a description if a command passes a member beside lost data or a second cluster.

    `truth()` looks again at each call. Both the exit status and the fact must be seen twice.
    """
    def find():
        now = truth()
        if other := now.find_second_cluster(name):
            return f"it exits with 0, but {other} serves a second cluster"
        witness = not has_consented and now.find_witness(name, " --from " in command)
        return f"it exits with 0, but {witness} has objects that were lost" if witness else None

    if not _gives_verdict(command) or status != 0:
        return None
    return find() if find() and repeat() == 0 else None


def find_false_alarm(name, command, status, truth, repeat, is_innocent):
    """Returns a description if a command fails although nothing is wrong, or None.

    `is_innocent` says that no fault has struck. The operator runs check only on a cluster that
    diagnose has passed, so then only the data and the backups are in question.
    """
    def is_fine():
        now = truth()
        return now.is_whole() and now.has_lost_nothing(name)

    if not _gives_verdict(command) or status == 0 or not (is_innocent or verb_of(command) == "check"):
        return None
    if is_fine() and repeat() != 0 and is_fine():
        return f"it exits with {status}, but the cluster is whole and has lost nothing"
    return None


def find_shrinkage(missing, has_consented):
    """Returns a description if etcd has stopped serving objects without consent, or None.

    `missing` has the keys that each machine had, and that its cluster lacks since the last step.
    """
    keys = set().union(*(keys for name, keys in missing.items() if not has_consented(name)))
    return f"etcd serves {len(keys)} objects fewer, without consent" if keys else None


def find_early_removal(member_id, listed):
    """Returns a description if rejoin has removed this member, which rejects a flag, or None.

    `listed` are the IDs of the cluster's members afterwards, and none if it does not respond.
    """
    if listed and member_id not in listed:
        return "it removes the member, although its etcd rejects a flag"
    return None


def _left_stopped(advice):
    """Returns the members that the steps stop, and do not start again."""
    stopped = set()
    for name, step in advice.steps():
        if others := STOPS_OTHERS.search(step):
            stopped.update(advice.named(others[1]))
        elif STOPS.search(step):
            stopped.add(name)
        elif STARTS.search(step) and not step.endswith(":") and "not start" not in step:
            stopped.discard(name)
    return stopped


def find_harm(advice, truth, has_served=True):
    """Returns a description of the harmful advice, or None.

    `has_served` is false if the command may have looked before the cluster began to serve.
    """
    if (advice.verb == "check" and BURIES_BACKUPS.search(advice.text)
            and truth().find_witness(advice.machine, reads_backups=True)):
        return "it advises a new snapshot or moving the backups, although the member has lost data"
    if advice.asks_and_states_loss():
        return None
    for name, step in advice.steps():
        if (moved := PUTS_BACK.search(step)) and truth().is_older(name, moved[1]):
            return f"it puts the older data in {moved[1]} back"
        moved = PUTS_BACK_RENAMED.search(step)
        if moved and truth().is_older(name, f"../{moved[1]}/member"):
            return f"it puts the older data in {moved[1]} back"
    stopped = _left_stopped(advice)
    if stopped and has_served and truth().needs_to_keep_running(stopped):
        return f"it stops {' and '.join(sorted(stopped))}, and with that a serving, intact majority"
    return None
