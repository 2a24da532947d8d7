"""People who lost their quorum, each with something else left. They type what the README's first screen says, then what the
program prints, and read nothing else, until three members are healthy."""

import contextlib
import functools
import os
import re
import shutil
import sys
import time

from bench import HERE, check, process, versions
from etcdlab.client import EtcdError
from etcdlab.cluster import Cluster, Member
from etcdlab.screen_text import lasting_text

sys.path.insert(0, os.path.join(HERE, "..", "terminal"))

from terminals import Pty  # noqa: E402

PASTED = re.compile(r"(env|crictl|etcdctl|systemctl|du) ")  # a command below a step's title
README = os.path.join(HERE, "..", "..", "..", "README.md")
MANIFEST = "/etc/kubernetes/manifests/etcd.yaml"
KUBEADM_NODE, PLAIN_NODE = "/var/lib/etcd", "/var/lib/etcd-data"   # their data directories
FIRST_SEGMENT = "/member/wal/0000000000000000-0000000000000000.wal"
PROMPT = re.compile(r"\[(\d+)\]# $")
ARGUMENT = "    - "
SET_BY_JOIN = ("--name=", "--initial-advertise-peer-urls=", "--initial-cluster=")
POD = """apiVersion: v1
kind: Pod
metadata: {name: etcd, namespace: kube-system}
spec:
  containers:
  - name: etcd
    command:
    - etcd
"""

# kubeadm, as far as etcd has to do with it. A lost node is still Ready for a minute.
KUBEADM = """#!/bin/sh
export ETCDCTL_ENDPOINTS="$URL"
case $1 in
  reset) rm -rf /var/lib/etcd/* %(manifest)s ;;
  init) printf '[upload-certs] Using certificate key:\\n5eed\\n' ;;
  token) echo "kubeadm join $URL --control-plane --certificate-key $5" ;;
  join)
    export ETCDCTL_ENDPOINTS="$2"
    if [ -e "$READY/$NAME" ]; then echo "a Node with name $NAME and status Ready already exists" >&2; exit 1; fi
    touch "$READY/$NAME"
    until printed=$(etcdctl member add "$NAME" --learner --peer-urls="$PEER"); do sleep 0.1; done
    { cat /root/flags; echo "$printed" | sed -n 's/^ETCD_\\([A-Z_]*\\)="\\(.*\\)"$/\\1 \\2/p' | while read -r name value; do
        echo "%(argument)s--$(echo "$name" | tr A-Z_ a-z-)=$value"; done; } > new
    mv new %(manifest)s
    until etcdctl member promote "$(echo "$printed" | sed -n 's/^Member *\\([0-9a-f]*\\) added.*/\\1/p')"; do sleep 0.1; done ;;
esac
""" % {"manifest": MANIFEST, "argument": ARGUMENT}

KUBECTL = """#!/bin/sh
[ "$2 $3" = "delete node" ] && rm "$READY/$4"
"""

# With its owner's settings, unless the command says where etcd is.
ETCDCTL = """#!/bin/sh
case " $*" in *" --endpoints="*) ;; *) export ETCDCTL_ENDPOINTS="${ETCDCTL_ENDPOINTS:-$URL}" ;; esac
exec %s "$@"
"""

# There are no containers.
CRICTL = """#!/bin/sh
[ "$1" = exec ] || exec echo 5eed
shift 2
exec "$@"
"""


