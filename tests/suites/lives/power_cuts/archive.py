"""Stores the recording of a member, so that a seed repeats a cut.

The file is compressed with xz. It has one line of JSON, and then the blocks that this line refers
to by their position. The disks of the member's peers are not stored.
"""

import json
import lzma

from .files import BLOCK, File, NameChange
from .load import Write
from .recording import Recording


def save(recording, path):
    files = list(dict.fromkeys(change.file for change in recording.names))
    positions = {}

    def encode(file):
        return file.lengths, [(number, when, positions.setdefault(content, len(positions)))
                              for number, versions in file.blocks.items()
                              for when, content in versions]

    index = {"history": [(write.sent, write.changes, write.value.decode("latin-1"))
                         for write in recording.history],
             "names": [(change.when, change.old, change.new, files.index(change.file))
                       for change in recording.names],
             "files": list(map(encode, files)),
             "moments": recording.moments, "start": recording.start, "end": recording.end}
    with lzma.open(path, "wb", preset=9) as archive:
        archive.write(json.dumps(index).encode() + b"\n" + b"".join(positions))


def load(path):
    with lzma.open(path) as archive:
        index, blocks = json.loads(archive.readline()), archive.read()

    def decode(lengths, versions):
        file = File()
        file.lengths = lengths
        for number, when, position in versions:
            content = blocks[position * BLOCK:(position + 1) * BLOCK]
            file.blocks.setdefault(number, []).append((when, content))
        return file

    files = [decode(*file) for file in index["files"]]
    history = [Write(sent, changes, value.encode("latin-1"))
               for sent, changes, value in index["history"]]
    names = [NameChange(when, old, new, files[number]) for when, old, new, number in index["names"]]
    return Recording(history, names, index["moments"], index["start"], index["end"], peers=[])
