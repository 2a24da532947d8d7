"""The boot tier's cases that look at the image without booting it: its size, what is in it, its exports, its bytes."""
import json
import os
import re
import shlex
import stat
import subprocess
import tarfile

from etcdlab import check
from etcdlab.tier import PROGRAMS, REPOSITORY

import disaster
import vm
from cases import digest
from sealing import esp_offset, part

MIB, GIB = 1 << 20, 1 << 30
LARGEST_UKI, LARGEST_DISK = 45 * MIB, 50 * MIB
BIOS_LOADER = (0, 440), (34 * 512, MIB - 34 * 512)   # offsets and lengths in the disk
EXPOSURE_TENTHS = 20
SERVICES = os.path.join(REPOSITORY, "initramfs/units")
# Anything that would take commands, or start what takes commands.
INTERPRETERS = re.compile(r"^(?:.*sh|busybox|perl.*|python.*|awk|mawk|sed|vi|login|.*getty|su|sudo|ssh.*|systemctl|systemd-run|gdb|ed)$")
SAMPLE = os.path.join(REPOSITORY, "rescue/etcd/bolt/page.cc")


# -- what is in it -----------------------------------------------------------------------------------------------


def unpacked_initrd(bench):
    tree = bench.path("initrd")
    os.makedirs(tree)
    disaster.run(["sh", "-c", "cd \"$1\" && zstd -qdc \"$2\" | cpio -idm --quiet", "sh", tree, os.path.abspath(part("initrd"))])
    return tree


def files_of(tree):
    """(path below tree, its status) of everything."""
    for folder, folders, names in os.walk(tree):
        for name in folders + names:
            path = os.path.join(folder, name)
            yield os.path.relpath(path, tree), os.lstat(path)


def exposure(tree, unit):
    """What systemd-analyze makes of a unit in the image; its exit status decides, its words are for people."""
    done = subprocess.run(["systemd-analyze", "security", "--offline=true", "--no-pager", f"--root={tree}",
                           f"--threshold={EXPOSURE_TENTHS}", unit], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          check=False)
    match = re.search(r"Overall exposure level for \S+: (\d+\.\d)", done.stdout)
    check(match, f"systemd-analyze says nothing about {unit}: {done.stdout[-500:]}")
    check(done.returncode == 0, f"{unit} is exposed by {match[1]}, more than {EXPOSURE_TENTHS / 10}")
    return f"{unit.removeprefix('etcd-rescue-').removesuffix('.service')} {match[1]}"


def the_image_holds_what_it_needs_and_no_more(bench):
    size, disk = os.path.getsize(part("efi")), os.path.getsize(part("raw"))
    check(size <= LARGEST_UKI and disk <= LARGEST_DISK, f"kernel image {size} bytes, disk {disk} bytes")
    tree = unpacked_initrd(bench)
    for path, status in files_of(tree):
        kind = stat.S_IFMT(status.st_mode)
        check(kind in (stat.S_IFREG, stat.S_IFDIR, stat.S_IFLNK), f"{path} is a device, socket or pipe")
        if kind == stat.S_IFLNK:
            continue
        check(not status.st_mode & (stat.S_ISUID | stat.S_ISGID), f"{path} is setuid or setgid")
        check(not status.st_mode & stat.S_IWOTH, f"{path} can be written by everybody")
        check(status.st_uid == 0, f"{path} is not root's")
        check("security.capability" not in os.listxattr(os.path.join(tree, path)), f"{path} carries capabilities")
        if kind == stat.S_IFREG and status.st_mode & 0o111:
            check(not INTERPRETERS.match(os.path.basename(path)), f"{path} takes commands")
    names = {os.path.basename(path) for path, _ in files_of(tree)}
    ours = {name for name in os.listdir(os.path.join(tree, "usr/bin")) if name.startswith("etcd-rescue")}
    check(ours == {"etcd-rescue-agent", "etcd-rescue-store"}, f"the image has these programs of ours: {sorted(ours)}")
    check(not any(name.startswith("libnghttp2") for name in names), "the image has libnghttp2")
    with open(os.path.join(tree, "etc/machine-id"), encoding="ascii") as file:
        check(not file.read().strip(), "the image has a machine ID of its own")
    units = sorted(name for name in os.listdir(SERVICES) if name.endswith(".service"))
    found = [exposure(tree, unit) for unit in units]
    with open(part("manifest"), encoding="utf-8") as file:
        packages = json.load(file)["packages"]
    check(packages and all(package["name"] and package["version"] for package in packages), "the manifest lacks versions")
    return (f"kernel image {size / MIB:.1f} MiB, disk {disk / MIB:.0f} MiB, {len(packages)} packages; exposure: "
            + ", ".join(found))


