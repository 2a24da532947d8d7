"""Cases of the disk tier: whoever does what a refusal says gets to all of etcd's data. One row for each reason of
rescue/unlock/disk/refusals.h, as the manual lists them; the tools are the real ones (lvm2, mdadm, drbd-utils, testdisk ...).

What stands for something else: `vma`, which only Proxmox has, is a function that lays the disk down; a disk with BitLocker or
VMFS has only their marks, and what is rescued lies on the one beside it; vfat stands for all file systems that are not opened."""

import os
import re
import shutil
import struct
import subprocess
from typing import NamedTuple

import tampered
from bench import HERE, check, sha256
from closing import AT_THE_SECRET
from etcdlab.disks import partitioned, put
from other_disks import kubeadm_tree

ROOT_MIB = 40
SWAP_AT = 1 + ROOT_MIB
SWAP_UUID = "11111111-2222-4333-8444-555555555555"


class Way(NamedTuple):
    """Each has a folder of its own with files a, b, c; {0}, {1}, {2} are their devices."""
    files: str            # their sizes in MiB
    make: str             # on one machine
    disk: str             # that is refused on the next one
    steps: tuple          # each as printed and typed, $WORD for what the reader fills in; (printed, typed) where they differ
    then: str = ""        # the disk that is named then; "": the same
    attached: str = "a"   # at first
    before: str = ""      # just before the refusal


