"""Power cuts on a disk that reorders writes: the meta pages reached the disk, and some other pages did not.

The cluster starts from a snapshot, so its WAL does not reach back to its first key. Clients write as Kubernetes does, and also use
plain puts, range deletions, leases and compactions. After each round one member's directory is copied and torn, and real etcd judges
the rescued copy.

If only the last commit is torn, nothing may be lost. Otherwise etcd has to start, a loss has to need
--accept-loss, and no more keys may be wrong than the plan stated.
"""

import contextlib
import os
import re
import shlex
import struct

from bench import check, process, versions
from etcdlab import folder, model
from etcdlab.client import EtcdClient, EtcdError, b64, revision_of
from etcdlab.stated_loss import StatedLoss

PAGE = 4096
ROUNDS = 6


class Pages:
    """One image of a bbolt file."""

    def __init__(self, path):
        with open(path, "rb") as file:
            self.data = file.read()
        metas = sorted((struct.unpack_from("<Q", self.data, at + 64)[0], struct.unpack_from("<Q", self.data, at + 32)[0]) for at in (0, PAGE))
        (_, self.previous_root), (self.transaction, self.root) = metas

    def page(self, number):
        return self.data[number * PAGE:(number + 1) * PAGE].ljust(PAGE, b"\0")

    def tree(self, number):
        """Returns all pages below this one, with the buckets in it."""
        _, flags, count, overflow = struct.unpack_from("<QHHI", self.data, number * PAGE)
        pages = set(range(number, number + overflow + 1))
        for at in range(number * PAGE + 16, number * PAGE + 16 + 16 * count, 16):
            is_bucket, position, key_size, _ = struct.unpack_from("<IIII", self.data, at)
            if flags == 1:
                pages |= self.tree(struct.unpack_from("<Q", self.data, at + 8)[0])
            elif is_bucket and (child := struct.unpack_from("<Q", self.data, at + position + key_size)[0]):
                pages |= self.tree(child)
        return pages

    def root_pages(self):
        """Returns the pages that hold etcd's buckets, free ones too."""
        return [number for number in range(2, len(self.data) // PAGE)
                if struct.unpack_from("<QH", self.page(number)) == (number, 2) and struct.unpack_from("<I", self.page(number), 16)[0] == 1]


class Workload:
    def __init__(self, draw, endpoint):
        self.draw, self.client = draw, EtcdClient(endpoint)
        self.leases, self.revoked = [], []

    def key(self):
        return b"/k/%03d" % self.draw.randrange(300)

    def put_request(self, key, **more):
        return {"key": b64(key), "value": b64(self.draw.randbytes(self.draw.choice((20, 150, 900, 3000))).hex().encode()), **more}

    def put(self):
        self.client.call("/v3/kv/put", self.put_request(self.key()))

    def update(self, **more):
        """Compares the revision first, and sometimes an outdated one."""
        key = self.key()
        revision = 3 if self.draw.random() < 0.1 else (self.client.get(key) or {"mod_revision": 0})["mod_revision"]
        self.client.call("/v3/kv/txn", {"compare": [{"key": b64(key), "target": "MOD", "result": "EQUAL", "modRevision": str(revision)}],
                                        "success": [{"requestPut": self.put_request(key, **more)}], "failure": [{"requestRange": {"key": b64(key)}}]})

    def update_with_lease(self):
        self.update(lease=str(self.draw.choice(self.revoked if self.revoked and self.draw.random() < 0.1 else self.leases)))

    def put_several(self):
        self.client.txn([], [{"requestPut": self.put_request(key)} for key in sorted({self.key() for _ in range(4)})])

    def delete(self):
        key = self.key()
        self.client.call("/v3/kv/deleterange", {"key": b64(key), **({"range_end": b64(key[:-1] + b"~")} if self.draw.random() < 0.1 else {})})

    def grant(self):
        self.leases.append(self.draw.randrange(1, 1 << 62))
        self.client.lease_grant(self.leases[-1], 6000)

    def revoke(self):
        if len(self.leases) > 1:
            self.revoked.append(self.leases.pop(self.draw.randrange(len(self.leases))))
            self.client.lease_revoke(self.revoked[-1])

    def compact(self):
        self.client.compact(revision_of(self.client.status()) - self.draw.choice((0, 0, 5, 40)), physical=True)

    KINDS = ((update, 50), (put, 15), (update_with_lease, 12), (put_several, 5), (delete, 6), (grant, 6), (revoke, 2))

    def write(self, count):
        kinds, weights = zip(*self.KINDS)
        for kind in self.draw.choices(kinds, weights, k=count):
            with contextlib.suppress(EtcdError):
                kind(self)

    def commit(self, compaction_share=0):
        if self.draw.random() < compaction_share:
            with contextlib.suppress(EtcdError):
                self.compact()
        self.client.call("/v3/maintenance/hash", {})


def state_of(client):
    """Returns every key with its revisions, as they are without a bump, and the leases."""
    keys = {key: {**state, **{field: state[field] % model.RAISED_BY for field in ("create_revision", "mod_revision")}}
            for key, state in client.range_all()[1].items()}
    return keys, client.leases()


def start(bench, version, name, data_dir, port, *flags, is_alone=True):
    urls = ["http://127.0.0.1:%d" % (port + step) for step in (0, 1)]
    etcd = process.Etcd(versions.program(version, "etcd"), [
        "--name=" + name, "--data-dir=" + data_dir, "--listen-client-urls=" + urls[0], "--advertise-client-urls=" + urls[0],
        "--listen-peer-urls=" + urls[1], "--backend-batch-interval=1h",
        *(process.QUICK_ELECTIONS if is_alone else ()), *flags], bench.path(name + ".log"))
    etcd.start()
    return etcd


def start_restored_cluster(bench, version, size, port):
    """Returns the members, and a workload on the first of them."""
    first = start(bench, version, "default", bench.path("first"), port)
    first.wait_ready(60, EtcdClient.reads)
    workload = Workload(bench.random, first.endpoint)
    # Few leases are stored inside the root page, and many in pages of their own.
    for _ in range(bench.random.choice((2, 120))):
        workload.grant()
    workload.write(200)
    with open(bench.path("snapshot.db"), "wb") as file:
        file.write(workload.client.snapshot())
    workload.client.close()
    first.kill()
    peers = {"m%d" % number: "http://127.0.0.1:%d" % (port + 2 * number + 1) for number in range(size)}
    flags = ["--snapshot-count=%d" % bench.random.choice((70, 100000))]
    members = []
    for number, (name, url) in enumerate(peers.items()):
        bench.tool(versions.snapshot_tool(version), "snapshot", "restore", bench.path("snapshot.db"), "--skip-hash-check", "--name", name,
                   "--data-dir", bench.path(name), "--initial-advertise-peer-urls", url, "--initial-cluster", ",".join(map("=".join, peers.items())))
        members.append(start(bench, version, name, bench.path(name), port + 2 * number, *flags, is_alone=size == 1))
    for member in members:
        member.wait_ready(60, EtcdClient.reads)
    return members, workload


def some_of(draw, pages):
    return draw.sample(sorted(pages), min(len(pages), draw.choice((1, 1, 2, len(pages)))))


def tear_last_commit(draw, before, after):
    written = after.tree(after.root) - after.tree(after.previous_root)
    return {number: before.page(number) for number in some_of(draw, written)}


def tear_several_commits(draw, before, after):
    written = [number for number in range(2, len(after.data) // PAGE) if before.page(number) != after.page(number)]
    return {number: before.page(number) for number in some_of(draw, written)}


def lose_root_pages(draw, _before, after):
    return dict.fromkeys(draw.choice(([after.root, after.previous_root], after.root_pages())), bytes(PAGE))


def torn_copy(bench, workload, tear, name):
    """Writes one round, and returns a torn copy of the first member."""
    draw, database = bench.random, bench.path("m0", "member", "snap", "db")
    workload.write(draw.randrange(5, 40))
    workload.commit(compaction_share=0.3)
    before = Pages(database)
    while True:
        for _ in range(1 if tear is tear_last_commit else 3):
            workload.write(draw.randrange(1, 20))
            workload.commit(compaction_share=0.15)
        copy = bench.copy(bench.path("m0"), name)
        after = Pages(os.path.join(copy, "member", "snap", "db"))
        # etcd also commits by itself, as for a snapshot. A copy made during a commit is of no use.
        if after.transaction > before.transaction and after.data == Pages(database).data:
            break
        folder.remove_folder(os.path.dirname(copy))
    with open(os.path.join(copy, "member", "snap", "db"), "r+b") as file:
        for number, content in tear(draw, before, after).items():
            file.seek(number * PAGE)
            file.write(content)
    return copy


def follow_plan(bench, data_dir):
    """Runs the command that `plan` prints. Returns its arguments, the plan's text and its loss."""
    plan = bench.rescue.run("plan", data_dir)
    if refusal := re.search(r"^(?:next|override) +etcd-rescue (plan .*)$", plan.stdout + plan.stderr, re.M):
        plan = bench.rescue.run(*shlex.split(refusal[1]))
    command = re.search(r"^(?:next|override) +etcd-rescue (apply .*)$", plan.stdout + plan.stderr, re.M)
    needs_consent = plan.status == 6 and command and "--accept-" in command[1]
    check(plan.status == 0 or needs_consent, plan.describe())
    if not command:
        check("nothing to do" in plan.stdout and not re.search("^lost ", plan.stdout, re.M), plan.stdout)
        return [], plan.stdout, StatedLoss()
    arguments = shlex.split(command[1])
    if "--accept-loss" in arguments:
        loss = re.search(r"^lost .*(\n {10}.*)*", plan.stdout, re.M)[0]
        check(loss.count("\n") < 3 and re.search("writes?", loss) and re.search("keys?", loss), "not three lines of writes and keys: " + loss)
        refused = bench.rescue.run(*(word for word in arguments if word != "--accept-loss"), "--yes")
        check(refused.status == 6, "applied without --accept-loss: " + refused.describe())
    applied = bench.rescue.run(*arguments, "--yes", "--json")
    check(applied.status == 0, applied.describe())
    return arguments, plan.stdout, StatedLoss(applied.json()["plan"])


def is_stale_in_the_middle(expected, found):
    """The limit that rescue/manual/strategies.md states: nothing shows a stale page inside a value of several pages."""
    return (expected and found and {**expected, "value": 0} == {**found, "value": 0} and len(expected["value"]) == len(found["value"]) > PAGE)


def value_of(keys, key):
    return keys[key]["value"] if key in keys else None


def torn(bench, version, size, tear):
    port = process.reserve_ports()
    members, workload = start_restored_cluster(bench, version, size, port)
    cluster_id = workload.client.members()[0]
    rounds = []
    for number in range(ROUNDS):
        rounds.append((torn_copy(bench, workload, tear, "round%d" % number), state_of(workload.client)))
    for member in members:
        member.kill()
    accepted = values = recovered = 0
    for data_dir, (keys, leases) in rounds:
        # A failed case keeps small files only, and a WAL segment is mostly zeros.
        bench.tool("tar", "-C", data_dir, "-cSf", bench.path("torn.tar.zst"), "--zstd", ".")
        arguments, plan, loss = follow_plan(bench, data_dir)
        etcd = start(bench, version, "m0", data_dir, port)
        etcd.wait_ready(60, EtcdClient.reads)
        client = EtcdClient(etcd.endpoint)
        (found_keys, found_leases), found_id = state_of(client), client.members()[0]
        etcd.kill()
        wrong = sorted(key for key in keys.keys() | found_keys.keys() if keys.get(key) != found_keys.get(key))
        if "--accept-loss" in arguments:
            check(tear is not tear_last_commit, "%s: one torn commit needs --accept-loss\n%s" % (data_dir, plan))
            loss.check_covers({key for key in wrong if value_of(keys, key) != value_of(found_keys, key)})
            accepted += 1
        else:
            check(found_id == cluster_id, "%s: the cluster ID changed\n%s" % (data_dir, plan))
            if tear is tear_several_commits:
                wrong = [key for key in wrong if not is_stale_in_the_middle(keys.get(key), found_keys.get(key))]
            check(not wrong and leases == found_leases, "%s: keys %s and leases %s differ\n%s" % (data_dir, wrong[:5], leases ^ found_leases, plan))
        values += len(keys)
        recovered += sum(value_of(found_keys, key) == state["value"] for key, state in keys.items())
    check(recovered > 0.8 * values, "only %d of %d values were recovered" % (recovered, values))
    return "%s x%d: %d rounds, %d with --accept-loss, %d of %d values" % (version, size, ROUNDS, accepted, recovered, values)


def groups():
    def group(name, size, tear):
        return versions.group(name, torn, versions.newest_of_each_series(), size=size, tear=tear)

    return [group("torn-commit", 1, tear_last_commit), group("torn-commit-of-three", 3, tear_last_commit),
            group("torn-commits", 1, tear_several_commits), group("torn-commits-of-three", 3, tear_several_commits),
            group("lost-root", 1, lose_root_pages)]
