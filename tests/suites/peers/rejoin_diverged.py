"""Members that follow one leader, but have different data. One has a wrong value, or they were
restored from different backups, so that their hashes cannot even be compared."""

import concurrent.futures
import contextlib
import itertools
import json
import os
import pathlib
import re
import shutil
import threading

from bench import check, versions
from etcdlab.client import EtcdError, b64, revision_of
from etcdlab.cluster import initial_cluster
from etcdlab.waiting import wait_until
from rejoin_lab import RejoinCluster


def restore_with_older_last_member(cluster, version, change):
    """The last member gets a backup from before `change`, and the others one from after it."""
    first, bench = cluster.members[0], cluster.bench
    pathlib.Path(bench.path("older.db")).write_bytes(first.client.snapshot())
    change()
    pathlib.Path(bench.path("newer.db")).write_bytes(first.client.snapshot())
    tool = os.path.join(os.path.dirname(versions.program(version, "etcd")), "etcdutl")
    for member, backup in zip(cluster.members, ("newer.db", "newer.db", "older.db")):
        member.power_off()
        shutil.rmtree(member.data)
        bench.tool(tool if os.path.exists(tool) else cluster.etcdctl, "snapshot", "restore",
                   bench.path(backup), "--data-dir", member.data, "--name", member.name,
                   "--skip-hash-check", "--initial-cluster", initial_cluster(cluster.members),
                   "--initial-advertise-peer-urls", member.peer_url)
    cluster.start(3)


def compact(member):
    member.client.compact(revision_of(member.client.status()), physical=True)


@contextlib.contextmanager
def churn(member, compacts=False):
    """Creates, updates and deletes keys through this member."""
    stopping = threading.Event()

    def run():
        client = member.client
        for number in itertools.takewhile(lambda _: not stopping.wait(0.01), itertools.count()):
            with contextlib.suppress(OSError, EtcdError):  # The leader may change.
                client.put(b"/jobs/%d" % number, b"new")
                client.put(b"/status", b"%d" % number)
                client.delete(b"/jobs/%d" % (number - 2))
                if compacts:
                    compact(member)

    with concurrent.futures.ThreadPoolExecutor() as pool:
        running = pool.submit(run)
        try:
            yield
        finally:
            stopping.set()
        running.result()


def check_advice(cluster, stale):
    """Every node names the stale member, also if its report is the last one."""
    files = []
    for member in cluster.members:
        report = member.run("diagnose", member.data, "--json", status=1).stdout
        cause = json.loads(report)["diagnosis"]["causes"][0]
        step = "etcd-rescue rejoin" if member is stale else "on %s: " % stale.name
        check(cause["code"] == "members-diverged" and cause["next"].startswith(step), str(cause))
        check("has diverged" in member.run("check", member.data, status=1).said, "check passes")
        files.append(member.root + ".json")
        pathlib.Path(files[-1]).write_text(report)
    answer = stale.run("compare", *files, "--json", status=(0, 6))
    plan = json.loads(answer.stdout)["compare"]["plan"]
    actions = [step["action"] for step in plan["steps"] if step["command"]]
    check(actions == ["rejoin", "diagnose"] and plan["kept"] != stale.name and not plan["lost"],
          str(plan))


def lacks_writes(bench, version, is_leader=False):
    with RejoinCluster(bench, version, is_aged=False) as cluster:
        first, _, stale = cluster.members
        restore_with_older_last_member(cluster, version, lambda: cluster.write("later", 1))
        cluster.make_leader(stale if is_leader else first)
        compact(first)
        check_advice(cluster, stale)
        with churn(first):
            check_advice(cluster, stale)
            first.check_refused("member-healthy")
            stale.rejoin("--yes")
        return cluster.check_whole(stale, freeze=True)


def lacks_only_a_compaction(bench, version):
    with RejoinCluster(bench, version, is_aged=False) as cluster:
        first, _, last = cluster.members
        restore_with_older_last_member(cluster, version, lambda: compact(first))
        with churn(first):
            diagnosis = json.loads(last.run("diagnose", last.data, "--json").stdout)["diagnosis"]
            check("hashes" in diagnosis["checked"], "the keys were not compared")
            last.check_refused("member-healthy")
        with churn(first, compacts=True):
            for member in 2 * cluster.members:
                member.run("diagnose", member.data)
        return "members with equal keys are healthy, also while they write and compact"


