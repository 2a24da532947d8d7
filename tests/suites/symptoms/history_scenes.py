"""Scenes in which members that should share one history or one role do not."""

import os
import re
import shutil

from etcdlab import check, folder, page_faults
from etcdlab.client import EtcdError, b64, revision_of
from etcdlab.waiting import wait_until
from lab import UNIT, write_file
from node_scenes import overwrite
from scene import diagnose, expect, follow, scene, since


def remove(leader, name):
    listed = next(member for member in leader.client.members()[1] if member["name"] == name)
    wait_until("the removal", lambda: leader.client.call("/v3/cluster/member/remove", {"ID": str(int(listed["id"], 16))}))


@scene("database-behind-snapshot", only=lambda version: version.startswith("3.4."))
def restored_database_is_lost(lab):
    """etcd 3.4 leaves a valid, empty database, and the WAL never had the restored keys."""
    member, = lab.start(1)
    backup = lab.path("saved.db")
    lab.shell("etcdctl snapshot save " + backup)
    member.stop()
    shutil.rmtree(member.data)
    lab.shell(f"etcdctl snapshot restore {backup} --data-dir {member.data} --name m1 "
              f"--initial-cluster m1={member.peer_url} "
              f"--initial-advertise-peer-urls {member.peer_url}")
    member.restart()
    member.client.put(b"/after-the-backup", b"only in the WAL")
    member.stop()
    os.remove(member.file("snap/db"))
    member.crash()
    cause = expect(lab, "database-behind-snapshot", "apply")
    check("--from BACKUP" in cause["next"], "the WAL alone is offered: %s" % cause)
    plan = lab.rescue.run("plan", member.data, "--from", backup, "--json").json()["plan"]
    check("number is unknown" in plan["lost"][0], "the loss is understated: %s" % plan["lost"])


@scene("members-diverged", "cloned-member", "cluster-split", only=since("3.5"))
def histories_differ(lab):
    member, _, third = lab.start(3)
    member.stop()
    # A changed value would be found in the WAL. Only the hash shows a changed version of a key.
    version_1 = b"\x20\x01\x2a"
    overwrite(member.file("snap/db"), lab.written[b"/first/20"],
              lambda content, at: (content.rindex(version_1, 0, at) + 1, b"\x02"))
    member.restart()
    diagnosis = diagnose(lab, member.data, "--json").json()["diagnosis"]
    check(diagnosis["cause"] == "members-diverged", "the hashes were not compared: %s" % diagnosis)
    lab.shown.add("members-diverged")
    follow(lab, diagnosis["causes"][0])

    member.stop()
    shutil.rmtree(member.data)
    third.stop()
    folder.copy_folder(third.data, member.data)
    third.restart()
    cause = expect(lab, "cloned-member", "rejoin", others_lead=True, names="must not be started")
    follow(lab, cause, is_stopped=True)

    member.stop()
    forced = lab.rescue.run("apply", member.data, "--yes", "--accept", "members-answer", "--bump-revision", "0")
    check(forced.status == 0, forced.describe())
    # If m1 started on this data, it would tell m2 and m3 that they were removed, and both would exit.
    cause = expect(lab, "cluster-split", "rejoin", others_lead=True)
    check("must not be started" in cause["note"], "there is no warning: %s" % cause)
    follow(lab, cause, is_stopped=True)


def type_in(lab, cause):
    """Runs the steps that move files or undo a rescue. The lab itself stops etcd."""
    commands = [step["command"] for step in cause["steps"] if step["action"] in ("other", "undo")]
    done = lab.shell("\n".join(command.replace("etcd-rescue undo", lab.program + " undo --yes") for command in commands))
    check(commands and done.returncode == 0, "the printed commands fail: " + done.stdout)


@scene("better-copy", "force-flag-left", only=since("3.5"))
def recipes_are_half_followed(lab):
    member, = lab.start(1)
    member.stop()
    os.rename(os.path.join(member.data, "member"), os.path.join(member.data, "member.bak"))
    member.restart()
    cause = expect(lab, "better-copy", names="member.bak loses nothing")
    member.stop()
    type_in(lab, cause)

    member.flags["force-new-cluster"] = "true"
    member.restart()
    lab.check_serves()
    expect(lab, "force-flag-left", names="remove --force-new-cluster in " + UNIT)
    # The running etcd still has the flag, but its next start has not.
    with open(UNIT, encoding="utf-8") as unit:
        write_file(UNIT, re.sub(r" --force-new-cluster\S*", "", unit.read()))
    expect(lab, "healthy", "none")


