"""Scenes in which a member serves, but may not be the cluster that it should be."""

import os
import shutil
import socket
import subprocess
import time

from etcdlab import check, folder, versions
from etcdlab.pipeline import field
from lab import UNIT, write_file
from place_scenes import diagnosis_of
from scene import scene
from surroundings_scenes import is_usual

DAY = 24 * 60 * 60
LEASE = b"/registry/leases/kube-node-lease/node-%d"


def renew(member, count=3, days_ago=0):
    """Nodes renew their leases, and the API server then compacts the history."""
    for number in range(count):
        spec = field(4, field(1, int(time.time()) - days_ago * DAY) + field(2, number))
        kind = field(1, b"coordination.k8s.io/v1") + field(2, b"Lease")
        lease = field(1, field(1, b"node-%d" % (number % 3))) + field(2, spec)
        revision = member.client.put(LEASE % (number % 3), b"k8s\0" + field(1, kind) + field(2, lease))
    member.client.compact(revision, physical=True)


def save(lab, name, hours_ago=0):
    path = lab.path("backups", name + ".db")
    os.makedirs(os.path.dirname(path), exist_ok=True)
    done = lab.shell(f"etcdctl snapshot save {path} >/dev/null 2>&1 && touch -d '{hours_ago} hours ago' {path}")
    check(done.returncode == 0, done.stdout)
    return path


def start_young(lab):
    lab.is_aged = False
    return lab.start(1)[0]


def wipe(member):
    member.kill()
    shutil.rmtree(member.data)
    member.restart()


def restore_by_hand(lab, member, backup):
    member.kill()
    shutil.rmtree(member.data, ignore_errors=True)
    subprocess.run([versions.snapshot_tool(lab.version), "snapshot", "restore", backup, "--data-dir", member.data, "--name", member.name,
                    "--initial-cluster", f"{member.name}={member.peer_url}", "--initial-advertise-peer-urls", member.peer_url],
                   check=True, capture_output=True)
    member.restart()


def restore_with_apply(lab, member, backup):
    member.kill()
    done = lab.rescue.run("apply", member.data, "--from", backup, "--accept-loss", "--yes")
    check(done.status == 0, done.describe())
    member.restart()


def copy_disk(lab, member, name="disk"):
    member.stop()
    os.makedirs(lab.path("away", "far"), exist_ok=True)
    folder.copy_folder(member.data, lab.path("away", "far", name))
    member.restart()


def roll_back(lab, member, name="disk"):
    member.kill()
    shutil.rmtree(member.data)
    folder.copy_folder(lab.path("away", "far", name), member.data)
    member.restart()


def run_check(lab, status):
    member = lab.members[0]
    member.commit()
    done = lab.rescue.run("check", member.data, "--from", lab.path("backups"))
    print(done.stdout)
    check(done.status == status, done.describe())
    return " ".join(done.stdout.split())


def check_names_loss(lab, how, witness):
    text = run_check(lab, 1)
    check("m1 has lost data: it " + how in text, "the member's loss is not stated")
    check(f"etcd-rescue plan {lab.members[0].data} --from {witness}" in text, "the answer does not lead to " + witness)
    check("snapshot save" not in text and " move " not in text and "a new directory" in text, "the advice is wrong")


@scene()
def backups_go_on_after_a_wipe(lab):
    member = start_young(lab)
    renew(member, 50)
    good = save(lab, "a", hours_ago=9)
    run_check(lab, 0)
    wipe(member)
    check_names_loss(lab, "started over", good)
    lab.write("new", 2)
    check_names_loss(lab, "started over", good)
    for hour, name in enumerate("bcde"):  # The last ones have more objects and higher revisions.
        lab.write("new-" + name, 20)
        renew(member, 20)
        save(lab, name, hours_ago=4 - hour)
        check_names_loss(lab, "started over", good)
    os.utime(good, (time.time() - 90 * DAY,) * 2)
    check("lost" not in run_check(lab, 0), "a leftover raises an alarm")


@scene(only=is_usual)
def backups_go_on_after_a_rollback(lab):
    member, = lab.start(1)
    save(lab, "a", hours_ago=9)
    copy_disk(lab, member)
    lab.write("lost", 30)
    renew(member)
    good = save(lab, "b", hours_ago=8)
    roll_back(lab, member)
    check_names_loss(lab, "went back", good)
    for hour, name in enumerate("cde"):
        lab.write("new-" + name, 15)
        renew(member, 30)
        save(lab, name, hours_ago=3 - hour)
        check_names_loss(lab, "went back", good)


