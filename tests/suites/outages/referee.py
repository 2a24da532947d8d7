"""Watches the operator's commands, and collects the findings about their advice."""

import functools
import re

import advice
import rejected_flags
import truth
from answers import REFUSED, find_named, verb_of
from circles import Trail
from custody import Custody
from marks import identity
from results import CIRCLE, EARLY_REMOVAL, FALSE_ALL_CLEAR, FINDINGS, HARMFUL_ADVICE, NEEDLESS_ALARM
from stock import Stock

SERVING_SECONDS = 5  # An election is over by then.


class Referee:
    def __init__(self, rack, clients, marks, backup, record, is_innocent):
        self._rack, self._clients, self._record = rack, clients, record
        self._is_innocent = is_innocent
        self._stock = Stock(machine.name for machine in rack.switched_on())
        self.custody = Custody(rack, clients, backup, self._named)
        self.marks, self.trail = marks, Trail()
        self._directories = []  # the members' data when the last command began
        self._unstartable = []  # (leader, ID) of the member to be rejoined, if it rejects a flag
        self.findings = {kind: [] for kind in FINDINGS}

    def before_command(self, machine, command):
        """An override is judged before it replaces the data that it is about."""
        if verb_of(command) == "diagnose" and not re.search("--json|--expect", command):
            self.custody.note_diagnosis()
        self._directories = self._read_directories()
        self.review(machine, command, "", has_served=False)
        self._unstartable = []
        if (verb_of(command) == "rejoin" and rejected_flags.is_logged(machine)
                and not rejected_flags.prevent_new_cluster(machine)):
            self._unstartable = [(leader, member["ID"]) for leader in self._rack.leaders()
                                 for member in leader.client.member_list()
                                 if machine.peer_url in member["peerURLs"]]

    def after_command(self, machine, command, status, output, has_served):
        self._note(CIRCLE, self.trail.add(machine.name, command, status, output))
        if verb_of(command) in ("diagnose", "compare", "check") or status in REFUSED:
            self.review(machine, command, output, has_served)
        for leader, member_id in self._unstartable:
            listed = [member["ID"] for member in leader.client.member_list()]
            self._note(EARLY_REMOVAL, advice.find_early_removal(member_id, listed),
                       f"rejoin on {machine.name}: ")

    def review_health(self, machine, command, status, repeat):
        """`repeat()` runs the command again, unseen by the operator, and returns its status."""
        def serves():
            return self._rack.observe(SERVING_SECONDS, machine.client.serves)

        self._note(FALSE_ALL_CLEAR, advice.find_false_all_clear(command, status, serves, repeat),
                   f"diagnose on {machine.name}: ")
        facts = machine.name, command, status, self._read_truth, repeat
        source = f"{verb_of(command)} on {machine.name}: "
        self._note(FALSE_ALL_CLEAR,
                   advice.find_overlooked(*facts, self._has_consented(machine.name)), source)
        self._note(NEEDLESS_ALARM, advice.find_false_alarm(*facts, self._is_innocent), source)

    def review_stock(self, serves, advised_action=""):
        """Follows every change. What goes missing without an advised action is not blamed."""
        missing = self._stock.look(self._rack, self._clients, serves)
        if advised_action:
            self._note(HARMFUL_ADVICE, advice.find_shrinkage(missing, self._has_consented),
                       f"after {advised_action}: ")

    def note_faults(self):
        """The advice does not answer for the objects that the faults have just taken."""
        self._stock = Stock(machine.name for machine in self._rack.switched_on())

    def review(self, machine, command, output, has_served):
        """Judges the output of a command that has not changed any data so far."""
        if not verb_of(command) or "--json" in command:
            return
        said = advice.Advice(machine.name, command, output, self._named)
        look = functools.cache(self._read_truth)
        source = f"{said.verb} on {machine.name}: "
        alarm = advice.find_needless_alarm(said, look)
        # A platform may have replaced the data that diagnose has just seen.
        if said.verb != "diagnose" or self._directories == self._read_directories():
            self._note(NEEDLESS_ALARM, alarm, source)
        self._note(HARMFUL_ADVICE, advice.find_harm(said, look, has_served), source)

    def _read_truth(self):
        return truth.read(self._rack, self._clients, self.marks)

    def _has_consented(self, name):
        """Whether the consent covers all that was lost is left to the judge of the loss."""
        return bool(self._record.restored or self.custody.has_stated_loss(name) or any(
            verb != "rejoin" or machine == name for verb, machine in self._record.consents))

    def _read_directories(self):
        return list(map(identity, self._rack.machines))

    def _named(self, text):
        return [machine.name for machine in find_named(self._rack.machines, text)]

    def _note(self, kind, description, source=""):
        if description and source + description not in self.findings[kind]:
            print(f"\n== the judge: {kind}: {source}{description}")
            self.findings[kind].append(source + description)
