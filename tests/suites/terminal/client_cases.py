"""rescue-client and people on the wizard's serial console, through the real ssh. The wizard sees no disk here, so each job ends
with exit code 3; boot/rescue-through-ssh rescues one."""

import contextlib
import json
import os
import random
import re
import shlex
import signal
import subprocess
import sys
import threading
import tty

from etcdlab import age
from etcdlab.ssh_console import PORT, SshConsole
from etcdlab.tier import REPOSITORY
from etcdlab.waiting import wait_until
from terminals import PATIENCE, Pty, check, environment

CLIENT = [sys.executable, os.path.join(REPOSITORY, "image/rescue-client"), "--timeout", str(PATIENCE)]
WITHOUT_DISKS = ["unshare", "--mount", "sh", "-c", 'mount -t tmpfs none /sys/class/block && mount -t tmpfs none /sys/block && exec "$@"', "sh"]
OFFER = re.compile(rb"\x02[\x06\x1f]{24}")
NO_DISK = 3


class Machine:
    """The wizard on a screen and on a serial line, which is behind sshd."""

    def __init__(self, bench, *words, is_cooked=False):
        self.bench, self.words, self.wizard = bench, words, None
        self.ends = contextlib.ExitStack()
        self.serial, self.screen = (self.ends.enter_context(Pty(link=bench.path(name))) for name in ("ttyS0", "tty1"))
        tty.setraw(self.serial.follower)
        self.ssh = self.ends.enter_context(SshConsole(bench.path("ssh"), self.serial.send, is_cooked))
        self.is_over = threading.Event()
        self.reader = threading.Thread(target=self._read_lines)

    def _read_lines(self):
        while not self.is_over.is_set():
            self.screen.read(0)
            if data := self.serial.read(0.05):
                self.ssh.from_machine(data)

    def __enter__(self):
        self.reader.start()
        self.start()
        return self

    def __exit__(self, *_):
        self.stop()
        self.is_over.set()
        self.reader.join()
        self.ends.close()

    def start(self):
        command = self.bench.wizard("--appliance", "--console", self.serial.link, "--console", self.screen.link, *self.words)
        self.wizard = subprocess.Popen(WITHOUT_DISKS + command, stdin=subprocess.DEVNULL, env=environment("linux"))

    def stop(self):
        self.wizard.terminate()
        self.wizard.wait()

    def wait(self, line, text, since=None):
        """For the picture of that line, or for its output since a position."""
        def has_text():
            return text in line.picture.text() if since is None else text.encode() in line.record[since:]
        wait_until(f"{text!r} on {os.path.basename(line.link)}", has_text, PATIENCE)

    def wait_for_offers(self, count):
        since = len(self.serial.record)
        wait_until("the wizard's offers", lambda: len(OFFER.findall(self.serial.record[since:])) >= count, PATIENCE)

    def start_client(self, *words, address=None, **options):
        return subprocess.Popen([*CLIENT, "--json", address or self.ssh.address(), *words], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                stderr=subprocess.PIPE, text=True, start_new_session=True, **options)

    def client(self, status, text, *words, **options):
        return ended(self.start_client(*words, **options), status, text)

    def job(self, **fields):
        with open(self.bench.path("job.json"), "w") as file:
            json.dump({"version": 1, "disk": {"label": "nowhere"}, "consent": {"luks-uuid": "00000000-0000-4000-8000-000000000000"}, **fields}, file)
        return "job", self.bench.path("job.json"), "--secret", self.bench.other_secret


def ended(child, status, text):
    out, err = child.communicate()
    check(child.returncode == status and text in err + out, f"expected exit {status} and {text!r}, but got {child.returncode}:\n{err}{out}")
    return json.loads(out) if out else None


def survives_dropped_connections(bench):
    """After noise, through a terminal with echo and a line limit. Each job runs once, wherever the connection is cut."""
    with Machine(bench, is_cooked=True) as machine:
        machine.wait_for_offers(1)
        for noise in (b"\0", b"\x1b[24;80R", b"\x1f\x1e\x1e\x1f\n", random.Random(1).randbytes(200)):
            machine.serial.send(noise)
            machine.wait_for_offers(1)
        job = machine.job(**{"$schema": "x" * 6000 + "~."})
        for number, (direction, text) in enumerate((("sent", b'"method":"run"'), ("received", b'"method":"progress"')), 1):
            machine.ssh.cut_after(direction, text)
            final = machine.client(NO_DISK, "starting ssh again", *job)
            check(final["job"] == machine.ssh.cuts == number, f"job {final['job']} has ended after {machine.ssh.cuts} cuts")
        check(not re.search(rb"[^\x1e\x1f\n -}]", machine.ssh.sent), "the client sent a byte that may be an escape character")

        # A person is told on both consoles, and gets the wizard back with another one-time key.
        machine.wait(machine.screen, "ended with exit code 3")
        machine.wait(machine.serial, "A program has control", since=len(machine.serial.record))
        at = len(machine.serial.record)
        machine.serial.send("\r")
        machine.wait(machine.serial, "Type y for yes", since=at)
        machine.serial.send("y")
        machine.wait(machine.screen, "in use on ttyS0")
        machine.wait(machine.serial, "step 1 of")
        machine.wait(machine.serial, "ended with exit code 3")
        machine.client(7, "is in use", "watch")
    return "two jobs with a cut each; then a person took over"


