"""Simulated systemd and kubelet, which keep etcd running on a machine of machines.py.

The stand-ins for systemctl and crictl communicate with the supervisor through files in /run:
`wanted` (the unit is started), `running` (etcd is running) and `hurry` (skip the back-off).
"""

import contextlib
import os
import pathlib
import shutil
import signal
import time

from . import versions

DATA = "/var/lib/etcd"
PKI = "/etc/kubernetes/pki/etcd"
MANIFEST = "/etc/kubernetes/manifests/etcd.yaml"
MOVED_MANIFEST = "/root/etcd.yaml"
UNIT = "/etc/systemd/system/etcd.service"
ENTRY_SCRIPT = "/entrypoint.sh"
RENEWED_CERTIFICATE = "/root/.renewed.crt"
NOT_SIMULATED = "the lab does not simulate"

GRACE_SECONDS = 3  # between SIGTERM and SIGKILL
RESTART_SECONDS = 1  # after etcd was killed
BACK_OFF_SECONDS = 3  # after etcd has crashed

SYSTEMCTL = """case "$*" in
  *restart*kubelet*) touch /run/hurry ;;
  *is-active*) [ -e /run/running ] && echo active || { echo inactive; exit 3; } ;;
  *restart*) "$0" stop; "$0" start ;;
  *start*) touch /run/wanted /run/hurry ;;
  *stop*) rm -f /run/wanted; while [ -e /run/running ]; do sleep 0.1; done ;;
esac"""

CRICTL = """case $1 in
  ps) [ ! -e /run/running ] || echo 1234 ;;
  exec) [ "$2" = 1234 ] || { echo "no such container: $2" >&2; exit 1; }; shift 2; exec "$@" ;;
esac"""

KUBEADM = f"""case "$*" in
  "certs renew"*) for name in server peer; do cp {RENEWED_CERTIFICATE} {PKI}/$name.crt; done ;;
  "reset -f")
    rm -f {MANIFEST}; while [ -e /run/running ]; do sleep 0.1; done
    find {DATA} /etc/kubernetes/manifests /etc/kubernetes/pki -mindepth 1 -delete ;;
  *) echo "Error: {NOT_SIMULATED} kubeadm $*"; exit 1 ;;
esac"""

POD = """apiVersion: v1
kind: Pod
metadata: {name: etcd, namespace: kube-system}
spec:
  hostNetwork: true
  volumes:
  - {name: etcd-data, hostPath: {path: %(data)s}}
  - {name: etcd-certs, hostPath: {path: %(pki)s}}
  containers:
  - name: etcd
    image: etcd:%(version)s-0
    volumeMounts:
    - {name: etcd-data, mountPath: %(data)s}
    - {name: etcd-certs, mountPath: %(pki)s}
    command:
    - etcd
"""


def tls_files(authority, server, peer, peer_authority=None):
    """Returns etcd's TLS flags. `server` and `peer` are paths without .crt and .key."""
    return {"trusted-ca-file": authority, "peer-trusted-ca-file": peer_authority or authority,
            "cert-file": server + ".crt", "key-file": server + ".key",
            "peer-cert-file": peer + ".crt", "peer-key-file": peer + ".key"}


def innermost_process(process):
    """Returns the ID of the program that nsenter and a container's shim have started."""
    pid = process.pid
    while children := pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_bytes().split():
        pid = int(children[0])
    return pid


def delete_contents(directory, but=()):
    for entry in set(directory.iterdir()) - set(but):
        if entry.is_dir() and not entry.is_symlink():
            shutil.rmtree(entry)
        else:
            entry.unlink()


