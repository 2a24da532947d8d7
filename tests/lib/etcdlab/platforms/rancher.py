"""Servers of K3s and RKE2, which share the code that manages etcd."""

import re
import secrets
import subprocess
import time

from .. import versions
from ..client import unb64
from ..gateway import encode
from ..waiting import wait_until
from ..supervisors import tls_files
from . import logs, static_pods
from .base import INITIAL_FLAGS, JOIN_SECONDS, Platform, Waiting, without
from .containers import Container, identifier, join_group, pod_group
from .membership import MemberApi
from .stand_ins import Failure, NotSimulated, split_options

TOKEN = "K10lab::server:not-a-secret"
BOOTSTRAP_KEY = "/bootstrap/0123456789ab"
NODES = "/nodes/"  # A key stands for a Node object, and has the name of its member.


def _tls_files(home):
    pki = home + "/server/tls/etcd"
    return tls_files(f"{pki}/server-ca.crt", f"{pki}/server-client", f"{pki}/peer-server-client",
                     f"{pki}/peer-ca.crt")


def _as_yaml(settings):
    """Returns the file for etcd's --config-file."""
    lines = ["logger: zap", "log-outputs:", "- stderr", "enable-grpc-gateway: true"]
    for section, prefix in (("client", ""), ("peer", "peer-")):
        names = ("cert-file", "key-file", "trusted-ca-file", "client-cert-auth")
        lines.append(section + "-transport-security:")
        lines += [f"  {name}: {settings[prefix + name]}" for name in names]
        settings = without(settings, [prefix + name for name in names])
    return "\n".join([*lines, *(f"{name}: {value}" for name, value in settings.items())]) + "\n"


