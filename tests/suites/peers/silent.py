"""Old records are corrupt, and only a backup or another member still has them."""

import gzip
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys

from bench import check, folder, versions
from etcdlab import aging, bolt, page_faults, wal
from etcdlab.client import b64
from etcdlab.pipeline import Pipeline
from etcdlab.stated_loss import StatedLoss
from member import NAME, Member


def key_of(number):
    return b"/registry/example.com/widgets/shop/w%02d" % number


class Scene:
    """60 objects are in the backup and in a copy of the member. The WAL begins after 10 more."""

    def __init__(self, bench, version):
        self.bench, self.run = bench, bench.rescue.run
        self.member = Member(bench, version, "node", "--snapshot-count=%d" % aging.SNAPSHOT_COUNT)
        self.client, self.data, self.backend = self.member.client, self.member.data_dir, self.member.backend
        os.mkdir(bench.path("backups"))
        self.member.start()
        self.put(range(60))
        self.backup = self.save("1.db")
        self.member.stop()
        folder.copy_folder(self.data, bench.path("other"))
        self.member.start()
        self.put(range(60, 70))
        with Pipeline("127.0.0.1", int(self.member.url.rpartition(":")[2])) as pipeline:
            aging.age(pipeline, [(self.data + "/member/wal", self.data + "/member/snap")])
        self.put(range(70, 80))

    def put(self, numbers, word="right"):
        for number in numbers:
            value = {"apiVersion": "example.com/v1", "kind": "Widget", "metadata": {"name": "w%02d" % number},
                     "spec": {"word": word, "text": "x" * 300}}
            self.client.put(key_of(number), json.dumps(value, separators=(",", ":")).encode())

    def save(self, name):
        self.member.run_etcdctl("snapshot", "save", self.bench.path("backups", name))
        return self.bench.path("backups", name)

    def values(self):
        return {key: state["value"] for key, state in self.client.range_all()[1].items()}

    def stop(self):
        """Returns what etcd has served. No free page keeps a second copy of that."""
        self.client.compact(self.member.revision(), physical=True)
        self.client.call("/v3/maintenance/defragment", {})
        for value in (b"1", b"2", b"3"):
            self.client.put(b"/commit", value)
            self.client.call("/v3/maintenance/hash", {})
        values = self.values()
        self.member.stop()
        return values

    def say(self, status, *words):
        done = self.run(words[0], self.data, *words[1:])
        check(done.status == status, done.describe())
        return re.sub(r"\n  +", " ", done.stdout + done.stderr)

    def concerns(self, *words):
        self.client.call("/v3/maintenance/hash", {})
        return self.run("check", self.data, "--json", *words).json()["check"]["concerns"]

    def paste(self, command):
        tools = os.path.dirname(versions.program(self.member.version, "etcdctl"))
        path = ":".join([os.path.dirname(self.bench.program), tools, os.environ["PATH"]])
        print("$", command, flush=True)
        return subprocess.run(["bash", "-o", "pipefail", "-c", command], env={**os.environ, "PATH": path},
                              stdout=subprocess.PIPE, stderr=sys.stdout, text=True, check=True).stdout


def merge(bench, version):
    scene = Scene(bench, version)
    scene.client.delete(key_of(50))
    truth = scene.stop()
    page_faults.lose_page_of(scene.backend, key_of(20))
    damaged = pathlib.Path(scene.backend).read_bytes()
    check("--from BACKUP --merge" in scene.say(6, "plan"), "the repair does not mention a backup")
    text = scene.say(0, "plan", "--from", scene.backup)
    check(re.search(r"^kept +every object on this disk: .* taken from the backup", text, re.M), text)
    check(re.search(r"^next +etcd-rescue apply .* --merge$", text, re.M), text)
    check("widget shop/w20" in scene.say(6, "apply", "--from", scene.backup, "--merge", "--yes"), "no object is named")
    check("inside" in scene.say(7, "plan", "--from", scene.data, "--merge"), "the member confirms itself")
    check("undo this restore" in scene.say(0, "apply", "--from", scene.backup, "--yes"), "the merge is not mentioned")
    check(key_of(79) not in page_faults.Pages(scene.backend).current, "--from alone does not restore")

    # The other member has lost another page, and the newest backup was made after the damage.
    page_faults.lose_page_of(bench.path("other/member/snap/db"), key_of(40))
    pathlib.Path(bench.path("backups", "2.db")).write_bytes(damaged)
    pathlib.Path(bench.path("packed.gz")).write_bytes(gzip.compress(pathlib.Path(scene.backup).read_bytes()))
    for source in ("other", "backups", "packed.gz"):
        scene.say(0, "undo", "--yes")
        scene.say(0, "plan", "--from", bench.path(source), "--merge", "--accept-loss", "--out", bench.path("plan.json"))
        done = scene.run("apply", bench.path("plan.json"))
        check(done.status == 0, done.describe())
        result = page_faults.Pages(scene.backend).current
        check({key: record.value for key, record in result.items()} == truth, "keys are wrong with " + source)
    scene.member.start()
    check(scene.values() == truth, "etcd serves other keys")
    return "a backup, a directory and another member each supply the lost page"


