"""The terminal tier's cases. Each is a function of a Bench; it raises LabError and returns a summary line."""

import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import time

import bench as disk_bench
import better_copy_cases
import client_cases
import command_cases
import compact_cases
import encrypted_cases
import enter_cases
import guided_cases
import in_guest
import printed_cases
import same_answer_cases
import script_cases
import secret_cases
from etcdlab import syscalls
from picture import Picture
from secret_cases import as_pasted
from terminals import DIRECTORIES, PATIENCE, SITUATION, Pty, Tmux, check, choose, environment, to_confirm, word_of


class Bench(disk_bench.Bench):
    """One case's folder; survivors unpacked, disks made as for the disk tier."""

    def survivor(self):
        """A data directory of its own."""
        into = self.path("survivor")
        disk_bench.folder.copy_folder(os.path.join(self.tree(), "var/lib/etcd"), into)
        return into

    def wizard(self, *words):
        return [self.program, "wizard", *words]

    def recording_server(self):
        """A shell command for `serve` that keeps the requests in the file "sent". It records each one before the server gets it,
        because a client that has its response hangs up, which ends tee. For that, the file is tee's standard output."""
        return f"/usr/bin/tee /dev/fd/3 3>&1 > {shlex.quote(self.path('sent'))} | {shlex.quote(self.program)} serve"

    def tmux(self, *words, **options):
        return Tmux(self.wizard(*words), self.work, **options)

    def locked_disk(self):
        """A disk that no key opens."""
        image = self.path("locked.img")
        shutil.copyfile(os.path.join(disk_bench.FIXTURES, "disk", "luks2-header.bin"), image)
        os.truncate(image, 20 << 20)
        return image

    def run(self, *words):
        return subprocess.run([self.program, *words], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              check=False)

    def forget(self, data):
        """For another run on a fresh one."""
        for path in (data, data + ".etcd-rescue"):
            shutil.rmtree(path, ignore_errors=True)

    def rescued(self, data):
        done = self.run("verify", "--data-dir", data)
        check(done.returncode == 0, "verify says no after the rescue: " + done.stdout)

    def untouched(self, data, before):
        check(tree_of(data) == before, "the data directory was changed")
        check(not os.path.exists(data + ".etcd-rescue"), "a journal was left behind")


def tree_of(folder):
    """Every name below, with size, time and content's hash."""
    found = {}
    for root, _, files in os.walk(folder):
        for name in files:
            path = os.path.join(root, name)
            status = os.stat(path)
            found[path] = (status.st_size, status.st_mtime_ns, disk_bench.sha256(path))
    return found


def the_whole_way(bench, **options):
    data = bench.survivor()
    with bench.tmux("--data-dir", data, **options) as screen:
        screen.type(word_of(to_confirm(screen)))
        screen.press("Enter")
        report = screen.wait("What to do next", "written and verified", "Enter Continue")
        screen.press("Enter")
        check(screen.ended() == 0, "the wizard did not end well")
        # What is still to be done stays on the terminal.
        screen.wait("next      1. start etcd", "etcd-rescue rejoin")
    bench.rescued(data)
    return report


def whole_way(bench):
    """From the first screen to the last, and the survivor leads alone."""
    report = the_whole_way(bench)
    check("undo" in report.lower(), report)
    return "rescued at 80x24"


def a_signal_hides_no_failed_write(bench):
    """Told to end while it writes, it brings that to an end; its exit status says how that went."""
    data, trace = bench.survivor(), bench.path("trace")
    before = tree_of(data)
    stops = ["strace", "-f", "-o", trace, "-e", "trace=pwrite64", "-e", "inject=pwrite64:error=EIO:signal=STOP:when=1"]
    with Tmux([*stops, *bench.wizard("--data-dir", data)], bench.work) as screen:
        screen.type(word_of(to_confirm(screen)))
        screen.press("Enter")
        end = time.monotonic() + PATIENCE
        stopped = syscalls.stopped_in(trace, lambda: time.monotonic() < end)
        check(stopped, "it does not write")
        os.kill(stopped, signal.SIGTERM)
        os.kill(stopped, signal.SIGCONT)
        status = screen.ended()
    check(status not in (0, 7) and tree_of(data) == before, "it ends with %d" % status)
    return "exit %d" % status


