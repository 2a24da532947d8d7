"""What the program may decide by itself, and what it has to say or ask, with one real member."""

import os
import shutil

from bench import check, versions
from etcdlab.client import b64
from member import NAME
from wal_or_deltas import History


class Scene(History):
    """A member with 20 objects and 8 Nodes, and a snapshot of that state."""

    def __init__(self, bench, version):
        super().__init__(bench, version)
        self.run, self.version = bench.rescue.run, version
        self.member.start()
        self.put(b"/registry/secrets/shop/old-", 20)
        self.put(b"/registry/minions/node-", 8)
        self.snapshot = self.save("first.db")

    def put(self, prefix, count, lease=0):
        for number in range(count):
            self.client.put(prefix + b"%d" % number, self.bench.random.randbytes(8), lease)

    def save(self, name):
        os.makedirs(self.bench.path("snapshots"), exist_ok=True)
        self.member.run_etcdctl("snapshot", "save", self.bench.path("snapshots", name))
        return self.bench.path("snapshots", name)

    def restore_by_hand(self):
        tool = versions.program(self.version, "etcdctl" if versions.series(self.version) == "3.4" else "etcdutl")
        self.bench.tool(tool, "snapshot", "restore", self.snapshot, "--data-dir", str(self.data), "--name", NAME,
                        "--initial-cluster=%s=%s" % (NAME, self.member.peer_url),
                        "--initial-advertise-peer-urls=" + self.member.peer_url)

    def check_asks(self, other, *losses):
        done = self.run("compare", str(self.data), other)
        text = " ".join(done.stdout.split())
        check(done.status == 6 and "error" not in done.stderr and "you have to choose" in text, done.describe())
        check(text.count("last change") == text.count("etcd-rescue plan") == 2, done.describe())
        check(all(loss in text for loss in losses), done.describe())

    def check_moves_nothing(self):
        done = self.run("diagnose", str(self.data), "--json")
        check(not any("mv " in (step["command"] or "") for step in done.json()["diagnosis"]["steps"]), done.describe())


def second_restore(bench, version):
    scene = Scene(bench, version)
    scene.member.stop()
    shutil.rmtree(scene.data)
    scene.restore_by_hand()
    scene.member.start()
    scene.put(b"/registry/secrets/other/new-", 3)
    scene.client.call("/v3/kv/deleterange", {"key": b64(b"/registry/secrets/shop/"), "range_end": b64(b"/registry/secrets/shop0")})
    scene.member.stop()
    old = str(scene.data.rename(str(scene.data) + ".old"))
    scene.restore_by_hand()
    scene.check_moves_nothing()
    scene.check_asks(old, "20 Secrets in shop", "3 Secrets in other")

    # Beside an empty directory, neither of the two is put back unasked.
    scene.data.rename(str(scene.data) + ".bak")
    scene.data.mkdir(0o700)
    scene.check_moves_nothing()
    return "a restore that was made by hand is neither undone nor preferred"


def counts_and_leases(bench, version):
    scene = Scene(bench, version)
    scene.keep_copy("common")
    scene.client.lease_grant(1, 30 * 86400)
    scene.put(b"/routes/", 5, lease=1)
    scene.keep_copy("routes")
    scene.go_back_to("common")
    scene.member.start()
    scene.client.lease_grant(1, 600)
    scene.put(b"/locks/", 50, lease=1)
    scene.keep_copy("locks")
    scene.put(b"/registry/minions/node-", 8)
    scene.member.stop()
    scene.check_asks(bench.path("routes"), "8 Nodes", "5 keys under /routes/")
    done = scene.run("compare", bench.path("locks"), bench.path("routes"), "--json")
    check(done.json()["compare"]["recommended"] == bench.path("routes"), done.describe())

    os.rename(bench.path("routes"), str(scene.data) + ".old")
    scene.check_moves_nothing()
    return "eight Node reports do not outweigh five keys with a long lease, and short leases do not count"


def unattended_restores(bench, version):
    scene = Scene(bench, version)
    scene.put(b"/orders/", 17)
    newest = scene.save("a-newer.db")
    os.utime(newest, (1, 1))
    scene.client.call("/v3/auth/role/add", {"name": "reader"})
    scene.keep_copy("before")

    def restore(data, *words):
        scene.member.kill()
        done = scene.run(words[0], str(data), *words[1:], "--yes", "--name", NAME, "--peer-url", scene.member.peer_url)
        check(done.status == 0, done.describe())
        revision = scene.run("status", str(data / "member/snap/db"), "--json").json()["status"]["revision"]
        return " ".join(done.stdout.split()), revision

    text, _ = restore(scene.data, "apply", "--from", newest, "--bump-revision=0")
    check("lost changes to users" in text, text)
    text, revision = restore(scene.data, "apply", "--from", scene.snapshot, "--bump-revision=0")
    check(revision == 29 and "lost 17 keys under /orders/" in text and "take a new full snapshot" in text, text)
    done = scene.run("compare", str(scene.data), bench.path("before"), "--json")
    check(done.json()["compare"]["needs_choice"], "the record is about another copy: " + done.describe())
    scene.go_back_to("before")
    check(restore(scene.data, "apply", "--from", scene.snapshot)[1] > 10**9, "no bump")
    done = scene.run("compare", str(scene.data), bench.path("before"), "--json")
    check(done.json()["compare"]["recommended"] == str(scene.data), "our own restore does not stand: " + done.describe())

    (scene.data / "member").rename(scene.data / "member.bak")
    text, revision = restore(scene.data, "initialize", "--from", bench.path("snapshots"))
    check(revision > 10**9 and revision % 10**9 == 46, text)
    return "each restore states its loss, and is bumped unless that is turned off"


def groups():
    return [versions.group("intent-" + case.__name__.replace("_", "-"), case)
            for case in (second_restore, counts_and_leases, unattended_restores)]
