"""Scenes with a single member: its node, its files and its data."""

import contextlib
import glob
import json
import os
import re
import shutil
import signal
import sqlite3
import subprocess

from etcdlab import check, folder, versions
from etcdlab.client import EtcdError
from etcdlab.waiting import wait_until
from lab import UNIT, write_file
from scene import expect, follow, paste, scene, since

PAGE_SIZE = 4096


def overwrite(path, find, change):
    """Replaces bytes of a file: change(content, position of `find`) returns (offset, bytes)."""
    with open(path, "r+b") as file:
        content = file.read(4 << 20)
        for match in re.finditer(re.escape(find), content):
            offset, new = change(content, match.start())
            file.seek(offset)
            file.write(new)


def zero_leaf(lab, member):
    """Zeroes every database page that has a certain value, as a power cut may."""
    overwrite(member.file("snap/db"), lab.written[b"/first/20"], lambda _, at: (at - at % PAGE_SIZE, bytes(PAGE_SIZE)))


def fill_database(member):
    """Overwrites one key until etcd refuses, or exits."""
    def is_refused():
        try:
            for _ in range(8):
                member.client.put(b"/busy", bytes(32 << 10))
        except EtcdError as error:
            return "space exceeded" in str(error)
        return False
    wait_until("a full database", lambda: not member.runs() or is_refused())


@scene("healthy", "no-answer", "files-deleted", "stopped", "undetermined", "other-directory", "no-data")
def running_and_stopped(lab):
    member, = lab.start(1)
    expect(lab, "healthy", "none")
    refused = lab.rescue.run("plan", member.data)
    check("healthy" in refused.stdout and "error" not in refused.stderr, refused.describe())

    member.etcd.process.send_signal(signal.SIGSTOP)
    lab.try_write()
    expect(lab, "no-answer", names="no response within")
    member.etcd.process.send_signal(signal.SIGCONT)

    member.stop()
    lab.try_write()
    lab.shell("ETCDCTL_API=2 etcdctl ls")  # the v3 client of etcd 3.4 does not print the reason
    expect(lab, "stopped", names="systemctl start etcd")
    folder.copy_folder(member.data, member.data + "-old")
    expect(lab, "other-directory", directory=member.data + "-old", names=member.data)

    member.flags["listen-peer-urls"] = "unix://m1:2380"
    member.restart()
    expect(lab, "undetermined")
    member.flags.clear()
    member.restart()

    os.remove(member.file("snap/db"))
    expect(lab, "files-deleted", names="kill -STOP")
    member.kill()
    shutil.rmtree(member.data)
    expect(lab, "better-copy", names="mv -T %s-old %s" % (member.data, member.data))
    shutil.rmtree(member.data + "-old")
    expect(lab, "no-data", names="--from")


@scene("data-locked", "data-unreadable", "unknown", "address-changed", "unfinished-repair", only=since("3.5"))
def obstacles(lab):
    member, = lab.start(1)
    member.stop()

    with subprocess.Popen(["flock", "--no-fork", member.file("snap/db"), "sleep", "300"]) as holder:
        try:
            wait_until("the lock", lambda: subprocess.run(["flock", "-n", member.file("snap/db"), "true"], check=False).returncode)
            member.start()
            paste(lab, expect(lab, "data-locked", names="(sleep)"))
        finally:
            holder.kill()
    lab.check_serves()
    member.stop()

    with open(member.log, "a", encoding="utf-8") as log:
        log.write('{"level":"fatal","msg":"\\u001b[2J$(touch pwned)\\nnext      rm -r /"}\n')
    check("pwned" not in expect(lab, "unknown")["next"], "the log is part of a command")

    member.flags["listen-peer-urls"] = "http://192.0.2.1:2380"
    member.crash()
    expect(lab, "address-changed", names="192.0.2.1")
    member.flags = dict.fromkeys(("listen-peer-urls", "initial-advertise-peer-urls"), "http://127.0.0.9:2380")
    member.restart()
    paste(lab, expect(lab, "address-changed", names="member update", is_silent=True))
    expect(lab, "healthy", "none")
    member.stop()

    member.user = "65534"
    member.crash()
    paste(lab, expect(lab, "data-unreadable", names="chown"))
    member.start()
    lab.check_serves()
    member.stop()

    os.mkdir(os.path.join(member.data, "member.new"))
    expect(lab, "unfinished-repair", names="undo")


