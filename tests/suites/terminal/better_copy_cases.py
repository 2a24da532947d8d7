"""Two encrypted disks of one cluster in User-Mode Linux: neither the wizard nor a job discards the better one."""

import base64
import glob
import json
import os
import shutil
import struct
import subprocess

import wizard_scenes
from bench import LIVE_DISK_MIB, MANIFEST, TOOLS, check, derived_key, sha256
from etcdlab import folder, wal
from in_guest import play

ENTRY, CHECKSUM, SNAPSHOT = 2, 4, 5  # types of WAL records
PAGE_BYTES = 4096


def varint(number):
    return bytes([number]) if number < 0x80 else bytes([number & 0x7F | 0x80]) + varint(number >> 7)


def purge_wal(member, first):
    """Drops the entries before `first`, as etcd does in every cluster of some age."""
    term = wal.Log(member).entries[first - 1][0]
    path, = glob.glob(os.path.join(member, "wal/*.wal"))
    with open(path, "rb") as file:
        records = [(wal.first(record, 1), wal.first(record, 3, b"")) for _, record in wal.frames(file.read())]
    shutil.rmtree(os.path.dirname(path))
    os.mkdir(os.path.dirname(path))
    checksum = 0
    with open(os.path.join(member, "wal/%016x-%016x.wal" % (0, first)), "wb") as file:
        for kind, data in records:
            if kind == ENTRY and wal.first(data, 3) < first:
                continue
            if kind == SNAPSHOT:
                data = b"\x08" + varint(first - 1) + b"\x10" + varint(term)
            checksum = wal.crc32c(checksum, data)
            record = b"\x08" + varint(kind) + b"\x10" + varint(checksum)
            if kind != CHECKSUM:
                record += b"\x1a" + varint(len(data)) + data
            padding = -len(record) % 8
            length = len(record) | ((0x80 | padding) << 56 if padding else 0)
            file.write(struct.pack("<Q", length) + record + bytes(padding))


def destroy_old_page(member):
    """Zeroes the page of the database that has one of the first writes."""
    with open(os.path.join(member, "snap/db"), "r+b") as file:
        database = bytearray(file.read())
        while (found := database.find(b"key-020")) >= 0:
            page = found - found % PAGE_BYTES
            database[page:page + PAGE_BYTES] = bytes(PAGE_BYTES)
        file.seek(0)
        file.write(database)


def make_disk(bench, data, name, secret=None, is_corrupt=False):
    """Returns the path and the UUID of a Constellation disk with one of wizard_scenes.MEMBERS."""
    tree, image = bench.path(name + ".tree"), bench.path(name + ".img")
    folder.copy_folder(bench.tree(), tree)
    directory = os.path.join(tree, "var/lib/etcd")
    shutil.rmtree(directory)
    folder.copy_folder(os.path.join(data, name), directory)
    flags = "".join("    - %s\n" % flag for flag in wizard_scenes.flags_of(*wizard_scenes.MEMBERS[name], "/var/lib/etcd"))
    with open(os.path.join(tree, "kubernetes/manifests/etcd.yaml"), "w") as file:
        file.write(MANIFEST.replace("    - --data-dir=/var/lib/etcd\n", flags))
    if is_corrupt:
        purge_wal(os.path.join(directory, "member"), wizard_scenes.IN_BACKUP)
        destroy_old_page(os.path.join(directory, "member"))
    command = [os.path.join(TOOLS, "make-state-disk"), "--out", image, "--size", str(LIVE_DISK_MIB), "--secret", secret or bench.secret,
               "--tree", tree, "--argon2-memory", "32", "--no-integrity"]
    return image, subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


def write_file(bench, name, text):
    with open(bench.path(name), "w") as file:
        file.write(text)


def locked_and_corrupt(bench):
    """The first secret unlocks only the older disk, and the newer one has a corrupt database. The defaults keep every write."""
    data = bench.once("wizard-scenes", wizard_scenes.make_data)
    older, uuid = make_disk(bench, data, "older")
    newer, _ = make_disk(bench, data, "newer", is_corrupt=True)
    write_file(bench, "older.key", derived_key(bench.secret, uuid))
    before = sha256(older)
    play(bench, "locked-and-corrupt", older, newer)["play"].expect(0, "written and verified")
    check(sha256(older) == before, "the older disk was changed")
    bench.read_disk(newer, bench.path("after"))
    missing = wizard_scenes.count_missing(data, ["older", "newer"], {"newer": bench.path("after/var/lib/etcd")})
    check(missing == 0, "etcd lacks %d acknowledged writes" % missing)
    return "etcd has all %d writes" % wizard_scenes.ON_NEWER


def job_on_the_older_disk(bench):
    """Jobs and JSON-RPC refuse the older disk, and one beside a locked disk. Another cluster's disk disturbs neither."""
    data = bench.once("wizard-scenes", wizard_scenes.make_data)
    older, older_uuid = make_disk(bench, data, "older")
    newer, newer_uuid = make_disk(bench, data, "newer")
    foreign, _ = make_disk(bench, data, "full", secret=bench.other_secret)
    job = {"version": 1, "consent": {"luks-uuid": older_uuid}}
    write_file(bench, "older.json", json.dumps(job))
    write_file(bench, "accepted.json", json.dumps({**job, "accept-loss": True}))
    write_file(bench, "newer.json", json.dumps({**job, "consent": {"luks-uuid": newer_uuid}}))
    write_file(bench, "newer.key", derived_key(bench.secret, newer_uuid))
    with open(bench.secret, "rb") as file:
        params = {**job, "secret": base64.b64encode(file.read()).decode()}
    write_file(bench, "call", "\x1e%s\n" % json.dumps({"jsonrpc": "2.0", "id": 1, "method": "plan", "params": params}))
    before = sha256(foreign)
    steps = bench.guest("""
coproc serve { "$PROGRAM" serve; }
cat "$WORK/call" >&"${serve[1]}"
step call grep -m 1 '"id":1' <&"${serve[0]}"
exec {serve[1]}>&-
wait
rescue older run --job "$WORK/older.json" --secret "$SECRET"
rescue locked run --job "$WORK/newer.json" --secret "$WORK/newer.key"
rescue named plan --disk /dev/ubda --secret "$SECRET"
rescue newer run --job "$WORK/newer.json" --secret "$SECRET"
rescue accepted run --job "$WORK/accepted.json" --secret - --json <"$SECRET"
""", older, newer, foreign)
    numbers = ("on /dev/ubda has 250 writes", "on /dev/ubdb has 330 writes")
    steps["call"].expect(0, '"code":"better-copy"', *numbers)
    steps["older"].expect(7, "accept-loss", *numbers)
    steps["locked"].expect(7, "/dev/ubda was not compared (it is locked)")
    check("/dev/ubdb" not in steps["named"].expect(0).out, "--disk has opened a disk that was not named")
    steps["newer"].expect(0, "RESULT exit=0 rescued")
    lost = steps["accepted"].expect(0).json()["plan"]["lost"]
    check("80 objects that only" in lost[0], "the accepted loss is not stated: %s" % lost)
    check(sha256(foreign) == before, "the other cluster's disk was changed")
    return lost[0]


ALL = {"disk-locked-and-corrupt": locked_and_corrupt, "disk-job-on-the-older-one": job_on_the_older_disk}
