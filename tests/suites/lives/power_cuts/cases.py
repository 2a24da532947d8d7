"""The cases: cuts of a new or a stored recording, and the stored cuts that once went wrong."""

import collections
import contextlib
import functools
import json
import os
import pathlib
import random
import subprocess
import sys

from etcdlab import LabError, check, tier, versions
from etcdlab.machines import Rack
from etcdlab.supervisors import Systemd

from . import archive, cut, files, judge, members, recording
from .load import Write

STORED = pathlib.Path(tier.REPOSITORY) / "tests/fixtures/power-cuts"
ROUNDS = int(os.environ.get("POWER_CUTS", 10))

# What is special about each stored cut. Its archive holds member/ as it would be if every write had
# arrived, and case.json with the history and the writes that did not arrive.
STORED_CUTS = {
    "file-length-lost": "the database has grown, but its new length did not arrive",
    "foreign-bucket-survives-apply": "stale pages put an unknown bucket into the tree",
    "healthy-while-running": "etcd starts, and serves only a few of its keys",
    "nothing-to-do-but-cannot-start": "the newest .snap files did not arrive",
    "page-scan-drops-half": "a leader loses pages during a compaction",
    "short-wal-hides-stale-branch": "a stale branch page, and the WAL ends before the database",
    "short-wal-hides-torn-value": "a torn value, and the WAL ends before the database",
    "stale-pages-loss-understated": "both meta pages are stale, and lead to a stale leaf",
    "stale-root-then-etcd-starts": "etcd commits on top of a stale root, and then panics",
    "stale-tree-taken-for-diverged": "the key bucket is a stale leaf, and the WAL has a hole",
    "torn-value-not-taken-from-wal": "one block of a value is zeros, and the WAL has that value",
}
# A cut of the stored recording: the WAL has a hole, and a torn value looks intact.
TORN_BESIDE_WAL_HOLE = 115
INTACT_DATABASE = "nothing-to-do-but-cannot-start"


@contextlib.contextmanager
def stopped_cluster(bench, version, size, flags=None):
    """Yields a Rack whose machines are switched on, and run no etcd."""
    with Rack(bench.path("rack"), bench.program, version, size, Systemd) as rack:
        rack.flags = flags or {}
        for machine in rack.machines:
            members.kill(machine)
            machine.power_on()
        yield rack


def _judge_cut(rack, recorded, draw):
    subject, *others = rack.machines
    chosen = cut.choose_cut(recorded, draw)
    print(chosen)
    fill = functools.partial(files.write_disk, cut.compose(recorded, chosen, draw))
    if not recorded.peers:
        history = [write for write in recorded.history if write.sent <= chosen.at]
        durable = cut.last_durable_write(recorded, chosen)
        return judge.judge(subject, judge.Damage(fill, history, durable, chosen.boots_first))
    try:
        for machine, disk in zip(others, recorded.peers):
            members.replace_data(machine, functools.partial(files.write_disk, disk))
            members.start(machine, *members.PATIENT)
        for machine in others:
            members.wait_until_serving(machine)
        damage = judge.Damage(fill, recorded.history, len(recorded.history) - 1)
        return judge.judge_beside_peers(subject, damage)
    finally:
        for machine in others:
            members.kill(machine)


