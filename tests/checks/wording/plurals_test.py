#!/usr/bin/env python3
"""Checks that no message can print "1 entries": a count gets its noun from Plural() in base.h."""
import pathlib
import re
import sys
from collections.abc import Iterator

REPOSITORY = pathlib.Path(__file__).resolve().parents[3]

LITERAL = r'"(?:[^"\\\n]|\\.)*"'
TOKEN = re.compile(rf"//.*|'(?:\\.|[^'\\])'|({LITERAL}(?:\s*{LITERAL})*)")
NOUNS = ("areas attempts candidates changes characters clusters commands copies days "
         "deletions differences digests directories disks elements entries events files hours "
         "iterations keys learners leases lines locations members minutes namespaces objects pages "
         "passes PINs problems records requests revisions seconds Secrets segments signatures slots "
         "snapshots sources threads values voters writes").split()
ADJECTIVES = ("corrupt database deleted delta different etcd key Kubernetes large later live LUKS "
              "membership more new newer old other overflow Raft recent separate such usual voting "
              "WAL wrong").split()
# After these words, the number is a large limit, or the subject of a verb.
NOT_A_COUNT = r"(?<!more than )(?<!entry )(?<!revision )(?<!meta page )"
COUNTED = re.compile(rf"{NOT_A_COUNT}\{{\d?\}}(?: (?:{'|'.join(ADJECTIVES)}))* (?:{'|'.join(NOUNS)})\b"
                     r"(?! --| to it)|[a-z]\(s\)")
# This text is part of a plan's fingerprint, so it must not change.
STORED = "{} of the {} records of {} at transaction"
OWN_SUFFIX = re.compile(r'\? "" : "s"|\? "s" : ""')


def faults(source: str) -> Iterator[tuple[int, str]]:
    """Yields the offset and the text of each plural that does not come from Plural()."""
    for token in TOKEN.finditer(source):
        text = "".join(part[1:-1] for part in re.findall(LITERAL, token[1] or ""))
        if text.startswith(STORED):
            continue
        for counted in COUNTED.finditer(text):
            yield token.start(), counted[0]
    for suffix in OWN_SUFFIX.finditer(source):
        yield suffix.start(), suffix[0]


def main() -> int:
    for wrong in ('"{} entries"', '"has {} WAL "\n  "entries"', '"page(s)"', 'n == 1 ? "" : "s"'):
        assert list(faults(wrong)), f"the check misses {wrong}"
    paths = [path for top in ("rescue", "tui") for path in sorted((REPOSITORY / top).rglob("*"))
             if path.suffix in (".cc", ".h") and "_test" not in path.name]
    assert paths, "no source files were found"
    has_failed = False
    for path in paths:
        source = path.read_text(encoding="utf-8")
        for offset, text in faults(source):
            line = source.count("\n", 0, offset) + 1
            print(f"{path.relative_to(REPOSITORY)}:{line}: use Plural() for: {text}")
            has_failed = True
    return 1 if has_failed else 0


if __name__ == "__main__":
    sys.exit(main())
