#!/usr/bin/env python3
"""Prints how many tests passed, failed and were skipped.

usage: count_results.py [--reasons] JUNIT.xml    as ctest --output-junit writes it

With --reasons it prints instead why tests were skipped, from their lines "skipped: REASON".
"""

import collections
import re
import sys
import textwrap
from xml.etree import ElementTree

MOST_NAMES = 20


def verdict(test):
    if test.get("status") == "run":
        return "passed"
    # ctest also writes <skipped> for a test whose program is missing. That is a failure.
    skipped = test.find("skipped")
    return "skipped" if skipped is not None and skipped.get("message", "").startswith("SKIP_") else "failed"


def print_reasons(tests):
    names = collections.defaultdict(list)
    for test in tests:
        if verdict(test) == "skipped":
            reasons = re.findall(r"^skipped: (.+)", test.findtext("system-out", ""), re.MULTILINE)
            names["; ".join(sorted(set(reasons))) or "see ctest.log"].append(test.get("name"))
    for reason, skipped in names.items():
        print("%d skipped: %s" % (len(skipped), reason))
        if len(skipped) > MOST_NAMES:
            groups = collections.Counter(name.partition("/")[0] for name in skipped)
            skipped = ["%s %d" % group for group in groups.items()]
        print(textwrap.indent(textwrap.fill(", ".join(skipped), 98, break_on_hyphens=False), "  "))


def print_counts(tests):
    counts = collections.Counter(verdict(test) for test in tests)
    print(", ".join("%d %s" % (counts[name], name) for name in ("passed", "failed", "skipped")))


if __name__ == "__main__":
    report = print_reasons if sys.argv[1] == "--reasons" else print_counts
    report(ElementTree.parse(sys.argv[-1]).iter("testcase"))
