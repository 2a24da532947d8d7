"""Kills: a cluster loses all members in the middle of its work, and one survivor has to lead alone, by either strategy."""

import functools
import json
import os
import stat
import subprocess

import promises
import restore
from bench import check, folder, versions

ROLES = ("leader", "follower")
JOINERS = ("learner", "learner", "learner", "voter")  # a voter may cost 6 s of waiting
# What the survivor's log looks like: options of lose-quorum.
LOGS = {
    "nosnap": ("--young",),
    "snap50": ("--snapshot-count", "50"),
    "snap150": ("--snapshot-count", "150"),
    "snap400": ("--snapshot-count", "400"),
    "rotated": ("--snapshot-count", "150", "--log-mib", "66"),
}


def groups():
    """The usual scenario runs with every series of etcd, and each of the others with one."""
    def group(role, log, among):
        return {"kill-%s-%s-%s" % (version, role, log):
                functools.partial(kill_case, version=version, role=role, log=log) for version in among}

    usual = ("leader", "snap150")
    return [*(group(*usual, series) for series in versions.by_series().values()),
            *(group(role, log, versions.all_versions())
              for role in ROLES for log in LOGS if (role, log) != usual)]


def kill_case(bench, version, role, log):
    run = bench.path("run")
    bench.lose_quorum(version, run, "--keys", str(bench.random.randrange(300, 600)), "--survivor", role, "--keep-former",
                      *LOGS[log])
    survivor, expected_path = os.path.join(run, "survivor"), os.path.join(run, "expected.json")
    with open(expected_path) as text:
        expected = json.load(text)
    observed = expected["observed"]
    # From 3.8 on a snapshot is a record in the log, and no file.
    check((max(observed["snapshot_records"]) > 0) == (log != "nosnap"), "snapshots at %s" % observed["snapshot_records"])
    check((len(observed["wal_files"]) > 1) == (log == "rotated"), "%d log segments" % len(observed["wal_files"]))
    check((observed["first_index"] == 1) == (log == "nosnap"), "the WAL begins at entry %d" % observed["first_index"])
    promises.every_death_can_be_undone(bench, survivor, promises.KEEP_LOG)
    if role == "leader":  # the role makes no difference to what restore writes
        promises.every_death_can_be_undone(bench, survivor, promises.RESTORE)
    result = rescue_and_judge(bench, survivor, expected_path, version, bench.random.choice(JOINERS))
    result.update(restore.restore_and_judge(bench, survivor, expected_path, version, bench.random.choice(JOINERS),
                                            os.path.join(run, "former")))
    check(result["restore_lost"] == result["lost"], "restore lost %d writes, keeping the log %d"
          % (result["restore_lost"], result["lost"]))
    # An old leader has every acknowledged write: check-survivor fails if it lacks one; said here once more.
    check(role == "follower" or result["lost"] == 0, "an old leader lost %d writes" % result["lost"])
    result.update(role=role, log=log, acked=expected["acked_writes"])
    os.makedirs(os.path.dirname(bench.results), exist_ok=True)
    with open(bench.results, "w") as out:
        json.dump(result, out)
    return ("lost %(lost)d, restore lost %(restore_lost)d (etcd's own flag %(lost_stock)d, its snapshot restore %(snapshot_lost)d); "
            "%(written)d and %(restore_written)d bytes written, %(carried)d entries carried" % result)


def rescue_and_judge(bench, survivor, expected_path, version, joiner):
    """All promises of force-new-cluster on a copy; `version` None: there is no etcd of that series here."""
    promises.dress_like_a_node(survivor)
    promises.plan_writes_nothing(bench, survivor)
    ours = bench.copy(survivor, "ours")
    before = folder.fingerprint(ours)
    promises.keep_log(bench, ours)
    promises.undo_gives_everything_back(bench, ours, before)
    result = {"version": version, "written": promises.keep_log(bench, ours)}
    promises.apply_again_does_nothing(bench, ours, "--strategy", promises.KEEP_LOG)
    promises.verify(bench, ours)
    if version:
        result["lost"] = bench.judge(ours, expected_path, version, "--join", joiner)["lost_acknowledged"]
    folder.remove_folder(os.path.dirname(ours))
    if version and os.path.exists(os.path.join(os.path.dirname(expected_path), "acks")):
        stock = bench.copy(survivor, "stock")
        result["lost_stock"] = bench.judge(stock, expected_path, version, "--count-losses",
                                           "--flag=--force-new-cluster")["lost_acknowledged"]
        folder.remove_folder(os.path.dirname(stock))
    return result


def size_case(bench):
    """What is written hangs on what only the log has (promises.keep_log), not on the size of the backend: 128 MiB and 20."""
    version, run, early = versions.newest("3.5"), bench.path("run"), bench.path("early.db")
    bench.lose_quorum(version, run, "--keys", "600", "--backend-mib", "128", "--early-backend", early)
    # Paths of the same length, since the journal may name them.
    small, large = bench.path("small", "etcd"), bench.path("large", "etcd")
    os.makedirs(small, mode=stat.S_IRWXU)
    os.makedirs(os.path.dirname(large))
    os.rename(os.path.join(run, "survivor"), large)
    subprocess.run("cd %s && tar -cS --exclude=member/snap/db . | tar -xSp -C %s" % (large, small), shell=True, check=True)
    os.rename(early, os.path.join(small, "member", "snap", "db"))
    os.chmod(os.path.join(small, "member", "snap", "db"), 0o600)
    sizes, written = [], []
    for data_dir in (small, large):
        sizes.append(os.path.getsize(os.path.join(data_dir, "member", "snap", "db")) >> 20)
        written.append(promises.keep_log(bench, data_dir))  # compares the backend's hash, too
        bench.judge(data_dir, os.path.join(run, "expected.json"), version)
    text = "apply wrote %d bytes with a backend of %d MiB and %d bytes with one of %d MiB, journal included" % (
        written[0], sizes[0], written[1], sizes[1])
    check(15 < sizes[0] < 40 and sizes[1] >= 128, "the sizes are wrong: " + text)
    return text


# -- losses

def table_of_losses(work):
    """Acknowledged writes lost by us and by etcd's own two ways, for each version, role and kind of log."""
    sums, folder_of_results = {}, os.path.join(work, "results")
    for name in sorted(os.listdir(folder_of_results)) if os.path.isdir(folder_of_results) else ():
        with open(os.path.join(folder_of_results, name)) as text:
            result = json.load(text)
        lost = [result[way] for way in ("lost", "restore_lost", "lost_stock", "snapshot_lost")]
        numbers = [1, result["acked"], *lost, bool(lost[2]), bool(lost[3])]
        for key in ((result["version"], result["role"], result["log"]), ("all", "", "")):
            sums[key] = [a + b for a, b in zip(sums.get(key, [0] * 8), numbers)]
    lines = ["%-29s %5s %12s  %18s  %24s %22s" % ("", "", "acknow-", "we lost", "--force-new-cluster", "snapshot restore"),
             "%-8s %-9s %-10s %5s %12s  %8s %9s  %24s %22s" % ("etcd", "survivor", "log", "kills", "ledged", "keep log",
                                                             "restore", "lost", "lost")]
    for names, (kills, acked, ours, restored, stock, snapshot, stock_kills, snapshot_kills) in sorted(sums.items()):
        lines.append("%-8s %-9s %-10s %5d %12d  %8d %9d  %12d in %2d kills %10d in %2d kills"
                     % (*names, kills, acked, ours, restored, stock, stock_kills, snapshot, snapshot_kills))
    return "\n".join(lines + ["(a follower may lack what had not reached its disk; that is no loss of the repair)"])
