"""`rescue-client rescue` on a terminal, against the wizard's serial console in User-Mode Linux."""

import json
import os
import socket
import subprocess
import time

import cloud_disks
import in_guest
from bench import ARGON2_KIB, TOOLS, sha256
from client_cases import CLIENT
from etcdlab import node_boot
from terminals import PATIENCE, Pty, check, environment, word_of

WIZARD = "stty -F /dev/ttyS0 raw -echo\nrescue wizard wizard --appliance --ui line --console /dev/ttyS0\n"
PROMPT = "or anything else to cancel: "


def replacement_disk(bench):
    """The disk of a Constellation node that never joined. The cluster's secret does not unlock it."""
    os.mkdir(bench.path("empty"))
    subprocess.run([os.path.join(TOOLS, "make-state-disk"), "--out", bench.path("replacement.img"), "--size", "40", "--no-integrity",
                    "--secret", bench.other_secret, "--tree", bench.path("empty"), "--argon2-memory", str(ARGON2_KIB),
                    "--token", "uninitialised"], check=True, stdout=subprocess.DEVNULL)
    return bench.path("replacement.img")


def converse(address, words, status, *dialogue, script=CLIENT[1]):
    """Answers each (text, keys) in turn, and returns what the client printed, as one line."""
    with Pty([CLIENT[0], script, *CLIENT[2:], address, *words], environment=environment("xterm")) as user:
        at = 0
        for text, keys in dialogue:
            at = user.wait(text, at)
            user.send(keys)
        ended = user.ended()
    text = user.record.decode()
    print(text)
    check(ended == status, f"exit {ended} instead of {status}:\n{text}")
    check(all(len(line) <= 80 or address in line or line.strip().startswith("etcd-rescue ") for line in text.splitlines()), "a line is too long:\n" + text)
    return " ".join(text.split())


def type_on_console(address, *dialogue):
    """Sends each (keys, text), and waits for that text."""
    with socket.socket(socket.AF_UNIX) as console:
        console.settimeout(PATIENCE)
        console.connect(address)
        for keys, text in dialogue:
            console.sendall(keys.encode())
            seen, deadline = b"", time.monotonic() + PATIENCE
            while text.encode() not in seen:
                seen += (more := console.recv(65536))
                check(more and time.monotonic() < deadline, f"the console has not shown {text!r}: {seen[:4000]!r}")


def check_serves(bench, image):
    with open(os.path.join(cloud_disks.scene_data(bench), "keys.json"), encoding="utf-8") as file:
        return node_boot.judge(image, bench.secret, bench.path("node"), json.load(file)["newer"])


def rescues_beside_other_disks(bench):
    """A replacement's disk and an older member's are attached too. Every way to stop leaves all three unchanged."""
    disks = replacement_disk(bench), cloud_disks.spoiled(bench, "", "older"), cloud_disks.spoiled(bench, "")
    before = [sha256(disk) for disk in disks]
    rescue = ["rescue", "--secret", bench.secret]
    instead = ("to leave: ", "/dev/ubdc\r")  # of starting the majority

    def talk(address):
        type_on_console(address, ("", "\x02"), ("\r", "Secret (input is hidden"), ("wrong\r", "attempt 2 of 3"))
        check("Start over" in converse(address, rescue, 7), "the client does not say how to get the console")
        type_on_console(address, ("\x03", "Start over"), ("\x03", "to mark"), ("\r", "Secret (input is hidden"))
        converse(address, ["rescue", "--secret", bench.other_secret], 4)
        check("2 of 3 are a quorum" in converse(address, rescue, 7, ("to leave: ", "\r")), "the majority is not the default")
        check("You did not type rescue" in converse(address, rescue, 7, instead, (PROMPT, "yes\r")), "a wrong word is not explained")
        converse(address, rescue, 130, ("Examining", "\x03"))
        converse(address, rescue, 130, instead, (PROMPT, "rescue\r"), ("Unlocking", "\x03"))
        check([sha256(disk) for disk in disks] == before, "a disk was changed without consent")
        text = converse(address, [*rescue, "--power-off"], 0, instead, (PROMPT, "rescue\r"), ("Writing", "\x03"))
        check("/dev/ubda never joined; ignored" in text, text)
        for once in ("write to /dev/ubdc", "too late to cancel", "was rescued on /dev/ubdc"):
            check(text.count(once) == 1, f"{once!r} is not printed exactly once: {text}")

    bench.guest_with_line(WIZARD, talk, *disks, seconds=in_guest.PLAY_SECONDS)
    check([sha256(disk) for disk in disks[:2]] == before[:2], "another disk was changed")
    return check_serves(bench, disks[2])


def asks_to_accept(fault, statement):
    def case(bench):
        image = cloud_disks.spoiled(bench, fault)

        def talk(address):
            rescue = ["rescue", "--secret", bench.secret, "--power-off"]
            text = converse(address, rescue, 7, (PROMPT, "rescue\r"))
            check(word_of(text) == "accept" and statement in text, text)
            result = converse(address, rescue, 0, (PROMPT, "accept\r")).partition("Closing the disk")[2]
            check("written and verified" in result and "is full" not in result, result)

        bench.guest_with_line(WIZARD, talk, image, seconds=in_guest.PLAY_SECONDS)
        return check_serves(bench, image)
    return case


def wizard_ignores_a_replacement(bench):
    steps = in_guest.play(bench, "whole-way", replacement_disk(bench), bench.disk("disk.img", integrity=False))
    said = steps["play"].expect(0, "never joined; ignored", "Type rescue to write", "written and verified")
    check("another secret" not in said.out and "newer data" not in said.out, said.out)
    return "rescued with the defaults"


ALL = {
    "guided-beside-other-disks": rescues_beside_other_disks,
    "guided-full-disk": asks_to_accept("rotated-logs", "which undo does not restore"),
    "guided-corrupt-sector": asks_to_accept("database", "overwritten with zeros"),
    "disk-of-a-replacement": wizard_ignores_a_replacement,
}
