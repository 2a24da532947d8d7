"""`etcd-rescue rejoin` where replacing the member could make things worse: on the wrong data, on a
machine that cannot run it, beside start scripts and other learners, and on the last copy."""

import contextlib
import fcntl
import json
import os
import shutil
import subprocess

from bench import check, folder, versions
from etcdlab.client import EtcdError
from etcdlab.waiting import wait_until
from rejoin_lab import IN_A_POD, RejoinCluster, corrupt, empty


def hide_configuration(member):
    os.remove(member.root + "/etc/systemd/system/etcd.service")


def listed_at(source, member):
    """Returns the entry with this member's peer URL in the member list of `source`, or None."""
    members = source.client.call("/v3/cluster/member/list", {})["members"]
    return next((entry for entry in members if entry["peerURLs"] == [member.peer_url]), None)


def wrong_data(bench, version):
    """The data of a live member is never moved. A clone of it is."""
    with RejoinCluster(bench, version) as cluster:
        first, live, broken = cluster.members
        cluster.make_leader(first)
        corrupt(cluster, broken)
        as_broken = ["--name", broken.name, "--endpoints", first.url]
        live.check_refused("live-member", *as_broken, "--peer-url", broken.peer_url, "--accept-loss")
        live.check_refused("wrong-member", *as_broken)
        hide_configuration(live)
        live.check_refused("live-member", *as_broken, "--accept-loss", **IN_A_POD)

        empty(cluster, broken)
        live.client.snapshot()   # commits the database
        folder.copy_folder(live.data, broken.data)
        broken.before_start = lambda: os.path.exists(broken.data + "/before-rejoin-1/member/snap")
        broken.start()
        check("is a copy of " + live.name in broken.rejoin("--yes").said, "the clone is not recognized")
        return cluster.check_whole(broken)


def obstacles(bench, version):
    """Each obstacle is refused before the first change. An outdated flag and a mount at member/ are none."""
    with RejoinCluster(bench, version) as cluster:
        first, _, member = cluster.members
        cluster.make_leader(first)
        corrupt(cluster, member)

        def refused_with(code, *flags, **options):
            member.write_unit(*flags)
            steps = member.check_refused(code, **options)["error"]["steps"]
            check(len(steps) == 2 and steps[-1]["action"] == "rejoin", "the steps are %s" % steps)

        refused_with("quota-too-small", "--quota-backend-bytes=8192")
        refused_with("peer-url-unused", "--listen-peer-urls=http://127.0.0.1:1")
        refused_with("etcd-cannot-start", "--listen-client-urls=http://192.0.2.1:2379")
        refused_with("cannot-move-data", setup="mount --bind {0} {0} &&".format(member.data + "/member/snap"))
        refused_with("cannot-move-data", setup="mount --bind -o ro {0} {0} &&".format(member.data))
        with open(member.root + "/etc/systemd/system/etcd.service", "a") as unit:
            unit.write("User=nobody\n")
        member.check_refused("etcd-cannot-write")

        member.set_flag("initial-advertise-peer-urls", "http://127.0.0.1:1")
        member.start()
        done = member.rejoin("--yes", "--json", setup="mount --bind {0} {0} &&".format(member.data + "/member"))
        kept = json.loads(done.stdout)["rejoin"]["old_data"]
        check(os.path.exists(kept[0] + "/member/snap/db"), "the old database is gone")
        return cluster.check_whole(member)


def only_copy(bench, version):
    """The others have bootstrapped again with the same IDs. One key is the same, at the same revision.
    The cluster is young, so that the new one can reach that revision."""
    with RejoinCluster(bench, version, is_aged=False) as cluster:
        *others, member = cluster.members
        member.client.snapshot()   # commits the database
        member.power_off()
        for other in others:
            other.power_off()
            shutil.rmtree(other.data)
        for other in others:
            other.start()
        cluster.written = {}
        cluster.write("other", 29, others[0])
        others[0].client.put(b"/first/29", b"/first/29")
        cluster.write("later", 40, others[0])
        others[0].client.compact(others[0].client.put(b"/last", b""))

        plan = member.check_refused("would-lose-writes")["rejoin"]["plan"]
        check(plan["lost_keys"] == ["/first/%d" % n for n in range(28, -1, -1)], str(plan))
        said = member.rejoin("--dry-run", "--accept-loss").said
        check("override etcd-rescue rejoin" in said and "next etcd-rescue diagnose" in said, said)
        corrupt(cluster, member)
        check(member.check_refused("would-lose-writes")["rejoin"]["plan"]["lost_key_count"] == 29,
              "the WAL is not compared")
        member.start()
        check("keep this directory" in member.rejoin("--yes", "--accept-loss").said, "deleting is advised")
        return cluster.check_whole(member)