def whole_way_without_function_keys(bench):
    """Enter, the arrows and Ctrl-C are enough, with no colours, on a vt100."""
    data = bench.survivor()
    with bench.tmux("--data-dir", data, "--mono", term="vt100") as screen:
        word = word_of(to_confirm(screen))
        for item, title in (("Help", "Help: Confirm"), ("Details", "more lines")):
            screen.press("C-c")
            screen.wait(" Menu ", "> Return")
            choose(screen, item)
            screen.wait(title, "Enter Close")
            screen.press("Enter")
            screen.wait("to write")
        screen.type(word)
        screen.press("Enter")
        choose(screen, "More")
        choose(screen, "Undo the rescue")
        screen.wait("Undo the last rescue")
        screen.type("undo")
        screen.press("Enter")
        screen.wait("Undone: ")
        screen.press("Enter")
        check(screen.ended() == 0, "exit status")
    return "rescued and undone without function keys"


def cancel_everywhere(bench):
    """Ctrl-C shows the menu on every screen; Enter goes on, a second Ctrl-C leaves, and nothing was changed."""
    data = bench.survivor()
    before = tree_of(data)
    way = {"Disks": "Continue", "What happened": "Other repairs", "Other repairs": "Keep the IDs and", "Settings": "Continue",
           "Confirm": ""}
    with bench.tmux("--data-dir", data) as screen:
        for title, item in way.items():
            screen.wait("─ %s ─" % title, "Enter Continue")
            screen.press("C-c")
            screen.wait(" Menu ", "Nothing was changed")
            screen.press("Enter")
            screen.wait("─ %s ─" % title)
            if item:
                choose(screen, item)
        screen.press("C-c")
        screen.wait(" Menu ")
        screen.press("C-c")
        check(screen.ended() == 7, "leaving unconfirmed is exit code 7")
    bench.untouched(data, before)
    return "asked on %d screens, and left" % len(way)


def back_and_changed_answers(bench):
    """Back from Confirm, other answers, another plan; what was typed is still there."""
    data = bench.survivor()
    with bench.tmux("--data-dir", data) as screen:
        word = word_of(to_confirm(screen))
        screen.press("Escape")
        choose(screen, "Other repairs")
        screen.wait("Which repair")
        screen.press("Enter")
        screen.wait("Settings", "> Peer URL")
        screen.press("C-u")
        screen.type("http://localhost:2380")
        screen.wait("invalid peer URL")
        screen.press("C-u")
        screen.type("https://192.0.2.7:2380")
        screen.press("Tab", "C-u")
        screen.type("1000")
        screen.press("Escape")
        screen.wait("Which repair")
        screen.press("Enter")
        screen.wait("192.0.2.7")
        choose(screen, "Continue")
        screen.wait("to write")
        screen.type(word[:-1])
        screen.press("Enter")
        screen.wait("You did not type " + word, "Nothing was written")
        screen.type(word)
        screen.press("Enter")
        screen.wait("written and verified")
        screen.press("Enter")
        check(screen.ended() == 0, "exit status")
    bench.rescued(data)
    members = json.loads(bench.run("members", "--data-dir", data, "--json").stdout)
    check("192.0.2.7" in json.dumps(members), "the new peer URL is not in the data")
    return "the changed answers were applied"


def resize_in_the_middle(bench):
    """Every size draws at once; too small is line mode, and larger is the screen again."""
    data = bench.survivor()
    with bench.tmux("--data-dir", data) as screen:
        to_confirm(screen)
        for columns, rows in ((132, 43), (60, 20), (80, 24)):
            screen.resize(columns, rows)
            picture = screen.wait(" Confirm ", "to write")
            check(len(picture.split("\n")) >= rows, "the picture is smaller than the window")
        screen.resize(50, 12)
        screen.wait("/b to go back:")
        screen.resize(100, 30)
        picture = screen.wait("step 3 of 4", "to write")
        screen.type(word_of(picture))
        screen.press("Enter")
        screen.wait("written and verified")
    bench.rescued(data)
    return "132x43, 60x20, 50x12, 100x30"


