"""Judges "safe to boot" by a boot: a node starts from a copy of a Constellation state disk.

    node_boot.judge(image, secret, bench.path("node"), {"/key": "value"})

The node is User-Mode Linux with real systemd and udev (tests/uml/node). It opens the disk as
Constellation's initrd does, mounts it with Constellation's fstab, and starts real etcd with the
flags of the manifest on the disk, as the owner of its data. It has no network device.
"""

import glob
import json
import os
import re
import shutil
import subprocess

from . import LabError, check, folder, model
from .client import unb64
from .judge import below_the_raises

UML = os.path.realpath(os.path.join(os.path.dirname(__file__), "..", "..", "uml"))
PATIENCE = 600  # seconds for a whole boot, on a very busy machine

# The stages at which a boot can fail, with the logs that explain each.
STAGES = {
    "initrd": ("prepare-state-disk.log",),  # the token, the key, ext4 or node_state.json
    "mount": ("systemd-makefs*.log", "mount.log"),  # local-fs.target
    "etcd": ("etcd.log",),  # etcd has exited
    "kubelet": ("containerd.log", "kubelet.log"),  # only with the files of tests/suites/kubelet
    "clients": ("clients.log",),  # etcd runs, but does not serve
}
ETCD_ERROR = re.compile(r'"level":"(fatal|panic)"|^panic:')


class BootFailure(LabError):
    """The node did not get as far as serving. `stage` is a key of STAGES."""

    def __init__(self, stage, reason):
        super().__init__(f"the node's boot failed at the stage '{stage}': {reason}")
        self.stage = stage


def _read(path):
    with open(path, encoding="utf-8", errors="replace") as file:
        return file.read()


def _reason(share, stage):
    lines = [line for pattern in STAGES[stage] for path in glob.glob(pattern, root_dir=share)
             for line in _read(os.path.join(share, path)).splitlines()]
    errors = [line for line in lines if ETCD_ERROR.search(line)]
    return " / ".join(line[:400] for line in (errors or lines)[-3:])


def _run_guest(image, secret, work, options):
    """The copy of the disk and its key exist only while the guest runs."""
    copy, key = os.path.join(work, "disk.img"), os.path.join(work, "disk.key")
    try:
        subprocess.run(["cp", "--reflink=auto", "--sparse=always", image, copy], check=True)
        uuid = subprocess.check_output(["cryptsetup", "luksUUID", copy], text=True).strip()
        with open(key, "wb", opener=lambda name, flags: os.open(name, flags, 0o600)) as file:
            subprocess.run([os.path.join(UML, "derive-key"), uuid, secret], stdout=file, check=True)
        subprocess.run([os.path.join(UML, "run"), "--pid1", "--log", os.path.join(work, "console.log"), "--disk", copy,
                        *options, os.path.join(UML, "node", "start"), f"SHARE={work}"], check=False)
    finally:
        for path in filter(os.path.exists, (copy, key)):
            os.unlink(path)


def boot(image, secret, work, more_files=None, memory="1G", patience=PATIENCE):
    """Boots a node, and returns the keys that its etcd served, as EtcdClient.range_all does.

    Raises BootFailure unless etcd served a linearizable read and accepted a write. The image is
    not changed. The directory `work` is created again, and keeps the node's logs. The directory
    `more_files` is copied over the node's root file system.
    """
    work = os.path.abspath(work)
    folder.remove_folder(work)
    root = os.path.join(work, "root")
    os.makedirs(root)
    if more_files:
        shutil.copytree(more_files, root, symlinks=True, dirs_exist_ok=True)
    _run_guest(image, secret, work, ["--mem", memory, "--timeout", str(patience)])
    if not os.path.exists(os.path.join(work, "stage")):
        logs = (f"--- {name}\n{_read(os.path.join(work, name))[-4000:]}"
                for name in sorted(glob.glob("*.log", root_dir=work)))
        raise LabError("the node crashed or hung:\n" + "\n".join(logs))
    stage = _read(os.path.join(work, "stage")).split()[0]
    if stage != "done":
        raise BootFailure(stage, _reason(work, stage))
    return {unb64(record["key"]): {"value": unb64(record.get("value")),
                                   **{name: record.get(name, 0) for name in model.FIELDS if name != "value_sha256"}}
            for record in json.loads(_read(os.path.join(work, "keys.json"))).get("kvs", [])}


def _as_bytes(text):
    return text.encode() if isinstance(text, str) else text


def check_writes(served, writes):
    """Checks the result of `boot` against the acknowledged writes, and returns their number.

    `writes` maps keys to values, as str or bytes. It can also be the path of the expected.json of
    tests/suites/peers/lose-quorum, which adds deletions, revisions and leases to the comparison.
    """
    if isinstance(writes, str):
        expected = json.loads(_read(writes))
        problems, _ = model.compare(expected, below_the_raises(model.hashed(served)))
        count = expected["acked_writes"]
    else:
        problems = [f"{key!r} is missing or has another value" for key, value in writes.items()
                    if served.get(_as_bytes(key), {}).get("value") != _as_bytes(value)]
        count = len(writes)
    check(count, "there are no acknowledged writes to look for")
    check(not problems, f"the node has booted, but {len(problems)} keys are wrong: " + "; ".join(problems[:3]))
    return count


def judge(image, secret, work, writes):
    """Boots a node, which must serve every acknowledged write. Returns a summary."""
    count = check_writes(boot(image, secret, work), writes)
    return f"a node boots from the disk, serves all {count} acknowledged writes, and accepts a new one"
