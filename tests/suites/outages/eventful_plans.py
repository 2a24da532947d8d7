"""Draws plans in which something happens during the rescue, and which end with a second outage.

Faults that are drawn independently seldom leave several copies to choose from. So a plan combines
an opening with the interruptions that can matter after it. In the patterns, A is the machine that
the operator visits first, and B and C are the others.
"""

import random
import re

FIRST_SEED = 4_000_000

DAMAGE = ["page", "db-truncated", "db-missing", "wal-tail", "wal-missing"]
BOTH_BACK = "back:B+back:C"


def _away(chance):
    """B and C are switched off or lost. Only two of a kind can form a second cluster."""
    return chance.choices(["off:B+off:C", "off:B+gone:C", "gone:B+gone:C"], [3, 1, 1])[0]


def _quorum_loss(chance):
    """A is left alone. A or C may have missed the last writes."""
    away = _away(chance)
    return chance.choice([[away], [away], ["off:A", away + "+back:A"], ["off:A", away + "+back:A"],
                          ["off:C", "off:B"]])


def _at(moment, *events):
    return [f"{moment}/{event}" for event in events]


def _machines_return(chance, moments):
    moment = chance.choice(moments)
    if moment in ("after-apply", "serving", "rejoin-prompt") and chance.random() < 0.5:
        # While A is off, nothing tells the old members that they have been removed.
        away, back = chance.choices([("off:A", ["back:A"]), ("stopped:A", [])], [3, 1])[0]
        first, second = chance.choice([([], []), (["busy:A"], []), ([], ["busy:B"])])
        return _at(moment, *first, away, BOTH_BACK, *second, *back)
    return _at(moment, chance.choice([BOTH_BACK, BOTH_BACK, "back:B"]))


def _rejoin_is_disturbed(chance):
    return chance.choices([
        _at("rejoin-wait", "hang-up:here", "promoted:here", "gone:others"),
        _at("rejoin-wait", "hang-up:here", "promoted:here"),
        _at("rejoin-wait", "hang-up:here"),
        _at("rejoin-wait", "reboot:here"),
        _at("rejoin-wait", "reboot:others"),
        _at("rejoin-prompt", "hang-up:here"),
    ], [4, 2, 2, 2, 1, 1])[0]


def _during_recovery(chance):
    if chance.random() < 0.25:
        return _rejoin_is_disturbed(chance)
    return _machines_return(chance, ["diagnosed", "apply-prompt", "apply-prompt", "after-apply",
                                     "after-apply", "serving", "rejoin-prompt", "after-rejoin"])


def _survivor(chance):
    return [*_quorum_loss(chance), *_during_recovery(chance)]


def _damaged_survivor(chance):
    """The damage may be beyond repair, and the rescue then needs the backup."""
    return ["backup", f"{_away(chance)}+{chance.choice(DAMAGE)}:A", *_during_recovery(chance)]


def _damaged_member(chance):
    others_fail = _at(chance.choice(["diagnosed", "rejoin-prompt"]), _away(chance))
    interruption = others_fail if chance.random() < 0.25 else _rejoin_is_disturbed(chance)
    return ["backup", f"{chance.choice([*DAMAGE, 'emptied'])}:A", *interruption]


def _mistaken_apply(chance):
    if chance.random() < 0.2:
        return ["cut:A", "applied:A", *chance.choice([[], ["started:A"]]), "reconnected:A"]
    if chance.random() < 0.25:
        return ["off:A", "off:B+gone:C+back:A", "applied:A", "back:B"]
    later = chance.choice([
        [BOTH_BACK],
        [BOTH_BACK, "busy:B"],
        [BOTH_BACK, "started:A", "busy:B"],
        ["started:A", "busy:A", "off:A", BOTH_BACK, "back:A"],
        _at("diagnosed", BOTH_BACK),
    ])
    return [*_quorum_loss(chance), "applied:A", *later]


def _restore(chance):
    moments = ["apply-prompt", "after-apply", "serving", "serving", "rejoin-prompt"]
    away = chance.choice(["gone:B+gone:C", _away(chance)])
    return ["backup", "wiped:A+" + away, *_machines_return(chance, moments)]


def _moved_aside(chance):
    later = chance.choice([[], _machines_return(chance, ["diagnosed", "apply-prompt", "serving"])])
    return [*chance.choice([[], ["backup"]]), _away(chance) + "+moved:A", *later]


def _flag_left(chance):
    return [_away(chance), "flag-left:A", *chance.choice([[], [BOTH_BACK]])]


OPENINGS = {_survivor: 6, _damaged_survivor: 2, _damaged_member: 4, _mistaken_apply: 4, _restore: 3,
            _moved_aside: 1, _flag_left: 1}


def _second_outage(chance):
    damage = chance.choice(DAMAGE)
    return chance.choice([
        ["gone:B+gone:C"],
        ["gone:B+gone:C"],
        [f"{damage}:A"],
        [f"{damage}:A+gone:B"],
        ["off:B+off:C", *_at("apply-prompt", BOTH_BACK)],
        ["off:A", "gone:B+off:C+back:A", *_at("diagnosed", "back:C")],
    ])


def _with_names(chance, words):
    names = dict(zip("ABC", chance.sample(["m1", "m2", "m3"], 3)))
    return re.sub("[ABC]", lambda found: names[found[0]], " ".join([*words, "visit:A"]))


def draw(seed):
    chance = random.Random(seed)
    cluster = [chance.choice(["kubeadm", "new", "new", "existing"]),
               chance.choice(["3.4", "3.5", "3.6", "3.7"]), "3",
               chance.choice(["aged", "aged", "aged", "full"]),
               *chance.choice([[], ["deletions"]])]
    opening, = chance.choices(list(OPENINGS), list(OPENINGS.values()))
    return " ".join([*cluster, _with_names(chance, opening(chance)), "then",
                     _with_names(chance, _second_outage(chance))])
