"""Scenes in which the data is intact, and etcd still does not start or serve."""

import json
import os
import pathlib
import shutil
import signal
import socket
import subprocess

from etcdlab import check, namespaces, versions
from etcdlab.waiting import wait_until
from lab import UNIT, write_file
from scene import expect, follow, scene, since

MANIFEST = "/etc/kubernetes/manifests/etcd.yaml"


def is_newest_3_5(version):
    return version == versions.newest("3.5")


def write_manifest(path, member):
    write_file(path, json.dumps({"kind": "Pod", "metadata": {"name": "etcd"}, "spec": {
        "containers": [{"name": "etcd", "image": "etcd:" + member.cluster.version,
                        "command": ["etcd", *member.arguments()],
                        "volumeMounts": [{"name": "data", "mountPath": member.data}]}],
        "volumes": [{"name": "data", "hostPath": {"path": member.data}}]}}))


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


@scene("configuration-invalid")
def config_file_is_rejected(lab):
    member, = lab.start(1)
    member.stop()
    config = "/etc/etcd/etcd.conf.yml"
    member.flags["config-file"] = config
    valid = f"name: m1\ndata-dir: {member.data}\ninitial-advertise-peer-urls: {member.peer_url}\n"

    write_file(config, valid + " quota-backend-bytes: 8589934592\n")
    member.crash()
    expect(lab, "configuration-invalid", names="line 4 of " + config)
    found = lab.rescue.run("diagnose", "--json").stdout
    check("configuration-invalid" in found and "--from" not in found, "without a directory: " + found)

    # Only etcd's log shows this one.
    write_file(config, valid + "election-timeout: 90000\n")
    member.crash()
    expect(lab, "configuration-invalid", names="correct that setting in " + config)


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


@scene()
def slow_disk(lab):
    """etcd reports no sync below one second, but the requests that wait for them."""
    member, = lab.start(1)

    def diagnose():
        lab.shell("etcdctl put slow 1 & etcdctl put slow 2 & etcdctl get slow; wait")
        done = lab.rescue.run("diagnose", member.data)
        check(done.status == 0, done.describe())
        return "but slow" in done.stdout and " ".join(done.stdout.split())

    check(not diagnose(), "a fast etcd is called slow")
    with subprocess.Popen(["strace", "-f", "-qq", "-o", "/dev/null", "-e", "trace=fdatasync", "-e",
                           "inject=fdatasync:delay_enter=700ms", "-p", str(member.etcd.process.pid)]) as tracer:
        try:
            said = lab.wait("the note", diagnose)
        finally:
            tracer.send_signal(signal.SIGINT)
    check("warnings of slow requests" in said and "point to the disk" in said and "nothing to do" not in said, said)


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


@scene(only=is_newest_3_5)
def names_stand_for_addresses(lab):
    """The member list has host names, and the node's flags have their addresses."""
    write_file("/etc/nsswitch.conf", "hosts: files\n")
    write_file("/etc/hosts", "127.0.0.1 localhost m1.example.test\n127.0.0.2 m2.example.test\n")
    member, _ = lab.create_members(2)
    lab.flags["initial-cluster"] = "m1=http://m1.example.test:2380,m2=http://m2.example.test:2380"
    lab.start(2)
    del lab.flags["initial-cluster"]
    member.restart()
    lab.check_serves()
    diagnosis = lab.rescue.run("diagnose", member.data, "--json").json()["diagnosis"]
    check(diagnosis["cause"] == "healthy", "not healthy: %s" % diagnosis)
    check(len(diagnosis["member_data"]["others"]) == 1, "a member is listed twice: %s" % diagnosis)


@scene("pod-not-started", "no-etcd", only=is_newest_3_5)
def nothing_starts_etcd(lab):
    member, = lab.create_members(1)
    member.data = "/var/lib/etcd"
    lab.start(1)
    member.stop()
    os.remove(UNIT)
    write_manifest(MANIFEST, member)
    expect(lab, "stopped", names="wait for etcd", is_silent=True)
    lab.shell("find /var/lib/etcd /etc/kubernetes -exec touch -d '1 hour ago' {} +")
    namespaces.add_uptime(400)  # kubelet gets five minutes after a boot too.
    expect(lab, "pod-not-started", names="systemctl restart kubelet")
    lab.shell("rm -r /var/lib/etcd /etc/kubernetes")

    write_file("/etc/systemd/system/k3s.service", "[Service]\nExecStart=/usr/local/bin/k3s server\n")
    write_file("/etc/rancher/k3s/config.yaml", "datastore-endpoint: mysql://k3s:hunter2@db/k3s\n")
    cause = expect(lab, "no-etcd", directory="/var/lib/rancher/k3s/server/db/etcd")
    check("hunter2" not in json.dumps(cause), "the datastore's password is shown")


