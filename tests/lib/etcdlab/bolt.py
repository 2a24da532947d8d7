"""An independent look into a backend (bbolt file), without any of the product's code. Reads only.
Layout: bbolt internal/common/{page,meta,bucket,inode}.go; summary in rescue/etcd/bolt/FORMAT.md."""

import functools
import json
import mmap
import struct

from . import Unreadable

_MAGIC = 0xED0CDAED
_PAGE, _META = struct.Struct("<QHHI"), struct.Struct("<IIIIQQQQQQ")
_BRANCH_ELEMENT, _LEAF_ELEMENT = struct.Struct("<IIQ"), struct.Struct("<IIII")
_BRANCH, _LEAF, _META_PAGE, _FREELIST = 0x01, 0x02, 0x04, 0x10
_SUB_BUCKET = 0x01
NO_FREELIST = 0xFFFFFFFFFFFFFFFF


def _fnv1a(data):
    value = 0xCBF29CE484222325
    for byte in data:
        value = (value ^ byte) * 0x100000001B3 & 0xFFFFFFFFFFFFFFFF
    return value


class Meta:
    def __init__(self, data):
        (self.magic, self.version, self.page_size, _, self.root, _, self.freelist, self.high_water_mark,
         self.transaction, self.checksum) = _META.unpack_from(data)
        self.valid = (self.magic == _MAGIC and self.version == 2 and
                      _fnv1a(data[:_META.size - 8]) == self.checksum)


def newest_meta(data):
    """Returns the meta page that bbolt would choose. Its `slot` is its page number."""
    def read(at):
        return Meta(data[at + _PAGE.size:at + _PAGE.size + _META.size].ljust(_META.size, b"\0"))

    first = read(0)
    page_sizes = [first.page_size] if first.valid else [1024 << shift for shift in range(7)]
    metas = [first, max(map(read, page_sizes), key=lambda meta: meta.valid)]
    for slot, meta in enumerate(metas):
        meta.slot = slot
    if not any(meta.valid for meta in metas):
        raise Unreadable("no meta page is valid")
    return max((meta for meta in metas if meta.valid), key=lambda meta: meta.transaction)


def empty_file(page_size):
    """Returns a new database. bbolt keeps the page size of a file that exists."""
    def meta(transaction):
        fields = _META.pack(_MAGIC, 2, page_size, 0, 3, 0, 2, 4, transaction, 0)[:-8]
        return _PAGE.pack(transaction, _META_PAGE, 0, 0) + fields + _fnv1a(fields).to_bytes(8, "little")

    pages = (meta(0), meta(1), _PAGE.pack(2, _FREELIST, 0, 0), _PAGE.pack(3, _LEAF, 0, 0))
    return b"".join(page.ljust(page_size, b"\0") for page in pages)


@functools.lru_cache(maxsize=10000)
def _decode_page(page):
    """Returns the children of a branch, and (flags, key, value) for each element of a leaf."""
    _, flags, count, _ = _PAGE.unpack_from(page)
    if flags not in (_BRANCH, _LEAF):
        raise Unreadable("a page with the flags %#x is in a tree" % flags)
    places = range(_PAGE.size, _PAGE.size + count * _LEAF_ELEMENT.size, _LEAF_ELEMENT.size)
    if flags == _BRANCH:
        return [_BRANCH_ELEMENT.unpack_from(page, at)[2] for at in places], []
    elements = []
    for at in places:
        kind, position, key_size, value_size = _LEAF_ELEMENT.unpack_from(page, at)
        value_at = at + position + key_size
        if key_size == 0 or value_at + value_size > len(page):
            raise Unreadable("an element has no key, or reaches past its page")
        elements.append((kind, page[at + position:value_at], page[value_at:value_at + value_size]))
    return [], elements


class Backend:
    """The newest valid state of a file, which is given by its path or as bytes."""

    def __init__(self, source):
        if isinstance(source, bytes):
            self.data = source
        else:
            with open(source, "rb") as file:
                self.data = mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ)
        self.meta = newest_meta(self.data)
        self.pages = {}  # {bucket: its pages}, of the buckets that were read. The root's name is empty.

    def _page(self, number, used):
        size = self.meta.page_size
        found, _, _, overflow = _PAGE.unpack_from(self.data, number * size)
        end = number + overflow + 1
        if found != number or number in used or end > min(self.meta.high_water_mark, len(self.data) // size):
            raise Unreadable("page %d is misplaced" % number)
        used.update(range(number, end))
        return self.data[number * size:end * size]

    def _elements(self, name, root, inline_page=None):
        """Returns (flags, key, value) for each element of a bucket, in the order of its tree."""
        used = self.pages[name] = set()
        elements, pending = [], [root]
        try:
            while pending:
                number = pending.pop()
                children, found = _decode_page(inline_page if root == 0 else self._page(number, used))
                if root == 0 and children:
                    raise Unreadable("an inline bucket has a branch page")
                elements += found
                pending += reversed(children)
        except (struct.error, OverflowError):
            raise Unreadable("a page of the bucket %r is beyond the end" % name) from None
        return elements

    def _headers(self):
        elements = self._elements("", self.meta.root)
        if not all(kind & _SUB_BUCKET for kind, _, _ in elements):
            raise Unreadable("the root page holds something other than buckets")
        return {key.decode("latin-1"): value for _, key, value in elements}

    def _bucket(self, name, header):
        """Returns {key: value}. etcd nests no buckets."""
        elements = self._elements(name, int.from_bytes(header[:8], "little"), header[16:])
        records = {key: value for _, key, value in elements}
        if len(records) < len(elements) or list(records) != sorted(records):
            raise Unreadable("the keys of the bucket %r are out of order" % name)
        return records

    def levels(self, name):
        """Returns the height of the tree of a bucket that is not inline."""
        level, count = [int.from_bytes(self._headers()[name][:8], "little")], 0
        while level:
            level, count = _decode_page(self._page(level[0], set()))[0], count + 1
        return count

    def buckets(self):
        """{name: {key: value}}"""
        return {name: self._bucket(name, header) for name, header in self._headers().items()}

    def bucket(self, name):
        """One bucket's {key: value}; empty when there is none."""
        header = self._headers().get(name)
        return {} if header is None else self._bucket(name, header)


def consistent_index(meta_bucket):
    return int.from_bytes(meta_bucket.get(b"consistent_index", b"\0"), "big")


def members(members_bucket):
    """{ID in hex: the member as JSON says it}"""
    return {key.decode(): json.loads(value) for key, value in members_bucket.items()}


def revision(key_bucket):
    """The highest revision in the bucket `key`."""
    return max((int.from_bytes(key[:8], "big") for key in key_bucket), default=1)