def merge_after_restore(bench, version):
    """The member goes back to the first backup, so the second one has a discarded history."""
    scene = Scene(bench, version)
    discarded = scene.save("2.db")
    for bump in (["--bump-revision=0"], []):
        scene.member.kill()
        shutil.rmtree(scene.data)
        scene.say(0, "apply", "--from", scene.backup, "--yes", "--name", NAME, "--peer-url", scene.member.peer_url, *bump)
        scene.member.start()
        scene.put(range(60, 90), "newer")
        truth = scene.stop()
        shutil.rmtree(scene.data + "/member/wal")
        pages = page_faults.Pages(scene.backend)
        for number in (20, 65):
            page_faults.overwrite(scene.backend, pages.current[key_of(number)].page * 4096, bytes(4096))
        plan = json.loads(scene.say(0, "apply", "--from", discarded, "--merge", "--strategy", "restore", "--name", NAME,
                                    "--accept-loss", "--yes", "--json"))["plan"]
        scene.member.start()
        values = scene.values()
        check(values.items() <= truth.items(), "a value of the discarded history is back")
        check(key_of(20) in values and key_of(65) not in values, "the common history is not used")
        check("every object" not in str(plan["kept"]), plan["kept"])
        StatedLoss(plan).check_covers(truth.keys() - values.keys())
    return "only the history before the restore is used, with and without a revision bump"


def differences(bench, version):
    scene = Scene(bench, version)
    check(not scene.concerns("--from", scene.backup), "a false alarm")
    truth = scene.stop()
    for number, old, new in ((10, b"right", b"rigxt"), (20, b'"spec"', b'#spec"'), (30, b"shop", b"shoq"), (40, b"right", b"rigxt")):
        page_faults.replace_in_record(scene.backend, key_of(number), old, new)
    check("the WAL confirms only" in scene.say(1, "diagnose"), "the scope of the check is not stated")
    scene.member.start()
    scene.put([40])
    check([key_of(20).decode() in it["text"] for it in scene.concerns()] == [True], "w20 does not decode")
    scene.save("2.db")
    found = scene.concerns("--from", bench.path("backups"))
    expected = ("w10 has another value .* nothing shows which", "w20 .* The backup is right, because only its value decodes",
                "w30 is named .*shoq", "w20 in the newest backup does not decode")
    check(len(found) == len(expected) and all(re.search(text, it["text"]) for text, it in zip(expected, found)), found)
    for name in ("shop/w10", "shop/w20"):
        offer = scene.paste(f"etcd-rescue deleted --data-dir {scene.data} {name} --older --from {bench.path('backups')}")
        command = re.search(r"(etcd-rescue deleted .* --value) \| .*etcdctl", offer)
        check(command and scene.paste(command[1]).encode() == truth[key_of(int(name[-2:]))], offer)
    for concern in found[:3]:
        scene.paste(concern["mend"])
    check(scene.values() == truth, "the printed steps do not put the values back")
    scene.save("3.db")
    check(not scene.concerns("--from", bench.path("backups")), "the concerns remain")

    # A copy of the database has no checksum that would show its damage.
    copy = pathlib.Path(bench.path("backups", "3.db"))
    copy.write_bytes(copy.read_bytes()[:-32])
    for number in (50, 75):
        page_faults.replace_in_record(copy, key_of(number), b"right", b"rigxt")
    text = str(scene.concerns("--from", bench.path("backups")))
    check(re.search("w50 .* This member is right, because a third copy.*w75 .* This member is right, because the WAL", text), text)
    return "each difference is named, and the printed steps put the right values back"


def served_damage(bench, version):
    scene = Scene(bench, version)
    truth = scene.stop()
    folder.copy_folder(scene.data, bench.path("intact"))
    pages = page_faults.Pages(scene.backend)
    old, recent = pages.current[key_of(20)], pages.current[key_of(75)]
    revision = bytes([0x18, wal.first(old.raw, 3)])
    faults = {"a lowered count": (old.page * 4096 + 10, b"\1"),
              "a wrong revision": (old.at + old.raw.index(revision) + 1, b"\x7f"),
              "a wrong name": (recent.at + recent.raw.index(b"shop"), b"shoq")}
    for name, fault in faults.items():
        shutil.rmtree(scene.data)
        folder.copy_folder(bench.path("intact"), scene.data)
        page_faults.overwrite(scene.backend, *fault)
        scene.member.start()
        running, snapshot = scene.say(1, "diagnose"), scene.save("2.db")
        scene.member.stop()
        stopped = scene.say(1, "diagnose")
        check("may serve wrong data" in running and running.splitlines()[:2] == stopped.splitlines()[:2], running + stopped)
        done = scene.run("apply", bench.path(name), "--from", snapshot, "--yes", "--name", NAME, "--peer-url", scene.member.peer_url)
        check(done.status == 0, done.describe())
        scene.say(0, "apply", "--accept-loss", "--yes")
        scene.member.start()
        check(scene.values() == truth, "the repair of %s has wrong keys" % name)
        scene.say(0, "diagnose")
        scene.member.kill()
    return "a running and a stopped member get the same diagnosis, and the repair keeps every value"


def compacted_transaction(bench, version):
    """No trace is left of the key that the transaction has deleted, and its last value is corrupt."""
    scene = Scene(bench, version)
    puts = [{"request_put": {"key": b64(key_of(number)), "value": b64(b"right")}} for number in (1, 2, 3)]
    scene.client.txn([], [puts[0], {"request_delete_range": {"key": b64(key_of(4))}}, *puts[1:]])
    scene.put(range(80, 90))
    truth = scene.stop()
    records = set(bolt.Backend(scene.backend).bucket("key"))
    page_faults.replace_in_record(scene.backend, key_of(3), b"right", b"rigxt")
    scene.say(0, "apply", "--accept-loss", "--yes")
    check(records <= set(bolt.Backend(scene.backend).bucket("key")), "a record was dropped or renumbered")
    scene.member.start()
    check(scene.values() == truth, "the repair has wrong keys")
    return "the WAL corrects the value, and the transaction's other keys stay"


def groups():
    return [versions.group("silent-" + case.__name__.replace("_", "-"), case)
            for case in (merge, merge_after_restore, differences, served_damage, compacted_transaction)]
