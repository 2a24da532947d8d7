"""The outage that each runbook starts from."""

import collections
import json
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
    value = cluster.written[b"/registry/configmaps/shop/settings-20"]
    with open(node.path(DATA + "/member/snap/db"), "r+b") as database:
        offsets = [match.start() for match in re.finditer(value, database.read())]
        check(offsets, "the database lacks a key")
        for offset in offsets:
            database.seek(offset - offset % PAGE_SIZE)
            database.write(bytes(PAGE_SIZE))
    cluster.boot_into_crash_loop(node)


def _save_backup(cluster, node):
    subprocess.run(node.inside(
        versions.program(cluster.version, "etcdctl"), "--endpoints=" + node.url, "--cacert=%s/ca.crt" % PKI,
        "--cert=%s/server.crt" % PKI, "--key=%s/server.key" % PKI, "--dial-timeout=60s", "snapshot", "save", BACKUP),
        env=process.environment(), check=True)


def _put_object(cluster, api_version, kind, name, **fields):
    """Returns the key and the value. The cluster is not expected to keep them."""
    key = ("/registry/%ss/shop/%s" % (kind.lower(), name)).encode()
    value = json.dumps({"apiVersion": api_version, "kind": kind, "metadata": {"name": name, "namespace": "shop"}, **fields}).encode()
    cluster.wait("a write", lambda: cluster.members[0].client.put(key, value))
    return key, value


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
    _save_backup(cluster, first)
    for node in cluster.members:
        _lose_disk(node)
    first.write_manifest("existing")
    cluster.boot_into_crash_loop(first)


def rollback(cluster):
    """After the backup, a faulty job changes and deletes objects, and users create others."""
    first, *_ = cluster.start(3)
    cluster.written.update([_put_object(cluster, "v1", "ConfigMap", "prices", data={"currency": "EUR"})])
    cluster.write_and_commit("shop", 40)
    _save_backup(cluster, first)
    _put_object(cluster, "v1", "ConfigMap", "prices", data={"currency": ""})
    cluster.wait("a deletion", lambda: first.client.delete(b"/registry/configmaps/shop/settings-0"))
    _put_object(cluster, "v1", "Secret", "payment-key", data={"key": "c2VjcmV0"})
    _put_object(cluster, "apps/v1", "Deployment", "checkout", spec={"replicas": 2})
    cluster.wait_ready()


# The scenes for a page's last section, which starts from a situation of its own.
Section = collections.namedtuple("Section", "page heading")
SECTIONS = {"rollback": Section("restore", "## Rolling back a healthy cluster")}
SCENES = {scene.__name__.replace("_", "-"): scene for scene in (quorum_loss, corrupt_member, broken_member, restore, rollback)}
