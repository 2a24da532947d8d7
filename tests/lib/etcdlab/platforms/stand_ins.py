"""Commands such as kubectl, which a machine's shell passes to a function of the test."""

import contextlib
import os
import shlex

from ..supervisors import NOT_SIMULATED
from .containers import LAB

CALLS = LAB + "/calls"

SCRIPT = f"""#!/bin/sh
call={CALLS}/$$
printf '%s\\0' "${{0##*/}}" "$@" > $call; mkfifo $call.reply; echo $$ > {CALLS}/queue
{{ read -r status; cat; }} < $call.reply
rm $call $call.reply; exit "$status"
"""


class Failure(Exception):
    """A simulated program exits with this message."""


class NotSimulated(Exception):
    """The stand-in does not know these arguments, which the real program may accept."""


def split_options(words, with_value=()):
    """Returns the plain words, and {option: value}. `with_value` take the next word."""
    plain, options, words = [], {}, iter(words)
    for word in words:
        if word == "--":
            plain += words
        elif word in with_value:
            options[word] = next(words, "")
        elif word.startswith("-"):
            name, _, options[name] = word.partition("=")
        else:
            plain.append(word)
    return plain, options


class StandIns:
    """A function takes the arguments, and returns None, the output, or (exit status, output)."""

    def __init__(self, machine, functions):
        self._machine = machine
        self._functions = {os.path.basename(path): each for path, each in functions.items()}
        for path in functions:
            machine.write(os.path.join("/usr/local/bin", path), SCRIPT, 0o755)
        machine.path(CALLS).mkdir(parents=True)
        os.mkfifo(machine.path(CALLS + "/queue"))
        self._queue = os.open(machine.path(CALLS + "/queue"), os.O_RDWR)
        self._thread = machine.rack.in_background(self._serve)

    def close(self):
        os.write(self._queue, b"\n")
        self._thread.join()

    def _serve(self):
        with open(self._queue, encoding="ascii") as queue:
            while caller := queue.readline().strip():
                self._machine.rack.in_background(lambda caller=caller: self._reply(caller))

    def _reply(self, caller):
        words = self._machine.path(f"{CALLS}/{caller}").read_text().split("\0")[:-1]
        result = 1, "the stand-in has crashed\n"
        try:
            result = self._call(words)
        finally:
            with contextlib.suppress(OSError):  # The caller has ended.
                self._machine.path(f"{CALLS}/{caller}.reply").write_text(
                    "%d\n%s" % result, encoding="utf-8", errors="surrogateescape")

    def _call(self, words):
        try:
            result = self._functions[words[0]](words[1:])
        except Failure as failure:
            return 1, f"Error: {failure}\n"
        except NotSimulated:
            return 1, f"Error: {NOT_SIMULATED} {shlex.join(words)}\n"
        return result if isinstance(result, tuple) else (0, result + "\n" if result else "")
