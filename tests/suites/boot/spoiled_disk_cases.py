"""The wizard in the booted image, on disks that are larger than their original, full, or have a corrupt sector. The operator
presses only Enter and types the confirmation word. A node's boot judges the result."""
import functools
import json
import os
import shutil

from etcdlab import check, node_boot, spoiled_disks, versions
from etcdlab.tier import REPOSITORY

import disaster
import vm
from cases import OFF_PATIENCE, copy_disk, digest
from scene_cases import Operator

import wizard_scenes  # wizard_cases has put its directory on the path

# For each fault: what the screens say.
CONFIRM_SAYS = {
    "larger": ["the disk is larger than its file system", "Type rescue"],
    "current-log": ["most space is used by", "To delete the current log /var/log/messages", "Type accept"],
    "database": ["member/snap/db failed the disk's integrity check", "Type accept"],
    "wal": ["failed the disk's integrity check", "Kept every acknowledged write", "Type accept"],
}


def make_disk(data, secret, member, image):
    tree = image + ".tree"
    flags = wizard_scenes.flags_of(*wizard_scenes.MEMBERS[member], "{DATA_DIR}")
    disaster.make_tree(os.path.join(data, member), {"old_flags": flags, "etcd": versions.newest("3.5")}, tree)
    disaster.run([os.path.join(REPOSITORY, "tests/uml/make-state-disk"), "--out", image, "--size", str(disaster.disk_mib(tree)),
                  "--secret", secret, "--tree", tree, "--argon2-memory", "1024"])
    shutil.rmtree(tree)


def play(fault, beside_older, bench):
    data, secret = bench.once("wizard-scenes", wizard_scenes.make_data), bench.once("wizard-secret.json", disaster.new_secret)

    def disk_of(member):
        shared = bench.once(f"checked-{member}.img", functools.partial(make_disk, data, secret, member))
        return copy_disk(shared, bench.path(member + ".img"))

    image = spoiled_disks.spoil(disk_of("newer"), secret, fault)
    others = {other: digest(other) for other in ([disk_of("older")] if beside_older else [])}
    with open(secret, encoding="utf-8") as file:
        document = file.read()
    with vm.Vm(bench.machine(disks=[*others, image], direct=True)) as running:
        operator = Operator(bench, running, fault, False, [document], None)
        operator.attach()
        walk = wizard_scenes.press_only_enter(operator.next_screen, operator.console.type, operator.enter_secret)
        check(running.wait_off(OFF_PATIENCE), "the machine did not power off")
    seen = "\n".join(walk.screens)
    print(seen)
    for text in [*CONFIRM_SAYS[fault], "safe to boot: yes"]:
        check(text in walk.text(), f"no screen says {text!r}:\n{seen}")
    check(len(walk.screens) == 5 and " Lost " not in walk.text(), "there are not five screens without a loss:\n" + seen)
    check(all(digest(other) == before for other, before in others.items()), "the older disk was changed")
    with open(os.path.join(data, "keys.json"), encoding="utf-8") as file:
        return node_boot.judge(image, secret, bench.path("node"), json.load(file)["newer"])


CASES = {
    **{f"spoiled-disk-{fault}": functools.partial(play, fault, False) for fault in CONFIRM_SAYS},
    "spoiled-disk-wal-beside-older": functools.partial(play, "wal", True),
}
