"""The directories that were left behind 90 days ago, by a rescue or by hand. Their data was given up then."""

import os
import time

from etcdlab import folder

BY_WORD = {"before-restore": "member.before-restore", "before-rejoin": "before-rejoin-1/member"}
BY_HAND = "left-by-hand"
WORDS = (*BY_WORD, BY_HAND)
OLD = ".old"  # ends the name of a data directory that was left by hand
AGE_SECONDS = 90 * 86400


def _date_back(paths):
    then = time.time() - AGE_SECONDS
    for path in paths:
        os.utime(path, (then, then))


def leave(machine, word):
    """Copies the member's present data, which etcd must have committed, and dates the copy back."""
    copy = machine.data / BY_WORD[word]
    copy.parent.mkdir(exist_ok=True)
    folder.copy_folder(machine.data / "member", copy)
    _date_back({copy.parent, copy, *copy.rglob("*")} - {machine.data})


def leave_by_hand(machine):
    """Renames the data directory of a stopped member, and gives the member an empty one."""
    old = machine.data.rename(f"{machine.data}{OLD}")
    _date_back([old, *old.rglob("*")])
    machine.data.mkdir(0o700)
    machine.adopt_data()


def is_leftover(directory):
    """A leftover that has been put back is the member's data again."""
    try:
        return (any(map(directory.match, [*BY_WORD.values(), f"*{OLD}/member"]))
                and directory.stat().st_mtime <= time.time() - AGE_SECONDS)
    except FileNotFoundError:  # A running program has moved it.
        return False
