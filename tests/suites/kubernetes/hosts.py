"""Three machines on a network of their own, each with its own files, processes and name; and the control plane that kubeadm makes on
them."""

import contextlib
import itertools
import os
import re
import shutil
import subprocess
import sys
import time

import kubelet
from etcdlab import LabError, check, process, versions
from etcdlab.screen_text import lasting_text
from terminals import Pty

HERE = os.path.dirname(os.path.realpath(__file__))
CACHE = os.environ.get("ETCD_RESCUE_CACHE", os.path.expanduser("~/.cache/etcd-rescue"))
NETWORK = "10.88.0."
GATEWAY = NETWORK + "254"   # where the tests are; nothing leads further
ENDPOINT = "api"            # where everybody finds an API server, as behind a load balancer
# What takes a container runtime or kubelet itself. kubelet-start runs: it refuses a node whose name is still Ready in the API.
SKIPPED = "--skip-phases=preflight,kubelet-wait-bootstrap,wait-control-plane"
SETUP = """
mount --bind "$2" "$0/root/programs" && mount --bind "$0/.." "$0/root/.hosts" || exit
for own in /var/lib /var/cache /var/log /opt /etc /root; do mount --rbind "$0$own" $own || exit; done
hostname "$1"; cd /root; exec $3
"""


_running = []


def ip(*words, inside=None):
    words = ["busybox", "ip", *map(str, words)]
    subprocess.run(["nsenter", "--net", "--target", str(inside), *words] if inside else words, check=True)


def make_network():
    """A bridge on the network of this case: no other is in reach."""
    ip("link", "add", "br0", "type", "bridge")
    ip("addr", "add", GATEWAY + "/24", "dev", "br0")
    ip("link", "set", "br0", "up")


def built(distribution):
    """The folder of the newest that `install` has built."""
    folder = os.path.join(CACHE, "packages", distribution)
    found = [name for name in (os.listdir(folder) if os.path.isdir(folder) else []) if re.fullmatch(r"[\d.]+", name)]
    check(found, distribution + " was not built yet: tests/suites/kubernetes/install")
    return os.path.join(folder, max(found, key=lambda name: [int(part) for part in name.split(".")]))


