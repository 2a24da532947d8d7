"""Small disks in each format that the manual lists as supported, for format_cases.py.

A function that makes a format gets a Workbench and a name, and returns the paths of its disks.
"""
import glob
import os
import subprocess
from functools import partial

from etcdlab import disks, lvm, md
from etcdlab.tier import REPOSITORY

import disaster

PASSPHRASE = "correct horse"
EXT_MIB, LARGE_MIB = 24, 300   # mkfs.xfs accepts no less than the second
ADIANTUM = "xchacha12,aes-adiantum-plain64"
PBKDF2 = "--pbkdf pbkdf2 --pbkdf-force-iterations 1000"
ARGON2 = "--pbkdf-force-iterations 4 --pbkdf-memory 32 --pbkdf-parallel 1 --pbkdf"
AES_SLOT = f"{PBKDF2} --key-size 256 --keyslot-cipher aes-xts-plain64 --keyslot-key-size 512"


class Workbench:
    """Holds a node's files and a backup, and collects the steps that need a kernel for one run of User-Mode Linux."""

    def __init__(self, bench):
        self.path, self.steps = bench.path, []
        self.node, self.backup, self.key = bench.path("node"), bench.path("backup"), bench.path("key")
        os.makedirs(self.node + "/var/lib")
        os.makedirs(self.backup)
        disaster.run(["tar", "-xf", os.path.join(REPOSITORY, "tests/fixtures/survivors/3516-leader.tar.xz"), "-C", self.node + "/var/lib"])
        member = self.node + "/var/lib/etcd/member"
        # Without their preallocated space, the files fit a small disk.
        for path in [member + "/snap/db", *glob.glob(member + "/wal/*")]:
            with open(path, "r+b") as file:
                file.truncate((len(file.read().rstrip(b"\0")) // 4096 + 16) * 4096)
        disaster.save_snapshot(member + "/snap/db", self.backup + "/snapshot.db")
        disaster.write(self.key, PASSPHRASE)

    def empty(self, name, mib):
        return disks.empty(self.path(name + ".img"), mib)

    def in_guest(self, image, script):
        """Queues shell commands, in which $disk is a block device for the image."""
        self.steps.append(f"disk=$(losetup --find --show {image})\n{script}\nlosetup -d $disk\n")
        return [image]

    def finish(self):
        if self.steps:
            head = "#!/bin/bash\nset -ex\nmodprobe --dirname /run/uml --all adiantum chacha essiv xfs\n"
            disaster.write(self.path("make-disks"), head + "".join(self.steps), 0o755)
            disaster.run([os.path.join(REPOSITORY, "tests/uml/run"), "--timeout", "1200", self.path("make-disks")])


def ext(options, work, name, tree=None):
    image = work.empty(name, EXT_MIB)
    disaster.run(["mke2fs", "-q", *options.split(), "-d", tree or work.node, image])
    # mke2fs leaves the files that it copies out of the quota accounting.
    disaster.run(["sh", "-c", 'e2fsck -fy "$0"; [ $? -le 1 ]', image])
    return [image]


def btrfs(options, work, name, tree=None):
    image = work.empty(name, LARGE_MIB)
    disaster.run(["mkfs.btrfs", "-q", *options.split(), "--rootdir", tree or work.node, image])
    return [image]


def xfs(options, work, name, tree=None):
    return work.in_guest(work.empty(name, LARGE_MIB),
                         f"mkfs.xfs -q $disk\nmount -o {options} $disk /run/mnt\ncp -a {tree or work.node}/. /run/mnt\numount /run/mnt")


def luks(options, work, name, afterwards=""):
    return work.in_guest(work.empty(name, EXT_MIB + 8), f"""
cryptsetup luksFormat -q --key-file {work.key} {'' if 'luks1' in options else '--offset 4096'} {options} $disk
cryptsetup open --key-file {work.key} $disk opened
mke2fs -q -t ext4 -d {work.node} /dev/mapper/opened
cryptsetup close opened
{afterwards}""")


def converted(options, work, name):
    return luks(f"--type luks1 {PBKDF2} {options}", work, name, "cryptsetup convert -q --type luks2 $disk")


def with_flags(work, name):
    """cryptsetup 2.7 cannot set high_priority yet."""
    flags = '["allow-discards","same-cpu-crypt","submit-from-crypt-cpus","no-read-workqueue","no-write-workqueue","high_priority"]'
    edit = os.path.join(REPOSITORY, "tests/uml/edit-header")
    return luks(PBKDF2, work, name, f"{edit} $disk set config/flags '{flags}'")


def file_system_bytes(work, name):
    with open(ext("-t ext4", work, name + "-content")[0], "rb") as file:
        return file.read()


def in_partition(make_table, start_mib, work, name):
    image = make_table(work.path(name + ".img"))
    disks.put(image, start_mib, file_system_bytes(work, name))
    return [image]


def linear_volume(work, name):
    image = work.path(name + ".img")
    disks.ubuntu(image, work.node, EXT_MIB)
    return [image]


def striped_volume(work, name):
    """Stripes of 1 MiB alternate between two disks."""
    half, content = EXT_MIB // 2, file_system_bytes(work, name)
    members = {"pv0": (disks.uuid_of("a"), half), "pv1": (disks.uuid_of("b"), half)}
    text = lvm.group("striped", members, {"root": [lvm.segment(1, 0, EXT_MIB, ("pv0", 0), ("pv1", 0), stripe=2048)]})
    images = [work.empty(f"{name}-{member}", half + 1) for member in members]
    for image, (uuid, _) in zip(images, members.values()):
        disks.put(image, 0, lvm.member(uuid, (half + 1) << 20, text))
    for stripe in range(EXT_MIB):
        disks.put(images[stripe % 2], 1 + stripe // 2, content[stripe << 20:(stripe + 1) << 20])
    return images


def raid1(work, name):
    images, content = [work.empty(f"{name}-{role}", EXT_MIB + 1) for role in (0, 1)], file_system_bytes(work, name)
    for role, image in enumerate(images):
        offset, record = md.superblock("1.2", (EXT_MIB + 1) * 2048, role)
        disks.put(image, 0, bytes(offset) + record)
        disks.put(image, 1, content)
    return images


def backup_on(make, options, work, name):
    return make(options, work, name, work.backup)


def backup_on_vfat(work, name):
    image = work.empty(name, EXT_MIB)
    disaster.run(["mkfs.vfat", image])
    disaster.run(["mcopy", "-i", image, work.backup + "/snapshot.db", "::/"])
    return [image]


def backup_on_iso(options, ending, work, name):
    """A file that ends in .iso is attached as a CD."""
    image = work.path(name + ending)
    subprocess.run(["xorriso", "-as", "mkisofs", "-quiet", *options.split(), "-o", image, work.backup], check=True, stderr=subprocess.DEVNULL)
    return [image]


NODES = {
    "ext2": partial(ext, "-t ext2"),
    "ext3": partial(ext, "-t ext3"),
    "ext4-quota": partial(ext, "-t ext4 -O quota,project"),
    "ext4-features": partial(ext, "-t ext4 -O casefold,encrypt,verity,inline_data,ea_inode,large_dir,fast_commit"),
    "xfs": partial(xfs, "noquota"),
    "xfs-quota": partial(xfs, "usrquota,prjquota"),
    "btrfs-crc32c-zlib": partial(btrfs, "--csum crc32c --compress zlib"),
    "btrfs-xxhash-zstd": partial(btrfs, "--csum xxhash --compress zstd"),
    "btrfs-sha256-lzo": partial(btrfs, "--csum sha256 --compress lzo"),
    "btrfs-blake2-quota": partial(btrfs, "--csum blake2 -O quota"),
    "gpt": partial(in_partition, lambda path: disks.partitioned(path, EXT_MIB), 1),
    "mbr": partial(in_partition, lambda path: disks.logical(path, 1, EXT_MIB), 3),
    "lvm-linear": linear_volume,
    "lvm-striped": striped_volume,
    "raid1": raid1,
    "luks-xts-argon2id": partial(luks, f"--key-size 512 --sector-size 4096 {ARGON2} argon2id"),
    "luks-xts128-argon2i": partial(luks, f"--key-size 256 --sector-size 1024 --hash sha512 {ARGON2} argon2i"),
    "luks-essiv": partial(luks, f"--cipher aes-cbc-essiv:sha256 --key-size 256 --sector-size 2048 --hash sha512 {PBKDF2}"),
    "luks-integrity": partial(luks, f"--integrity hmac-sha256 --sector-size 4096 {PBKDF2}"),
    "luks-xchacha12-data": partial(luks, f"--cipher {ADIANTUM} {AES_SLOT}"),
    "luks-xchacha20-data": partial(luks, f"--cipher {ADIANTUM.replace('12', '20')} {AES_SLOT}"),
    "luks-flags": with_flags,
    "luks-converted": partial(converted, ""),
    "luks-converted-sha1": partial(converted, "--hash sha1 --cipher aes-cbc-essiv:sha256 --key-size 128"),
}
BACKUPS = {
    "backup-ext4-quota": partial(backup_on, ext, "-t ext4 -O quota,project"),
    "backup-xfs-quota": partial(backup_on, xfs, "prjquota"),
    "backup-btrfs": partial(backup_on, btrfs, "--csum xxhash --compress zstd"),
    "backup-vfat": backup_on_vfat,
    "backup-iso9660": partial(backup_on_iso, "-r", ".img"),
    "backup-cd-joliet": partial(backup_on_iso, "--norock -J", ".iso"),
}
OTHERS = {"ext4": partial(ext, "-t ext4"), "luks-adiantum": partial(luks, f"--cipher {ADIANTUM} --key-size 256 {PBKDF2}")}


def make(bench, names):
    """Returns the disks of each of these formats, by name."""
    work = Workbench(bench)
    made = {name: {**NODES, **BACKUPS, **OTHERS}[name](work, name) for name in names}
    work.finish()
    return made
