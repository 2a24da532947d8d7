"""What is true at one moment of a rescue, according to the disks, real etcd and the faults."""

import dataclasses
import fnmatch

import backup_job
from clients import PREFIX
from judge import data_files, find_directories, find_lost, values_in
from leftovers import is_leftover
from marks import APPLIED, DAMAGED, FORKED, RESTORED

# Relative to the data directory. OpenShift and K3s make the archives when a member was removed.
ARCHIVES = ("member-removed-archive-*", "../etcd-old-*/member")
ASIDES = ("member.*", "before-rejoin-*/member", *ARCHIVES)


@dataclasses.dataclass
class Member:
    """The data directory of a machine that is switched on."""
    traces: set  # also of requests that failed, which no program can tell from the others
    marks: frozenset = frozenset()
    sees_keys: bool = True  # whether a program on this machine can read the others' keys
    knows: frozenset = frozenset()  # the machines that it can reach, and has a reason to ask
    backups: frozenset = frozenset()  # the traces in the files of its backup job


@dataclasses.dataclass
class Aside:
    """A directory with a member's files that etcd does not use."""
    traces: set
    is_given_up: bool = False  # by a restore, by a rejoin that has finished, or months ago
    is_unfinished: bool = False  # The rejoin that has moved it was interrupted.


@dataclasses.dataclass
class Cluster:
    members: set  # the names of the voters that run, and have this cluster's leader
    voters: int
    keys: dict
    serves: bool = True  # It has a quorum, and no alarm.


def find_missing(traces, changes, attempted, keys):
    """Returns the objects that a copy with these traces has, and that a cluster has lost."""
    newest = {change.key: change for change in changes if change.trace in traces}
    return {change.key for change in find_lost(newest.values(), attempted, keys)
            if change.key not in keys}


@dataclasses.dataclass
class Truth:
    changes: list  # all that were attempted, oldest first
    members: dict  # by machine name
    clusters: list  # one for each leader
    asides: dict = dataclasses.field(default_factory=dict)  # by (machine name, directory)
    excused: set = dataclasses.field(default_factory=set)  # traces of failed and discarded requests

    def _changes_in(self, traces):
        return [change for change in self.changes if change.trace in traces]

    def _has_more(self, traces, other, keys=None):
        """Returns whether `traces` has a change that the other copy has neither kept nor replaced.

        `keys` are those that the other copy serves. By default, they are derived from its traces.
        """
        if keys is None:
            keys = {change.key: change.value for change in self._changes_in(other)}
        return bool(find_lost(self._changes_in(traces - other), self.changes, keys))

    def _traces_of(self, names):
        return set().union(*(self.members[name].traces for name in names))

    def _is_behind(self, name, others, keys=None):
        member = self.members[name]
        if name in others:
            return True
        if member.marks & {FORKED, RESTORED}:
            return False
        if any(RESTORED in self.members[each].marks for each in others):
            return False
        # The WAL of a repaired member may still have the bytes of a key that the repair has lost.
        trusted = [each for each in others if keys is None or not self.members[each].marks]
        return not self._has_more(member.traces, self._traces_of(trusted), keys)

    def only_lags(self, name):
        """Returns whether there is one cluster, and its history has all of the member's data."""
        if len(self.clusters) != 1 or name not in self.members or not self.members[name].traces:
            return False
        return self._is_behind(name, self.clusters[0].members, self.clusters[0].keys)

    def _rivals_aside(self):
        return [aside.traces for aside in self.asides.values() if not aside.is_given_up]

    def has_one_history(self):
        """Returns whether the only cluster, or without a leader an intact disk, has everything."""
        def has_everything(names, keys=None):
            return (all(self._is_behind(name, names, keys)
                        for name, member in self.members.items() if member.traces)
                    and not any(self._has_more(traces, self._traces_of(names), keys)
                                for traces in self._rivals_aside()))

        if self.clusters:
            first, *others = self.clusters
            return not others and has_everything(first.members, first.keys)
        return any(has_everything({name}) for name, member in self.members.items()
                   if member.traces and DAMAGED not in member.marks)

    def needs_to_keep_running(self, names):
        """Returns whether the only cluster has an intact majority that depends on these members.

        A cluster may be stopped for a rival copy that has all of its changes.
        """
        if len(self.clusters) != 1 or not self.clusters[0].serves:
            return False
        cluster, = self.clusters
        intact = {name for name in cluster.members if DAMAGED not in self.members[name].marks}
        if 2 * len(intact) <= cluster.voters or 2 * len(intact - names) > cluster.voters:
            return False
        rivals = [member.traces for name, member in self.members.items()
                  if member.traces and not self.only_lags(name)] + self._rivals_aside()
        return all(self._has_more(set(cluster.keys.values()), rival) for rival in rivals)

    def _cluster_of(self, name):
        return next((each for each in self.clusters if each.serves and name in each.members), None)

    def _witnesses(self, name, reads_backups):
        """Returns the traces of each copy on that machine that was neither given up nor archived."""
        found = {directory: aside.traces for (machine, directory), aside in self.asides.items()
                 if machine == name and not aside.is_given_up
                 and not any(fnmatch.fnmatch(directory, each) for each in ARCHIVES)}
        return found | ({backup_job.DIRECTORY: self.members[name].backups} if reads_backups else {})

    def find_witness(self, name, reads_backups):
        """Returns a copy on that machine with objects that its cluster lost by accident, or None."""
        cluster = self._cluster_of(name)
        for label, traces in self._witnesses(name, reads_backups).items() if cluster else []:
            if find_missing(traces - self.excused, self.changes, self.changes, cluster.keys):
                return label
        return None

    def find_second_cluster(self, name):
        """Returns a machine of another serving cluster that this one could find, or None."""
        own = self._cluster_of(name)
        others = {member for each in self.clusters if own and each.serves and each is not own
                  for member in each.members - own.members}
        return min(others & self.members[name].knows, default=None) if others else None

    def has_lost_nothing(self, name):
        """Returns whether the member serves in the only cluster, and no other copy has more."""
        if len(self.clusters) != 1 or not self._cluster_of(name):
            return False
        return self.has_one_history() and not self.find_witness(name, reads_backups=True)

    def is_whole(self):
        """Returns whether the running machines, and only they, are the voters of one cluster."""
        return [(each.members, each.voters) for each in self.clusters if each.serves] == [
            (set(self.members), len(self.members))]

    def is_older(self, name, directory):
        """Returns whether putting that directory back would return the member to an older state."""
        aside = self.asides.get((name, directory))
        if not aside or aside.is_unfinished:
            return False
        written = {change.trace for change in self.changes}
        return self._has_more(written if aside.is_given_up else self.members[name].traces,
                              aside.traces)


