"""Damages the files of a stopped member.

Each function takes the member directory and a random generator. It raises one of NOTHING_TO_DAMAGE
if an earlier fault has already destroyed what it needs.
"""

import os
import struct

from clients import VALUE

NOTHING_TO_DAMAGE = (FileNotFoundError, IndexError, struct.error)
PAGE_SIZE = 4096
BRANCH, LEAF = 1, 2
UNUSED = bytes(256 << 10)


def used_part(file):
    """A WAL file is mostly preallocated space. No damage is as long as one of these chunks."""
    chunks = []
    with open(file, "rb") as opened:
        while (chunk := opened.read(len(UNUSED))) and chunk != UNUSED:
            chunks.append(chunk)
    return b"".join(chunks)


def _overwrite(file, offset, data):
    with open(file, "r+b") as opened:
        opened.seek(offset)
        opened.write(data)


def _leaves_below(database, page):
    """Returns the offsets of the leaf pages of a tree. rescue/etcd/bolt/FORMAT.md has the layout."""
    start = page * PAGE_SIZE
    flags, count = struct.unpack_from("<HH", database, start + 8)
    if flags != BRANCH:
        return [start] if flags == LEAF else []
    children = (struct.unpack_from("<Q", database, start + 24 + 16 * i)[0] for i in range(count))
    return [leaf for child in children for leaf in _leaves_below(database, child)]


def _key_leaves(member):
    """Returns the offsets of the leaf pages of the bucket `key`."""
    database = (member / "snap/db").read_bytes()
    meta = max((0, PAGE_SIZE), key=lambda at: struct.unpack_from("<Q", database, at + 64)[0])
    root, = struct.unpack_from("<Q", database, meta + 32)
    for leaf in _leaves_below(database, root):
        count, = struct.unpack_from("<H", database, leaf + 10)
        for element in range(leaf + 16, leaf + 16 + 16 * count, 16):
            _, distance, length, _ = struct.unpack_from("<4I", database, element)
            name = element + distance
            if database[name:name + length] == b"key":
                bucket, = struct.unpack_from("<Q", database, name + length)
                return _leaves_below(database, bucket)
    return []


def _last_wal(member):
    return sorted(member.glob("wal/*.wal"))[-1]


def _value_offsets(wal):
    return [found.start() for found in VALUE.finditer(wal)]


def zero_a_page(member, chance):
    _overwrite(member / "snap/db", chance.choice(_key_leaves(member)), bytes(PAGE_SIZE))


def zero_the_first_page(member, _chance):
    _overwrite(member / "snap/db", _key_leaves(member)[0], bytes(PAGE_SIZE))


def truncate_database(member, chance):
    os.truncate(member / "snap/db", chance.choice(_key_leaves(member)))


def empty_database(member, _chance):
    os.truncate(member / "snap/db", 0)


def delete_database(member, _chance):
    (member / "snap/db").unlink()


def change_wal_tail(member, chance):
    file = _last_wal(member)
    _overwrite(file, chance.choice(_value_offsets(used_part(file))[-3:]) + 20, b"X")


def tear_wal(member, _chance):
    """The disk had not stored the last records that it acknowledged."""
    file = _last_wal(member)
    wal = used_part(file)
    first_lost_value = _value_offsets(wal)[-4]
    record = 0
    while True:
        length, = struct.unpack_from("<I", wal, record)
        end = record + 8 + (length + 7) // 8 * 8
        if end >= first_lost_value:
            break
        record = end
    _overwrite(file, record, bytes(len(wal.rstrip(b"\0")) - record))


def delete_wal(member, _chance):
    _last_wal(member).unlink()


def delete_raft_snapshots(member, _chance):
    files = list(member.glob("snap/*.snap"))
    if not files:
        raise FileNotFoundError("there is no .snap file")
    for file in files:
        file.unlink()


BY_NAME = {
    "page": zero_a_page,
    "first-page": zero_the_first_page,
    "db-truncated": truncate_database,
    "db-empty": empty_database,
    "db-missing": delete_database,
    "wal-tail": change_wal_tail,
    "wal-torn": tear_wal,
    "wal-missing": delete_wal,
    "snap-missing": delete_raft_snapshots,
}
