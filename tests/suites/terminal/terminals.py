"""Terminals for tests: tmux as a person sees it, and a bare pty whose every byte is recorded."""

import fcntl
import os
import pty
import re
import select
import shlex
import signal
import struct
import subprocess
import sys
import tempfile
import termios
import time

from picture import Picture

sys.path.insert(0, os.path.join(os.path.dirname(os.path.realpath(__file__)), "..", "..", "lib"))

from etcdlab import LabError, check  # noqa: E402

PATIENCE = 300          # seconds to what must come, on a busy machine, also inside a guest
LONGEST_SOCKET_FOLDER = 80   # a socket's whole name has room for 107 bytes
# tmux has nothing to wait on: its picture is looked at, less and less often. Each look takes processes, which under
# User-Mode Linux cost more than what is waited for.
FIRST_LOOK, LAST_LOOK = 0.05, 0.8


def environment(term):
    clean = {name: value for name, value in os.environ.items() if name not in ("NO_COLOR", "TERM", "LINES", "COLUMNS")}
    return {**clean, **({"TERM": term} if term else {}), "LC_ALL": "C.UTF-8", "HOME": "/nonexistent"}


def word_of(picture):
    """What has to be typed to confirm."""
    found = re.search(r"Type ([\w.-]+) to write", picture)
    check(found, "the screen asks for no word:\n" + picture)
    return found[1]


DIRECTORIES, SITUATION = "Which data directories", "switched off, or lost for good?"


def to_confirm(screen):
    """The wizard's way on one data directory."""
    screen.wait("step 1 of", DIRECTORIES)
    screen.press("Enter")
    screen.wait(SITUATION, "> Yes: recover")
    screen.press("Enter")
    return screen.wait(" Confirm ", "to write")


def choose(screen, label):
    """Moves down to the item that begins with this text, and presses Enter."""
    picture = screen.wait(" " + label)
    while not re.search(r"> (\[.\] )?" + re.escape(label), picture):
        focused = re.search(r"(?<= )> .{45}", picture)[0]
        screen.press("Down")
        picture = screen.wait_gone(focused)
    screen.press("Enter")


def pauses():
    pause = FIRST_LOOK
    while True:
        yield pause
        pause = min(pause * 1.5, LAST_LOOK)


class Tmux:
    """A program in a tmux window of its own server. `with Tmux(...) as screen:`"""

    def __init__(self, command, work, size=(80, 24), term="screen-256color", environment=(), directory=None):
        self.folder = tempfile.TemporaryDirectory(prefix="tmux-", dir=work if len(work) < LONGEST_SOCKET_FOLDER else None)
        self.work, self.socket = work, os.path.join(self.folder.name, "socket")
        self.status_file = os.path.join(work, "status")
        if os.path.exists(self.status_file):
            os.remove(self.status_file)
        words = ["env", "-u", "NO_COLOR", "HOME=" + work, "TERM=" + term, "LC_ALL=C.UTF-8", *environment, *command]
        # What was printed stays to be looked at.
        script = "%s; echo $? > %s; exec cat" % (shlex.join(words), shlex.quote(self.status_file))
        self._tmux("-f", "/dev/null", "new-session", "-d", "-c", directory or work, "-x", str(size[0]), "-y",
                   str(size[1]), script)
        self._tmux("set-option", "-g", "status", "off")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        subprocess.run(["tmux", "-S", self.socket, "kill-server"], stderr=subprocess.DEVNULL, check=False)
        self.folder.cleanup()

    def _tmux(self, *arguments):
        # -u: our tmux takes and shows UTF-8, whatever the machine's locale.
        return subprocess.run(["tmux", "-u", "-S", self.socket, *arguments], check=True, stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE, text=True).stdout

    def press(self, *keys):
        """Keys by tmux's names: Enter, Escape, Space, Tab, BTab, Up, F1, C-c, PPage, or single characters."""
        for key in keys:
            self._tmux("send-keys", key)

    def type(self, text):
        self._tmux("send-keys", "-l", text)

    def record(self, path):
        """From now on every byte that the pane gets goes into this file, too."""
        self._tmux("pipe-pane", "cat >> " + shlex.quote(path))

    def paste(self, text, *how):
        """As a terminal pastes: bracketed when the program asked for that."""
        subprocess.run(["tmux", "-S", self.socket, "load-buffer", "-"], input=text, text=True, check=True)
        self._tmux("paste-buffer", *(how or ("-p",)), "-d")

    def text(self):
        return self._tmux("capture-pane", "-p")

    def history(self):
        """The picture and everything that scrolled out of it."""
        return self._tmux("capture-pane", "-p", "-S", "-")

    def coloured(self):
        return self._tmux("capture-pane", "-p", "-e")

    def resize(self, columns, rows):
        self._tmux("resize-window", "-x", str(columns), "-y", str(rows))

    def wait(self, *texts, patience=PATIENCE):
        """Until all of these are in the picture. The picture."""
        end = time.monotonic() + patience
        for pause in pauses():
            ended = os.path.exists(self.status_file)
            picture = self.text()
            if all(text in picture for text in texts):
                return picture
            check(not ended, "the program has ended before %r was shown:\n%s" % (texts, picture))
            check(time.monotonic() < end, "%r was not shown within %d s:\n%s" % (texts, patience, picture))
            time.sleep(pause)

    def wait_gone(self, text, patience=PATIENCE):
        end = time.monotonic() + patience
        for pause in pauses():
            if text not in (picture := self.text()):
                return picture
            check(time.monotonic() < end, "%r stays in the picture:\n%s" % (text, picture))
            time.sleep(pause)

    def ended(self, patience=PATIENCE):
        """Its exit status."""
        end = time.monotonic() + patience
        for pause in pauses():
            try:
                with open(self.status_file) as file:
                    if text := file.read().strip():
                        return int(text)
            except FileNotFoundError:
                pass
            check(time.monotonic() < end, "the program has not ended within %d s" % patience)
            time.sleep(pause)


