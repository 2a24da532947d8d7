"""Jobs over JSON-RPC: `etcd-rescue serve` on a guest's serial line, and image/rescue-client at its other end.

Each job says which exit code and final record it must have; the table of them is printed by a failed case."""

import hashlib
import importlib.machinery
import importlib.util
import json
import os
import pty
import random
import socket
import subprocess

from bench import HERE, MANIFEST, check, sha256
from etcdlab import process, versions
from etcdlab.serial_line import SerialLine

CLIENT = os.path.realpath(os.path.join(HERE, "..", "..", "..", "image", "rescue-client"))
NEWEST_RELEASE = os.path.realpath(os.path.join(HERE, "..", "..", "released", "newest"))
PATIENCE = 400   # seconds, on a busy machine
GUEST_SECONDS = 1200
ELSEWHERE = "00000000-0000-4000-8000-000000000000"
PLAIN_UUID = "11111111-0000-4000-8000-000000000000"
# Kernel messages, terminal noise: whole lines, unfinished ones, and what only looks like a record.
NOISE = r"""
(while sleep 0.2; do
  printf '[   12.345678] EXT4-fs (dm-0): mounted filesystem without journal\r\n[  1' >/dev/ttyS0
  printf '\033]104\007\036{"jsonrpc":"2.0","id":\n' >/dev/ttyS0
done) &
noise=$!
"""
SERVE = """
stty -F /dev/ttyS0 raw -echo
rescue serve serve --port /dev/ttyS0 --appliance
"""


def _client_module():
    loader = importlib.machinery.SourceFileLoader("rescue_client", CLIENT)
    module = importlib.util.module_from_spec(importlib.util.spec_from_loader("rescue_client", loader))
    loader.exec_module(module)
    return module


class Line:
    """The host's end of the line: what came of each job, and of raw bytes."""

    def __init__(self, bench, address):
        self.bench, self.address, self.done, self.how, self.program = bench, address, [], [], CLIENT

    def client(self, *words, **options):
        return subprocess.Popen([self.program, "--timeout", str(PATIENCE), "--json", *self.how, self.address, *words],
                                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                                **options)

    def _finish(self, name, child, status, *texts):
        out, err = child.communicate()
        self.done.append(name)
        check(child.returncode == status, "%s: exit %d instead of %d:\n%s%s" % (name, child.returncode, status, err, out))
        for text in texts:
            check(text in err + out, "%s: it does not say %r:\n%s%s" % (name, text, err, out))
        return json.loads(out) if out.strip() else None

    def job(self, name, status, *texts, secret_file=None, end=(), **job):
        """A whole job by the client; its final record must say the same as its exit status."""
        path = self.bench.path("job-%d.json" % len(self.done))
        with open(path, "w") as file:
            json.dump({"version": 1, **job}, file)
        words = ["job", path] + (["--secret", secret_file] if secret_file else []) + list(end)
        final = self._finish(name, self.client(*words), status, *texts)
        check(final is not None and final["exit"] == status, "%s: its final record is %s" % (name, final))
        return final

    def call(self, name, status, method, *texts, secret_file=None, **params):
        words = ["call", method, json.dumps({key.replace("_", "-"): value for key, value in params.items()})]
        return self._finish(name, self.client(*words, *(["--secret", secret_file] if secret_file else [])), status, *texts)

    def raw(self, name, data, code, *texts):
        """Bytes as they are; the answer must be an error of this code."""
        module = _client_module()
        with socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(PATIENCE)
            connection.connect(self.address)
            connection.sendall(data)
            records = module.Records()
            while True:
                data = connection.recv(65536)
                check(data, "%s: the line ended" % name)
                for message in filter(None, records.feed(data)):
                    if "error" in message:
                        check(message["error"]["code"] == code, "%s: %s" % (name, message))
                        for text in texts:
                            check(text in json.dumps(message), "%s: it does not say %r: %s" % (name, text, message))
                        self.done.append(name)
                        return


