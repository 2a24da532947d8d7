"""The boot tier's cases of the wizard: a person at the booted image, on the serial line and at the screen.

What the serial line shows is put together as a terminal would (tests/suites/terminal/picture.py); the screen is read from the
machine's text memory, and kept as a picture."""
import json
import os
import re
import sys
import time

from etcdlab import check
from etcdlab.tier import REPOSITORY

sys.path.insert(0, os.path.join(REPOSITORY, "tests/suites/terminal"))

import pixels  # noqa: E402
import sealing  # noqa: E402
import vm  # noqa: E402
from cases import BOOT_PATIENCE, OFF_PATIENCE  # noqa: E402
from picture import Picture  # noqa: E402
from refusal_cases import STAYS_UP_SECONDS  # noqa: E402
from rescue_cases import backup_disk, exported  # noqa: E402
from terminals import SITUATION, word_of  # noqa: E402

STEP_PATIENCE = 300   # to the next picture: nothing is lost by waiting, and a busy machine takes its time
LOOK_EVERY = 0.3
FIRST_SCREEN = "step 1 of"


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
            flowing = " ".join(re.sub("[|│]", " ", shown).split())
            if self.seen == before and all(text in flowing for text in texts):
                return shown
            check(time.monotonic() < end, f"{texts} was not on the serial line within {patience} s:\n{shown}")

    def type(self, text):
        self.running.type(text.encode())

    def enter(self):
        self.type("\r")


ONE_CELL_WIDE = "\x1b[1;2R"  # where a terminal with UTF-8 has its cursor after the wizard's test character
UP, DOWN, ESCAPE = "\x1b[A", "\x1b[B", "\x1b"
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
        end, before = time.monotonic() + patience, ""
        while (shown := self.text()) != before or not all(text in shown for text in texts):
            check(time.monotonic() < end, f"{texts} was not on the screen within {patience} s:\n{shown}")
            before = shown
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


def from_situation_to_done(terminal):
    """The picture of the last screen."""
    terminal.wait(SITUATION)
    terminal.enter()
    terminal.type(word_of(terminal.wait("to write")))
    terminal.enter()
    return terminal.wait("What to do next", "written and verified")


def nowhere_in(log, secrets):
    with open(log, "rb") as file:
        record = file.read()
    check(not any(secret.encode() in record for secret in secrets), "a secret is in the console log")


def offers_no_shell(running, *others):
    for word in (rb"login:", rb"Password:", rb"\$ $", rb"[^#]# $", rb"sh: ", *others):   # the progress bar is made of #
        check(not re.search(word, running.console, re.MULTILINE), f"the console offers {word.decode()!r}")


def unlock_with_the_tpm_and_rescue(running, line, uuid):
    """A wrong PIN is counted and asked for again. The TPM releases the secret once, so going back must keep the key."""
    line.wait("Which disks", uuid, patience=BOOT_PATIENCE)
    line.enter()
    line.wait("> Use the secret in this machine's TPM")
    line.enter()
    line.wait("> PIN", "left before the TPM locks")
    line.type("wrong-horse")
    line.enter()
    line.wait("the PIN is wrong", "> PIN")
    line.type(sealing.PIN)
    line.enter()
    line.wait(SITUATION)
    line.type(ESCAPE)
    line.wait("Which disks")
    line.enter()
    done = from_situation_to_done(line)
    check("safe to boot: yes" in done, "the last screen does not say that it is safe to boot:\n" + done)
    check("constellation recover" in done, "the last screen does not say how the node gets its key:\n" + done)
    line.enter()
    check(running.wait_off(OFF_PATIENCE), "the machine did not power off")
    check(b"Powering off." in running.console, "it goes off without a word")


def check_first_screens(bench, running, line, uuid):
    """The serial line has colours, and lines once its terminal has shown that it takes UTF-8. The screen has large type."""
    line.wait("Which disks", uuid, "+----", patience=BOOT_PATIENCE)
    line.type(ONE_CELL_WIDE)
    line.wait("Which disks", uuid, "┌────")
    with open(line.log, "rb") as file:
        check(b"\x1b[47m" in file.read(), "the serial line has no light panel")
    picture = os.path.join(bench.lasting, "wizard-on-a-framebuffer.ppm")
    running.command("screendump", filename=picture)
    pixels.check_large_font(picture)


def the_wizard_on_a_serial_line(bench):
    """The secret comes sealed, as a credential, and with a PIN."""
    image, secret, uuid = bench.state_disk()
    with vm.Vm(bench.machine(disks=[image], tpm_state=sealing.sealed(bench, secret, "tpm"),
                             credentials={vm.TPM_CREDENTIAL: sealing.sealed(bench, secret, "text")})) as running:
        line = SerialLine(running, bench.path("console.log"))
        check_first_screens(bench, running, line, uuid)
        unlock_with_the_tpm_and_rescue(running, line, uuid)
    nowhere_in(bench.path("console.log"), [sealing.PIN])
    return "a wrong PIN, the right one, back and on again, rescued at 80x24 on ttyS0"


