"""Secrets that are encrypted with the real age, using the command that the terminal shows. No key opens the disk here, so a
secret that has arrived is a wrong one; in_guest.py and the boot tests unlock real disks."""

import base64
import json
import os
import shlex
import subprocess
import sys

from bench import derived_key
from etcdlab import age
from etcdlab.tier import REPOSITORY
from secret_cases import KINDS, announced, as_pasted, no_part_of, to_secret
from terminals import Pty, check, environment

PROMPT = "(input is hidden): "
UUID = "d0fd6f46-c830-42a9-a4eb-e46e6c70e036"  # of the locked disk


def shown_on(line):
    return line.record.decode(errors="replace")


def undecryptable(bench, armor):
    """Texts, and the words that each of them must get."""
    lines = armor.splitlines(keepends=True)
    return [(age.encrypt_for_an_earlier_boot(bench.other_secret), "earlier boot"),
            ("".join(lines[:3]) + "\n", "the encrypted text is cut off"),
            ("".join(lines[:5] + lines[6:]), "is corrupt"),
            (lines[0] + lines[2] * 1100, "larger than 64 KiB")]


def in_the_wizard(bench):
    """On each kind of terminal, indented. What cannot be decrypted uses no attempt."""
    _, parts = as_pasted(bench.other_secret)
    for term, paste in KINDS.items():
        with Pty(bench.wizard("--disk", bench.locked_disk()), environment=environment(term)) as line:
            def enter(text):
                line.settle(0.1)
                paste(line, text)
                if paste is announced:
                    line.send("\r")

            to_secret(line)
            armor = age.encrypt_as_shown(line.wait_picture("mastersecret.json"), bench.other_secret)
            for text, words in undecryptable(bench, armor) if term == "linux" else []:
                enter(text)
                line.wait_until(lambda shown, words=words: words in " ".join(shown.replace("│", " ").split()), words)
                check("attempt 2" not in line.wait_picture("No attempt was used"), "an attempt was used")
            enter(armor.replace("\n", "\n    ").rstrip(" "))
            line.wait_picture("key slots", "attempt 2 of 3")
            no_part_of(parts, line.record, "the terminal's bytes")
    return "decrypted on %d terminals" % len(KINDS)


def in_a_file(bench):
    """For a console that cannot paste, the encrypted text is saved where the wizard can read it."""
    path = bench.path("secret.age")
    with Pty(bench.wizard("--disk", bench.locked_disk(), "--secret", path), environment=environment("xterm-256color")) as line:
        line.wait_picture("Which disks")
        line.send("\r")
        shown = line.wait_picture("> Read the file")
        for armor, words in ((age.encrypt_for_an_earlier_boot(bench.other_secret), "another key"),
                             (age.encrypt_as_shown(shown, bench.other_secret), "attempt 2 of 3")):
            with open(path, "w") as file:
                file.write(armor)
            line.send("\r")
            line.wait_picture(words, "> Read the file")
    return "decrypted from a file"


def in_line_mode(bench):
    """With CRLF, on a terminal that knows nothing about pasting."""
    with Pty(bench.wizard("--ui", "line", "--disk", bench.locked_disk()), environment=environment("dumb")) as line:
        line.wait("to mark [2]: ")
        line.send("\r")
        at = line.wait("Secret (input is hidden")
        armor = age.encrypt_as_shown(shown_on(line), bench.other_secret)
        line.send(armor[:200] + "\r\n")
        at = line.wait("cut off", at)
        line.send(armor.replace("\n", "\r\n"))
        line.wait("attempt 2 of 3", line.wait("key slots", at))
    return "decrypted after a paste that was cut off"


