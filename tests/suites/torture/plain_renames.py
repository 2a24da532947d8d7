"""The commands that exchange two directories, on a file system that has no rename flags."""

import functools
import json
import os

import commands
import etcd_between
import syncs
from etcdlab import check, old_linux, selection, syscalls, versions

SCENARIOS = {
    "apply-from", "apply-compact", "undo-compact", "syncs-from", "syncs-compact", "syncs-output-files",
    *(f"etcd-between-{killed}-{change}" for killed in ("apply", "undo")
      for change in ("from", "compact", "compact-restore", "restore-long-wal")),
}


def _without_flags(case, bench):
    old_linux.reject_rename_flags()
    return case(bench)


def between_renames(bench, version, change):
    """While one of its directories is missing, etcd must not start, and diagnose must lead to undo."""
    old_linux.reject_rename_flags()
    scene = etcd_between.LiveScene(bench, version, change)
    apply = ["apply", "--yes", *(scene.backup if word == "BACKUP" else word for word in etcd_between.CHANGES[change])]
    scene.start_anew()
    gaps = 0
    for point in syscalls.points(scene.words(*apply), scene.trace):
        if point.call != "renameat" or "KILL" not in point.fault:
            continue
        scene.start_anew()
        syscalls.fail_at(scene.words(*apply), point)
        if all(os.path.isdir(f"{scene.data}/member/{name}") for name in ("snap", "wal")):
            continue
        gaps += 1
        diagnosis = json.loads(scene.run("diagnose", "--json")[1])["diagnosis"]
        check([step["action"] for step in diagnosis["steps"]] == ["undo"], str(diagnosis["causes"]))
        end = etcd_between.judge(scene, apply)
        check(end == "etcd exited, undo 0", end)
    check(gaps == 1, f"a directory was missing at {gaps} points")
    return "etcd exited, and undo brought the directory back"


def groups():
    found = [{"plain-renames-" + name: functools.partial(_without_flags, case) for name, case in group.items()}
             for group in etcd_between.groups() + commands.groups() + syncs.groups()
             if selection.scenario_of(next(iter(group))) in SCENARIOS]
    assert len(found) == len(SCENARIOS), "a scenario was renamed"
    return found + [versions.group("between-renames-" + change, between_renames, change=change)
                    for change in ("from", "compact", "restore-long-wal")]
