"""The boot tier's cases of disk formats: the image's own kernel opens what the manual lists, and names what it lacks.

One machine serves all formats. Each is attached alone, because a rescue compares all attached disks.
"""
import base64
import contextlib
import itertools
import json
import socket
import sys
import time

from etcdlab import check

import format_disks
import token_pin
import vm
from cases import BOOT_PATIENCE

# Without --long: formats for which the kernel asks for a module by name.
QUICK = ["ext4-quota", "btrfs-xxhash-zstd", "backup-cd-joliet"]
# Proxmox's old default. It has no AES-NI and no SSE 4.2, so the kernel needs its generic algorithms.
OLD_CPU = "kvm64"
ON_OLD_CPU = ["xfs", "btrfs-sha256-lzo", "luks-xts128-argon2i", "luks-essiv", "luks-integrity", "luks-xchacha12-data"]
SECRET = {"secret": base64.b64encode(format_disks.PASSPHRASE.encode()).decode(), "secret-is": "passphrase"}


class Agent:
    """The JSON-RPC port and the SCSI bus of a running machine."""

    def __init__(self, running, port):
        self.running, self.port, self.numbers = running, port, itertools.count(1)
        port.connect(running.socket("rpc"))
        port.settimeout(BOOT_PATIENCE)
        self.lines = port.makefile("rb")
        self.lines.readline()
        self.paths = set()  # of the disks that were found last

    def call(self, method, params=None):
        number = next(self.numbers)
        self.port.sendall(b"\x1e" + json.dumps({"jsonrpc": "2.0", "id": number, "method": method, "params": params or {}}).encode() + b"\n")
        while True:
            line = self.lines.readline()
            check(line, "the machine has stopped")
            self.running.read(0)  # a full console would block the agent
            record = json.loads(line.rpartition(b"\x1e")[2])
            if record.get("id") == number:
                return record

    def wait_for_disks(self, what, condition):
        deadline = time.monotonic() + BOOT_PATIENCE
        while not condition(found := self.call("find")["result"]["disks"]):
            check(time.monotonic() < deadline, f"timed out waiting for {what}: {found}")
            time.sleep(0.2)
        self.paths = {disk["path"] for disk in found}
        return found

    @contextlib.contextmanager
    def attached(self, name, images, read_only=False):
        """Yields the file system or LUKS2 volume that the agent finds on these images, or the disk of a read-only image."""
        print(f"{self.running.seconds():.0f} s: attaching {name}", file=sys.stderr, flush=True)
        known, devices = self.paths, [f"disk{next(self.numbers)}" for _ in images]
        for device, image in zip(devices, images):
            self.running.hot_add(image, device, read_only, driver="scsi-cd" if image.endswith(".iso") else "scsi-hd")

        def usable(found):
            return [disk for disk in found if disk["path"] not in known and (read_only or disk["kind"] in ("file-system", "luks2"))]
        yield usable(self.wait_for_disks(name, usable))[0]
        for device in devices:
            self.running.command("device_del", id=device)
        self.wait_for_disks(f"the removal of {name}", lambda found: {disk["path"] for disk in found} == known)


@contextlib.contextmanager
def booted(bench, **parts):
    with vm.Vm(bench.machine(direct=True, rpc=True, bus="virtio-scsi", **parts)) as running, socket.socket(socket.AF_UNIX) as port:
        yield Agent(running, port)


def rescue(agent, name, images):
    with agent.attached(name, images) as disk:
        return agent.call("run", {"disk": {"path": disk["path"]}, "consent": {"uuid": disk["uuid"]}, **SECRET})


def plan_restore(agent, name, images):
    with agent.attached(name, images, read_only=True) as disk:
        return agent.call("plan", {"strategy": "restore", "backup": {"from": disk["path"] + ":/snapshot.db"}, "accept-loss": True})


def supported_formats_work(bench, formats, cpu=""):
    names = formats if bench.is_long else QUICK
    made = format_disks.make(bench, [*names, "ext4"])
    with booted(bench, cpu=cpu) as agent:
        with agent.attached("the disk to restore", made["ext4"]):
            answers = {name: plan_restore(agent, name, made[name]) for name in names if name in format_disks.BACKUPS}
        answers |= {name: rescue(agent, name, made[name]) for name in names if name in format_disks.NODES}
    failed = {name: answer for name, answer in answers.items() if "error" in answer or answer["result"].get("exit")}
    check(not failed, "\n".join(f"{name}: {answer}" for name, answer in failed.items()))
    return f"{len(answers)} formats"


def a_missing_module_is_not_corruption(bench):
    """The kernel is told to refuse some modules. Adiantum's key slots never open in the image."""
    expected = {"ext4-quota": "module quota_v2", "btrfs-xxhash-zstd": "module xxhash_generic"}
    if bench.is_long:
        expected |= {"xfs": "module xfs", "luks-adiantum": "not available in the rescue image", "luks-essiv": "may lack"}
    made = format_disks.make(bench, expected)
    with booted(bench, cmdline="module_blacklist=quota_v2,xxhash_generic,xfs,essiv") as agent:
        for name, words in expected.items():
            answer = rescue(agent, name, made[name])
            said = json.dumps(answer)
            check("error" in answer and words in said, f"{name}: {said}")
            check(not any(word in said for word in ("corrupt", "fsck", "xfs_repair")), f"{name} is called corrupt: {said}")
    return f"{len(expected)} refusals"


CASES = {
    "formats": lambda bench: supported_formats_work(bench, [*format_disks.NODES, *format_disks.BACKUPS]),
    "formats-old-cpu": lambda bench: supported_formats_work(bench, ON_OLD_CPU, OLD_CPU),
    "formats-missing-modules": a_missing_module_is_not_corruption,
    "token-pin": token_pin.a_wrong_pin_and_a_lockout_are_named,
}
