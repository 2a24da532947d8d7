"""The cluster's clients. They write to every cluster that has a leader, and record each change."""

import dataclasses
import random
import re
import threading

from etcdlab.gateway import encode, put_request

PREFIX = "/data/"
# Every value is unique, and can be found in a database or a WAL without parsing the file.
VALUE = re.compile(rb"<\d{5}:[0-9a-f]{240}>")


@dataclasses.dataclass(frozen=True)
class Change:
    serial: int
    key: str
    value: str | None  # None for a deletion
    trace: str  # a disk that has these bytes has the change
    leader: str  # the name of the machine that received the request
    is_background: bool = False  # sent by traffic.py


class Clients:
    def __init__(self, rack, chance, do_delete):
        self._rack, self._chance, self._do_delete = rack, chance, do_delete
        self.serial = 0
        self.have_left = False  # `write` then only counts the clusters that would accept requests
        self.most_clusters = 0  # that have accepted writes at the same time
        self.founding_probes = 0  # the lab's own writes before the first request
        self.attempted = []  # oldest first; a request that failed may still have taken effect
        self.acknowledged = []  # oldest first
        self._turn = threading.RLock()  # Requests take turns, so that their serials are in order.
        self._background_keys = {}  # the key of each background request, by leader

    def paused(self):
        """Returns a context in which no other thread sends a request."""
        return self._turn

    def write(self, count):
        """Sends `count` requests to each leader. Returns the number that accepted them all."""
        def accepts(leader):
            return leader.client.serves() if self.have_left else self.write_to(leader, count)

        clusters = sum(accepts(leader) and leader.client.leads() for leader in self._rack.leaders())
        self.most_clusters = max(self.most_clusters, clusters)
        return clusters

    def write_to(self, machine, count):
        """Returns whether the machine's cluster accepted all of `count` requests."""
        return all(self._request(machine, number) for number in range(count))

    def write_in_background(self, leader, connection):
        """Creates, updates or replaces a key. Touching the other keys would hide their loss."""
        with self._turn:
            earlier = self._background_keys.setdefault(leader, [])
            key, value = self._next_record(random.Random(self.serial))
            if len(earlier) % 3 == 1:
                key = earlier[-1]
            deleted = earlier[-1] if self._do_delete and len(earlier) % 3 == 2 else None
            earlier.append(key)
            self._send(connection, Change(self.serial, key, value, value, leader.name, True),
                       deleted)

    def delete(self, leader, key):
        """Returns whether the deletion was acknowledged."""
        return self._request(leader, 0, deleted=key)

    def forget_all_but(self, served):
        """Keeps the newest change that explains each key, so that an old loss counts only once."""
        newest = {change.key: change for change in self.attempted
                  if served.get(change.key) == change.value}
        self.acknowledged = sorted(newest.values(), key=lambda change: change.serial)
        self.attempted = list(self.acknowledged)

    def _next_record(self, chance):
        self.serial += 1
        return f"{PREFIX}{self.serial:05d}", f"<{self.serial:05d}:{chance.randbytes(120).hex()}>"

    def _request(self, leader, number, deleted=None):
        with self._turn:
            key, value = self._next_record(self._chance)
            if number % 5 == 4:
                key = self._existing_key()
            if self._do_delete and number % 5 == 2:
                deleted = self._existing_key()
            return self._send(leader.client, Change(self.serial, key, value, value, leader.name),
                              deleted)

    def _send(self, connection, put, deleted):
        changes = [put]
        method, body = "kv/put", put_request(put.key, put.value)
        if deleted:
            # A deletion has no bytes of its own. The put in its transaction shows where it is.
            changes.append(dataclasses.replace(put, key=deleted, value=None))
            method, body = "kv/txn", {"success": [
                {"request_delete_range": {"key": encode(deleted)}}, {"request_put": body}]}
        self.attempted += changes
        if connection.ask(method, body) is None:
            return False
        self.acknowledged += changes
        return True

    def _existing_key(self):
        values = {change.key: change.value for change in self.acknowledged}
        return self._chance.choice([key for key, value in values.items() if value])