LVM_ROOT = "pvcreate -q {0} && vgcreate -q vg {0} && lvcreate -qy -L 44M -n root vg && fill /dev/vg/root"
ACTIVATE = ("vgchange -ay vg",)
LVM = {
    "lvm": Way("60 20", "pvcreate -q --metadatacopies 0 {0} && pvcreate -q {1} && vgcreate -q vg {0} {1} && lvcreate -qy -L 44M -n root vg {0} && "
               "fill /dev/vg/root", "{0}", (("attach the other disks of its volume group", "attach b"),), "vg/root"),
    "lvm-incomplete": Way("28 28", "pvcreate -q {0} {1} && vgcreate -q vg {0} {1} && lvcreate -qy -l 100%FREE -n root vg && fill /dev/vg/root",
                          "{0}", (("attach the other disks of this volume group", "attach b"),)),
    "lvm-doubled": Way("60", LVM_ROOT + " && vgchange -qan && sync && cp --sparse=always a b", "vg/root", (("--disk DEVICE", ":"),), "{0}", "a b"),
    "lvm-damaged": Way("60", LVM_ROOT + """ && lvcreate -qy -L 4M -n more vg && vgchange -qan && losetup -d {0}
                       printf x | dd of=a bs=1 conv=notrunc status=none seek="$(head -c 1M a | grep -abo 'seqno = 3' | cut -d: -f1)" """, "{0}", (
        ("pvck --dump metadata_search {0}", "OFFSET=$(pvck --dump metadata_search {0} | sed -n 's/^ *metadata at \\([0-9]*\\) .*/\\1/p' | tail -n 1)"),
        "pvck --dump metadata_search --settings metadata_offset=$OFFSET -f vg.txt {0}", "pvck --repair -f vg.txt {0}")),
    "lvm-thin": Way("100", "pvcreate -q {0} && vgcreate -q vg {0} && lvcreate -qy --type thin-pool -L 60M -n pool vg && "
                    "lvcreate -qy --type thin -V 44M --thinpool pool -n root vg && fill /dev/vg/root", "{0}", ACTIVATE),
    "lvm-snapshot": Way("100", LVM_ROOT + " && lvcreate -qy -s -L 12M -n before vg/root", "{0}", ACTIVATE),
    # All that there is was written after the snapshot.
    "lvm-merging": Way("100", "pvcreate -q {0} && vgcreate -q vg {0} && lvcreate -qy -L 44M -n root vg && lvcreate -qy -s -L 44M -n before vg/root && "
                       "fill /dev/vg/root && vgchange -qan && lvconvert -q --merge vg/before", "{0}", ("lvremove vg/before",)),
    "lvm-moving": Way("60 60", "pvcreate -q {0} {1} && vgcreate -q vg {0} {1} && lvcreate -qy -L 44M -n root vg {0} && fill /dev/vg/root && "
                      "pvmove -q -b -i 3000 {0}", "{0}", (*ACTIVATE, "pvmove"), "{1}", "a b"),
    "lvm-shared": Way("60", LVM_ROOT + """ && vgchange -qan && vgcfgbackup -q -f vg.txt vg &&
                      sed -i '0,/^\\tflags = /s//\\tlock_type = "dlm"\\n\\tlock_args = "1.0.0:x"\\n\\tflags = /' vg.txt && vgcfgrestore -q -f vg.txt vg""",
                      "{0}", ("vgchange --config global/use_lvmlockd=1 --lock-type none --lock-opt force vg",)),
    "lvm-kind": Way("60 60", "pvcreate -q {0} {1} && vgcreate -q vg {0} {1} && lvcreate -qy --type raid1 -m 1 -L 44M -n root vg && fill /dev/vg/root",
                    "{0}", ACTIVATE, "", "a b"),
}
TESTDISK = (("testdisk", 'testdisk /cmd "$PWD/node.img" partition_i386,analyze,write'),)
ARRAYS = {
    "partition-table": Way("", "cp --sparse=always ../mbr.img node.img; sfdisk -q --delete node.img", "node.img", TESTDISK),
    "not-luks": Way("", "cp --sparse=always ../mbr.img node.img; dd if=/dev/zero of=node.img bs=512 count=1 conv=notrunc status=none", "node.img", TESTDISK),
    "raid": Way("30 30 30", "mdadm --create /dev/md5 --run --level=5 -n 3 {0} {1} {2} && fill /dev/md5", "{0}", (
        ("mdadm --assemble --scan --readonly", "mdadm --assemble --scan --readonly; N=$(cd /dev && echo md[0-9]*); N=${N#md}"),
        "mdadm --readwrite /dev/md$N"), "/dev/md$N", "a b c"),
    "raid-half": Way("50 50", "mdadm --create /dev/md5 --run --level=1 -n 2 {0} {1} && fill /dev/md5", "{0}", (
        ("copy it to another device", "cp --sparse=always a b; attach b; COPY={1}"), "mdadm --assemble --run /dev/md127 $COPY"), "/dev/md127"),
    "drbd": Way("60", "drbdadm create-md --force r0 && drbdadm up r0 && drbdadm primary --force r0 && fill /dev/drbd0", "{0}",
                (("drbdadm up RESOURCE", "drbdadm up r0"), ("drbdadm primary RESOURCE", "drbdadm primary r0")), "/dev/drbd0"),
    # Its newest data are in the cache only.
    "bcache": Way("60 40", "make-bcache --writeback --bucket 64k -B {0} -C {1} && register {0} {1} && fill /dev/bcache0", "{0}",
                  (("when both are registered", "register {0} {1}"),), "/dev/bcache0", "a b"),
    "zfs": Way("80", 'zpool create -f -m /run/tank tank {0} && cp -a --sparse=always "$TREE/." /run/tank && zpool export tank', "{0}",
               (("zpool import -f POOL", "zpool import -d /dev -f tank"),), "--data-dir /run/tank/var/lib/etcd"),
}
OTHERS = (("`etcd-rescue disks` to list the other disks", '"$PROGRAM" disks | grep {1}'),)
FILES = {
    "suspended": Way("", "cp --sparse=always ../node.img a; printf 'S1SUSPEND\\0' | dd of=a bs=1 seek=%d conv=notrunc status=none"
                     % ((SWAP_AT << 20) + 4086), "{0}", ("mkswap -U %s {0}p2" % SWAP_UUID,)),
    "file-system-damaged": Way("", "cp --sparse=always ../node.img a; dd if=/dev/zero of=a bs=4096 seek=256 count=1 conv=notrunc status=none",
                               "{0}p1", ("e2fsck -y {0}p1",)),
    "luks1": Way("50", "cryptsetup luksFormat -q --type luks1 --pbkdf-force-iterations 1000 {0} ../words && cryptsetup open -d ../words {0} x && "
                 "fill /dev/mapper/x && cryptsetup close x", "{0}", ("cryptsetup open {0} etcd",), "/dev/mapper/etcd"),
    "partition-bounds": Way("", "cp --sparse=always ../node.img .; truncate -s 40M node.img", "node.img",
                            ("truncate -s %d node.img" % ((SWAP_AT + 2) << 20),)),
    "packed-disk": Way("", "tar -cSf node.ova -C .. node.img", "node.ova", ("tar -xkf node.ova",), "node.img"),
    "virtual-disk": Way("", "qemu-img convert -O qcow2 ../node.img node.qcow2", "node.qcow2", ("qemu-img convert -O raw node.qcow2 disk.img",), "disk.img"),
    "older-image": Way("", "truncate -s %dM cp-0.img; qemu-img convert -O qcow2 -B cp-0.img -F raw ../node.img cp-0.snap1" % (SWAP_AT + 3), "cp-0.img",
                       ('qemu-img convert -O raw {F}/cp-0.snap1 disk.img',), "disk.img"),
    "proxmox-backup": Way("", "printf 'VMA\\0' >node.vma; truncate -s 20M node.vma", "node.vma", ("vma extract node.vma $DIRECTORY",), "$DIRECTORY/disk.raw",
                          before='vma() { mkdir "$3" && cp --sparse=always ../node.img "$3/disk.raw"; }; DIRECTORY=out\n'),
    "swap": Way("20", "mkswap -q {0}; cp --sparse=always ../node.img b", "{0}", OTHERS, "{1}", "a b"),
    "bitlocker": Way("20", "cp ../bitlocker.img a; truncate -s 20M a; cp --sparse=always ../node.img b", "{0}", OTHERS, "{1}", "a b"),
    "vmfs": Way("20", "cp ../vmfs.img a; truncate -s 20M a; cp --sparse=always ../node.img b", "{0}", (("attach the virtual disk that is stored in the datastore", "attach b"),), "{1}"),
    "file-system-unsupported": Way("60", 'mkfs.vfat {0} && mount {0} /run/x && cp -r --sparse=always "$TREE/." /run/x && umount /run/x', "{0}",
                                   (("mount the file system yourself", "mount {0} /run/x"),), "--data-dir /run/x/var/lib/etcd"),
    "btrfs-parts": Way("120 120", 'mkfs.btrfs -q -d single -m single {0} {1} && mount {0} /run/x && cp -a --sparse=always "$TREE/." /run/x && umount /run/x',
                       "{0}", ("btrfs device scan", ("mount one", "mount {0} /run/x")), "--data-dir /run/x/var/lib/etcd", "a b"),
    "file-system-bounds": Way("", "cp --sparse=always ../root.img .; truncate -s 39M root.img", "root.img",
                              (("truncate -s SIZE COPY", "truncate -s %d root.img" % (ROOT_MIB << 20)),)),
    # The inode of its journal.
    "mount-failed": Way("", "cp --sparse=always ../root.img .; debugfs -w -R 'clri <8>' root.img", "root.img", (("e2fsck -y COPY", "e2fsck -y root.img"),)),
}
# State disks; {H} is a backup of the header.
RESTORE = ("cryptsetup luksHeaderRestore DEVICE --header-backup-file BACKUP", "cryptsetup luksHeaderRestore -q %s --header-backup-file %s")
LUKS = {
    "activation-failed": Way("", "", "{0}", (("modprobe -a dm-crypt", "modprobe --dirname /run/uml -a dm-crypt dm-integrity xts authenc hmac"),),
                             before="modprobe --dirname /run/uml -r dm-crypt\n"),
    # A libcryptsetup that adds an option of its own.
    "table-mismatch": Way("", "", "{0}", (("cryptsetup open DEVICE etcd", "cryptsetup open -d /run/key {0} etcd"),), "/dev/mapper/etcd",
                          before='LD_PRELOAD="$WORK/discards.so" '),
    "header-changed": Way("", "", "{0}", (("stop the other program that writes to this disk", "wait; SECRET=$KEPT"),),
                          before=AT_THE_SECRET % '"$TOOLS/edit-header" {0} raw 0xf00000 00112233' + "while_waiting; KEPT=$SECRET SECRET=/run/secret\n"),
    "foreign-requirement": Way("", "cryptsetup reencrypt -q --init-only -d /run/key {0}", "{0}",
                               (("cryptsetup reencrypt --resume-only DEVICE", "cryptsetup reencrypt -q --resume-only -d /run/key {0}"),)),
    "no-file-system": Way("", RESTORE[1] % ("{0}", "../other-header"), "{0}", ((RESTORE[0], RESTORE[1] % ("{0}", "../header")),)),
    "header-truncated": Way("", "truncate -s 5000 a", "a", (("copy the whole disk again", "cp --sparse=always ../state.img a"),), attached=""),
}
# Where the way is a backup of the header, the disk is what it was afterwards, to the byte. Somebody edits it as in tampered.py.
RESTORED = """header-damaged header-json null-cipher-keyslot null-cipher-segment foreign-keyslot foreign-segment foreign-digest foreign-flag
foreign-field foreign-token header-padding kdf-cost header-bounds bad-uuid no-keyslots several-segments""".split()