class Node(Member):
    """A machine with a shell, in which /var/lib, /etc and /root are its own. On a kubeadm node etcd runs as long as its manifest
    is there."""

    def __init__(self, cluster, number):
        super().__init__(cluster, number)
        bench, self.etcd_program, self.data = cluster.bench, cluster.binary, cluster.data
        self.is_supervised = False
        programs = os.path.join(self.root, "root", "bin")
        os.makedirs(programs)
        os.makedirs(os.path.join(self.root, "var/lib"))
        shutil.copytree("/etc", os.path.join(self.root, "etc"), symlinks=True)
        os.makedirs(self.path(os.path.dirname(MANIFEST)))
        shutil.copy(bench.program, os.path.join(programs, "etcd-rescue"))
        for name, content in (("kubeadm", KUBEADM), ("kubectl", KUBECTL), ("crictl", CRICTL),
                              ("etcdctl", ETCDCTL % os.path.join(os.path.dirname(self.etcd_program), "etcdctl"))):
            with open(os.path.join(programs, name), "w") as script:
                script.write(content)
            os.chmod(script.name, 0o755)
        self.write_join_flags()
        os.makedirs(bench.path("ready"), exist_ok=True)
        with open(bench.path("ready", self.name), "w"):
            pass
        self.shell = Pty(["unshare", "--mount", "sh", "-c", "for own in /var/lib /etc /root; do mount --bind %s$own $own || exit; "
                          "done; cd /root; stty -echo; exec sh -i" % self.root],
                         environment={**process.environment(), "PATH": "/root/bin:%s:%s" % (
                             os.path.dirname(self.etcd_program), os.environ["PATH"]), "PS1": "[$?]# ", "TERM": "dumb",
                             "URL": self.url, "NAME": self.name, "PEER": self.peer_url, "READY": bench.path("ready")})
        self.read_to_prompt()

    def path(self, path):
        return self.root + path

    def write(self, path, flags):
        with open(self.path(path), "w") as file:
            file.write(POD)
            file.writelines("%s%s\n" % (ARGUMENT, flag) for flag in flags)

    def write_join_flags(self):
        """These are the flags that `kubeadm join` starts from."""
        flags = [flag for flag in self.arguments() if not flag.startswith(SET_BY_JOIN)]
        self.write("/root/flags", flags)

    def start(self):
        self.start_with(self.arguments())

    def start_with(self, flags):
        flags = [flag.replace("--data-dir=", "--data-dir=" + self.root) for flag in flags]
        self.launch([self.etcd_program, *flags])

    def kubelet(self):
        """Starts and stops what the manifest says."""
        has_wal = self.is_supervised and os.path.exists(self.path(self.data + FIRST_SEGMENT))
        if has_wal and not self.runs():
            self.start()
        if self.data != KUBEADM_NODE or os.path.exists(self.path(MANIFEST)) == self.runs():
            return
        if self.runs():
            return self.kill()
        with open(self.path(MANIFEST)) as manifest:
            flags = [line.strip().removeprefix("- ") for line in manifest if line.startswith(ARGUMENT + "--")]
        # What is moved there from another file system is empty for a moment.
        if flags:
            self.start_with(flags)

    def rejoin(self, command):
        """Types a printed `rejoin` on a node without data. etcd starts with its first flags once it has a WAL."""
        self.is_supervised = True
        self.type(command.replace(" DIR ", " %s " % self.data))
        self.is_supervised = False

    def read_to_prompt(self, since=0):
        """(what was printed, exit status); a question for a word of the plan is answered."""
        answered, end = 0, time.monotonic() + 120
        while True:
            said = lasting_text(self.shell.record[since:].decode())
            if prompt := PROMPT.search(said):
                return said[:prompt.start()], int(prompt[1])
            if question := re.search(r"Type ([\w.-]+) to write.*: $", said[answered:]):
                self.shell.send(question[1] + "\n")
                answered = len(said)
            check(time.monotonic() < end, "no prompt after: %s" % said[-500:])
            self.shell.read(0.05)
            self.kubelet()

    def type(self, line, status=0):
        """What this prints."""
        since = len(self.shell.record)
        self.shell.send(line + "\n")
        printed, ended = self.read_to_prompt(since)
        print("%s# %s\n%s" % (self.name, line, printed), file=sys.stderr)
        check(ended == status, "%s: exit status %d: %s" % (line, ended, printed[-500:]))
        self.kubelet()
        return printed


