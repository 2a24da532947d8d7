"""What all cases of the boot tier share: a bench with a state disk, what to expect of a machine, and the cases of plain jobs.

Each case is a function of a Bench; it raises an exception or returns a summary line. A boot takes most of a
case's time, so each proves as much as it can."""
import contextlib
import hashlib
import json
import os
import shutil
import subprocess
import sys

from etcdlab import check, node_boot, versions
from etcdlab.tier import REPOSITORY
from etcdlab.tier import Bench as TierBench

sys.path.insert(0, os.path.join(REPOSITORY, "image", "lib"))

import disaster  # noqa: E402
import vm  # noqa: E402

MEMORY_MIB = 768       # less memory is quicker to boot, and to search
BOOT_PATIENCE = 600    # seconds to a console line, emulated on a very busy machine
OFF_PATIENCE = 300     # from the job's last line to power-off
OTHER_UUID = "00000000-0000-4000-8000-000000000000"


class Bench(TierBench):
    """Besides: a small state disk that all cases of a run share, and machines."""

    def __init__(self, options, name, seed):
        super().__init__(options, name, seed)
        if vm.ACCELERATOR not in os.environ:
            with open(self.once("accelerator", self._find_accelerator), encoding="ascii") as file:
                os.environ.update(json.load(file))

    def _find_accelerator(self, path):
        """That KVM fails is found out once a run, by a machine that gets no further than its firmware."""
        with vm.Vm(vm.Machine(boot_disk=os.devnull)) as running:
            disaster.write(path, json.dumps({vm.ACCELERATOR: "tcg"} if running.accelerator == "tcg" else {}))

    def state_disk(self):
        """(image of its own, secret file, UUID)."""
        state = self.once("state", self._make_state_disk)
        copy_disk(os.path.join(state, "state.img"), self.path("state.img"))
        with open(os.path.join(state, "uuid"), encoding="ascii") as file:
            return self.path("state.img"), os.path.join(state, "secret.json"), file.read()

    @staticmethod
    def _make_state_disk(folder):
        cluster, tree, secret = (os.path.join(folder, name) for name in ("cluster", "tree", "secret.json"))
        os.mkdir(folder, 0o700)
        disaster.run([os.path.join(REPOSITORY, "tests/suites/peers/lose-quorum"), "--young", "--keys", "200", "--out", cluster, "--etcd",
                      versions.program(versions.of("3.5")[-1], "etcd")])
        with open(os.path.join(cluster, "expected.json"), encoding="utf-8") as file:
            disaster.make_tree(os.path.join(cluster, "survivor"), json.load(file), tree)
        disaster.new_secret(secret)
        size = disaster.disk_mib(tree) + 64  # A restore keeps the old files, and etcd then needs two new WAL segments.
        # A cheap key slot: an emulated processor takes seconds for a node's.
        uuid = disaster.run([os.path.join(REPOSITORY, "tests/uml/make-state-disk"), "--out", os.path.join(folder, "state.img"), "--size",
                             str(size), "--secret", secret, "--tree", tree, "--argon2-memory", "1024"]).strip()
        disaster.save_snapshot(os.path.join(cluster, "survivor/member/snap/db"), os.path.join(folder, "snapshot.db"))
        shutil.copy(os.path.join(cluster, "expected.json"), folder)
        shutil.rmtree(cluster)
        shutil.rmtree(tree)
        disaster.write(os.path.join(folder, "uuid"), uuid)

    def expected_writes(self):
        """Returns the path of the file that lists the acknowledged writes on the state disk."""
        return os.path.join(self.once("state", self._make_state_disk), "expected.json")

    def boot_node(self, image, secret):
        """Boots a node from the rescued state disk, which must serve every acknowledged write. Returns a summary."""
        return node_boot.judge(image, secret, self.path("node"), self.expected_writes())

    @contextlib.contextmanager
    def disk_key(self, secret, uuid):
        """A file with the state disk's own key, as cryptsetup takes it."""
        path = self.path("disk.key")
        with open(path, "wb", opener=lambda name, flags: os.open(name, flags, 0o600)) as file:
            subprocess.run([os.path.join(REPOSITORY, "tests/uml/derive-key"), uuid, secret], stdout=file, check=True)
        try:
            yield path
        finally:
            os.unlink(path)

    def job(self, **changes):
        document = {"version": 1, "strategy": "force-new-cluster", "secret": {"from": "credential"}, **changes}
        disaster.write(self.path("job.json"), json.dumps(document))
        return self.path("job.json")

    def machine(self, **parts):
        return vm.Machine(log=self.path("console.log"), **{"memory": MEMORY_MIB, **parts})


def copy_disk(source, target):
    subprocess.run(["cp", "--sparse=always", source, target], check=True)
    return target


def digest(path):
    with open(path, "rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def result_of(running, status=0):
    """The words of the job's last line."""
    running.wait_for(vm.RESULT, BOOT_PATIENCE)
    result = running.result()
    check(result[0] == status, f"exit {result[0]} instead of {status}: {result[1]}")
    return result[1]


def done(running):
    """The same, of a job after which the machine powers off by itself."""
    words = result_of(running)
    check(running.wait_off(OFF_PATIENCE), "the machine did not power off after its job")
    return words