class Host:
    """One of kubeadm's; other distributions have other programs. `stand_ins` are in this folder."""
    distribution, stand_ins, first_process = "kubernetes", ("kubelet.py", "systemctl"), "kubelet.py"
    called, first_address = "cp-%d", 1

    def __init__(self, bench, number):
        self.name, self.address = self.called % number, NETWORK + str(number + self.first_address)
        self.root = bench.path("%s-%d" % (self.name, len(os.listdir(bench.work))))
        for folder in ("var/lib", "var/cache", "var/log", "opt", "root/bin", "root/programs", "root/.hosts"):
            os.makedirs(os.path.join(self.root, folder))
        shutil.copytree("/etc", os.path.join(self.root, "etc"), symlinks=True, ignore=shutil.ignore_patterns("resolv.conf"))
        with open(os.path.join(self.root, "etc/resolv.conf"), "w") as text:
            text.write("nameserver 127.0.0.1\n")   # nobody: names are in /etc/hosts
        os.makedirs(os.path.join(self.root, "etc/kubernetes/manifests"))
        shutil.copy(bench.program, os.path.join(self.root, "root/bin/etcd-rescue"))
        for name in self.stand_ins:
            shutil.copy(os.path.join(HERE, name), os.path.join(self.root, "root/bin"))
        with contextlib.suppress(FileNotFoundError):
            os.remove(bench.path(self.address))   # a lost one's
        os.symlink(os.path.basename(self.root), bench.path(self.address))
        path = ":".join(["/root/bin", "/root/programs", *self.programs(), os.environ["PATH"]])
        self.environment = {**process.environment(), "PATH": path, "KUBECONFIG": kubelet.ADMIN, "TERM": "dumb"}
        with open(self.root + ".log", "ab") as log:
            self.machine = subprocess.Popen(
                # It ends with this program.
                ["setpriv", "--pdeathsig", "KILL", "unshare", "--net", "--mount", "--uts", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-c", SETUP,
                 self.root, self.name, built(self.distribution), self.first_process], env=self.environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        _running.append(self)
        self.first = self.find_first_process()
        self.cable = "h%d" % self.first
        ip("link", "add", self.cable, "type", "veth")   # the other end is called veth0
        ip("link", "set", self.cable, "master", "br0")
        ip("link", "set", self.cable, "up")
        ip("link", "set", "veth0", "netns", self.first)
        for words in (("link", "set", "lo", "up"), ("link", "set", "veth0", "up"), ("addr", "add", self.address + "/24", "dev", "veth0"),
                      ("route", "add", "default", "via", GATEWAY)):
            ip(*words, inside=self.first)

    def programs(self):
        """More folders of them."""
        return [os.path.dirname(versions.program(versions.newest("3.7"), "etcd"))]

    def find_first_process(self):
        """Of the host's own processes, as it is called out here; its files are in place by then."""
        end = time.monotonic() + 30
        while time.monotonic() < end:
            with open("/proc/%d/task/%d/children" % (self.machine.pid, self.machine.pid)) as children:
                found = children.read().split()
            with contextlib.suppress(OSError):
                if found and os.path.samefile("/proc/%s/root/root" % found[0], self.root + "/root"):
                    return int(found[0])
            time.sleep(0.05)
        raise LabError("%s does not start" % self.name)

    def lead_to(self, address):
        """Where this host finds the API."""
        with open(os.path.join(self.root, "etc/hosts"), "w") as hosts:
            hosts.write("127.0.0.1 localhost\n%s %s\n%s %s\n" % (self.address, self.name, address, ENDPOINT))

    def words(self, line):
        return ["nsenter", "--target", str(self.first), "--all", "--wdns=/root", "sh", "-c", line]

    def type(self, line, patience=300):
        """What this prints."""
        done = subprocess.run(self.words(line), env=self.environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                              text=True, timeout=patience, check=False)
        print("%s# %s\n%s%s" % (self.name, line, done.stdout, done.stderr), file=sys.stderr, flush=True)
        check(done.returncode == 0, "%s: %s: exit status %d: %s" % (self.name, line, done.returncode, (done.stderr or done.stdout)[-700:]))
        return done.stdout

    def type_and_confirm(self, line):
        """The same, with the word that it asks for."""
        with Pty(self.words(line), environment=self.environment) as terminal:
            terminal.wait(" to write")
            terminal.send(re.search(rb"Type (\S+) to write", terminal.record)[1] + b"\n")
            while terminal.process.poll() is None or terminal.read(0):
                terminal.read(0.2)
            printed = lasting_text(terminal.record.decode())
            print("%s# %s\n%s" % (self.name, line, printed), file=sys.stderr, flush=True)
            check(terminal.process.returncode == 0, "%s: exit status %d: %s" % (line, terminal.process.returncode, printed[-700:]))
            return printed

    def lose(self):
        """As a power cut, for good."""
        self.machine.kill()
        self.machine.wait()
        while os.path.exists("/proc/%d" % self.first):   # the last of its processes
            time.sleep(0.05)
        # Its network lives for as long as a socket has something to send, and would answer in the place of a new host with this address.
        subprocess.run(["busybox", "ip", "link", "delete", self.cable], stderr=subprocess.DEVNULL, check=False)
        _running.remove(self)


def lose_all():
    for host in list(_running):
        host.lose()


CONFIGURATION = """apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {advertiseAddress: %(address)s}
nodeRegistration: {criSocket: "unix:///run/none.sock"}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: v%(version)s
controlPlaneEndpoint: "%(endpoint)s:6443"
"""


def first_host(bench):
    """kubeadm init, as far as it runs without containers."""
    host = Host(bench, 0)
    host.lead_to(host.address)
    with open(os.path.join(host.root, "root/kubeadm.yaml"), "w") as text:
        text.write(CONFIGURATION % {"address": host.address, "version": os.path.basename(built("kubernetes")), "endpoint": ENDPOINT})
    for phase in ("certs all", "kubeconfig all", "kubelet-start", "etcd local", "control-plane all"):
        host.type("kubeadm init phase %s --config kubeadm.yaml" % phase)
    wait_for_api(host)
    for phase in ("upload-config all", "mark-control-plane", "bootstrap-token"):
        host.type("kubeadm init phase %s --config kubeadm.yaml" % phase)
    return host


def wait_for_api(host, seconds=180):
    """Seconds until it answers."""
    started = time.monotonic()
    while subprocess.run(host.words("kubectl get --raw /readyz"), env=host.environment, stdout=subprocess.DEVNULL,
                         stderr=subprocess.DEVNULL, check=False).returncode:
        check(time.monotonic() - started < seconds, "no API on %s after %d s" % (host.name, seconds))
        time.sleep(0.3)
    return time.monotonic() - started


# How a control plane of kubeadm's grows; a rescue prints the same.
GROW = ["here:  k=$(kubeadm init phase upload-certs --upload-certs | tail -1)",
        "here:  kubeadm token create --print-join-command --certificate-key $k",
        "there: run the join command that the previous step prints"]


def follow(commands, here, there, more=""):
    """Types each of them where it says; `more` behind the one that another has printed."""
    printed = version = ""
    for place, lines in itertools.groupby(commands, lambda command: command.partition(":")[0]):
        script = "\n".join(line.partition(":")[2].strip() for line in lines)
        if place == "here":
            lookup = "find VERSION: "
            printed = here.type(script.replace(lookup, "")).strip()
            version, printed = lookup in script and re.search(r"Version: (\S+)", printed)[1], printed.splitlines()[-1]
        elif place == "there":
            there.type(re.sub(r"(?m)^run the join command .*", lambda _: printed + more, script.replace("VERSION", version or "")))
        else:
            raise LabError("where is this to be typed? " + script)


def join(bench, number, here, commands):
    """A new machine, and on both what `commands` say, in their order."""
    there = Host(bench, number)
    there.lead_to(here.address)
    follow(commands, here, there, " " + SKIPPED)
    there.lead_to(there.address)
    wait_for_api(there)
    return there