# ---- line mode ----

def line_answers(line):
    """The questions in their order; what is answered."""
    line.wait("[1/4] Disks")
    line.wait("the numbers to mark [2]: ")
    line.send("1\n")
    at = line.wait("[2/4] What happened")
    at = line.wait("Number [1]: ", at)
    line.send("/h\n")
    at = line.wait("-- Help: What happened --", at)
    line.wait("Number [1]: ", at)
    line.send("1\n")
    at = line.wait("[3/4] Confirm", at)
    at = line.wait("or /b to go back: ", at)
    word = word_of(line.record.decode(errors="replace")[-2000:])
    line.send("\n")
    at = line.wait("or /b to go back: ", at)
    line.send("nope\n")
    at = line.wait("Nothing was written", at)
    line.send(word + "\n")
    at = line.wait("[4/4] What to do next", at)
    line.wait("Number [1]: ", at)
    line.send("1\n")
    return word


def line_mode(bench, term, words=()):
    data = bench.survivor()
    with Pty(bench.wizard("--data-dir", data, *words), environment=environment(term)) as line:
        line_answers(line)
        check(line.ended() == 0, "exit status")
        record = line.record
    bench.rescued(data)
    check(b"\x1b" not in record, "an escape sequence in line mode: %r" % record[record.find(b"\x1b"):][:40])
    return record.decode()


def line_mode_transcript(bench):
    """A dumb terminal gets numbered questions; the transcript reads as a record of the rescue."""
    transcript = line_mode(bench, "dumb")
    for words in ("finds out why etcd is down", "not seen", SITUATION, "Kept         every", "Removed      ",
                  "written and verified", "1. Start etcd"):
        check(words in transcript, "the transcript lacks %r:\n%s" % (words, transcript))
    for text in transcript.splitlines():
        # A question may have a long value in it, and a command is never broken; everything else is wrapped.
        check(len(text.rstrip("\r")) <= 80 or "]" in text or re.match(r" +etcd-rescue ", text), "a line of %d columns: %s" % (len(text), text))
    return "%d lines of record" % len(transcript.splitlines())


def line_mode_through_pipes(bench):
    """Answers from a pipe: for scripts without a terminal. The answers are in the record, too, as on a terminal."""
    data = bench.survivor()
    # Scripts also confirm with the plan itself.
    plan = json.loads(bench.run("plan", "--data-dir", data, "--json").stdout)
    word = plan["plan"]["fingerprint"][:4]
    answers = "\n".join(["", "1", word, "1", ""])
    done = subprocess.run(bench.wizard("--ui", "line", "--data-dir", data), input=answers, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False, env=environment("dumb"))
    check(done.returncode == 0, "exit status %d:\n%s" % (done.returncode, done.stdout))
    check("to go back: " + word in done.stdout, "the answer is not in the record")
    bench.rescued(data)
    return "rescued by a pipe"


def line_mode_by_key_and_back(bench):
    """F9 leaves the full screen for line mode at the same place; F9 and /t come back."""
    data = bench.survivor()
    with bench.tmux("--data-dir", data) as screen:
        for come_back in (lambda: screen.press("F9"), lambda: screen.type("/t\n")):
            screen.wait("step 1 of 4")
            screen.press("F9")
            screen.wait("[1/4] Disks", "/t Full screen")
            come_back()
        screen.wait("step 1 of 4")
        screen.press("Enter")
        screen.wait(SITUATION)
    return "to line mode and back"


def line_mode_by_size_and_back(bench):
    """A serial terminal reports its size only when it is asked."""
    def answer_size(columns, rows, since):
        since = line.wait("\x1b[999;999H\x1b[6n", since)
        line.send(b"\x1b[1;2R\x1b[%d;%dR" % (rows, columns))
        return since

    with Pty(bench.wizard("--data-dir", bench.survivor()), size=None, environment=environment("vt220")) as line:
        at = answer_size(80, 24, 0)
        for key in ("\x0c", "\x1b[20~", "/t\r"):
            line.wait_picture("step 1 of 4", "│")
            line.send("\x0c")
            at = line.wait("[1/4] Disks", answer_size(60, 18, at))
            line.settle()
            line.picture = Picture()
            line.send(key)
            at = answer_size(80, 24, at)
        line.wait_picture("step 1 of 4", "│")
    return "back at 80x24 with Ctrl-L, F9 and /t"


