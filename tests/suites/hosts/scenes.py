"""What happens to a cluster. Each scene takes the operator, and ends with a cluster that serves."""

from cluster import BACKUP
from etcdlab import check
from etcdlab.waiting import wait_until


def _wait_for_cause(operator, machine, words):
    """A supervisor needs a moment to start etcd, and a member to notice that it has no leader."""
    def is_named():
        operator.forget()
        operator.type(machine, "etcd-rescue diagnose")
        return operator.has_read(words)
    wait_until(f"a diagnosis with {words!r}", is_named)


def healthy(operator, reads_log=True):
    """diagnose, next and check find the members without an argument."""
    cluster = operator.cluster
    cluster.check_serves(cluster.members)
    for machine in cluster.machines:
        operator.repair(machine)
    operator.complete_cluster(cluster.first.machine)
    operator.type(cluster.first.machine, "etcd-rescue check")
    check(operator.has_read("WAL intact"), "check has not examined the data")
    check(operator.has_read("not available") != reads_log, "diagnose is wrong about etcd's log")


def no_false_alarm(operator):
    """Unlike in `healthy`, the first answer counts."""
    cluster = operator.cluster
    cluster.check_serves(cluster.members)
    status, _ = operator.type(cluster.first.machine, "etcd-rescue diagnose")
    check(status == 0, f"all members serve, but diagnose exits with {status}")


def one_corrupt(operator):
    """The last member's database is corrupt, and its supervisor keeps starting it."""
    cluster = operator.cluster
    broken = cluster.members[-1]
    cluster.corrupt([broken])
    operator.repair(broken.machine)
    check(operator.has_read("its database is corrupt"), "the cause was not named")
    cluster.check_serves(cluster.members)


def corrupt_after_power_cut(operator):
    cluster = operator.cluster
    machine = cluster.first.machine
    machine.power_off()
    cluster.first.zero_root_page()
    machine.boot()
    operator.repair(machine)
    cluster.check_serves(cluster.members)


def two_corrupt(operator):
    cluster = operator.cluster
    cluster.corrupt(cluster.members[1:])
    operator.repair(cluster.first.machine)
    back_to_three(operator)


def two_lost(operator):
    cluster = operator.cluster
    cluster.lose(cluster.members[1:])
    _wait_for_cause(operator, cluster.first.machine, "etcd-rescue apply")
    operator.repair(cluster.first.machine)
    cluster.check_serves(cluster.on_running_machines())


def all_stopped_and_one_recovered(operator):
    """The members share a machine, so the printed steps bring the other two back at once."""
    cluster = operator.cluster
    cluster.stop(cluster.members)
    operator.run(cluster.first.machine, "etcd-rescue apply " + cluster.first.data)
    cluster.check_serves(cluster.members)


def reboot_starts_removed_members(operator):
    """Docker starts the members that a recovery has removed, with their old data."""
    cluster = operator.cluster
    machine = cluster.first.machine
    cluster.stop(cluster.members)
    check(operator.type(machine, "etcd-rescue apply " + cluster.first.data)[0] == 0, "apply has failed")
    machine.power_off()
    machine.boot()
    _wait_for_cause(operator, machine, "removed from its cluster")
    operator.repair(machine)
    cluster.check_serves(cluster.members)


def reboot(operator):
    """The recovered member comes up by itself. """
    cluster = operator.cluster
    cluster.first.machine.power_off()
    cluster.first.machine.boot()
    cluster.check_serves(cluster.on_running_machines())


def reboot_without_restart_policy(operator):
    """The containers stay stopped with intact data, and only need to be started."""
    cluster = operator.cluster
    machine = cluster.first.machine
    machine.power_off()
    machine.boot()
    check(not machine.must("docker ps --quiet"), "a container has started by itself")
    _, answer = operator.type(machine, "etcd-rescue diagnose")
    check("No rescue is needed" in answer.text("plan"), "the intact data was not found: " + answer.gist())
    operator.repair(machine)
    for words in ("mv ", "cp ", "etcd-rescue apply", "etcd-rescue rejoin"):
        check(not operator.has_read(words), f"the data is intact, but a step has {words!r}")
    cluster.check_serves(cluster.members)


