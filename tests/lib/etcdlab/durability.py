"""Checks in a command's real system calls that it syncs everything it changes, in the right order.

    subprocess.run([*durability.tracer(trace), program, "apply", ...])
    durability.check_trace(trace)

A file is unsynced from a change of its content or attributes until its fsync. A directory is also
unsynced after a change of its entries. These rules apply to every path:

1. Nothing is unsynced when the command ends.
2. A new file is synced before it gets its final name.
3. Nothing is unsynced before any other rename, and nothing changes until that rename is synced.
4. The undo journal is synced before etcd's files change, and they are synced before it changes.
5. With `is_apply`: the journal exists before an old file changes, only one old file is unsynced at a
   time, and the database's other pages are synced before a meta page is written.
"""

import collections
import os
import re

from . import LabError, check

WRITES = ("write", "writev", "pwrite64", "pwritev", "pwritev2", "ftruncate", "truncate", "fallocate",
          "sendfile", "copy_file_range")
ATTRIBUTES = ("fchmod", "fchmodat", "chmod", "fchown", "fchownat", "chown", "lchown", "utimensat",
              "fsetxattr", "fremovexattr")
KINDS = {
    **dict.fromkeys(WRITES, "write"),
    **dict.fromkeys(ATTRIBUTES, "attributes"),
    **dict.fromkeys(("open", "openat", "openat2"), "create"),
    **dict.fromkeys(("mkdir", "mkdirat"), "mkdir"),
    **dict.fromkeys(("unlink", "unlinkat", "rmdir"), "remove"),
    **dict.fromkeys(("rename", "renameat", "renameat2"), "rename"),
    **dict.fromkeys(("link", "linkat", "symlink", "symlinkat"), "unknown"),
    "fsync": "sync",
}
LINE = re.compile(r"(\d+) +(\w+)\((.*)\) += \d")
# strace -y prints a descriptor with its path. A name may follow, or stand alone.
PATH = re.compile(r'\w+<([^>]*)>(?:, "([^"]*)")?|"([^"]+)"')
NOT_STORED = re.compile(r"/(dev|proc|sys|memfd)\b|[^/]")
META_PAGES_END = 2 * 4096

Call = collections.namedtuple("Call", "kind paths line")


def tracer(trace):
    """Returns the words in front of a command, which must be given absolute paths."""
    return ["strace", "-f", "-qq", "-y", "-s", "0", "--seccomp-bpf", "--successful-only", "-o", trace,
            "-e", "signal=none", "-e", "trace=execve," + ",".join(KINDS)]


def read_calls(trace):
    """Leaves out the programs that the command starts, such as systemctl."""
    programs = []
    with open(trace, errors="replace") as lines:
        for match in filter(None, map(LINE.match, lines)):
            pid, name, arguments = match.groups()
            # A launcher replaces itself with the command.
            if name == "execve" and pid not in programs:
                programs.append(pid)
            if name == "execve" or pid in programs[1:]:
                continue
            is_output = name in WRITES and arguments.startswith(("1<", "2<"))
            if is_output or (KINDS[name] == "create" and "O_CREAT" not in arguments):
                continue
            paths = [os.path.normpath(os.path.join(directory, "" if "xattr" in name else entry) or alone)
                     for directory, entry, alone in PATH.findall(arguments)]
            if name == "copy_file_range":
                del paths[0]  # the source
            if not NOT_STORED.match(paths[0]):
                yield Call(KINDS[name], paths, f"{name}({arguments})")


def _is_journal(path):
    return path.endswith(".journal")


def _is_etcds(path):
    return "/member" in path


def _moved(path, moves):
    return next((new + path.removeprefix(old) for old, new in moves.items()
                 if f"{path}/".startswith(f"{old}/")), path)


class _Rules:
    def __init__(self, is_apply):
        self._is_apply = is_apply
        self._unsynced = set()
        self._touched = set()  # Their attributes have changed, which needs a sync but no order.
        self._new_files = set()
        self._renamed_in = set()  # the directories of the last rename
        self._journal = set()  # the file, and the directories that it was created in

    def _require_synced(self, paths, rule):
        unsynced = sorted(self._unsynced.intersection(paths))
        check(not unsynced, f"rule {rule}: not synced: {', '.join(unsynced)}")

    def _check_order(self, call):
        path = call.paths[0]
        self._require_synced(self._renamed_in, 3)
        self._renamed_in = set()
        if _is_journal(path):
            self._require_synced(filter(_is_etcds, self._unsynced), 4)
        elif _is_etcds(path):
            self._require_synced(self._journal, 4)
            self._journal = set(filter(_is_journal, self._journal))
            check(self._journal or not self._is_apply, "rule 5: there is no undo journal yet")
        if self._is_apply and call.line.startswith("pwrite64") and path not in self._new_files:
            self._require_synced(self._unsynced - self._new_files - {path}, 5)
            offset = int(call.line.rstrip(")").rpartition(" ")[2])
            if path.endswith("/db") and offset < META_PAGES_END:
                self._require_synced([path], 5)

    def _rename(self, call):
        source, target = call.paths
        directories = {os.path.dirname(source), os.path.dirname(target)}
        if source in self._new_files and source.endswith((".new", ".part")):
            self._require_synced([source], 2)
        else:
            self._require_synced(self._unsynced, 3)
            self._renamed_in = directories
        self._unsynced |= directories
        moves = {source: target, target: source} if "EXCHANGE" in call.line else {source: target}
        self._touched = {_moved(path, moves) for path in self._touched}

    def follow(self, call):
        path, parent = call.paths[0], os.path.dirname(call.paths[0])
        check(call.kind != "unknown", "there is no rule for this call yet")
        if self._is_apply and not self._journal and call.line.startswith("utimensat"):
            return  # apply tests its permissions by giving a directory the time that it has.
        if call.kind not in ("sync", "attributes"):
            self._check_order(call)
        if call.kind in ("create", "mkdir", "remove"):
            self._unsynced.add(parent)
        match call.kind:
            case "sync" | "remove":
                self._unsynced.discard(path)
                self._touched.discard(path)
            case "create":
                self._new_files.add(path)
            case "write":
                self._unsynced.add(path)
                if _is_journal(path):
                    self._journal |= {path, parent, os.path.dirname(parent)}
            case "attributes":
                self._touched.add(path)
            case "rename":
                self._rename(call)

    def finish(self):
        self._unsynced |= self._touched
        self._require_synced(self._unsynced, 1)


def find_violation(calls, is_apply=False):
    """Returns the first violation as text, or None."""
    rules = _Rules(is_apply)
    try:
        for call in calls:
            place = call.line
            rules.follow(call)
        place = "the end"
        rules.finish()
    except LabError as error:
        return f"at {place}: {error}"
    return None


def check_trace(trace, is_apply=False):
    """Returns the number of syncs."""
    calls = list(read_calls(trace))
    violation = find_violation(calls, is_apply)
    check(not violation, violation)
    changes = [call for call in calls if call.kind != "sync"]
    check(find_violation(changes), "the trace would also pass without its syncs")
    return len(calls) - len(changes)
