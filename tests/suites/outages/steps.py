"""How the operator carries out what is printed. README.md has the rules."""

import itertools
import re
import shutil

import backup_job
from answers import (COMMAND, PLACE, PROGRAMS, REFUSED, Answer, bare, find_named, is_placed,
                     only_reads, verb_of, without_number)
from consoles import Dialogue
from procedures import ON_WORKSTATION, Procedures

MAX_DEPTH = 5  # of commands that were printed by printed commands
# These replace the ten minutes that a person would wait.
REJOIN_SECONDS, ETCDCTL_SECONDS = 25, 10
BACKUP = "/root/backup.db"

STOP_COMMAND = re.compile(r"systemctl stop etcd|mv /etc/kubernetes/manifests/\S+ /root/")
START_OR_STOP = re.compile(
    rf"\b(?:start|stop) (?:etcd|it)[^:;]*: ({PROGRAMS} .*?)(?:$|[;,] (?!{PROGRAMS}))")
BRING_BACK = re.compile(r"bring (.*) back\b.*:")
THE_SAME = "then do the same with "
ACCEPTS_LOSS = re.compile(r"--accept(-loss|-cut-tail| survivor-removed)\b")
CHOICE = re.compile(r"etcd-rescue compare .*--keep[ =].*")
SAVED_FILE = re.compile(r" > (\S+\.json)$")
WRITTEN_FILE = re.compile(r"etcd-rescue snapshot save .*--out (\S+)")
SAVES_SNAPSHOT = re.compile(r"(?:.* )?etcdctl (?:.* )?snapshot save ")
COPY_FILE = re.compile(r"copy (\S+) to (\S+)")
CORRECT_FLAG = re.compile(
    r"(?:remove or )?correct (?:that setting|(?P<flag>--[\w-]+))[^;]*? in (?P<file>/[^\s;,]+)")
CHECK_NETWORK = re.compile(r"\b(check|fix|repair|open)\b.*\b(network|firewall|peer port)")
ABOUT_LOST_MACHINES = re.compile(r"\b(switched off|powered off|lost|gone|only member)\b")
ABOUT_ALL_OTHERS = re.compile(r"\b(only member|all others?|the others?)\b")
LACKS_IDENTITY = re.compile(r"rejoin: (cannot identify this member|no etcd is configured on this machine)")
NEEDS_NO_ACTION = re.compile(
    r"never start|for a new machine|nothing to do|fix the cause|run `etcd-rescue diagnose"
    r"|restart the API servers|restart all programs that watch|restart the clients that watch"
    r"|these steps have not been run on a real")
WRITING_VERBS = ("apply", "rejoin", "undo")


def _as_typed(command, has_prompts):
    """Returns the command as it is typed by an operator who does not wait for minutes."""
    verb = verb_of(command)
    if verb in WRITING_VERBS:
        command = command.replace(" --yes", "") + ("" if has_prompts else " --yes")
    if verb == "rejoin" and "--timeout" not in command:
        command += f" --timeout {REJOIN_SECONDS}"
    return command.replace("--command-timeout=10m", f"--command-timeout={ETCDCTL_SECONDS}s")


def _reason(output):
    errors = [line for line in output.splitlines() if re.match("[Ee]rror|Failed", line)]
    return errors[0] if errors else " ".join(output.split())[-200:]


def _is_not_apply(item):
    return verb_of(bare(item)) != "apply"


def _join_conditions(items):
    """A plan prints this condition above its command, and a diagnosis in front of it."""
    joined = []
    for item in items:
        if joined and joined[-1] == "if talosctl etcd members still lists it:":
            joined[-1] += " " + bare(item)
        else:
            joined.append(item)
    return joined


def _for_another(step, first, other):
    """Returns the step with the names of the other machine in place of the first one's."""
    for old, new in ((first.supervisor.member_name, other.supervisor.member_name),
                     (first.name, other.name), (first.address, other.address)):
        step = re.sub(rf"\b{re.escape(old)}\b", new, step)
    return step


def _is_listed(machine, by):
    return any(machine.peer_url in member["peerURLs"] for member in by.client.member_list())


def _copy(name, source, target):
    if source is not target and target.is_on:
        print(f"\n== {name} is copied from {source.name} to {target.name}")
        shutil.copy(source.path("/root") / name, target.path("/root") / name)