MACHINE = """
modprobe --dirname /run/uml --all %s || exit 1
mkdir /run/x
attach() {
  local name device tries
  for name; do
    device=loop$((0x$name - 10))
    # After `losetup -D` a device stays busy until its last user, such as bcache, has released it.
    for ((tries = 0; tries < 300; tries++)); do [ -e "/sys/block/$device/loop" ] || break; sleep 0.1; done
    losetup --partscan "/dev/$device" "$name" || exit 1
  done
}
fill() { dd if="$WORK/root.img" of="$1" bs=1M conv=sparse,fsync status=none; }
"""
WITH_LVM = """
mount -t tmpfs lvm /etc/lvm
echo 'devices { use_devicesfile = 0 } activation { monitoring = 0 polling_interval = 1 }' >/etc/lvm/lvm.conf
clean() { vgchange -qan; dmsetup remove_all; dmsetup remove_all; losetup -D; }
"""
WITH_ARRAYS = """
mount -t tmpfs drbd /etc/drbd.d && mount -t tmpfs state /var/lib && mkdir /var/lib/drbd && busybox ip link set lo up && hostname node || exit 1
echo 'global { usage-count no; }' >/etc/drbd.d/global_common.conf
cat >/etc/drbd.d/r0.res <<'END'
resource r0 {
  device /dev/drbd0; disk /dev/loop0; meta-disk internal;
  on node { address 127.0.0.1:7789; }
  on other { address 127.0.0.2:7789; }
}
END
mkdir -p /run/zfs /run/lock/zfs && zfs-fuse && until zpool list; do sleep 0.1; done >/dev/null 2>&1
register() {
  local disk
  for disk; do echo "$disk" >/sys/fs/bcache/register || return; done
  until [ -b /dev/bcache0 ]; do sleep 0.1; done
}
clean() {
  local file
  mdadm --stop --scan; drbdadm down r0; zpool export tank
  for file in /sys/block/bcache*/bcache/stop /sys/fs/bcache/*-*/stop; do echo 1 >"$file"; done
  while [ -b /dev/bcache0 ]; do sleep 0.1; done
  losetup -D
}
"""
PLAIN = """
clean() { umount -q /run/x; dmsetup remove_all; losetup -D; }
"""