@scene(only=is_newest_3_5)
def rejoin_names_what_keeps_etcd_from_starting(lab):
    member, leader, _ = lab.start(3)
    member.stop()
    members = leader.client.members()

    def fails(code, status):
        done = lab.rescue.run("rejoin", member.data, "--yes", "--timeout=4", "--json")
        error = done.json()["error"]
        check((error["code"], done.status) == (code, status), done.describe())
        check(error["steps"][-1]["action"] in ("rejoin", "diagnose"), done.describe())
        return error["message"]

    def reject_flag():
        member.flags["enable-v1"] = "true"
        member.crash()
        del member.flags["enable-v1"]

    def correct_unit():
        write_file(UNIT, pathlib.Path(UNIT).read_text().replace(" --enable-v1=true", ""))

    with socket.create_server((member.host, 2379)):
        member.crash()
        check("another process uses its port" in fails("etcd-cannot-start", 7), "the port is not named")
    reject_flag()
    check("has no flag --enable-v1" in fails("etcd-cannot-start", 7), "the flag is not named")
    shutil.rmtree(member.data + "/member")
    expect(lab, "unknown-flag", names="its data directory is empty", others_lead=True)
    fails("etcd-cannot-start", 7)
    check(leader.client.members() == members, "a refusal has changed the member list")

    correct_unit()
    check(fails("rejoin-timeout", 1) == "rejoin: etcd did not start in time", "a cause is invented")
    # In a crash loop, etcd can fail on the old files a moment before rejoin replaces them.
    with open(member.log, "a", encoding="utf-8") as log:
        log.write('Running: \n{"level":"fatal","msg":"discovery failed","error":"member count is unequal"}\n')
    replaced_at = next(pathlib.Path(member.data, "member/wal").glob("*.wal")).stat().st_mtime
    os.utime(member.log, (replaced_at - 0.01, replaced_at - 0.01))
    check(fails("rejoin-timeout", 1) == "rejoin: etcd did not start in time", "an outdated failure is quoted")
    with open(member.log, "a", encoding="utf-8") as log:
        log.write("Running: \nreceived signal; shutting down\nRunning: \nno peer answers, giving up\n")
    check("no peer answers, giving up" in fails("rejoin-timeout", 1), "the last line is not quoted")
    reject_flag()
    expect(lab, "unknown-flag", names="An earlier rejoin of m1 has not finished", others_lead=True)
    correct_unit()

    # An interrupted rejoin says how to go on, and that works.
    with subprocess.Popen([lab.program, "rejoin", member.data, "--yes"], text=True,
                          stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as rejoin:
        next(line for line in rejoin.stderr if "waiting for etcd to start" in line)
        rejoin.send_signal(signal.SIGTERM)
        last_line = rejoin.stderr.read().splitlines()[-1]
    check(rejoin.returncode == -signal.SIGTERM and last_line.startswith("next "), last_line)
    follow(lab, {"next": last_line.removeprefix("next").removesuffix("--yes")})


@scene(only=is_newest_3_5)
def rejoin_names_the_manifest_that_it_has_moved_back(lab):
    member, *_ = lab.start(3)
    member.stop()
    shutil.rmtree(member.data + "/member")
    os.remove(UNIT)
    member.flags["enable-v1"] = "true"
    os.makedirs(os.path.dirname(MANIFEST))
    write_manifest("/etc/kubernetes/etcd.yaml", member)

    with subprocess.Popen([lab.program, "rejoin", member.data, "--yes", "--timeout=8"], text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as rejoin:
        lab.wait("the manifest to be moved back", lambda: os.path.exists(MANIFEST))
        pod = subprocess.run([lab.binary, *member.arguments()], text=True, capture_output=True, check=False)
        write_file("/var/log/pods/kube-system_etcd-m1_0/etcd/0.log", pod.stderr)
        printed = " ".join(rejoin.stdout.read().replace("# ", "").split())
    check(rejoin.returncode == 1 and "--enable-v1 in " + MANIFEST in printed, printed)
