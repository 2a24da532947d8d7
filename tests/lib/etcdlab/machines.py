"""Machines m1, m2 and so on, with real etcd, which etcd-rescue recognizes as nodes.

Each machine has its own network, mounts, processes, host name and disk. A Rack connects the
machines to one switch, from which nothing else can be reached. Their supervisor is simulated
(supervisors.py).

    with Rack(directory, program, version, 3, Systemd) as rack:
        for machine in rack.machines:
            machine.configure(rack.machines, "new")
            machine.power_on()
        status, output = rack.machines[0].run("etcd-rescue diagnose")
"""

import concurrent.futures
import os
import pathlib
import shutil
import ssl
import subprocess
import threading
import time

from . import LabError, Skipped, check, network, versions
from .gateway import Gateway
from .supervisors import DATA, PKI, RENEWED_CERTIFICATE, Kubelet

SUBNET = "10.77.0"
COMMAND_SECONDS = 150

ENVIRONMENT = {
    "PATH": "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
    "HOME": "/root",
    "GOLANG_PROTOBUF_REGISTRATION_CONFLICT": "ignore",  # See process.environment.
    # Many small etcd processes share few processors. These settings save their CPU time.
    "GOMAXPROCS": "1",
    "GOGC": "400",
}

# The first process of a machine. The machine's other processes die with it.
BOOT = """cd "$1"; hostname "$2"; ip link set lo up
for own in etc usr/local/bin var/lib var/log run root; do
  mount --no-canonicalize --rbind $own /$own
done
[ ! -e /usr/bin/systemctl ] || mount --bind /usr/local/bin/systemctl /usr/bin/systemctl
cd /; umount --lazy "$3"
for hidden in /tmp /home; do [ ! -d $hidden ] || mount -t tmpfs hidden $hidden; done
echo booted; exec sleep infinity"""

MAKE_CERTIFICATES = """export OPENSSL_CONF=/dev/null
new="-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
openssl req -x509 $new -days 365 -subj /CN=ca -addext basicConstraints=critical,CA:true \\
  -keyout ca.key -out ca.crt
openssl req $new -subj /CN=node -keyout node.key -out node.csr
echo "subjectAltName=$1" > names
sign="openssl x509 -req -in node.csr -CA ca.crt -CAkey ca.key -extfile names"
$sign -days 365 -out node.crt
$sign -days 0 -out expired.crt"""

CUT_OFF = """table ip cut {
  chain input { type filter hook input priority 0; ip saddr { %(others)s } drop; }
  chain output { type filter hook output priority 0; ip daddr { %(others)s } drop; }
}
table arp cut {
  chain input { type filter hook input priority 0; arp saddr ip { %(others)s } drop; }
}"""

# With only incoming connections blocked, Raft would go on over those that the member opens.
BLOCK_PEER_PORT = """table ip blocked {
  chain input { type filter hook input priority 0; iifname eth0 tcp dport 2380 drop; }
  chain output { type filter hook output priority 0; oifname eth0 tcp dport 2380 drop; }
}"""


