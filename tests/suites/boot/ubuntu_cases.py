"""The boot tier's cases of a disk that is not Constellation's: Ubuntu Server's, with LVM, of a node made with kubeadm. Nobody names
a partition, a volume or a secret."""

import json
import os
import subprocess

from etcdlab import check, disks, process, versions
from etcdlab.ssh_console import SshConsole

import disaster
import vm
from cases import BOOT_PATIENCE, OFF_PATIENCE, done
from rpc import client, ended
from wizard_cases import SerialLine, from_situation_to_done

HOST, MIB = "cp-1", 160


class Ubuntu:
    """The disk, with the survivor of a real cluster."""

    def __init__(self, bench):
        self.bench, self.image = bench, bench.path("ubuntu.img")
        tree = bench.path("ubuntu")
        for name, text in {"hostname": HOST + "\n", "kubernetes/admin.conf": "x"}.items():
            disaster.write(os.path.join(tree, "etc", name), text)
        packed = os.path.join(disaster.ROOT, "tests/fixtures/survivors/3516-leader.tar.xz")
        os.makedirs(os.path.join(tree, "var/lib"))
        subprocess.run(["tar", "-xf", packed, "-C", os.path.join(tree, "var/lib")], check=True)
        self.start = disks.ubuntu(self.image, tree, MIB)
        self.uuid = disaster.run(["blkid", "-p", "-O", str(self.start), "-s", "UUID", "-o", "value", self.image]).strip()

    def check_rescued(self):
        """By a real etcd, on data that were read with nothing of ours."""
        out = self.bench.path("read")
        os.mkdir(out)
        subprocess.run(["debugfs", "-R", "rdump /var/lib/etcd " + out, f"{self.image}?offset={self.start}"], check=True,
                       stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        process.leads_alone(os.path.join(out, "etcd/member"), versions.program(versions.newest("3.5"), "etcd"), self.bench.path("started"))


def by_a_job(bench):
    """A job with nothing but a consent in it."""
    ubuntu = Ubuntu(bench)
    disaster.write(bench.path("job.json"), json.dumps({"version": 1, "consent": {"uuid": ubuntu.uuid}}))
    with vm.Vm(bench.machine(direct=True, disks=[ubuntu.image], credentials={vm.JOB_CREDENTIAL: bench.path("job.json")})) as running:
        words = done(running)
    ubuntu.check_rescued()
    return words


def in_the_wizard(bench):
    """Enter, Enter, the word."""
    ubuntu = Ubuntu(bench)
    with vm.Vm(bench.machine(direct=True, disks=[ubuntu.image])) as running:
        line = SerialLine(running, bench.path("console.log"))
        shown = line.wait("etcd of " + HOST, "last written", patience=BOOT_PATIENCE)
        check("(null)" not in shown, "a drive without a serial number has one:\n" + shown)
        line.enter()
        from_situation_to_done(line)
        line.enter()
        check(running.wait_off(OFF_PATIENCE), "the machine did not power off")
    ubuntu.check_rescued()
    return "found by its node's name, rescued at 80x24"


def by_the_client(bench):
    """The guides' test of success holds without Constellation, too."""
    ubuntu = Ubuntu(bench)
    disaster.write(bench.path("word"), "rescue\n")
    with (vm.Vm(bench.machine(direct=True, disks=[ubuntu.image])) as running, SshConsole(bench.path("ssh"), running.type) as ssh,
          open(bench.path("word"), "rb") as word):
        running.tap = ssh.from_machine
        ended(running, client(ssh.address(), "rescue", "--power-off", stdin=word), 0, "written and verified")
    ubuntu.check_rescued()
    return "rescued inside its logical volume"


CASES = {
    "ubuntu-disk-by-client": by_the_client,
    "ubuntu-disk-by-job": by_a_job,
    "ubuntu-disk-in-wizard": in_the_wizard,
}
