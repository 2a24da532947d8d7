"""The plan word `hours`: a serving cluster moves on while some of its members are away."""

from clients import PREFIX
from etcdlab import LabError, aging
from judge import data_files, traces_in

RECENT_KEYS = 3  # of each disk


def _recent_keys(rack, clients, served):
    """Returns the keys of each disk's newest values, among those that the cluster still serves."""
    keys = set()
    for machine in rack.machines:
        traces = traces_in(data_files(machine.data / "member"), clients)
        shared = [change.key for change in clients.acknowledged
                  if change.value in traces and change.key in served]
        keys.update(shared[-RECENT_KEYS:])
    return sorted(keys)


def let_pass(rack, clients):
    """Each serving cluster replaces recent keys, as a CronJob does, and compacts its history."""
    for leader in rack.leaders():
        if not leader.client.serves():
            continue
        keys = _recent_keys(rack, clients, leader.client.read_prefix(PREFIX) or {})
        if not all(clients.delete(leader, key) for key in keys):
            continue
        try:
            with leader.open_pipeline() as pipeline:
                aging.compact_past_now(pipeline)
        except OSError as error:
            raise LabError(f"the cluster could not be compacted: {error}") from error
        print(f"== hours pass: the cluster of {leader.name} deletes {len(keys)} keys, and compacts")
