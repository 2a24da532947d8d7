"""The space that packed backups need, and what is left of their contents after a crash."""

import json
import math
import os
import pathlib
import re
import signal
import subprocess

from bench import check, folder, versions
from etcdlab import LabError, namespaces
from etcdlab.client import b64
from kept_lab import Node, mount_memory, shell

MIB = 1 << 20
DATABASE_MIB = 70  # above the 64 MiB from which a gzip file may be unpacked
ATTEMPTS = 5
ARCHIVES = 40


def save_large_snapshot(bench, version):
    """Returns a stopped node, and the state and size of snapshot.db, which also exists as .gz and .zip."""
    namespaces.require()
    node = Node(bench, version, is_aged=False)
    node.member.client.put(b"/large", bench.random.randbytes(4096) * 256)
    for _ in range(DATABASE_MIB):
        node.member.client.call("/v3/kv/put", {"key": b64(b"/large"), "ignore_value": True})
    state = node.save_snapshot("snapshot.db")
    node.member.kill()
    node.lose_data()
    shell("gzip -1k snapshot.db; zip -q1 snapshot.zip snapshot.db")
    return node, state, os.path.getsize("snapshot.db")


def used_bytes(path):
    found = os.statvfs(path)
    return (found.f_blocks - found.f_bfree) * found.f_frsize


