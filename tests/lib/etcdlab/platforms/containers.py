"""Control groups, network namespaces and containers on a machine of machines.py."""

import contextlib
import dataclasses
import hashlib
import os
import pathlib
import shlex
import shutil
import tempfile

from .. import LabError, namespaces, versions
from ..machines import ENVIRONMENT, make_root, shell
from ..waiting import wait_until

LAB = "/run/lab"  # on each machine, for the files that only the simulation needs

# The machine routes for the namespace, which has the address .2 of a /24 network.
MAKE_NETWORK = """touch "$2"; unshare --net="$2" true
ip link add name veth0 netns "$1" type veth peer name eth0 netns "$2"
nsenter --net="$1" sh -ec "ip address add $3.1/24 dev veth0; ip link set veth0 up
  echo 1 > /proc/sys/net/ipv4/ip_forward"
nsenter --net="$2" sh -ec "ip link set lo up; ip address add $3.2/24 dev eth0
  ip link set eth0 up; ip route add default via $3.1"
"""


def identifier(*parts):
    """Returns 64 hexadecimal digits, as in the ID of a container."""
    return hashlib.sha256(repr(parts).encode()).hexdigest()


def make_network(machine, inside, subnet):
    """Creates a network namespace, which is mounted at that path of the machine."""
    machine.path(inside).parent.mkdir(parents=True, exist_ok=True)
    shell(MAKE_NETWORK, machine.network(), machine.path(inside), subnet)


class ControlGroups:
    """A control group below the test's own, with one group for each machine."""

    def __init__(self, rack):
        top = rack.directory / "cgroup"
        own = pathlib.Path("/proc/self/cgroup").read_text(encoding="ascii").split("0::/")[-1]
        try:
            shell('mkdir "$1"; mount -t cgroup2 cgroup2 "$1"', top)
            self._group = pathlib.Path(tempfile.mkdtemp(prefix="rack-", dir=top / own.strip()))
        except (LabError, OSError) as error:
            raise namespaces.lack_of_privileges("control groups cannot be created here") from error
        rack.cleanup.callback(wait_until, "the control groups to become empty", self._remove)

    def give_to(self, machine):
        """The machine moves this mount to /sys/fs/cgroup when it boots."""
        shell('mkdir "$1" "$2"; mount --bind "$1" "$2"', self._group / machine.name,
              machine.path("/cgroup"))

    def _remove(self):
        for directory, _, _ in os.walk(self._group, topdown=False):
            with contextlib.suppress(OSError):  # Its last process has not ended yet.
                os.rmdir(directory)
        return not self._group.exists()


def join_group(machine, group):
    """Returns a command that moves the machine's shell into that control group."""
    machine.path("/cgroup/" + group).mkdir(parents=True, exist_ok=True)
    return f"echo 0 > /sys/fs/cgroup/{group}/cgroup.procs"


def pod_group(uid, container_id, runtime="cri-containerd"):
    """Returns the control group that kubelet's systemd driver gives a container."""
    return ("kubepods.slice/kubepods-burstable.slice/"
            f"kubepods-burstable-pod{uid.replace('-', '_')}.slice/{runtime}-{container_id}.scope")


def as_user(user):
    return f"setpriv --reuid={user} --regid={user} --clear-groups"


@dataclasses.dataclass
class Container:
    """Its image is the test's /usr, with the rack's etcd and etcdctl."""

    name: str
    group: str
    mounts: dict  # the machine's path for each path in the container
    variables: dict = dataclasses.field(default_factory=dict)
    network: str = ""  # the path of a namespace; without one, it shares the machine's
    user: int = 0
    shim: str = "containerd-shim-runc-v2"  # the name of its parent process
    sees_all_processes: bool = False

    def command(self, machine, words):
        """Returns the line that runs `words` in this container, from the machine's shell."""
        root = self._make_root(machine)
        variables = [f"{name}={value}" for name, value in (ENVIRONMENT | self.variables).items()]
        script = (f"{join_group(machine, self.group)}; mount -a --fstab {root}.fstab; cd {root}\n"
                  "pivot_root . mnt; cd /; umount --lazy mnt\n"
                  f"exec {as_user(self.user)} env -i {shlex.join([*variables, *words])}")
        shim = f"{LAB}/{self.shim}"
        if not machine.path(shim).is_symlink():
            machine.path(shim).symlink_to(shutil.which("unshare"))
        return shlex.join([
            "exec", shim, "--kill-child", *([] if self.sees_all_processes else ["--pid"]),
            *(["nsenter", "--net=" + self.network] if self.network else []),
            "unshare", "--mount", "--ipc", "sh", "-ec", script])

    def _make_root(self, machine):
        root = f"{LAB}/roots/{self.name}"
        if not machine.path(root).exists():
            make_root(machine.path(root))
        image = os.path.dirname(versions.program(machine.rack.version, "etcd"))
        table = [f"{root} {root} none bind", f"/usr {root}/usr none bind",
                 f"{image} {root}/usr/local/bin none bind", f"/dev {root}/dev none rbind",
                 f"proc {root}/proc proc defaults"]
        for inside, source in self.mounts.items():
            target = machine.path(root + inside)
            target.parent.mkdir(parents=True, exist_ok=True)
            if machine.path(source).is_file():
                target.touch()
            else:
                target.mkdir(exist_ok=True)
            table.append(f"{source} {root}{inside} none rbind")
        machine.write(root + ".fstab", "\n".join(table) + "\n")
        return root