def a_late_console_shows_everything(bench):
    """A terminal that has missed all output gets the whole screen: by itself, or at once after any key."""
    name = bench.path("ttyS0")
    with Pty(link=name, size=None) as line, Pty(link=bench.path("ttyS1")) as other:
        def attach_anew():
            line.settle(2.2)
            line.picture = Picture()

        command = bench.wizard("--data-dir", bench.survivor(), "--console", name, "--console", other.link, "--appliance")
        with subprocess.Popen(command, stdin=subprocess.DEVNULL, env=environment("vt220")) as wizard:
            try:
                first = line.wait_picture(DIRECTORIES, "Enter Continue")
                attach_anew()
                line.wait_until(lambda shown: shown == first, "the first screen again")
                line.send("\r")
                situation = line.wait_picture(SITUATION, "Enter Continue", "> Yes", "+-")
                for key in ("", "x", "\x1b[A"):
                    attach_anew()
                    line.send(key)
                    line.wait_until(lambda shown: shown.split() == situation.split(), "the same screen again")
                other.settle()
                other.picture = Picture()
                other.send("\r")
                other.wait_picture("etcd-rescue", "in use on ttyS0", "Take over")
            finally:
                wizard.terminate()
    return "without a key, after a letter, after an arrow, and on a second console"


# ---- what others got wrong ----

def harvester_2708_does_not_loop_at_80x24(bench):
    """An installer began anew again and again on a serial line of 80x24."""
    data = bench.survivor()
    with Pty(bench.wizard("--data-dir", data), environment=environment("vt220")) as line:
        line.wait_picture("step 1 of 4")
        line.settle()
        drawn = len(line.record)
        line.settle(1.5)
        check(len(line.record) == drawn, "it draws without being asked: %r" % line.record[drawn:][:200])
    return "still after %d bytes" % drawn


def clr_installer_475_is_not_blank_on_serial(bench):
    """A serial line knows no size, and may never answer: 80x24 is shown all the same. Later the keys stand in the last line of a tall one."""
    data = bench.survivor()
    for columns, rows in ((100, 40), (200, 50)):
        with Pty(bench.wizard("--data-dir", data), size=None, environment=environment("vt220")) as line:
            line.picture = Picture(columns, rows)
            line.wait_picture("step 1 of 4", "Enter Continue")
            # What a terminal of this size answers that takes UTF-8.
            line.send(b"\x1b[1;2R\x1b[%d;%dR" % (rows, columns))
            for key, title in (("", "step 1 of 4"), ("\r", SITUATION), ("\x1bOP", "Help: What happened")):
                line.send(key)
                line.wait_picture(title)
                line.settle()
                shown = line.picture.text().split("\n")
                keys = [number + 1 for number, text in enumerate(shown) if text.lstrip().startswith("Enter ")]
                check(keys == [rows], "the keys of %r stand in lines %s of %d:\n%s" % (title, keys, rows, line.picture.text()))
            check("│" in line.picture.text(), "no lines are drawn")
    return "drawn at 80x24, then at 100x40 and 200x50 with lines"


def one_enter_is_one(bench):
    """Lines that send CR LF for Enter: the second byte does not answer the next question, which may be whether the machine goes off."""
    data = bench.survivor()
    for term, first, second, third in (("dumb", "[1/4]", SITUATION, "[3/4]"), ("vt220", "step 1 of 4", SITUATION, "step 3 of 4")):
        with Pty(bench.wizard("--data-dir", data), environment=environment(term)) as line:
            line.wait_picture(first)
            line.settle()
            line.send("\r\n")
            line.wait_picture(second)
            line.settle(2)
            check(third not in line.picture.text(), "one Enter counts twice on %s:\n%s" % (term, line.picture.text()))
    return "in line mode and on the screen"


