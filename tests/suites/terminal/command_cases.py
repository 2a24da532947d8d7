"""The command line as a tired person meets it: what is asked, what stands out, what is left to do afterwards."""

import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import time

from etcdlab import process, versions
from etcdlab.screen_text import lasting_text
from terminals import Pty, check, environment, to_confirm, word_of
from wizard_scenes import interrupt_rescue

UNPRIVILEGED = ["setpriv", "--reuid=65534", "--clear-groups"]
BOLD = b"\x1b[1m"
JOIN = "for a new machine, `etcd-rescue next` shows the commands for kubeadm"
MANIFEST = """apiVersion: v1
kind: Pod
metadata: {name: etcd, namespace: kube-system}
spec:
  containers:
  - name: etcd
    image: registry.k8s.io/etcd:3.5.16-0
    command: [etcd, --data-dir=/var/lib/etcd]
    volumeMounts: [{mountPath: /var/lib/etcd, name: etcd-data}]
  volumes: [{name: etcd-data, hostPath: {path: /var/lib/etcd}}]
"""


def name_of(bench, data):
    """The survivor's; what is printed may begin with how far a slow machine has come."""
    return json.loads(bench.run("plan", data, "--json").stdout)["plan"]["survivor"]["name"]


def asked(bench, data, words, answer, **settings):
    """(exit status, every byte): `words` on a terminal, with this answer to its question."""
    with Pty([bench.program, *words, data], environment={**environment("xterm"), **settings}) as line:
        line.wait("or anything else to cancel: ")
        line.settle(0.1)
        line.send(answer)
        return line.ended(), line.record


def who_stops_is_told_that_nothing_was_written(bench):
    data = bench.survivor()
    for words in (["apply"], ["apply", "--strategy", "restore"]):
        for answer in ("no\n", "\n", "\x03", "\x04", "cp\n"):
            status, record = asked(bench, data, words, answer)
            check(status == 7 and b"Nothing was written." in record, "%r: exit %s, %r" % (answer, status, record[-200:]))
    check(not os.path.exists(data + ".etcd-rescue"), "something was written")
    return "no, Enter, Ctrl-C, Ctrl-D and half a name"


def a_wrong_answer_is_shown_as_typed(bench):
    """Only control characters are escaped, so that they cannot act on the terminal."""
    data = bench.survivor()
    answers = {"no": "no", "yes please": "yes please", "да": "да", "sí": "sí", "\x1b[2J": "\\x1b[2J"}
    for command in ("apply", "undo"):
        for typed, shown in answers.items():
            status, record = asked(bench, data, [command], typed + "\n")
            check(status == 7 and ("to cancel: %s\r" % shown).encode() in record,
                  "%s, %r: exit %s, %r" % (command, typed, status, record[-200:]))
        check(bench.run(command, data, "--yes").returncode == 0, command + " --yes")
    return "%d answers, to apply and to undo" % len(answers)


def a_pipe_is_no_reason_to_skip_the_question(bench):
    """At a terminal, `| tee` leads to the command that asks, and never to --yes."""
    data = bench.survivor()

    def piped(*words, pipe="2>&1 | cat"):
        script = "%s %s" % (shlex.join([bench.program, *words, data]), pipe)
        with Pty(["bash", "-o", "pipefail", "-c", script], environment=environment("dumb")) as line:
            status, said = line.ended(), " ".join(line.record.decode().split())
        check(status != 0 and "--yes" not in said, "exit %d: %s" % (status, said))
        return said

    for command in ("apply", "undo"):
        for pipe in ("2>&1 | cat", "| cat", "--json | cat"):
            check("the pipe" in piped(command, pipe=pipe), "%s %s does not name the pipe" % (command, pipe))
        check(bench.run(command, data, "--yes").returncode == 0, command + " --yes")
    interrupt_rescue(bench.program, data)
    for command in ("apply", "rejoin"):
        check("was interrupted" in piped(command), command + " does not name the interruption")
    return "apply and undo, also after an interruption"


