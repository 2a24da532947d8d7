"""Compares what a command printed with what a page shows, apart from what differs in each run."""

import re

from etcdlab.screen_text import lasting_text

# rejoin prints these lines when it waits for kubelet. It is the only waiting message that the pages show.
BACK_OFF = ("  etcd is not running: ", "  `systemctl restart kubelet` skips")
OMISSION = "[...]"
PROGRESS = re.compile(r"[a-z]+ +(\d+ s|\S+: [\d.]+ \w+ of [\d.]+ \w+.*)|  \S.*")

VARIABLE = {
    "TIME": r"(\d{4}-\d\d-\d\d |\d+ [A-Z][a-z]+ )?\d\d:\d\d(:\d\d)?",
    "SIZE": r"[\d.]+ (bytes|[KM]iB)",
    "REVISION": r"\b\d{10,}\b",  # after a bump, which is derived from the clock
    "POSITION": r"(?<=index )\d+|(?<=revision )\d+",  # aging repeats the requests that time out
    "READABLE": r"\d+(?= keys; the database is corrupt)",  # depends on the layout of the pages
    "KEYS": r"(?<=it serves )\d+",  # aging leaves some keys
    "PROCESS": r"(?<=process )\d+",
    "TERM": r"(?<=term )\d+",
    "READABLE": r"\d+(?= keys; the database is corrupt)",  # depends on how etcd has split its pages
    "PAGE": r"(?<=page )[1-9]\d*|(?<=expected to be: )\d+",
}


def without_progress(printed):
    """Returns the text that a page shows: a slow machine prints more progress lines than a fast one."""
    lines = [line.rstrip() for line in lasting_text(printed).splitlines()]
    kept = [line for line in lines if not PROGRESS.fullmatch(line) or line.startswith(BACK_OFF)]
    return "\n".join(kept).strip("\n")


def _words(text):
    # Line breaks move with the length of a number.
    text = " ".join(word for line in text.splitlines() if not line.startswith(BACK_OFF) for word in line.split())
    for name, pattern in VARIABLE.items():
        text = re.sub(pattern, name, text)
    return text


def is_same(printed, shown):
    """Returns whether the page shows this output. A line "[...]" in the page stands for any text."""
    if OMISSION in shown:
        parts = [re.escape(part.strip()) for part in _words(shown).split(OMISSION)]
        return re.fullmatch(".*".join(parts), _words(printed)) is not None
    waits = [{line for line in text.splitlines() if line.startswith(BACK_OFF)} for text in (printed, shown)]
    return _words(printed) == _words(shown) and waits[0] == waits[1]
