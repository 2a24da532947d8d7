"""One member's files after each request of a history, and the true state after each WAL entry."""

import functools
import json
import lzma
from pathlib import Path
from typing import NamedTuple

from etcdlab import bolt, wal
from etcdlab.state import State

FOLDER = Path(__file__).resolve().parents[2] / "fixtures" / "campaign"


def names():
    return sorted(path.stem for path in FOLDER.glob("*.xz"))


class Moment(NamedTuple):
    database: int  # its position in Recording.databases
    wal_size: int
    snaps: list
    digest: str  # of what real etcd served, if it was asked


class Database(NamedTuple):
    generation: int  # A defragmentation starts a new file.
    transaction: int
    pages: list


class Recording:
    """The file is one line of JSON and then the blobs that it refers to by number, compressed with xz."""

    def __init__(self, name):
        line, _, data = lzma.decompress((FOLDER / (name + ".xz")).read_bytes()).partition(b"\n")
        head, blobs, at = json.loads(line), [], 0
        for size in head["sizes"]:
            blobs.append(data[at:at + size])
            at += size

        def pages_of(numbers):
            return [blobs[number] for number in numbers]

        self.name, self.series, self.page_size = name, head["series"], head.get("page_size", 4096)
        # The WAL's files are stored as one stream, with the name and the offset of each.
        self.wal = blobs[head["wal"][1]]
        self.segments = [(head["wal"][0], 0), *head.get("later_segments", ())]
        self.snaps = {name: blobs[number] for name, number in head["snaps"].items()}
        self.moments = [Moment(*it) for it in head["moments"]]
        self.backups = [(moment, pages_of(numbers)) for moment, numbers in head["backups"]]
        self.compacting = head.get("compacting", [])  # the moments after each commit of a compaction
        # The temporary file of a defragmentation at each of its syncs, with the moment before it.
        self.defragmenting = [(moment, name, pages_of(numbers)) for moment, name, numbers in head.get("defragmenting", ())]
        self.replaced = pages_of(head.get("replaced", ()))  # the database before a snapshot from the leader
        self.databases, pages = [], []
        for generation, transaction, count, changes in head["databases"]:
            pages = (pages + [bytes(self.page_size)] * count)[:count]
            for page, number in changes:
                pages[page] = blobs[number]
            self.databases.append(Database(generation, transaction, pages))
        self.records = wal.checked_records(self.wal)
        state = State.of_database(b"".join(self.databases[0].pages))
        self.truth = {state.index: state.copy()}
        for index, request in wal.requests_of(self.records).items():
            if index > state.index:
                state.apply(index, request)
                self.truth[index] = state.copy()

    @functools.lru_cache(maxsize=2000)
    def last_index(self, wal_size):
        return max((it.index for it in self.records if it.kind == wal.ENTRY and it.end <= wal_size), default=0)

    @functools.lru_cache(maxsize=2000)
    def layout(self, database):
        """Returns the pages of each bucket, and the consistent index."""
        backend = bolt.Backend(b"".join(self.databases[database].pages))
        applied = bolt.consistent_index(backend.buckets()["meta"])
        return backend.pages, applied

    def disagreements(self):
        """Returns the moments at which the model differs from what real etcd served."""
        def agrees(moment):  # A lease may have expired just before the files were read.
            last = self.last_index(moment.wal_size)
            return any(self.truth[index].digest() == moment.digest
                       for index in range(last - 3, last + 1) if index in self.truth)

        return [number for number, it in enumerate(self.moments) if it.digest and not agrees(it)]