def refuses_what_is_unsafe(bench):
    """In line mode: a secret without age, more rights than a person has, and a job whose machine was restarted."""
    with Machine(bench, "--ui", "line") as machine:
        os.mkdir(bench.path("no-age"))
        os.symlink("/usr/bin/ssh", bench.path("no-age/ssh"))
        machine.client(2, "refusing to send the secret", *machine.job(), env={"PATH": bench.path("no-age")})
        check(not machine.ssh.sent, "the client has taken a console that it cannot use")
        machine.client(2, "not-on-this-console", *machine.job(journal="/run"))

        ssh = machine.ssh
        ssh.cut_after("sent", b'"method":"run"', stays_down=True)
        child = machine.start_client(*machine.job())
        wait_until("the cut", lambda: ssh.cuts, PATIENCE)
        machine.stop()
        sent, connections, ssh.replay = ssh.sent, ssh.connections, ssh.received
        ssh.is_up.set()
        wait_until("the next connection", lambda: ssh.connections > connections, PATIENCE)
        machine.start()
        ended(child, 11, "was restarted")
        check(ssh.sent == sent, "the client sent something to the restarted machine")

        machine.screen.send("x")
        machine.wait(machine.serial, "in use on tty1")
        machine.client(0, "shared_console", "call", "status")
        machine.wait(machine.screen, "A program has control")
    return "three refusals, and nothing was sent after a restart"


def passes_on_what_ssh_says(bench):
    """A command that fails at once is not repeated, and the user answers the questions about a host key and a passphrase."""
    with Machine(bench) as machine:
        ssh = machine.ssh
        machine.client(12, "Connection refused", "watch", address=ssh.address(port=PORT + 1))
        os.remove(ssh.path("known"))
        machine.client(12, "no terminal to answer it on", "watch")
        subprocess.run(["ssh-keygen", "-q", "-p", "-a", "1", "-P", "", "-N", "correct-horse", "-f", ssh.path("user")],
                       stdout=subprocess.DEVNULL, check=True)
        with Pty([*CLIENT, ssh.address(), "call", "status"], environment=environment("vt220")) as user:
            user.wait("(yes/no", user.wait("fingerprint is"))
            user.send("yes\r")
            user.wait("Enter passphrase")
            user.send("correct-horse\r")
            check(user.ended() == 0 and age.RECIPIENT.search(user.record.decode()), user.record.decode())
        check(b"correct-horse" not in user.record + ssh.sent, "the passphrase was shown, or sent to the machine")
    return "exit code 12 twice, and two questions answered"


