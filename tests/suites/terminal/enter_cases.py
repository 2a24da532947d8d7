"""An operator who takes every default loses no acknowledged write, unless a screen has stated the loss."""

import os
import re
import shutil
from typing import NamedTuple

import wizard_scenes
from etcdlab import folder
from terminals import Pty, check, environment


class Scene(NamedTuple):
    # In the order of the command line: names of wizard_scenes.MEMBERS, each optionally with a fault after a colon.
    attached: list[str]
    started: list[str]      # afterwards, as the screens say
    says: str
    is_written: bool = True
    loses: bool = False
    is_answered: bool = True  # by the defaults


SCENES = {
    "one survivor": Scene(["newer"], ["newer"], "Are control-plane000000 and control-plane000002 switched off"),
    "two intact survivors": Scene(["older", "newer"], ["older", "newer"], "No rescue is needed", is_written=False),
    "the older one lacks its database": Scene(["older:db", "newer"], ["newer"], "recover control-plane000001"),
    "the newer one lacks its database": Scene(["older", "newer:db"], ["newer"], "rebuild the database of control-plane000001"),
    "the newer one lacks its WAL": Scene(["older", "newer:wal"], ["newer"], "Which member is it.*> Quit.*Repair it as control-plane000001",
                                         is_written=False, is_answered=False),
    "the newer one cannot be repaired": Scene(["older", "newer:both"], ["older"], "Type accept", loses=True),
    "two copies of one member": Scene(["newer-copy", "newer"], ["newer"], "recover control-plane000001"),
    "an emptied member": Scene(["older:member", "newer"], ["newer"], "no etcd data"),
    "over the quota": Scene(["full"], ["full"], "and compact it"),
    "already rescued": Scene(["newer:rescued"], ["newer"], "nothing to repair", is_written=False),
    "the wrong one was rescued": Scene(["older:rescued", "newer"], ["newer"], "recover control-plane000001"),
    "killed during the write": Scene(["newer:interrupted"], ["newer"], "rescue interrupted.*has to be repeated.*was rescued"),
    "two clusters": Scene(["newer", "full"], ["newer"], "different clusters"),
}


def attach(bench, data, entry):
    """Returns the member's name and its copy."""
    name, _, fault = entry.partition(":")
    path = bench.path("scene", name)
    folder.copy_folder(os.path.join(data, name), path)
    if fault == "db":
        os.remove(os.path.join(path, "member/snap/db"))
    elif fault == "rescued":
        check(bench.run("apply", path, "--yes").returncode == 0, "the first rescue failed")
    elif fault == "interrupted":
        wizard_scenes.interrupt_rescue(bench.program, path)
    elif fault:
        shutil.rmtree(os.path.join(path, "member" if fault == "member" else "member/wal"))
    if fault == "both":
        with open(os.path.join(path, "member/snap/db"), "wb") as database:
            database.write(b"corrupt!" * 4096)
    return name, path


def walk_through(bench, paths, status):
    arguments = [word for path in paths for word in ("--data-dir", path)]
    with Pty(bench.wizard(*arguments), environment=environment("xterm-256color")) as line:
        def next_screen(last):
            def is_next(shown):
                is_same_question = " to write " in last and " to write " in shown
                return wizard_scenes.waits_for_input(shown) and shown != last and not is_same_question

            while not is_next(line.picture.text()):
                line.wait_until(is_next, "the next screen")
                line.settle(0.1)
            return line.picture.text()

        walk = wizard_scenes.press_only_enter(next_screen, line.send)
        check(line.ended() == status, "the wizard failed:\n" + "\n".join(walk.screens))
    return walk


def play(bench, data, title, scene):
    os.mkdir(bench.path("scene"))
    paths = dict(attach(bench, data, entry) for entry in scene.attached)
    before = {name: folder.fingerprint(path) for name, path in paths.items()}
    walk = walk_through(bench, paths.values(), 0 if scene.is_answered else 7)
    seen = "%s:\n%s" % (title, "\n".join(walk.screens))
    print(seen)
    check(re.search(scene.says, walk.text()), "%r is not shown with %s" % (scene.says, seen))
    changed = [name for name, path in paths.items() if folder.differences(before[name], folder.fingerprint(path))]
    check(changed == (scene.started if scene.is_written else []), "%s changed with %s" % (changed, seen))
    if not scene.is_answered:
        shutil.rmtree(bench.path("scene"))
        return 0

    cluster = wizard_scenes.MEMBERS[scene.started[0]][0]
    sources = [name for name in paths if wizard_scenes.MEMBERS[name][0] == cluster]
    missing = wizard_scenes.count_missing(data, sources, {name: paths[name] for name in scene.started})
    stated = re.search(r"Lost (?:up to |at least |\d+ to )?(?:(\d+)|any newer|an unknown number of) "
                       r"(?:writes|objects|keys)", walk.text())
    check(bool(stated) == scene.loses, "the stated loss is wrong with " + seen)
    check(not missing or stated and missing <= int(stated[1] or missing), "%d writes were lost with %s" % (missing, seen))
    shutil.rmtree(bench.path("scene"))
    return missing


def only_enter(bench):
    """Real etcd judges every scene."""
    data = bench.once("wizard-scenes", wizard_scenes.make_data)
    lost = [play(bench, data, title, scene) for title, scene in SCENES.items()]
    return "%d scenes; %d of them lost writes, and said so" % (len(lost), sum(map(bool, lost)))


ALL = {"only-enter": only_enter}
