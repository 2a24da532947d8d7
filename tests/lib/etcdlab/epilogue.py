"""Follows a repaired member into its future, in which a wrong index shows as a divergence.

etcd builds its index of key versions at its start. The survivor has built it from the repaired
database, and members that join build it from what a compaction has left of that.
"""

import functools
import os

from . import check
from .client import EtcdClient, b64, revision_of
from .join import hash_of_member, repeat
from .process import QUICK_ELECTIONS, Etcd, flag_value, reserve_ports

SIZE = 3
SECONDS = 60
KEYS_IN_TRANSACTION = 100


def client_of(server):
    return EtcdClient(server.endpoint, timeout=10)


def peer_url_of(server):
    return flag_value(server.flags, "initial-advertise-peer-urls")


def add_member(servers, work):
    name, base = "future%d" % len(servers), reserve_ports()
    peer, url = ("http://127.0.0.1:%d" % (base + offset) for offset in (0, 1))
    client = client_of(servers[0])
    listed = ["%s=%s" % (member["name"], peer_url)
              for member in repeat("member list", client.members)[1] for peer_url in member["peerURLs"]]
    added = repeat("member add", lambda: client.member_add(peer, learner=True))
    servers.append(Etcd(servers[0].binary, [
        "--name=" + name, "--data-dir=" + os.path.join(work, name + ".etcd"),
        "--listen-peer-urls=" + peer, "--initial-advertise-peer-urls=" + peer,
        "--listen-client-urls=" + url, "--advertise-client-urls=" + url,
        "--initial-cluster=" + ",".join([*listed, "%s=%s" % (name, peer)]),
        "--initial-cluster-state=existing"], os.path.join(work, name + ".log")))
    servers[-1].start()
    repeat("member promote", lambda: client.member_promote(added))
    servers[-1].wait_ready(SECONDS, EtcdClient.reads)


def write_every_key(server):
    """Each member computes the next version of a key by itself."""
    client = client_of(server)
    puts = [{"request_put": {"key": b64(key), "ignore_value": True, "ignore_lease": True}}
            for key in repeat("read", client.range_all)[1]]
    for first in range(0, len(puts), KEYS_IN_TRANSACTION):
        repeat("write", functools.partial(client.txn, [], puts[first:first + KEYS_IN_TRANSACTION]))


def state_of(server):
    client = client_of(server)
    revision, keys = client.range_all()
    leases = {lease: client.lease_granted_ttl(lease) for lease in client.leases()}
    return {"revision": revision, "keys": keys, "leases": leases, "hash": hash_of_member(peer_url_of(server), revision)}


def check_equal(servers, stage):
    first, *others = (repeat("read", functools.partial(state_of, server)) for server in servers)
    for other in others:
        for key, state in first["keys"].items():
            theirs = other["keys"].get(key, {})
            fields = {name: (value, theirs.get(name)) for name, value in state.items() if theirs.get(name) != value}
            check(not fields, "%s, the members differ in %s: %.200s" % (stage, key, fields))
        parts = [part for part in first if first[part] != other[part]]
        check(not parts, "%s, the members differ in: %s" % (stage, ", ".join(parts)))
    return len(first["keys"])


def make_leader(servers, server):
    target = client_of(server).status()["header"]["member_id"]
    for client in map(client_of, servers):
        status = client.status()
        if status.get("leader") == status["header"]["member_id"] != target:
            client.call("/v3/maintenance/transfer-leadership", {"targetID": target})
    check(client_of(server).status().get("leader") == target, "the leader has not changed")


def run(running, work):
    """`running` are the Etcd processes of the cluster. The first is the survivor, in its first run
    since the repair. All are stopped afterwards. Returns the number of keys."""
    servers, client = list(running), client_of(running[0])
    try:
        repeat("cluster version", lambda: check(client.knows_version(), "is not decided"))
        client.compact(revision_of(repeat("write", lambda: client.txn([], [
            {"request_put": {"key": b64(b"/etcd-rescue-test/epilogue")}}]))), physical=True)
        while len(servers) < SIZE:
            add_member(servers, work)
        write_every_key(servers[0])
        check_equal(servers, "after every key was written")
        for server in servers:
            server.kill()
        for server in servers:
            server.flags = [flag for flag in server.flags if flag not in QUICK_ELECTIONS]
            server.start()
        for server in servers:
            server.wait_ready(SECONDS, EtcdClient.reads)
        repeat("leader change", lambda: make_leader(servers, servers[-1]))
        write_every_key(servers[-1])
        return check_equal(servers, "after a restart and a leader change")
    finally:
        for server in servers:
            server.kill()