def never_waits_in_silence(bench):
    """Mistyped consoles, bad files, a request that loses a byte, a console command that hangs at first, and Ctrl-C during a job."""
    def start(script, *words):
        address = "exec:" + shlex.join(["sh", "-c", script, bench.program])
        return subprocess.Popen([*CLIENT, address, *words], cwd=bench.work, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                                preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL))

    hanging = start('[ -e tried ] && exec "$0" serve; touch tried; echo Press Enter; read -r _', "call", "status")
    mistyped = [subprocess.Popen([*CLIENT[:2], address, "rescue", *more], cwd=bench.work, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
                for address, *more in (["CONSOLE"], ["virsh console vm"], ["absent.sock", "--timeout", "1"], [bench.other_secret])]
    with open(bench.path("job.yaml"), "w") as file:
        file.write("version: 1\n")
    with open(bench.path("job.json"), "w") as file:
        json.dump({"disk": {"path": bench.path("absent.img")}, "consent": {"uuid": "00000000-0000-4000-8000-000000000000"}}, file)
    job = "job", "job.json", "--secret", bench.other_secret
    ended(start('"$0" serve', "job", "job.yaml"), 2, "does not read YAML")
    ended(start('"$0" serve', "job", "job.json", "--secret", "absent"), 2, "cannot read the file of --secret")
    ended(start("""sed -u 's/"secret":"./"secret":"/' | "$0" serve""", *job), 2, "no job was started")
    interrupted = start(""""$0" serve | sed -u '/"exit"/d'""", *job)
    check(any(line.startswith("find") for line in interrupted.stderr), "the job has not started")
    interrupted.send_signal(signal.SIGINT)
    ended(interrupted, 130, "call cancel")
    ended(hanging, 0, "the console's last line is: Press Enter")
    for child in mistyped:
        ended(child, 12, '"exec:COMMAND"')
    return "nine ends, each with its reason"


def names_the_right_client(bench):
    """The server's state is rewritten on its way. The client sends nothing but `status` to an image that it cannot use."""
    with open(bench.path("job.json"), "w") as file:
        json.dump({"disk": {"path": bench.path("absent.img")}, "consent": {"uuid": "00000000-0000-4000-8000-000000000000"}}, file)
    secret = ["--secret", bench.other_secret]
    commands = (["rescue", *secret], ["job", "job.json", *secret], ["call", "inspect", *secret], ["watch"])
    meetings = [(f's/"protocol":2/"protocol":{version}/', words) for version in (1, 3) for words in commands]
    meetings.append(('s/"examines":true,//', commands[0]))
    for rewrite, words in meetings:
        address = "exec:" + shlex.join(["sh", "-c", f"{bench.recording_server()} | sed -u {shlex.quote(rewrite)}"])
        client = subprocess.Popen([*CLIENT, address, *words], cwd=bench.work, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                  stderr=subprocess.STDOUT, text=True)
        said = " ".join(client.communicate()[0].split())
        check(client.returncode == 7 and "Use the rescue-client of the release that the image comes from" in said,
              f"{words[0]} with {rewrite}: exit {client.returncode}: {said}")
        with open(bench.path("sent")) as file:
            methods = set(re.findall(r'"method":"(\w+)"', file.read()))
        check(methods == {"status"}, f"{words[0]} with {rewrite} has called {methods}")
    return f"{len(meetings)} refusals"


def quotes_only_messages(_bench):
    """Each console prints a message, and then something that is not worth quoting. It prints its parts separately."""
    message = b"Loading Linux"
    line = message + b"\r\n"
    consoles = {
        "reset": [line, b"\x1b[!p\x1b]104\x07\x1b[?7h"],
        "strings": [b"\x1b]0;title\x1b\\\x1bP+q6E616D65\x1b\\\x1b7\x1b[>0c\x1b[2 q", line, b"\x1bc\x1b=\x1b)0"],
        "firmware": [b"\x1b[2J\x1b[01;01H\x1b[=3h", line],
        "split": [b"\x1b", b"[0;", b"1m\x1b]1", b"04\x07", line, b"\x1b[38;5"],
        "unfinished-string": [line, b"\x1b]3008;start=1"],
        "cut-off-beginning": [b"\x1b]0;" + b"x" * 3000 + b"\x07\r\n", line],
        "size-query": [line, "\r─".encode()],
        "wizard": [line, b"\x1b[24;1H\x1b[0;1m\x1b(B Esc Stop  F1 Help  F2 Log"],
        "redrawn-legend": [line, b"\x1b[24;3Hnter Continue  Space Mark"],
        "plain-legends": [line, b"Enter Close  Esc Back\r\n(/b Back, /h Help)\r\n"],
        "escape-keys": [line, b"image/boot: Ctrl-] stops the VM\r\nEscape character is ^]\r\nPress Ctrl + ] to leave\r\n"],
    }

    def start(name, ending):
        script = f"import os, sys, time\nfor part in {consoles[name]}: os.write(1, part); time.sleep(0.05)\n{ending}"
        return subprocess.Popen([*CLIENT, "exec:" + shlex.join([sys.executable, "-ISc", script]), "watch"], stderr=subprocess.PIPE)

    waiting = {name: start(name, "sys.stdin.read()") for name in consoles}
    failing = {name: start(name, "sys.exit(1)") for name in consoles}
    try:
        for name in consoles:
            quote = next((text for text in waiting[name].stderr if b"last line is: " in text), b"")
            check(quote.endswith(b"last line is: " + message + b"\n"), f"{name}: the reminder is {quote}")
            last_words = [text for text in failing[name].stderr if not text.startswith(b"rescue-client: ")]
            check(last_words == [message + b"\n"], f"{name}: the console's last words are {last_words}")
    finally:
        for child in (*waiting.values(), *failing.values()):
            child.terminate()
            child.communicate()
    return f"{len(consoles)} consoles, each while it waits and after it has failed"


ALL = {
    "client-names-the-right-client": names_the_right_client,
    "client-quotes-only-messages": quotes_only_messages,
    "client-never-waits-in-silence": never_waits_in_silence,
    "client-survives-dropped-connections": survives_dropped_connections,
    "client-refuses-what-is-unsafe": refuses_what_is_unsafe,
    "client-passes-on-what-ssh-says": passes_on_what_ssh_says,
}