def at_a_prompt(bench):
    """The question is repeated until the text can be decrypted, and the key that is derived then is the right one."""
    command = [bench.program, "derive-key", "--secret", "prompt", "--luks-uuid", UUID, "--force"]
    with Pty(command, environment=environment("vt220")) as line:
        at = line.wait(PROMPT)
        armor = age.encrypt_as_shown(shown_on(line), bench.other_secret)
        for text, words in undecryptable(bench, armor):
            line.send(text)
            at = line.wait(PROMPT, line.wait(words, at))
        line.send(armor[:200] + "\r")
        at = line.wait("its END line is missing", at)
        line.send(armor.replace("\n", "\r\n"))
        line.wait(derived_key(bench.other_secret, UUID), at)
        check(line.ended() == 0, "exit status")
    return "five texts refused, and the sixth decrypted"


def write_job(bench, **fields):
    with open(bench.path("job.json"), "w") as file:
        json.dump({"version": 1, "consent": {"luks-uuid": UUID}, "disk": {"path": bench.locked_disk()}, **fields}, file)
    return bench.path("job.json")


def in_a_job(bench):
    """The prompt is repeated for a console that was attached late, by itself and after Enter. Three wrong secrets end the job."""
    failed = subprocess.run([bench.program, "run", "--job", write_job(bench)], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                            text=True, env={**environment(""), "CREDENTIALS_DIRECTORY": bench.work}, check=False)
    check(failed.returncode == 4 and '"secret": {"from": "prompt"}' in failed.stdout, "the field is not named:\n" + failed.stdout)
    job = write_job(bench, secret={"from": "prompt"})
    with Pty(link=bench.path("ttyS0")) as line, \
            subprocess.Popen([bench.program, "run", "--job", job, "--console", line.link], stdin=subprocess.DEVNULL,
                             stdout=subprocess.DEVNULL) as running:
        try:
            at = line.wait(PROMPT, line.wait(PROMPT))
            armor = age.encrypt_as_shown(shown_on(line), bench.other_secret)
            for text, words in (("\r", "age -a"), (age.encrypt_for_an_earlier_boot(bench.other_secret), "earlier boot"),
                                (armor, "attempt 2 of 3"), ("no secret\r", "attempt 3 of 3")):
                line.send(text)
                at = line.wait(PROMPT, line.wait(words, at))
            line.send(armor)
            line.wait("RESULT exit=4", line.wait("Not rescued; the disk is unchanged", at))
        finally:
            running.kill()
    check("safe to boot" not in shown_on(line) + failed.stdout, "a failed job says that the disk is safe to boot")
    return "three attempts"


def by_the_client(bench):
    """rescue-client encrypts the secret, and says so when it does not."""
    sent = bench.path("sent")
    server = "exec:/bin/sh -c " + shlex.quote(bench.recording_server())
    with open(bench.other_secret, "rb") as file:
        plain = base64.b64encode(file.read()).decode()
    for options, path, is_plain, warns in (([], os.environ["PATH"], False, False), ([], bench.work, True, True),
                                           (["--no-encrypt"], os.environ["PATH"], True, False)):
        done = subprocess.run([sys.executable, os.path.join(REPOSITORY, "image/rescue-client"), *options, server, "job", write_job(bench),
                               "--secret", bench.other_secret], env={**os.environ, "PATH": path}, stdin=subprocess.DEVNULL,
                              stderr=subprocess.PIPE, text=True, check=False)
        check(done.returncode == 4 and "(wrong-secret)" in done.stderr, "the secret has not arrived:\n" + done.stderr)
        check(("age is not installed" in done.stderr) == warns, "the warning is wrong:\n" + done.stderr)
        with open(sent) as file:
            check((plain in file.read()) == is_plain, "the secret was sent " + ("encrypted" if is_plain else "in the clear"))
    return "encrypted by default"


ALL = {
    "encrypted-in-the-wizard": in_the_wizard,
    "encrypted-in-a-file": in_a_file,
    "encrypted-in-line-mode": in_line_mode,
    "encrypted-at-a-prompt": at_a_prompt,
    "encrypted-in-a-job": in_a_job,
    "encrypted-by-the-client": by_the_client,
}
