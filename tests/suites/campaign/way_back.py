"""The copy that a repair keeps of the member's files, and a repair that has lost the root user."""

import functools
import os
import pathlib
import re
import shlex
import subprocess

from etcdlab import check, durability, namespaces, process, Skipped

import judge
import trial
from damage import Disk
from recording import Recording
from server import Server

THREE_MEMBERS = "3.6-mixed-purged-3-auth-200-1"
ONE_MEMBER = "3.6-kubernetes-purged-1-calm-300-1"


def killed_member(name):
    recorded = Recording(name)
    return next(it for it in (Disk(recorded, "sound", seed) for seed in range(100)) if it.faults == ["killed"])


def damaged_member():
    """Its newest leaf is lost, and the WAL has those records."""
    disk = killed_member(ONE_MEMBER)
    newest = disk.recording.truth[disk.applied]
    value = max(newest.keys.values(), key=lambda it: it.modified).value[:40]
    for page in disk.buckets["key"]:
        if value in disk.pages[page]:
            disk.zero(page)
    return disk


def place(bench, disk, parent="node"):
    data = pathlib.Path(bench.path(parent, "etcd"))
    disk.write(data)
    return data


def rescue(bench, *words, status=0, tracer=()):
    done = subprocess.run([*tracer, bench.program, *map(str, words)], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, check=False)
    check(status is None or done.returncode == status, f"{words}: exit {done.returncode}: {done.stdout}")
    return done.stdout


def files_of(directory):
    return {path.relative_to(directory): path.read_bytes() for path in (directory / "member").rglob("*") if path.is_file()}


def copies_of(data):
    return data.with_name("etcd.before-repair")


def check_is_true(disk, state):
    wrong = judge.differences(state, disk.recording.truth[disk.acceptable()[-1]])
    check(not wrong, f"the result differs from the truth: {wrong}")


def after_etcd_has_started(bench):
    disk = damaged_member()
    data = place(bench, disk)
    before, copy = files_of(data), copies_of(data) / "1"
    check(str(copy) in rescue(bench, "plan", data) and not copies_of(data).exists(), "the plan must only announce the copy")
    rescue(bench, "apply", data, "--yes", tracer=durability.tracer(bench.path("trace")))
    durability.check_trace(bench.path("trace"), is_apply=True)
    check(files_of(copy) == before, "the copy differs from the files before the repair")
    shared = [path for path in [copies_of(data), *copies_of(data).rglob("*")] if path.stat().st_mode & 0o077]
    check(not shared, f"others have access to {shared}")

    etcd = Server(disk.recording.series, data).start(*process.QUICK_ELECTIONS)
    try:
        etcd.wait_until_it_serves()
        etcd.call("kv/put", key=b"/after-the-repair", value=b"1")
    finally:
        etcd.kill()
    diagnosis = rescue(bench, "diagnose", data, status=None)
    check("before-repair" not in diagnosis, diagnosis)
    rescue(bench, "plan", data, "--from", copy, "--merge")

    refusal = rescue(bench, "undo", data, "--yes", status=None)
    command = re.search(r"etcd-rescue (apply .*--from .*)", refusal)
    check(command and str(copy) in command[1], refusal)
    rescue(bench, *shlex.split(command[1]), "--yes", "--accept-loss")
    check_is_true(disk, trial.serve(disk.recording.series, data))
    check(files_of(copy) == before, "the copy has changed")
    return "the printed command restores the copy"


def undo_removes_the_copy(bench):
    data = place(bench, damaged_member())
    before = files_of(data)
    rescue(bench, "apply", data, "--yes")
    check(copies_of(data).exists(), "there is no copy")
    rescue(bench, "undo", data, "--yes")
    check(files_of(data) == before and not copies_of(data).exists(), "undo has left a difference")
    return "undo leaves only the member's own files"


def intact_member_is_not_copied(bench):
    data = place(bench, killed_member(THREE_MEMBERS))
    check("single-member cluster" in rescue(bench, "apply", data, "--yes") and not copies_of(data).exists(), "it was copied")
    return "a plan that only appends makes no copy"


def without_space(bench):
    if not namespaces.are_available():
        raise Skipped("it needs a file system of its own")
    os.mkdir(bench.path("small"))
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=256m", "small", bench.path("small")], check=True)
    try:
        disk = damaged_member()
        data = place(bench, disk, "small")
        with open(bench.path("small", "other"), "wb") as other:
            while "copied" in (plan := rescue(bench, "plan", data)):
                # The copy is small, so the space must shrink in small steps at the end.
                free = os.statvfs(data).f_bavail * os.statvfs(data).f_frsize
                os.posix_fallocate(other.fileno(), os.fstat(other.fileno()).st_size, max(free - (130 << 20), 1 << 20))
        check("there is no way back" in " ".join(plan.split()), plan)
        rescue(bench, "apply", data, "--yes")
        check(not copies_of(data).exists(), "the copy has taken etcd's space")
        check_is_true(disk, trial.read(data))
    finally:
        subprocess.run(["umount", bench.path("small")], check=True)
    return "the plan says that there is no way back"


def lost_root_user(bench, takes_backup):
    disk = killed_member(THREE_MEMBERS)
    for page, content in enumerate(disk.pages):
        if b"\n\x04root\x12" in content:
            disk.zero(page)
    data, backup = place(bench, disk), pathlib.Path(bench.path("backup.db"))
    backup.write_bytes(b"".join(disk.backup))
    before = files_of(data)
    refusal = rescue(bench, "apply", data, "--yes", "--accept-loss", status=None)
    check("--accept root-user-lost" in " ".join(refusal.split()) and files_of(data) == before, refusal)
    way = ["--from", backup, "--merge"] if takes_backup else ["--accept", "root-user-lost"]
    rescue(bench, "apply", data, "--yes", "--accept-loss", *way)
    served = trial.serve(disk.recording.series, data)
    check(served and served.has_auth == takes_backup, "etcd does not serve, or has the wrong authentication")
    check(served.keys.keys() == disk.recording.truth[disk.acceptable()[-1]].keys.keys(), "keys are lost")
    return "root logs in" if takes_backup else "authentication is disabled only on request"


def groups():
    return [{"way-back-after-etcd-has-started": after_etcd_has_started},
            {"way-back-undo-removes-the-copy": undo_removes_the_copy},
            {"way-back-intact-member-is-not-copied": intact_member_is_not_copied},
            {"way-back-without-space": without_space},
            {"lost-root-user-from-backup": functools.partial(lost_root_user, takes_backup=True)},
            {"lost-root-user-accepted": functools.partial(lost_root_user, takes_backup=False)}]
