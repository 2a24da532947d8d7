"""An etcd cluster on machines, as the test itself damages and examines it."""

import dataclasses
import json
import struct

from etcdlab import check
from etcdlab.waiting import wait_until
from machine import Machine

BACKUP = "/root/backup.db"
QUOTA = 4 << 20
PAGE_SIZE = 4096


@dataclasses.dataclass
class Member:
    name: str
    machine: Machine
    data: str  # on the machine
    etcdctl: str
    start: str
    stop: str
    data_for_etcdctl: str = ""  # if that runs in a container
    destroy: str = ""  # if it shares its machine with other members
    is_lost: bool = False  # The operator knows that.

    def ask(self, words):
        return self.machine.run(f"{self.etcdctl} --command-timeout=10s {words}")

    def zero_root_page(self):
        with self.machine.path(self.data + "/member/snap/db").open("r+b") as database:
            metas = [struct.unpack_from("<Q24xQ", database.read(PAGE_SIZE), 32) for _ in range(2)]
            root, _ = max(metas, key=lambda meta: meta[1])
            database.seek(root * PAGE_SIZE)
            database.write(bytes(PAGE_SIZE))


class Cluster:
    def __init__(self, members):
        self.members = members
        self.first = members[0]
        self.machines = list(dict.fromkeys(member.machine for member in members))
        self._written = {}
        self._in_backup = {}
        self.write()

    def write(self):
        """Waits until the first member accepts a write, which must never be lost."""
        key, value = f"/kept/{len(self._written)}", f"value-{len(self._written)}"
        wait_until("a write", lambda: self.first.ask(f"put {key} {value}")[0] == 0)
        self._written[key] = value

    def check_serves(self, members):
        """Checks that exactly these members vote, and that each has every acknowledged write."""
        self.write()
        for member in members:
            wait_until(f"a read from {member.name}", lambda m=member: m.ask("get /kept/0")[0] == 0)
            lines = member.ask("get --prefix /kept/")[1].split()
            found = dict(zip(lines[::2], lines[1::2]))
            check(found == self._written, f"{member.name} has {found}, and not {self._written}")
        listed = json.loads(self.first.ask("member list -w json")[1])["members"]
        voters = sorted(each.get("name", "") for each in listed if not each.get("isLearner"))
        check(voters == sorted(member.name for member in members), f"the voters are {voters}")

    def on_running_machines(self):
        return [member for member in self.members if member.machine.is_on]

    def stop(self, members):
        for member in members:
            member.machine.must(member.stop)

    def corrupt(self, members):
        """Afterwards their supervisors try to start them."""
        self.stop(members)
        for member in members:
            member.zero_root_page()
            member.machine.run(member.start)

    def lose(self, members):
        for member in members:
            if member.destroy:
                member.machine.must(member.destroy)
            else:
                member.machine.power_off()
            member.is_lost = True

    def bring_back(self, members):
        for member in members:
            if not member.machine.is_on:
                member.machine.boot()
            member.is_lost = False

    def fill_quota(self, key="/large"):
        """`key` is expanded by the shell for each write."""
        overwrite = f"{self.first.etcdctl} put {key} $(head -c 90000 /dev/urandom | base64 -w0)"
        output = self.first.machine.must(f"while {overwrite} > /dev/null; do :; done")
        check("database space exceeded" in output, "the writes fail for another reason: " + output)

    def save_backup(self):
        first = self.first
        first.machine.must(f"{first.etcdctl} snapshot save {first.data_for_etcdctl or first.data}/saved"
                           f" && mv {first.data}/saved {BACKUP}")
        self._in_backup = dict(self._written)

    def give_up_later_writes(self):
        self._written = dict(self._in_backup)
