"""Cases of the disk tier: disks as installers and distributions lay them out, small. Each is listed, found by `auto`, rescued, and given
to a real etcd; undo gives every byte of etcd's back. Nobody names a partition, a volume or a directory."""

import os
import subprocess
from typing import NamedTuple

from bench import FIXTURES, MANIFEST, check, folder, sha256
from etcdlab import lvm, process, versions
from etcdlab.disks import empty, logical, partitioned, partitioned_4k, put, uuid_of

XFS = 304                      # MiB; mkfs.xfs makes nothing below 300
ETCD, EVENTS = "3516-leader", "3614-leader"


class Volume(NamedTuple):
    mib: int
    form: str = ""             # "ext4", "xfs", "vfat"; "" leaves it empty
    label: str = ""
    tree: dict = {}            # path: a file's text; or a survivor, which is an etcd's data directory


class Node(NamedTuple):
    kind: str                  # as the report calls it
    disks: tuple               # each a tuple of partitions, or one Volume without a partition table
    data: str                  # where etcd lies, in its volume
    group: tuple = ()          # volumes of LVM, in the last partition of the first disk: (name, Volume)
    start: str = ETCD
    # "mbr": all but the first are logical partitions; "4k": for sectors of 4096 bytes; "spare": only its spare copy is left
    table: str = "gpt"


def env_file(name, directory):
    return "ETCD_NAME=%s\nETCD_DATA_DIR=%s\n" % (name, directory)


OPENSHIFT_POD = MANIFEST.replace("    - etcd\n    - --data-dir=/var/lib/etcd\n    - --initial-cluster-state=existing\n", """\
    - /bin/sh
    - -c
    - |
      set -euo pipefail
      exec nice -n -19 ionice -c2 -n0 etcd --logger=zap --snapshot-count=10000 || mv /etc/kubernetes/etcd-backup-dir /tmp
    env: [{name: ETCD_DATA_DIR, value: /var/lib/etcd}, {name: ETCD_NAME, value: master-0}]
""")
KUBEADM = {"etc/hostname": "cp-1\n", "etc/kubernetes/admin.conf": "x", "etc/kubernetes/manifests/etcd.yaml": MANIFEST}
BOOT = Volume(16, "ext4", "boot", {"vmlinuz": "x", "loader/entries/1.conf": "x"})
OSTREE = "ostree/deploy/rhcos/"
DOCKER = "var/lib/docker/"

