"""The steps with which a platform replaces a member, as the operator carries them out."""

import re
import shutil

from etcdlab.platforms.membership import MemberApi

SET_SERVER = re.compile(
    r"in (\S+), set `token` to the token printed above and `server` to (\S+)")
SET_OLD_TOKEN = re.compile(r"in (\S+): set `token` to the content of \S+ on the old server, and remove `server`")
SAVE_TOKEN = re.compile(r"save the printed token in a file named (\w+)")
PREVIOUS_FLAGS = re.compile(r", with its previous flags \(.*?\)")
IF_STILL_LISTED = re.compile(
    r"if talosctl etcd members still lists it: (talosctl -n \S+ etcd) (.*)")
IF_LOST = re.compile(r"if the machine is lost: (.*)")
ON_WORKSTATION = "on a host that can reach the node with SSH: "
OUTBOX = "/run/lab/outbox"
NO_ETCDCTL = "if etcdctl is missing: install it"
DOES_NOT_APPLY = re.compile(
    r"without the Machine API|start etcd: nothing to do"
    r"|if it reports that the peer is not found|this does not compact"
    r"|find ARCHIVE|tar -tzf ARCHIVE pki/|if it has no service yet"
    r"|stop etcd: .*or let etcd-rescue apply kill etcd")


class Procedures:
    def __init__(self, consoles, paste):
        """`paste(machine, command)` types a command."""
        self._consoles, self._rack, self._paste = consoles, consoles.rack, paste
        self.subject = None  # the machine whose member is being replaced
        self._were_lost = set(consoles.gone())

    def healthy_member(self):
        """Returns the other machine on which Kubernetes responds and lists the most nodes."""
        others = [each for each in self._rack.switched_on() if each is not self.subject]
        serving = filter(MemberApi.has_quorum, map(MemberApi, others))
        best = max(serving, key=lambda each: len(each.client.member_list()), default=None)
        return best and best.machine

    def fill_in(self, text):
        """Replaces the placeholders whose meaning the step's context gives."""
        if "HEALTHY-MEMBER" in text and (healthy := self.healthy_member()):
            text = text.replace("HEALTHY-MEMBER", healthy.address)
        if "--endpoints=URL" in text:
            for leader in self._rack.leaders():
                if leader is not self.subject:
                    text = text.replace("--endpoints=URL", f"--endpoints={leader.url}")
        if self.subject:
            text = re.sub(r"\b(MACHINE|NODE)\b", self.subject.name, text)
            text = re.sub(r"\bADDRESS\b", self.subject.address, text)
        return PREVIOUS_FLAGS.sub("", text)

    def do(self, machine, text):
        """Returns whether the sentence was understood."""
        consoles = self._consoles
        if found := SET_SERVER.match(text):
            self._set_server(machine, found[1], found[2])
        elif found := SET_OLD_TOKEN.search(text):
            consoles.by_hand(machine, found[1] + " no longer names a server")
            machine.write(found[1], re.sub(r"(?m)^server:.*\n", "", machine.path(found[1]).read_text()))
        elif found := SAVE_TOKEN.match(text):
            consoles.by_hand(machine, "the token is saved")
            machine.write("/root/" + found[1], consoles.last_output)
            consoles.repair_network()
        elif found := IF_STILL_LISTED.match(text):
            self._remove_if_listed(machine, found[1], found[2])
        elif found := IF_LOST.match(text):
            if self.subject in self._were_lost:
                self._paste(machine, found[1])
        elif text.startswith(ON_WORKSTATION + "find "):
            pass  # fill_in knows the placeholder
        elif text.startswith(ON_WORKSTATION):
            self._type_on_workstation(machine, text.removeprefix(ON_WORKSTATION))
        elif text.startswith(NO_ETCDCTL):
            consoles.by_hand(machine, "etcdctl is installed")
            machine.supervisor.install_etcdctl()
        elif text.startswith("boot the machine"):
            consoles.wait(machine)
        elif text.startswith("scale up by one pod"):
            _, replicas = consoles.type(
                machine, "kubectl get statefulset etcd -o jsonpath={.spec.replicas}")
            self._paste(machine, f"kubectl scale statefulset etcd --replicas={int(replicas) + 1}")
        else:
            return bool(DOES_NOT_APPLY.match(text))
        return True

    def _type_on_workstation(self, machine, command):
        """The lab borrows a machine's shell, and then takes the new files away."""
        machine.path(OUTBOX).mkdir(parents=True, exist_ok=True)
        self._paste(machine, f"cd {OUTBOX}; {command}")
        for file in machine.path(OUTBOX).iterdir():
            shutil.move(file, self._rack.elsewhere)

    def _set_server(self, machine, file, server):
        self._consoles.by_hand(machine, f"{file} gets the token, and the server {server}")
        kept = [line for line in machine.path(file).read_text().splitlines()
                if not line.startswith(("server:", "token:"))]
        lines = ["server: " + server, "token: " + self._consoles.last_output.strip(), *kept]
        machine.write(file, "\n".join(lines) + "\n")

    def _remove_if_listed(self, machine, talosctl, removal):
        _, members = self._consoles.type(machine, talosctl + " members")
        for row in map(str.split, members.splitlines()):
            if self.subject.peer_url in row:
                self._paste(machine, f"{talosctl} {removal.replace('MEMBER-ID', row[1])}")
