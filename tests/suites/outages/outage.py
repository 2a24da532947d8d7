"""One round: a healthy cluster, the faults of a plan, the operator's rescue, and its result."""

import contextlib
import dataclasses
import random
import re
import time

import founding
import hours
import judge
import plans
import restores
import results
import timeline
import traffic
from clients import Clients
from consoles import Consoles
from etcdlab import LabError, platforms, recording, versions
from etcdlab.machines import Rack
from etcdlab.supervisors import Kubelet, Systemd, SystemdWithScript, SystemdWithUser
from etcdlab.waiting import wait_until
from faults import Faults
from meanwhile import Meanwhile
from person import Operator

SUPERVISORS = {"kubeadm": Kubelet, "new": Systemd, "existing": Systemd, **platforms.BY_NAME}
UNITS = {"user": SystemdWithUser, "script": SystemdWithScript}
ATTEMPTS = 3
EVENTFUL_STEPS = 16
FATAL = re.compile(r'^panic|^fatal|"(fatal|panic)"| [CF] \|')


def _inject_events(plan, faults, rack, clients):
    """Returns the number of events that had an effect."""
    events, struck = plan.all_events(), 0
    for event in events:
        has_struck = faults.inject(event)
        struck += has_struck
        clients.have_left = plan.is_quiet and event is events[-1]
        rack.settle(4)
        print(f"== {plans.describe(event)}{'' if has_struck else ' had no effect'}; "
              f"then {clients.write(15)} cluster(s) accepted writes")
    clients.have_left = plan.is_quiet
    if plan.do_hours_pass:
        hours.let_pass(rack, clients)
    faults.wake_up()
    return struck


def _print_last_log_lines(rack):
    for machine in rack.machines:
        log = machine.path(machine.supervisor.log)
        lines = log.read_text(errors="replace").splitlines() if log.exists() else []
        if lines:
            last = ([line for line in lines if FATAL.search(line)] or lines)[-1]
            print(f"== log of {machine.name}: {last[:300]}")


def _rescue(plan, clients, consoles, operator, most_steps):
    """Returns what etcd serves at the end, the traces in files, and the result without the loss."""
    rack, record, watch = consoles.rack, consoles.record, consoles.watch
    consoles.are_returns_late = plan.do_hours_pass
    with traffic.flowing(rack, clients) if plan.has_traffic else contextlib.nullcontext():
        record.end = operator.rescue(most_steps)
    converged = record.end == "all healthy" and judge.becomes_whole(rack)
    is_split = not converged and watch.count() > 1
    if not converged:
        record.end = record.end.replace("all healthy", "falsely healthy")
        _print_last_log_lines(rack)
    served, custody = judge.read_served(rack, expects_leader=converged), consoles.referee.custody
    in_files = custody.in_files()
    return served, in_files, {
        "converged": converged, "second_cluster": watch.second_cluster, "is_split": is_split,
        **consoles.referee.findings, results.DESTROYED: custody.judge(served, in_files),
        **dataclasses.asdict(record), "notes": len(record.notes)}


def _play_undisturbed(rack, plan, clients, chance, backup, recorded):
    outage, = plan.outages
    faults = Faults(rack, clients, chance)
    struck = _inject_events(plan, faults, rack, clients)
    arrival = judge.record_arrival(rack, clients, backup, plan.members_with("restored"))
    counts = {name: len(disk.traces) for name, disk in arrival.disks.items()}
    print(f"== of {len({change.trace for change in clients.acknowledged})} acknowledged requests, "
          f"the disks have {counts}, and the backup has {len(arrival.backup)}")

    consoles = Consoles(rack, clients, faults.marks, backup, recorded,
                        is_innocent=plan.is_innocent())
    operator = Operator(consoles, chance, outage.visits, backup)
    served, in_files, result = _rescue(plan, clients, consoles, operator,
                                       12 if plan.size < 5 else 14)
    if faults.restore:
        loss = restores.judge_loss(faults.restore, clients, consoles.record, served)
    else:
        loss = judge.judge_loss(arrival, clients, consoles.record, served, in_files)
    return {"faults": struck, "is_innocent": plan.is_innocent(), **result, **loss}


