"""`etcd-rescue rejoin` where what it was told may be outdated: the command that `diagnose` printed,
the plan at its prompt, and the marker of an earlier run."""

import concurrent.futures
import glob
import json
import os
import shlex
import shutil
import signal

from alarms import set_alarm
from bench import check
from etcdlab.waiting import wait_until
from rejoin_lab import IN_A_POD, PASSWORD, RejoinCluster, corrupt, empty


def diagnosed_command(member):
    """Returns the first command that diagnose names, or an empty string."""
    done = member.run("diagnose", member.data, "--json", status=tuple(range(11)))
    steps = json.loads(done.stdout)["diagnosis"]["causes"][0]["steps"]
    return next((step["command"] for step in steps if step.get("command")), "")


def as_diagnosed(bench, version):
    """diagnose names no rejoin that would refuse, although it has no login and this member no data."""
    with RejoinCluster(bench, version, auth=True) as cluster:
        first, second, member = cluster.members
        cluster.make_leader(first)
        empty(cluster, member)
        member.write_unit("--quota-backend-bytes=8192")
        check("rejoin" not in diagnosed_command(member).split(), "the quota is overlooked")
        member.write_unit()
        set_alarm(first.client, first.id(), "CORRUPT")
        command = diagnosed_command(member)
        check(command.endswith("move-leader %x" % int(second.id())), "the alarm is overlooked: " + command)
        set_alarm(first.client, first.id(), "CORRUPT", "DEACTIVATE")
        member.run(*shlex.split(diagnosed_command(member))[1:], "--dry-run", stdin=PASSWORD + "\n")
    return "the quota, the alarm and the login are known beforehand"


def writes_at_prompt(bench, version):
    """The member runs as a cluster of its own, and accepts writes while rejoin waits at its prompt."""
    with RejoinCluster(bench, version) as cluster:
        first, _, member = cluster.members
        cluster.make_leader(first)
        empty(cluster, member)
        member.start("--initial-cluster=%s=%s" % (member.name, member.peer_url))
        wait_until("a write", lambda: member.client.put(b"/before", b""))
        member.client.snapshot()   # commits the database
        members = first.client.members()

        def write():
            for number in range(60):
                member.client.put(b"/meanwhile/%d" % number, b"")
            member.client.snapshot()

        status, shown, said = member.rejoin_at_prompt(write)
        check("/before" in shown and "This loses 1 key " in shown, shown)
        check(status == 7 and "61 keys" in said, said)
        check("next etcd-rescue diagnose" in said and "override etcd-rescue rejoin" in said, said)
        check(first.client.members() == members and os.listdir(member.data) == ["member"], "the refusal left a change")
    return "a consent to 1 key does not cover 61"


def writes_before_stop(bench, version):
    """rejoin cannot kill an etcd in another container, which accepts a write after the guard is placed."""
    with RejoinCluster(bench, version) as cluster:
        first, _, member = cluster.members
        cluster.make_leader(first)
        empty(cluster, member)
        member.start("--initial-cluster=%s=%s" % (member.name, member.peer_url))
        member.wait_ready()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            run = pool.submit(member.rejoin, "--yes", "--json", status=7, **IN_A_POD)
            wait_until("the guard", lambda: run.done() or glob.glob(member.data + "/member/wal/ffff*.wal"))
            member.client.put(b"/late", b"")
            member.power_off()
            document = json.loads(run.result().stdout)
        check(document["rejoin"]["plan"]["lost_keys"] == ["/late"], str(document))
        check(os.listdir(member.data) == ["member"], "the run has left a directory behind")
        member.start()
        member.wait_ready()
        check(b"/late" in member.client.range_all()[1], "the data does not start with its last write")
    return "the late write is refused, and its data starts again"


def leftover_marker(bench, version):
    """A marker outlives its run. Later the member hangs, and its program has another name."""
    with RejoinCluster(bench, version) as cluster:
        first, _, member = cluster.members
        cluster.make_leader(first)
        corrupt(cluster, member)
        member.start()
        member.rejoin("--yes")

        def leave_marker():
            with open(member.data + "/before-rejoin-1/unfinished", "w") as marker:
                json.dump({"version": 1, "name": member.name, "peer_urls": [member.peer_url]}, marker)

        leave_marker()
        member_id = member.id()
        member.rejoin("--yes")
        check(member.id() == member_id, "a healthy voter was replaced")
        member.check_refused("member-healthy")

        leave_marker()
        member.power_off()
        cluster.binary = shutil.copy(cluster.binary, bench.path("etcd-renamed"))
        member.start()
        member.wait_ready()
        member.etcd.process.send_signal(signal.SIGSTOP)
        result = json.loads(member.rejoin("--yes", "--json").stdout)["rejoin"]
        check(result["plan"]["cluster_has_all_writes"], "the data was not compared: %s" % result)
        check(result["old_data"] == [member.data + "/before-rejoin-%d" % run for run in (1, 2)], str(result))
        return cluster.check_whole(member)
