"""An apply of either strategy that dies in the middle, and an etcd that somebody starts on what is left, before anything was undone.

It may find the former state (and wait for the members that are gone), the new one with all its data, or nothing that it
can open. It must never serve less than what was acknowledged. Afterwards, undo or another apply must lead on.
"""

import collections
import contextlib
import json
import os
import re
import time

import promises
from bench import check, folder, process, versions
from etcdlab import LabError
from etcdlab import model, syscalls
from etcdlab.client import EtcdClient, EtcdError

SECONDS = 60
MOMENTS = 6
OVER = 3  # die-everywhere's exit status: the apply was over before it could die
ASKS_FORMER_MEMBERS = re.compile(r"sent Msg(Pre)?Vote request to")
REFUSED, FORMER, SERVED = "refuses to start", "waits for the former members", "serves everything"


def flags_of_a_first_node(expected, data_dir):
    """As kubeadm writes them on the first control plane node: with these, an etcd without a log starts a new cluster."""
    name = expected["survivor"]["name"]
    flags = [flag.replace("{DATA_DIR}", data_dir) for flag in expected["old_flags"]]
    alone = "--initial-cluster=%s=%s" % (name, process.flag_value(flags, "initial-advertise-peer-urls"))
    replaced = {"--initial-cluster": alone, "--initial-cluster-state": "--initial-cluster-state=new"}
    return [replaced.get(flag.split("=")[0], flag) for flag in flags] + list(process.QUICK_ELECTIONS)


def state_of(data_dir):
    """What etcd could see of the directory; nothing beside it, and no times."""
    return {path: (entry["type"], entry.get("size"), entry.get("content"))
            for path, entry in folder.fingerprint(os.path.join(data_dir, "member")).items()}


def what_etcd_does(version, expected, data_dir, log):
    server = process.Etcd(versions.program(version, "etcd"), flags_of_a_first_node(expected, data_dir), log)
    server.start()
    return what_it_does(server, expected, log)


def what_it_does(server, expected, log):
    """Until it is clear; then it is killed."""
    client = EtcdClient(server.endpoint, timeout=1)
    try:
        end = time.monotonic() + SECONDS
        while time.monotonic() < end:
            if server.process.poll() is not None:
                return REFUSED
            with open(log, errors="replace") as text:
                if ASKS_FORMER_MEMBERS.search(text.read()):
                    return FORMER
            try:
                if client.health():
                    return served(client, expected)
            except (OSError, EtcdError):
                pass
            time.sleep(0.05)
        return "does nothing that was expected: " + server.complaint()
    finally:
        client.close()
        server.kill()


def served(client, expected):
    revision, keys = client.range_all()
    have = {key: {f: model.sha256(s["value"]) if f == "value_sha256" else s[f] for f in model.FIELDS}
            for key, s in keys.items()}
    for key in have.values():
        # What only the log had is written after the raise, as many revisions later.
        key.update({f: key[f] % model.RAISED_BY for f in ("create_revision", "mod_revision")})
    found, _ = model.compare(expected, have)
    if revision < expected["acked_max_revision"] or found:
        return "serves revision %d of %d, %s" % (revision, expected["acked_max_revision"], found[:3])
    return SERVED


def check_rescue_can_go_on(bench, version, strategy, expected, data_dir, at):
    """etcd has written to the files of an interrupted apply. undo may refuse, but apply must work."""
    if at % 2:  # as in a crash loop
        what = what_etcd_does(version, expected, data_dir, bench.path("etcd-again-%d.log" % at))
        check(what in (REFUSED, FORMER, SERVED), "death %d: at its second start, etcd %s" % (at, what))
    undone = bench.rescue.run("undo", "--yes", data_dir)
    applied = bench.rescue.run("apply", "--yes", "--no-take-over", "--strategy", strategy, data_dir)
    check(applied.status == 0, "death %d is a dead end: %s; %s" % (at, undone.describe(), applied.describe()))
    what = what_etcd_does(version, expected, data_dir, bench.path("etcd-rescued-%d.log" % at))
    check(what == SERVED, "death %d: after another apply, etcd %s" % (at, what))


