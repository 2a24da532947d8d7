"""Backups as people keep them: in archives, half written, and with keys whose leases are in none."""

import gzip
import os
import pathlib
import subprocess
import time
import zipfile

from bench import check, versions
from member import NAME, Member
from wal_or_deltas import History


def save_nightly(bench, version):
    """Returns a running member, and its snapshots at the revisions 2, 3 and 4."""
    member = Member(bench, version, "node")
    member.start()
    os.chdir(bench.work)
    os.mkdir("backup")
    files = [pathlib.Path(f"backup/etcd-{number}.db") for number in range(3)]
    for file in files:
        member.client.put(bytes(file), b"value")
        member.run_etcdctl("snapshot", "save", str(file.absolute()))
    return member, files


def archives(bench, version):
    member, files = save_nightly(bench, version)

    def plan(source):
        return bench.rescue.run("plan", bench.path("new"), "--from", source, "--name", NAME,
                                "--peer-url", member.peer_url, "--json").json()

    newest = files[-1].read_bytes()
    pathlib.Path("parts.db.gz").write_bytes(gzip.compress(newest[:100]) + gzip.compress(newest[100:]) + gzip.compress(b""))
    check(plan("parts.db.gz")["backup"]["revision"] == 4, "a gzip file with three members is not read")
    pathlib.Path("joined.db.gz").write_bytes(b"".join(gzip.compress(file.read_bytes()) for file in files))
    check("error" in plan("joined.db.gz"), "the first of three concatenated snapshots is taken")
    subprocess.run("""tar -czf all.tgz backup/*; tar -cf all.tar backup/*; tar -cf nested.tar parts.db.gz
                      tar -cf mixed.tar parts.db.gz -C backup etcd-0.db; mkdir only; cp all.tgz only
                      cp --sparse=always backup/etcd-2.db holes.db; truncate -s -32 holes.db; truncate -s 1M holes.db
                      tar -Scf sparse.tar holes.db; mkfifo pipe""", shell=True, check=True)
    with zipfile.ZipFile("all.zip", "w", zipfile.ZIP_DEFLATED) as archive:
        for file in files:
            archive.write(file)
    revisions = dict.fromkeys(("all.tgz", "all.tar", "all.zip", "only", "nested.tar", "mixed.tar", "sparse.tar"), 4)
    revisions |= {"all.tgz/backup/etcd-0.db": 2, "all.zip/backup/etcd-1.db": 3}
    for source, revision in revisions.items():
        found = plan(source)
        check(found.get("backup", {}).get("revision") == revision, f"{source} does not give revision {revision}: {found}")
    for source in ("-", "pipe"):
        check("cannot come from a pipe" in plan(source)["error"]["message"], source + " gets another reason")
    member.stop()
    return "seven archives give their newest snapshot, unless an entry is named"


def being_written(bench, version):
    member, files = save_nightly(bench, version)

    def concerns():
        found = bench.rescue.run("check", member.data_dir, "--from", "backup", "--json").json()["check"]
        return [concern for concern in found["concerns"] if concern["topic"] == "backup"]

    for file in files:
        os.utime(file, (time.time() - 7200,) * 2)
    with open("backup/etcd-3.db", "wb", buffering=0) as file:
        check(not concerns(), "a file that has just been opened is an alarm")
        file.write(files[-1].read_bytes()[:9000])
        check(not concerns(), "a file that is being copied is an alarm")
    check(concerns(), "a truncated file is no alarm")
    os.rename("backup/etcd-3.db", "backup/etcd-3.db.part")
    check(not concerns(), "the file of a running etcdctl is an alarm")
    os.utime("backup/etcd-3.db.part", (time.time() - 3600,) * 2)
    check(concerns(), "an abandoned file is no alarm")
    member.stop()
    done = bench.rescue.run("apply", member.data_dir, "--from", "backup", "--yes")
    check("etcd-3.db.part" in done.stdout, "a newer backup is skipped in silence: " + done.describe())
    return "only a file that nothing writes to is corrupt"


def leases(bench, version):
    history = History(bench, version)
    member, client, store = history.member, history.client, str(history.store)
    member.start()
    client.lease_grant(1, 3600)
    for number in range(5):
        client.put(b"/old/%d" % number, b"value")
    history.save_full()
    client.lease_grant(2, 3600)
    for key, lease in ((b"/keeps", 1), (b"/loses", 2), (b"/old/0", 2), (b"/old/0", 0)):
        client.put(key, b"value", lease)
    history.save_delta()
    for options in (["--compact"], []):
        member.stop()
        done = bench.rescue.run("apply", member.data_dir, "--from", store, "--yes", *options)
        check("1 key is restored without its lease and will not expire: /loses" in " ".join(done.stdout.split()), done.describe())
        member.start()
        check([client.get(key)["lease"] for key in (b"/keeps", b"/loses")] == [1, 0], "the keys have other leases")
    member.stop()
    done = bench.rescue.run("backups", member.data_dir, "--from", store, "--json")
    check('"more_has": "same"' in done.stdout, "the member differs from its store: " + done.stdout)
    member.start()
    member.run_etcdctl("put", "--ignore-lease", "/loses", "new")
    member.stop()
    return "a key keeps only a lease that the full snapshot has"


def missing_lease(bench, version):
    """The lease gets another ID, which leaves its keys as earlier releases restored them."""
    member = Member(bench, version, "node")
    member.start()
    lease, keys = 0x1122334455, ["-a b", "/it's"]
    member.client.lease_grant(lease, 3600)
    for key in keys:
        member.client.put(key.encode(), b"value", lease)
    content = member.client.snapshot()
    member.stop()
    content = content.replace(lease.to_bytes(8, "big") + b"\x08\xd5", (lease + 1).to_bytes(8, "big") + b"\x08\xd6")
    pathlib.Path(bench.path("old.db")).write_bytes(content)
    done = bench.rescue.run("apply", member.data_dir, "--from", bench.path("old.db"), "--yes")
    check(done.status == 0, done.describe())
    member.start()

    def cures():
        member.client.call("/v3/maintenance/hash", {})
        found = bench.rescue.run("check", member.data_dir, "--json").json()["check"]["concerns"]
        return [concern["mend"] for concern in found if "a lease that does not exist" in concern["text"]]

    cure, = cures()
    path = os.path.dirname(versions.program(version, "etcdctl")) + ":" + os.environ["PATH"]
    subprocess.run(["sh", "-e"], input=cure, text=True, env={"PATH": path}, check=True)
    check(not cures(), "the cure has not helped")
    for key in keys:
        check(member.client.get(key.encode())["value"] == b"value", "the cure has changed a value")
        member.run_etcdctl("put", "--ignore-lease", "--", key, "new")
    member.stop()
    return "check's cure makes two keys safe"


def groups():
    return [versions.group("backup-archives", archives), versions.group("backup-being-written", being_written),
            versions.group("backup-leases", leases), versions.group("backup-missing-lease", missing_lease)]