def talos_8205_unknown_terminals_do_not_hang(bench):
    """A terminal type that nobody knows gets line mode, and so does none at all."""
    for term in ("no-such-terminal", "", "dumb", "unknown"):
        line_mode(bench, term)
        shutil.rmtree(bench.path("survivor"))
    return "line mode on unknown, empty and dumb"


def coreos_installer_5_messages_do_not_stay_on_the_screen(bench):
    """What others write on the line is gone with Ctrl-L; what the program's own libraries print is in the log."""
    data = bench.survivor()
    with bench.tmux("--data-dir", data) as screen:
        screen.wait("step 1 of")
        tty = screen._tmux("display-message", "-p", "#{pane_tty}").strip()
        with open(tty, "w") as line:
            line.write("\x1b[5;1H[  12.345] kernel: a message over the screen")
        screen.wait("a message over")
        screen.press("C-l")
        picture = screen.wait_gone("a message over")
        check("step 1 of" in picture and "Enter Continue" in picture, picture)
    return "repainted"


def borders_without_a_locale(bench):
    """A small image has no UTF-8 locale: the screen gets ASCII borders and gauges, not blanks in their place."""
    data, name = bench.survivor(), bench.path("tty1")
    hidden = ["unshare", "--mount", "sh", "-c", 'mount -t tmpfs none /usr/lib/locale && exec "$@"', "sh"]
    with Pty(link=name) as line:
        wizard = subprocess.Popen(hidden + bench.wizard("--data-dir", data, "--console", name, "--appliance"),
                                  stdin=subprocess.DEVNULL, env=environment("linux"))
        try:
            line.wait_picture("step 1 of 4")
            picture = line.wait_picture("| This wizard")
            check("+----" in picture, "the box has no border:\n" + picture)
        finally:
            wizard.terminate()
            wizard.wait()
    return "a box of ASCII"


def dasharo_193_never_two_wizards(bench):
    """Two lines: the first key takes the wizard, the other one watches, and takes over after a question."""
    data = bench.survivor()
    first, second = bench.path("ttyS0"), bench.path("ttyS1")
    with Pty(link=first) as one, Pty(link=second) as two:
        command = bench.wizard("--data-dir", data, "--console", first, "--console", second, "--appliance")
        wizard = subprocess.Popen(command, stdin=subprocess.DEVNULL, env=environment("vt220"))
        try:
            one.wait_picture(DIRECTORIES)
            two.wait_picture(DIRECTORIES)
            one.send("x")
            two.wait_picture("in use on ttyS0")
            # What the watcher types does nothing here.
            two.send("qy")
            one.send("\x1bOP")
            one.wait_picture("Help: Disks")
            one.send("\r")
            one.wait_picture(DIRECTORIES)
            check("in use on" in two.picture.text(), "both lines have the wizard:\n" + two.picture.text())
            two.send("\r")
            two.wait_picture("Take over the wizard")
            two.send("n")
            two.wait_picture("This console is read-only")
            two.send("\r")
            two.wait_picture("Take over the wizard")
            two.send("y")
            two.wait_picture(DIRECTORIES)
            one.wait_picture("in use on ttyS1")
            two.send("\r")
            two.wait_picture(SITUATION)
            one.send("\r\r\r")
            two.send("\x1bOP")
            two.wait_picture("Help: What happened")
            check("in use on" in one.picture.text(), "the first line still drives:\n" + one.picture.text())
        finally:
            wizard.terminate()
            wizard.wait()
    return "claimed, watched, taken over"


def a_lost_line_keeps_the_session(bench):
    """The serial line breaks; when it is back, so is the screen."""
    data = bench.survivor()
    name = bench.path("ttyS0")
    line = Pty(link=name)
    command = bench.wizard("--data-dir", data, "--console", name, "--appliance")
    wizard = subprocess.Popen(command, stdin=subprocess.DEVNULL, env=environment("vt220"))
    try:
        line.wait_picture(DIRECTORIES)
        line.send("\r")
        line.wait_picture(SITUATION)
        line.hang_up()
        with Pty(link=name) as again:
            again.wait_picture(SITUATION)
            again.send("\r")
            again.wait_picture("to write")
        check(wizard.poll() is None, "the wizard has ended with the line")
    finally:
        wizard.terminate()
        wizard.wait()
        line.close()
    return "came back at the diagnosis"


