"""Simulated systemd and kubelet, which keep etcd running on a machine of machines.py.

The stand-ins for systemctl and crictl communicate with the supervisor through files in /run:
`wanted` (the unit is started), `running` (etcd is running) and `hurry` (skip the back-off).
"""

import contextlib
import os
import pathlib
import signal
import time

DATA = "/var/lib/etcd"
PKI = "/etc/kubernetes/pki/etcd"
MANIFEST = "/etc/kubernetes/manifests/etcd.yaml"
MOVED_MANIFEST = "/root/etcd.yaml"
UNIT = "/etc/systemd/system/etcd.service"
RENEWED_CERTIFICATE = "/root/.renewed.crt"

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

# Only `kubeadm certs renew` is simulated.
KUBEADM = f"for name in server peer; do cp {RENEWED_CERTIFICATE} {PKI}/$name.crt; done"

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


class Supervisor:
    """A subclass says how etcd is configured, and how the operator starts and stops it."""

    stand_ins = {}  # the script of each simulated command

    def __init__(self, machine, log):
        self.machine, self.log = machine, log
        self.flags = []
        self.launcher = ""  # a command that becomes etcd, such as `strace -D`
        self.etcd = None  # the nsenter process whose child is etcd
        self.started_at = 0.0
        self._next_start, self._kill_at, self._crashes = 0.0, None, 0
        self._running, self._hurry = machine.path("/run/running"), machine.path("/run/hurry")

    def set_flags(self, flags):
        self.flags = flags
        self._write_configuration()

    def hurry(self):
        """Ends the current back-off."""
        self._hurry.touch()

    def send_signal(self, number):
        etcd = self.etcd
        if not etcd:
            return
        with contextlib.suppress(OSError):  # The process may have just ended.
            children = pathlib.Path(f"/proc/{etcd.pid}/task/{etcd.pid}/children")
            for child in children.read_text(encoding="ascii").split():
                os.kill(int(child), number)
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

    def _start(self, now):
        self._running.touch()
        self.started_at = now
        self.etcd = self.machine.spawn(
            f"exec {self.launcher} /usr/local/bin/etcd {' '.join(self.flags)} >> {self.log} 2>&1")

    def _note_exit(self, now):
        self._crashes = 0 if self.etcd.returncode < 0 else self._crashes + 1
        self._next_start = now + (self._back_off() if self._crashes else RESTART_SECONDS)
        self._running.unlink()
        self.etcd, self._kill_at = None, None


class Systemd(Supervisor):
    """etcd is a unit, and does not use TLS."""

    stand_ins = {"systemctl": SYSTEMCTL}
    configuration = UNIT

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

    def _back_off(self):
        return BACK_OFF_SECONDS

    def _write_configuration(self):
        self.machine.path(UNIT).write_text(
            f"[Service]\nExecStart=/usr/local/bin/etcd {' '.join(self.flags)}\n"
            f"Restart=always\nRestartSec={BACK_OFF_SECONDS}\nStandardOutput=append:{self.log}\n")


class Kubelet(Supervisor):
    """etcd is a static pod with TLS, as kubeadm sets it up."""

    stand_ins = {"systemctl": SYSTEMCTL, "crictl": CRICTL, "kubeadm": KUBEADM}
    configuration = MANIFEST

    def __init__(self, machine):
        super().__init__(machine, f"/var/log/pods/kube-system_etcd-{machine.name}_0/etcd/0.log")
        self._manifest, self._moved = machine.path(MANIFEST), machine.path(MOVED_MANIFEST)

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

    def _back_off(self):
        return BACK_OFF_SECONDS * min(self._crashes, 3)

    def _write_configuration(self):
        pod = POD % {"data": DATA, "pki": PKI, "version": self.machine.rack.version}
        file = self._moved if self._moved.exists() else self._manifest
        file.write_text(pod + "".join(f"    - {flag}\n" for flag in self.flags))
