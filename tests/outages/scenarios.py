"""The fixed outages. The advice was once wrong in most of them."""

import dataclasses


@dataclasses.dataclass
class Scenario:
    plan: str
    control: str = ""  # a similar plan without the special condition; it runs with --long
    needs_second_cluster: bool = False  # whether that arises depends on timing
    most_applies: int | None = None  # in the last outage


SCENARIOS = {
    # The first node is reinstalled, and starts an empty cluster with the same cluster ID.
    "second-cluster-healthy": Scenario(
        "kubeadm 3.5 3 full gone:m1 visit:m1",
        "kubeadm 3.5 3 full gone:m3 visit:m3",
        needs_second_cluster=True),
    # The first node starts an empty cluster, while the other two still serve.
    "first-node-emptied": Scenario(
        "kubeadm 3.5 3 full emptied:m1 visit:m1",
        "kubeadm 3.5 3 full emptied:m2 visit:m2"),
    # The only member with data must not be told to join the empty cluster.
    "empty-cluster-wins": Scenario(
        "kubeadm 3.6 3 full emptied:m1+gone:m2 visit:m3",
        "kubeadm 3.6 3 full page:m1+gone:m2 visit:m3"),
    # The intact member is stale, and the up-to-date one can be repaired.
    "stale-survivor": Scenario(
        "new 3.5 3 snap stopped:m1 gone:m2+page:m3 visit:m3",
        "new 3.5 3 snap stopped:m1+gone:m2+page:m3 visit:m3"),
    # All members are damaged, but only the first one that the operator visits has lost keys.
    "damaged-survivor": Scenario(
        "existing 3.5 3 short first-page:m1+wal-tail:m2+wal-tail:m3 visit:m1",
        "existing 3.5 3 short first-page:m1+wal-tail:m2+wal-tail:m3 visit:m2"),
    # The operator starts on a member that was removed long ago.
    "removed-survivor": Scenario(
        "existing 3.5 3 snap removed:m1 page:m2+page:m3 visit:m1",
        "existing 3.5 3 snap removed:m1 page:m2+page:m3 visit:m2"),
    # The cluster was restored from a single member's snapshot, but it has three members.
    "restored-only-member": Scenario(
        "existing 3.6 3 short wal-tail:m1 stopped:m2+stopped:m3 visit:m1",
        "existing 3.6 3 snap wal-tail:m1 stopped:m2+stopped:m3 visit:m1"),
    # Two members start a new cluster with the old IDs, while the third has all the data.
    "diverged-healthy": Scenario(
        "new 3.6 3 full emptied:m1+emptied:m2+stopped:m3 visit:m3",
        "existing 3.6 3 full emptied:m1+emptied:m2+stopped:m3 visit:m3"),
    # The stopped member has writes that the serving majority lacks.
    "rolled-back-majority": Scenario(
        "existing 3.5 3 full rollback:m1+rollback:m2+stopped:m3 visit:m3",
        "existing 3.5 3 full rollback:m1+stopped:m3 visit:m3"),
    # Two nodes must not send the operator to each other forever.
    "emptied-ping-pong": Scenario(
        "kubeadm 3.4 3 full emptied:m2 visit:m2",
        "kubeadm 3.5 3 full emptied:m2 visit:m2"),
    # After --force-new-cluster in etcd 3.4, a new member stays one revision behind.
    "forced-rejoin-stalls": Scenario(
        "existing 3.4 3 full forced:m3+stopped:m1+stopped:m2 visit:m2",
        "existing 3.4 3 full stopped:m1+stopped:m2 visit:m2"),
    # The printed defragmentation must not wait for a member that is down.
    "defrag-waits": Scenario(
        "existing 3.6 3 full nospace:m1 page:m2 visit:m1",
        "existing 3.6 3 full nospace:m1 visit:m1"),
    # The only member is corrupt, and its certificates have expired.
    "apply-refused": Scenario(
        "kubeadm 3.6 1 full page:m1 expired:m1",
        "kubeadm 3.6 1 full page:m1"),
    # A learner that never started must be removed before another member can rejoin.
    "rejoin-refused": Scenario(
        "existing 3.6 3 full learner-added:m1 page:m2 visit:m2",
        "existing 3.6 3 full learner-added:m1 page:m2 visit:m1"),
    # A corrupt member is cut off from two that serve. It must not found a second cluster.
    "cut-off-and-corrupt": Scenario("existing 3.5 3 full cut:m1 page:m1 visit:m1"),
    # Two intact members lack quorum only because of a firewall.
    "peer-port-blocked": Scenario("existing 3.6 3 full blocked:m2 gone:m3 visit:m1"),
    # Only the backup is left.
    "all-data-lost": Scenario(
        "existing 3.5 3 full deletions backup wiped:m1+wiped:m2+gone:m3 visit:m1"),
    # The operator starts on an empty node and has a backup, but another disk has newer data.
    "backup-is-older": Scenario(
        "existing 3.6 3 full backup wiped:m1+stopped:m2+gone:m3 visit:m1"),
    # The database is rebuilt from the WAL, and deleted keys must stay deleted.
    "deleted-keys-stay-deleted": Scenario("existing 3.5 1 full deletions db-missing:m1"),
    # Expired certificates must be renewed before the damaged members are compared.
    "expired-and-damaged": Scenario(
        "kubeadm 3.5 3 short deletions expired:m1+expired:m2+expired:m3 "
        "wal-tail:m1+db-truncated:m2+wal-torn:m3 stopped:m1"),
    # The members advertise the addresses of their hosts, which their containers do not have.
    "docker-corrupt": Scenario("docker 3.5 3 full page:m2 visit:m2"),
    # On the worker, etcd's pod keeps crashing, and the names of the others do not resolve.
    "chart-corrupt": Scenario("chart 3.5 3 full page:m2 visit:m2"),
    # The list of members was in the directory that has been emptied.
    "k3s-emptied": Scenario("k3s 3.6 3 full emptied:m2 visit:m2"),
    # The first server must join the others, although its configuration names no server.
    "rke2-first-server-corrupt": Scenario("rke2 3.5 3 full page:m1 visit:m1"),
    # The members serve clients only on their loopback addresses.
    "k0s-corrupt": Scenario("k0s 3.6 3 full page:m2 visit:m2"),
    # Every step has to work without a shell and without etcdctl.
    "talos-corrupt": Scenario("talos 3.6 3 full page:m2 visit:m2"),
    # A proxy named etcd keeps running beside the member that has no data.
    "openshift-emptied": Scenario("openshift 3.5 3 full emptied:m2 visit:m2"),
    # The host has no etcdctl with which to remove the learner.
    "k3s-without-etcdctl": Scenario("k3s 3.5 3 full learner-added:m3"),
    # etcd bootstraps a new WAL for a member at localhost, beside the old database.
    "k3s-without-wal": Scenario("k3s 3.5 3 full wal-missing:m1+gone:m3"),
    # The other containers do not keep their data in /var/lib/etcd, and have to be started.
    "docker-quorum-lost": Scenario("docker 3.6 3 full page:m1+gone:m3 visit:m2"),
    # The emptied node does not know its own name, and joins by itself after the recovery.
    "talos-emptied-without-quorum": Scenario("talos 3.6 3 full page:m3 emptied:m1 visit:m2"),
    # A removed member in a crash loop has newer data than the backup.
    "only-removed-member-left": Scenario(
        "existing 3.5 3 full backup removed:m1 wiped:m2+gone:m3 visit:m2"),
    # All data is lost, and one node is cut off: the answer "no" needs a way on.
    "all-lost-and-cut-off": Scenario(
        "existing 3.6 3 full backup cut:m2 wiped:m1+wiped:m2+wiped:m3 visit:m3"),
}

