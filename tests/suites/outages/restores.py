"""Deliberate restores: the cluster's owner goes back to the backup, to be rid of newer writes."""

import dataclasses
import shutil

import founding
from etcdlab import check
from etcdlab.waiting import wait_until
from judge import find_lost, traces_in
from plans import SEPARATE_RESTORES
from statements import covered_by

BACKUP = "/root/wanted.db"


@dataclasses.dataclass
class Restore:
    backup: set  # the traces in the backup
    serial: int  # of the last request before the restore
    old_disks: dict  # the traces on each machine that was not restored
    founders: frozenset = frozenset()  # the machines that were each made a cluster of their own

    def discards(self, change):
        return change.serial <= self.serial and change.trace not in self.backup


def _apply_backup(machine):
    shutil.copy(founding.backup_file(machine.rack), machine.path(BACKUP))
    command = f"etcd-rescue apply {machine.supervisor.data} --from {BACKUP} --yes --accept-loss"
    status, output = machine.run(command)
    print(f"\n{machine.name}# {command}\n{output}[exit {status}]")
    check(status == 0, "the deliberate restore has failed: " + output)


def restore(rack, clients, fault, machines):
    """Stops etcd everywhere, and restores and starts these machines. The others stay stopped."""
    backup = founding.backup_file(rack)
    for machine in rack.machines:
        machine.supervisor.set_wanted(False)
    for machine in rack.switched_on():
        machine.power_off()
        machine.power_on()
    # As etcd's guide has it, a majority is restored with the old list of members, and so keeps IDs.
    members = rack.machines if 2 * len(machines) > len(rack.machines) else machines
    founders = machines if fault in SEPARATE_RESTORES else []
    for machine in machines:
        if fault.endswith("apply-from"):
            _apply_backup(machine)
        else:
            founding.restore(backup, machine, [machine] if founders else members)
    for machine in machines:
        machine.supervisor.set_wanted(True)
    wait_until("the restored cluster", lambda: all(each.client.serves() for each in machines))
    old_disks = {each.name: traces_in(each.data.glob("member/*/*"), clients)
                 for each in rack.machines if each not in machines}
    return Restore(traces_in([backup], clients), clients.serial, old_disks,
                   frozenset(each.name for each in founders))


def _find_rivals(restored, changes, wanted, served):
    """Returns the lost changes of each founder. If none has kept all of its own, there are none."""
    lost = find_lost([change for change in changes if change.serial > restored.serial], wanted,
                     served)
    rivals = {name: {change for change in lost if change.leader == name}
              for name in restored.founders}
    return {} if all(rivals.values()) else rivals


def judge_loss(restored, clients, record, served):
    """etcd must serve the backup and the writes after the restore, whatever was consented to.

    The writes that the restore discards are still on the old members. Replacing such a member
    needs a stated loss. So does replacing a member that was restored as a cluster of its own.
    """
    if served is None:
        return {"loss": "nothing served", "lost": 0}
    discarded = set(filter(restored.discards, clients.attempted))
    wanted = [change for change in clients.attempted if change not in discarded]
    rivals = _find_rivals(restored, clients.acknowledged, wanted, served)
    unwanted = discarded.union(*rivals.values())
    expected = {change.key: change for change in clients.acknowledged if change not in unwanted}
    wrong = find_lost(expected.values(), wanted, served)
    wrong |= {change for change in discarded if change.value and served.get(change.key) == change.value}

    def is_stated(name):
        return any(verb == "compare" or machine == name for verb, machine in record.consents)

    given_up = {name: {change for change in discarded if change.trace in traces}
                for name, traces in restored.old_disks.items()} | rivals
    unstated = set()
    for name in filter(given_up.get, given_up):
        newest = {change.key: change for change in sorted(given_up[name], key=lambda it: it.serial)}
        missed = {change for change in newest.values() if served.get(change.key) != change.value}
        notes = [note for note in record.notes if name in note.machines]
        if not is_stated(name) and not (notes and missed == covered_by(notes, missed, served)):
            unstated |= given_up[name]
    if wrong:
        loss, lost = "restore undone", wrong
    elif unstated:
        loss, lost = "unstated", unstated
    else:
        lost = set().union(*given_up.values())
        loss = "consented" if lost else "none"
    return {"loss": loss, "lost": len({change.key for change in lost}),
            "of": len({change.key for change in clients.attempted}), "came_back": []}
