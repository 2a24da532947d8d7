"""The boot tier's case of the debug variant: a TPM that this image's secret was sealed to, and the same image with a shell. It gets no
secret; what its shell sees holds for the image itself, too."""
import os
import re
import select
import socket
import time

from etcdlab import check

import disaster
import vm
from cases import REPOSITORY
from refusal_cases import tpm_job, unseal_refused

IDLE_MIB = 200
SHELL_PATIENCE = 60


class DebugShell:
    """The shell on the debug variant's second serial line."""

    def __init__(self, running):
        self.line = socket.socket(socket.AF_UNIX)
        self.line.connect(running.socket("serial1"))
        self.running, self.count = running, 0

    def ask(self, command):
        """What a command prints. The marks are put together by the shell, so that its echo does not hold them."""
        self.count += 1
        self.line.sendall(f"echo B''EGIN{self.count}; {command}; echo E''ND{self.count}\n".encode())
        seen, deadline = b"", time.monotonic() + SHELL_PATIENCE
        pattern = re.compile(rf"BEGIN{self.count}\r?\n(.*?)END{self.count}\r?\n".encode(), re.DOTALL)
        while not (match := pattern.search(seen)):
            check(time.monotonic() < deadline, f"no answer from the debug shell to {command!r}: {seen[-500:]!r}")
            if select.select([self.line], [], [], 1.0)[0]:
                seen += self.line.recv(65536)
            self.running.read(0)  # the first line's console must not fill up
        return match[1].decode(errors="replace").replace("\r", "").strip()


def look_around(shell):
    """What holds in the running machine, the debug variant's own shell apart. Returns a line for the summary."""
    memory = dict(re.findall(r"(\w+): +(\d+) kB", shell.ask("cat /proc/meminfo")))
    # Not by MemAvailable: the kernel takes its own reserve (45 MiB here, and the zones') out of that, and it is free.
    given_back = ("MemFree", "Buffers", "KReclaimable")
    cache = int(memory["Cached"]) - int(memory["Shmem"])
    used = (int(memory["MemTotal"]) - cache - sum(int(memory[name]) for name in given_back)) >> 10
    check(used < IDLE_MIB, f"{used} MiB of memory are in use while nothing is done")
    listeners = shell.ask("cat /proc/net/tcp /proc/net/tcp6 /proc/net/udp /proc/net/udp6 /proc/net/raw 2>/dev/null | grep -v local_address")
    check(not listeners, f"something listens: {listeners}")
    interfaces = shell.ask("ls /sys/class/net")
    check(set(interfaces.split()) <= {"lo"}, f"there are network interfaces without an object store: {interfaces}")
    for setting, value in {"kernel/modules_disabled": "1", "kernel/sysrq": "0", "kernel/kexec_load_disabled": "1",
                           "kernel/yama/ptrace_scope": "3", "kernel/kptr_restrict": "2", "kernel/modprobe": "/usr/lib/etcd-rescue/modprobe",
                           "kernel/core_pattern": "|/bin/false"}.items():
        check(shell.ask(f"cat /proc/sys/{setting}") == value, f"{setting} is not {value}")
    known = shell.ask("cat /proc/filesystems").split()
    check({"ext4", "xfs", "btrfs", "vfat", "iso9660"} <= set(known), f"a file system has no driver: {known}")
    for command in ("touch /etc/x", "touch /usr/bin/x", "mkdir /x"):
        check("Read-only" in shell.ask(f"{command} 2>&1"), f"the system can be written: {command}")
    failed = shell.ask("for u in /sys/fs/cgroup/system.slice/etcd-rescue-*; do echo ${u##*/}; done")
    check("etcd-rescue-buttons.service" in failed, f"nobody watches the power button: {failed}")
    setuid = shell.ask("find / -xdev -perm /6000 -type f")
    check(not setuid, f"setuid or setgid: {setuid}")
    return f"idle {used} MiB; nothing listens; no module loads; nothing can be written"


def the_debug_variant_cannot_unseal(bench):
    disaster.run([os.path.join(REPOSITORY, "image/build"), "--debug"])
    disk = bench.state_disk()

    def look(running):
        check(b"DEBUG IMAGE" in running.console, "the console does not say that this is a debug image")
        return "; " + look_around(DebugShell(running))

    return unseal_refused(bench, disk, ["public key"], look, image="etcd-rescue-debug", second_serial=True, network=True,
                          credentials={vm.JOB_CREDENTIAL: tpm_job(bench, disk)})


CASES = {"debug-variant-cannot-unseal": the_debug_variant_cannot_unseal}