# -- exports -----------------------------------------------------------------------------------------------------


def exports(bench):
    """The folder that holds them, made once a run."""
    return bench.once("exports", lambda folder: disaster.run([os.path.join(REPOSITORY, "image/export"), "--out", folder]))


def check_vhd(path):
    """The footer of a fixed disk (Virtual Hard Disk Image Format Specification 1.0, "Hard Disk Footer Format"; big-endian), and
    what Azure wants besides: whole MiB."""
    with open(path, "rb") as file:
        file.seek(-512, os.SEEK_END)
        footer = file.read()
    number = lambda start, length: int.from_bytes(footer[start:start + length], "big")  # noqa: E731
    check(footer[:8] == b"conectix", "the VHD has no footer")
    check(number(12, 4) == 0x00010000, "the VHD is not of version 1.0")
    check(number(16, 8) == 0xFFFFFFFFFFFFFFFF and number(60, 4) == 2, "the VHD is not a fixed disk")
    size = number(48, 8)
    check(size == number(40, 8) == os.path.getsize(path) - 512, f"the VHD says {size} bytes")
    check(size % MIB == 0, f"the VHD's {size} bytes are no whole MiB")
    total = sum(footer) - sum(footer[64:68])
    check(number(64, 4) == ~total & 0xFFFFFFFF, "the VHD's checksum is wrong")


def check_gcp(bench, path, source):
    with tarfile.open(path, "r:gz") as archive:
        members = archive.getmembers()
        check([member.name for member in members] == ["disk.raw"], f"GCP's archive holds {[member.name for member in members]}")
        size = members[0].size
        check(size % GIB == 0, f"GCP's disk is {size} bytes, no whole GiB")
        archive.extract(members[0], bench.path("gcp"))
    disk = bench.path("gcp/disk.raw")
    table = disaster.run(["sfdisk", "--verify", disk])
    check("No errors" in table, f"GCP's partition table: {table}")
    # Without the second table at its end, the rest is the image itself.
    with open(disk, "rb") as copy, open(source, "rb") as original:
        start = esp_offset(source)
        for file in (copy, original):
            file.seek(start)
        length = os.path.getsize(source) - start - MIB
        check(copy.read(length) == original.read(length), "GCP's ESP differs from the image's")
        for start, length in BIOS_LOADER:
            check(os.pread(copy.fileno(), length, start) == os.pread(original.fileno(), length, start), "GCP's BIOS loader differs")
    os.unlink(disk)


def check_iso(path):
    """The El Torito catalogue (El Torito 1.0, section 2): sector 17 leads to it; platform 0 is the BIOS, and 0xEF is UEFI."""
    with open(path, "rb") as file:
        file.seek(17 * 2048)
        record = file.read(2048)
        check(record[7:30] == b"EL TORITO SPECIFICATION", "the ISO has no boot record")
        file.seek(int.from_bytes(record[71:75], "little") * 2048)
        catalogue = file.read(2048)
        check(catalogue[0] == 1 and catalogue[1] == 0 and catalogue[32] == 0x88, "the ISO's first boot entry is not for a BIOS")
        check(catalogue[65] == 0xEF and catalogue[96] == 0x88, "the ISO's second boot entry is not UEFI's")
        file.seek(int.from_bytes(catalogue[104:108], "little") * 2048)
        boot = file.read(512)
    check(boot[82:90] == b"FAT32   " and boot[510:] == b"\x55\xaa", "the ISO's boot entry does not lead to the ESP")


