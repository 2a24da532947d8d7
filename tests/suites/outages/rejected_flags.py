"""The flags that etcd rejects at its start: a fault adds one, and the operator removes it."""

from etcdlab.machines import initial_cluster

# By fault: the flag, and what etcd logs about it.
BY_FAULT = {
    "flag-unknown": ("--snapshot-counts=10000", "not defined: -snapshot-counts"),
    "flag-invalid": ("--quota-backend-bytes=8GB", '"8GB" for flag -quota-backend-bytes'),
}
_MESSAGES = dict(BY_FAULT.values())


def add(machine, fault):
    flag, _ = BY_FAULT[fault]
    machine.supervisor.set_flags([*machine.supervisor.flags, flag])


def find(machine):
    """Returns those that are in the machine's manifest or unit."""
    return [flag for flag in machine.supervisor.flags if flag in _MESSAGES]


def remove(machine, flags):
    machine.supervisor.set_flags([flag for flag in machine.supervisor.flags if flag not in flags])


def is_logged(machine):
    """Returns whether etcd has rejected one of its current flags. A stopped etcd may not have."""
    log = machine.path(machine.supervisor.log)
    return log.exists() and any(_MESSAGES[flag] in log.read_text(errors="replace")
                                for flag in find(machine))


def prevent_new_cluster(machine):
    """Returns whether etcd would found an empty cluster if its flags were corrected."""
    lists_only_itself = f"--initial-cluster={initial_cluster([machine])}" in machine.supervisor.flags
    return lists_only_itself and not (machine.data / "member").exists()