# Something happens during the rescue. Every run has these scenarios.
EVENTFUL = {
    # The connection drops during rejoin, and the member becomes a voter. Its old data is obsolete.
    "stale-data-put-back": Scenario(
        "new 3.5 3 full page:m3 rejoin-wait/hang-up:here rejoin-wait/promoted:here "
        "rejoin-wait/gone:others visit:m3 then"),
    # The revision bump of a mistaken apply must not outweigh the majority's writes.
    "bump-outweighs-writes": Scenario(
        "new 3.6 3 full off:m2+off:m3 applied:m1 back:m2+back:m3 busy:m2 visit:m1 then"),
    # Two emptied nodes found an empty cluster beside the restored one.
    "restored-beside-empty-cluster": Scenario(
        "new 3.5 3 full backup wiped:m1+gone:m2+gone:m3 serving/back:others visit:m1 then",
        needs_second_cluster=True),
    # A member with newer writes returns while undo is still possible.
    "better-member-back-before-start": Scenario(
        "new 3.6 3 full off:m1 off:m2+gone:m3+back:m1 applied:m1 back:m2 visit:m1 then"),
}

# The same, only with --long.
EVENTFUL_IF_LONG = {
    # The only copy of the newest writes has been renamed.
    "data-moved-aside": Scenario(
        "existing 3.5 3 full backup gone:m2+gone:m3+moved:m1 visit:m1 then"),
    # Two emptied nodes found an empty cluster while the restore waits at its prompt.
    "empty-cluster-at-restore-prompt": Scenario(
        "new 3.5 3 full backup wiped:m3+gone:m1+gone:m2 apply-prompt/back:others visit:m3 then"),
    # etcd has founded a new cluster beside the renamed data, and both have writes.
    "new-cluster-beside-moved-data": Scenario(
        "kubeadm 3.6 3 snap off:m2+gone:m3+moved:m1 serving/back:m2+back:m3 visit:m1 then"),
    # The flag would split the cluster at the next start.
    "force-flag-left": Scenario("new 3.6 3 full gone:m2+gone:m3 flag-left:m1 visit:m1 then"),
    # The marker of an interrupted rejoin is left on a healthy voter, which needs no recovery.
    "marker-on-healthy-voter": Scenario(
        "new 3.6 3 full gone:m2+gone:m3 rejoin-wait/hang-up:here rejoin-wait/promoted:here "
        "visit:m1 then", most_applies=1),
    # The member accepts writes while rejoin waits at its prompt.
    "rejoin-prompt-outdated": Scenario(
        "new 3.5 3 full off:m2+off:m3 rejoin-prompt/off:m1 rejoin-prompt/back:m2+back:m3 "
        "rejoin-prompt/back:m1 visit:m1 then"),
    # Quorum returns while apply waits at its prompt.
    "back-at-apply-prompt": Scenario(
        "new 3.5 3 full off:m2+off:m3 apply-prompt/back:m2 visit:m1 then", most_applies=0),
    # Quorum is lost while rejoin waits at its prompt.
    "others-lost-at-rejoin-prompt": Scenario(
        "existing 3.5 3 full page:m1 rejoin-prompt/gone:others visit:m1 then"),
    # The old members return after the restored cluster has accepted more writes than they have.
    "old-pair-boots-late": Scenario(
        "existing 3.5 3 full backup wiped:m1+off:m2+off:m3 serving/busy:m1 serving/back:others "
        "visit:m1 then"),
    # Both sides have writes, and the old members have more.
    "old-pair-serves-meanwhile": Scenario(
        "kubeadm 3.5 3 full off:m1+off:m2 after-apply/off:m3 after-apply/back:others "
        "after-apply/busy:m1 after-apply/back:m3 visit:m3 then"),
    # apply ran on a member that was only cut off.
    "partition-ends-after-apply": Scenario(
        "existing 3.5 3 full cut:m1 applied:m1 reconnected:m1 visit:m1 then"),
    # The power fails while rejoin waits for etcd. Later, that member is the only survivor.
    "reboot-in-rejoin": Scenario(
        "new 3.7 3 full page:m2 rejoin-wait/reboot:here visit:m2 then gone:m1+gone:m3 visit:m2"),
}
