"""A network that is nothing but a loopback of its own.

Test data name addresses such as 10.0.0.5, and the program asks other members whether they are alive: whatever goes wrong, nobody but the
case's own servers is in reach.
"""

import contextlib
import fcntl
import os
import pathlib
import socket
import struct
import sys

_SIOCSIFFLAGS, _IFF_UP = 0x8914, 1


def leave():
    """From here on this process and its children have loopback only."""
    try:
        os.unshare(os.CLONE_NEWNET)
    except PermissionError:   # in most containers, which have a network of their own anyway
        print("warning: network namespaces are not permitted here, so the tests share this "
              "machine's network", file=sys.stderr)
        return
    # Reading /proc/net/tcp scans the machine's whole table of connections, which takes 10 ms. A
    # namespace can give its children a small table of their own (Linux 6.1).
    with contextlib.suppress(OSError):
        pathlib.Path("/proc/sys/net/ipv4/tcp_child_ehash_entries").write_text("1024")
        os.unshare(os.CLONE_NEWNET)
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as any_socket:
        fcntl.ioctl(any_socket, _SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", _IFF_UP))


if __name__ == "__main__":   # network.py COMMAND...
    leave()
    os.execvp(sys.argv[1], sys.argv[1:])