def reasons_have_their_way():
    with open(os.path.join(HERE, "../../../rescue/manual/errors.md")) as file:
        section = file.read().split("\n## Rejected disks\n")[1].split("\n## What can be accepted")[0]
    reasons = set(re.findall(r"`([a-z0-9-]+)`[,:]", section))
    followed = {*LVM, *ARRAYS, *FILES, *LUKS, *RESTORED}
    check(reasons == followed, "reasons that are on one side only: %s" % (reasons ^ followed))


def make_node(bench):
    """A kubeadm node: its root alone, with swap beside it, and in a partition of an MBR."""
    tree, root = kubeadm_tree(bench), bench.path("root.img")
    subprocess.run(["mke2fs", "-q", "-F", "-t", "ext4", "-b", "1024", "-d", tree, root, "%dM" % ROOT_MIB], check=True)
    swap = bench.path("swap.img")
    with open(swap, "wb") as file:
        file.truncate(2 << 20)
    subprocess.run(["mkswap", "-q", "-U", SWAP_UUID, swap], check=True)
    with open(root, "rb") as file:
        content = file.read()
    node = partitioned(bench.path("node.img"), ROOT_MIB, 2)
    with open(swap, "rb") as file:
        put(node, SWAP_AT, file.read())
    mbr = bench.path("mbr.img")
    with open(mbr, "wb") as file:
        file.truncate((ROOT_MIB + 10) << 20)
    subprocess.run(["sfdisk", "-q", mbr], input="start=2048, size=%d, type=83\n" % (ROOT_MIB << 11), text=True, check=True)
    for image in (node, mbr):
        put(image, 1, content)
    with open(bench.path("words"), "w") as file:
        file.write("y")
    with open(bench.path("answers"), "w") as file:
        file.write("y\n" * 4)
    return tree


