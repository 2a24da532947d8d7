"""The operator's hands: typing on the machines' consoles, and the record of what was typed."""

import dataclasses
import re
import time

import backup_job
import hours
import rejected_flags
from etcdlab import recording
from faults import has_leader, junk, remove_force_flag
from judge import Watch
from meanwhile import Undisturbed
from referee import Referee
from terminal import Terminal

CRASH_SECONDS = 2  # An etcd that cannot start has exited by then.
# How image/guides/nodes.md runs the program on Talos.
TALOS_LAUNCHER = "talosctl -n {} debug IMAGE --args /etcd-rescue"
PROMPT = re.compile(r"(?:(?P<question>.* must be (?:switched off|lost).*)\n(?:.+\n)?)?This changes(?:.*\n)+?"
                    r"Type (?P<word>\S+) to .* to cancel: ")
DIAGNOSES = re.compile(r"etcd-rescue (diagnose|inspect .*--json)")
OBSERVATIONS = "/tmp/observations.json"
REJOIN_WAITS = "waiting for etcd"


@dataclasses.dataclass
class Record:
    commands: int = 0
    steps: int = 0  # diagnoses that the operator followed
    questions: int = 0  # that the operator answered, including choices between copies
    repairs: int = 0  # successful runs of apply and rejoin
    applied: list = dataclasses.field(default_factory=list)  # machines where apply succeeded
    restored: list = dataclasses.field(default_factory=list)  # the same, from the backup
    consents: list = dataclasses.field(default_factory=list)  # (verb, machine) of accepted losses
    notes: list = dataclasses.field(default_factory=list)  # Statements that need no consent
    serial_at_consent: int = 0  # of the last request before the first consent or note
    rejoined: list = dataclasses.field(default_factory=list)  # machines where rejoin has written
    failed: list = dataclasses.field(default_factory=list)  # commands that offered no way on
    unasked: list = dataclasses.field(default_factory=list)  # `next` lines with an --accept option
    unclear: list = dataclasses.field(default_factory=list)  # instructions that were not understood
    last_advice: dict = dataclasses.field(default_factory=dict)
    end: str = ""


@dataclasses.dataclass
class Dialogue:
    """What became of a command that may have asked for confirmation."""
    status: int = 0
    output: str = ""  # after the prompt
    preview: str = ""  # the output up to the prompt
    word: str = ""  # with which the operator confirmed
    states_loss: bool = False  # in the prompt that the operator confirmed
    decision: object = None  # the state of the disks at the confirmation
    was_abandoned: bool = False  # by a dropped connection, a power cut or the answer "no"


