"""PostgreSQL under Patroni on the first two machines of a cluster. Nobody ever restarts it."""

import json

from etcdlab import check
from etcdlab.waiting import wait_until


class Patroni:
    def __init__(self, cluster):
        self._primary, self._replica = cluster.machines[:2]
        self._rows = 0
        for machine in (self._primary, self._replica):
            machine.write("/etc/patroni/config.yml", json.dumps(_configuration(machine, cluster)))
            machine.must("systemctl enable --now patroni")
            if machine is self._primary:
                wait_until("the primary", lambda: _sql(self._primary, "create table kept (n int)")[0] == 0)
        self.check_streams()

    def _find_writable(self):
        machines = [machine for machine in (self._primary, self._replica) if machine.is_on]
        return next((machine for machine in machines
                     if _sql(machine, "insert into kept values (1)")[0] == 0), None)

    def check_writable(self):
        machine = wait_until("a writable database", self._find_writable)
        self._rows += 1
        check(_count(machine) == self._rows, f"the table has {_count(machine)} of {self._rows} rows")

    def check_streams(self):
        self.check_writable()
        wait_until("both databases to have every row", lambda: all(
            _count(machine) == self._rows for machine in (self._primary, self._replica)))


def _sql(machine, statement):
    return machine.run(f"runuser -u postgres -- env -C / psql -Atc '{statement}'")


def _count(machine):
    status, output = _sql(machine, "select count(*) from kept")
    return int(output) if status == 0 else None


def _configuration(machine, cluster):
    version = next(machine.path("/usr/lib/postgresql").iterdir()).name
    return {
        "scope": "test", "name": machine.name,
        "restapi": {"listen": "0.0.0.0:8008", "connect_address": machine.address + ":8008"},
        "etcd3": {"hosts": [each.address + ":2379" for each in cluster.machines]},
        "bootstrap": {"dcs": {"ttl": 20, "loop_wait": 2, "retry_timeout": 5}},
        "postgresql": {
            "listen": "0.0.0.0:5432", "connect_address": machine.address + ":5432",
            "data_dir": "/var/lib/postgresql/test", "bin_dir": f"/usr/lib/postgresql/{version}/bin",
            "pg_hba": ["local all all trust", "host all all all trust", "host replication all all trust"],
            "parameters": {"unix_socket_directories": "/var/run/postgresql"},
            "authentication": {"superuser": {"username": "postgres"},
                               "replication": {"username": "replicator"}}}}
