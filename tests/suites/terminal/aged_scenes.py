"""Constellation disks of a cluster whose first WAL segment is purged, so that a corrupt page needs another source. The boot tests
use them too."""

import glob
import json
import os
import re
import shutil

import disaster
import wizard_scenes
from etcdlab import folder, versions
from etcdlab.client import EtcdClient, b64
from etcdlab.tier import REPOSITORY
from etcdlab.waiting import wait_until

# For each disk, its data directory and the number of its member. Member 0 has stopped 80 writes before the others.
MEMBERS = {"stale": ("0", 0), "stale-rescued": ("0", 0), "emptied-with-backup": ("0", 0), "stale-copy": ("1-stale", 1), "wiped": ("wiped", 0),
           "restored": ("restored", 0),
           "intact": ("1", 1), "corrupt": ("1", 1), "corrupt-unencrypted": ("1", 1), "emptied": ("1", 1), "rescued": ("1", 1),
           "emptied-with-copy": ("1", 1), "without-wal": ("1", 1), "third": ("2", 2)}
BACKUPS = {"old-backup": ["old.db"], "new-backup": ["new.db", "old.db"], "bad-backup": ["new.db", "old.db"],
           "mixed-backup": ["new.db", "staging.db"], "later-backups": ["new.db", "wiped-1.db", "wiped-2.db"],
           "archived-backup": ["old.db"]}  # and an archive of member 2's data directory
KUBEADM_COPY = "kubernetes/tmp/kubeadm-backup-etcd-2026-01-05-10-00-00/etcd"
PAGE = 4096


def _only_itself(data):
    return next(flag for flag in wizard_scenes.flags_of("main", 0, data) if flag.startswith("--initial-cluster=")).split(",")[0]


def _restore_by_hand(backup, data):
    flags = [flag for flag in wizard_scenes.flags_of("main", 0, data) if flag.startswith(("--name=", "--initial-advertise-peer-urls="))]
    disaster.run([versions.snapshot_tool(versions.newest("3.5")), "snapshot", "restore", backup, "--skip-hash-check", "--data-dir", data,
                  _only_itself(data), *flags])


def _run_alone(data, count, *more):
    """Starts a new cluster with the name and address of member 0, and returns its snapshot."""
    member, = wizard_scenes.start_members("main", {0: data}, [_only_itself(data), *more])
    client = EtcdClient(member.endpoint)
    for number in range(count):
        client.put(b"/registry/secrets/new/key-%03d" % number, os.path.basename(data).encode())
    snapshot = client.snapshot()
    member.stop()
    return snapshot


def _make_data(out):
    os.mkdir(out)
    directories = {number: os.path.join(out, str(number)) for number in range(3)}
    written, keys = {}, {}

    def start():
        started = wizard_scenes.start_members("main", directories, ["--max-wals=1", "--snapshot-count=20"])
        return started, EtcdClient(started[1].endpoint)

    def write(count, name):
        for _ in range(count):
            key = "/registry/configmaps/default/key-%03d" % len(written)
            revision = client.put(key.encode(), key.encode())
            written[key] = key
        with open(os.path.join(out, name + ".db"), "wb") as file:
            file.write(client.snapshot())
        keys[name] = dict(written)
        return revision

    members, client = start()
    write(200, "old")
    revision = write(10, "compacted")
    # Transactions that fail fill the WAL, but not the database.
    for _ in range(65):
        client.txn([{"key": b64(b"absent"), "target": "VERSION", "version": 1}],
                   [{"request_put": {"key": b64(b"absent"), "value": b64(bytes(1_000_000))}}])
    client.compact(revision, physical=True)
    write(60, "stale")
    for member in members:
        member.wait_ready(120, EtcdClient.reads)
    for member in members:
        member.kill()
    members, client = start()  # etcd purges when it starts.
    wait_until("the purge", lambda: not glob.glob(os.path.join(out, "?/member/wal/0000000000000000-*")), 120)
    for member in members[:2]:
        member.stop()
    folder.copy_folder(directories[1], directories[1] + "-stale")
    members[1].start()
    members[1].wait_ready(120, EtcdClient.reads)
    write(80, "new")
    for member in members:
        member.kill()
    for name in ("wiped-1.db", "wiped-2.db"):
        with open(os.path.join(out, name), "wb") as file:
            file.write(_run_alone(os.path.join(out, "wiped"), 3))
    _restore_by_hand(os.path.join(out, "old.db"), os.path.join(out, "restored"))
    _run_alone(os.path.join(out, "restored"), 3)
    with open(os.path.join(out, "staging.db"), "wb") as file:
        file.write(_run_alone(os.path.join(out, "staging"), 500, "--initial-cluster-token=staging"))
    for spare in glob.glob(os.path.join(out, "*/member/wal/*.tmp")):
        os.unlink(spare)
    with open(os.path.join(out, "keys.json"), "w", encoding="utf-8") as file:
        json.dump(keys, file)


