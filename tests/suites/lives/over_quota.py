"""`apply --compact` in its surroundings: the quota, free space, other members, and interruptions."""

import contextlib
import functools
import itertools
import json
import os
import re
import subprocess

from bench import check, process, versions
from etcdlab import LabError, folder, syscalls
from etcdlab.client import EtcdClient, EtcdError
from member import Member
from take_over import Supervisor, run_beside, start_cluster

MIB = 1 << 20
REFUSED, UNFINISHED = 7, 9
SECRET = b"a-value-that-is-never-printed"


def fill(client, key_of):
    """Writes until etcd has set NOSPACE."""
    for number in itertools.count():
        with contextlib.suppress(EtcdError):
            client.put(key_of(number), SECRET + os.urandom(30000))
        if client.alarms():
            return


def full_member(bench, version, key_of, *flags):
    member = Member(bench, version, "full", "--quota-backend-bytes=%d" % (2 * MIB), *flags)
    member.start()
    member.client.put(b"/registry/pods/default/small", SECRET)
    fill(member.client, key_of)
    return member


def one_of_four(number):
    return b"/registry/leases/default/%d" % (number % 4)


def reject_a_write(client):
    """Leaves a request in the WAL that only the alarm rejects, and one that succeeds after it."""
    client.snapshot()  # commits the database
    with contextlib.suppress(EtcdError):
        client.put(b"/rejected", b"x")
    check(not client.get(b"/rejected"), "the test itself: the alarm rejected nothing")
    check(client.delete(one_of_four(0))[1] == 1, "the test itself: nothing was deleted")


def set_alarm(client):
    client.call("/v3/maintenance/alarm", {"action": "ACTIVATE", "memberID": "1", "alarm": "NOSPACE"})


def succeeds(bench, *words):
    done = bench.rescue.run(*words)
    check(done.status == 0, done.describe())
    return done


def serves_and_writes(member, keys):
    member.start()
    check(member.client.range_all()[1] == keys, "etcd serves other keys than before")
    member.client.put(b"/afterwards", os.urandom(30000))
    check(not member.client.alarms(), "an alarm is set")


def live_data_exceed_the_quota(bench, version):
    """The plan says so, and both printed ways out work."""
    member = full_member(bench, version, lambda number: b"/registry/events/default/%d" % number)
    usage = succeeds(bench, "keys", "--usage", member.data_dir)
    check(usage.stdout.splitlines()[1].endswith("/registry/events/"), usage.stdout)
    check(SECRET.decode() not in usage.stdout, "keys --usage prints a value")
    # With a lower quota it is certain that the densely written copy exceeds it too.
    member.stop()
    member.server.flags.append("--quota-backend-bytes=%d" % MIB)
    member.server.start()
    member.server.wait_ready(60, EtcdClient.reads)
    text = succeeds(bench, "plan", "--compact", member.data_dir).stdout
    check("exceeds the quota (1 MiB)" in " ".join(text.split()), text)
    raised = re.search(r"--quota-backend-bytes=\d+", text)[0]
    delete = re.search(r"etcdctl .*(del --prefix /registry/events/)$", text, re.MULTILINE)[1]
    keys = member.client.range_all()[1]
    member.stop()
    succeeds(bench, "apply", "--compact", "--yes", member.data_dir)

    member.server.flags.append(raised)
    serves_and_writes(member, keys)
    member.run_etcdctl(*delete.split())
    keys = member.client.range_all()[1]
    member.stop()
    succeeds(bench, "apply", "--compact", "--yes", member.data_dir)
    member.server.flags.pop()
    serves_and_writes(member, keys)
    return "%s, then %s" % (raised, delete)


def little_free_space(bench, version):
    """The amount that the refusal names is enough, and it is far less than the old database."""
    member = full_member(bench, version, one_of_four)
    member.stop()
    snapshot, disk = bench.path("snapshot.db"), bench.path("disk")
    folder.copy_folder(member.backend, snapshot)
    os.makedirs(disk)
    amounts = []
    for source in ([], ["--from", snapshot]):
        subprocess.run(["mount", "-t", "tmpfs", "small", disk], check=True)
        data_dir = os.path.join(disk, "etcd")
        folder.copy_folder(member.data_dir, data_dir)
        status = os.statvfs(disk)
        used = (status.f_blocks - status.f_bfree) * status.f_frsize
        words = ["apply", "--compact", "--yes", data_dir, *source]
        subprocess.run(["mount", "-o", "remount,size=%d" % (used + 8192), disk], check=True)
        before = folder.fingerprint(disk)
        done = bench.rescue.run(*words)
        missing = re.search(r"([\d.]+) KiB missing", " ".join(done.stderr.split()))
        check(done.status == REFUSED and missing, done.describe())
        check(folder.fingerprint(disk) == before, "a refusal has written something")
        amounts.append(int(float(missing[1]) + 1))
        check(amounts[-1] < 512, "%d KiB are more than the result needs" % amounts[-1])
        size = used + 8192 + amounts[-1] * 1024
        subprocess.run(["mount", "-o", "remount,size=%d" % size, disk], check=True)
        succeeds(bench, *words)
        subprocess.run(["umount", disk], check=True)
    return "%s KiB were missing" % amounts


