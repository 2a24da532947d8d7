"""`deleted` beside an etcd that serves: what clients have deleted is there as it last was, and nothing else is."""

import base64
import contextlib
import functools
import glob
import gzip
import hashlib
import json
import os
import pathlib
import pty
import random
import re
import shlex
import shutil
import subprocess
import threading

from bench import check, versions
from etcdlab.client import EtcdClient, EtcdError, b64, revision_of
from etcdlab.screen_text import lasting_text
from member import NAME, Member

RUNS = 5
CHANGES = 4   # of each object, and then its deletion


def compare(key, revision):
    return [{"key": b64(key), "target": "MOD", "result": "EQUAL", "mod_revision": str(revision)}]


class Writer(threading.Thread):
    """Creates objects, changes and deletes them as an API server does, and keeps account."""

    def __init__(self, url, number):
        super().__init__(daemon=True)
        self.client, self.number = EtcdClient(url), number
        self.deleting, self.deleted = {}, {}
        self.ends = threading.Event()

    def run(self):
        rng = random.Random(self.number)
        count = 0
        while not self.ends.is_set():
            count += 1
            name, revision = "w%d-%d" % (self.number, count), 0
            key = b"/registry/configmaps/load/" + name.encode()
            for change in range(CHANGES):
                item = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name, "namespace": "load"},
                        "data": {"change": str(change), "x": "x" * int(6000 ** rng.random())}}
                answer = self.client.txn(compare(key, revision), [{"request_put": {"key": b64(key), "value": b64(json.dumps(item).encode())}}])
                revision = revision_of(answer)
            self.deleting[name] = item
            self.client.txn(compare(key, revision), [{"request_delete_range": {"key": b64(key)}}])
            self.deleted[name] = item
            if count % 20 == 0:
                with contextlib.suppress(EtcdError):   # another one has done it
                    self.client.compact(revision)


def beside_writes(bench, version, runs=RUNS):
    """No object is there that was not deleted, or as it never was; and none is missing."""
    server = Member(bench, version, "server", "--snapshot-count=500")
    server.start()
    writers = [Writer(server.url, number) for number in range(3)]
    for writer in writers:
        writer.start()
    seen = 0
    for _ in range(runs):
        before = {name: item for writer in writers for name, item in dict(writer.deleted).items()}
        said = bench.tool(bench.program, "deleted", "--data-dir", server.data_dir, "load", accept=(0,) if before else (0, 2))
        found = {item["metadata"]["name"]: item for item in map(json.loads, said.splitlines())}
        after = {name: item for writer in writers for name, item in dict(writer.deleting).items()}
        check(before.keys() <= found.keys(), "%d objects are not found" % len(before.keys() - found.keys()))
        wrong = [name for name, item in found.items() if item != after.get(name)]
        check(not wrong, "%d objects are not what they were, such as %s" % (len(wrong), wrong[:1]))
        seen = len(found)
    listed = bench.tool(bench.program, "deleted", "--data-dir", server.data_dir)
    check("corrupt" not in listed, "a WAL that is being written is called corrupt")
    for writer in writers:
        writer.ends.set()
        writer.join()
    check(seen > runs, "only %d objects were deleted" % seen)
    return "%d times beside an etcd that writes: up to %d objects, each as it last was" % (runs, seen)


