"""Draws plans in which etcd can serve the wrong data without any error, and their innocent twins.

Each scene returns a plan's kind, number of members and words. In the patterns, A is the machine that
the operator visits first, and B and C are the others.
"""

import random
import re

FIRST_SEED = 6_000_000

SYSTEMD = ["new", "existing"]
ANY_KIND = ["kubeadm", *SYSTEMD]
DAMAGE = ["page", "db-truncated", "db-missing", "wal-tail"]


def _on_all(fault, size):
    return "+".join(f"{fault}:{member}" for member in "ABC"[:size])


def _saved(chance, *counts):
    return ["saved:m1"] * chance.choice(counts)


def _renamed(chance):
    """Only root can create the directory again, and only the state `new` founds a cluster in it."""
    size, user = chance.choice([1, 1, 3]), chance.choice([["user"], ["user"], []])
    events = ["renamed:A"] if size == 1 else chance.choice([
        ["renamed:A"],
        [_on_all("renamed", size)],
        ["gone:B+gone:C+renamed:A"],
        [f"renamed:A+{chance.choice(DAMAGE)}:B"],
    ])
    kind = chance.choice(["new", "new", "existing" if user else "kubeadm"])
    return kind, size, [*user, *events, "visit:A", "then"]


def _behind_script(chance):
    size = chance.choice([1, 3])
    events = [[], [_on_all("stopped", size)], [_on_all("stopped", size)], [_on_all("reboot", size)]]
    if size > 1:
        events += [["stopped:A"], ["off:C", "stopped:A+stopped:B"], ["off:B+off:C"]]
    # No machine loses its data, because nothing would show where the script expects it.
    return chance.choice(SYSTEMD), size, ["script", *chance.choice(events), "visit:A"]


def _restored_separately(chance):
    """After etcdutl, nothing on kubeadm's first node would name the other machines."""
    fault, kinds = chance.choice([("each-apply-from", ["kubeadm", *ANY_KIND]),
                                  ("each-etcdutl-restore", SYSTEMD)])
    busy = chance.choice([[], ["busy:A"], ["busy:B"]])
    return chance.choice(kinds), 3, ["backup", _on_all(fault, chance.choice([2, 3, 3])), *busy,
                                     "visit:A"]


def _wiped_under_job(chance):
    size = chance.choice([1, 1, 3])
    later = chance.choice([[], [], ["busy:A"], [_on_all("reboot", size)]])
    return chance.choice(["kubeadm", "new"]), size, [
        "backup", "job", _on_all("emptied", size), *_saved(chance, 0, 1, 2, 2, 3), *later, "then"]


def _new_cluster(chance):
    job = chance.choice([[], ["backup", "job"]])
    return chance.choice(ANY_KIND), chance.choice([1, 3]), ["empty", "quiet", *job]


def _restored_on_purpose(chance):
    size = chance.choice([1, 3])
    restore = chance.choice(["apply-from:m1", _on_all("etcdutl-restore", size)])
    return chance.choice(ANY_KIND), size, ["backup", "job", "busy:m1", "saved:m1", restore,
                                           *_saved(chance, 0, 1, 2)]


def _left_by_hand(chance):
    size = chance.choice([1, 3])
    events = [[], [], ["stopped:A"]] + [[f"{chance.choice(DAMAGE)}:A"]] * (size - 1)
    user = chance.choice([[], ["user"]])
    return chance.choice(SYSTEMD if user else ANY_KIND), size, [
        *user, "left-by-hand:A", *chance.choice(events), "visit:A"]


# They take turns, so that a short range of seeds has all of them.
SCENES = [*[_renamed, _behind_script, _restored_separately, _wiped_under_job,
            _restored_on_purpose] * 2, _renamed, _wiped_under_job, _left_by_hand, _new_cluster]


def draw(seed):
    chance = random.Random(seed)
    kind, size, words = SCENES[(seed - FIRST_SEED) % len(SCENES)](chance)
    if words[0] != "empty":
        words = [chance.choice(["aged", "aged", "full"]), *chance.choice([[], ["deletions"]]),
                 *chance.choice([["traffic"], ["traffic", "hours"]]), *words]
    names = dict(zip("ABC", chance.sample(["m1", "m2", "m3"][:size], size)))
    text = " ".join([kind, chance.choice(["3.4", "3.5", "3.6", "3.7"]), str(size), *words])
    return re.sub("[ABC]", lambda found: names[found[0]], text)
