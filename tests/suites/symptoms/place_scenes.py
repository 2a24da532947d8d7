"""Scenes about where diagnose runs: beside other data, and away from the member's own address."""

import itertools
import os
import re
import shutil
import subprocess

from etcdlab import check, versions
from lab import write_file
from node_scenes import zero_leaf
from scene import follow, paste, scene

SURVIVOR = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../fixtures/survivors/3516-leader.tar.xz")
# These mount $1 on $2. A container has its own mount point, and systemd's ReadWritePaths= uses the node's.
AS_CONTAINER = 'mount --bind "$1" /mnt; mount -t tmpfs image "${2%/*}"; mkdir "$2"; mount --move /mnt "$2"'
AS_SERVICE = 'mount --bind "$1" "$2"'


def diagnosis_of(lab, *arguments):
    print(lab.rescue.run("diagnose", *arguments).stdout)
    return lab.rescue.run("diagnose", *arguments, "--json").json()


@scene(only=lambda version: version == versions.newest_up_to("3.6"))
def two_etcds_on_a_node(lab):
    lab.start(1)
    events = "/var/lib/etcd-events"
    write_file("/etc/systemd/system/etcd-events.service",
               f"[Service]\nExecStart=/usr/bin/etcd --name=events --data-dir={events} "
               "--initial-advertise-peer-urls=http://127.0.0.1:2382\n")
    write_file("/etc/etcd-events.env", "")
    check("other_etcds" not in diagnosis_of(lab), "a service that is switched off is reported")

    write_file("/etc/systemd/system/multi-user.target.wants/etcd-events.service", "")
    both = diagnosis_of(lab)
    causes = [(each["directory"], each["diagnosis"]["cause"]) for each in (both, *both["other_etcds"])]
    check(causes == [(events, "no-data"), (lab.members[0].data, "healthy")], str(causes))
    check(both["exit"] == 1, "the exit code hides the broken one")


@scene(only=lambda version: version in (versions.newest("3.4"), versions.newest_up_to("3.6")))
def only_client_ports_are_reachable(lab):
    """The members' peer URLs are sockets, so this machine does not have the member's address."""
    os.chdir(lab.path())
    lab.peer_scheme = "unix"
    member, leader, _ = lab.start(3)
    member.stop()
    shutil.rmtree("/etc/systemd")
    zero_leaf(lab, member)

    alone = diagnosis_of(lab, member.data)["diagnosis"]
    check(alone["causes"][0]["cure"] == "manual" and alone["question"], str(alone))
    endpoints = "--endpoints=" + leader.url
    cause = diagnosis_of(lab, member.data, endpoints)["diagnosis"]["causes"][0]
    check((cause["code"], cause["next"]) ==
          ("database-corrupt", f"etcd-rescue rejoin {member.data} {endpoints}"), str(cause))

    shutil.rmtree(member.file(""))
    cause = diagnosis_of(lab, member.data, endpoints, "--name=m1")["diagnosis"]["causes"][0]
    check((cause["code"], cause["next"]) ==
          ("member-emptied", f"etcd-rescue rejoin {member.data} --name=m1 {endpoints}"), str(cause))


@scene(only=lambda version: version == versions.newest_up_to("3.6"))
def files_are_deleted_in_a_container(lab):
    """A path in another mount namespace may name another directory than it does on the node."""
    def start_on(volume, mounts=AS_CONTAINER):
        member.kill()
        member.launch(["unshare", "--mount", "sh", "-ec", mounts + '; shift 2; exec "$@"', "-",
                       volume, member.data, lab.binary, *member.arguments()])
        member.wait_ready()
        member.commit()

    def copy_back(*arguments):
        cause = diagnosis_of(lab, *arguments)["diagnosis"]["causes"][0]
        check(cause["code"] == "files-deleted", str(cause))
        paste(lab, cause)
        member.kill()

    member, = lab.start(1)
    member.stop()
    other = lab.path("volume")
    shutil.copytree(member.data, other)
    start_on(other)
    os.remove(os.path.join(other, "member/snap/db"))
    os.rename(member.file("snap/db"), lab.path("db"))
    answer = diagnosis_of(lab, member.data)
    check("kill -STOP" not in str(answer), "it would get the database of another etcd: " + str(answer))
    copy_back(other)
    start_on(other)
    lab.check_has_writes(member)

    os.rename(lab.path("db"), member.file("snap/db"))
    for mounts, is_created_again in itertools.product((AS_CONTAINER, AS_SERVICE), (True, False)):
        start_on(member.data, mounts)
        shutil.rmtree(member.data)
        if is_created_again:
            os.mkdir(member.data)
        copy_back()
        # etcd does not keep its .snap files open, so they are gone.
        follow(lab, diagnosis_of(lab, member.data)["diagnosis"]["causes"][0])