NODES = {
    "openshift": Node("openshift", ((Volume(1), Volume(16, "vfat", "EFI-SYSTEM"), BOOT, Volume(XFS, "xfs", "root", {
        OSTREE + "var/lib/etcd": ETCD, OSTREE + "deploy/aa.0/usr/lib/os-release": "x", OSTREE + "deploy/bb.0/usr/lib/os-release": "x",
        OSTREE + "deploy/bb.0/etc/kubernetes/manifests/etcd-pod.yaml": OPENSHIFT_POD})),), OSTREE + "var/lib/etcd"),
    "openshift-var": Node("openshift", ((Volume(1), BOOT, Volume(XFS, "xfs", "root", {
        OSTREE + "deploy/bb.0/etc/kubernetes/manifests/etcd-pod.yaml": OPENSHIFT_POD, OSTREE + "var/lost": "x"}),
        Volume(XFS, "xfs", "var", {"lib/etcd": ETCD, "lib/etcd/revision.json": "{}", "lib/kubelet/x": "x"})),), "lib/etcd"),
    "rhel": Node("kubeadm", ((Volume(16, "vfat", "EFI"), BOOT, Volume(2 * XFS + 32)),), "var/lib/etcd", (
        ("swap", Volume(8)), ("home", Volume(XFS, "xfs", "", {"admin/notes": "x"})),
        ("root", Volume(XFS, "xfs", "", {**KUBEADM, "var/lib/etcd": ETCD, "home": {}})))),
    "talos": Node("talos", ((Volume(16, "vfat", "EFI"), Volume(1), Volume(XFS, "xfs", "STATE", {"config.yaml": "x"}),
                             Volume(XFS, "xfs", "EPHEMERAL", {"lib/etcd": ETCD, "system/overlays/x": "x", "log/x": "x"})),), "lib/etcd"),
    "talos-etcd": Node("talos", ((Volume(16, "vfat", "EFI"), Volume(XFS, "xfs", "EPHEMERAL", {"lib/kubelet/x": "x", "system/overlays/x": "x"}),
                                 Volume(XFS, "xfs", "ETCD", {"": ETCD})),), ""),
    "var-of-its-own": Node("kubeadm", ((Volume(24, "ext4", "", {**KUBEADM, "var": {}}), Volume(8),
                                        Volume(112, "ext4", "", {"lib/etcd": ETCD, "lib/dpkg/status": "x", "log/syslog": "x"})),), "lib/etcd"),
    "bottlerocket": Node("eks-anywhere", ((*(Volume(1),) * 11, Volume(112, "ext4", "BOTTLEROCKET-DATA", {
        "var/lib/etcd/data": ETCD, "var/lib/kubelet/x": "x", "etc": {}, "opt": {}})),), "var/lib/etcd/data"),
    "docker": Node("container", ((BOOT, Volume(176, "ext4", "", {
        "etc/hostname": "x", "var/lib/etcd": EVENTS, DOCKER + "volumes/etcd-data/_data": ETCD, DOCKER + "containers/0a1b/config.v2.json":
        '{"Name":"/etcd","Path":"etcd","Args":["--data-dir=/d"],"Config":{"Env":[]},"MountPoints":{"/d":{"Destination":"/d","Name":"etcd-data"}}}'
        })),), DOCKER + "volumes/etcd-data/_data"),
    "gardener": Node("gardener", (Volume(112, "ext4", "", {"new.etcd": ETCD, "safe_guard": "x"}),), "new.etcd"),
    "harvester": Node("rke2", ((Volume(1), Volume(8, "ext4", "COS_OEM", {"90_custom.yaml": "x"}), Volume(16, "ext4", "COS_STATE", {
        "cOS/active.img": "x"}), Volume(112, "ext4", "COS_PERSISTENT", {
            ".state/etc-rancher.bind/rke2/config.yaml.d/90-harvester-server.yaml": "cni: multus\n",
            ".state/var-lib-rancher.bind/rke2/server/db/etcd": ETCD})),), ".state/var-lib-rancher.bind/rke2/server/db/etcd"),
    "rancher-of-its-own": Node("k3s", ((Volume(16, "ext4", "", {"etc/rancher/k3s/config.yaml": "x: y\n", "var/lib": {}}),
                                        Volume(112, "ext4", "", {"k3s/server/db/etcd": ETCD, "k3s/server/token": "x"})),),
                               "k3s/server/db/etcd"),
    "etcd-of-its-own": Node("kubeadm", ((Volume(1), BOOT, Volume(180)),), "", (
        ("root", Volume(24, "ext4", "", {**KUBEADM, "var/lib/etcd": {}})), ("swap", Volume(8)), ("etcd", Volume(112, "ext4", "", {"": ETCD})),
        ("var", Volume(24, "ext4", "", {"lib/etcd": {}, "lib/dpkg/status": "x"})))),
    "data-of-its-own": Node("kubeadm", (
        (Volume(1), Volume(24, "ext4", "", {**KUBEADM, "etc/kubernetes/manifests/etcd.yaml": MANIFEST.replace("{path: /var/lib/etcd", "{path: /data/k8s/etcd"),
                                            "etc/fstab": "LABEL=data /data ext4 defaults 0 2\n", "var/lib/etcd": {}, "data": {}}),
         Volume(112, "ext4", "data", {"k8s/etcd": ETCD, "registry": {}})),), "k8s/etcd"),
    "data-on-a-path-with-a-space": Node("kubeadm", (
        (Volume(1), Volume(24, "ext4", "", {**KUBEADM, "etc/kubernetes/manifests/etcd.yaml": MANIFEST.replace("{path: /var/lib/etcd", "{path: /my data/k8s/etcd"),
                                            "etc/fstab": "LABEL=data /my\\040data ext4 defaults 0 2\n", "var/lib/etcd": {}}),
         Volume(112, "ext4", "data", {"k8s/etcd": ETCD, "registry": {}})),), "k8s/etcd"),
    # The data disk is the one that is named; what it is for stands on the root disk.
    "data-beside-its-root": Node("kubeadm", (Volume(112, "ext4", "etcd", {"": ETCD}), Volume(24, "ext4", "", {
        **KUBEADM, "etc/fstab": "LABEL=etcd /var/lib/etcd ext4 defaults,nofail 0 2\n", "var/lib/etcd": {}})), ""),
    "flatcar": Node("etcd-member", ((Volume(16, "vfat", "EFI-SYSTEM"), Volume(1), Volume(24, "ext4", "USR-A", {
        "lib/os-release": "ID=flatcar\n", "lib/systemd/system/etcd-member.service": "[Service]\nExecStart=/usr/lib/coreos/etcd-wrapper $ETCD_OPTS\n"}),
        Volume(112, "ext4", "ROOT", {"etc/flatcar/update.conf": "GROUP=stable\n", "etc/systemd/system/etcd-member.service.d/20-clct-etcd-member.conf":
                                     "[Service]\nExecStart=\nExecStart=/usr/lib/coreos/etcd-wrapper $ETCD_OPTS --name=cp-1\n", "var/lib/etcd": ETCD})),),
                    "var/lib/etcd"),
    "logical-partitions": Node("kubeadm", ((BOOT, Volume(8), Volume(112, "ext4", "", {**KUBEADM, "var/lib/etcd": ETCD})), Volume(20)),
                               "var/lib/etcd", table="mbr"),
    "table-written-over": Node("kubeadm", ((BOOT, Volume(112, "ext4", "", {**KUBEADM, "var/lib/etcd": ETCD})),), "var/lib/etcd", table="spare"),
    "4096-byte-sectors": Node("kubeadm", ((Volume(1), BOOT, Volume(112, "ext4", "", {**KUBEADM, "var/lib/etcd": ETCD})),), "var/lib/etcd", table="4k"),
}