class Server(Platform):
    grows = True
    http_port = 2382
    product = home = ""
    port = 0  # at which other servers join

    def __init__(self, machine):
        self._journal = f"{logs.JOURNAL}/{self.unit}"
        super().__init__(machine, self._journal)
        self.configuration = f"/etc/rancher/{self.product}/config.yaml"
        self._draw_name()
        self._is_registered = True

    def _draw_name(self):
        self.member_name = f"{self.machine.name}-{secrets.token_hex(4)}"

    def own_flags(self):
        return {"listen-client-http-urls": f"https://127.0.0.1:{self.http_port}",
                "listen-peer-urls": "https://127.0.0.1:2380," + self.machine.peer_url,
                "listen-metrics-urls": "http://127.0.0.1:2381"}

    def _install_files(self):
        machine = self.machine
        self._install_systemd()
        machine.write(f"/etc/systemd/system/{self.unit}.service",
                      f"[Service]\nType=notify\nExecStart=/usr/local/bin/{self.product} server\n"
                      "KillMode=process\nRestart=always\nRestartSec=5s\n")
        machine.write(self.home + "/server/token", TOKEN + "\n")
        for suffix in (".crt", ".key"):
            machine.write(f"{self.home}/server/tls/etcd/client{suffix}",
                          (self.rack.authority("server") / ("node" + suffix)).read_text())

    def _write_configuration(self):
        first = self.rack.machines[0]
        lines = ["cluster-init: true"] if self.machine is first and self.product == "k3s" else []
        if self.machine is not first:
            lines += [f"server: https://{first.address}:{self.port}", "token: " + TOKEN]
        if self.rack.flags:
            lines += ["etcd-arg:", *(f"- {key}={value}" for key, value in self.rack.flags.items())]
        self.machine.write(self.configuration, "".join(line + "\n" for line in lines))

    def take_over(self):
        wait_until("the node to register", self._register)
        super().take_over()

    def reinstall(self):
        super().reinstall()
        self._install_files()
        self.machine.install_certificates()
        self._write_configuration()
        self.machine.path(self._journal).unlink(missing_ok=True)

    def _register(self):
        client = MemberApi(self.machine).client
        return (client.accepts(NODES + self.machine.name, self.member_name)
                and client.accepts(BOOTSTRAP_KEY, "encrypted"))

    def _manage(self):
        super()._manage()
        if not self._is_registered and self.etcd and MemberApi(self.machine).has_quorum():
            self._is_registered = self._register()

    def is_busy(self):
        is_due = not self._is_registered and self.etcd and time.monotonic() < self.started_at + 3
        return super().is_busy() or bool(is_due)

    # The start

    def _configured(self, name):
        text = self.machine.path(self.configuration).read_text()
        found = re.search(rf"^{name}: (.*)", text, re.MULTILINE)
        return found[1] if found else ""

    def _prepare(self, settings):
        data = self.machine.data
        if (data / "tombstone").exists():
            self._say("info", "tombstone file has been detected, removing data dir to rejoin the "
                              "cluster")
            data.rename(f"{data}-old-{time.time_ns()}")
        self._make_data_directory()
        if (data / "name").exists():
            self.member_name = (data / "name").read_text()
        else:
            self._draw_name()
        settings["name"] = self.member_name
        self._is_registered = False
        if (data / "member/wal").exists():
            database = data / "member/snap/db"
            if not database.exists() or BOOTSTRAP_KEY.encode() not in database.read_bytes():
                raise Failure("failed to reconcile with local datastore: no bootstrap data found "
                              "in datastore - check server token value and verify datastore "
                              "integrity")
            return self._for_existing_member(settings)
        if self._configured("server"):
            return settings | self._join()
        self._say("info", "Starting etcd for new cluster, cluster-reset=false")
        return settings | {"initial-cluster": f"{self.member_name}={self.machine.peer_url}",
                           "initial-cluster-state": "new"}

    def _join(self):
        url = self._configured("server")
        servers = [each for each in self.others() if url == f"https://{each.address}:{self.port}"]
        cluster = MemberApi.find(self.machine, servers)
        if not cluster or self._configured("token") != TOKEN:
            raise Failure(f'failed to validate token: failed to get CA certs: Get "{url}/cacerts"')
        for member in cluster.members():
            name = member.get("name", "")
            if name != self.member_name and name.rpartition("-")[0] == self.machine.name:
                (self.machine.data / "name").unlink(missing_ok=True)
                raise Failure("etcd cluster join failed: duplicate node name found, please use a "
                              "unique name for this node")
        if not cluster.member_at(self.machine.peer_url):
            try:
                self._add_self(cluster)
            except Failure as failure:
                raise Waiting("Waiting for other members to finish joining etcd cluster: "
                              f"{failure}") from failure
        return cluster.joining_flags(self.machine)

    def _write_etcd_files(self, settings):
        self.machine.write(self.data + "/name", settings["name"], 0o600)
        self.machine.write(self.data + "/config", _as_yaml(settings), 0o600)

    def _say(self, level, message):
        line = logs.journal(self.machine.name, self.product, logs.logrus(level, message))
        self._append(line, self._journal)

    def _reset(self, words):
        """`server --cluster-reset` restores a snapshot with etcd's own code, under a new name."""
        plain, options = split_options(words)
        if plain != ["server"] or not {"--cluster-reset", "--cluster-reset-restore-path"} <= options.keys():
            raise NotSimulated
        if self.etcd or self._configured("server"):
            raise Failure("cannot perform cluster-reset while etcd runs, or while server URL is set")
        data, url = self.machine.data, self.machine.peer_url
        data.rename(f"{data}-old-{time.time_ns()}")
        self._draw_name()
        subprocess.run([versions.program(self.rack.version, "etcdutl"), "snapshot", "restore",
                        self.machine.path(options["--cluster-reset-restore-path"]), f"--data-dir={data}",
                        f"--name={self.member_name}", f"--initial-cluster={self.member_name}={url}",
                        f"--initial-advertise-peer-urls={url}"], check=True)
        (data / "name").write_text(self.member_name)

    # kubectl

    def _kubectl(self, words):
        plain, options = split_options(words, ["--kubeconfig"])
        if plain[:2] != ["delete", "node"]:
            raise NotSimulated
        cluster = MemberApi(self.machine)
        for node in plain[2:]:
            records = cluster.read(NODES + node)
            if records is None:
                raise Failure("The connection to the server 127.0.0.1:6443 was refused")
            if not records and "--ignore-not-found" not in options:
                raise Failure(f'from server (NotFound): nodes "{node}" not found')
            names = [unb64(record["value"]).decode() for record in records]
            for member in cluster.members():
                if member.get("name") in names:
                    cluster.remove_patiently(member)
            cluster.client.ask("kv/deleterange", {"key": encode(NODES + node)})
        return "\n".join(f'node "{node}" deleted' for node in plain[2:])


