"""The commands that work on a data directory, each under every failure of its system calls."""

import collections
import copy
import functools
import hashlib
import json
import os
import shutil
import stat
import subprocess
import time

from etcdlab import check, syscalls, tier

PARTS = 60
BACKUP_PARTS = 240  # restoring a backup makes many more calls than the other commands
SURVIVORS = {"3.4.23": "3423-learner", "3.6.14": "3614-learner", "3.7.1": "371-learner"}
FIXTURES = os.path.join(tier.REPOSITORY, "tests/fixtures/survivors")
TOKEN = ["--initial-cluster-token", "torture"]
ROLLED_BACK, UNFINISHED, UNVERIFIED = 8, 9, 10
CLOCK_REALTIME_COARSE = 5  # The clock of time(2), which the program reads.


class Bench(tier.Bench):
    """The program looks for backups in people's homes: a case has one small home, whatever this machine has."""

    def __init__(self, options, name, seed):
        super().__init__(options, name, seed)
        needed = [self.lasting, tier.REPOSITORY]
        # Only a case with a file system of its own has mounts that nobody else sees.
        for homes in ("/root", "/home") if os.path.ismount(self.work) else ():
            if os.path.isdir(homes) and not any(os.path.realpath(path).startswith(os.path.realpath(homes)) for path in needed):
                subprocess.run(["mount", "-t", "tmpfs", "homes", homes], check=True)
                os.mkdir(os.path.join(homes, "somebody"))


class Scene:
    """A survivor as it was, and a copy that is worked on."""

    def __init__(self, bench, survivor=None):
        self.program, self.root = bench.program, bench.path("scene")
        self.data, self.former = os.path.join(self.root, "etcd"), bench.path("former")
        self.backup, self.trace = bench.path("backup.db"), bench.path("trace")
        if survivor is None:
            return
        os.makedirs(self.former)
        subprocess.run(["tar", "-xpf", os.path.join(FIXTURES, survivor + ".tar.xz"), "-C", self.former], check=True)
        shutil.copy(os.path.join(self.former, "etcd/member/snap/db"), self.backup)

    def keep_as_former(self):
        """For a scene without a survivor, after etcd has created the data."""
        subprocess.run(["cp", "-a", self.root, self.former], check=True)
        shutil.copy(os.path.join(self.data, "member/snap/db"), self.backup)

    def start_anew(self):
        """A copy with times and attributes."""
        shutil.rmtree(self.root, ignore_errors=True)
        subprocess.run(["cp", "-a", self.former, self.root], check=True)

    def words(self, *words):
        return [self.program, *words, "--data-dir", self.data]

    def run(self, *words):
        done = subprocess.run(self.words(*words), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, check=False)
        return done.returncode, done.stdout

    def tree(self, with_times=True):
        """Everything in the data directory."""
        found = {}
        for folder, _, names in os.walk(self.data):
            for path in [folder, *(os.path.join(folder, name) for name in names)]:
                status = os.lstat(path)
                content = ""
                if stat.S_ISREG(status.st_mode):
                    with open(path, "rb") as file:
                        content = hashlib.sha256(file.read()).hexdigest()
                times = status.st_mtime_ns if with_times else 0
                found[os.path.relpath(path, self.data)] = (status.st_mode, status.st_uid, status.st_gid, times, content)
        return found


class Reference:
    """The result of a run without a fault. It is valid for one hour of the clock, because the
    revision bump is taken from the hour."""

    def __init__(self, measure):
        self.measure, self.hour, self.value = measure, None, None

    def beside(self, trial):
        """Returns the result of trial(). Afterwards, `value` is from the same hour."""
        while True:
            hour = self._hour()
            if hour != self.hour:
                self.hour, self.value = hour, self.measure()
            result = trial()
            if self._hour() == hour:
                return result

    @staticmethod
    def _hour():
        return time.clock_gettime(CLOCK_REALTIME_COARSE) // 3600


def _planned(scene, words):
    """Returns the Reference for the files that a writing command leaves."""

    def measure():
        scene.start_anew()
        status, said = scene.run(*words)
        check(status == 0, "without a failure: " + said)
        return scene.tree(with_times=False)

    return Reference(measure)


def differences(is_now, was):
    return sorted(path for path in is_now.keys() | was.keys() if is_now.get(path) != was.get(path))[:5]


def _take_back(scene, former):
    """Undoes until there is nothing more to undo; then every byte, owner, mode and time is as it was."""
    for _ in range(3):
        status, said = scene.run("undo", "--yes")
        if status != 0:
            break
    check("nothing-to-undo" in said or "no undo journal found" in said or "had not modified any data yet" in said,
          "undo refuses: " + said)
    return differences(scene.tree(), former)


