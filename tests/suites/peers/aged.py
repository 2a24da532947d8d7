"""The labs' clusters are aged, and a member can join such a cluster while no client writes."""

import functools

from alarms import set_alarm
from bench import check, versions
from etcdlab import bolt, wal
from etcdlab.cluster import Cluster
from rejoin_lab import RejoinCluster, corrupt

COMPACTION = 7  # a field of InternalRaftRequest


def aged_data(bench, version):
    """Reads the files of a default cluster with the lab's own readers."""
    with Cluster(bench.work, versions.program(version, "etcd")) as cluster:
        for member in cluster.start(3):
            member.commit()
        revision, keys = member.client.range_all()
    heartbeats = sum(state["version"] for key, state in keys.items() if b"/leases/" in key)
    check(heartbeats > 0.95 * revision, "%d of %d writes are heartbeats" % (heartbeats, revision))
    check(any(key.startswith(b"/registry/secrets/") for key in keys), "there is no Secret")
    for member in cluster.members:
        log = wal.Log(member.data + "/member")
        check(log.last_index > 10000, "the WAL ends at entry %d" % log.last_index)
        check(max(log.snapshot_records, default=0) > 10000, "there is no Raft snapshot")
        check(min(log.entries) > 5000, "the WAL is not purged: %s" % log.wal_files)
        compactions = sum(bool(wal.first(data, COMPACTION)) for _, _, data in log.entries.values())
        check(compactions > 1, "the WAL has %d compactions" % compactions)
        records = len(bolt.Backend(member.data + "/member/snap/db").bucket("key"))
        check(records < revision / 5, "the database has %d of %d revisions" % (records, revision))
    return "%d entries, %d revisions and %d keys" % (log.last_index, revision, len(keys))


def quiet_rejoin(bench, version):
    """The new member receives a snapshot, and no client causes a Raft entry after it.

    rejoin must finish, and leave no key, revision, lease or alarm behind. The second run needs a
    login, and another member's alarm blocks all writes.
    """
    with RejoinCluster(bench, version) as cluster:
        first, second, member = cluster.members
        cluster.make_leader(first)

        def state():
            return first.client.range_all(), first.client.leases(), first.client.alarms()

        before = state()
        corrupt(cluster, member)
        member.start()
        member.rejoin("--yes")
        check(state() == before, "rejoin has changed the cluster's data")

        cluster.require_login()
        set_alarm(first.client, second.id(), "CORRUPT")
        corrupt(cluster, member)
        member.start()
        member.rejoin("--yes")
        check(first.client.alarms() == ["CORRUPT"], "rejoin has disarmed another member's alarm")
        set_alarm(first.client, second.id(), "CORRUPT", "DEACTIVATE")
        check(state() == before, "rejoin with a login has changed the cluster's data")
        return cluster.check_whole(member)


def groups():
    """Before 3.6, etcd does not wait for an entry after the snapshot."""
    def group(name, case, chosen):
        return {"%s-%s" % (name, each): functools.partial(case, version=each) for each in chosen}

    everything = versions.all_versions()
    affected = [each for each in everything if versions.series(each) not in ("3.4", "3.5")]
    return [group("aged-data", aged_data, everything),
            group("rejoin-quiet", quiet_rejoin, affected or everything)]