class Supervisor:
    """A subclass says how etcd is configured, and how the operator starts and stops it."""

    stand_ins = {}  # the script of each simulated command
    data = DATA  # as etcd sees it
    user = 0  # who runs etcd, and owns its files
    tls_files = {}  # by flag, as the machine sees them
    http_port = 2379  # of etcd's JSON gateway
    can_stop = True  # whether the operator can stop this member's etcd by itself
    has_shell = True
    grows = False  # whether the first member founds the cluster, and the others join it
    _own_files = ()  # in /root, which the simulation needs on a new machine too

    def __init__(self, machine, log):
        self.machine, self.log = machine, log
        self.member_name = machine.name
        self.host = machine.address  # in the member's URLs
        self.flags = []
        self.launcher = ""  # a command that becomes etcd, such as `strace -D`
        self.etcd = None  # the nsenter process that has started etcd
        self.started_at = 0.0
        self._next_start, self._kill_at, self._crashes = 0.0, None, 0
        self._running, self._hurry = machine.path("/run/running"), machine.path("/run/hurry")

    # Where etcd lives

    def disk(self):
        """Returns the mount point of etcd's file system, as the test sees it."""
        return self.machine.path("/var/lib")

    def data_directory(self):
        return self.machine.path(self.data)

    def network(self):
        """Returns the path of etcd's network namespace."""
        return self.machine.network()

    def addresses(self):
        return [self.machine.address]

    def own_flags(self):
        return {}

    # The life of the machine

    def install(self):
        """Creates the files, before the machine's namespaces exist."""
        machine = self.machine
        for directory in ("/run/systemd/system", os.path.dirname(self.log)):
            machine.path(directory).mkdir(parents=True, exist_ok=True)
        machine.data.mkdir(0o700, parents=True)
        for name in ("etcd", "etcdctl"):
            machine.install_program(name, versions.program(machine.rack.version, name))
        for name, script in self.stand_ins.items():
            machine.write("/usr/local/bin/" + name, f"#!/bin/sh\n{script}\n", 0o755)
        self.set_wanted(True)

    def connect(self):
        """Completes the installation, once the machine has its network."""

    def take_over(self):
        """Is called when the test has founded the cluster."""

    def boot(self):
        self.hurry()

    def has_halted(self):
        """Returns whether nothing runs any more after a power cut."""
        return not self.etcd

    def is_busy(self):
        """Returns whether a change is under way that a person would wait for."""
        return False

    def empty(self):
        """Deletes etcd's data, as an operator would."""
        self.machine.wipe()

    def reinstall(self):
        """Leaves what a new machine in the place of this one would have."""
        self._wipe_disk()
        path = self.machine.path
        path(self.log).unlink(missing_ok=True)
        delete_contents(path("/root"), but=map(path, self._own_files))
        delete_contents(path("/tmp"))

    def _wipe_disk(self):
        delete_contents(self.disk())
        self.machine.data.mkdir(0o700, parents=True)

    def dismantle(self):
        """Is called when the machine's processes have ended."""

    # etcd

    def set_flags(self, flags):
        self.flags = flags
        self._write_configuration()

    def hurry(self):
        """Ends the current back-off."""
        self._hurry.touch()

    def read_load(self):
        """Returns whether all of etcd's threads sleep, and the seconds of CPU time that they have had."""
        etcd = self.etcd
        try:
            threads = pathlib.Path(f"/proc/{innermost_process(etcd)}/task").iterdir() if etcd else ()
            rows = [(thread / "stat").read_text().rpartition(") ")[2].split() for thread in threads]
        except OSError:  # It has just ended.
            rows = []
        ticks = sum(int(row[11]) + int(row[12]) for row in rows)
        return all(row[0] not in "RD" for row in rows), ticks / os.sysconf("SC_CLK_TCK")

    def send_signal(self, number):
        etcd = self.etcd
        if not etcd:
            return
        with contextlib.suppress(OSError):  # The process may have just ended.
            if (pid := innermost_process(etcd)) != etcd.pid:
                os.kill(pid, number)
            if number == signal.SIGKILL:
                etcd.send_signal(signal.SIGCONT)  # nsenter stops when its child does.

    def tick(self):
        """Starts or stops etcd, if that is due."""
        now, is_wanted = time.monotonic(), self.is_wanted()
        if self.etcd and self.etcd.poll() is not None:
            self._note_exit(now)
        if self._hurry.exists() or not is_wanted:
            self._hurry.unlink(missing_ok=True)
            self._next_start, self._crashes = 0.0, 0
        if not self.etcd:
            if self.machine.is_on and is_wanted and now >= self._next_start:
                self._start(now)
        elif not self.machine.is_on or (self._kill_at and now > self._kill_at):
            self.send_signal(signal.SIGKILL)
        elif not is_wanted and not self._kill_at:
            self._kill_at = now + GRACE_SECONDS
            self.send_signal(signal.SIGTERM)

    def _command_line(self):
        return " ".join(["/usr/local/bin/etcd", *self.flags])

    def _start(self, now):
        self._running.touch()
        self.started_at = now
        self.etcd = self.machine.spawn(
            f"exec {self.launcher} {self._command_line()} >> {self.log} 2>&1")

    def _note_exit(self, now):
        self._crashes = self._crashes + 1 if 0 <= self.etcd.returncode < 128 else 0
        self._next_start = now + (self._back_off() if self._crashes else RESTART_SECONDS)
        self._running.unlink()
        self.etcd, self._kill_at = None, None


