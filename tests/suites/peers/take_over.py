"""Rescuing under an etcd that still runs, and that somebody starts again whenever it ends."""

import collections
import fcntl
import json
import os
import re
import signal
import subprocess
import threading
import time

from bench import check, folder, process, versions
from etcdlab.client import EtcdClient, EtcdError
from interrupted import SERVED, served

ROUNDS = 4
SECONDS = 90
BUSY, UNFINISHED = 7, 9
FAULTS = [(call, fault) for call in ("kill", "flock", "pwrite64", "fsync", "renameat2", "unlinkat")
          for fault in ("signal=KILL", "error=EIO")]


class Supervisor:
    """Starts etcd again some time after it ended, as kubelet and systemd do. Everything happens in look()."""

    def __init__(self, server, draw):
        self.server, self.draw, self.again = server, draw, 0
        server.start()

    def look(self):
        if self.server.process.poll() is not None:
            self.again = self.again or time.monotonic() + self.draw.uniform(0, 5)
            if time.monotonic() > self.again:
                self.again = 0
                self.server.start()
        time.sleep(0.02)


class CrashLoop:
    """Kills etcd soon after each start, and starts it again at once. Everything happens in look()."""

    def __init__(self, server, draw):
        self.server, self.draw, self.crash_at = server, draw, 0

    def look(self):
        if time.monotonic() > self.crash_at or self.server.process.poll() is not None:
            self.server.kill()
            self.server.start()
            self.crash_at = time.monotonic() + self.draw.uniform(0.1, 0.6)
        time.sleep(0.005)


def flags_of(expected, data_dir):
    return [flag.replace("{DATA_DIR}", data_dir) for flag in expected["old_flags"]] + list(process.QUICK_ELECTIONS)


