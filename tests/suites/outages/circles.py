"""Notices when the printed steps lead back to the same command while nothing has changed."""

import re

from answers import REFUSED, Answer, only_reads, verb_of


class Trail:
    """The commands that have led to each other since the last change."""

    def __init__(self):
        self._visits = []

    def restart(self):
        """Is called when something has changed, or when the operator leaves the printed steps."""
        self._visits = []

    def add(self, machine, command, status, output):
        """Returns a description of the circle that this command closes, or None."""
        verb, answer = verb_of(command), Answer(output)
        if not only_reads(command) and not (verb and status in REFUSED):
            self.restart()
            return None
        if not verb or not answer["next"]:
            return None
        # Revisions and counts grow while clients write, which is no progress.
        visit = (machine, command, re.sub(r"\b\d[\d,]*\b", "N", answer.gist()))
        self._visits.append(visit)
        circle = self._visits[self._visits.index(visit):]
        if len(circle) == 1:
            return None
        self._visits = [visit]
        return " -> ".join(f"{verb_of(typed)} on {name}" for name, typed, _ in circle)
