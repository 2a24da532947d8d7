#!/usr/bin/env python3
"""Holds what the README, the manual and the guides say against what is there: links, commands and options of etcd-rescue and of this
repository's own programs, files, jobs, versions. People paste these lines while their cluster is down.

usage: pages_test.py ETCD-RESCUE
"""
import functools
import glob
import itertools
import os
import re
import subprocess
import sys
from collections.abc import Iterator

REPOSITORY = os.path.realpath(os.path.join(os.path.dirname(os.path.realpath(__file__)), "..", ".."))
PAGES = ["README.md", "rescue/manual/*.md", "image/guides/*.md"]
LONGEST_README = 130   # lines: it is read in a hurry
OURS = re.compile(r"(?:\.ci|image|initramfs|rescue|tests|tui)/[\w./-]*\w")
NOT_IN_A_CLONE = {"image/keys"}   # image/build makes it
NAMED_WORDS = {"image/export", "tests/run"}   # every word that they take is in their --help
# Options that the manual names without their program: of etcd, the API server and rescue-client.
OF_OTHERS = {"--force-new-cluster", "--initial-cluster", "--v2-deprecation", "--encryption-provider-config", "--insecure",
             "--quota-backend-bytes", "--enable-v2", "--skip-hash-check"}


def read(path: str) -> str:
    with open(os.path.join(REPOSITORY, path), encoding="utf-8") as file:
        return file.read()


def prose(text: str) -> str:
    return re.sub(r"^    .*$", "", text, flags=re.MULTILINE)


def wrong_links(page: str) -> Iterator[str]:
    for link in re.findall(r"\]\(([^)\s]+)\)", prose(read(page))):
        name, _, anchor = link.partition("#")
        target = os.path.normpath(os.path.join(os.path.dirname(page), name)) if name else page
        if "://" in link:
            continue
        if not os.path.exists(os.path.join(REPOSITORY, target)):
            yield f"{link} leads nowhere"
        elif anchor:
            # As GitHub makes them.
            headings = re.findall(r"^#+ (.+)$", prose(read(target)), re.MULTILINE)
            if anchor not in {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}:
                yield f"{link} leads to no heading"


@functools.cache
def said(*command: str) -> str:
    return subprocess.run(command, cwd=REPOSITORY, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, check=True).stdout


def commands(program: str) -> list[str]:
    return re.findall(r"^  ([a-z][a-z-]*) ", said(program, "--help-all"), re.MULTILINE)


def options(program: str, *command: str) -> set[str]:
    return set(re.findall(r"^  (?:-\w,)?(--[a-z][a-z0-9-]*)", said(program, *command, "--help-all"), re.MULTILINE))


def typed(text: str) -> Iterator[list[str]]:
    """The words of each command in indented lines and in `code`."""
    lines = re.findall(r"^    (.*)$", text.replace("\\\n", ""), re.MULTILINE)
    for code in itertools.chain(lines, *(re.findall(r"`([^`]+)`", part) for part in (prose(text), *lines))):
        for part in re.split(r"(?:^|\s)#\s.*|&&|[|;()<>]", code):
            # Talos wants commas between the words.
            words = re.split(r"[\s,]+", re.sub(r"^(command:|image/workshop) ", "", part.strip()))
            # What ssh, ctr and the like run.
            yield words[next((i for i, word in enumerate(words[:-1]) if word.endswith("/etcd-rescue") and words[i + 1][:1].isalpha()), 0):]


def wrong_command(program: str, words: list[str]) -> str:
    """What is wrong with a command of ours; nothing about those of others."""
    if os.path.basename(words[0]) == "etcd-rescue":
        words = words[1:]
        if words and words[0] not in ["help", *commands(program)]:
            return "there is no such command"
    named = {word.partition("=")[0] for word in words if re.match("--[a-z]", word)}
    known = named
    if words[:2] == ["snapshot", "missing"]:   # one of etcd's error messages
        return ""
    if words and words[0] in commands(program):
        known = options(program, *words[:2 if words[0] == "snapshot" else 1])
    elif words and OURS.fullmatch(words[0]) and words[0] not in NOT_IN_A_CLONE:
        path = os.path.join(REPOSITORY, words[0])
        if not os.path.exists(path):
            return "there is no such file"
        if len(words) > 1:
            known = set(re.findall(r"[\w-]+", said(path, "--help")))
        if words[0] in NAMED_WORDS:
            named |= {word for word in words[1:] if word.isalnum()}
    return ", ".join(f"{word} is unknown" for word in sorted(named - known))


def wrong_options(program: str, text: str) -> Iterator[str]:
    """Of those that stand alone."""
    known = OF_OTHERS.union(options(program, "snapshot", "save"), *(options(program, command) for command in commands(program)))
    for words in typed(text):
        if words[0].startswith("--"):
            yield from (f"no command has {word}" for word in words if word.startswith("--") and word not in known)


def wrong_jobs(program: str, text: str) -> Iterator[str]:
    for job in re.findall(r'^ {4}\{"version".*\}$|`\{"version".*?\}`', text, re.MULTILINE):
        job = job.strip(" `").replace('"UUID"', '"78587c41-ed99-4337-8022-dc28be882f72"')
        done = subprocess.run([program, "run", "--check", "--job", "-"], input=job, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        if done.returncode != 0:
            yield f"{job}: {done.stdout}"


def wrong_versions(program: str, text: str) -> Iterator[str]:
    version = said(program, "--version").split()[1]
    for named in re.findall(r"(?:etcd-rescue[-_:]|image/release )(\d+\.\d+\.\d+)", text):
        if named != version:
            yield f"this is version {version}, not {named}"
    minors = [int(minor) for minor in re.findall(r"\{30(\d\d), BootRule", read("rescue/etcd/inspect/startup_simulator.h"))]
    known = f"3.{minors[0]} to 3.{minors[-1]}"
    # Those that a measurement was made with may be fewer.
    ranges = re.findall(r"etcd (3\.\d+ to 3\.\d+)", text)
    if ranges and known not in ranges:
        yield f"etcd {known} are known, not {', '.join(ranges)}"


def main(program: str) -> int:
    program = os.path.abspath(program)
    pages = [os.path.relpath(path, REPOSITORY) for pattern in PAGES for path in sorted(glob.glob(os.path.join(REPOSITORY, pattern)))]
    problems = []
    for page in pages:
        text = read(page)
        found = [*wrong_links(page), *wrong_jobs(program, text), *wrong_versions(program, text)]
        found += [f"{' '.join(words)}: {wrong}" for words in typed(text) if (wrong := wrong_command(program, words))]
        if not page.startswith("image/"):   # clouds have options, too
            found += wrong_options(program, text)
        problems += [f"{page}: {problem}" for problem in found]
    if (length := len(read("README.md").splitlines())) > LONGEST_README:
        problems.append(f"README.md: {length} lines are more than {LONGEST_README}")
    print("\n".join(problems) or f"{len(pages)} pages")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
