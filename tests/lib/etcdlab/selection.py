"""Chooses the cases of a run.

A case is named SCENARIO, with an optional version such as -3.5.16 in it, and optional numbers at its
end: a part, or a seed. A group has the cases of one scenario, and a run takes one case of each group.
Every draw depends only on the run's seed and on a case's own name, so a new test changes no other.

As a program, with a suite as its argument, it prints the cases in its input that CI leaves out.
"""

import fnmatch
import os
import random
import re
import sys

NOT_IN_CI = os.path.join(os.path.dirname(os.path.realpath(__file__)), "..", "..", "not-in-ci.list")


def scenario_of(name):
    return re.sub(r"(-\d+)+$", "", re.sub(r"-\d+(\.\d+)+", "", name))


def one_group_each(cases):
    """Returns the groups for {name: function}, if each case is a scenario of its own."""
    return [{name: case} for name, case in cases.items()]


def seed_of(run_seed, name, repetition=0):
    return random.Random(f"{run_seed} seed {name} {repetition}").randrange(1 << 20)


def choose(run_seed, groups, takes_all=False):
    """Returns the names of the cases to run. A group is empty if its etcd is not installed."""
    names = []
    for group in filter(None, groups):
        scenarios = set(map(scenario_of, group))
        if len(scenarios) > 1:
            raise ValueError(f"each of these scenarios needs a group of its own: {sorted(scenarios)}")
        drawn = min(group, key=lambda name: random.Random(f"{run_seed} rank {name}").random())
        names += group if takes_all else [drawn]
    return names


def read_left_out():
    """Returns {SUITE/PATTERN: reason}. The reason is the comment of the entry's paragraph."""
    reasons = {}
    with open(NOT_IN_CI, encoding="utf-8") as file:
        for paragraph in file.read().split("\n\n"):
            lines = paragraph.splitlines()
            reason = " ".join(line.lstrip("# ") for line in lines if line.startswith("#"))
            reasons |= {line: reason for line in lines if not line.startswith("#")}
    return reasons


def left_out_among(suite, names):
    left_out = read_left_out()
    return [name for name in names
            if any(fnmatch.fnmatch(f"{suite}/{scenario_of(name)}", pattern) for pattern in left_out)]


if __name__ == "__main__":
    sys.stdout.writelines(name + "\n" for name in left_out_among(sys.argv[1], sys.stdin.read().split()))
