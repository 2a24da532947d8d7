"""The recommended way loses least, also if the backup is damaged too. Real etcd judges the results."""

import collections
import hashlib
import json
import os
import pathlib
import re
import shutil

from bench import check, versions
from etcdlab import page_faults
from member import NAME
from silent import Scene, key_of
from wal_or_deltas import History


def with_checksum(path, content):
    pathlib.Path(path).write_bytes(content + hashlib.sha256(content).digest())


def ranking(scene, source):
    ways = json.loads(scene.say(0, "plan", "--from", source, "--json"))["plan"]["ways_out"]
    check(ways[0]["best"], "there is no recommendation: %s" % ways)
    return [(way["kind"], way["wrong_objects"]) for way in ways]


def merge(scene, source, status=0):
    return scene.say(status, "apply", "--from", source, "--merge", "--accept-loss", "--yes")


def damaged_snapshots(bench, version):
    scene, backups = Scene(bench, version), bench.path("backups")
    truth = scene.stop()
    page_faults.lose_page_of(scene.backend, key_of(20))
    os.utime(scene.backup, (1e9, 1e9))
    for number in range(2, 12):
        with_checksum(f"{backups}/{number}.db", pathlib.Path(scene.backend).read_bytes())
    check("only the 10 newest" in scene.say(6, "plan", "--from", backups, "--merge"), "the limit is not stated")
    listing = scene.say(6, "backups", "--from", backups + "/2.db")
    check("made from a corrupt database" in listing and "restoring" not in listing, listing)
    for number in range(5, 12):
        os.remove(f"{backups}/{number}.db")
    check([kind for kind, _ in ranking(scene, backups)] == ["merge", "repair", "restore"], "the merge is not best")
    listing = scene.say(0, "backups", "--from", backups)
    check(listing.count(": intact") == 1 and re.search(r"^latest +1\.db", listing, re.M), listing)

    scene.say(0, "apply", "--accept-loss", "--yes")
    check("etcd-rescue undo" in merge(scene, backups, status=7), "a merge after a repair does not name undo")
    scene.say(0, "undo", "--yes")
    text = merge(scene, backups)
    check(re.search("^kept .*\nmay return ", text, re.M) and not re.search("^lost", text, re.M), text)
    again = merge(scene, backups)
    check("nothing to do" in again and "may be corrupt" not in again, again)
    scene.member.start()
    check(scene.values() == truth, "etcd serves other keys")
    return "the fourth newest snapshot supplies the page"


def older_than_the_damage(bench, version):
    """The corrupt page is newer than every snapshot, so the repair is best, and no older snapshot can help it."""
    scene, backups = Scene(bench, version), bench.path("backups")
    scene.stop()
    text = scene.say(0, "plan", "--from", backups)
    check(re.search("^restore ", text, re.M) and not re.search("^next", text, re.M), "an intact member is sent on: " + text)
    page_faults.lose_page_of(scene.backend, key_of(66))
    for number in range(2, 13):
        shutil.copy(scene.backup, f"{backups}/{number}.db")
    trace = bench.path("trace")
    text = bench.tool("strace", "-f", "-y", "-e", "trace=read,pread64", "-o", trace, "env", "ASAN_OPTIONS=detect_leaks=0",
                      bench.program, "plan", scene.data, "--from", backups)
    reads = collections.Counter(re.findall(r"backups/(\d+)\.db>", pathlib.Path(trace).read_text()))
    most, second = (count for _, count in reads.most_common(2))
    check(most > 2 * second, "older snapshots were searched: %s" % reads)
    check(re.search(r"^next +\S+ plan \S+$", text, re.M) and re.search(r"^from +\d+\.db \(latest of 12\)", text, re.M), text)
    return "the next step is the repair, and only one snapshot is inspected"