def the_survivors_name_confirms(bench):
    """And whoever comes later is told how to go on; the last rescue has a page of its own."""
    data = bench.survivor()
    plan = bench.run("plan", data).stdout
    name = name_of(bench, data)
    check("\x1b" not in plan, "a pipe gets colours: %r" % plan)
    _, record = asked(bench, data, ["apply"], "\n", NO_COLOR="1")
    check(BOLD in record and b"\x1b[1;31m" not in record, "the loss does not stand out: %r" % record)
    digits = json.loads(bench.run("plan", data, "--json").stdout)["plan"]["fingerprint"][:12]
    for word in (digits, name):
        bench.run("undo", data, "--yes")
        status, record = asked(bench, data, ["apply"], word + "\n")
        check(status == 0 and b"is now a single-member cluster" in record and b"written and verified" in record, "exit %s, %r" % (status, record[-500:]))
    again = bench.run("apply", data).stdout
    steps = again[again.index("1. "):]
    check("nothing to do" in again and steps.strip() in lasting_text(record.decode()).replace(bench.program, "etcd-rescue"), "other steps than before:\n" + again)
    report = next(line for line in again.splitlines() if line.startswith("report ")).split("etcd-rescue ", 1)[1]
    page = bench.run(*report.split()).stdout
    for part in ("# etcd was rescued on " + name, "## What was lost", "## What was changed", "## What is left to do", "3. bring"):
        check(part in page, "%r is not on the page:\n%s" % (part, page))
    return "%d lines on the page" % len(page.splitlines())


def the_steps_fit_the_node(bench):
    """kubelet starts etcd where its manifest never left its place; moved away, it has to come back. What is to be typed
    can be pasted from a narrow screen, too."""
    root = bench.path("kubelet/pods/node")  # where the program takes it for a node's
    data, manifest = os.path.join(root, "var/lib/etcd"), os.path.join(root, "etc/kubernetes/manifests/etcd.yaml")
    os.makedirs(os.path.dirname(manifest))
    os.makedirs(os.path.join(root, "root"))
    shutil.move(bench.survivor(), data)
    with open(manifest, "w") as file:
        file.write(MANIFEST)
    with bench.tmux("--data-dir", data, size=(60, 45)) as screen:
        screen.type(word_of(to_confirm(screen)))
        screen.press("Enter")
        picture = screen.wait("written and verified", "Wait for etcd to be restarted")
        check(re.search(r"^│ +etcd-rescue rejoin --endpoints=\S+:\d+ +│$", picture, re.MULTILINE), "half of a command:\n" + picture)
    check(bench.run("undo", data, "--yes").returncode == 0, "undo")
    os.rename(manifest, os.path.join(root, "root/etcd.yaml"))
    said = bench.run("apply", data, "--yes").stdout
    check("start etcd: mv /root/etcd.yaml /etc/kubernetes/manifests/" in said and JOIN + "\n" in said, said)
    return "in place, and moved away"


def who_has_only_a_backup_is_led(bench):
    """From the file that is left to a new machine that is a control plane again, with what is printed each time."""
    backup, data = bench.path("backup.db"), bench.path("kubelet/pods/new/var/lib/etcd")
    os.makedirs(os.path.dirname(data))
    check(bench.run("snapshot", "save", "--data-dir", bench.survivor(), "--out", backup).returncode == 0, "snapshot save")
    said = bench.run("plan", backup).stdout
    check("etcd-rescue plan DIR --from " + backup in said, said)
    said = bench.run("plan", data, "--from", backup).stdout
    check("--name $(hostname) --peer-url https://ADDRESS:2380" in said, said)
    said = bench.run("apply", data, "--from", backup, "--name", "cp-1", "--peer-url", "https://10.0.0.1:2380", "--bump-revision=0", "--yes").stdout
    for command in ("kubeadm init --config FILE --ignore-preflight-errors=DirAvailable--var-lib-etcd", "then on every node: systemctl restart kubelet"):
        check(command + "\n" in said, "%r was not said:\n%s" % (command, said))
    return "plan, name, kubeadm init"


