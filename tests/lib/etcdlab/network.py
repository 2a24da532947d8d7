"""A network that is nothing but a loopback of its own.

Test data name addresses such as 10.0.0.5, and the program asks other members whether they are alive: whatever goes wrong, nobody but the
case's own servers is in reach.

Where network namespaces are not permitted, child processes get a library that refuses all other
addresses. It has no effect on Go or static programs: see tests/container.list.
"""

import contextlib
import errno
import fcntl
import os
import pathlib
import re
import socket
import struct
import subprocess
import sys

if __name__ == "__main__":
    sys.path[0] = os.path.dirname(sys.path[0])

from etcdlab import Skipped, namespaces  # noqa: E402

_SIOCSIFFLAGS, _IFF_UP = 0x8914, 1
_BUILD = pathlib.Path(__file__).resolve().parents[3] / "build"
_LIBRARY, _LIBRARY_VARIABLE = "libloopback-only.so", "ETCD_RESCUE_LOOPBACK_ONLY"


def _find_library(program):
    if os.environ.get(_LIBRARY_VARIABLE):
        paths = [pathlib.Path(os.environ[_LIBRARY_VARIABLE])]
    else:
        paths = [pathlib.Path(program).with_name(_LIBRARY)] if program else []
        paths += [_BUILD / preset / "bin" / _LIBRARY for preset in ("release", "tests")]
    return next((path.resolve() for path in paths if path.is_file()), None)


def _prepend(variable, value):
    others = [item for item in os.environ.get(variable, "").split(":") if item not in ("", value)]
    os.environ[variable] = ":".join([value, *others])


def _preload(library):
    """Returns whether child processes now load the library. The loader only warns if they cannot."""
    # LD_PRELOAD cannot hold a path with a space.
    _prepend("LD_LIBRARY_PATH", str(library.parent))
    _prepend("LD_PRELOAD", library.name)
    _prepend("ASAN_OPTIONS", "verify_asan_link_order=0")
    mapped = subprocess.run(["cat", "/proc/self/maps"], capture_output=True, check=False).stdout
    return os.fsencode(library.name) in mapped


def _refuse_other_hosts(event, arguments):
    """An audit hook that does the library's work for this process, which has started without it."""
    if event in ("socket.connect", "socket.sendto", "socket.sendmsg"):
        host = arguments[1][0] if isinstance(arguments[1], tuple) else None
    elif event in ("socket.getaddrinfo", "socket.gethostbyname", "socket.gethostbyaddr"):
        host = arguments[0]
    else:
        return
    if host and not re.fullmatch(r"localhost|::1|127(\.\d+){3}", os.fsdecode(host)):
        raise OSError(errno.ENETUNREACH, f"tests may only connect to loopback, not to {host}")


def _restrict_to_loopback(program):
    library = _find_library(program)
    if not library or not _preload(library):
        raise namespaces.lack_of_privileges(
            f"network namespaces are not permitted here, and {_LIBRARY} cannot be loaded "
            "(build the target loopback-only)")
    sys.addaudithook(_refuse_other_hosts)
    # A proxy on loopback would pass requests on.
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        del os.environ[name]


def leave(program=None):
    """From here on this process and its children have loopback only. Raises Skipped if that is
    impossible. The library may be in the directory of `program`."""
    try:
        namespaces.unshare(namespaces.NETWORK)
    except OSError:
        _restrict_to_loopback(program)
        return
    # Reading /proc/net/tcp scans the machine's whole table of connections, which takes 10 ms. A
    # namespace can give its children a small table of their own (Linux 6.1).
    with contextlib.suppress(OSError):
        pathlib.Path("/proc/sys/net/ipv4/tcp_child_ehash_entries").write_text("1024")
        namespaces.unshare(namespaces.NETWORK)
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as any_socket:
        fcntl.ioctl(any_socket, _SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", _IFF_UP))


def leave_or_exit(program=None):
    """Like leave(), for a script that is one test."""
    try:
        leave(program)
    except Skipped as reason:
        print(f"skipped: {reason}")
        sys.exit(Skipped.STATUS)


if __name__ == "__main__":   # network.py COMMAND...
    leave_or_exit()
    os.execvp(sys.argv[1], sys.argv[1:])