def follow(bench, ways, machine, modules, how="", environment=()):
    """What is printed is done, word by word, and then all of etcd's data is there, and can be rescued."""
    reasons_have_their_way()
    machine = MACHINE % modules + machine

    def filled(code, text):
        for number in range(3):
            text = text.replace("{%d}" % number, "/dev/loop%d" % number)
        return text.replace("{F}", bench.path(code))

    made = ""
    for code, way in ways.items():
        os.makedirs(bench.path(code), exist_ok=True)
        names = "abc"[:len(way.files.split())]
        for name, mib in zip(names, way.files.split()):
            with open(bench.path(code, name), "wb") as file:
                file.truncate(int(mib) << 20)
        if os.path.exists(bench.path(code, "a")) and not names:
            names = "a"
        made += 'cd "$WORK/%s"; attach %s\n{ %s\n} >made 2>&1 || exit 1\nclean >>made 2>&1\n' % (code, " ".join(names), filled(code, way.make or ":"))
    bench.guest(machine + made, environment=environment)
    steps = "rescue whole hash --disk \"$WORK/root.img\" --json\n"
    for code, way in ways.items():
        typed = "\n".join(step if isinstance(step, str) else step[1] for step in way.steps)
        then = way.then or way.disk
        steps += """
cd "$WORK/{0}"; attach {1}
{2}rescue {0}-refused apply --yes --disk {3} {how}
{{ {4}
}} <../answers >log 2>&1
rescue {0}-followed hash {5} {how} --json
rescue {0}-rescued apply --yes {5} {how}
clean >>log 2>&1
""".format(code, *(filled(code, text) for text in (way.attached if os.path.exists(bench.path(code, "a")) else "", way.before, way.disk, typed,
                                                   then if then.startswith("--") else "--disk " + then)), how=how)
    steps = bench.guest(machine + steps, environment=environment)
    whole = steps["whole"].expect(0).json()["hash"]
    faults = []
    for code, way in ways.items():
        refused, followed, rescued = (steps["%s-%s" % (code, name)] for name in ("refused", "followed", "rescued"))
        said = " ".join(refused.err.split())
        printed = [filled(code, step if isinstance(step, str) else step[0]).replace("$", "") for step in way.steps]
        if refused.status != 5 or not all(step in said for step in printed):
            faults.append("%s: not the way that was tried, %s" % (code, refused.describe()))
        elif followed.status != 0 or followed.json()["hash"] != whole:
            faults.append("%s: not all data, %s" % (code, followed.describe()))
        elif rescued.status != 0:
            faults.append(rescued.describe())
    check(not faults, "\n".join(faults))
    return ", ".join(ways)