def corrupt_values(bench, version):
    scene = Scene(bench, version)
    truth = scene.stop()
    page_faults.replace_in_record(scene.backend, key_of(40), b'"spec"', b'#spec"')
    check("diverged" not in scene.say(0, "plan", "--from", scene.backup), "one value is called a fork")
    check(ranking(scene, scene.backup)[:2] == [("merge", 0), ("repair", 1)], "the merge is not best")

    page_faults.lose_page_of(scene.backend, key_of(20))
    page_faults.replace_in_record(scene.backup, key_of(20), b'"spec"', b'#spec"')
    with_checksum(scene.backup, pathlib.Path(scene.backup).read_bytes()[:-32])
    check("w20 is corrupt" in scene.say(0, "plan", "--from", scene.backup), "the restore hides the backup's damage")
    check(re.search("^lost", merge(scene, scene.backup), re.M), "the merge states no loss")
    scene.member.start()
    del truth[key_of(20)]
    check(scene.values() == truth, "etcd serves a corrupt value, or lacks an intact one")
    return "a value that does not decode is replaced, and is never taken"


def write_keys(history, prefix, count):
    for number in range(count):
        history.client.put(b"/%s/%02d" % (prefix, number), b"v" * 400)


def deltas(bench, version):
    history = History(bench, version)
    history.member.start()
    write_keys(history, b"old", 20)
    history.save_full()
    for prefix in (b"first", b"second"):
        write_keys(history, prefix, 60)
        history.save_delta()
    write_keys(history, b"last", 1)
    history.client.call("/v3/maintenance/defragment", {})
    truth = history.values()
    history.member.stop()
    shutil.rmtree(history.data / "member/wal")
    page_faults.lose_page_of(history.member.backend, b"/first/30")
    newest = max(history.store.glob("v2/Incr-*"))
    newest.write_bytes(newest.read_bytes().replace(b"dnZ2", b"dnZ3", 1))
    history.check_restore("the merge", truth, ("apply", "--merge", "--strategy=restore", "--accept-loss"))
    return "the deltas before a corrupt one supply the lost page"


def skipped_snapshot(bench, version):
    history = History(bench, version)
    history.member.start()
    write_keys(history, b"old", 20)
    for prefix in (b"first", b"second"):
        history.save_full()
        write_keys(history, prefix, 10)
        history.save_delta()
    truth = history.values()
    history.keep_copy("intact")
    page_faults.replace_in_record(max(history.store.glob("v2/Full-*")), b"/old/05", b"vvv", b"vwv")
    for lost, remove in (("member/wal", shutil.rmtree), ("member/snap/db", os.remove)):
        history.go_back_to("intact")
        remove(history.data / lost)
        history.check_restore("without " + lost, truth)
    return "the older chain is restored, with and without the member's WAL"


def earlier_bump(bench, version):
    history = History(bench, version)
    history.member.start()
    write_keys(history, b"old", 5)
    history.save_full()
    history.keep_copy("intact")
    for earlier in (10**8, 10**9):
        history.go_back_to("intact")
        done = bench.rescue.run("apply", str(history.data), "--yes", f"--bump-revision={earlier}", "--mark-compacted")
        check(done.status == 0, done.describe())
        history.member.start()
        history.client.put(b"/order", b"placed")
        history.update(b"/order", b"paid", history.member.revision())
        truth = history.values()
        history.member.stop()
        history.damage_database(is_lost=True)
        for wanted in (1000, 10**9):
            plan = bench.rescue.run("plan", str(history.data), "--from", str(history.store), "--json", "--name", NAME,
                                    f"--bump-revision={wanted}", "--mark-compacted").json()["plan"]
            check(plan["loss"]["unknown"] == (earlier == 10**8), "after a bump by %d: %s" % (earlier, plan["lost"]))
            is_honoured = plan["revision_after"] - plan["revision_before"] == wanted
            check(is_honoured == (wanted >= earlier), "a bump by %d leads to %d" % (wanted, plan["revision_after"]))
            check(is_honoured != ("is replaced by the default" in str(plan["warnings"])), plan["warnings"])
    history.check_restore("the replay", truth, ("apply", "--bump-revision=1000000000", "--mark-compacted"))
    check(history.member.revision() < 2**31, "the revision does not fit into 32 bits")
    return "the manual's bump is followed and honoured, and another one is a stated loss"


def groups():
    return [versions.group("best-way-" + case.__name__.replace("_", "-"), case)
            for case in (damaged_snapshots, older_than_the_damage, corrupt_values, deltas, skipped_snapshot, earlier_bump)]
