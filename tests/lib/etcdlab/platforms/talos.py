"""A control plane node of Talos. It has no shell, so its console stands for the workstation."""

import re
import subprocess

from ..supervisors import delete_contents, tls_files
from .base import Platform, Waiting, as_words, without
from .containers import Container
from .membership import MemberApi, hex_id
from .stand_ins import Failure, NotSimulated, split_options

SECRETS = "/system/secrets/etcd"
OPTIONS_WITH_VALUE = ("-n", "--nodes", "--args", "--system-labels-to-wipe")


class Talos(Platform):
    user = 60
    tls_files = tls_files(SECRETS + "/ca.crt", SECRETS + "/server", SECRETS + "/peer")
    http_port = 2383
    can_stop = has_shell = False
    grows = True

    def __init__(self, machine):
        super().__init__(machine, "/var/log/etcd.log")

    def own_flags(self):
        return {"listen-client-urls": "https://0.0.0.0:2379",
                "listen-peer-urls": "https://0.0.0.0:2380",
                "listen-client-http-urls": f"https://0.0.0.0:{self.http_port}"}

    def _commands(self):
        return {"talosctl": self._talosctl}

    def _install_files(self):
        self.machine.path("/var/system/overlays").mkdir(parents=True)
        self.machine.write("/etc/os-release", 'NAME="Talos"\nID=talos\n')

    def start_command(self):
        return f"talosctl -n {self.machine.address} reboot"

    def _prepare(self, settings):
        if any(self.machine.data.iterdir()):
            return without(settings, ("initial-cluster", "initial-cluster-state"))
        try:
            cluster = MemberApi.find(self.machine, self.others())
            if not cluster:
                raise Failure("no control plane node has a leader")
            self._begin_joining()
            for member in cluster.members():
                if member.get("name") == self.member_name:
                    cluster.remove(member)
            self._add_self(cluster)
        except Failure as failure:
            raise Waiting(f"etcd is waiting to join the cluster: {failure}") from failure
        return settings | cluster.joining_flags(self.machine)

    def _say(self, _level, message):
        self._append(message, "/var/log/machined.log")

    def _launch(self, settings):
        container = Container("etcd", "podruntime/etcd", {self.data: self.data, SECRETS: SECRETS},
                              user=self.user)
        return container.command(self.machine, ["/usr/local/bin/etcd", *as_words(settings)])

    def _format(self, line):
        return line

    def _talosctl(self, words):
        plain, options = split_options(words, OPTIONS_WITH_VALUE)
        nodes = options.get("-n") or options.get("--nodes")
        if not nodes:
            raise Failure("nodes are not set for the command: please use `--nodes` flag")
        results = []
        for node in nodes.split(","):
            # The names of the nodes are not in DNS.
            machine = next((each for each in self.rack.switched_on() if each.address == node), None)
            if not machine:
                raise Failure(f"rpc error: code = Unavailable desc = cannot reach {node}")
            results.append(machine.supervisor.serve(plain, options))
        return results[-1]

    def serve(self, words, options):
        """Carries out a request of talosctl on this node."""
        match words:
            case ["debug", _]:
                return self._debug(options.get("--args", "").split(","))
            case ["reset"] if options.get("--graceful") == "false" and "--reboot" in options:
                if options.get("--system-labels-to-wipe") == "EPHEMERAL":
                    return self._reboot(do_wipe=True)
            case ["cp", source, target]:
                return self._copy_to_workstation(source, target)
            case ["reboot"]:
                return self._reboot(do_wipe=False)
            case ["shutdown"]:
                return self.machine.power_off()
            case ["service", "etcd", "stop" | "restart"]:
                raise Failure('service "etcd" does not support this operation via API')
            case ["logs", "etcd"]:
                return self.machine.run("tail -n 50 " + self.log)
            case ["etcd", *rest]:
                return self._etcd(rest)
        raise NotSimulated

    def _debug(self, command):
        mounts = {"/host": "/", "/etcd-rescue": "/usr/local/bin/etcd-rescue", "/sys": "/sys",
                  "/etc/hosts": "/etc/hosts"}
        container = Container("debug", "system/debug", mounts, sees_all_processes=True)
        return self._run_in(container, command)

    def _copy_to_workstation(self, source, target):
        if not self.machine.path(source).is_dir():
            raise Failure(f"lstat {source}: no such file or directory")
        # The status is ignored, because a running etcd may remove a temporary file meanwhile.
        subprocess.run(["cp", "-rT", "--sparse=always", self.machine.path(source),
                        self.rack.elsewhere / target.lstrip("/")], check=False)

    def _reboot(self, do_wipe):
        self.stop()
        if do_wipe:  # The partition EPHEMERAL is /var.
            self._wipe_disk()
            delete_contents(self.machine.path("/var/log"))
        self.start()

    def _compact_as_the_api_server(self):
        """It does so every five minutes, but only if it can write its own key first."""
        status, output = self.machine.run_etcdctl("put", "compact_rev_key", "0", "-w", "fields")
        if status == 0:
            revision = re.search(r'"Revision" : (\d+)', output)[1]
            self.machine.run_etcdctl("compact", "--physical", revision)

    def _etcd(self, words):
        cluster = MemberApi(self.machine)
        match words:
            case ["members"]:
                rows = [f"{self.machine.address} {hex_id(each)} {each.get('name', '')} "
                        f"{each['peerURLs'][0]}" for each in cluster.members()]
                return "\n".join(["NODE ID HOSTNAME PEER URLS", *rows])
            case ["remove-member", wanted]:
                for member in cluster.members():
                    if hex_id(member) == wanted.lstrip("0"):
                        return cluster.remove_patiently(member)
                raise Failure("etcdserver: member not found")
            case ["alarm", "disarm"]:
                result = self.machine.run_etcdctl(*words)
                self._compact_as_the_api_server()
                return result
            case ["defrag"] | ["alarm", "list"]:
                return self.machine.run_etcdctl(*words)
            case ["status"]:
                return self.machine.run_etcdctl("endpoint", "status")
        raise NotSimulated
