"""The operator's workstation: it runs the age command that a console shows."""

import re
import shlex
import shutil
import subprocess
import tempfile

from etcdlab import check

RECIPIENT = re.compile(r"age1[02-9ac-hj-np-z]{58}")
COMMAND = re.compile(r"age -a -r age1\w+(?: +(?:\\\s+)?constellation-mastersecret\.json)?")
# Of a key that no running program has.
EARLIER_RECIPIENT = "age1zvkyg2lqzraa2lnjvqej32nkuu0ues2s82hzrye869xeexvn73equnujwj"


def encrypt_as_shown(shown, secret_file):
    """Runs the last command in `shown` in a shell, beside a copy of the file, or with the file as its input."""
    commands = COMMAND.findall(shown)
    check(commands, "no age command is shown:\n" + shown)
    command = re.sub(r"\\\s+", "\\\\\n", commands[-1])
    with tempfile.TemporaryDirectory() as workspace:
        if command.endswith(".json"):
            shutil.copy(secret_file, workspace + "/constellation-mastersecret.json")
        else:
            command += " < " + shlex.quote(secret_file)
        return subprocess.run(command, shell=True, cwd=workspace, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True,
                              check=True).stdout


def encrypt_for_an_earlier_boot(secret_file):
    return encrypt_as_shown("age -a -r " + EARLIER_RECIPIENT, secret_file)


def public_key(recipient):
    """The 32 bytes in a recipient."""
    bits = "".join(format("qpzry9x8gf2tvdw0s3jn54khce6mua7l".index(letter), "05b") for letter in recipient[4:-6])
    return int(bits[:256], 2).to_bytes(32, "big")