def without_its_beginning(path, *mib):
    put(partitioned(path, *mib), 0, bytes(34 * 512))
    return path


TABLES = {"gpt": partitioned, "mbr": logical, "4k": partitioned_4k, "spare": without_its_beginning}


def write_tree(bench, path, tree):
    os.makedirs(path, exist_ok=True)
    for name, content in tree.items():
        target = os.path.join(path, name)
        if content in (ETCD, EVENTS):
            os.makedirs(target, exist_ok=True)
            folder.copy_folder(os.path.join(survivor(bench, content), "etcd/member"), os.path.join(target, "member"))
        elif content == {}:
            os.makedirs(target, exist_ok=True)
        else:
            os.makedirs(os.path.dirname(target), exist_ok=True)
            with open(target, "w") as file:
                file.write(content)


def survivor(bench, name):
    def unpack(path):
        os.makedirs(path)
        subprocess.run(["tar", "-xf", os.path.join(FIXTURES, "survivors", name + ".tar.xz"), "-C", path], check=True)
    return bench.once("survivor-" + name, unpack)


def make(bench, node):
    """Its images, and where the volume with etcd is by its device in a guest: (images, device, mapping's table)."""
    images, steps, found = [], [], None
    for number, disk in enumerate(node.disks):
        device = "/dev/ubd" + "abcdefgh"[number]
        if isinstance(disk, Volume):
            images.append(empty(bench.path("disk%d.img" % number), disk.mib))
            places = [(device, disk, "")]
        else:
            images.append(TABLES[node.table](bench.path("disk%d.img" % number), *(part.mib for part in disk)))
            places = [("%s%d" % (device, at + (4 if at and node.table == "mbr" else 1)), part, "") for at, part in enumerate(disk)]
            if node.table in ("4k", "spare"):
                starts = [1 + sum(part.mib for part in disk[:at]) for at in range(len(disk))]
                places = [(device, part, "0 %d linear %s %d" % (part.mib << 11, device, start << 11)) for part, start in zip(disk, starts)]
        if node.group and number == 0:
            places += make_group(images[0], disk, node.group, places.pop()[0])
        for device, volume, table in places:
            tree = bench.path("trees", str(len(steps)))
            write_tree(bench, tree, volume.tree)
            steps.append("make '%s' '%s' '%s' '%s' '%s' || exit 1\n" % (device, volume.form, volume.label, tree, table))
            if any(content in (ETCD, EVENTS) for content in volume.tree.values()):
                found = found or (device, table)
    bench.guest(MAKE + "".join(steps), *images)
    folder.remove_folder(bench.path("trees"))
    return images, *found