class Nodes(Cluster):
    member_class = Node
    name_prefix = "cp-"

    def __init__(self, bench, version, data, flags=(), is_aged=True):
        super().__init__(bench.work, versions.program(version, "etcd"), flags, is_aged)
        self.bench, self.data = bench, data
        self.leader = None  # the first one

    def fill(self, prefix):
        self.write(prefix, 100, self.leader)

    def lose(self, survivor):
        """The others' machines, for good: what comes back is empty."""
        for node in self.others(survivor):
            node.kill()
            shutil.rmtree(node.path(self.data))
            with contextlib.suppress(FileNotFoundError):
                os.remove(node.path(MANIFEST))


def three_nodes(bench, version, data, flags=(), is_aged=True):
    """Returns a cluster that serves, and has some keys."""
    cluster = Nodes(bench, version, data, flags, is_aged)
    for node in cluster.create_members(3):
        if data == KUBEADM_NODE:
            node.write(MANIFEST, node.arguments())
    cluster.start(3)
    cluster.leader = cluster.find_leader()
    cluster.fill("first")
    return cluster


def first_command():
    """The first command that the README shows with its output."""
    with open(README) as text:
        return re.search(r"^    root@\S+# (etcd-rescue .*)$", text.read(), re.MULTILINE)[1]


def next_command(printed, verb):
    """The command after the label `next`, which must be `etcd-rescue VERB`."""
    command = re.search(r"^next +(etcd-rescue %s .*)$" % verb, printed, re.MULTILINE)
    check(command, "the next command is not %s: %s" % (verb, printed))
    return command[1]


def diagnose_and_apply(survivor):
    """Follows the README's first screen. Returns the output of `apply`, which includes its plan."""
    return survivor.type(next_command(survivor.type(first_command(), status=1), "apply"))


def stop_etcd(survivor):
    """As the refusal of --no-take-over says it."""
    refused = survivor.type("etcd-rescue apply --no-take-over " + survivor.data, status=7)
    survivor.type(re.search(r"stop etcd: (.*?);", refused)[1])
    check(not survivor.runs(), "this does not stop etcd: " + refused)


def steps(printed):
    """[[what to do, its commands...]...]: the numbered list behind the last "next"."""
    found = []
    for line in ("\n" + printed).rpartition("\nnext ")[2].splitlines():
        if found and not line.startswith(" "):
            break   # another label
        text = line[5:] if not found else line[10:]
        if re.match(r" *\d+\. ", text):
            found.append([text.strip().partition(". ")[2]])
        elif re.match(r"here: |there: |then|on (\S+|each of them): |for a new |# ", text) or PASTED.match(text):
            found[-1].append(text.strip())
        else:
            found[-1][-1] += " " + text.strip()
    check(len(found) > 1, "no steps in: " + printed)
    return found


def follow(cluster, survivor, printed):
    """Every step, in its order; at the end three members are healthy and have all that this survivor had."""
    for what, *commands in steps(printed):
        if not what.startswith("start etcd"):
            survivor.etcd.wait_ready(60, lambda client: client.status().get("leader"))
        if what.startswith("start etcd"):
            command = what.partition("start etcd: ")[2]
            if command:
                survivor.type(command)
            else:
                survivor.start()
        elif what.startswith("bring "):
            survivor.client.put(b"/last", b"one member serves")
            cluster.written[b"/last"] = b"one member serves"
            bring_back(survivor, cluster.others(survivor), commands)
        else:
            for command in commands:
                if PASTED.match(command):
                    survivor.type(command)
    cluster.check_serves()
    for node in cluster.members:
        node.etcd.wait_ready(60)  # /health also reports alarms
    return "three healthy members, and every write that the survivor had"