@scene("removed-member-returned", only=since("3.5"))
def members_return_after_a_rescue(lab):
    member, _, _ = lab.start(3)
    member.stop()
    forced = lab.rescue.run("apply", member.data, "--yes", "--accept", "members-answer")
    check(forced.status == 0, forced.describe())
    lab.write("second", 30)
    type_in(lab, expect(lab, "removed-member-returned", names="etcd-rescue undo"))
    member.restart()
    lab.check_serves()


def start_as_learner(member, leader):
    """Replaces a member by a learner that nothing promotes, and returns its ID."""
    member.kill()
    remove(leader, member.name)
    shutil.rmtree(member.data)
    learner = wait_until("the addition", lambda: leader.client.member_add(member.peer_url, learner=True))
    member.flags["initial-cluster-state"] = "existing"
    member.start()
    wait_until("the learner", lambda: member.name in [listed["name"] for listed in leader.client.members()[1]])
    return learner


@scene("learner")
def learner_is_never_promoted(lab):
    member, leader, third = lab.start(3)
    learner = start_as_learner(member, leader)

    def is_rejected():
        leader.client.put(b"/probe", b"1")  # etcd 3.6 needs an entry after its snapshot.
        try:
            member.client.put(b"/probe", b"1")
        except EtcdError as error:
            lab.client_output += str(error)
        return "for learner" in lab.client_output

    wait_until("a rejected write", is_rejected)
    cause = expect(lab, "learner", "rejoin")
    done = lab.rescue.run("check", member.data)
    check(done.status == 0 and "is a learner" in done.stdout and cause["next"] in done.stdout, done.describe())
    follow(lab, cause)
    check(int(learner) in [int(listed["id"], 16) for listed in leader.client.members()[1]], "it was replaced")

    start_as_learner(third, leader)
    for command in ("diagnose", "check"):
        done = lab.rescue.run(command, member.data)
        text = " ".join(done.stdout.split())
        check(done.status == 0 and "has 2 voters" in text and "the learner m3" in text, done.describe())
    step = lab.rescue.run("diagnose", member.data, "--json").json()["diagnosis"]["steps"][-1]
    wait_until("the promotion", lambda: lab.shell(step["command"]).returncode == 0)
    lab.check_serves()


@scene(only=since("3.6"))
def failed_guards_are_a_warning_everywhere(lab):
    member, = lab.start(1)
    client = member.client

    def warns(command):
        report = lab.path("m1.json")
        write_file(report, lab.rescue.run("diagnose", member.data, "--json").stdout)
        done = lab.rescue.run(command, *([report, member.data] if command == "compare" else [member.data]))
        print(done.stdout)
        check(done.status == 0 or not member.runs(), done.describe())
        return " ".join(done.stdout.split()).count("etcd has skipped writes")

    commands = ("inspect", "diagnose", "check", "compare")
    check(not any(map(warns, commands[:3])), "an intact member has the warning")
    newest = revision_of(client.status())
    for revision in range(newest - 2, newest + 1):  # These revisions have changed other keys.
        guard = {"key": b64(b"/guarded"), "target": "MOD", "result": "EQUAL", "mod_revision": revision}
        write = {"request_put": {"key": b64(b"/guarded"), "value": b64(b"x")}}
        client.call("/v3/kv/txn", {"compare": [guard], "success": [write]})
    lab.write("later", 1)
    member.commit()
    check([warns(command) for command in commands[:3]] == [1, 1, 1], "not once beside etcd")
    member.stop()
    check([warns(command) for command in commands] == [1, 1, 1, 2], "not once for each copy")


@scene("member-unreadable")
def voter_cannot_hash(lab):
    """The voter may crash when it is asked, so only the first command can name this cause."""
    own, _, spoiled = lab.start(3)
    own.client.put(b"/cold", b"v" * 700)
    lab.write("later", 200)
    spoiled.commit()
    database = spoiled.data + "/member/snap/db"
    page = page_faults.Pages(database).current[b"/cold"].page
    page_faults.overwrite(database, page * page_faults.PAGE + 23, b"\x10")
    done = diagnose(lab, own.data)
    check(done.status == 1 and "etcd on %s failed to hash" % spoiled.name in done.stdout, done.describe())
    check("is corrupt" in diagnose(lab, spoiled.data).stdout, "diagnose there does not find the page")
    lab.write("afterwards", 1)
    lab.shown.add("member-unreadable")


@scene("hidden-learner", only=lambda version: version.startswith("3.5."))
def learner_is_listed_as_voter(lab):
    member, leader, _ = lab.start(3)
    learner = start_as_learner(member, leader)
    leader.client.call("/v3/cluster/member/update", {"ID": learner, "peerURLs": [member.peer_url]})
    member.wait_ready()
    follow(lab, expect(lab, "hidden-learner", "rejoin", others_lead=True))