def others_lost(bench, version):
    """After the old data has been moved, it becomes the only copy."""
    with RejoinCluster(bench, version) as cluster:
        *others, member = cluster.members
        cluster.make_leader(others[0])
        member.client.snapshot()   # commits the database
        member.power_off()
        check(json.loads(member.rejoin("--dry-run", "--json").stdout)["rejoin"]["plan"]["cluster_has_all_writes"],
              "the comparison of intact data proves nothing")
        wait_until("the learner", lambda: member.run("rejoin", member.data, "--yes", "--timeout=3", status=1)
                   and listed_at(others[0], member))
        for other in others:
            other.power_off()
        kept = member.check_refused("no-cluster")["rejoin"]["old_data"]
        check(kept == [member.data + "/before-rejoin-1"], "the survivor is %s" % kept)
        member.run("apply", kept[0], "--yes")
        shutil.rmtree(member.data + "/member")
        os.rename(kept[0] + "/member", member.data + "/member")
        member.start()
        member.wait_ready()
        check(set(member.client.range_all()[1]) >= set(cluster.written), "writes are missing")
    return "the old data is named, and has every write"


def first_node_emptied(bench, version):
    """The founding member is emptied, and bootstraps again with the same member ID and cluster ID.
    The cluster is young, because an aged one would overwrite that member with a snapshot."""
    with RejoinCluster(bench, version, size=1, is_aged=False) as cluster:
        member = cluster.members[0]
        for number in (1, 2):
            joined = cluster.start_learner(number)
            cluster.members.append(joined)
            wait_until("the promotion", lambda: member.client.member_promote(listed_at(member, joined)["ID"]) or True)
        other = cluster.members[1]
        cluster.write("grown", 3, member)
        for each in cluster.members:
            each.wait_ready()
            each.client.snapshot()   # commits the database
        ids = member.client.status()["header"]
        for each in cluster.members:
            each.power_off()
        shutil.rmtree(member.data)
        member.start()
        wait_until("a write", lambda: member.client.put(b"/only-here", b""))
        again = member.client.status()["header"]
        check(all(ids[name] == again[name] for name in ("cluster_id", "member_id")), "the IDs are new")
        member.client.snapshot()   # commits the database
        for each in cluster.members[1:]:
            each.start()
        other.wait_ready()
        done = member.run("rejoin", member.data, "--yes", "--json", "--endpoints", other.url, status=7)
        check(json.loads(done.stdout)["rejoin"]["plan"]["lost_keys"] == ["/only-here"], done.said)
        member.rejoin("--yes", "--accept-loss", "--endpoints", other.url)
        return cluster.check_whole(member)


def member_update(bench, version):
    """The start script runs `member update`, which clears the learner flag in the member list only."""
    with RejoinCluster(bench, version) as cluster:
        first, _, member = cluster.members
        cluster.make_leader(first)
        cluster.keep_writing(first)
        corrupt(cluster, member)

        def update():
            with contextlib.suppress(OSError, EtcdError):
                if entry := listed_at(first, member):
                    return first.client.call("/v3/cluster/member/update", {"ID": entry["ID"], "peerURLs": [member.peer_url]})
            return False

        member.before_start = update
        member.start()
        member.rejoin("--yes")
        return cluster.check_whole(member)


@contextlib.contextmanager
def promoted_with_closed_client_port(bench, cluster, *options):
    """Yields a rejoin of the last member that has promoted it, and now waits for its client port."""
    first, _, member = cluster.members
    cluster.make_leader(first)
    corrupt(cluster, member)
    hide_configuration(member)
    # A second --listen-client-urls would add to the first instead of replacing it.
    all_urls, member.flags["listen-client-urls"] = member.flags["listen-client-urls"], member.plain_url
    member.start()
    words = member.command(bench.program, "rejoin", member.data, "--yes", "--endpoints", first.url, *options, **IN_A_POD)
    old_id = listed_at(first, member)["ID"]
    with subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True) as run:
        wait_until("the promotion", lambda: run.poll() is not None or (
            (entry := listed_at(first, member)) and entry["ID"] != old_id and not entry.get("isLearner")))
        check(run.poll() is None, "rejoin did not wait for the client port")
        member.flags["listen-client-urls"] = all_urls
        yield run