def bring_back(survivor, others, commands):
    """A plain node rejoins. The kubeadm nodes were reinstalled, so they follow what `next` prints."""
    for node in others:
        if node.data != KUBEADM_NODE:
            node.rejoin(next(line.partition(": ")[2] for line in commands if line.startswith("on %s: " % node.name)))
            continue
        check(any("etcd-rescue next" in line for line in commands), "nothing is said about new machines: %s" % commands)
        printed = ""
        for place, text in re.findall(r"^ +(here|there): +(.*)$", survivor.type("etcd-rescue next " + survivor.data), re.MULTILINE):
            if place == "here":
                printed = survivor.type(re.sub(r"delete node \S+", "delete node " + node.name, text))
            else:
                node.type(printed.strip().splitlines()[-1] if text == "run the join command that the previous step prints" else text)


# -- who they are

def node_that_boots(bench, version):
    """kubeadm; etcd still runs there, without a quorum."""
    cluster = three_nodes(bench, version, KUBEADM_NODE)
    survivor = cluster.leader
    cluster.lose(survivor)
    printed = diagnose_and_apply(survivor)
    for warning in ("SIGKILL", "compacts history", "switched off, or lost for good?", "must stay off"):
        check(warning in " ".join(printed.split()), "the plan does not mention '%s': %s" % (warning, printed))
    return follow(cluster, survivor, printed)


def no_space(bench, version):
    """The disk's quota was full before the others were lost."""
    cluster = three_nodes(bench, version, KUBEADM_NODE, {"quota-backend-bytes": 4 << 20})
    survivor = cluster.leader
    with contextlib.suppress(EtcdError):
        while True:
            survivor.client.put(b"/large", b"x" * (256 << 10))
    check(survivor.client.alarms(), "etcd refused a write for another reason than its space")
    cluster.lose(survivor)
    # Who joins writes all of it once more, and may be full before it comes to the compaction.
    del cluster.flags["quota-backend-bytes"]
    for node in cluster.others(survivor):
        node.write_join_flags()
    printed = survivor.type("etcd-rescue apply")
    check("refuse every write" in printed, "the alarm is not mentioned")
    return follow(cluster, survivor, printed)


def old_follower(bench, version):
    """A follower that had stopped an hour before the others were lost."""
    cluster = three_nodes(bench, version, KUBEADM_NODE)
    survivor = cluster.others(cluster.leader)[0]
    survivor.client.get(b"/first/99")   # answers when it has caught up
    had = dict(cluster.written)
    survivor.type("mv %s /root/" % MANIFEST)
    cluster.fill("later")
    cluster.written = had
    cluster.lose(survivor)
    stopped = time.time() - 3600
    for folder, _, names in os.walk(survivor.path(cluster.data)):
        for name in names:
            os.utime(os.path.join(folder, name), (stopped, stopped))
    printed = diagnose_and_apply(survivor)
    check(time.strftime("%Y-%m-%d %H:%M", time.gmtime(stopped)) in printed, "the plan does not say when it stopped")
    return follow(cluster, survivor, printed)


def several_survivors(bench, version):
    """Two data directories, one of them behind; their owner types what each command prints as the next one."""
    cluster = three_nodes(bench, version, KUBEADM_NODE)
    survivor, older = cluster.leader, cluster.others(cluster.leader)[0]
    older.kill()
    # Of one that runs, too, whoever it is connected to.
    survivor.type("etcd-rescue inspect --json > a.json")
    cluster.fill("later")
    shutil.copytree(older.path(cluster.data), survivor.path("/root/older"))
    cluster.lose(survivor)
    stop_etcd(survivor)
    printed = survivor.type("etcd-rescue compare /root/older " + cluster.data)
    for verb in ("plan", "apply"):
        printed = survivor.type(next_command(printed, verb))
    return follow(cluster, survivor, printed)


def groups():
    people = (node_that_boots, no_space, old_follower, several_survivors)
    return [{"%s-%s" % (person.__name__.replace("_", "-"), version): functools.partial(person, version=version)
             for version in versions.all_versions()} for person in people]
