"""Debian machines that systemd-nspawn boots on a bridge, which leads nowhere else."""

import atexit
import contextlib
import os
import pathlib
import pty
import re
import select
import shutil
import subprocess
import tempfile
import termios
import time
import uuid

from etcdlab import LabError, Skipped, check, namespaces
from etcdlab.screen_text import lasting_text
from etcdlab.waiting import wait_until

COMMAND_SECONDS = 300
ENVIRONMENT = ["HOME=/root", "TERM=dumb", "LANG=C.UTF-8",
               "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin"]
PROMPT = re.compile(r"Type (\S+) to write[^:]*: $")

# nspawn looks at the control group of process 1, which therefore has to be inside the machine's.
# Docker needs to write network settings, and both runtimes need the keyring and BPF.
BOOT = """
echo $$ > "$1/cgroup.procs"
exec unshare --cgroup --mount --pid --fork --kill-child --mount-proc sh -ec '
  umount --recursive /sys/fs/cgroup || true
  mount -t cgroup2 none /sys/fs/cgroup
  mount -t tmpfs nspawn /run/systemd
  SYSTEMD_NSPAWN_API_VFS_WRITABLE=network systemd-nspawn --quiet --boot --directory="$0" \\
    --network-namespace-path="$1" --register=no --keep-unit --console=passive --resolv-conf=off \\
    --timezone=off --link-journal=no --system-call-filter="add_key keyctl bpf" \\
    --capability=CAP_NET_ADMIN,CAP_BPF,CAP_PERFMON,CAP_IPC_LOCK' "$2" "$3"
"""


def _on_host(script, *arguments):
    subprocess.run(["sh", "-ec", script, "sh", *map(str, arguments)], check=True)


def _remove_cgroup(group):
    """Kills every process in it."""
    def is_gone():
        if group.exists():
            (group / "cgroup.kill").write_text("1")
            for directory, _, _ in os.walk(group, topdown=False):
                os.rmdir(directory)
        return True
    wait_until(f"the end of {group.name}", is_gone)


class Site:
    """The machines of one case. The case has a network and mounts of its own already."""

    def __init__(self, program):
        self.program = program
        self.tree = pathlib.Path(os.environ.get("ETCD_RESCUE_CACHE", ""), "hosts")
        mounts = [line.split() for line in pathlib.Path("/proc/mounts").read_text().splitlines()]
        hierarchies = [mount[1] for mount in mounts if mount[2] == "cgroup2"]
        if os.geteuid() != 0 or not hierarchies or not os.access(hierarchies[0], os.W_OK):
            raise namespaces.lack_of_privileges("the machines need root and a writable cgroup2 hierarchy")
        if not self.tree.is_dir() or not shutil.which("systemd-nspawn"):
            raise Skipped("the machines are not installed; tests/run hosts installs them")
        # Hard links need the file system of the tree.
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="hosts-case-", dir=self.tree.parent))
        self.cgroup = pathlib.Path(hierarchies[0], "etcd-rescue-" + self.directory.name)
        atexit.register(self._remove)
        self.cgroup.mkdir()
        _on_host("mount -t tmpfs run /run; mkdir /run/systemd; ip link add lan up type bridge")

    def _remove(self):
        _remove_cgroup(self.cgroup)
        shutil.rmtree(self.directory)


