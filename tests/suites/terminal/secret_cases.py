"""A secret is never on the screen: pasted at every question of the wizard, of its line mode and of the command line, as
each kind of terminal pastes. Looked at is every byte that the terminal ever got, and every file that was written."""

import json
import os
import time

from etcdlab.waiting import wait_until
from terminals import DIRECTORIES, SITUATION, Pty, check, environment, word_of

PART = 8            # so many characters of a secret are a part of it
SERIAL_PIECE = 7    # a serial port hands over what has come so far
SERIAL_PAUSE = 0.002
PASSPHRASE = "hunter2-and-tiger"   # might be a name
UP, DOWN = "\x1b[A", "\x1b[B"
QUIET = 0.9         # after a paste that no terminal announced, longer than the wizard waits for its rest


def as_pasted(secret_file):
    """The master secret as people have it in a file, and its parts."""
    with open(secret_file) as file:
        parts = {**json.load(file), "passphrase": PASSPHRASE}
    return "{\n  \"key\": \"%s\",\n  \"salt\": \"%s\"\n}\n" % (parts["key"], parts["salt"]), parts


def no_part_of(parts, record, where):
    for part, text in parts.items():
        for begin in range(0, len(text) - PART + 1):
            check(text[begin:begin + PART].encode() not in record, "%d characters of the secret's %s are in %s" % (PART, part, where))


def to_secret(line):
    line.wait_picture("Which disks")
    line.send("\r")
    line.wait_picture("What is the secret?", "> Secret", "input is hidden")


def no_part_in_files(parts, folder):
    for root, _, files in os.walk(folder):
        for name in files:
            with open(os.path.join(root, name), "rb") as file:
                no_part_of(parts, file.read(), name)


# ---- how terminals paste ----

def announced(line, text):
    """xterm and tmux, when they were asked to."""
    line.send("\x1b[200~" + text.replace("\n", "\r") + "\x1b[201~")


def at_once(line, text):
    """The Linux console."""
    line.send(text.replace("\n", "\r"))


def in_pieces(line, text):
    """A serial line."""
    data = text.replace("\n", "\r").encode()
    for at in range(0, len(data), SERIAL_PIECE):
        line.send(data[at:at + SERIAL_PIECE])
        time.sleep(SERIAL_PAUSE)  # the line's speed


KINDS = {"xterm-256color": announced, "linux": at_once, "vt220": in_pieces}


def forms(text, parts):
    """Several lines, and one without an end."""
    return [text, parts["key"], parts["key"] + "\n"]


def refused(line, paste, text, *still):
    """It is not a valid answer, and fires nothing: the same screen stays."""
    line.wait_picture(still[0])    # else a slow machine reads the key that led there as a part of it
    line.settle(0.1)
    paste(line, text)
    line.wait_picture(*still)
    line.settle(QUIET)
    line.wait_picture(*still)


def at_every_screen(bench, term, paste, text, parts):
    data, home = bench.survivor(), bench.path("home")
    os.makedirs(home, exist_ok=True)
    with Pty(bench.wizard("--data-dir", data), size=(100, 40), environment={**environment(term), "HOME": home}) as line:
        for pasted in forms(text, parts):
            refused(line, paste, pasted, DIRECTORIES, "not a valid answer")
        for key, title in (("\x1bOP", "Help: Disks"), ("\x1bOQ", "The log is empty"), ("\x03", " Menu ")):
            line.send(key)
            refused(line, paste, text, title)
            line.send("\x1b")
            line.wait_picture(DIRECTORIES)
        line.send("\r")
        refused(line, paste, text, SITUATION, "not a valid answer")
        line.send(DOWN * 3 + "\r")
        refused(line, paste, text, "Which repair", "not a valid answer")
        line.send(DOWN * 2 + "\r")
        # Every field that takes a text, with what it had.
        for field in ("Member name", "Peer URL", "Revision bump"):
            for pasted in forms(text, parts):
                refused(line, paste, pasted, "> " + field, "not a valid answer")
            line.settle(0.1)
            paste(line, PASSPHRASE)
            line.wait_picture("> " + field, "pasted, not shown")
            line.settle(QUIET)
            line.send("\t")
        for question in ("Which repair", SITUATION):
            line.send("\x1b")
            line.wait_picture(question)
        line.send(UP * 3 + "\r")
        word = word_of(line.wait_picture(" Confirm ", "to write"))
        for pasted in forms(text, parts):
            refused(line, paste, pasted, " Confirm ", "to write")
        line.send("\x15" + word + "\r")
        refused(line, paste, text, "written and verified", "not a valid answer")
        line.send(DOWN + "\r")
        line.wait_picture("> Save the report")
        line.send(UP)
        refused(line, paste, text, "> Report", "not a valid answer")
        line.send(DOWN + "\r")
        line.wait_picture("The report was saved")
        line.send(DOWN * 3 + "\r")
        check(line.ended() == 0, "exit status")
        no_part_of(parts, line.record, "the terminal's bytes")
        no_part_in_files(parts, home)
        no_part_in_files(parts, data + ".etcd-rescue")
        bench.forget(data)
        return len(line.record)


