#!/usr/bin/env python3
"""Checks that every error that the rescue image can show names a step that is possible there, or in the cloud.

Each code in the agent's source needs a row in image_hints.cc. Neither a row's step, nor an error's own hint that the row
keeps, may ask for a shell, unless it also names the machine that has one.
"""
import fnmatch
import os
import re
import sys
from collections.abc import Iterator

from errors_in_source import STRING, find_codes

REPOSITORY = os.path.realpath(os.path.join(os.path.dirname(os.path.realpath(__file__)), "..", "..", ".."))
TABLE = "rescue/repair/report/image_hints.cc"
# The image has no toolbox. Of live/, the store reader passes its errors on to the agent.
NOT_IN_THE_IMAGE = re.compile(r"rescue/(programs/toolbox|live/(?!store_reader|network)|advice/causes/may_rejoin|advice/causes/rejoin)")
# These are findings of an inspection or of a header check, and never the reason why a command fails.
ONLY_FINDINGS = {"alarm-corrupt", "alarm-in-log", "alarm-nospace", "auth-enabled", "copies-differ", "copy-damaged",
                 "downgrade-in-progress", "entries-above-commit", "epoch-game", "interrupted-write", "lost-learners",
                 "lost-unstarted", "members-disagree", "no-integrity", "tail-only-in-log", "v2-keys", "writes-in-doubt",
                 "failed-guards"}
NEEDS_SHELL = re.compile(
    r"`|\b(run (plan|apply|undo|verify|inspect|diagnose|the \w+ command|as root)|(this|the) command|free (some|up)|move \S+ away|"
    r"dmesg|ddrescue|modprobe|u?mount|dmsetup|cryptsetup|e2fsck|mdadm|sfdisk|blockdev|etcdctl|kubectl|systemctl|curl|tpm2_\w+|"
    r"install|(stop|start) etcd|mkdir|cp|mv|rm)\b", re.IGNORECASE)
NAMES_MACHINE = re.compile(r"Linux (VM|machine)|workstation")
JOINED_STRINGS = rf"(?:{STRING}\s*)+"


def joined(literals: str) -> str:
    return "".join(part[1:-1] for part in re.findall(STRING, literals))


def read(path: str) -> str:
    with open(os.path.join(REPOSITORY, path), encoding="utf-8") as file:
        return re.sub(r"^\s*//.*$", "", file.read(), flags=re.MULTILINE)


def read_rows() -> list[tuple[list[str], str, str]]:
    by_hand = re.search(rf"kMakeRoomByHand =\s*({JOINED_STRINGS})", read("rescue/repair/report/disk_preparation.h"))[1]
    table = read(TABLE).replace("kMakeRoomByHand", by_hand)
    rows = re.findall(rf"\{{({JOINED_STRINGS}),\s*(kKeep|kReplace|kElsewhere),\s*({JOINED_STRINGS})\}}", table)
    return [(joined(codes).split(), own, joined(step)) for codes, own, step in rows]


def asks_for_shell(hint: str) -> bool:
    return bool(NEEDS_SHELL.search(hint)) and not NAMES_MACHINE.search(hint)


def call_arguments(text: str, start: int) -> list[str]:
    """Splits the rest of a call into its arguments."""
    found, depth = [""], 0
    for token in re.finditer(STRING + "|.", text[start:start + 3000], re.DOTALL):
        depth += (token[0] in "([{") - (token[0] in ")]}")
        if depth < 0:
            break
        if token[0] == "," and depth == 0:
            found.append("")
        else:
            found[-1] += token[0]
    return found


def own_hints(code: str, sources: dict[str, str]) -> Iterator[tuple[str, str]]:
    """Yields the file and the hint of each error with this code, without the parts that only offer options."""
    for name, text in sources.items():
        for match in re.finditer(rf'"{code}",', text):
            hint = "".join(call_arguments(text, match.end())[1:2])
            for constant in re.findall(r"\bk[A-Z]\w+", hint):
                hint += "".join(re.findall(rf"{constant}(?:\[\])? =\s*({JOINED_STRINGS})", text))
            yield name, re.sub(r"\[[^]]*\]", "", joined(hint))


def faults() -> Iterator[str]:
    rows = read_rows()
    sources = {}
    for top in ("rescue", "tui"):
        for directory, _, names in os.walk(os.path.join(REPOSITORY, top)):
            for name in (os.path.relpath(os.path.join(directory, name), REPOSITORY) for name in names):
                if re.search(r"(?<!_test)\.cc$", name) and name != TABLE and not NOT_IN_THE_IMAGE.match(name):
                    sources[name] = read(name)
    codes = {code for code, name in find_codes(REPOSITORY).items()
             if not NOT_IN_THE_IMAGE.match(name) or any(re.search(rf'ErrorKind::k\w+,\s*"{code}"', text) for text in sources.values())}
    print(f"{len(codes)} codes, {len(rows)} rows")
    for patterns, own, step in rows:
        if own != "kElsewhere" and not re.sub(r"\[[^]]*\]", "", step):
            yield f"{patterns[0]}: its row has no step"
        if asks_for_shell(step):
            yield f"{patterns[0]}: its step needs a shell: {step}"
    for code in sorted(codes - ONLY_FINDINGS):
        own = next((own for patterns, own, _ in rows if any(fnmatch.fnmatchcase(code, one) for one in patterns)), None)
        if own is None:
            yield f"{code}: it has no row in {TABLE}"
        for name, hint in own_hints(code, sources) if own == "kKeep" else ():
            if asks_for_shell(hint):
                yield f"{code}: the image keeps this hint of {name}, which needs a shell: {hint}"


if __name__ == "__main__":
    found = list(faults())
    print(*found, sep="\n")
    sys.exit(bool(found))
