"""Compares what etcd serves with the history of acknowledged writes."""

import collections
import dataclasses

from etcdlab.folder import without_trailing_zeros

from .files import BLOCK
from .load import GRANTED, write_number


@dataclasses.dataclass
class Comparison:
    is_prefix: bool  # It is exactly the state after some write that is not older than the window.
    harmed: set  # keys and leases that are missing, corrupt, revived or older than the window
    recoverable: set  # those of them for which a right value is complete on the disk
    corrupt: set  # those of them whose value was never written

    def __str__(self):
        return (f"{len(self.harmed)} keys are wrong, {len(self.corrupt)} of them corrupt, and "
                f"{len(self.recoverable)} have a right value on the disk: {sorted(self.harmed)[:4]}")


def read_contents(directory):
    """Returns the content of each file, without the zeros and fillers that make up most of a WAL."""
    return [without_trailing_zeros(path.read_bytes()).replace(b"c" * BLOCK, b"")
            for path in directory.glob("member/*/*")]


def _is_prefix(state, history, durable):
    differing = set(state)
    for number, write in enumerate(history):
        for key, value in write.changes.items():
            if state.get(key) == value:
                differing.discard(key)
            else:
                differing.add(key)
        if not differing and number >= durable:
            return True
    return False


def compare(state, history, durable, contents):
    """`durable` is the last write before the window, and `contents` is from read_contents."""
    allowed = collections.defaultdict(lambda: {None})
    for number, write in enumerate(history):
        for key, value in write.changes.items():
            allowed[key] = {value} if number <= durable else allowed[key] | {value}
    harmed = {key for key in state.keys() | allowed.keys() if state.get(key) not in allowed[key]}

    def is_on_disk(value):
        return value not in (None, GRANTED) and any(
            history[write_number(value)].value in content for content in contents)

    written = {value for write in history for value in write.changes.values()}
    return Comparison(
        is_prefix=_is_prefix(state, history, durable), harmed=harmed,
        recoverable={key for key in harmed if any(map(is_on_disk, allowed[key]))},
        corrupt={key for key, value in state.items() if value not in written})
