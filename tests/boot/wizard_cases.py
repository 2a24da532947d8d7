"""The boot tier's cases of the wizard: a person at the booted image, on the serial line and at the screen.

What the serial line shows is put together as a terminal would (tests/terminal/picture.py); the screen is read from the
machine's text memory, and kept as a picture."""
import json
import os
import re
import sys
import time

from etcdlab import check
from etcdlab.tier import REPOSITORY

sys.path.insert(0, os.path.join(REPOSITORY, "tests/terminal"))

import screens  # noqa: E402
import sealing  # noqa: E402
import vm  # noqa: E402
from cases import BOOT_PATIENCE, OFF_PATIENCE  # noqa: E402
from picture import Picture  # noqa: E402
from refusal_cases import STAYS_UP_SECONDS  # noqa: E402
from rescue_cases import exported  # noqa: E402

STEP_PATIENCE = 300   # to the next picture: nothing is lost by waiting, and a busy machine takes its time
LOOK_EVERY = 0.3
FIRST_SCREEN = "is available on every console"


class SerialLine:
    """A vt220 of 80x24 that nobody asked for its size, at the machine's first serial port."""

    def __init__(self, running, log):
        self.running, self.log, self.seen, self.picture = running, log, 0, Picture()

    def look(self, seconds):
        check(self.running.read(seconds) is not None, "the machine went off:\n" + self.picture.text())
        with open(self.log, "rb") as file:
            file.seek(self.seen)
            data = file.read()
        self.seen += len(data)
        self.picture.feed(data)
        return self.picture.text()

    def wait(self, *texts, patience=STEP_PATIENCE):
        """The picture once it shows these texts, however their lines are broken, and stands still: a person types no sooner."""
        end = time.monotonic() + patience
        while True:
            before = self.seen
            shown = self.look(LOOK_EVERY)
            flowing = " ".join(shown.split())
            if self.seen == before and all(text in flowing for text in texts):
                return shown
            check(time.monotonic() < end, f"{texts} was not on the serial line within {patience} s:\n{shown}")

    def type(self, text):
        self.running.type(text.encode())

    def enter(self):
        self.type("\r")


KEYS = {"\r": ["ret"], "\t": ["tab"], "\n": ["ret"], " ": ["spc"], "-": ["minus"], "=": ["equal"], "/": ["slash"],
        ".": ["dot"], ",": ["comma"], "+": ["shift", "equal"], "_": ["shift", "minus"], ":": ["shift", "semicolon"],
        "\"": ["shift", "apostrophe"], "{": ["shift", "bracket_left"], "}": ["shift", "bracket_right"]}


class VgaScreen:
    """The machine's screen in text mode, and its keyboard."""

    def __init__(self, running):
        self.running = running

    def text(self):
        check(self.running.read(0.05) is not None, "the machine went off")
        return "\n".join(self.running.screen())

    def wait(self, *texts, patience=STEP_PATIENCE):
        end = time.monotonic() + patience
        while not all(text in (shown := self.text()) for text in texts):
            check(time.monotonic() < end, f"{texts} was not on the screen within {patience} s:\n{shown}")
            time.sleep(LOOK_EVERY)
        return shown

    def type(self, text):
        for character in text:
            self.paste(character)
            time.sleep(0.06)  # the keyboard has no other way to say that it has sent the key

    def paste(self, text):
        """As a machine's host does it: key by key, each as soon as the one before was let go."""
        for character in text:
            codes = KEYS.get(character) or (["shift", character.lower()] if character.isupper() else [character])
            self.running.command("send-key", keys=[{"type": "qcode", "data": code} for code in codes], **{"hold-time": 10})

    def enter(self):
        self.type("\r")

    def keep(self, path):
        self.running.command("screendump", filename=path)
        check(os.path.getsize(path) > 10000, "the screen's picture is empty")


def to_sources(terminal, uuid):
    """From the first key to the question for the secret; its picture."""
    terminal.wait(FIRST_SCREEN, patience=BOOT_PATIENCE)
    terminal.enter()
    terminal.wait("step 1 of 7", "Enter Continue")
    terminal.enter()
    terminal.wait("Which disk", uuid)
    terminal.enter()
    return terminal.wait("How do you want to unlock the disk?")


def from_diagnosis_to_report(terminal):
    """The picture of the report."""
    terminal.wait("Diagnosis", "can be recovered")
    terminal.enter()
    review = terminal.wait("Review", "to write")
    terminal.type(re.search(r"Type ([\w.-]+) to write", review)[1])
    terminal.enter()
    return terminal.wait("Report", "written and verified")


def nowhere_in(log, secrets):
    with open(log, "rb") as file:
        record = file.read()
    check(not any(secret.encode() in record for secret in secrets), "a secret is in the console log")


def offers_no_shell(running, *others):
    for word in (rb"login:", rb"Password:", rb"\$ $", rb"[^#]# $", rb"sh: ", *others):   # the progress bar is made of #
        check(not re.search(word, running.console, re.MULTILINE), f"the console offers {word.decode()!r}")