def die_everywhere(bench, version, strategy, survivor, expected):
    """Returns (number of operations, {what etcd does: in how many different states})."""
    before, last, counts = folder.fingerprint(survivor), None, {}
    for at in range(10000):
        died = bench.copy(survivor, "died")
        said = bench.tool(bench.helper("die-everywhere"), "--strategy", strategy, "--leave-at", str(at), died, accept=(0, OVER)).strip()
        state = state_of(died)
        if state != last:
            last = state
            what = what_etcd_does(version, expected, died, bench.path("etcd-%s-%d.log" % (strategy, at)))
            check(what in (REFUSED, FORMER, SERVED), "%s: %s; then etcd %s" % (strategy, said, what))
            counts[what] = counts.get(what, 0) + 1
            # Where etcd wrote nothing, it did not take the way back, either.
            if what == REFUSED and state_of(died) == state:
                promises.undo_gives_everything_back(bench, died, before)
            elif what != SERVED:
                check_rescue_can_go_on(bench, version, strategy, expected, died, at)
        folder.remove_folder(os.path.dirname(died))
        if said.startswith("over"):
            return at, counts
    raise LabError("an apply without end")


def interrupted_case(bench, version, strategy, outcomes):
    run = bench.path("run")
    # A few .snap files, so that they, too, are moved.
    bench.lose_quorum(version, run, "--keys", "150", "--snapshot-count", "800")
    with open(os.path.join(run, "expected.json")) as text:
        expected = json.load(text)
    process.hold_ports(expected["old_flags"])
    deaths, counts = die_everywhere(bench, version, strategy, os.path.join(run, "survivor"), expected)
    check(outcomes <= set(counts), "not every outcome was seen: %s" % counts)
    return "%d deaths, etcd %s" % (deaths, ", ".join("%s in %d states" % x for x in counts.items()))


def _waits_for_the_backend(server, data_dir):
    """It has opened it, and so will get its lock next; or it has ended."""
    files = "/proc/%d/fd" % server.process.pid
    backend = os.path.join(data_dir, "member/snap/db")
    while server.process.poll() is None:
        with contextlib.suppress(OSError):
            if any(os.readlink(os.path.join(files, number)) == backend for number in os.listdir(files)):
                return
        time.sleep(0.005)


def started_meanwhile_case(bench, version, strategy):
    """Somebody's kubelet starts etcd while an apply is at work: it gets all that was acknowledged, or the apply is taken back."""
    run, ends = bench.path("run"), collections.Counter()
    bench.lose_quorum(version, run, "--keys", "150", "--snapshot-count", "800")
    with open(os.path.join(run, "expected.json")) as text:
        expected = json.load(text)
    process.hold_ports(expected["old_flags"])
    words = [bench.program, "apply", "--yes", "--no-take-over", "--strategy", strategy, "--data-dir"]
    counted = bench.copy(os.path.join(run, "survivor"), "counted")
    points = sorted({(point.call, point.number) for point in syscalls.points([*words, counted], bench.path("trace"))
                     if point.call in ("flock", "pwrite64", "fsync", "renameat2", "ftruncate")})
    for at, (call, number) in enumerate(bench.random.sample(points, min(len(points), MOMENTS))):
        data_dir, log = bench.copy(os.path.join(run, "survivor"), "meanwhile"), bench.path("meanwhile-%d.log" % at)
        apply = syscalls.StandsStill([*words, data_dir], call, number, bench.path("trace"))
        server = process.Etcd(versions.program(version, "etcd"), flags_of_a_first_node(expected, data_dir), log)
        server.start()
        _waits_for_the_backend(server, data_dir)
        status, said = apply.go_on()
        what = what_it_does(server, expected, log)
        if status == 0 and what == REFUSED:
            what = what_etcd_does(version, expected, data_dir, log)
        good = {0: (SERVED,), 7: (FORMER, REFUSED), 8: (FORMER, REFUSED)}.get(status, ())
        check(what in good, "%s number %d: apply ended with %d, etcd %s\n%s" % (call, number, status, what, said))
        ends["exit %d, etcd %s" % (status, what)] += 1
        folder.remove_folder(os.path.dirname(data_dir))
    return "; ".join("%s: %dx" % end for end in ends.most_common())


def groups():
    outcomes = {promises.RESTORE: {REFUSED, FORMER, SERVED}, promises.KEEP_LOG: {FORMER, SERVED}}
    return [*(versions.group("interrupted-" + strategy, interrupted_case, strategy=strategy, outcomes=possible)
              for strategy, possible in outcomes.items()),
            *(versions.group("started-meanwhile-" + strategy, started_meanwhile_case, strategy=strategy)
              for strategy in outcomes)]