def _call_record(method, params):
    return b"\x1e" + json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}).encode() + b"\n"


class Serve:
    """`serve` on a pseudo terminal of this machine; needs no guest, because nothing here opens a volume."""

    def __init__(self, bench, name):
        self.address = bench.path(name)
        self.log = bench.path(name + ".log")
        master, slave = pty.openpty()
        SerialLine(master, self.address)
        with open(self.log, "wb") as log:
            self.child = subprocess.Popen([bench.program, "serve", "--port", os.ttyname(slave)], stdin=subprocess.DEVNULL,
                                          stdout=log, stderr=log)
        self.slave = slave  # stays open: else the line would hang up before serve has it

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.child.kill()
        self.child.wait()
        os.close(self.slave)

    def end(self):
        """Its exit status."""
        self.child.terminate()
        return self.child.wait(PATIENCE)


def refusals(bench):
    """Every refusal has its exit code and its final record, no refused job writes a byte, nothing tells the secret."""
    image = bench.disk("disk.img", integrity=False)
    before = sha256(image)
    with Serve(bench, "line") as serve:
        line = Line(bench, serve.address)
        _refused(bench, line, image)
        _stays_off_the_network(line, bench.secret)
        status = serve.end()
    check(status == 2, "serve ended with %d, its last job with 2" % status)
    check(sha256(image) == before, "a refused job changed the disk image")
    bench.no_secret_in(serve.log)
    return "%d calls and jobs" % len(line.done)


def run_from_a_script(bench):
    """A job in YAML from standard input, whose answer and progress are JSON; an interrupted rescue is taken back by the next one.
    Before that, a plan that was written down is applied, and is a job, too."""
    image = bench.disk("disk.img", integrity=False)
    with open(bench.path("job.yaml"), "w") as file:
        file.write("$schema: job.schema.json\nversion: 1\nconsent: {luks-uuid: %s}\n" % _uuid(image))
    steps = bench.guest("""
rescue plan plan --disk auto --secret "$SECRET" --out "$WORK/plan.json"
rescue apply apply "$WORK/plan.json" --secret "$SECRET" --json
rescue done run --job "$WORK/plan.json" --secret "$SECRET"
rescue undo undo --disk auto --secret "$SECRET" --yes
rescue job run --job "$WORK/plan.json" --secret "$SECRET"
rescue undo-job undo --disk auto --secret "$SECRET" --yes
run() { step "$1" sh -c '"$PROGRAM" run --job - --secret "$SECRET" --json --progress json'; }
run first <"$WORK/job.yaml"
by_hand /dev/ubda "$HERE/unfinish-journal" var/lib/etcd.etcd-rescue || exit 1
run interrupted <"$WORK/job.yaml"
echo 'undo-unfinished: true' >>"$WORK/job.yaml"
run again <"$WORK/job.yaml"
""", image)
    steps["plan"].expect(0, "etcd-rescue apply %s --secret " % bench.path("plan.json"))
    steps["done"].expect(0, "RESULT exit=0 already done")
    steps["job"].expect(0, "RESULT exit=0 rescued")
    for name in ("apply", "first"):
        check(steps[name].expect(0).json()["applied"], "%s has written nothing" % name)
    steps["interrupted"].expect(9, "undo-unfinished")
    again = steps["again"].expect(0).json()
    check(again["applied"] and "rolled back first" in str(again["warnings"]), "it says %s" % again["warnings"])
    lines = [json.loads(line) for line in steps["again"].err.splitlines() if line.startswith("{")]
    ended = [line["stage"] for line in lines if line["state"] == "ok"]
    check(ended[0] == "find" and "undo" in ended and ended[-1] == "seal", "stages: %s" % ended)
    return "%d lines of progress" % len(lines)


