"""The fixed outages. The advice was once wrong in most of them."""

import dataclasses


@dataclasses.dataclass
class Scenario:
    about: str
    plan: str
    control: str = ""  # a similar plan without the special condition; it runs with --long
    needs_second_cluster: bool = False
    most_applies: int | None = None  # in the last outage
    only_starts: bool = False  # whether starting etcd must be the whole advice


def _survivor_was_behind(about, cluster):
    """m1 misses the last writes, and is rescued. Then m2 returns with them."""
    return Scenario(about, cluster + " 3 aged deletions off:m1 off:m2+gone:m3+back:m1 visit:m1")


# CI runs these. Each has a cure of its own, or once showed a fault in observing or in writing.
# A cluster is young only if the scenario needs a WAL that begins with a bootstrap or a restore.
SCENARIOS = {
    "first-node-emptied": Scenario(
        "The first node starts an empty cluster, while the other two still serve.",
        "kubeadm 3.6 3 aged cut:m1 emptied:m1 same-term:m1 reconnected:m1 visit:m1",
        "kubeadm 3.5 3 aged emptied:m2 visit:m2",
        needs_second_cluster=True),
    "damaged-survivor": Scenario(
        "All members are damaged, but only the first one that the operator visits has lost keys.",
        "existing 3.5 3 aged quiet first-page:m1+wal-tail:m2+wal-tail:m3 visit:m1",
        "existing 3.5 3 aged quiet first-page:m1+wal-tail:m2+wal-tail:m3 visit:m2"),
    "restored-only-member": Scenario(
        "The cluster was restored from a single member's snapshot, but it has three members.",
        "existing 3.6 3 short wal-tail:m1 stopped:m2+stopped:m3 visit:m1",
        "existing 3.6 3 snap wal-tail:m1 stopped:m2+stopped:m3 visit:m1"),
    "forced-rejoin-stalls": Scenario(
        "After --force-new-cluster in etcd 3.4, a new member stays one revision behind.",
        "existing 3.4 3 full forced:m3+stopped:m1+stopped:m2 visit:m2",
        "existing 3.4 3 full stopped:m1+stopped:m2 visit:m2"),
    "defrag-waits": Scenario(
        "The printed defragmentation must not wait for a member that is down.",
        "existing 3.6 3 aged quiet nospace:m1 page:m2 visit:m1",
        "existing 3.6 3 aged quiet nospace:m1 visit:m1"),
    "peer-port-blocked": Scenario(
        "Two intact members lack quorum only because of a firewall.",
        "existing 3.6 3 aged quiet blocked:m2 gone:m3 visit:m1"),
    "all-data-lost": Scenario(
        "Only the backup is left.",
        "existing 3.5 3 aged quiet deletions backup wiped:m1+wiped:m2+gone:m3 visit:m1"),
    "restore-stands": Scenario(
        "One member was restored on purpose, and the stopped majority has more writes.",
        "kubeadm 3.7 3 aged quiet deletions backup busy:m1 apply-from:m1 visit:m2"),
    "restore-lists-old-member": Scenario(
        "The restored cluster waits for a third member, whose old data has the same IDs.",
        "existing 3.5 3 aged quiet backup busy:m1 etcdutl-restore:m1+etcdutl-restore:m2 compacted:m1"),
    "forced-in-quiet-cluster": Scenario(
        "--force-new-cluster replaces the last entry, which was applied, and no write follows.",
        "existing 3.4 3 aged quiet deletions forced:m2"),
    "old-member-has-higher-term": Scenario(
        "If it were started, the old member would overwrite the restored and compacted cluster.",
        "new 3.6 3 aged quiet backup elected:m1 elected:m2 elected:m3 "
        "etcdutl-restore:m1+etcdutl-restore:m2 busy:m1 compacted:m1 visit:m3"),
    "follower-far-behind": Scenario(
        "The member only lags, although it has a key of which the cluster has no trace.",
        "existing 3.5 3 aged quiet elected:m1 stopped:m3 compacted:m3 visit:m3",
        only_starts=True),
    "leader-far-behind": Scenario(
        "The same, but the new leader has never replicated its log to that member.",
        "existing 3.6 3 aged quiet elected:m3 stopped:m3 compacted:m3 visit:m3",
        only_starts=True),
    "rolled-back-and-compacted": Scenario(
        "The stopped member seems to lag, but has writes that the rolled-back majority lacks.",
        "existing 3.5 3 aged quiet rollback:m1+rollback:m2+stopped:m3 compacted:m1 visit:m3"),
    "deleted-keys-stay-deleted": Scenario(
        "The database is rebuilt from the WAL, and deleted keys must stay deleted.",
        "existing 3.5 1 full deletions db-missing:m1"),
    "expired-and-damaged": Scenario(
        "Expired certificates must be renewed before the damaged members are compared.",
        "kubeadm 3.5 3 aged quiet deletions expired:m1+expired:m2+expired:m3 "
        "wal-tail:m1+db-truncated:m2+wal-torn:m3 stopped:m1"),
    "learner-never-promoted": Scenario(
        "The join has stopped halfway. The learner has all the data, but rejects every client.",
        "kubeadm 3.5 3 aged unpromoted:m3 visit:m1"),
    "emptied-and-flag-rejected": Scenario(
        "The member must not be removed while its replacement could not start.",
        "existing 3.6 3 aged emptied:m2+flag-invalid:m2 visit:m2"),
    "learner-lost-its-database": Scenario(
        "The learner cannot start, so rejoin must replace it instead of waiting for it.",
        "new 3.4 3 aged unpromoted:m1 db-empty:m1 visit:m1"),
    "first-node-emptied-and-flag-rejected": Scenario(
        "Its flags and etcd's log output name no other member, and the others refer to this one.",
        "kubeadm 3.5 3 aged emptied:m1+flag-invalid:m1 visit:m1"),
    "chart-corrupt": Scenario(
        "On the worker, etcd's pod keeps crashing, and the names of the others do not resolve.",
        "chart 3.5 3 aged page:m2 visit:m2"),
    "k3s-emptied": Scenario(
        "The list of members was in the directory that has been emptied.",
        "k3s 3.6 3 aged emptied:m2 visit:m2"),
    "rke2-first-server-corrupt": Scenario(
        "The first server must join the others, although its configuration names no server.",
        "rke2 3.5 3 aged page:m1 visit:m1"),
    "k0s-corrupt": Scenario(
        "The members serve clients only on their loopback addresses.",
        "k0s 3.6 3 aged page:m2 visit:m2"),
    "talos-corrupt": Scenario(
        "Every step has to work without a shell and without etcdctl.",
        "talos 3.6 3 aged page:m2 visit:m2"),
    "openshift-emptied": Scenario(
        "A proxy named etcd keeps running beside the member that has no data.",
        "openshift 3.5 3 aged emptied:m2 visit:m2"),
    "k3s-without-etcdctl": Scenario(
        "The host has no etcdctl with which to remove the learner.",
        "k3s 3.5 3 aged learner-added:m3"),
    "k3s-without-wal": Scenario(
        "etcd bootstraps a new WAL for a member at localhost, beside the old database.",
        "k3s 3.5 3 aged wal-missing:m1+gone:m3"),
    "k3s-restored-on-an-empty-server": Scenario(
        "Only K3s' own restore brings the cluster's certificates back.",
        "k3s 3.6 1 aged quiet backup wiped:m1"),
    "talos-emptied-without-quorum": Scenario(
        "The emptied node does not know its own name, and joins by itself after the recovery.",
        "talos 3.6 3 aged page:m3 emptied:m1 visit:m2"),
    "stale-data-put-back": Scenario(
        "The connection drops during rejoin, and the member becomes a voter. Its old data is "
        "obsolete.",
        "new 3.5 3 aged page:m3 rejoin-wait/hang-up:here rejoin-wait/promoted:here "
        "rejoin-wait/gone:others visit:m3 then"),
    "corrupt-follower-after-hours": Scenario(
        "The cluster has deleted the corrupt member's newest keys, and compacted its history.",
        "kubeadm 3.6 3 aged traffic hours first-page:m3 visit:m3",
        "kubeadm 3.6 3 aged traffic first-page:m3 visit:m3"),
    "member-returns-late": Scenario(
        "The old members return hours after a rescue, with keys that were deleted since.",
        "existing 3.5 3 aged traffic hours off:m2+off:m3 visit:m1",
        "existing 3.5 3 aged traffic off:m2+off:m3 visit:m1"),
    "wal-alone-after-rescue": Scenario(
        "After the rescue, only its WAL shows that the member without a database merely lags.",
        "existing 3.6 3 aged traffic hours db-empty:m2+gone:m3 visit:m1"),
    "leftover-beside-lost-database": Scenario(
        "The backup and the WAL have every write, and an earlier restore has left old data behind.",
        "existing 3.6 1 aged backup before-restore:m1 db-empty:m1",
        "existing 3.6 1 aged backup db-empty:m1"),
    "k0s-survivor-was-behind": _survivor_was_behind(
        "k0s reset deletes all of /var/lib/k0s, and no other controller can read the keys.",
        "k0s 3.6"),
    "talos-survivor-was-behind": _survivor_was_behind(
        "The reset wipes the partition, and there is no shell with which to set the data aside.",
        "talos 3.6"),
    "renamed-under-restarting-unit": Scenario(
        "Only the missing directory keeps etcd from founding an empty cluster.",
        "new 3.6 1 aged user renamed:m1 then",
        "new 3.6 1 aged user stopped:m1+renamed:m1 then"),
    "stopped-behind-script": Scenario(
        "Only the entry script knows the data directory, and the data has to stay there.",
        "new 3.5 1 aged script stopped:m1",
        "new 3.5 1 aged script",
        only_starts=True),
    "restored-on-every-node": Scenario(
        "Each node is a cluster of its own, and the first one's flags name no other.",
        "kubeadm 3.6 3 full backup each-apply-from:m1+each-apply-from:m2+each-apply-from:m3 "
        "visit:m1",
        needs_second_cluster=True),
    "backups-go-on-after-wipe": Scenario(
        "etcd has started empty, and the two newest backups are of the new cluster.",
        "new 3.6 1 aged backup job emptied:m1 saved:m1 saved:m1 then",
        "new 3.6 1 aged backup job emptied:m1 then"),
    "abandoned-backup-is-newest": Scenario(
        "The restore was meant, although the newest backup has more objects.",
        "new 3.5 1 aged backup job busy:m1 saved:m1 etcdutl-restore:m1",
        "new 3.5 1 aged backup job busy:m1 saved:m1 apply-from:m1",
        only_starts=True),
    "leftover-of-earlier-cluster": Scenario(
        "A directory with more objects was given up months ago.",
        "new 3.6 1 aged left-by-hand:m1",
        only_starts=True),
    "new-and-empty": Scenario(
        "The cluster has no keys and an empty backup, because no client has written yet.",
        "new 3.6 1 empty quiet backup job",
        only_starts=True),
}

