"""Shares a file that a process of the test has open."""

import contextlib
import ctypes
import glob
import os

SYS_PIDFD_GETFD = 438


def _duplicate(pid, number):
    process = os.pidfd_open(pid)
    try:
        descriptor = ctypes.CDLL(None).syscall(SYS_PIDFD_GETFD, process, number, 0)
    finally:
        os.close(process)
    return descriptor if descriptor >= 0 else None


def _find(path):
    for link in glob.iglob("/proc/[0-9]*/fd/*"):
        with contextlib.suppress(OSError):
            # The process may see the file under another directory.
            if os.path.basename(os.readlink(link)) == os.path.basename(path) and os.path.samefile(link, path):
                _, _, pid, _, number = link.split("/")
                return _duplicate(int(pid), int(number))
    return None


@contextlib.contextmanager
def borrowed_descriptor(path):
    """Yields a descriptor that shares its offset with the process that has `path` open.

    Yields None where that is not permitted, as in most containers.
    """
    descriptor = _find(path)
    try:
        yield descriptor
    finally:
        if descriptor is not None:
            os.close(descriptor)
