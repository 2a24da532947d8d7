"""A fresh second member joins a running one, and must end with the same data."""

import http.client
import json
import os
import time
import urllib.parse

from . import LabError, check
from .client import EtcdError
from .process import Etcd, reserve_ports

SECONDS = 30
PROBE = b"/etcd-rescue-test/joined"


def join(binary, client, work, learner):
    """`client` is the running member's. As a learner that is promoted later (what kubeadm does since 1.29), or as a voter,
    which takes away the quorum until it runs: since 3.5 that costs 6 s, because it first asks for a list of members that needs
    a quorum. Returns the seconds until the new member had every key."""
    base = reserve_ports()
    peer, own = "http://127.0.0.1:%d" % base, "http://127.0.0.1:%d" % (base + 1)
    # After a restore it takes a moment; who joins before that ends as "incompatible".
    repeat("cluster version", lambda: check(client.knows_version(), "is not decided"))
    # Before the addition: afterwards lists may hang until the new member runs.
    _, (first,) = client.members()
    # For some seconds after its start a server refuses to reconfigure an "unhealthy cluster".
    added = repeat("member add", lambda: client.member_add(peer, learner))
    joiner = Etcd(binary, ["--name=joiner", "--data-dir=" + os.path.join(work, "joiner.etcd"),
                           "--listen-peer-urls=" + peer, "--initial-advertise-peer-urls=" + peer,
                           "--listen-client-urls=" + own, "--advertise-client-urls=" + own,
                           "--initial-cluster=%s=%s,joiner=%s" % (first["name"], first["peerURLs"][0], peer),
                           "--initial-cluster-state=existing"], os.path.join(work, "joiner.log"))
    started = time.monotonic()
    joiner.start()
    try:
        if learner:
            # Refused until the learner has caught up.
            repeat("member promote", lambda: client.member_promote(added))
        revision = repeat("write", lambda: client.put(PROBE, b"after the join"))
        hashes = [repeat("hash", lambda url=url: hash_of_member(url, revision)) for url in (first["peerURLs"][0], peer)]
        check(hashes[0] == hashes[1], "hashes of the two members differ: %s" % hashes)
        _, members = client.members()
        check(len(members) == 2 and not any(m["learner"] for m in members), "members after the join: %s" % members)
    finally:
        joiner.kill()
    return time.monotonic() - started


def hash_of_member(peer_url, revision):
    """Of all keys with their history (hash, compact revision), as members ask each other: a member that joined serves clients
    only 5 s later, because its first message is lost while it takes the snapshot."""
    connection = http.client.HTTPConnection(urllib.parse.urlsplit(peer_url).netloc, timeout=1)
    try:
        connection.request("GET", "/members/hashkv", json.dumps({"revision": revision}))
        answer = connection.getresponse()
        data = answer.read()
        # It may not have come to this revision yet.
        check(answer.status == 200, "%s: HTTP %d, %s" % (peer_url, answer.status, data[:200]))
        found = json.loads(data)
        return found["hash"], found.get("compact_revision", 0)
    finally:
        connection.close()


def repeat(what, action):
    end = time.monotonic() + SECONDS
    while True:
        try:
            return action()
        except (EtcdError, LabError, OSError) as error:
            if time.monotonic() > end:
                raise LabError("%s: %s" % (what, error)) from error
            time.sleep(0.05)
