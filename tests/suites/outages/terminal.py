"""A command at a terminal of a machine, as over SSH."""

import contextlib
import os
import pty
import re
import select
import signal
import termios
import time

from answers import WIDTH
from etcdlab.machines import COMMAND_SECONDS
from etcdlab.screen_text import lasting_text
from etcdlab.supervisors import innermost_process

TIMED_OUT = 124  # as for Machine.run


class Terminal:
    def __init__(self, machine, line):
        self.machine = machine
        self.was_interrupted = False
        self._unread = ""
        self._deadline = time.monotonic() + COMMAND_SECONDS
        self._screen, device = pty.openpty()
        termios.tcsetwinsize(device, (24, WIDTH))
        self._process = machine.spawn_at_terminal(line, device)
        os.close(device)

    def read_until(self, pattern):
        """Returns the new output and the match. Without a match, the command has ended."""
        while not (found := pattern and re.search(pattern, lasting_text(self._unread))) and self._read():
            pass
        text, self._unread = lasting_text(self._unread), ""
        return text, found

    def _read(self):
        """Returns whether more output can follow."""
        seconds = max(0, self._deadline - time.monotonic())
        if self._screen is None or not select.select([self._screen], [], [], seconds)[0]:
            return False
        try:
            chunk = os.read(self._screen, 1 << 16)
        except OSError:  # The command has closed the terminal.
            return False
        self._unread += chunk.decode(errors="replace")
        return bool(chunk)

    def type(self, line):
        if self._screen is not None:
            os.write(self._screen, line.encode() + b"\n")

    def hang_up(self):
        """Drops the connection, and waits until the command has ended."""
        self.was_interrupted = True
        self._close()
        self._wait()

    def kill(self):
        """Ends the command as a power cut does."""
        self.was_interrupted = True
        if self._process.poll() is None:
            with contextlib.suppress(OSError):  # The command may have just ended.
                os.kill(innermost_process(self._process), signal.SIGKILL)
        self._process.wait()

    def finish(self):
        """Returns the exit status and the rest of the output."""
        text, _ = self.read_until(None)
        status = self._wait()
        self._close()
        return status, text

    def _wait(self):
        while self._process.poll() is None:
            if time.monotonic() > self._deadline:
                self.kill()
                self.was_interrupted = False
                return TIMED_OUT
            time.sleep(0.05)
        return self._process.returncode

    def _close(self):
        if self._screen is not None:
            os.close(self._screen)
            self._screen = None
