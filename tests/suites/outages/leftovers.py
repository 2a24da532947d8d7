"""The directories that a rescue of 90 days ago has left behind. Their data was given up then."""

import os
import time

from etcdlab import folder

BY_WORD = {"before-restore": "member.before-restore", "before-rejoin": "before-rejoin-1/member"}
AGE_SECONDS = 90 * 86400


def leave(machine, word):
    """Copies the member's present data, which etcd must have committed, and dates the copy back."""
    copy = machine.data / BY_WORD[word]
    copy.parent.mkdir(exist_ok=True)
    folder.copy_folder(machine.data / "member", copy)
    then = time.time() - AGE_SECONDS
    for path in {copy.parent, copy, *copy.rglob("*")} - {machine.data}:
        os.utime(path, (then, then))


def is_leftover(directory):
    """A leftover that has been put back is the member's data again."""
    try:
        return (any(map(directory.match, BY_WORD.values()))
                and directory.stat().st_mtime <= time.time() - AGE_SECONDS)
    except FileNotFoundError:  # A running program has moved it.
        return False
