"""The program as a case starts it, and what it says."""

from __future__ import annotations

import json
import os
import re
import subprocess
import tempfile
import time
from collections.abc import Sequence
from typing import Any

from etcdlab import check


def mib_of(pid: int) -> int:
    """Memory of a process and of those that it started: the most that each has had so far."""
    try:
        with open(f"/proc/{pid}/status") as status, open(f"/proc/{pid}/task/{pid}/children") as children:
            own = re.search(r"VmHWM:\s+(\d+)", status.read())
            return (int(own[1]) >> 10 if own else 0) + sum(mib_of(int(child)) for child in children.read().split())
    except OSError:   # it has ended
        return 0


class Run:
    """Only the variables that a case names are set: no key or proxy of whoever runs the tests."""

    def __init__(self, bench: Any, command: Sequence[str], *arguments: str, before: Sequence[str] = (), **environment: str) -> None:
        given = {name: value for name, value in os.environ.items() if name in ("PATH", "LANG")}
        with tempfile.TemporaryFile("w+") as answer, tempfile.TemporaryFile("w+") as errors:
            running = subprocess.Popen([*before, bench.program, *command, *arguments, "--json"], stdin=subprocess.DEVNULL, stdout=answer,
                                       stderr=errors, env={**given, "HOME": bench.path(), **environment})
            self.mib = 0
            while running.poll() is None:
                self.mib = max(self.mib, mib_of(running.pid))
                time.sleep(0.02)
            self.status = running.returncode
            answer.seek(0)
            errors.seek(0)
            text = answer.read()
            self.printed = text + errors.read()
        self.answer = json.loads(text)

    def code(self) -> str | None:
        return self.answer.get("error", {}).get("code")

    def tells_no(self, secrets: Sequence[str]) -> None:
        for secret in secrets:
            check(secret not in self.printed, "a secret is in the output")
        check("ignature" not in self.printed and "uthorization" not in self.printed, "a signature is in the output: " + self.printed)
