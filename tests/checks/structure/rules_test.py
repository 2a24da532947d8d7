#!/usr/bin/env python3
"""Breaks each rule of rescue/programs/README.md in a small project, and expects the build to fail.

The project uses the real groups and their direction, with one library in each.

usage: rules_test.py ETCD-RESCUE READELF
"""
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

SOURCE = pathlib.Path(__file__).resolve().parents[3] / "rescue"
SOUND = {"common": [], "etcd": ["common"], "unlock": ["common"], "advice": ["etcd"], "repair": ["advice", "unlock"],
         "tui": ["repair"], "live": ["repair"], "programs": ["tui"]}


def run(*command):
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    return done.returncode, " ".join(done.stdout.split())


class Case(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def assert_fails(self, result, message):
        status, output = result
        self.assertNotEqual(status, 0, output)
        self.assertIn(message, output)


class Groups(Case):
    def build(self, etcd_source="", **dependencies):
        """Each library is named after its group. The one in `programs` stands for the agent."""
        (self.root / "rescue").mkdir(exist_ok=True)
        for name in ("CMakeLists.txt", "groups.cmake", "check_includes.cmake"):
            shutil.copy(SOURCE / name, self.root / "rescue")
        (self.root / "CMakeLists.txt").write_text("cmake_minimum_required(VERSION 3.25)\nproject(rules NONE)\n"
                                                  "include(rescue/groups.cmake)\nadd_subdirectory(rescue)\n")
        for group, used in (SOUND | dependencies).items():
            directory = self.root / ("tui" if group == "tui" else f"rescue/{group}")
            directory.mkdir(exist_ok=True)
            text = f"declare_library({group} {' '.join('lib_' + name for name in used)})\n"
            if group == "programs":
                text += "forbid_group(programs live)\n"
            (directory / "CMakeLists.txt").write_text(text)
        (self.root / "rescue/etcd/code.cc").write_text(etcd_source)
        configured = run("cmake", "-G", "Ninja" if shutil.which("ninja") else "Unix Makefiles", "-S", self.root, "-B", self.root / "build")
        return configured if configured[0] != 0 else run("cmake", "--build", self.root / "build")

    def test_a_sound_project_builds(self):
        status, output = self.build('#include "rescue/common/a.h"\n#include "rescue/etcd/b.h"\n#include <vector>\n')
        self.assertEqual(status, 0, output)

    def test_a_dependency_against_the_direction_is_rejected(self):
        for group, other in (("common", "etcd"), ("etcd", "unlock"), ("unlock", "etcd"), ("advice", "unlock"),
                             ("repair", "live"), ("tui", "live"), ("live", "tui")):
            with self.subTest(group=group, other=other):
                self.assert_fails(self.build(**{group: [other]}), f"lib_{group} must not depend on lib_{other}.")

    def test_the_agent_cannot_use_live(self):
        self.assert_fails(self.build(programs=["live"]), "lib_live, which is in the group live")

    def test_an_include_without_its_dependency_is_rejected(self):
        for line in ('#include "rescue/live/a.h"', "#include <rescue/unlock/a.h>", '#include "../live/a.h"'):
            with self.subTest(line=line):
                self.assert_fails(self.build(line + "\n"), "rescue/etcd/code.cc includes")


class Imports(Case):
    """The toolbox has all that the agent must not have."""

    def check(self, functions="", libraries=""):
        self.program = self.root / "program"
        self.program.symlink_to(TOOLBOX)
        return run("cmake", f"-DPROGRAM={self.program}", f"-DREADELF={READELF}", f"-DFUNCTIONS={functions}",
                   f"-DLIBRARIES={libraries}", "-P", SOURCE / "programs/check_imports.cmake")

    def test_a_forbidden_function_fails_and_leaves_no_program(self):
        self.assert_fails(self.check(functions="mq_open,connect"), "imports connect.")
        self.assertFalse(self.program.is_symlink())

    def test_a_forbidden_library_fails(self):
        self.assert_fails(self.check(libraries="libssl,libnghttp2"), "links libssl, links libnghttp2.")

    def test_only_whole_names_count(self):
        status, output = self.check(functions="connec,onnect", libraries="libss")
        self.assertEqual(status, 0, output)
        self.assertTrue(self.program.exists())


if __name__ == "__main__":
    TOOLBOX, READELF = pathlib.Path(sys.argv[1]).resolve(), sys.argv[2]
    unittest.main(argv=sys.argv[:1])