def make_group(image, parts, volumes, device):
    """LVM's metadata, and the volumes as linear tables."""
    first, segments, places = 0, {}, []
    for name, volume in volumes:
        segments[name] = [lvm.segment(1, 0, volume.mib, ("pv0", first))]
        places.append((device, volume, "0 %d linear %s %d" % (volume.mib * 2048, device, (first + 1) * 2048)))
        first += volume.mib
    # Containers often have a pool of their own.
    segments["pool"] = ['segment1 {\nstart_extent = 0\nextent_count = 8\ntype = "thin-pool"\nmetadata = "pool_tmeta"\npool = "pool_tdata"\n}\n']
    segments["images"] = ['segment1 {\nstart_extent = 0\nextent_count = 64\ntype = "thin"\nthin_pool = "pool"\ndevice_id = 1\n}\n']
    text = lvm.group("rhel_node", {"pv0": (uuid_of("n"), first)}, segments)
    put(image, 1 + sum(part.mib for part in parts[:-1]), lvm.member(uuid_of("n"), parts[-1].mib << 20, text))
    return places


MAP = """
# on DEVICE TABLE: the device that shows the volume
on() { [ -z "$2" ] && echo "$1" || { dmsetup create volume --table "$2" && echo /dev/mapper/volume; }; }
off() { [ -z "$1" ] || dmsetup remove volume; }
"""
MAKE = MAP + """
make() {
  [ -n "$2" ] || return 0
  local device; device=$(on "$1" "$5")
  case $2 in
    vfat) mkfs.vfat ${3:+-n "$3"} "$device" >/dev/null ;;
    xfs) mkfs.xfs -q ${3:+-L "$3"} "$device" ;;
    ext4) mkfs.ext4 -q ${3:+-L "$3"} "$device" ;;
  esac || return 1
  if [ "$2" != vfat ]; then
    mkdir -p /run/made && mount "$device" /run/made && cp -a --sparse=always "$4/." /run/made && umount /run/made || return 1
  fi
  off "$5"
}
"""
# What stands in the data directory, seen with nothing of ours.
KEEP = MAP + """
keep() {
  local device; device=$(on "$1" "$2")
  mkdir -p /run/kept && mount "$device" /run/kept && cp -a --sparse=always "/run/kept/$3/member" "$WORK/$4" && umount /run/kept; off "$2"
}
"""


def starts(bench, member, version):
    process.leads_alone(member, versions.program(versions.newest(version), "etcd"), bench.path("started"))


def rescued(bench, name):
    node = NODES[name]
    images, device, table = make(bench, node)
    before = [sha256(image) for image in images]
    steps = bench.guest(KEEP + """
rescue list disks --json
rescue plan plan --disk auto --json
rescue named plan --disk /dev/ubda --json
""", *images)
    seen = [text for disk in steps["list"].expect(0).json()["disks"] for text in disk.get("etcds", [])]
    check(len(seen) == 1 and "last written" in seen[0] and " of " in seen[0], "seen: %s" % seen)
    for step in ("plan", "named"):
        plan = steps[step].expect(0).json()
        check(plan["plan"]["edits"], "%s: the plan has no edits" % step)
        check(plan["node"]["data_directory"] == node.data, "etcd in %s" % plan["node"]["data_directory"])
        check(plan["node"]["layout"] == node.kind, "taken for a node of the kind %s" % plan["node"]["layout"])
    check([sha256(image) for image in images] == before, "looking changed a disk")
    steps = bench.guest(KEEP + """
keep "%(device)s" "%(table)s" "%(data)s" before
rescue apply apply --yes --disk auto --json
rescue verify verify --disk /dev/ubda --json
keep "%(device)s" "%(table)s" "%(data)s" applied
rescue undo undo --yes --disk /dev/ubda --json
keep "%(device)s" "%(table)s" "%(data)s" undone
""" % {"device": device, "table": table, "data": node.data}, *images)
    for step in ("apply", "verify", "undo"):
        steps[step].expect(0)
    next_steps = " ".join(steps["apply"].json()["next_steps"])
    check(("kubeadm" in next_steps) == (node.kind == "kubeadm"), "next steps of another kind of node: %s" % next_steps)
    check("constellation" not in next_steps, "Constellation's steps for another kind of node: %s" % next_steps)
    left = folder.differences(*(folder.fingerprint(bench.path(when)) for when in ("before", "undone")), ignore=("ctime",))
    check(not left, "undo did not give everything back: %s" % "; ".join(left))
    starts(bench, bench.path("applied"), "3.5" if node.start == ETCD else "3.6")
    return "found in %s, rescued, started, taken back" % (node.data or "the root")