class Pty:
    """A program on a pty, or a pty that it opens itself; every byte that it writes is kept."""

    def __init__(self, command=None, size=(80, 24), environment=None, link=None):
        self.record, self.process, self.link = b"", None, link
        self.picture = Picture(*(size or (80, 24)))
        self.master, follower = pty.openpty()
        if size:
            self.resize(*size)
        if link:
            # A name that survives the line itself, as a device's does.
            os.symlink(os.ttyname(follower), link)
        if command:
            self.process = subprocess.Popen(command, stdin=follower, stdout=follower, stderr=follower,
                                            env=environment, start_new_session=True, preexec_fn=controlling)
        self.follower = follower if link else os.close(follower)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        if self.process and self.process.poll() is None:
            self.process.send_signal(signal.SIGTERM)
            try:
                self.process.wait(10)
            except subprocess.TimeoutExpired:
                self.process.kill()
                self.process.wait()
        self.hang_up()

    def hang_up(self):
        """The line breaks."""
        if self.link and os.path.islink(self.link):
            os.remove(self.link)
        if self.follower is not None:
            os.close(self.follower)
            self.follower = None
        if self.master is not None:
            os.close(self.master)
            self.master = None

    def resize(self, columns, rows):
        fcntl.ioctl(self.master, termios.TIOCSWINSZ, struct.pack("HHHH", rows, columns, 0, 0))

    def send(self, data):
        os.write(self.master, data if isinstance(data, bytes) else data.encode())

    def read(self, seconds):
        """What comes within this time, at least one piece; empty when nothing does or the line is closed."""
        if not select.select([self.master], [], [], seconds)[0]:
            return b""
        try:
            data = os.read(self.master, 65536)
        except OSError:
            return b""
        self.record += data
        self.picture.feed(data)
        return data

    def settle(self, seconds=0.3):
        """Until nothing has come for a while."""
        while self.read(seconds):
            pass

    def answer(self, data):
        """Sends this; how many bytes are drawn for it."""
        self.settle()
        at = len(self.record)
        self.send(data)
        check(self.read(PATIENCE), "%r was not answered" % data)
        self.settle()
        return len(self.record) - at

    def wait_until(self, is_shown, what, patience=PATIENCE):
        """Until is_shown(picture) is true. The picture."""
        end = time.monotonic() + patience
        while not is_shown(shown := self.picture.text()):
            left = end - time.monotonic()
            check(left > 0, "%r was not shown within %d s:\n%s" % (what, patience, shown))
            if not self.read(left) and self.process and self.process.poll() is not None:
                raise LabError("the program ended before it showed %r:\n%s" % (what, shown))
        return shown

    def wait_picture(self, *texts, patience=PATIENCE):
        """Until all of these can be seen. The picture."""
        return self.wait_until(lambda shown: all(text in shown for text in texts), texts, patience)

    def wait(self, text, since=0, patience=PATIENCE):
        """Until this has been written, behind position `since` of the record. The position behind it."""
        wanted = text.encode() if isinstance(text, str) else text
        end = time.monotonic() + patience
        while (at := self.record.find(wanted, since)) < 0:
            left = end - time.monotonic()
            check(left > 0, "%r was not written within %d s; the end of what was:\n%s"
                  % (text, patience, self.record[-1500:].decode(errors="replace")))
            if not self.read(left) and self.process and self.process.poll() is not None:
                raise LabError("the program ended before it wrote %r:\n%s"
                             % (text, self.record[-1500:].decode(errors="replace")))
        return at + len(wanted)

    def ended(self, patience=PATIENCE):
        end = time.monotonic() + patience
        while self.process.poll() is None:
            check(time.monotonic() < end, "the program has not ended within %d s" % patience)
            self.read(0.1)
        self.settle(0)  # what it wrote last may not have been read yet
        return self.process.returncode


def controlling():
    fcntl.ioctl(0, termios.TIOCSCTTY, 0)