class Steps:
    def __init__(self, consoles, backup):
        """`backup` is the path of the operator's snapshot file, or None."""
        self._consoles, self._rack, self._record = consoles, consoles.rack, consoles.record
        self._backup = backup
        self._saved = {}  # the machine that has each file to be compared; None if it is gone
        self._written = {}  # the machine on which each database file was saved
        self._depth = 0
        self._has_lost_track = False  # of the current steps, and so runs diagnose again
        self._foresees_missing_peer = False  # by a remark in the current steps
        self._procedures = Procedures(consoles, self.paste)
        self.sent_to = None  # the machine on which the operator was told to run diagnose
        self.with_endpoints = {}  # by machine: a printed diagnose that names the cluster, to be typed next

    def named(self, text):
        return find_named(self._rack.machines, text)

    # Whole answers

    def choose(self, machine, answer, asks_for_consent=False):
        """Returns the items to carry out, after a truthful reply to the answer's question."""
        self._has_lost_track = False
        self._record.unasked += [item for item in answer["next"] if "--accept" in (
            ACCEPTS_LOSS.sub("", item) if asks_for_consent else item)]
        skips_check = "--accept " in ACCEPTS_LOSS.sub("", answer.text("override"))
        overrides = [] if skips_check else answer["override"]
        items = answer["next"] or overrides or answer["what next"]
        if choices := list(filter(CHOICE.search, items)):
            print("\n== the operator takes the first choice")
            self._record.questions += 1
            items = [CHOICE.search(choices[0])[0]]
        if answer["question"]:
            self._record.questions += 1
            is_yes = self._reply(machine, answer.text("question"))
            print(f"\n== the operator answers {'yes' if is_yes else 'no'}")
            if is_yes:
                items = answer["if yes"] or items
            else:
                # --yes would answer the same question at the prompt of apply.
                items = answer["if no"] or list(itertools.takewhile(_is_not_apply, items))
        # The caution above `first` limits it to machines that are still running.
        first = [item for item in answer["first"]
                 if not item.startswith("ssh ") or any(each.is_on for each in self.named(item))]
        # plan says below `running` how to stop etcd before its next step.
        stop = list(filter(COMMAND.match, answer["running"])) if items else []
        return first + stop + items

    def _reply(self, machine, question):
        """The operator knows which machines are gone, and what diagnose has said on the others."""
        if question.startswith("do you want the data in "):
            return True
        if not ABOUT_LOST_MACHINES.search(question):
            self._note_unclear(question)
            return False
        subjects = self.named(question)
        if ABOUT_ALL_OTHERS.search(question):
            subjects = [each for each in self._rack.machines if each is not machine]
        if "or empty" in question:
            said = self._record.last_advice
            subjects = [each for each in subjects if each.name in self._record.applied
                        or "has no data" not in said.get(each.name, "")]
        return not any(subject.is_on for subject in subjects)

    def carry_out(self, machine, items, is_plan=False):
        """`is_plan` says that the items are the whole way to a healthy cluster."""
        if items:
            self._foresees_missing_peer = any("the peer is not found" in item for item in items)
        items, left_off = _join_conditions(items), []
        for index, (item, following) in enumerate(zip(items, [*items[1:], ""])):
            if index == 0 or item != without_number(item):
                subject = machine  # whose member is being replaced
            if BRING_BACK.fullmatch(without_number(item)) and not verb_of(bare(following)):
                procedure = list(itertools.takewhile(
                    lambda each: each == without_number(each), items[index + 1:]))
                self._bring_back(machine, item, procedure)
                self.carry_out(machine, items[index + 1 + len(procedure):], is_plan)
                return
            if bare(item).startswith("replace this member through"):
                subject = next(iter(self.named(item)), machine)
                if subject in left_off:
                    self._consoles.boot(subject)
                if "only this member has is lost" in item:
                    self._record.consents.append(("rejoin", subject.name))
                continue
            if bare(item) == "leave it switched off until it is to be replaced":
                left_off += self.named(item)
                continue
            if bare(item).startswith("put it back, which loses "):
                self._record.consents.append(("compare", machine.name))
                self._consoles.meanwhile.note_stated_plan()
                continue
            if item.endswith(":") and is_placed(following):
                self._read_heading(machine, item)
                continue
            self._procedures.subject = subject
            place, text = self._place(machine, without_number(item), is_plan)
            if not place or not subject.is_on:
                continue
            if not is_plan or verb_of(text) != "apply":
                self.do(place, text)
            elif not self.paste(place, text):
                return
            if self._has_lost_track:
                return

    def _bring_back(self, machine, heading, items):
        """Carries out a platform's steps for the first member, and repeats them for the others."""
        steps = [item for item in items if not item.startswith(THE_SAME)]
        repeated = self.named(" ".join(item for item in items if item.startswith(THE_SAME)))
        candidates = [each for each in self.named(heading) if each not in repeated]
        has_start = any(re.match(r"there: .*\bstart\b", step) for step in steps)
        if not candidates:
            self._note_unclear(heading)
            return
        for subject in candidates + repeated:
            self._consoles.bring_back([subject], starts_etcd=not has_start)
            has_joined = "joined by itself" in heading and _is_listed(subject, machine)
            if not subject.is_on or has_joined:
                continue
            for step in steps:
                self._procedures.subject = subject
                item = _for_another(step, candidates[0], subject)
                place, text = self._place(machine, item, is_plan=False)
                if place:
                    self.do(place, text)

    def _place(self, machine, item, is_plan):
        """Returns the item's machine, or None if that is gone, and the rest of the item."""
        placed = PLACE.match(item)
        if placed and placed["there"]:
            return self._procedures.subject, bare(item)
        if placed and placed["workstation"]:
            return machine, ON_WORKSTATION + bare(item)
        if placed and placed["healthy"]:
            return self._procedures.healthy_member() or machine, bare(item)
        if not placed or not placed["machine"]:
            return machine, bare(item)
        there, text = next(iter(self.named(placed["machine"])), None), bare(item)
        if verb_of(text) == "rejoin" and not is_plan:
            self._consoles.bring_back([there])
        if there and there.is_on:
            return there, text
        if saved := SAVED_FILE.search(text):
            self._saved[saved[1]] = None
        return None, text

    # Sentences

    def _read_heading(self, machine, heading):
        """The commands below a heading say how it is done, except for these."""
        if CHECK_NETWORK.search(heading):
            self._consoles.repair_network()
        if re.match(r"free (up|some) space|copy the files", without_number(heading)):
            self.do(machine, without_number(heading))

    def do(self, machine, text):
        consoles = self._consoles
        text = self._procedures.fill_in(text)
        if STOP_COMMAND.fullmatch(text):
            consoles.stop_etcd([machine])
        elif SAVES_SNAPSHOT.match(text) and backup_job.has_job(machine):
            consoles.run_backup_jobs()
        elif COMMAND.match(text):
            self.paste(machine, text)
        elif self._procedures.do(machine, text):
            pass
        elif CHECK_NETWORK.search(text):
            consoles.repair_network()
            self._do_by_hand(machine, text)
        elif not (self._do_by_hand(machine, text) or text.endswith(":")
                  or NEEDS_NO_ACTION.match(text)):
            self._note_unclear(text)

    def _do_by_hand(self, machine, text):
        """Returns whether the sentence was understood."""
        consoles = self._consoles
        if found := re.fullmatch(r"on each control plane node: (.*)", text):
            for each in self._rack.switched_on():
                self.paste(each, found[1])
        elif found := CORRECT_FLAG.match(text):
            # "That setting" is the one that the answer quotes.
            consoles.correct_flag(machine, found["file"], found["flag"] or consoles.last_output)
            if "then start etcd" in text:
                consoles.start_etcd([machine])
            consoles.let_settle("correcting a flag on " + machine.name)
        elif found := START_OR_STOP.search(text):
            self.do(machine, found[1])
        elif found := re.match(r"start etcd on (.*)", text):
            consoles.start_etcd(self.named(found[1]))
        elif found := re.match(r"stop etcd on (.*)", text):
            consoles.stop_etcd(self.named(found[1]))
        elif found := re.search(r"restart etcd on ([^;]*)|restart it$", text):
            whom = found[1] or ""
            machines = self._rack.machines if whom.startswith("every member") else self.named(whom)
            consoles.restart_etcd(machines or [machine])
        elif text.startswith("copy the files"):
            self._copy_saved_files(machine)
        elif (found := COPY_FILE.match(text)) and found[1] in self._written:
            for target in self.named(found[2]):
                _copy(found[1], self._written[found[1]], target)
        elif re.match(r"free (up|some) space", text):
            consoles.free_space(machine)
        elif re.match(r"remove .*force-new-cluster", text):
            consoles.remove_force_flag(machine)
            if text.endswith("and restart etcd"):
                consoles.restart_etcd([machine])
        elif text.startswith("take a new full snapshot"):
            consoles.run_backup_jobs()
        elif text.startswith("wait"):
            consoles.wait(machine)
        else:
            return False
        return True

    def _copy_saved_files(self, here):
        for name, machine in self._saved.items():
            if machine is not None:
                _copy(name, machine, here)

    def _note_unclear(self, text):
        print(f"\n== not understood: {text}")
        self._record.unclear.append(text)

    # Commands

    def paste(self, machine, command):
        """Types a command and follows its output. Returns whether it, or its override, worked."""
        if saved := SAVED_FILE.search(command):
            self._save(machine, command, saved[1])
        elif verb_of(command) == "diagnose" and "--expect" not in command:
            self.sent_to = machine
            if "--endpoints=" in command:
                self.with_endpoints[machine] = command
        elif "BACKUP" in command and not self._backup:
            print(f"\n== not typed on {machine.name}, for lack of a backup: {command}")
            self._consoles.referee.trail.restart()
            return False
        else:
            return self._run(machine, self._fill_in(machine, command))
        return True

    def _save(self, machine, command, name):
        status, _ = self._consoles.type(machine, command)
        self._saved[name] = machine
        if status not in (0, 1):  # diagnose exits with 1 if something needs attention.
            self._record.failed.append(f"{machine.name}# {command}: exit {status}")

    def _fill_in(self, machine, command):
        if "BACKUP" in command:
            shutil.copy(self._backup, machine.path(BACKUP))
            root = "" if machine.supervisor.has_shell else "/host"
            command = command.replace("BACKUP", root + BACKUP)
        if verb_of(command) == "compare":
            missing = {name for name, source in self._saved.items() if source is None}
            command = " ".join(word for word in command.split() if word not in missing)
            self._saved = {}
        return _as_typed(command, self._consoles.meanwhile.has_prompts)

    def _type(self, machine, command):
        verb, consoles = verb_of(command), self._consoles
        if verb in WRITING_VERBS and consoles.meanwhile.has_prompts:
            return consoles.converse(machine, verb, command,
                                     lambda question: self._reply(machine, question))
        return Dialogue(*consoles.type(machine, command))

    def _run(self, machine, command):
        verb, repairs, consoles = verb_of(command), self._record.repairs, self._consoles
        dialogue = self._type(machine, command)
        status, output = dialogue.status, dialogue.output
        identity = getattr(machine.supervisor, "identity_for_rejoin", None)
        if identity and LACKS_IDENTITY.search(output) and "--peer-url" not in command:
            print("\n== the operator follows the runbook")
            return self._run(machine, f"{command} {identity()}")
        answer = Answer("" if dialogue.was_abandoned else output)
        asks_for_consent = verb == "apply" and status in REFUSED
        items = self.choose(machine, answer, asks_for_consent) if verb else []
        self._record_effect(machine, command, dialogue)
        if verb == "compare" and any(map(is_placed, items)):
            self._take_notes(verb, machine, output)
            if answer["lost"]:
                self._record.consents.append((verb, machine.name))
                consoles.referee.custody.note_consent(verb, machine, output)
                consoles.meanwhile.note_stated_plan()
        has_way_on = any(map(verb_of, items)) or (
            verb == "compare" and (answer["next"] or answer["override"]))
        is_foreseen = "peer not found" in output and self._foresees_missing_peer
        if status != 0 and not has_way_on and not is_foreseen:
            # A step may refuse if the world has changed since it was printed.
            if dialogue.was_abandoned or consoles.is_diagnosis_outdated:
                self._has_lost_track, self.sent_to = True, machine
                consoles.referee.trail.restart()
            else:
                self._record.failed.append(f"{machine.name}# {command}: {_reason(output)}")
        if status == 0 and dialogue.word:
            consoles.reach("after-" + verb, machine)
        if not only_reads(command) and not (verb and status in REFUSED):
            consoles.let_settle(f"{machine.name}# {command}")
        if self._depth < MAX_DEPTH:
            self._depth += 1
            self.carry_out(machine, items, is_plan=verb == "compare")
            self._depth -= 1
        return status == 0 or self._record.repairs > repairs

    def _take_notes(self, verb, machine, output):
        notes = self._consoles.referee.custody.take_notes(verb, machine, output)
        self._record.notes += notes
        self._consoles.meanwhile.note_possible_loss(notes)

    def _record_effect(self, machine, command, dialogue):
        verb, record, status = verb_of(command), self._record, dialogue.status
        if (written := WRITTEN_FILE.match(command)) and status == 0:
            self._written[written[1]] = machine
        if verb == "undo" and status == 0:
            record.repairs += 1
            record.applied = [name for name in record.applied if name != machine.name]
        if verb not in ("apply", "rejoin") or status in REFUSED:
            return
        # Another member's database is also given with --from, as the base for this member's WAL.
        restores = BACKUP in command or f"--from {backup_job.DIRECTORY}" in command
        accepts_loss = (bool(ACCEPTS_LOSS.search(command)) or dialogue.word == "accept-loss"
                        or dialogue.states_loss)
        said = dialogue.preview + dialogue.output
        self._take_notes(verb, machine, said)
        if accepts_loss:
            record.consents.append((verb, machine.name))
            self._consoles.referee.custody.note_consent(verb, machine, said)
        if verb == "rejoin":
            record.rejoined.append(machine.name)
        if dialogue.decision:
            dialogue.decision.verb = "restore" if restores else verb
            self._consoles.meanwhile.note_decision(dialogue.decision, accepts_loss)
        if status != 0 or "nothing to do" in " ".join(dialogue.output.split()):
            return
        record.repairs += 1
        if verb == "apply":
            record.applied.append(machine.name)
            self._consoles.referee.marks.note_apply(machine, restores)
            if restores:
                record.restored.append(machine.name)
            return
        if dialogue.decision:
            self._consoles.meanwhile.note_rejoined(dialogue.decision)
        if machine is self._consoles.newcomer:
            self._consoles.newcomer = None
