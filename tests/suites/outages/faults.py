"""Makes the events of a plan happen."""

import os
import signal

import backup_job
import damage
import founding
import rejected_flags
import restores
from etcdlab import LabError, aging, check, folder
from etcdlab.machines import SUBNET
from etcdlab.platforms.base import Platform
from etcdlab.waiting import wait_until
from judge import RENAMED, traces_in
from marks import Marks
from plans import PARTITIONS, RESTORES, SEPARATE_RESTORES

ONLINE = {"removed", "voter-added", "learner-added", "nospace", "hung", "elected", "compacted",
          "unpromoted"}
WITHOUT_DAMAGE = {"applied", "started", "promoted", "same-term", "reconnected", "busy", "saved"}
STAYS_OFF = {"gone", "off", "asleep"}
POWER_CUTS = {*STAYS_OFF, *damage.BY_NAME, "reboot", "stopped", "emptied", "wiped", "rollback",
              "restored", "forced", "flag-left", "moved", "renamed", "disk-full", "expired",
              *rejected_flags.BY_FAULT}
BUSY_WRITES = 45
PATIENCE = 30  # seconds; a fault that has no effect by then is reported as such
FORCE = "--force-new-cluster"


def remove_force_flag(machine):
    machine.supervisor.set_flags([flag for flag in machine.supervisor.flags if flag != FORCE])


def has_leader(machine):
    position = machine.client.position()
    return position is not None and position[1] is not None


def junk(machine):
    """Returns the path of the file that fills the machine's disk."""
    return machine.supervisor.disk() / "junk"


def _fill_disk(machine):
    for spare_segment in machine.data.glob("member/wal/*.tmp"):
        spare_segment.unlink()
    disk = os.statvfs(machine.data)
    with open(junk(machine), "ab") as file:
        if disk.f_bavail:
            os.posix_fallocate(file.fileno(), file.tell(), disk.f_bavail * disk.f_frsize)


def _change_members(leader, method, body):
    """etcd rejects a change until all members have been connected for 5 s."""
    before = len(leader.client.member_list())

    def has_changed():
        if leader.client.ask("cluster/member/" + method, body) is not None:
            return True
        return len(leader.client.member_list()) not in (0, before)

    # A leader that removes itself may exit before it responds.
    return bool(leader.rack.observe(PATIENCE, lambda: has_changed() or not leader.runs_etcd()))


def _join_as_learner(machine, leader):
    """Replaces a member of a whole cluster as kubeadm does, but leaves out the promotion."""
    machines = machine.rack.machines
    if (len(machines) == 1 or len(leader.client.member_list()) != len(machines)
            or not all(each.client.serves() for each in machines)):
        return False
    if leader is machine:
        leader = next(each for each in machines if each is not machine)
        founding.make_leader(leader)
    check(_change_members(leader, "remove", {"ID": machine.client.member_id()}),
          f"{machine.name} could not be removed")
    machine.power_off()
    machine.wipe()
    check(_change_members(leader, "add", {"peerURLs": [machine.peer_url], "isLearner": True}),
          f"{machine.name} could not be added as a learner")
    machine.configure(machines, "existing")
    machine.power_on()

    def has_caught_up():
        ahead = leader.client.ask("maintenance/status")
        # After a snapshot, etcd 3.6 serves no client until it has applied another entry.
        leader.client.accepts("probe")
        own = machine.client.ask("maintenance/status")
        return (ahead and own and own.get("isLearner")
                and int(own["header"]["revision"]) >= int(ahead["header"]["revision"]))

    wait_until("the learner to catch up", has_caught_up)
    return True


def _apply_by_mistake(machine):
    """Leaves etcd stopped, as an operator would who has not finished the recovery."""
    machine.run(machine.supervisor.stop_command())
    command = f"etcd-rescue apply {machine.supervisor.data} --yes"
    status, output = machine.run(command)
    print(f"\n{machine.name}# {command}\n{output}[exit {status}]")
    return status == 0


def _promote(learner):
    def is_voter():
        member_id = learner.client.member_id()
        for leader in learner.rack.leaders() if member_id else []:
            leader.client.ask("cluster/member/promote", {"ID": member_id})
            if any(member["ID"] == member_id and not member.get("isLearner")
                   for member in leader.client.member_list()):
                return True
        return False

    if not learner.supervisor.is_wanted():
        learner.supervisor.set_wanted(True)
    return bool(learner.rack.observe(PATIENCE, is_voter))


