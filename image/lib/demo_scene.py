"""Sets the demo's scene: a killed cluster, and its survivor on an encrypted disk."""
import contextlib
import json
import os
from dataclasses import dataclass
from pathlib import Path

import disaster
from demo_output import Story


class Files:
    """The files of one run, in a directory that only its owner can enter.

    The secret cannot be in /dev/shm or /run, because User-Mode Linux mounts its own there.
    """

    def __init__(self, directory: str) -> None:
        self.directory = directory
        self.secret = self.path("master-secret.json")
        self.job = self.path("job.json")
        self.disk = self.path("state.img")
        self.broken_disk = self.path("broken.img")
        self.backup_disk = self.path("backup.img")
        self.console = self.path("console.log")
        self.survivor = self.path("cluster/survivor")
        self.expected = self.path("cluster/expected.json")
        self.extracted = self.path("after")

    def path(self, name: str) -> str:
        return os.path.join(self.directory, name)

    def attached_disks(self) -> list[str]:
        return [path for path in (self.disk, self.backup_disk) if os.path.exists(path)]


@dataclass(frozen=True)
class Scene:
    """The state before the rescue, with which the result is compared."""
    files: Files
    expected: disaster.Expected
    uuid: str
    volume: dict[str, disaster.Entry]
    header_digest: str
    backup_digest: str | None
    secrets: disaster.Secrets


def kill_cluster(files: Files, etcd: str, keys: int, is_young: bool, story: Story) -> disaster.Expected:
    disaster.run([os.path.join(disaster.ROOT, "tests/suites/peers/lose-quorum"), "--etcd", etcd,
                  "--out", files.path("cluster"), "--survivor", "leader", "--keys", str(keys),
                  *(["--young"] if is_young else [])])
    expected: disaster.Expected = json.loads(Path(files.expected).read_bytes())
    story.detail(f"etcd {expected['etcd']} had acknowledged {expected['acked_writes']} writes; only"
                 f" the data of {expected['survivor']['name']} is left, so quorum is lost")
    return expected


def make_disks(files: Files, expected: disaster.Expected, with_backup: bool, story: Story) -> Scene:
    """Creates the secret, the encrypted disk, the job, and optionally a disk with a backup."""
    key, salt = disaster.new_secret(files.secret)
    tree = files.path("tree")
    disaster.make_tree(files.survivor, expected, tree)
    # Most of a WAL segment is preallocated. As a hole, that part need not be encrypted and decrypted.
    for segment in Path(tree, "var/lib/etcd/member/wal").iterdir():
        with contextlib.suppress(disaster.Failure):  # not every file system has holes
            disaster.run(["fallocate", "--dig-holes", str(segment)])
    uuid = disaster.make_disk(files.disk, files.secret, tree, files.path("uml-make.log"))
    story.detail(f"{os.path.getsize(files.disk) >> 20} MiB, LUKS2 with AES-XTS and HMAC-SHA256,"
                 " and a new master secret")
    if with_backup:
        os.mkdir(files.path("backup"))
        disaster.save_snapshot(os.path.join(files.survivor, "member/snap/db"), files.path("backup/snapshot.db"))
        disaster.make_backup_disk(files.backup_disk, files.path("backup"))
        disaster.make_restore_job(files.job, uuid, "LABEL=BACKUP:/snapshot.db")
        story.detail("a second disk, labeled BACKUP, holds snapshot.db")
    else:
        disaster.make_job(files.job, uuid)
    return Scene(files=files, expected=expected, uuid=uuid, volume=disaster.inventory(tree),
                 header_digest=disaster.header_digest(files.disk)[0],
                 backup_digest=disaster.file_digest(files.backup_disk) if with_backup else None,
                 secrets=disaster.Secrets(key, salt, uuid, files.secret))