def play_deliberate_restore(lab, restore):
    member = start_young(lab)
    monday = save(lab, "a", hours_ago=9)
    lab.write("bad", 60)
    renew(member)
    tuesday = save(lab, "b", hours_ago=8)
    restore(lab, member, monday)
    for step in (lambda: None, lambda: lab.write("new", 5), lambda: (renew(member), save(lab, "c", hours_ago=7))):
        step()
        text = run_check(lab, 0)
        check("restored on purpose" in text and tuesday in text and "lost" not in text, "the abandoned history is not named")

    # A restored member can have an accident too.
    copy_disk(lab, member)
    lab.write("lost", 8)
    renew(member)
    good = save(lab, "d", hours_ago=6)
    roll_back(lab, member)
    check_names_loss(lab, "went back", good)
    lab.write("later", 30)
    renew(member)
    save(lab, "e")
    check_names_loss(lab, "went back", good)


@scene()
def backups_after_a_restore_by_hand(lab):
    play_deliberate_restore(lab, restore_by_hand)


@scene(only=is_usual)
def backups_after_our_restore(lab):
    play_deliberate_restore(lab, restore_with_apply)


@scene(only=is_usual)
def age_of_a_backup_is_that_of_its_data(lab):
    member = start_young(lab)
    renew(member, days_ago=20)
    backup = save(lab, "a")
    check("backup up to" in run_check(lab, 0), "an idle cluster raises an alarm")
    renew(member)
    check("the data in the newest backup is 20 days old" in run_check(lab, 1), "the copy counts as fresh")
    made = lab.rescue.run("check", member.data, "--from", backup, "--textfile", lab.path("metrics"))
    with open(lab.path("metrics"), encoding="utf-8") as metrics:
        seconds = next(int(line.split()[1]) for line in metrics if line.startswith("etcd_rescue_backup_time_seconds"))
    check(abs(time.time() - 20 * DAY - seconds) < 600, made.describe())
    member.stop()
    done = lab.rescue.run("plan", member.data, "--from", backup)
    check("lease renewal is 20 days old" in " ".join(done.stdout.split()), done.describe())


def first_cause(*arguments):
    return diagnosis_of(*arguments)["diagnosis"]["causes"][0]


def age_files(path, days):
    subprocess.run(["find", path, "-exec", "touch", "-d", f"{days} days ago", "{}", "+"], check=True)


@scene(only=is_usual)
def old_data_is_beside_a_member_that_serves(lab):
    member = start_young(lab)
    backup, old = save(lab, "a"), member.data + ".old"
    copy_disk(lab, member)
    lab.write("lost", 10)
    member.stop()
    os.rename(member.data, old)
    member.restart()
    for days, count in ((0, 0), (0, 100), (3, 1)):
        lab.write("new-%d" % days, count)
        age_files(old, days)
        cause = first_cause(lab, member.data)
        check(cause["summary"] == "etcd on m1 has lost data: it started over with an empty database." and old in str(cause), str(cause))
        check("another place" in cause["note"] + cause["next"], "nothing says how to end the alarm")
    check("snapshot save" not in run_check(lab, 1), "a new snapshot is advised")
    member.stop()
    wizard = subprocess.run([lab.program, "wizard", member.data, "--ui", "line"], input="\n\n\n", text=True, capture_output=True, timeout=120, check=False)
    check("has lost data" in wizard.stdout and "nothing to repair" not in wizard.stdout and wizard.returncode != 0, wizard.stdout)
    member.restart()
    age_files(old, 90)
    check(first_cause(lab, member.data)["code"] == "healthy", "a leftover raises an alarm")

    age_files(old, 0)
    roll_back(lab, member)
    for count in (0, 20):
        lab.write("newer", count)
        check("it went back" in first_cause(lab, member.data)["summary"], "the rollback is not seen")
    restore_by_hand(lab, member, backup)
    for count in (0, 20):
        lab.write("newest", count)
        cause = first_cause(lab, member.data)
        check(cause["code"] == "healthy" and old in cause["note"] and "restored on purpose" in cause["note"], str(cause))
    member.stop()
    os.truncate(member.log, 0)  # The restarts above would look like a crash loop.
    cause = first_cause(lab, member.data)
    check(cause["code"] == "stopped" and old in cause["note"], str(cause))
    done = lab.rescue.run("plan", member.data, "--compact")
    check(done.status == 0, done.describe())


@scene(only=is_usual)
def member_is_renamed(lab):
    """Without --data-dir, etcd names its directory after the member."""
    member = start_young(lab)
    member.stop()
    os.mkdir("/var/lib/etcd")
    for name, directory in (("m1", "/var/lib/etcd/m1.etcd"), ("other", "/var/lib/etcd/other.etcd")):
        member.kill()
        if name == "m1":
            folder.copy_folder(member.data, directory)
        member.flags |= {"name": name, "data-dir": directory, "initial-cluster": f"{name}={member.peer_url}"}
        member.restart()
    lab.write("new", 1)
    cause = first_cause(lab, directory)
    check(cause["code"] == "better-copy" and "m1.etcd" in str(cause), str(cause))


