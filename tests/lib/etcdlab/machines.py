"""Machines m1, m2 and so on, with real etcd, which etcd-rescue recognizes as nodes.

Each machine has its own network, root directory, processes, host name and disk. A Rack connects the
machines to one switch, from which nothing else can be reached. Their supervisor is simulated
(supervisors.py, platforms/).

    with Rack(directory, program, version, 3, Systemd) as rack:
        for machine in rack.machines:
            machine.configure(rack.machines, "new")
            machine.power_on()
        status, output = rack.machines[0].run("etcd-rescue diagnose")
"""

import concurrent.futures
import contextlib
import pathlib
import shutil
import signal
import ssl
import subprocess
import threading
import time
import traceback

from . import LabError, check, namespaces, network, versions
from .gateway import Gateway
from .pipeline import Pipeline
from .waiting import PATIENCE, wait_until

SUBNET = "10.77.0"
TICK_SECONDS = 0.08
ELECTION_SECONDS = 2.2  # a little more than the longest election timeout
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
mount --rbind . .; cd "$1"
mount --rbind usr/local mnt; mount --bind -o ro /usr usr; mount --move mnt usr/local
mount --rbind /dev dev; mount -t proc proc proc; mount -t sysfs sysfs sys
[ ! -d cgroup ] || mount --move cgroup sys/fs/cgroup
if [ -e usr/bin/systemctl ] && [ -e usr/local/bin/systemctl ]; then
  mount --bind usr/local/bin/systemctl usr/bin/systemctl
fi
pivot_root . mnt; cd /; umount --lazy mnt
echo booted; exec sleep infinity"""

# With huge pages, preallocating a WAL segment takes less CPU time. Some kernels have none.
MOUNT_DISK = """mkdir -p "$1"
mount -t tmpfs -o size=600m,mode=755,huge=within_size disk "$1" ||
mount -t tmpfs -o size=600m,mode=755 disk "$1"
"""

MAKE_CERTIFICATES = """export OPENSSL_CONF=/dev/null
new="-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
openssl req -x509 $new -days 365 -subj /CN=ca -addext basicConstraints=critical,CA:true \\
  -keyout ca.key -out ca.crt
openssl req $new -subj /O=node -keyout node.key -out node.csr
echo "subjectAltName=$1" > names
sign="openssl x509 -req -in node.csr -CA ca.crt -CAkey ca.key -extfile names"
$sign -days 365 -out node.crt
$sign -days 0 -out expired.crt
chmod 644 node.key"""

CUT_OFF = """table ip cut {
  chain input { type filter hook input priority 0; ip saddr { %(others)s } drop; }
  chain output { type filter hook output priority 0; ip daddr { %(others)s } drop; }
  chain forward {
    type filter hook forward priority 0
    ip saddr { %(others)s } drop
    ip daddr { %(others)s } drop
  }
}
table arp cut {
  chain input { type filter hook input priority 0; arp saddr ip { %(others)s } drop; }
}"""

# With only incoming connections blocked, Raft would go on over those that the member opens.
BLOCK_PEER_PORT = """table ip blocked {
  chain input { type filter hook input priority 0; iifname eth0 tcp dport 2380 drop; }
  chain output { type filter hook output priority 0; oifname eth0 tcp dport 2380 drop; }
  chain forward {
    type filter hook forward priority 0
    iifname eth0 tcp dport 2380 drop
    oifname eth0 tcp dport 2380 drop
  }
}"""


def shell(script, *arguments, cwd=None):
    done = subprocess.run(["sh", "-ec", script, "sh", *map(str, arguments)], cwd=cwd, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    check(done.returncode == 0, f"{script}: {done.stdout}")


def make_root(directory):
    """Creates the directories and links of a root file system whose /usr will be mounted."""
    for name in ("usr", "dev", "proc", "sys", "mnt", "etc", "root", "tmp"):
        (directory / name).mkdir(parents=True, exist_ok=True)
    (directory / "tmp").chmod(0o1777)
    for name in ("bin", "sbin", "lib", "lib64"):
        (directory / name).symlink_to("usr/" + name)


@contextlib.contextmanager
def in_network(namespace):
    """Sockets that this thread opens meanwhile belong to the namespace with that path."""
    with open("/proc/thread-self/ns/net", "rb") as own, open(namespace, "rb") as other:
        namespaces.enter(other, namespaces.NETWORK)
        try:
            yield
        finally:
            namespaces.enter(own, namespaces.NETWORK)


class LocalClient(Gateway):
    """Connects from etcd's own network namespace, because some members listen only there."""

    def __init__(self, machine):
        rack, self._supervisor = machine.rack, machine.supervisor
        super().__init__(f"{rack.scheme}://127.0.0.1:{self._supervisor.http_port}", rack.tls,
                         machine.runs_etcd)

    def _exchange(self, method, path, body):
        with in_network(self._supervisor.network()):
            return super()._exchange(method, path, body)


