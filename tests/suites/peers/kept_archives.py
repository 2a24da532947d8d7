"""Archives of a data directory or a snapshot, made by the real tools: intact, damaged, and with
entries that lead elsewhere."""

import io
import os
import pathlib
import stat
import tarfile
import zipfile

from bench import check, folder, versions
from kept_lab import Node, shell

COMPRESSORS = {"gz": "gzip -1", "xz": "xz -0", "zst": "zstd -q", "bz2": "bzip2 -1", "lz4": "lz4 -q"}
USAGE, CORRUPT = 2, 6  # exit statuses
FLIPS = 9  # in each packing
# A damaged header can state a password, an unknown method or a huge size, as an intact one may.
BY_HEADER = ("packed", "object-too-large", "no-space")

# Each command writes the file $0. The copy is in var/lib/etcd.
COMPRESSED_TARS = {"etcd.tar." + ending: f"tar -c var | {program} > $0" for ending, program in COMPRESSORS.items()}
ZIPS = {"etcd.zip": "zip -qr $0 var", "zip64.zip": "zip -qr -fz $0 var", "piped.zip": "zip -qr - var | cat > $0"}
OTHER_ARCHIVES = {
    **{form + ".tar": f"tar -cf $0 --format={form} var" for form in ("gnu", "pax", "ustar")},
    "member.tar": "tar -cf $0 -C var/lib/etcd/member .",
    "absolute.tar": "tar -cPf $0 $PWD/var/lib/etcd",
    "etcd.zip.gz": "zip -qr -0 - var | gzip -1 > $0",
    "zip64.zip.zst": "zip -qr -fz inner.zip var; zstd -q --rm inner.zip -o $0",
    # These have the WAL's files at their real size of 64 MB.
    "whole.tgz": "tar -c whole | gzip -1 > $0",
    "sparse-gnu.tar": "tar -cSf $0 --format=gnu whole",
    "sparse-pax.tar.zst": "tar -cSf $0 --format=pax --zstd whole"}


def compressed(name):
    return {f"{name}.{ending}": f"{program} < {name} > $0" for ending, program in COMPRESSORS.items()}


def pack(commands):
    """Returns the names of the new files."""
    for name, command in commands.items():
        shell(command.replace("$0", name))
    return list(commands)


def check_each_restores(node, names, expected):
    for name in names:
        before = folder.content_hash(name)
        node.check_restores(name, expected)
        check(folder.content_hash(name) == before, name + " has changed")


def packed_directories(bench, version):
    node = Node(bench, version)
    state = node.kill_with_writes_in_wal()
    node.copy("var/lib/etcd")
    folder.copy_folder(node.data, "whole")
    names = pack(COMPRESSED_TARS | ZIPS | OTHER_ARCHIVES)
    check(os.path.getsize("sparse-gnu.tar") < 60 << 20, "tar has found no holes")
    shell("cp -al var/lib/etcd second; tar -cf linked.tar var second")
    for path in ("var", "whole", "second"):
        folder.remove_folder(path)
    check_each_restores(node, names, state)
    node.check_restores("etcd.tar.gz/var/lib/etcd", state)
    check_each_restores(node, ["linked.tar"], state)
    done = node.apply_to_empty("linked.tar/second")
    check(done.status == USAGE and "hard link" in done.json()["error"]["message"], done.describe())
    return f"etcd has every acknowledged write from each of {len(names)} archives"


def packed_snapshots(bench, version):
    node = Node(bench, version)
    state = node.save_snapshot("snapshot.db")
    node.member.kill()
    names = pack(compressed("snapshot.db") | {"snapshot.zip": "zip -q $0 snapshot.db",
                                              "snapshot.tar.xz": "tar -c snapshot.db | xz -0 > $0"})
    os.remove("snapshot.db")
    check_each_restores(node, names, state)
    return f"etcd has every key from each of {len(names)} files"


def draw_offsets(draw, size):
    """Headers and checksums are at both ends, where an even draw would seldom hit them."""
    ranges = (range(size), range(min(size, 100)), range(max(0, size - 8), size), range(size), range(max(0, size - 600), size))
    return [draw.choice(ranges[number % len(ranges)]) for number in range(FLIPS)]


