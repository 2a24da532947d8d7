"""Cases of the disk tier: what others have opened (lvm2, cryptsetup, md, multipath, udev, losetup) is no obstacle, and is the same disk."""

import os
import subprocess

from bench import check
from etcdlab import lvm
from etcdlab.disks import empty, put, uuid_of
from ways import MACHINE, ROOT_MIB, SWAP_AT, WITH_LVM, make_node

# As a rescue system with systemd has it. What its rules leave to systemd (69-lvm.rules) is done by hand.
SERVICES = """
start_services() {
  unset DM_DISABLE_UDEV
  mount -t tmpfs multipath /etc/multipath && mkdir /etc/multipath/conf.d || exit 1
  printf '%s\n' 'defaults {' 'find_multipaths greedy' '}' >/etc/multipath/conf.d/all.conf
  /usr/lib/systemd/systemd-udevd --daemon && multipathd || exit 1
  udevadm trigger --action=add --subsystem-match=block --settle && udevadm settle || exit 1
  multipath && udevadm settle || exit 1
  vgchange -aay --autoactivation event vg && udevadm settle || exit 1
}
"""


def services_at_work(bench):
    """LVM, both halves of a RAID 1, a disk with two paths and a plain one: `disks` shows the same four with udev, lvm2, md and multipath
    at work as without them, and each is rescued by the device that was attached."""
    tree = make_node(bench)
    images = [empty(bench.path(name), mib) for name, mib in (("lvm", 60), ("half", 50), ("other", 50), ("plain", 44))]
    node = 'node() { mke2fs -q -t ext4 -d "$TREE" "$1" %dM; }\n' % ROOT_MIB
    scsi = "modprobe --dirname /run/uml scsi_debug dev_size_mb=44 add_host=2 vpd_use_hostno=0 && node /dev/sda && blockdev --flushbufs /dev/sdb || exit 1\n"
    bench.guest(MACHINE % "raid1" + WITH_LVM + node + """
pvcreate -q /dev/ubda && vgcreate -q vg /dev/ubda && lvcreate -qy -L 44M -n root vg && node /dev/vg/root && vgchange -qan || exit 1
mdadm --create /dev/md5 --run --level=1 -n 2 /dev/ubdb /dev/ubdc && node /dev/md5 && mdadm --stop /dev/md5 && node /dev/ubdd || exit 1
""", *images, environment=["TREE=" + tree])
    named = {"lvm": "/dev/ubda", "raid": "/dev/ubdc", "plain": "/dev/ubdd", "path": "/dev/sda", "other-path": "/dev/sdb"}
    steps = bench.guest(MACHINE % "raid1 sd_mod dm-multipath dm-service-time" + WITH_LVM + SERVICES + node + scsi + """
rescue without disks --json
start_services >"$WORK/services" 2>&1
rescue with disks --json
""" + "".join("rescue %s plan --disk %s --json\n" % item for item in named.items()), *images, environment=["TREE=" + tree])
    without, beside = (sorted((disk["uuid"], disk["path"]) for disk in steps[name].expect(0).json()["disks"] if disk.get("etcds"))
                       for name in ("without", "with"))
    check(len(without) == 4 and [uuid for uuid, _ in without] == [uuid for uuid, _ in beside], "not the same disks: %s, %s" % (without, beside))
    paths = {path for _, path in beside}
    check(all(path.startswith(("/dev/mapper/", "/dev/md", "/dev/ubdd")) for path in paths), "services opened nothing: %s" % paths)
    opened = {name: steps[name].expect(0).json()["disk"]["path"] for name in named}
    check(set(opened.values()) == paths, "other devices: %s" % opened)
    return "the same: %s" % ", ".join(sorted(paths))


