#!/usr/bin/env python3
"""Filters ctest's output: one line for each test that ended, the slowest, how long each tier took, ctest's summary, and why some failed.

usage: ctest ... | ctest_view.py [COMMAND...]    COMMAND's output is shown before the summary
"""

import re
import subprocess
import sys
import time

SLOWEST = 10
TIERS = ("fuzz", "torture", "peers", "symptoms", "runbooks", "lives", "outages", "disk",
         "terminal", "boot", "release", "stores", "clouds", "hosts", "kubernetes", "kubelet")
WHY = re.compile(r"\w+Error: |\S+: FAILED:")   # Python's, Catch2's


def tier_of(name):
    if name.removesuffix(" (in full)").endswith("_test"):  # "disk" is a library as well as a tier.
        return "unit"
    return next((tier for tier in TIERS if name.startswith(tier + "/")), "unit")


def show(text):
    sys.stdout.write(text)
    sys.stdout.flush()


def main():
    began, started, ended, counts, seconds, in_summary = time.monotonic(), {}, {}, {}, {}, False
    failed, reasons = "", {}   # the test whose output is passing by; of each the line that says why, or the last one
    for line in iter(sys.stdin.readline, ""):
        start = re.match(r"\s*Start\s+\d+: (.*)", line)
        if start:
            started.setdefault(tier_of(start.group(1)), time.monotonic() if started else began)
        result = re.match(r"\s*\d+/\d+ Test +#\d+: (.*?) \.*[ *].* ([\d.]+) sec", line)
        if result:
            seconds[result.group(1)] = float(result.group(2))
            tier = tier_of(result.group(1))
            ended[tier] = time.monotonic()
            counts[tier] = counts.get(tier, 0) + 1
        if start or result:
            failed = result.group(1) if result and "***" in line and "***Skipped" not in line else ""
        elif failed and line.strip() and not WHY.match(reasons.get(failed, "")):
            reasons[failed] = line.strip()
        if re.match(r"\d+% tests passed", line) and not in_summary:
            in_summary = True
            if len(sys.argv) > 1:
                show(subprocess.run(sys.argv[1:], stdout=subprocess.PIPE, text=True, check=False).stdout + "\n")
            show("The slowest:\n")
            for name in sorted(seconds, key=seconds.get, reverse=True)[:SLOWEST]:
                show("  %7.1f s  %s\n" % (seconds[name], name))
            for tier in sorted(ended, key=ended.get):
                show("suite %-10s %4d tests %7.1f s\n" % (tier, counts[tier], ended[tier] - started[tier]))
            show("\n")
        if not start:
            show(line)
    show("".join("%s: %s\n" % (name, reason[:600]) for name, reason in reasons.items()))
    return 0


if __name__ == "__main__":
    sys.exit(main())