@scene(only=lambda version: version == versions.newest_up_to("3.6"))
def data_lies_elsewhere(lab):
    def check_names(cause, path):
        first = diagnosis_of(lab)["diagnosis"]["causes"][0]
        check(first["code"] == cause and path in str(first["evidence"]), str(first))

    member, = lab.start(1)
    member.stop()
    beside, elsewhere = os.path.join(member.root, "app"), "/var/lib/kv"
    os.rename(member.data, beside)
    check_names("better-copy", beside)
    shutil.move(beside, elsewhere)
    check_names("no-data", elsewhere)
    member.restart()
    check_names("healthy", elsewhere)
    member.stop()

    shutil.rmtree("/etc/systemd")
    shutil.move(member.data, "/var/lib/etcd")
    os.rename(elsewhere, "/var/lib/etcd.old")
    check_names("better-copy", "/var/lib/etcd.old")

    write_file("/etc/fstab", "LABEL=etcd /var/lib/etcd xfs nofail 0 2\n")
    shutil.rmtree("/var/lib/etcd/member")
    done = lab.rescue.run("diagnose", "/var/lib/etcd", "--expect", "no-data", "--json")
    check(done.status == 1 and "not mounted" in done.json()["error"]["message"], done.describe())
    subprocess.run(["mount", "-t", "tmpfs", "etcd", "/var/lib/etcd"], check=True)
    done = lab.rescue.run("diagnose", "/var/lib/etcd", "--expect", "no-data")
    check(done.status == 0 and "/var/lib/etcd.old" in done.stdout, done.describe())


@scene(only=lambda version: version == versions.newest_up_to("3.6"))
def neighbors_of_a_running_member(lab):
    member, = lab.start(1)
    member.stop()
    shutil.rmtree(member.data)
    member.restart()
    other = os.path.join(member.root, "shop")
    os.mkdir(other)
    subprocess.run(["tar", "-xf", SURVIVOR, "-C", other, "--strip-components=1"], check=True)
    first = diagnosis_of(lab)["diagnosis"]["causes"][0]
    check(first["code"] == "healthy" and f"another cluster is in {other}" in str(first["evidence"]), str(first))

    done = lab.rescue.run("diagnose", member.root, "--expect", "stopped", "--json")
    check(done.status == 1 and "it is running" in done.json()["error"]["message"], done.describe())


@scene(only=lambda version: version == versions.newest_up_to("3.6"))
def directories_cannot_be_reached(lab):
    def run_first_step(path):
        first = diagnosis_of(lab)["diagnosis"]["causes"][0]
        check(first["code"] == "data-unreadable" and path in first["evidence"][0], str(first))
        command = re.search(r"(chmod|install) .*", first["next"])
        check(command and lab.shell(command[0]).returncode == 0, str(first))
        lab.forget_output()

    member, = lab.start(1)
    member.stop()
    member.user = "65534"
    subprocess.run(["chown", "-R", member.user, member.data], check=True)
    os.chmod(member.root, 0o700)
    member.crash()
    run_first_step(member.root)
    member.restart()
    lab.check_has_writes(member)
    member.kill()

    member.user = ""
    member.flags["wal-dir"] = wal = "/var/lib/wal"
    shutil.rmtree(member.data)
    member.restart()
    lab.write("second", 5)
    member.stop()
    shutil.rmtree(wal)
    run_first_step(wal)
    check(diagnosis_of(lab)["diagnosis"]["cause"] == "wal-corrupt", "the empty WAL directory is not noticed")
