"""Runs the agent in User-Mode Linux, for machines on which the rescue image cannot be built."""
import contextlib
import os
import select
import shutil
import socket
import subprocess
from pathlib import Path

import disaster
import vm
from demo_scene import Files

# The exit status with which tests/uml/run reports that the guest itself failed.
GUEST_FAILED = 125


class UmlGuest:
    """A running guest with the agent on its serial line. It is used like a vm.Vm."""

    def __init__(self, agent: str, files: Files, credentials: dict[str, str]) -> None:
        self.console = b""
        self.tap: vm.Show | None = None
        self._agent, self._files, self._credentials = agent, files, credentials
        self._errors = Path(files.path("uml-errors.log"))

    def __enter__(self) -> "UmlGuest":
        with contextlib.ExitStack() as cleanup:
            credentials = self._files.path("credentials")
            os.mkdir(credentials, 0o700)
            cleanup.callback(shutil.rmtree, credentials)
            for name, path in self._credentials.items():
                shutil.copy(path, os.path.join(credentials, name))
            self._log = cleanup.enter_context(open(self._files.console, "wb", buffering=0))
            self._line, guest_end = socket.socketpair()
            cleanup.enter_context(self._line)
            with guest_end:
                self._process = self._start(guest_end.fileno(), credentials)
            cleanup.callback(vm.end, self._process)
            self._cleanup = cleanup.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        self._cleanup.close()

    def _start(self, line: int, credentials: str) -> subprocess.Popen[bytes]:
        command = [os.path.join(disaster.ROOT, "tests/uml/run"), "--timeout=inf", f"--serial-fd={line}",
                   *(f"--disk={path}" for path in self._files.attached_disks()),
                   os.path.join(disaster.ROOT, "image/lib/demo_uml.guest"),
                   f"AGENT={os.path.abspath(self._agent)}", f"CREDENTIALS_DIRECTORY={credentials}",
                   f"HOME={self._files.directory}"]
        with open(self._files.path("uml-agent.log"), "wb") as output, open(self._errors, "wb") as errors:
            return subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output, stderr=errors,
                                    pass_fds=[line], start_new_session=True)

    def read(self, timeout: float) -> bytes | None:
        """Returns the next console output, b"" after the timeout, or None once the guest is off."""
        if not select.select([self._line], [], [], timeout)[0]:
            return b""
        try:
            content = self._line.recv(65536)
        except ConnectionResetError:  # the guest left keystrokes unread
            content = b""
        if not content:
            self._process.wait()
            if self.has_failed():
                raise vm.MachineError(f"the agent in User-Mode Linux stopped with status {self._process.returncode}\n"
                                      + self._errors.read_text(errors="replace"))
            return None
        self._log.write(content)
        self.console += content
        if self.tap:
            self.tap(content)
        return content

    def type(self, text: bytes) -> None:
        self._line.sendall(text)

    def has_failed(self) -> bool:
        """Returns whether the guest or the agent crashed or never started."""
        status = self._process.poll()
        return status is not None and not (self.console and 0 <= status < GUEST_FAILED)
