"""Decides whether a case may run without namespaces, where it shares the machine's files,
processes and ports."""

import contextlib
import fcntl
import fnmatch
import os
import pathlib

from . import namespaces, process

CASES = pathlib.Path(__file__).resolve().parents[2] / "container.list"
# The program reads these by itself, and would take them for the case's node.
NODE_PATHS = ("/var/lib/etcd", "/etc/etcd", "/etc/default/etcd", "/etc/kubernetes/manifests",
              "/var/lib/rancher", "/var/lib/k0s")


def _is_listed(suite, name):
    patterns = [line for line in CASES.read_text().splitlines() if not line.startswith("#")]
    return any(fnmatch.fnmatchcase(f"{suite}/{name}", pattern) for pattern in patterns)


def _running_etcds():
    for entry in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            # A zombie has no command line.
            if (entry / "comm").read_bytes() == b"etcd\n" and (entry / "cmdline").read_bytes():
                yield f"process {entry.name}"


def admit(suite, name):
    """Raises Skipped unless the case is safe here. Otherwise waits until no other case runs, and
    keeps the others waiting until this process ends."""
    if not _is_listed(suite, name):
        namespaces.require()
    fcntl.flock(process.open_lock("case"), fcntl.LOCK_EX)
    found = [*filter(os.path.exists, NODE_PATHS), *_running_etcds()]
    if found:
        raise namespaces.lack_of_privileges(
            f"this machine has an etcd of its own ({found[0]}), and no namespace can hide it")