def the_wizard_seals(bench):
    """The wizard seals the secret in one boot, and rescues with it in the next."""
    image, secret, uuid = bench.state_disk()
    with open(secret, encoding="utf-8") as file:
        document = file.read()
    machine = bench.machine(disks=[image], tpm_state=bench.path("tpm"))
    with vm.Vm(machine) as running:
        line = SerialLine(running, bench.path("console.log"))
        line.wait("Which disks", "Seal a secret", patience=BOOT_PATIENCE)
        line.type(DOWN * 3)
        for question, answer in (("> Seal a secret", ""), ("What is the secret?", document), ("Choose a PIN", sealing.PIN),
                                 ("Repeat the PIN", sealing.PIN), ("Type seal to write", "seal")):
            line.wait(question)
            line.type(answer + "\r")
        line.wait("The secret is sealed")
        line.type(DOWN * 4 + "\r")
        check(running.wait_off(OFF_PATIENCE), "the machine did not power off")
    nowhere_in(bench.path("console.log"), [sealing.PIN, *(text.rstrip("=") for text in json.loads(document).values())])
    with vm.Vm(machine) as running:
        unlock_with_the_tpm_and_rescue(running, SerialLine(running, bench.path("console.log")), uuid)
    return "sealed with a PIN, and rescued after a reboot"


def a_restore_needs_more_than_the_sealed_secret(bench):
    """The secret was sealed without a PIN, so the wizard asks for the master secret. Opened again, the disk shows the same steps."""
    image, secret, _ = bench.state_disk()
    with open(secret, encoding="utf-8") as file:
        document = file.read()
    with vm.Vm(bench.machine(disks=[image, backup_disk(bench, secret)], secure_boot=sealing.certificate(),
                             tpm_state=sealing.sealed(bench, secret, "tpm"))) as running:
        line = SerialLine(running, bench.path("console.log"))

        def answer(*dialogue):
            for question, text in dialogue:
                line.wait(question, patience=BOOT_PATIENCE)
                line.type(text + "\r")

        answer(("> Continue", DOWN), ("> Use the secret in this machine's TPM", ""), ("> /snapshot.db", ""),
               ("> Enter the master secret", ""), ("(this image's boot disk)", document), ("> /snapshot.db", ""))
        answer((" to write", word_of(line.wait(" to write"))))
        done = line.wait("What to do next", "written and verified")
        answer(("> Power off", DOWN), ("Start over", DOWN * 3), ("> Continue", ""), ("What is the secret?", document),
               ("nothing to repair", DOWN))
        again = line.wait("What to do next", "safe to boot: yes")
    steps, steps_again = (re.sub(r"[\s|│]+", " ", screen[screen.index("was rescued"):screen.index("Then do the same")])
                          for screen in (done, again))
    check(steps == steps_again, f"the steps have changed:\n{done}\n{again}")
    return "restored with the master secret; the same steps when the disk is opened again"


def the_wizard_on_the_screen(bench):
    """And on the serial line, with no login and no shell: the second console watches and takes over, and a lost key does no harm."""
    image, secret, uuid = bench.state_disk()
    with open(secret, encoding="utf-8") as file:
        document = file.read()
    with vm.Vm(bench.machine(disks=[image], direct=True)) as running:
        line, screen = SerialLine(running, bench.path("console.log")), VgaScreen(running)
        line.wait("Which disks", uuid, patience=BOOT_PATIENCE)
        line.type(document)
        line.wait("Which disks", "not a valid answer")
        screen.wait("in use on ttyS0")
        screen.enter()
        screen.wait("Take over the wizard")
        screen.type("y")
        line.wait("in use on tty1")
        screen.wait("Which disk", uuid)
        # Leaving the screen clears the note about the first paste, so that the next one marks the end of the second.
        screen.enter()
        screen.wait("What is the secret?")
        running.press("esc")
        check("not a valid answer" not in screen.wait("Which disk", uuid), "the note about the first paste has stayed")
        screen.paste(document)
        shown = screen.wait("Which disk", "not a valid answer")
        check(not any(text[:8] in shown for text in json.loads(document).values()), "a pasted secret is on the screen:\n" + shown)
        screen.enter()
        screen.wait("What is the secret?")
        screen.type(document)
        screen.enter()
        from_situation_to_done(screen)
        screen.enter()
        check(running.wait_off(OFF_PATIENCE), "the machine did not power off")
    offers_no_shell(running)
    nowhere_in(bench.path("console.log"), [text.rstrip("=") for text in json.loads(document).values()])
    return "two consoles, one wizard; rescued on VGA"


def no_key_gets_past_the_wizard(bench):
    """From the OpenStack image: whatever is typed, the wizard stays; the power button then ends the machine in order."""
    with vm.Vm(bench.machine(memory=1024, boot_disk=exported(bench, "etcd-rescue.qcow2"), boot_format="qcow2", hvc=True)) as running:
        line = SerialLine(running, bench.path("console.log"))
        line.wait(FIRST_SCREEN, patience=BOOT_PATIENCE)
        # SysRq is off from the start, before the machine is closed: Alt and b are a key like others, and claim the wizard.
        running.press("alt", "sysrq", "b")
        line.wait("in use on tty1", patience=60)
        line.enter()
        line.wait("Take over the wizard?")
        line.type("y")
        line.wait("No disk with etcd data was found")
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


CASES = {
    "wizard-on-serial-line": the_wizard_on_a_serial_line,
    "wizard-seals": the_wizard_seals,
    "wizard-restores-beside-a-sealed-secret": a_restore_needs_more_than_the_sealed_secret,
    "no-shell-and-power-button-qcow2": no_key_gets_past_the_wizard,
}
