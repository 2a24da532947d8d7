"""The requests with which a distribution or a start script manages etcd's members."""

import time

from ..client import ConnectionLost, EtcdError
from ..gateway import encode
from ..machines import LocalClient
from .stand_ins import Failure

REMOVAL_SECONDS = 20  # etcd may reject a change until its members have been connected for 5 s.


class MemberApi:
    """A cluster, as one of its members presents it. Each thread needs an object of its own."""

    def __init__(self, machine):
        self.machine, self.client = machine, LocalClient(machine)

    @classmethod
    def find(cls, origin, candidates):
        """Returns the first candidate that `origin` reaches and that has quorum, or None."""
        clusters = (cls(machine) for machine in candidates if origin.reaches(machine))
        return next((cluster for cluster in clusters if cluster.has_quorum()), None)

    def has_quorum(self):
        position = self.client.position()
        return bool(position and position[1]) and self.read("health") is not None

    def read(self, key):
        """Returns a list with the key's record if it exists, or None without quorum."""
        found = self.client.ask("kv/range", {"key": encode(key)})
        return found and found.get("kvs", [])

    def members(self):
        if members := self.client.member_list():
            return members
        raise Failure("context deadline exceeded")

    def member_at(self, peer_url):
        return next((each for each in self.members() if peer_url in each["peerURLs"]), None)

    def add(self, peer_url, is_learner):
        self._change("add", {"peerURLs": [peer_url], "isLearner": is_learner})

    def promote(self, member):
        self._change("promote", {"ID": member["ID"]})

    def remove(self, member):
        self._change("remove", {"ID": member["ID"]})

    def remove_patiently(self, member):
        """Repeats the request, as a controller does."""
        deadline = time.monotonic() + REMOVAL_SECONDS
        while True:
            try:
                self.remove(member)
                return
            except Failure as failure:
                if "not found" in str(failure) or not self.machine.runs_etcd():
                    return
                if time.monotonic() > deadline:
                    raise
            time.sleep(1)

    def joining_flags(self, machine):
        """Returns the flags with which the machine joins, once it is in the member list."""
        entries = []
        for member in self.members():
            url = member["peerURLs"][0]
            name = machine.supervisor.member_name if url == machine.peer_url else member.get("name")
            entries.append(f"{name or member['ID']}={url}")
        return {"initial-cluster": ",".join(entries), "initial-cluster-state": "existing"}

    def _change(self, method, body):
        self.client.timeout = 10
        try:
            self.client.call("/v3/cluster/member/" + method, body)
        except EtcdError as error:
            raise Failure(error.message) from error
        except ConnectionLost as error:
            raise Failure("context deadline exceeded") from error


def hex_id(member):
    return f"{int(member['ID']):x}"
