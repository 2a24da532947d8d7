"""Asks git which lines of C++ are new."""

import glob
import os
import re
import subprocess

EVERY_LINE = [1, 10**9]
# A change in these lines alone cannot cause a finding.
NOT_CODE = re.compile(r"\s*(#include .*|//(?!.*NOLINT).*)?$")


def git(repository, *arguments):
    command = ["git", "-C", repository, "-c", "core.quotePath=false", *arguments]
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, errors="replace").stdout


def last_release(repository):
    """The newest commit that tests/released has a record of. In a shallow clone without one, the oldest commit."""
    releases = tuple(os.path.basename(path).split(".")[0] for path in glob.glob(os.path.join(repository, "tests/released/*.tar.xz")))
    history = git(repository, "rev-list", "--first-parent", "HEAD").split()
    return next((commit for commit in history if commit.startswith(releases)), history[-1])


def changed_lines(repository, since):
    """{path: [[first, last], ...]} for the working tree, including untracked files. A file that was moved is not new."""
    changes = {}
    diff = git(repository, "diff", "--unified=0", "--find-renames=30%", "--no-color", "--no-ext-diff", "--no-prefix", since, "--", "*.cc", "*.h")
    for section in re.split(r"^diff --git .*\n", diff, flags=re.MULTILINE)[1:]:
        header, *hunks = re.split(r"^@@ -\S+ \+", section, flags=re.MULTILINE)
        for hunk in hunks:
            position, *lines = hunk.splitlines()
            added = [line[1:] for line in lines if line.startswith("+")]
            if not all(NOT_CODE.match(line) for line in added):
                first = int(re.match(r"\d+", position)[0])
                path = re.search(r"^\+\+\+ (.*?)\t?$", header, re.MULTILINE)[1]
                changes.setdefault(path, []).append([first, first + len(added) - 1])
    for path in git(repository, "ls-files", "--others", "--exclude-standard", "*.cc", "*.h").splitlines():
        changes[path] = [EVERY_LINE]
    return changes