def emptied_disks(bench):
    """A backup is restored onto disks without member/: by a command, a job and JSON-RPC. Consent selects among the disks."""
    state, intact = bench.disk_for_etcd("state.img", integrity=False), bench.disk("intact.img", integrity=False)
    with open(os.path.join(bench.tree(), "var/lib/etcd/member/snap/db"), "rb") as file:
        database = file.read()
    flags = "    - --name=cp-0\n    - --initial-advertise-peer-urls=http://127.0.0.1:2380\n    - --quota-backend-bytes=4096\n"
    plain = _file_system(bench, "NODE", {"etc/kubernetes/manifests/etcd.yaml": MANIFEST.replace("    - etcd\n", "    - etcd\n" + flags).encode(),
                                         "var/lib/etcd/.keep": b""})
    backup = _file_system(bench, "BACKUP", {"snapshot.db": database + hashlib.sha256(database).digest(), "corrupt.db": database + b"x" * 32})
    restore = {"version": 1, "strategy": "restore", "backup": {"from": "LABEL=BACKUP:/snapshot.db"}}
    with open(bench.path("job.json"), "w") as file:
        json.dump({**restore, "consent": {"luks-uuid": _uuid(state)}, "name": "cp-0", "peer-urls": ["http://127.0.0.1:2380"],
                   "accept-loss": True}, file)  # The intact disk has more writes than the backup.
    with open(bench.path("call"), "wb") as file:
        file.write(_call_record("run", {**restore, "consent": {"uuid": PLAIN_UUID}}))
    unchanged = sha256(intact), sha256(backup)
    steps = bench.guest("""
rescue inspect inspect --disk /dev/ubdc
rescue plan plan --disk /dev/ubda --secret "$SECRET" --from LABEL=BACKUP:/snapshot.db --name a --peer-url http://a:2380
rescue corrupt apply --disk /dev/ubda --secret "$SECRET" --from LABEL=BACKUP:/corrupt.db --name a --peer-url http://a:2380 --yes
by_hand /dev/ubda test ! -e var/lib/etcd || exit 1
rescue apply apply --disk /dev/ubdc --from LABEL=BACKUP:/snapshot.db --yes
rescue undo undo --disk /dev/ubdc --yes
rescue undone inspect --disk /dev/ubdc
step call sh -c '"$PROGRAM" serve' <"$WORK/call"
rescue job run --job "$WORK/job.json" --secret "$SECRET" --json
rescue secret check --disk /dev/ubda --secret "$SECRET"
rescue other-secret check --disk /dev/ubda --secret "$OTHER_SECRET"
""", state, intact, plain, backup)
    for name in ("inspect", "undone"):
        steps[name].expect(6, "no member/", "--from")
    steps["corrupt"].expect(8, "checksum")
    for name in ("plan", "apply", "undo"):
        steps[name].expect(0)
    answer = next(message for message in _client_module().Records().feed(steps["call"].expect(0).out.encode()) if "id" in message)
    check(answer["result"]["refuses_writes"] and "refuse writes" in answer["result"]["text"], "the quota is not mentioned: %s" % answer)
    job = steps["job"].expect(0).json()
    check("on /dev/ubdb has" in job["plan"]["lost"][0], "the intact disk's writes are not stated: %s" % job["plan"]["lost"])
    check(job["applied"] and not job["refuses_writes"], "the job's result is %s" % job["text"])
    steps["secret"].expect(0, "has no etcd", "the secret unlocks /dev/ubda")
    steps["other-secret"].expect(1, "has no etcd")
    check((sha256(intact), sha256(backup)) == unchanged, "another disk was changed")
    bench.read_disk(state, bench.path("after"))
    process.leads_alone(bench.path("after/var/lib/etcd/member"), versions.program(versions.newest("3.5"), "etcd"), bench.path("started"))
    return "restored three times; etcd leads alone"


def _file_system(bench, label, files):
    """Returns the path of a new ext4 image with these files."""
    for name, content in files.items():
        os.makedirs(os.path.dirname(bench.path(label, name)), exist_ok=True)
        with open(bench.path(label, name), "wb") as file:
            file.write(content)
    image = bench.path(label + ".img")
    subprocess.run(["mke2fs", "-q", "-t", "ext4", "-L", label, "-U", PLAIN_UUID if label == "NODE" else "random", "-d", bench.path(label),
                    image, "32M"], check=True, stdout=subprocess.DEVNULL)
    return image