class Consoles:
    def __init__(self, rack, clients, marks, backup, play, meanwhile=Undisturbed(),
                 is_innocent=False):
        """`play` receives what the program has observed, if the program is the recorder."""
        self._clients, self._play = clients, play
        self.are_returns_late = False  # Hours pass before the next machine returns with its data.
        self.rack, self.record, self.meanwhile = rack, Record(), meanwhile
        self.referee = Referee(rack, clients, marks, backup, self.record, is_innocent)
        self.is_diagnosis_outdated = False  # by something that has happened since
        self._is_step_outdated = False  # etcd-rescue has not looked again since then
        self.tried_to_start = set()
        self.newcomer = None  # the machine that has returned last, until it is a member again
        self.last_output = ""  # of the last command that printed something
        self.watch = Watch(clients)  # is told of everything that may have changed the cluster
        self._look()

    def _look(self, advised_action=""):
        self.serves = self.watch.look(advised_action)
        self.referee.review_stock(self.serves, advised_action)

    def _begin(self, machine, command):
        self.record.commands += 1
        if not self.record.consents and not self.record.notes:
            self.record.serial_at_consent = self._clients.serial
        self.referee.before_command(machine, command)

    def type(self, machine, command):
        """Returns the exit status and the output."""
        self._begin(machine, command)
        start, as_printed = time.monotonic(), command
        if command.startswith("etcd-rescue "):
            self._is_step_outdated = False
        if not machine.supervisor.has_shell:
            command = _through_talosctl(machine, command)
        diagnoses = DIAGNOSES.match(command)
        variable = f"{recording.VARIABLE}={OBSERVATIONS} " if diagnoses else ""
        status, output = machine.run(variable + command)
        if diagnoses:
            self._play.add_diagnosis(machine.name, machine.path(OBSERVATIONS),
                                     None if "--json" in command else output)
        elif command.startswith("etcd-rescue compare "):
            self._play.add_comparison(command.split()[2:], output)
        self.last_output = output or self.last_output
        shown = "(JSON)\n" if "--json" in command and " > " not in command else output
        seconds = time.monotonic() - start
        print(f"\n{machine.name}# {command}\n{shown}[exit {status}, {seconds:.1f} s]")
        self.referee.after_command(machine, as_printed, status, output, self.serves)
        self.referee.review_health(machine, as_printed, status,
                                   lambda: machine.run(command)[0])
        return status, output

    def converse(self, machine, verb, command, is_true):
        """Types a command at a terminal, and confirms if `is_true(question)` or without one."""
        self._begin(machine, command)
        self._is_step_outdated = False
        start, terminal, dialogue = time.monotonic(), Terminal(machine, command), Dialogue()
        text, prompt = terminal.read_until(PROMPT)
        print(f"\n{machine.name}# {command}\n{text}", end="")
        if prompt:
            dialogue.preview = text + "\n"
            self.referee.review(machine, command, text, self.serves)
            # The operator answers by what was true when the prompt appeared.
            if not prompt["question"] or is_true(prompt["question"]):
                self.reach(f"{verb}-prompt", machine, terminal)
                self._is_step_outdated = False  # The command has to look again before it writes.
                if not terminal.was_interrupted:
                    dialogue.word = prompt["word"]
                    dialogue.states_loss = "\nThis loses " in text
                    dialogue.decision = self.meanwhile.look(verb, machine)
            terminal.type(dialogue.word or "no")
            text = ""
        if dialogue.word and verb == "rejoin" and self.meanwhile.is_due("rejoin-wait"):
            text, is_waiting = terminal.read_until(REJOIN_WAITS)
            print(text, end="")
            if is_waiting:
                self.reach("rejoin-wait", machine, terminal)
        dialogue.status, rest = terminal.finish()
        dialogue.output = text + rest
        dialogue.was_abandoned = terminal.was_interrupted or bool(prompt and not dialogue.word)
        print(f"{rest}[exit {dialogue.status}, {time.monotonic() - start:.1f} s]")
        self.referee.after_command(machine, command, dialogue.status, dialogue.output, self.serves)
        return dialogue

    def reach(self, moment, machine, terminal=None):
        """Lets the plan's events for this moment happen, of which the operator knows nothing."""
        if not self.meanwhile.is_due(moment):
            return
        with self._clients.paused(), self.referee.custody.faults():
            self.meanwhile.reach(moment, machine, terminal)
        self.referee.trail.restart()
        self.is_diagnosis_outdated = self._is_step_outdated = True
        self.tried_to_start.clear()
        if self.newcomer and not self.newcomer.is_on:
            self.newcomer = None
        self.referee.note_faults()
        self._look()

    def by_hand(self, machine, description):
        """Records an action that is no command line."""
        self.referee.trail.restart()
        self.record.commands += 1
        print(f"\n== {machine.name}: {description}")

    def let_settle(self, advised_action=""):
        """Follows every action that may have changed something."""
        self.referee.trail.restart()
        self.rack.settle()
        served = self.serves
        self._look("" if self._is_step_outdated else advised_action)
        if self.serves and not served and self.meanwhile.is_due("serving"):
            for leader in self.rack.leaders()[:1]:
                self.reach("serving", leader)

    def gone(self):
        return [machine for machine in self.rack.machines if not machine.is_on]

    def bring_back(self, candidates, starts_etcd=True):
        """Once etcd serves, lost machines return one at a time, with the disk that they have.

        One that has its data also has its enabled unit, and starts etcd in any case.
        """
        gone = [machine for machine in self.gone() if machine in candidates]
        if not gone or not self.serves or (self.newcomer and self.newcomer.is_on):
            return
        self.newcomer = gone[0]
        has_data = any(self.newcomer.data.glob("member/*"))
        if has_data and self.are_returns_late:
            self.are_returns_late = False
            hours.let_pass(self.rack, self._clients)
        print(f"\n== {self.newcomer.name} returns "
              + ("with its data" if has_data else "as an empty machine"))
        self.newcomer.supervisor.set_wanted(starts_etcd or has_data)
        self.boot(self.newcomer)

    def boot(self, machine):
        """No advice caused what the machine does by itself, but the advice has to cure it."""
        with self._clients.paused():
            machine.power_on()
            self.let_settle()

    def start_etcd(self, machines):
        """Returns whether one of the machines that had no working etcd has one now."""
        machines = [machine for machine in machines if machine.is_on and not _works(machine)]
        if not machines:
            return False
        began = time.monotonic()
        for machine in machines:
            self.tried_to_start.add(machine)
            self.type(machine, machine.supervisor.start_command())
        self.let_settle("starting etcd on " + " ".join(machine.name for machine in machines))
        started = (machine for machine in machines if machine.supervisor.started_at > began - 1)
        return self.serves or any(map(keeps_running, started))

    def stop_etcd(self, machines):
        for machine in machines:
            if machine.is_on and machine.supervisor.can_stop and machine.supervisor.is_wanted():
                self.type(machine, machine.supervisor.stop_command())

    def restart_etcd(self, machines):
        """Where etcd cannot be stopped, the command that starts it also restarts it."""
        self.stop_etcd(machines)
        for machine in machines:
            if machine.is_on and not machine.supervisor.can_stop and _works(machine):
                self.type(machine, machine.supervisor.start_command())
                self.let_settle("restarting etcd on " + machine.name)
        self.start_etcd(machines)

    def free_space(self, machine):
        self.by_hand(machine, "the file that fills the disk is deleted")
        junk(machine).unlink(missing_ok=True)
        self.let_settle("freeing space on " + machine.name)

    def run_backup_jobs(self):
        for machine in filter(backup_job.has_job, self.rack.switched_on()):
            if machine.client.serves():
                self.by_hand(machine, f"the backup job saves {backup_job.run(machine).name}")

    def remove_force_flag(self, machine):
        self.by_hand(machine, "the flag --force-new-cluster is removed")
        remove_force_flag(machine)

    def correct_flag(self, machine, file, text):
        """Removes the rejected flags that the text names, if they are in that file."""
        flags = [flag for flag in rejected_flags.find(machine)
                 if flag.partition("=")[0].lstrip("-") in text]
        if flags and file == machine.supervisor.configuration_file():
            self.by_hand(machine, f"{' '.join(flags)} is removed from {file}")
            rejected_flags.remove(machine, flags)
        else:
            self.by_hand(machine, f"nothing to correct is found in {file}")

    def wait(self, machine):
        machine.supervisor.hurry()  # in place of waiting for the back-off
        machine.supervise()
        self.rack.observe(CRASH_SECONDS)
        self.let_settle("waiting on " + machine.name)

    def repair_network(self):
        """Returns whether there was something to repair."""
        filtered = [machine for machine in self.rack.machines if machine.is_filtered]
        if not filtered:
            return False
        print("\n== the network is repaired")
        self.record.commands += 1
        for machine in filtered:
            machine.open_firewall()
        # The members reconnect only when their earlier attempts have timed out.
        self.rack.observe(8, lambda: all(has_leader(each) for each in filtered if each.runs_etcd()))
        self.let_settle("repairing the network")
        return True


def _through_talosctl(machine, command):
    """compare only reads the workstation's files. The other commands have to run on the node."""
    found = re.fullmatch(r"etcd-rescue (?!compare)(.*?)( > \S+)?", command)
    if not found:
        return command
    return ",".join([TALOS_LAUNCHER.format(machine.address), *found[1].split()]) + (found[2] or "")


def _works(machine):
    return machine.supervisor.is_wanted() and machine.client.position() is not None


def keeps_running(machine):
    """Returns whether the machine's current etcd survives its start."""
    supervisor = machine.supervisor
    etcd = supervisor.etcd
    if etcd is None:
        return False
    return not machine.rack.observe(CRASH_SECONDS, lambda: supervisor.etcd is not etcd)
