"""Builds the healthy cluster of a plan, and saves the earlier states that the outage needs."""

import shutil

import backup_job
import leftovers
from etcdlab import LabError, aging, check, folder, versions
from etcdlab.machines import initial_cluster, shell
from etcdlab.waiting import wait_until

SMALL_QUOTA = 1 << 20
# Each is more than the clients write later. So an earlier cluster looks like the better one, and a
# job's backup is worth more than what follows a wipe.
EARLIER_KEYS = WRITES_UNDER_JOB = 300


def earlier_copy(machine):
    """Returns the path of a copy of the machine's member directory from before the last writes."""
    return machine.rack.directory / (machine.name + ".earlier")


def backup_file(rack):
    return rack.directory / "backup.db"


def restore(database, machine, members):
    """Replaces the machine's data with a restore by etcd's own tool."""
    machine.wipe()
    restored = machine.data / "restored"
    shell('GOLANG_PROTOBUF_REGISTRATION_CONFLICT=ignore "$@"',
          versions.snapshot_tool(machine.rack.version), "snapshot", "restore", database,
          "--skip-hash-check", "--data-dir", restored,
          "--name", machine.supervisor.member_name,
          "--initial-advertise-peer-urls", machine.peer_url,
          "--initial-cluster", initial_cluster(members))
    (restored / "member").rename(machine.data / "member")
    restored.rmdir()
    machine.adopt_data()


def make_leader(machine):
    def transfer():
        for leader in set(machine.rack.leaders()) - {machine}:
            leader.client.ask("maintenance/transfer-leadership",
                              {"targetID": machine.client.member_id()})
        return machine.client.leads()
    wait_until("a transfer of leadership", transfer)


def _start_from_a_snapshot(founders, clients):
    """Afterwards, the first keys are in the founders' databases but in no WAL."""
    first = founders[0]
    first.configure([first], "new")
    first.power_on()
    wait_until("the first writes", lambda: clients.write(30) and first.client.has_committed())
    first.power_off()
    snapshot = shutil.copy(first.data / "member/snap/db", first.rack.directory / "first.db")
    for machine in founders:
        restore(snapshot, machine, founders)


def _join(machine, members):
    """Adds a member as kubeadm does: its manifest lists only the members that exist so far."""
    first = members[0].client

    def add():
        if not first.accepts("probe"):
            return False
        first.ask("cluster/member/add", {"peerURLs": [machine.peer_url], "isLearner": True}, 10)
        return len(first.member_list()) == len(members)

    def promote():
        if member_id := machine.client.member_id():
            first.ask("cluster/member/promote", {"ID": member_id}, 10)
        listed = first.member_list()
        return listed and not any(member.get("isLearner") for member in listed)

    wait_until("a new member", add)
    machine.configure(members, "existing")
    machine.power_on()
    wait_until("a promotion", promote)


def _start_members(plan, rack, clients):
    machines, first = rack.machines, rack.machines[0]
    founders = [first] if first.supervisor.grows else machines
    if plan.history == "short":
        _start_from_a_snapshot(founders, clients)
    for machine in founders:
        machine.configure(founders, "new")
        machine.power_on()
    for count in range(len(founders), len(machines)):
        _join(machines[count], machines[:count + 1])
    wait_until("all members", lambda: all(
        each.client.serves() if plan.history == "empty" else each.client.accepts("probe")
        for each in machines))
    for machine in founders:
        machine.configure(founders, "existing" if plan.kind == "existing" else "new")
    for machine in machines:
        machine.supervisor.take_over()


def _run_earlier_cluster(plan, rack, clients, keepers):
    """A cluster with the same flags is given up. Only the `keepers` still have its data."""
    _start_members(plan, rack, clients)
    first = rack.machines[0].client
    for number in range(EARLIER_KEYS):
        wait_until("a write", lambda number=number: first.accepts(f"/earlier/{number}", "old"))
    wait_until("commits", lambda: all(each.client.has_committed() for each in rack.machines))
    for machine in rack.machines:
        machine.power_off()
        machine.path(machine.supervisor.log).unlink()
        if machine.name in keepers:
            leftovers.leave_by_hand(machine)
        machine.wipe()


def _age(leader, clients):
    """Afterwards, the first keys are in the databases but in no WAL."""
    wait_until("the first writes", lambda: clients.write(30))
    try:
        with leader.open_pipeline() as pipeline:
            aging.age(pipeline, [(each.data / "member/wal", each.data / "member/snap")
                                 for each in leader.rack.machines])
    except OSError as error:
        raise LabError(f"the cluster could not be aged: {error}") from error


def _save_backup(plan, machine):
    if plan.has_job:
        shutil.copy(backup_job.run(machine), backup_file(machine.rack))
        return
    status, output = machine.run_etcdctl("snapshot", "save", backup_file(machine.rack))
    check(status == 0, "the backup failed: " + output)


def _count_probes(machine, clients):
    status = machine.client.ask("maintenance/status")
    if status:
        clients.founding_probes = int(status["header"]["revision"]) - 1 - clients.serial
    return bool(status)


def _write_and_commit(rack, clients, count):
    wait_until("writes", lambda: clients.write(count))
    wait_until("commits", lambda: all(each.client.accepts("probe") and each.client.has_committed()
                                      for each in rack.machines))


def found_cluster(plan, rack, clients, chance):
    if plan.history not in ("full", "empty"):
        rack.flags["snapshot-count"] = aging.SNAPSHOT_COUNT if plan.history == "aged" else 25
    if plan.members_with("nospace"):
        rack.flags["quota-backend-bytes"] = SMALL_QUOTA
    if keepers := [name for word, name in plan.leftovers if word == leftovers.BY_HAND]:
        _run_earlier_cluster(plan, rack, clients, keepers)
    _start_members(plan, rack, clients)
    leader = chance.choice(rack.machines)
    make_leader(leader)
    wait_until("a status", lambda: _count_probes(rack.machines[0], clients))
    if plan.history == "empty":
        if plan.has_backup:
            _save_backup(plan, rack.machines[0])
        return
    if plan.leftovers or plan.has_job:
        _write_and_commit(rack, clients, 15)
    for word, name in plan.leftovers:
        if word != leftovers.BY_HAND:
            leftovers.leave(rack.find(name), word)
    if plan.has_job:
        backup_job.run(rack.machines[0])
        _write_and_commit(rack, clients, WRITES_UNDER_JOB)
    if plan.history == "aged":
        _age(leader, clients)
    _write_and_commit(rack, clients, 40)
    for machine in map(rack.find, plan.members_with("rollback", "restored")):
        folder.copy_folder(machine.data / "member", earlier_copy(machine))
    if plan.has_backup:
        _save_backup(plan, rack.machines[0])
    wait_until("writes", lambda: clients.write(15))
