"""Scenes of the three things that break an upgrade from etcd 3.5 to 3.6."""

import re
import shutil
import urllib.request

from etcdlab import check, folder, versions
from etcdlab.waiting import wait_until
from lab import LabMember
from scene import expect, follow, scene


def is_35(version):
    return versions.series(version) == "3.5"


def is_early_35(version):
    """Later patch releases correct the database's member records by themselves."""
    return is_35(version) and int(version.split(".")[2]) < 20


def expect_risk(lab, code, status=1):
    """diagnose calls the member healthy and has a note, and check exits with `status`. Returns the risk."""
    expect(lab, "healthy", "none", names="`etcd-rescue check` shows the fix")
    done = lab.rescue.run("check", lab.members[0].data, "--json")
    risk = done.json()["diagnosis"]["causes"][-1]
    check(done.status == status and risk["code"] == code, done.describe())
    lab.shown.add(code)
    return risk


@scene("v2-data", only=is_35)
def v2_keys(lab):
    lab.flags = {"enable-v2": "true", "snapshot-count": 10}
    member, = lab.start(1)
    with urllib.request.urlopen(urllib.request.Request(member.url + "/v2/keys/old", b"value=1", method="PUT"), timeout=10):
        lab.write("second", 30)
    expect_risk(lab, "v2-data")
    check("v2 API keys" in lab.rescue.run("check", member.data, "--quiet").stdout, "--quiet hides a problem")
    member.stop()
    lab.version, lab.flags = versions.newest("3.6"), {}
    member.crash()
    expect(lab, "v2-data", names="cannot start")


@scene("stale-learners", only=is_early_35)
def promoted_learners(lab):
    first, = lab.start(1)
    for number in (2, 3):
        joiner = LabMember(lab, number)
        added = wait_until("the addition", lambda joiner=joiner: first.client.member_add(joiner.peer_url, learner=True))
        lab.members.append(joiner)
        joiner.flags["initial-cluster-state"] = "existing"
        joiner.start()
        wait_until("the promotion", lambda added=added: first.client.member_promote(added) is None)
    lab.check_serves()
    expect_risk(lab, "stale-learners", status=0)
    check("3.5.26" in lab.rescue.run("check", first.data).stdout, "check does not name the fix")
    quiet = lab.rescue.run("check", first.data, "--quiet")
    check((quiet.status, quiet.stdout, quiet.stderr) == (0, "", ""), quiet.describe())
    first.stop()
    lab.version = versions.newest("3.6")
    first.crash()
    expect(lab, "stale-learners", names="cannot start", others_lead=True)
    lab.version = versions.newest("3.5")
    for member in lab.members:
        member.restart()
    lab.check_serves()
    first.client.call("/v3/maintenance/hash", {})
    expect(lab, "healthy", "none")


@scene("revived-members", only=is_early_35)
def members_left_by_a_restore(lab):
    """etcdctl 3.4 leaves the old members in the database that it restores."""
    early_35, lab.version = lab.version, versions.newest("3.4")
    member, = lab.start(1)
    lab.shell("etcdctl snapshot save " + lab.path("saved.db"))
    member.kill()
    shutil.rmtree(member.data)
    lab.shell("etcdctl snapshot restore %s --data-dir %s --name m1 --initial-cluster m1=%s --initial-cluster-token again "
              "--initial-advertise-peer-urls %s" % (lab.path("saved.db"), member.data, member.peer_url, member.peer_url))

    def upgrade(version):
        lab.version = version
        member.restart()
        wait_until("the upgrade", lambda: member.client.cluster_version().startswith(versions.series(version)))
        member.client.call("/v3/maintenance/hash", {})

    upgrade(early_35)
    expect_risk(lab, "revived-members")
    member.stop()
    folder.copy_folder(member.data, lab.path("before"))
    upgrade(versions.newest("3.5"))
    expect(lab, "healthy", "none")

    member.kill()
    shutil.rmtree(member.data)
    folder.copy_folder(lab.path("before"), member.data)
    upgrade(versions.newest("3.6"))
    check(len(member.client.members()[1]) == 2, "etcd 3.6 does not list the old member")
    cause = expect_risk(lab, "revived-members")
    member.stop()
    planned = lab.rescue.run(*cause["next"].splitlines()[-1].split()[1:])
    follow(lab, {"next": re.search(r"^next +(.*)$", planned.stdout, re.MULTILINE)[1]})
