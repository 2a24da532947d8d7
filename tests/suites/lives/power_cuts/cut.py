"""The model: which of the recorded writes are on the disk after a power cut."""

import bisect
import dataclasses

from .files import BLOCK, ZEROS
from .load import STAMP

WINDOWS = (0.1, 0.5, 2.0, 8.0, 30.0)
STYLES = ("delay", "few", "sweep", "journal")
PROMPT_SHARE = 0.97  # of the writes in the style "few"


@dataclasses.dataclass
class Cut:
    at: float
    window: float  # Whatever etcd wrote more than this many seconds earlier is on the disk.
    style: str
    has_remains: bool  # A block that never arrived holds the remains of another file, not zeros.
    boots_first: bool  # etcd tries to start before the rescue.


def choose_cut(recording, draw):
    """Four cuts in ten come just after a rare event."""
    window, style = draw.choice(WINDOWS), draw.choice(STYLES)
    at = draw.uniform(min(recording.start + window, recording.end - 5), recording.end)
    if draw.random() < 0.4:
        kind = draw.choice(sorted({kind for _, kind in recording.moments}))
        moment = draw.choice([when for when, other in recording.moments if other == kind])
        at = draw.uniform(moment, min(moment + window, recording.end))
    return Cut(at, window, style, draw.random() < 0.1, draw.random() < 0.5)


def _until(moment):
    return lambda when: when <= moment


class Outcome:
    """The random choices of one cut."""

    def __init__(self, cut, draw):
        self.cut, self.draw = cut, draw
        self.journal_end = self._some_moment()
        is_ordered = cut.style in ("journal", "sweep")
        self.metadata_arrives = _until(self.journal_end) if is_ordered else self._arrives_in_time

    def _some_moment(self):
        return self.cut.at - self.draw.uniform(0, self.cut.window)

    def _arrives_in_time(self, when):
        is_prompt = self.cut.style == "few" and self.draw.random() < PROMPT_SHARE
        return when <= (self.cut.at if is_prompt else self._some_moment())

    def _newest(self, versions, arrives):
        written = bisect.bisect_right(versions, self.cut.at, key=lambda version: version[0])
        return next((content for when, content in reversed(versions[:written]) if arrives(when)),
                    None)

    def directory(self, names):
        found = {}
        for change in names:
            if change.when <= self.cut.at and self.metadata_arrives(change.when):
                if change.old and found.get(change.old) is change.file:
                    del found[change.old]
                if change.new:
                    found[change.new] = change.file
        return found

    def file(self, file):
        cut = self.cut
        if cut.style == "sweep":
            length_arrives = block_arrives = _until(self._some_moment())
        else:
            length_arrives, block_arrives = self.metadata_arrives, self._arrives_in_time
        length = self._newest(file.lengths, length_arrives)
        allocated_until = self.journal_end if cut.style == "journal" else cut.at
        has_remains = cut.has_remains and cut.style != "sweep"
        blocks = {}
        for number, versions in file.blocks.items():
            if number * BLOCK < length and versions[0][0] <= allocated_until:
                content = self._newest(versions, block_arrives)
                blocks[number] = content or (self.draw.randbytes(BLOCK) if has_remains else ZEROS)
        return length, blocks


def compose(recording, cut, draw):
    """Returns the disk that the cut leaves."""
    outcome = Outcome(cut, draw)
    return {name: outcome.file(file)
            for name, file in sorted(outcome.directory(recording.names).items())}


def last_durable_write(recording, cut):
    """Returns the number of the last write that this member had put into its WAL before the window."""
    segments = {change.file for change in recording.names if (change.new or "").endswith(".wal")}
    return max((int(stamp) for file in segments for versions in file.blocks.values()
                for when, content in versions if when <= cut.at - cut.window
                for stamp in STAMP.findall(content)), default=-1)