def never_on_a_screen(bench):
    """At every screen, field and window of the wizard, on xterm, the Linux console and a serial line."""
    text, parts = as_pasted(bench.other_secret)
    drawn = 0
    for term, paste in KINDS.items():
        drawn += at_every_screen(bench, term, paste, text, parts)
    return "%d terminals, %d bytes looked at" % (len(KINDS), drawn)


def never_in_tmux(bench):
    """With and without brackets; in the picture, in what has scrolled out of it, and in what the pane got."""
    data, record = bench.survivor(), bench.path("record")
    text, parts = as_pasted(bench.other_secret)
    with bench.tmux("--data-dir", data) as screen:
        screen.record(record)
        for how in ("-p", "-r"):   # -r: line breaks stay as they are
            screen.wait(DIRECTORIES)
            screen.paste(text, how)
            screen.wait(DIRECTORIES, "not a valid answer")
            screen.press("Enter")
            screen.wait(SITUATION)
            screen.paste(text, how)
            screen.wait(SITUATION, "not a valid answer")
            screen.press("Escape")
        screen.wait(DIRECTORIES)
        no_part_of(parts, screen.history().encode(), "the picture")
    with open(record, "rb") as file:
        seen = file.read()
    check(b"not a valid answer" in seen, "nothing was recorded")
    no_part_of(parts, seen, "what the pane got")
    return "%d bytes looked at" % len(seen)


def never_in_line_mode(bench):
    """At every question of line mode, one of them before it was asked."""
    text, parts = as_pasted(bench.other_secret)
    for term, paste in {"dumb": in_pieces, **KINDS}.items():
        data = bench.survivor()
        with Pty(bench.wizard("--ui", "line", "--data-dir", data), environment=environment(term)) as line:
            def refuse(question, answer, since=0, pastes=None):
                at = line.wait(question, since)
                for pasted in pastes or forms(text, parts):
                    line.settle(0.1)
                    paste(line, pasted)
                    at = line.wait("not a valid answer", at)
                    at = line.wait(question, at)
                line.send(answer + "\r")  # as keyboards do: after a pasted CR, LF would be its second half
                return at
            at = refuse("to mark [2]: ", "1")
            at = refuse("Number [1]: ", "4", at)
            at = refuse("Number [1]: ", "3", at)
            at = line.wait("Peer URL [", refuse("Member name [", "", at))
            line.settle(0.1)
            paste(line, PASSPHRASE)
            line.wait("pasted, not shown", at)
            line.settle(QUIET)
            line.send("\x15/b\r")
            at = refuse("Number [3]: ", "b", at, [text])
            at = refuse("Number [4]: ", "1", at, [text])
            at = line.wait("to go back: ", at)
            name = word_of(line.record.decode(errors="replace")[-2000:])
            at = refuse("to go back: ", name, at - len("to go back: "))
            at = refuse("Number [1]: ", "1", at)
            check(line.ended() == 0, "exit status")
            no_part_of(parts, line.record, "the terminal's bytes")
        no_part_in_files(parts, data + ".etcd-rescue")
        bench.forget(data)
    return "refused on %d terminals" % (len(KINDS) + 1)


def taken_at_once(bench):
    """Where a secret is asked for it is taken right away, whole, whatever is chosen there: it is a wrong one each time."""
    image = bench.locked_disk()
    text, parts = as_pasted(bench.other_secret)
    for term, paste in KINDS.items():
        with Pty(bench.wizard("--disk", image), environment=environment(term)) as line:
            to_secret(line)
            line.settle(0.1)
            paste(line, text)
            if paste is announced:
                line.wait_picture("Master secret received")
                line.send("\r")
            line.wait_picture("key slots", "2 of 3")
            no_part_of(parts, line.record, "the terminal's bytes")
        with Pty(bench.wizard("--ui", "line", "--disk", image), environment=environment(term)) as line:
            line.wait("to mark [2]: ")
            line.send("\n")
            at = line.wait("Secret (input is hidden")
            line.settle(0.1)
            paste(line, text)
            if paste is announced:
                at = line.wait("Master secret received", at)
                line.send("\r")
            line.wait("attempt 2 of 3", at)
            no_part_of(parts, line.record, "the terminal's bytes")
    return "one try each on %d terminals, by screen and by line" % len(KINDS)