def _judge_change(scene, former, planned, status, said):
    """After a command that writes."""
    is_former = scene.tree() == former
    is_planned = scene.tree(with_times=False) == planned
    if status == 0:
        check(is_planned, "exit 0, but it is not as planned: " + ", ".join(differences(scene.tree(False), planned)))
    elif status in (ROLLED_BACK, 2, 6, 7):
        check(is_former, f"exit {status}, but it is not as it was: " + ", ".join(differences(scene.tree(), former)))
    elif status == UNVERIFIED:
        check(is_planned, "exit 10, but the change does not stand")
    else:
        check(is_former or is_planned or status in (UNFINISHED, 1) or status < 0 or status > 128, f"exit {status}: {said}")
    if not is_former:
        left = _take_back(scene, former)
        check(not left, "after undo these are not as they were: " + ", ".join(left))


def _all_points(scene, part, words, prepare, judge, reference=None, parts=PARTS):
    """Injects the faults of one of the parts."""
    prepare()
    points = syscalls.points(scene.words(*words), scene.trace)[part::parts]
    check(points, "the run made no calls: is strace allowed here?")
    ends = collections.Counter()

    def trial():
        prepare()
        return syscalls.fail_at(scene.words(*words), point)

    for point in points:
        status, out, err = reference.beside(trial) if reference else trial()
        ends["killed" if status < 0 else status] += 1
        try:
            judge(status, out, err)
        except Exception as error:
            raise type(error)(f"{point.call} number {point.number}, {point.fault}: {error}\n{out}{err}") from error
    return "%d points; exit status: %s" % (len(points), ", ".join(f"{end} {count}x" for end, count in ends.most_common()))


def changes(words, survivor, part, bench):
    """A command that writes: as it was, as planned, or one undo away."""
    scene = Scene(bench, survivor)
    parts = BACKUP_PARTS if "BACKUP" in words else PARTS
    words = [scene.backup if word == "BACKUP" else word for word in words]
    scene.start_anew()
    former = scene.tree()
    planned = _planned(scene, words)

    def judge(status, out, err):
        _judge_change(scene, former, planned.value, status, out + err)

    return _all_points(scene, part, words, scene.start_anew, judge, planned, parts)


def on_full_disks(survivor, part, bench):
    """The data directory's disk has room for 0 to 100 blocks more; the journal lies there, too."""
    scene = Scene(bench, survivor)
    mounted = bench.path("disk")
    os.makedirs(mounted)
    unlimited = copy.copy(scene)
    scene.root, scene.data = os.path.join(mounted, "scene"), os.path.join(mounted, "scene/etcd")
    words = ["apply", "--yes", "--strategy", ["force-new-cluster", "restore"][part % 2], *(TOKEN if part % 2 else []),
             *(["--compact"] if part == 2 else [])]
    scene.start_anew()
    former = scene.tree()
    planned = _planned(unlimited, words)
    used = sum(os.lstat(os.path.join(folder, name)).st_blocks * 512 for folder, _, names in os.walk(scene.root) for name in names)

    def trial():
        scene.start_anew()
        return scene.run(*words)

    for blocks in range(0, 101, 2):
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={used + blocks * 4096}", "full", mounted], check=True)
        try:
            status, said = planned.beside(trial)
            _judge_change(scene, former, planned.value, status, said)
        finally:
            subprocess.run(["umount", mounted], check=True)
    return "51 sizes; the last one ended with %d" % status