def shell(script, *arguments, cwd=None):
    done = subprocess.run(["sh", "-ec", script, "sh", *map(str, arguments)], cwd=cwd, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    check(done.returncode == 0, f"{script}: {done.stdout}")


def wait_for(seconds, condition):
    """Returns the first true result, or None when the time is up."""
    deadline = time.monotonic() + seconds
    while not (result := condition()):
        if time.monotonic() > deadline:
            return None
        time.sleep(0.15)
    return result


class Machine:
    def __init__(self, rack, number, make_supervisor):
        self.rack, self.name, self.address = rack, f"m{number}", f"{SUBNET}.{number}"
        self.root = rack.directory / self.name
        self.data = self.path(DATA)
        self.peer_url = f"{rack.scheme}://{self.address}:2380"
        self.url = f"{rack.scheme}://{self.address}:2379"
        self.is_on = False
        self.is_filtered = False  # by cut_off or block_peer_port
        self.supervisor = make_supervisor(self)
        self.client = Gateway(self.url, rack.tls, self.runs_etcd)
        self._init = None

    def path(self, inside):
        """Returns the path at which the test sees one of this machine's files."""
        return self.root / inside.lstrip("/")

    def runs_etcd(self):
        return self.is_on and self.supervisor.etcd is not None

    # Installation

    def install(self):
        """Creates the machine's files and namespaces. It is still switched off afterwards."""
        self._install_files()
        self._install_programs()
        if self.rack.tls:
            self._install_certificates()
        self._init = subprocess.Popen(
            ["setpriv", "--pdeathsig=KILL", "unshare", "--mount", "--net", "--uts", "--pid",
             "--mount-proc", "--kill-child", "sh", "-ec", BOOT, "boot", self.root, self.name,
             self.rack.directory], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)
        check(self._init.stdout.readline() == "booted\n", f"{self.name} does not boot")
        shell('ip link add name "$1" master switch type veth peer name eth0 netns "$2"\n'
              'nsenter -t "$2" -n sh -ec "ip address add $3/24 dev eth0; ip link set eth0 up"',
              self.name, self._init.pid, self.address)

    def _install_files(self):
        files = (self.supervisor.log, self.supervisor.configuration)
        for directory in ("/usr/local/bin", "/var/lib", "/run/systemd/system", "/root",
                          *map(os.path.dirname, files)):
            self.path(directory).mkdir(parents=True)
        # With huge pages, preallocating a WAL segment takes less CPU time. Some kernels have none.
        shell("cp -a /etc/passwd /etc/group /etc/alternatives etc/\n"
              "mount -t tmpfs -o size=600m,huge=within_size disk var/lib ||\n"
              "mount -t tmpfs -o size=600m disk var/lib", cwd=self.root)
        self.data.mkdir(0o700)
        self.path("/etc/hostname").write_text(self.name + "\n")
        self.supervisor.set_wanted(True)

    def _install_programs(self):
        directory = self.path("/usr/local/bin")
        programs = {name: versions.program(self.rack.version, name) for name in ("etcd", "etcdctl")}
        for name, program in {**programs, "etcd-rescue": self.rack.program}.items():
            (directory / name).touch()
            shell('exec mount --bind -o ro "$1" "$2"', program, directory / name)
        for name, script in self.supervisor.stand_ins.items():
            (directory / name).write_text(f"#!/bin/sh\n{script}\n")
            (directory / name).chmod(0o755)

    def _install_certificates(self):
        made = self.rack.directory
        self.path(PKI).mkdir(parents=True)
        shutil.copy(made / "ca.crt", self.path(PKI))
        shutil.copy(made / "node.crt", self.path(RENEWED_CERTIFICATE))
        for name in ("server", "peer"):
            shutil.copy(made / "node.crt", self.path(f"{PKI}/{name}.crt"))
            shutil.copy(made / "node.key", self.path(f"{PKI}/{name}.key"))

    def expire_certificates(self):
        for name in ("server", "peer"):
            shutil.copy(self.rack.directory / "expired.crt", self.path(f"{PKI}/{name}.crt"))

    def configure(self, members, cluster_state, *extra_flags):
        flags = {
            "name": self.name,
            "data-dir": DATA,
            "listen-client-urls": f"{self.rack.scheme}://127.0.0.1:2379,{self.url}",
            "advertise-client-urls": self.url,
            "listen-peer-urls": self.peer_url,
            "initial-advertise-peer-urls": self.peer_url,
            "initial-cluster": initial_cluster(members),
            "initial-cluster-state": cluster_state,
            **self.rack.flags,
        }
        if self.rack.tls:
            flags["listen-metrics-urls"] = "http://127.0.0.1:2381"
            for prefix, pair in (("", "server"), ("peer-", "peer")):
                flags[prefix + "cert-file"] = f"{PKI}/{pair}.crt"
                flags[prefix + "key-file"] = f"{PKI}/{pair}.key"
                flags[prefix + "trusted-ca-file"] = f"{PKI}/ca.crt"
                flags[prefix + "client-cert-auth"] = "true"
        words = [f"--{name}={value}" for name, value in flags.items()]
        self.supervisor.set_flags([*words, *extra_flags])

    def dismantle(self):
        self.client.close()
        for process in filter(None, (self._init, self.supervisor.etcd)):
            process.kill()
        for process in filter(None, (self._init, self.supervisor.etcd)):
            process.communicate()

    # The console

    def _enter(self, *command):
        spaces = f"/proc/{self._init.pid}/ns/"
        return ["nsenter", f"--mount={spaces}mnt", f"--net={spaces}net", f"--uts={spaces}uts",
                f"--pid={spaces}pid_for_children", "env", "--chdir=/root", *command]

    def spawn(self, line):
        return subprocess.Popen(self._enter("sh", "-c", line), env=ENVIRONMENT,
                                stdin=subprocess.DEVNULL)

    def run(self, line):
        """Returns the exit status and the output of a line in a root shell; 124 is a timeout."""
        words = self._enter("timeout", "-k", "2", str(COMMAND_SECONDS), "bash", "-c", line)
        done = subprocess.run(words, env=ENVIRONMENT, stdin=subprocess.DEVNULL, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, errors="replace")
        return done.returncode, done.stdout

    def run_etcdctl(self, arguments):
        tls = f"--cacert={PKI}/ca.crt --cert={PKI}/server.crt --key={PKI}/server.key"
        return self.run(f"etcdctl {tls if self.rack.tls else ''} {arguments}")

    # Power, disk and network

    def power_on(self):
        shell('exec ip link set "$1" up', self.name)
        self.supervisor.hurry()
        self.is_on = True
        wait_for(1, lambda: self.runs_etcd() or not self.supervisor.is_wanted())

    def power_off(self):
        self.is_on = False
        self.client.close()
        self.rack.supervise()
        check(wait_for(20, lambda: not self.supervisor.etcd), f"etcd on {self.name} does not end")
        shell('exec ip link set "$1" down', self.name)

    def wipe(self):
        shutil.rmtree(self.data / "member", ignore_errors=True)

    def cut_off(self, others):
        """Drops all packets to and from those machines. The test's clients still get through."""
        self._filter(CUT_OFF % {"others": ", ".join(machine.address for machine in others)})

    def block_peer_port(self):
        self._filter(BLOCK_PEER_PORT)

    def open_firewall(self):
        if self.is_filtered:
            self._filter("flush ruleset")
            self.is_filtered = False

    def _filter(self, rules):
        shell('echo "$2" | nsenter -t "$1" -n nft -f -', self._init.pid, rules)
        self.is_filtered = True


def initial_cluster(members):
    return ",".join(f"{machine.name}={machine.peer_url}" for machine in members)


class Rack:
    """Create it in the main thread, which enters new mount and network namespaces."""

    def __init__(self, directory, program, version, size, make_supervisor):
        try:
            os.unshare(os.CLONE_NEWNS | os.CLONE_NEWNET)
        except PermissionError as error:
            raise Skipped("namespaces are not permitted here") from error
        network.leave()
        self.directory, self.program, self.version = pathlib.Path(directory), program, version
        self.flags = {}  # of every member's etcd
        shell('mount --make-rprivate /; mkdir -p "$1"; mount -t tmpfs rack "$1"\n'
              "ip link add name switch type bridge\n"
              "ip link set switch address 02:00:00:00:00:01 up\n"
              'ip address add "$2.254/24" dev switch', directory, SUBNET)
        self.tls = self._make_certificates(size) if make_supervisor is Kubelet else None
        self.scheme = "https" if self.tls else "http"
        self.machines = [Machine(self, number, make_supervisor) for number in range(1, size + 1)]
        self._askers = concurrent.futures.ThreadPoolExecutor(size)
        self._supervising = threading.Lock()
        self._closing = threading.Event()
        self._thread = threading.Thread(target=self._keep_supervising, daemon=True)

    def __enter__(self):
        self._thread.start()
        try:
            for machine in self.machines:
                machine.install()
        except LabError:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self._closing.set()
        self._thread.join()
        for machine in self.machines:
            machine.dismantle()
        self._askers.shutdown()
        shell('exec umount --lazy "$1"', self.directory)

    def _make_certificates(self, size):
        addresses = ["127.0.0.1", *(f"{SUBNET}.{number}" for number in range(1, size + 1))]
        shell(MAKE_CERTIFICATES, ",".join("IP:" + each for each in addresses), cwd=self.directory)
        context = ssl.create_default_context(cafile=self.directory / "ca.crt")
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT
        context.load_cert_chain(self.directory / "node.crt", self.directory / "node.key")
        return context

    def supervise(self):
        with self._supervising:
            for machine in self.machines:
                machine.supervisor.tick()

    def _keep_supervising(self):
        while not self._closing.wait(0.08):
            self.supervise()

    def find(self, name):
        return next((machine for machine in self.machines if machine.name == name), None)

    def switched_on(self):
        return [machine for machine in self.machines if machine.is_on]

    def _positions(self):
        """Asks all running members at once, because one without quorum may not respond."""
        running = [machine for machine in self.machines if machine.runs_etcd()]
        positions = self._askers.map(lambda machine: machine.client.position(), running)
        return dict(zip(running, positions))

    def leaders(self):
        return [machine for machine, position in self._positions().items()
                if position and position[0] == position[1]]

    def settle(self, seconds=6):
        """Lets crashes and elections happen. Returns early if no more of them are expected."""
        start = time.monotonic()

        def is_settled():
            positions = list(self._positions().values())
            members = {position[0] for position in positions if position}
            if positions and all(position and position[1] in members for position in positions):
                return True
            is_minority = 2 * len(positions) <= len(self.machines)
            return is_minority and time.monotonic() - start > 2.5

        time.sleep(0.3)
        wait_for(seconds, is_settled)
