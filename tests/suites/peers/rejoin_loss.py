"""`rejoin` asks for consent exactly when the member has something to lose."""

import json
import os
import pathlib
import shutil

from bench import check, folder
from rejoin_diverged import compact, restore_with_older_last_member
from rejoin_lab import RejoinCluster


def plan_of(member, *arguments):
    return json.loads(member.rejoin("--dry-run", "--json", *arguments).stdout)["rejoin"]["plan"]


def late_without_database(bench, version):
    """One member has stopped with the survivor, and the other has two more writes, which are only in its WAL."""
    with RejoinCluster(bench, version) as cluster:
        survivor, lagging, late = cluster.members
        cluster.make_leader(late)
        cluster.write("job", 1, late)
        cluster.wait_ready()
        survivor.power_off()
        lagging.power_off()
        folder.copy_folder(lagging.data, bench.path("lagging"))
        lagging.start()
        cluster.write("only-late", 1, late)
        late.power_off()
        folder.copy_folder(late.data, bench.path("created"))
        late.start()
        cluster.wait("the update", lambda: late.client.put(b"/first/3", b"updated"))
        for member in (lagging, late):
            member.power_off()
        survivor.run("apply", survivor.data, "--yes", "--bump-revision=0")
        survivor.start()
        survivor.wait_ready()
        for number in range(50):  # The cluster's Raft log gets longer than theirs.
            survivor.client.put(b"/status", b"%d" % number)

        def without_database(member, copy=None):
            if copy:
                shutil.rmtree(member.data)
                os.rename(bench.path(copy), member.data)
            os.remove(member.data + "/member/snap/db")
            return plan_of(member, "--endpoints", survivor.url)

        lost = without_database(late)["lost_keys"]
        check(lost == ["/only-late/0", "/first/3"], "with an update, the lost keys are %s" % lost)
        late.start(restart=False)
        cluster.wait("etcd to fail", lambda: os.path.exists(late.data + "/member/snap/db") and not late.runs())
        late.power_off()
        check(plan_of(late, "--endpoints", survivor.url)["lost_keys"] == lost, "the empty database that etcd has created hides the loss")
        lost = without_database(late, "created")["lost_keys"]
        check(lost == ["/only-late/0"], "with a new key, the lost keys are %s" % lost)
        late.check_refused("would-lose-writes", "--endpoints", survivor.url)
        survivor.client.delete(b"/job/0")
        compact(survivor)
        plan = without_database(lagging, "lagging")
        check(not plan["needs_accept_loss"] and "may have deleted" in plan["note"], "a member that only lags gets %s" % plan)
    return "only the member that was ahead needs consent"


def diverged_and_stopped(bench, version):
    with RejoinCluster(bench, version, is_aged=False) as cluster:
        first, _, stale = cluster.members
        restore_with_older_last_member(cluster, version, lambda: cluster.write("later", 1))
        cluster.make_leader(first)
        cluster.write("pods", 10, first)
        stale.wait_ready()
        stale.power_off()
        for number in range(10):
            first.client.put(b"/pods/%d" % number, b"updated")
        plan = plan_of(stale)
        check(not plan["needs_accept_loss"], "it is said to lose %s" % plan["lost_keys"])
    return "the objects that the cluster has updated since are no loss"


def same_snapshot(bench, version):
    with RejoinCluster(bench, version, is_aged=False) as cluster:
        first, second, third = cluster.members
        pathlib.Path(bench.path("backup.db")).write_bytes(first.client.snapshot())
        for member in cluster.members:
            member.power_off()
            shutil.rmtree(member.data + "/member")
        for member in cluster.members:
            member.run("apply", member.data, "--from", bench.path("backup.db"), "--yes")
        cluster.start(3)
        cluster.write("later", 2, first)
        first.client.delete(b"/first/0")
        third.client.put(b"/own", b"write")
        lost = third.check_refused("would-lose-writes", "--endpoints", first.url)["rejoin"]["plan"]["lost_keys"]
        check(lost == ["/own"], "the lost keys are %s" % lost)
        said = second.rejoin("--yes", "--endpoints", first.url).said
        check("was restored separately" in said, said)
    return "only the member with a write of its own needs consent"
