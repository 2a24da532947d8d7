"""Cases of the disk tier: whole disks as nodes have them. Nobody names a partition or a volume."""

from bench import check, sha256
from etcdlab import lvm
from etcdlab.disks import alone, partitioned, put, uuid_of
from other_disks import FILL, RESCUE, empty_image, kubeadm_tree

PASSPHRASE = "correct horse battery staple"


def make_disks(bench):
    """{what it is: its image}, each with the same survivor."""
    ubuntu = partitioned(bench.path("ubuntu.img"), 1, 16, 100)
    put(ubuntu, 18, lvm.member(uuid_of("u"), 100 << 20, alone("ubuntu-vg", "ubuntu-lv", 98, "u")))
    # As Red Hat's installer has it, and grown by a second disk, which has no partitions.
    both = {"pv0": (uuid_of("r"), 200), "pv1": (uuid_of("s"), 240)}
    text = lvm.group("rhel", both, {"swap": [lvm.segment(1, 0, 8, ("pv0", 0))], "root": [
        lvm.segment(1, 0, 50, ("pv0", 50)), lvm.segment(2, 50, 200, ("pv1", 40), ("pv0", 100), stripe=128),
        lvm.segment(3, 250, 54, ("pv1", 140))]})
    rhel, grown = partitioned(bench.path("rhel.img"), 16, 202), empty_image(bench, "grown.img", 242)
    put(rhel, 17, lvm.member(uuid_of("r"), 202 << 20, text))
    put(grown, 0, lvm.member(uuid_of("s"), 242 << 20, text))
    encrypted, suse = partitioned(bench.path("encrypted.img"), 16, 120), partitioned(bench.path("suse.img"), 8, 128)
    inside = bench.path("inside")
    with open(inside, "wb") as file:
        file.write(lvm.member(uuid_of("e"), 100 << 20, alone("ubuntu-vg", "ubuntu-lv", 98, "e")))
    bench.guest(FILL + """
boot() { mkfs.ext4 -q "$1"; }
boot /dev/ubda2 && boot /dev/ubdb1 && boot /dev/ubdd1 || exit 1
map() { printf '%s\\n' "${@:2}" | dmsetup create "$1"; }
map lv "0 200704 linear /dev/ubda3 2048" && mkfs.ext4 -q /dev/mapper/lv && fill /dev/mapper/lv && dmsetup remove lv || exit 1
map lv "0 102400 linear /dev/ubdb2 104448" "102400 409600 striped 2 128 /dev/ubdc 83968 /dev/ubdb2 206848" \
  "512000 110592 linear /dev/ubdc 288768" || exit 1
mkfs.xfs -q /dev/mapper/lv && fill /dev/mapper/lv && dmsetup remove lv || exit 1
printf %s "$PASSPHRASE" >/run/words
cryptsetup luksFormat -q --pbkdf pbkdf2 --pbkdf-force-iterations 1000 --key-file /run/words /dev/ubdd2 || exit 1
cryptsetup open --key-file /run/words /dev/ubdd2 opened && dd if="$INSIDE" of=/dev/mapper/opened bs=1M status=none || exit 1
map lv "0 200704 linear /dev/mapper/opened 2048" && mkfs.ext4 -q /dev/mapper/lv && fill /dev/mapper/lv || exit 1
dmsetup remove lv && cryptsetup close opened || exit 1
mkfs.btrfs -q /dev/ubde2 && mkdir /run/top && mount /dev/ubde2 /run/top && cd /run/top || exit 1
btrfs -q subvolume create @ && btrfs -q subvolume create @/var && mkdir -p @/.snapshots/1 || exit 1
btrfs -q subvolume create @/.snapshots/1/snapshot && mkdir @/.snapshots/1/snapshot/var || exit 1
cp -a --sparse=always "$TREE/var/." @/var && cp -a "$TREE/etc" @/.snapshots/1/snapshot || exit 1
btrfs -q subvolume set-default @/.snapshots/1/snapshot && cd / && umount /run/top || exit 1
""", ubuntu, rhel, grown, encrypted, suse, environment=["TREE=" + kubeadm_tree(bench), "INSIDE=" + inside, "PASSPHRASE=" + PASSPHRASE])
    return {"ubuntu": ubuntu, "rhel": rhel, "grown": grown, "encrypted": encrypted, "suse": suse}