class Machine:
    def __init__(self, rack, number, make_supervisor):
        self.rack, self.number = rack, number
        self.name, self.address = f"m{number}", f"{SUBNET}.{number}"
        self.root = rack.directory / self.name
        self.is_on = False
        self.is_filtered = False  # by cut_off or block_peer_port
        self._cut_off_from = []
        self.supervisor = make_supervisor(self)
        self.data = self.supervisor.data_directory()
        self.peer_url = f"{rack.scheme}://{self.supervisor.host}:2380"
        self.url = f"{rack.scheme}://{self.supervisor.host}:2379"
        self.client = LocalClient(self)
        self._init = None
        self._supervising = threading.Lock()

    def path(self, inside):
        """Returns the path at which the test sees one of this machine's files."""
        return self.root / inside.lstrip("/")

    def write(self, inside, text, mode=0o644):
        """Replaces one of this machine's files at once, and creates its directory."""
        file, new = self.path(inside), self.path(inside + "~")
        file.parent.mkdir(parents=True, exist_ok=True)
        new.write_text(text)
        new.chmod(mode)
        new.rename(file)

    def runs_etcd(self):
        return self.is_on and self.supervisor.etcd is not None

    def supervise(self):
        with self._supervising:
            self.supervisor.tick()

    def network(self):
        """Returns the path of the machine's network namespace."""
        return f"/proc/{self._init.pid}/ns/net"

    def open_pipeline(self):
        with in_network(self.supervisor.network()):
            return Pipeline("127.0.0.1", 2379, self.rack.tls and self.rack.make_tls_context())

    def reaches(self, other):
        return other.is_on and other not in self._cut_off_from and self not in other._cut_off_from

    # Installation

    def install(self):
        """Creates the machine's files and namespaces. It is still switched off afterwards."""
        self._install_files()
        self.supervisor.install()
        self.install_certificates()
        # Later mounts below self.root reach the machine, and its own mounts stay there.
        self._init = subprocess.Popen(
            ["setpriv", "--pdeathsig=KILL", "unshare", "--mount", "--propagation=slave", "--net",
             "--uts", "--pid", "--kill-child", "sh", "-ec", BOOT, "boot", self.root, self.name],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)
        check(self._init.stdout.readline() == "booted\n", f"{self.name} does not boot")
        shell('ip link add name "$1" master switch type veth peer name eth0 netns "$2"\n'
              'nsenter -t "$2" -n sh -ec "ip address add $3/24 dev eth0; ip link set eth0 up"',
              self.name, self._init.pid, self.address)
        self.supervisor.connect()

    def _install_files(self):
        make_root(self.root)
        for directory in ("/var/lib", "/var/log", "/run"):
            self.path(directory).mkdir(parents=True)
        shell("exec cp -a /etc/passwd /etc/group /etc/alternatives etc/", cwd=self.root)
        shell(MOUNT_DISK, self.supervisor.disk())
        self.write("/etc/hostname", self.name + "\n")
        self.install_program("etcd-rescue", self.rack.program)

    def install_program(self, name, program):
        self.write("/usr/local/bin/" + name, "")
        shell('exec mount --bind -o ro "$1" "$2"', program, self.path("/usr/local/bin/" + name))

    def install_certificates(self):
        files = self.supervisor.tls_files
        has_two_authorities = files.get("trusted-ca-file") != files.get("peer-trusted-ca-file")
        for flag, inside in files.items():
            is_peer = has_two_authorities and flag.startswith("peer-")
            made = self.rack.authority("peer" if is_peer else "server")
            name = {"cert-file": "node.crt", "key-file": "node.key", "trusted-ca-file": "ca.crt"}
            self.write(inside, (made / name[flag.removeprefix("peer-")]).read_text())

    def expire_certificates(self):
        for flag in ("cert-file", "peer-cert-file"):
            shutil.copy(self.rack.authority("server") / "expired.crt",
                        self.path(self.supervisor.tls_files[flag]))

    def configure(self, members, cluster_state, *extra_flags):
        supervisor = self.supervisor
        flags = {
            "name": supervisor.member_name,
            "data-dir": supervisor.data,
            "listen-client-urls": f"{self.rack.scheme}://127.0.0.1:2379,{self.url}",
            "advertise-client-urls": self.url,
            "listen-peer-urls": self.peer_url,
            "initial-advertise-peer-urls": self.peer_url,
            "initial-cluster": initial_cluster(members),
            "initial-cluster-state": cluster_state,
            **self.rack.flags,
            **supervisor.tls_files,
        }
        if self.rack.tls:
            flags["client-cert-auth"] = flags["peer-client-cert-auth"] = "true"
        flags |= supervisor.own_flags()
        words = [f"--{name}={value}" for name, value in flags.items()]
        supervisor.set_flags([*words, *extra_flags])

    def dismantle(self):
        self.client.close()
        for process in filter(None, (self._init, self.supervisor.etcd)):
            process.kill()
        for process in filter(None, (self._init, self.supervisor.etcd)):
            process.wait()
        self.supervisor.dismantle()

    # The console

    def _enter(self, *command):
        spaces = f"/proc/{self._init.pid}/ns/"
        # In a chroot, the root of the mount namespace is not the machine's root.
        return ["nsenter", f"--mount={spaces}mnt", f"--net={spaces}net", f"--uts={spaces}uts",
                f"--pid={spaces}pid_for_children", f"--root=/proc/{self._init.pid}/root", "env", "--chdir=/root", *command]

    def spawn(self, line, output=None):
        return subprocess.Popen(self._enter("bash", "-c", line), env=ENVIRONMENT,
                                stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.STDOUT)

    def spawn_at_terminal(self, line, terminal):
        """Starts one command in a session of its own. `terminal` is the descriptor of a device."""
        return subprocess.Popen(
            self._enter("setsid", "--ctty", "--wait", "bash", "-c", "exec " + line),
            env={**ENVIRONMENT, "TERM": "dumb", "NO_COLOR": "1"},
            stdin=terminal, stdout=terminal, stderr=terminal)

    def run(self, line):
        """Returns the exit status and the output of a line in a root shell; 124 is a timeout."""
        words = self._enter("timeout", "-k", "2", str(COMMAND_SECONDS), "bash", "-c", line)
        done = subprocess.run(words, env=ENVIRONMENT, stdin=subprocess.DEVNULL, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, errors="replace")
        return done.returncode, done.stdout

    def run_etcdctl(self, *arguments):
        """Runs the test's own etcdctl against this member. Returns the exit status and output."""
        words = ["nsenter", "--net=" + self.supervisor.network(),
                 versions.program(self.rack.version, "etcdctl"),
                 f"--endpoints={self.rack.scheme}://127.0.0.1:2379"]
        if self.rack.tls:
            made = self.rack.authority("server")
            words += [f"--cacert={made}/ca.crt", f"--cert={made}/node.crt",
                      f"--key={made}/node.key"]
        done = subprocess.run(["timeout", "60", *words, *arguments], env=ENVIRONMENT, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, errors="replace")
        return done.returncode, done.stdout

    # Power, disk and network

    def power_on(self):
        shell('exec ip link set "$1" up', self.name)
        self.supervisor.boot()
        self.is_on = True
        self.supervise()

    def power_off(self):
        self.is_on = False
        self.client.close()
        for machine in self.rack.machines:
            if not machine.is_on:
                machine.supervisor.send_signal(signal.SIGKILL)
        self.supervise()
        wait_until(f"etcd on {self.name} to end", self.supervisor.has_halted)
        shell('exec ip link set "$1" down', self.name)

    def wipe(self):
        shutil.rmtree(self.data / "member", ignore_errors=True)

    def adopt_data(self):
        """Gives files that the test has copied into the data directory to etcd's user."""
        shell('exec chown -R "$1:$1" "$2"', self.supervisor.user, self.data)

    def cut_off(self, others):
        """Drops all packets to and from those machines. The test's clients still get through."""
        addresses = [address for machine in others for address in machine.supervisor.addresses()]
        self._filter(CUT_OFF % {"others": ", ".join(addresses)})
        self._cut_off_from += others

    def block_peer_port(self):
        self._filter(BLOCK_PEER_PORT)

    def open_firewall(self):
        if self.is_filtered:
            self._filter("destroy table ip cut; destroy table arp cut; destroy table ip blocked")
            self.is_filtered, self._cut_off_from = False, []

    def _filter(self, rules):
        shell('echo "$2" | nsenter -t "$1" -n nft -f -', self._init.pid, rules)
        self.is_filtered = True


