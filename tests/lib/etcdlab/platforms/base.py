"""What the platforms have in common: a start that may wait or fail, a log, and stand-ins."""

import contextlib
import errno
import os
import shutil
import signal
import subprocess
import time

from .. import versions
from ..supervisors import (BACK_OFF_SECONDS, RESTART_SECONDS, Supervisor, delete_contents,
                           innermost_process)
from ..waiting import wait_until
from . import logs
from .containers import ControlGroups
from .membership import MemberApi
from .stand_ins import Failure, NotSimulated, StandIns, split_options

JOIN_SECONDS = 15  # for which a person would wait for a member that is joining
INITIAL_FLAGS = ("initial-cluster", "initial-cluster-state", "initial-advertise-peer-urls")


class Waiting(Exception):
    """The platform logs this message, and keeps trying to start etcd."""


def as_words(settings):
    return [f"--{name}={value}" for name, value in settings.items()]


def as_variables(settings):
    return {"ETCD_" + name.upper().replace("-", "_"): value for name, value in settings.items()}


def without(settings, names):
    return {name: value for name, value in settings.items() if name not in names}


class Platform(Supervisor):
    """A subclass defines these methods, and _commands, which returns its stand-ins.

    _prepare(settings)  returns the settings for this start, or raises Waiting or Failure
    _launch(settings)   returns the line that runs etcd
    _format(line)       returns a line of etcd as it stands in the log, or None
    """

    unit = ""  # the systemd service that runs etcd

    def __init__(self, machine, log):
        super().__init__(machine, log)
        self.rack = machine.rack
        self._is_wanted = True
        self._is_in_charge = False  # Until then, etcd starts with the test's flags.
        self._is_new_attempt = True
        self._is_learner = False
        self._has_failed = False  # the state of the unit, until it is started again
        self._joining_since, self._next_look = None, 0.0
        self._stand_ins = self._copier = None
        self._sidecars, self._next_sidecar = {}, {}

    def settings(self):
        pairs = (flag.removeprefix("--").partition("=") for flag in self.flags)
        return {name: value or "true" for name, _, value in pairs}

    def others(self):
        return [machine for machine in self.rack.machines if machine is not self.machine]

    # The life of the machine

    def install(self):
        self.rack.shared(ControlGroups).give_to(self.machine)
        self._make_data_directory()
        self._stand_ins = StandIns(self.machine, self._commands())
        self.machine.write("/etc/hosts", "127.0.0.1 localhost\n")
        self._install_files()

    def _install_systemd(self):
        self.machine.path("/run/systemd/system").mkdir(parents=True, exist_ok=True)
        self.machine.write("/usr/local/bin/journalctl", logs.JOURNALCTL, 0o755)

    def _make_data_directory(self):
        self.machine.data.mkdir(0o700, parents=True, exist_ok=True)
        os.chown(self.machine.data, self.user, self.user)

    def install_etcdctl(self):
        """No platform has it on the host, unless the operator puts it there."""
        link = self.machine.path("/usr/local/bin/etcdctl")
        if not link.is_symlink():
            link.symlink_to(versions.program(self.rack.version, "etcdctl"))

    def take_over(self):
        self._is_in_charge = True

    def has_halted(self):
        return super().has_halted() and not self._sidecars

    def is_busy(self):
        since = self._joining_since
        is_joining = since is not None and time.monotonic() - since < JOIN_SECONDS
        return self.machine.is_on and self.is_wanted() and (is_joining or self._hurry.exists())

    def empty(self):
        shutil.rmtree(self.machine.data, ignore_errors=True)
        self._make_data_directory()

    def _wipe_disk(self):
        delete_contents(self.disk())
        self._make_data_directory()

    def reinstall(self):
        super().reinstall()
        shutil.rmtree(self.machine.path("/var/log/pods"), ignore_errors=True)

    def dismantle(self):
        for process in self._sidecars.values():
            process.kill()
            process.wait()
        if self._stand_ins:
            self._stand_ins.close()

    # Starting and stopping

    def is_wanted(self):
        return self._is_wanted

    def set_wanted(self, is_wanted):
        self._is_wanted = is_wanted

    def hurry(self):
        self._joining_since = None
        super().hurry()

    def boot(self):
        self._has_failed = False
        self._next_sidecar.clear()
        super().boot()

    def start(self):
        self._has_failed = False
        self.set_wanted(True)
        self.hurry()
        wait_until("the start of etcd", lambda: not self._hurry.exists())

    def stop(self):
        self.set_wanted(False)
        self.hurry()
        # The second tick begins after a start that was under way.
        wait_until("etcd to stop", lambda: not self._hurry.exists() and not self.etcd)

    def start_command(self):
        return "systemctl start " + self.unit

    def stop_command(self):
        return "systemctl stop " + self.unit

    def tick(self):
        self._keep_sidecars()
        super().tick()
        if self._is_in_charge and self.machine.is_on and time.monotonic() > self._next_look:
            with contextlib.suppress(Failure):
                self._manage()
            self._next_look = time.monotonic() + 0.5

    def _start(self, now):
        if self._is_new_attempt:
            self._open_log()
        self._is_new_attempt = True
        try:
            line = self._command_line()
        except Waiting as reason:
            self._say("info", str(reason))
            self._is_new_attempt = False
            self._next_start = time.monotonic() + RESTART_SECONDS
            return
        except Failure as reason:
            self._say("fatal", str(reason))
            self._next_start = time.monotonic() + BACK_OFF_SECONDS
            return
        if not self.machine.is_on or not self.is_wanted():
            return
        etcd = self.machine.spawn(line, subprocess.PIPE)
        self._copier = self.rack.in_background(lambda: self._copy_to_log(etcd.stdout))
        self._running.touch()
        self.started_at, self.etcd = time.monotonic(), etcd

    def _command_line(self):
        settings = self.settings()
        try:
            return self._launch(self._prepare(settings) if self._is_in_charge else settings)
        except OSError as error:
            if error.errno != errno.ENOSPC:
                raise
            raise Failure("no space left on device") from error

    def _prepare(self, settings):
        return settings

    def _note_exit(self, now):
        self._copier.join()
        self._joining_since = None
        super()._note_exit(now)

    def _back_off(self):
        return BACK_OFF_SECONDS

    def _write_configuration(self):
        """Most platforms write it when they start etcd."""

    # Other containers of etcd's pod

    def _wanted_sidecars(self):
        """Returns {name: a function that returns the line that runs it}."""
        return {}

    def _keep_sidecars(self):
        wanted = self._wanted_sidecars() if self.machine.is_on else {}
        for name, process in list(self._sidecars.items()):
            if process.poll() is not None:
                del self._sidecars[name]
            elif name not in wanted:
                with contextlib.suppress(OSError):
                    if (pid := innermost_process(process)) != process.pid:
                        os.kill(pid, signal.SIGKILL)
        for name in wanted.keys() - self._sidecars.keys():
            if time.monotonic() > self._next_sidecar.get(name, 0):
                self._next_sidecar[name] = time.monotonic() + BACK_OFF_SECONDS
                self._sidecars[name] = self.machine.spawn(wanted[name](), subprocess.DEVNULL)

    # Joining

    def _begin_joining(self):
        self._joining_since = self._joining_since or time.monotonic()

    def _add_self(self, cluster, is_learner=True):
        self._begin_joining()
        cluster.add(self.machine.peer_url, is_learner)
        self._joining_since, self._is_learner = time.monotonic(), is_learner

    def _manage(self):
        """Does what the platform does beside starting etcd. It is called twice a second."""
        if self._is_learner and self.etcd:
            if cluster := MemberApi.find(self.machine, self.others()):
                member = cluster.member_at(self.machine.peer_url)
                if member and member.get("isLearner"):
                    cluster.promote(member)
                self._is_learner = False
        elif self._joining_since and self.etcd and MemberApi(self.machine).has_quorum():
            self._joining_since = None

    # The log

    def _open_log(self):
        """Is called before each start."""

    def _open_pod_log(self, directory):
        """kubelet keeps a file for the current and for the previous start of a container."""
        files = sorted(self.machine.path(directory).glob("*.log"), key=lambda file: int(file.stem))
        for file in files[:-1]:
            file.unlink()
        self.log = f"{directory}/{int(files[-1].stem) + 1 if files else 0}.log"
        self.machine.write(self.log, "")

    def _say(self, _level, message):
        """Logs a message of the platform itself."""
        self._append(self._format(message))

    def _append(self, line, log=None):
        file = self.machine.path(log or self.log)
        file.parent.mkdir(parents=True, exist_ok=True)
        with open(file, "a", encoding="utf-8") as opened:
            opened.write(line + "\n")

    def _copy_to_log(self, pipe):
        file = self.machine.path(self.log)
        file.parent.mkdir(parents=True, exist_ok=True)
        with pipe, open(file, "a", encoding="utf-8", buffering=1) as opened:
            for line in pipe:
                if formatted := self._format(line.decode(errors="replace").rstrip("\n")):
                    opened.write(formatted + "\n")

    # Stand-ins

    def _systemctl(self, words):
        match [word.removesuffix(".service") for word in split_options(words)[0]]:
            case ["daemon-reload"] | ["restart", "kubelet"]:
                self.hurry()
            case ["start", self.unit]:
                self.start()
            case ["stop", self.unit]:
                self._stop_unit()
            case ["restart", self.unit]:
                self._stop_unit()
                self.start()
            case ["is-active", self.unit]:
                return "active" if self.etcd else (3, "failed\n" if self._has_failed else "inactive\n")
            case ["reset-failed", self.unit]:
                self._has_failed = False
            case ["cat", self.unit]:
                return self.machine.run(f"cat /etc/systemd/system/{self.unit}.service")
            case [_, unit] if unit != self.unit:
                raise Failure(f"Unit {unit}.service not found.")
            case _:
                raise NotSimulated
        return None

    def _stop_unit(self):
        self.stop()

    def _run_in(self, container, words):
        return self.machine.run(container.command(self.machine, words))
