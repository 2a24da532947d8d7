"""Scenes with the files and logs of K3s, RKE2 and OpenShift, whose own programs do not run."""

import os
import pathlib
import shutil
import subprocess
import time

from etcdlab import check
from lab import write_file
from place_scenes import diagnosis_of
from scene import scene
from surroundings_scenes import is_usual


def become_server(member, product, unit):
    """Moves the data of a stopped member to a small disk of its own."""
    home = "/var/lib/rancher/" + product
    os.makedirs(home)
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=2G", "disk", home], check=True)
    os.makedirs(home + "/server/db")
    member.data = shutil.move(member.data, home + "/server/db/etcd")
    write_file(member.data + "/name", member.name)
    write_file(member.data + "/config", f"name: {member.name}\ndata-dir: {member.data}\n")
    shutil.rmtree("/etc/systemd")
    write_file(f"/etc/systemd/system/{unit}.service", f"[Service]\nExecStart=/usr/local/bin/{product} server\n")
    return home


def no_room_for_the_copy(lab, product, unit):
    own, = lab.start(1)
    own.stop()
    home = become_server(own, product, unit)
    if product == "rke2":
        write_file("/var/log/pods/kube-system_etcd-m1_1/etcd/0.log", "2026-12-18T05:00:00Z stderr F closed etcd server\n")
    line = (f'{time.time() + 1} m1 {product}[700]: time="2026-12-18T05:00:00Z" level=fatal msg="Failed to reconcile '
            'with temporary etcd: write db/etcd-tmp/member/snap/db: no space left on device"')
    write_file(lab.path("bin", "journalctl"), f"#!/bin/sh\necho '{line}'\n")
    os.chmod(lab.path("bin", "journalctl"), 0o755)
    os.environ["PATH"] = lab.path("bin") + ":" + os.environ["PATH"]
    evidence = str(diagnosis_of(lab)["diagnosis"]["causes"][0]["evidence"])
    check("etcd-tmp" in evidence and "no problem" not in evidence, evidence)

    size = shutil.disk_usage(home).used + 100_000_000
    subprocess.run(["mount", "-o", f"remount,size={size}", home], check=True)
    causes = {cause["code"]: cause["next"] for cause in diagnosis_of(lab)["diagnosis"]["causes"]}
    check("for a copy of the data" in causes.get("disk-full", ""), str(causes))


@scene(only=is_usual)
def no_room_for_the_copy_of_k3s(lab):
    no_room_for_the_copy(lab, "k3s", "k3s")


@scene(only=is_usual)
def no_room_for_the_copy_of_rke2(lab):
    no_room_for_the_copy(lab, "rke2", "rke2-server")


@scene(only=is_usual)
def certificates_after_a_restore_on_k3s(lab):
    own, = lab.start(1)
    other = lab.member_class(lab, 2)
    other.flags["initial-cluster"] = "m2=" + other.peer_url
    other.restart()
    for member, name in ((own, "before-rotation"), (own, "same"), (other, "other-cluster")):
        member.client.put(b"/bootstrap/0123", name.encode())
        pathlib.Path(lab.path(name)).write_bytes(member.client.snapshot())
    lab.write("later", 3, own)
    own.stop()
    other.stop()
    become_server(own, "k3s", "k3s")

    def prints_own_restore(name):
        done = lab.rescue.run("apply", own.data, "--from", lab.path(name), "--yes")
        check(done.status == 0, done.describe())
        return "k3s server --cluster-reset" in done.stdout

    for name in ("before-rotation", "same", "other-cluster"):
        check(prints_own_restore(name) == (name != "same"), "wrong steps for the backup " + name)
        check(lab.rescue.run("undo", own.data, "--yes").status == 0, "undo has failed")
    prints_own_restore("same")
    check(prints_own_restore("same"), "data on which K3s has never run counts as proof")


@scene(only=is_usual)
def objects_that_check_cannot_read(lab):
    own, = lab.start(1)
    own.client.put(b"/kubernetes.io/secrets/shop/a", b"k8s:enc:aescbc:v1:1:" + bytes(range(32)))
    own.client.put(b"/registry/minions/compressed", b"\0k8s\1" + bytes(range(32)))
    own.client.put(b"/registry/minions/future", b"\x28\xb5\x2f\xfd" + bytes(range(32)))
    own.commit()
    server = shutil.copy("/bin/sh", lab.path("kube-apiserver"))
    with subprocess.Popen([server, "-c", "read line", "--openshift-config=/etc/config.yaml"], stdin=subprocess.PIPE):
        found = lab.rescue.run("check", "--json").json()["check"]
    check(not found["concerns"] and "/registry/minions/future" in str(found["notes"]), str(found))
    done = lab.rescue.run("deleted", "--encryption-config", "/etc/passwd", "--json")
    check(done.json()["error"]["code"] == "bad-encryption-configuration", done.describe())