@scene("database-corrupt", "database-behind-snapshot", "wal-corrupt")
def corruption(lab):
    lab.flags["snapshot-count"] = 25
    member, = lab.start(1)
    member.stop()
    shutil.copy(member.file("snap/db"), lab.path("old.db"))
    member.restart()
    lab.write("second", 60)
    member.stop()
    folder.copy_folder(member.data, lab.path("intact"))

    def roll_back_database():
        shutil.copy(lab.path("old.db"), member.file("snap/db"))

    def flip_a_bit_in_the_wal():
        overwrite(glob.glob(member.file("wal/*.wal"))[0], lab.written[b"/second/50"], lambda old, at: (at, bytes([old[at] ^ 1])))

    for code, damage in (("database-corrupt", lambda: zero_leaf(lab, member)), ("database-behind-snapshot", roll_back_database),
                         ("wal-corrupt", flip_a_bit_in_the_wal)):
        member.kill()
        shutil.rmtree(os.path.dirname(member.data))
        os.makedirs(os.path.dirname(member.data))
        folder.copy_folder(lab.path("intact"), member.data)
        damage()
        member.crash()
        follow(lab, expect(lab, code, "apply"))


@scene("disk-full", "quota-exceeded")
def out_of_space(lab):
    member, = lab.create_members(1)
    lab.flags["quota-backend-bytes"] = 2 << 20
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=140m", "small", lab.path("m1")], check=True)
    lab.start(1)
    member.stop()
    filler = lab.path("m1", "other.log")
    for leftover in glob.glob(member.file("wal/*.tmp")):
        os.remove(leftover)
    lab.shell("cat /dev/zero > " + filler)
    lab.forget_output()
    member.start()
    with contextlib.suppress(OSError):
        fill_database(member)
    wait_until("m1 to exit", lambda: not member.runs())
    expect(lab, "disk-full", names="du -xah %s " % lab.path("m1"))
    os.remove(filler)
    expect(lab, "stopped", is_silent=True)

    member.restart()
    fill_database(member)
    lab.try_write()
    member.stop()
    follow(lab, expect(lab, "quota-exceeded", "apply", names="history"))


@scene("wrong-version", only=since("3.5"))
def older_etcd(lab):
    member, = lab.start(1)
    member.stop()
    newer, lab.version = lab.version, versions.beside(lab.version, -1)[-1]
    member.crash()
    expect(lab, "wrong-version", names="install etcd " + versions.series(newer))


@scene("no-volume", "sqlite", only=lambda version: version == versions.newest("3.5"))
def data_is_elsewhere(lab):
    member, = lab.create_members(1)
    member.data = "/var/lib/etcd-new"
    lab.start(1)
    member.stop()
    shutil.rmtree(member.data)  # as the removal of its container does
    os.remove(UNIT)
    manifest = "/etc/kubernetes/manifests/etcd.yaml"
    write_file(manifest, json.dumps({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "etcd"}, "spec": {
        "containers": [{"name": "etcd", "image": "etcd:" + lab.version, "command": ["etcd", *member.arguments()],
                        "volumeMounts": [{"name": "data", "mountPath": "/var/lib/etcd"}]}],
        "volumes": [{"name": "data", "hostPath": {"path": "/var/lib/etcd"}}]}}))
    expect(lab, "no-volume", names=manifest)
    os.makedirs("/var/lib/empty-store")
    initialized = lab.rescue.run("initialize", member.data, "--from", "/var/lib/empty-store", "--yes")
    check(initialized.status == 6, "this is no new installation: " + initialized.describe())
    shutil.rmtree("/etc/kubernetes")

    database = "/var/lib/rancher/k3s/server/db"
    write_file("/etc/systemd/system/k3s.service", "[Service]\nExecStart=/usr/local/bin/k3s server\n")
    os.makedirs(database)
    with contextlib.closing(sqlite3.connect(database + "/state.db")) as connection:
        connection.execute("CREATE TABLE kine (name TEXT)")
    expect(lab, "sqlite", directory=database + "/etcd", names="state.db")
    unnamed = lab.rescue.run("diagnose", "--json")
    check(unnamed.json()["diagnosis"]["cause"] == "sqlite", unnamed.describe())