class K3s(Server):
    """etcd runs inside of the process k3s-server."""

    product, unit, port = "k3s", "k3s", 6443
    home = "/var/lib/rancher/k3s"
    data = home + "/server/db/etcd"
    tls_files = _tls_files(home)

    def _commands(self):
        return {"k3s": self._k3s, "systemctl": self._systemctl}

    def _k3s(self, words):
        return self._kubectl(words[1:]) if words[:1] == ["kubectl"] else self._reset(words)

    def _stop_unit(self):
        """A server that is joining registers its Node before a person has typed the command."""
        def is_joining():
            return self._joining_since or (
                not self._is_registered and self.etcd and MemberApi(self.machine).has_quorum())

        self.rack.observe(JOIN_SECONDS, lambda: not is_joining())
        self.stop()

    def _for_existing_member(self, settings):
        return without(settings, INITIAL_FLAGS)

    def _launch(self, settings):
        self._write_etcd_files(settings)
        program = self.home + "/data/current/bin/k3s-server"
        if not self.machine.path(program).is_symlink():
            self.machine.path(program).parent.mkdir(parents=True)
            self.machine.path(program).symlink_to(versions.program(self.rack.version, "etcd"))
        self._say("info", "Starting k3s v1.34.1+k3s1 (24fc436e)")
        return (f"{join_group(self.machine, 'system.slice/k3s.service')}\n"
                f"export ETCD_CONFIG_FILE={self.data}/config\n"
                f"exec -a '/usr/local/bin/k3s server' {program}")

    def _format(self, line):
        if "the member has been permanently removed from the cluster" in line:
            self.machine.write(self.data + "/tombstone", "")
        if '"caller":"etcdmain/' not in line:
            return logs.journal(self.machine.name, "k3s", line)
        # An embedded etcd does not run that package, and returns its error to K3s.
        if found := re.search(r'"level":"fatal".*"error":"(.*?)"[,}]', line):
            message = logs.logrus("fatal", "failed to start etcd: " + found[1])
            return logs.journal(self.machine.name, "k3s", message)
        return None


class Rke2(Server):
    """etcd is a static pod, which keeps running when the unit is stopped."""

    product, unit, port = "rke2", "rke2-server", 9345
    home = "/var/lib/rancher/rke2"
    data = home + "/server/db/etcd"
    tls_files = _tls_files(home)

    def __init__(self, machine):
        super().__init__(machine)
        self._uid = identifier(machine.name)[:32]
        self._first_flags = {}
        self._pod_settings = None  # kubelet restarts the pod with these, without RKE2's checks.

    def _commands(self):
        return {"systemctl": self._systemctl, "rke2-killall.sh": lambda _: self.stop(), "rke2": self._reset,
                self.home + "/bin/kubectl": self._kubectl, self.home + "/bin/crictl": self._crictl}

    def stop_command(self):
        return "systemctl stop rke2-server; rke2-killall.sh"

    def _stop_unit(self):
        """Only rke2-killall.sh ends the pods."""

    def boot(self):
        self._pod_settings = None
        super().boot()

    def start(self):
        self._pod_settings = None
        super().start()

    def _prepare(self, settings):
        if self._pod_settings is None or not (self.machine.data / "config").exists():
            self._pod_settings = None
            return super()._prepare(settings)
        return self._pod_settings

    def _for_existing_member(self, settings):
        return settings | self._first_flags

    def _container(self):
        mounts = {path: path for path in (self.data, *self.tls_files.values())}
        return Container("etcd", pod_group(self._uid, identifier(self._uid)), mounts)

    def _launch(self, settings):
        command = ["etcd", f"--config-file={self.data}/config"]
        if settings is not self._pod_settings:
            self._write_etcd_files(settings)
            self.machine.write(self.home + "/agent/pod-manifests/etcd.yaml", static_pods.manifest(
                "kube-system", f"rancher/hardened-etcd:v{self.rack.version}-k3s1",
                {"etcd": command}, self._container().mounts))
        self._pod_settings = settings if self._is_in_charge else None
        self._first_flags = {name: settings[name] for name in INITIAL_FLAGS}
        self._open_pod_log(f"/var/log/pods/kube-system_etcd-{self.machine.name}_{self._uid}/etcd")
        return self._container().command(self.machine, command)

    def _format(self, line):
        return logs.cri(line)

    def _crictl(self, words):
        return static_pods.crictl(words, ["etcd"] if self.etcd else [],
                                  lambda _, command: self._run_in(self._container(), command))
