"""Makes the events of an outage happen: before the operator arrives, and during the rescue."""

import hours
import plans
from faults import POWER_CUTS, Faults
from timeline import Decision, Timeline

WRITES = 15  # after each event


class Undisturbed:
    """Nothing happens during the rescue, and the operator types --yes."""

    has_prompts = False
    interruptions = ()  # the moments at which something has happened

    def is_due(self, _moment):
        return False

    def look(self, _verb, _machine):
        """Returns the Decision that the command is about to make."""

    def note_decision(self, _decision, _accepts_loss=False):
        pass

    def note_rejoined(self, _decision):
        pass

    def note_stated_plan(self):
        pass

    def note_possible_loss(self, _notes):
        pass


class Meanwhile(Undisturbed):
    """Interrupts the rescue, and keeps the timeline for the judge."""

    has_prompts = True

    def __init__(self, rack, clients, chance, outage, backup):
        self._rack, self._clients = rack, clients
        self._faults = Faults(rack, clients, chance)
        self.marks = self._faults.marks
        self._pending = dict(outage.interruptions)
        self.timeline = Timeline(rack, clients, backup)
        self.interruptions = []
        self.struck = 0  # events that had an effect

    def begin(self, events, do_hours_pass):
        for event in events:
            self._strike(event)
        if do_hours_pass:
            hours.let_pass(self._rack, self._clients)
        self._faults.wake_up()

    def is_due(self, moment):
        return moment in self._pending

    def reach(self, moment, here, terminal=None):
        """Strikes with the events of a moment that is due."""
        print(f"\n== meanwhile, at {moment} on {here.name}:")
        self.interruptions.append(moment)
        names = [machine.name for machine in self._rack.machines]
        for event in self._pending.pop(moment):
            self._strike(plans.resolve(event, here.name, names), terminal)
        print("== of the acknowledged requests, " + self.timeline.describe())

    def _strike(self, event, terminal=None):
        if terminal and any(fault.name in POWER_CUTS and fault.member == terminal.machine.name
                            for fault in event):
            terminal.kill()
        if event[0].name == "applied":
            self.timeline.history.note_unreachable(self.timeline.copies())
        with self.timeline.event():
            if event[0].name == "hang-up":
                has_struck = bool(terminal)
                if terminal:
                    terminal.hang_up()
            else:
                has_struck = self._faults.inject(event)
        self.struck += has_struck
        self._rack.settle()
        print(f"== {plans.describe(event)}{'' if has_struck else ' had no effect'}; "
              f"then {self._clients.write(WRITES)} cluster(s) accepted writes")

    def look(self, verb, machine):
        return Decision(verb, machine.name, self.timeline.copies())

    def note_decision(self, decision, accepts_loss=False):
        self.timeline.history.note_decision(decision, accepts_loss)

    def note_rejoined(self, decision):
        self.timeline.history.note_rejoined(decision, self.timeline.copies())

    def note_stated_plan(self):
        self.timeline.history.note_stated_plan(self.timeline.copies())

    def note_possible_loss(self, notes):
        self.timeline.history.note_possible_loss(notes)