# ---- responsiveness ----

def keys_work_during_a_task(bench):
    """The wizard responds to keys while the engine is busy. The engine reads the secret from a FIFO, so its task cannot finish
    until the test has seen every response."""
    image, fifo = bench.locked_disk(), bench.path("secret")
    os.mkfifo(fifo)
    text, _ = as_pasted(bench.other_secret)
    rounds = 5
    with Pty(bench.wizard("--disk", image, "--secret", fifo), environment=environment("xterm-256color")) as line:
        for question in ("Which disks", "> Read the file"):
            line.wait_picture(question)
            line.send("\r")
        for _ in range(rounds):
            line.wait_picture("This step does not change the disk")
            line.send("\x1bOP")
            line.wait_picture("Help: Secret")
            line.send("\r")
        line.wait_picture("This step does not change the disk")
        with open(fifo, "w") as secret:
            secret.write(text)
        line.wait_picture("2 of 3")
    return "%d keys were handled during one task" % (2 * rounds)


def a_repaint_is_small(bench):
    """Under 4 KB for a full 80x24 with colours; updates are differences."""
    data = bench.survivor()
    largest = 0
    with Pty(bench.wizard("--data-dir", data), environment=environment("xterm-256color")) as line:
        for step, key in ((DIRECTORIES, "\r"), (SITUATION, "\x1b[B" * 3 + "\r"), ("Which repair", "\r"), ("Peer URL", "")):
            line.wait_picture(step)
            largest = max(largest, line.answer(b"\x0c"))
            line.send(key)
        line.answer("\t7")
        one_key = line.answer("7")
    check(largest < 4096, "a full repaint takes %d bytes" % largest)
    check(one_key < 200, "one typed character takes %d bytes" % one_key)
    return "largest repaint %d bytes, one character %d" % (largest, one_key)


ALL = {
    "whole-way": whole_way,
    "without-function-keys": whole_way_without_function_keys,
    "signal-hides-no-failed-write": a_signal_hides_no_failed_write,
    "cancel-everywhere": cancel_everywhere,
    "back-and-changed-answers": back_and_changed_answers,
    "resize-in-the-middle": resize_in_the_middle,
    "line-mode-transcript": line_mode_transcript,
    "line-mode-through-pipes": line_mode_through_pipes,
    "line-mode-by-key-and-back": line_mode_by_key_and_back,
    "line-mode-by-size-and-back": line_mode_by_size_and_back,
    "late-console": a_late_console_shows_everything,
    "harvester-2708-no-loop-at-80x24": harvester_2708_does_not_loop_at_80x24,
    "one-enter-is-one": one_enter_is_one,
    "clr-installer-475-not-blank-on-serial": clr_installer_475_is_not_blank_on_serial,
    "talos-8205-unknown-terminal": talos_8205_unknown_terminals_do_not_hang,
    "coreos-installer-5-messages-over-the-screen": coreos_installer_5_messages_do_not_stay_on_the_screen,
    "borders-without-a-locale": borders_without_a_locale,
    "dasharo-193-never-two-wizards": dasharo_193_never_two_wizards,
    "lost-line-keeps-the-session": a_lost_line_keeps_the_session,
    "repaint-is-small": a_repaint_is_small,
    "keys-work-during-a-task": keys_work_during_a_task,
    **client_cases.ALL,
    **command_cases.ALL,
    **compact_cases.ALL,
    **encrypted_cases.ALL,
    **enter_cases.ALL,
    **guided_cases.ALL,
    **same_answer_cases.ALL,
    **printed_cases.ALL,
    **script_cases.ALL,
    **secret_cases.ALL,
    **in_guest.ALL,
    **better_copy_cases.ALL,
}
