"""Full file systems with a reserve for root, or that free blocks in the background; an old kernel."""

import functools
import shlex

from bench import check
from etcdlab import old_linux

FILL = """
{mkfs} /dev/ubda && mount /dev/ubda /run/mnt && cd /run/mnt && mkdir -p var/lib var/log || exit
cp -a "$TREE/var/lib/etcd" var/lib && chown -R {owner} var/lib/etcd
for size in 20 80 200; do fallocate -l ${{size}}M var/log/syslog.$size; done
fallocate -l 70M var/log/audit.log
for size in 64M 4M 256K 16K; do
  while fallocate -l $size var/lib/image-$((++number)); do true; done
done
cd / && umount /run/mnt
{more}
rescue apply apply --disk /dev/ubda --yes --remove-disposable --json
mount /dev/ubda /run/mnt
step allocate setpriv --reuid={owner} --regid=1 --clear-groups fallocate -l 64000000 /run/mnt/var/lib/etcd/next-segment
umount /run/mnt
"""

FOREIGN_RESERVE = """
{mkfs} /dev/ubda && mount -o resuid=998 /dev/ubda /run/mnt && cd /run/mnt || exit
cp -a "$TREE/var/lib/etcd" . && chown -R 0 etcd
for size in 64M 4M 256K 4K; do
  while {as_in_container} fallocate -l $size image-$((++number)); do true; done
done
step refused {as_in_container} "$PROGRAM" apply /run/mnt/etcd --yes --json
rescue apply apply /run/mnt/etcd --yes --json
cd / && umount /run/mnt
"""


def run_on_empty_disk(bench, script):
    image = bench.path("full.img")
    with open(image, "wb") as file:
        file.truncate(1 << 30)
    return bench.guest(script, image, environment=["TREE=" + bench.tree(), "number=0"])


def foreign_reserve(bench):
    steps = run_on_empty_disk(bench, FOREIGN_RESERVE.format(mkfs=EXT4, as_in_container="setpriv --bounding-set=-sys_resource"))
    error = steps["refused"].expect(7).json()["error"]
    check(error["code"] == "no-space" and "only 0 B is free" in error["message"], str(error))
    steps["apply"].expect(0)
    return "root counts another user's reserve only with CAP_SYS_RESOURCE"


def deletes_only(bench, mkfs, owner, expected, more=""):
    steps = run_on_empty_disk(bench, FILL.format(mkfs=mkfs, owner=owner, more=more))
    if more:
        plan = steps["plan"].expect(0).out
        check("a kubelet would evict pods" in " ".join(plan.split()), plan)
    disk = steps["apply"].expect(0).json()["disk"]
    deleted = [file["path"] for file in disk["preparation"]["deleted"]]
    check(deleted == ["/var/log/" + expected], f"deleted: {deleted}")
    check(disk["boot"]["safe"] != "no", str(disk["boot"]))
    steps["allocate"].expect(0)
    return "etcd's user has room without " + expected


def without_openat2(bench):
    steps = run_on_empty_disk(bench, f"""
{EXT4} /dev/ubda || exit
step plan {shlex.join(old_linux.launcher("--without"))} openat2 "$PROGRAM" plan --disk /dev/ubda --json
""")
    error = steps["plan"].json()["error"]
    check(error["code"] == "kernel-feature-missing", str(error))
    return "a disk is not mounted if its links could lead out of it"


EXT4 = "mkfs.ext4 -q -m 10 -E lazy_journal_init"
CASES = {
    "reserve-for-root": functools.partial(deletes_only, mkfs=EXT4, owner=0, expected="syslog.80"),
    "reserve-not-for-etcd": functools.partial(deletes_only, mkfs=EXT4, owner=998, expected="syslog.200"),
    "reserve-of-another-user": foreign_reserve,
    "full-xfs": functools.partial(deletes_only, mkfs="mkfs.xfs -q", owner=0, expected="syslog.80",
                                  more="rescue plan plan --disk /dev/ubda --remove-disposable"),
    "without-openat2": without_openat2,
}
