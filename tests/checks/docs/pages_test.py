#!/usr/bin/env python3
"""Holds what the README, the manual and the guides say against what is there: links, commands and options of etcd-rescue and of this
repository's own programs, files, jobs, versions and error codes. People paste these lines while their cluster is down.
Links and line lengths are checked in every Markdown file of the project.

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

from errors_in_source import find_codes

REPOSITORY = os.path.realpath(os.path.join(os.path.dirname(os.path.realpath(__file__)), "..", "..", ".."))
PAGES = ["README.md", "rescue/manual/*.md", "image/guides/*.md"]
ALL_PAGES = ["*.md", *(top + "/**/*.md" for top in (".ci", ".github", "image", "initramfs", "rescue", "tests", "tui"))]
ERRORS = "rescue/manual/errors.md"
LONGEST_README = 130   # lines: it is read in a hurry
LONGEST_LINE = 100
# Lines that cannot be wrapped: a single link, a heading that quotes a message of etcd, and a table row
# with a command of image/ that people paste.
UNBREAKABLE = re.compile(r"\s*(?:[-*] |\d+\. )?(?:\(?!?\[[^]]*\]\(\S+\)[.,;:)]*|\[[^]]+\]: \S+|<?https?://\S+)|#+ `[^`]+`"
                         r"|\| [^|]+ \| `image/[^`]+` \|")
OURS = re.compile(r"(?:\.ci|image|initramfs|rescue|tests|tui)/[\w./-]*\w")
NOT_IN_A_CLONE = {"image/keys"}   # image/build makes it
NAMED_WORDS = {"image/export", "tests/run"}   # every word that they take is in their --help
# Options that the manual names without their program: of etcd, the API server, K3s and rescue-client.
OF_OTHERS = {"--force-new-cluster", "--initial-cluster", "--v2-deprecation", "--encryption-provider-config", "--insecure",
             "--quota-backend-bytes", "--enable-v2", "--skip-hash-check", "--initial-advertise-peer-urls",
             "--listen-peer-urls", "--max-learners", "--auto-tls", "--config-file",
             "--cluster-reset", "--cluster-reset-restore-path", "--cluster-init", "--server", "--node-ip",
             "--etcd-s3", "--ignore-lease", "--ignore-value"}


def read(path: str) -> str:
    with open(os.path.join(REPOSITORY, path), encoding="utf-8") as file:
        return file.read()


def pages_matching(patterns: list[str]) -> list[str]:
    return [page for pattern in patterns for page in sorted(glob.glob(pattern, root_dir=REPOSITORY, recursive=True))]


def classified_lines(text: str) -> Iterator[tuple[str, bool]]:
    """Yields each line, and whether it belongs to a code block. In a list item, a block is indented further."""
    is_fenced = is_indented = False
    follows_break = True
    item_indents = [0]
    for line in text.splitlines():
        indent = len(line) - len(line.lstrip())
        is_fence = line.lstrip().startswith("```")
        if line.strip() and not is_fenced:
            while indent < item_indents[-1]:
                item_indents.pop()
            is_indented = indent >= item_indents[-1] + 4 and (follows_break or is_indented)
            if not is_indented and (item := re.match(r" *(?:[-*]|\d+\.) +", line)):
                item_indents.append(item.end())
        yield line, is_fence or is_fenced or is_indented
        is_fenced ^= is_fence
        follows_break = not line.strip() or line.startswith("#")


def prose(text: str) -> str:
    return "\n".join("" if is_code else line for line, is_code in classified_lines(text))


def long_lines(text: str) -> Iterator[str]:
    for number, line in enumerate(prose(text).splitlines(), 1):
        if len(line) > LONGEST_LINE and not UNBREAKABLE.fullmatch(line):
            yield f"line {number} has {len(line)} columns, and the limit is {LONGEST_LINE}"


def wrong_links(page: str) -> Iterator[str]:
    text = re.sub(r"`[^`]*`", "", prose(read(page)))
    labels = dict(re.findall(r"^\[([^]]+)\]: (\S+)$", text, re.MULTILINE))
    yield from (f"[{label}] is not defined" for label in re.findall(r"\]\[([^]]+)\]", text) if label not in labels)
    for link in [*re.findall(r"\]\(([^)\s]+)\)", text), *labels.values()]:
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
    """The words of each command in code blocks and in `code`."""
    # A prompt, or the label of a command in the program's output.
    lines = [re.sub(r"^((\$|root@\S+#) (sudo )?|(\w+ +|on \S+: )(?=etcd-rescue ))", "", line.strip())
             for line, is_code in classified_lines(text.replace("\\\n", "")) if is_code and "```" not in line]
    for code in itertools.chain(lines, *(re.findall(r"`([^`]+)`", part) for part in (prose(text), *lines))):
        # rescue-client's console command is a command of its own.
        code = re.sub(r'"exec:(image/[^"]+)"(.*)', r"ADDRESS\2; \1", code)
        for part in re.split(r"(?:^|\s)#\s.*|&&|[|;()<>]", code):
            # Talos wants commas between the words.
            words = re.split(r"[\s,]+", re.sub(r"^(command:|image/workshop) ", "", part.strip()))
            # What ssh, ctr and the like run.
            yield words[next((i for i, word in enumerate(words[:-1]) if word.endswith("/etcd-rescue") and words[i + 1][:1].isalpha()), 0):]


def without_removed_names(text: str) -> str:
    """Drops the first column of the changelog's tables of what no longer exists."""
    return re.sub(r"^\| Removed \|.*\n(?:\|.*\n)+", lambda table: re.sub(r"^\|[^|]*", "", table[0], flags=re.MULTILINE),
                  text, flags=re.MULTILINE)


def wrong_command(program: str, words: list[str]) -> str:
    """What is wrong with a command of ours; nothing about those of others."""
    if os.path.basename(words[0]) == "etcd-rescue":
        words = words[1:]
        if words and words[0] not in ["help", "--help", "--help-all", "--version", *commands(program)]:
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
            yield from (f"no command has {word}" for word in words if word.startswith("--") and word.removesuffix(":") not in known)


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


def wrong_error_codes(text: str) -> Iterator[str]:
    """An entry is a list item that starts with its codes. The last section lists overrides, not errors."""
    entries = re.findall(r"^- ((?:`[\w-]+`,\s+)*`[\w-]+`):\s+\S", text.partition("\n## What can be accepted")[0], re.MULTILINE)
    listed = [code for entry in entries for code in re.findall(r"`([\w-]+)`", entry)]
    in_source = find_codes(REPOSITORY)
    yield from (f"{code} of {in_source[code]} is missing" for code in sorted(in_source.keys() - listed))
    yield from (f"{code} is not in the source" for code in listed if code not in in_source)
    yield from (f"{code} is listed twice" for code in sorted(set(listed)) if listed.count(code) > 1)


def main(program: str) -> int:
    program = os.path.abspath(program)
    pages = pages_matching(ALL_PAGES)
    problems = [f"{page}: {problem}" for page in pages for problem in (*wrong_links(page), *long_lines(read(page)))]
    problems += [f"{ERRORS}: {problem}" for problem in wrong_error_codes(read(ERRORS))]
    for page in pages_matching(PAGES):
        text = without_removed_names(read(page))
        found = [*wrong_jobs(program, text), *wrong_versions(program, text)]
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