def the_wizard_on_a_serial_line(bench):
    """The secret comes sealed, as a credential, and with a PIN: a wrong one is counted and asked for again."""
    image, secret, uuid = bench.state_disk()
    with vm.Vm(bench.machine(disks=[image], tpm_state=sealing.sealed(bench, secret, "tpm"),
                             credentials={vm.TPM_CREDENTIAL: sealing.sealed(bench, secret, "text")})) as running:
        line = SerialLine(running, bench.path("console.log"))
        check("> this machine's TPM" in to_sources(line, uuid), "the TPM is not offered first")
        line.enter()
        line.wait("> PIN", "left before the TPM locks")
        line.type("wrong-horse")
        line.enter()
        line.wait("the PIN is wrong", "> PIN")
        line.type(sealing.PIN)
        line.enter()
        report = from_diagnosis_to_report(line)
        check("safe to boot: yes" in report, "the report does not say that it is safe to boot:\n" + report)
        check("constellation recover" in report, "the last screen does not say how the node gets its key:\n" + report)
        screens.keep(bench, "wizard-final.txt", report, screens.ANSWERS_BEGIN)
        line.type("o")
        check(running.wait_off(OFF_PATIENCE), "the machine did not power off")
    check(b"Powering off." in running.console, "it goes off without a word")
    nowhere_in(bench.path("console.log"), [sealing.PIN])
    return "a wrong PIN, the right one, rescued at 80x24 on ttyS0"


def the_wizard_on_the_screen(bench):
    """And on the serial line, with no login and no shell: the second console watches and takes over, and a lost key does no harm."""
    image, secret, uuid = bench.state_disk()
    with open(secret, encoding="utf-8") as file:
        document = file.read()
    with vm.Vm(bench.machine(disks=[image], direct=True)) as running:
        line, screen = SerialLine(running, bench.path("console.log")), VgaScreen(running)
        line.wait(FIRST_SCREEN, patience=BOOT_PATIENCE)
        line.type("x")
        line.wait("step 1 of 7")
        line.type(document)
        line.wait("step 1 of 7", "not a valid answer")
        screen.wait("in use on ttyS0")
        line.enter()
        line.wait("Which disk", uuid)
        screen.type("t")
        screen.wait("Take over the wizard")
        screen.type("y")
        line.wait("in use on tty1")
        screen.wait("Which disk", uuid)
        screen.paste(document)
        shown = screen.wait("Which disk", "not a valid answer")
        check(not any(text[:8] in shown for text in json.loads(document).values()), "a pasted secret is on the screen:\n" + shown)
        screen.enter()
        screen.wait("How do you want to unlock the disk?", "> type or paste it")
        screen.enter()
        screen.wait("Your input is hidden")
        screen.type(document)
        screen.enter()
        from_diagnosis_to_report(screen)
        kept = os.path.join(bench.lasting, "wizard-on-vga.ppm")
        screen.keep(kept)
        screen.type("o")
        check(running.wait_off(OFF_PATIENCE), "the machine did not power off")
    offers_no_shell(running)
    nowhere_in(bench.path("console.log"), [text.rstrip("=") for text in json.loads(document).values()])
    return f"two consoles, one wizard; rescued on VGA, picture: {os.path.basename(kept)}"


def no_key_gets_past_the_wizard(bench):
    """From the OpenStack image: whatever is typed, the wizard stays; the power button then ends the machine in order."""
    with vm.Vm(bench.machine(memory=1024, boot_disk=exported(bench, "etcd-rescue.qcow2"), boot_format="qcow2", hvc=True)) as running:
        line = SerialLine(running, bench.path("console.log"))
        screens.keep(bench, "wizard-entry.txt", line.wait(FIRST_SCREEN, "Press Enter", patience=BOOT_PATIENCE))
        # SysRq is off from the start, before the machine is closed: Alt and b are a key like others, and claim the wizard.
        running.press("alt", "sysrq", "b")
        line.wait("in use on tty1", patience=60)
        line.type("t")
        line.wait("Take over the wizard from tty1?")
        line.type("y")
        line.wait("Nothing is changed until you confirm.")
        line.enter()
        line.wait("step 2 of", patience=60)
        running.type(b"\x03\x1a\x1c\x04~.\r\n")
        for codes in (["alt", "sysrq", "c"], ["alt", "sysrq", "o"], ["ctrl", "alt", "f2"], ["alt", "f9"], ["ctrl", "c"],
                      ["ctrl", "z"], ["alt", "f1"]):
            running.press(*codes)
        running.type(b"root\r\nroot\r\n!sh\r\n:!sh\r\n\x1b[24~")
        running.press("ctrl", "alt", "f3")
        check(not running.wait_off(STAYS_UP_SECONDS), "a key ended or rebooted the machine")
        check(running.is_running(), "QEMU says that the machine is not running")
        offers_no_shell(running, rb"sysrq:")
        screen = line.look(0)
        running.command("system_powerdown")
        check(running.wait_off(OFF_PATIENCE), "the power button did not power the machine off:\n" + screen)
    return "the wizard stayed; the power button powered off"


GROUPS = [
    {"wizard-on-serial-line": the_wizard_on_a_serial_line},
    {"wizard-on-vga": the_wizard_on_the_screen},
    {"no-shell-and-power-button-qcow2": no_key_gets_past_the_wizard},
]
