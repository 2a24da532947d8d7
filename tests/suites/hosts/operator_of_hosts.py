"""An operator who types only what etcd-rescue prints. A step that is not understood fails the case."""

import re
import time
import shutil

from answers import PLACE, Answer, bare, verb_of, without_number
from cluster import BACKUP
from etcdlab import LabError, check
from etcdlab.waiting import wait_until

MAX_ROUNDS = 8
PROGRAM = r"(?:etcd-rescue|etcdctl\S*|systemctl|journalctl|docker|podman|tail|chown|mkdir|env) "
COMMAND = re.compile(rf"(?:.*?: )??({PROGRAM}.*)")
# The only client that watches is Patroni, and its case shows that it needs no restart.
NEEDS_NO_ACTION = re.compile(r"never start |restart (all programs|the clients) that watch |nothing to do"
                             r"|for a new machine|take a new full snapshot")
NEW_VOLUME = re.compile(r"give the new container the volume (\S+) in the next step:")
QUOTA_FLAG = re.compile(r"--quota-backend-bytes=[0-9]+")
SAVED_FILE = re.compile(r" > (\S+\.json)$")
ON_THE_OTHERS = "on each of them: "
SECONDS_TO_READ_A_LOG = 2
WRITING_VERBS = ("apply", "rejoin")


class Operator:
    def __init__(self, cluster, program="etcd-rescue"):
        """`program` is what the operator types for that word."""
        self.cluster = cluster
        self.program = program
        self.transcript = ""  # of everything since the last call of `forget`
        self._saved = {}  # the machine that has each file

    def forget(self):
        self.transcript = ""

    def has_read(self, words):
        return words in " ".join(self.transcript.split())

    def type(self, machine, command):
        """Returns the exit status and the answer."""
        line = re.sub(r"^etcd-rescue ", lambda _: self.program + " ", command)
        status, output = machine.type(line.replace("BACKUP", BACKUP))
        output = output.replace(" /etcd-rescue ", " etcd-rescue ")  # its path in the container image
        self.transcript += output
        # A command that has asked has printed its plan before that.
        return status, Answer(re.split(r"Type \S+ to write.*\n", output)[-1])

    def repair(self, machine):
        """Follows diagnose until it exits with 0."""
        self._repeat(machine, "etcd-rescue diagnose", lambda status, _: status == 0)

    def complete_cluster(self, machine):
        """Follows `next` until nothing is left to do."""
        self._repeat(machine, "etcd-rescue next",
                     lambda _, answer: "nothing is left to do" in answer.text(""))

    def _repeat(self, machine, command, is_done):
        for _ in range(MAX_ROUNDS):
            status, answer = self.type(machine, command)
            if is_done(status, answer):
                return
            check(status in (0, 1), f"{command} exits with {status}")
            self._follow(machine, answer)
            # Reading a log changes nothing. All rounds would otherwise fit into one RestartSec.
            if answer.text("next").startswith("journalctl"):
                time.sleep(SECONDS_TO_READ_A_LOG)
        raise LabError(f"{MAX_ROUNDS} rounds of {command} do not lead to the end")

    def run(self, machine, command):
        """Types a command, and follows the steps that it prints."""
        status, answer = self.type(machine, command)
        verb = verb_of(command)
        if saved := SAVED_FILE.search(command):
            self._saved[saved[1]] = machine
        elif verb in (*WRITING_VERBS, "compare", "next") or verb == "diagnose" and "--expect" not in command:
            check(status == 0 or answer["next"] or answer["override"], f"{command} has failed")
            # These two end with a diagnose, which the next round runs anyway.
            if verb != "diagnose" or status != 0:
                self._follow(machine, answer, skips_diagnose=verb != "diagnose")
        else:
            check(status == 0, f"{command} exits with {status}")

    def _follow(self, machine, answer, skips_diagnose=False):
        items = answer["next"] or answer["override"]
        if answer["if yes"] and self._is_true(answer.text("question")):
            items = answer["if yes"]
        for item in items:
            if item.startswith(ON_THE_OTHERS):
                for member in self.cluster.members:
                    if member.machine is not machine and member.machine.is_on:
                        self._do(member.machine, item.removeprefix(ON_THE_OTHERS))
                continue
            text = bare(item)
            placed = PLACE.match(without_number(item))
            member = placed and placed["machine"] and self._member(placed["machine"])
            if (member and not member.machine.is_on) or (skips_diagnose and text == "etcd-rescue diagnose"):
                continue
            self._do(member.machine if member else machine, text)

    def _member(self, name):
        return next(member for member in self.cluster.members if member.name == name)

    def _is_true(self, question):
        named = [member for member in self.cluster.members if re.search(rf"\b{member.name}\b", question)]
        if "or empty" in question:
            return not any(member.machine.path(member.data + "/member").exists()
                           for member in self.cluster.members if not member.is_lost)
        return bool(named) and all(member.is_lost for member in named)

    def _do(self, machine, text):
        if text.startswith("copy the files"):
            for name, source in self._saved.items():
                if source is not machine:
                    shutil.copy(source.path("/root/" + name), machine.path("/root"))
        elif command := COMMAND.fullmatch(text):
            self.run(machine, command[1])
        elif volume := NEW_VOLUME.fullmatch(text):
            machine.must(f"sed -i 's|--name etcd|& -v {volume[1]}|' create")
        elif text == "create the container again, with the higher quota":
            quota = QUOTA_FLAG.findall(self.transcript)[-1]
            machine.must(f"sed -i -E 's|{QUOTA_FLAG.pattern}|{quota}|' create && docker rm -f etcd && sh create")
            wait_until("the new container", lambda: self.cluster.first.ask("get /kept/0")[0] == 0)
        elif text.startswith("wait"):
            self.cluster.write()
        else:
            check(text.endswith(":") or NEEDS_NO_ACTION.match(text), "not understood: " + text)
