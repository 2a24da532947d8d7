#!/usr/bin/env python3
"""Checks that a new test changes no other, and that tests/not-in-ci.list is complete and true."""

import concurrent.futures
import fnmatch
import os
import pathlib
import re
import subprocess
import sys
import unittest

TESTS = pathlib.Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True
sys.path.insert(0, str(TESTS / "lib"))

from etcdlab import selection, versions  # noqa: E402


class Draws(unittest.TestCase):
    GROUPS = [dict.fromkeys(f"{name}-3.{minor}.1-{part}" for minor in range(4, 8) for part in range(5))
              for name in ("apply", "undo", "rejoin", "restore")]

    def test_a_new_group_changes_no_other(self):
        for place in range(len(self.GROUPS) + 1):
            groups = [*self.GROUPS[:place], dict.fromkeys(("new-1", "new-2")), *self.GROUPS[place:]]
            names = selection.choose(1, groups)
            del names[place]
            self.assertEqual(names, selection.choose(1, self.GROUPS))

    def test_a_new_case_is_drawn_or_changes_nothing(self):
        for seed in range(50):
            drawn, = selection.choose(seed, [{"apply-3.8.0-0": None, **self.GROUPS[0]}])
            self.assertIn(drawn, ("apply-3.8.0-0", *selection.choose(seed, self.GROUPS[:1])))

    def test_other_seeds_reach_every_case(self):
        drawn = {selection.choose(seed, self.GROUPS[:1])[0] for seed in range(200)}
        self.assertEqual(drawn, set(self.GROUPS[0]))

    def test_a_group_has_one_scenario(self):
        with self.assertRaisesRegex(ValueError, "rejoin-pod"):
            selection.choose(1, [dict.fromkeys(("rejoin-3.5.1", "rejoin-pod-3.5.1"))])


def scenarios_of(suite, *options):
    names = subprocess.check_output([TESTS / "suites" / suite / "run-tier", "--list", *options], text=True,
                                    env={**os.environ, "ETCD_RESCUE_SEED": "1"})
    return {f"{suite}/{selection.scenario_of(name)}" for name in names.split()}


class LeftOut(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.reasons = selection.read_left_out()
        cls.usual = re.search(r"tiers=\((outages .*)\)", (TESTS / "run").read_text())[1].split()
        cls.usual.remove("unit")
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            cls.all = set().union(*pool.map(lambda suite: scenarios_of(suite, "--long"), cls.usual))
            drawn = set().union(*pool.map(scenarios_of, cls.usual))
        cls.listed = {name for pattern in cls.reasons for name in fnmatch.filter(cls.all, pattern)}
        cls.in_ci = drawn - cls.listed
        cls.units = {f"{path.parent.name}/{path.stem}" for top in ("rescue", "tui", "tests/checks")
                     for path in (TESTS.parent / top).rglob("*_test.cc")}

    def test_every_scenario_runs_or_is_listed(self):
        self.assertEqual(self.all - self.in_ci - self.listed, set())
        for runner in TESTS.glob("suites/*/run-tier"):
            suite = runner.parent.name
            self.assertNotEqual(suite in self.usual, suite + "/*" in self.reasons, suite)

    def test_every_entry_has_a_scenario_and_a_reason(self):
        for pattern, reason in self.reasons.items():
            self.assertTrue(reason, pattern)
            if pattern.partition("/")[0] in self.usual:
                self.assertTrue(fnmatch.filter(self.all, pattern), pattern)
            elif pattern.startswith("unit/"):
                self.assertIn(pattern.removeprefix("unit/"), self.units)

    def test_a_reason_names_only_tests_that_ci_runs(self):
        named = set(re.findall(r"\b[a-z_]+/[\w-]+", " ".join(self.reasons.values())))
        self.assertEqual(named - self.in_ci - self.units, set())


if __name__ == "__main__":
    if "LeftOut" in sys.argv and (not os.path.isdir(versions.FOLDER) or versions.missing_series()):
        print("skipped: the suites list all their scenarios only with every series of etcd")
        sys.exit(77)
    unittest.main()