def luks_with_lvm(bench):
    """What a refusal of LUKS1 says was done, and lvm2 has opened the group in it: all names lead to the innermost device."""
    make_node(bench)
    image = empty(bench.path("luks"), 64)
    bench.guest(MACHINE % "dm-crypt" + WITH_LVM + """
cryptsetup luksFormat -q --type luks1 --pbkdf-force-iterations 1000 /dev/ubda "$WORK/words" && cryptsetup open -d "$WORK/words" /dev/ubda x || exit 1
pvcreate -q /dev/mapper/x && vgcreate -q vg /dev/mapper/x && lvcreate -qy -L 44M -n root vg && fill /dev/vg/root && vgchange -qan && cryptsetup close x || exit 1
""", image)
    names = {"mapping": "/dev/mapper/etcd", "disk": "/dev/ubda", "volume": "vg/root", "auto": "auto"}
    steps = bench.guest(MACHINE % "dm-crypt" + WITH_LVM + """
cryptsetup open -d "$WORK/words" /dev/ubda etcd || exit 1
rescue closed plan --disk auto --json
vgchange -qay vg
""" + "".join("rescue %s plan --disk %s --json\n" % item for item in names.items()) + "rescue apply apply --yes --disk /dev/mapper/etcd --json\n", image)
    check(steps["closed"].expect(0).json()["disk"]["path"] == "/dev/mapper/etcd:vg/root", "read through another device")
    for name in (*names, "apply"):
        check(steps[name].expect(0).json()["disk"]["path"] == "/dev/mapper/vg-root", "%s: read through another device" % name)
    return ", ".join(names)


def by_others(bench):
    """A disk of a virtual machine in a volume of LVM, which waits for a merge: read before lvm2 begins with that, and through lvm2's
    device. An image is seen through its loop device, and what a killed run has left is closed by the next one."""
    make_node(bench)
    image, mib = bench.path("node.img"), SWAP_AT + 3
    merge = 'segment1 {\nstart_extent = 0\nextent_count = 1\ntype = "snapshot"\norigin = "vm-100-disk-0"\nmerging_store = "before"\n}\n'
    text = lvm.group("pve", {"pv0": (uuid_of("p"), mib)}, {"vm-100-disk-0": [lvm.segment(1, 0, mib, ("pv0", 0))], "snapshot0": [merge]})
    host = empty(bench.path("host.img"), mib + 1)
    put(host, 0, lvm.member(uuid_of("p"), (mib + 1) << 20, text))
    subprocess.run(["dd", "if=" + image, "of=" + host, "bs=1M", "seek=1", "conv=notrunc,sparse", "status=none"], check=True)
    steps = bench.guest("""
rescue waiting plan --disk auto --json
rescue merge apply --yes --disk auto
dmsetup create -u LVM-%svm100disk0 pve-vm--100--disk--0 --table "0 %d linear /dev/ubda 2048" || exit 1
rescue active plan --disk auto --json
rescue below plan --disk /dev/ubda --json
dmsetup remove pve-vm--100--disk--0
losetup --find --partscan "$WORK/node.img"
strace -f -qq -o /dev/null -e trace=umount2 -e inject=umount2:signal=KILL:when=1 "$PROGRAM" apply --yes --disk "$WORK/node.img"
ls /run/etcd-rescue/* >"$WORK/left"
rescue image apply --yes --disk "$WORK/node.img" --json
ls /run/etcd-rescue >"$WORK/closed"
""" % (uuid_of("p")[::-1].replace("-", ""), mib << 11), host)
    for name, path in (("waiting", "/dev/ubda:pve/vm-100-disk-0:1"), ("active", "/dev/mapper/pve-vm--100--disk--0:1"),
                       ("below", "/dev/mapper/pve-vm--100--disk--0:1"), ("image", "/dev/loop0p1")):
        check(steps[name].status == 0, steps[name].describe())
        found = steps[name].json()["disk"]["path"]
        check(found == path, "%s: opened as %s" % (name, found))
    steps["merge"].expect(5, "lvremove pve/before")
    check(os.path.getsize(bench.path("left")) and not os.path.getsize(bench.path("closed")), "what was left, and what still is")
    return "through LVM, a loop device, and after a run that was killed"


CASES = {"services-at-work": services_at_work, "opened-by-others": by_others, "opened-luks-with-lvm": luks_with_lvm}