KUBESPRAY = Node("kubespray", (Volume(208, "ext4", "", {
    "etc/etcd.env": env_file("etcd1", "/var/lib/etcd"), "etc/etcd-events.env": env_file("etcd1-events", "/var/lib/etcd-events"),
    "var/lib/etcd": ETCD, "var/lib/etcd-events": EVENTS}),), "var/lib/etcd")


def main_and_events(bench):
    """Kubespray's two etcds on one volume: both are shown, and rescued in one run, with one report; one that is named is done alone."""
    images, device, _ = make(bench, KUBESPRAY)
    keep = "".join('keep %s "" var/lib/%s "%%(when)s-%s"\n' % (device, name, name) for name in ("etcd", "etcd-events"))
    before = sha256(images[0])
    steps = bench.guest("rescue list disks\nrescue plan plan --disk auto\nrescue one plan --disk auto --data-dir /var/lib/etcd-events --json\n",
                        *images)
    steps["list"].expect(0, "etcd of etcd1 (kubespray) in var/lib/etcd,", "etcd of etcd1-events (kubespray-events)")
    check(steps["plan"].expect(0).out.count("can be recovered") == 2, "not two plans, %s" % steps["plan"].describe())
    check("others" not in steps["one"].expect(0).json(), "the other one was planned, too")
    check(sha256(images[0]) == before, "looking changed the disk")
    steps = bench.guest(KEEP + keep % {"when": "before"} + """
rescue apply apply --yes --disk auto --json
rescue again apply --yes --disk auto --json
rescue report report --disk auto
rescue verify verify --disk auto --json
""" + keep % {"when": "applied"} + "rescue undo undo --yes --disk auto --json\n" + keep % {"when": "undone"}, *images)
    done = steps["apply"].expect(0).json()
    check(done["applied"] and [other["applied"]["journal"] for other in done["others"]], "not both were applied")
    steps["again"].expect(0, "nothing_to_do")
    check(steps["report"].expect(0).out.count("etcd was rescued on") == 2, "the report lacks one, %s" % steps["report"].describe())
    steps["verify"].expect(0)
    steps["undo"].expect(0)
    for name, version in (("etcd", "3.5"), ("etcd-events", "3.6")):
        left = folder.differences(*(folder.fingerprint(bench.path("%s-%s" % (when, name))) for when in ("before", "undone")), ignore=("ctime",))
        check(not left, "undo did not give everything back: %s" % "; ".join(left))
        starts(bench, bench.path("applied-" + name), version)
    return "both shown, rescued, started, taken back"


def two_disks_of_kops(bench):
    """Main and events on a disk each: `auto` names both by what is on them, and the one that is named is rescued alone."""
    images, *_ = make(bench, Node("kops", (Volume(112, "ext4", "", {"state": "token-a", "data/token-a": ETCD, "data-trashcan": {}}),
                                           Volume(112, "ext4", "", {"state": "token-b", "data/token-b": EVENTS})), "data/token-a"))
    before = sha256(images[0])
    steps = bench.guest("rescue auto apply --yes --disk auto\nrescue named apply --yes --disk /dev/ubdb --json\n", *images)
    steps["auto"].expect(3, "data/token-a", "data/token-b", "--disk /dev/ubda", "--disk /dev/ubdb")
    check(steps["named"].expect(0).json()["node"]["layout"] == "kops", "taken for another node")
    check(sha256(images[0]) == before, "the other disk was changed")
    return "one of two, by its disk"


CASES = {
    **{"disk-of-" + name: lambda bench, name=name: rescued(bench, name) for name in NODES},
    "main-and-events": main_and_events,
    "two-disks-of-kops": two_disks_of_kops,
}
