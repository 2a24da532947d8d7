"""A controller of k0s, which supervises etcd as a child process."""

import json
import shlex
import shutil

from .. import versions
from ..machines import shell
from ..supervisors import tls_files
from . import logs
from .base import Platform, Waiting, as_words, without
from .containers import as_user, join_group
from .membership import MemberApi
from .stand_ins import Failure, NotSimulated, split_options

HOME = "/var/lib/k0s"
PKI = HOME + "/pki/etcd"
UNIT = "/etc/systemd/system/k0scontroller.service"
CONFIGURATION = "/etc/k0s/k0s.yaml"
TOKEN_PREFIX = "H4sIAAAAAAAC-"  # The name of the controller that made the token follows.


class K0s(Platform):
    unit = "k0scontroller"
    data = HOME + "/etcd"
    user = 960
    tls_files = tls_files(PKI + "/ca.crt", PKI + "/server", PKI + "/peer")
    grows = True

    def __init__(self, machine):
        super().__init__(machine, f"{logs.JOURNAL}/{self.unit}")
        self._token_file = ""

    def own_flags(self):
        return dict.fromkeys(("listen-client-urls", "advertise-client-urls"),
                             "https://127.0.0.1:2379")

    def _commands(self):
        return {"k0s": self._k0s, "systemctl": self._systemctl}

    def _install_files(self):
        self._install_systemd()
        first = self.rack.machines[0]
        if self.machine is not first:
            self.machine.write("/etc/k0s/k0stoken", TOKEN_PREFIX + first.name)
        self._install_unit("" if self.machine is first else "/etc/k0s/k0stoken")

    def _install_unit(self, token_file):
        self._token_file = token_file
        token = token_file and " --token-file=" + token_file
        self.machine.write(UNIT, "[Service]\nExecStart=/usr/local/bin/k0s controller "
                                 f"--config={CONFIGURATION}{token}\nRestart=always\n")

    def _write_configuration(self):
        extra = {name: str(value) for name, value in self.rack.flags.items()}
        self.machine.write(CONFIGURATION, (
            "apiVersion: k0s.k0sproject.io/v1beta1\nkind: ClusterConfig\nspec:\n  storage:\n"
            f"    type: etcd\n    etcd:\n      peerAddress: {self.machine.address}\n"
            f"      extraArgs: {json.dumps(extra)}\n"))

    def reinstall(self):
        super().reinstall()
        self._install_files()

    def start(self):
        if not self.machine.path(UNIT).exists():
            raise Failure("k0s has not been installed as a service")
        super().start()

    def _stop_unit(self):
        """k0s exits with 1 if it is stopped while it waits for etcd."""
        if self.is_wanted():
            self._has_failed = not MemberApi(self.machine).has_quorum()
        self.stop()

    def _prepare(self, settings):
        settings = without(settings, ("initial-cluster", "initial-cluster-state"))
        if not self._token_file or (self.machine.data / "member/snap/db").exists():
            return settings
        token = self.machine.path(self._token_file).read_text().strip()
        issuers = [each for each in self.others() if token == TOKEN_PREFIX + each.name]
        try:
            cluster = MemberApi.find(self.machine, issuers)
            if not cluster:
                raise Failure("connection refused")
            self._add_self(cluster)
        except Failure as failure:
            raise Waiting("Failed to synchronize etcd configuration with existing cluster: "
                          f"{failure}") from failure
        return settings | cluster.joining_flags(self.machine)

    def _launch(self, settings):
        program = HOME + "/bin/etcd"
        self._make_data_directory()
        if not self.machine.path(program).is_symlink():
            self.machine.path(program).parent.mkdir()
            self.machine.path(program).symlink_to(versions.program(self.rack.version, "etcd"))
            self.machine.install_certificates()
        shell('exec chown -R "$1" "$2"', self.user, self.machine.data)
        return (f"{join_group(self.machine, 'system.slice/k0scontroller.service')}\n"
                f"exec {as_user(self.user)} {shlex.join([program, *as_words(settings)])}")

    def _format(self, line):
        message = logs.logrus("info", line) + " component=etcd stream=stderr"
        return logs.journal(self.machine.name, "k0s", message)

    def _say(self, level, message):
        self._append(logs.journal(self.machine.name, "k0s", logs.logrus(level, message)))

    def _k0s(self, words):
        plain, options = split_options(words, ["--peer-address", "--token-file", "--role"])
        match plain:
            case ["start"] if self._has_failed:
                raise Failure("service in failed state")
            case ["start"]:
                return self.start()
            case ["stop"] if not self.machine.path(UNIT).exists():
                raise Failure("k0s has not been installed as a service")
            case ["stop"]:
                return self._stop_unit()
            case ["reset"]:
                return self._reset()
            case ["install", "controller"]:
                return self._install_controller(options.get("--token-file", ""))
            case ["token", "create"]:
                return TOKEN_PREFIX + self._serving().machine.name
            case ["etcd", "leave"]:
                return self._leave(options.get("--peer-address", self.machine.address))
        raise NotSimulated

    def _serving(self):
        cluster = MemberApi(self.machine)
        if not cluster.has_quorum():
            raise Failure("context deadline exceeded")
        return cluster

    def _reset(self):
        if self.is_wanted():
            raise Failure("k0s seems to be running, please stop k0s before reset")
        shutil.rmtree(self.machine.path(HOME), ignore_errors=True)
        self.machine.path(UNIT).unlink(missing_ok=True)

    def _install_controller(self, token_file):
        if self.machine.path(UNIT).exists():
            raise Failure("failed to install k0s service: Init already exists: " + UNIT)
        if token_file and not token_file.startswith("/"):
            token_file = "/root/" + token_file
        if token_file and not self.machine.path(token_file).exists():
            raise Failure(f"stat {token_file}: no such file or directory")
        self._install_unit(token_file)

    def _leave(self, address):
        cluster = self._serving()
        member = cluster.member_at(f"https://{address}:2380")
        if not member:
            raise Failure(f"peer not found: https://{address}:2380")
        cluster.remove_patiently(member)
        return "Successfully deleted"