def plain_keys(bench, version):
    """Of an etcd without Kubernetes: values come back with the commands that are printed, also those of a range."""
    server = Member(bench, version, "server")
    server.start()
    values = {b"/service/a": b"1\n", b"/service/b c": bytes(range(256)), b"/service/d": b"", b"/other": b"x"}
    for key, value in values.items():
        server.client.put(key, b"before")
        server.client.put(key, value)
    lease = server.client.call("/v3/lease/grant", {"TTL": "600"})["ID"]
    values[b"/service/lock"] = b"held"
    server.client.call("/v3/kv/put", {"key": b64(b"/service/lock"), "value": b64(b"held"), "lease": lease})
    server.client.call("/v3/kv/deleterange", {"key": b64(b"/service/"), "range_end": b64(b"/service0")})
    server.client.delete(b"/other")
    look = functools.partial(bench.tool, bench.program, "deleted", "--data-dir", server.data_dir, "--prefix", "/service/")
    said = look()
    check(said.count("latest version found") == 4 and "/other" not in said, said)
    folder = bench.path("new", "values")
    commands = look("--to", folder)
    check(look("--to", folder) == commands, "the same directory gives other commands")
    files = json.loads(look("--to", folder, "--json"))["deleted"]["files"]
    check([file["command"] for file in files] == commands.splitlines(), "--json lists %s" % files)
    check(re.findall(r"put -- (\S+) .*had a lease", commands) == ["/service/lock"], commands)
    check(said.count("had a lease") == 1, said)
    for line in commands.splitlines():
        bench.tool("bash", "-c", line)
    there = {key: state["value"] for key, state in server.client.range_all()[1].items()}
    check(there == {key: value for key, value in values.items() if key != b"/other"}, "the values differ: %s" % there)
    check("Nothing to restore among the deletions" in look(), "something is still missing")
    server.stop()
    with open(min(glob.glob(server.data_dir + "/member/wal/*.wal")), "r+b") as wal:
        wal.seek(wal.read(1 << 16).index(b"before"))
        wal.write(b"BROKEN")
    said = look()
    check("the WAL is corrupt" in said and "Nothing" not in said, "a corrupt WAL proves nothing: " + said)
    return "%d values are back" % len(there)


def add_user(root, name, prefix=None):
    """Returns a client of a new user, who may read and write below `prefix`, if there is one."""
    root.call("/v3/auth/user/add", {"name": name, "password": "secret"})
    root.call("/v3/auth/role/add", {"name": name})
    root.call("/v3/auth/user/grant", {"user": name, "role": name})
    if prefix:
        keys = {"permType": "READWRITE", "key": b64(prefix), "range_end": b64(prefix + b"~")}
        root.call("/v3/auth/role/grant", {"name": name, "perm": keys})
    client = EtcdClient("http://%s:%d" % (root.host, root.port))
    client.user = (name, "secret")
    return client


def write_with_rejections(root, guest, app):
    """Returns the last value that etcd accepted for each key that it then deleted."""
    def rejected(request, *arguments):
        with contextlib.suppress(EtcdError):
            request(*arguments)
            check(False, "the test itself: etcd accepted %s" % (arguments,))

    names = ("denied", "permitted", "revoked", "no-lease", "stale", "full", "kept")
    keys = {name: b"/app/" + name.encode() for name in names}
    revision = [root.put(key, b"first") for key in keys.values()][0]
    rejected(guest.put, keys["denied"], b"wrong")
    rejected(guest.delete, keys["kept"])
    rejected(guest.call, "/v3/kv/deleterange", {"key": b64(b"/app/"), "range_end": b64(b"/app0")})
    app.put(keys["permitted"], b"second")
    rejected(root.put, keys["no-lease"], b"wrong", 4711)
    put = {"request_put": {"key": b64(keys["stale"]), "value": b64(b"wrong")}}
    check(not root.txn(compare(keys["stale"], revision), [put]).get("succeeded"), "the test itself")
    root.call("/v3/auth/user/revoke", {"name": "app", "role": "app"})
    rejected(app.put, keys["revoked"], b"wrong")
    alarm = {"memberID": "1", "alarm": "NOSPACE"}
    root.call("/v3/maintenance/alarm", {"action": "ACTIVATE", **alarm})
    rejected(root.put, keys["full"], b"wrong")
    root.call("/v3/maintenance/alarm", {"action": "DEACTIVATE", **alarm})
    del keys["kept"]
    values = {key: root.get(key)["value"] for key in keys.values()}
    for key in values:
        root.delete(key)
    return values