def who_has_to_wait_is_told(bench):
    """Under an etcd that waits for the others: before, how undo stays possible; then, what is waited for. Once it runs, nobody is
    told to start it."""
    data = bench.survivor()
    port = process.reserve_ports()
    urls = ["http://127.0.0.1:%d" % (port + number) for number in range(2)]
    name = name_of(bench, data)
    server = process.Etcd(versions.program(versions.newest("3.5"), "etcd"), [
        "--name=" + name, "--data-dir=" + data, "--listen-client-urls=" + urls[0], "--advertise-client-urls=" + urls[0],
        "--listen-peer-urls=" + urls[1]], bench.path("etcd.log"))
    server.start()
    try:
        with Pty([bench.program, "apply", data], environment=environment("xterm")) as line:
            line.wait("or anything else to cancel: ")
            check(b"to keep undo possible, stop it first" in line.record, "%r" % line.record)
            check(server.process.poll() is None, "etcd is down while somebody thinks")
            line.send(name + "\n")
            # An unknown supervisor starts etcd again, which then takes its time.
            server.process.wait(60)
            server.start()
            server.process.send_signal(signal.SIGSTOP)
            line.wait("Written and verified. Waiting up to a minute for etcd to start; Ctrl-C is safe.")
            line.send("\x03")
            check(line.ended() == 0, "Ctrl-C is not safe: %r" % line.record[-500:])
        server.process.send_signal(signal.SIGCONT)
        server.wait_ready(60)
        for words in ("apply", "report"):
            said = bench.run(words, data).stdout
            check("1. never start" in said and "undo" not in said, said)
        check("etcd-rescue next" in bench.run("undo", data).stdout, "undo leads nowhere")
    finally:
        server.kill()
    bench.rescued(data)
    return "said before and while it waits"


def a_backup_has_its_date(bench):
    """A person and a script both get the revision bump."""
    made = time.gmtime(time.time() - 75 * 3600)
    data, backup = bench.survivor(), bench.path(time.strftime("snapshot_%Y-%m-%d_%H%M%S.db", made))
    check(bench.run("snapshot", "save", "--data-dir", data, "--out", backup).returncode == 0, "snapshot save")
    dated = time.strftime("backup of %-d %B ", made)
    plan = bench.run("plan", data, "--from", backup).stdout
    check(dated in plan and "3 days old" in plan, plan)
    status, record = asked(bench, data, ["apply", "--from", backup], name_of(bench, data) + "\n")
    check(status == 0 and record.count(dated.encode()) == 2, "exit %s: %r" % (status, record[-700:]))
    for words in (["report", data], ["backups", "--from", backup]):
        check(dated in bench.run(*words).stdout.replace("\n", " "), "%s names no date" % words[0])
    revisions = []
    for words in ([], ["apply", "--from", backup, "--yes"]):
        if words:
            check(bench.run(*words, data).returncode == 0, "apply --yes")
        revisions.append(json.loads(bench.run("inspect", data, "--json").stdout)["survivor"]["revision"])
    check(min(revisions) > 1000000000, "revisions %s" % revisions)
    return "revision %d for a person, %d for a program" % tuple(revisions)


class Node:
    """A machine whose own /etc and /var/lib are those of a folder. Its host name is cp-9, and others reach it at 10.9.0.12."""

    PROGRAM = "/var/lib/etcd-rescue"   # where any user can start it
    SETUP = """
import fcntl, socket, struct, subprocess, sys
socket.sethostname("CP-9")
with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as any_socket:
    fcntl.ioctl(any_socket, 0x8916, struct.pack("16sH2s4s8x", b"lo:1", socket.AF_INET, b"", socket.inet_aton("10.9.0.12")))
for own, there in ((sys.argv[2], sys.argv[1] + PROGRAM), (sys.argv[1] + "/etc", "/etc"), (sys.argv[1] + "/var/lib", "/var/lib")):
    subprocess.run(["mount", "--rbind", own, there], check=True)
sys.exit(subprocess.run(sys.argv[3:]).returncode)
""".replace("PROGRAM", repr(PROGRAM))

    def __init__(self, bench, data=None):
        self.program, self.root = os.path.realpath(bench.program), bench.path("node")
        manifests = os.path.join(self.root, "etc/kubernetes/manifests")
        os.makedirs(manifests)
        os.makedirs(os.path.join(self.root, "var/lib"))
        with open(self.root + self.PROGRAM, "w"):
            pass  # a place for it
        if data:
            shutil.move(data, os.path.join(self.root, "var/lib/etcd"))
            with open(os.path.join(manifests, "etcd.yaml"), "w") as file:
                file.write(MANIFEST)

    def run(self, *words, before=()):
        return subprocess.run(["unshare", "--mount", "--uts", "--net", "/usr/bin/python3", "-c", self.SETUP, self.root, self.program, *before, self.PROGRAM, *words],
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)

    def says(self, *words, status=0, **how):
        done = self.run(*words, **how)
        check(done.returncode == status, "%s: exit %d instead of %d: %s" % (words, done.returncode, status, done.stdout))
        return done.stdout


