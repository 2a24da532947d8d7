"""`diagnose`, `check` and `rejoin --dry-run` never cost the quorum, although a voter serves with a
corrupt page on which etcd crashes or hangs as soon as it reads it."""

import http.client
import json
import re

from bench import check, versions
from etcdlab import page_faults
from rejoin_lab import RejoinCluster

COLD = b"/cold/20"


def start_cluster(bench, version):
    cluster = RejoinCluster(bench, version, is_aged=False)
    for number in range(60):
        cluster.members[0].client.put(b"/cold/%d" % number, b"v" * 700)
    cluster.write("hot", 200)
    return cluster


def spoil_cold_page(member):
    """An element's offset then points far beyond the file."""
    member.wait_ready()
    member.client.snapshot()  # commits the database
    database = member.data + "/member/snap/db"
    page = page_faults.Pages(database).current[COLD].page
    page_faults.overwrite(database, page * page_faults.PAGE + 23, b"\x10")
    return member.etcd.process


def count_hashes(member):
    connection = http.client.HTTPConnection(member.client.host, member.client.port, timeout=10)
    connection.request("GET", "/metrics")
    return int(re.search(rb"etcd_mvcc_hash_rev_duration_seconds_count (\d+)", connection.getresponse().read())[1])


def without_a_spare_voter(bench, version):
    with start_cluster(bench, version) as cluster:
        own, spoiled, broken = cluster.members
        said = own.run("diagnose", own.data).said
        check("hash compared with m1 and m2" in said or "hash compared with m2 and m1" in said, said)
        cluster.make_leader(own)
        broken.wait_ready()
        broken.power_off()
        hashes = count_hashes(spoiled)
        check("which the quorum needs" in broken.rejoin("--dry-run").said, "the plan does not say when hashes are compared")
        check(count_hashes(spoiled) == hashes, "a voter that the quorum needs has hashed its database")

        process = spoil_cold_page(spoiled)
        check("hash not compared with" in own.run("diagnose", own.data, status=1).said, "the checked line is missing")
        own.run("check", own.data, status=1)
        broken.run("diagnose", broken.data, status=1)
        check("the database of m1 is corrupt" in broken.rejoin("--dry-run", status=1).said, "m1 is not named")
        cluster.make_leader(spoiled)
        check("move-leader" in broken.rejoin("--dry-run", status=1).said, "no intact leader is proposed")
        broken.check_refused("member-unreadable", status=1)
        cluster.write("hot", 3, spoiled)
        check(process.poll() is None, "the voter has crashed")
    return "the quorum stays, and the corrupt leader is not copied"


def with_two_corrupt_voters(bench, version):
    with start_cluster(bench, version) as cluster:
        own, *others = cluster.members
        first, second = sorted(others, key=lambda member: int(member.id()))
        spoil_cold_page(first)
        process = spoil_cold_page(second)
        diagnosis = json.loads(own.run("diagnose", own.data, "--json", status=1).stdout)["diagnosis"]
        check(diagnosis["cause"] == "member-unreadable" and first.name in diagnosis["causes"][0]["summary"], str(diagnosis))
        said = own.run("check", own.data, status=1).said
        check(first.name in said and "all members respond" not in said, said)
        cluster.write("hot", 3, second)
        check(process.poll() is None, "the second corrupt voter has crashed too")
    return "only the first corrupt voter is asked, and it is named"


def groups():
    return [versions.group("looking-" + case.__name__.replace("_", "-"), case)
            for case in (without_a_spare_voter, with_two_corrupt_voters)]