def rejected_writes(bench, version):
    """The WAL also holds what etcd rejected, which is neither a value nor a deletion."""
    for is_restored in (False, True):
        server = Member(bench, version, "restored" if is_restored else "new", "--bcrypt-cost=4")
        server.start()
        root = add_user(server.client, "root")
        guest, app = add_user(root, "guest"), add_user(root, "app", b"/app/")
        root.put(b"/other", b"x")
        root.call("/v3/auth/enable", {})
        if is_restored:  # Then the WAL shows neither the users nor the revisions.
            with open(bench.path("snapshot.db"), "wb") as file:
                root.reads()
                file.write(root.snapshot())
            server.kill()
            root.close()
            root.token = None  # etcd would wait for the WAL index that the token names.
            shutil.rmtree(server.data_dir)
            bench.snapshot_restore(bench.path("snapshot.db"), version, server.data_dir, NAME,
                                   server.peer_url, "--skip-hash-check")
            server.start()
        expected = write_with_rejections(root, guest, app)
        if not is_restored:  # Only the WAL is left.
            root.compact(root.put(b"/other", b"y"), physical=True)
            root.call("/v3/maintenance/defragment", {})
        server.stop()
        answer = json.loads(bench.tool(bench.program, "deleted", server.data_dir, "--prefix", "/app/",
                                       "--to", server.data_dir + ".values", "--json"))["deleted"]
        found = {file["key"].encode(): pathlib.Path(file["path"]).read_bytes()
                 for file in answer["files"]}
        check(found == expected, "found %s, not %s" % (found, expected))
        check(len(answer["objects"]) == len(expected), "listed: %s" % answer["objects"])
    return "%d values are those that etcd accepted" % len(expected)


def from_store(bench, version):
    """A member that was restored has neither log nor page with a value from before: a folder of etcd-backup-restore's has it."""
    before, server = Member(bench, version, "before"), Member(bench, version, "server")
    before.start()
    key = b"/service/a"
    for value in (b"first", b"last"):
        revision = before.client.put(key, value)
    snapshot = before.client.snapshot()
    before.stop()
    store = bench.path("store")
    full = "%s/v2/Full-00000000-%08d-1766000000" % (store, revision)
    bench.tool("mkdir", "-p", os.path.dirname(full))
    with open(full, "wb") as file:
        file.write(snapshot + hashlib.sha256(snapshot).digest())
    bench.snapshot_restore(full, version, server.data_dir, NAME, server.peer_url)
    server.start()
    server.client.txn(compare(key, revision), [{"request_delete_range": {"key": b64(key)}}])
    server.client.compact(server.revision(), physical=True)
    server.client.call("/v3/maintenance/defragment", {})
    look = functools.partial(bench.tool, bench.program, "deleted", "--data-dir", server.data_dir, "--prefix", key.decode())
    said = look()
    check("value (revision %d) not found; add --from" % revision in said, said)
    said = look("--from", store)
    check("latest version found" in said and look("--from", store, "--value") == "last", "the store's value does not come: " + said)
    return "the value of revision %d comes from a store" % revision


class Secrets:
    """Writes Secrets in the namespace shop as an API server does."""

    def __init__(self, server):
        self.client, self.revisions = server.client, {}

    def write(self, name, data, labels=None):
        item = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name, "namespace": "shop", "labels": labels or {}},
                "data": {field: b64(value) for field, value in data.items()}}
        self.change(name, "request_put", value=b64(json.dumps(item).encode()))

    def change(self, name, request, **fields):
        key = b"/registry/secrets/shop/" + name.encode()
        answer = self.client.txn(compare(key, self.revisions.get(name, 0)), [{request: {"key": b64(key), **fields}}])
        self.revisions[name] = revision_of(answer)


def on_terminal(*command):
    """Returns the short output of a command whose standard output is a terminal."""
    ours, theirs = pty.openpty()
    with os.fdopen(ours, "rb", buffering=0) as screen, os.fdopen(theirs, "wb") as terminal:
        subprocess.run(command, stdin=subprocess.DEVNULL, stdout=terminal, stderr=terminal, check=True)
        return lasting_text(screen.read(65536).decode())


def check_overwritten(bench, server, secrets):
    """The printed command gives the previous value, from the data directory and from a snapshot alone."""
    for password in (b"first", b"second", b"wrong"):
        secrets.write("db", {"password": password})
    snapshot = bench.path("snapshot.db")
    with open(snapshot, "wb") as file:
        file.write(server.client.snapshot())
    for place in (server.data_dir, snapshot):
        said = bench.tool(bench.program, "deleted", "shop/db", "--older", place)
        offered = re.search(r"^bring back +etcd-rescue (.*) \| kubectl replace -f -$", said, re.MULTILINE)
        check(offered and said.count("differs in data.password") == 2, said)
        command = [bench.program, *offered[1].split()]
        check(json.loads(bench.tool(*command))["data"] == {"password": b64(b"second")}, "it is not the previous version")
        check(b64(b"second") not in said + on_terminal(*command), "a Secret is on the terminal")
    secrets.change("db", "request_delete_range")
    command = [bench.program, "deleted", server.data_dir, "--prefix", "/registry/secrets/shop/db", "--value"]
    check(b64(b"wrong") not in on_terminal(*command), "--value shows a Secret on a terminal")
    check(b64(b"wrong") in on_terminal(*command, "--show-secrets"), "--show-secrets shows nothing")


