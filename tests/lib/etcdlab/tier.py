"""A tier: its cases are listed, and run one at a time or side by side. A tier's run-tier is this and a table of cases.

The table is a list of groups, {name: function(bench)} each. A run draws one case of each group
(selection.py), and --long takes all. ETCD_RESCUE_SEED repeats a draw. The name of a random case ends
with its own seed.
"""

import argparse
import atexit
import fcntl
import os
import random
import subprocess
import sys
import tempfile
import time
import traceback

from . import LabError, Skipped, container, folder, namespaces, network, process, selection, versions
from .runner import Runner

REPOSITORY = os.path.realpath(os.path.join(os.path.dirname(os.path.realpath(__file__)), "..", "..", ".."))
PROGRAMS = os.path.join(REPOSITORY, "build", "release", "bin")
SEED = "ETCD_RESCUE_SEED"
LARGEST_LOG = 4 << 20
MEMORY_FOR_CASES = 6 << 30  # what a machine must have free: three cases at a time take up to 1 GiB each


class Bench:
    """One case's folder, and what it shares with others."""

    alone = True    # does a case begin on a network of its own?
    seeded = False  # are the cases random?
    can_record = False  # do the cases have recordings (recording.py)?
    repeats = 1     # how often does --long run each of them?

    def __init__(self, options, name, seed):
        self.program, self.fixtures = options.etcd_rescue, options.fixtures
        self.is_long, self.records = options.long, options.record
        self.lasting = options.work  # for files that outlast the case
        self.base = os.path.join(options.work, "base")
        self.work = os.path.join(options.work, name)
        self.random = random.Random(seed)
        folder.remove_folder(self.work)
        os.makedirs(self.work)
        os.makedirs(self.base, exist_ok=True)
        # Where mounting is forbidden, no case can hide a directory either.
        if namespaces.are_available():
            _enter_mount_namespace()
            self._move_out_of_the_clone(in_memory=not options.keep and _has_memory_to_spare())
        elif not options.keep:
            # The path of a Unix socket has at most 107 bytes, and the clone may be anywhere.
            self.work = tempfile.mkdtemp(prefix="case-", dir="/tmp")
            os.chmod(self.work, 0o755)
            atexit.register(folder.remove_folder, self.work)

    def _move_out_of_the_clone(self, in_memory):
        """Mounts the case's directory and the program's directory below /tmp.

        Cases mount over /root and /var, and run processes as other users. That must work wherever
        the clone is, also in a home directory that only its owner can enter.
        """
        stage = tempfile.mkdtemp(prefix="case-", dir="/tmp")
        atexit.register(_remove_mount_point, stage)
        _mount("-t", "tmpfs", "-o", "mode=0755", "stage", stage)
        programs, program = os.path.split(os.path.realpath(self.program))
        _mount("--bind", programs, os.path.join(stage, "bin"))
        self.program = os.path.join(stage, "bin", program)
        # No case is about what a power loss takes from a disk's cache, and syncs are slow.
        source = ("-t", "tmpfs", "-o", "mode=0755", "case") if in_memory else ("--bind", self.work)
        self.work = os.path.join(stage, os.path.basename(self.work))
        _mount(*source, self.work)

    def path(self, *names):
        return os.path.join(self.work, *names)

    def helper(self, name):
        """A program that is built for tests only."""
        beside = os.path.join(os.path.dirname(self.program), name)
        return beside if os.path.exists(beside) else os.path.join(PROGRAMS, name)

    def once(self, name, make):
        """Returns the path of a file or directory that several cases share.

        The first case that asks calls make(path). That has random numbers of its own, so that the
        order of the cases does not matter.
        """
        path = os.path.join(self.base, name)
        with open(path + ".lock", "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if not os.path.exists(path):
                folder.remove_folder(path + ".new")
                own, self.random = self.random, random.Random(name)
                make(path + ".new")
                self.random = own
                os.rename(path + ".new", path)
        return path


def _enter_mount_namespace():
    """Makes later mounts visible only to this process and its children."""
    namespaces.unshare(namespaces.MOUNT)
    subprocess.run(["mount", "--make-rprivate", "/"], check=True)


def _has_memory_to_spare():
    with open("/proc/meminfo") as text:
        free = next(int(line.split()[1]) << 10 for line in text if line.startswith("MemAvailable"))
    return free >= MEMORY_FOR_CASES


def _mount(*arguments):
    os.makedirs(arguments[-1], exist_ok=True)
    subprocess.run(["mount", *arguments], check=True)


def _remove_mount_point(path):
    """Never removes recursively, because the build directory is mounted below the path."""
    subprocess.run(["umount", "--lazy", path], check=False)
    os.rmdir(path)


def _keep_logs(work, target):
    """Keeps the small files of a failed case, and the beginning of each large log."""
    folder.remove_folder(target)
    for root, _, names in os.walk(work):
        for name in names:
            path = os.path.join(root, name)
            if not os.path.isfile(path) or os.path.islink(path):
                continue
            if name.endswith(".log") or os.path.getsize(path) <= LARGEST_LOG:
                kept = os.path.join(target, os.path.relpath(path, work))
                os.makedirs(os.path.dirname(kept), exist_ok=True)
                with open(path, "rb") as source, open(kept, "wb") as copy:
                    copy.write(source.read(LARGEST_LOG))


def _print_console(path):
    """CI keeps only a test's output, so that must show where a virtual machine has stopped."""
    if os.path.exists(path):
        with open(path, errors="replace") as file:
            print("The end of the console:\n" + file.read()[-8000:].replace("\x1b", "^["))


def _exit_unless_safe(suite, name):
    try:
        if not namespaces.are_available():
            container.admit(suite, name)
    except Skipped as reason:
        print("skipped: %s" % reason)
        sys.exit(Skipped.STATUS)
    except LabError as error:
        sys.exit("LabError: %s" % error)


def _take_own_share_of_processors():
    """Linux divides the processors between sessions first. In a session with other cases, a command
    that lowers its priority, such as `check`, would wait for minutes."""
    # Outside of the workshop, nothing would end the case after Ctrl-C. A case that was started by
    # hand leads its process group, and keeps its terminal.
    if namespaces.are_available() and os.getpgrp() != os.getpid():
        os.setsid()


def _run_one(options, make_bench, function, name, seed):
    """One case in this process. Exit status; the last line printed is its summary, or the reason."""
    process.clean_up_on_exit()
    _take_own_share_of_processors()
    if make_bench.alone:
        network.leave_or_exit(options.etcd_rescue)
    bench = make_bench(options, name, seed)
    try:
        print(function(bench))
    except Skipped as reason:
        print("skipped: %s" % reason, flush=True)
        return Skipped.STATUS
    except Exception as error:  # pylint: disable=broad-except
        if not isinstance(error, LabError):
            traceback.print_exc()
        _print_console(bench.path("console.log"))
        _keep_logs(bench.work, os.path.join(options.work, "logs", name))
        print("%s: %s" % (type(error).__name__, error), flush=True)
        return 1
    finally:
        process.kill_everything()
        if not options.keep:
            folder.remove_folder(os.path.join(options.work, name))
    return 0


def _run_seed():
    """Returns the seed of the run, which is printed if it is new."""
    if not os.environ.get(SEED):
        os.environ[SEED] = str(random.SystemRandom().randrange(1 << 20))
        print("%s=%s" % (SEED, os.environ[SEED]), file=sys.stderr, flush=True)
    return os.environ[SEED]


def _find(groups, name):
    """(the case's function, its seed), or None."""
    cases = {name: function for group in groups for name, function in group.items()}
    stem, _, seed = name.rpartition("-")
    if stem in cases and seed.isdigit():
        return cases[stem], int(seed)
    return (cases[name], selection.seed_of(_run_seed(), name)) if name in cases else None


def _names(groups, long, bench):
    names = selection.choose(_run_seed(), groups, takes_all=long)
    if not bench.seeded:
        return names
    return ["%s-%d" % (name, selection.seed_of(_run_seed(), name, repetition))
            for name in names for repetition in range(bench.repeats if long else 1)]


def _options(description, losses):
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--etcd-rescue", metavar="PROGRAM", default=os.path.join(PROGRAMS, "etcd-rescue"))
    parser.add_argument("--work", metavar="DIR", help="for data (removed) and logs of failed cases (kept)")
    parser.add_argument("--long", action="store_true", help="all cases, not one of each group")
    parser.add_argument("--fixtures", metavar="DIR", default=os.environ.get("ETCD_RESCUE_FIXTURES", ""),
                        help="more real data; with --long it becomes more cases (ETCD_RESCUE_FIXTURES)")
    parser.add_argument("--list", action="store_true", help="draw the cases of a run, print their names and end")
    parser.add_argument("--case", metavar="NAME", help="run this case only, in the foreground")
    parser.add_argument("--record", action="store_true",
                        help="with --case: write the scene's file in tests/checks/decisions/recordings")
    parser.add_argument("--keep", action="store_true", help="keep the data of every case, in --work")
    parser.add_argument("--parallel", type=int, default=os.cpu_count() + 1, metavar="N",
                        help="cases at a time (one more than processors: they wait now and then)")
    if losses:
        parser.add_argument("--losses", action="store_true", help="print the table for the results in --work and end")
    return parser


def main(description, make_bench, groups, fixture_cases=lambda folder: {}, losses=None):
    """fixture_cases(folder): {name: function(bench)}. losses(work): text behind the cases' lines."""
    program = os.path.realpath(sys.argv[0])
    tier = os.path.basename(os.path.dirname(program))
    parser = _options(description, losses)
    options = parser.parse_args()
    if options.record and not (options.case and make_bench.can_record):
        parser.error("--record needs --case, and one of the suites outages and symptoms")
    if options.fixtures and (options.long or options.case):
        options.fixtures = os.path.abspath(options.fixtures)
        groups = groups + selection.one_group_each(fixture_cases(options.fixtures))
    if options.list:
        print("\n".join(_names(groups, options.long, make_bench)))
        return 0
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)  # A terminal would make the program answer as to a person.
    own_work = not options.work
    options.work = os.path.abspath(options.work or tempfile.mkdtemp(prefix="etcd-rescue-%s-" % tier))
    if losses and options.losses:
        print(losses(options.work))
        return 0
    options.etcd_rescue = os.path.abspath(options.etcd_rescue)
    if options.case:
        found = _find(groups, options.case) or _find(groups, versions.as_found(options.case))
        if not found:
            parser.error("no case %s; see --list --long" % options.case)
        _exit_unless_safe(tier, options.case)
    if not os.access(options.etcd_rescue, os.X_OK):
        parser.error("%s is not there: build it first" % options.etcd_rescue)
    if options.case:
        return _run_one(options, make_bench, found[0], options.case, found[1])

    process.clean_up_on_exit()
    started = time.monotonic()
    for name in ("base", "results"):
        folder.remove_folder(os.path.join(options.work, name))
    more = ["--fixtures", options.fixtures] + (["--keep"] if options.keep else []) + (["--long"] if options.long else [])
    runner = Runner(tier, os.path.join(options.work, "logs"), options.parallel, lambda name: [
        sys.executable, program, "--case", name, "--work", options.work, "--etcd-rescue", options.etcd_rescue, *more])
    passed = runner.run(_names(groups, options.long, make_bench))
    if losses:
        print(losses(options.work))
    print("suite %s: %.0f s" % (tier, time.monotonic() - started))
    print("%d passed, %d failed, %d skipped" % (len(runner.passed), len(runner.failed), len(runner.skipped)))
    if passed and own_work and not options.keep:
        folder.remove_folder(options.work)
    return 0 if passed else 1