# Only --long runs these. In CI, unit tests cover the faults that they once showed.
LONG = {
    "forced-and-used": Scenario(
        "Writes and a compaction follow the applied entry that --force-new-cluster has replaced.",
        "kubeadm 3.4 5 aged quiet deletions learner-added:m1 forced:m3 nospace:m2"),
    "stopped-member-rejects-flag": Scenario(
        "etcd exits again after the advised start, but the member is intact and must stay.",
        "kubeadm 3.4 3 aged flag-invalid:m1+stopped:m1 visit:m1"),
    "learner-rejects-flag": Scenario(
        "The flag has to be corrected first, and the learner still needs its promotion afterwards.",
        "kubeadm 3.6 3 aged traffic unpromoted:m3 flag-unknown:m3 visit:m3"),
    "chart-emptied": Scenario(
        "Only the plain-text log of etcd 3.4 tells the empty pod where the other members are.",
        "upgraded-chart 3.4 3 full backup db-missing:m3 gone:m3"),
    "chart-member-has-no-name": Scenario(
        "Nothing on the node names the member, so the runbook has to continue the refusal.",
        "upgraded-chart 3.5 3 aged traffic hours page:m1+page:m2+db-missing:m3 wal-torn:m3 wal-missing:m2"),
    "k0s-removed-without-wal": Scenario(
        "The data no longer lists its own member, but the others still have to be asked.",
        "k0s 3.6 3 aged traffic backup removed:m3 wal-missing:m3 rollback:m1"),
    "stopped-member-after-hours": Scenario(
        "The member only needs a start, although the cluster has deleted its newest keys.",
        "kubeadm 3.6 3 aged traffic hours stopped:m3 visit:m3",
        only_starts=True),
    "late-member-was-ahead": Scenario(
        "The survivor was behind, so the loss of the late members' keys has to be stated.",
        "existing 3.6 3 aged traffic hours off:m1 off:m2+off:m3+back:m1 visit:m1 then"),
    "chart-survivor-was-behind": _survivor_was_behind(
        "Deleting the claim deletes the volume.", "chart 3.5"),
    "openshift-survivor-was-behind": _survivor_was_behind(
        "The returning member archives its data, and deleting the machine deletes that archive.",
        "openshift 3.5"),
    "k3s-survivor-was-behind": _survivor_was_behind(
        "The old data has to be moved out of the server's directory.", "k3s 3.6"),
    "rke2-survivor-was-behind": _survivor_was_behind(
        "The same, but etcd keeps running when the unit is stopped.", "rke2 3.5"),
    "kubeadm-survivor-was-behind": _survivor_was_behind(
        "rejoin has to state the loss, and to keep the old data.", "kubeadm 3.6"),
}