def check_helm_record(bench, server, secrets):
    """Only the value from during the uninstall is left, so both copies of the status must be rewritten."""
    name = "sh.helm.release.v1.store.v1"
    release = {"name": "store", "config": {"size": 3}, "info": {"status": "uninstalling", "deleted": "2026-01-01T00:00:00Z"}}
    secrets.write(name, {"release": base64.b64encode(gzip.compress(json.dumps(release).encode()))},
                  {"owner": "helm", "name": "store", "status": "uninstalling"})
    secrets.change(name, "request_delete_range")
    record = json.loads(bench.tool(bench.program, "deleted", server.data_dir, "shop/" + name))
    found = json.loads(gzip.decompress(base64.b64decode(base64.b64decode(record["data"]["release"]))))
    check(record["metadata"]["labels"]["status"] == found["info"]["status"] == "deployed", "the release is not deployed")
    check(found["config"] == release["config"] and "deleted" not in found["info"], "the release has changed")


def earlier_secrets(bench, version):
    """Earlier versions of Secrets can be printed, but not on a terminal."""
    server = Member(bench, version, "server")
    server.start()
    secrets = Secrets(server)
    check_overwritten(bench, server, secrets)
    check_helm_record(bench, server, secrets)
    return "an overwritten Secret and a Helm release record are back"


def save_snapshot(server, path):
    content = server.client.snapshot()
    pathlib.Path(path).write_bytes(content + hashlib.sha256(content).digest())
    return path


def run_offered(bench, listing, label, folder="DIR"):
    """Runs the etcd-rescue command that a listing offers under this label, and returns its output."""
    offered = re.search(r"^%s +etcd-rescue ([^|\n]*)" % label, listing, re.MULTILINE)
    check(offered, "no command is offered as `%s`: %s" % (label, listing))
    return bench.tool(bench.program, *(folder if word == "DIR" else word for word in shlex.split(offered[1])))


def passwords_in(documents):
    return {item["metadata"]["name"]: base64.b64decode(item["data"]["password"])
            for item in map(json.loads, documents.splitlines())}


def given_up_objects(bench, version):
    """After a rollback, the offered commands print the objects of the old data, and none of the cluster's own deletions."""
    server = Member(bench, version, "server")
    server.start()
    secrets = Secrets(server)
    for name in ("same", "changed", "deleted"):
        secrets.write(name, {"password": b"old"})
    backup, revisions = save_snapshot(server, bench.path("backup.db")), dict(secrets.revisions)
    secrets.write("added", {"password": b"new"})
    unproven = save_snapshot(server, bench.path("unproven.db"))
    secrets.write("changed", {"password": b"new"})
    newest = save_snapshot(server, bench.path("newest.db"))
    server.stop()
    whole = bench.copy(server.data_dir, "whole")
    bench.tool(bench.program, "apply", server.data_dir, "--from", backup, "--accept-loss", "--yes",
               "--bump-revision=1000", "--mark-compacted")
    look = functools.partial(bench.tool, bench.program, "deleted", "--data-dir", server.data_dir, "--from")

    def check_copies():
        for copy in (server.data_dir + "/member.before-restore", whole, newest):
            listing = look(copy)
            for label, name in (("bring back", "added"), ("overwrite", "changed")):
                found = passwords_in(run_offered(bench, listing, label))
                check(found == {name: b"new"}, "%s from %s gives %s" % (label, copy, found))

    check_copies()
    server.start()
    secrets.revisions = revisions
    secrets.change("deleted", "request_delete_range")
    check_copies()
    versions_listed = look(whole, "shop/changed", "--older")
    check(passwords_in(run_offered(bench, versions_listed, "bring back")) == {"changed": b"new"}, versions_listed)
    check("--diverged" in look(unproven), "a snapshot that may have diverged is taken for a backup without a note")
    found = passwords_in(run_offered(bench, look(unproven, "--diverged"), "bring back"))
    check(found == {"added": b"new"}, "--diverged gives %s" % found)
    found = passwords_in(run_offered(bench, look(backup), "bring back"))
    check(found == {"deleted": b"old"}, "an ordinary backup gives %s" % found)
    os.makedirs(bench.path("store", "v2"))
    shutil.copy(newest, bench.path("store", "v2", "Full-00000000-00000006-1766000000"))
    error = json.loads(look(bench.path("store"), "--json", accept=(2,)))["error"]
    check(error["code"] == "other-past", "the store is refused with %s" % error)
    error = json.loads(look(server.data_dir, "--json", accept=(2,)))["error"]
    check("with itself" in error["message"], "the member's own data is refused with %s" % error)
    return "a member directory, a data directory and a snapshot give the same objects"


