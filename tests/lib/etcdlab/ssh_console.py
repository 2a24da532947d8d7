"""A cloud's serial console: a real sshd on loopback, with keys of its own, in front of a serial line.

It prints a banner, records both directions, and can drop the connection. Run as a program, this
file is the session that sshd starts.
"""

import contextlib
import os
import pwd
import select
import shlex
import socket
import subprocess
import sys
import threading
import tty

PORT = 2222  # each case has a network of its own
BANNER = b"Connected to the serial console. Type ~. to leave.\r\n"
PRIVILEGE_SEPARATION = 'mount -t tmpfs -o mode=0755 none /run && mkdir /run/sshd && exec /usr/sbin/sshd -D -e -f "$0"'


class SshConsole:
    """`to_machine(data)` types on the serial line, and the caller passes the line's output to from_machine().

    With `is_cooked`, the session leaves its terminal in canonical mode, with echo and a limit on the length of a line."""

    def __init__(self, folder, to_machine, is_cooked=False):
        self.folder, self.to_machine, self.is_cooked = folder, to_machine, is_cooked
        self.sent = self.received = b""  # the recording
        self.received_before_input = None
        self.replay = b""                # is shown to each new connection
        self.connections = self.cuts = 0
        self._cut_at = {}                # by direction
        self._stays_down = False
        self.is_up = threading.Event()   # a new connection waits for it
        self.is_up.set()
        self._session = None
        self._lock = threading.RLock()
        self._ends = contextlib.ExitStack()

    def path(self, name):
        return os.path.join(self.folder, name)

    def __enter__(self):
        os.mkdir(self.folder, 0o700)
        for name in ("host", "user"):
            subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.path(name)], check=True)
        with open(self.path("host.pub")) as key, open(self.path("known"), "w") as known:
            known.write(f"[127.0.0.1]:{PORT} {key.read()}")
        # The program is copied, because the case may hide the clone. -I keeps this directory's modules out of its path.
        with open(__file__) as source, open(self.path("session.py"), "w") as copy:
            copy.write(source.read())
        session = shlex.join([sys.executable, "-IS", self.path("session.py"), self.path("line"), "cooked" if self.is_cooked else "raw"])
        with open(self.path("sshd.conf"), "w") as config:
            config.write(f"ListenAddress 127.0.0.1:{PORT}\nHostKey {self.path('host')}\nAuthorizedKeysFile {self.path('user.pub')}\n"
                         f"ForceCommand {session}\nPidFile none\nStrictModes no\nUsePAM no\nPasswordAuthentication no\n"
                         "KbdInteractiveAuthentication no\nPermitUserRC no\nDisableForwarding yes\nPerSourcePenalties no\n")
        listener = self._ends.enter_context(socket.socket(socket.AF_UNIX))
        listener.bind(self.path("line"))
        listener.listen()
        threading.Thread(target=self._serve, args=(listener,), daemon=True).start()
        sshd = self._ends.enter_context(subprocess.Popen(["unshare", "--mount", "sh", "-c", PRIVILEGE_SEPARATION, self.path("sshd.conf")],
                                                         stdin=subprocess.DEVNULL, stderr=subprocess.PIPE))
        self._ends.callback(sshd.terminate)
        if b"listening" not in (said := sshd.stderr.readline()):
            self._ends.close()
            raise OSError(f"sshd did not start: {said}")
        return self

    def __exit__(self, *_):
        self.cut()
        self._ends.close()

    def address(self, *options, port=PORT):
        """For rescue-client."""
        return "exec:" + shlex.join(["ssh", "-tt", "-F", "none", "-p", str(port), "-i", self.path("user"), *options, "-o", "IdentityAgent=none",
                                     "-o", "GlobalKnownHostsFile=/dev/null", "-o", "UserKnownHostsFile=" + self.path("known"),
                                     pwd.getpwuid(os.getuid()).pw_name + "@127.0.0.1"])

    def cut_after(self, direction, text, stays_down=False):
        """Drops the connection once, right after `text` has been "sent" to the machine or "received" from it."""
        self._cut_at[direction] = (text, len(getattr(self, direction)))
        self._stays_down = stays_down

    def cut(self):
        with self._lock:
            if self._session:
                with contextlib.suppress(OSError):
                    self._session.shutdown(socket.SHUT_RDWR)
                self._session = None
                self.cuts += 1

    def _record(self, direction, data):
        """Returns the part of `data` that passes, and whether the connection is cut after it."""
        before = getattr(self, direction)
        setattr(self, direction, before + data)
        text, since = self._cut_at.get(direction, (None, 0))
        if text is None or (at := (before + data).find(text, since)) < 0:
            return data, False
        del self._cut_at[direction]
        if self._stays_down:
            self.is_up.clear()
        return data[:at + len(text) - len(before)], True

    def from_machine(self, data):
        with self._lock:
            data, is_cut = self._record("received", data)
            if self._session:
                with contextlib.suppress(OSError):
                    self._session.sendall(data)
            if is_cut:
                self.cut()

    def _serve(self, listener):
        with contextlib.suppress(OSError):  # the listener was closed
            while True:
                with listener.accept()[0] as session, contextlib.suppress(ConnectionError):
                    self.is_up.wait()
                    with self._lock:
                        session.sendall(BANNER + self.replay)
                        self._session = session
                        self.connections += 1
                    while (data := session.recv(65536)) and self._session:
                        self._to_machine(data)
                with self._lock:
                    self._session = None

    def _to_machine(self, data):
        with self._lock:
            if self.received_before_input is None:
                self.received_before_input = self.received
            data, is_cut = self._record("sent", data)
            if is_cut:
                self.cut()
        self.to_machine(data)


def _run_session(path, mode):
    if mode == "raw":
        tty.setraw(0)
    with socket.socket(socket.AF_UNIX) as line, contextlib.suppress(OSError):
        line.connect(path)
        while True:
            is_input = 0 in select.select([0, line], [], [])[0]
            data = os.read(0, 65536) if is_input else line.recv(65536)
            if not data:
                return
            if is_input:
                line.sendall(data)
            else:
                sys.stdout.buffer.write(data)
                sys.stdout.buffer.flush()


if __name__ == "__main__":
    _run_session(*sys.argv[1:])
