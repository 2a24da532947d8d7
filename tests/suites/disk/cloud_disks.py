"""Disks that are larger than their original, full, or have a corrupt sector. A node's boot judges each rescue."""

import json
import os
import re
import shutil
import sys

from bench import HERE, check, sha256
from etcdlab import node_boot, spoiled_disks, versions
from etcdlab.tier import REPOSITORY

sys.path += [os.path.join(REPOSITORY, "image", "lib"), os.path.join(HERE, "..", "terminal")]

import disaster  # noqa: E402
import wizard_scenes  # noqa: E402

DISK = "--disk /dev/ubda --secret $SECRET"
ROTATED_LOG = "/var/log/pods/etcd/etcd/0.log.20260105-101500"


def scene_data(bench):
    return bench.once("wizard-scenes", wizard_scenes.make_data)


def spoiled(bench, fault, member="newer"):
    """This case's own disk of that member of the wizard's scenes."""
    data = scene_data(bench)

    def make(image):
        tree = image + ".tree"
        flags = wizard_scenes.flags_of(*wizard_scenes.MEMBERS[member], "{DATA_DIR}")
        disaster.make_tree(os.path.join(data, member), {"old_flags": flags, "etcd": versions.newest("3.5")}, tree)
        shutil.copy(os.path.join(data, "etcd-snapshot.db"), os.path.join(tree, "opt"))
        bench.make_disk(image, tree, size=disaster.disk_mib(tree))
        shutil.rmtree(tree)

    image = bench.copy(bench.once(f"cloud-{member}.img", make), f"{member}-{fault}.img")
    return spoiled_disks.spoil(image, bench.secret, fault) if fault else image


def check_boots(bench, image, step, source="newer"):
    """The step must have called the disk safe to boot, and a node must then serve the writes of `source`."""
    boot = step.expect(0).json()["disk"]["boot"]
    check(boot["safe"] == "yes", f"{step.name}: {boot}")
    with open(os.path.join(scene_data(bench), "keys.json"), encoding="utf-8") as file:
        return node_boot.judge(image, bench.secret, bench.path("node"), json.load(file)[source])


def without_writing(bench, steps, image, *more):
    before = sha256(image)
    done = bench.guest(steps, image, *more)
    check(sha256(image) == before, "the disk was changed without consent")
    return done


def larger_copy(bench):
    """The new sectors are initialized, also when there is nothing else to do."""
    image = spoiled(bench, "larger")
    steps = without_writing(bench, f"rescue inspect inspect {DISK}\nrescue plan plan {DISK}\n", image)
    steps["inspect"].expect(0, "NOT SAFE TO BOOT: the disk is larger")
    check("safe to boot" not in steps["plan"].expect(0, "initialized").out, "plan judges a disk that it has not prepared")
    check_boots(bench, image, bench.guest(f"rescue apply apply {DISK} --yes --json\n", image)["apply"])

    # A boot of the node has already let dm-integrity grow.
    steps = bench.guest(f"""by_hand /dev/ubda true
rescue again apply {DISK} --yes --json
rescue idle apply {DISK} --yes
""", spoiled_disks.spoil(image, bench.secret, "larger"))
    steps["idle"].expect(0, "nothing to do")
    return check_boots(bench, image, steps["again"])


def full_of_logs(bench):
    """Only with consent are files deleted, and only the rotated log."""
    image = spoiled(bench, "rotated-logs")
    steps = without_writing(bench, f"rescue plan plan {DISK}\nrescue refused apply {DISK} --yes\n", image)
    steps["plan"].expect(0, "NOT SAFE TO BOOT", "/var/log/pods", "--remove-disposable")
    steps["refused"].expect(7, "/var/log/pods", "--remove-disposable --yes")
    steps = bench.guest(f"""rescue elsewhere apply {DISK} --yes --journal /run/journal --json
rescue undo undo {DISK} --yes --journal /run/journal
rescue apply apply {DISK} --yes --remove-disposable --json
step left by_hand /dev/ubda find var/log var/lib/containerd -type f
""", image)
    check(steps["elsewhere"].expect(0).json()["disk"]["boot"]["safe"] == "no", "a full disk is called safe to boot")
    steps["undo"].expect(0)
    deleted = steps["apply"].expect(0).json()["disk"]["preparation"]["deleted"]
    check([file["path"] for file in deleted] == [ROTATED_LOG], f"deleted: {deleted}")
    left = sorted(steps["left"].expect(0).out.split())
    check(left == ["var/lib/containerd/image", "var/log/copy.1", "var/log/pods/etcd/etcd/0.log"], f"left: {left}")
    undone = bench.guest(f"rescue undo undo {DISK} --yes\n", bench.copy(image, "undone.img"))
    undone["undo"].expect(0, "deleted to make room stays deleted")
    return check_boots(bench, image, steps["apply"])


def full_of_images(bench):
    """Nothing is disposable. The data is rescued, the disk is not called safe, and the manual's way makes it so."""
    image = spoiled(bench, "images")
    with open(os.path.join(REPOSITORY, "rescue/manual/disks.md"), encoding="utf-8") as file:
        command = re.search(r"^    etcd-rescue (derive-key .*?) /mnt$", file.read(), re.DOTALL | re.MULTILINE)[1]
    command = command.replace("secret.json", "$SECRET").replace("/dev/sdc", "/dev/ubda")
    steps = bench.guest(f"""rescue apply apply {DISK} --yes --remove-disposable
mkdir /run/opened && "$PROGRAM" {command} /run/opened || exit 1
rm /run/opened/var/lib/containerd/image && umount /run/opened && cryptsetup close state || exit 1
rescue again apply {DISK} --yes --json
""", image)
    steps["apply"].expect(0, "is now a single-member cluster", "NOT SAFE TO BOOT", "/var/lib/containerd", "Linux VM")
    return check_boots(bench, image, steps["again"])