class Systemd(Supervisor):
    """etcd is a unit, and does not use TLS."""

    stand_ins = {"systemctl": SYSTEMCTL}
    _settings = ""  # further lines of the unit

    def __init__(self, machine):
        super().__init__(machine, "/var/log/etcd.log")
        self._wanted = machine.path("/run/wanted")

    def is_wanted(self):
        return self._wanted.exists()

    def set_wanted(self, is_wanted):
        if is_wanted:
            self._wanted.touch()
        else:
            self._wanted.unlink(missing_ok=True)

    def start_command(self):
        return "systemctl start etcd"

    def stop_command(self):
        return "systemctl stop etcd"

    def configuration_file(self):
        return UNIT

    def _back_off(self):
        return BACK_OFF_SECONDS

    def _write_configuration(self):
        self.machine.write(
            UNIT,
            f"[Service]\n{self._settings}ExecStart={self._command_line()}\n"
            f"Restart=always\nRestartSec={BACK_OFF_SECONDS}\nStandardOutput=append:{self.log}\n")


class SystemdWithUser(Systemd):
    """etcd has a user of its own, who cannot create the data directory."""

    user = 990
    _settings = "User=etcd\n"

    def __init__(self, machine):
        super().__init__(machine)
        self.launcher = f"setpriv --reuid={self.user} --regid={self.user} --clear-groups"
        self._lacked_directory = False  # at the last start

    def install(self):
        super().install()
        entries = {"/etc/passwd": f"{self.user}:{self.user}::/:/bin/false",
                   "/etc/group": f"{self.user}:"}
        for file, entry in entries.items():
            lines = self.machine.path(file).read_text().splitlines(keepends=True)
            others = "".join(line for line in lines if not line.startswith("etcd:"))
            self.machine.write(file, f"{others}etcd:x:{entry}\n")
        self.machine.adopt_data()

    def is_busy(self):
        """A person takes longer for the next step than systemd does for the next start."""
        return (self._lacked_directory and self.machine.is_on and self.is_wanted()
                and self.machine.data.exists())

    def _wipe_disk(self):
        super()._wipe_disk()
        self.machine.adopt_data()

    def _start(self, now):
        lacks_directory = not self.machine.data.exists()
        super()._start(now)
        self._lacked_directory = lacks_directory


class SystemdWithScript(Systemd):
    """An entry script adds the data directory, in a way that only running the script reveals."""

    data = DATA + "/cluster.etcd"
    _settings = f"WorkingDirectory={DATA}\n"

    def __init__(self, machine):
        super().__init__(machine)
        self.launcher = f"env --chdir={DATA}"

    def install(self):
        super().install()
        self.machine.write("/etc/cluster-name", "cluster\n")
        self.machine.write(ENTRY_SCRIPT,
                           'exec "$@" --data-dir="$PWD/$(cat /etc/cluster-name).etcd"\n')

    def _command_line(self):
        flags = [flag for flag in self.flags if not flag.startswith("--data-dir=")]
        return " ".join(["/bin/sh", ENTRY_SCRIPT, "etcd", *flags])


class Kubelet(Supervisor):
    """etcd is a static pod with TLS, as kubeadm sets it up."""

    stand_ins = {"systemctl": SYSTEMCTL, "crictl": CRICTL, "kubeadm": KUBEADM}
    tls_files = tls_files(f"{PKI}/ca.crt", f"{PKI}/server", f"{PKI}/peer")
    grows = True
    _own_files = (MOVED_MANIFEST, RENEWED_CERTIFICATE)

    def __init__(self, machine):
        super().__init__(machine, f"/var/log/pods/kube-system_etcd-{machine.name}_0/etcd/0.log")
        self._manifest, self._moved = machine.path(MANIFEST), machine.path(MOVED_MANIFEST)

    def own_flags(self):
        return {"listen-metrics-urls": "http://127.0.0.1:2381"}

    def install(self):
        super().install()
        self._manifest.parent.mkdir(parents=True)
        valid = self.machine.rack.authority("server") / "node.crt"
        self.machine.write(RENEWED_CERTIFICATE, valid.read_text())

    def is_wanted(self):
        return self._manifest.exists()

    def set_wanted(self, is_wanted):
        if is_wanted and self._moved.exists():
            self._moved.rename(self._manifest)
        elif not is_wanted and self.is_wanted():
            self._manifest.rename(self._moved)

    def start_command(self):
        if self.is_wanted():
            return "systemctl restart kubelet"
        return f"mv {MOVED_MANIFEST} {MANIFEST}"

    def stop_command(self):
        return (f"mv {MANIFEST} /root/; "
                'while [ -n "$(crictl ps -q --name etcd)" ]; do sleep 0.2; done')

    def configuration_file(self):
        return MOVED_MANIFEST if self._moved.exists() else MANIFEST

    def _back_off(self):
        return BACK_OFF_SECONDS * min(self._crashes, 3)

    def _write_configuration(self):
        pod = POD % {"data": DATA, "pki": PKI, "version": self.machine.rack.version}
        file = self.machine.path(self.configuration_file())
        file.write_text(pod + "".join(f"    - {flag}\n" for flag in self.flags))
