"""Databases that real etcd wrote, of many kinds: their hash, status and keys have the numbers that others print, too, and
they can be restored from a snapshot.

The judges are the running member (etcdctl endpoint hashkv, range requests) before it was stopped, the same member started
again, etcdutl, and a member that starts on what was restored.
"""

import glob
import json
import os
import shutil
import time

from bench import check, folder, versions
from etcdlab.client import b64
from etcdlab.join import join
from etcdlab.load import Load
from etcdlab.wal import Log
from member import NAME, Member

LEASES = [7000001, 7000002, 7000003]


# -- what the databases are like; each changes a filled one

def untouched(_member, _rng):
    pass


def compacted_in_the_middle(member, _rng):
    member.client.compact(member.revision() // 2, physical=True)


def compacted_at_the_end(member, _rng):
    member.client.compact(member.revision(), physical=True)


def compacted_at_a_deletion(member, rng):
    """The compact revision is a tombstone: 3.4 and old 3.5 delete it, newer ones keep it."""
    _, keys = member.client.range_all()
    for key in rng.sample(sorted(keys), 5):
        deleted_at, _ = member.client.delete(key)
    member.client.put(b"/after", b"it")
    member.client.compact(deleted_at, physical=True)


def compacted_again_and_again(member, rng):
    for step in range(4):
        member.client.compact(member.revision() - rng.randrange(20), physical=True)
        for number in range(60):
            member.client.put(b"/registry/leases/node-%d" % (number % 7), rng.randbytes(300 + step))


def defragmented(member, _rng):
    member.client.compact(member.revision() * 2 // 3, physical=True)
    member.run_etcdctl("defrag")


def emptied(member, _rng):
    """Nothing lives any more."""
    member.client.call("/v3/kv/deleterange", {"key": b64(b"\0"), "range_end": b64(b"\0")})
    member.client.compact(member.revision() - 1, physical=True)


def large_values(member, rng):
    for number in range(12):
        member.client.put(b"/registry/crd/large-%d" % (number % 5), rng.randbytes(rng.randrange(300000, 1400000)))


KINDS = (untouched, compacted_in_the_middle, compacted_at_the_end, compacted_at_a_deletion, compacted_again_and_again,
         defragmented, emptied, large_values)


def groups():
    return [*(versions.group("database-" + kind.__name__.replace("_", "-"), database_case, kind=kind)
              for kind in KINDS),
            *(versions.group("database-half-compacted", half_compacted_case, series)
              for series in versions.by_series().values()),
            versions.group("compare", compare_case)]


def fill(member, rng, keys):
    for lease in LEASES:
        member.client.lease_grant(lease, 3600000)
    load = Load([member.url], 4, rng.randrange(1 << 30), LEASES)
    load.fill(keys)
    member.client.lease_revoke(LEASES[0])


# -- what we say of a database

def our_json(bench, verb, *arguments):
    done = bench.rescue.run(verb, *arguments, "--json")
    check(done.status == 0, done.describe())
    check(done.written == 0, "%s wrote %d bytes" % (verb, done.written))
    return done.json()[verb]


def our_hash(bench, place, revision=0):
    found = our_json(bench, "hash", *place, "--rev", str(revision))
    return found["hash"], found["compact_revision"]


def our_keys(bench, place, revision):
    found = our_json(bench, "keys", *place, "--values", "--rev", str(revision))
    return {key["key"]: (key["value"], key["create_revision"], key["mod_revision"], key["version"],
                         int(key["lease"], 16)) for key in found["keys"]}


def compare_status(bench, path):
    """Our status of a file against every etcdutl that there is."""
    ours = our_json(bench, "status", path)
    for version in versions.all_versions():
        etcdutl = versions.program(version, "etcdutl")
        if not os.path.exists(etcdutl):
            continue
        theirs = json.loads(bench.tool(etcdutl, "snapshot", "status", path, "-w", "json"))
        # Since 3.6 deleted keys do not count.
        keys = "total_keys" if version.startswith("3.5.") else "live_keys"
        have = {"hash": ours["hash"], "revision": ours["revision"], "totalKey": ours[keys], "totalSize": ours["total_size"]}
        check(have == {name: theirs[name] for name in have}, "status is %s, etcdutl %s says %s" % (have, version, theirs))
    return ours


# -- one database from its first write to its end

def database_case(bench, version, kind):
    member = Member(bench, version, "member")
    member.start()
    fill(member, bench.random, bench.random.choice((60, 250, 700)))
    kind(member, bench.random)
    # A revision after the compaction, so that there is more than one that can be asked for.
    for number in range(20):
        member.client.put(b"/registry/minions/node-%d" % (number % 6), bench.random.randbytes(200))
    latest = member.revision()
    compacted = member.hashkv(latest)[1]
    # A server remembers what it hashed while it compacted, so its answer at exactly that revision is another one.
    revisions = sorted({latest, compacted + 1, bench.random.randint(compacted + 1, latest)})
    hashes = {revision: member.hashkv(revision) for revision in revisions}
    keys = {revision: member.live_keys(revision) for revision in revisions}
    snapshot = bench.path("member", "snapshot.db")
    member.run_etcdctl("snapshot", "save", snapshot)
    member.stop()

    before = folder.fingerprint(bench.path("member"))
    for place in (["--data-dir", member.data_dir], [snapshot]):
        for revision in revisions:
            ours = our_hash(bench, place, revision)
            check(ours == hashes[revision], "hash at %d is %s, the live member said %s" % (revision, ours, hashes[revision]))
            check(our_keys(bench, place, revision) == keys[revision], "keys at %d differ" % revision)
        check(our_hash(bench, place) == hashes[latest], "the latest hash differs")
    check(compare_status(bench, member.backend)["sha256"] == "absent", "a backend has no SHA-256")
    check(compare_status(bench, snapshot)["sha256"] == "matches", "the snapshot's SHA-256 must match")
    changed = folder.differences(before, folder.fingerprint(bench.path("member")))
    check(not changed, "looking changed something: %s" % "; ".join(changed[:5]))

    # Asked for its own compact revision, a server answers since 3.5; started again, it has nothing to remember.
    if compacted and not version.startswith("3.4."):
        ours = our_hash(bench, ["--data-dir", member.data_dir], compacted)
        member.start()
        theirs = member.hashkv(compacted)
        member.stop()
        check(ours == theirs, "hash at the compact revision %d is %s, the restarted member says %s" % (compacted, ours, theirs))
    restore_snapshot(bench, member, snapshot, latest, keys[latest], hashes[latest])
    return "%d keys of %d revisions: hashes, keys and status as others say; restored from its snapshot" % (
        len(keys[latest]), latest)


def restore(bench, member, source):
    """Our restore into the member's data directory, which is not there; its plan."""
    folder.remove_folder(member.data_dir)
    done = bench.rescue.run("apply", "--data-dir", member.data_dir, "--strategy", "restore", "--from", source,
                            "--name", NAME, "--peer-url", member.peer_url, "--bump-revision=0", "--yes", "--json")
    check(done.status == 0, done.describe())
    return done.json()["plan"]


def restore_snapshot(bench, member, snapshot, revision, keys, live_hash):
    """A real etcd starts on it with every key, keeps them over SIGKILL, and lets a second member join; etcd's own restore of
    the same file has the same hash."""
    plan = restore(bench, member, snapshot)
    check(plan["revision_after"] == revision, "the plan says %s" % plan)
    theirs = bench.snapshot_restore(snapshot, member.version, bench.path("theirs"), NAME, member.peer_url)
    hashes = [our_hash(bench, ["--data-dir", data_dir], revision) for data_dir in (member.data_dir, theirs)]
    check(hashes == [live_hash] * 2, "restored by us and by etcd: %s, the live member said %s" % (hashes, live_hash))
    member.start()
    check(member.revision() == revision, "revision %d, expected %d" % (member.revision(), revision))
    check(member.live_keys(revision) == keys, "the restored keys differ")
    check(member.hashkv(revision) == live_hash, "the restored member has another hash")
    member.client.put(b"/after", b"the restore")
    member.kill()
    member.start()
    check(member.live_keys(revision) == keys, "the keys differ after a restart")
    join(member.server.binary, member.client, bench.work, learner=True)
    member.kill()


def half_compacted_case(bench, version):
    """Killed in the middle of a compaction: etcd goes on when it starts, and our number is the one it then has."""
    member = Member(bench, version, "member", "--%scompaction-batch-limit=10" % ("experimental-" if version < "3.6" else ""))
    member.start()
    fill(member, bench.random, 700)
    # Everything so far is durable before the end comes.
    member.stop()
    member.start()
    latest = member.revision()
    wanted = latest - 30
    member.client.compact(wanted)
    # Ten records every 10 ms: it is busy for more than a second. That it began shows in the backend.
    end = time.monotonic() + 30
    while our_pending(bench, member) is None and time.monotonic() < end:
        pass
    member.kill()
    check(our_pending(bench, member) == wanted, "the compaction was not caught half done")
    ours = {revision: our_hash(bench, ["--data-dir", member.data_dir], revision) for revision in
            (wanted + 1, latest - 10, latest)}
    compare_status(bench, member.backend)
    member.start()
    for revision, have in ours.items():
        theirs = member.hashkv(revision)
        check(have == theirs, "hash at %d is %s, the restarted member says %s" % (revision, have, theirs))
    member.stop()
    return "the hashes of what etcd makes of it when it starts again"


def our_pending(bench, member):
    """The compact revision when the backend, as it lies on the disk now, holds one that is not finished. A copy:
    etcd is at work on the file."""
    copy = member.data_dir + ".copy"
    shutil.copyfile(member.backend, copy)
    done = bench.rescue.run("hash", copy, "--json")
    found = done.json().get("hash") if done.status == 0 else None
    return found["compact_revision"] if found and found["compaction_pending"] else None


# -- compare

def compare_case(bench, version):
    """Three survivors of one kill: the one whose log is ahead is recommended, and nothing is written."""
    survivors = os.path.join(bench.lost_cluster(version), "survivors")
    places = sorted(glob.glob(os.path.join(survivors, "*")))
    check(len(places) == 3, "%d survivors" % len(places))
    logs = {place: Log(os.path.join(place, "member")) for place in places}
    ends = {place: (log.last_term(), log.last_index) for place, log in logs.items()}
    before = folder.fingerprint(survivors)
    for chosen in (places, places[::-1], places[:2], places[1:]):
        compare_some(bench, chosen, ends)
    changed = folder.differences(before, folder.fingerprint(survivors))
    check(not changed, "compare changed something: %s" % "; ".join(changed[:5]))
    return "recommends the survivor at %s of %s" % (max(ends.values()), sorted(ends.values()))


def compare_some(bench, places, ends):
    found = our_json(bench, "compare", *(word for place in places for word in ("--data-dir", place)))
    best = max(ends[place] for place in places)
    check(ends[found["recommended"]] == best, "recommends %s with %s, but the best end is %s"
          % (found["recommended"], ends[found["recommended"]], best))
    for survivor in found["survivors"]:
        check((survivor["last_term"], survivor["last_index"]) == ends[survivor["place"]],
              "%s: log ends at %s" % (survivor["place"], survivor["last_index"]))
        check(not survivor["damage"], "%s: %s" % (survivor["place"], survivor["damage"]))
    common = found["common_revision"]
    check(common["revision"] == min(x["revision"] for x in found["survivors"]), "the common revision is another one")
    hashes = {survivor["hash"] for survivor in found["survivors"]}
    check(len(hashes) == 1 and not found["divergence"], "survivors of one kill must agree: %s" % found["divergence"])
    for survivor in found["survivors"]:
        if survivor["compact_revision"] == common["compact_revision"]:
            alone = our_hash(bench, ["--data-dir", survivor["place"]], common["revision"])
            check(alone[0] == survivor["hash"], "%s: hash says %s" % (survivor["place"], alone))
