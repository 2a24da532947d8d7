"""Notices a step after which etcd serves fewer objects, even if a later step brings them back."""

import collections

import truth
from clients import PREFIX


class Stock:
    """The objects that each machine has had. The judge of the loss covers machines that return."""

    def __init__(self, names):
        self._had = {name: set() for name in names}  # traces
        self._lacked = collections.defaultdict(set)  # keys that the machine's cluster did not serve

    def note_files(self, name, traces):
        if name in self._had:
            self._had[name] |= traces

    def note_cluster(self, keys, members, clients):
        """Returns, by machine, its objects that this serving cluster lacks for the first time.

        `members()` returns the names of the cluster's machines, which takes time.
        """
        missing = {name: truth.find_missing(had, clients.acknowledged, clients.attempted, keys)
                   - self._lacked[name] for name, had in self._had.items()}
        if not any(missing.values()):
            return {}
        found = {name: missing[name] for name in sorted(members()) if missing.get(name)}
        for name, lacked in found.items():
            self._lacked[name] |= lacked
        return found

    def look(self, rack, clients, serves):
        """Reads the disks and, if a cluster `serves`, its keys. Returns what `note_cluster` does."""
        found = {}
        with clients.paused():
            for machine in rack.switched_on():
                self.note_files(machine.name, truth.read_wanted_traces(machine))
            for leader in rack.leaders() if serves else []:
                if (keys := leader.client.read_prefix(PREFIX)) is not None:
                    found |= self.note_cluster(
                        keys, lambda leader=leader: truth.read_cluster(leader).members, clients)
        return found