def _leads_in_term(machine):
    """Returns the term in which the member is the leader, or None."""
    status = machine.client.ask("maintenance/status")
    is_leader = status and status.get("leader") == status["header"]["member_id"]
    return int(status["raftTerm"]) if is_leader else None


def _reach_term_of_others(machine):
    """Restarts a single-member cluster until it has the term of the others' leader.

    Two leaders of one term ignore each other. With different terms, timing decides which gives way.
    """
    others = [each for each in machine.rack.machines if each is not machine]
    observe = machine.rack.observe
    wanted = observe(PATIENCE, lambda: next(filter(None, map(_leads_in_term, others)), None))
    while (term := observe(PATIENCE, lambda: _leads_in_term(machine))) and term < (wanted or 0):
        machine.power_off()
        machine.power_on()
    return wanted is not None and term == wanted


def _awaits_snapshot(machine):
    """Returns whether the leader of an aged cluster is about to overwrite this emptied first node.

    The node founds a cluster with its old IDs, and follows the others as soon as they have a higher
    term. No advice could save the writes that it accepts in those seconds.
    """
    others = [each for each in machine.rack.machines
              if each is not machine and each.runs_etcd() and not each.is_filtered]
    statuses = filter(None, (each.client.ask("maintenance/status") for each in others))
    aged = [each for each in statuses if int(each["raftIndex"]) > aging.SNAPSHOT_COUNT]
    if machine.is_filtered or not machine.runs_etcd() or 2 * len(aged) <= len(machine.rack.machines):
        return False
    term = _leads_in_term(machine)
    return len(machine.client.member_list()) <= 1 and not (term and term in map(_leads_in_term, others))


def _replace_machine(machine):
    machine.supervisor.reinstall()
    machine.open_firewall()
    if not isinstance(machine.supervisor, Platform):
        remove_force_flag(machine)
        rejected_flags.remove(machine, rejected_flags.find(machine))