def little_space(bench, version):
    node, state, size = save_large_snapshot(bench, version)
    scratch = bench.path("scratch")
    mount_memory(scratch, MIB)

    def plan(source, directory=scratch):
        return node.run("plan", source, *node.identity(), "--json", variables={"TMPDIR": directory})

    for source in ("snapshot.db", "snapshot.db.gz"):
        for directory in (scratch, bench.path("absent")):
            done = plan(source, directory)
            check(done.status == 0, f"with TMPDIR={directory}: {done.describe()}")

    for source in ("snapshot.zip", "snapshot.db.gz"):
        node.lose_data()
        mount_memory(node.member.root, size * 14 // 10)
        done = node.run("apply", source, *node.identity(), "--yes", variables={"TMPDIR": scratch})
        mount_memory(node.member.root, size + 512 * MIB)  # etcd preallocates its WAL
        node.check_restored(source, done, state)

    node.lose_data()
    error = plan("snapshot.zip").json().get("error", {})
    check(error.get("code") == "no-space" and "TMPDIR" in error["hint"], f"without space, plan gives {error}")
    needed = max((float(mib) * MIB for mib in re.findall(r"([\d.]+) MiB", error["message"])), default=0)
    check(size - MIB <= needed < size * 14 // 10, f"the snapshot has {size} bytes, but plan says: {error['message']}")
    mount_memory(scratch, math.ceil(needed) + MIB)  # the printed size is rounded
    done = plan("snapshot.zip")
    check(done.status == 0, "with the space that it has asked for: " + done.describe())

    mount_memory(node.member.root, size // 2)
    done = node.run("apply", "snapshot.zip", *node.identity(), "--yes", "--json")
    check(done.json().get("error", {}).get("code") == "no-space", "on too small a disk: " + done.describe())
    check(not used_bytes(node.member.root) and not used_bytes(scratch), "something is left")
    return "apply needs space for one database, and plan says what it needs"


def unpacked_once(bench, version):
    """After a refusal, the command plans again, to find the option that gets past it."""
    node, _, size = save_large_snapshot(bench, version)
    shell("truncate -s -32 snapshot.db; truncate -s +32 snapshot.db; zip -q1 zero.zip snapshot.db")
    for command in ("plan", "apply"):
        done = node.run(command, "zero.zip", *node.identity())
        check("--accept-hash-mismatch" in done.stdout + done.stderr, done.describe())
        check(size <= done.written < size * 3 // 2, f"{command} writes {done.written} bytes for a snapshot of {size}")
    return "a refused command unpacks its backup once"


def nightly_archives(bench, version):
    """`check` verifies each archive, and then compares several of them with the member."""
    namespaces.require()
    node = Node(bench, version, is_aged=False)
    state = node.kill_with_writes_in_wal()
    # Some versions of etcd preallocate 16 MiB for the database, which would only slow this test down.
    os.truncate(node.copy("copy") + "/member/snap/db", MIB)
    shell("mkdir nightly; tar -c copy | gzip -1 > etcd.tgz")
    for number in range(ARCHIVES):
        os.link("etcd.tgz", f"nightly/etcd-{number}.tgz")
    node.start()
    scratch = bench.path("scratch")

    def count_writes(source):
        done = node.run("check", source, "--json", variables={"TMPDIR": scratch})
        found = done.json().get("check", {})
        check(found.get("backup_revision") == state.revision, f"{source}: {done.describe()}")
        check(all(concern["topic"] != "backup" for concern in found["concerns"]), f"{source}: {found['concerns']}")
        return done.written

    mount_memory(scratch, 512 * MIB)
    one = count_writes("etcd.tgz")
    check(one > MIB, f"unpacking has written only {one} bytes")
    every = count_writes("nightly")
    check(every < (ARCHIVES + 1) * one, f"{ARCHIVES} archives are unpacked {every // one} times")
    mount_memory(scratch, 6 * one)
    count_writes("nightly")
    return f"each of {ARCHIVES} archives is unpacked once, and they need not fit at the same time"


def read_only_directories(bench, version):
    """A container or a minimal system may have no writable /var/tmp or /tmp."""
    namespaces.require()
    node = Node(bench, version, is_aged=False)
    state = node.kill_with_writes_in_wal()
    shell(f"tar -c {node.copy('copy')} | gzip -1 > copy.tgz")
    node.lose_data()
    script = 'for each in $0; do mount --rbind $each $each; mount -o remount,bind,ro $each; done; unset TMPDIR; exec "$@"'
    for directories in ("/var/tmp", "/var/tmp /tmp"):
        done = subprocess.run(["unshare", "--mount", "sh", "-ec", script, directories, bench.program, "plan", node.data,
                               "--from", "copy.tgz", *node.identity(), "--json"], capture_output=True, text=True)
        revision = json.loads(done.stdout).get("backup", {}).get("revision")
        check(revision == state.revision, f"without {directories}: {done.stdout}")
    return "plan unpacks into the first temporary directory that is writable"


def stop_while_unpacking(command, scratch, place, size):
    """Returns the process, stopped when it has written a part of `size` bytes to `place`; or None."""
    child = subprocess.Popen(["nice", *command], env={**os.environ, "TMPDIR": scratch}, stdout=subprocess.DEVNULL)
    while child.poll() is None and used_bytes(place) < MIB:
        pass
    if child.poll() is None:
        child.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, child.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
        if MIB <= used_bytes(place) < size - MIB:
            return child
        child.kill()
        child.wait()
    return None


def killed_while_unpacking(bench, version):
    node, state, size = save_large_snapshot(bench, version)
    scratch = bench.path("scratch")
    for path in (scratch, node.member.root):
        mount_memory(path, size + 512 * MIB)

    def files():
        return [path for place in (scratch, node.member.root) for path in pathlib.Path(place).rglob("*")
                if path.is_file() and path.stat().st_size]

    for words, place in ((["plan"], scratch), (["apply", "--yes"], node.member.root)):
        for _ in range(ATTEMPTS):
            node.lose_data()
            command = [bench.program, *words, node.data, "--from", "snapshot.zip", *node.identity()]
            if child := stop_while_unpacking(command, scratch, place, size):
                break
        else:
            raise LabError(f"{words[0]} was never seen to unpack into {place}")
        named = files()
        child.kill()
        child.wait()
        check(not named, f"while {words[0]} unpacks, others can open {named}")
        check(not files() and not used_bytes(place), f"{words[0]} has left {used_bytes(place)} bytes in {files()}")
        check(list(folder.fingerprint(scratch)) == ["."], f"{words[0]} has left {os.listdir(scratch)} in TMPDIR")
    node.check_restored("after the crash", node.run("apply", "snapshot.zip", *node.identity(), "--yes"), state)
    return "plan and apply unpack into files without a name"


def groups():
    return [versions.group("backup-little-space", little_space),
            versions.group("backup-unpacked-once", unpacked_once),
            versions.group("backup-nightly-archives", nightly_archives),
            versions.group("backup-read-only-directories", read_only_directories),
            versions.group("backup-killed-while-unpacking", killed_while_unpacking)]