def with_and_without_a_leader(bench, version):
    """Refused while the others have a leader. Without them it works under a running etcd."""
    servers = start_cluster(bench, version, 3)
    client, data_dir = EtcdClient(servers[0].endpoint), bench.path("m0")
    for number in range(40):
        client.put(one_of_four(number), os.urandom(3000))
    set_alarm(client)
    keys = client.range_all()[1]
    snapshot = bench.path("snapshot.db")
    with open(snapshot, "wb") as file:
        file.write(client.snapshot())
    servers[0].kill()
    servers[1].wait_ready(60, EtcdClient.reads)
    before = folder.fingerprint(data_dir)
    for more in ([], ["--accept", "members-answer"], ["--from", snapshot]):
        done = bench.rescue.run("apply", "--compact", "--yes", data_dir, *more)
        check(done.status == REFUSED and "leader" in done.stderr, done.describe())
    check(folder.fingerprint(data_dir) == before, "a refusal has written something")

    process.kill_everything()
    supervisor = Supervisor(servers[0], bench.random)
    status, text = run_beside(bench, supervisor, "apply", data_dir, options=("--compact", "--yes"))
    check(status == 0 and "etcd is running again" in text, text)
    servers[0].wait_ready(60)
    client = EtcdClient(servers[0].endpoint)
    check(client.range_all()[1] == keys, "etcd serves other keys than before")
    client.put(b"/afterwards", b"x")
    return "refused three times, then compacted under a running etcd"


def started_after_an_interruption(bench, version, options=()):
    """Wherever the compaction is killed, an etcd that is started then serves the same keys. In the
    middle of a restore it may refuse to start instead."""
    member = Member(bench, version, "full", "--backend-batch-interval=1h")
    member.start()
    for number in range(20):
        member.client.put(one_of_four(number), os.urandom(3000))
    set_alarm(member.client)
    reject_a_write(member.client)
    keys = member.client.range_all()[1]
    member.kill()
    original = bench.copy(member.data_dir, "original")
    words = [bench.program, "apply", "--compact", "--yes", member.data_dir, *options]
    points = [point for point in syscalls.points(words, bench.path("trace"))
              if "KILL" in point.fault and point.call in ("pwrite64", "renameat2")]
    # The first writes only create the journal.
    for point in bench.random.sample(points[-9:], 5):
        folder.remove_folder(os.path.dirname(member.data_dir))
        bench.copy(original, "full")
        check(syscalls.fail_at(words, point)[0] != 0, "the test itself: not killed at %s" % (point,))
        member.server.start()
        try:
            member.server.wait_ready(60, EtcdClient.reads)
        except LabError:
            if not options or member.server.process.poll() is None:
                raise
        else:
            check(member.client.range_all()[1] == keys, "other keys after a kill at %s" % (point,))
        member.kill()
        done = bench.rescue.run(*words[1:])
        if done.status == UNFINISHED:
            succeeds(bench, "undo", "--yes", member.data_dir)
            done = bench.rescue.run(*words[1:])
        check(done.status == 0, "after a kill at %s: %s" % (point, done.describe()))
        serves_and_writes(member, keys)
        member.kill()
    return "5 of %d points" % len(points)


def job_with_the_wal_elsewhere(bench, version):
    """A saved plan is a job, which keeps the option."""
    wal_dir, job = bench.path("wal"), bench.path("plan.json")
    member = full_member(bench, version, one_of_four, "--wal-dir=" + wal_dir)
    keys = member.client.range_all()[1]
    member.kill()
    strategy = bench.random.choice(("force-new-cluster", "restore"))
    succeeds(bench, "plan", "--compact", member.data_dir, "--wal-dir", wal_dir, "--out", job,
             "--strategy", strategy, "--bump-revision", "0")
    with open(job) as file:
        check(json.load(file).get("compact") is True, "the job lacks the option")
    succeeds(bench, "apply", job)
    serves_and_writes(member, keys)
    return strategy


def restore_with_a_long_tail(bench, version):
    """The new WAL is too long for a plan, so it is built as well as the database."""
    member = Member(bench, version, "full", "--backend-batch-interval=1h")
    member.start()
    member.client.put(one_of_four(0), b"first")
    member.client.snapshot()  # commits the database
    for number in range(18):
        member.client.put(one_of_four(number), bytes([number + 1]) * MIB)
    set_alarm(member.client)
    with contextlib.suppress(EtcdError):
        member.client.put(b"/rejected", b"x")
    keys = member.client.range_all()[1]
    member.kill()
    done = succeeds(bench, "apply", "--compact", "--yes", "--json", member.data_dir, "--strategy",
                    "restore", "--bump-revision", "0")
    builds = [edit for edit in done.json()["plan"]["edits"] if edit.startswith("build")]
    check(len(builds) == 2, "the test itself: the plan builds %s" % builds)
    serves_and_writes(member, keys)
    return "two directories were built"


def groups():
    cases = {"live-data-exceed": live_data_exceed_the_quota, "little-space": little_free_space,
             "job": job_with_the_wal_elsewhere, "long-tail": restore_with_a_long_tail,
             "leader": with_and_without_a_leader, "interrupted": started_after_an_interruption,
             "interrupted-restore": functools.partial(
                 started_after_an_interruption, options=("--strategy", "restore", "--keep-ids"))}
    return [versions.group("quota-" + name, case, versions.newest_of_each_series())
            for name, case in cases.items()]