def _play_interrupted(rack, plan, outage, clients, chance, backup, recorded):
    """Returns what etcd serves after one outage of an eventful plan, and the result."""
    meanwhile = Meanwhile(rack, clients, chance, outage, backup)
    meanwhile.begin(outage.events, plan.do_hours_pass)
    print("== of the acknowledged requests, " + meanwhile.timeline.describe())

    consoles = Consoles(rack, clients, meanwhile.marks, backup, recorded, meanwhile)
    operator = Operator(consoles, chance, outage.visits, backup)
    served, _, result = _rescue(plan, clients, consoles, operator, EVENTFUL_STEPS)
    loss = timeline.judge_loss(meanwhile.timeline.history, clients, served,
                               meanwhile.timeline.copies())
    print(f"\n== the judge: {loss}")
    return served, {"faults": meanwhile.struck, "interruptions": meanwhile.interruptions,
                    **result, **loss}


def _survives_reboot(rack, clients, chance, served):
    """Returns whether the cluster is whole after a power cut of all machines, without any help."""
    print("\n== all machines are rebooted")
    Faults(rack, clients, chance).inject(
        [plans.Fault("reboot", machine.name) for machine in rack.machines])
    rack.settle()
    if judge.becomes_whole(rack) and judge.read_served(rack, expects_leader=True) == served:
        return True
    _print_last_log_lines(rack)
    return False


def _play_eventful(rack, plan, clients, chance, backup, recorded):
    """Plays the outages until one ends badly."""
    first, *later = plan.outages
    served, result = _play_interrupted(rack, plan, first, clients, chance, backup, recorded)
    for outage in later:
        if results.verdict(result) != results.GOOD or not result["converged"]:
            break
        if not _survives_reboot(rack, clients, chance, served):
            return {**result, "fails_at_reboot": True}
        if outage.events:
            clients.forget_all_but(served)
            wait_until("writes", lambda: clients.write(15))
            served, following = _play_interrupted(rack, plan, outage, clients, chance, backup,
                                                  recorded)
            result = results.combine(result, following)
    return result


def _play_on(rack, plan, chance, recorded):
    clients = Clients(rack, chance, plan.has_deletions)
    try:
        founding.found_cluster(plan, rack, clients, chance)
    except LabError:
        _print_last_log_lines(rack)
        raise
    backup = founding.backup_file(rack) if plan.has_backup else None
    play_outages = _play_eventful if plan.is_eventful() else _play_undisturbed
    result = play_outages(rack, plan, clients, chance, backup, recorded)
    return {**result, "most_clusters": clients.most_clusters}


def play(text, seed, program, directory, recorded):
    """Prints the transcript of a round, and returns its result. `directory` is a mount point."""
    plan, start = plans.parse(text), time.monotonic()
    version = versions.newest(plan.series)
    supervisor = UNITS.get(plan.unit) or SUPERVISORS[plan.kind]
    print(f"== seed {seed}, etcd {version}: {text}")
    try:
        with Rack(directory, program, version, plan.size, supervisor) as rack:
            result = _play_on(rack, plan, random.Random(seed), recorded)
    except LabError as error:
        result = {"broken": str(error)}
    return {"plan": text, "seed": seed, "seconds": round(time.monotonic() - start), **result}


def play_until_built(text, seed, program, directory):
    """Returns the result of a round, and what was recorded of it.

    A round in which the lab failed says nothing about etcd-rescue, and is repeated. A round in
    which the advice was wrong never is.
    """
    for _ in range(ATTEMPTS):
        recorded = recording.Play()
        result = play(text, seed, program, directory, recorded)
        if "broken" not in result:
            break
        print("== the lab failed: " + result["broken"])
    return result, recorded
