"""Each member is a Docker container on a bridge network, and publishes its ports."""

import json

from ..machines import shell
from . import logs
from .base import Platform, as_words
from .containers import Container, identifier, make_network
from .stand_ins import Failure, NotSimulated

NAME = "etcd"
VOLUME = "/var/lib/docker/volumes/etcd-data/_data"
NETWORK = "/run/docker/netns/1f0c3b9d7a52"
SUBNET = "172.17.0"

PUBLISH_PORTS = """echo 1 > /proc/sys/net/ipv4/conf/veth0/route_localnet
publish="fib daddr type local tcp dport { 2379, 2380 } dnat to $1.2"
nft "table ip docker {
  chain prerouting { type nat hook prerouting priority -100; $publish; }
  chain output { type nat hook output priority -100; $publish; }
  chain postrouting {
    type nat hook postrouting priority 100; ip saddr { $1.2, 127.0.0.1 } oifname != lo masquerade
  }
}"
"""


class Docker(Platform):
    data = "/etcd-data"

    def __init__(self, machine):
        self._id = identifier(machine.name)
        self._directory = "/var/lib/docker/containers/" + self._id
        super().__init__(machine, f"{self._directory}/{self._id}-json.log")

    def disk(self):
        return self.machine.path("/var/lib/docker/volumes")

    def data_directory(self):
        return self.machine.path(VOLUME)

    def network(self):
        return str(self.machine.path(NETWORK))

    def own_flags(self):
        return {"listen-client-urls": "http://0.0.0.0:2379",
                "listen-peer-urls": "http://0.0.0.0:2380"}

    def _commands(self):
        return {"docker": self._docker, "systemctl": self._systemctl}

    def _install_files(self):
        self._install_systemd()
        self.machine.write(self._directory + "/hosts", "127.0.0.1 localhost\n")
        self.machine.write(self._directory + "/resolv.conf", "")
        self.machine.write(self._directory + "/hostconfig.json", json.dumps(
            {"NetworkMode": "bridge", "RestartPolicy": {"Name": "unless-stopped"}}))

    def connect(self):
        make_network(self.machine, NETWORK, SUBNET)
        shell('exec nsenter --net="$1" sh -ec "$2" sh "$3"', self.machine.network(), PUBLISH_PORTS,
              SUBNET)

    def set_wanted(self, is_wanted):
        super().set_wanted(is_wanted)
        self._write_configuration()

    def start_command(self):
        return "docker start " + NAME

    def stop_command(self):
        return "docker stop " + NAME

    def _write_configuration(self):
        volume = {"Source": "", "Destination": self.data, "Type": "volume", "Name": "etcd-data",
                  "Driver": "local", "RW": True}
        self.machine.write(self._directory + "/config.v2.json", json.dumps({
            "ID": self._id, "Name": "/" + NAME, "Path": "/usr/local/bin/etcd", "Args": self.flags,
            "State": {"Running": self.is_wanted()}, "MountPoints": {self.data: volume},
            "Config": {"Image": "etcd:v" + self.rack.version, "Env": [], "WorkingDir": ""},
            "NetworkSettings": {"SandboxKey": NETWORK}, "LogPath": self.log,
            "HostsPath": self._directory + "/hosts",
            "ResolvConfPath": self._directory + "/resolv.conf"}))

    def _container(self):
        mounts = {self.data: VOLUME, "/etc/hosts": self._directory + "/hosts",
                  "/etc/resolv.conf": self._directory + "/resolv.conf"}
        return Container(NAME, f"system.slice/docker-{self._id}.scope", mounts, network=NETWORK)

    def _launch(self, settings):
        return self._container().command(self.machine, ["/usr/local/bin/etcd", *as_words(settings)])

    def _format(self, line):
        return logs.docker(line)

    def _docker(self, words):
        match words:
            case ["start" | "stop" | "restart" as verb, name] if name == NAME:
                if verb != "start":
                    self.stop()
                if verb != "stop":
                    self.start()
                return NAME
            case ["exec", name, *command] if name == NAME:
                if not self.etcd:
                    raise Failure(f"container {self._id} is not running")
                return self._run_in(self._container(), command)
            case ["start" | "stop" | "restart" | "exec", name, *_] if not name.startswith("-"):
                raise Failure("No such container: " + name)
        raise NotSimulated