def next_command(said):
    """What is printed to be typed, without the program's name."""
    found = re.findall(r"^next +etcd-rescue (.*)$", said, re.MULTILINE)
    check(len(found) == 1, "there is not one next command:\n" + said)
    return found[0].split()


def the_node_says_where_etcd_is(bench):
    """Every command finds the only data directory. Only --yes wants it named, and says the whole command. Who forgot sudo has lost nothing."""
    node = Node(bench, bench.survivor())
    for words in (["plan"], ["next"], ["keys"], ["undo", "--yes"]):
        said = node.says(*words, status=2, before=UNPRIVILEGED)
        check("as root" in said and "member/" not in said and "no etcd" not in said, "%s: %s" % (words, said))
    for words in (["plan"], ["inspect"], ["members"], ["keys"], ["hash"], ["status"], ["snapshot", "save", "--out", bench.path("saved.db")]):
        node.says(*words)
    said = node.says("apply", status=7)
    check("no terminal to ask for confirmation" in said and next_command(said) == ["apply", "/var/lib/etcd", "--yes"], said)
    for verb in ("apply", "undo"):
        said = node.says(verb, "--yes", status=2)
        check(next_command(said) == [verb, "/var/lib/etcd", "--yes"], said)
        node.says(*next_command(said))
    return "found by seven commands, named for two"


def a_new_machine_knows_its_names(bench):
    """Only a backup is left: host name and address are the new member's, the plan shows them, and scripts get the same."""
    backup = bench.path("backup.db")
    check(bench.run("snapshot", "save", "--data-dir", bench.survivor(), "--out", backup).returncode == 0, "snapshot save")
    node = Node(bench)
    manifest = os.path.join(node.root, "etc/kubernetes/manifests/etcd.yaml")
    with open(manifest, "w") as file:
        file.write(MANIFEST)
    said = node.says("plan", status=2)
    check("no member/ in /var/lib/etcd" in said and "etcd-rescue plan /var/lib/etcd --from BACKUP" in said, said)
    os.remove(manifest)
    own = ["--name", "cp-9", "--peer-url", "https://10.9.0.12:2380"]
    plan = node.says("plan", "/var/lib/etcd", "--from", backup)
    check("member    cp-9 at https://10.9.0.12:2380 (this machine's host name" in plan and next_command(plan)[4:8] == own, plan)
    node.says("apply", "/var/lib/etcd", "--from", backup, "--yes")
    members = node.says("members", "/var/lib/etcd")
    check("cp-9 " in members and own[-1] in members, members)
    return "cp-9 at 10.9.0.12"


def a_disk_wants_device_mapper(bench):
    """Where the kernel has none, or this user may not use it, it is said where the disk can be opened."""
    node = Node(bench)
    subprocess.run(["mke2fs", "-q", "-t", "ext4", "-d", bench.survivor(), node.root + "/var/lib/disk.img", "300M"], check=True)
    os.chmod(node.root + "/var/lib/disk.img", 0o666)
    said = node.says("plan", "--disk", "/var/lib/disk.img", status=7, before=UNPRIVILEGED)
    check("modprobe dm-mod" in said and "rescue image" in said, said)
    return "another machine, or the rescue image"


def what_others_have_is_compared_by_node(bench):
    """Two files from two nodes: the answer names the nodes, and ends with where to type what."""
    found = json.loads(bench.run("inspect", "--json", bench.survivor()).stdout)
    name = found["survivor"]["member_name"]
    found["taken_over"] = {"process": "process 812 (etcd)", "stop": "systemctl stop etcd"}  # it runs there
    files = [bench.path(letter + ".json") for letter in "ab"]
    for file, other, behind in zip(files, (name, "cp-77"), (0, 5)):
        found["survivor"].update(member_name=other, last_index=found["survivor"]["last_index"] - behind)
        with open(file, "w") as written:
            json.dump(found, written)
    done = bench.run("compare", *files)
    lines = done.stdout.splitlines()
    check(done.returncode == 0 and lines[-1].split() == ["next", "on", name + ":", "etcd-rescue", "plan"], done.stdout)
    check([line.removeprefix("first").strip() for line in lines[-3:-1]] == ["on %s: systemctl stop etcd" % who for who in (name, "cp-77")], done.stdout)
    check("cp-77: " in done.stdout and ".json" not in done.stdout, done.stdout)
    return "the next command on %s" % name