def given_up_keys(bench, version):
    """After a new bootstrap, the old keys come back as etcd last served them, also those that were only in the WAL."""
    server = Member(bench, version, "server")
    server.start()
    client = server.client
    revoked, alive = (client.call("/v3/lease/grant", {"TTL": "600"})["ID"] for _ in range(2))
    client.put(b"/lock", b"held", revoked)
    for key in (b"/range/a", b"/range/b", b"/kept", b"/touched", b"/both"):
        client.put(key, b"stored")
    server.stop()
    shutil.copy(server.backend, bench.path("db"))
    server.start()
    client.call("/v3/lease/revoke", {"ID": revoked})
    client.call("/v3/kv/deleterange", {"key": b64(b"/range/"), "range_end": b64(b"/range0")})
    client.call("/v3/kv/put", {"key": b64(b"/touched"), "ignore_value": True})
    client.put(b"/leased", b"logged", alive)
    with contextlib.suppress(EtcdError):
        client.put(b"/rejected", b"wrong", revoked)
    revision = client.put(b"/guarded", b"first")
    for value in (b"second", b"wrong"):
        client.txn(compare(b"/guarded", revision), [{"request_put": {"key": b64(b"/guarded"), "value": b64(value)}}])

    def served():
        return {key: state["value"] for key, state in client.range_all()[1].items()}

    expected = served()
    server.stop()
    shutil.copy(bench.path("db"), server.backend)
    old = shutil.move(server.data_dir, server.data_dir + ".old")
    server.start()
    client.put(b"/both", b"other")
    look = functools.partial(bench.tool, bench.program, "deleted", "--data-dir", server.data_dir, "--from", old)
    for label, wanted in (("bring back", {**expected, b"/both": b"other"}), ("overwrite", expected)):
        bench.tool("bash", "-ec", run_offered(bench, look(), label, bench.path("values")))
        check(served() == wanted, "after `%s`, etcd has %s" % (label, served()))
    check("Nothing to restore from" in look(), "a difference is left")
    os.remove(old + "/member/snap/db")
    client.delete(b"/guarded")
    check(look("--prefix", "/guarded", "--older", "--value") == "second", "the WAL alone is not read")
    check("incomplete" in look(), "a copy without a database counts as complete")
    server.stop()
    # With --wal-dir, rejoin keeps the old WAL apart from the old database.
    wal = shutil.move(server.data_dir + "/member/wal", bench.path("wal"))
    kept = shutil.move(old, server.data_dir + "/before-rejoin-1")
    shutil.move(kept + "/member/wal", wal + "/before-rejoin-1")
    shutil.copy(bench.path("db"), kept + "/member/snap/db")
    said = bench.tool(bench.program, "deleted", server.data_dir, "--wal-dir", wal, "--from", kept)
    check("/guarded" in said and "incomplete" not in said, "the separate WAL is not read: " + said)
    return "%d keys are back" % len(expected)


def groups():
    cases = {"deleted-beside-writes": beside_writes, "deleted-keys": plain_keys, "deleted-from-store": from_store,
             "deleted-secrets": earlier_secrets, "deleted-rejected": rejected_writes,
             "deleted-given-up-objects": given_up_objects, "deleted-given-up-keys": given_up_keys}
    return [{"%s-%s" % (name, version): functools.partial(case, version=version) for version in versions.all_versions()}
            for name, case in cases.items()]