def wrong_value_on_leader(bench, version):
    """Two voters disagree, so only the old data of the third member can show which one is right."""
    with RejoinCluster(bench, version, is_aged=False) as cluster:
        intact, wrong, broken = cluster.members
        intact.client.put(b"/password", b"correct-horse")
        cluster.written[b"/password"] = b"correct-horse"
        wrong.wait_ready()
        wrong.client.snapshot()  # commits the database
        wrong.power_off()
        database = pathlib.Path(wrong.data, "member/snap/db")
        database.write_bytes(database.read_bytes().replace(b"correct-horse", b"correct-house"))
        wrong.start()
        wrong.wait_ready()
        cluster.make_leader(wrong)
        broken.wait_ready()
        broken.power_off()

        os.rename(broken.data, bench.path("old-data"))
        steps = broken.check_refused("members-diverged")["error"]["steps"]
        check(steps[-1]["action"] == "compare", "without old data, the steps are %s" % steps)
        os.rename(bench.path("old-data"), broken.data)

        # The quorum needs both voters, so they are compared only after the prompt.
        status, shown, said = broken.rejoin_at_prompt()
        check("which the quorum needs" in shown and status == 7 and "would copy the data of " + wrong.name in said, shown + said)
        hand_over, again = broken.check_refused("members-diverged")["error"]["steps"]
        check(again["action"] == "rejoin", str(again))
        bench.tool("sh", "-c", hand_over["command"])
        with concurrent.futures.ThreadPoolExecutor() as pool:
            run = pool.submit(broken.rejoin, "--yes")
            moved = broken.data + "/before-rejoin-1/member/snap"
            wait_until("the old data to be moved", lambda: run.done() or os.path.exists(moved))
            broken.start()
            said = run.result().said
        check("the data of %s differs" % wrong.name in said, said)
        wrong.rejoin("--yes")
        return cluster.check_whole(broken, freeze=True)


def wrong_value_after_compaction(bench, version):
    """The cluster is idle since a compaction at its newest revision, whose hash etcd has cached."""
    with RejoinCluster(bench, version, is_aged=False) as cluster:
        first, _, wrong = cluster.members
        first.client.put(b"/password", b"correct-horse")
        cluster.written[b"/password"] = b"correct-horse"
        # After a restore, no WAL has the value.
        restore_with_older_last_member(cluster, version, lambda: None)
        cluster.make_leader(first)
        cluster.write("last", 1)
        first.client.compact(revision_of(first.client.status()))
        wrong.wait_ready()
        wait_until("the compaction", lambda: re.search(
            "(finished|completed) scheduled compaction", pathlib.Path(wrong.log).read_text()))
        wrong.client.snapshot()  # commits the database
        diagnosis = json.loads(wrong.run("diagnose", wrong.data, "--json").stdout)["diagnosis"]
        check("hashes" in diagnosis["checked"], "the hashes were not compared")
        with open(wrong.data + "/member/snap/db", "r+b") as database:
            for found in re.finditer(b"correct-horse", database.read()):
                os.pwrite(database.fileno(), b"correct-house", found.start())
        check("has diverged" in wrong.run("diagnose", wrong.data, status=1).said, "another cause")
        wrong.rejoin("--yes")
        return cluster.check_whole(wrong, freeze=True)


def own_key_on_leader(bench, version):
    """A transaction has succeeded only on the leader. A comparison with itself would show no loss."""
    with RejoinCluster(bench, version, is_aged=False) as cluster:
        _, _, leader = cluster.members
        restore_with_older_last_member(cluster, version, lambda: cluster.write("lock", 1))
        cluster.make_leader(leader)
        is_unlocked = {"key": b64(b"/lock/0"), "target": "VERSION", "version": 0}
        creation = {"requestPut": {"key": b64(b"/only-here"), "value": b64(b"value")}}
        cluster.wait("the transaction", lambda: leader.client.txn([is_unlocked], [creation]))
        lost = leader.check_refused("would-lose-writes")["rejoin"]["plan"]["lost_keys"]
        check(lost == ["/only-here"], "the lost keys are %s" % lost)
    return "the leader's own key needs consent"