def _stays_off_the_network(line, secret):
    """It is refused before anybody is looked for; in a network without any interface, so that nobody could be found."""
    done = subprocess.run(["unshare", "--net", CLIENT, "tcp:192.0.2.1:9", "call", "inspect", "--secret", secret], stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, timeout=PATIENCE, check=False)
    check(done.returncode == 2 and "ssh -N -L" in done.stdout, "a secret over plain TCP: exit %d, %s" % (done.returncode, done.stdout))
    line.done.append("a secret over plain TCP")


def _refused(bench, line, image):
    disk = {"disk": {"path": image}}
    good = {**disk, "consent": {"luks-uuid": _uuid(image)}}
    garbage = random.Random(1).randbytes(1 << 20).replace(b"\x1e", b"?")
    line.raw("1 MiB of garbage before the first record", garbage + b"\x1e{\"jsonrpc\":\n", -32700, "invalid JSON")
    line.call("status after it", 0, "status", '"state": "idle"')
    line.how = ["--up"]
    line.call("find", 0, "find", "disks")
    line.raw("kernel messages around and inside", b"[ 1.5] a: b\r\n\x1e{\"id\":1[ 1.6] c\n" + b"[ 1.7] d\n", -32700, "invalid JSON")
    line.raw("a batch", b"\x1e[{}]\n", -32600, "batch")
    line.raw("an unknown member", b'\x1e{"jsonrpc":"2.0","id":1,"method":"status","x":1}\n', -32600, "x: unknown field")
    line.raw("a field twice", b'\x1e{"jsonrpc":"2.0","id":1,"id":2,"method":"status"}\n', -32700, "duplicate field id")
    line.raw("a record of 2 MiB", b"\x1e" + b"x" * (2 << 20) + b"\n", -32600, "record-too-long")
    line.raw("a misplaced secret", _call_record("inspect", {"a": {"secret": "hunter2"}}), -32602, "bad-secret")
    line.call("an unknown method", 2, "explode", "method not found")
    line.call("a method of version 1", 2, "apply", "call run", **good)
    line.call("power without action", 2, "power", "action")
    line.call("power off what is no appliance", 7, "power", "not-an-appliance", action="power-off")
    line.call("run without consent", 2, "run", "consent.luks-uuid: missing", plan="f00d", **disk)
    line.call("undo without consent", 2, "undo", "consent.luks-uuid: missing", **disk)
    line.job("an unknown field", 2, "stratgey: unknown field", **good, stratgey="restore")
    line.job("a wrong type", 2, "bump-revision: must be a non-negative integer", **{**good, "bump-revision": "7"})
    line.job("no consent", 2, "consent.luks-uuid: missing", **disk)
    line.job("consent for another disk", 7, "no-consent", **disk, consent={"luks-uuid": ELSEWHERE})
    line.job("consent for another disk, with the secret", 7, "no-consent", **disk, secret_file=bench.secret,
             consent={"luks-uuid": ELSEWHERE})
    line.job("a wrong secret", 4, _uuid(image), secret_file=bench.other_secret, **good)
    line.job("no secret at all", 4, "no-secret", **good)
    line.job("nobody to ask", 4, "cannot prompt for the secret", **good, secret={"from": "prompt"})
    line.job("no TPM", 4, **good, secret={"from": "tpm"})
    line.job("no such disk", 3, "no-such-disk", consent=good["consent"], disk={"label": "nowhere"})
    line.job("no disk for the report", 2, "bad-report-disk", **good, report={"disk": {"label": "nowhere"}})


