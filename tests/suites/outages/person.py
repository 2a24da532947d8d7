"""The operator, who knows nothing about etcd and goes from one diagnosis to the next.

The operator knows only what a person at the consoles would know: which machines are gone, and
whether an etcd that was just started keeps running.
"""

import collections
import re

import backup_job
from answers import HEADLINE, Answer, bare, verb_of
from consoles import keeps_running
from etcdlab.platforms.base import Platform
from procedures import NO_ETCDCTL
from steps import CHECK_NETWORK, Steps

WORKS = re.compile(r"etcd on \S+ (works|is healthy)")
UNREACHABLE = re.compile(r"cannot be reached|cannot reach|unreachable|not reachable")
REMOVE_MARKER = re.compile(r"\brm (-f )?\S+/unfinished\b")


class Operator:
    def __init__(self, consoles, chance, first_visits, backup):
        self._consoles, self._rack, self._record = consoles, consoles.rack, consoles.record
        self._steps, self._chance = Steps(consoles, backup), chance
        shuffled = chance.sample(self._rack.machines, len(self._rack.machines))
        # The machine that was not seen for the longest time is first.
        self._queue = list(dict.fromkeys([*map(self._rack.find, first_visits), *shuffled]))
        self._prefers_next = consoles.meanwhile.has_prompts and chance.random() < 0.5
        self._seen = set()  # since the last new advice

    def rescue(self, most_steps):
        """Follows the advice, and returns how that ended."""
        followed = collections.Counter()
        while True:
            self._consoles.bring_back(self._rack.machines)
            found = self._find_trouble()
            if not found and self._expects_a_machine():
                continue
            is_check = not found
            found = found or self._check_backups()
            if not found:
                return "all healthy"
            if self._record.steps == most_steps:
                return "out of steps"
            machine, answer = found
            advice = (machine, answer.gist(), self._record.repairs,
                      len(self._consoles.meanwhile.interruptions))
            if not followed[advice]:
                self._seen = {machine}
            elif followed[advice] > 1 and self._seen >= set(self._rack.switched_on()):
                return "loop"
            followed[advice] += 1
            self._record.steps += 1
            self._follow(machine, answer, answer.cures() if is_check else [])
            if followed[advice] > 1:
                self._steps.sent_to = None  # The operator has been there, and tries another node.

    def _expects_a_machine(self):
        if self._consoles.gone() and not self._consoles.serves:
            self._consoles.let_settle()
        return self._consoles.gone() and self._consoles.serves

    def _find_trouble(self):
        """Returns the first machine whose diagnosis is not healthy, and that diagnosis."""
        sent_to, self._steps.sent_to = self._steps.sent_to, None
        for machine in sorted(self._queue, key=lambda machine: machine is not sent_to):
            if not machine.is_on:
                continue
            self._queue.remove(machine)
            self._queue.append(machine)
            self._seen.add(machine)
            if machine is not sent_to:
                self._consoles.referee.trail.restart()
            command = self._steps.with_endpoints.pop(machine, "etcd-rescue diagnose")
            status, output = self._consoles.type(machine, command)
            self._consoles.is_diagnosis_outdated = False
            answer = Answer(output)
            self._record.last_advice[machine.name] = answer.gist()
            if status != 0:
                return machine, answer
            # A note on a healthy member is easily overlooked, and must then do no harm.
            if (marker := REMOVE_MARKER.search(answer.text("note"))) and self._chance.randrange(2):
                self._steps.paste(machine, marker[0])
            if machine is self._consoles.newcomer:
                self._consoles.newcomer = None
        return None

    def _check_backups(self):
        """Returns the machine whose nightly check fails, and that answer."""
        for machine in filter(backup_job.has_job, self._rack.switched_on()):
            self._consoles.referee.trail.restart()
            status, output = self._consoles.type(
                machine, "etcd-rescue check --from " + backup_job.DIRECTORY)
            if status != 0:
                return machine, Answer(output)
        return None

    def _follow(self, machine, answer, cures):
        items = self._steps.choose(machine, answer) or cures
        meanwhile = self._consoles.meanwhile
        meanwhile.note_decision(meanwhile.look("diagnose", machine))
        if answer["lost"]:
            meanwhile.note_stated_plan()
            self._consoles.referee.custody.note_consent("diagnose", machine, answer.output)
        self._consoles.reach("diagnosed", machine)
        # The operator does not doubt a command that writes, so a harmful one shows in the result.
        writes = any(verb_of(bare(item)) in ("apply", "rejoin") for item in items)
        note, *commands = answer["note"] or [""]
        suspects_network = CHECK_NETWORK.search(note) or (
            not writes and self._calls_running_machines_unreachable(machine, answer))
        if suspects_network and self._consoles.repair_network():
            self._steps.sent_to = machine
        elif not self._follow_note(machine, note, commands):
            self._steps.carry_out(machine, items)
            if note.startswith("if etcd exits again") and not keeps_running(machine):
                self._steps.carry_out(machine, commands)

    def _calls_running_machines_unreachable(self, machine, answer):
        others = [each for each in self._rack.machines if each is not machine]
        clauses = ";".join(map(answer.text, (HEADLINE, "evidence", "cluster"))).split(";")
        for clause in filter(UNREACHABLE.search, clauses):
            named = [each for each in self._steps.named(clause) if each is not machine]
            if any(each.is_on for each in named or others):
                return True
        return False

    def _follow_note(self, machine, note, commands):
        """Acts on the note if its condition holds. Returns whether that replaces `next`."""
        named = self._steps.named
        if found := re.match(r"if (.*) can be started, do that instead", note):
            return self._try_to_start(machine, named(found[1]))
        if note.startswith("if the cluster still exists, start it"):
            return self._try_to_start(machine, self._rack.machines)
        if note.startswith("only if diagnose says that another member works"):
            if any(WORKS.match(said) for said in self._record.last_advice.values()):
                self._steps.carry_out(machine, commands)
                return True
        elif found := re.match(r"if (.*) (?:is|are) lost for good, remove it", note):
            if commands and not any(each.is_on for each in named(found[1])):
                self._steps.carry_out(machine, commands)
                return True
        elif found := re.match(r"if (.*) lost for good, stop etcd on (.*) and recover", note):
            tried = self._consoles.tried_to_start
            # On a platform, the operator does not know the data directory, and follows `next`.
            if (not isinstance(machine.supervisor, Platform) and not self._prefers_next
                    and all(not each.is_on or each in tried for each in named(found[1]))):
                self._recover_the_best(machine, named(found[2]))
                return True
        elif note.startswith(("first ", "stop etcd first")) or bare(note).startswith(NO_ETCDCTL):
            self._steps.do(machine, bare(note))
        return False

    def _try_to_start(self, here, machines):
        tried = {here, *self._consoles.tried_to_start}
        if not self._consoles.start_etcd([each for each in machines if each not in tried]):
            return False
        self._steps.sent_to = here
        return True

    def _recover_the_best(self, here, others):
        self._consoles.stop_etcd(others)
        files = []
        for machine in [*others, here]:
            files.append(f"/root/{machine.name}.json")
            inspect = f"etcd-rescue inspect {machine.supervisor.data} --json 2> /dev/null"
            here.path(files[-1]).write_text(self._consoles.type(machine, inspect)[1])
        self._steps.paste(here, "etcd-rescue compare " + " ".join(files))