def exports_hold_the_image(bench):
    """Each looked at by a reader that is not its writer's caller: qemu-img compare, our own footer check, tar, sfdisk."""
    folder, source = exports(bench), part("raw")
    at = lambda name: os.path.join(folder, name)  # noqa: E731
    for name, kind in (("etcd-rescue.qcow2", "qcow2"), ("etcd-rescue.vmdk", "vmdk"), ("etcd-rescue.vhd", "vpc"),
                       ("etcd-rescue.raw", "raw")):
        facts = json.loads(disaster.run(["qemu-img", "info", "--output=json", "-f", kind, at(name)]))
        check(facts["virtual-size"] == os.path.getsize(source), f"{name}: {facts['virtual-size']} bytes")
        disaster.run(["qemu-img", "compare", "-f", kind, "-F", "raw", at(name), source])
    details = json.loads(disaster.run(["qemu-img", "info", "--output=json", at("etcd-rescue.vmdk")]))
    check(details["format-specific"]["data"]["create-type"] == "streamOptimized", "the VMDK is not stream-optimised")
    check_vhd(at("etcd-rescue.vhd"))
    check_gcp(bench, at("etcd-rescue-gcp.tar.gz"), source)
    check_iso(at("etcd-rescue.iso"))
    with open(at("SHA256SUMS"), encoding="ascii") as file:
        sums = dict(reversed(line.split()) for line in file)
    for name, known in sums.items():
        check(digest(at(name)) == known, f"{name} is not what SHA256SUMS says")
    sizes = ", ".join(f"{name.removeprefix('etcd-rescue').lstrip('.-')} {os.path.getsize(at(name)) / MIB:.1f} MiB"
                      for name in sorted(sums))
    return f"{len(sums)} exports: {sizes}"


# -- the same again ----------------------------------------------------------------------------------------------


def compiled(bench, name):
    """SHA-256 of what the release build's compiler makes of one source."""
    with open(os.path.join(PROGRAMS, "..", "compile_commands.json"), encoding="utf-8") as file:
        first = next(each for each in json.load(file) if "-include-pch" in each["command"])
    words = shlex.split(first["command"])
    words[words.index("-o") + 1] = bench.path(name)
    words[words.index("-c") + 1] = SAMPLE
    disaster.run(words, cwd=first["directory"])
    return digest(bench.path(name))


def the_same_inputs_give_the_same_image(bench):
    """Packed again from scratch, beside all caches; the image under test was packed with them. Its program is compiled only once:
    that the compiler gives the same each time is shown on one source."""
    check(compiled(bench, "one.o") == compiled(bench, "other.o"), f"{SAMPLE} compiled twice gives two different files")
    again = bench.path("again")
    disaster.run([os.path.join(REPOSITORY, "image/build"), "--output", again])
    versions = []
    for folder in (vm.IMAGE_DIR, again):
        with open(os.path.join(folder, "etcd-rescue.manifest"), encoding="utf-8") as file:
            versions.append(json.load(file)["packages"])
    check(versions[0] == versions[1], "Debian's mirror has other packages than when the image was built: build it anew")
    for ending in ("initrd", "efi", "raw"):
        check(digest(part(ending)) == digest(os.path.join(again, "etcd-rescue." + ending)),
              f"etcd-rescue.{ending} differs between two builds from the same inputs")
    return f"kernel image SHA-256 {digest(part('efi'))}"


CASES = {
    "image-contents": the_image_holds_what_it_needs_and_no_more,
    "exports": exports_hold_the_image,
    "reproducible-build": the_same_inputs_give_the_same_image,
}
