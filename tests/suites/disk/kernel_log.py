"""diagnose quotes the guest's kernel, which kills etcd at a real memory limit, and fails its disk."""

from bench import check
from etcdlab import versions

PREPARE = """
ip link set lo up
mount -t cgroup2 cgroup /sys/fs/cgroup && echo +memory >/sys/fs/cgroup/cgroup.subtree_control && mkdir /sys/fs/cgroup/etcd
truncate -s 200M /run/disk && LOOP=$(losetup --find --show /run/disk) && mkfs.ext4 -q $LOOP || exit
dmsetup create disk --table "0 409600 linear $LOOP 0" && mount /dev/mapper/disk /run/mnt || exit
D=/run/mnt/etcd
start() {
  (echo $BASHPID >/sys/fs/cgroup/etcd/cgroup.procs; exec "$ETCD" --data-dir $D) &>>/run/etcd.log &
  until "$ETCDCTL" put key value; do sleep 0.5; done
}
"""
STEPS = """
start; kill -9 $!; wait
rescue killed diagnose $D
start; echo 8M >/sys/fs/cgroup/etcd/memory.max
while kill -0 $! 2>/dev/null; do head -c 1000000 /dev/zero | "$ETCDCTL" --command-timeout=2s put large; done
rescue limit diagnose $D
dmsetup load disk --table "0 409600 error" && dmsetup resume --nolockfs disk
echo 3 >/proc/sys/vm/drop_caches; touch $D/new; sync
rescue disk diagnose $D
"""


def quotes(bench):
    version = versions.newest("3.5")
    programs = [f"{name.upper()}={versions.program(version, name)}" for name in ("etcd", "etcdctl")]
    steps = bench.guest(PREPARE + STEPS, memory="1G", environment=programs)
    said = {name: " ".join((step.out + step.err).split()) for name, step in steps.items()}
    print(*said.values(), sep="\n")
    check("the kernel logged" not in said["killed"], "a kill by hand is blamed on the kernel: " + said["killed"])
    for text in ("was killed for lack of memory", "Memory cgroup out of memory: Killed process", "limit 8192kB"):
        check(text in said["limit"] and steps["limit"].status == 1, f"{text!r} is missing: {said['limit']}")
    check("the kernel logged" in said["disk"] and "dm-0" in said["disk"], "the disk's error is missing: " + said["disk"])
    return "an OOM kill with its limit, and an I/O error"


CASES = {"kernel-log": quotes}
