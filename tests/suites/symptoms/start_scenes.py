"""Scenes in which the data is intact, and etcd still does not start or serve."""

import json
import os
import signal
import socket
import subprocess
import time

from etcdlab import check, versions
from etcdlab.waiting import wait_until
from lab import UNIT, write_file
from scene import expect, scene, since

MANIFEST = "/etc/kubernetes/manifests/etcd.yaml"


def is_newest_3_5(version):
    return version == versions.newest("3.5")


@scene("unknown-flag", "address-in-use", "crash-loop")
def exits_at_start(lab):
    member, = lab.start(1)
    member.stop()

    member.flags["enable-v1"] = "true"
    member.crash()
    expect(lab, "unknown-flag", names="--enable-v1 in " + UNIT)
    member.flags.clear()

    with socket.create_server((member.host, 2379)):
        member.crash()
        expect(lab, "address-in-use", names="sport = :2379")

    # As under a memory limit that is too low.
    for _ in range(3):
        member.restart()
    member.stop()
    expect(lab, "crash-loop", names="keeps exiting")


@scene("disk-stalls", only=since("3.5"))
def disk_stalls(lab):
    member, = lab.start(1)
    with subprocess.Popen(["strace", "-f", "-qq", "-o", "/dev/null", "-e", "trace=fdatasync", "-e",
                           "inject=fdatasync:delay_enter=6s", "-p", str(member.etcd.process.pid)]) as tracer:
        try:
            wait_until("a slow sync", lambda: lab.try_write() or "slow fdatasync" in lab.printed())
        finally:
            tracer.send_signal(signal.SIGINT)
    expect(lab, "disk-stalls", names="a sync of the WAL took")


@scene("peers-unresolved", only=is_newest_3_5)
def name_is_gone(lab):
    hosts = "127.0.0.1 localhost\n"
    write_file("/etc/nsswitch.conf", "hosts: files\n")
    write_file("/etc/hosts", hosts + "127.0.0.2 m2.example.test\n")
    member, other = lab.create_members(2)
    named = "http://m2.example.test:2380"
    lab.flags["initial-cluster"] = f"m1={member.peer_url},m2={named}"
    other.flags["initial-advertise-peer-urls"] = named
    lab.start(2)
    write_file("/etc/hosts", hosts)
    member.restart()
    cause = expect(lab, "peers-unresolved", names="m2.example.test")
    check("member remove" not in cause["next"] + cause["note"], "a healthy member is to be removed")


@scene("pod-not-started", "no-etcd", only=is_newest_3_5)
def nothing_starts_etcd(lab):
    member, = lab.create_members(1)
    member.data = "/var/lib/etcd"
    lab.start(1)
    member.stop()
    os.remove(UNIT)
    volume = {"name": "data", "hostPath": {"path": member.data}}
    write_file(MANIFEST, json.dumps({"kind": "Pod", "metadata": {"name": "etcd"}, "spec": {
        "containers": [{"name": "etcd", "image": "etcd:" + lab.version,
                        "command": ["etcd", *member.arguments()],
                        "volumeMounts": [{"name": "data", "mountPath": member.data}]}],
        "volumes": [volume]}}))
    expect(lab, "stopped", names="wait for etcd", is_silent=True)
    lab.shell("find /var/lib/etcd /etc/kubernetes -exec touch -d '1 hour ago' {} +")
    time.sleep(max(0, 400 - time.monotonic()))  # kubelet gets five minutes after a boot too.
    expect(lab, "pod-not-started", names="systemctl restart kubelet")
    lab.shell("rm -r /var/lib/etcd /etc/kubernetes")

    write_file("/etc/systemd/system/k3s.service", "[Service]\nExecStart=/usr/local/bin/k3s server\n")
    write_file("/etc/rancher/k3s/config.yaml", "datastore-endpoint: mysql://k3s:hunter2@db/k3s\n")
    cause = expect(lab, "no-etcd", directory="/var/lib/rancher/k3s/server/db/etcd")
    check("hunter2" not in json.dumps(cause), "the datastore's password is shown")