def metadata(images):
    """What must stay byte-identical even through an apply: partition tables, LVM's first MiB, a LUKS2 header."""
    places = {"ubuntu": (0, 1, 18), "rhel": (0, 17), "grown": (0,), "encrypted": (0, *range(17, 33)), "suse": (0,)}
    found = {}
    for name, starts in places.items():
        with open(images[name], "rb") as file:
            for start in starts:
                file.seek(start << 20)
                found[name, start] = file.read(1 << 20)
    return found


def without_naming_a_volume(bench):
    """LVM in a partition, over two disks, inside LUKS2, and btrfs with subvolumes: the disk is enough, before apply nothing
    changes on any of them, and no metadata ever does."""
    images = make_disks(bench)
    secret = bench.path("words")
    with open(secret, "w") as file:
        file.write(PASSPHRASE + "\n")
    disks = dict(zip(images, ["/dev/ubda", "/dev/ubdb", "/dev/ubdc", "/dev/ubdd", "/dev/ubde"]))
    ways = {name: "--passphrase-file %s" % secret if name == "encrypted" else "" for name in disks}
    before, kept = {name: sha256(image) for name, image in images.items()}, metadata(images)
    steps = bench.guest("".join("rescue %s-plan plan --disk %s %s --json\n" % (name, disk, ways[name]) for name, disk in disks.items())
                        + "rescue list disks\nrescue several apply --yes --disk auto\nrescue named plan --disk rhel/root\n",
                        *images.values())
    for name in images:
        plan = steps[name + "-plan"].expect(0).json()
        check(plan["plan"]["edits"], "%s: the plan has no edits" % name)
    steps["several"].expect(3, "ubuntu-vg/ubuntu-lv", "rhel/root", "--disk")
    steps["list"].expect(0, "ubuntu-vg/ubuntu-lv", "rhel/root", "var/lib/etcd")
    steps["named"].expect(0)
    check({name: sha256(image) for name, image in images.items()} == before, "looking changed a disk")

    # The second disk of the group has no partition table, and is the same patient.
    steps = bench.guest("".join(RESCUE % {"name": name, "disk": disk, "how": ways[name]}
                                for name, disk in disks.items() if name != "grown"), *images.values())
    for name in images:
        if name != "grown":
            steps[name + "-apply"].expect(0)
            steps[name + "-verify"].expect(0)
            steps[name + "-undo"].expect(0)
            check(steps[name + "-undone"].status == 10, "undo left a rescued survivor, %s" % steps[name + "-undone"].describe())
    check(metadata(images) == kept, "apply changed a partition table, LVM's metadata or a LUKS2 header")
    return ", ".join(images)


def auto_finds_it(bench):
    """One etcd on all attached disks: it is taken. A disk of its group is missing: that is said, by its UUID."""
    images = make_disks(bench)
    steps = bench.guest("rescue auto apply --yes --disk auto --json\n", images["rhel"], images["grown"])
    check(steps["auto"].expect(0).json()["disk"]["path"].endswith("rhel/root"), "another volume was taken")
    steps = bench.guest("rescue alone plan --disk auto --json\n", images["rhel"])
    steps["alone"].expect(5, "lvm-incomplete", uuid_of("s"))
    # A machine with lvm2 makes the group active as soon as it sees the disk.
    steps = bench.guest("""
rescue auto plan --disk auto --json
dmsetup create -u LVM-%subuntulv ubuntu--vg-ubuntu--lv --table "0 200704 linear /dev/ubda3 2048" || exit 1
rescue active apply --yes --disk auto --json
rescue disk verify --disk /dev/ubda --json
""" % uuid_of("u").replace("-", ""), images["ubuntu"])
    for name in ("auto", "disk"):
        steps[name].expect(0)
    check(steps["active"].expect(0).json()["disk"]["path"] == "/dev/mapper/ubuntu--vg-ubuntu--lv", "another device was taken")
    return "alone, active, over two disks, and with one of them missing"