def _destroy_old_page(path):
    with open(path, "r+b") as file:
        for found in re.finditer(b"key-100", file.read()):
            file.seek(found.start() // PAGE * PAGE)
            file.write(bytes(PAGE))


def _make_backup_disk(data, name, tree, image):
    os.mkdir(tree)
    for backup in BACKUPS[name]:
        shutil.copy(os.path.join(data, backup), tree)
    if name == "bad-backup":
        with open(os.path.join(tree, "new.db"), "ab") as file:
            file.write(b"not its SHA-256".ljust(32))
    if name == "archived-backup":
        disaster.run(["tar", "-C", data, "--zstd", "-cSf", os.path.join(tree, "etcd.tar.zst"), "2"])
    disaster.make_backup_disk(image, tree)


def _make_member_disk(bench, data, name, tree, image):
    directory, number = MEMBERS[name]
    flags = wizard_scenes.flags_of("main", number, "{DATA_DIR}")
    disaster.make_tree(os.path.join(data, directory), {"old_flags": flags, "etcd": versions.newest("3.5")}, tree)
    etcd = os.path.join(tree, "var/lib/etcd")
    if name == "emptied-with-copy":
        shutil.copytree(etcd, os.path.join(tree, KUBEADM_COPY))
    size = str(disaster.disk_mib(tree) + 64)
    if name.startswith("corrupt"):
        _destroy_old_page(os.path.join(etcd, "member/snap/db"))
    if name.startswith("emptied"):
        shutil.rmtree(os.path.join(etcd, "member"))
    if name == "without-wal":
        shutil.rmtree(os.path.join(etcd, "member/wal"))
    if name == "emptied-with-backup":
        os.makedirs(os.path.join(tree, "var/backups"))
        shutil.copy(os.path.join(data, "new.db"), os.path.join(tree, "var/backups"))
    if name.endswith("rescued"):
        disaster.run([bench.program, "apply", etcd, "--yes"])
    if name.endswith("unencrypted"):
        disaster.run(["mke2fs", "-q", "-F", "-t", "ext4", "-d", tree, image, size + "M"])
    else:
        disaster.run([os.path.join(REPOSITORY, "tests/uml/make-state-disk"), "--out", image, "--size", size, "--secret", secret(bench),
                      "--tree", tree, "--argon2-memory", "32", "--no-integrity"])


def secret(bench):
    return bench.once("secret.json", disaster.new_secret)


def disk(bench, name):
    """Returns this case's own copy of a disk of MEMBERS or BACKUPS."""
    data = bench.once("aged-scenes", _make_data)

    def make(image):
        tree = bench.path(name + ".tree")
        if name in BACKUPS:
            _make_backup_disk(data, name, tree, image)
        else:
            _make_member_disk(bench, data, name, tree, image)
        folder.remove_folder(tree)

    disaster.run(["cp", "--sparse=always", bench.once(f"aged-{name}.img", make), bench.path(name + ".img")])
    return bench.path(name + ".img")


def writes(bench, moment):
    """Returns the writes that were acknowledged at the moment "old", "stale" or "new"."""
    with open(os.path.join(bench.once("aged-scenes", _make_data), "keys.json"), encoding="utf-8") as file:
        return json.load(file)[moment]