def a_secret_leaves_no_trace(bench):
    """Every byte that goes to the terminal while a secret is typed, pasted and refused three times, and the log."""
    image = bench.locked_disk()
    text, parts = as_pasted(bench.other_secret)
    with Pty(bench.wizard("--disk", image), environment=environment("xterm-256color")) as line:
        to_secret(line)
        typed = text.replace("\n", "").encode()
        line.send(typed[:4])
        line.wait_picture("not the closing brace")
        line.settle()
        at = len(line.record)
        for byte in typed[4:-1]:
            line.send(bytes([byte]))
        line.settle(QUIET)
        check(len(line.record) == at, "typing a secret draws: %r" % line.record[at:])
        line.send("}")
        line.wait_picture("Master secret received")
        line.send("\r")
        line.wait_picture("2 of 3")
        # With line breaks, as a terminal without bracketed paste sends it.
        line.send(text.replace("\n", "\r") + "\r")
        line.wait_picture("3 of 3")
        line.send("\x1b[200~" + text + "\x1b[201~\r")
        line.wait_picture("Three attempts to unlock the disk failed")
        line.send("\x1bOQ")
        line.wait_picture(" Log ", "Error")
        line.send("\r")
        line.wait_picture("Which disk")
        record = line.record
    no_part_of(parts, record, "the terminal's bytes")
    return "three wrong secrets, %d bytes looked at" % len(record)


def is_in_memory(process, text):
    """Whether the process' writable memory has the text. Only root can read it."""
    with open(f"/proc/{process.pid}/maps") as maps, open(f"/proc/{process.pid}/mem", "rb", buffering=0) as memory:
        for span, permissions, *_ in map(str.split, maps.readlines()):
            begin, end = (int(address, 16) for address in span.split("-"))
            if permissions.startswith("rw") and text.encode() in os.pread(memory.fileno(), end - begin, begin):
                return True
    return False


def a_typed_secret_is_wiped(bench):
    """It leaves the wizard's memory as soon as it is cleared, abandoned or refused."""
    text, parts = as_pasted(bench.other_secret)
    with Pty(bench.wizard("--disk", bench.locked_disk()), environment=environment("xterm-256color")) as line:
        to_secret(line)
        for key, then in (("\x15", None), ("\r", "2 of 3"), ("\x1b", "Which disks")):
            for character in text.replace("\n", ""):
                line.send(character)
                time.sleep(0.02)  # A paste would be taken at once.
            line.wait_picture("Master secret received")
            check(is_in_memory(line.process, parts["key"]), "the search does not find a secret that is there")
            line.send(key)
            if then:
                line.wait_picture(then)
            wait_until(f"the secret to be wiped after {key!r}", lambda: not is_in_memory(line.process, parts["key"]))
    return "wiped after Ctrl-U, a refusal and Esc"


AFTER = "; s=$?; IFS= read -r -t 1 rest; echo \"left: [$rest] $s\""


def never_on_the_command_line(bench):
    """Before, at and after the command line's questions; and nothing is left for the shell that comes after it."""
    image, data = bench.locked_disk(), bench.survivor()
    text, parts = as_pasted(bench.other_secret)
    apply = ["bash", "-c", '"$@"' + AFTER, "bash", bench.program, "apply"]
    with Pty(apply + [data], environment=environment("vt220")) as line:
        line.wait("to cancel: ")
        line.settle(0.1)
        in_pieces(line, text + text)
        line.wait("left: [] ")
        no_part_of(parts, line.record, "the terminal's bytes")
    with Pty(apply + ["--disk", image], environment=environment("vt220")) as line:
        at = line.wait("input is hidden): ")
        in_pieces(line, text)
        line.wait("characters read", at)
        # Once more, because nothing seems to happen.
        in_pieces(line, text + parts["key"])
        line.wait("left: [] 4", at)
        no_part_of(parts, line.record, "the terminal's bytes")
    check(not os.path.exists(data + ".etcd-rescue"), "something was written")
    return "neither shown nor left behind"


ALL = {
    "secret-never-on-a-screen": never_on_a_screen,
    "secret-never-in-tmux": never_in_tmux,
    "secret-never-in-line-mode": never_in_line_mode,
    "secret-taken-at-once": taken_at_once,
    "secret-leaves-no-trace": a_secret_leaves_no_trace,
    "secret-is-wiped": a_typed_secret_is_wiped,
    "secret-never-on-the-command-line": never_on_the_command_line,
}