def _judge_cuts(rack, recorded, seeds):
    verdicts, faults = collections.Counter(), []
    for seed in seeds:
        print(f"== cut {seed}")
        try:
            verdict, _ = _judge_cut(rack, recorded, random.Random(seed))
        except LabError as fault:
            verdict = "fault"
            faults.append(f"cut {seed}: {fault}")
        print(faults[-1] if verdict == "fault" else verdict, flush=True)
        verdicts[verdict] += 1
    summary = ", ".join(f"{count} {verdict}" for verdict, count in verdicts.most_common())
    check(not faults, f"{summary}; " + "; ".join(faults))
    check(verdicts[judge.NEEDLESSLY_LARGE] <= max(1, len(seeds) // 100), summary)
    return summary


def new_cuts(bench, version, scene):
    with stopped_cluster(bench, version, recording.SCENES[scene]) as rack:
        recorded = recording.record(rack, scene, bench.random)
        archive.save(recorded, os.environ.get("POWER_CUTS_SAVE", bench.path("recording.xz")))
        return _judge_cuts(rack, recorded, bench.random.sample(range(1 << 20), ROUNDS))


def cuts_of_stored_recording(bench):
    with stopped_cluster(bench, versions.newest("3.5"), recording.SCENES["old"]) as rack:
        return _judge_cuts(rack, archive.load(STORED / "recording-old-3.5.xz"),
                           sorted({*range(ROUNDS), TORN_BESIDE_WAL_HOLE}))


def _unpack(name, directory):
    """Writes the damaged data, and returns the content of case.json."""
    subprocess.run(["tar", "-xf", STORED / f"{name}.tar.xz", "-C", directory], check=True)
    case = json.loads((directory / "case.json").read_text())
    (directory / "case.json").unlink()
    for loss in case["losses"]:
        path = directory / loss["file"]
        path.touch()
        if "block" in loss:
            with path.open("r+b") as file:
                file.seek(loss["block"] * files.BLOCK)
                file.write(loss["content"].encode("latin-1"))
        elif loss["length"] is None:
            path.unlink()
        else:
            os.truncate(path, loss["length"])
    return case


def _check_diagnose_and_plan_agree(machine):
    cause = judge.rescue_json(machine, "diagnose")["diagnosis"]["causes"][0]
    is_idle = judge.rescue_json(machine, "plan").get("plan", {}).get("nothing_to_do")
    check(cause["cure"] != "apply" or not is_idle,
          f"diagnose names apply for {cause['code']}, but the plan has nothing to do")


def _check_torn_database_is_not_passed_off(machine):
    for command in ("keys --limit 1", "snapshot save --out /root/snapshot.db"):
        status, output = judge.rescue(machine, command)
        check(status == 6 or "\nwarning " in output, f"{command} does not mention the damage")


def stored_cut(bench, name):
    """No key may be wrong whose right value is on the disk."""
    unpacked = pathlib.Path(bench.path("unpacked"))
    unpacked.mkdir()
    case = _unpack(name, unpacked)
    history = [Write(0, changes, value.encode("latin-1")) for changes, value in case["history"]]
    damage = judge.Damage(functools.partial(files.write_disk, files.read_disk(unpacked)), history,
                          case["durable"], case["boots_first"])
    # The members of these recordings shared one machine.
    peers = [f"http://127.0.0.{number}:2380" for number in range(1, case["size"] + 1)]
    flags = {"listen-peer-urls": peers[0], "initial-advertise-peer-urls": peers[0],
             "initial-cluster": ",".join(f"m{n}={url}" for n, url in enumerate(peers, 1))}
    version = versions.newest(versions.series(case["release"]))
    with stopped_cluster(bench, version, case["size"], flags) as rack:
        members.replace_data(rack.machines[0], damage.fill)
        _check_diagnose_and_plan_agree(rack.machines[0])
        if name != INTACT_DATABASE:
            _check_torn_database_is_not_passed_off(rack.machines[0])
        verdict, found = judge.judge(rack.machines[0], damage)
    check(not found.recoverable, f"{verdict}: {found}")
    return f"{STORED_CUTS[name]}: {verdict}"


def groups():
    new = [versions.group(f"power-cuts-{scene}", new_cuts, versions.newest_of_each_series(), scene=scene)
           for scene in recording.SCENES]
    stored = [{f"power-cut-{name}": functools.partial(stored_cut, name=name)}
              for name in STORED_CUTS]
    stored.append({"power-cuts-stored-recording": cuts_of_stored_recording})
    # No seed repeats a recording, so a usual run makes no new one.
    return new + stored if {"--long", "--case"} & set(sys.argv) else stored