def with_closed_descriptors(survivor, _part, bench):
    """Whoever starts it may have closed standard input, output and error."""
    scene = Scene(bench, survivor)
    scene.start_anew()
    former = scene.tree()
    planned = _planned(scene, ["apply", "--yes"])

    def trial():
        scene.start_anew()
        return subprocess.run(["sh", "-c", f'exec "$@" {ends}', "sh", *scene.words("apply", "--yes")], check=False,
                              stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    for closed in range(1, 8):
        ends = " ".join(f"{number}>&-" for number in range(3) if closed >> number & 1)
        done = planned.beside(trial)
        _judge_change(scene, former, planned.value, done.returncode, ends)
    return "7 ways"


def undoes(survivor, part, bench, options=("--strategy", "restore", *TOKEN)):
    """An undo that failed can be repeated until everything is as it was."""
    scene = Scene(bench, survivor)
    scene.start_anew()
    former = scene.tree()
    applied = bench.path("applied")
    check(scene.run("apply", "--yes", *options)[0] == 0, "apply does not work")
    subprocess.run(["cp", "-a", scene.root, applied], check=True)

    def prepare():
        shutil.rmtree(scene.root)
        subprocess.run(["cp", "-a", applied, scene.root], check=True)

    def judge(status, _out, _err):
        if status == 0:
            check(scene.tree() == former, "exit 0, but it is not as it was")
        left = _take_back(scene, former)
        check(not left, "after another undo these are not as they were: " + ", ".join(left))

    return _all_points(scene, part, ["undo", "--yes"], prepare, judge)


def saves(survivor, part, bench):
    """A snapshot is there as a whole, or not at all."""
    scene, saved = Scene(bench, survivor), bench.path("saved.db")
    words = ["snapshot", "save", "--out", saved]
    scene.start_anew()
    former = scene.tree()
    check(scene.run(*words)[0] == 0, "snapshot save does not work")
    with open(saved, "rb") as file:
        expected = file.read()

    def prepare():
        if os.path.exists(saved):
            os.remove(saved)

    def judge(status, _out, _err):
        check(scene.tree() == former, "the survivor was changed")
        check(status != 0 or os.path.exists(saved), "exit 0 without a snapshot")
        if os.path.exists(saved):
            with open(saved, "rb") as file:
                check(file.read() == expected, "the snapshot is not whole")

    return _all_points(scene, part, words, prepare, judge)


def looks(words, survivor, part, bench, is_applied=False):
    """A command that must not write; what it says with exit 0 is what it says without a failure."""
    scene = Scene(bench, survivor)
    words = [{"BACKUP": scene.backup, "OTHER": os.path.join(scene.former, "etcd")}.get(word, word) for word in words]
    scene.start_anew()
    if is_applied:
        check(scene.run("apply", "--yes")[0] == 0, "apply does not work")
    former = scene.tree()

    def measure():
        status, said = scene.run(*words)
        check(status == 0, "without a failure: " + said)
        return _essence(said)

    expected = Reference(measure)

    def judge(status, out, _err):
        left = differences(scene.tree(), former)
        check(not left, "these were changed: " + ", ".join(left))
        check(status != 0 or not out or _essence(out) == expected.value, "exit 0 with another answer")

    return _all_points(scene, part, words, lambda: None, judge, expected)


ANSWERS = ["findings", "plan", "verdict", "initialize", "ok", "hash", "status", "members", "keys", "compare", "backups"]


def _essence(said):
    """Of the JSON answer: everything but durations."""
    document = json.loads(said[said.index("{"):said.rindex("}") + 1])
    return {key: document.get(key) for key in ANSWERS}


COMMANDS = {
    "apply": functools.partial(changes, ["apply", "--yes"]),
    "apply-restore": functools.partial(changes, ["apply", "--yes", "--strategy", "restore", *TOKEN]),
    "apply-from": functools.partial(changes, ["apply", "--yes", "--strategy", "restore", "--from", "BACKUP", *TOKEN]),
    "apply-compact": functools.partial(changes, ["apply", "--yes", "--compact"]),
    "apply-compact-restore": functools.partial(
        changes, ["apply", "--yes", "--compact", "--strategy", "restore", *TOKEN]),
    "apply-compact-from": functools.partial(
        changes, ["apply", "--yes", "--compact", "--from", "BACKUP", *TOKEN]),
    "undo": undoes,
    "undo-compact": functools.partial(undoes, options=["--compact"]),
    "full-disk": on_full_disks,
    "closed-descriptors": with_closed_descriptors,
    "inspect": functools.partial(looks, ["inspect", "--json"]),
    "plan": functools.partial(looks, ["plan", "--json", *TOKEN]),
    "verify": functools.partial(looks, ["verify", "--json"], is_applied=True),
    **{name: functools.partial(looks, [name, "--json"]) for name in ("hash", "status", "members", "keys")},
    "compare": functools.partial(looks, ["compare", "--json", "--data-dir", "OTHER"]),
    "backups": functools.partial(looks, ["backups", "--json", "--from", "BACKUP"]),
    "snapshot-save": saves,
    # A good member with a backup beside it: no failing read may put the backup in its place.
    "initialize": functools.partial(looks, ["initialize", "--json", "--yes", "--validation", "full", "--from", "BACKUP"]),
}


OTHER_PARTS = {"full-disk": 3, "closed-descriptors": 1, "apply-from": BACKUP_PARTS, "apply-compact-from": BACKUP_PARTS}


def groups():
    return [{f"{name}-{version}-{part}": functools.partial(run, survivor, part)
             for version, survivor in SURVIVORS.items() for part in range(OTHER_PARTS.get(name, PARTS))}
            for name, run in COMMANDS.items()]
