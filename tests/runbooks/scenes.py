"""The outage that each runbook starts from."""

import os
import re
import shutil
import subprocess

from nodes import DATA, PKI, check, process, versions

PAGE_SIZE = 4096
BACKUP = "/var/backups/etcd-snapshot.db"


def _lose_disk(node):
    """The node is off. When it boots again, its data directory is empty."""
    node.power_off()
    shutil.rmtree(node.path(DATA + "/member"))
    os.truncate(node.log, 0)


def _cut_power(cluster, node):
    """Zeroes a page of the database. Later commits make sure that both meta pages lead to it."""
    for namespace in ("blog", "wiki"):
        cluster.write_and_commit(namespace, 5)
    node.power_off()
    value = list(cluster.written.values())[20]
    with open(node.path(DATA + "/member/snap/db"), "r+b") as database:
        offsets = [match.start() for match in re.finditer(value, database.read())]
        check(offsets, "the database lacks a key")
        for offset in offsets:
            database.seek(offset - offset % PAGE_SIZE)
            database.write(bytes(PAGE_SIZE))
    cluster.boot_into_crash_loop(node)


def quorum_loss(cluster):
    survivor, *lost = cluster.start(3)
    cluster.write_and_commit("shop", 40)
    for node in lost:
        _lose_disk(node)
    logged = len(survivor.read_log())
    cluster.wait("an election", lambda: "is starting a new election" in survivor.read_log()[logged:])


def corrupt_member(cluster):
    node, = cluster.start(1)
    cluster.write_and_commit("shop", 40)
    _cut_power(cluster, node)


def broken_member(cluster):
    *healthy, broken = cluster.start(3)
    cluster.write_and_commit("shop", 40)
    _cut_power(cluster, broken)
    for node in healthy:
        cluster.wait("a leader", node.client.reads)


def restore(cluster):
    first, *_ = cluster.start(3)
    cluster.write_and_commit("shop", 40)
    subprocess.run(first.inside(
        versions.program(cluster.version, "etcdctl"), "--endpoints=" + first.url, "--cacert=%s/ca.crt" % PKI,
        "--cert=%s/server.crt" % PKI, "--key=%s/server.key" % PKI, "--dial-timeout=60s", "snapshot", "save", BACKUP),
        env=process.environment(), check=True)
    for node in cluster.members:
        _lose_disk(node)
    first.write_manifest("existing")
    cluster.boot_into_crash_loop(first)


SCENES = {scene.__name__.replace("_", "-"): scene for scene in (quorum_loss, corrupt_member, broken_member, restore)}