class Machine:
    def __init__(self, site, number):
        self.name, self.address = f"node{number}", f"10.78.0.{number}"
        self.is_on = False
        self._number = number
        self._root = site.directory / self.name
        self._cgroup = site.cgroup / self.name
        self._launcher = None
        self._root.mkdir()
        for entry in site.tree.iterdir():
            _on_host('cp "$1" "$2" "$3"', "-al" if entry.name == "usr" else "-a", entry, self._root)
        self.write("/etc/hostname", self.name + "\n")
        self.write("/etc/machine-id", uuid.uuid4().hex + "\n")
        self.write("/etc/hosts", f"127.0.0.1 localhost\n127.0.1.1 {self.name}\n")
        self.write("/etc/resolv.conf", "")
        self.install(site.program, "/usr/local/bin/etcd-rescue")

    def path(self, path):
        """Returns where this process sees a file of the machine."""
        return self._root / path.lstrip("/")

    def write(self, path, text, mode=0o644):
        file = self.path(path)
        file.parent.mkdir(parents=True, exist_ok=True)
        file.unlink(missing_ok=True)  # It may be a hard link into the shared tree.
        file.write_text(text)
        file.chmod(mode)

    def install(self, source, path):
        self.path(path).parent.mkdir(parents=True, exist_ok=True)
        self.path(path).unlink(missing_ok=True)
        shutil.copy(source, self.path(path))

    def remove(self, *patterns):
        for pattern in patterns:
            for found in self._root.glob(pattern.lstrip("/")):
                shutil.rmtree(found) if found.is_dir() and not found.is_symlink() else found.unlink()

    def enable(self, *units):
        _on_host('root=$1; shift; systemctl --quiet --root="$root" enable "$@" 2> /dev/null',
                 self._root, *units)

    def boot(self):
        self._cgroup.mkdir()
        _on_host("""ip netns add "$1"
            ip link add "to-$1" up master lan type veth peer name eth0 address "$3" netns "$1"
            ip -n "$1" address add "$2/24" dev eth0
            ip -n "$1" link set eth0 up
            ip -n "$1" link set lo up""", self.name, self.address, f"02:00:00:00:00:0{self._number}")
        self._launcher = subprocess.Popen(
            ["sh", "-ec", BOOT, "sh", self._cgroup, self._root, "/run/netns/" + self.name],
            stdin=subprocess.DEVNULL, start_new_session=True)
        self.is_on = True

        def has_booted():
            check(self._launcher.poll() is None, f"{self.name} does not boot")
            return self.run("systemctl is-active basic.target")[0] == 0
        wait_until(f"the boot of {self.name}", has_booted)

    def power_off(self):
        """Cuts the power, except that the page cache survives."""
        print(f"== {self.name} loses power", flush=True)
        _remove_cgroup(self._cgroup)
        self._launcher.wait()
        _on_host('ip link delete "to-$1"; ip netns delete "$1"', self.name)
        self.is_on = False

    def _shell(self, command):
        """Returns the arguments that run a command as root, outside of any service."""
        processes = (self._cgroup / "payload/init.scope/cgroup.procs").read_text().split()
        if not processes:
            raise FileNotFoundError("systemd has not started yet")
        login = self._cgroup / "payload/login"
        login.mkdir(exist_ok=True)
        return ["sh", "-ec", 'echo $$ > "$0/cgroup.procs"; exec "$@"', login, "nsenter", "--all",
                "--target", processes[0], "env", "-i", *ENVIRONMENT, "bash", "-c", "cd; " + command]

    def run(self, command, data=b""):
        """Returns the exit status and the output."""
        done = subprocess.run(self._shell(command), input=data, stdout=subprocess.PIPE, check=False,
                              stderr=subprocess.STDOUT, timeout=COMMAND_SECONDS)
        return done.returncode, done.stdout.decode(errors="replace")

    def must(self, command, data=b""):
        status, output = self.run(command, data)
        check(status == 0, f"{self.name}# {command}: exit status {status}: {output[-600:]}")
        return output

    def type(self, command):
        """Runs a command at a terminal, and confirms its prompt. Returns as `run` does."""
        print(f"\n{self.name}# {command}", flush=True)
        screen, device = pty.openpty()
        termios.tcsetwinsize(device, (24, 80))
        with subprocess.Popen(["setsid", "--ctty", "--wait", *self._shell(command)], stdin=device,
                              stdout=device, stderr=device) as process:
            os.close(device)
            try:
                output = _converse(screen)
            finally:
                os.close(screen)
        print(output, end="", flush=True)
        return process.returncode, output


def _converse(screen):
    deadline, output = time.monotonic() + COMMAND_SECONDS, ""
    with contextlib.suppress(OSError):  # The command has closed the terminal.
        while select.select([screen], [], [], max(0, deadline - time.monotonic()))[0]:
            output += os.read(screen, 1 << 16).decode(errors="replace")
            if asked := PROMPT.search(lasting_text(output)):
                os.write(screen, asked[1].encode() + b"\n")
        raise LabError("the command does not end: " + output[-600:])
    return lasting_text(output)