def jobs(bench):
    """Whole jobs with noise on the line; clients that go away in the middle of one."""
    image = bench.disk("disk.img", integrity=False)
    consent = {"luks-uuid": _uuid(image)}

    def talk(address):
        line = Line(bench, address)
        line.call("status in noise", 0, "status", '"state": "idle"')
        line.how = ["--up"]
        _cancelled(bench, line, consent)
        _deserted(bench, line, consent)
        line.job("the same again", 0, "nothing to do", secret_file=bench.secret, consent=consent)
        _step_by_step(bench, line, consent)
        _released_client(bench, line, consent)
        line.call("power off", 0, "power", action="power-off")
        return line

    return _with_noise(bench, image, talk)


def _step_by_step(bench, line, consent):
    """What was looked at is what is done."""
    secret = {"secret_file": bench.secret}
    line.call("undo", 0, "undo", "header_identical", consent=consent, **secret)
    line.call("inspect", 0, "inspect", '"findings"', **secret)
    line.call("diagnose", 1, "diagnose", '"causes"', **secret)
    plan = line.call("plan", 0, "plan", strategy="restore", **secret)["plan"]
    shown = {"consent": consent, "strategy": "restore", "initial-cluster-token": plan["token"],
             "report": {"console": False, "volume": False}}
    line.job("another plan", 7, "plan-stale", **shown, plan="0" * 64, **secret)
    final = line.job("the plan that was shown", 0, "rescued", **shown, plan=plan["fingerprint"], **secret)
    check(final["report"]["applied"], "the final record has no report of the apply")
    line.call("verify", 0, "verify", "leads_alone", **secret)


def _released_client(bench, line, consent):
    subprocess.run(["tar", "-xf", NEWEST_RELEASE, "-C", bench.work, "rescue-client"], check=True)
    line.program = bench.path("rescue-client")
    line.job("a job by the client of the newest release", 0, "nothing to do", consent=consent, secret_file=bench.secret)
    line.program = CLIENT


def _with_noise(bench, image, talk):
    lines = []
    steps = bench.guest_with_line(NOISE + SERVE + "kill $noise\n", lambda address: lines.append(talk(address)), image,
                                  seconds=GUEST_SECONDS)
    steps["serve"].expect(0)
    check("RESULT exit=0" in steps["serve"].err, "people saw no result: " + steps["serve"].describe())
    return "%d calls and jobs" % len(lines[0].done)


def _uuid(image):
    return subprocess.run(["cryptsetup", "luksUUID", image], check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


def _start_job(bench, line, consent):
    path = bench.path("long-job.json")
    with open(path, "w") as file:
        json.dump({"version": 1, "consent": consent}, file)
    child = line.client("job", path, "--secret", bench.secret)
    child.stderr.readline()  # a stage has ended: it is at work
    return child


def _cancelled(bench, line, consent):
    """A job whose client was killed is stopped by another before anything is written."""
    child = _start_job(bench, line, consent)
    child.kill()
    child.communicate()
    # Starting another client can take longer than the whole job.
    with socket.socket(socket.AF_UNIX) as connection:
        connection.connect(line.address)
        connection.sendall(b'\x1e{"jsonrpc":"2.0","id":1,"method":"cancel"}\n')
        connection.recv(1)
    final = line._finish("a cancelled job", line.client("watch"), 7, "cancelled")
    check(final["exit"] == 7, "its final record is %s" % final)
    check(not line.call("cancel", 0, "cancel")["cancelling"], "a job that has ended was cancelled")


def _deserted(bench, line, consent):
    """The job goes on without its client; who comes later gets its final record."""
    path = bench.path("deserted.json")
    with open(path, "w") as file:
        json.dump({"version": 1, "consent": consent}, file)
    child = line.client("job", path, "--secret", bench.secret)
    while not child.stderr.readline().startswith("inspect"):
        check(child.poll() is None, "the job ended before it was deserted")
    child.kill()
    child.communicate()
    final = line._finish("a deserted job", line.client("watch"), 0, "rescued")
    check(final["report"]["applied"], "the final record has no report of the apply")
    again = line._finish("its record once more", line.client("watch"), 0)
    check(again["job"] == final["job"], "another final record: %s" % again)
