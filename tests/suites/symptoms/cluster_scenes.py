"""Scenes with several members: membership, quorum, alarms and certificates."""

import math
import os
import shutil
import signal
import time

from etcdlab import check, folder
from etcdlab.client import EtcdClient
from etcdlab.waiting import wait_until
from history_scenes import remove
from lab import LabMember
from node_scenes import fill_database, zero_leaf
from scene import expect, follow, paste, scene, since

MAKE_CERTIFICATES = """cd %s; export OPENSSL_CONF=/dev/null
new() { name=$1; shift; openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=$name -keyout $name.key "$@"; }
sign() { openssl x509 -req -in peer.csr -extfile names "$@"; }
for ca in ca other; do new $ca -x509 -addext basicConstraints=critical,CA:true -out $ca.crt; done
new peer -out peer.csr
echo subjectAltName=IP:127.0.0.1,IP:127.0.0.2,IP:127.0.0.3 > names
sign -CA ca.crt -CAkey ca.key -out peer.crt
sign -CA ca.crt -CAkey ca.key -not_before 20200101000000Z -not_after 20210101000000Z -out expired.crt
sign -CA other.crt -CAkey other.key -out foreign.crt
"""


@scene("member-rolled-back", "member-emptied", "member-removed", "cluster-id-mismatch", "database-corrupt")
def one_of_three_is_broken(lab):
    member, leader, _ = lab.start(3)

    def check_rejoin_cures(code):
        follow(lab, expect(lab, code, "rejoin", others_lead=True))
        member.stop()

    # This comes first: etcd says "already bootstrapped" only while the member has its first ID.
    member.kill()
    shutil.rmtree(member.data)
    member.crash()
    check_rejoin_cures("member-emptied")

    folder.copy_folder(member.data, lab.path("older"))
    member.restart()
    lab.write("second", 10)
    member.stop()
    shutil.rmtree(member.data)
    os.rename(lab.path("older"), member.data)
    member.crash()
    check_rejoin_cures("member-rolled-back")

    zero_leaf(lab, member)
    member.crash()
    check_rejoin_cures("database-corrupt")

    shutil.rmtree(member.data)
    member.flags["initial-cluster"] = "m1=" + member.peer_url
    member.restart()
    member.flags.clear()
    member.restart()
    check_rejoin_cures("cluster-id-mismatch")

    remove(leader, "m1")
    member.crash()
    check_rejoin_cures("member-removed")


@scene("healthy", "member-down", "no-leader", "quorum-lost", only=since("3.5"))
def members_fail_one_by_one(lab):
    member, second, third = lab.start(3)
    expect(lab, "healthy", "none")
    refused = lab.rescue.run("plan", member.data)
    check(refused.status == 7 and refused.stdout.startswith("The cluster is healthy") and not refused.stderr, refused.describe())

    third.kill()
    expect(lab, "member-down", names="m3")

    # For this long, m3 refuses to vote for anyone but its last leader. Just after its start, etcd would skip that time.
    third.flags.update({"election-timeout": 50000, "initial-election-tick-advance": "false"})
    third.restart()
    lost_at = -math.inf

    def lose_leader():
        """Each command waits 5 seconds for a leader, so together they might outlast m3's timeout."""
        nonlocal lost_at
        if time.monotonic() - lost_at < 15:
            return
        if not second.runs():
            second.restart()
        lab.make_leader(second)
        lab.write("second", 1)
        wait_until("m3 to follow m2", lambda: third.client.status().get("leader") == second.id())
        second.kill()
        lost_at = time.monotonic()
        wait_until("m1 to lose its leader", lambda: not int(member.client.status().get("leader", 0)))

    lose_leader()
    expect(lab, "no-leader", renew=lose_leader)

    third.etcd.process.send_signal(signal.SIGSTOP)
    expect(lab, "quorum-lost", names="no response within")
    third.kill()
    del lab.members[1:]
    follow(lab, expect(lab, "quorum-lost", "apply"))


@scene("member-never-started", only=since("3.5"))
def added_member_never_starts(lab):
    """The database is full as well, and one command cures both."""
    lab.flags["quota-backend-bytes"] = 2 << 20
    member, = lab.start(1)
    fill_database(member)
    wait_until("the addition", lambda: member.client.member_add(LabMember(lab, 2).peer_url))
    follow(lab, expect(lab, "member-never-started", "apply", names="--compact"))


@scene("quota-exceeded", "corrupt-alarm")
def alarms(lab):
    lab.flags.update({"quota-backend-bytes": 2 << 20, "bcrypt-cost": 4})
    member, leader, _ = lab.start(3)
    fill_database(member)
    lab.try_write()
    expect(lab, "quota-exceeded", others_lead=True, names="history")

    # With authentication, each printed command asks for the password.
    lab.enable_authentication("secret")

    def steps_with_user():
        steps = lab.rescue.run("diagnose", member.data, "--json").json()["diagnosis"]["causes"][0]["next"]
        return "--user root" in steps and steps
    steps = wait_until("authentication", steps_with_user)
    paste(lab, {"next": steps.replace("--user root", "--user root:secret")})
    for _ in range(16):
        wait_until("a write", lambda: member.client.put(b"/busy", bytes(32 << 10)))
    check(not member.client.alarms(), "the alarm is back, so a member was not defragmented")
    lab.shell("etcdctl --user root:secret auth disable")
    EtcdClient.user = None
    # A new member would reach the small quota again.
    lab.flags["quota-backend-bytes"] = 64 << 20

    leader.client.call("/v3/maintenance/alarm", {"action": "ACTIVATE", "alarm": "CORRUPT", "memberID": member.id()})
    lab.try_write()
    follow(lab, expect(lab, "corrupt-alarm", "rejoin", others_lead=True))


@scene("certificate-missing", "certificate-expired", "certificate-mismatch", only=since("3.5"))
def certificates(lab):
    os.mkdir(lab.path("pki"))
    check(lab.shell(MAKE_CERTIFICATES % lab.path("pki")).returncode == 0, "openssl has failed")
    lab.peer_scheme = "https"
    lab.flags = {"peer-cert-file": lab.path("pki", "peer.crt"), "peer-key-file": lab.path("pki", "peer.key"),
                 "peer-trusted-ca-file": lab.path("pki", "ca.crt"), "peer-client-cert-auth": "true"}
    member, other = lab.start(2)
    expect(lab, "healthy", "none")

    # etcd keeps its open connections, but would not start again.
    os.rename(lab.path("pki", "ca.crt"), lab.path("ca.crt"))
    expect(lab, "certificate-missing", names="ca.crt", is_silent=True)
    os.rename(lab.path("ca.crt"), lab.path("pki", "ca.crt"))
    member.stop()

    for code, flag, name in (("certificate-missing", "peer-key-file", "gone.key"), ("certificate-mismatch", "peer-key-file", "other.key")):
        member.flags = {flag: lab.path("pki", name)}
        member.crash()
        expect(lab, code, names=name)

    member.flags = {}
    for code, name in (("certificate-expired", "expired.crt"), ("certificate-mismatch", "foreign.crt")):
        lab.flags["peer-cert-file"] = lab.path("pki", name)
        for each in (other, member):
            each.kill()
            each.start()
        expect(lab, code, names=name)
