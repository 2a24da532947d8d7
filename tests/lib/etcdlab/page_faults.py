"""Storage faults in the pages that hold a database's keys. etcd starts with many of them."""

import collections
import struct

from . import bolt, wal

PAGE = 4096
KINDS = ("value-bit", "name-bit", "revision-bit", "header-bit", "count-bit", "element-bit",
         "zero-sector", "zero-page", "stale-page", "misdirected-page")
Record = collections.namedtuple("Record", "page at raw key value")  # `at` is the offset of `raw`


class Pages:
    """Where the current records of an intact database are."""

    def __init__(self, path):
        backend = bolt.Backend(path)
        self.data, self.nodes, self.current = bytes(backend.data), {}, {}
        self.used_bytes = backend.meta.high_water_mark * PAGE
        buckets = {key: value for _, _, key, value in self._walk(backend.meta.root)}
        self.nodes.clear()
        for page, at, revision, raw in self._walk(struct.unpack_from("<Q", buckets[b"key"])[0]):
            key = wal.first(raw, 1)
            self.current[key] = Record(page, at, raw, key, wal.first(raw, 5))
            if len(revision) > 17 or not key:
                del self.current[key]

    def _walk(self, page):
        _, flags, count, overflow = struct.unpack_from("<QHHI", self.data, page * PAGE)
        self.nodes[page] = count, overflow
        for at in range(page * PAGE + 16, page * PAGE + 16 + 16 * count, 16):
            if flags == 1:
                yield from self._walk(struct.unpack_from("<8xQ", self.data, at)[0])
                continue
            offset, key_size, size = struct.unpack_from("<4xIII", self.data, at)
            start = at + offset + key_size
            yield page, start, self.data[at + offset:start], self.data[start:start + size]

    def records(self):
        return {key: record.raw for key, record in self.current.items()}

    def draw_fault(self, kind, draw, earlier):
        """Returns an offset, and the bytes to write there. `earlier` is an older content of the file."""
        def flip(start, size, bits=8):
            at = start + draw.randrange(size)
            return at, bytes([self.data[at] ^ 1 << draw.randrange(bits)])

        records, node = list(self.current.values()), draw.choice(sorted(self.nodes))
        pages = [(first + n) * PAGE for first, (_, overflow) in self.nodes.items() for n in range(overflow + 1)]
        record, page, other = draw.choice(records), draw.choice(pages), draw.choice(pages)
        by_size = draw.choices(records, [len(it.value) for it in records])[0]
        name_at = record.at + record.raw.index(record.key)
        return {"value-bit": flip(by_size.at + by_size.raw.index(by_size.value), len(by_size.value)),
                "name-bit": flip(name_at, len(record.key)),
                "revision-bit": draw.choice((flip(record.at - 17, 17), flip(name_at + len(record.key), 8))),
                "header-bit": flip(node * PAGE, 16),
                "count-bit": flip(node * PAGE + 10, 1, bits=3),
                "element-bit": flip(node * PAGE + 16, 16 * self.nodes[node][0]),
                "zero-sector": (page + 512 * draw.randrange(8), bytes(512)),
                "zero-page": (page, bytes(PAGE)),
                "stale-page": (page, earlier[page:page + PAGE].ljust(PAGE, b"\0")),
                "misdirected-page": (page, self.data[other:other + PAGE])}[kind]


def overwrite(path, at, data):
    with open(path, "r+b") as file:
        file.seek(at)
        file.write(data)


def replace_in_record(path, key, old, new):
    record = Pages(path).current[key]
    overwrite(path, record.at + record.raw.index(old), new)


def lose_page_of(path, key):
    overwrite(path, Pages(path).current[key].page * PAGE, bytes(PAGE))
