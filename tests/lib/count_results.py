#!/usr/bin/env python3
"""Prints how many tests passed, failed and were skipped.

usage: count_results.py JUNIT.xml    as ctest --output-junit writes it
"""

import collections
import sys
from xml.etree import ElementTree


def verdict(test):
    if test.get("status") == "run":
        return "passed"
    # ctest also writes <skipped> for a test whose program is missing. That is a failure.
    skipped = test.find("skipped")
    return "skipped" if skipped is not None and skipped.get("message", "").startswith("SKIP_") else "failed"


if __name__ == "__main__":
    counts = collections.Counter(verdict(test) for test in ElementTree.parse(sys.argv[1]).iter("testcase"))
    print(", ".join("%d %s" % (counts[name], name) for name in ("passed", "failed", "skipped")))