def help_fits_on_a_screen(bench):
    """80x24 with the prompt below it; --help-all has the rest."""
    commands = re.findall(r"^  ([a-z][a-z-]+) ", bench.run("--help-all").stdout, re.MULTILINE)
    check(len(commands) > 20, "commands: %s" % commands)
    for command in ([], *([name] for name in commands), ["snapshot", "save"]):
        short = bench.run("help", *command).stdout.splitlines()
        check(len(short) < 24, "%s: %d lines" % (command, len(short)))
        above_examples = short[:short.index("Examples:")] if "Examples:" in short else short
        check(all(len(line) <= 80 for line in above_examples), "%s: wide lines" % command)
    check(len(bench.run("plan", "--help-all").stdout.splitlines()) > 100, "--help-all is short, too")
    return "%d commands" % len(commands)


# A process named etcd has its own root, with "my disk/etcd data" at /data. Both mountinfo files write the spaces as \040.
IN_A_CONTAINER = """
set -e
cd "$1"
mkdir -p "my disk" "its root/data" "its root/usr"
mount -t tmpfs none "my disk" && cp -a "$2" "my disk/etcd data"
mount --bind "my disk/etcd data" "its root/data"
mount --bind -o ro /usr "its root/usr" && cp -P /lib /lib64 "its root" && cp /bin/sleep "its root/etcd"
ETCD_DATA_DIR=/data chroot "its root" /etcd 600 &
until [ "$(cat /proc/$!/comm)" = etcd ]; do sleep 0.05; done
"$3" apply --yes
"""


def a_mount_point_may_contain_a_space(bench):
    """The data directory of an etcd in a container is found through both processes' mountinfo."""
    host = bench.path("host")
    os.makedirs(host)
    done = subprocess.run(["unshare", "--mount", "--pid", "--fork", "--mount-proc", "sh", "-c", IN_A_CONTAINER, "sh", host, bench.survivor(),
                           os.path.realpath(bench.program)], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120, check=False)
    # --yes needs the directory as an argument, so the refusal names the one that was found.
    check(done.returncode == 2 and "/my disk/etcd data" in " ".join((done.stdout + done.stderr).split()),
          "exit %d: %s%s" % (done.returncode, done.stdout, done.stderr))
    return "found in 'my disk/etcd data'"


def a_placeholder_is_no_consent(bench):
    job = bench.path("job.json")
    with open(job, "w") as file:
        json.dump({"version": 1, "consent": {"luks-uuid": "UUID"}}, file)
    done = bench.run("run", "--check", "--job", job)
    check(done.returncode == 2 and "consent.luks-uuid" in done.stdout, "exit %d: %s" % (done.returncode, done.stdout))
    return "refused with its field"


ALL = {
    "command-who-stops-is-told": who_stops_is_told_that_nothing_was_written,
    "command-wrong-answer-is-shown": a_wrong_answer_is_shown_as_typed,
    "command-behind-a-pipe": a_pipe_is_no_reason_to_skip_the_question,
    "command-name-confirms": the_survivors_name_confirms,
    "command-steps-fit-the-node": the_steps_fit_the_node,
    "command-only-a-backup": who_has_only_a_backup_is_led,
    "command-waiting-is-explained": who_has_to_wait_is_told,
    "command-backup-has-its-date": a_backup_has_its_date,
    "command-placeholder-is-no-consent": a_placeholder_is_no_consent,
    "command-node-says-where-etcd-is": the_node_says_where_etcd_is,
    "command-mount-point-with-a-space": a_mount_point_may_contain_a_space,
    "command-new-machine-knows-its-names": a_new_machine_knows_its_names,
    "command-disk-wants-device-mapper": a_disk_wants_device_mapper,
    "command-compares-nodes": what_others_have_is_compared_by_node,
    "command-help-fits-on-a-screen": help_fits_on_a_screen,
}
