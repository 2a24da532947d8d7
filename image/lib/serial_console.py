"""Connects this terminal to the serial console of a guest."""
import contextlib
import os
import re
import select
import signal
import sys
import termios
import threading
import time
import tty
from collections.abc import Iterator
from typing import Protocol

import vm

# Ctrl-], as in telnet and virsh. The wizard uses Ctrl-C itself.
ESCAPE_KEY = b"\x1d"
BOOT_TIME = "usually takes less than a minute, but several minutes on a busy machine"
PROGRESS_SECONDS = 10
# These lines of the firmware also contain the sequences with which it clears the screen.
FIRMWARE_LINE = re.compile(rb".*BdsDxe: (?:loading|starting) .*\n")
# After this output, the guest waits for its user. The wizard begins with a line-drawing character,
# or in line mode with its first step.
GUEST_WAITS = re.compile(r"─|\[1/\d\] |: JSON-RPC on |RESULT exit=|BdsDxe: failed".encode())
# Resets colors, line drawing, the scrolling region, line wrapping, cursor keys, the cursor's
# visibility and bracketed paste, and moves below the guest's last screen.
RESET_TERMINAL = b"\x1b[0m\x1b(B\x1b[r\x1b[?7h\x1b[?1l\x1b[?25h\x1b[?2004l\x1b[999;1H\r\n"


class Guest(Protocol):
    tap: vm.Show | None

    def type(self, text: bytes) -> None: ...


def show(text: bytes) -> None:
    while text:
        text = text[os.write(sys.stdout.fileno(), text):]


class Display:
    """Shows a guest's output, and reports progress on standard error while a busy guest is silent.

    Until the guest waits for its user, only whole lines are shown, so that a report splits none.
    The reports come from a timer signal, which also covers the time in which QEMU starts or stops.
    """

    def __init__(self, prefix: str) -> None:
        self._prefix = prefix
        self._started = time.monotonic()
        self._is_busy = True
        self._unfinished_line = b""

    def __enter__(self) -> "Display":
        signal.signal(signal.SIGALRM, self._report)
        self._restart_timer()
        return self

    def __exit__(self, *_: object) -> None:
        signal.setitimer(signal.ITIMER_REAL, 0)
        with contextlib.suppress(OSError):  # the terminal was closed
            show(vm.ESCAPES.sub(b"", self._unfinished_line))

    def show(self, output: bytes) -> None:
        if self._is_busy or vm.RESTARTING.encode() in output:
            output = FIRMWARE_LINE.sub(b"", self._unfinished_line + output)
            self._is_busy = not GUEST_WAITS.search(output)
            end = output.rfind(b"\n") + 1 if self._is_busy else len(output)
            output, self._unfinished_line = output[:end], output[end:]
        if output:
            self._restart_timer()
            show(output)

    def _restart_timer(self) -> None:
        signal.setitimer(signal.ITIMER_REAL, PROGRESS_SECONDS if self._is_busy else 0, PROGRESS_SECONDS)

    def _report(self, *_: object) -> None:
        end = "\r\n" if sys.stderr.isatty() else "\n"  # the terminal may be in raw mode
        text = f"{self._prefix}still waiting for the VM ({time.monotonic() - self._started:.0f} s){end}"
        with contextlib.suppress(OSError):
            os.write(sys.stderr.fileno(), text.encode())


def _pass_keys(guest: Guest, end_key: bytes, detached: threading.Event) -> None:
    with contextlib.suppress(OSError, ValueError):  # the guest or the terminal is gone
        while select.select([sys.stdin], [], [])[0] and not detached.is_set():
            keys = os.read(sys.stdin.fileno(), 4096)
            if not keys or end_key in keys:
                os.kill(os.getpid(), signal.SIGINT)
                return
            guest.type(keys)


@contextlib.contextmanager
def attached(guest: Guest, display: Display, end_key: bytes) -> Iterator[None]:
    """Passes keys to the guest, and its raw output to the display. `end_key` raises KeyboardInterrupt."""
    before = termios.tcgetattr(sys.stdin)
    detached = threading.Event()
    try:
        tty.setraw(sys.stdin)
        guest.tap = display.show
        threading.Thread(target=_pass_keys, args=(guest, end_key, detached), daemon=True).start()
        yield
    finally:
        detached.set()
        guest.tap = None
        with contextlib.suppress(OSError, termios.error):  # the terminal was closed
            show(RESET_TERMINAL)
            # Input that was meant for the guest must not reach the shell.
            termios.tcsetattr(sys.stdin, termios.TCSAFLUSH, before)
