"""The cases of the campaign: one for each recording, and two that test the judge and the recordings."""

import collections
import functools
import json
import pathlib
import random

from etcdlab import bolt, check, versions
from etcdlab.state import State

import judge
import recording
from damage import Disk
from trial import Trial

EXPECTED = pathlib.Path(__file__).with_name("expected.json")
FIXED = {"damaged": 60, "copied": 12, "sound": 12}  # inputs of each recording
LONG = {"damaged": 1200, "copied": 200, "sound": 200}
SAMPLE = 50  # Real etcd confirms one in so many results, and each fault.


def read_expected():
    return json.loads(EXPECTED.read_text())


def fixed_inputs(name):
    once_failed = read_expected().get(name, {}).get("once failed", {})
    return [(mix, seed) for mix, count in FIXED.items() for seed in sorted({*range(1, count + 1), *once_failed.get(mix, ())})]


def try_inputs(program, work, recorded, inputs):
    for number, (mix, seed) in enumerate(inputs):
        yield Trial(program, work, Disk(recorded, mix, seed), asks_etcd=number % SAMPLE == 0).row()


def is_fault(row):
    return row["verdict"] in judge.FAULTS or row["etcd agrees"] is False


def count_exact(rows):
    verdicts = [it["verdict"] for it in rows]
    return {"exact": sum(it in judge.EXACT for it in verdicts), "without consent": verdicts.count("exact")}


def repair_inputs(bench, name):
    inputs = fixed_inputs(name)
    if bench.is_long:
        inputs = [(mix, bench.random.randrange(1 << 30)) for mix, count in LONG.items() for _ in range(count)]
    rows = list(try_inputs(bench.program, pathlib.Path(bench.path("trial")), recording.Recording(name), inputs))
    faults = [f"{json.dumps(it)}\n  tests/suites/campaign/campaign show {name} {it['mix']} {it['seed']}"
              for it in rows if is_fault(it)]
    check(not faults, f"{len(faults)} of {len(rows)} inputs fail:\n" + "\n".join(faults))
    if not bench.is_long:
        for what, count in count_exact(rows).items():
            least = read_expected()[name][what]
            check(count >= least, f"results that are {what}: {count} instead of {least}")
    counts = collections.Counter(it["verdict"] for it in rows)
    return f"{len(rows)} inputs: " + ", ".join(f"{count} {verdict}" for verdict, count in counts.most_common())


def plant(db, rng):
    """Changes a byte of one key's newest record. Returns the database, and the key that must be noticed."""
    key, record = rng.choice([it for it in State.of_database(db).keys.items() if len(it[1].value) > 20])
    raw = [it for it in bolt.Backend(db).bucket("key").values() if it.startswith(b"\n%c%s" % (len(key), key))][-1]
    at = rng.choice((raw.index(record.value) + 20, len(key) + 1, len(key) + 3))  # the value, the name, a revision
    return db.replace(raw, raw[:at] + bytes([raw[at] ^ 64]) + raw[at + 1:]), key.decode()


def planted_errors(_bench):
    """The model must match what real etcd served, and the judge must notice errors that are planted in a result."""
    silence = judge.Statement({"loss": {"text": judge.NOTHING, "bound": "at-most"}, "affected_keys": {}, "warnings": [], "lost": []})
    states = errors = 0
    for name in recording.names():
        recorded, rng = recording.Recording(name), random.Random(name)
        check(not recorded.disagreements(), f"{name}: the model differs from etcd at {recorded.disagreements()}")
        states += sum(bool(it.digest) for it in recorded.moments)
        for database in rng.sample(recorded.databases, 3):
            db = b"".join(database.pages)
            truth = State.of_database(db)
            check(judge.judge(truth, [truth], silence)[0] == "exact", f"{name}: the truth is not exact")
            changed, key = plant(db, rng)
            planted = [(State.of_database(changed), "SILENT", key)]
            for field, value, verdict, key in (
                    ("leases", truth.leases | {7}, "SILENT", "<leases>"),
                    ("revision", truth.revision - 1, "SILENT", "<revision>"),
                    ("users", truth.users | {b"x": frozenset()}, "SILENT", "<users>"),
                    ("has_auth", not truth.has_auth, "UNPROTECTED" if truth.has_auth else "UNUSABLE", None)):
                planted.append((truth.copy(), verdict, key))
                setattr(planted[-1][0], field, value)
            for result, expected, key in planted:
                verdict, _, omitted = judge.judge(result, [truth], silence)
                check(verdict == expected and (key is None or key in omitted), f"{name}: an error in {key} is judged {verdict}")
            errors += len(planted)
    return f"the model has all {states} states of real etcd, and the judge notices all {errors} planted errors"


def variety(_bench):
    """The recordings must have each kind of history that the mixes draw from."""
    found = collections.Counter()
    for recorded in map(recording.Recording, recording.names()):
        found.update({"a tree of four levels": bolt.Backend(b"".join(recorded.databases[-1].pages)).levels("key") >= 4,
                      "several WAL segments": len(recorded.segments) > 1,
                      "a received snapshot": bool(recorded.replaced),
                      "the commits of a compaction": bool(recorded.compacting),
                      "the syncs of a defragmentation": bool(recorded.defragmenting)})
    check(all(found.values()), f"no recording has {[name for name, count in found.items() if not count]}")
    return ", ".join(f"{count} with {name}" for name, count in found.items())


def groups():
    installed = [name for name in recording.names() if name.partition("-")[0] in versions.by_series()]
    return [{"planted-errors": planted_errors}, {"variety": variety},
            *({name: functools.partial(repair_inputs, name=name)} for name in installed)]