# These test decisions. CI replays their files in tests/checks/decisions/recordings, and --long runs them.
RECORDED = {
    "second-cluster-healthy": Scenario(
        "The first node is emptied, and starts a cluster with the same cluster ID before the "
        "others reach it.",
        "kubeadm 3.5 3 full cut:m1 emptied:m1 same-term:m1 reconnected:m1 visit:m1",
        "kubeadm 3.5 3 full gone:m3 visit:m3",
        needs_second_cluster=True),
    "empty-cluster-wins": Scenario(
        "The only member with data must not be told to join the empty cluster.",
        "kubeadm 3.6 3 full emptied:m1+gone:m2 visit:m3",
        "kubeadm 3.6 3 full page:m1+gone:m2 visit:m3"),
    "stale-survivor": Scenario(
        "The intact member is stale, and the up-to-date one can be repaired.",
        "new 3.5 3 snap stopped:m1 gone:m2+page:m3 visit:m3",
        "new 3.5 3 snap stopped:m1+gone:m2+page:m3 visit:m3"),
    "removed-survivor": Scenario(
        "The operator starts on a member that was removed long ago.",
        "existing 3.5 3 snap removed:m1 page:m2+page:m3 visit:m1",
        "existing 3.5 3 snap removed:m1 page:m2+page:m3 visit:m2"),
    "diverged-healthy": Scenario(
        "Two members start a new cluster with the old IDs, while the third has all the data.",
        "new 3.6 3 full emptied:m1+emptied:m2+stopped:m3 visit:m3",
        "existing 3.6 3 full emptied:m1+emptied:m2+stopped:m3 visit:m3"),
    "rolled-back-majority": Scenario(
        "The stopped member has writes that the serving majority lacks.",
        "existing 3.5 3 full rollback:m1+rollback:m2+stopped:m3 visit:m3",
        "existing 3.5 3 full rollback:m1+stopped:m3 visit:m3"),
    "emptied-ping-pong": Scenario(
        "Two nodes must not send the operator to each other forever.",
        "kubeadm 3.4 3 full emptied:m2 visit:m2",
        "kubeadm 3.5 3 full emptied:m2 visit:m2"),
    "apply-refused": Scenario(
        "The only member is corrupt, and its certificates have expired.",
        "kubeadm 3.6 1 full page:m1 expired:m1",
        "kubeadm 3.6 1 full page:m1"),
    "rejoin-refused": Scenario(
        "A learner that never started must be removed before another member can rejoin.",
        "existing 3.6 3 full learner-added:m1 page:m2 visit:m2",
        "existing 3.6 3 full learner-added:m1 page:m2 visit:m1"),
    "cut-off-and-corrupt": Scenario(
        "A corrupt member is cut off from two that serve. It must not found a second cluster.",
        "existing 3.5 3 full cut:m1 page:m1 visit:m1"),
    "backup-is-older": Scenario(
        "The operator starts on an empty node and has a backup, but another disk has newer data.",
        "existing 3.6 3 full backup wiped:m1+stopped:m2+gone:m3 visit:m1"),
    "only-removed-member-left": Scenario(
        "A removed member in a crash loop has newer data than the backup.",
        "existing 3.5 3 full backup removed:m1 wiped:m2+gone:m3 visit:m2"),
    "all-lost-and-cut-off": Scenario(
        'All data is lost, and one node is cut off: the answer "no" needs a way on.',
        "existing 3.6 3 full backup cut:m2 wiped:m1+wiped:m2+wiped:m3 visit:m3"),
    "bump-outweighs-writes": Scenario(
        "The revision bump of a mistaken apply must not outweigh the majority's writes.",
        "new 3.6 3 full off:m2+off:m3 applied:m1 back:m2+back:m3 busy:m2 visit:m1 then"),
    "restored-beside-empty-cluster": Scenario(
        "Two emptied nodes found an empty cluster beside the restored one.",
        "new 3.5 3 full backup wiped:m1+gone:m2+gone:m3 serving/back:others visit:m1 then",
        needs_second_cluster=True),
    "better-member-back-before-start": Scenario(
        "A member with newer writes returns while undo is still possible.",
        "new 3.6 3 full off:m1 off:m2+gone:m3+back:m1 applied:m1 back:m2 visit:m1 then"),
    "data-moved-aside": Scenario(
        "The only copy of the newest writes has been renamed.",
        "existing 3.5 3 full backup gone:m2+gone:m3+moved:m1 visit:m1 then"),
    "empty-cluster-at-restore-prompt": Scenario(
        "Two emptied nodes found an empty cluster while the restore waits at its prompt.",
        "new 3.5 3 full backup wiped:m3+gone:m1+gone:m2 apply-prompt/back:others visit:m3 then"),
    "new-cluster-beside-moved-data": Scenario(
        "etcd has founded a new cluster beside the renamed data, and both have writes.",
        "kubeadm 3.6 3 snap off:m2+gone:m3+moved:m1 serving/back:m2+back:m3 visit:m1 then"),
    "force-flag-left": Scenario(
        "The flag would split the cluster at the next start.",
        "new 3.6 3 full gone:m2+gone:m3 flag-left:m1 visit:m1 then"),
    "marker-on-healthy-voter": Scenario(
        "The marker of an interrupted rejoin is left on a healthy voter, which needs no recovery.",
        "new 3.6 3 full gone:m2+gone:m3 rejoin-wait/hang-up:here rejoin-wait/promoted:here "
        "visit:m1 then",
        most_applies=1),
    "rejoin-prompt-outdated": Scenario(
        "The member accepts writes while rejoin waits at its prompt.",
        "new 3.5 3 full off:m2+off:m3 rejoin-prompt/off:m1 rejoin-prompt/back:m2+back:m3 "
        "rejoin-prompt/back:m1 visit:m1 then"),
    "back-at-apply-prompt": Scenario(
        "Quorum returns while apply waits at its prompt.",
        "new 3.5 3 full off:m2+off:m3 apply-prompt/back:m2 visit:m1 then",
        most_applies=0),
    "others-lost-at-rejoin-prompt": Scenario(
        "Quorum is lost while rejoin waits at its prompt.",
        "existing 3.5 3 full page:m1 rejoin-prompt/gone:others visit:m1 then"),
    "old-pair-boots-late": Scenario(
        "The old members return after the restored cluster has accepted more writes than they "
        "have.",
        "existing 3.5 3 full backup wiped:m1+off:m2+off:m3 serving/busy:m1 serving/back:others "
        "visit:m1 then"),
    "old-pair-serves-meanwhile": Scenario(
        "Both sides have writes, and the old members have more.",
        "kubeadm 3.5 3 full off:m1+off:m2 after-apply/off:m3 after-apply/back:others "
        "after-apply/busy:m1 after-apply/back:m3 visit:m3 then"),
    "partition-ends-after-apply": Scenario(
        "apply ran on a member that was only cut off.",
        "existing 3.5 3 full cut:m1 applied:m1 reconnected:m1 visit:m1 then"),
    "reboot-in-rejoin": Scenario(
        "The power fails while rejoin waits for etcd. Later, that member is the only survivor.",
        "new 3.7 3 full page:m2 rejoin-wait/reboot:here visit:m2 then gone:m1+gone:m3 visit:m2"),
}
