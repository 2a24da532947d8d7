"""The plan word `job`: the first machine saves snapshots into one directory, whatever etcd serves."""

import time

from etcdlab import check
from etcdlab.waiting import wait_until

DIRECTORY = "/backup"


def has_job(machine):
    return machine.path(DIRECTORY).is_dir()


def files(machine):
    return sorted(machine.path(DIRECTORY).glob("*.db"))


def run(machine):
    """Returns the path of the new snapshot, whose name has the time."""
    def unused_path():
        path = machine.path(DIRECTORY) / time.strftime("etcd-%Y%m%dT%H%M%SZ.db", time.gmtime())
        return None if path.exists() else path

    machine.path(DIRECTORY).mkdir(exist_ok=True)
    path = wait_until("the next second", unused_path)
    status, output = machine.run_etcdctl("snapshot", "save", path)
    check(status == 0, "the backup job has failed: " + output)
    return path
