"""Linux namespaces, and what a test does without them. Python 3.11 lacks os.unshare and os.setns."""

import ctypes
import functools
import os
import subprocess

from . import LabError, Skipped

MOUNT, NETWORK, TIME, UTS = 0x00020000, 0x40000000, 0x00000080, 0x04000000
REQUIRED = "ETCD_RESCUE_REQUIRE_PRIVILEGES"

_libc = ctypes.CDLL(None, use_errno=True)


def _check(result):
    if result != 0:
        number = ctypes.get_errno()
        raise OSError(number, os.strerror(number))


def unshare(kinds):
    _check(_libc.unshare(kinds))


def enter(file, kind):
    _check(_libc.setns(file.fileno(), kind))


def add_uptime(seconds):
    """Processes that start from now on see a machine that has booted so much earlier."""
    unshare(TIME)
    with open("/proc/self/timens_offsets", "w", encoding="ascii") as offsets:
        offsets.write(f"monotonic {seconds} 0\n")


@functools.cache
def are_available():
    """Returns whether this process can create namespaces, and mount in them."""
    probe = ["unshare", "--mount", "--net", "--pid", "--fork", "--mount-proc", "true"]
    return subprocess.run(probe, stderr=subprocess.DEVNULL, check=False).returncode == 0


def lack_of_privileges(reason):
    """Returns the exception for a test that lacks a privilege: a skip, or in CI a failure."""
    if os.environ.get(REQUIRED):
        return LabError(f"{reason}, and {REQUIRED} is set")
    return Skipped(reason)


def require():
    if not are_available():
        raise lack_of_privileges("mounts and namespaces are not permitted here")
