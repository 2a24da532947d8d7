"""One round: a healthy cluster, the faults of a plan, the operator's rescue, and its result."""

import dataclasses
import random
import re
import time

import founding
import judge
import plans
import results
from clients import Clients
from consoles import Consoles
from etcdlab import LabError, platforms, versions
from etcdlab.machines import Rack
from etcdlab.supervisors import Kubelet, Systemd
from faults import Faults
from person import Operator

SUPERVISORS = {"kubeadm": Kubelet, "new": Systemd, "existing": Systemd, **platforms.BY_NAME}
ATTEMPTS = 3
MOST_SLOWDOWN = 20  # At about 40, healthy members no longer respond within etcd-rescue's 2 s.
FATAL = re.compile(r'^panic|^fatal|"(fatal|panic)"| [CF] \|')


def _inject_events(plan, rack, clients, chance):
    """Returns the number of events that had an effect."""
    faults, struck = Faults(rack, chance), 0
    for event in plan.events:
        has_struck = faults.inject(event)
        struck += has_struck
        rack.settle(4)
        print(f"== {plans.describe(event)}{'' if has_struck else ' had no effect'}; "
              f"then {clients.write(15)} cluster(s) accepted writes")
    faults.wake_up()
    return struck


def _print_last_log_lines(rack):
    for machine in rack.machines:
        log = machine.path(machine.supervisor.log)
        lines = log.read_text(errors="replace").splitlines() if log.exists() else []
        if lines:
            last = ([line for line in lines if FATAL.search(line)] or lines)[-1]
            print(f"== log of {machine.name}: {last[:300]}")


def _play_on(rack, plan, chance):
    clients = Clients(rack, chance, plan.has_deletions)
    try:
        founding.found_cluster(plan, rack, clients, chance)
    except LabError:
        _print_last_log_lines(rack)
        raise
    struck = _inject_events(plan, rack, clients, chance)
    backup = founding.backup_file(rack) if plan.has_backup else None
    arrival = judge.record_arrival(rack, clients, backup)
    counts = {name: len(disk.traces) for name, disk in arrival.disks.items()}
    print(f"== of {len({change.trace for change in clients.acknowledged})} acknowledged requests, "
          f"the disks have {counts}, and the backup has {len(arrival.backup)}")

    watch = judge.Watch(clients)
    consoles = Consoles(rack, watch)
    record = consoles.record
    record.end = Operator(consoles, chance, plan.visits, backup).rescue(12 if plan.size < 5 else 14)

    converged = record.end == "all healthy" and judge.becomes_whole(rack)
    if not converged:
        record.end = record.end.replace("all healthy", "falsely healthy")
        _print_last_log_lines(rack)
    served = judge.read_served(rack, expects_leader=converged)
    return {"faults": struck, "converged": converged, "second_cluster": watch.second_cluster,
            "most_clusters": watch.most_clusters, **dataclasses.asdict(record),
            **judge.judge_loss(arrival, clients, record, served)}


def _scheduled():
    """Returns for how long this thread has run, and has waited for a processor."""
    with open("/proc/thread-self/schedstat", encoding="ascii") as file:
        return [int(word) for word in file.read().split()[:2]]


def play(text, seed, program, directory):
    """Prints the transcript of a round, and returns its result. `directory` is a mount point."""
    plan, start = plans.parse(text), time.monotonic()
    version = versions.newest(plan.series)
    supervisor = SUPERVISORS[plan.kind]
    print(f"== seed {seed}, etcd {version}: {text}")
    before = _scheduled()
    try:
        with Rack(directory, program, version, plan.size, supervisor) as rack:
            result = _play_on(rack, plan, random.Random(seed))
    except LabError as error:
        result = {"broken": str(error)}
    ran, waited = (now - then for now, then in zip(_scheduled(), before))
    return {"plan": text, "seed": seed, "seconds": round(time.monotonic() - start),
            "slowdown": round(1 + waited / max(ran, 1)), **result}


def play_until_built(text, seed, program, directory):
    """Repeats a round that says nothing about etcd-rescue.

    That is one in which the lab failed, or a bad one on an overloaded machine, where healthy
    members look hung. The last attempt always counts.
    """
    discarded = []
    for _ in range(ATTEMPTS):
        result = {**play(text, seed, program, directory), "discarded": list(discarded)}
        verdict = results.verdict(result)
        if "broken" in result:
            print("== the lab failed: " + result["broken"])
        elif verdict != results.GOOD and result["slowdown"] > MOST_SLOWDOWN:
            print(f"== the machine was {result['slowdown']} times slower than idle: {verdict}")
            discarded.append(verdict)
        else:
            break
    return result
