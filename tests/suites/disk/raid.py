"""Cases of the disk tier: halves of a RAID 1. The kernel's own md makes the array, and judges what we left of it."""

from bench import check, sha256
from etcdlab import md
from node_disks import starts
from other_disks import FILL, empty_image, kubeadm_tree

MIB = 96

MD = """
modprobe --dirname /run/uml --all md-mod raid1 || exit 1
assemble() {
  echo md127 >/sys/module/md_mod/parameters/new_array && cd /sys/block/md127/md && echo "$VERSION" >metadata_version || exit 1
  local disk; for disk in "$@"; do cat "/sys/class/block/$disk/dev" >new_dev || exit 1; done
  echo active >array_state && cd / || exit 1
}
stop() { echo clear >/sys/block/md127/md/array_state; }
"""


def halves(bench, version):
    """Two disks of an array with a survivor on it, stopped in order."""
    images = [empty_image(bench, name + ".img", MIB) for name in ("first", "second")]
    for role, image in enumerate(images):
        offset, record = md.superblock(version, MIB * 2048, role)
        with open(image, "r+b") as file:
            file.seek(offset)
            file.write(record)
    bench.guest(MD + FILL + """
assemble ubda ubdb && mkfs.ext4 -q /dev/md127 && fill /dev/md127 && stop || exit 1
""", *images, environment=["TREE=" + kubeadm_tree(bench), "VERSION=" + version])
    return images


def mirrored(bench, version):
    """Both halves: one disk, rescued on both, and md takes them as they are. One half alone is refused, and never written."""
    images = halves(bench, version)
    before = [sha256(image) for image in images]
    steps = bench.guest("""
rescue list disks --json
rescue alone apply --yes --disk "$WORK/first.img" --json
rescue both plan --disk "$WORK/first.img" --disk "$WORK/second.img" --json
""")
    steps["alone"].expect(5, "raid-half", "missing")
    steps["both"].expect(0)
    check([sha256(image) for image in images] == before, "looking changed a half")
    steps = bench.guest(MD + """
rescue apply apply --yes --disk auto --json
rescue verify verify --disk /dev/ubdb --json
assemble ubda ubdb
cat /sys/block/md127/md/degraded /sys/block/md127/md/sync_action /sys/block/md127/md/resync_start >"$WORK/state"
echo check >/sys/block/md127/md/sync_action
while [ "$(cat /sys/block/md127/md/sync_action)" = check ]; do sleep 0.05; done
cat /sys/block/md127/md/mismatch_cnt >>"$WORK/state"
mkdir /run/md && mount /dev/md127 /run/md && cp -a --sparse=always /run/md/var/lib/etcd/member "$WORK/applied" && umount /run/md && stop || exit 1
rescue undo undo --yes --disk auto --json
""", *images, environment=["VERSION=" + version])
    for name in ("apply", "verify", "undo"):
        steps[name].expect(0)
    with open(bench.path("state")) as file:
        state = file.read().split()
    check(state == ["0", "idle", "none", "0"], "md says of the array: degraded, action, resync, differences: %s" % state)
    starts(bench, bench.path("applied"), "3.5")
    return "rescued on both halves, which md finds alike"


GROUP = {"raid1-" + version: lambda bench, version=version: mirrored(bench, version) for version in ("1.2", "1.1", "1.0", "0.90")}
