"""Finds acknowledged writes that a rescue has destroyed. README.md defines the finding."""

import contextlib
import gzip
import os
import pathlib

import backup_job
from clients import VALUE
from judge import find_lost, values_in
from statements import covered_by, read_loss, read_notes

# Beside etcd's disk, an operator keeps files here. What is in a container's own layer is not kept.
PLACES = ("/root", "/tmp", "/var/lib", backup_job.DIRECTORY)


def _values_in_archive(file):
    try:
        return {value.decode() for value in VALUE.findall(gzip.decompress(file.read_bytes()))}
    except (gzip.BadGzipFile, EOFError):
        return set()


def _values_below(tops):
    paths = (pathlib.Path(directory, name)
             for top in tops for directory, _, names in os.walk(top) for name in names)
    files = [path for path in paths if path.is_file() and not path.is_symlink()]
    return values_in(files).union(
        *(_values_in_archive(file) for file in files if file.suffix == ".tgz"))


def values_on(machine):
    """Returns the clients' values that are in any file of the machine."""
    return _values_below({machine.supervisor.disk(), *map(machine.path, PLACES)})


def find_destroyed(expected, attempted, served, in_files, statements):
    """Returns the changes that are neither served nor in a file, and that no consent has named."""
    newest = {change.key: change for change in expected}.values()
    gone = {change for change in find_lost(newest, attempted, served)
            if change.trace not in in_files}
    return gone - covered_by(statements, gone, served)


class Custody:
    """Answers for the writes from the operator's arrival on."""

    def __init__(self, rack, clients, backup, named):
        self._rack, self._clients, self._backup, self._named = rack, clients, backup, named
        self._statements = []
        self._serial = clients.serial
        self._lost_to_faults = self._find_missing()

    def in_files(self):
        return values_in([self._backup] if self._backup else []).union(
            _values_below([self._rack.elsewhere]), *map(values_on, self._rack.machines))

    def _find_missing(self):
        return {change.trace for change in self._clients.acknowledged} - self.in_files()

    @contextlib.contextmanager
    def faults(self):
        """What disappears meanwhile is not blamed on the advice."""
        before = self._find_missing()
        yield
        self._lost_to_faults |= self._find_missing() - before

    def note_diagnosis(self):
        """The statements that follow may rest on reports that are as old as this moment."""
        self._serial = self._clients.serial

    def _add(self, statement, verb):
        statement.verb, statement.serial = verb, self._serial
        statement.traces = set().union(
            *(values_on(self._rack.find(name)) for name in statement.machines))
        self._statements.append(statement)
        return statement

    def note_consent(self, verb, machine, output):
        """The operator goes on, although this output states a loss."""
        self._add(read_loss(output, machine.name, self._named), verb)

    def has_stated_loss(self, name):
        """Returns whether a consent or a note may be about the data of that machine."""
        return any(each.verb != "rejoin" or name in each.machines for each in self._statements)

    def take_notes(self, verb, machine, output):
        """Returns the output's notes about objects that the cluster may have deleted."""
        return [self._add(note, verb) for note in read_notes(output, machine.name, self._named)]

    def judge(self, served, in_files):
        """Returns the list of findings, which has at most one."""
        expected = [change for change in self._clients.acknowledged
                    if change.trace not in self._lost_to_faults]
        destroyed = find_destroyed(expected, self._clients.attempted, served or {}, in_files,
                                   self._statements)
        if not destroyed:
            return []
        keys = sorted(change.key for change in destroyed)
        print(f"\n== the judge: destroyed: {' '.join(keys)}; stated: "
              + str([(each.verb, each.machines, each.keys, each.writes) for each in self._statements]))
        return [f"the last changes of {len(keys)} keys are in no file, and no consent named them"]