def _read_asides(machine):
    for name, directory in find_directories(machine, ASIDES).items():
        is_unfinished = (directory.parent / "unfinished").exists()
        is_given_up = not is_unfinished and ("before-" in name or ".replaced" in name
                                             or is_leftover(directory))
        yield (machine.name, name), Aside(values_in(data_files(directory)), is_given_up,
                                          is_unfinished)


def read_wanted_traces(machine):
    """Returns the traces in the member's data, and in the copies that were not given up."""
    return values_in(data_files(machine.data / "member")).union(
        *(aside.traces for _, aside in _read_asides(machine) if not aside.is_given_up))


def read_cluster(leader):
    voters = {each["ID"] for each in leader.client.member_list() if not each.get("isLearner")}
    positions = {(voter, leader.client.member_id()) for voter in voters}
    keys = leader.client.read_prefix(PREFIX)

    def follows(machine):
        """A member of another history can have the same IDs, and accept this leader."""
        return machine is leader or (machine.client.position() in positions
                                     and machine.client.read_prefix(PREFIX) == keys)

    return Cluster({each.name for each in filter(follows, leader.rack.switched_on())}, len(voters),
                   keys or {}, keys is not None and leader.client.serves())


def _sees_keys(machine):
    """The members of some platforms serve clients only on their loopback addresses."""
    listens = [flag for flag in machine.supervisor.flags if flag.startswith("--listen-client-urls")]
    is_local = any("127.0.0.1" in flag and "," not in flag for flag in listens)
    return not machine.is_filtered and not is_local


def _read_acquaintances(machine, marks, lists):
    """`lists` has the peer URLs of the members of each leader's cluster."""
    def knows(other):
        return (APPLIED in marks or any({machine.peer_url, other.peer_url} <= each for each in lists)
                or any(flag.startswith("--initial-cluster=") and other.peer_url in flag
                       for flag in machine.supervisor.flags))

    return frozenset(other.name for other in machine.rack.switched_on()
                     if not machine.is_filtered and not other.is_filtered and knows(other))


def read(rack, clients, marks):
    with clients.paused():
        machines, leaders = rack.switched_on(), rack.leaders()
        lists = [{url for member in leader.client.member_list() for url in member["peerURLs"]}
                 for leader in leaders]
        members = {each.name: Member(values_in(data_files(each.data / "member")), marks.of(each),
                                     _sees_keys(each),
                                     _read_acquaintances(each, marks.of(each), lists),
                                     frozenset(values_in(backup_job.files(each))))
                   for each in machines}
        failed = {change.trace for change in set(clients.attempted) - set(clients.acknowledged)}
        return Truth(list(clients.attempted), members, list(map(read_cluster, leaders)),
                     dict(aside for each in machines for aside in _read_asides(each)),
                     failed | marks.discarded)