def through_files(bench):
    tree = make_node(bench)
    with open(bench.path("bitlocker.img"), "wb") as file:   # libblkid's bitlocker.c: the boot sector, and what it points to
        file.write((b"\xeb\x58\x90-FVE-FS-".ljust(176, b"\0") + struct.pack("<Q", 4096)).ljust(4096, b"\0") + b"-FVE-FS-" + struct.pack("<HH", 64, 2))
    with open(bench.path("vmfs.img"), "wb") as file:
        file.write(bytes(1 << 20) + struct.pack("<I", 0xc001d00d))
    return follow(bench, FILES, PLAIN, "vfat", environment=["TREE=" + tree])


def through_lvm(bench):
    make_node(bench)
    return follow(bench, LVM, WITH_LVM, "dm-thin-pool dm-raid raid1 dm-mirror")


def through_arrays(bench):
    return follow(bench, ARRAYS, WITH_ARRAYS, "raid1 raid456 drbd bcache fuse", environment=["TREE=" + make_node(bench)])


def through_headers(bench):
    make_node(bench)
    state, other = bench.disk("state.img", integrity=False), bench.path("other.img")
    bench.make_disk(other, bench.tree(), integrity=False)
    header = bench.path("header")
    for image, backup in ((state, header), (other, bench.path("other-header"))):
        subprocess.run(["cryptsetup", "luksHeaderBackup", image, "--header-backup-file", backup], check=True)
    whole = sha256(state)
    for code in RESTORED:
        row = next(row for row in tampered.ROWS if row.code == code and row.status == 5 and
                   all(len(edit) > 1 and edit[0] != "remove" for edit in row.edits))
        image = bench.tamper(bench.copy(state, "edited.img"), *(word for edit in row.edits for word in edit))
        done = subprocess.run([bench.program, "inspect", "--disk", image, "--secret", bench.secret], stdin=subprocess.DEVNULL,
                              stderr=subprocess.PIPE, check=False, text=True)
        check(done.returncode == 5 and RESTORE[0] in " ".join(done.stderr.split()), "%s: not the way that was tried: %s" % (code, done.stderr))
        if subprocess.run((RESTORE[1] % (image, header)).split(), check=False, stderr=subprocess.DEVNULL).returncode != 0:
            check("if that fails, use dd if=BACKUP of=DEVICE conv=notrunc" in " ".join(done.stderr.split()), "%s: no other way" % code)
            subprocess.run(["dd", "if=" + header, "of=" + image, "conv=notrunc", "status=none"], check=True)
        check(sha256(image) == whole, "%s: the header is not what it was" % code)
    with open(bench.path("discards.c"), "w") as file:
        file.write("""#define _GNU_SOURCE
#include <dlfcn.h>
#include <stddef.h>
int crypt_activate_by_volume_key(void* device, const char* name, const char* key, size_t size, unsigned flags) {
  int (*real)(void*, const char*, const char*, size_t, unsigned) = dlsym(RTLD_NEXT, __func__);
  return real(device, name, key, size, flags | 1 << 3);  // CRYPT_ACTIVATE_ALLOW_DISCARDS
}
""")
    subprocess.run(["clang", "-shared", "-fPIC", "-o", bench.path("discards.so"), bench.path("discards.c")], check=True)
    for code in LUKS:
        os.makedirs(bench.path(code))
        shutil.copyfile(state, bench.path(code, "a"))
    key = '"$TOOLS/derive-key" "$(cryptsetup luksUUID "$WORK/state.img")" "$SECRET" >/run/key\n'
    return follow(bench, LUKS, PLAIN + key, "dm-crypt", '--secret "$SECRET"') + "; restored: " + ", ".join(RESTORED)


CASES = {"ways-out": through_files, "ways-out-lvm": through_lvm, "ways-out-arrays": through_arrays, "ways-out-headers": through_headers}
