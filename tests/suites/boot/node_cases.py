"""Shows that a node's boot (etcdlab/node_boot.py) tells good disks from bad ones.

The bad disks are spoiled after an ordinary rescue, so they stay bad whatever the program repairs."""
import json
import os

from etcdlab import LabError, check, model, node_boot
from etcdlab.tier import REPOSITORY

import disaster
from cases import copy_disk

GUEST = os.path.join(os.path.dirname(os.path.realpath(__file__)), "node_cases.guest")


def change_disk(bench, action, image, secret):
    disaster.run([os.path.join(REPOSITORY, "tests/uml/run"), "--disk", image, GUEST, f"ACTION={action}", f"SECRET={secret}",
                  f"PROGRAM={bench.program}", f"TOOLS={REPOSITORY}/tests/uml"])
    return image


def check_boot_fails(bench, image, secret, stage, reason):
    try:
        node_boot.boot(image, secret, bench.path("node"))
    except node_boot.BootFailure as failure:
        check(failure.stage == stage and reason in str(failure), f"expected {reason!r} at the stage '{stage}', but {failure}")
    else:
        raise LabError(f"a node has booted from {os.path.basename(image)}")
    os.unlink(image)


def check_loss_is_noticed(served, expected):
    with open(expected, encoding="utf-8") as file:
        lost = next(model.unb64(entry["key_b64"]) for entry in json.load(file)["keys"] if not entry.get("maybe"))
    for writes in (expected, {lost: served[lost]["value"]}):
        try:
            node_boot.check_writes({key: state for key, state in served.items() if key != lost}, writes)
        except LabError as error:
            check("is missing" in str(error), str(error))
        else:
            raise LabError("a lost write was not noticed")


def only_a_good_disk_boots(bench):
    """A rescued disk boots. It fails before the rescue, on a larger device, when it is full, and without its token."""
    image, secret, _ = bench.state_disk()
    check_boot_fails(bench, copy_disk(image, bench.path("unrescued.img")), secret, "clients", "no quorum")

    change_disk(bench, "rescue", image, secret)
    served, expected = node_boot.boot(image, secret, bench.path("node")), bench.expected_writes()
    count = node_boot.check_writes(served, expected)
    check_loss_is_noticed(served, expected)

    # dm-integrity records the new size when it is opened for writing, and uses it the next time.
    larger = copy_disk(image, bench.path("larger.img"))
    os.truncate(larger, os.path.getsize(larger) + (128 << 20))
    check_boot_fails(bench, change_disk(bench, "open", larger, secret), secret, "mount",
                     'Failed to probe "/dev/mapper/state": Input/output error')

    full = change_disk(bench, "fill", copy_disk(image, bench.path("full.img")), secret)
    check_boot_fails(bench, full, secret, "etcd", "no space left on device")

    disaster.run(["cryptsetup", "token", "remove", "--token-id", "0", image])
    check_boot_fails(bench, image, secret, "initrd", "would format it")
    return f"the rescued disk serves {count} acknowledged writes; four bad disks fail, each for its own reason"


CASES = {"node-boots-only-from-a-good-disk": only_a_good_disk_boots}
