"""Connects this terminal to the serial console of a guest."""
import contextlib
import os
import re
import select
import signal
import sys
import termios
import threading
import tty
from collections.abc import Iterator
from typing import Protocol

import vm

# Ctrl-], as in telnet and virsh. The wizard uses Ctrl-C itself.
ESCAPE_KEY = b"\x1d"
# The last line of the firmware, which has cleared the screen. The image is silent while it boots.
FIRMWARE_ENDS = re.compile(rb"^BdsDxe: starting .*\n", re.MULTILINE)
# Resets colors, line drawing, the scrolling region, line wrapping, cursor keys, the cursor's
# visibility and bracketed paste, and moves below the guest's last screen.
RESET_TERMINAL = b"\x1b[0m\x1b(B\x1b[r\x1b[?7h\x1b[?1l\x1b[?25h\x1b[?2004l\x1b[999;1H\r\n"


class Guest(Protocol):
    tap: vm.Show | None

    def type(self, text: bytes) -> None: ...


def show(text: bytes) -> None:
    while text:
        text = text[os.write(sys.stdout.fileno(), text):]


def _pass_keys(guest: Guest, end_key: bytes, detached: threading.Event) -> None:
    with contextlib.suppress(OSError, ValueError):  # the guest or the terminal is gone
        while select.select([sys.stdin], [], [])[0] and not detached.is_set():
            keys = os.read(sys.stdin.fileno(), 4096)
            if not keys or end_key in keys:
                os.kill(os.getpid(), signal.SIGINT)
                return
            guest.type(keys)


@contextlib.contextmanager
def attached(guest: Guest, end_key: bytes) -> Iterator[None]:
    """Passes bytes unchanged in both directions. `end_key` raises KeyboardInterrupt."""
    before = termios.tcgetattr(sys.stdin)
    detached = threading.Event()
    try:
        tty.setraw(sys.stdin)
        guest.tap = show
        threading.Thread(target=_pass_keys, args=(guest, end_key, detached), daemon=True).start()
        yield
    finally:
        detached.set()
        guest.tap = None
        with contextlib.suppress(OSError, termios.error):  # the terminal was closed
            show(RESET_TERMINAL)
            # Input that was meant for the guest must not reach the shell.
            termios.tcsetattr(sys.stdin, termios.TCSAFLUSH, before)