class Faults:
    def __init__(self, rack, clients, chance):
        self._rack, self._clients, self._chance = rack, clients, chance
        self._asleep = set()  # switched off until the outage is noticed
        self._gone = set()
        self._added = 0
        self.restore = None  # a deliberate one
        self.marks = Marks()

    def inject(self, event):
        """Returns whether the event had an effect."""
        faults = [(fault.name, self._rack.find(fault.member)) for fault in event]
        has_struck = self._strike(faults)
        for name, machine in faults if has_struck else []:
            self.marks.note_fault(name, machine)
        return has_struck

    def _strike(self, faults):
        name, machine = faults[0]
        self._commit_databases()
        if name in PARTITIONS:
            return self._partition(name, [machine for _, machine in faults])
        if name in (*RESTORES, *SEPARATE_RESTORES):
            self.restore = restores.restore(self._rack, self._clients, name,
                                            [machine for _, machine in faults])
            self.marks.discarded = {change.trace for change in self._clients.attempted
                                    if self.restore.discards(change)}
            return True
        if name in ONLINE:
            return self._strike_online(name, machine)
        if name in WITHOUT_DAMAGE:
            return machine.is_on and self._intervene(name, machine)
        return self._strike_offline(faults)

    def wake_up(self):
        """Switches on the machines that were asleep. Afterwards, one that is off is gone."""
        machines = [each for each in self._rack.machines if each in self._asleep - self._gone]
        for machine in machines:
            machine.power_on()
        if machines:
            self._rack.settle()

    def _commit_databases(self):
        """A member without a leader, which may not respond, has nothing new to commit."""
        for machine in self._rack.machines:
            if has_leader(machine):
                machine.client.has_committed()

    def _partition(self, name, minority):
        others = [machine for machine in self._rack.machines if machine not in minority]
        for machine in minority:
            if name == "cut":
                machine.cut_off(others)
            else:
                machine.block_peer_port()
        return bool(self._rack.observe(PATIENCE, lambda: not any(map(has_leader, minority))))

    def _intervene(self, name, machine):
        match name:
            case "applied":
                return _apply_by_mistake(machine)
            case "promoted":
                return _promote(machine)
            case "same-term":
                return _reach_term_of_others(machine)
            case "busy":
                return self._clients.write_to(machine, BUSY_WRITES)
            case "saved":
                return bool(self._rack.observe(PATIENCE, machine.client.serves)
                            and backup_job.run(machine))
            case "started":
                machine.supervisor.set_wanted(True)
                return bool(self._rack.observe(PATIENCE, machine.runs_etcd))
        was_filtered = machine.is_filtered
        machine.open_firewall()
        return was_filtered

    def _strike_online(self, name, machine):
        if name == "hung":
            machine.supervisor.send_signal(signal.SIGSTOP)
            return machine.runs_etcd()
        leaders = self._rack.leaders()
        if not leaders:
            return False
        leader = leaders[0]
        if name == "elected":
            founding.make_leader(machine)
            return True
        if name == "unpromoted":
            return _join_as_learner(machine, leader)
        if name == "compacted":
            return self._compact_past(machine, leader)
        if name == "nospace":
            filler = self._chance.randbytes(16384).hex()
            return not all(leader.client.accepts("filler", filler) for _ in range(500))
        if name == "removed":
            ids = {member.get("name"): member["ID"] for member in leader.client.member_list()}
            member_id = ids.get(machine.supervisor.member_name, "0")
            return _change_members(leader, "remove", {"ID": member_id})
        self._added += 1
        url = f"{self._rack.scheme}://{SUBNET}.{100 + self._added}:2380"
        body = {"peerURLs": [url], "isLearner": name == "learner-added"}
        return _change_members(leader, "add", body)

    def _compact_past(self, machine, leader):
        """The cluster deletes the newest key on this machine, and compacts the deletion away."""
        traces = traces_in(machine.data.glob("member/snap/db"), self._clients)
        keys = [change.key for change in self._clients.acknowledged if change.value in traces]
        if not keys or not self._clients.delete(leader, max(keys)):
            return False
        with leader.open_pipeline() as pipeline:
            aging.compact_past_now(pipeline)
        return True

    def _strike_offline(self, faults):
        """The machines lose power at the same moment, and are damaged while they are off."""
        returning = [machine for name, machine in faults if name == "back" and not machine.is_on]
        for name, machine in faults:
            if name == "back":
                machine.supervisor.hurry()  # The machine may be on, with etcd in a back-off.
        faults = [(name, machine) for name, machine in faults if name != "back"]
        restarting = [machine for name, machine in faults
                      if machine.is_on and name not in STAYS_OFF]
        for _, machine in faults:
            machine.is_on = False
        has_struck = bool(returning)
        for name, machine in faults:
            machine.power_off()
            try:
                self._break(name, machine)
                has_struck = True
            except (*damage.NOTHING_TO_DAMAGE, LabError):
                print(f"== {name}:{machine.name} found nothing to damage")
        for name, machine in faults:
            if machine in restarting:
                machine.power_on()
            if name in ("forced", "flag-left") and machine.runs_etcd():
                has_struck &= bool(self._rack.observe(PATIENCE, machine.client.leads))
            if name == "forced":
                remove_force_flag(machine)
        first = self._rack.machines[0]
        if ("emptied", first) in faults and first.supervisor.grows:
            wait_until("the leader's snapshot", lambda: not _awaits_snapshot(first))
        for machine in returning:
            machine.power_on()
        return has_struck

    def _break(self, name, machine):
        supervisor = machine.supervisor
        match name:
            case "gone":
                self._gone.add(machine)
                _replace_machine(machine)
            case "emptied":
                supervisor.empty()
            case "wiped":
                supervisor.empty()
                supervisor.set_wanted(False)
            case "stopped":
                supervisor.set_wanted(False)
            case "asleep":
                self._asleep.add(machine)
            case "rollback":
                machine.wipe()
                folder.copy_folder(founding.earlier_copy(machine), machine.data / "member")
                machine.adopt_data()
            case "restored":
                founding.restore(founding.earlier_copy(machine) / "snap/db", machine, [machine])
            case "moved":
                (machine.data / "member").rename(machine.data / "member.bak")
            case "renamed":
                machine.data.rename(f"{machine.data}{RENAMED}")
            case "forced" | "flag-left":
                supervisor.set_flags([*supervisor.flags, FORCE])
            case "flag-unknown" | "flag-invalid":
                rejected_flags.add(machine, name)
            case "disk-full":
                _fill_disk(machine)
            case "expired":
                machine.expire_certificates()
            case "reboot" | "off":
                pass
            case _:
                damage.BY_NAME[name](machine.data / "member", self._chance)