def closed_client_port(bench, version):
    """As long as the member is a learner, its start script keeps the advertised client port closed."""
    with RejoinCluster(bench, version) as cluster:
        member = cluster.members[2]
        with promoted_with_closed_client_port(bench, cluster) as run:
            member.power_off()
            member.start()
            said = run.communicate()[0]
        check(run.returncode == 0, "rejoin failed: " + said)
        return cluster.check_whole(member)


def late_alarm(bench, version):
    """The new member raises NOSPACE just after its promotion, when etcd does not yet allow its removal."""
    with RejoinCluster(bench, version) as cluster:
        first, _, member = cluster.members
        with promoted_with_closed_client_port(bench, cluster, "--json") as run:
            alarm = {"action": "ACTIVATE", "alarm": "NOSPACE", "memberID": listed_at(first, member)["ID"]}
            first.client.call("/v3/maintenance/alarm", alarm)
            error = json.loads(run.communicate()[0])["error"]
        check(error["code"] == "quota-too-small", str(error))
        wait_until("the removal of the new member", lambda: not listed_at(first, member))
        cluster.write("afterwards", 1, first)
        return "the new voter is removed, and the cluster accepts writes"


def learners(bench, version):
    """A permanent learner blocks only where etcd allows no other. A learner that gets nothing is removed."""
    allows_two = versions.series(version) not in ("3.4", "3.5")
    with RejoinCluster(bench, version, flags={"max-learners": 2} if allows_two else {}) as cluster:
        first, _, member = cluster.members
        cluster.make_leader(first)
        standby = cluster.start_learner(3)
        try:
            # After a snapshot, etcd 3.6 and 3.7 may need another Raft entry before they serve.
            wait_until("the learner to serve", lambda: first.client.put(b"/probe", b"") and standby.client.status())
            corrupt(cluster, member)
            hide_configuration(member)
            options = ["--endpoints", first.url]
            standby_id = listed_at(first, standby)["ID"]
            if allows_two:
                member.start()
                member.rejoin("--yes", *options, **IN_A_POD)
                cluster.check_votes(member)
                corrupt(cluster, member)
            else:
                steps = member.check_refused("member-in-the-way", *options, **IN_A_POD)["error"]["steps"]
                check(steps[0]["command"].endswith("member remove %x" % int(standby_id)), str(steps))
        finally:
            standby.power_off()
        wait_until("the removal", lambda: first.client.call("/v3/cluster/member/remove", {"ID": standby_id}))

        # The lock stands for an etcd that runs, but is cut off from its peers.
        words = member.command(bench.program, "rejoin", member.data, "--yes", "--timeout=8", *options, **IN_A_POD)
        with subprocess.Popen(words, stdin=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as run:
            wait_until("the new WAL", lambda: run.poll() is not None or (
                (listed_at(first, member) or {}).get("isLearner")
                and not os.path.exists(member.data + "/member/snap/db")
                and os.path.exists(member.data + "/member/wal/%016x-%016x.wal" % (0, 0))))
            os.makedirs(member.data + "/member/snap", exist_ok=True)
            with open(member.data + "/member/snap/db", "w") as database:
                fcntl.flock(database, fcntl.LOCK_EX)
                said = " ".join(run.communicate()[1].split())
        check(run.returncode == 1 and "received nothing" in said and "next # check the firewall" in said, said)
        check(not listed_at(first, member), "the stuck learner keeps other machines from joining")
        member.before_start = lambda: listed_at(first, member)
        member.start()
        member.rejoin("--yes", *options, **IN_A_POD)
        return cluster.check_whole(member)


def unknown_quota(bench, version):
    """rejoin cannot see the quota of an etcd in another container, and takes the member out again."""
    with RejoinCluster(bench, version) as cluster:
        first, _, member = cluster.members
        cluster.make_leader(first)
        corrupt(cluster, member)
        hide_configuration(member)
        options = ["--yes", "--json", "--endpoints", first.url]
        member.start("--quota-backend-bytes=8192")
        error = json.loads(member.rejoin(*options, status=10, **IN_A_POD).stdout)["error"]
        check(error["code"] == "quota-too-small", str(error))
        wait_until("the removal of the new member", lambda: not listed_at(first, member))
        cluster.write("afterwards", 1, first)
        member.power_off()
        member.start()
        member.rejoin(*options, **IN_A_POD)
        return cluster.check_whole(member)
