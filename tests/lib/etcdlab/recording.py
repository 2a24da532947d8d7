"""Records what etcd-rescue observes in a real scene, or checks the scene against its recording.

tests/checks/decisions/README.md describes the recordings, and how to make one.
"""

import json
import os
import pathlib
import subprocess

from . import check
from .tier import REPOSITORY

DIRECTORY = os.path.join(REPOSITORY, "tests", "checks", "decisions", "recordings")
VARIABLE = "ETCD_RESCUE_OBSERVATIONS"  # names the file to which the recorder writes


class Play:
    """The diagnoses and comparisons of one run of a scene."""

    def __init__(self):
        self.commands = []
        self._reports = {}  # the name of the diagnosis in each node's latest report

    def add_diagnosis(self, node, observations, output):
        """Takes the file `observations`, if the recorder got as far as writing it.

        `output` is the text that was printed, or None if that was a report in JSON.
        """
        if output is None:
            self._reports.pop(node, None)
        if not observations.exists():
            return
        earlier = sum(each.get("diagnose", "").partition("/")[0] == node for each in self.commands)
        name = f"{node}/{earlier + 1}" if earlier else node
        self.commands.append({"diagnose": name, "observed": json.loads(observations.read_text()),
                              "prints": output or ""})
        observations.unlink()
        if output is None:
            self._reports[node] = name

    def add_comparison(self, files, output):
        """Leaves out a comparison of anything but recorded reports, which are called NODE.json."""
        nodes = [pathlib.Path(file).stem for file in files]
        if nodes and all(node in self._reports for node in nodes):
            self.commands.append({"compare": [self._reports[node] for node in nodes],
                                  "prints": output})


class Recording:
    """The recording of a scene. Create it before the scene hides directories by mounting."""

    def __init__(self, bench, suite, name):
        self.program = bench.helper("etcd-rescue-recorder")
        self._condense = bench.helper("condense-plays")
        check(os.path.exists(self.program) and os.path.exists(self._condense),
              "build the recorder first: cmake --build --preset release --target recording-tools")
        self._bench, self._scene = bench, f"{suite}/{name}"
        directory = os.open(DIRECTORY, os.O_RDONLY | os.O_DIRECTORY)
        self._file = pathlib.Path(f"/proc/self/fd/{directory}/{name}.yaml")

    def write(self, about, plays):
        files = [self._save(f"play-{number}.json", json.dumps(
            {"about": about, "scene": self._scene, "commands": play.commands}))
            for number, play in enumerate(plays)]
        self._file.write_text(self._run(*files))

    def check_same_advice(self, play):
        check(self._file.exists(), f"there is no {self._file.name}; make it with --record")
        self._run("--check", self._save(self._file.name, self._file.read_text()),
                  self._save("play.json", json.dumps({"commands": play.commands})))

    def _save(self, name, text):
        pathlib.Path(self._bench.path(name)).write_text(text, encoding="utf-8")
        return self._bench.path(name)

    def _run(self, *arguments):
        done = subprocess.run([self._condense, *arguments], capture_output=True, text=True,
                              check=False)
        check(done.returncode == 0, done.stderr)
        return done.stdout
