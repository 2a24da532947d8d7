"""Every command that writes must obey the rules of etcdlab/durability.py.

rejoin needs a cluster, so the peers suite checks it."""

import functools
import os
import shutil
import subprocess

from commands import SURVIVORS, TOKEN, Scene
from etcd_between import CHANGES, LiveScene
from etcdlab import check, durability, versions

NEW_MEMBER = ["--name", "one", "--peer-url", "http://127.0.0.1:2380", *TOKEN]


def _run(scene, *words, statuses=(0,)):
    """Returns a summary."""
    words = [scene.backup if word == "BACKUP" else word for word in words]
    print("etcd-rescue", *words, flush=True)
    done = subprocess.run([*durability.tracer(scene.trace), *scene.words(*words)], text=True, check=False,
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    check(done.returncode in statuses, f"exit {done.returncode}: {done.stdout}")
    syncs = durability.check_trace(scene.trace, is_apply=words[0] in ("apply", "initialize"))
    return f"{words[0]}: {syncs} syncs"


def _apply_and_undo(scene, *options):
    return _run(scene, "apply", "--yes", *options) + "; " + _run(scene, "undo", "--yes")


def of_change(bench, version, change):
    scene = LiveScene(bench, version, change)
    scene.start_anew()
    return _apply_and_undo(scene, *CHANGES[change])


def of_quorum_loss(scene):
    return _apply_and_undo(scene)


def of_new_directory(scene):
    """The journal is elsewhere, or creating its directory would sync the new one's name by chance."""
    shutil.rmtree(scene.data)
    journal = os.path.join(scene.former, "journals")
    os.mkdir(journal)
    return _run(scene, "apply", "--yes", "--from", "BACKUP", "--journal", journal, *NEW_MEMBER)


def of_initialize(scene):
    shutil.rmtree(os.path.join(scene.data, "member"))
    return _run(scene, "initialize", "--yes", "--from", "BACKUP", *NEW_MEMBER)


def of_output_files(scene):
    out = functools.partial(os.path.join, scene.root)
    return "; ".join([_run(scene, "snapshot", "save", "--out", out("snapshot.db")),
                      _run(scene, "check", "--textfile", out("metrics.prom"), statuses=(0, 1)),
                      _run(scene, "deleted", "--prefix", "/", "--to", out("values"))])


def on_survivor(bench, version, play):
    scene = Scene(bench, SURVIVORS[version])
    scene.start_anew()
    return play(scene)


def groups():
    plays = {"quorum-loss": of_quorum_loss, "new-directory": of_new_directory,
             "initialize": of_initialize, "output-files": of_output_files}
    return [*(versions.group("syncs-" + name, on_survivor, SURVIVORS, play=play) for name, play in plays.items()),
            *(versions.group("syncs-" + change, of_change, change=change) for change in CHANGES)]