def back_to_three(operator):
    cluster = operator.cluster
    cluster.bring_back(cluster.members[1:])
    operator.complete_cluster(cluster.first.machine)
    cluster.check_serves(cluster.members)
    for machine in cluster.machines:
        operator.repair(machine)


def back_to_three_with_an_empty_disk(operator):
    last = operator.cluster.members[-1]
    last.machine.remove(last.data + "/member")
    back_to_three(operator)


def over_quota(operator):
    cluster = operator.cluster
    cluster.fill_quota()
    operator.repair(cluster.first.machine)
    check(operator.has_read("NOSPACE"), "the cause was not named")
    cluster.check_serves(cluster.members)


def live_data_over_quota_without_volume(operator):
    """Only a new container can have a higher quota, and it does not have the old one's layer."""
    cluster = operator.cluster
    machine = cluster.first.machine
    for verb in ("check", "diagnose"):
        operator.forget()
        status, _ = operator.type(machine, "etcd-rescue " + verb)
        check(operator.has_read("in the container's own layer"), verb + " does not mention the layer")
        # With --rm, even a restart deletes the data, which check counts as a problem.
        check(status == 0 or verb == "check" and operator.has_read("--rm"), f"{verb} exits with {status}")
    cluster.fill_quota("/large/$(date +%s%N)")
    count = "get --prefix /large/ --keys-only"
    keys = cluster.first.ask(count)[1]
    operator.repair(machine)
    cluster.check_serves(cluster.members)
    check(cluster.first.ask(count)[1] == keys, "large values were lost")
    operator.forget()
    operator.type(machine, "etcd-rescue diagnose")
    check(not operator.has_read("own layer"), "the new container has no volume")


def _lose_all_but_the_backup(cluster):
    cluster.save_backup()
    cluster.write()
    cluster.give_up_later_writes()
    cluster.stop([cluster.first])
    cluster.lose(cluster.members[1:])


def _check_restored(operator):
    cluster = operator.cluster
    cluster.check_serves(cluster.on_running_machines())
    if len(cluster.members) == 1:
        operator.complete_cluster(cluster.first.machine)
        check(not operator.has_read("etcd-rescue rejoin"), "there never were other members to rejoin")


def restore_without_directory(operator):
    """All data is gone, and the first member has not even its directory."""
    cluster = operator.cluster
    _lose_all_but_the_backup(cluster)
    for member in cluster.members[1:]:
        member.machine.remove(member.data + "/member")
    cluster.first.machine.remove(cluster.first.data)
    operator.repair(cluster.first.machine)
    _check_restored(operator)


def restore_over_data(operator):
    """The runbook's command restores a backup that is older than the data."""
    cluster = operator.cluster
    _lose_all_but_the_backup(cluster)
    operator.run(cluster.first.machine, f"etcd-rescue apply {cluster.first.data} --from {BACKUP}")
    operator.repair(cluster.first.machine)
    _check_restored(operator)


def named_cause(operator, spoil, repair, words):
    """`spoil` keeps etcd from running, for a reason that only a person can remove."""
    cluster = operator.cluster
    cluster.first.machine.run(spoil)
    _wait_for_cause(operator, cluster.first.machine, words)
    cluster.first.machine.must(repair)
    cluster.check_serves(cluster.members)


def after_compose_down(operator):
    """Only the volumes are left. They are found, and belong to one cluster."""
    cluster = operator.cluster
    machine = cluster.first.machine
    machine.must("cd app && docker compose down")
    _, answer = operator.type(machine, "etcd-rescue diagnose")
    check("No rescue is needed" in answer.text("plan"), "the volumes were not compared")
    check(operator.has_read("docker compose up"), "nothing says how to start them")
    machine.must("cd app && docker compose up -d")
    cluster.check_serves(cluster.members)