def run_beside(bench, supervisor, verb, data_dir, fault=(), options=("--yes",)):
    """Exit status and output of a command, while somebody looks after etcd."""
    with open(bench.path("command.log"), "w+") as log:
        command = subprocess.Popen([*fault, bench.program, verb, data_dir, *options], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        while command.poll() is None:
            supervisor.look()
        log.seek(0)
        return command.returncode, log.read()


def take_over_case(bench, version):
    """At first, one of the calls of an apply fails, or is its last one; then it runs again. No acknowledged write is missing from
    what etcd serves then."""
    run, ends = bench.path("run"), collections.Counter()
    bench.lose_quorum(version, run, "--keys", "150", "--snapshot-count", "800")
    with open(os.path.join(run, "expected.json")) as text:
        expected = json.load(text)
    process.hold_ports(expected["old_flags"])
    for number in range(ROUNDS):
        data_dir, log = bench.copy(os.path.join(run, "survivor"), "round"), bench.path("etcd-%d.log" % number)
        supervisor = Supervisor(process.Etcd(versions.program(version, "etcd"), flags_of(expected, data_dir), log), bench.random)
        status, said = run_beside(bench, supervisor, "apply", data_dir, ["strace", "-f", "-qq", "-o", "/dev/null", "-e", "signal=none", "-e", (
            "inject=%s:%s:when=%d" % (*bench.random.choice(FAULTS), bench.random.randrange(1, 5)))])
        ends["exit %d" % status] += 1
        if status != 0:
            status, said = run_beside(bench, supervisor, "apply", data_dir)
        if status == UNFINISHED:
            ends["undone"] += 1
            status, said = run_beside(bench, supervisor, "undo", data_dir)
            # What etcd has written meanwhile cannot be taken back; then the way on is forward.
            check(status == 0 or "run plan" in said, "undo ended with %d: %s" % (status, said))
            status, said = run_beside(bench, supervisor, "apply", data_dir)
        check(status == 0 and "has not restarted" not in said, "apply ended with %d: %s" % (status, said))
        client, end = EtcdClient(supervisor.server.endpoint, timeout=1), time.monotonic() + SECONDS
        while not _is_healthy(client):
            supervisor.look()
            check(time.monotonic() < end, "etcd does not lead after an apply that said: " + said)
        client.close()
        what = served(EtcdClient(supervisor.server.endpoint), expected)
        check(what == SERVED, "etcd %s" % what)
        supervisor.server.kill()
        folder.remove_folder(os.path.dirname(data_dir))
    return "%d rounds; at first %s" % (ROUNDS, ", ".join("%s: %dx" % end for end in ends.most_common()))


def crash_loop_case(bench, version):
    """Beside an etcd that crashes after each start, reads, a rescue in place and both kinds of restore succeed at the first attempt."""
    run = bench.path("run")
    bench.lose_quorum(version, run, "--keys", "150")
    with open(os.path.join(run, "expected.json")) as text:
        expected = json.load(text)
    process.hold_ports(expected["old_flags"])
    backup = os.path.join(bench.copy(os.path.join(run, "survivor"), "backup"), "member/snap/db")
    for number, options in enumerate(([], ["--strategy", "restore"], ["--from", backup])):
        data_dir = bench.copy(os.path.join(run, "survivor"), "round")
        server = process.Etcd(versions.program(version, "etcd"), flags_of(expected, data_dir), bench.path("etcd-%d.log" % number))
        loop = CrashLoop(server, bench.random)
        loop.look()
        for verb in ("next", "next", "next", "inspect", "members"):
            status, said = run_beside(bench, loop, verb, data_dir, options=())
            check(status == 0, "%s ended with %d: %s" % (verb, status, said))
        status, said = run_beside(bench, loop, "apply", data_dir, options=["--yes", "--bump-revision", "0", *options])
        check(status == 0, "apply %s ended with %d: %s" % (" ".join(options), status, said))
        # The etcd that was waiting during the apply goes on, unless the apply has killed it.
        if server.process.poll() is not None:
            server.start()
        server.wait_ready(SECONDS)
        if "--from" not in options:
            what = served(EtcdClient(server.endpoint), expected)
            check(what == SERVED, "after apply %s, etcd %s" % (" ".join(options), what))
        EtcdClient(server.endpoint).put(b"/after", b"1")
        server.kill()
        server.start()
        server.wait_ready(SECONDS)
        check(EtcdClient(server.endpoint).get(b"/after"), "etcd wrote to files that were replaced")
        server.kill()
        folder.remove_folder(os.path.dirname(data_dir))
    return "three ways, none refused"


def _is_healthy(client):
    try:
        return client.health()
    except (OSError, EtcdError):
        return False


def start_cluster(bench, version, size, peer_host="127.0.0.1"):
    """Members m0 and so on, each with its data in a folder of that name."""
    ports = process.reserve_ports()
    urls = [["http://127.0.0.1:%d" % (ports + 2 * number + kind) for kind in (0, 1)] for number in range(size)]
    cluster = ",".join("m%d=%s" % (number, peer.replace("127.0.0.1", peer_host)) for number, (peer, _) in enumerate(urls))
    servers = []
    for number, (peer, url) in enumerate(urls):
        servers.append(process.Etcd(versions.program(version, "etcd"), [
            "--name=m%d" % number, "--data-dir=" + bench.path("m%d" % number), "--listen-peer-urls=" + peer,
            "--initial-advertise-peer-urls=" + peer.replace("127.0.0.1", peer_host),
            "--listen-client-urls=" + url, "--advertise-client-urls=" + url,
            "--initial-cluster=" + cluster, *(process.QUICK_ELECTIONS if size == 1 else ())], bench.path("m%d.log" % number)))
        servers[-1].start()
    for server in servers:
        server.wait_ready(SECONDS)
    return servers


def read_beside(bench, data, other):
    """The commands that only read work beside a running etcd."""
    snapshot = bench.path("beside.db")
    for words in (["snapshot", "save", "--out", snapshot], ["backups", "--from", snapshot], ["hash"], ["status"], ["members"],
                  ["keys"], ["compare", other]):
        done = bench.rescue.run(*words, data)
        check(done.status == 0, done.describe())
    done = bench.rescue.run("verify", data, "--json")
    check(done.json()["error"]["code"] != "in-use", done.describe())


def living_cluster_case(bench, version):
    """An etcd that has a leader, or could have one, is left alone."""
    servers = start_cluster(bench, version, 3)
    for living in (3, 2):
        for server in servers[living:]:
            server.kill()
        done = bench.rescue.run("apply", bench.path("m0"), "--yes", "--json")
        check(done.status == BUSY and done.json()["error"]["code"] == "in-use", done.describe())
        check(servers[0].process.poll() is None, "an etcd with a leader was ended")
        servers[0].wait_ready(SECONDS)
    read_beside(bench, bench.path("m0"), bench.path("m1"))
    just_started(bench, servers[0])
    servers[1].kill()
    done = bench.rescue.run("apply", bench.path("m0"), "--yes", "--no-take-over")
    check(done.status == BUSY and servers[0].process.poll() is None, done.describe())
    return "refused with 3 and 2 of 3 members"


def just_started(bench, server):
    """An etcd that was started, and has no lock yet, has a leader a second later."""
    server.kill()
    before = folder.without_directory_times(folder.fingerprint(bench.path("m0")))
    with open(bench.path("m0/member/snap/db"), "rb") as backend:
        fcntl.flock(backend, fcntl.LOCK_EX)
        server.start()
        opened = "/proc/%d/fd" % server.process.pid
        while not any(os.path.realpath(os.path.join(opened, name)) == backend.name for name in os.listdir(opened)):
            check(server.process.poll() is None, "etcd ended: " + server.complaint())
            time.sleep(0.01)
        server.process.send_signal(signal.SIGSTOP)
    for options in (["--no-take-over"], ["--strategy", "restore"]):
        done = bench.rescue.run("apply", bench.path("m0"), "--yes", *options)
        check(done.status == BUSY and "starting or shutting down" in done.stderr, done.describe())
    changed = folder.differences(before, folder.without_directory_times(folder.fingerprint(bench.path("m0"))))
    check(not changed, "written under an etcd that starts: %s" % changed[:3])
    server.process.send_signal(signal.SIGCONT)
    server.wait_ready(SECONDS)


def read_large_database(bench, version, server):
    """A database that is too large to be copied between two commits is read as of one of them."""
    client, data, snapshot = EtcdClient(server.endpoint), bench.path("m0"), bench.path("large.db")
    for number in range(36):
        client.put(b"/large/%d" % number, os.urandom(1 << 20))
    # A slow write lets etcd commit several times during the command.
    slowly = ["strace", "-f", "-qq", "-o", "/dev/null", "-e", "trace=pwrite64,write", "-e", "inject=pwrite64,write:delay_exit=500000:when=1"]
    saved = subprocess.run([*slowly, bench.program, "snapshot", "save", data, "--out", snapshot], capture_output=True, text=True)
    check(saved.returncode == 0, saved.stderr)
    for place in (data, snapshot):
        done = bench.rescue.run("hash", place, "--json")
        check(done.status == 0, done.describe())
        ours = done.json()["hash"]
        theirs = json.loads(bench.tool(versions.program(version, "etcdctl"), "--endpoints", server.endpoint, "endpoint", "hashkv",
                                       "--rev", str(ours["revision"]), "-w", "json"))[0]["HashKV"]
        check(ours["hash"] == theirs["hash"], "the hash of %s is %s, but etcd's is %s" % (place, ours, theirs))


def busy_case(bench, version):
    """What an etcd of one writes while it is read is no damage."""
    server, = start_cluster(bench, version, 1)
    stop, looks = threading.Event(), []

    def write():
        client = EtcdClient(server.endpoint)
        while not stop.wait(0.05):
            client.put(b"/busy", os.urandom(3000))

    writer = threading.Thread(target=write)
    writer.start()
    try:
        for verb, says in (("inspect", "; no corruption found."), ("plan", "nothing to do"), ("apply", "nothing to do")) * 2:
            done = bench.rescue.run(verb, bench.path("m0"), *(["--yes"] if verb == "apply" else []))
            # On a busy machine there may be no pause that is long enough.
            whole = done.status == 0 and says in done.stdout
            check(whole or "writes to it continuously" in done.stderr, done.describe())
            looks.append(whole)
        read_large_database(bench, version, server)
    finally:
        stop.set()
        writer.join()
    check(any(looks), "never whole")
    return "%d looks of %d whole, the others say why not" % (sum(looks), len(looks))


def returned_case(bench, version):
    """The other two come back while no etcd runs here: apply says when they may have acknowledged writes among themselves. It does
    not say that etcd runs before somebody has started it."""
    servers = start_cluster(bench, version, 3)
    for server in servers[1:]:
        server.kill()
    with open(bench.path("apply.log"), "w+") as log:
        apply = subprocess.Popen([bench.program, "apply", bench.path("m0"), "--yes", "--commit", "known"],
                                 stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        servers[0].process.wait(SECONDS)
        for server in servers[1:]:
            server.start()
        servers[1].wait_ready(SECONDS)
        EtcdClient(servers[1].endpoint).put(b"/only", b"there")
        acknowledged = time.strftime("%T", time.gmtime())
        check(apply.poll() is None, "apply did not wait for the next etcd")
        servers[0].start()
        check(apply.wait(SECONDS) == 0, "apply ended with %s" % apply.returncode)
        log.seek(0)
        said = " ".join(log.read().split())
    window = re.search(r"etcd was down on this node between (\S+) and (\S+) UTC: if m\d and m\d were running then, the writes that they", said)
    check(window and (window[1] <= acknowledged <= window[2] or window[2] < window[1]), said)
    check("etcd is running again" in said, said)
    return "said"


def groups():
    return [versions.group("take-over", take_over_case), versions.group("living-cluster", living_cluster_case),
            versions.group("busy", busy_case), versions.group("returned", returned_case),
            versions.group("crash-loop", crash_loop_case)]