def initial_cluster(members):
    return ",".join(f"{each.supervisor.member_name}={each.peer_url}" for each in members)


class Rack:
    """Create it in the main thread, which enters new mount and network namespaces."""

    def __init__(self, directory, program, version, size, make_supervisor):
        namespaces.require()
        namespaces.unshare(namespaces.MOUNT | namespaces.NETWORK)
        network.leave()
        self.directory, self.program, self.version = pathlib.Path(directory), program, version
        self.flags = {}  # of every member's etcd
        self._size = size
        shell('mount --make-rprivate /; mkdir -p "$1"\n'
              'mount -t tmpfs --make-shared -o mode=755 rack "$1"\n'
              "ip link add name switch type bridge\n"
              "ip link set switch address 02:00:00:00:00:01 up\n"
              'ip address add "$2.254/24" dev switch', directory, SUBNET)
        self.elsewhere = self.directory / "elsewhere"  # the workstation's files, and retained volumes
        self.elsewhere.mkdir()
        self.tls = self.make_tls_context() if make_supervisor.tls_files else None
        self.scheme = "https" if self.tls else "http"
        self.cleanup = contextlib.ExitStack()  # runs after the machines have ended
        self.cleanup.callback(shell, 'exec umount --lazy "$1"', self.directory)
        self._shared = {}
        self.machines = [Machine(self, number, make_supervisor) for number in range(1, size + 1)]
        self._askers = concurrent.futures.ThreadPoolExecutor(size)
        self._closing = threading.Event()
        self._threads, self._errors = [], []

    def __enter__(self):
        try:
            for machine in self.machines:
                machine.install()
        except BaseException:
            self.__exit__()
            raise
        for machine in self.machines:
            self.repeat(machine.supervise)
        return self

    def __exit__(self, kind=None, *_):
        self._closing.set()
        for thread in self._threads:
            thread.join()
        with self.cleanup:
            for machine in self.machines:
                machine.dismantle()
            self._askers.shutdown()
        if self._errors and kind in (None, LabError):
            raise LabError(f"a simulated part failed: {self._errors[0]!r}")

    def shared(self, make):
        """Returns the one object that `make(rack)` creates for all machines."""
        if make not in self._shared:
            self._shared[make] = make(self)
        return self._shared[make]

    def authority(self, name):
        """Returns a directory with ca.crt, and with node.crt and node.key for every machine."""
        made = self.directory / (name + "-ca")
        if not made.exists():
            made.mkdir()
            addresses = ["127.0.0.1", *(f"{SUBNET}.{index + 1}" for index in range(self._size))]
            names = ["DNS:localhost", *("IP:" + each for each in addresses)]
            shell(MAKE_CERTIFICATES, ",".join(names), cwd=made)
        return made

    def make_tls_context(self):
        made = self.authority("server")
        context = ssl.create_default_context(cafile=made / "ca.crt")
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT
        context.load_cert_chain(made / "node.crt", made / "node.key")
        return context

    def in_background(self, function):
        """Starts a thread. An exception in it makes the round a failure of the lab."""
        def run():
            try:
                function()
            except Exception as error:  # pylint: disable=broad-except
                traceback.print_exc()
                self._errors.append(error)
        thread = threading.Thread(target=run, daemon=True)
        thread.start()
        return thread

    def repeat(self, function):
        """Calls the function again and again in a thread of its own, until the rack is closed."""
        def loop():
            while not self._closing.wait(TICK_SECONDS):
                function()
        self._threads.append(self.in_background(loop))

    def supervise(self):
        for machine in self.machines:
            machine.supervise()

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

    def observe(self, seconds, condition=lambda: None):
        """Watches for something that may never happen, such as an election.

        Returns the first true result, or None once every member has slept or computed for that long,
        so that its timers have fired. Time in which it waits for a processor or a disk does not count.
        """
        own_time = dict.fromkeys(self.machines, 0.0)
        cpu_time = {machine: machine.supervisor.read_load()[1] for machine in self.machines}
        start = last = time.monotonic()
        while not (result := condition()):
            if min(own_time.values()) >= seconds:
                return None
            check(last - start < seconds + PATIENCE, "timed out waiting for etcd to get a processor")
            time.sleep(0.15)
            now = time.monotonic()
            for machine in self.machines:
                sleeps, used = machine.supervisor.read_load()
                own_time[machine] += now - last if sleeps else max(0, used - cpu_time[machine])
                cpu_time[machine] = used
            last = now
        return result

    def _let_elect(self, seconds):
        def have_leader():
            positions = list(self._positions().values())
            members = {position[0] for position in positions if position}
            return positions and all(position and position[1] in members for position in positions)

        def is_minority():
            return 2 * sum(machine.runs_etcd() for machine in self.machines) <= len(self.machines)

        if not self.observe(ELECTION_SECONDS, have_leader):
            self.observe(seconds - ELECTION_SECONDS, lambda: is_minority() or have_leader())

    def settle(self, seconds=6):
        """Lets crashes, elections and joins happen. Returns early if no more are expected."""
        def is_busy():
            return any(machine.supervisor.is_busy() for machine in self.machines)

        self.supervise()
        self.observe(0.3)
        self._let_elect(seconds)
        if is_busy():
            wait_until("the platform to finish its change", lambda: not is_busy())
            self._let_elect(seconds)