def corrupt_sector(bench, fault, strategy):
    """Nothing is lost, so the consent to the sector is enough."""
    image = spoiled(bench, fault)
    steps = without_writing(bench, f"""rescue inspect inspect {DISK}
rescue refused apply {DISK} --yes
rescue verify verify {DISK}
""", image)
    check("safe to boot" not in steps["inspect"].expect(0, "integrity").out, "a corrupt disk is called safe to boot")
    steps["refused"].expect(7, "integrity", "--accept corrupt-sector")
    steps["verify"].expect(10, "integrity check")
    steps = bench.guest(f"""rescue apply apply {DISK} --yes --accept corrupt-sector {strategy} --json
step read by_hand /dev/ubda find var/lib/etcd -type f -exec cksum {{}} +
""", image)
    steps["read"].expect(0)
    return check_boots(bench, image, steps["apply"])


def corrupt_end_of_wal(bench):
    """Zeros there look like a torn write, but acknowledged writes may be lost."""
    image = spoiled(bench, "wal-end")
    steps = bench.guest(f"""rescue refused apply {DISK} --yes --accept corrupt-sector --json
rescue apply apply {DISK} --yes --accept corrupt-sector --accept-loss --strategy restore --keep-ids --json
rescue repaired verify {DISK}
rescue undo undo {DISK} --yes
rescue again plan {DISK}
rescue remembered apply {DISK} --yes --json
""", image)
    steps["refused"].expect(6)
    steps["apply"].expect(0, "an unknown number of writes")
    steps["repaired"].expect(0)
    steps["undo"].expect(0, "overwritten with zeros")
    steps["again"].expect(0, "an unknown number of writes")
    steps["remembered"].expect(6, "a sector of the file is destroyed")
    return "the loss is stated, also once the sector holds zeros"


def corrupt_beside_older_disk(bench):
    """The disk with the corrupt sector has 80 more writes, which a job on the older one must not give up."""
    older, newer = spoiled(bench, "", "older"), spoiled(bench, "wal")
    uuid = disaster.run(["cryptsetup", "luksUUID", older]).strip()
    disaster.write(bench.path("job.json"), json.dumps({"version": 1, "strategy": "force-new-cluster", "consent": {"luks-uuid": uuid}}))
    steps = without_writing(bench, """mkdir /run/credentials && cp "$SECRET" /run/credentials/etcd-rescue.master-secret
CREDENTIALS_DIRECTORY=/run/credentials rescue job run --job "$WORK/job.json"
rescue compare compare --disk /dev/ubda --disk /dev/ubdb --secret $SECRET
""", older, newer)
    steps["job"].expect(7, "80 ", "/dev/ubdb")
    steps["compare"].expect(0, "/dev/ubdb")
    print(steps["compare"].out)
    return "the newer disk is preferred"


def restore_over_unreadable_data(bench):
    """A restore sets the old member aside, whether a sector of it is corrupt or the disk cannot read it."""
    restore = "--secret $SECRET --from /opt/etcd-snapshot.db --accept-loss --yes --json"
    image = spoiled(bench, "database")
    check_boots(bench, image, bench.guest(f"rescue restore apply --disk /dev/ubda {restore}\n", image)["restore"], "backup")

    # Below the encryption, one sector of the database returns an I/O error. dm-integrity interleaves
    # data and checksums, so the sector is found by changing it.
    image = spoiled(bench, "")
    changed = spoiled_disks.spoil(bench.copy(image, "changed.img"), bench.secret, "database")
    sector = find_corrupted_sector(image, changed)
    size = os.path.getsize(image) // 512
    table = f"0 {sector} linear /dev/ubda 0\n{sector} 8 error\n{sector + 8} {size - sector - 8} linear /dev/ubda {sector + 8}\n"
    disaster.write(bench.path("table"), table)
    steps = bench.guest(f"""dmsetup create failing "$WORK/table"
rescue apply apply --disk /dev/mapper/failing --secret $SECRET --accept corrupt-sector --accept-loss --yes --json
rescue restore apply --disk /dev/mapper/failing {restore}
dmsetup remove failing
""", image)
    check(steps["apply"].expect(1).json()["error"]["code"] == "io", "an I/O error did not stop the rescue")
    steps["restore"].expect(0, "the old data cannot be read")
    return check_boots(bench, image, steps["restore"], "backup")


def find_corrupted_sector(image, changed):
    """Returns the number of the last 512-byte sector at which a block differs. ext4's own blocks come before its files'."""
    last = None
    with open(image, "rb") as before, open(changed, "rb") as after:
        while block := before.read(4096):
            if block != after.read(4096):
                last = before.tell() // 512 - 8
    return last


CASES = {
    "larger-copy": larger_copy,
    "full-of-logs": full_of_logs,
    "full-of-images": full_of_images,
    "corrupt-sector-in-database": lambda bench: corrupt_sector(bench, "database", ""),
    "corrupt-sector-in-wal": lambda bench: corrupt_sector(bench, "wal", "--strategy restore --keep-ids"),
    "corrupt-sector-at-wal-end": corrupt_end_of_wal,
    "corrupt-sector-beside-older-disk": corrupt_beside_older_disk,
    "restore-over-unreadable-data": restore_over_unreadable_data,
}