def flipped_bits(bench, version):
    """A copied database has no SHA-256 of its own, so only the packing's checksum protects it."""
    node = Node(bench, version, is_aged=False)
    node.write(b"first", 100)
    in_directory = node.kill_with_writes_in_wal()
    node.copy("var/lib/etcd")
    node.start()
    in_snapshot = node.save_snapshot("snapshot.db")
    node.member.kill()
    pathlib.Path("db").write_bytes(pathlib.Path("snapshot.db").read_bytes()[:-32])
    expected = dict.fromkeys(pack(COMPRESSED_TARS | ZIPS), in_directory)
    expected |= dict.fromkeys(pack(compressed("db") | {"db.zip": "zip -q $0 db"}), in_snapshot)
    refused = 0
    for name, state in expected.items():
        intact = pathlib.Path(name).read_bytes()
        for offset in draw_offsets(bench.random, len(intact)):
            bit = bench.random.randrange(8)
            what = f"{name} with bit {bit} of byte {offset} of {len(intact)} flipped"
            pathlib.Path(name).write_bytes(intact[:offset] + bytes([intact[offset] ^ 1 << bit]) + intact[offset + 1:])
            done = node.apply_to_empty(name)
            if done.status == 0:
                node.check_restored(what, done, state)
                continue
            check(done.status == CORRUPT or done.json()["error"]["code"] in BY_HEADER, f"{what}: {done.describe()}")
            check(not os.path.exists(node.data + "/member"), what + " is refused, but there is a member")
            refused += 1
    return f"{refused} of {FLIPS * len(expected)} damaged files are refused, and the others give the right data"


def write_tar(path, files, links):
    with tarfile.open(path, "w") as archive:
        for name, target in links.items():
            entry = tarfile.TarInfo(name)
            entry.type, entry.linkname = tarfile.SYMTYPE, target
            archive.addfile(entry)
        for name, content in files.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(content)
            archive.addfile(entry, io.BytesIO(content))


def write_zip(path, files, links):
    with zipfile.ZipFile(path, "w") as archive:
        for name, target in links.items():
            entry = zipfile.ZipInfo(name)
            entry.external_attr = (stat.S_IFLNK | 0o777) << 16
            archive.writestr(entry, target)
        for name, content in files.items():
            archive.writestr(zipfile.ZipInfo(name), content)


def misleading_entries(bench, version):
    """Every name and link here would lead to a place within the case's directory."""
    node = Node(bench, version, is_aged=False)
    state = node.kill_with_writes_in_wal()
    copy = pathlib.Path(node.copy(bench.path("outside/etcd")))
    outside, scratch = str(copy.parent), bench.path("outside/tmp/below")
    os.makedirs(scratch)
    os.chdir(scratch)

    def member_in(directory):
        return {f"{directory}/{path.relative_to(copy)}": path.read_bytes() for path in copy.rglob("*") if path.is_file()}

    def look_around():
        own = (os.path.relpath(node.data, bench.work), os.path.relpath(node.member.log, bench.work), "etcd-rescue.log")
        found = folder.without_directory_times(folder.fingerprint(bench.work))
        return {path: entry for path, entry in found.items() if not path.startswith(own)}

    strays = dict.fromkeys(("../x", "etcd/../../x.db", outside + "/x", "link/x", "etcd/member/wal/../../../../x.wal"), b"stray")
    # The files, the links, and whether the archive must be restored, may be, or must not be.
    contents = {"strays": (member_in("etcd") | strays, {"link": outside, "etcd/member/link": outside}, {True}),
                "upwards": (member_in("../up"), {}, {True, False}),
                "absolute": (member_in(outside + "/new"), {}, {True}),
                "through-link": (member_in("link"), {"link": outside}, {True, False}),
                "linked-directory": ({}, {"etcd": str(copy)}, {False}),
                "linked-files": ({}, {name: f"{outside}/{name}" for name in member_in("etcd")}, {False})}
    for name, (files, links, outcomes) in contents.items():
        for ending, write in ((".tar", write_tar), (".zip", write_zip)):
            archive = bench.path(name + ending)
            write(archive, files, links)
            node.lose_data()
            before = look_around()
            node.run("plan", archive, *node.identity(), variables={"TMPDIR": scratch})
            done = node.apply_to_empty(archive)
            changed = folder.differences(before, look_around())
            check(not changed, f"{name}{ending}: {changed[:3]}")
            check(done.status in (0, USAGE, CORRUPT) and (done.status == 0) in outcomes, done.describe())
            made = [path for path in pathlib.Path(node.data).rglob("*") if path.is_symlink() or path.stem == "x"]
            check(not made, f"{name}{ending} has created {made}")
            if done.status == 0:
                node.check_restored(archive, done, state)
    return f"{2 * len(contents)} archives create nothing but the member"


def groups():
    return [versions.group("backup-packed-directories", packed_directories),
            versions.group("backup-packed-snapshots", packed_snapshots),
            versions.group("backup-flipped-bits", flipped_bits),
            versions.group("backup-misleading-entries", misleading_entries)]
