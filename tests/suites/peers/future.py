"""A repair with a loss leaves a database from which members that join later do not diverge."""

import os
import shutil

from bench import check, versions
from etcdlab import aging, epilogue, page_faults
from etcdlab.pipeline import Pipeline
from member import NAME, Member

KEYS = [b"/registry/example.com/widgets/shop/w%02d" % number for number in range(60)]
LEASE = 77
# The options of apply. The restore strategy runs without a WAL.
REPAIRS = {
    "lossy": [],
    "lossy-without-bump": ["--bump-revision", "0"],
    "compact": ["--compact"],
    "merge": ["--from", "BACKUP", "--merge"],
    "restore-without-wal": ["--strategy", "restore", "--name", NAME],
}


def write_round(member, number):
    for key in KEYS:
        member.client.put(key, b"round %d " % number * 40, LEASE if key.endswith(b"0") else 0)


def forget_wal(bench, member):
    member.run_etcdctl("snapshot", "save", bench.path("second.db"))
    member.stop()
    shutil.rmtree(member.data_dir)
    bench.snapshot_restore(bench.path("second.db"), member.version, member.data_dir, NAME, member.peer_url)
    member.start()


def lose_second_round(bench, member, is_aged):
    """Each key is written three times, and a page of the second writes is lost. No WAL has them.
    Aging compacts the first writes. A merge takes them from the backup if their page is lost too."""
    member.start()
    member.client.lease_grant(LEASE, 90000)
    for key in KEYS:
        member.client.put(key, b"round 1")
        member.client.put(key + b"-unchanged", b"unchanged" * 40)
    member.run_etcdctl("snapshot", "save", bench.path("first.db"))
    write_round(member, 2)
    if is_aged:
        with Pipeline(member.client.host, member.client.port) as pipeline:
            aging.age(pipeline, [(member.data_dir + "/member/wal", member.data_dir + "/member/snap")])
    else:
        forget_wal(bench, member)
    member.client.call("/v3/maintenance/hash", {})  # commits the database
    records = page_faults.Pages(member.backend).current
    write_round(member, 3)
    member.stop()
    for key in [KEYS[20], KEYS[20] + b"-unchanged"] if is_aged else [KEYS[20]]:
        page_faults.overwrite(member.backend, records[key].page * page_faults.PAGE, bytes(page_faults.PAGE))


def repair_and_grow(bench, version, repair):
    member = Member(bench, version, "node", "--snapshot-count=%d" % aging.SNAPSHOT_COUNT)
    lose_second_round(bench, member, is_aged=repair == "merge")
    if repair == "restore-without-wal":
        shutil.rmtree(member.data_dir + "/member/wal")
    inode = repair.startswith("lossy") and os.stat(member.backend).st_ino
    done = bench.rescue.run("apply", member.data_dir, "--yes", "--accept-loss",
                            *(bench.path("first.db") if word == "BACKUP" else word for word in REPAIRS[repair]))
    check(done.status == 0, done.describe())
    check(not inode or os.stat(member.backend).st_ino == inode, "the repair needed free space for a second database")
    member.start()
    values = {member.client.get(key)["value"] for key in KEYS}
    check(values == {b"round 3 " * 40}, "the newest values were not kept")
    return "three members agree on %d keys" % epilogue.run([member.server], bench.work)


def groups():
    # etcd 3.4 opens its store twice, and may compact a small one in between, which hides the fault.
    among = [version for version in versions.all_versions() if versions.series(version) != "3.4"]
    return [versions.group("future-" + repair, repair_and_grow, among, repair=repair) for repair in REPAIRS]