@scene(only=is_usual)
def one_backup_is_restored_on_two_nodes(lab):
    lab.is_aged = False
    members = lab.start(3)
    backup = save(lab, "a")
    for member in members:
        member.stop()
    own, second, _ = members
    own.flags["initial-cluster"] = f"m1={own.peer_url}"  # as on kubeadm's first node
    restore_with_apply(lab, own, backup)
    check(first_cause(lab, own.data)["code"] == "healthy", "members that are off raise an alarm")
    restore_by_hand(lab, second, backup)
    check(first_cause(lab, own.data)["code"] == "cluster-id-mismatch", "the second cluster is not seen")

    # Without the record of the restore, only the operator can name the other cluster.
    shutil.rmtree(own.data + ".etcd-rescue")
    check(first_cause(lab, own.data)["code"] == "healthy", "nothing here leads to m2")
    for step in (lambda: None, own.stop):
        step()
        cause = first_cause(lab, own.data, "--endpoints=" + second.url)
        check(cause["code"] == "cluster-id-mismatch" and "etcd-rescue compare" in cause["next"], str(cause))


@scene(only=is_usual)
def backup_does_not_give_way_to_an_empty_cluster(lab):
    lab.is_aged = False
    own, *others = members = lab.start(3)
    backup = save(lab, "a")
    for member in members:
        member.kill()
        shutil.rmtree(member.data)
    for member in others:
        member.start()
    others[0].wait_ready()
    check("that cluster is empty too" in first_cause(lab, own.data)["note"], "the empty cluster is not named")
    done = lab.rescue.run("apply", own.data, "--from", backup, "--yes", "--json")
    check(done.status == 7 and "but that cluster has no writes" in done.json()["error"]["message"], done.describe())


@scene(only=is_usual)
def data_comes_before_an_obstacle(lab):
    member = start_young(lab)
    member.stop()
    member.user = "nobody"
    os.chmod(lab.path(), 0o755)
    os.rename(member.data, member.data + ".bak")
    member.crash()
    lab.wait_for_output("permission denied")
    check(first_cause(lab, member.data)["code"] == "better-copy", "the missing directory counts as a permission")
    os.chmod(member.root, 0o700)
    member.crash()
    check(first_cause(lab, member.data)["code"] == "better-copy", "the closed parent comes first")
    shutil.rmtree(member.data + ".bak")
    check(first_cause(lab, member.data)["code"] == "no-data", "the closed parent comes first")

    member.user = ""
    member.flags["listen-metrics-urls"] = "nonsense"
    member.crash()
    cause = first_cause(lab, member.data)
    actions = [step["action"] for step in cause["steps"]]
    check("start" not in actions and "start etcd:" not in cause["note"] and "then start" not in cause["next"], str(cause))
    check(cause["code"] == "no-data" or actions[0] == "stop", str(cause))


@scene(only=is_usual)
def rejoin_ignores_an_obstacle_that_is_gone(lab):
    member, *_ = lab.start(3)
    member.stop()
    with socket.create_server((member.host, 2379)):
        member.crash()
    shutil.rmtree(member.data + "/member")
    for line in ("", "cannot access data directory: open .touch: read-only file system"):
        if line:
            with open(member.log, "a", encoding="utf-8") as log:
                log.write('Running: \n{"level":"fatal","msg":"discovery failed","error":"%s"}\n' % line)
        check(first_cause(lab, member.data)["code"] == "member-emptied", "the old log line comes first")
        done = lab.rescue.run("rejoin", member.data, "--dry-run")
        check(done.status == 0, done.describe())


@scene(only=is_usual)
def script_chooses_the_data_directory(lab):
    member = start_young(lab)
    member.stop()
    folder.copy_folder(member.data, "/var/lib/store")
    shutil.rmtree(member.data)
    os.mkdir("/var/lib/etcd")
    write_file("/etc/start-etcd", '#!/bin/sh\n. /etc/etcd-settings\nexec /usr/bin/etcd --name m1\n')
    for command in ("/etc/start-etcd", "/bin/sh /etc/start-etcd", "/bin/sh /etc/start-etcd etcd --name m1"):
        write_file(UNIT, f"[Service]\nWorkingDirectory=/var/lib/etcd\nExecStart={command}\n")
        cause = first_cause(lab)
        check(cause["code"] == "stopped" and "systemctl start etcd" in cause["next"], str(cause))
    cause = first_cause(lab, "/var/lib/etcd/m1.etcd")
    check(cause["code"] == "other-directory" and "diagnose /var/lib/store" in cause["next"], str(cause))
